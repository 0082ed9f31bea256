// SPDX-License-Identifier: MIT
// The messages with which agents synchronize their mutes (rules MU5 and MU6).
#ifndef PRESENCE_MUTES_MUTE_EXCHANGE_H
#define PRESENCE_MUTES_MUTE_EXCHANGE_H

#include "mute_table.h"

// The agent's situation, which the caller brings up to date before each step.
struct mute_facts {
    struct register_time now;
    int64_t gap_ns;
    size_t tell_max; // the size of the largest `tell`
    int agent_rank;  // this agent's place in the order of rule T4
    bool is_linked;
    bool is_observer; // this agent only listens, and may lack the right to write
};

// Initialize with zeros, `table`, `tell` and `context`.
struct mute_exchange {
    struct mute_table table;
    struct mute_facts facts;
    void (*tell)(void *context, const uint8_t *message, size_t len);
    void *context;

    int64_t stepped_ns;   // the time of the last step with a link; 0: there is no link
    int64_t resumed_ns;   // the end of the last interruption
    int64_t caught_up_ns; // until this time, other agents may have mutes that this one has missed
    int retries;          // the repeats of the digest request since the last interruption
    int64_t request_ns, interval_ns; // when the next digest request is due, and their interval
    int64_t share_ns; // when this agent begins to send what is pending; 0: nothing is
    int64_t sent_ns;
    bool is_response_pending; // another agent's digest awaits this agent's digest as a response
    bool has_command;         // the pending mutes include a command that only this agent knows
    bool was_commanded;       // this agent has taken a command since its start
    uint32_t position;        // the position of the entry that the next request repeats
    uint32_t digest[MUTE_BUCKETS]; // the table's digest at the last step
};

enum mute_input_type {
    MUTE_INPUT_TIMER,  // the timer: at the deadline, and about once in a gap
    MUTE_INPUT_TELL,   // any application message; fields: message, len
    MUTE_INPUT_JOIN,   // another agent has started or returned
    MUTE_INPUT_MUTE,   // fields: names, count, for_ms, origin; see mute_table_reserve()
    MUTE_INPUT_UNMUTE, // fields: names, count, origin
    MUTE_INPUT_STOP,   // this agent leaves the group; the last input
};

struct mute_input {
    enum mute_input_type type;
    const uint8_t *message;
    size_t len;
    const char *const *names;
    size_t count;
    int64_t for_ms;  // the length of the mute; 0: no end
    uint32_t origin; // the origin of the command; see struct mute
};

// Handles one input, and returns the time of the next MUTE_INPUT_TIMER.
int64_t mute_exchange_step(struct mute_exchange *x, const struct mute_input *input);

// Rule MU6: whether this agent has had the time to learn the mutes that it has missed.
static inline bool mute_exchange_is_caught_up(const struct mute_exchange *x, int64_t now_ns)
{
    return x->stepped_ns != 0 && now_ns >= x->caught_up_ns;
}

#endif
