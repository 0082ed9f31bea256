// SPDX-License-Identifier: MIT
// Encodes and decodes Raft messages and member lists. All integers are big-endian.
#include "raft_codec.h"

#include "base/util/byte_order.h"
#include "base/util/time_units.h"

#include <stdlib.h>
#include <string.h>

enum { HEAD_BYTES = 2 + 7 * 8 + 4 };

// The flag bits of an encoded Raft message.
enum {
    FLAG_OK = 1,
    FLAG_PRE = 2,
    FLAG_BY_TRANSFER = 4,
    FLAG_ALWAYS = 8, // part of the format: always set, since a receiver may demand it
    FLAG_PAIR = 16,
    // In an append: the leader tells the receiver that its recovery from data loss is complete. The
    // `index_hint` field then holds the id of that recovery (`catch_up`).
    FLAG_CAUGHT_UP = 32,
};

// An append response packs two values into its otherwise unused `commit` field. The low
// ELECTION_BITS hold the sender's election timeout in milliseconds. The higher bits hold
// `catch_up`, the id of the sender's recovery from data loss.
enum { ELECTION_BITS = 20 };

static void write_head(uint8_t *to, const struct raft_message *m)
{
    bool is_caught_up = m->type == RAFT_APPEND && m->catch_up != 0;
    uint64_t hint = is_caught_up ? m->catch_up : m->index_hint, commit = m->commit;
    if (m->type == RAFT_APPEND_RESPONSE) {
        commit = (uint64_t)m->catch_up << ELECTION_BITS | (uint64_t)(m->election_ns / NS_PER_MS);
    }
    const uint64_t numbers[] = {m->term, m->index, m->index_term,        hint,
                                commit,  m->from,  (uint64_t)m->round_ns};
    to[0] = (uint8_t)m->type;
    to[1] = (uint8_t)((m->ok ? FLAG_OK : 0) | (m->is_pre_vote ? FLAG_PRE : 0) |
                      (m->by_transfer ? FLAG_BY_TRANSFER : 0) | FLAG_ALWAYS |
                      (m->is_pair ? FLAG_PAIR : 0) | (is_caught_up ? FLAG_CAUGHT_UP : 0));
    for (int i = 0; i < 7; i++) {
        be_store(to + 2 + 8 * i, numbers[i], 8);
    }
    be_store(to + 2 + 7 * 8, m->count, 4);
}

static bool write_entry(struct buffer *to, const struct raft_entry *entry)
{
    uint8_t *at = buffer_extend(to, RAFT_CODEC_ENTRY_BYTES + entry->len);
    if (at == NULL) {
        return false;
    }
    be_store(at, entry->term, 8);
    at[8] = (uint8_t)entry->type;
    be_store(at + 9, entry->len, 4);
    if (entry->len > 0) {
        memcpy(at + RAFT_CODEC_ENTRY_BYTES, entry->data, entry->len);
    }
    return true;
}

bool raft_codec_encode(struct buffer *to, const struct raft *raft,
                       const struct raft_message *message)
{
    uint8_t *head = buffer_extend(to, HEAD_BYTES);
    if (head == NULL) {
        return false;
    }
    write_head(head, message);
    for (uint32_t i = 0; i < message->count; i++) {
        struct raft_entry entry = raft_entry(raft, message->index + 1 + i);
        if (!write_entry(to, &entry)) {
            return false;
        }
    }
    return true;
}

// Decodes the message header, except for the entry count.
static void read_head(struct raft_message *m, const uint8_t *bytes)
{
    uint64_t numbers[7];
    for (int i = 0; i < 7; i++) {
        numbers[i] = be_load(bytes + 2 + 8 * i, 8);
    }
    *m = (struct raft_message){
        .type = (enum raft_message_type)bytes[0],
        .ok = (bytes[1] & FLAG_OK) != 0,
        .is_pre_vote = (bytes[1] & FLAG_PRE) != 0,
        .by_transfer = (bytes[1] & FLAG_BY_TRANSFER) != 0,
        .is_pair = (bytes[1] & FLAG_PAIR) != 0,
        .term = numbers[0],
        .index = numbers[1],
        .index_term = numbers[2],
        .index_hint = numbers[3],
        .commit = numbers[4],
        .from = numbers[5],
        .round_ns = (int64_t)(numbers[6] & INT64_MAX),
    };
    if (m->type == RAFT_APPEND && (bytes[1] & FLAG_CAUGHT_UP) != 0) {
        m->catch_up = (uint32_t)m->index_hint;
        m->index_hint = 0;
    } else if (m->type == RAFT_APPEND_RESPONSE) {
        m->catch_up = (uint32_t)(m->commit >> ELECTION_BITS);
        m->election_ns = (int64_t)(m->commit & ((1U << ELECTION_BITS) - 1)) * NS_PER_MS;
        m->commit = 0;
    }
}

static bool reserve_entries(struct raft_entry **entries, uint32_t *capacity, uint32_t count)
{
    if (count <= *capacity) {
        return true;
    }
    struct raft_entry *more = realloc(*entries, count * sizeof **entries);
    if (more != NULL) {
        *entries = more;
        *capacity = count;
    }
    return more != NULL;
}

bool raft_codec_decode(struct raft_message *message, struct raft_entry **entries,
                       uint32_t *capacity, const uint8_t *bytes, size_t len)
{
    if (len < HEAD_BYTES || bytes[0] >= RAFT_MESSAGE_TYPES) {
        return false;
    }
    read_head(message, bytes);
    uint64_t count = be_load(bytes + HEAD_BYTES - 4, 4);
    bytes += HEAD_BYTES;
    len -= HEAD_BYTES;
    if (count > len / RAFT_CODEC_ENTRY_BYTES ||
        !reserve_entries(entries, capacity, (uint32_t)count)) {
        return false;
    }
    for (uint32_t i = 0; i < count; i++) {
        uint64_t data = len >= RAFT_CODEC_ENTRY_BYTES ? be_load(bytes + 9, 4) : UINT64_MAX;
        if (len < RAFT_CODEC_ENTRY_BYTES || data > len - RAFT_CODEC_ENTRY_BYTES ||
            bytes[8] > RAFT_MEMBERS) {
            return false;
        }
        (*entries)[i] = (struct raft_entry){.term = be_load(bytes, 8),
                                            .type = (enum raft_entry_type)bytes[8],
                                            .len = (uint32_t)data,
                                            .data = bytes + RAFT_CODEC_ENTRY_BYTES};
        bytes += RAFT_CODEC_ENTRY_BYTES + data;
        len -= RAFT_CODEC_ENTRY_BYTES + (size_t)data;
    }
    message->count = (uint32_t)count;
    message->entries = *entries;
    return len == 0;
}

size_t raft_codec_encode_members(const struct raft_members *members, uint8_t *bytes)
{
    for (uint32_t i = 0; i < members->count; i++) {
        be_store(bytes + 9 * i, members->list[i].id, 8);
        bytes[9 * i + 8] = members->list[i].votes;
    }
    return 9 * (size_t)members->count;
}

bool raft_codec_decode_members(struct raft_members *members, const uint8_t *bytes, size_t len)
{
    members->count = 0;
    if (len % 9 != 0 || len > 9 * RAFT_MEMBERS_MAX) {
        return false;
    }
    for (size_t i = 0; i < len / 9; i++) {
        members->list[members->count++] =
            (struct raft_member){be_load(bytes + 9 * i, 8), bytes[9 * i + 8] == 1};
    }
    return true;
}
