// SPDX-License-Identifier: MIT
#include "orders_driver.h"

#include "base/os/clock.h"
#include "daemon/agent/agent.h"
#include "daemon/agent/maintenance.h"
#include "daemon/agent/stored_record.h"
#include "daemon/base/log.h"
#include "daemon/config/raw_values.h"
#include "daemon/verdict/monitor.h"
#include "local_service.h"
#include "orders_json.h"
#include "planned_move.h"
#include "service/agent/failover/runners.h"
#include "service/agent/failover/shard_holder.h"
#include "service/agent/incidents/incidents.h"
#include "service/rules/progress_text.h"
#include "service/rules/service_state.h"

#include "asyncactor/voting.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <uv.h>

#define REWRITE_NS (10 * NS_PER_S) // after a failed write
#define SLOW_NS NS_PER_S           // a step that lasts longer is shown in detail

enum { STEPS_MAX = 1000, MESSAGE_MAX_BYTES = 2048 };

struct driver {
    struct orders orders; // first, because the group points to it
    struct agent_group *group;
    struct operation operation;
    json_t *steps;          // of the operation, as texts
    int64_t step_ns;        // when its progress last changed
    struct host_report own; // its counters and the last drill
    char whereabouts[PROGRESS_LINE_BYTES];
    int64_t digest;
    bool waits_for_all;
    bool is_flushing; // the response to `disable` or `enable` waits for the disk
    struct stored_record record;
    int64_t written_ns;
    bool is_rewriting;           // the last write repeats one that has failed
    struct host_request request; // to be carried out outside of the library's callback
    char requester[ORDERS_NAME_BYTES];
    uv_timer_t timer;
};

static struct driver *driver_of(const struct agent_group *group)
{
    return (struct driver *)group->orders;
}

static bool has_key(const struct agent_group *group)
{
    return raw_values_text(group->agent->settings->raw_values, "key-file") != NULL;
}

static struct orders_view view_of(const struct driver *driver)
{
    const struct agent_group *group = driver->group;
    struct actor_params params = {0};
    actor_params(group->actor, &params);
    return (struct orders_view){.now_ns = clock_boottime_ns(),
                                .gap_ns = params.gap_ns,
                                .cycle_ns = params.cycle_ns,
                                .time_s = clock_realtime_ms() / 1000,
                                .election_ns =
                                    group->settings->is_strict ? group->settings->election_ns : 0,
                                .has_key = has_key(group),
                                .waits_for_all = driver->waits_for_all,
                                .has_leader = agent_group_steady_leader(group) != NULL};
}

static struct host_report report_of(struct driver *driver)
{
    static const int disk_flags[] = {[STORED_RECORD_ON_DISK] = REPORT_STORED,
                                     [STORED_RECORD_FAILED] = REPORT_NO_DISK,
                                     [STORED_RECORD_NO_DIRECTORY] = REPORT_NO_DISK};
    // A failed start ends the proof of an earlier drill.
    if ((driver->orders.self->troubles & TROUBLE_FAILED_START) != 0 &&
        driver->own.drill.time_s != 0) {
        driver->own.drill = (struct drill_result){0};
        driver->orders.is_dirty = true;
    }
    struct host_report report = driver->own;
    report.prefer = actor_config_prefer(driver->group->settings->config);
    report.optional_failures = MAX(driver->group->optional_failures, 0);
    report.flags = local_service_flags(driver->group, &driver->digest) |
                   disk_flags[stored_record_state(&driver->record)];
    // A disk counts as failed until the repeated write has succeeded.
    if (driver->is_rewriting && stored_record_state(&driver->record) == STORED_RECORD_WRITING) {
        report.flags |= REPORT_NO_DISK;
    }
    operation_report(&driver->operation, &report);
    if (report.drill.digest != driver->digest) {
        report.drill = (struct drill_result){.digest = driver->digest};
    }
    return report;
}

// --- Effects -------------------------------------------------------------------------------------

