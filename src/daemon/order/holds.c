// SPDX-License-Identifier: MIT
#include "holds.h"

#include "address_order.h"
#include "daemon/agent/agent.h"
#include "daemon/hooks/hooks.h"
#include "os/clock.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <uv.h>

enum { POLL_MS = 10 }; // while anything waits

struct member {
    struct member *next;
    char id[RUNNER_ID_MAX + 1], name[RUNNER_NAME_MAX + 1], group[65];
    struct runner_options options;
    enum runner_order order;
    bool has_started; // it has confirmed its start, and not yet its stop
    bool is_active;   // it has seen the role, and not yet confirmed its stop
    bool is_held;     // the last `hold` event that it was sent
};

struct holds {
    struct agent *agent;
    struct member *members;
    int64_t since_ns[GROUPS_MAX]; // when the role began; 0: this node does not lead
    uv_timer_t timer;
};

static struct member *next_member(const struct agent_group *group, const struct member *member)
{
    struct member *next = member != NULL ? member->next : group->agent->holds->members;
    while (next != NULL && strcmp(next->group, group->settings->name) != 0) {
        next = next->next;
    }
    return next;
}

#define FOR_MEMBERS(member, group)                              \
    for ((member) = next_member(group, NULL); (member) != NULL; \
         (member) = next_member(group, member))

static void send_hold(struct member *member, bool is_held)
{
    if (member->order == RUNNER_UNORDERED || member->is_held == is_held) {
        return;
    }
    json_t *event =
        json_pack("{s:s, s:s, s:b}", "event", "hold", "group", member->group, "hold", is_held);
    char *text = json_dumps(event, 0);
    if (text != NULL) {
        member->options.send(member->options.connection, text);
        member->is_held = is_held;
    }
    free(text);
    json_decref(event);
}

static void on_timer(uv_timer_t *timer);

// `has_just_ended` is set during the `unsteady` event, when it is not yet known whether the lease
// is kept, and the hooks have not yet been queued.
static void review(struct agent_group *group, bool has_just_ended)
{
    struct holds *holds = group->agent->holds;
    struct member *member;
    struct order_facts facts = {.is_leader = group->is_steady,
                                .since_ns = holds->since_ns[group->number],
                                .is_retained = has_just_ended || group->is_stopping,
                                .are_hooks_stopping = has_just_ended
                                                          ? hooks_stop_time_ns(group->settings) > 0
                                                          : hooks_are_stopping(group)};
    bool has_addresses = false;
    FOR_MEMBERS(member, group)
    {
        bool is_address = member->order == RUNNER_ADDRESS;
        has_addresses |= is_address;
        facts.missing_addresses += is_address && !member->has_started;
        facts.active_services += !is_address && member->is_active;
    }
    bool delays_start = order_delays_start(&facts, clock_boottime_ns());
    bool delays_removal = has_addresses && order_delays_removal(&facts);
    FOR_MEMBERS(member, group)
    {
        send_hold(member, member->order == RUNNER_ADDRESS ? delays_removal : delays_start);
    }
    hooks_delay_start(group, delays_start);
    if ((delays_start || delays_removal) && !uv_is_closing((uv_handle_t *)&holds->timer)) {
        uv_timer_start(&holds->timer, on_timer, POLL_MS, 0);
    }
}

static void review_all(struct agent *agent)
{
    for (struct agent_group *group = agent_next_group(agent, NULL); group != NULL;
         group = agent_next_group(agent, group)) {
        review(group, false);
    }
}

static void on_timer(uv_timer_t *timer)
{
    review_all(((struct holds *)timer->data)->agent);
}

// --- Runners -------------------------------------------------------------------------------------

static void remove_members(struct holds *holds, const void *connection, const char *id)
{
    for (struct member **at = &holds->members; *at != NULL;) {
        struct member *member = *at;
        if (member->options.connection == connection ||
            (id != NULL && strcmp(member->id, id) == 0)) {
            *at = member->next;
            free(member);
        } else {
            at = &member->next;
        }
    }
}

// Without memory, the runner merely stays unordered.
void holds_add(struct agent_group *group, const struct runner_options *options,
               enum runner_order order)
{
    struct holds *holds = group->agent->holds;
    struct member *member = calloc(1, sizeof *member);
    if (member == NULL) {
        return;
    }
    remove_members(holds, NULL, options->id);
    *member = (struct member){
        .next = holds->members, .options = *options, .order = order, .is_active = group->is_steady};
    snprintf(member->id, sizeof member->id, "%s", options->id);
    snprintf(member->group, sizeof member->group, "%s", group->settings->name);
    snprintf(member->name, sizeof member->name, "%s", options->name);
    member->options.id = member->id;
    member->options.name = member->name;
    holds->members = member;
    review(group, false);
}

void holds_report(struct agent_group *group, const char *id, enum runner_report report)
{
    struct member *member;
    FOR_MEMBERS(member, group)
    {
        if (strcmp(member->id, id) == 0) {
            member->has_started = report == RUNNER_STARTED;
            member->is_active = report == RUNNER_STARTED || group->is_steady;
        }
    }
    if (report != RUNNER_STARTED && report != RUNNER_STOPPED) {
        remove_members(group->agent->holds, NULL, id);
    }
    review(group, false);
}

// Whatever waits for the runner is released by the timer.
void holds_disconnect(struct agent *agent, const void *connection)
{
    remove_members(agent->holds, connection, NULL);
}

// --- Module callbacks ----------------------------------------------------------------------------

// The agent keeps the lease for each runner's grace period. That of an address must outlast the
// others, so it is registered again with a longer one.
static void extend_graces(struct agent_group *group)
{
    int64_t gap_ns = group->state.gap_ns, longest_ns = hooks_stop_time_ns(group->settings);
    struct member *member;
    FOR_MEMBERS(member, group)
    {
        if (member->order != RUNNER_ADDRESS && member->is_active) {
            longest_ns = MAX(longest_ns, MAX(member->options.grace_ns, gap_ns) + gap_ns);
        }
    }
    FOR_MEMBERS(member, group)
    {
        struct runner_options options = member->options;
        if (member->order == RUNNER_ADDRESS && member->has_started) {
            options.grace_ns =
                longest_ns > MAX(options.grace_ns, 0) ? longest_ns + gap_ns : options.grace_ns;
            runners_add(group, &options);
        }
    }
}

// Runs before the hooks and the runners get the event.
static void on_event(void *self, struct agent_group *group, const struct actor_event *event,
                     const char *json)
{
    int64_t *since_ns = &((struct holds *)self)->since_ns[group->number];
    (void)json;
    if (event->type == ACTOR_EVENT_STEADY && *since_ns == 0) {
        struct member *member;
        *since_ns = event->mono_ns;
        FOR_MEMBERS(member, group)
        {
            member->is_active = true;
        }
        review(group, false);
    } else if (event->type == ACTOR_EVENT_UNSTEADY) {
        *since_ns = 0;
        extend_graces(group);
        review(group, true);
    }
}

static void on_part(void *self, struct agent_group *group)
{
    struct member *member;
    ((struct holds *)self)->since_ns[group->number] = 0;
    FOR_MEMBERS(member, group)
    {
        send_hold(member, false);
    }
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

static void free_holds(void *self)
{
    struct holds *holds = self;
    while (holds->members != NULL) {
        remove_members(holds, holds->members->options.connection, NULL);
    }
    free(holds);
}

const struct module holds_module = {
    .open = open_holds, .event = on_event, .part = on_part, .stop = stop, .free = free_holds};
