// SPDX-License-Identifier: MIT
// Implements `actorctl is-leader`.
#include "ctl/cmd/handlers.h"
#include "ctl/cmd/rest.h"

// Exits with 0 if this node leads, else with 1. The lease's end and the current time both come from
// the agent's clock, so the agent may be on another host.
int cmd_is_leader(const struct agent *agent, const struct args *args)
{
    int status = STATUS_USAGE;
    struct agent timed = *agent;
    timed.response_timeout_s = args->timeout_s > 0 ? (long)(args->timeout_s + 0.999) : 0;
    const char *query = args->is_turn ? "?turn=1" : "";
    json_t *group = rest_group_call(&timed, args, "GET", query, NULL, &status);
    // Report a rejected request, such as for an unknown group, as a usage error: exit status 1 is
    // reserved for "this node is not the leader".
    if (group == NULL) {
        return status == STATUS_REFUSED ? STATUS_USAGE : status;
    }
    const json_t *until = json_object_get(group, args->is_turn ? "until" : "steady_until");
    bool leads = json_number_value(until) > json_number_value(json_object_get(group, "mono"));
    json_decref(group);
    if (args->is_json) {
        print_json(json_boolean(leads));
    }
    return leads ? 0 : 1;
}
