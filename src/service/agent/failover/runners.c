// SPDX-License-Identifier: MIT
// Drives the placer (service/rules/placer.h) of each group: passes it the group's events, the other
// members' announcements and the reports of the local runners, and executes its effects.
#include "runners.h"

#include "base/os/clock.h"
#include "clean_stop.h"
#include "daemon/agent/agent.h"
#include "daemon/agent/stored_record.h"
#include "daemon/base/log.h"
#include "daemon/config/raw_values.h"
#include "daemon/http/stream.h"
#include "frozen.h"
#include "service/rules/placer.h"
#include "service/rules/service_state.h"

#include "asyncactor/voting.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <uv.h>

// Each of these is followed by the sender's number of failing optional checks.
static const char query_prefix[] = "checks?", response_prefix[] = "checks=";

// A planned move waits this long for the successor's test: an OCF action may take 60 s.
#define TEST_WAIT_NS (70 * NS_PER_S)

#define REWRITE_NS (30 * NS_PER_S) // after a write to the state directory has failed

enum { FAILURE_FORMAT = 1 };

enum { HAND_OVER_GAPS = 7 }; // both timeouts of actor_hand_over_steady()

struct group_runners {
    struct placer placer;
    struct service_state service;
    char obstacle[CONDITION_TEXT_MAX + 1];
    int latent;
    int stale_tests; // this host is not ready while its condition has this value of `tests`
    struct planned_move {
        char node[65];
        int tests; // of its condition, when it was asked to test itself
        int64_t until_ns;
        struct role_end why;
    } move;
    struct hand_over_request {
        struct role_end why;
        int64_t made_ns; // 0: none
    } request;
    struct stored_record failure; // true after a failed start
    bool has_stored_failure;
    int64_t stored_ns;
    struct host_record records[]; // not cleared, so that unused ones take no physical memory
};

struct runners {
    struct agent *agent;
    struct runner_table table;
    struct group_runners *groups[GROUPS_MAX]; // NULL while not in the group
    // Their memory stays, because other modules read the table of hosts while the group is left.
    struct group_runners *memory[GROUPS_MAX];
    uv_timer_t timer;
};

static struct group_runners *state_of(const struct agent_group *group)
{
    return group->agent->runners->groups[group->number];
}

static void step_succession(const struct agent_group *group, struct succession_input input)
{
    if (state_of(group) != NULL) {
        clean_stop_step(group, &state_of(group)->service, input);
    }
}

static struct placer *placer_of(const struct agent_group *group)
{
    return state_of(group) != NULL ? &state_of(group)->placer : NULL;
}

struct runner_entry *runners_next(const struct agent_group *group, const struct runner_entry *after)
{
    struct runner_table *table = &group->agent->runners->table;
    int i = after != NULL ? (int)(after - table->list) : -1;
    while ((i = runner_table_next(table, group->settings->name, i)) >= 0) {
        if (table->list[i].connection != NULL) {
            return &table->list[i];
        }
    }
    return NULL;
}

void runners_send(const struct runner_entry *runner, json_t *event)
{
    char *text = json_dumps(event, 0);
    if (text != NULL) {
        stream_send_event(runner->connection, text);
    }
    free(text);
    json_decref(event);
}

struct service_context runners_context(const struct agent_group *group)
{
    const struct health_check *check = agent_group_failing_check(group);
    const struct raw_values *raw_values = group->agent->settings->raw_values;
    return (struct service_context){
        .now_ns = clock_boottime_ns(),
        .placement = &state_of(group)->placer.placement,
        .runners = runner_table_summarize(&group->agent->runners->table, group->settings->name),
        .obstacle = state_of(group)->obstacle,
        .latent = state_of(group)->latent,
        .check = check != NULL && !check->is_optional ? group->failing_check : 0,
        .is_declared = raw_values_service_of(raw_values, group->settings->name) != NULL &&
                       !group->settings->declares_shards,
        .never_leads = agent_group_never_leads(group),
        .is_disabled = (group->disable_reasons & DISABLED_BY_OPERATOR) != 0,
        .is_unhealthy = (group->disable_reasons & DISABLED_BY_HEALTH) != 0,
        .is_enabled = agent_group_is_enabled(group),
        .is_leader = group->departure.is_steady,
        .is_stopping = group->departure.is_stopping,
        .retains_lease = group->departure.retains_lease,
        .holds_shards = group->held_shards > 0,
        .is_stopped = agent_group_mode(group) == MODE_STOPPED,
        .awaits_test = runners_tested_successor(group) != NULL};
}

