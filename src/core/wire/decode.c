// SPDX-License-Identifier: MIT
#include "base/format/cbor_reader.h"
#include "codec.h"
#include "schema.h"

#include <math.h>
#include <string.h>

// --- Items ---------------------------------------------------------------------------------------

struct reader {
    const uint8_t *at, *end;
    struct cbor_token item; // the last item read
};

// Reads the next item. Rejects what no packet may contain (rule M2): indefinite lengths, CBOR tags
// and invalid UTF-8.
static enum drop read_item(struct reader *r)
{
    size_t used;
    if (!cbor_read_token(r->at, (size_t)(r->end - r->at), &r->item, &used)) {
        return DROP_MALFORMED;
    }
    if (r->item.kind == TOKEN_UNSUPPORTED ||
        (r->item.kind == TOKEN_TEXT && !utf8_is_valid((const char *)r->item.bytes, r->item.len))) {
        return DROP_ENCODING;
    }
    r->at += used;
    return DROP_NONE;
}

// Reads an item that must be of the given kind.
static enum drop read_item_of(struct reader *r, enum token_kind kind)
{
    enum drop drop = read_item(r);
    return drop == DROP_NONE && r->item.kind != kind ? DROP_VALUE_TYPE : drop;
}

// Skips one item, including nested items. `depth` is the nesting depth of its container.
static enum drop skip_item(struct reader *r, int depth)
{
    enum drop drop = read_item(r);
    if (drop != DROP_NONE || (r->item.kind != TOKEN_ARRAY && r->item.kind != TOKEN_MAP)) {
        return drop;
    }
    if (depth + 1 > MESSAGE_MAX_DEPTH) {
        return DROP_TOO_DEEP;
    }
    bool is_map = r->item.kind == TOKEN_MAP;
    // Reject a count that exceeds the remaining bytes, since each element takes at least one byte.
    if (r->item.number > (uint64_t)(r->end - r->at)) {
        return DROP_MALFORMED;
    }
    for (uint64_t left = r->item.number << is_map; left > 0; left--) {
        drop = skip_item(r, depth + 1);
        if (drop != DROP_NONE) {
            return drop;
        }
    }
    return DROP_NONE;
}

// --- Values --------------------------------------------------------------------------------------

// Reads one item and checks that it is a valid node value (rule M2).
static enum drop read_value(struct reader *r, int depth, struct value *value)
{
    const uint8_t *start = r->at;
    enum drop drop = read_item(r);
    if (drop != DROP_NONE) {
        return drop;
    }
    bool finite = r->item.kind != TOKEN_FLOAT || isfinite(r->item.real);
    if (r->item.kind == TOKEN_MAP || !finite) {
        return DROP_VALUE;
    }
    if (r->item.kind == TOKEN_ARRAY) {
        if (depth + 1 > MESSAGE_MAX_DEPTH) {
            return DROP_TOO_DEEP;
        }
        if (r->item.number > (uint64_t)(r->end - r->at)) {
            return DROP_MALFORMED;
        }
        for (uint64_t left = r->item.number; left > 0; left--) {
            drop = read_value(r, depth + 1, value);
            if (drop != DROP_NONE) {
                return drop;
            }
        }
    }
    *value = (struct value){start, (size_t)(r->at - start)};
    return value->len <= VALUE_MAX_BYTES ? DROP_NONE : DROP_VALUE;
}

enum drop codec_check_value(const uint8_t *bytes, size_t len)
{
    struct reader r = {.at = bytes, .end = bytes + len};
    struct value value;
    enum drop drop = read_value(&r, 1, &value);
    return drop == DROP_NONE && r.at != r.end ? DROP_TRAILING : drop;
}

// --- The keys of a message -----------------------------------------------------------------------

// Limit on the keys in a message, which bounds the search for duplicates.
enum { KEYS_MAX = 64 };

// The largest number that encodes a member's preference for the steady role (rule S3).
enum { PREFERENCE_MAX = UINT8_MAX };

#if CORE_HAS_LEASE
typedef uint64_t key_set;
#else
typedef uint32_t key_set;
#endif

#define BIT(key) ((key_set)1 << (key))

static struct name item_text(const struct cbor_token *item)
{
    return (struct name){(const char *)item->bytes, item->len};
}