static void respond(struct driver *driver, struct action_result result)
{
    orders_json_copy_text(driver->orders.response.error, ORDERS_TEXT_BYTES, result.reason);
}

static void move(struct driver *driver)
{
    const struct host_record *issuer = host_table_find(driver->orders.hosts, driver->requester);
    bool is_drill = issuer != NULL && host_reports(issuer, REPORT_DRILLING);
    struct role_end why = {.cause = is_drill ? INCIDENT_DRILL : INCIDENT_MOVE};
    snprintf(why.detail, sizeof why.detail, "ordered on %s", driver->requester);
    respond(driver, planned_move(driver->group, driver->request.node, &why));
}

static void carry_out(struct driver *driver, const struct orders_view *view)
{
    const struct host_request *request = &driver->request;
    const char *error = NULL;
    if (request->verb == VERB_RECORD_DRILL) {
        driver->own.drill = (struct drill_result){view->time_s, request->outage_ms, driver->digest};
        driver->orders.is_dirty = true;
        return;
    }
    log_printf(ACTOR_LOG_NOTICE, "group %s: `actorctl %s` was given on %s",
               driver->group->settings->name, verb_name(request->verb), driver->requester);
    if (verb_switches_host(request->verb) && !view->has_key) {
        error = "the group has no key";
    } else if (verb_switches_host(request->verb)) {
        enum participation wanted =
            request->verb == VERB_ENABLE ? PARTICIPATION_ENABLED : PARTICIPATION_DISABLED;
        respond(driver, action_participate(driver->group, wanted));
    } else if (driver->orders.mode.kind != MODE_RUNNING) {
        error = "the service is stopped or paused";
    } else if (request->verb == VERB_MOVE) {
        move(driver);
    } else {
        error = local_service_restart(driver->group);
        if (error == NULL) {
            // Shards restart on every host, so each entry names its own.
            const char *node = driver->group->held_shards > 0 ? NULL : driver->requester;
            incidents_note(driver->group, INCIDENT_RESTART, node, NULL);
        }
    }
    if (error != NULL) {
        orders_json_copy_text(driver->orders.response.error, ORDERS_TEXT_BYTES, error);
    }
}

static void follow_flush(struct driver *driver)
{
    enum stored_record_state state = maintenance_state();
    char *error = driver->orders.response.error;
    if (!driver->is_flushing || state == STORED_RECORD_WRITING) {
        return;
    }
    driver->is_flushing = false;
    driver->orders.send_ns = 0;
    if (state == STORED_RECORD_FAILED && error[0] == '\0') {
        orders_json_copy_text(error, ORDERS_TEXT_BYTES,
                              "the change is in force, but not on disk; repair the state directory "
                              "there, and repeat the command");
    }
}

static void store(struct driver *driver, int64_t now_ns)
{
    // Repeat a failed write sooner while a command waits, so that a repaired disk does not fail it.
    bool is_watched = now_ns < driver->orders.watched_until_ns;
    int64_t pause_ns = is_watched ? driver->group->state.gap_ns / 2 : REWRITE_NS;
    bool must_repeat = stored_record_state(&driver->record) == STORED_RECORD_FAILED &&
                       now_ns - driver->written_ns >= pause_ns;
    if (driver->orders.is_dirty || must_repeat) {
        json_t *record = orders_json_record(&driver->orders, &driver->own);
        stored_record_write(&driver->record, record);
        json_decref(record);
        driver->is_rewriting = !driver->orders.is_dirty;
        driver->orders.is_dirty = false;
        driver->written_ns = now_ns;
    }
}

static void review(uv_timer_t *timer);

static void review_soon(struct driver *driver)
{
    uv_timer_start(&driver->timer, review, 0, 0);
}

