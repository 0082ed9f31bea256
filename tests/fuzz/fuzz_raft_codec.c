// SPDX-License-Identifier: MIT
// Fuzzes what members of a strict group tell each other: by the first byte a message of
// src/strict/raft, a list of members, or a hello. What is read stays within the bytes, and is the
// same when it is written and read again.
#include "strict/cluster/discovery.h"
#include "strict/replica/raft_codec.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

// Each entry with its head takes its part of the bytes, and nothing is left.
static void check_entries(const struct raft_message *m, const uint8_t *bytes, size_t len)
{
    const uint8_t *end = bytes + len;
    for (uint32_t i = m->count; i-- > 0;) {
        const struct raft_entry *entry = &m->entries[i];
        assert(entry->data + entry->len == end && entry->type <= RAFT_MEMBERS);
        end = entry->data - RAFT_CODEC_ENTRY_BYTES;
    }
    assert(end > bytes);
}

static void check_message(const uint8_t *bytes, size_t len)
{
    struct raft_message m, again;
    struct raft_entry *entries = NULL;
    uint32_t capacity = 0;
    bool is_read = raft_codec_decode(&m, &entries, &capacity, bytes, len);
    assert(capacity <= len / RAFT_CODEC_ENTRY_BYTES);
    if (is_read) {
        check_entries(&m, bytes, len);
    }
    if (is_read && m.count == 0) {
        struct buffer written = {0};
        assert(raft_codec_encode(&written, NULL, &m) && buffer_len(&written) == len);
        assert(raft_codec_decode(&again, &entries, &capacity, buffer_front(&written), len));
        assert(m.type == again.type && m.from == again.from && m.term == again.term &&
               m.index == again.index && m.index_term == again.index_term &&
               m.index_hint == again.index_hint && m.commit == again.commit &&
               m.round_ns == again.round_ns && m.round_ns >= 0 && m.ok == again.ok &&
               m.is_pre_vote == again.is_pre_vote && m.by_transfer == again.by_transfer &&
               m.is_pair == again.is_pair && m.catch_up == again.catch_up &&
               m.election_ns == again.election_ns);
        buffer_free(&written);
    }
    free(entries);
}

static void check_members(const uint8_t *bytes, size_t len)
{
    struct raft_members members;
    uint8_t written[9 * RAFT_MEMBERS_MAX];
    if (raft_codec_decode_members(&members, bytes, len)) {
        assert(members.count <= RAFT_MEMBERS_MAX);
        assert(raft_codec_encode_members(&members, written) == len);
        for (size_t i = 0; i < len; i++) {
            assert(written[i] == bytes[i] || (i % 9 == 8 && written[i] == 0));
        }
    }
}

static void check_hello(const char *text, size_t len)
{
    struct hello hello, again;
    char written[HELLO_MAX];
    if (!discovery_parse_hello(&hello, text, len)) {
        return;
    }
    assert(hello.id != 0 && hello.expect <= RAFT_VOTERS_MAX);
    assert(discovery_parse_hello(&again, written,
                                 discovery_write_hello(&hello, written, sizeof written)));
    assert(hello.id == again.id && hello.cluster == again.cluster && hello.expect == again.expect &&
           hello.version == again.version && hello.may_vote == again.may_vote &&
           hello.wants_to_join == again.wants_to_join && hello.wants_reply == again.wants_reply);
    for (int i = 0; i < HELLO_ENDPOINTS_MAX && hello.endpoints[i][0] != '\0'; i++) {
        assert(strcmp(hello.endpoints[i], again.endpoints[i]) == 0);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len);

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len)
{
    if (len == 0) {
        return 0;
    }
    uint8_t *copy = malloc(len); // so that a byte too far is found
    assert(copy != NULL);
    memcpy(copy, bytes + 1, len - 1);
    copy = realloc(copy, len > 1 ? len - 1 : 1);
    if (bytes[0] % 3 == 0) {
        check_message(copy, len - 1);
    } else if (bytes[0] % 3 == 1) {
        check_members(copy, len - 1);
    } else {
        check_hello((const char *)copy, len - 1);
    }
    free(copy);
    return 0;
}
