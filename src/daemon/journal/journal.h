// SPDX-License-Identifier: MIT
// A group's journal: an append-only log that is the register's store, the queue of hooks and the
// history. A position is the number of a byte since the journal began, and is never 0. Call these
// functions on the loop; only opening and journal_close_all() wait for the disk.
#ifndef DAEMON_JOURNAL_JOURNAL_H
#define DAEMON_JOURNAL_JOURNAL_H

#include "journal_line.h"

enum { JOURNAL_POLL_MS = 5, JOURNAL_RECEIVERS_MAX = 256 };

struct journal;

// Returns the group's journal and holds it, or NULL if out of memory. A group that is joined again
// gets the same one. `directory` is NULL for a journal in memory.
struct journal *journal_open(const char *group, const char *directory);

// A journal is not closed while it is held. journal_release() accepts NULL.
struct journal *journal_hold(struct journal *journal);
void journal_release(struct journal *journal);

// Closes the journals that are neither held nor needed.
void journal_close_unused(bool (*is_needed)(void *context, const char *group), void *context);

// Flushes all journals, for which it blocks up to 2 s, and closes those that are not held.
void journal_close_all(void);

// Returns true once if the files were copied after their last use, and so may be a backup.
bool journal_take_copy_notice(struct journal *journal);

// --- Reading changes ---

uint64_t journal_end(const struct journal *journal);

enum journal_result {
    JOURNAL_FOUND, // `*position` is now behind the change
    JOURNAL_END,   // there is no later change, and `*position` is now the end
    JOURNAL_WAIT,  // the disk is being read; call again in JOURNAL_POLL_MS
    JOURNAL_LOST,  // changes were deleted or are unreadable, and `*position` is now the end
};

// Reads the next join, leave or removal.
enum journal_result journal_read(struct journal *journal, uint64_t *position,
                                 struct journal_change *change);

// --- Receivers, whose positions outlast a restart ---

// Returns the receiver's position. A new key begins at the end.
uint64_t journal_claim(struct journal *journal, const char *key);

// Claims a new key, which begins at the oldest position of the receivers that are not claimed, or
// else at the end. Call this after claiming all receivers that stay.
uint64_t journal_claim_replacement(struct journal *journal, const char *key);

// Returns the stored position, or 0 if there is none.
uint64_t journal_position(struct journal *journal, const char *key);

// Stores that the receiver needs nothing before `position`. A crash may undo the last calls.
void journal_commit(struct journal *journal, const char *key, uint64_t position);

// Forgets the receivers that were not claimed since the previous call, or since the opening.
void journal_drop_unclaimed(struct journal *journal);

// --- Writing ---

// These lines are flushed within a second.
void journal_add_change(struct journal *journal, const struct journal_change *change);
void journal_add_absence(struct journal *journal, const struct journal_absence *record);
void journal_add_row(struct journal *journal, enum journal_source source, struct journal_text row);

// Call this regularly. It adds a line at a change, and now and then to show that the agent runs.
void journal_note_hearing(struct journal *journal, const struct journal_hearing *hearing);

// --- For the store and the history ---

// Moves the end forward to a position that a snapshot names, if the lines up to it were lost.
// Returns false if out of memory.
bool journal_skip_to(struct journal *journal, uint64_t position);

struct segments *journal_segments(const struct journal *journal);

#endif
