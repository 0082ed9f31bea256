// SPDX-License-Identifier: MIT
// Determines the endpoint of the agent that actorctl talks to.
#ifndef CTL_PLACE_H
#define CTL_PLACE_H

#include "http_request.h"

// Sets `agent->place` to `given`, else to $ACTORCTL_SOCKET, else to the only socket in the user's
// runtime directory or in /run/actord. Among several sockets, selects the agent that has
// `agent->group`; a repeated search always requires that group. Returns false, with a message in
// `why`, if no socket or several sockets match. After a failed search, `agent->place` is empty only
// if no socket matched.
bool place_find(struct agent *agent, const char *given, char why[WHY_MAX_BYTES]);

// Whether the agent's endpoint is a Unix socket or a loopback address.
bool place_is_here(const struct agent *agent);

#endif
