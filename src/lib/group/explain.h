// SPDX-License-Identifier: MIT
// A history of sentences that explain a node's current role. Each topic keeps its own latest
// entries, so that the frequent changes of the turn holder cannot push out rarer entries, such as
// why a node left.
#ifndef LIB_GROUP_EXPLAIN_H
#define LIB_GROUP_EXPLAIN_H

#include "asyncactor/actor.h"
#include "base/os/clock.h"
#include "core/engine.h"

enum explain_topic {
    EXPLAIN_LINK,
    EXPLAIN_MEMBERS,
    EXPLAIN_TURN,
    EXPLAIN_STEADY,
    EXPLAIN_INDEX,
    EXPLAIN_TOPIC_COUNT
};

enum { EXPLAIN_ENTRIES_PER_TOPIC = 6, EXPLAIN_TEXT_MAX = 256 };

struct explain_entry {
    uint64_t number; // the sequence number, from 1
    int64_t time_ms, mono_ns;
    bool is_steady;
    char sentence[];
};

// Zero-initialize, then set `takeover`. Release with explain_free().
struct explain_log {
    enum takeover takeover; // a copy of the setting `takeover`
    uint64_t count;
    // The other node that last became the turn holder; "": none.
    char leader[NAME_MAX_BYTES + 1];
    char steady[NAME_MAX_BYTES + 1]; // the steady leader; ".": this node; "": none
    uint32_t counts[EXPLAIN_TOPIC_COUNT];
    struct explain_entry
        *entries[EXPLAIN_TOPIC_COUNT]
                [EXPLAIN_ENTRIES_PER_TOPIC]; // a ring buffer per topic; unused entries are NULL
};

void explain_free(struct explain_log *history);

// A timestamp on CLOCK_REALTIME and on CLOCK_BOOTTIME.
struct explain_time {
    int64_t time_ms, mono_ns;
};

static inline struct explain_time explain_now(void)
{
    return (struct explain_time){clock_realtime_ms(), clock_boottime_ns()};
}

// Adds a sentence to the history if this output of the election engine is worth explaining.
// `gap_ns` is the group's gap.
void explain_record(struct explain_log *history, struct explain_time at,
                    const struct effect *effect, int64_t gap_ns);
void explain_record_link_down(struct explain_log *history, struct explain_time at,
                              const char *reason);

// Calls `callback` for each entry, oldest first.
void explain_each(const struct explain_log *history, actor_reason_fn *callback, void *context);

enum { EXPLAIN_PARAMS_MAX = 160 }; // enough for all parameters and the NUL

// Writes the parameters that differ from `other`, with units: "cycle 600 s, nodes 7". Writes "" if
// none differ. Omits the version, which does not affect the group's behaviour.
void explain_params(const struct params *params, const struct params *other,
                    char text[EXPLAIN_PARAMS_MAX]);

#endif
