// SPDX-License-Identifier: MIT
#include "message_checks.h"

#include "core/shards/shard_set.h"
#include "core/wire/codec.h"

#include <stdlib.h>
#include <string.h>

enum drop decode_any(const uint8_t *bytes, size_t len, struct members_buffer *room,
                     struct message *message)
{
    enum drop drop = codec_decode(bytes, len, message);
    enum drop beside = drop;
    if (drop != DROP_NONE) { // its type may stand behind keys that are of another kind there
        beside = codec_decode_view(bytes, len, room, message);
    }
    return beside == DROP_TYPE ? drop : beside;
}

static bool same_history(const struct history *a, const struct history *b)
{
    bool same = a->count == b->count;
    for (size_t i = 0; same && i < a->count; i++) {
        same = name_equal(a->names[i], b->names[i]);
    }
    return same;
}

static bool same_value(struct value a, struct value b)
{
    if (value_is_null(a) || value_is_null(b)) {
        return value_is_null(a) && value_is_null(b); // no value is written as null
    }
    return a.len == b.len && memcmp(a.cbor, b.cbor, a.len) == 0;
}

static bool same_turn(const struct message *a, const struct message *b)
{
    return same_value(a->value, b->value) && same_history(&a->history, &b->history);
}

static bool same_numbers(const uint32_t *a, const uint32_t *b, size_t count)
{
    return a == NULL || b == NULL ? a == b : memcmp(a, b, count * sizeof *a) == 0;
}

static bool same_wish(struct preference a, struct preference b)
{
    return a.prefer == b.prefer && a.never == b.never && a.preempt == b.preempt;
}

static bool same_members(const struct members *a, const struct members *b)
{
    bool same = a->count == b->count;
    for (size_t i = 0; same && i < a->count; i++) {
        same = name_equal(a->names[i], b->names[i]);
    }
    return same && same_numbers(a->preferences, b->preferences, a->count) &&
           same_numbers(a->waits, b->waits, a->count + 1) &&
           same_numbers(a->away_s, b->away_s, a->count);
}

static bool same_view(const struct message *a, const struct message *b)
{
    return name_equal(a->node, b->node) && a->view == b->view && a->settled == b->settled &&
           a->shared == b->shared && a->turn == b->turn && a->epoch == b->epoch &&
           a->rules == b->rules && same_members(&a->members, &b->members);
}

static bool same_lease(const struct message *a, const struct message *b)
{
    const struct lease_fields *x = &a->lease, *y = &b->lease;
    return name_equal(a->node, b->node) && a->nonce == b->nonce && a->epoch == b->epoch &&
           name_equal(a->successor, b->successor) && x->seq == y->seq && x->heard == y->heard &&
           x->for_ms == y->for_ms && x->confirm == y->confirm && x->offer == y->offer &&
           name_equal(x->deputy, y->deputy) && x->next_ms == y->next_ms &&
           name_equal(x->asked, y->asked) && x->to == y->to && x->voters == y->voters &&
           x->unsafe == y->unsafe && x->witness == y->witness && x->proof == y->proof &&
           x->connection == y->connection;
}

static bool same_bitmap(struct shard_bitmap a, struct shard_bitmap b)
{
    return a.len == b.len && (a.len == 0 || memcmp(a.bytes, b.bytes, a.len) == 0);
}

static bool same_shards(const struct message *a, const struct message *b)
{
    return name_equal(a->node, b->node) && a->nonce == b->nonce && a->epoch == b->epoch &&
           a->lease.seq == b->lease.seq && a->lease.for_ms == b->lease.for_ms &&
           a->unready == b->unready && a->shards.layout == b->shards.layout &&
           same_bitmap(a->shards.owns, b->shards.owns) &&
           same_bitmap(a->shards.wants, b->shards.wants);
}

bool same_message(const struct message *a, const struct message *b)
{
    if (a->type != b->type) {
        return false;
    }
    switch (a->type) {
    case MESSAGE_INIT:
        return name_equal(a->node, b->node);
    case MESSAGE_VERS:
        return name_equal(a->node, b->node) && a->nonce == b->nonce && a->unready == b->unready &&
               a->asks == b->asks && a->left == b->left && a->failed == b->failed &&
               a->rules == b->rules && a->epoch == b->epoch && a->use == b->use &&
               name_equal(a->successor, b->successor) && name_equal(a->follows, b->follows) &&
               same_wish(a->preference, b->preference) && a->away_s == b->away_s &&
               params_compare(&a->params, &b->params) == 0;
    case MESSAGE_PING:
        return name_equal(a->node, b->node) && same_turn(a, b);
    case MESSAGE_HIST:
        return same_turn(a, b);
    case MESSAGE_VIEW:
        return same_view(a, b);
    case MESSAGE_DRAINED:
        return name_equal(a->node, b->node) && a->view == b->view;
    case MESSAGE_TELL:
        return name_equal(a->node, b->node) && a->nonce == b->nonce && a->data_len == b->data_len &&
               (a->data_len == 0 || memcmp(a->data, b->data, a->data_len) == 0);
    case MESSAGE_CLAIM:
    case MESSAGE_BEAT:
    case MESSAGE_RELEASE:
    case MESSAGE_WAIT:
        return same_lease(a, b);
    case MESSAGE_SHARDS:
        return same_shards(a, b);
    }
    return false;
}

