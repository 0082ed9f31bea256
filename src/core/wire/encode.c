// SPDX-License-Identifier: MIT
// Encodes messages as CBOR packets (rule M1).
#include "codec.h"
#include "schema.h"

#include <cbor.h>
#include <string.h>

struct writer {
    uint8_t *at, *end;
    bool full;
};

static size_t remaining(const struct writer *w)
{
    return (size_t)(w->end - w->at);
}

// Advances past the bytes that a libcbor encoder has written. 0 means that the buffer was too
// small.
static void advance(struct writer *w, size_t written)
{
    w->full |= written == 0;
    w->at += written;
}

static inline void write_bytes(struct writer *w, const void *bytes, size_t len)
{
    if (len > remaining(w)) {
        w->full = true;
    } else if (len > 0) {
        memcpy(w->at, bytes, len);
        w->at += len;
    }
}

static inline void write_text(struct writer *w, struct name text)
{
    advance(w, cbor_encode_string_start(text.len, w->at, remaining(w)));
    write_bytes(w, text.text, text.len);
}

static void write_int(struct writer *w, int64_t number)
{
    if (number < 0) {
        advance(w, cbor_encode_negint((uint64_t)(-1 - number), w->at, remaining(w)));
    } else {
        advance(w, cbor_encode_uint((uint64_t)number, w->at, remaining(w)));
    }
}

// Writes the shortest float that represents the value exactly.
static void write_seconds(struct writer *w, int64_t ns)
{
    double seconds = (double)ns / (double)NS_PER_S;
    switch (params_float_bytes(seconds)) {
    case 2:
        advance(w, cbor_encode_half((float)seconds, w->at, remaining(w)));
        break;
    case 4:
        advance(w, cbor_encode_single((float)seconds, w->at, remaining(w)));
        break;
    default:
        advance(w, cbor_encode_double(seconds, w->at, remaining(w)));
        break;
    }
}

static void write_value(struct writer *w, struct value value)
{
    if (value.len == 0) {
        advance(w, cbor_encode_null(w->at, remaining(w)));
    } else {
        write_bytes(w, value.cbor, value.len);
    }
}

static void write_names(struct writer *w, const struct name *names, size_t count)
{
    advance(w, cbor_encode_array_start(count, w->at, remaining(w)));
    for (size_t i = 0; i < count; i++) {
        write_text(w, names[i]);
    }
}

static void write_numbers(struct writer *w, const uint32_t *numbers, size_t count)
{
    count = count_numbers(numbers, count);
    advance(w, cbor_encode_array_start(count, w->at, remaining(w)));
    for (size_t i = 0; i < count; i++) {
        write_int(w, numbers[i]);
    }
}

static void write_bool(struct writer *w, bool value)
{
    advance(w, cbor_encode_bool(value, w->at, remaining(w)));
}

static void write_view_value(struct writer *w, enum key key, const struct message *m)
{
    const struct members *members = &m->members;
    if (key == KEY_VIEW) {
        write_int(w, m->view);
    } else if (key == KEY_SETTLED) {
        write_bool(w, m->settled);
    } else if (key == KEY_MEMBERS) {
        write_names(w, members->names, members->count);
    } else if (key == KEY_PREFERENCES) {
        write_numbers(w, members->preferences, members->count);
    } else if (key == KEY_WAITS) {
        write_numbers(w, members->waits, members->count + 1);
    } else {
        write_numbers(w, members->away_s, members->count);
    }
}

// Writes the value of the key `away`: the sender's number in a `vers`, and each member's in a
// member list.
static void write_away(struct writer *w, const struct message *m)
{
    if (m->type == MESSAGE_VERS) {
        write_int(w, m->away_s);
    } else {
        write_view_value(w, KEY_AWAY, m);
    }
}

static void write_param(struct writer *w, enum key key, const struct params *params)
{
    if (key == KEY_CYCLE || key == KEY_GAP) {
        write_seconds(w, key == KEY_CYCLE ? params->cycle_ns : params->gap_ns);
    } else if (key == KEY_FORCE_IN) {
        write_bool(w, params->force_in);
    } else {
        write_int(w, key == KEY_NODES    ? params->nodes
                     : key == KEY_SPLITS ? params->splits
                                         : params->n_hosts);
    }
}

static int64_t number_of(enum key key, const struct message *m)
{
    return key == KEY_PREFER    ? m->preference.prefer
           : key == KEY_TURN    ? m->turn
           : key == KEY_RULES   ? m->rules
           : m->use == USE_NONE ? 0
                                : 1; // KEY_USED
}