static unsigned find_name(const struct name *names, unsigned count, struct name wanted)
{
    unsigned i = 0;
    while (i < count && !name_equal(names[i], wanted)) {
        i++;
    }
    return i;
}

static enum drop read_name(struct reader *r, struct name *name)
{
    enum drop drop = read_item_of(r, TOKEN_TEXT);
    if (drop != DROP_NONE) {
        return drop;
    }
    *name = item_text(&r->item);
    return name_is_valid(*name) ? DROP_NONE : DROP_NAME;
}

static enum drop read_number(struct reader *r, double *number)
{
    enum drop drop = read_item(r);
    if (drop != DROP_NONE) {
        return drop;
    }
    if (r->item.kind == TOKEN_UINT) {
        *number = (double)r->item.number;
    } else if (r->item.kind == TOKEN_NINT) {
        *number = -1 - (double)r->item.number;
    } else if (r->item.kind == TOKEN_FLOAT) {
        *number = r->item.real;
    } else {
        return DROP_VALUE_TYPE;
    }
    return isfinite(*number) ? DROP_NONE : DROP_BOUNDS;
}

// Reads an integer within +/-2^53, the range in which a double is exact.
static enum drop read_integer(struct reader *r, int64_t low, int64_t high, int64_t *integer)
{
    double number;
    enum drop drop = read_number(r, &number);
    if (drop != DROP_NONE) {
        return drop;
    }
    bool rounded = r->item.kind != TOKEN_FLOAT && r->item.number > UINT64_C(1) << 53;
    if (rounded || number < (double)low || number > (double)high || number != floor(number)) {
        return DROP_BOUNDS;
    }
    *integer = (int64_t)number;
    return DROP_NONE;
}

static enum drop read_uint32(struct reader *r, uint32_t low, uint32_t high, uint32_t *number)
{
    int64_t integer = 0;
    enum drop drop = read_integer(r, low, high, &integer);
    *number = (uint32_t)integer;
    return drop;
}

static enum drop read_int32(struct reader *r, int32_t *number)
{
    int64_t integer = 0;
    enum drop drop = read_integer(r, INT32_MIN, INT32_MAX, &integer);
    *number = (int32_t)integer;
    return drop;
}

static enum drop read_seconds(struct reader *r, int64_t *ns)
{
    double seconds;
    enum drop drop = read_number(r, &seconds);
    if (drop != DROP_NONE) {
        return drop;
    }
    if (seconds < 0 || seconds > 1e9) {
        return DROP_BOUNDS;
    }
    *ns = (int64_t)llround(seconds * (double)NS_PER_S);
    return DROP_NONE;
}

static enum drop read_bool(struct reader *r, bool *truth)
{
    enum drop drop = read_item_of(r, TOKEN_BOOL);
    *truth = r->item.truth;
    return drop;
}

static enum drop read_history(struct reader *r, struct history *history)
{
    enum drop drop = read_item_of(r, TOKEN_ARRAY);
    if (drop != DROP_NONE) {
        return drop;
    }
    if (r->item.number == 0 || r->item.number > HISTORY_MAX) {
        return DROP_HISTORY;
    }
    size_t count = (size_t)r->item.number;
    for (size_t i = 0; i < count; i++) {
        drop = read_name(r, &history->names[i]);
        if (drop != DROP_NONE) {
            return drop;
        }
        if (find_name(history->names, (unsigned)i, history->names[i]) < i) {
            return DROP_HISTORY;
        }
    }
    history->count = count;
    return DROP_NONE;
}

static enum drop read_type(struct reader *r, struct message *message)
{
    enum drop drop = read_item(r);
    if (drop != DROP_NONE) {
        return drop;
    }
    unsigned type = r->item.kind == TOKEN_TEXT
                        ? find_name(schema_type_names, TYPES, item_text(&r->item))
                        : TYPES;
    message->type = (enum message_type)type;
    return type < TYPES ? DROP_NONE : DROP_TYPE;
}

static enum drop read_nonce(struct reader *r, uint64_t *nonce)
{
    int64_t integer = 0;
    enum drop drop = read_integer(r, 0, NONCE_MAX, &integer);
    *nonce = (uint64_t)integer;
    return drop;
}

