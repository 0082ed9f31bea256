// SPDX-License-Identifier: MIT
// The absences in a row (doc/protocol/presence.md, "Absences"). The agent that makes a leave or a
// join writes the absence, and all other agents copy it.
#ifndef PRESENCE_ROW_ABSENCES_H
#define PRESENCE_ROW_ABSENCES_H

#include "register.h"

// Adds an open absence to the entry's row, unless the row has one.
void absence_begin(struct register_entry *entry, enum name_reason reason, struct register_time at);

// Ends the open absence of the entry's row, if there is one. The absence of a forgotten name gets
// no time of joining.
void absence_end(struct register_entry *entry, struct register_time at);

// Adds what `loser` knows to the absences of `row`, which has won over it in a merge. A row of
// release 0.7.0 or from a state topic has no absences, and gets them from its state. `is_next` says
// that no change lies between the two rows.
void absences_merge(struct register_row *row, const struct register_row *loser, bool is_next);

// Whether both rows have the same last absence, even if two agents have written it with different
// times.
bool absences_end_alike(const struct register_row *old, const struct register_row *row);

// Returns 0 only if there is no absence.
uint32_t absence_hash(const struct absence *absence);
bool absences_differ(const struct register_row *a, const struct register_row *b);

#endif
