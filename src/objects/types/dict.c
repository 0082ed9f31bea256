// SPDX-License-Identifier: MIT
// The dict type: a map in insertion order. An entry may have a lease that expires after a TTL, with
// a session, or both. With both, the session's keepalives renew the TTL.
#include "objects/base/canonical.h"
#include "objects/base/reply.h"
#include "objects/base/session.h"
#include "objects/base/tell.h"
#include "types.h"

// Accounted overhead of an entry and of its lease, in addition to the key and value bytes.
enum { ENTRY_COST = 96, LEASE_COST = 128 };

static size_t cost_of(struct span pairs, uint32_t count)
{
    return pairs.len + (size_t)count * ENTRY_COST;
}

static size_t cost_of_entry(const struct entry *entry)
{
    return entry->key.len + entry->value.len + ENTRY_COST + (entry->lease != NULL ? LEASE_COST : 0);
}

// --- Entries and their leases ------------------------------------------------------------------

static void end_lease(struct objects *objects, struct entry *entry)
{
    if (entry->lease != NULL) {
        lease_end(&objects->leases, entry->lease);
        memory_free(&objects->memory, entry->lease);
        entry->lease = NULL;
    }
}

static void take_out(struct objects *objects, struct object *dict, uint32_t place)
{
    struct entry *entry = &dict->catalog.entries[place];
    count_bytes(objects, dict, 0, cost_of_entry(entry));
    end_lease(objects, entry);
    catalog_remove(&objects->memory, &dict->catalog, place);
}

// `lease` is a template for the entry's lease; token 0 means no lease.
static void put(struct objects *objects, struct object *dict, struct span key, struct span value,
                const struct lease *lease)
{
    uint32_t place = catalog_find(&dict->catalog, key);
    struct entry *entry;
    if (place == CATALOG_END) {
        entry = catalog_add(&objects->memory, &dict->catalog, key);
    } else {
        entry = &dict->catalog.entries[place];
        count_bytes(objects, dict, 0, cost_of_entry(entry));
        end_lease(objects, entry);
        cell_free(&objects->memory, &entry->value);
    }
    entry->value = cell_new(&objects->memory, value);
    if (lease->token != 0) {
        entry->lease = memory_new(&objects->memory, sizeof *lease);
        *entry->lease = *lease;
        entry->lease->object = dict;
        entry->lease->place = (uint32_t)(entry - dict->catalog.entries);
        lease_begin(&objects->leases, entry->lease);
    }
    count_bytes(objects, dict, cost_of_entry(entry), 0);
}

static void clear(struct objects *objects, struct object *dict)
{
    const struct catalog *catalog = &dict->catalog;
    for (uint32_t i = catalog_next(catalog, 0); i != CATALOG_END;
         i = catalog_next(catalog, i + 1)) {
        count_bytes(objects, dict, 0, cost_of_entry(&catalog->entries[i]));
        end_lease(objects, &catalog->entries[i]);
    }
    catalog_clear(&objects->memory, &dict->catalog);
}

// --- Read operations ---------------------------------------------------------------------------

static uint32_t find_key(const struct call *call)
{
    return catalog_find(&call->object->catalog, call->arguments[0].item);
}

static int reply_entry(struct call *call, uint32_t place)
{
    reply_value(call, cell_value(&call->object->catalog.entries[place].value));
    return OBJECTS_DONE;
}

static int get(struct call *call)
{
    uint32_t place = find_key(call);
    return place == CATALOG_END ? OBJECTS_NONE : reply_entry(call, place);
}

static int has(struct call *call)
{
    reply_truth(call, find_key(call) != CATALOG_END);
    return OBJECTS_DONE;
}

static int size(struct call *call)
{
    reply_number(call, call->object->catalog.count);
    return OBJECTS_DONE;
}

static int reply_entries(struct call *call, struct page page, bool has_values)
{
    const struct catalog *catalog = &call->object->catalog;
    uint32_t place = catalog_skip(catalog, page.from);
    for (uint32_t i = 0; i < page.count; i++, place = catalog_next(catalog, place + 1)) {
        const struct entry *entry = &catalog->entries[place];
        if (!reply_value(call, cell_value(&entry->key)) ||
            (has_values && !reply_value(call, cell_value(&entry->value)))) {
            return reply_fits(call, i);
        }
    }
    return OBJECTS_DONE;
}

static int keys(struct call *call)
{
    struct page page = reply_page(call, call->object->catalog.count);
    reply_array(call, page.count);
    return reply_entries(call, page, false);
}

static int all(struct call *call)
{
    struct page page = reply_page(call, call->object->catalog.count);
    reply_map(call, page.count);
    return reply_entries(call, page, true);
}

// --- Write operations --------------------------------------------------------------------------

// Builds a lease template from the options in argument number `place`, if that argument was given.
static struct lease lease_of(const struct call *call, uint32_t place)
{
    struct lease lease = {0};
    if (call->count <= place) {
        return lease;
    }
    const struct options *options = &call->arguments[place].options;
    lease.ttl_ms = options->ttl_ms;
    if (options->is_for_session) {
        lease.session = call->session->id;
        lease.signs = &call->session->signs;
    }
    lease.token = options->ttl_ms != 0 || options->is_for_session ? call->objects->index : 0;
    return lease;
}

