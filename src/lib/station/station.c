// SPDX-License-Identifier: MIT
// Drives the rules of a station: turns its group's inputs into theirs, and carries out their
// actions.
#include "asyncactor/station.h"

#include "lib/group/driver.h"
#include "station_stand_in.h"
#include "station_uplink.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct station {
    struct station_rules rules;
    bool is_locked;   // it keeps its own parameters
    int64_t alive_ns; // the last call of actor_alive(), or the start
    bool has_lost_sleep;
    struct ratelimit timing_log;
    struct stand_in *stand_in; // NULL: none
    // What the stand-in's events have shown while its link ran.
    bool has_connected, has_failed, is_relieved;
    const char *end_reason; // while the stand-in stops
};

static void apply(struct actor *actor, struct station_input input);

static void set_holder(struct actor *actor, struct name name)
{
    snprintf(actor->leader, sizeof actor->leader, "%.*s", (int)name.len,
             name.len > 0 ? name.text : "");
}

static void emit(struct actor *actor, struct actor_event event)
{
    bool was_busy = link_begin_callback(actor->link);
    events_emit_other(&actor->listener, &event);
    link_end_callback(actor->link, was_busy);
}

// --- The stand-in --------------------------------------------------------------------------------

// The application gets the events of the turn, and learns nothing about members.
static void on_stand_in_event(void *context, struct actor *member, const struct actor_event *event)
{
    struct actor *actor = context;
    struct station *station = actor->station;
    enum actor_event_type type = event->type;
    station->has_connected |= type == ACTOR_EVENT_LINK_UP;
    station->has_failed |= type == ACTOR_EVENT_LINK_DOWN || type == ACTOR_EVENT_NAME_TAKEN;
    station->is_relieved |= type == ACTOR_EVENT_PING;
    if (type < ACTOR_EVENT_TAG || type > ACTOR_EVENT_PING) {
        return;
    }
    struct actor_event copy = *event;
    if (type == ACTOR_EVENT_UNTAG && station->end_reason != NULL) {
        copy.reason = station->end_reason;
    }
    set_holder(actor, name_of(member->leader));
    driver_publish_roles(actor);
    emit(actor, copy);
}

static void on_stand_in_ran(void *context)
{
    struct actor *actor = context;
    struct station *station = actor->station;
    if (station->has_failed) {
        apply(actor, (struct station_input){.type = STATION_STAND_IN_FAILED});
    } else if (station->is_relieved) {
        apply(actor, (struct station_input){.type = STATION_STAND_IN_RELIEVED});
    } else if (station->has_connected) {
        apply(actor, (struct station_input){.type = STATION_STAND_IN_UP});
    }
    station->has_connected = station->has_failed = station->is_relieved = false;
    link_schedule_requests(actor->link, &actor->handle);
}

static void step_in(struct actor *actor)
{
    link_log(actor->link, ACTOR_LOG_NOTICE, "%s: no node takes turns, so this station steps in",
             actor->group);
    actor->station->stand_in = stand_in_start(actor, on_stand_in_event, on_stand_in_ran);
    if (actor->station->stand_in == NULL) {
        apply(actor, (struct station_input){.type = STATION_STAND_IN_FAILED});
    }
}

static void step_back(struct actor *actor, const char *reason)
{
    struct station *station = actor->station;
    struct stand_in *stand_in = station->stand_in;
    station->stand_in = NULL;
    station->end_reason = reason;
    driver_publish_roles(actor);
    stand_in_stop(stand_in);
    station->end_reason = NULL;
    link_log(actor->link, ACTOR_LOG_NOTICE, "%s: this station steps back (%s)", actor->group,
             reason);
}

// --- Actions -------------------------------------------------------------------------------------

static void report_loss(struct actor *actor)
{
    link_log(actor->link, ACTOR_LOG_WARNING,
             "%s: no beacons arrive; check that an agent runs, and that the group's cycle is %g s",
             actor->group, (double)actor->station->rules.cycle_ns / NS_PER_S);
    set_holder(actor, NAME_NONE);
    emit(actor, (struct actor_event){.type = ACTOR_EVENT_BEACONS_LOST});
}

