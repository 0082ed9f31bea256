// SPDX-License-Identifier: MIT
// The index table: a list of client sessions, in which a client's position is its shard index. A
// table is sent to the other agents in pieces, and is identified by its hash (`digest`).
#ifndef DIRECTORY_BLOC_SESSION_TABLE_H
#define DIRECTORY_BLOC_SESSION_TABLE_H

#include "sessions.h"

// The hash of a session ID, as sent between agents. Never 0.
typedef uint64_t session_key;

// A checksum of a set of sessions that does not depend on their order.
struct session_sum {
    uint32_t count;
    uint64_t sum;
};

struct session_table {
    uint32_t count;
    uint64_t digest; // depends on the order of the keys
    struct session_sum sum;
    session_key keys[SESSIONS_MAX];
};

session_key session_key_of(const char *id);

void session_sum_add(struct session_sum *sum, session_key key);
void session_sum_remove(struct session_sum *sum, session_key key);
bool session_sum_equal(const struct session_sum *a, const struct session_sum *b);

// Recomputes the table's two hashes, `digest` and `sum`. Call after changing the keys.
void session_table_rehash(struct session_table *table);

// Returns the 1-based index of `key`, or 0 if the key is absent.
uint32_t session_table_index(const struct session_table *table, session_key key);

// Reassemble a table from received pieces. session_table_add_piece() adds a piece, and returns true
// once the table is complete and matches the digest.
void session_table_begin(struct session_table *table, uint32_t count, uint64_t digest);
bool session_table_add_piece(struct session_table *table, uint32_t first, const session_key *keys,
                             uint32_t count);

#endif
