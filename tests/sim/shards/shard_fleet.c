// SPDX-License-Identifier: MIT
#include "shard_fleet.h"

#include "lib/recorder/trace_text.h"
#include "sim/world/sim_packet.h"
#include "sim/world/xalloc.h"

// The world's callbacks run inside a step, so whatever they cause is queued.
struct action {
    enum { ACTION_INPUT, ACTION_SEND, ACTION_STOP, ACTION_EXIT } kind;
    struct input input;        // ACTION_STOP: the release
    struct sim_packet *packet; // ACTION_SEND
    int64_t epoch;             // ACTION_STOP
};

static int64_t now_ns(const struct shard_fleet *fleet)
{
    return world_now_ns(fleet->world);
}

static int64_t draw_ns(struct shard_fleet *fleet, int64_t least_ns, int64_t most_ns)
{
    if (fleet->config.has_extremes && prng_bernoulli(&fleet->prng, 0.8)) {
        return prng_bernoulli(&fleet->prng, 0.5) ? least_ns : most_ns;
    }
    return prng_between(&fleet->prng, least_ns, most_ns);
}

static int64_t draw_latency_ns(struct shard_fleet *fleet, int from)
{
    const struct latency *latency = &fleet->config.world.latency;
    return fleet->hosts[from].latency_ns >= 0 ? fleet->hosts[from].latency_ns
                                              : draw_ns(fleet, latency->min_ns, latency->max_ns);
}

static void schedule(struct shard_fleet *fleet, int host, int64_t at_ns, struct action action)
{
    struct action *copy = xcalloc(1, sizeof *copy);
    *copy = action;
    event_heap_push(&fleet->actions,
                    (struct heap_entry){.at_ns = at_ns,
                                        .packet = copy,
                                        .node = (uint32_t)host,
                                        .incarnation = fleet->hosts[host].process,
                                        .connection = fleet->hosts[host].connection});
}

// --- The network ---------------------------------------------------------------------------------

static int64_t choose_latency(void *context, int from, int to)
{
    struct shard_fleet *fleet = context;
    const struct shard_host *host = &fleet->hosts[to];
    int64_t latency_ns = draw_latency_ns(fleet, from),
            stall_ns = host->stall_end_ns - now_ns(fleet);
    if (now_ns(fleet) < host->loss_end_ns) {
        schedule(fleet, to, now_ns(fleet) + latency_ns,
                 (struct action){ACTION_INPUT, .input = {.type = INPUT_OVERRUN}});
        return -1;
    }
    if (prng_bernoulli(&fleet->prng, fleet->config.world.loss)) {
        return -1;
    }
    return stall_ns > latency_ns ? stall_ns : latency_ns;
}

// `message` is NULL for a request of an acknowledgement.
static void acknowledge(struct shard_fleet *fleet, int host, const struct message *message)
{
    const struct world_config *config = &fleet->config.world;
    int64_t end_ns = fleet->hosts[host].stall_end_ns;
    int64_t at_ns = end_ns > now_ns(fleet) ? end_ns + 1 : now_ns(fleet);
    bool has_acks = config->links > 0 ? config->acknowledging_links + 1 == 1U << config->links
                                      : config->keepalive_ns > 0;
    struct action action = {ACTION_INPUT, .input.sent_ns = world_local_ns(fleet->world, host)};
    if (!has_acks && message != NULL && message->type == MESSAGE_SHARDS) {
        action.input.type = INPUT_SHARDS_SENT;
        schedule(fleet, host, now_ns(fleet), action);
    } else if (has_acks && config->links == 0 && !world_is_cut(fleet->world, host)) {
        action.input.type = INPUT_ACK;
        schedule(fleet, host, at_ns + draw_latency_ns(fleet, host), action);
    }
}

static bool withholds(void *context, int host, const struct message *message)
{
    struct shard_fleet *fleet = context;
    int64_t end_ns = fleet->hosts[host].stall_end_ns;
    fleet->messages += message->type == MESSAGE_SHARDS;
    if (now_ns(fleet) < end_ns) {
        schedule(fleet, host, end_ns,
                 (struct action){ACTION_SEND, .packet = sim_packet_new(message)});
    }
    acknowledge(fleet, host, message);
    return now_ns(fleet) < end_ns;
}

// --- The application -----------------------------------------------------------------------------

// A process exits after its last step. With `has_extremes`, its shutdown may run out of time
// before.
static void schedule_exit(struct shard_fleet *fleet, int host)
{
    int64_t wait_ns = fleet->config.step_ns + fleet->config.step_ns / 50; // allows for its clock
    if (wait_ns > 0 && fleet->config.has_extremes) {
        wait_ns = draw_ns(fleet, 0, wait_ns);
    }
    schedule(fleet, host, now_ns(fleet) + wait_ns, (struct action){.kind = ACTION_EXIT});
}

