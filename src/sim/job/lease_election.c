// SPDX-License-Identifier: MIT
#include "lease_election.h"

#include "sim/observe/trace.h"
#include "sim/world/xalloc.h"

#include <string.h>

struct lease_election {
    struct job_election base;
    struct world *world;
    struct world_config config; // as given by the caller
    struct trace *trace;
    struct lease_host {
        bool is_cut, is_link_down;
        bool has_lost_packets; // the connection must be reset when the node can use it again
        bool withholds_offers;
        bool owes_link_down;
    } hosts[JOB_HOSTS_MAX];
};

static struct lease_election *state_of(struct job_election *base)
{
    return (struct lease_election *)base;
}

struct world *lease_election_world(const struct job_election *election)
{
    return ((const struct lease_election *)election)->world;
}

static int host_named(const struct world *world, struct name name)
{
    int host = world_count(world) - 1;
    while (host >= 0 && !name_equal(name_of(job_host_name(host)), name)) {
        host--;
    }
    return host;
}

// --- From the world to the agents ----------------------------------------------------------------

static enum placer_input_type input_type_of(enum event_type type)
{
    return type == EVENT_STEADY        ? PLACER_STEADY
           : type == EVENT_UNSTEADY    ? PLACER_UNSTEADY
           : type == EVENT_STEADY_PING ? PLACER_OTHER_LEADER
           : type == EVENT_JOIN        ? PLACER_JOIN
           : type == EVENT_LEAVE       ? PLACER_LEAVE
                                       : PLACER_OTHER_EVENT;
}

static enum host_presence absence_of(const struct event *event)
{
    if (event->type != EVENT_LEAVE) {
        return event->type == EVENT_SEND_ONLY ? HOST_ONE_WAY : HOST_PRESENT;
    }
    if (event->member_reason == MEMBER_SEND_ONLY) {
        return HOST_ONE_WAY;
    }
    return event->member_reason == MEMBER_LEFT ? HOST_LEFT : HOST_SILENT;
}

static void post_event(struct lease_election *self, int host, const struct event *event)
{
    bool has_lease = event->type == EVENT_STEADY || event->type == EVENT_STOPPING;
    int64_t until_ns =
        has_lease && event->until_ns != 0 ? world_time_of(self->world, host, event->until_ns) : 0;
    fleet_post(self->base.fleet, host,
               (struct agent_event){
                   .type = event->type == EVENT_STOPPING ? AGENT_STOPPING : AGENT_GROUP_EVENT,
                   .input = {input_type_of(event->type), .epoch = (uint64_t)event->epoch,
                             .until_ns = until_ns},
                   .peer = host_named(self->world, event->who),
                   .absence = absence_of(event)});
}

// The library reports a lost link after the engine's reaction to it, and the world before.
static void report_link_down(struct lease_election *self, int host)
{
    if (self->hosts[host].owes_link_down) {
        self->hosts[host].owes_link_down = false;
        fleet_post(self->base.fleet, host, (struct agent_event){.type = AGENT_LINK_DOWN});
    }
}

static void watch(void *context, const struct world_event *news)
{
    struct lease_election *self = context;
    if (self->trace != NULL) {
        trace_observe(self->trace, news);
    }
    if (self->config.watch != NULL) {
        self->config.watch(self->config.watch_context, news);
    }
    if (news->type == WORLD_EFFECT && news->effect->type == EFFECT_EVENT) {
        post_event(self, news->node, &news->effect->event);
    } else if (news->type == WORLD_LINK_DOWN) {
        self->hosts[news->node].owes_link_down = true;
    } else if (news->type == WORLD_LINK_UP || news->type == WORLD_STARTED) {
        report_link_down(self, news->node);
        self->hosts[news->node].has_lost_packets = false;
        fleet_post(self->base.fleet, news->node,
                   (struct agent_event){.input.type = PLACER_LINK_UP, .peer = -1});
    }
}

static void receive_tell(void *context, int host, const struct message *message)
{
    struct lease_election *self = context;
    struct agent_event event = {.peer = host_named(self->world, message->node)};
    memcpy(&event.input, message->data, sizeof event.input);
    fleet_post(self->base.fleet, host, event);
}

static bool withholds(void *context, int host, const struct message *message)
{
    const struct lease_election *self = context;
    return self->hosts[host].withholds_offers && message->type == MESSAGE_RELEASE &&
           message->lease.offer;
}

// --- From the agents to the world ----------------------------------------------------------------

// The world drops the packets of a node that is cut off, whereas TCP would deliver them late or
// fail. A connection to a broker therefore fails when the cut ends, and returns only after that.
static void update_link(struct lease_election *self, int host)
{
    struct lease_host *state = &self->hosts[host];
    struct world *world = self->world;
    if (!world_is_running(world, host) || world_is_frozen(world, host)) {
        return;
    }
    bool is_blocked = state->is_cut && self->base.needs_connection;
    bool is_broken = state->has_lost_packets && !state->is_cut;
    if (world_is_up(world, host) && (state->is_link_down || is_broken)) {
        world_link(world, host, false);
        report_link_down(self, host);
    }
    if (!state->is_cut && world_is_cut(world, host)) {
        world_cut(world, host, false);
    }
    if (!world_is_up(world, host) && !state->is_link_down && !is_blocked) {
        world_link(world, host, true);
    }
}

