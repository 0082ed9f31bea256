// SPDX-License-Identifier: MIT
// A history of sentences that explain a node's current role. Each topic keeps its own latest
// entries, so frequent turns cannot evict the reason why a node left.
#ifndef LIB_WHY_H
#define LIB_WHY_H

#include "asyncactor/actor.h"
#include "core/engine.h"

enum why_topic { WHY_LINK, WHY_MEMBERS, WHY_TURN, WHY_STEADY, WHY_INDEX, WHY_TOPICS };

enum { WHY_KEPT = 6, WHY_SENTENCE_MAX = 256 };

struct why_reason {
    uint64_t number; // the sequence number, from 1
    int64_t time_ms, mono_ns;
    char sentence[];
};

// Zero-initialize, then set `takeover`. Release with why_free().
struct why {
    enum takeover takeover; // as configured in the engine
    uint64_t count;
    char leader[NAME_MAX_BYTES + 1]; // the other node that began the last turn; "": none
    char steady[NAME_MAX_BYTES + 1]; // the steady leader; ".": this node; "": none
    uint32_t counts[WHY_TOPICS];
    struct why_reason *kept[WHY_TOPICS][WHY_KEPT]; // ring buffers; NULL: unused, or out of memory
};

void why_free(struct why *why);

// A timestamp on CLOCK_REALTIME and on CLOCK_BOOTTIME.
struct why_time {
    int64_t time_ms, mono_ns;
};

// Records an effect of an engine step. `gap_ns` is the group's gap.
void why_take(struct why *why, struct why_time at, const struct effect *effect, int64_t gap_ns);
void why_take_link_down(struct why *why, struct why_time at, const char *reason);

// Calls `tell` for each entry, oldest first.
void why_tell(const struct why *why, actor_reason_fn *tell, void *context);

#endif