static enum drop read_version(struct reader *r, struct message *m)
{
    int64_t version = 0;
    enum drop drop = read_integer(r, VERSION_PROBE, INT64_C(1) << 53, &version);
    m->asks = version == VERSION_PROBE;
    m->params.version = m->asks ? 0 : version;
    return drop;
}

static enum drop read_negated(struct reader *r, bool *is_false)
{
    bool is_true = true;
    enum drop drop = read_bool(r, &is_true);
    *is_false = !is_true;
    return drop;
}

// Reads the `force_in` flag. The integers 0 and 1 are accepted too, because Python nodes on Serf
// send 0 instead of false.
static enum drop read_force_in(struct reader *r, bool *truth)
{
    const struct reader at = *r;
    int64_t integer = 0;
    if (read_integer(r, 0, 1, &integer) == DROP_NONE) {
        *truth = integer != 0;
        return DROP_NONE;
    }
    *r = at;
    return read_bool(r, truth);
}

// Size of the hash set that detects duplicate member names; the set is at most half full.
enum { NAME_SET_SIZE = 2 * MEMBERS_MAX };

// Adds names[at] to the hash set. Returns false for a duplicate.
static bool name_set_add(uint16_t set[NAME_SET_SIZE], const struct name *names, size_t at)
{
    size_t bucket = name_hash(names[at]) % NAME_SET_SIZE;
    while (set[bucket] != 0 && !name_equal(names[set[bucket] - 1], names[at])) {
        bucket = (bucket + 1) % NAME_SET_SIZE;
    }
    bool is_new = set[bucket] == 0;
    set[bucket] = (uint16_t)(at + 1);
    return is_new;
}

// Reads the header of a per-member array with at most `most` elements.
static enum drop read_array_header(struct reader *r, size_t most, size_t *count)
{
    enum drop drop = read_item_of(r, TOKEN_ARRAY);
    if (drop != DROP_NONE) {
        return drop;
    }
    *count = (size_t)r->item.number;
    return r->item.number <= most ? DROP_NONE : DROP_MEMBERS;
}

static enum drop read_members(struct reader *r, struct name *buffer, struct members *members)
{
    uint16_t set[NAME_SET_SIZE] = {0};
    enum drop drop = read_array_header(r, MEMBERS_MAX, &members->count);
    if (drop != DROP_NONE || members->count == 0) {
        return drop != DROP_NONE ? drop : DROP_MEMBERS;
    }
    members->names = buffer;
    for (size_t i = 0; i < members->count; i++) {
        drop = read_name(r, &buffer[i]);
        if (drop != DROP_NONE) {
            return drop;
        }
        if (!name_set_add(set, buffer, i)) {
            return DROP_MEMBERS;
        }
    }
    return DROP_NONE;
}

// Reads at most `most_count` numbers from 0 to `most`. Omitted trailing entries are zero.
static enum drop read_numbers(struct reader *r, uint32_t most, size_t most_count, uint32_t *buffer,
                              const uint32_t **numbers)
{
    size_t count = 0;
    enum drop drop = read_array_header(r, most_count, &count);
    memset(buffer, 0, most_count * sizeof *buffer);
    for (size_t i = 0; i < count && drop == DROP_NONE; i++) {
        drop = read_uint32(r, 0, most, &buffer[i]);
    }
    *numbers = buffer;
    return drop;
}

static enum drop read_view_numbers(struct reader *r, enum key key, struct members_buffer *buffer,
                                   struct members *members)
{
    if (key == KEY_PREFERENCES) {
        return read_numbers(r, PREFERENCE_MAX, MEMBERS_MAX, buffer->preferences,
                            &members->preferences);
    }
    return key == KEY_WAITS
               ? read_numbers(r, 1, MEMBERS_MAX + 1, buffer->waits, &members->waits)
               : read_numbers(r, AWAY_MAX_S, MEMBERS_MAX, buffer->away_s, &members->away_s);
}

static enum drop read_data(struct reader *r, struct message *m)
{
    enum drop drop = read_item_of(r, TOKEN_BYTES);
    m->data = r->item.bytes;
    m->data_len = r->item.len;
    return drop;
}

