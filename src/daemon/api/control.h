// SPDX-License-Identifier: MIT
// What the local API lets its users ask of a group.
#ifndef DAEMON_CONTROL_H
#define DAEMON_CONTROL_H

#include "daemon/http/server.h"
#include "daemon/sinks/sink.h"

struct json_t;

// Does what the body says, and fills in the answer only if that is refused.
typedef void control_fn(struct seat *seat, const struct json_t *body, struct answer *answer);

control_fn control_value, control_enabled, control_away, control_handover, control_steady,
    control_epoch, control_drained, control_parameters, control_tell;

// What another agent's API has told: a new reference, or NULL when it was somebody else's.
struct json_t *control_told(const void *payload, size_t len);

#endif
