// SPDX-License-Identifier: MIT
#include "tell.h"

#include <string.h>

void tell_answer(const struct objects *objects, const struct objects_answer *answer)
{
    if (objects->config.on_answer != NULL) {
        objects->config.on_answer(objects->config.context, answer);
    }
}

void tell_change(const struct objects *objects, const struct object *object, struct span key)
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