static void start(struct lease_election *self, int host, bool is_enabled)
{
    self->hosts[host] = (struct lease_host){.is_cut = self->hosts[host].is_cut};
    if (world_is_cut(self->world, host) != self->hosts[host].is_cut) {
        world_cut(self->world, host, self->hosts[host].is_cut);
    }
    world_enable(self->world, host, is_enabled);
    world_start(self->world, host);
}

static void set_cut(struct lease_election *self, int host, bool is_cut)
{
    self->hosts[host].is_cut = is_cut;
    self->hosts[host].has_lost_packets |= self->base.needs_connection;
    if (is_cut && !world_is_cut(self->world, host)) {
        world_cut(self->world, host, true);
    }
    update_link(self, host);
}

// A host without power is a node that stays frozen and cut off, so that only its silence shows.
static void power_off(struct world *world, int host)
{
    if (!world_is_frozen(world, host)) {
        world_freeze(world, host);
    }
    if (!world_is_cut(world, host)) {
        world_cut(world, host, true);
    }
}

static void request(struct job_election *base, int host, enum election_request what)
{
    struct lease_election *self = state_of(base);
    struct world *world = self->world;
    switch (what) {
    case ELECTION_START:
    case ELECTION_START_DISABLED:
        start(self, host, what == ELECTION_START);
        return;
    case ELECTION_STOP:
        world_stop(world, host);
        return;
    case ELECTION_KILL:
        world_kill(world, host);
        return;
    case ELECTION_POWER_OFF:
        power_off(world, host);
        return;
    case ELECTION_FREEZE:
        world_freeze(world, host);
        return;
    case ELECTION_THAW:
        world_thaw(world, host);
        update_link(self, host);
        return;
    case ELECTION_CUT:
    case ELECTION_UNCUT:
        set_cut(self, host, what == ELECTION_CUT);
        return;
    case ELECTION_LINK_DOWN:
    case ELECTION_LINK_UP:
        self->hosts[host].is_link_down = what == ELECTION_LINK_DOWN;
        update_link(self, host);
        return;
    case ELECTION_ENABLE:
    case ELECTION_DISABLE:
        world_enable(world, host, what == ELECTION_ENABLE);
        return;
    case ELECTION_HEALTHY:
    case ELECTION_UNHEALTHY:
        world_input(world, host, (struct input){INPUT_HEALTH, .number = what == ELECTION_HEALTHY});
        return;
    case ELECTION_SERVING:
    case ELECTION_NOT_SERVING:
        world_input(world, host, (struct input){INPUT_SERVING, .number = what == ELECTION_SERVING});
        return;
    case ELECTION_RELEASE:
        world_retain(world, host, false);
        world_retain(world, host, true);
        return;
    case ELECTION_RETAIN:
        world_retain(world, host, true);
        return;
    case ELECTION_CANCEL_HAND_OVER:
        world_input(
            world, host,
            (struct input){.type = INPUT_HAND_OVER_STEADY, .name = name_of(job_host_name(host))});
        return;
    case ELECTION_SUSPEND_PREEMPT:
    case ELECTION_RESUME_PREEMPT:
        self->hosts[host].withholds_offers = what == ELECTION_SUSPEND_PREEMPT;
        return;
    }
}

static bool hand_over(struct job_election *base, int host, int successor)
{
    return world_hand_over_steady(state_of(base)->world, host, successor);
}

static void tell(struct job_election *base, int host, const struct placer_input *input)
{
    const struct message message = {.type = MESSAGE_TELL,
                                    .node = name_of(job_host_name(host)),
                                    .data = (const uint8_t *)input,
                                    .data_len = sizeof *input};
    world_tell(state_of(base)->world, host, &message);
}

static int64_t next_ns(const struct job_election *base)
{
    return world_next_ns(lease_election_world(base));
}

static void run(struct job_election *base, int64_t until_ns)
{
    world_run(state_of(base)->world, until_ns);
}

static void free_election(struct job_election *base)
{
    struct lease_election *self = state_of(base);
    trace_free(self->trace);
    world_free(self->world);
    xfree(self);
}

struct job_election *lease_election_new(const struct world_config *config,
                                        const struct preference *preferences, int hosts,
                                        FILE *trace)
{
    struct lease_election *self = xcalloc(1, sizeof *self);
    struct world_config own = *config;
    own.watch = watch;
    own.watch_context = self;
    own.receive_tell = receive_tell;
    own.withholds = withholds;
    own.hints.restarts_timeout = true;
    self->base = (struct job_election){.request = request,
                                       .hand_over = hand_over,
                                       .tell = tell,
                                       .next_ns = next_ns,
                                       .run = run,
                                       .free = free_election,
                                       .needs_connection = config->keepalive_ns > 0};
    self->config = *config;
    self->world = world_new(&own);
    self->trace = trace != NULL ? trace_new(self->world, trace) : NULL;
    for (int i = 0; i < hosts; i++) {
        world_add(self->world, job_host_name(i), 0);
        world_set_preference(self->world, i, preferences[i]);
    }
    return &self->base;
}
