// SPDX-License-Identifier: MIT
// The job that the failover harness watches: job PREFIX STOP_SECONDS [PERIOD_SECONDS]
//
// Keeps the CLOCK_BOOTTIME of its start and of its latest sign of life in the file PREFIX.PID, as
// two doubles. After SIGTERM the job goes on for STOP_SECONDS.
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

enum { PERIOD_NS = 5000000, LIFE_S = 7200 };

static double now_s(void)
{
    struct timespec now;
    clock_gettime(CLOCK_BOOTTIME, &now);
    return (double)now.tv_sec + (double)now.tv_nsec / 1e9;
}

int main(int argc, char **argv)
{
    double stamps[2] = {now_s(), 0};
    double end_s = stamps[0] + LIFE_S;
    char path[4096];
    sigset_t term;
    if (argc != 3 && argc != 4) {
        fputs("usage: job PREFIX STOP_SECONDS [PERIOD_SECONDS]\n", stderr);
        return 2;
    }
    long period_ns = argc == 4 ? (long)(strtod(argv[3], NULL) * 1e9) : PERIOD_NS;
    sigemptyset(&term);
    sigaddset(&term, SIGTERM);
    sigprocmask(SIG_BLOCK, &term, NULL);
    snprintf(path, sizeof path, "%s.%d", argv[1], (int)getpid());
    int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0644);
    for (;;) {
        stamps[1] = now_s();
        if (fd < 0 || pwrite(fd, stamps, sizeof stamps, 0) != (ssize_t)sizeof stamps) {
            perror(path);
            return 1;
        }
        if (stamps[1] >= end_s) {
            return 0;
        }
        if (sigtimedwait(&term, NULL, &(struct timespec){.tv_nsec = period_ns}) == SIGTERM) {
            double stop_s = now_s() + strtod(argv[2], NULL);
            end_s = stop_s < end_s ? stop_s : end_s;
        }
    }
}