static struct condition condition_of(const struct agent_group *group)
{
    const struct group_runners *state = state_of(group);
    if (state == NULL) {
        return (struct condition){0};
    }
    const struct service_context context = runners_context(group);
    struct condition condition = service_state_condition(&state->service, &context);
    if (condition.tests != 0 && condition.tests == state->stale_tests &&
        !group->departure.is_steady) {
        snprintf(condition.unready, sizeof condition.unready, "it is being tested");
    }
    if (group->agent->program_defect != NULL) {
        snprintf(condition.unready, sizeof condition.unready, "its program cannot be started: %s",
                 group->agent->program_defect);
    }
    // A node that is configured as disabled, and has no service, only listens.
    if (group->settings->is_disabled && !context.is_declared &&
        context.placement->self->runners == 0) {
        condition.is_disabled = false;
    }
    return condition;
}

// The result points to `leader`, which receives the leader's name.
static struct group_view view_of(const struct agent_group *group, char leader[static 65])
{
    const struct condition condition = condition_of(group);
    const struct settings *settings = group->agent->settings;
    struct actor_params params = {0};
    actor_params(group->actor, &params);
    if (actor_steady_leader(group->actor, leader, 65) <= 0) {
        leader[0] = '\0';
    }
    return (struct group_view){
        .name = group->settings->name,
        .node = actor_link_name(group->agent->link),
        .now_ns = clock_boottime_ns(),
        .gap_ns = params.gap_ns,
        .cycle_ns = params.cycle_ns,
        .election_ns = group->settings->is_strict ? group->settings->election_ns : 0,
        .start_wait_ns =
            actor_config_voters(group->settings->config) > 0 ? ACTOR_VOTING_WAIT_NS : 0,
        .is_stop_limited = settings->command != NULL && settings->grace_ns < 0,
        .is_steady = group->departure.is_steady,
        .is_enabled = agent_group_is_enabled(group),
        .may_lead = actor_link_is_up(group->agent->link) && !agent_group_has_never(group),
        .retains_lease = group->departure.retains_lease,
        .optional_failures = group->optional_failures,
        .hooks_stop_ns = group->hooks_stop_ns,
        .preempt_delay_ns = group->settings->preempt_delay_ns,
        .prefer = actor_config_prefer(group->settings->config),
        .is_pinned = agent_group_mode(group) != MODE_RUNNING,
        .is_drilling = group->orders != NULL && clock_boottime_ns() < group->orders->drill_until_ns,
        .leader = leader,
        .condition = condition,
        .generation = state_of(group) != NULL ? state_of(group)->service.generation : 0,
        .cause = condition_hash(&condition)};
}

// --- Steps and their effects ---------------------------------------------------------------------

static void announce(const struct agent_group *group, const struct announcement *status)
{
    char text[1024];
    size_t len = runners_json_encode(status, text, MIN(sizeof text, actor_tell_max(group->actor)));
    if (len > 0) {
        actor_tell(group->actor, text, len);
    }
}

static void step(struct agent_group *group, struct placer_input input);

// The cause is stored first, because the role may end during the call. "" is any candidate.
static int request_hand_over(const struct agent_group *group, const char *node,
                             const struct role_end *why)
{
    struct group_runners *state = state_of(group);
    if (state == NULL) {
        return ACTOR_ESTATE;
    }
    const struct hand_over_request earlier = state->request;
    state->request = (struct hand_over_request){*why, clock_boottime_ns()};
    int error = actor_hand_over_steady(group->actor, node[0] != '\0' ? node : NULL);
    if (error != ACTOR_OK) {
        state->request = earlier;
    }
    return error;
}

const struct role_end *runners_hand_over_cause(const struct agent_group *group, int64_t since_ns)
{
    const struct group_runners *state = state_of(group);
    if (state == NULL || state->request.made_ns < since_ns) {
        return NULL;
    }
    // No event reports that the library has given a request up.
    int64_t gap_ns =
        group->settings->is_strict ? group->settings->election_ns : group->state.gap_ns;
    if (clock_boottime_ns() - state->request.made_ns >= HAND_OVER_GAPS * gap_ns) {
        return NULL;
    }
    return &state->request.why;
}

