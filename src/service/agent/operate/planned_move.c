// SPDX-License-Identifier: MIT
#include "planned_move.h"

#include "base/os/clock.h"
#include "daemon/agent/agent.h"
#include "service/agent/failover/runners.h"
#include "service/rules/service_verdict.h"

#include <string.h>

static struct action_result refuse(const struct agent_group *group, const char *node)
{
    const struct host_record host = runners_record(group, node);
    const struct host_record self = runners_record(group, actor_link_name(group->agent->link));
    const char *missing = host_missing_runner(&host, &self);
    char cause[SENTENCE_BYTES] = "";
    enum hindrance hindrance = runners_refusal(group, node);
    if (hindrance != HINDRANCE_RUNNERS && host.condition.obstacle[0] == '\0') {
        verdict_explain(&host, hindrance, &self, cause);
        if (hindrance == HINDRANCE_BACKOFF) {
            sentence_add(cause, "; ", "try again in %d s",
                         (int)((host.backoff_end_ns - clock_boottime_ns()) / NS_PER_S) + 1);
        }
        return action_error(ACTION_REFUSED, "%.64s cannot take the steady role: %s", node, cause);
    }
    if (host.condition.obstacle[0] != '\0') {
        sentence_add(cause, "", "is known there, because %s", host.condition.obstacle);
    } else if (missing != NULL) {
        sentence_add(cause, "", "`%.*s` is known there", (int)strcspn(missing, "\n"), missing);
    } else {
        sentence_add(cause, "", "is known there for the service or a part of it");
    }
    return action_error(
        ACTION_REFUSED,
        "%.64s cannot take the steady role: no waiting runner %s. It must be an enabled "
        "member (see actorctl members) with all of this node's runners",
        node, cause);
}

struct action_result planned_move(struct agent_group *group, const char *node,
                                  const struct role_end *why)
{
    if (agent_group_is_steady(group) && strcmp(node, actor_link_name(group->agent->link)) == 0) {
        return (struct action_result){.status = ACTION_DONE};
    }
    if (agent_group_mode(group) != MODE_RUNNING) {
        return action_error(ACTION_REFUSED,
                            "the service is stopped or paused; see actorctl status");
    }
    if (runners_refusal(group, node) == HINDRANCE_NONE) {
        return action_of_hand_over(group, node, runners_move(group, node, why));
    }
    if (node[0] != '\0') {
        return refuse(group, node);
    }
    if (!runners_hand_over(group, why)) {
        return action_error(ACTION_REFUSED,
                            "no other member can run the whole service; name one to see its cause");
    }
    return (struct action_result){.status = ACTION_DONE};
}

struct action_result planned_move_on_request(struct agent_group *group, const char *node)
{
    return planned_move(group, node, &(struct role_end){.cause = INCIDENT_MOVE});
}