#if CORE_HAS_LEASE
static void write_shards_value(struct writer *w, enum key key, const struct shard_fields *shards)
{
    const struct shard_bitmap *bitmap = key == KEY_OWNS ? &shards->owns : &shards->wants;
    if (key == KEY_LAYOUT) {
        write_int(w, shards->layout);
    } else {
        advance(w, cbor_encode_bytestring_start(bitmap->len, w->at, remaining(w)));
        write_bytes(w, bitmap->bytes, bitmap->len);
    }
}

// Lists the optional keys of `shards`, like list_optional_keys().
static void list_shards_keys(const struct message *m, enum key *optional)
{
    *optional = KEY_READY;
    optional += m->unready;
    *optional = KEY_OWNS;
    optional += m->shards.owns.len > 0;
    *optional = KEY_WANTS;
    optional += m->shards.wants.len > 0;
    *optional = KEY_COUNT;
}

static void write_lease_value(struct writer *w, enum key key, const struct message *m)
{
    if (key >= KEY_LAYOUT && key <= KEY_WANTS) {
        write_shards_value(w, key, &m->shards);
    } else if (key == KEY_DEPUTY || key == KEY_ASK) {
        write_text(w, key == KEY_DEPUTY ? m->lease.deputy : m->lease.asked);
    } else if (key == KEY_VOTERS || key == KEY_UNSAFE) {
        write_int(w, key == KEY_VOTERS ? m->lease.voters : m->lease.unsafe);
    } else if (key == KEY_PROOF || key == KEY_CONNECTION) {
        write_int(w, key == KEY_PROOF ? m->lease.proof : m->lease.connection);
    } else if (key == KEY_TO) {
        write_int(w, (int64_t)m->lease.to);
    } else if (key == KEY_NEXT) {
        write_int(w, m->lease.next_ms);
    } else if (key == KEY_EPOCH || key == KEY_SEQ) {
        write_int(w, key == KEY_EPOCH ? m->epoch : m->lease.seq);
    } else if (key == KEY_FOR || key == KEY_HEARD) {
        write_int(w, key == KEY_FOR ? m->lease.for_ms : m->lease.heard);
    } else {
        write_bool(w, true);
    }
}
#else
#define write_lease_value(w, key, m) (void)0
#define list_shards_keys(m, optional) (void)0
#endif

static void write_entry(struct writer *w, enum key key, const struct message *m)
{
    write_text(w, schema_key_names[key]);
    switch ((int)key) {
    case KEY_TYPE:
        write_text(w, schema_type_names[m->type]);
        break;
    case KEY_NODE:
        write_text(w, m->node);
        break;
    case KEY_VALUE:
        write_value(w, m->value);
        break;
    case KEY_HISTORY:
        write_names(w, m->history.names, m->history.count);
        break;
    case KEY_VERSION:
        write_int(w, m->asks ? VERSION_PROBE : m->params.version);
        break;
    case KEY_CYCLE:
    case KEY_GAP:
    case KEY_NODES:
    case KEY_SPLITS:
    case KEY_N_HOSTS:
    case KEY_FORCE_IN:
        write_param(w, key, &m->params);
        break;
    case KEY_NONCE:
        write_int(w, (int64_t)m->nonce);
        break;
    case KEY_SUCCESSOR:
    case KEY_FOLLOWS:
        write_text(w, key == KEY_SUCCESSOR ? m->successor : m->follows);
        break;
    case KEY_PREFER:
    case KEY_TURN:
    case KEY_RULES:
    case KEY_USED:
        write_int(w, number_of(key, m));
        break;
    case KEY_READY: // written only when false
    case KEY_OVERRIDE:
    case KEY_LEFT:
    case KEY_FAILED:
    case KEY_NEVER:
    case KEY_PREEMPT:
    case KEY_MINIMAL:
    case KEY_SHARED:
        write_bool(w, key != KEY_READY);
        break;
    case KEY_AWAY:
        write_away(w, m);
        break;
    case KEY_VIEW:
    case KEY_SETTLED:
    case KEY_MEMBERS:
    case KEY_PREFERENCES:
    case KEY_WAITS:
        write_view_value(w, key, m);
        break;
    case KEY_DATA:
        advance(w, cbor_encode_bytestring_start(m->data_len, w->at, remaining(w)));
        write_bytes(w, m->data, m->data_len);
        break;
    default:
        write_lease_value(w, key, m);
    }
}

// Whether the message must set the key `override`. Without it, a Python node exits on receiving
// timing parameters this short (rule M1).
static bool needs_override(const struct params *p)
{
    return p->cycle_ns < NS_PER_S || p->gap_ns < NS_PER_S / 10;
}