static struct role_end cause_of_motive(const struct agent_group *group)
{
    const struct host_record self = runners_record(group, actor_link_name(group->agent->link));
    switch (placer_of(group)->motive) {
    case MOTIVE_DEPARTURE:
        return (struct role_end){.cause = INCIDENT_AGENT_STOPPED};
    case MOTIVE_OPTIONAL_CHECKS:
        return (struct role_end){.cause = INCIDENT_CHECK_FAILED};
    case MOTIVE_BACKOFF:
        return (struct role_end){.cause = INCIDENT_SERVICE_FAILED, .is_for_runner = true};
    case MOTIVE_NONE:
    case MOTIVE_RUNNERS:
    case MOTIVE_NOT_READY:
        break;
    }
    // Under --restart, the runner is away during the pause that follows a failure of its command.
    if (group->agent->settings->restarts_job && state_of(group)->service.failed > 0) {
        return (struct role_end){.cause = INCIDENT_SERVICE_FAILED, .is_for_runner = true};
    }
    // A host that has never had a runner has lost none.
    bool has_lost = self.condition.lacks > 0 || (self.troubles & TROUBLE_UNRESPONSIVE) != 0;
    return (struct role_end){.cause = has_lost ? INCIDENT_RUNNER_LOST : INCIDENT_PREFERRED,
                             .is_for_runner = true};
}

static void hand_over(struct agent_group *group, const struct placer_effects *effects)
{
    const char *node = effects->successor;
    bool is_named = node[0] != '\0';
    char choice[160] = "";
    if (effects->second != NULL) {
        snprintf(choice, sizeof choice, " (%s %s)", effects->second,
                 criterion_text(effects->criterion));
    }
    bool is_planned = is_named && placer_of(group)->motive == MOTIVE_OPTIONAL_CHECKS;
    const struct role_end why = cause_of_motive(group);
    bool is_accepted = (is_planned ? runners_move(group, node, &why)
                                   : request_hand_over(group, node, &why)) == ACTOR_OK;
    if (is_accepted && is_named) {
        log_printf(ACTOR_LOG_NOTICE, "group %s: %s -> handing the steady role to %s%s",
                   group->settings->name, effects->cause, node, choice);
    }
    step(group,
         (struct placer_input){is_accepted ? PLACER_ACCEPTED : PLACER_REFUSED, .node = node});
}

static void store_failure(struct group_runners *state, int64_t now_ns)
{
    bool has_failed = placement_has_failed_start(&state->placer.placement);
    bool must_repeat = stored_record_state(&state->failure) == STORED_RECORD_FAILED &&
                       now_ns >= state->stored_ns + REWRITE_NS;
    if (has_failed != state->has_stored_failure || must_repeat) {
        state->has_stored_failure = has_failed;
        state->stored_ns = now_ns;
        stored_record_write(&state->failure, json_boolean(has_failed));
    }
}

static void load_failure(struct group_runners *state, const struct agent_group *group,
                         bool *has_memory)
{
    json_t *stored =
        stored_record_open(&state->failure, group, "failure", FAILURE_FORMAT, has_memory);
    state->has_stored_failure = json_is_true(stored);
    if (state->has_stored_failure && !state->placer.placement.is_retried) {
        placement_restore_failed_start(&state->placer.placement);
    }
    json_decref(stored);
}

