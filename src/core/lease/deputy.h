// SPDX-License-Identifier: MIT
// What the steady leader knows of its deputy from the deputy's confirmations (rule L11).
#ifndef CORE_LEASE_DEPUTY_H
#define CORE_LEASE_DEPUTY_H

#include "core/base/engine_state.h"

void deputy_reset(struct engine *e);

// Whether a heartbeat that names `id` as deputy should request a confirmation, to test that the
// node is alive.
bool deputy_check_is_due(const struct engine *e, node_id id);

// Records a heartbeat that names `id`, which may be NODE_ABSENT.
void deputy_named(struct engine *e, node_id id, bool requests_confirmation);

// Records a confirmation from `sender`, which could lead after `delay_ns`.
void deputy_confirmed(struct engine *e, node_id sender, int64_t delay_ns);

// Whether `id` is the deputy and has confirmed within the last `span_ns`.
bool deputy_has_confirmed(const struct engine *e, node_id id, int64_t span_ns);

// Marks the deputy as silent if its confirmation is overdue.
void deputy_expire(struct engine *e, struct effects *fx);

// Returns how long a node may take to confirm: a round trip, and one repetition of the request.
int64_t deputy_timeout_ns(const struct engine *e);

// Whether the node failed to confirm as deputy, and has sent nothing since.
bool deputy_is_silent(const struct engine *e, node_id id);

#endif
