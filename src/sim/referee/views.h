// SPDX-License-Identifier: MIT
// Remembers the published member lists, so that the invariant checker can track which node is first
// in each.
#ifndef SIM_REFEREE_VIEWS_H
#define SIM_REFEREE_VIEWS_H

#include "sim/world/world.h"

struct views;

struct views *views_new(const struct world *world);
void views_free(struct views *views); // NULL is allowed

// Records a published member list. If it wrongly displaces the previous list's first node
// (invariant I13), returns that node and sets *since_ns to when the previous list was published.
// Otherwise returns -1.
int views_observe(struct views *views, const struct message *view, int64_t now_ns,
                  int64_t *since_ns);

#endif
