// SPDX-License-Identifier: MIT
// The dict type: a map in insertion order. An entry may expire after a TTL, when the client's
// session ends, or both. With both, the session's keepalives restart the TTL.
#include "strict/objects/base/canonical.h"
#include "strict/objects/base/registry.h"
#include "strict/objects/base/reply.h"
#include "strict/objects/base/session.h"
#include "types.h"

// Bytes that a dict entry and its lease count against the memory limit, in addition to the key and
// the value.
enum { ENTRY_COST = 96, TTL_COST = 128 };

static size_t cost_of(struct span pairs, uint32_t count)
{
    return pairs.len + (size_t)count * ENTRY_COST;
}

static size_t cost_of_entry(const struct map_entry *entry)
{
    return entry->key.len + entry->value.len + ENTRY_COST + (entry->ttl != NULL ? TTL_COST : 0);
}

// --- Entries and their leases ------------------------------------------------------------------

static void end_ttl(struct objects *objects, struct map_entry *entry)
{
    if (entry->ttl != NULL) {
        ttl_end(&objects->ttls, entry->ttl);
        allocator_free(&objects->allocator, entry->ttl);
        entry->ttl = NULL;
    }
}

static void remove_at(struct objects *objects, struct object *dict, uint32_t position)
{
    struct map_entry *entry = &dict->map.entries[position];
    account_bytes(objects, dict, 0, cost_of_entry(entry));
    end_ttl(objects, entry);
    ordered_map_remove(&objects->allocator, &dict->map, position);
}

// Stores a key and its value in the dict. `ttl` describes the entry's lease; its token is 0 for an
// entry without a lease.
static void put(struct objects *objects, struct object *dict, struct span key, struct span value,
                const struct ttl *ttl)
{
    uint32_t position = ordered_map_find(&dict->map, key);
    struct map_entry *entry;
    if (position == ORDERED_MAP_END) {
        entry = ordered_map_add(&objects->allocator, &dict->map, key);
    } else {
        entry = &dict->map.entries[position];
        account_bytes(objects, dict, 0, cost_of_entry(entry));
        end_ttl(objects, entry);
        cell_free(&objects->allocator, &entry->value);
    }
    entry->value = cell_new(&objects->allocator, value);
    if (ttl->token != 0) {
        entry->ttl = allocator_new(&objects->allocator, sizeof *ttl);
        *entry->ttl = *ttl;
        entry->ttl->object = dict;
        entry->ttl->position = (uint32_t)(entry - dict->map.entries);
        ttl_begin(&objects->ttls, entry->ttl);
    }
    account_bytes(objects, dict, cost_of_entry(entry), 0);
}

static void clear(struct objects *objects, struct object *dict)
{
    const struct ordered_map *map = &dict->map;
    for (uint32_t i = ordered_map_next(map, 0); i != ORDERED_MAP_END;
         i = ordered_map_next(map, i + 1)) {
        account_bytes(objects, dict, 0, cost_of_entry(&map->entries[i]));
        end_ttl(objects, &map->entries[i]);
    }
    ordered_map_clear(&objects->allocator, &dict->map);
}

// --- Read operations ---------------------------------------------------------------------------

static uint32_t find_key(const struct call *call)
{
    return ordered_map_find(&call->object->map, call->arguments[0].item);
}

static int reply_entry(struct call *call, uint32_t position)
{
    reply_value(call, cell_value(&call->object->map.entries[position].value));
    return OBJECTS_DONE;
}

static int get(struct call *call)
{
    uint32_t position = find_key(call);
    return position == ORDERED_MAP_END ? OBJECTS_NONE : reply_entry(call, position);
}

static int has(struct call *call)
{
    reply_bool(call, find_key(call) != ORDERED_MAP_END);
    return OBJECTS_DONE;
}

static int size(struct call *call)
{
    reply_number(call, call->object->map.count);
    return OBJECTS_DONE;
}

static int reply_entries(struct call *call, struct page page, bool has_values)
{
    const struct ordered_map *map = &call->object->map;
    uint32_t position = ordered_map_skip(map, page.from);
    for (uint32_t i = 0; i < page.count; i++, position = ordered_map_next(map, position + 1)) {
        const struct map_entry *entry = &map->entries[position];
        if (!reply_value(call, cell_value(&entry->key)) ||
            (has_values && !reply_value(call, cell_value(&entry->value)))) {
            return reply_too_large(call, i);
        }
    }
    return OBJECTS_DONE;
}

static int keys(struct call *call)
{
    struct page page = reply_page(call, call->object->map.count);
    reply_array(call, page.count);
    return reply_entries(call, page, false);
}

static int all(struct call *call)
{
    struct page page = reply_page(call, call->object->map.count);
    reply_map(call, page.count);
    return reply_entries(call, page, true);
}