// No operator watches an order that a host brings back from an absence.
static void report_late_order(struct driver *driver, const char *sender)
{
    const struct mode *mode = &driver->orders.mode;
    bool is_stop = mode->kind == MODE_STOPPED;
    char detail[SENTENCE_BYTES] = "";
    sentence_add(detail, "",
                 "an earlier order from %s has only now arrived with %s; `actorctl %s` ends it",
                 mode->issuer, sender, is_stop ? "start" : "resume");
    log_printf(ACTOR_LOG_WARNING, "group %s: %s the service: %s", driver->group->settings->name,
               is_stop ? "stopping" : "pausing", detail);
    incidents_note(driver->group, is_stop ? INCIDENT_STOP : INCIDENT_PAUSE, NULL, detail);
}

static void receive(struct driver *driver, const char *sender, const struct orders_message *message)
{
    const struct orders_view view = view_of(driver);
    struct orders_message copy = *message;
    copy.request.id = driver->request.id == 0 ? copy.request.id : 0; // its sender repeats it
    bool was_running = driver->orders.mode.kind == MODE_RUNNING &&
                       host_reports(driver->orders.self, REPORT_ACTIVE);
    if (orders_receive(&driver->orders, &view, sender, &copy)) {
        driver->request = copy.request;
        orders_copy_name(driver->requester, sender);
    }
    if (was_running && driver->orders.is_late) {
        report_late_order(driver, sender);
    }
    operation_receive(&driver->operation, &copy);
    review_soon(driver);
}

static void send_message(struct driver *driver, const struct orders_message *message)
{
    char text[MESSAGE_MAX_BYTES];
    struct actor *actor = driver->group->actor;
    size_t len = orders_json_encode(message, text, MIN(sizeof text, actor_tell_max(actor)));
    if (len > 0) {
        actor_tell(actor, text, len);
    } else if (message->inquiry == INQUIRY_WATCH) {
        log_printf(ACTOR_LOG_WARNING,
                   "group %s: an order does not fit into a packet; use shorter node names",
                   driver->group->settings->name);
    }
    receive(driver, driver->orders.self->name, message);
}

// The last entry is replaced in a full list, so that the outcome is never lost.
static void note_progress(struct driver *driver, const struct orders_view *view, bool is_slow)
{
    const struct host_record subject = runners_record(driver->group, driver->operation.subject);
    const struct progress_facts facts = {.operation = &driver->operation,
                                         .orders = &driver->orders,
                                         .view = view,
                                         .subject = &subject,
                                         .summary = monitor_summary(driver->group),
                                         .is_slow = is_slow};
    char text[PROGRESS_LINE_BYTES];
    size_t count = json_array_size(driver->steps);
    const char *last = json_string_value(json_array_get(driver->steps, count - 1));
    progress_text(&facts, text);
    progress_whereabouts(&facts, driver->whereabouts);
    bool is_repeated = last != NULL && strncmp(last, text, strlen(text)) == 0;
    if (!is_repeated) {
        json_array_remove(driver->steps, STEPS_MAX - 1);
        json_array_append_new(driver->steps, json_string(text));
    }
}

static void operate(struct driver *driver, const struct orders_view *view,
                    struct orders_message *message)
{
    static const enum incident_cause causes[] = {[VERB_STOP] = INCIDENT_STOP,
                                                 [VERB_START] = INCIDENT_START,
                                                 [VERB_PAUSE] = INCIDENT_PAUSE,
                                                 [VERB_RESUME] = INCIDENT_RESUME};
    struct operation *op = &driver->operation;
    int64_t version = op->version;
    enum progress progress = op->progress;
    operation_step(op, &driver->orders, view, message);
    if (op->version != version) {
        incidents_note(driver->group, causes[op->verb], NULL, op->reason);
    }
    driver->step_ns = op->progress != progress ? view->now_ns : driver->step_ns;
    note_progress(driver, view, view->now_ns - driver->step_ns >= SLOW_NS);
    orders_review(&driver->orders, view);
}