static void step(struct agent_group *group, struct placer_input input)
{
    struct runner_table *table = &group->agent->runners->table;
    char leader[65];
    const struct group_view view = view_of(group, leader);
    struct placer_effects effects;
    placer_step(placer_of(group), table, &view, &input, &effects);
    store_failure(state_of(group), view.now_ns);
    for (int i = 0; i < table->used; i++) {
        if (effects.unresponsive[i]) {
            log_printf(ACTOR_LOG_WARNING,
                       "group %s: runner %s has not started its command: is it frozen?", view.name,
                       table->list[i].id);
        }
    }
    if (effects.announces) {
        announce(group, &effects.announcement);
    }
    if (effects.queries || effects.responds) {
        char text[32];
        int len =
            snprintf(text, sizeof text, "%s%d", effects.queries ? query_prefix : response_prefix,
                     view.optional_failures);
        actor_tell(group->actor, text, (size_t)len);
    }
    if (effects.changes_preemption) {
        actor_suspend_preempt(group->actor, effects.is_suspended);
    }
    if (effects.changes_serving) {
        actor_set_serving(group->actor, effects.is_serving);
    }
    if (effects.cancels && actor_cancel_hand_over(group->actor) == ACTOR_OK) {
        state_of(group)->request.made_ns = 0;
    }
    if (effects.hands_over) {
        hand_over(group, &effects);
    }
}

// Whether nothing that a stalled runner has started can still act. An address expires by itself.
static bool is_inert(const struct agent_group *group, const struct runner_entry *runner)
{
    const struct service_state *service = runners_service(group);
    if (runner->is_server && (service->resources == NULL || service->may_outlive)) {
        return false;
    }
    return runner->is_confined && frozen_is_tree(stream_reader(runner->connection));
}

// See runner_table_probe().
static void probe(const struct agent_group *group, bool follows_event, int64_t retained_ns)
{
    for (struct runner_entry *item = NULL; (item = runners_next(group, item)) != NULL;) {
        if (state_of(group) == NULL || (follows_event && item->unread_ns == 0)) {
            continue;
        }
        const struct group_view view = {.now_ns = clock_boottime_ns(),
                                        .gap_ns = group->state.gap_ns};
        bool was_stalled = item->is_stalled;
        runner_table_probe(item, &view, stream_has_unread(item->connection),
                           was_stalled && item->has_started && is_inert(group, item), retained_ns);
        if (item->is_stalled && !was_stalled) {
            log_printf(ACTOR_LOG_WARNING, "group %s: runner %s reads no events: is it frozen?",
                       item->group, item->id);
        }
    }
}

static void review(uv_timer_t *timer)
{
    struct runners *runners = timer->data;
    int64_t next_ns = PLACEMENT_NEVER;
    for (struct agent_group *group = agent_next_group(runners->agent, NULL); group != NULL;
         group = agent_next_group(runners->agent, group)) {
        probe(group, placer_of(group)->review_ns == 0, 0);
        step(group, (struct placer_input){PLACER_REVIEW,
                                          .members = actor_members(group->actor, NULL, NULL)});
        next_ns = MIN(next_ns, placer_of(group)->review_ns);
    }
    if (next_ns != PLACEMENT_NEVER && !uv_is_active((uv_handle_t *)timer)) {
        int64_t wait_ns = next_ns - clock_boottime_ns();
        uv_timer_start(timer, review, (uint64_t)(MAX(wait_ns, 0) / NS_PER_MS + 1), 0);
    }
}

// Passes on an input without effects. The review that it may ask for runs from a timer, so that it
// does not run inside a callback of the library.
static void notify(struct agent_group *group, struct placer_input input)
{
    uv_timer_t *timer = &group->agent->runners->timer;
    if (placer_of(group) == NULL) {
        return;
    }
    step(group, input);
    if (placer_of(group)->review_ns == 0 && !uv_is_closing((uv_handle_t *)timer)) {
        uv_timer_start(timer, review, 0, 0);
    }
}

// --- Requests of the agent and of runners --------------------------------------------------------

int runners_count(const struct agent_group *group)
{
    const struct placer *placer = placer_of(group);
    return runner_table_count(&group->agent->runners->table, group->settings->name,
                              placer != NULL ? placer->placement.self->runners : 0);
}

enum hindrance runners_refusal(const struct agent_group *group, const char *node)
{
    const struct placer *placer = placer_of(group);
    return placer != NULL ? placement_refusal(&placer->placement, node, clock_boottime_ns())
                          : HINDRANCE_NONE;
}

enum hindrance runners_withheld_preemption(const struct agent_group *group)
{
    return placement_withheld_preemption(&placer_of(group)->placement, clock_boottime_ns());
}

