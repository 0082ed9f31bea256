// SPDX-License-Identifier: MIT
#include "holds.h"

#include "base/os/clock.h"
#include "daemon/agent/agent.h"
#include "daemon/hooks/hooks.h"
#include "runners.h"
#include "service/rules/address_order.h"

#include <jansson.h>
#include <stdlib.h>
#include <uv.h>

enum { POLL_MS = 10 }; // while anything waits

struct holds {
    struct agent *agent;
    int64_t since_ns[GROUPS_MAX]; // when the role began; 0: this node does not lead
    uv_timer_t timer;
};

static void send_holds(struct agent_group *group, bool holds_addresses, bool holds_services)
{
    for (struct runner_entry *runner = NULL; (runner = runners_next(group, runner)) != NULL;) {
        bool is_held = runner->order == RUNNER_ADDRESS ? holds_addresses : holds_services;
        if (runner->order != RUNNER_UNORDERED && runner->is_held != is_held) {
            runner->is_held = is_held;
            runners_send(runner, json_pack("{s:s, s:s, s:b}", "event", "hold", "group",
                                           runner->group, "hold", is_held));
        }
    }
}

static void on_timer(uv_timer_t *timer);

// `has_just_ended` is set during the `unsteady` event, when it is not yet known whether the lease
// is kept, and the hooks have not yet been queued.
static void review(struct agent_group *group, bool has_just_ended)
{
    struct holds *holds = group->agent->holds;
    struct order_facts facts = {.is_leader = group->departure.is_steady,
                                .since_ns = holds->since_ns[group->number],
                                .is_retained = has_just_ended || group->departure.is_stopping,
                                .are_hooks_stopping = has_just_ended ? group->hooks_stop_ns > 0
                                                                     : hooks_are_stopping(group)};
    bool has_addresses = false;
    for (struct runner_entry *runner = NULL; (runner = runners_next(group, runner)) != NULL;) {
        bool is_address = runner->order == RUNNER_ADDRESS;
        has_addresses |= is_address;
        facts.missing_addresses += is_address && (!runner->has_started || runner->is_adding);
        facts.active_services += !is_address && runner->is_engaged;
    }
    bool delays_start = order_delays_start(&facts, clock_boottime_ns());
    bool delays_removal = has_addresses && order_delays_removal(&facts);
    send_holds(group, delays_removal, delays_start);
    hooks_delay_start(group, delays_start);
    if ((delays_start || delays_removal) && !uv_is_closing((uv_handle_t *)&holds->timer)) {
        uv_timer_start(&holds->timer, on_timer, POLL_MS, 0);
    }
}

void holds_review(struct agent_group *group)
{
    review(group, false);
}

// Also releases whatever has waited for a runner that has disconnected.
static void on_timer(uv_timer_t *timer)
{
    struct agent *agent = ((struct holds *)timer->data)->agent;
    for (struct agent_group *group = agent_next_group(agent, NULL); group != NULL;
         group = agent_next_group(agent, group)) {
        review(group, false);
    }
}

// --- Module callbacks ----------------------------------------------------------------------------

// Runs before the hooks and the runners get the event.
static void on_event(void *self, struct agent_group *group, const struct actor_event *event,
                     const char *json)
{
    int64_t *since_ns = &((struct holds *)self)->since_ns[group->number];
    (void)json;
    if (event->type == ACTOR_EVENT_STEADY && *since_ns == 0) {
        *since_ns = event->mono_ns;
        review(group, false);
    } else if (event->type == ACTOR_EVENT_UNSTEADY) {
        *since_ns = 0;
        group->hooks_stop_ns = hooks_stop_time_ns(group->settings);
        review(group, true);
    }
}

static void on_part(void *self, struct agent_group *group)
{
    ((struct holds *)self)->since_ns[group->number] = 0;
    send_holds(group, false, false);
}

static enum status open_holds(struct agent *agent, void **self)
{
    struct holds *holds = calloc(1, sizeof *holds);
    if (holds == NULL) {
        return STATUS_ERROR;
    }
    holds->agent = agent;
    uv_timer_init(actor_link_loop(agent->link), &holds->timer);
    holds->timer.data = holds;
    *self = agent->holds = holds;
    return STATUS_OK;
}

static void stop(void *self)
{
    uv_close((uv_handle_t *)&((struct holds *)self)->timer, NULL);
}

const struct module holds_module = {
    .open = open_holds, .event = on_event, .part = on_part, .stop = stop, .free = free};
