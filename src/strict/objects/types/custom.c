// SPDX-License-Identifier: MIT
// The custom object type: the application stores the state and implements the operations.
#include "custom.h"

#include "strict/objects/base/canonical.h"
#include "strict/objects/base/registry.h"
#include "types.h"

#include <string.h>

static void account_custom_bytes(struct objects *objects, struct object *object)
{
    int64_t now = object->ops->bytes != NULL ? object->ops->bytes(object->custom) : 0;
    size_t bytes = now > 0 ? (size_t)now : 0;
    account_bytes(objects, object, bytes, object->custom_bytes);
    object->custom_bytes = bytes;
}

// Copies the application's response to objects->reply in canonical encoding. A response that is not
// a valid value becomes empty.
static int finish_response(struct objects *objects, int result, size_t len)
{
    struct span response = {objects->request.bytes, len};
    struct buffer *reply = &objects->reply;
    uint8_t *to = bytes_extend(reply, OBJECTS_RESPONSE_MAX);
    const uint8_t *end = len <= OBJECTS_RESPONSE_MAX && len > 0
                             ? canonical_write(&response, to, to + OBJECTS_RESPONSE_MAX)
                             : NULL;
    reply->len = end != NULL && response.len == 0 ? (size_t)(end - reply->bytes) : 0;
    return result >= OBJECTS_DONE && result <= OBJECTS_BAD ? result : OBJECTS_BAD;
}

static uint8_t *response_buffer(struct objects *objects)
{
    objects->request.len = 0;
    return bytes_extend(&objects->request, OBJECTS_RESPONSE_MAX);
}

static bool is_value(struct span command)
{
    struct span value;
    return canonical_take(&command, &value) && command.len == 0;
}

int custom_apply(struct objects *objects, struct object *object, struct span command)
{
    size_t len = OBJECTS_RESPONSE_MAX;
    if (!is_value(command)) {
        return OBJECTS_BAD;
    }
    int result = object->ops->apply(object->custom, (int)objects->version, command.at, command.len,
                                    response_buffer(objects), &len);
    account_custom_bytes(objects, object);
    return finish_response(objects, result, len);
}

int custom_peek(struct objects *objects, struct object *object, struct span command)
{
    size_t len = OBJECTS_RESPONSE_MAX;
    if (object->ops->peek == NULL || !is_value(command)) {
        return OBJECTS_BAD;
    }
    // `command` is copied because it may lie in the buffer that receives the response.
    struct buffer query = {.allocator = &objects->allocator};
    bytes_add(&query, command);
    int result =
        object->ops->peek(object->custom, query.bytes, query.len, response_buffer(objects), &len);
    bytes_free(&query);
    return finish_response(objects, result, len);
}

// --- Type callbacks ----------------------------------------------------------------------------

static bool is_empty(const struct object *object)
{
    (void)object;
    return false;
}

static void clear(struct objects *objects, struct object *object)
{
    (void)objects;
    (void)object;
}

static int write_bytes(void *to, const void *bytes, size_t len)
{
    bytes_add(to, (struct span){bytes, len});
    return 0;
}

// Writes an application-defined object to the snapshot by calling its `save` callback. The whole
// output forms one record, however long, so the second call returns false (no more records).
static bool write(const struct object *object, uint32_t *at, struct buffer *record)
{
    if ((*at)++ > 0) {
        return false;
    }
    if (object->ops->save != NULL && object->ops->save(object->custom, write_bytes, record) != 0) {
        *object->has_save_failed = true;
    }
    return true;
}

static int read_bytes(void *from, void *bytes, size_t len)
{
    struct span *left = from, taken;
    span_take(left, len < left->len ? len : left->len, &taken);
    if (taken.len > 0) {
        memcpy(bytes, taken.at, taken.len);
    }
    return (int)taken.len;
}

static bool load(struct objects *objects, struct object *object, uint32_t nth, struct span record)
{
    if (nth > 0 || (object->ops->load != NULL &&
                    object->ops->load(object->custom, read_bytes, &record) != 0)) {
        return false;
    }
    account_custom_bytes(objects, object);
    return record.len == 0;
}

const struct object_type type_custom = {
    .name = "",
    .is_empty = is_empty,
    .clear = clear,
    .write = write,
    .load = load,
};

bool objects_add_custom(struct objects *objects, const char *name,
                        const struct objects_custom_ops *ops, void *object)
{
    struct span text = span_of(name);
    if (!text_is_name(text) || strchr(name, '/') != NULL || registry_find(objects, text) != NULL) {
        return false;
    }
    struct object *added = registry_add(objects, &type_custom, text);
    added->ops = ops;
    added->custom = object;
    added->has_save_failed = &objects->has_save_failed;
    account_custom_bytes(objects, added);
    return true;
}
