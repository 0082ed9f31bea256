// SPDX-License-Identifier: MIT
// Restores the state from a snapshot.
#ifndef OBJECTS_RESTORE_H
#define OBJECTS_RESTORE_H

#include "strict/objects/base/objects_state.h"

#define RECORD_HEADER "actord objects 1"

// Removes all sessions and all objects except custom objects.
void restore_clear(struct objects *objects);

#endif
