// SPDX-License-Identifier: MIT
// The in-memory log: the entries after the last snapshot. Each payload is stored contiguously in a
// ring buffer. Also tracks which entries are durable and which are committed.
#ifndef RAFT_RAFT_LOG_H
#define RAFT_RAFT_LOG_H

#include "raft.h"

struct entry_header {
    uint64_t term;
    uint32_t at; // offset of the payload in the ring buffer
    uint32_t len : 30;
    uint32_t type : 2;
};

struct raft_log {
    uint64_t base, base_term; // index and term of the last entry covered by the snapshot
    uint64_t last;            // the last log index; equals `base` if the log is empty
    struct entry_header *headers;
    uint32_t headers_max;
    uint8_t *bytes;
    uint32_t bytes_max, end; // size of the ring buffer, and the offset just past the last payload
};

void raft_log_init(struct raft_log *log, const struct raft_config *config);
// Empties the log, which then continues after the snapshot at `base`.
void raft_log_reset(struct raft_log *log, uint64_t base, uint64_t base_term);

// Returns the term of the entry at `index`, or 0 if it is not in the log.
uint64_t raft_log_term(const struct raft_log *log, uint64_t index);
// Returns the entry at `index`, which must exceed the log's `base`.
struct raft_entry raft_log_get(const struct raft_log *log, uint64_t index);

// Returns whether another entry fits in the log. With `reserve`, an eighth of the capacity stays
// free for the no-op and configuration entries that a leader must be able to write.
bool raft_log_has_capacity(const struct raft_log *log, uint32_t len, bool reserve);
// Appends an entry to the log in memory. The log must have room (raft_log_has_capacity()).
void raft_log_append(struct raft_log *log, const struct raft_entry *entry);
// Truncates the log after `last`.
void raft_log_truncate(struct raft_log *log, uint64_t last);
// Discards the entries up to and including `index`.
void raft_log_compact(struct raft_log *log, uint64_t index);

// Returns the bytes that entries `from` to `to` occupy, including any gap where the ring wraps.
uint32_t raft_log_span(const struct raft_log *log, uint64_t from, uint64_t to);
uint64_t raft_log_before_term(const struct raft_log *log, uint64_t index, uint64_t term);

// --- Changes to the term, the vote and the log, and their durability (rule Q1) -------------------

void raft_log_durable_init(struct raft *r, const struct raft_saved *saved);
// Appends an entry loaded from the store, which is durable already.
void raft_log_restore(struct raft *r, const struct raft_entry *entry);

// Records that the term or the vote has changed and must be written to disk.
void raft_log_record_term_vote(struct raft *r);
// Records a change of persistent state that must be written to disk, but that outgoing messages
// need not wait for.
void raft_log_record_lazily(struct raft *r);
// Appends an entry and marks it for writing to disk. The log must have room
// (raft_log_has_capacity()).
void raft_log_record_append(struct raft *r, const struct raft_entry *entry);
// Removes the log entries after `last`, and marks that change for writing to disk.
void raft_log_record_truncate(struct raft *r, uint64_t last);
// Discards the whole log in favour of a snapshot received from the leader.
void raft_log_record_reset(struct raft *r, uint64_t index, uint64_t term);
// Compacts the log up to `index`, which a durable snapshot covers.
void raft_log_record_compact(struct raft *r, uint64_t index);

void raft_log_on_stored(struct raft *r, const struct raft_save *save);
// Starts the timer that detects a stalled disk, if changes are waiting to be written (rule Q14).
// Called at the end of each step.
void raft_log_time_disk(struct raft *r);
// Returns how long a transaction may take before the disk counts as stalled (rule Q14).
int64_t raft_log_stall_ns(const struct raft *r);

// Raises the commit index to `index`. Entries up to the commit index are never replaced.
void raft_log_commit(struct raft *r, uint64_t index);

#endif
