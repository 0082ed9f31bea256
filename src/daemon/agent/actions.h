// SPDX-License-Identifier: MIT
// Changes that the operator requests, through the API or from another host.
#ifndef DAEMON_AGENT_ACTIONS_H
#define DAEMON_AGENT_ACTIONS_H

#include "module.h"

enum action_status {
    ACTION_DONE,
    ACTION_INVALID, // the request is wrong
    ACTION_REFUSED, // the group's state does not allow it
    ACTION_FAILED
};

enum { ACTION_REASON_BYTES = 768 };

struct action_result {
    enum action_status status;
    char reason[ACTION_REASON_BYTES]; // with the remedy; "" for ACTION_DONE
};

__attribute__((format(printf, 2, 3))) struct action_result action_error(enum action_status status,
                                                                        const char *format, ...);

// Call before a request ends this node's role. Refuses if the node runs a paused service.
struct action_result action_may_end_role(const struct agent_group *group);

// Enables, disables or drains this node, and stores that.
struct action_result action_participate(struct agent_group *group, enum participation wanted);

// Describes the result of actor_hand_over_steady(). `node` is "" for any candidate.
struct action_result action_of_hand_over(const struct agent_group *group, const char *node,
                                         int error);

#endif