enum { OPTIONAL_KEYS_MAX = CORE_HAS_LEASE ? 37 : 17 };

// Lists the optional keys that the message needs, in wire order. KEY_COUNT ends the list.
static void list_optional_keys(const struct message *m, enum key optional[OPTIONAL_KEYS_MAX + 1])
{
    bool is_vers = m->type == MESSAGE_VERS, is_view = m->type == MESSAGE_VIEW;
    bool is_lease = message_is_lease_type(m->type);
    const struct {
        enum key key;
        bool is_needed;
    } keys[OPTIONAL_KEYS_MAX] = {
        {KEY_OVERRIDE, is_vers && needs_override(&m->params)},
        {KEY_NONCE, is_vers && m->nonce != 0},
        {KEY_READY, is_vers && m->unready},
        {KEY_LEFT, is_vers && m->left},
        {KEY_SUCCESSOR, (is_vers || is_lease) && !name_is_none(m->successor)},
        {KEY_FOLLOWS, is_vers && !name_is_none(m->follows)},
        {KEY_PREFER, is_vers && m->preference.prefer > 0},
        {KEY_NEVER, is_vers && m->preference.never},
        {KEY_PREEMPT, is_vers && m->preference.preempt},
        {KEY_MINIMAL, is_vers && m->minimal},
        {KEY_PREFERENCES, is_view && m->members.preferences != NULL},
        {KEY_WAITS, is_view && m->members.waits != NULL},
        {KEY_SHARED, is_view && m->shared},
        {KEY_TURN, is_view && m->turn > 0},
        {KEY_AWAY, is_vers ? m->away_s > 0 : is_view && m->members.away_s != NULL},
        {KEY_RULES, (is_vers || is_view) && m->rules > 0},
        {KEY_USED, is_vers && m->use != USE_GROUP},
#if CORE_HAS_LEASE
        {KEY_EPOCH, !is_lease && m->epoch > 0},
        {KEY_FOR, m->type == MESSAGE_RELEASE && m->lease.for_ms > 0},
        {KEY_DEPUTY, is_lease && !name_is_none(m->lease.deputy)},
        {KEY_LATE, is_lease && m->lease.confirm},
        {KEY_HEARD, is_lease && m->lease.heard > 0},
        {KEY_OFFER, is_lease && m->lease.offer},
        {KEY_ALONE, is_lease && m->lease.alone},
        {KEY_BACKED, is_lease && m->lease.backed},
        {KEY_PASSIVE, m->lease.passive},
        {KEY_WORK, m->lease.work},
        {KEY_NEXT, is_lease && m->lease.next_ms > 0},
        {KEY_ASK, is_lease && !name_is_none(m->lease.asked)},
        {KEY_VOTERS, (is_vers || is_lease) && m->lease.voters > 0},
        {KEY_TO, is_lease && m->lease.to > 0},
        {KEY_WITNESS, is_lease && m->lease.witness},
        {KEY_UNSAFE, is_lease && m->lease.unsafe > 0},
        {KEY_PROOF, is_lease && m->lease.proof > 0},
        {KEY_CONNECTION, is_lease && m->lease.connection > 0},
        {KEY_FAILED, is_vers && m->failed},
#endif
    };
    for (int i = 0; i < OPTIONAL_KEYS_MAX; i++) {
        if (keys[i].is_needed) {
            *optional++ = keys[i].key;
        }
    }
    *optional = KEY_COUNT;
}

static size_t count_keys(const enum key *keys)
{
    size_t count = 0;
    while (keys[count] != KEY_COUNT) {
        count++;
    }
    return count;
}

static void write_entries(struct writer *w, const enum key *keys, const struct message *m)
{
    for (; *keys != KEY_COUNT; keys++) {
        write_entry(w, *keys, m);
    }
}

size_t codec_encode(const struct message *m, uint8_t *buffer, size_t size)
{
    struct writer w = {buffer, buffer + size, false};
    const enum key *keys = schema_required_keys[m->type];
    enum key optional[OPTIONAL_KEYS_MAX + 1] = {KEY_COUNT};
    if (m->type == MESSAGE_VERS || m->type == MESSAGE_VIEW || message_is_lease_type(m->type)) {
        list_optional_keys(m, optional);
    } else if (m->type == MESSAGE_SHARDS) {
        list_shards_keys(m, optional);
    }
    size_t count = count_keys(keys) + count_keys(optional) + 1;
    advance(&w, cbor_encode_map_start(count, w.at, remaining(&w)));
    write_entries(&w, keys, m);
    write_entries(&w, optional, m);
    write_entry(&w, KEY_TYPE, m);
    return w.full ? 0 : (size_t)(w.at - buffer);
}
