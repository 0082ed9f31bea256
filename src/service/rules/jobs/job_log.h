// SPDX-License-Identifier: MIT
// The runs of `actorctl run --no-wait` that have not succeeded on this host, and which of them get
// a message (doc/protocol/failover.md, "Periodic jobs"). Reads no clock.
#ifndef SERVICE_RULES_JOBS_JOB_LOG_H
#define SERVICE_RULES_JOBS_JOB_LOG_H

#include <stdbool.h>
#include <stdint.h>

enum { JOB_PROGRAM_MAX = 64, JOB_CAUSE_MAX = 100, JOB_LOG_MAX = 64, JOB_REPEATS_MAX = 1000000 };
enum { JOB_BURST = 10 }; // messages that need not wait for the interval

struct job_name {
    char program[JOB_PROGRAM_MAX + 1];
    uint32_t line; // a short hash of the command line
};

enum job_outcome { JOB_FAILED, JOB_STOPPED, JOB_MISSED, JOB_OUTCOMES };

struct job_loss {
    struct job_name name;
    enum job_outcome outcome;
    char cause[JOB_CAUSE_MAX + 1];
};

enum job_delivery {
    JOB_UNSENT,  // there was no receiver
    JOB_WAITING, // for the budget
    JOB_SENDING,
    JOB_SENT,
    JOB_ABANDONED, // a receiver was given up
    JOB_DELIVERIES
};

// An entry with repeats describes the last one. Its times are those of the wall clock, so that
// they outlast a reboot.
struct job_entry {
    struct job_loss loss;
    int64_t first_ms, last_ms;
    int count;
    bool is_open; // the line has not succeeded since
    enum job_delivery delivery;
    // Only while it is JOB_SENDING, and not stored:
    uint64_t ticket;     // its position in the queue, from 1
    int64_t released_ns; // when it got that
    bool is_abandoned;   // by some receiver
};

// Zero-initialize.
struct job_log {
    struct job_entry list[JOB_LOG_MAX]; // the oldest first
    int count;
    uint64_t tickets;
    int64_t refilled_ns; // when the budget is whole again
};

struct job_policy {
    int64_t interval_ns; // `alert-interval`
    int64_t repeat_ns;   // `alert-repeat`; 0: never
    bool has_receiver;
};

bool job_name_equal(const struct job_name *a, const struct job_name *b);

// Records a loss. Returns whether it has got an entry of its own, and so is no mere repeat.
bool job_log_add(struct job_log *log, const struct job_loss *loss, const struct job_policy *policy,
                 int64_t now_ms);

// Records a success. Returns whether an entry has changed.
bool job_log_succeed(struct job_log *log, const struct job_name *name);

// Queues the waiting entries that the budget allows. Returns when to call again, or INT64_MAX.
int64_t job_log_release(struct job_log *log, const struct job_policy *policy, int64_t now_ns);

// Returns the queued entry with the lowest ticket above `ticket`, or NULL.
struct job_entry *job_log_next(struct job_log *log, uint64_t ticket);

// Records that all receivers are done up to `ticket`. Returns whether an entry has changed.
bool job_log_settle(struct job_log *log, uint64_t ticket);

// Whether a message has yet to be delivered or given up.
bool job_log_is_pending(const struct job_log *log);

#endif
