// SPDX-License-Identifier: MIT
// Access control for the local API. A client that can open the Unix socket has full access. TCP
// needs checks, because every local program can reach the port, and so can web pages in a local
// browser.
#ifndef DAEMON_API_AUTH_H
#define DAEMON_API_AUTH_H

#include "daemon/agent/module.h"
#include "daemon/http/server.h"

struct auth {
    char endpoint[256];
    char host[256]; // host part of the endpoint; "": a Unix socket
    const struct agent *agent;
};

void auth_init(struct auth *auth, const char *endpoint, const struct agent *agent);

// The admit() callback of struct site: returns whether the request is allowed, and otherwise sets
// an error response. `auth` points to a struct auth.
bool auth_admit(const void *auth, const struct request *request, struct response *response);

// Whether the client may change state: it uses the Unix socket, or has sent the full token. For GET
// routes with side effects, which auth_admit() treats as read-only.
bool auth_may_change(const struct agent *agent, const struct request *request);

// Writes the default socket path, NODE.sock in the runtime directory. Creates the directory if
// necessary.
void auth_default_endpoint(char *endpoint, size_t size, const char *node);

#endif
