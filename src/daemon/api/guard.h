// SPDX-License-Identifier: MIT
// Who may ask the local API. Whoever can open a unix socket may ask anything. A port of TCP can be
// reached by every program of the host, and by web pages that a browser on it shows.
#ifndef DAEMON_GUARD_H
#define DAEMON_GUARD_H

#include "daemon/http/server.h"
#include "daemon/sinks/sink.h"

struct guard {
    char host[256]; // of the place; "": a unix socket
    const struct agent *agent;
};

void guard_init(struct guard *guard, const char *place, const struct agent *agent);

// A site's admit(): `guard` is a struct guard.
bool guard_admit(const void *guard, const struct request *request, struct answer *answer);

// Whether a GET that was admitted may also change something.
bool guard_may_change(const struct agent *agent, const struct request *request);

// The socket of an agent that was told no place: NODE.sock in the runtime directory, which is made
// if it is not there.
void guard_standard_place(char *place, size_t size, const char *node);

#endif
