// SPDX-License-Identifier: MIT
#include "survey.h"

#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { LINE_SIZE = 256, FAILURE = 125 };

// Returns false if the thread has ended.
static bool read_line(int fd, char line[LINE_SIZE])
{
    const ssize_t length = pread(fd, line, LINE_SIZE - 1, 0);
    if (length < 0 && errno != ESRCH) {
        err(FAILURE, "cannot read the state of a thread in /proc");
    }
    line[length < 0 ? 0 : length] = '\0';
    return length > 0;
}

// Returns -1 if there is no such thread, or with EACCES if the file is only for root.
static int open_thread_file(int id, const char *name)
{
    char path[LINE_SIZE];
    snprintf(path, sizeof path, "/proc/%d/task/%d/%s", id, id, name);
    const int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0 && errno != ENOENT && errno != ESRCH && errno != EACCES) {
        err(FAILURE, "cannot open %s", path);
    }
    return fd;
}

// The last field of /proc/loadavg is the ID that this namespace has given out last.
static int newest_id(const struct survey *survey)
{
    char line[LINE_SIZE];
    read_line(survey->loadavg_fd, line);
    return (int)strtol(strrchr(line, ' '), NULL, 10);
}

// Returns 0 if there is no such thread.
static int process_of(int id)
{
    static const char key[] = "\nTgid:";
    char text[LINE_SIZE] = "";
    const int fd = open_thread_file(id, "status");
    if (fd >= 0) {
        read_line(fd, text);
        close(fd);
    }
    const char *found = strstr(text, key);
    return found == NULL ? 0 : (int)strtol(found + strlen(key), NULL, 10);
}

static void add_thread(struct survey *survey, int id)
{
    struct surveyed_thread thread = {.id = id, .process_id = process_of(id)};
    if (thread.process_id == 0 || clock_getcpuclockid(thread.process_id, &thread.cpu_clock) != 0) {
        return;
    }
    thread.stat_fd = open_thread_file(id, "stat");
    if (thread.stat_fd < 0) {
        return;
    }
    // Once an ending thread has freed its memory, its files belong to root, and an ordinary user
    // cannot open this one. The thread must still be watched, since it will wake its parent.
    thread.syscall_fd = open_thread_file(id, "syscall");
    if (thread.syscall_fd < 0 && errno != EACCES) {
        close(thread.stat_fd);
        return;
    }
    if (survey->count == SURVEY_THREADS_MAX) {
        errx(FAILURE, "the test has more than %d threads", SURVEY_THREADS_MAX);
    }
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
    if (thread->syscall_fd >= 0) {
        close(thread->syscall_fd);
    }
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
        if (thread->id != thread->process_id) {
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
static bool is_runnable(const struct surveyed_thread *thread)
{
    char line[LINE_SIZE];
    return thread->syscall_fd >= 0 && read_line(thread->syscall_fd, line) && line[0] == 'r';
}

// The file `syscall` alone would not do either: a thread that is woken onto an idle core joins the
// run queue only when that core has woken up. Its state is R from the first moment. The state is
// read first, because a thread passes from that moment to the run queue, and never back.
// Returns false if the thread has ended.
static bool read_activity(const struct surveyed_thread *thread, enum activity *activity)
{
    char line[LINE_SIZE];
    if (!read_line(thread->stat_fd, line)) {
        return false;
    }
    const char state = strrchr(line, ')')[2]; // the line begins "ID (NAME) STATE"
    if (state == 'R' || is_runnable(thread)) {
        *activity = ACTIVITY_RUNNABLE;
    } else {
        *activity = state == 'D' ? ACTIVITY_IN_KERNEL : ACTIVITY_NONE;
    }
    return true;
}

static enum activity scan_threads(struct survey *survey)
{
    bool has_removed = false;
    for (int i = survey->count - 1; i >= 0; i--) {
        enum activity activity = ACTIVITY_NONE;
        if (!read_activity(&survey->threads[i], &activity)) {
            remove_thread(survey, i);
            has_removed = true;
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
    if (survey->busy < survey->count && is_runnable(&survey->threads[survey->busy])) {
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
        char line[LINE_SIZE];
        if (thread->id == thread->process_id && read_line(thread->stat_fd, line)) {
            const int length = (int)(strrchr(line, ')') - line) + 3;
            fprintf(stderr, "  %.*s, %.1f s of CPU time\n", length, line,
                    (double)thread->cpu_ns / (double)NS_PER_S);
        }
    }
}
