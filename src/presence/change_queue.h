// SPDX-License-Identifier: MIT
// The publisher's knowledge: the rows with what the topic says of members, and the queue of the
// changes that it lacks. Only publisher.c includes this file.
#ifndef PRESENCE_CHANGE_QUEUE_H
#define PRESENCE_CHANGE_QUEUE_H

#include "notice.h"

enum {
    MEMBERS_PER_GAP = 32, // waits grow with the group, as in rule M5
    RECEIPT_GAPS = 2,     // the publisher's time to see a change, publish it and send the receipt
};

// The gap in which an agent measures its waits for others. A large group's broker may be slow, and
// every agent that gave up too early would publish all joins again.
static inline int64_t long_gap_ns(const struct publisher *p)
{
    return p->facts.gap_ns * (1 + p->facts.members / MEMBERS_PER_GAP);
}

bool row_says(const struct register_entry *entry, bool is_joined);

void row_note_doubt(struct publisher *p, uint64_t key);

// A subscriber drops a repeat. If its sender has missed notices, newer events may have followed the
// original, and the repeat then says nothing about the name's last event.
bool change_may_be_outdated(const struct publisher *p, uint64_t key);

// `change` is NULL if this agent has not observed it. `known_ms` is an answer's date, or 0.
void row_note_published(struct publisher *p, uint64_t key, const struct change *change,
                        int64_t known_ms);

// Notes an item about a name that has no row yet. Gossip may deliver the receipt of a join before
// the join, which the agent would otherwise publish again.
void early_joins_note(struct publisher *p, uint64_t key, bool is_receipt);

// Returns the position of the member's oldest waiting change, or -1.
int changes_find(const struct publisher *p, uint64_t key);

// Returns the position of the change that an item of another agent's notice stands for, or -1.
int changes_match(const struct publisher *p, uint64_t key, uint64_t id);

void changes_remove(struct publisher *p, int position);

void changes_abandon_batch(struct publisher *p);

#endif