static void review(uv_timer_t *timer)
{
    struct driver *driver = timer->data;
    struct agent_group *group = driver->group;
    struct orders *orders = &driver->orders;
    struct orders_view view = view_of(driver);
    struct orders_message message = {0};
    if (driver->request.id != 0) {
        carry_out(driver, &view);
        driver->request.id = 0;
        driver->is_flushing = verb_switches_host(driver->request.verb);
    }
    follow_flush(driver);
    view.is_flushing = driver->is_flushing;
    store(driver, view.now_ns);
    view.report = report_of(driver);
    const struct service_context context = runners_context(group);
    view.resources = service_state_probe_facts(runners_service(group), &context);
    if (view.report.failures != orders->self->report.failures) {
        memcpy(message.failure, driver->operation.failure, sizeof message.failure);
    }
    orders_review(orders, &view);
    if (operation_is_running(&driver->operation)) {
        operate(driver, &view, &message);
    }
    if (orders->bar == BAR_STOPPED) {
        incidents_resign(group, INCIDENT_STOP, orders->mode.reason);
    }
    local_service_instruct(group, orders);
    actor_strict_keep_leadership(group->strict, orders->bar == BAR_STOPPED);
    agent_group_set_disabled(group, DISABLED_BY_ORDER, orders->bar != BAR_NONE);
    if (orders_compose(orders, &view, &message)) {
        send_message(driver, &message);
        return;
    }
    int64_t wait_ns = orders_next_ns(orders, &view) - view.now_ns;
    if (orders->is_dirty || view.now_ns < orders->watched_until_ns) {
        wait_ns = MIN(wait_ns, OPERATION_POLL_MS * NS_PER_MS);
    }
    if (!uv_is_active((uv_handle_t *)timer)) {
        uv_timer_start(timer, review, (uint64_t)(MAX(wait_ns, 0) / NS_PER_MS + 1), 0);
    }
}

// --- The API -------------------------------------------------------------------------------------

int64_t orders_driver_probe(const struct agent_group *group)
{
    const struct driver *driver = driver_of(group);
    return driver != NULL ? driver->orders.probes.pending : 0;
}

bool orders_driver_holds_start(const struct agent_group *group)
{
    const struct driver *driver = driver_of(group);
    return driver != NULL && driver->orders.probes.holds_start;
}

void orders_driver_notify(struct agent_group *group, const json_t *failure)
{
    struct driver *driver = driver_of(group);
    if (driver == NULL) {
        return;
    }
    int64_t epoch = (int64_t)actor_epoch(group->actor);
    bool has_started = agent_group_is_steady(group) && runners_service(group)->is_active &&
                       !orders_driver_holds_start(group);
    if (driver->waits_for_all && has_started && epoch > driver->own.run_epoch) {
        driver->own.run_epoch = epoch;
        driver->orders.is_dirty = true;
    }
    if (failure != NULL) {
        const char *resource = "", *cause = "";
        char text[SENTENCE_BYTES] = "";
        json_unpack((json_t *)failure, "{s?s, s?s}", "resource", &resource, "cause", &cause);
        sentence_add(text, "", "%s", resource);
        sentence_add(text, " ", "%s", cause);
        orders_json_copy_text(driver->operation.failure, ORDERS_TEXT_BYTES, text);
        driver->own.failures++;
    }
    local_service_instruct(group, &driver->orders);
    review_soon(driver);
}

// Returns an error, or NULL.
static const char *read_order(const json_t *body, struct operation *op)
{
    const char *verb = "", *reason = "";
    json_t *node = NULL;
    int is_forced = 0;
    if (json_unpack((json_t *)body, "{s:s, s?o, s?s, s?b !}", "order", &verb, "node", &node,
                    "reason", &reason, "force", &is_forced) != 0) {
        return "the body must have the text order, and may have the texts node and reason, and the "
               "flag force";
    }
    while (op->verb <= VERB_ENABLE && strcmp(verb_name(op->verb), verb) != 0) {
        op->verb++;
    }
    if (op->verb > VERB_ENABLE) {
        return "unknown order (allowed: stop, start, pause, resume, restart, move, drill, disable, "
               "enable)";
    }
    if (op->verb != VERB_MOVE && (node != NULL) != verb_switches_host(op->verb)) {
        return "disable and enable need a node, move may have one, and other orders take none";
    }
    if (node != NULL && !condition_is_text(node, ORDERS_NAME_BYTES - 1)) {
        return "a node's name has 1 to 64 bytes, and no control characters";
    }
    if (strlen(reason) >= sizeof op->reason) {
        return "a reason may have at most 200 bytes";
    }
    orders_copy_name(op->node, node != NULL ? json_string_value(node) : "");
    orders_json_copy_text(op->reason, sizeof op->reason, reason);
    op->is_forced = is_forced;
    return NULL;
}

