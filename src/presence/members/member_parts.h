// SPDX-License-Identifier: MIT
// What the files of this folder share. Each file calls only those that are listed before it here,
// and member_register.c calls them all.
#ifndef PRESENCE_MEMBERS_MEMBER_PARTS_H
#define PRESENCE_MEMBERS_MEMBER_PARTS_H

#include "member_register.h"
#include "member_row.h"

#include <string.h>
#include <sys/param.h>

static inline bool is_self(const struct member_register *m, const struct register_entry *entry)
{
    return strcmp(entry->name, m->facts.self) == 0;
}

// Whether the member still counts as joined although the engine does not have it, so that it leaves
// at its deadline.
static inline bool is_leave_pending(const struct register_entry *entry)
{
    return name_is_joined(entry->observed.state) && !entry->observed.is_present;
}

// Rule R3: returns the time within which the member may return without an event.
static inline int64_t leave_after_of(const struct member_register *m,
                                     const struct register_row *row)
{
    const int64_t own_ns = row_leave_after_ns(row, m->facts.leave_after_ns);
    if (m->facts.is_leave_after_promised) {
        return MAX(own_ns, m->facts.leave_after_ns);
    }
    return own_ns;
}

// --- member_agents.c ---

// Returns this agent's bits of enum agent_trait.
unsigned agents_own_traits(const struct member_register *m);

// Whether the entry is another agent that is present and has that trait.
bool agents_is_peer(const struct member_register *m, const struct register_entry *entry,
                    unsigned trait);
bool agents_has_peer(const struct member_register *m, unsigned trait);

// Whether the entry is another agent that may have published during this one's last interruption,
// and from which no message has arrived since.
bool agents_is_unheard_publisher(const struct member_register *m,
                                 const struct register_entry *entry);
bool agents_has_unheard_publisher(const struct member_register *m);

// Brings `agent_rank` up to date.
void agents_update_rank(struct member_register *m);

// Returns the unit of an agent's waits for the others: a gap, which is multiplied in a large group.
int64_t agents_gap_ns(const struct member_register *m);

// Returns when this agent, by its agent rank, acts on what it has known since `since_ns`.
int64_t agents_due_ns(const struct member_register *m, int64_t since_ns);

// Returns how long this agent delays a response, so that the agents before it can respond first.
int64_t agents_response_ns(const struct member_register *m);

// --- member_absence.c ---

// Begins or ends an absence in the entry's row for its queued change, if there is one.
void member_absence_note(const struct member_register *m, struct register_entry *entry);

// Gives the row's last absence the time of the join that this agent observes now, if another agent
// has just ended it without one. Returns whether the row has changed.
bool member_absence_date_join(const struct member_register *m, struct register_entry *entry);

// Sets the absences of `row`, which has the merged state of the entry's row and `other`.
void member_absence_merge(const struct member_register *m, const struct register_entry *entry,
                          const struct register_row *other, struct register_row *row);

// Whether `row`, which has the same state as `other`, knows more about the absences.
bool member_absence_knows_more(const struct register_row *row, const struct register_row *other);

// --- member_sleep.c ---

// Returns how much longer the member may sleep, or 0 if it was awake when it was last observed.
int64_t member_sleep_wait_ns(const struct member_register *m, const struct observation *observed);

// Corrects the deadline of a pending leave by what is known of the member's sleep.
void member_sleep_review(const struct member_register *m, struct register_entry *entry);

// Takes the silence of a member whose leave is due for a sleep that began while this agent was
// stopped, if nothing speaks against that. Returns whether the observation has changed.
bool member_sleep_presume(struct member_register *m, struct register_entry *entry);

// Observes the sleep in another agent's row, if this agent has missed its beginning. The entry's
// row is the merge of `old` and `other`. Returns whether the observation has changed.
bool member_sleep_learn(struct member_register *m, struct register_entry *entry,
                        const struct register_row *old, const struct register_row *other);

// --- member_python.c ---