// Reads the value of a key that belongs to the channel for member lists (GROUP/@). On the main
// channel, `buffer` is NULL and these keys are skipped.
static enum drop read_view_channel_key(struct reader *r, enum key key,
                                       struct members_buffer *buffer, struct message *m)
{
    if (buffer == NULL) {
        return skip_item(r, 1);
    }
    if (key == KEY_VIEW) {
        return read_integer(r, 1, VIEW_MAX, &m->view);
    }
    if (key == KEY_SETTLED || key == KEY_SHARED) {
        return read_bool(r, key == KEY_SETTLED ? &m->settled : &m->shared);
    }
    if (key == KEY_TURN) {
        return read_uint32(r, 1, MEMBERS_MAX, &m->turn);
    }
    if (key == KEY_DATA) {
        return read_data(r, m);
    }
    return key == KEY_MEMBERS ? read_members(r, buffer->names, &m->members)
                              : read_view_numbers(r, key, buffer, &m->members);
}

static enum drop read_prefer(struct reader *r, uint8_t *prefer)
{
    int64_t integer = 0;
    enum drop drop = read_integer(r, 0, PREFER_MAX, &integer);
    *prefer = (uint8_t)integer;
    return drop;
}

// Reads how many nodes use the sender's parameters; 2 means two or more (rule V1).
static enum drop read_used(struct reader *r, enum params_usage *use)
{
    int64_t integer = 0;
    enum drop drop = read_integer(r, 0, 2, &integer);
    *use = integer == 0 ? USE_NONE : integer == 1 ? USE_LONE : USE_GROUP;
    return drop;
}

#if CORE_HAS_LEASE
static enum drop read_shards_key(struct reader *r, enum key key, struct shard_fields *shards)
{
    if (key == KEY_LAYOUT) {
        return read_integer(r, 1, NONCE_MAX, &shards->layout);
    }
    enum drop drop = read_item_of(r, TOKEN_BYTES);
    *(key == KEY_OWNS ? &shards->owns : &shards->wants) =
        (struct shard_bitmap){r->item.bytes, r->item.len};
    return drop == DROP_NONE && r->item.len > SHARD_BITMAP_MAX ? DROP_BOUNDS : drop;
}

// Whether a node could have sent these sets (rule N0).
static bool has_possible_shards(const struct message *m)
{
    const struct shard_fields *shards = &m->shards;
    for (size_t i = 0; i < shards->owns.len || i < shards->wants.len; i++) {
        unsigned owns = i < shards->owns.len ? shards->owns.bytes[i] : 0;
        unsigned wants = i < shards->wants.len ? shards->wants.bytes[i] : 0;
        int64_t room = shards->layout - 8 * (int64_t)i;
        unsigned allowed = room >= 8 ? 0xffU : room > 0 ? (1U << room) - 1 : 0;
        if ((owns & wants) != 0 || ((owns | wants) & ~allowed) != 0 || (wants != 0 && m->unready)) {
            return false;
        }
    }
    return true;
}

// Reads the value of a lease-related key, and skips the value of any other key. On the main
// channel, only `epoch`, `voters`, `passive` and `work` are read.
static enum drop read_lease_key(struct reader *r, enum key key, bool is_view_channel,
                                struct message *m)
{
    struct lease_fields *lease = &m->lease;
    if (key == KEY_PASSIVE || key == KEY_WORK) {
        return read_bool(r, key == KEY_PASSIVE ? &lease->passive : &lease->work);
    }
    if (key == KEY_VOTERS) {
        return read_uint32(r, 1, UINT32_MAX, &lease->voters);
    }
    if (key < KEY_EPOCH || key == KEY_COUNT || (!is_view_channel && key != KEY_EPOCH)) {
        return skip_item(r, 1);
    }
    if (key == KEY_PROOF || key == KEY_CONNECTION) {
        return read_uint32(r, 0, UINT32_MAX, key == KEY_PROOF ? &lease->proof : &lease->connection);
    }
    if (key == KEY_TO || key == KEY_WITNESS || key == KEY_UNSAFE) {
        return key == KEY_TO        ? read_nonce(r, &lease->to)
               : key == KEY_WITNESS ? read_bool(r, &lease->witness)
                                    : read_uint32(r, 0, UINT8_MAX, &lease->unsafe);
    }
    if (key == KEY_EPOCH || key == KEY_SEQ || key == KEY_HEARD) {
        int64_t *to = key == KEY_EPOCH ? &m->epoch : key == KEY_SEQ ? &lease->seq : &lease->heard;
        return read_integer(r, key == KEY_EPOCH ? 0 : 1, EPOCH_MAX, to);
    }
    if (key >= KEY_LAYOUT && key <= KEY_WANTS) {
        return read_shards_key(r, key, &m->shards);
    }
    if (key == KEY_FOR || key == KEY_NEXT) {
        return read_uint32(r, 1, LEASE_MAX_MS, key == KEY_FOR ? &lease->for_ms : &lease->next_ms);
    }
    if (key == KEY_DEPUTY || key == KEY_ASK) {
        return read_name(r, key == KEY_DEPUTY ? &lease->deputy : &lease->asked);
    }
    if (key == KEY_ALONE || key == KEY_BACKED) {
        return read_bool(r, key == KEY_ALONE ? &lease->alone : &lease->backed);
    }
    return read_bool(r, key == KEY_LATE ? &lease->confirm : &lease->offer);
}
#else
#define read_lease_key(r, key, is_view_channel, m) skip_item(r, 1)
#endif

