// SPDX-License-Identifier: MIT
// The state machine of PROTOCOL.md S8 for one group of one agent. It decides which agent publishes
// a join or leave on the event topic, and under which identifier. Every agent keeps the changes
// that it has seen until a receipt shows that the broker has them. It reads no clock and allocates
// nothing.
#ifndef TOPIC_PUBLISHER_H
#define TOPIC_PUBLISHER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { CHANGES_MAX = 1024, ENTRIES_MAX = 2048, NOTICE_MAX_BYTES = 2048 };

struct change {
    char member[65], reason[16];
    bool is_join;
    int64_t seen_ns, time_ms;
    uint64_t key, id; // set by the publisher; `id` is even, and 0 until an agent claims the change
};

// The last change of a member that the topic is known to have.
struct entry {
    uint64_t key;
    int64_t early_ns; // when its receipt arrived, if this agent has yet to see the change; else 0
};

enum publisher_phase { PHASE_WAITING, PHASE_CLAIMED, PHASE_PUBLISHED };

// Initialize with zeros and a random `seed`.
struct publisher {
    uint64_t seed;
    bool is_publisher; // the last receipt was this agent's
    char other[65];    // otherwise its sender; "": that agent has left, or there was none
    bool owes_receipt; // the publisher's post is vacant
    bool owes_list;    // the members have changed since this agent listed them
    int64_t pause_ns;  // this agent claims nothing before this time
    int64_t stepped_ns;
    // Until then a notice may be outdated: it has waited in a queue, or crossed this agent's
    // receipt.
    int64_t unsure_ns;
    enum publisher_phase phase;
    int batch; // the number of changes, from the first, that `phase` applies to
    int count, entries_used;
    struct change changes[CHANGES_MAX]; // oldest first
    struct entry entries[ENTRIES_MAX];  // oldest first
};

enum publisher_input_type {
    PUBLISHER_TIMER,  // the deadline has passed; an early timer is harmless
    PUBLISHER_CHANGE, // field: change
    PUBLISHER_NOTICE, // any application message; fields: sender, notice, len
    PUBLISHER_OUTAGE, // the connection to the broker was lost, or that to the group is back
    PUBLISHER_STOP,   // this agent leaves the group; must be the last input
};

struct publisher_input {
    enum publisher_input_type type;
    int64_t now_ns, gap_ns;
    const char *self;
    int members;
    size_t notice_max; // the largest application message
    bool is_ordered;   // a notice arrives before the sender's leave, as on the broker itself
    bool is_observer;  // a message would make this agent a member, so it sends none
    bool is_connected; // to the broker
    bool is_acked;     // the broker has acknowledged all published changes
    struct change change;
    const char *sender;
    const uint8_t *notice;
    size_t len;
};

// To be carried out in this order.
struct publisher_effects {
    size_t len; // broadcast `notice`, unless this is 0; after PUBLISHER_STOP, do that last
    uint8_t notice[NOTICE_MAX_BYTES];
    const struct change *changes; // publish `count` of these; valid until the next step
    int count;
    bool lists_members;  // publish the current members
    bool has_overflowed; // the oldest change was dropped
    int64_t deadline_ns;
};

// Handles one input and overwrites `effects`.
void publisher_step(struct publisher *publisher, const struct publisher_input *input,
                    struct publisher_effects *effects);

// Returns an even identifier that no other event has.
uint64_t publisher_new_id(struct publisher *publisher);

#endif
