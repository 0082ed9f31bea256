// SPDX-License-Identifier: MIT
// observer NAME URL CYCLE [minimal]: a program of actor_join() in the group "g". It prints each
// call of `join` and `leave`, with the time of CLOCK_BOOTTIME.
#include <asyncactor/member.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

static void print(const char *kind, const char *name)
{
    struct timespec now;
    clock_gettime(CLOCK_BOOTTIME, &now);
    fprintf(stderr, "%s %s %lld.%09ld\n", kind, name, (long long)now.tv_sec, now.tv_nsec);
}

static void join(void *context, const char *name)
{
    (void)context;
    print("join", name);
}

static void leave(void *context, const char *name)
{
    (void)context;
    print("leave", name);
}

int main(int argc, char **argv)
{
    sigset_t stop;
    sigemptyset(&stop);
    sigaddset(&stop, SIGTERM);
    sigprocmask(SIG_BLOCK, &stop, NULL);
    if (argc < 4) {
        return 2;
    }
    const struct actor_callbacks callbacks = {
        .join = join, .leave = leave, .cycle = strtod(argv[3], NULL), .minimal = argc > 4};
    struct actor *actor = actor_join(argv[2], "g", argv[1], &callbacks);
    return actor == NULL || sigwait(&stop, &(int){0}) != 0 || actor_leave(actor) != ACTOR_OK;
}
