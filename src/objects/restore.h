// SPDX-License-Identifier: MIT
// Restores the state from a snapshot.
#ifndef OBJECTS_LOAD_H
#define OBJECTS_LOAD_H

#include "objects/base/objects_state.h"

#define RECORD_HEAD "actord objects 1"

// Removes all sessions and all objects except custom objects.
void load_clear(struct objects *objects);

#endif
