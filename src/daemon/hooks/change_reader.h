// SPDX-License-Identifier: MIT
// Reads the joins and leaves of a group's journal for one receiver, from its stored position.
#ifndef DAEMON_HOOKS_CHANGE_READER_H
#define DAEMON_HOOKS_CHANGE_READER_H

#include "daemon/journal/journal.h"
#include "daemon/register/register_query.h"

struct change_reader {
    struct journal *journal;
    uint64_t events; // the mask of the receiver's hooks, which the owner sets
    char key[JOURNAL_KEY_BYTES];
    uint64_t position; // behind `change`, if there is one
    bool has_change;
    struct journal_change change;
    bool is_listing; // changes were lost, and each name's present state replaces them
    struct name_cursor names;
};

void change_reader_init(struct change_reader *reader, struct journal *journal, uint64_t receiver);

// Whether the receiver has no position yet.
static inline bool change_reader_is_new(const struct change_reader *reader)
{
    return reader->position == 0;
}

// Call at the start and at each reload. A new receiver begins at the journal's end.
void change_reader_claim(struct change_reader *reader);

// The alternative for a new receiver; see journal_claim_replacement().
void change_reader_claim_replacement(struct change_reader *reader);

// With JOURNAL_FOUND, `change` is the oldest one that is not finished. After JOURNAL_LOST, further
// calls yield the state of each name.
enum journal_result change_reader_peek(struct change_reader *reader,
                                       const struct agent_group *group);

// The receiver does not need `change` again, even after a restart.
void change_reader_finish(struct change_reader *reader);

static inline enum actor_event_type change_event_type(const struct journal_change *change)
{
    return change->type == JOURNAL_JOIN ? ACTOR_EVENT_JOIN : ACTOR_EVENT_LEAVE;
}

#endif