static int64_t last_step_ns(const struct shard_fleet *fleet, int host, enum shard_reason reason)
{
    // Rule N5 promises nothing here if a want is delayed. The steps end with the process.
    if (reason == SHARD_STOP && fleet->config.step_ns <= fleet->config.world.params.gap_ns) {
        return 0;
    }
    int64_t end_ns = world_local_ns(fleet->world, host) + fleet->config.step_ns;
    return fleet->config.step_ns > 0 ? world_time_of(fleet->world, host, end_ns) - now_ns(fleet)
                                     : 0;
}

static void on_report(struct shard_fleet *fleet, int index, const struct shard_report *report)
{
    const struct shard_host *host = &fleet->hosts[index];
    const struct engine *engine = world_engine(fleet->world, index);
    int64_t until_ns =
        report->until_ns > 0 ? world_time_of(fleet->world, index, report->until_ns) : 0;
    FOR_EACH_SHARD (shard, &report->stopped) {
        struct action stop = {ACTION_STOP, .input = {.type = INPUT_SHARD_RELEASE, .number = shard},
                              .epoch = shards_epoch(engine, shard)};
        if (fleet->config.stop_max_ns == 0) {
            shard_referee_stop(&fleet->referee, now_ns(fleet), index, shard, stop.epoch,
                               last_step_ns(fleet, index, report->reasons[shard]));
        } else {
            schedule(fleet, index, now_ns(fleet) + draw_ns(fleet, 0, fleet->config.stop_max_ns),
                     stop);
        }
    }
    if (until_ns > 0) {
        shard_referee_renew(&fleet->referee, now_ns(fleet), index, host->process, until_ns);
    } else if (host->is_leaving) {
        schedule_exit(fleet, index);
    }
    FOR_EACH_SHARD (shard, &report->started) {
        shard_referee_start(&fleet->referee, now_ns(fleet),
                            (struct shard_work){index, host->process, host->layout, shard,
                                                shards_epoch(engine, shard), until_ns, false});
    }
}

static void trace(const struct shard_fleet *fleet, const struct world_event *event)
{
    static const char *const faults[] = {
        [WORLD_STARTED] = "starts",         [WORLD_KILLED] = "exits",
        [WORLD_FROZEN] = "freezes",         [WORLD_THAWED] = "thaws",
        [WORLD_CUT] = "is cut off",         [WORLD_LINK_UP] = "connects",
        [WORLD_LINK_DOWN] = "disconnects",  [WORLD_MOVED] = "changes its partition",
        [WORLD_ENABLED] = "is enabled",     [WORLD_DISABLED] = "is disabled",
        [WORLD_PARAMS] = "sets parameters", [WORLD_NOTIFIED_GONE] = NULL};
    char text[TRACE_TEXT_MAX] = "";
    if (event->type == WORLD_EFFECT) {
        trace_text_effect(text, event->effect);
    }
    bool is_shown = strstr(text, "shards") != NULL || strncmp(text, "  N", 3) == 0;
    const char *line = is_shown ? text : faults[event->type];
    if (line != NULL) {
        fprintf(fleet->config.trace, "%.4f %d %s\n", (double)event->now_ns / 1e9, event->node,
                line);
    }
}

static void watch(void *context, const struct world_event *event)
{
    struct shard_fleet *fleet = context;
    const struct effect *effect = event->effect;
    if (fleet->config.trace != NULL) {
        trace(fleet, event);
    }
    if (event->type == WORLD_LINK_DOWN || event->type == WORLD_KILLED) {
        fleet->hosts[event->node].connection++;
        fleet->hosts[event->node].stall_end_ns = 0;
    } else if (event->type == WORLD_EFFECT && effect->type == EFFECT_REQUEST_ACK) {
        acknowledge(fleet, event->node, NULL);
    } else if (event->type == WORLD_EFFECT && effect->type == EFFECT_EVENT &&
               effect->event.type == EVENT_SHARDS) {
        on_report(fleet, event->node, effect->event.shards);
    }
}

static void free_action(struct action *action)
{
    sim_packet_unref(action->packet);
    xfree(action);
}

static void perform(struct shard_fleet *fleet, struct heap_entry entry)
{
    struct world *world = fleet->world;
    int host = (int)entry.node;
    struct action *action = entry.packet;
    bool is_alive =
        world_is_running(world, host) && entry.incarnation == fleet->hosts[host].process;
    bool is_connected = is_alive && entry.connection == fleet->hosts[host].connection;
    if (is_alive && world_is_frozen(world, host) && action->kind != ACTION_SEND) {
        entry.at_ns += fleet->config.world.params.gap_ns / 8;
        event_heap_push(&fleet->actions, entry);
        return;
    }
    if (action->kind == ACTION_STOP && is_alive) {
        uint32_t shard = (uint32_t)action->input.number;
        shard_referee_stop(&fleet->referee, now_ns(fleet), host, shard, action->epoch, 0);
        if (shards_epoch(world_engine(world, host), shard) == action->epoch) {
            world_input(world, host, action->input);
        }
    } else if (action->kind == ACTION_EXIT && is_alive) {
        world_stop(world, host);
    } else if (action->kind == ACTION_SEND && is_connected) {
        world_tell(world, host, sim_packet_input(action->packet).message);
    } else if (action->kind == ACTION_INPUT && is_connected) {
        world_input(world, host, action->input);
    }
    free_action(action);
}