// The link counts as busy, so that a change of its state waits until all actions are done.
static void apply(struct actor *actor, struct station_input input)
{
    struct actor_link *link = actor->link;
    struct station *station = actor->station;
    input.now_ns = clock_boottime_ns();
    input.alive_ns = station->alive_ns;
    input.random = link_random(link);
    const struct station_actions actions = station_rules_step(&station->rules, &input);
    bool was_busy = link_begin_callback(link);
    if (actions.report != REPORT_NONE) {
        uplink_report(link->transport, actions.report, actions.for_s);
    }
    if (actions.hang_began) {
        link_log(link, ACTOR_LOG_WARNING,
                 "%s: the program has not called actor_alive() for %g s, so this station is "
                 "unhealthy until the next call",
                 actor->group, (double)station->rules.alive_within_ns / NS_PER_S);
    }
    if (actions.step_back != NULL && station->stand_in != NULL) {
        step_back(actor, actions.step_back);
    }
    if (actions.beacons_lost) {
        report_loss(actor);
    }
    if (actions.beacons_back) {
        link_log(link, ACTOR_LOG_NOTICE, "%s: beacons arrive again", actor->group);
        emit(actor, (struct actor_event){.type = ACTOR_EVENT_BEACONS_BACK});
    }
    if (actions.request_ack) {
        link->ops->prove(link->transport);
    }
    if (actions.request_ack || actions.report == REPORT_ASLEEP) {
        actor->last_send_ns = input.now_ns;
        link_await_ack(link, &actor->handle, input.now_ns);
    }
    if (actions.reconnect) {
        uplink_reconnect(link->transport, "no beacons arrive, and the broker does not respond");
    }
    if (actions.step_in) {
        step_in(actor);
    }
    link_end_callback(link, was_busy);
}

// --- Inputs --------------------------------------------------------------------------------------

static void update_timing(struct actor *actor)
{
    const struct params *params = engine_params(actor->engine);
    apply(actor, (struct station_input){.type = STATION_TIMING,
                                        .cycle_ns = params->cycle_ns,
                                        .gap_ns = params->gap_ns});
}

static void update_willingness(struct actor *actor)
{
    bool is_willing =
        engine_is_enabled(actor->engine) && !value_is_null(engine_value(actor->engine));
    apply(actor, (struct station_input){.type = STATION_WILLING, .is_set = is_willing});
    if (actor->station->stand_in != NULL) {
        stand_in_update_value(actor->station->stand_in);
    }
}

// With too short a cycle, a station would step in between any two beacons.
static void compare_timing(struct actor *actor, const struct message *vers)
{
    struct station *station = actor->station;
    const struct station_rules *rules = &station->rules;
    const struct params params = vers->params;
    // Probes (rules J1, M4), stand-ins and leaving nodes propose no parameters.
    if (vers->asks || vers->left) {
        return;
    }
    if (params.cycle_ns == rules->cycle_ns && params.gap_ns == rules->gap_ns) {
        return;
    }
    // Ignore a newcomer's parameters while another node holds the turn, because they will lose.
    if (vers->use == USE_NONE && actor->leader[0] != '\0' && station->stand_in == NULL) {
        return;
    }
    // Another gap alone is harmless, and actor_join() cannot set one.
    if (params.cycle_ns != rules->cycle_ns &&
        ratelimit_allow(&station->timing_log, clock_boottime_ns())) {
        link_log(actor->link, ACTOR_LOG_WARNING,
                 "%s: this station has cycle %g s and gap %g s, but %.*s uses %g s and %g s; "
                 "configure the group's values on every station",
                 actor->group, (double)rules->cycle_ns / NS_PER_S, (double)rules->gap_ns / NS_PER_S,
                 (int)vers->node.len, vers->node.text, (double)params.cycle_ns / NS_PER_S,
                 (double)params.gap_ns / NS_PER_S);
    }
    if (!station->is_locked) {
        actor->wanted = params;
        driver_step(actor, &(struct input){.type = INPUT_PARAMS,
                                           .now_ns = clock_boottime_ns(),
                                           .params = &params});
    }
}

static void on_beacon(struct actor *actor, const struct message *beacon)
{
    apply(actor, (struct station_input){.type = STATION_BEACON});
    // The stand-in reports the turns while it exists, and its last beacon may arrive after its end.
    if (actor->station->stand_in != NULL ||
        name_equal(beacon->node, name_of(actor->link->config.name))) {
        return;
    }
    // A node without a value sends beacons, but does not hold the turn.
    if (value_is_null(beacon->value)) {
        set_holder(actor, NAME_NONE);
        return;
    }
    set_holder(actor, beacon->node);
    bool was_busy = link_begin_callback(actor->link);
    events_emit(&actor->listener,
                &(struct event){.type = EVENT_PING, .who = beacon->node, .value = beacon->value}, 1,
                false);
    link_end_callback(actor->link, was_busy);
}