static void add_candidate(void *orders, const struct actor_other *other)
{
    struct host_record *host = orders_add(orders, other->name, false);
    if (host != NULL) {
        host->may_serve = true;
    }
}

// A member that this agent has never heard, such as a frozen one, may have hooks or shards. Where
// the service consists of those, every member must respond.
static void find_candidates(struct driver *driver)
{
    struct orders *orders = &driver->orders;
    FOR_RECORDS (host, orders->hosts) {
        host->may_serve = false;
    }
    if (orders->self->serves && !runners_record(driver->group, orders->self->name).wants_service) {
        actor_others(driver->group->actor, add_candidate, orders);
    }
}

static bool begin(struct driver *driver, const json_t *body, struct response *response)
{
    // The identifier has the time, and leaves room for the requests of a drill.
    struct operation next = {.id = MAX(clock_realtime_ms() * 1000, driver->operation.id + 1000)};
    const char *error = read_order(body, &next);
    if (error != NULL) {
        response_error(response, 400, "%s", error);
        return false;
    }
    if (!operation_begin(&driver->operation, &next, driver->orders.self->name)) {
        response_error(response, 409,
                       "`actorctl %s` is still in progress on this host; wait for it",
                       verb_name(driver->operation.verb));
        return false;
    }
    json_array_clear(driver->steps);
    driver->whereabouts[0] = '\0';
    if (driver->operation.interrupted[0] != '\0') {
        json_array_append_new(driver->steps,
                              json_sprintf("interrupting `actorctl %s`",
                                           verb_name(driver->operation.interrupted_verb)));
    }
    find_candidates(driver);
    review_soon(driver);
    return true;
}

void control_order(struct agent_group *group, const json_t *body, struct response *response)
{
    struct driver *driver = driver_of(group);
    if (driver == NULL || (body == NULL && driver->operation.id == 0)) {
        response_error(response, 404, "no order was given since this agent has joined the group");
        return;
    }
    if (body != NULL && !begin(driver, body, response)) {
        return;
    }
    const struct operation *op = &driver->operation;
    const char *outcome = operation_has_failed(op) ? "failed" : "done";
    json_t *state =
        json_pack("{s:I, s:s, s:s, s:O, s:s}", "id", (json_int_t)op->id, "order",
                  verb_name(op->verb), "state", operation_is_running(op) ? "running" : outcome,
                  "steps", driver->steps, "service", driver->whereabouts);
    response->body = json_dumps(state, 0);
    json_decref(state);
}

// --- Module callbacks ----------------------------------------------------------------------------

static void on_event(void *self, struct agent_group *group, const struct actor_event *event,
                     const char *json)
{
    struct driver *driver = driver_of(group);
    (void)self;
    (void)json;
    if (driver == NULL) {
        return;
    }
    if (event->type == ACTOR_EVENT_LINK_UP) {
        orders_connect(&driver->orders);
    } else if (event->type == ACTOR_EVENT_JOIN) {
        const struct orders_view view = view_of(driver);
        orders_inform(&driver->orders, &view);
    }
    if (driver->orders.self->serves || shard_holder_has_program(group)) {
        review_soon(driver);
    }
}

