// SPDX-License-Identifier: MIT
// Determines the endpoint of the agent that actorctl talks to.
#ifndef CTL_CLIENT_FIND_SOCKET_H
#define CTL_CLIENT_FIND_SOCKET_H

#include "http_request.h"

// Sets `agent->endpoint` to `requested`, else to $ACTORCTL_SOCKET, else to the only socket in the
// user's runtime directory or in /run/actord. Among several sockets, selects the agent that has
// `agent->group`; a repeated search always requires that group. Returns false, with a message in
// `error_text`, if no socket or several sockets match. After a failed search, `agent->endpoint` is
// empty only if no socket matched.
bool find_socket(struct agent *agent, const char *requested, char error_text[ERROR_MAX_BYTES]);

// Whether the agent's endpoint is a Unix socket or a loopback address.
bool agent_is_local(const struct agent *agent);

#endif
