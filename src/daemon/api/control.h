// SPDX-License-Identifier: MIT
// Handlers for the API requests that change a group.
#ifndef DAEMON_API_CONTROL_H
#define DAEMON_API_CONTROL_H

#include "api.h"

control_fn control_value, control_enabled, control_away, control_handover, control_steady,
    control_epoch, control_solo, control_drained, control_parameters, control_notify, control_tell;

// Call before a request ends this node's role. Returns true, with an error, if it runs a paused
// service.
bool control_refuse_if_paused(const struct agent_group *group, struct response *response);

// Parses a message that another agent's API sent. Returns a new reference, or NULL for any other
// payload.
struct json_t *control_parse_message(const void *payload, size_t len);

#endif
