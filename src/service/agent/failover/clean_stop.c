// SPDX-License-Identifier: MIT
#include "clean_stop.h"

#include "base/os/clock.h"

#include <inttypes.h>
#include <stdio.h>

void clean_stop_step(const struct agent_group *group, struct service_state *service,
                     struct succession_input input)
{
    uint64_t heir =
        succession_step(&service->succession, input, service->is_active, clock_boottime_ns());
    if (heir != 0) {
        char text[32];
        int len = snprintf(text, sizeof text, CLEAN_STOP_PREFIX "%" PRIu64, heir);
        actor_tell(group->actor, text, (size_t)len);
    }
}

void clean_stop_event(const struct agent_group *group, struct service_state *service,
                      const struct actor_event *event)
{
    struct succession_input input = {.epoch = event->epoch, .until_ns = event->until_ns};
    if (event->type == ACTOR_EVENT_STEADY) {
        input.type = SUCCESSION_STEADY;
    } else if (event->type == ACTOR_EVENT_UNSTEADY) {
        input.type = SUCCESSION_UNSTEADY;
    } else if (event->type == ACTOR_EVENT_STEADY_PING) {
        input.type = SUCCESSION_OTHER_LEADER;
    } else {
        return;
    }
    clean_stop_step(group, service, input);
}