static enum drop read_entry(struct reader *r, enum key key, struct members_buffer *buffer,
                            struct message *m)
{
    switch ((int)key) {
    case KEY_TYPE:
        return read_type(r, m);
    case KEY_NODE:
        return read_name(r, &m->node);
    case KEY_VALUE:
        return read_value(r, 1, &m->value);
    case KEY_HISTORY:
        return read_history(r, &m->history);
    case KEY_VERSION:
        return read_version(r, m);
    case KEY_CYCLE:
        return read_seconds(r, &m->params.cycle_ns);
    case KEY_GAP:
        return read_seconds(r, &m->params.gap_ns);
    case KEY_NODES:
        return read_int32(r, &m->params.nodes);
    case KEY_SPLITS:
        return read_int32(r, &m->params.splits);
    case KEY_N_HOSTS:
        return read_int32(r, &m->params.n_hosts);
    case KEY_FORCE_IN:
        return read_force_in(r, &m->params.force_in);
    case KEY_NONCE:
        return read_nonce(r, &m->nonce);
    case KEY_READY:
        return read_negated(r, &m->unready);
    case KEY_LEFT:
        return read_bool(r, &m->left);
    case KEY_FAILED:
        return read_bool(r, &m->failed);
    case KEY_SUCCESSOR:
        return read_name(r, &m->successor);
    case KEY_FOLLOWS:
        return read_name(r, &m->follows);
    case KEY_PREFER:
        return read_prefer(r, &m->preference.prefer);
    case KEY_NEVER:
        return read_bool(r, &m->preference.never);
    case KEY_PREEMPT:
        return read_bool(r, &m->preference.preempt);
    case KEY_MINIMAL:
        return read_bool(r, &m->minimal);
    case KEY_AWAY:
        return buffer == NULL ? read_uint32(r, 0, AWAY_MAX_S, &m->away_s)
                              : read_view_channel_key(r, key, buffer, m);
    case KEY_RULES:
        return read_uint32(r, 0, RULES_MAX, &m->rules);
    case KEY_USED:
        return read_used(r, &m->use);
    case KEY_VIEW:
    case KEY_SETTLED:
    case KEY_MEMBERS:
    case KEY_PREFERENCES:
    case KEY_WAITS:
    case KEY_SHARED:
    case KEY_TURN:
    case KEY_DATA:
        return read_view_channel_key(r, key, buffer, m);
    default:
        return read_lease_key(r, key, buffer != NULL, m);
    }
}

// Detects a duplicate unknown key by rereading the map up to that key. The packet size bounds the
// cost.
static bool is_duplicate_key(const uint8_t *map, const uint8_t *key_at, struct name key)
{
    struct reader r = {.at = map, .end = key_at};
    while (r.at < key_at) {
        if (read_item(&r) != DROP_NONE || name_equal(item_text(&r.item), key)) {
            return true;
        }
        if (skip_item(&r, 1) != DROP_NONE) {
            return true;
        }
    }
    return false;
}

