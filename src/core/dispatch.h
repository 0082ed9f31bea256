// SPDX-License-Identifier: MIT
// Dispatches a received message to the rules that it concerns, and passes their results on to
// higher layers.
#ifndef CORE_DISPATCH_H
#define CORE_DISPATCH_H

#include "core/base/engine_state.h"

// Handles a message from another node. The link must be up.
void dispatch_message(struct engine *e, const struct message *m, struct effects *fx);

// Adapts the turn order, the running turn, the steady role and the shard index to changed
// parameters (rule V1).
void dispatch_new_params(struct engine *e, struct effects *fx);

#endif
