// SPDX-License-Identifier: MIT
#include "session_table.h"

#include "base/util/hash.h"

#include <string.h>

session_key session_key_of(const char *id)
{
    uint64_t hash = splitmix_mix(fnv1a_text(id));
    return hash != 0 ? hash : 1;
}

void session_sum_add(struct session_sum *sum, session_key key)
{
    sum->count++;
    sum->sum += splitmix_mix(key);
}

void session_sum_remove(struct session_sum *sum, session_key key)
{
    sum->count--;
    sum->sum -= splitmix_mix(key);
}

bool session_sum_equal(const struct session_sum *a, const struct session_sum *b)
{
    return a->count == b->count && a->sum == b->sum;
}

void session_table_rehash(struct session_table *table)
{
    table->digest = table->count;
    table->sum = (struct session_sum){0};
    for (uint32_t i = 0; i < table->count; i++) {
        table->digest = splitmix_mix(table->digest + table->keys[i]);
        session_sum_add(&table->sum, table->keys[i]);
    }
}

uint32_t session_table_index(const struct session_table *table, session_key key)
{
    uint32_t i = 0;
    while (i < table->count && table->keys[i] != key) {
        i++;
    }
    return i < table->count ? i + 1 : 0;
}

void session_table_begin(struct session_table *table, uint32_t count, uint64_t digest)
{
    table->count = count <= SESSIONS_MAX ? count : 0;
    table->digest = digest;
    memset(table->keys, 0, table->count * sizeof *table->keys);
}

bool session_table_add_piece(struct session_table *table, uint32_t first, const session_key *keys,
                             uint32_t count)
{
    uint64_t digest = table->digest;
    if (first > table->count || count > table->count - first) {
        return false;
    }
    for (uint32_t i = 0; i < count; i++) {
        table->keys[first + i] = keys[i];
    }
    for (uint32_t i = 0; i < table->count; i++) {
        if (table->keys[i] == 0) {
            return false;
        }
    }
    session_table_rehash(table);
    if (table->digest == digest) {
        return true;
    }
    session_table_begin(table, table->count, digest); // the reassembled table is corrupt: restart
    return false;
}
