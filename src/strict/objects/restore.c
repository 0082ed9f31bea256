// SPDX-License-Identifier: MIT
#include "restore.h"

#include "strict/objects/base/registry.h"
#include "strict/objects/base/session.h"
#include "strict/objects/base/waiters.h"
#include "strict/objects/types/types.h"

#include <string.h>

struct loading {
    struct buffer bytes; // received snapshot bytes that do not form a complete record yet
    uint64_t checksum;
    uint64_t answers;      // response records still expected for the current session
    struct object *object; // the object being loaded
    uint32_t elements;     // elements loaded into `object` so far
    enum { LOAD_NOTHING, LOAD_SESSIONS, LOAD_OBJECTS, LOAD_COMPLETE, LOAD_FAILED } step;
};

// --- Records -----------------------------------------------------------------------------------

static bool load_header(struct objects *objects, struct span record)
{
    struct span name;
    uint64_t version, limit = 0;
    if (!span_take(&record, strlen(RECORD_HEADER), &name) || !span_is(name, RECORD_HEADER) ||
        !span_take_varint(&record, &objects->index) || !span_take_varint(&record, &version) ||
        version > UINT32_MAX) {
        return false;
    }
    if (record.len > 0 && (!span_take_varint(&record, &limit) || limit == 0 ||
                           limit > OBJECTS_LIMIT_MAX || record.len > 0)) {
        return false;
    }
    objects->limit = (size_t)limit;
    objects->version = (uint32_t)version;
    objects->loading->step = LOAD_SESSIONS;
    return true;
}

static bool load_session(struct objects *objects, uint8_t record_type, struct span record)
{
    struct loading *loading = objects->loading;
    if (record_type == RECORD_SESSION) {
        return loading->answers == 0 && session_load(objects, record, &loading->answers);
    }
    if (objects->sessions.count == 0) {
        return false;
    }
    if (record_type == RECORD_RESPONSE) {
        return loading->answers-- > 0 && session_load_response(objects, record);
    }
    return record_type == RECORD_LATE && loading->answers == 0 &&
           session_load_late(objects, record);
}

// Checks the object that was last loaded from the snapshot, if any. Returns false if it is empty
// and no call waits on it, because a valid snapshot never contains such an object.
static bool is_object_complete(const struct loading *loading)
{
    const struct object *object = loading->object;
    return object == NULL || !registry_is_unused(object);
}

static bool load_name(struct objects *objects, struct span name)
{
    struct loading *loading = objects->loading;
    struct object *object = registry_find(objects, name);
    const struct object_type *type = types_find(name);
    if (!is_object_complete(loading) || loading->answers > 0 ||
        (object == NULL ? type == NULL || objects->registry.count >= OBJECTS_MAX
                        : object->type != &type_custom)) {
        return false;
    }
    loading->object = object != NULL ? object : registry_add(objects, type, name);
    loading->elements = 0;
    loading->step = LOAD_OBJECTS;
    return true;
}

static bool load_object(struct objects *objects, uint8_t record_type, struct span record)
{
    struct loading *loading = objects->loading;
    struct object *object = loading->object;
    if (record_type == RECORD_ELEMENT) {
        return object->waiting == 0 &&
               object->type->load(objects, object, loading->elements++, record);
    }
    return record_type == RECORD_WAITER && object->type->can_block != NULL &&
           object->type->can_block(object) && waiters_load(objects, object, record);
}

static bool load_end(struct loading *loading, struct span record)
{
    uint64_t checksum;
    if (!is_object_complete(loading) || loading->answers > 0 ||
        !span_take_varint(&record, &checksum) || record.len > 0 || checksum != loading->checksum) {
        return false;
    }
    loading->step = LOAD_COMPLETE;
    return true;
}

static bool load_record(struct objects *objects, struct span record)
{
    struct loading *loading = objects->loading;
    struct span record_type, whole = record;
    bool is_good = span_take(&record, 1, &record_type);
    if (!is_good || loading->step == LOAD_COMPLETE) {
        return false;
    }
    if (loading->step == LOAD_NOTHING) {
        is_good = load_header(objects, whole);
    } else if (record_type.at[0] == SNAPSHOT_END) {
        is_good = load_end(loading, record);
    } else if (record_type.at[0] == RECORD_OBJECT) {
        is_good = load_name(objects, record);
    } else if (loading->step == LOAD_SESSIONS) {
        is_good = load_session(objects, record_type.at[0], record);
    } else {
        is_good = load_object(objects, record_type.at[0], record);
    }
    loading->checksum += span_hash(whole);
    return is_good;
}

