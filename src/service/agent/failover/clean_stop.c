// SPDX-License-Identifier: MIT
#include "clean_stop.h"

#include "base/os/clock.h"
#include "daemon/agent/agent.h"
#include "daemon/agent/epoch_file.h"
#include "runners.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>

static void send_report(const struct agent_group *group, const char *prefix, uint64_t epoch)
{
    char text[40];
    int len = snprintf(text, sizeof text, "%s%" PRIu64, prefix, epoch);
    actor_tell(group->actor, text, (size_t)len);
}

void clean_stop_step(const struct agent_group *group, struct service_state *service,
                     struct succession_input input)
{
    int64_t now_ns = clock_boottime_ns();
    // A host that is cut off could miss the order to start.
    if (agent_group_mode(group) == MODE_STOPPED && actor_link_is_up(group->agent->link)) {
        succession_renew_disk_report(&service->succession, now_ns);
    }

    uint64_t heir = succession_step(&service->succession, input, service->is_active, now_ns);
    if (heir != 0) {
        send_report(group, CLEAN_STOP_PREFIX, heir);
    }
    if (succession_offer_disks(&service->succession, service->is_active, now_ns)) {
        send_report(group, UNMOUNTED_PREFIX, service->succession.epoch);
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
    } else if (event->type == ACTOR_EVENT_LINK_UP && service->succession.epoch == 0) {
        // A restarted agent may never have heard the leader that it succeeds.
        input =
            (struct succession_input){SUCCESSION_OTHER_LEADER, .epoch = epoch_file_stored(group)};
    } else {
        return;
    }
    clean_stop_step(group, service, input);
}

bool clean_stop_message(const struct agent_group *group, struct service_state *service,
                        const void *payload, size_t len)
{
    struct succession_input input = {.type = SUCCESSION_CLEAN_STOP};
    json_t *epoch = runners_json_parse(payload, len, CLEAN_STOP_PREFIX);
    if (epoch == NULL) {
        input.type = SUCCESSION_UNMOUNTED;
        epoch = runners_json_parse(payload, len, UNMOUNTED_PREFIX);
    }
    if (epoch == NULL) {
        return false;
    }
    input.epoch = (uint64_t)json_integer_value(epoch);
    json_decref(epoch);
    clean_stop_step(group, service, input);
    return true;
}