// Postpones the pending leave of a member that may be a Python node without a turn.
void member_python_review(const struct member_register *m, struct register_entry *entry);

// --- member_rows.c ---

// These replace the row, or a part of it, and drop a queued change that the new row covers.
void rows_set(struct member_register *m, struct register_entry *entry, struct register_row row);
void rows_set_topic(struct member_register *m, struct register_entry *entry,
                    struct topic_end topic);
void rows_set_traits(struct member_register *m, struct register_entry *entry, unsigned traits);

// Marks the row as pending for the other agents, unless `entry` is NULL. All pending rows are sent
// after `wait_ns`.
void rows_share(struct member_register *m, const struct register_entry *entry, int64_t wait_ns);

// Returns the entry of a name from another agent's message, or NULL if there is no room.
struct register_entry *rows_find_or_add(struct member_register *m, const char *name);

// Merges the row of another agent.
void rows_receive(struct member_register *m, const struct wire_row *wire);

// Queues the observed join or leave for the row and for the event topic, unless they will have it
// anyway.
void rows_queue_change(struct member_register *m, struct register_entry *entry,
                       enum name_reason reason);

// Whether the row and the event topic will match the observation once the queued changes are made.
bool rows_will_agree(const struct member_register *m, const struct register_entry *entry);

// Writes the queued change into the row's state, if there is one.
void rows_apply_change(struct member_register *m, struct register_entry *entry);

// Writes the observed sleep or waking into the row. Neither is an event.
void rows_copy_sleep(struct member_register *m, struct register_entry *entry);

// Removes an offline name on all agents. Returns false if it is not offline.
bool rows_forget(struct member_register *m, struct register_entry *entry);

// Rule R3: whether this agent times the member's pending leave by a `leave-after` that it has read
// itself, and that another agent may have missed.
bool rows_has_fresh_leave_after(const struct register_entry *entry);

// Returns the position of the member's oldest observed change, or -1.
int changes_find(const struct member_register *m, uint64_t key);
void changes_remove(struct member_register *m, int position);

// Whether the last event on the topic covers the observed change, which then needs no event of its
// own. The change must be the member's oldest.
bool changes_is_covered(const struct register_entry *entry, const struct observed_change *change);

// --- member_exchange.c ---

// Handles an application message. Ignores one that is not about the rows of members.
void member_exchange_receive(struct member_register *m, const char *sender, const uint8_t *message,
                             size_t len);

// Requests the other agents' rows after an interruption, since this agent may have missed some.
void member_exchange_interrupt(struct member_register *m);

// Sends the next digest soon, since another agent may have missed rows.
void member_exchange_reset_interval(struct member_register *m);

// Sends the rows with PENDING_ROW.
void member_exchange_flush(struct member_register *m);

int64_t member_exchange_run(struct member_register *m); // returns when to call it again
void member_exchange_stop(struct member_register *m);

// --- member_upkeep.c ---

// Writes a present member's sleep or waking into the row, if the row lacks it.
void upkeep_copy_sleep(struct member_register *m, struct register_entry *entry);

// Rule T1: corrects the row of an agent that has missed the member's own `left`.
void upkeep_correct_reason(struct member_register *m, struct register_entry *entry);

// Rule R9: drops the names that have been offline for the time `forget`.
void upkeep_drop_old(struct member_register *m);

// Removes the name on all agents, if it is offline.
void upkeep_forget(struct member_register *m, struct register_entry *entry);

// --- member_events.c ---

// Forgets the open batch after an interruption, since the broker may have lost it.
void member_events_interrupt(struct member_register *m);

// Rule T8: marks a present member's join as in doubt, unless its row is confirmed.
void member_events_doubt_join(struct member_register *m, struct register_entry *entry);

// Rule R16: marks each member's last event as in doubt, unless its row is confirmed.
void member_events_doubt_all(struct member_register *m);

int64_t member_events_run(struct member_register *m); // returns when to call it again
void member_events_stop(struct member_register *m);

#endif