static enum drop read_map(struct reader *r, struct members_buffer *buffer, struct message *m,
                          key_set *seen)
{
    enum drop drop = read_item(r);
    if (drop != DROP_NONE) {
        return drop;
    }
    if (r->item.kind != TOKEN_MAP) {
        return DROP_NOT_A_MAP;
    }
    if (r->item.number > KEYS_MAX) {
        return DROP_KEY;
    }
    const uint8_t *map = r->at;
    for (uint64_t left = r->item.number; left > 0; left--) {
        const uint8_t *key_at = r->at;
        drop = read_item(r);
        if (drop != DROP_NONE) {
            return drop;
        }
        if (r->item.kind != TOKEN_TEXT) {
            return DROP_KEY;
        }
        struct name name = item_text(&r->item);
        enum key key = (enum key)find_name(schema_key_names, KEYS_NAMED, name);
        bool is_known = (unsigned)key < KEYS_NAMED;
        if (is_known ? (*seen & BIT(key)) != 0 : is_duplicate_key(map, key_at, name)) {
            return DROP_KEY;
        }
        *seen |= is_known ? BIT(key) : 0;
        drop = read_entry(r, is_known ? key : KEY_COUNT, buffer, m);
        if (drop != DROP_NONE) {
            return drop;
        }
    }
    return DROP_NONE;
}

// Whether a position or a per-member number refers to an entry beyond the end of the member list.
static bool has_stray_number(const struct message *m)
{
    const struct members *members = &m->members;
    return m->turn > members->count ||
           count_numbers(members->preferences, MEMBERS_MAX) > members->count ||
           count_numbers(members->waits, MEMBERS_MAX + 1) > members->count + 1 ||
           count_numbers(members->away_s, MEMBERS_MAX) > members->count;
}

static enum drop check_message(const struct message *m, key_set seen)
{
    if ((seen & BIT(KEY_TYPE)) == 0) {
        return DROP_TYPE;
    }
    for (const enum key *key = schema_required_keys[m->type]; *key != KEY_COUNT; key++) {
        if ((seen & BIT(*key)) == 0) {
            return DROP_MISSING;
        }
    }
    if (m->type == MESSAGE_VERS && params_validate(&m->params) != NULL) {
        return DROP_BOUNDS;
    }
    if (m->type >= MESSAGE_TELL && m->nonce == 0) {
        return DROP_BOUNDS;
    }
#if CORE_HAS_LEASE
    if (m->type == MESSAGE_SHARDS && !has_possible_shards(m)) {
        return DROP_BOUNDS;
    }
    if (message_is_lease_type(m->type) && !name_is_none(m->successor) && m->lease.for_ms == 0) {
        return DROP_MISSING;
    }
#endif
    if (m->type == MESSAGE_PING && !name_equal(m->node, m->history.names[0])) {
        return DROP_HISTORY;
    }
    return has_stray_number(m) ? DROP_MEMBERS : DROP_NONE;
}

// Decodes and validates a packet. If `buffer` is given, only the message types of the member list
// channel (GROUP/@) are accepted; if it is NULL, only those of the main channel.
static enum drop decode(const uint8_t *bytes, size_t len, struct members_buffer *buffer,
                        struct message *message)
{
    struct reader r = {.at = bytes, .end = bytes + len};
    key_set seen = 0;
    if (len > MESSAGE_MAX_BYTES) {
        return DROP_TOO_LONG;
    }
    message->node = NAME_NONE;
    message->data_len = 0;
    message_clear(message);
    enum drop drop = read_map(&r, buffer, message, &seen);
    if (drop != DROP_NONE) {
        return drop;
    }
    if (r.at != r.end) {
        return DROP_TRAILING;
    }
    drop = check_message(message, seen);
    return drop == DROP_NONE && message_uses_view_channel(message->type) != (buffer != NULL)
               ? DROP_TYPE
               : drop;
}

enum drop codec_decode(const uint8_t *bytes, size_t len, struct message *message)
{
    return decode(bytes, len, NULL, message);
}

enum drop codec_decode_view(const uint8_t *bytes, size_t len, struct members_buffer *buffer,
                            struct message *message)
{
    return decode(bytes, len, buffer, message);
}
