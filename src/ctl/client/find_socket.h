// SPDX-License-Identifier: MIT
// Finds the socket path or address of the agent (the actord process) that actorctl talks to.
#ifndef CTL_CLIENT_FIND_SOCKET_H
#define CTL_CLIENT_FIND_SOCKET_H

#include "http_request.h"

// Sets `agent->endpoint` to `requested`, else to $ACTORCTL_SOCKET, else to the only socket in the
// user's runtime directory or in /run/actord. If there are several sockets, or this is not the
// first search, only an agent that has joined `agent->group` matches. Returns false, with a message
// in `error_text`, if no socket or several sockets match. After a failed search, `agent->endpoint`
// is empty only if no socket matched.
bool find_socket(struct agent *agent, const char *requested, char error_text[ERROR_MAX_BYTES]);

// Whether the agent's endpoint is a Unix socket or a loopback address.
bool agent_is_local(const struct agent *agent);

#endif