void runners_retest(struct agent_group *group, bool is_stale)
{
    for (struct runner_entry *item = NULL; (item = runners_next(group, item)) != NULL;) {
        if (state_of(group) != NULL && item->is_server) {
            runners_send(item, json_pack("{s:s, s:s}", "event", "test", "group", item->group));
            if (is_stale) {
                state_of(group)->stale_tests = state_of(group)->service.reported.tests;
            }
        }
    }
}

int runners_move(struct agent_group *group, const char *node, const struct role_end *why)
{
    const struct host_record *host =
        group->departure.is_steady ? placement_find(&placer_of(group)->placement, node) : NULL;
    if (host == NULL || host->condition.tests == 0) {
        return request_hand_over(group, node, why);
    }
    struct planned_move *move = &state_of(group)->move;
    *move = (struct planned_move){.tests = host->condition.tests,
                                  .until_ns = clock_boottime_ns() + TEST_WAIT_NS,
                                  .why = *why};
    snprintf(move->node, sizeof move->node, "%s", node);
    runners_ask(group, move->node);
    return ACTOR_OK;
}

const char *runners_tested_successor(const struct agent_group *group)
{
    const struct planned_move *move = &state_of(group)->move;
    return clock_boottime_ns() < move->until_ns ? move->node : NULL;
}

// Completes or drops a planned move once the successor has announced the result of its test.
static void continue_move(struct agent_group *group)
{
    const char *node = state_of(group) != NULL ? runners_tested_successor(group) : NULL;
    const struct host_record *host =
        node != NULL ? placement_find(&placer_of(group)->placement, node) : NULL;
    if (node == NULL || (host != NULL && host->condition.tests == state_of(group)->move.tests)) {
        return;
    }
    state_of(group)->move.until_ns = 0;
    if (agent_group_mode(group) != MODE_RUNNING) {
        return;
    }
    if (runners_refusal(group, node) != HINDRANCE_NONE ||
        request_hand_over(group, node, &state_of(group)->move.why) != ACTOR_OK) {
        log_printf(ACTOR_LOG_WARNING,
                   "group %s: the steady role stays, because %s is not ready; see actorctl status",
                   group->settings->name, node);
    }
}

bool runners_hand_over(struct agent_group *group, const struct role_end *why)
{
    const char *node = NULL;
    uint64_t tried = 0;
    while ((node = placement_next_substitute(&placer_of(group)->placement, &tried,
                                             clock_boottime_ns())) != NULL &&
           runners_move(group, node, why) != ACTOR_OK) {
    }
    return node != NULL;
}

json_t *runners_of_members(const struct agent_group *group)
{
    json_t *members = json_object();
    if (state_of(group) == NULL) {
        return members;
    }
    FOR_MEMBERS (member, &placer_of(group)->placement) {
        if (member->has_announced && !member->is_off_transport) {
            json_t *entry = json_pack("{s:i, s:o, s:n}", "runners", member->runners, "names",
                                      runners_names(member->names), "cause");
            condition_write(&member->condition, entry);
            json_object_del(entry, "digests");
            json_object_del(entry, "tests");
            json_object_del(entry, "latent");
            json_object_set_new(members, member->name, entry);
        }
    }
    return members;
}

struct host_table *runners_hosts(const struct agent_group *group)
{
    return state_of(group) != NULL ? &placer_of(group)->placement.hosts : NULL;
}

struct host_record runners_record(const struct agent_group *group, const char *node)
{
    char leader[65];
    const struct group_view view = view_of(group, leader);
    return placer_describe(placer_of(group), &group->agent->runners->table, &view, node);
}

void runners_ask(struct agent_group *group, const char *node)
{
    notify(group, (struct placer_input){PLACER_ASK, .node = node});
}

bool runners_set_resources(struct agent_group *group, const json_t *report)
{
    bool has_key = raw_values_text(group->agent->settings->raw_values, "key-file") != NULL;
    bool is_valid =
        service_state_report(&state_of(group)->service, report, has_key, clock_boottime_ns());
    if (state_of(group)->service.reported.tests != state_of(group)->stale_tests) {
        state_of(group)->stale_tests = 0;
    }
    step_succession(group,
                    (struct succession_input){SUCCESSION_TIMEOUT,
                                              .timeout_s = state_of(group)->service.watchdog_s});
    runners_reconsider(group);
    return is_valid;
}