// --- Write operations --------------------------------------------------------------------------

// Returns the lease (TTL and session) for a new dict entry, from the options in argument number
// `position`, if that argument was given.
static struct ttl ttl_of(const struct call *call, uint32_t position)
{
    struct ttl ttl = {0};
    if (call->count <= position) {
        return ttl;
    }
    const struct call_options *options = &call->arguments[position].options;
    ttl.ttl_ms = options->ttl_ms;
    if (options->is_for_session) {
        ttl.session = call->session->id;
        ttl.keepalive = &call->session->keepalive;
    }
    ttl.token = options->ttl_ms != 0 || options->is_for_session ? call->objects->index : 0;
    return ttl;
}

// Returns the bytes that replacing or removing the key would free.
static size_t cost_of_key(const struct object *dict, struct span key)
{
    uint32_t position = ordered_map_find(&dict->map, key);
    return position != ORDERED_MAP_END ? cost_of_entry(&dict->map.entries[position]) : 0;
}

static size_t cost_of_keys(const struct object *dict, struct span pairs)
{
    size_t cost = 0;
    while (pairs.len > 0) {
        cost += cost_of_key(dict, canonical_next(&pairs));
        canonical_next(&pairs);
    }
    return cost;
}

static int put_one(struct call *call, struct span value, const struct ttl *ttl)
{
    struct span key = call->arguments[0].item;
    size_t cost = cost_of(key, 1) + value.len;
    if (!call_may_grow(call, cost + TTL_COST) &&
        !call_is_overwrite(call, cost + (ttl->token != 0 ? TTL_COST : 0),
                           cost_of_key(call->object, key))) {
        return OBJECTS_FULL;
    }
    put(call->objects, call->object, key, value, ttl);
    return OBJECTS_DONE;
}

static int set(struct call *call)
{
    struct ttl ttl = ttl_of(call, 2);
    return put_one(call, call->arguments[1].item, &ttl);
}

static int set_new(struct call *call)
{
    uint32_t position = find_key(call);
    if (position != ORDERED_MAP_END) {
        reply_entry(call, position);
        return OBJECTS_EXISTS;
    }
    return set(call);
}

static int set_if(struct call *call)
{
    uint32_t position = find_key(call);
    if (position == ORDERED_MAP_END) {
        return OBJECTS_NONE;
    }
    const struct map_entry *entry = &call->object->map.entries[position];
    if (!span_equal(cell_value(&entry->value), call->arguments[1].item)) {
        reply_entry(call, position);
        return OBJECTS_EXISTS;
    }
    struct ttl ttl = ttl_of(call, 3);
    return put_one(call, call->arguments[2].item, &ttl);
}

static int put_many(struct call *call, bool is_all)
{
    const struct argument *map = &call->arguments[0];
    struct span pairs = map->content;
    size_t cost = cost_of(pairs, (uint32_t)map->number);
    if (!call_may_grow(call, cost) &&
        !call_is_overwrite(call, cost,
                           is_all ? registry_content_bytes(call->object)
                                  : cost_of_keys(call->object, pairs))) {
        return OBJECTS_FULL;
    }
    if (is_all) {
        clear(call->objects, call->object);
    }
    for (int64_t i = 0; i < map->number; i++) {
        struct span key = canonical_next(&pairs), value = canonical_next(&pairs);
        put(call->objects, call->object, key, value, &(struct ttl){0});
    }
    return OBJECTS_DONE;
}

static int set_many(struct call *call)
{
    return put_many(call, false);
}

static int put_all(struct call *call)
{
    return put_many(call, true);
}

static int take(struct call *call)
{
    uint32_t position = find_key(call);
    if (position == ORDERED_MAP_END) {
        return OBJECTS_NONE;
    }
    reply_entry(call, position);
    remove_at(call->objects, call->object, position);
    return OBJECTS_DONE;
}

static int clear_all(struct call *call)
{
    clear(call->objects, call->object);
    return OBJECTS_DONE;
}

