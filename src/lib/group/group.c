// SPDX-License-Identifier: MIT
// The lifecycle of a group: the application's requests, opening and closing.
#include "group.h"
#include "confirmed_events.h"
#include "driver.h"
#include "group_shards.h"
#include "receive.h"
#include "sealed.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

// --- Application requests ------------------------------------------------------------------------

struct request_args *group_request_args(struct actor *actor)
{
    if (actor->args == NULL) {
        actor->args = calloc(1, sizeof *actor->args);
    }
    return actor->args;
}

// Returns the roles that the request ends.
static unsigned ended_by(const struct actor *actor, enum request_type request)
{
    const struct request_args *args = actor->args;
    bool is_unready = request == REQUEST_DISABLE || request == REQUEST_UNHEALTHY ||
                      (request == REQUEST_VALUE &&
                       value_is_null((struct value){args->value_cbor, args->value_len}));
    return request == REQUEST_LEAVE       ? (unsigned)~0
           : is_unready                   ? ACTOR_ROLE_TURN | ACTOR_ROLE_STEADY
           : request == REQUEST_HAND_OVER ? ACTOR_ROLE_TURN
                                          : 0;
}

void group_request(struct actor *actor, enum request_type request)
{
    uint8_t count = 0;
    for (uint8_t i = 0; i < actor->pending_count; i++) {
        if (actor->pending[i] != request) {
            actor->pending[count++] = actor->pending[i];
        }
    }
    actor->pending[count] = (uint8_t)request;
    actor->pending_count = count + 1;
    actor->given_up |= ended_by(actor, request);
    driver_publish_roles(actor);
    link_schedule_requests(actor->link, &actor->handle);
}

static enum request_type pop_request(struct actor *actor)
{
    enum request_type request = (enum request_type)actor->pending[0];
    memmove(actor->pending, actor->pending + 1, --actor->pending_count);
    return request;
}

// Runs a new group's first engine step, and tells the group the link's current state. actor_new()
// cannot do this directly, because it may be called from a callback during another group's step.
static void step_first(struct actor *actor)
{
    struct actor_link *link = actor->link;
    driver_step(actor, &(struct input){.type = INPUT_TIMER, .now_ns = clock_boottime_ns()});
    link_replay_presence(link, &actor->handle);
    if (link->state == LINK_UP) {
        receive_link_change(&actor->handle, true);
    }
    for (unsigned i = 0; link->bond != NULL && i < link->config.transport_count; i++) {
        if (link->slots[i].has_reported) {
            receive_transport_change(&actor->handle, &link->slots[i]);
        }
    }
}

static struct shard_setup shard_setup_of(const struct actor *actor)
{
    const struct group_shards *shards = actor->shards;
    return (struct shard_setup){shards->layout.id, shards->layout.count, shards->has_program,
                                actor->retains_shards};
}

static void release_shards(struct actor *actor)
{
    const struct shard_set released = actor->shards->released;
    actor->shards->released = (struct shard_set){0};
    FOR_EACH_SHARD (shard, &released) {
        driver_step(actor, &(struct input){.type = INPUT_SHARD_RELEASE,
                                           .now_ns = clock_boottime_ns(),
                                           .number = shard});
    }
}

static void update_retention(struct actor *actor, bool releases)
{
    struct input input = {.type = INPUT_RETAIN, .now_ns = clock_boottime_ns()};
    if (releases) {
        driver_step(actor, &input);
    }
    input.number = actor->retains_lease;
    driver_step(actor, &input);
}

static void step_now(struct actor *actor, struct input input)
{
    input.now_ns = clock_boottime_ns();
    driver_step(actor, &input);
}

// A new need of turns changes no health, but any step is followed by turn_use_review().
static void update_health(struct actor *actor, enum request_type request)
{
    if (request != REQUEST_TURN_NEED) {
        actor->turn_use.is_unhealthy = request == REQUEST_UNHEALTHY;
    }
    const struct input health = turn_use_health(&actor->turn_use, clock_boottime_ns());
    driver_step(actor, &health);
}

