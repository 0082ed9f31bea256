// SPDX-License-Identifier: MIT
// The state machine of rule S8 for one group of one agent. It decides which agent
// publishes a member's join or leave, and under which identifier. Every agent queues its changes
// until a receipt shows that the broker has them, and keeps what the receipts say in the rows of
// the register. member_register.c calls it.
#ifndef PRESENCE_PUBLISHER_H
#define PRESENCE_PUBLISHER_H

#include "register.h"

enum { CHANGES_MAX = 1024, NOTICE_MAX_BYTES = 2048 };

struct change {
    char member[REGISTER_NAME_BYTES];
    enum name_reason reason;
    bool is_join;
    bool is_witnessed; // it has just happened, so no agent has published it unnoticed
    bool is_presumed;  // the leave of a name that this process has never seen
    struct register_time time;
    // Set by the publisher:
    bool is_crossed;  // another agent has announced the opposite while this one was publishing
    uint64_t key, id; // `id` is even, and 0 until an agent claims the change
};

// The agent's situation, which the caller brings up to date before each call.
struct publisher_facts {
    struct register_time now;
    int64_t gap_ns;
    const char *self;
    int members;       // other than this agent
    size_t notice_max; // the largest application message
    bool is_ordered;   // a notice arrives before the sender's leave, as on the broker itself
    bool is_observer;  // a message would make this agent a member, so it sends none
    bool is_connected; // to the broker
    bool is_acked;     // the broker has acknowledged all published changes
    bool has_failed;   // it has refused or dropped one of them
};

struct publisher_ops {
    void (*tell)(void *context, const uint8_t *notice, size_t len);
    void (*publish)(void *context, const struct change *change);
    void (*list_members)(void *context);
};

enum { EARLY_JOINS_MAX = 32 };

// The receipt of a join that has arrived before the first message of that member.
struct early_join {
    uint64_t key;
    int64_t until_ns; // it counts until then
};

enum publisher_phase { PHASE_WAITING, PHASE_CLAIMED, PHASE_PUBLISHED };

// Initialize with zeros, `names`, `ops`, `is_stored` and a random `seed`. `ops` gets the context of
// `names`.
struct publisher {
    struct name_register names;
    const struct publisher_ops *ops;
    struct publisher_facts facts;
    uint64_t seed;
    bool is_stored;                  // the rows outlast a restart
    bool is_publisher;               // the last receipt was this agent's
    char other[REGISTER_NAME_BYTES]; // otherwise its sender; "": it has left, or there was none
    bool owes_receipt;               // the post is vacant, or another agent has asked who has it
    bool owes_claim;                 // this agent has yet to ask who has the post
    bool owes_list;                  // the members have changed since this agent listed them
    bool has_overflowed;             // a change was dropped
    int64_t pause_ns;                // this agent claims nothing before this time
    int64_t unsure_ns;               // until then, a notice may have crossed this agent's receipt
    struct early_join early_joins[EARLY_JOINS_MAX];
    struct pace pace;
    enum publisher_phase phase;
    int batch; // the number of changes, from the first, that `phase` applies to
    int count;
    struct change changes[CHANGES_MAX]; // oldest first
};

// Whether the topic ends with this state of the member once the queue is published.
bool publisher_will_say(const struct publisher *publisher, const struct register_entry *entry,
                        bool is_joined);

// Queues a change of that entry, unless the topic will have it anyway.
void publisher_submit(struct publisher *publisher, struct register_entry *entry,
                      struct change change);

// Removes the changes of that entry from the queue.
void publisher_withdraw(struct publisher *publisher, const struct register_entry *entry);

// Cancels the presumed leave of a member that has shown itself, unless it may be on the topic.
void publisher_refute(struct publisher *publisher, const struct register_entry *entry);

// Handles an application message, and ignores one that is no notice.
void publisher_receive(struct publisher *publisher, const char *sender, const uint8_t *notice,
                       size_t len);

// Notes that a member has stopped, and so cannot be the publisher.
void publisher_note_gone(struct publisher *publisher, const char *member);

// Notes that this agent may have missed notices, or that the broker may have lost its messages.
void publisher_interrupt(struct publisher *publisher);

// Doubts that the topic has the join of a present member, unless a receipt has confirmed it.
void publisher_question(struct publisher *publisher, struct register_entry *entry);

// Does what is due, and returns when to call it again. Call it after each of the above.
int64_t publisher_run(struct publisher *publisher);

// Publishes what no other agent will. Must be the last call.
void publisher_stop(struct publisher *publisher);

// Returns an even identifier that no other event has.
uint64_t publisher_new_id(struct publisher *publisher);

// Replaces a member's row, with the next serial.
void publisher_set_row(struct publisher *publisher, struct register_entry *entry,
                       struct register_row row);

#endif
