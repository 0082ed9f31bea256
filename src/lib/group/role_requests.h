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
    bool leads_on_request;        // a minimal node, which is `never` unless it has asked
    bool awaits_request;          // the engine has `never` for that reason
    bool is_non_voter, has_broker;
    // The longest time for which the program has asked for the steady role.
    _Atomic int64_t longest_ns;
    bool has_refused_time; // the warning that this time never fits has been logged
    // When the program started. 0 if it has set no lease, or has already been warned that it has
    // not asked for the steady role.
    int64_t started_ns;
};

void role_requests_init(struct role_requests *requests, const struct actor_config *config,
                        const struct actor_link_config *link);

// Records a call of actor_may_act(). Takes no lock, and may be called in any thread.
void role_requests_add(struct actor *actor, unsigned roles, int64_t for_ns);

// Forgets the request for the steady role. Call it with the link's lock held.
void role_requests_withdraw(struct role_requests *requests);

// Logs each reason once why the program can never act in a role.
void role_requests_review(struct actor *actor, int64_t now_ns);

// Keeps the lease in this node's presence record up to date, so that a host that starts while this
// node is cut off waits long enough (rule L1).
void role_requests_state_lease(struct actor *actor);

// Writes the next input that brings the engine up to date. Returns false if there is none.
bool role_requests_take_input(struct actor *actor, int64_t now_ns, struct input *input);

#endif