static int put_one(struct call *call, struct span value, const struct lease *lease)
{
    struct span key = call->arguments[0].item;
    if (!has_room(call, cost_of(key, 1) + value.len + LEASE_COST)) {
        return OBJECTS_FULL;
    }
    put(call->objects, call->object, key, value, lease);
    return OBJECTS_DONE;
}

static int set(struct call *call)
{
    struct lease lease = lease_of(call, 2);
    return put_one(call, call->arguments[1].item, &lease);
}

static int set_new(struct call *call)
{
    uint32_t place = find_key(call);
    if (place != CATALOG_END) {
        reply_entry(call, place);
        return OBJECTS_EXISTS;
    }
    return set(call);
}

static int set_if(struct call *call)
{
    uint32_t place = find_key(call);
    if (place == CATALOG_END) {
        return OBJECTS_NONE;
    }
    const struct entry *entry = &call->object->catalog.entries[place];
    if (!span_equal(cell_value(&entry->value), call->arguments[1].item)) {
        reply_entry(call, place);
        return OBJECTS_EXISTS;
    }
    struct lease lease = lease_of(call, 3);
    return put_one(call, call->arguments[2].item, &lease);
}

static int put_many(struct call *call, bool is_all)
{
    const struct argument *map = &call->arguments[0];
    struct span pairs = map->content;
    if (!has_room(call, cost_of(pairs, (uint32_t)map->number))) {
        return OBJECTS_FULL;
    }
    if (is_all) {
        clear(call->objects, call->object);
    }
    for (int64_t i = 0; i < map->number; i++) {
        struct span key = value_next(&pairs), value = value_next(&pairs);
        put(call->objects, call->object, key, value, &(struct lease){0});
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
    uint32_t place = find_key(call);
    if (place == CATALOG_END) {
        return OBJECTS_NONE;
    }
    reply_entry(call, place);
    take_out(call->objects, call->object, place);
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
    return dict->catalog.count == 0;
}

// A record holds the key, the value and, if the entry has a lease, the TTL, session and token.
static bool write(const struct object *dict, uint32_t *at, struct buffer *record)
{
    uint32_t place = catalog_next(&dict->catalog, *at);
    if (place == CATALOG_END) {
        return false;
    }
    const struct entry *entry = &dict->catalog.entries[place];
    bytes_add(record, cell_value(&entry->key));
    bytes_add(record, cell_value(&entry->value));
    if (entry->lease != NULL) {
        bytes_add_number(record, entry->lease->ttl_ms);
        bytes_add_number(record, entry->lease->session);
        bytes_add_number(record, entry->lease->token);
    }
    *at = place + 1;
    return true;
}

static bool load_lease(const struct objects *objects, struct span *record, struct lease *lease)
{
    uint64_t ttl_ms;
    if (record->len == 0) {
        return true;
    }
    if (!span_take_number(record, &ttl_ms) || !span_take_number(record, &lease->session) ||
        !span_take_number(record, &lease->token) || ttl_ms > UINT32_MAX || lease->token == 0 ||
        lease->token > objects->index || (ttl_ms == 0 && lease->session == 0)) {
        return false;
    }
    lease->ttl_ms = (uint32_t)ttl_ms;
    struct session *session = session_find(objects, lease->session);
    lease->signs = session != NULL ? &session->signs : NULL;
    return lease->session == 0 || session != NULL;
}

static bool load(struct objects *objects, struct object *dict, uint32_t nth, struct span record)
{
    struct span key, value, name;
    struct item item;
    struct lease lease = {0};
    (void)nth;
    if (!value_take(&record, &key) || !value_take(&record, &value) ||
        !load_lease(objects, &record, &lease) || record.len > 0) {
        return false;
    }
    name = key;
    if (!item_read(&name, &item) || item.kind != ITEM_TEXT || !text_is_name(item.content) ||
        catalog_find(&dict->catalog, key) != CATALOG_END) {
        return false;
    }
    put(objects, dict, key, value, &lease);
    return true;
}

static struct lease *find_lease(struct object *dict, struct span key)
{
    uint32_t place = catalog_find(&dict->catalog, key);
    return place == CATALOG_END ? NULL : dict->catalog.entries[place].lease;
}

static void on_lease_over(struct objects *objects, struct lease *lease)
{
    struct object *dict = lease->object;
    struct span key = cell_value(&dict->catalog.entries[lease->place].key);
    struct item item;
    item_read(&key, &item);
    tell_change(objects, dict, item.content);
    take_out(objects, dict, lease->place);
}

const struct kind kind_dict = {
    .name = "dict",
    .operations = operations,
    .count = sizeof operations / sizeof *operations,
    .is_empty = is_empty,
    .clear = clear,
    .write = write,
    .load = load,
    .find_lease = find_lease,
    .on_lease_over = on_lease_over,
};