const struct service_state *runners_service(const struct agent_group *group)
{
    return &state_of(group)->service;
}

void runners_reconsider(struct agent_group *group)
{
    notify(group, (struct placer_input){.type = PLACER_RUNNERS_CHANGED});
}

void runners_set_latent(struct agent_group *group, int defects)
{
    if (state_of(group)->latent != defects) {
        state_of(group)->latent = defects;
        runners_reconsider(group);
    }
}

void runners_set_obstacle(struct agent_group *group, const char *cause)
{
    struct group_runners *state = state_of(group);
    if (state != NULL) {
        snprintf(state->obstacle, sizeof state->obstacle, "%s", cause != NULL ? cause : "");
        runners_reconsider(group);
    }
}

bool runners_await_successor(struct agent_group *group)
{
    char leader[65];
    step(group, (struct placer_input){.type = PLACER_DEPART});
    const struct group_view view = view_of(group, leader);
    return placer_awaits_successor(placer_of(group), &view);
}

bool runners_add(struct agent_group *group, const struct runner_entry *runner)
{
    char leader[65];
    const struct group_view view = view_of(group, leader);
    struct runner_table *table = &group->agent->runners->table;
    const struct runner_entry *known = runner_table_find(table, view.name, runner->id);
    bool was_connected = known != NULL && known->connection != NULL;
    if (runner_table_add(table, &view, runner) < 0) {
        return false;
    }
    if (state_of(group) != NULL && !runner->is_once && !was_connected) {
        service_state_add_runner(&state_of(group)->service);
    }
    agent_group_retain_lease(group, DEPARTURE_RUNNER);
    runners_set_obstacle(group, NULL);
    return true;
}

void runners_disconnect(struct agent *agent, const void *connection)
{
    struct runner_entry *list = agent->runners->table.list;
    for (struct runner_entry *item = list; item < list + RUNNERS_MAX; item++) {
        if (item->connection != connection) {
            continue;
        }
        struct agent_group *group = agent_find_group(agent, item->group);
        if (group == NULL) {
            runner_table_disconnect(item, NULL);
            continue;
        }
        char leader[65];
        const struct group_view view = view_of(group, leader);
        if (state_of(group) != NULL && !item->is_once && state_of(group)->service.failed > 0) {
            state_of(group)->service.failed++; // its return does not replace the failed runner
        }
        runner_table_disconnect(item, &view);
        notify(group, (struct placer_input){.type = PLACER_RUNNERS_CHANGED});
    }
}

bool runners_report(struct agent_group *group, const char *id, enum runner_report report,
                    bool is_external)
{
    struct runner_entry *runner =
        runner_table_find(&group->agent->runners->table, group->settings->name, id);
    if (runner == NULL) {
        return false;
    }
    char leader[65];
    const struct group_view view = view_of(group, leader);
    if (report == RUNNER_FINISHED) {
        group->agent->has_finished_command = true;
    }
    struct placer_input input = {.type = PLACER_RUNNERS_CHANGED, .is_external = is_external};
    if (runner_table_report(runner, &view, report)) {
        input.type = report == RUNNER_FAILED ? PLACER_COMMAND_FAILED : PLACER_COMMAND_FINISHED;
        if (state_of(group) != NULL) {
            service_state_end_runner(&state_of(group)->service, report == RUNNER_FAILED,
                                     view.now_ns);
        }
    }
    notify(group, input);
    return true;
}

// --- Module callbacks ----------------------------------------------------------------------------

static enum placer_input_type input_type_of(enum actor_event_type type)
{
    return type == ACTOR_EVENT_STEADY        ? PLACER_STEADY
           : type == ACTOR_EVENT_UNSTEADY    ? PLACER_UNSTEADY
           : type == ACTOR_EVENT_STEADY_PING ? PLACER_OTHER_LEADER
           : type == ACTOR_EVENT_JOIN        ? PLACER_JOIN
           : type == ACTOR_EVENT_LEAVE       ? PLACER_LEAVE
           : type == ACTOR_EVENT_LINK_UP     ? PLACER_LINK_UP
                                             : PLACER_OTHER_EVENT;
}