static void on_message(void *self, struct agent_group *group, const char *sender,
                       const void *payload, size_t len)
{
    struct driver *driver = driver_of(group);
    struct orders_message message;
    (void)self;
    if (driver == NULL) {
        return;
    }
    if (orders_json_decode(payload, len, &message)) {
        receive(driver, sender, &message);
        return;
    }
    // The announcement of a host's runners may arrive before any of its messages about orders.
    const struct host_record host = runners_record(group, sender);
    if (host.wants_service && host.condition.obstacle_kind != OBSTACLE_NEVER_LEADS) {
        orders_add(&driver->orders, sender, true);
    }
}

static void read_settings(struct driver *driver)
{
    const struct agent_group *group = driver->group;
    const struct group_settings *settings = group->settings;
    const char *name = NULL;
    for (unsigned i = 0; (name = actor_config_voter(settings->config, i)) != NULL; i++) {
        struct host_record *host = orders_add(&driver->orders, name, false);
        if (host != NULL) {
            host->is_voter = true;
        }
    }
    driver->waits_for_all = settings->waits_for_all;
    if (driver->waits_for_all && driver->record.file == NULL) {
        log_printf(ACTOR_LOG_WARNING,
                   "group %s: wait-for-all cannot record which host ran the service last; set "
                   "STATE_DIRECTORY",
                   settings->name);
    }
}

// The stored mode applies before the node joins.
static void on_join(void *self, struct agent_group *group, bool *has_memory)
{
    struct driver *driver = runners_hosts(group) != NULL ? calloc(1, sizeof *driver) : NULL;
    (void)self;
    if (driver == NULL) {
        *has_memory = false;
        return;
    }
    struct orders *orders = &driver->orders;
    group->orders = orders;
    driver->group = group;
    driver->steps = json_array();
    orders_init(orders, runners_hosts(group), &(struct mode){0}, clock_boottime_ns());
    json_t *record =
        stored_record_open(&driver->record, group, "orders", ORDERS_RECORD_FORMAT, has_memory);
    bool is_invalid = record != NULL && !orders_json_restore(record, orders, &driver->own);
    if (is_invalid || driver->record.is_unread) {
        orders->is_mode_lost = orders->is_dirty = true;
        log_printf(ACTOR_LOG_WARNING, "group %s: the stored order is invalid; asking other hosts",
                   group->settings->name);
    }
    json_decref(record);
    read_settings(driver);
    orders_connect(orders);
    agent_group_set_disabled(group, DISABLED_BY_ORDER,
                             orders->mode.kind != MODE_RUNNING || driver->waits_for_all ||
                                 orders->is_mode_lost);
    uv_timer_init(actor_link_loop(group->agent->link), &driver->timer);
    driver->timer.data = driver;
    review_soon(driver);
}

// A reload is the operator's way to declare that the absent members are gone for good.
// This includes the groups that it has joined again, as for new voters.
static void on_reloaded(void *agent, const struct reload_report *report)
{
    if (report->errors.count > 0 || report->restart_cause != NULL) {
        return;
    }
    for (struct agent_group *group = NULL; (group = agent_next_group(agent, group)) != NULL;) {
        struct driver *driver = driver_of(group);
        if (driver == NULL) {
            continue;
        }
        orders_forget(&driver->orders);
        FOR_RECORDS (host, driver->orders.hosts) {
            on_message(agent, group, host->name, "", 0);
        }
        read_settings(driver);
        review_soon(driver);
    }
}

static void free_driver(uv_handle_t *timer)
{
    free(timer->data);
}

static void on_part(void *self, struct agent_group *group)
{
    struct driver *driver = driver_of(group);
    (void)self;
    if (driver != NULL) {
        store(driver, clock_boottime_ns());
        stored_record_close(&driver->record);
        json_decref(driver->steps);
        uv_close((uv_handle_t *)&driver->timer, free_driver);
        group->orders = NULL;
    }
}

static enum status open_orders(struct agent *agent, void **self)
{
    agent->move_service = planned_move_on_request;
    *self = agent; // each group points to its own state
    return STATUS_OK;
}

const struct module orders_module = {.open = open_orders,
                                     .join = on_join,
                                     .event = on_event,
                                     .message = on_message,
                                     .reloaded = on_reloaded,
                                     .part = on_part};
