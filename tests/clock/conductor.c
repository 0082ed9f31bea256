// SPDX-License-Identifier: MIT
// conductor SLACK CPU_LIMIT STANDSTILL_LIMIT COMMAND...
// Runs the command on a virtual clock, as process 1 of the namespaces that the script `run` makes.
// The numbers are seconds. The exit status is the command's, or 124 at a limit.
#include "survey.h"

#include <err.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

enum {
    LIMIT_REACHED = 124,
    FAILURE = 125,
    NOT_FOUND = 127,
    SIGNALLED = 128,
    // The pause between two surveys grows while the test computes.
    PAUSE_MIN_NS = 100000,
    PAUSE_MAX_NS = 8000000,
};

struct conductor {
    struct shared_clock *clock;
    struct survey survey;
    int timer_socket;
    int64_t slack_ns; // deadlines that lie this close together fire together
    int64_t cpu_limit_ns, standstill_limit_ns;
    int64_t start_ns;    // virtual
    int64_t progress_ns; // real: when a thread was last runnable, or a deadline fired
    int64_t checked_ns;  // real: when the limits were last checked
};

static int64_t read_clock(clockid_t id)
{
    struct timespec time;
    clock_gettime(id, &time);
    return ns_of(&time);
}

static double seconds_of(int64_t ns)
{
    return (double)ns / (double)NS_PER_S;
}

static int64_t parse_seconds(const char *text)
{
    char *end = NULL;
    const double seconds = strtod(text, &end);
    if (end == text || *end != '\0' || !(seconds >= 0 && seconds < 1e9)) {
        errx(FAILURE, "\"%s\" is not a number of seconds", text);
    }
    return (int64_t)(seconds * (double)NS_PER_S);
}

static void record_jump(struct shared_clock *clock)
{
    if (clock->jump_count == JUMPS_MAX) {
        errx(LIMIT_REACHED, "the clock has jumped %d times: raise CLOCK_SLACK", JUMPS_MAX);
    }
    clock->jumps[clock->jump_count] = (struct jump){read_clock(CLOCK_REALTIME), clock->now_ns};
    clock->jump_count++;
}

static struct shared_clock *create_clock(void)
{
    const int fd = open(CLOCK_STATE_PATH, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0);
    // A test may start programs as another user.
    if (fd < 0 || fchmod(fd, 0666) != 0 || ftruncate(fd, sizeof(struct shared_clock)) != 0) {
        err(FAILURE, "cannot create %s", CLOCK_STATE_PATH);
    }
    struct shared_clock *clock =
        mmap(NULL, sizeof *clock, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    if (clock == MAP_FAILED) {
        err(FAILURE, "cannot map %s", CLOCK_STATE_PATH);
    }
    close(fd);
    clock->now_ns = read_clock(CLOCK_BOOTTIME);
    clock->wall_offset_ns = read_clock(CLOCK_REALTIME) - clock->now_ns;
    record_jump(clock);
    return clock;
}

static pid_t start_command(char **command)
{
    const pid_t child = fork();
    if (child < 0) {
        err(FAILURE, "cannot start %s", command[0]);
    }
    if (child == 0) {
        // An ordinary user's test must not inherit the privileges of the user namespace.
        prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_CLEAR_ALL, 0, 0, 0);
        setenv("LD_PRELOAD", CLOCK_LIBRARY_PATH, 1);
        execvp(command[0], command);
        err(NOT_FOUND, "cannot run %s", command[0]);
    }
    return child;
}

// Collects the processes that have ended, orphans too. Ends the program when the command has.
static void reap(pid_t command)
{
    int status = 0;
    for (pid_t ended; (ended = waitpid(-1, &status, WNOHANG)) > 0;) {
        if (ended == command) {
            exit(WIFEXITED(status) ? WEXITSTATUS(status) : SIGNALLED + WTERMSIG(status));
        }
    }
}

// --- Advancing the clock ---

static int64_t earlier(int64_t earliest_ns, int64_t deadline_ns)
{
    if (deadline_ns == NO_DEADLINE) {
        return earliest_ns;
    }
    return earliest_ns == NO_DEADLINE || deadline_ns < earliest_ns ? deadline_ns : earliest_ns;
}

static int64_t earliest_deadline(const struct conductor *c)
{
    int64_t earliest_ns = NO_DEADLINE;
    for (int i = 0; i < c->survey.count; i++) {
        const struct thread_times *times = &c->clock->threads[c->survey.threads[i].id];
        earliest_ns = earlier(earlier(earliest_ns, times->wake_ns), times->alarm_ns);
    }
    for (int i = 0; i < c->clock->timer_count; i++) {
        earliest_ns = earlier(earliest_ns, c->clock->timers_ns[i]);
    }
    return earliest_ns;
}