static void on_message(struct actor *actor, const struct message *message)
{
    if (message->type == MESSAGE_PING) {
        on_beacon(actor, message);
        return;
    }
    apply(actor, (struct station_input){.type = STATION_PACKET});
    if (message->type == MESSAGE_VERS) {
        compare_timing(actor, message);
    }
}

static bool delays_shutdown(const struct actor *actor)
{
    const struct station_rules *rules = &actor->station->rules;
    // A callback's actor_away() has yet to reach the rules.
    if (memchr(actor->pending, REQUEST_AWAY, actor->pending_count) != NULL) {
        return actor->args->away_ns > 0;
    }
    return station_rules_is_healthy(rules) &&
           station_rules_is_sleep_unacked(rules, clock_boottime_ns());
}

static bool has_lost_sleep(const struct actor *actor)
{
    return actor->station->has_lost_sleep;
}

// Returns why a planned absence has not reached the broker at the stop, or NULL.
static const char *why_sleep_is_lost(const struct actor *actor)
{
    const struct station_rules *rules = &actor->station->rules;
    if (rules->is_stopped || !station_rules_is_sleep_unacked(rules, clock_boottime_ns())) {
        return NULL;
    }
    if (!station_rules_is_healthy(rules)) {
        return "this station is unhealthy";
    }
    if (!rules->is_up) {
        return actor->link->down_reason;
    }
    // Only a shutdown has waited. After actor_free(), the closing connection delivers the report.
    return actor->link->shutdown ? "the broker has not answered in time" : NULL;
}

static void on_stop(struct actor *actor)
{
    const char *why = why_sleep_is_lost(actor);
    if (why != NULL) {
        actor->station->has_lost_sleep = true;
        uplink_give_up(actor->link->transport);
        link_log(actor->link, ACTOR_LOG_WARNING,
                 "%s: the planned absence is not confirmed, so the agents may report this station "
                 "as missing: %s",
                 actor->group, why);
    }
    apply(actor, (struct station_input){.type = STATION_STOP});
}

static void step(struct actor *actor, const struct input *input)
{
    enum input_type type = input->type;
    if (type == INPUT_MESSAGE) {
        on_message(actor, input->message);
    } else if (type == INPUT_TIMER) {
        apply(actor, (struct station_input){.type = STATION_TIMER});
    } else if (type == INPUT_LINK_UP) {
        apply(actor,
              (struct station_input){.type = STATION_UP, .span_ns = input->limits.keepalive_ns});
    } else if (type == INPUT_LINK_DOWN) {
        apply(actor, (struct station_input){.type = STATION_DOWN});
    } else if (type == INPUT_ACK) {
        apply(actor, (struct station_input){.type = STATION_ACK, .sent_ns = input->sent_ns});
    } else if (type == INPUT_HEALTH) {
        apply(actor, (struct station_input){.type = STATION_HEALTHY, .is_set = input->number != 0});
    } else if (type == INPUT_AWAY) {
        apply(actor, (struct station_input){.type = STATION_AWAY, .span_ns = input->span_ns});
    } else if (type == INPUT_STOP) {
        on_stop(actor);
    } else if (type == INPUT_DISABLE && actor->link->shutdown) {
        apply(actor, (struct station_input){.type = STATION_STOPPING});
    } else if (type == INPUT_PARAMS) {
        update_timing(actor);
    } else if (type == INPUT_VALUE || type == INPUT_ENABLE || type == INPUT_DISABLE) {
        update_willingness(actor);
    }
}

static int64_t deadline_ns(const struct actor *actor)
{
    const struct station *station = actor->station;
    const struct station_rules *rules = &station->rules;
    bool has_recovered = rules->is_hung && station->alive_ns > rules->alive_ns;
    return has_recovered && !rules->is_stopped ? station->alive_ns
                                               : station_rules_deadline_ns(rules);
}