static const struct operation operations[] = {
    {{"dict", "get", .reads = true, .least = 1, .count = 1, .arguments = {OBJECTS_KEY},
      .what = "Returns the key's value."},
     get},
    {{"dict", "has", .reads = true, .least = 1, .count = 1, .arguments = {OBJECTS_KEY},
      .what = "Returns whether the key exists."},
     has},
    {{"dict", "size", .reads = true, .what = "Returns the number of keys."}, size},
    {{"dict", "keys", .reads = true, .count = 2, .arguments = {OBJECTS_FROM, OBJECTS_COUNT},
      .what = "Returns keys in insertion order; `full` as for a list's `all`."},
     keys},
    {{"dict", "all", .reads = true, .count = 2, .arguments = {OBJECTS_FROM, OBJECTS_COUNT},
      .what = "Like `keys`, but also returns the values."},
     all},
    {{"dict", "put-all", .least = 1, .count = 1, .arguments = {OBJECTS_MAP},
      .what = "Replaces all entries."},
     put_all},
    {{"dict", "set", .least = 2, .count = 3,
      .arguments = {OBJECTS_KEY, OBJECTS_VALUE, OBJECTS_ENTRY},
      .what = "Sets a key. The entry expires after `ttl`, or with the caller's `session`; with "
              "both, `ttl` after the session's last heartbeat."},
     set},
    {{"dict", "set-new", .least = 2, .count = 3,
      .arguments = {OBJECTS_KEY, OBJECTS_VALUE, OBJECTS_ENTRY},
      .what = "Like `set` if the key is absent; otherwise `exists` with the current value."},
     set_new},
    {{"dict", "set-if", .least = 3, .count = 4,
      .arguments = {OBJECTS_KEY, OBJECTS_OLD, OBJECTS_VALUE, OBJECTS_ENTRY},
      .what = "Sets VALUE if the current value is OLD; otherwise `exists` with the current value."},
     set_if},
    {{"dict", "set-many", .least = 1, .count = 1, .arguments = {OBJECTS_MAP},
      .what = "Sets several keys atomically."},
     set_many},
    {{"dict", "take", .least = 1, .count = 1, .arguments = {OBJECTS_KEY},
      .what = "Removes a key and returns its value."},
     take},
    {{"dict", "clear", .what = "Removes all keys."}, clear_all},
};

// --- Type callbacks ----------------------------------------------------------------------------

static bool is_empty(const struct object *dict)
{
    return dict->map.count == 0;
}

// Encodes the next entry as a snapshot record, which holds the key, the value and, if the entry has
// a lease, the TTL, session and token.
static bool write(const struct object *dict, uint32_t *at, struct buffer *record)
{
    uint32_t position = ordered_map_next(&dict->map, *at);
    if (position == ORDERED_MAP_END) {
        return false;
    }
    const struct map_entry *entry = &dict->map.entries[position];
    bytes_add(record, cell_value(&entry->key));
    bytes_add(record, cell_value(&entry->value));
    if (entry->ttl != NULL) {
        bytes_add_varint(record, entry->ttl->ttl_ms);
        bytes_add_varint(record, entry->ttl->session);
        bytes_add_varint(record, entry->ttl->token);
    }
    *at = position + 1;
    return true;
}

static bool load_ttl(const struct objects *objects, struct span *record, struct ttl *ttl)
{
    uint64_t ttl_ms;
    if (record->len == 0) {
        return true;
    }
    if (!span_take_varint(record, &ttl_ms) || !span_take_varint(record, &ttl->session) ||
        !span_take_varint(record, &ttl->token) || ttl_ms > UINT32_MAX || ttl->token == 0 ||
        ttl->token > objects->index || (ttl_ms == 0 && ttl->session == 0)) {
        return false;
    }
    ttl->ttl_ms = (uint32_t)ttl_ms;
    struct session *session = session_find(objects, ttl->session);
    ttl->keepalive = session != NULL ? &session->keepalive : NULL;
    return ttl->session == 0 || session != NULL;
}

static bool load(struct objects *objects, struct object *dict, uint32_t nth, struct span record)
{
    struct span key, value, name;
    struct item item;
    struct ttl ttl = {0};
    (void)nth;
    if (!canonical_take(&record, &key) || !canonical_take(&record, &value) ||
        !load_ttl(objects, &record, &ttl) || record.len > 0) {
        return false;
    }
    name = key;
    if (!item_read(&name, &item) || item.type != ITEM_TEXT || !text_is_name(item.content) ||
        ordered_map_find(&dict->map, key) != ORDERED_MAP_END) {
        return false;
    }
    put(objects, dict, key, value, &ttl);
    return true;
}

static struct ttl *find_ttl(struct object *dict, struct span key)
{
    uint32_t position = ordered_map_find(&dict->map, key);
    return position == ORDERED_MAP_END ? NULL : dict->map.entries[position].ttl;
}

static void on_ttl_expired(struct objects *objects, struct ttl *ttl)
{
    struct object *dict = ttl->object;
    struct span key = cell_value(&dict->map.entries[ttl->position].key);
    struct item item;
    item_read(&key, &item);
    reply_emit_change(objects, dict, item.content);
    remove_at(objects, dict, ttl->position);
}

const struct object_type type_dict = {
    .name = "dict",
    .operations = operations,
    .count = sizeof operations / sizeof *operations,
    .is_empty = is_empty,
    .clear = clear,
    .write = write,
    .load = load,
    .find_ttl = find_ttl,
    .on_ttl_expired = on_ttl_expired,
};