// Clears a deadline that is due. A thread that has just been woken may change it meanwhile.
static bool take_deadline(_Atomic int64_t *deadline, int64_t now_ns)
{
    int64_t seen_ns = *deadline;
    if (seen_ns == NO_DEADLINE || seen_ns > now_ns) {
        return false;
    }
    return atomic_compare_exchange_strong(deadline, &seen_ns, NO_DEADLINE);
}

static void fire_deadlines(const struct conductor *c, int64_t now_ns)
{
    for (int i = 0; i < c->clock->timer_count; i++) {
        if (take_deadline(&c->clock->timers_ns[i], now_ns)) {
            const struct sockaddr_un address = timer_address(i);
            const uint64_t expirations = 1;
            // This fails if the timer has been closed.
            sendto(c->timer_socket, &expirations, sizeof expirations, MSG_DONTWAIT,
                   (const struct sockaddr *)&address, sizeof address);
        }
    }
    for (int i = 0; i < c->survey.count; i++) {
        const int id = c->survey.threads[i].id;
        if (take_deadline(&c->clock->threads[id].wake_ns, now_ns)) {
            syscall(SYS_tkill, id, WAKE_SIGNAL);
        }
        if (take_deadline(&c->clock->threads[id].alarm_ns, now_ns)) {
            kill(id, SIGALRM);
        }
    }
}

// For a test in which all threads sleep. Returns false if none has a deadline.
static bool advance(const struct conductor *c)
{
    const int64_t earliest_ns = earliest_deadline(c);
    if (earliest_ns == NO_DEADLINE) {
        return false;
    }
    if (earliest_ns + c->slack_ns > c->clock->now_ns) {
        record_jump(c->clock);
        c->clock->now_ns = earliest_ns + c->slack_ns;
    }
    fire_deadlines(c, c->clock->now_ns);
    return true;
}

// --- Limits ---

static _Noreturn void give_up(const struct conductor *c)
{
    fprintf(stderr, "After %.1f s on the virtual clock, it had these processes:\n",
            seconds_of(c->clock->now_ns - c->start_ns));
    survey_print(&c->survey);
    exit(LIMIT_REACHED);
}

static void check_limits(struct conductor *c, int64_t real_ns)
{
    if (real_ns - c->checked_ns < NS_PER_S / 4) {
        return;
    }
    c->checked_ns = real_ns;
    survey_count_cpu(&c->survey);
    if (c->survey.cpu_ns + read_clock(CLOCK_PROCESS_CPUTIME_ID) > c->cpu_limit_ns) {
        warnx("the test has used its %g s of CPU time: a process spins, or a wait never ends",
              seconds_of(c->cpu_limit_ns));
        give_up(c);
    }
    if (real_ns - c->progress_ns > c->standstill_limit_ns) {
        warnx("the test hangs: the clock has stood for %g s, and no process is runnable",
              seconds_of(c->standstill_limit_ns));
        give_up(c);
    }
}

static _Noreturn void conduct(struct conductor *c, pid_t command)
{
    int64_t pause_ns = PAUSE_MIN_NS;
    for (;;) {
        const struct timespec pause = timespec_of(pause_ns);
        nanosleep(&pause, NULL);
        const enum activity activity = survey_take(&c->survey);
        reap(command);
        const bool has_advanced = activity == ACTIVITY_NONE && advance(c);
        const int64_t real_ns = read_clock(CLOCK_MONOTONIC);
        if (has_advanced || activity == ACTIVITY_RUNNABLE) {
            c->progress_ns = real_ns;
        }
        if (has_advanced) {
            pause_ns = PAUSE_MIN_NS;
        } else if (pause_ns < PAUSE_MAX_NS) {
            pause_ns *= 3;
        }
        check_limits(c, real_ns);
    }
}

// Each thread of the test takes two descriptors here.
static void raise_descriptor_limit(void)
{
    struct rlimit limit;
    if (getrlimit(RLIMIT_NOFILE, &limit) == 0) {
        limit.rlim_cur = limit.rlim_max;
        setrlimit(RLIMIT_NOFILE, &limit);
    }
}

int main(int argc, char **argv)
{
    static struct conductor c;
    if (argc < 5 || getpid() != 1) {
        errx(FAILURE, "start this program through tests/clock/run");
    }
    c.slack_ns = parse_seconds(argv[1]);
    c.cpu_limit_ns = parse_seconds(argv[2]);
    c.standstill_limit_ns = parse_seconds(argv[3]);
    c.timer_socket = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (c.timer_socket < 0) {
        err(FAILURE, "cannot open a socket");
    }
    c.clock = create_clock();
    c.start_ns = c.clock->now_ns;
    c.progress_ns = read_clock(CLOCK_MONOTONIC);
    survey_open(&c.survey, c.clock);
    const pid_t command = start_command(argv + 4);
    raise_descriptor_limit();
    conduct(&c, command);
}
