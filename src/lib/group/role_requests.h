// SPDX-License-Identifier: MIT
// The roles for which a program has asked with actor_may_act(), and what follows from that for the
// steady role (rule L2).
#ifndef LIB_GROUP_ROLE_REQUESTS_H
#define LIB_GROUP_ROLE_REQUESTS_H

#include "core/engine.h"
#include "lib/config/actor_config.h"

#include <stdatomic.h>

struct actor;

struct role_requests {
    _Atomic unsigned asked;       // bits of enum actor_roles; any thread may add some
    unsigned reviewed;            // the bits that role_requests_review() has seen
    enum role_use use;            // the application's use of the steady role until it asks for it
    enum role_use engine_use;     // as last passed in INPUT_WORK
    struct preference preference; // as configured
    bool awaits_request;          // a minimal node, which is `never` until it asks
    bool is_non_voter;
};

void role_requests_init(struct role_requests *requests, const struct actor_config *config,
                        const struct actor_link_config *link);

// Logs why this node can never get a role, once for each role that the program has asked for.
void role_requests_review(struct actor *actor);

// Writes the next input that brings the engine up to date. Returns false if there is none.
bool role_requests_take_input(struct actor *actor, int64_t now_ns, struct input *input);

#endif