static bool legal_history(const struct history *history)
{
    bool legal = history->count > 0 && history->count <= HISTORY_MAX;
    for (size_t i = 0; legal && i < history->count; i++) {
        legal = name_is_valid(history->names[i]);
        for (size_t j = 0; j < i; j++) {
            legal = legal && !name_equal(history->names[i], history->names[j]);
        }
    }
    return legal;
}

static bool legal_turn(const struct message *m)
{
    return legal_history(&m->history) && m->value.len <= VALUE_MAX_BYTES &&
           codec_check_value(m->value.cbor, m->value.len) == DROP_NONE;
}

static bool legal_view(const struct message *m)
{
    const struct members *members = &m->members;
    bool legal = name_is_valid(m->node) && m->view > 0 && m->view <= VIEW_MAX &&
                 members->count > 0 && members->count <= MEMBERS_MAX;
    for (size_t i = 0; legal && i < members->count; i++) {
        legal = name_is_valid(members->names[i]);
        for (size_t j = 0; j < i; j++) {
            legal = legal && !name_equal(members->names[i], members->names[j]);
        }
        legal = legal && (members->preferences == NULL || members->preferences[i] <= UINT8_MAX) &&
                (members->away_s == NULL || members->away_s[i] <= AWAY_MAX_S);
    }
    return legal;
}

static bool legal_shards(const struct message *m)
{
    const struct shard_fields *fields = &m->shards;
    if (fields->owns.len > SHARD_BITMAP_MAX || fields->wants.len > SHARD_BITMAP_MAX ||
        fields->layout < 1) {
        return false;
    }
    struct shard_set owns = shard_set_decode(fields->owns), wants = shard_set_decode(fields->wants);
    uint32_t count = fields->layout < SHARDS_MAX ? (uint32_t)fields->layout : SHARDS_MAX;
    return name_is_valid(m->node) && m->nonce > 0 && m->lease.seq > 0 && m->lease.for_ms > 0 &&
           !shard_set_intersects(&owns, &wants) && shard_set_next(&owns, count) == SHARDS_MAX &&
           shard_set_next(&wants, m->unready ? 0 : count) == SHARDS_MAX;
}

bool legal_message(const struct message *m)
{
    switch (m->type) {
    case MESSAGE_INIT:
        return name_is_valid(m->node);
    case MESSAGE_VERS:
        return name_is_valid(m->node) && m->nonce < UINT64_C(1) << 53 &&
               (name_is_none(m->successor) || name_is_valid(m->successor)) &&
               (name_is_none(m->follows) || name_is_valid(m->follows)) &&
               m->preference.prefer <= PREFER_MAX && m->away_s <= AWAY_MAX_S &&
               params_validate(&m->params) == NULL;
    case MESSAGE_PING:
        return name_equal(m->node, m->history.names[0]) && legal_turn(m);
    case MESSAGE_HIST:
        return legal_turn(m);
    case MESSAGE_VIEW:
        return legal_view(m);
    case MESSAGE_SHARDS:
        return legal_shards(m);
    case MESSAGE_DRAINED:
        return name_is_valid(m->node) && m->view > 0 && m->view <= VIEW_MAX;
    case MESSAGE_TELL:
        return name_is_valid(m->node) && m->nonce > 0 && m->nonce <= NONCE_MAX;
    case MESSAGE_CLAIM:
    case MESSAGE_BEAT:
    case MESSAGE_RELEASE:
    case MESSAGE_WAIT:
        return name_is_valid(m->node) && m->nonce > 0 && m->nonce <= NONCE_MAX &&
               m->lease.seq > 0 && m->epoch <= EPOCH_MAX && m->lease.for_ms <= LEASE_MAX_MS;
    }
    return false;
}

uint8_t *exact_copy(const uint8_t *bytes, size_t len)
{
    uint8_t *copy = malloc(len);
    if (copy == NULL && len > 0) {
        abort();
    }
    if (len > 0) {
        memcpy(copy, bytes, len);
    }
    return copy;
}
