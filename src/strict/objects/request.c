// SPDX-License-Identifier: MIT
#include "request.h"

#include "arguments.h"
#include "strict/objects/base/canonical.h"
#include "strict/objects/base/registry.h"
#include "strict/objects/base/reply.h"
#include "strict/objects/types/custom.h"
#include "strict/objects/types/types.h"

#include <cbor.h>
#include <string.h>

// --- Encoding ----------------------------------------------------------------------------------

static uint8_t *write_text(uint8_t *to, const uint8_t *end, struct span text)
{
    size_t len = cbor_encode_string_start(text.len, to, (size_t)(end - to));
    if (len == 0 || text.len > (size_t)(end - to) - len) {
        return NULL;
    }
    memcpy(to + len, text.at, text.len);
    return to + len + text.len;
}

static uint8_t *write_command(uint8_t *to, const uint8_t *end, struct span operation,
                              struct span arguments)
{
    struct item array = {.type = ITEM_ARRAY};
    if (arguments.len > 0 && (!item_read(&arguments, &array) || array.type != ITEM_ARRAY ||
                              array.number > arguments.len)) {
        return NULL;
    }
    size_t len = cbor_encode_array_start((size_t)array.number + 1, to, (size_t)(end - to));
    to = len > 0 ? write_text(to + len, end, operation) : NULL;
    for (; array.number > 0 && to != NULL; array.number--) {
        to = canonical_write(&arguments, to, end);
    }
    return arguments.len == 0 ? to : NULL;
}

uint8_t *request_write(uint8_t *to, const uint8_t *end, const char *object, const char *operation,
                       struct span arguments)
{
    struct span name = span_of(object), verb = span_of(operation);
    if (!text_is_name(name) || !text_is_name(verb) ||
        (size_t)(end - to) < VARINT_BYTES_MAX + name.len) {
        return NULL;
    }
    to += varint_write(to, name.len);
    memcpy(to, name.at, name.len);
    return write_command(to + name.len, end, verb, arguments);
}

bool request_read(struct span bytes, struct request *request)
{
    bool is_read = span_take_span(&bytes, &request->object);
    request->command = bytes;
    return is_read;
}

// --- Execution ---------------------------------------------------------------------------------

// Looks up a command's operation and decodes the arguments into `call`. Returns NULL if the
// operation is unknown or the arguments are invalid.
static const struct operation *read_operation(const struct object_type *type, struct span command,
                                              struct call *call)
{
    struct item array, name;
    if (!item_read(&command, &array) || array.type != ITEM_ARRAY || array.number == 0 ||
        !item_read(&command, &name) || name.type != ITEM_TEXT) {
        return NULL;
    }
    const struct operation *operation = types_find_operation(type, name.content);
    return operation != NULL && arguments_parse(&operation->spec, command, array.number - 1, call)
               ? operation
               : NULL;
}

static int read_object(struct call *call, const struct object_type *type,
                       const struct operation *operation)
{
    struct object nothing = {.type = type};
    call->object = call->object != NULL ? call->object : &nothing;
    return operation->run(call);
}

static struct span changed_key(const struct objects_operation *spec, const struct call *call)
{
    bool has_key = spec->count > 0 && spec->arguments[0] == OBJECTS_KEY;
    return has_key ? call->arguments[0].content : (struct span){0};
}

static int change_object(struct call *call, const struct object_type *type, struct span name,
                         const struct operation *operation)
{
    struct objects *objects = call->objects;
    if (call->object == NULL) {
        // A new lock may exceed the memory limit, provided that a log entry has set the limit. The
        // maximum number of objects still applies to locks.
        bool is_exempt = type == &type_lock && objects->limit != 0;
        call->is_over_limit = objects->registry.count >= OBJECTS_MAX ||
                              (!is_exempt && !has_memory(objects, registry_cost(name)));
        call->object = registry_add(objects, type, name);
    }
    snapshot_touch(&objects->snapshot, &call->object->part);
    int result = operation->run(call);
    if (result == OBJECTS_DONE) {
        reply_emit_change(objects, call->object, changed_key(&operation->spec, call));
    }
    if (registry_is_unused(call->object)) {
        registry_remove(objects, call->object);
    }
    return result;
}

static int change_custom(struct objects *objects, struct object *object, struct span command)
{
    snapshot_touch(&objects->snapshot, &object->part);
    int result = custom_apply(objects, object, command);
    if (result == OBJECTS_DONE) {
        reply_emit_change(objects, object, (struct span){0});
    }
    return result;
}

int request_run(struct objects *objects, struct session *session, uint64_t number,
                const struct request *request, bool *reads)
{
    struct argument arguments[OBJECTS_ARGUMENTS_MAX];
    struct call call = {.objects = objects,
                        .object = registry_find(objects, request->object),
                        .session = session,
                        .number = number,
                        .arguments = arguments};
    objects->reply.len = 0;
    *reads = session == NULL;
    if (call.object != NULL && call.object->type == &type_custom) {
        return session == NULL ? custom_peek(objects, call.object, request->command)
                               : change_custom(objects, call.object, request->command);
    }
    const struct object_type *type =
        call.object != NULL ? call.object->type : types_find(request->object);
    const struct operation *operation =
        type != NULL ? read_operation(type, request->command, &call) : NULL;
    if (operation == NULL || (session == NULL && !operation->spec.reads)) {
        return OBJECTS_BAD;
    }
    *reads = operation->spec.reads;
    return *reads ? read_object(&call, type, operation)
                  : change_object(&call, type, request->object, operation);
}