static void on_event(void *self, struct agent_group *group, const struct actor_event *event,
                     const char *json)
{
    (void)self;
    (void)json;
    probe(group, false, 0);
    if (state_of(group) != NULL) {
        clean_stop_event(group, &state_of(group)->service, event);
    }
    if (event->type == ACTOR_EVENT_UNSTEADY && state_of(group) != NULL) {
        state_of(group)->move.until_ns = 0;
        state_of(group)->service.unsteady_ns = clock_boottime_ns();
    }
    notify(group, (struct placer_input){input_type_of(event->type), .node = event->member,
                                        .epoch = event->epoch, .until_ns = event->until_ns});
}

// Returns the number that follows the prefix, or -1 for any other message.
static int parse_failures(const void *payload, size_t len, const char *prefix)
{
    json_t *json = runners_json_parse(payload, len, prefix);
    json_int_t failures = json_is_integer(json) ? json_integer_value(json) : -1;
    json_decref(json);
    return failures >= 0 && failures <= ANNOUNCEMENT_NUMBER_MAX ? (int)failures : -1;
}

static void on_message(void *self, struct agent_group *group, const char *sender,
                       const void *payload, size_t len)
{
    int queried = parse_failures(payload, len, query_prefix);
    int responded = parse_failures(payload, len, response_prefix);
    struct announcement status;
    (void)self;
    if (state_of(group) != NULL &&
        clean_stop_message(group, &state_of(group)->service, payload, len)) {
        return;
    }
    if (queried >= 0) {
        notify(group, (struct placer_input){PLACER_QUERY, .failures = queried});
    } else if (responded >= 0) {
        notify(group,
               (struct placer_input){PLACER_RESPONSE, .node = sender, .failures = responded});
    }
    if (!runners_json_decode(payload, len, &status)) {
        return;
    }
    notify(group,
           (struct placer_input){PLACER_ANNOUNCEMENT, .node = sender, .announcement = status});
    step_succession(group, (struct succession_input){SUCCESSION_TIMEOUT,
                                                     .timeout_s = status.condition.watchdog_s});
    continue_move(group);
    if (status.asks && (status.asked[0] == '\0' ||
                        strcmp(status.asked, actor_link_name(group->agent->link)) == 0)) {
        runners_retest(group, false);
    }
}

// Sends each runner a `stopping` event with the deadline for stopping its command.
static void on_retained(void *self, struct agent_group *group, int64_t until_ns)
{
    (void)self;
    if (until_ns != 0) {
        step_succession(group,
                        (struct succession_input){SUCCESSION_RETAINED, .until_ns = until_ns});
        probe(group, false, until_ns);
    }
    for (struct runner_entry *item = NULL; (item = runners_next(group, item)) != NULL;) {
        if (runner_table_stop_ns(item, PLACEMENT_NEVER) != 0) {
            int64_t stop_ns = runner_table_stop_ns(item, until_ns);
            runners_send(item, json_pack("{s:s, s:s, s:f}", "event", "stopping", "group",
                                         item->group, "until", (double)stop_ns / 1e9));
        }
    }
}

static bool is_stopping(const void *self, const struct agent_group *group)
{
    const struct runners *runners = self;
    bool is_exiting = (group->disable_reasons & DISABLED_BY_DEPARTURE) != 0;
    if (service_state_holds_role(runners_service(group), is_exiting, clock_boottime_ns())) {
        return true;
    }
    return clock_boottime_ns() < runner_table_busy_until_ns(&runners->table, group->settings->name);
}

static void on_join(void *self, struct agent_group *group, bool *has_memory)
{
    struct runners *runners = self;
    free(runners->memory[group->number]);
    struct group_runners *state = malloc(sizeof *state + HOST_TABLE_MAX * sizeof *state->records);
    runners->groups[group->number] = runners->memory[group->number] = state;
    if (state == NULL) {
        *has_memory = false;
        return;
    }
    memset(state, 0, sizeof *state);
    placer_init(&state->placer, actor_link_name(group->agent->link), state->records,
                HOST_TABLE_MAX);
    state->placer.placement.is_retried = group->agent->settings->restarts_job;
    load_failure(state, group, has_memory);
    if (runner_table_next(&runners->table, group->settings->name, -1) >= 0) {
        agent_group_retain_lease(group, DEPARTURE_RUNNER);
    }
    runners_reconsider(group); // preemption may have to wait
}

