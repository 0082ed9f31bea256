// SPDX-License-Identifier: MIT
// Decides what optional health checks and --preempt-delay mean for the steady role. A leader whose
// optional checks fail asks the members, and hands over to one with fewer failures. No node is ever
// disabled for them, so the role stays when they fail everywhere. Reads no clock.
#ifndef DAEMON_ORDER_RANKING_H
#define DAEMON_ORDER_RANKING_H

#include <stdbool.h>
#include <stdint.h>

struct ranking_facts {
    bool is_leader;
    bool is_eligible; // enabled, healthy and connected
    int failures;     // optional checks that fail; -1: one has no result yet
    int64_t preempt_delay_ns;
};

// Initialize to zero.
struct ranking {
    int failures;        // as of the last step
    int64_t eligible_ns; // since when this node is fit to preempt; 0: it is not
    int64_t ask_ns, pause_ns;
    int64_t quiet_ns; // no query before this time, because a hand-over was tried
    char best[65];    // the member with the best response to the last query; "": none
    int best_failures;
};

struct ranking_verdict {
    bool may_preempt;
    bool must_ask;      // broadcast this node's failures
    char successor[65]; // hand the role to this member; "": none
};

// Call several times a second.
struct ranking_verdict ranking_step(struct ranking *ranking, const struct ranking_facts *facts,
                                    int64_t now_ns);

// Returns whether this node responds to a leader that has `failures`.
bool ranking_must_respond(const struct ranking_facts *facts, int failures);

// Records the response of a member that could run the service.
void ranking_response(struct ranking *ranking, const char *node, int failures);

#endif
