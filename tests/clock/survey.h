// SPDX-License-Identifier: MIT
// Finds out whether every thread of this PID namespace, except the caller, waits for an event.
#ifndef CLOCK_SURVEY_H
#define CLOCK_SURVEY_H

#include "shared_clock.h"

#include <stdbool.h>

enum { SURVEY_THREADS_MAX = 8192 };

enum activity {
    ACTIVITY_RUNNABLE,  // a thread runs, waits for a CPU, or has run during the survey
    ACTIVITY_IN_KERNEL, // a thread waits uninterruptibly, as for a disk
    ACTIVITY_NONE,
};

struct surveyed_thread {
    int id, process_id;
    int syscall_fd, stat_fd; // its files in /proc; the first is -1 if it was denied
    clockid_t cpu_clock;     // of the process; only its main thread has this and the next field
    int64_t cpu_ns;
};

struct survey {
    struct shared_clock *clock;
    int loadavg_fd;
    int complete_id; // the table has all living threads up to this ID
    int count;
    int busy;       // the index of the thread that was last found active
    int64_t cpu_ns; // of all processes, as far as they were seen
    struct surveyed_thread threads[SURVEY_THREADS_MAX];
};

// These functions end the program with a message if /proc cannot be read.
void survey_open(struct survey *survey, struct shared_clock *clock);

// ACTIVITY_NONE is exact: there was a moment at which all threads slept, and none has run since.
// Only then is the table of threads complete.
enum activity survey_take(struct survey *survey);

// Brings `cpu_ns` up to date.
void survey_count_cpu(struct survey *survey);

// Prints the processes to standard error, with their CPU times.
void survey_print(const struct survey *survey);

#endif
