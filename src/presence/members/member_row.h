// SPDX-License-Identifier: MIT
// A member's row: how two of them merge, and how one travels in a `tell` (rules T1 to T3 in
// doc/protocol/presence.md). The state and the end of the topic are merged separately, because an
// agent without an event topic changes only the state.
#ifndef PRESENCE_MEMBERS_MEMBER_ROW_H
#define PRESENCE_MEMBERS_MEMBER_ROW_H

#include "presence/register.h"

enum { WIRE_ROW_MAX_BYTES = 255, WIRE_AGE_MAX_S = 365 * 86400 };

// A member's row as a `tell` carries it.
struct wire_row {
    char name[REGISTER_NAME_BYTES];
    struct register_row row;
    uint32_t age_s;                    // for how long agents have run since the name has left
    bool is_confirmed, is_claim_fresh; // see struct member_fields
};

// Whether the member's last event is certainly of that kind: a join if `is_join`, and otherwise a
// leave.
bool topic_ends_with(const struct topic_end *topic, bool is_join);

// Returns a time that is later than all that `topic` knows of, whatever the clock shows.
int64_t topic_next_ms(const struct topic_end *topic, int64_t now_ms);

// Puts the times of a stored or received `topic` into the order that the other functions keep.
void topic_normalize(struct topic_end *topic);

// Returns `topic` after the broker has acknowledged the event of the event claim. `count` includes
// that event.
struct topic_end topic_acknowledge(const struct topic_end *topic, const struct event_claim *claim,
                                   uint32_t count, int64_t now_ms);

// Returns the row that both agents have afterwards. What is local to an agent comes from `own`.
struct register_row member_row_merge(const struct register_row *own,
                                     const struct register_row *other, int64_t gap_ns);

// A hash of all that the agents must agree on, except `traits`.
uint64_t member_row_hash(const struct register_row *row);

// Encodes the row, and returns the number of bytes.
size_t member_row_encode(const struct wire_row *wire, uint8_t bytes[WIRE_ROW_MAX_BYTES]);

// Returns false if the row is malformed. Ignores what a later release has appended.
bool member_row_decode(const uint8_t *bytes, size_t len, struct wire_row *wire);

#endif
