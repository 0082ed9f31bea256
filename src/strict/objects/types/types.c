// SPDX-License-Identifier: MIT
#include "types.h"

#include "strict/objects/base/object_item.h"

#include <string.h>

static const struct object_type *const types[] = {
    &type_counter, &type_dict, &type_list, &type_lock, &type_pqueue, &type_queue, &type_set,
};

enum { TYPE_COUNT = sizeof types / sizeof *types };

const struct object_type *types_find(struct span name)
{
    const uint8_t *slash = text_is_name(name) ? memchr(name.at, '/', name.len) : NULL;
    size_t len = slash != NULL ? (size_t)(slash - name.at) : 0;
    if (slash == NULL || len + 1 == name.len ||
        memchr(slash + 1, '/', name.len - len - 1) != NULL) {
        return NULL;
    }
    for (size_t i = 0; i < TYPE_COUNT; i++) {
        if (span_is((struct span){name.at, len}, types[i]->name)) {
            return types[i];
        }
    }
    return NULL;
}

const struct operation *types_find_operation(const struct object_type *type, struct span name)
{
    for (uint32_t i = 0; i < type->count; i++) {
        if (span_is(name, type->operations[i].spec.name)) {
            return &type->operations[i];
        }
    }
    return NULL;
}

const struct objects_operation *objects_operation_at(size_t position)
{
    for (size_t i = 0; i < TYPE_COUNT; i++) {
        if (position < types[i]->count) {
            return &types[i]->operations[position].spec;
        }
        position -= types[i]->count;
    }
    return NULL;
}

// --- Usage -------------------------------------------------------------------------------------

static const char *const argument_names[] = {
    [OBJECTS_NUMBER] = "NUMBER",
    [OBJECTS_PRIORITY] = "PRIORITY",
    [OBJECTS_FROM] = "FROM",
    [OBJECTS_COUNT] = "COUNT",
    [OBJECTS_POSITION] = "POSITION",
    [OBJECTS_VALUE] = "VALUE",
    [OBJECTS_OLD] = "OLD",
    [OBJECTS_KEY] = "KEY",
    [OBJECTS_BOOL] = "true/false",
    [OBJECTS_LIST] = "[VALUE, ...]",
    [OBJECTS_MAP] = "{KEY: VALUE, ...}",
    [OBJECTS_ENTRY] = "{\"ttl\": SECONDS, \"session\": true}",
    [OBJECTS_TAKE_WAIT] = "{\"wait\": true}",
    [OBJECTS_TAKE_LOCK] = "{\"ttl\": SECONDS, \"wait\": true}",
};

// Appends as much of `more` as fits, but adds its full length to *len, like snprintf().
static void add(char *text, size_t size, size_t *len, const char *more)
{
    for (; *more != '\0'; more++, (*len)++) {
        if (*len + 1 < size) {
            text[*len] = *more;
            text[*len + 1] = '\0';
        }
    }
}

size_t objects_usage(const struct objects_operation *operation, char *text, size_t size)
{
    size_t len = 0;
    if (size > 0) {
        text[0] = '\0';
    }
    for (int i = 0; i < operation->count; i++) {
        add(text, size, &len, i > 0 ? " " : "");
        add(text, size, &len, i >= operation->least ? "[" : "");
        add(text, size, &len, argument_names[operation->arguments[i]]);
    }
    add(text, size, &len, operation->is_variadic ? "..." : "");
    for (int i = operation->least; i < operation->count; i++) {
        add(text, size, &len, "]");
    }
    return len;
}