// After a reload, this node expects only the runners that it has.
static void on_reload(void *self, struct agent_group *group, const struct group_settings *old,
                      bool *has_memory)
{
    struct service_state *service = &state_of(group)->service;
    (void)self;
    (void)old;
    (void)has_memory;
    service_state_forget(service);
    if (runners_count(group) > 0) {
        service_state_add_runner(service);
    }
}

// A reload also ends the failures of a group that it has joined again, or if it restarts the agent.
static void on_reloaded(void *self, const struct reload_report *report)
{
    struct agent *agent = ((struct runners *)self)->agent;
    if (report->errors.count > 0) {
        return;
    }
    for (struct agent_group *group = agent_next_group(agent, NULL); group != NULL;
         group = agent_next_group(agent, group)) {
        notify(group, (struct placer_input){.type = PLACER_RELOAD});
    }
}

static void on_part(void *self, struct agent_group *group)
{
    struct runners *runners = self;
    if (state_of(group) != NULL) {
        service_state_free(&state_of(group)->service);
        stored_record_close(&state_of(group)->failure);
    }
    runners->groups[group->number] = NULL;
}

static enum status open_runners(struct agent *agent, void **self)
{
    struct runners *runners = calloc(1, sizeof *runners);
    if (runners == NULL) {
        return STATUS_ERROR;
    }
    runners->agent = agent;
    uv_timer_init(actor_link_loop(agent->link), &runners->timer);
    runners->timer.data = runners;
    *self = agent->runners = runners;
    return STATUS_OK;
}

static void stop(void *self)
{
    struct runners *runners = self;
    uv_close((uv_handle_t *)&runners->timer, NULL);
}

static void free_runners(void *self)
{
    struct runners *runners = self;
    for (int i = 0; i < GROUPS_MAX; i++) {
        free(runners->memory[i]);
    }
    free(runners);
}

static bool is_paused(const struct agent_group *group)
{
    return agent_group_mode(group) == MODE_PAUSED;
}

// Tests the host again, because maintenance may have broken the service.
static void on_enabling(void *self, struct agent_group *group)
{
    (void)self;
    runners_retest(group, true);
}

static void on_handing_over(void *self, struct agent_group *group, bool is_requested)
{
    (void)self;
    if (state_of(group) != NULL) {
        state_of(group)->request = (struct hand_over_request){
            .why.cause = INCIDENT_MOVE, .made_ns = is_requested ? clock_boottime_ns() : 0};
    }
}

static void on_fitness_changed(void *self, struct agent_group *group)
{
    (void)self;
    runners_reconsider(group);
}

static void on_departing(void *self, struct agent_group *group, bool *must_wait)
{
    (void)self;
    *must_wait |= runners_await_successor(group);
}

static void review_reload(void *self, const struct agent_group *group, const struct settings *next,
                          bool stops, struct diagnostics *errors)
{
    const char *name = group->settings->name;
    (void)self;
    const struct service_state *service = runners_service(group);
    if (stops && service->is_active && service->may_outlive &&
        !service_state_is_reported(service, clock_boottime_ns())) {
        diagnostics_add(errors, name,
                        "this change would move a service that nothing can stop; start "
                        "`actorctl serve` first");
    }
    stops |= raw_values_service_of(group->agent->settings->raw_values, name) != NULL &&
             raw_values_service_of(next->raw_values, name) == NULL;
    if (stops && group->departure.is_steady && agent_group_mode(group) == MODE_PAUSED) {
        diagnostics_add(errors, name,
                        "this change would stop the paused service; run `actorctl resume` first");
    }
}

const struct module runners_module = {.open = open_runners,
                                      .is_paused = is_paused,
                                      .enabling = on_enabling,
                                      .handing_over = on_handing_over,
                                      .fitness_changed = on_fitness_changed,
                                      .departing = on_departing,
                                      .review_reload = review_reload,
                                      .join = on_join,
                                      .event = on_event,
                                      .message = on_message,
                                      .retained = on_retained,
                                      .is_stopping = is_stopping,
                                      .reload = on_reload,
                                      .reloaded = on_reloaded,
                                      .part = on_part,
                                      .stop = stop,
                                      .free = free_runners};
