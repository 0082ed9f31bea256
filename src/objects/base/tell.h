// SPDX-License-Identifier: MIT
// Invokes the application's `on_answer` and `on_change` callbacks.
#ifndef OBJECTS_TELL_H
#define OBJECTS_TELL_H

#include "objects_state.h"

void tell_answer(const struct objects *objects, const struct objects_answer *answer);
void tell_change(const struct objects *objects, const struct object *object, struct span key);

#endif
