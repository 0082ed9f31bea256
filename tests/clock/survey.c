// SPDX-License-Identifier: MIT
#include "survey.h"

#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { FAILURE = 125 };

// Returns false if the thread has ended.
static bool read_line(int fd, char line[SURVEY_LINE_SIZE])
{
    const ssize_t length = pread(fd, line, SURVEY_LINE_SIZE - 1, 0);
    if (length < 0 && errno != ESRCH) {
        err(FAILURE, "cannot read the state of a thread in /proc");
    }
    line[length < 0 ? 0 : length] = '\0';
    return length > 0;
}

// Returns -1 if there is no such thread.
static int open_thread_file(int id, const char *name)
{
    char path[SURVEY_LINE_SIZE];
    snprintf(path, sizeof path, "/proc/%d/task/%d/%s", id, id, name);
    const int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0 && errno != ENOENT && errno != ESRCH) {
        err(FAILURE, "cannot open %s", path);
    }
    return fd;
}

// The last field of /proc/loadavg is the ID that this namespace has given out last.
static int newest_id(const struct survey *survey)
{
    char line[SURVEY_LINE_SIZE];
    read_line(survey->loadavg_fd, line);
    return (int)strtol(strrchr(line, ' '), NULL, 10);
}

static void add_thread(struct survey *survey, int id)
{
    struct surveyed_thread thread = {.id = id, .stat_fd = open_thread_file(id, "stat")};
    if (thread.stat_fd < 0) {
        return;
    }
    thread.syscall_fd = open_thread_file(id, "syscall");
    if (thread.syscall_fd < 0) {
        close(thread.stat_fd);
        return;
    }
    if (survey->count == SURVEY_THREADS_MAX) {
        errx(FAILURE, "the test has more than %d threads", SURVEY_THREADS_MAX);
    }
    thread.is_main = clock_getcpuclockid(id, &thread.cpu_clock) == 0;
    survey->clock->threads[id].start_ns = survey->clock->now_ns;
    survey->threads[survey->count++] = thread;
}

static void remove_thread(struct survey *survey, int index)
{
    struct surveyed_thread *thread = &survey->threads[index];
    struct thread_times *times = &survey->clock->threads[thread->id];
    times->wake_ns = NO_DEADLINE;
    times->alarm_ns = NO_DEADLINE;
    times->start_ns = 0;
    close(thread->syscall_fd);
    close(thread->stat_fd);
    *thread = survey->threads[--survey->count];
}

// A thread has its ID before it appears in /proc, so an absent ID is tried again until a survey
// has found no activity. Returns the newest ID.
static int add_new_threads(struct survey *survey)
{
    const int newest = newest_id(survey);
    if (newest < survey->complete_id) { // the IDs have wrapped around
        survey->complete_id = getpid();
    }
    for (int id = survey->complete_id + 1; id <= newest; id++) {
        if (survey->clock->threads[id].start_ns == 0) {
            add_thread(survey, id);
        }
    }
    return newest;
}

// Returns whether any process has run or ended since the last call.
static bool read_cpu_clocks(struct survey *survey)
{
    bool has_changed = false;
    for (int i = 0; i < survey->count; i++) {
        struct surveyed_thread *thread = &survey->threads[i];
        struct timespec used;
        if (!thread->is_main) {
            continue;
        }
        if (clock_gettime(thread->cpu_clock, &used) != 0) {
            has_changed = true;
        } else if (ns_of(&used) != thread->cpu_ns) {
            has_changed = true;
            survey->cpu_ns += ns_of(&used) - thread->cpu_ns;
            thread->cpu_ns = ns_of(&used);
        }
    }
    return has_changed;
}

// The file `syscall` says "running" until the thread has left the run queue. The state in `stat`
// would not do: it is S already while the thread tests the condition that it may wait for.
static bool is_runnable(const char *syscall_line)
{
    return syscall_line[0] == 'r';
}

// For a thread that sleeps in the given system call.
static enum activity kind_of_sleep(struct surveyed_thread *thread, const char *syscall_line)
{
    char line[SURVEY_LINE_SIZE];
    // Reading `stat` is slow, and most threads wait in the same call as before.
    if (strcmp(syscall_line, thread->event_wait) == 0) {
        return ACTIVITY_NONE;
    }
    if (!read_line(thread->stat_fd, line)) {
        return ACTIVITY_RUNNABLE;
    }
    switch (strrchr(line, ')')[2]) { // the line begins "ID (NAME) STATE"
    case 'R':
        return ACTIVITY_RUNNABLE;
    case 'D':
        return ACTIVITY_IN_KERNEL;
    case 'S':
        snprintf(thread->event_wait, sizeof thread->event_wait, "%s", syscall_line);
        return ACTIVITY_NONE;
    default: // stopped, or a zombie
        return ACTIVITY_NONE;
    }
}

static enum activity scan_threads(struct survey *survey)
{
    bool has_removed = false;
    for (int i = survey->count - 1; i >= 0; i--) {
        char line[SURVEY_LINE_SIZE];
        enum activity activity = ACTIVITY_NONE;
        if (!read_line(survey->threads[i].syscall_fd, line)) {
            remove_thread(survey, i);
            has_removed = true;
        } else if (is_runnable(line)) {
            activity = ACTIVITY_RUNNABLE;
        } else {
            activity = kind_of_sleep(&survey->threads[i], line);
        }
        if (activity != ACTIVITY_NONE) {
            survey->busy = i;
            return activity;
        }
    }
    return has_removed ? ACTIVITY_RUNNABLE : ACTIVITY_NONE;
}

void survey_open(struct survey *survey, struct shared_clock *clock)
{
    survey->clock = clock;
    survey->complete_id = getpid();
    survey->loadavg_fd = open("/proc/loadavg", O_RDONLY | O_CLOEXEC);
    if (survey->loadavg_fd < 0) {
        err(FAILURE, "cannot open /proc/loadavg");
    }
}

enum activity survey_take(struct survey *survey)
{
    char line[SURVEY_LINE_SIZE];
    if (survey->busy < survey->count && read_line(survey->threads[survey->busy].syscall_fd, line) &&
        is_runnable(line)) {
        return ACTIVITY_RUNNABLE;
    }

    const int newest = add_new_threads(survey);
    read_cpu_clocks(survey);
    const enum activity activity = scan_threads(survey);
    if (activity != ACTIVITY_NONE) {
        return activity;
    }
    // The scan takes time, in which a thread may wake one that was scanned already, and then
    // sleep. The kernel has charged it for that when it sleeps.
    if (read_cpu_clocks(survey) || newest_id(survey) != newest) {
        return ACTIVITY_RUNNABLE;
    }
    survey->complete_id = newest;
    return ACTIVITY_NONE;
}

void survey_count_cpu(struct survey *survey)
{
    add_new_threads(survey);
    read_cpu_clocks(survey);
}

void survey_print(const struct survey *survey)
{
    for (int i = 0; i < survey->count; i++) {
        const struct surveyed_thread *thread = &survey->threads[i];
        char line[SURVEY_LINE_SIZE];
        if (thread->is_main && read_line(thread->stat_fd, line)) {
            const int length = (int)(strrchr(line, ')') - line) + 3;
            fprintf(stderr, "  %.*s, %.1f s of CPU time\n", length, line,
                    (double)thread->cpu_ns / (double)NS_PER_S);
        }
    }
}
