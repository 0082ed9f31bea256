// SPDX-License-Identifier: MIT
// Invokes the application's `on_answer` and `on_change` callbacks.
#ifndef OBJECTS_BASE_TELL_H
#define OBJECTS_BASE_TELL_H

#include "objects_state.h"

void reply_emit_response(const struct objects *objects, const struct objects_response *answer);
void reply_emit_change(const struct objects *objects, const struct object *object, struct span key);

#endif
