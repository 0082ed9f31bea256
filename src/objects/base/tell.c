// SPDX-License-Identifier: MIT
#include "tell.h"

#include <string.h>

void reply_emit_response(const struct objects *objects, const struct objects_response *answer)
{
    if (objects->config.on_answer != NULL) {
        objects->config.on_answer(objects->config.context, answer);
    }
}

void reply_emit_change(const struct objects *objects, const struct object *object, struct span key)
{
    char text[OBJECTS_KEY_MAX + 1];
    if (objects->config.on_change == NULL) {
        return;
    }
    text[0] = '\0';
    if (key.len > 0 && key.len <= OBJECTS_KEY_MAX) {
        memcpy(text, key.at, key.len);
        text[key.len] = '\0';
    }
    objects->config.on_change(objects->config.context, object->name, text, objects->index);
}
