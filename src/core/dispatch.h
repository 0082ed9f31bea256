// SPDX-License-Identifier: MIT
// Passes each received message to the modules that handle its type, and forwards their results to
// the modules that depend on them.
#ifndef CORE_DISPATCH_H
#define CORE_DISPATCH_H

#include "core/base/engine_state.h"

// Handles a message from another node. The transport must be connected.
void dispatch_message(struct engine *e, const struct message *m, struct effects *fx);

// Applies changed group parameters: truncates the ring, shortens this node's turn and lease if
// necessary, and gives up its index (rule V1).
void dispatch_new_params(struct engine *e, struct effects *fx);

#endif
