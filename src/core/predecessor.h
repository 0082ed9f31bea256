// SPDX-License-Identifier: MIT
// Earlier steady leaders (S7). A frozen leader does not read that another node is named, and the
// programs beside it go on until its role lapses. The successor waits for its word or its lapse.
#ifndef CORE_PREDECESSOR_H
#define CORE_PREDECESSOR_H

#include "state.h"

// Returns how long a name counts. One turn may bring no view, and the next view comes a gap late.
int64_t predecessor_lapse_ns(const struct engine *e);

// Notes that a view names a node as the steady leader, or may have done so. `id` may be nobody's.
void predecessor_named(struct engine *e, node_id id);

// Notes that a node has ended its role, and needs a new name to lead again.
void predecessor_ended(struct engine *e, node_id id);

// Tells whether a transport tells who is there. Else only a leader's words show that it lives.
bool predecessor_has_hints(const struct engine *e);

// Returns when all nodes that were named, but the present steady leader, have ended their role.
// Looks at every known node.
int64_t predecessors_end_ns(const struct engine *e);

#endif