static void run_request(struct actor *actor, enum request_type request)
{
    const struct request_args *args = actor->args;
    switch (request) {
    case REQUEST_BEGIN:
        step_first(actor);
        break;
    case REQUEST_VALUE:
        step_now(actor,
                 (struct input){.type = INPUT_VALUE, .value = {args->value_cbor, args->value_len}});
        break;
    case REQUEST_ENABLE:
        step_now(actor, (struct input){.type = INPUT_ENABLE});
        break;
    case REQUEST_DISABLE:
        step_now(actor, (struct input){.type = INPUT_DISABLE});
        break;
    case REQUEST_HEALTHY:
    case REQUEST_UNHEALTHY:
    case REQUEST_TURN_NEED:
        update_health(actor, request);
        break;
    case REQUEST_PARAMS:
        actor->wanted = args->params;
        step_now(actor, (struct input){.type = INPUT_PARAMS, .params = &args->params});
        break;
    case REQUEST_HAND_OVER:
        step_now(actor,
                 (struct input){.type = INPUT_HAND_OVER_TURN, .name = name_of(args->hand_over_to)});
        break;
    case REQUEST_SHARDS:
        step_now(actor, (struct input){.type = INPUT_SHARDS, .shards = shard_setup_of(actor)});
        break;
    case REQUEST_SHARD_RELEASE:
        release_shards(actor);
        break;
    case REQUEST_AWAY:
        step_now(actor, (struct input){.type = INPUT_AWAY, .span_ns = args->away_ns});
        break;
    case REQUEST_DRAINED:
        step_now(actor, (struct input){.type = INPUT_DRAINED});
        break;
    case REQUEST_MOVE:
        step_now(actor,
                 (struct input){.type = INPUT_HAND_OVER_STEADY, .name = name_of(args->move_to)});
        break;
    case REQUEST_EPOCH:
        step_now(actor, (struct input){.type = INPUT_EPOCH, .number = args->epoch});
        break;
    case REQUEST_RETAIN:
    case REQUEST_RELEASE:
        update_retention(actor, request == REQUEST_RELEASE);
        break;
    case REQUEST_SERVING:
        step_now(actor, (struct input){.type = INPUT_SERVING, .number = actor->voting->is_serving});
        break;
    case REQUEST_SEEK_PYTHON:
        step_now(actor, (struct input){.type = INPUT_SEEK_PYTHON, .number = actor->seeks_python});
        break;
    case REQUEST_SOLO:
        step_now(actor, (struct input){.type = INPUT_SOLO});
        break;
    case REQUEST_LEAVE:
    case REQUEST_COUNT:
        break;
    }
}

static bool run_requests(struct link_group *handle)
{
    struct actor *actor = actor_of(handle);
    while (actor->pending_count > 0) {
        enum request_type request = pop_request(actor);
        if (request == REQUEST_LEAVE) {
            group_close(actor);
            return false;
        }
        run_request(actor, request);
    }
    free(actor->args);
    actor->args = NULL;
    actor->given_up = 0;
    driver_publish_roles(actor);
    return true;
}

static int64_t gap_ns(const struct link_group *handle)
{
    return engine_params(((const struct actor *)handle)->engine)->gap_ns;
}

static enum standing standing(const struct link_group *handle, const char *node)
{
    return engine_standing(((const struct actor *)handle)->engine, name_of(node));
}

static bool is_steady(const struct link_group *handle)
{
    return engine_steady_until_ns(((const struct actor *)handle)->engine) > clock_boottime_ns();
}

static bool may_hand_over(const struct link_group *handle)
{
    const struct actor *actor = (const struct actor *)handle;
    if (actor->station != NULL) {
        return actor->link->config.station->delays_shutdown(actor);
    }
    if (actor->shards == NULL || !actor->shards->has_program ||
        shards_are_released(actor->engine)) {
        return false;
    }
    uint32_t self = actor->link->hand_over_ns == 0; // until then, this node is a member too
    return shards_members(actor->engine, clock_boottime_ns()) > self;
}