// --- Interface -----------------------------------------------------------------------------------

struct shard_fleet *shard_fleet_new(const struct shard_fleet_config *config)
{
    struct shard_fleet *fleet = xcalloc(1, sizeof *fleet);
    struct world_config world = config->world;
    fleet->config = *config;
    fleet->prng.state = world.seed ^ 0x5a5a;
    fleet->referee.trace = config->trace;
    fleet->referee.faulty_host = -1;
    world.manual_acks = world.links == 0;
    world.choose_latency = choose_latency;
    world.watch = watch;
    world.withholds = withholds;
    world.choose_context = world.watch_context = fleet;
    fleet->world = world_new(&world);
    for (int i = 0; i < config->hosts; i++) {
        char name[16];
        snprintf(name, sizeof name, "h%02d", i);
        world_add(fleet->world, name, 0);
        fleet->hosts[i].latency_ns = -1;
    }
    return fleet;
}

void shard_fleet_free(struct shard_fleet *fleet)
{
    while (fleet->actions.count > 0) {
        free_action(event_heap_pop(&fleet->actions).packet);
    }
    for (int i = 0; i < fleet->config.hosts; i++) {
        xfree(fleet->hosts[i].memory);
    }
    event_heap_free(&fleet->actions);
    world_free(fleet->world);
    xfree(fleet->referee.works);
    xfree(fleet);
}

void shard_fleet_run(struct shard_fleet *fleet, int64_t span_ns)
{
    int64_t end_ns = now_ns(fleet) + span_ns;
    for (;;) {
        int64_t action_ns = fleet->actions.count > 0 ? fleet->actions.entries[0].at_ns : NEVER;
        int64_t world_ns = world_next_ns(fleet->world);
        if (action_ns > end_ns && world_ns > end_ns) {
            break;
        }
        world_run(fleet->world, action_ns < world_ns ? action_ns : world_ns);
        if (action_ns < world_ns) {
            perform(fleet, event_heap_pop(&fleet->actions));
        }
    }
    world_run(fleet->world, end_ns);
}

void shard_fleet_start(struct shard_fleet *fleet, int index, int64_t layout)
{
    struct shard_host *host = &fleet->hosts[index];
    struct world *world = fleet->world;
    xfree(host->memory);
    host->memory = xcalloc(1, shards_bytes());
    host->layout = layout != 0 ? layout : fleet->config.count;
    host->process++;
    host->is_healthy = host->is_enabled = true;
    host->is_leaving = false;
    world_enable(world, index, true);
    world_start(world, index);
    shards_attach(world_engine(world, index), host->memory);
    world_input(world, index,
                (struct input){.type = INPUT_CLOCK,
                               .number = draw_ns(fleet, 0, fleet->config.clocks_off_ns) / 1000});
    world_input(world, index,
                (struct input){.type = INPUT_SHARDS,
                               .shards = {host->layout, fleet->config.count, true,
                                          fleet->config.stop_max_ns > 0}});
    if (fleet->config.step_ns > 0) {
        world_input(world, index,
                    (struct input){.type = INPUT_SHARD_STEP, .span_ns = fleet->config.step_ns});
    }
}

void shard_fleet_enable(struct shard_fleet *fleet, int host, bool is_enabled)
{
    fleet->hosts[host].is_enabled = is_enabled;
    world_enable(fleet->world, host, is_enabled);
}

void shard_fleet_leave(struct shard_fleet *fleet, int host)
{
    fleet->hosts[host].is_leaving = true;
    shard_fleet_enable(fleet, host, false);
    if (shards_until_ns(world_engine(fleet->world, host)) == 0) {
        world_stop(fleet->world, host);
    }
}

void shard_fleet_set_health(struct shard_fleet *fleet, int host, bool is_healthy)
{
    fleet->hosts[host].is_healthy = is_healthy;
    world_input(fleet->world, host, (struct input){.type = INPUT_HEALTH, .number = is_healthy});
}

void shard_fleet_check_balance(struct shard_fleet *fleet)
{
    uint64_t members = 0;
    for (int i = 0; i < fleet->config.hosts; i++) {
        const struct shard_host *host = &fleet->hosts[i];
        members |= (uint64_t)(world_is_up(fleet->world, i) && host->is_enabled && host->is_healthy)
                   << i;
    }
    shard_referee_check_balance(&fleet->referee, now_ns(fleet), fleet->config.count, members);
}