// --- Framing -----------------------------------------------------------------------------------

// Consumes the next record and returns true if the record is complete. *is_good becomes false if
// the bytes cannot be the start of a valid record.
static bool take_record(struct span *bytes, struct span *record, bool *is_good)
{
    struct span rest = *bytes;
    uint64_t len;
    // A valid record is at most as long as the highest possible memory limit plus metadata. The
    // current limit cannot serve as the bound, because it may have been lowered after the data was
    // written.
    const uint64_t longest = OBJECTS_LIMIT_MAX + 2 * (uint64_t)OBJECTS_COMMAND_MAX;
    if (!span_take_varint(&rest, &len)) {
        *is_good = bytes->len < VARINT_BYTES_MAX;
        return false;
    }
    *is_good = len <= longest;
    if (!*is_good || len > rest.len) {
        return false;
    }
    span_take(&rest, (size_t)len, record);
    *bytes = rest;
    return true;
}

void restore_clear(struct objects *objects)
{
    struct object *next;
    for (struct object *object = objects->registry.oldest; object != NULL; object = next) {
        next = object->newer;
        if (object->type != &type_custom) {
            registry_remove(objects, object);
        }
    }
    while (objects->sessions.count > 0) {
        session_close(objects, objects->sessions.list[objects->sessions.count - 1]);
    }
    objects->index = 0;
    objects->version = 0;
    objects->limit = 0;
}

static void free_loading(struct objects *objects)
{
    if (objects->loading != NULL) {
        bytes_free(&objects->loading->bytes);
        allocator_free(&objects->allocator, objects->loading);
        objects->loading = NULL;
    }
}

void objects_load_begin(struct objects *objects)
{
    free_loading(objects);
    snapshot_end(&objects->snapshot);
    restore_clear(objects);
    objects->loading = allocator_new(&objects->allocator, sizeof *objects->loading);
    objects->loading->bytes.allocator = &objects->allocator;
}

bool objects_load_next(struct objects *objects, const uint8_t *bytes, size_t len)
{
    struct loading *loading = objects->loading;
    if (loading == NULL || loading->step == LOAD_FAILED) {
        return false;
    }
    bytes_add(&loading->bytes, (struct span){bytes, len});
    struct span left = {loading->bytes.bytes, loading->bytes.len}, record;
    bool is_good = true;
    while (is_good && left.len > 0 && take_record(&left, &record, &is_good)) {
        is_good = load_record(objects, record);
    }
    if (!is_good) {
        restore_clear(objects);
        loading->step = LOAD_FAILED;
        return false;
    }
    loading->bytes.len = left.len;
    if (left.len > 0) {
        memmove(loading->bytes.bytes, left.at, left.len);
    }
    return true;
}

bool objects_load_end(struct objects *objects)
{
    const struct loading *loading = objects->loading;
    bool is_whole = loading != NULL && loading->step == LOAD_COMPLETE && loading->bytes.len == 0;
    if (!is_whole) {
        restore_clear(objects);
    }
    free_loading(objects);
    return is_whole;
}

// --- The leader's snapshot ---------------------------------------------------------------------

bool objects_install(struct objects *objects, const uint8_t *bytes, size_t len)
{
    for (const struct object *old = objects->registry.oldest; old != NULL; old = old->newer) {
        bytes_add(&objects->former, (struct span){(const uint8_t *)old->name, old->len + 1});
    }
    objects_load_begin(objects);
    return objects_load_next(objects, bytes, len) && objects_load_end(objects);
}

static void report_change(const struct objects *objects, const char *name)
{
    if (objects->config.on_change != NULL) {
        objects->config.on_change(objects->config.context, name, "", objects->index);
    }
}

void objects_report_install(struct objects *objects)
{
    for (const struct object *now = objects->registry.oldest; now != NULL; now = now->newer) {
        report_change(objects, now->name);
    }

    // A snapshot omits the objects that have become empty.
    for (size_t at = 0; at < objects->former.len;) {
        const char *name = (const char *)objects->former.bytes + at;
        if (registry_find(objects, span_of(name)) == NULL) {
            report_change(objects, name);
        }
        at += strlen(name) + 1;
    }
    bytes_free(&objects->former);
}
