// SPDX-License-Identifier: MIT
// Access control for the local API. A client that can open the Unix socket has full access. TCP
// needs checks, because every local program can reach the port, and so can web pages in a local
// browser.
#ifndef DAEMON_GUARD_H
#define DAEMON_GUARD_H

#include "daemon/agent/module.h"
#include "daemon/http/server.h"

struct guard {
    char host[256]; // host part of the endpoint; "": a Unix socket
    const struct agent *agent;
};

void guard_init(struct guard *guard, const char *place, const struct agent *agent);

// The admit() callback of a site. `guard` points to a struct guard.
bool guard_admit(const void *guard, const struct request *request, struct answer *answer);

// Whether an admitted GET request may also change state.
bool guard_may_change(const struct agent *agent, const struct request *request);

// Writes the default socket path, NODE.sock in the runtime directory. Creates the directory if
// necessary.
void guard_standard_place(char *place, size_t size, const char *node);

#endif
