// SPDX-License-Identifier: MIT
// Judges the work on shards (invariants I21 to I23). Work counts from its start until it has
// stopped or its `until` has passed, even if its node is frozen, disconnected or dead. Times are
// the world's.
#ifndef SIM_SHARDS_SHARD_REFEREE_H
#define SIM_SHARDS_SHARD_REFEREE_H

#include "core/shards/shards.h"

#include <stdio.h>

enum { SHARD_HOSTS_MAX = 64 };

enum shard_violation {
    SHARD_OVERLAP,    // I21
    SHARD_OLD_EPOCH,  // I21
    SHARD_UNBALANCED, // I22
    SHARD_PAUSED,     // I23: a shard has stopped, and started again on the same node
    SHARD_EXTRA_MOVE, // I23
    SHARD_SLOW,       // I23
    SHARD_STEP,       // I21: work has started during a step that another owner was allowed
    SHARD_VIOLATIONS
};

struct shard_work {
    int host;
    uint32_t process; // counts the host's starts
    int64_t layout;
    uint32_t shard;
    int64_t epoch, end_ns;
    bool is_in_last_step; // it has been stopped, and `end_ns` is the end of a step
};

struct shard_referee {
    FILE *trace;     // may be NULL
    bool is_lossy;   // the assumptions of I21 do not hold
    int faulty_host; // only its shards may pause in place; -1: any may
    uint64_t starts;
    int64_t longest_pause_ns; // of the starts since the caller last set this to 0
    struct shard_work *works;
    size_t count, capacity;
    struct shard_work last[SHARDS_MAX]; // the latest work on each shard; `epoch` is 0 if none
    char first[SHARD_VIOLATIONS][120];  // describes the first violation of each kind; "": none
};

void shard_referee_start(struct shard_referee *referee, int64_t now_ns, struct shard_work work);
// Moves the end of a process's work that has not ended yet.
void shard_referee_renew(struct shard_referee *referee, int64_t now_ns, int host, uint32_t process,
                         int64_t until_ns);
// The work goes on for a step of `step_ns`, but not beyond its `until`.
void shard_referee_stop(struct shard_referee *referee, int64_t now_ns, int host, uint32_t shard,
                        int64_t epoch, int64_t step_ns);

uint32_t shard_referee_load(const struct shard_referee *referee, int64_t now_ns, int host);

// Checks that each of `count` shards runs once, and that the hosts in the bit mask `members` have
// them all, within one shard of each other.
void shard_referee_check_balance(struct shard_referee *referee, int64_t now_ns, uint32_t count,
                                 uint64_t members);

__attribute__((format(printf, 4, 5))) void shard_referee_report(struct shard_referee *referee,
                                                                int64_t now_ns,
                                                                enum shard_violation violation,
                                                                const char *format, ...);
const char *shard_violation_name(enum shard_violation violation);

#endif