static int64_t deadline_ns(const struct link_group *handle)
{
    const struct actor *actor = (const struct actor *)handle;
    const struct confirmed_events *confirmed = actor->confirmed;
    int64_t leader_ns = leader_watch_deadline_ns(actor);
    int64_t engine_ns = sealed_deadline_ns(handle);
    int64_t confirmed_ns = confirmed != NULL ? confirmed_events_deadline_ns(confirmed) : NEVER;
    int64_t peers_ns = peer_events_deadline_ns(&actor->peer_events);
    int64_t reports_ns = MIN(MIN(confirmed_ns, leader_ns), peers_ns);
    return MIN(engine_ns, reports_ns);
}

static void step(struct link_group *handle, const struct input *input)
{
    struct actor *actor = actor_of(handle);
    struct confirmed_events *confirmed = actor->confirmed;
    const int64_t peers_ns = peer_events_deadline_ns(&actor->peer_events);
    bool has_other_deadlines =
        confirmed != NULL || actor->leader_watch.on_change != NULL || peers_ns != NEVER;
    if (!has_other_deadlines || input->type != INPUT_TIMER) {
        sealed_on_input(handle, input);
        return;
    }
    if (sealed_deadline_ns(handle) <= input->now_ns) {
        sealed_on_input(handle, input);
    }
    if (peers_ns <= input->now_ns) {
        peer_events_run(actor, input->now_ns);
    }
    if (confirmed != NULL && confirmed_events_deadline_ns(confirmed) <= input->now_ns) {
        confirmed_events_run(confirmed);
    }
    if (leader_watch_deadline_ns(actor) <= input->now_ns) {
        leader_watch_run(actor);
    }
}

static const struct link_group_ops group_ops = {
    .deadline_ns = deadline_ns,
    .gap_ns = gap_ns,
    .standing = standing,
    .is_steady = is_steady,
    .is_current = sealed_is_current,
    .may_hand_over = may_hand_over,
    .step = step,
    .packet = receive_packet,
    .farewell = receive_farewell,
    .overrun = receive_overrun,
    .probe = receive_probe_request,
    .changed = receive_link_change,
    .transport_changed = receive_transport_change,
    .announce = receive_announce_request,
    .peer_changed = receive_peer_change,
    .run_requests = run_requests,
};

// --- Joining and leaving -------------------------------------------------------------------------

// Subscribes to the channel that carries the member lists. If that fails, the node still takes part
// in elections, but gets no index.
static void join_views(struct actor *actor)
{
    struct actor_link *link = actor->link;
    snprintf(actor->views, sizeof actor->views, "%s" VIEWS_SUFFIX, actor->group);
    int joined = link->ops->join(link->transport, actor->views);
    if (joined != 0) {
        link_log(link, ACTOR_LOG_WARNING,
                 "%s: cannot join channel %s: %s; this node gets no member list and no index",
                 actor->group, actor->views, strerror(-joined));
        actor->views[0] = '\0';
    }
}

static void leave_channels(struct actor *actor)
{
    struct actor_link *link = actor->link;
    link->ops->leave(link->transport, actor->group);
    if (actor->views[0] != '\0') {
        link->ops->leave(link->transport, actor->views);
    }
}

static void free_memory(struct actor *actor)
{
    free(actor->engine);
    free(actor->station);
    free(actor->shards);
    confirmed_events_free(actor->confirmed);
    voting_close(actor->voting);
    guard_free(actor->guard);
    recorder_free(actor->recorder);
    explain_free(&actor->explain);
    free(actor->args);
    free(actor->drops);
    peer_events_free(&actor->peer_events);
}