// The rules get the time with their next input, so that frequent calls do not wake the loop.
int actor_alive(struct actor *actor)
{
    if (actor == NULL) {
        return ACTOR_EINVAL;
    }
    LINK_LOCK_SCOPE(actor->link);
    if (actor->station == NULL) {
        return ACTOR_ESTATE;
    }
    actor->station->alive_ns = clock_boottime_ns();
    if (actor->station->rules.is_hung) {
        link_schedule_requests(actor->link, &actor->handle);
    }
    return ACTOR_OK;
}

static int64_t turn_until_ns(const struct actor *actor)
{
    const struct stand_in *stand_in = actor->station->stand_in;
    return stand_in != NULL ? stand_in_until_ns(stand_in) : 0;
}

// --- Settings ------------------------------------------------------------------------------------

static const char *check_link(const struct actor_link_config *config)
{
    const struct actor_transport_info *info =
        actor_transport_describe(config->transports[0].url.scheme);
    if (info == NULL || info->plain == NULL) {
        return "a station needs an MQTT broker as its transport, because it reports on a topic";
    }
    if (config->transport_count > 1) {
        return "a station has only one link, because several need a key; remove the others";
    }
    if (config->keys_file[0] != '\0') {
        return "a station cannot have a key, because it exchanges nothing with the members; "
               "protect it with the broker's login and TLS";
    }
    return NULL;
}

static const char *check_group(const struct actor_link *link, const struct actor_config *config)
{
    if (link->group_table.count > 0) {
        return "a station has only one group, because its connection has one will; open a link for "
               "each group";
    }
    if (config->voters.count > 0) {
        return "a station cannot have voters, because it has no steady role";
    }
    return NULL;
}

static bool open_station(struct actor *actor, const struct actor_config *config)
{
    actor->station = calloc(1, sizeof *actor->station);
    if (actor->station == NULL) {
        return false;
    }
    const struct actor_link_config *settings = &actor->link->config;
    actor->station->rules = (struct station_rules){.is_quiet = settings->is_quiet,
                                                   .report_every_ns = settings->report_every_ns,
                                                   .alive_within_ns = settings->alive_within_ns};
    actor->station->alive_ns = clock_boottime_ns();
    actor->station->is_locked = config->locked;
    update_timing(actor);
    update_willingness(actor);
    return true;
}

static const struct station_ops station_ops = {
    .transport = &uplink_info,
    .check_link = check_link,
    .check_group = check_group,
    .open = open_station,
    .step = step,
    .deadline_ns = deadline_ns,
    .turn_until_ns = turn_until_ns,
    .delays_shutdown = delays_shutdown,
    .has_lost_sleep = has_lost_sleep,
};

static int update_kind(struct actor_link_config *config)
{
    config->station = config->wants_station || config->is_quiet ? &station_ops : NULL;
    return actor_link_config_set_minimal(config, config->wants_minimal);
}

int actor_link_config_set_station(struct actor_link_config *config, bool station)
{
    if (config == NULL) {
        return config_error_null(NULL, __func__);
    }
    config->wants_station = station;
    return update_kind(config);
}

int actor_link_config_set_quiet(struct actor_link_config *config, bool quiet)
{
    if (config == NULL) {
        return config_error_null(NULL, __func__);
    }
    config->is_quiet = quiet;
    return update_kind(config);
}

int actor_link_config_set_report_every(struct actor_link_config *config, int64_t every_ns)
{
    if (config == NULL) {
        return config_error_null(NULL, __func__);
    }
    if (every_ns != 0 && (every_ns < NS_PER_S || every_ns > REPORT_FOR_MAX_S * NS_PER_S)) {
        return config_error(&config->errors, __func__, "report-every must be 0, or 1 to %d s",
                            REPORT_FOR_MAX_S);
    }
    config->report_every_ns = every_ns;
    return config_error_clear(&config->errors, __func__);
}

int actor_link_config_set_alive_within(struct actor_link_config *config, int64_t within_ns)
{
    if (config == NULL) {
        return config_error_null(NULL, __func__);
    }
    if (within_ns < 0 || within_ns > REPORT_FOR_MAX_S * NS_PER_S) {
        return config_error(&config->errors, __func__, "alive_within must be 0 to %d s",
                            REPORT_FOR_MAX_S);
    }
    config->alive_within_ns = within_ns;
    return config_error_clear(&config->errors, __func__);
}
