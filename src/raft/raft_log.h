// SPDX-License-Identifier: MIT
// The in-memory log: the entries after the last snapshot. Each payload is stored contiguously in a
// ring buffer.
#ifndef RAFT_ENTRIES_H
#define RAFT_ENTRIES_H

#include "raft.h"

struct head {
    uint64_t term;
    uint32_t at; // offset of the payload in the ring buffer
    uint32_t len : 30;
    uint32_t kind : 2;
};

struct entries {
    uint64_t base, base_term; // index and term of the last entry covered by the snapshot
    uint64_t last;            // equals `base` if the log is empty
    struct head *heads;
    uint32_t heads_max;
    uint8_t *bytes;
    uint32_t bytes_max, end; // `end`: offset just past the last payload
};

void entries_init(struct entries *log, const struct raft_config *config);
// Empties the log, which then continues after the snapshot at `base`.
void entries_reset(struct entries *log, uint64_t base, uint64_t base_term);

uint64_t entries_term(const struct entries *log, uint64_t index);         // 0: not in the log
struct raft_entry entries_get(const struct entries *log, uint64_t index); // `index` > `base`

// With `reserve`, an eighth of the capacity stays free for the no-op and configuration entries that
// a leader must be able to write.
bool entries_has_room(const struct entries *log, uint32_t len, bool reserve);
// Requires entries_has_room().
void entries_append(struct entries *log, const struct raft_entry *entry);
// Truncates the log after `last`.
void entries_cut(struct entries *log, uint64_t last);
// Discards the entries up to and including `index`.
void entries_drop(struct entries *log, uint64_t index);

// Returns the bytes that entries `from` to `to` occupy, including any gap where the ring wraps.
uint32_t entries_span(const struct entries *log, uint64_t from, uint64_t to);
uint64_t entries_before_term(const struct entries *log, uint64_t index, uint64_t term);

#endif