// Returns false if memory runs out. A station knows no members.
static bool open_confirmed(struct actor *actor, const struct actor_config *config)
{
    bool is_wanted = config->is_confirmed || config->leave_after_ns > 0;
    if (!is_wanted || actor->listener.on_event == NULL || actor->station != NULL) {
        return true;
    }
    actor->confirmed = confirmed_events_new(actor, config->leave_after_ns);
    return actor->confirmed != NULL;
}

int group_open(struct actor *actor, struct actor_link *link, struct actor_config *config)
{
    const struct station_ops *station = link->config.station;
    const char *problem = station != NULL ? station->check_group(link, config) : NULL;
    if (problem != NULL) {
        return config_error(&config->errors, NULL, "%s", problem);
    }
    memcpy(actor->group, config->group, sizeof actor->group);
    actor->link = link;
    actor->wanted = config->params;
    actor->explain.takeover = config->takeover;
    actor->handle = (struct link_group){.ops = &group_ops, .group = actor->group};
    int error = voting_open(&actor->voting, link, &actor->handle, config);
    if (error != ACTOR_OK) {
        return error;
    }
    int joined = link->ops->join(link->transport, actor->group);
    if (joined != 0) {
        voting_close(actor->voting);
        return config_error(&config->errors, NULL, "the transport cannot join group %s: %s",
                            actor->group, strerror(-joined));
    }
    if (station == NULL) {
        join_views(actor);
    }
    turn_use_init(actor);
    actor->engine = driver_new_engine(actor, config);
    actor->recorder = config->recorded ? recorder_new() : NULL;
    if (actor->engine == NULL || (config->recorded && actor->recorder == NULL) ||
        (station != NULL && !station->open(actor, config)) || !sealed_open(actor) ||
        !open_confirmed(actor, config) || !link_add_group(link, &actor->handle)) {
        leave_channels(actor);
        free_memory(actor);
        return ACTOR_ENOMEM;
    }
    actor->engine_acked_ns = actor->acknowledged_ns = link->acked_ns;
    actor->pending[actor->pending_count++] = REQUEST_BEGIN;
    return ACTOR_OK;
}

static void copy_name(char to[NAME_MAX_BYTES + 1], const char *name)
{
    snprintf(to, NAME_MAX_BYTES + 1, "%s", name != NULL ? name : "");
}

void group_emit(struct actor *actor, struct actor_event *event)
{
    const char *self = actor->link->config.name;
    actor->term = event->term > actor->term ? event->term : actor->term;
    if (event->type == ACTOR_EVENT_STEADY || event->type == ACTOR_EVENT_UNSTEADY ||
        event->type == ACTOR_EVENT_STEADY_PING) {
        event->epoch = event->term;
    }
    if (event->type == ACTOR_EVENT_TAG || event->type == ACTOR_EVENT_PING) {
        copy_name(actor->leader, event->type == ACTOR_EVENT_TAG ? self : event->leader);
    } else if (event->type == ACTOR_EVENT_STEADY || event->type == ACTOR_EVENT_STEADY_PING) {
        copy_name(actor->steady_leader, event->type == ACTOR_EVENT_STEADY ? self : event->leader);
    } else if (event->type == ACTOR_EVENT_UNTAG || event->type == ACTOR_EVENT_UNSTEADY) {
        copy_name(event->type == ACTOR_EVENT_UNTAG ? actor->leader : actor->steady_leader, NULL);
    }
    bool was_busy = link_begin_callback(actor->link);
    events_emit_other(&actor->listener, event);
    link_end_callback(actor->link, was_busy);
    link_run_deferred(actor->link);
}

void group_close(struct actor *actor)
{
    struct actor_link *link = actor->link;
    driver_step(actor, &(struct input){.type = INPUT_STOP, .now_ns = clock_boottime_ns()});
    if (link_is_open(link)) {
        leave_channels(actor);
    }
    link_remove_group(link, &actor->handle);
    free_memory(actor);
    free(actor);
}
