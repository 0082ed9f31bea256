// SPDX-License-Identifier: MIT
// Chooses the first member of the member list: the current one if it may stay, otherwise the member
// with the highest configured priority (rule S3).
#ifndef CORE_MEMBERSHIP_PREFERENCE_H
#define CORE_MEMBERSHIP_PREFERENCE_H

#include "core/base/engine_state.h"

// Records a node's preference, from the node itself or from a member list. The latest report wins.
void preference_received(struct engine *e, node_id id, struct preference preference);

// Records the preferences in the current member list. Returns true if the list misstates this
// node's preference.
bool preference_adopt(struct engine *e, const struct members *members);

// Writes each member's preference, encoded as one number, in member list order. Returns `numbers`,
// or NULL if all are zero.
const uint32_t *preference_encode_all(const struct engine *e, uint32_t numbers[MEMBERS_MAX]);
bool preference_is_set(const struct node *node);

// Returns the position in `ids` of the node that should be first in the member list, or `count` if
// none may be. Set `is_led` if ids[0] is first already. It then stays first, unless it has set
// `never` or a node with a higher priority has set `preempt`.
uint32_t preference_choose_first(const struct engine *e, const node_id *ids, uint32_t count,
                                 bool is_led);

#endif
