// SPDX-License-Identifier: MIT
// Which members may become the steady leader, and in which order (rule L2).
#ifndef CORE_LEASE_CANDIDATES_H
#define CORE_LEASE_CANDIDATES_H

#include "core/base/engine_state.h"

// Whether the member can lead, as far as this node knows. `id` may be NODE_ABSENT.
bool is_lease_candidate(const struct engine *e, node_id id);

// The best candidate other than this node: the highest `prefer`, then the lowest position in the
// member list. NODE_ABSENT if there is none.
node_id best_other_candidate(const struct engine *e);

// How many candidates claim leadership before this node. The deputy is first; the last leader does
// not count.
uint32_t candidate_rank(const struct engine *e);

// Whether the side channel (GROUP/@), which carries member lists and lease messages, may be
// partitioned while beacons still pass (rule S2). A likely partition forbids a claim; a certain
// partition ends the leader's role.
bool partition_is_likely(const struct engine *e);
bool partition_is_certain(const struct engine *e);

#endif
