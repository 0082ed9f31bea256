// SPDX-License-Identifier: MIT
// The module for the event `alert`, which runs presence/alerts for each receiver.
#include "alert_body.h"
#include "alert_nodes.h"
#include "alert_record.h"
#include "alert_text.h"
#include "base/format/exact_json.h"
#include "base/os/clock.h"
#include "base/util/hash.h"
#include "daemon/agent/events_link.h"
#include "daemon/agent/stored_record.h"
#include "daemon/agent/uv_handle.h"
#include "daemon/base/log.h"
#include "daemon/hooks/hook_event.h"
#include "daemon/hooks/notifier.h"
#include "daemon/register/register_query.h"
#include "daemon/verdict/monitor.h"

#include "asyncactor/client.h"
#include "asyncactor/voting.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <uv.h>

#define POLL_NS NS_PER_S        // of the register, so that a burst costs one survey
#define STORE_NS (2 * NS_PER_S) // a disk that hangs delays a message no longer
#define STORE_POLL_NS (10 * NS_PER_MS)

struct receiver {
    struct receiver *next;
    struct group_alerts *alerts;
    uint64_t key;
    struct notifier notifier;
    struct alert_sender sender;
    struct alert_follower follower;
    struct alert_news news;
    bool has_news;      // `news` is for the present records and the last delivery
    char *message;      // waits until the attempt is stored
    int64_t send_by_ns; // the end of that wait; 0: there is none
    bool wants_test, is_testing;
};

struct group_alerts {
    struct agent_group *group;
    struct receiver *receivers;
    struct stored_record file;
    bool is_unsaved;
    uv_timer_t timer;
    int64_t ran_ns;  // when the timer last ran
    int64_t woke_ns; // when it last ran after a suspend
    struct alert_names names;
    uint64_t revision; // of the register, at the last survey
    int64_t review_ns; // of the next survey at the latest
    bool has_composed; // in this run of the timer
    struct alert_word test;
};

struct alerts {
    struct group_alerts *groups[GROUPS_MAX]; // NULL until the group has a receiver
    int64_t responded_ns[GROUPS_MAX];        // when this agent last responded to a question (AL15)
};

static struct receiver *first_receiver(const struct group_alerts *alerts)
{
    return alerts != NULL ? alerts->receivers : NULL;
}

#define FOR_RECEIVERS(to, alerts) \
    for (struct receiver * (to) = first_receiver(alerts); (to) != NULL; (to) = (to)->next)

// --- The register --------------------------------------------------------------------------------

static struct alert_times times_of(const struct agent_group *group)
{
    struct actor_params params;
    actor_params(group->actor, &params);
    return (struct alert_times){.now_ns = clock_boottime_ns(),
                                .gap_ns = params.gap_ns,
                                .wait_ns = group->settings->alert_wait_ns,
                                .interval_ns = group->settings->alert_interval_ns,
                                .repeat_ns = group->settings->alert_repeat_ns,
                                .is_interval_set = group->settings->has_alert_interval};
}

static void send_question(const struct agent_group *group, const struct alert_question *question)
{
    uint8_t bytes[ALERT_QUESTION_BYTES];
    actor_tell(group->actor, bytes, alert_question_encode(question, bytes));
}

static void survey(struct group_alerts *alerts, const struct alert_times *times)
{
    const bool was_incomplete = alerts->names.is_incomplete;
    struct alert_survey request = {.group = alerts->group,
                                   .self = actor_link_name(alerts->group->agent->link),
                                   .times = times,
                                   .now_ms = clock_realtime_ms(),
                                   .covered_ns = times->now_ns,
                                   .leave_after_ns = alerts->group->settings->leave_after_ns,
                                   .is_caught_up = register_is_caught_up(alerts->group)};
    FOR_RECEIVERS (to, alerts) {
        request.covered_ns = MIN(request.covered_ns, to->sender.last.covered_ns);
        to->has_news = false;
    }
    alerts->revision = register_revision(alerts->group);
    const struct alert_question question = alert_nodes_survey(&alerts->names, &request);
    if (question.count > 0) {
        send_question(alerts->group, &question);
    }
    alert_names_survey(&alerts->names, &request);
    alerts->review_ns = alerts->names.review_ns;
    if (alerts->names.is_incomplete && !was_incomplete) {
        log_printf(ACTOR_LOG_WARNING, "group %s: out of memory; alerts may be late or lack names",
                   alerts->group->settings->name);
    }
}

static void refresh(struct group_alerts *alerts, const struct alert_times *times)
{
    const bool has_changed = alerts->revision != register_revision(alerts->group);
    const bool is_caught_up = register_is_caught_up(alerts->group);
    if (has_changed || is_caught_up != alerts->names.is_current ||
        times->now_ns >= alerts->review_ns) {
        survey(alerts, times);
    }
}

static void update_news(struct receiver *to, const struct alert_times *times)
{
    struct group_alerts *alerts = to->alerts;
    const struct alert_names *names = &alerts->names;
    struct alert_knowledge *knowledge = &to->follower.knowledge;
    if (to->has_news || !names->is_current) {
        return;
    }
    if (alert_knowledge_update(knowledge, names->records, names->count, &to->sender.last, times)) {
        alerts->is_unsaved = true;
    }
    to->news = alert_news_survey(knowledge, names->records, names->count, names->muted_ns, times);
    to->has_news = true;
    alerts->review_ns = MIN(alerts->review_ns, to->news.review_ns);
}

// A broker's failure may begin with "HOST port N: ", and the alert names that address already.
static const char *skip_address(const char *reason)
{
    int skipped = 0;
    (void)sscanf(reason, "%*s port %*[0-9]: %n", &skipped);
    return reason + skipped;
}

static void note_transport(void *context, const struct actor_transport_state *state)
{
    struct alert_request *request = context;
    if (request->server.text[0] == '\0') {
        request->server = alert_server(state->url);
        request->failure = alert_phrase(state->is_up ? "" : skip_address(state->reason));
    }
}

// A link is down only if all its transports are. Otherwise the stations' broker is at fault.
static void describe_blindness(struct alert_request *request, const struct agent *agent)
{
    const struct actor_link *link = agent->link;
    if (actor_link_is_up(link)) {
        link = events_link_of(agent->events_link, agent);
    }
    request->has_broker = events_link_brokers(link).exists;
    actor_link_transports(link, note_transport, request);
}

static bool is_command_barred(const struct agent_group *group)
{
    // Raft and a witness have their own connections, over which this node may yet win the role.
    if (group->settings->is_strict || actor_config_voters(group->settings->config) > 0) {
        return false;
    }
    // A long lease may keep the role without a link.
    if (group->departure.is_steady || group->departure.is_stopping) {
        return false;
    }
    // A standby that lacks only the stations' broker can take over at any time.
    return group->agent->settings->command != NULL && !actor_link_is_up(group->agent->link);
}

// Returns NULL if out of memory. A retry with the same news has the same `id`.
static char *compose(const struct receiver *to, const struct alert_times *times, const char *test)
{
    const struct agent_group *group = to->alerts->group;
    const struct alert_set *missing = &to->alerts->names.missing;
    struct alert_request request = {.group = group,
                                    .group_name = group->settings->name,
                                    .node = actor_link_name(group->agent->link),
                                    .names = &to->alerts->names,
                                    .knowledge = &to->follower.knowledge,
                                    .times = times,
                                    .blindness = register_blindness(group),
                                    .test = test,
                                    .unreported_blind_ns = to->sender.unreported_blind_ns,
                                    .has_broker = events_link_brokers(group->agent->link).exists,
                                    .lacks_stations =
                                        to->sender.last.set.has_stations && !missing->has_stations};
    if (request.blindness != NULL) {
        describe_blindness(&request, group->agent);
        request.is_command_barred = is_command_barred(group);
    } else {
        CALL_MODULES(group->agent, recall_command, group, &request.is_command_failing);
        // AL7: the alarm may have said that this line does not run the command.
        const bool follows_alarm = to->sender.has_sent_blind || to->sender.has_failed_blind;
        if (follows_alarm && group->agent->settings->command != NULL) {
            request.command_host = monitor_service_host(group);
        }
    }
    int64_t time_ns = test != NULL ? times->now_ns : to->sender.last.time_ns;
    uint64_t id = murmur_mix((uint64_t)time_ns) + missing->hash;
    id += request.blindness != NULL ? 1 : to->news.items_hash;
    to->alerts->has_composed = true;
    json_t *event = hook_event_new(HOOK_EVENT_ALERT, request.group_name, request.node);
    json_object_set_new(event, "id", json_sprintf("%016" PRIx64, id));
    bool is_whole = json_object_update_new(event, alert_body(&request)) == 0;
    char *json = is_whole ? exact_json_dumps(event, 0) : NULL;
    json_decref(event);
    return json;
}

// --- Steps ---------------------------------------------------------------------------------------

static struct alert_record record_of(struct receiver *to, const struct alert_times *times)
{
    return (struct alert_record){to->key, &to->sender.last, &to->follower.knowledge,
                                 &to->alerts->names, times};
}

static json_t *encode(const struct group_alerts *alerts)
{
    const struct alert_times times = times_of(alerts->group);
    json_t *file = json_object();
    FOR_RECEIVERS (to, alerts) {
        const struct alert_record record = record_of(to, &times);
        alert_record_encode(file, &record);
    }
    return file;
}

static void save(struct group_alerts *alerts)
{
    json_t *file = encode(alerts);
    stored_record_write(&alerts->file, file);
    json_decref(file);
    alerts->is_unsaved = false;
}

static void note_member(void *has_member, const struct actor_other *other)
{
    if (other->back_by_ns == 0) {
        *(bool *)has_member = true;
    }
}

static bool needs_ack(const struct agent_group *group)
{
    bool has_member = false;
    actor_others(group->actor, note_member, &has_member);
    return has_member && events_link_is_one_broker(group->agent->link);
}

// Returns the next deadline.
static int64_t step(struct receiver *to, const struct alert_times *times, struct alert_input input)
{
    const struct agent_group *group = to->alerts->group;
    const struct alert_names *names = &to->alerts->names;
    const char *self = actor_link_name(group->agent->link);
    update_news(to, times);
    const bool is_first_by_name = names->blind_order.before_by_name < ALERT_BLIND_SENDERS;
    const struct alert_facts facts = {.times = *times,
                                      .ready_ns = notifier_ready_ns(&to->notifier),
                                      .acked_ns = actor_link_proven(group->agent->link),
                                      .needs_ack = needs_ack(group),
                                      .self = self,
                                      .is_hearing = register_blindness(group) == NULL,
                                      .is_caught_up =
                                          names->is_current && register_is_caught_up(group),
                                      .sees_station_agent = names->sees_station_agent,
                                      .is_muted = register_is_muted(group, self),
                                      .has_pending_leave = names->has_pending_leave,
                                      .station_agents = names->station_agents,
                                      .agents_before = blind_order_rank(&names->blind_order),
                                      .blind_delay_ns = blind_order_delay_ns(&names->blind_order),
                                      .is_first_by_name = is_first_by_name,
                                      .missing = names->missing,
                                      .news = to->news};
    const struct alert_delivery before = to->sender.last;
    const struct alert_effects effects = alert_sender_step(&to->sender, &facts, &input);
    const struct alert_delivery *last = &to->sender.last;
    if (before.is_known != last->is_known || before.time_ns != last->time_ns ||
        before.covered_ns != last->covered_ns) {
        to->alerts->is_unsaved = true;
        to->has_news = false;
    }
    if (effects.has_tell) {
        uint8_t bytes[ALERT_TELL_BYTES];
        alert_tell_encode(&effects.tell, to->key, bytes);
        actor_tell(group->actor, bytes, sizeof bytes);
    }
    if (effects.wants_ack) {
        actor_link_prove(group->agent->link);
    }
    if (effects.send != ALERT_NONE) {
        to->message = compose(to, times, NULL);
        to->send_by_ns = times->now_ns + STORE_NS;
    }
    return effects.deadline_ns;
}

static bool has_missed_timer(const struct group_alerts *alerts, int64_t now_ns)
{
    return now_ns - alerts->ran_ns > POLL_NS + REGISTER_STALL_GAPS * alerts->group->state.gap_ns;
}

// AL5: whether a suspend has come since the message was composed. A socket's callback may ask
// before the timer has noticed that.
static bool is_outdated(void *context)
{
    const struct receiver *to = context;
    if (to->is_testing) {
        return false;
    }
    return to->sender.attempted_ns < to->alerts->woke_ns ||
           has_missed_timer(to->alerts, clock_boottime_ns());
}

// AL1: the file says "unknown" before the message leaves. Returns when to call again.
static int64_t send_when_stored(struct receiver *to, int64_t now_ns)
{
    if (to->send_by_ns == 0) {
        return ALERT_NEVER;
    }
    bool is_writing = stored_record_state(&to->alerts->file) == STORED_RECORD_WRITING;
    if (now_ns < to->send_by_ns && (is_writing || to->alerts->is_unsaved)) {
        return now_ns + STORE_POLL_NS;
    }
    notifier_send(&to->notifier, to->message, NOTIFIER_KEEP);
    free(to->message);
    to->message = NULL;
    to->send_by_ns = 0;
    return ALERT_NEVER;
}

static void send_test(struct receiver *to, const struct alert_times *times)
{
    char *json = compose(to, times, to->alerts->test.text);
    to->wants_test = false;
    to->is_testing = true;
    notifier_hurry(&to->notifier);
    notifier_send(&to->notifier, json, NOTIFIER_LAST_ATTEMPT);
    free(json);
}

// Returns when to call again.
static int64_t run(struct receiver *to, const struct alert_times *times)
{
    // A message may take several walks of a large register, so the loop runs between two.
    if (to->alerts->has_composed) {
        return times->now_ns;
    }
    if (to->wants_test && !to->is_testing && to->sender.attempt == ALERT_NONE) {
        send_test(to, times);
    }
    int64_t step_ns = step(to, times, (struct alert_input){.type = ALERT_INPUT_TIMER});
    int64_t send_ns = send_when_stored(to, times->now_ns);
    return MIN(step_ns, send_ns);
}

static void on_timer(uv_timer_t *timer)
{
    struct group_alerts *alerts = timer->data;
    const struct alert_times times = times_of(alerts->group);
    const int64_t now_ns = times.now_ns;
    int64_t due_ns = now_ns + POLL_NS;
    if (has_missed_timer(alerts, now_ns)) {
        alerts->woke_ns = now_ns;
    }
    alerts->ran_ns = now_ns;

    refresh(alerts, &times);
    alerts->has_composed = false;
    FOR_RECEIVERS (to, alerts) {
        int64_t next_ns = run(to, &times);
        due_ns = MIN(due_ns, next_ns);
    }
    if (alerts->is_unsaved) {
        save(alerts);
    }
    if (alerts->receivers != NULL) {
        uv_timer_start(timer, on_timer, (uint64_t)(MAX(due_ns - now_ns, 0) / NS_PER_MS) + 1, 0);
    }
}

static void wake(struct group_alerts *alerts)
{
    if (alerts != NULL) {
        uv_timer_start(&alerts->timer, on_timer, 0, 0);
    }
}

static void on_ended(void *context, enum notifier_outcome outcome)
{
    struct receiver *to = context;
    wake(to->alerts);
    if (to->is_testing) {
        to->is_testing = false;
        return;
    }
    const struct alert_times times = times_of(to->alerts->group);
    const bool is_delivered = outcome == NOTIFIER_DELIVERED;
    step(to, &times,
         (struct alert_input){.type = is_delivered ? ALERT_INPUT_DELIVERED : ALERT_INPUT_FAILED});
}

// --- Receivers -----------------------------------------------------------------------------------

static void free_receivers(struct receiver *first)
{
    while (first != NULL) {
        struct receiver *to = first;
        first = to->next;
        notifier_close(&to->notifier);
        alert_names_detach(&to->alerts->names, &to->follower);
        free(to->message);
        free(to);
    }
}

// Returns the link to the receiver, or the final NULL link.
static struct receiver **find(struct receiver **at, uint64_t key)
{
    while (*at != NULL && (*at)->key != key) {
        at = &(*at)->next;
    }
    return at;
}

static uint64_t random_seed(void)
{
    uint64_t seed = 0;
    uv_random(NULL, NULL, &seed, sizeof seed, 0, NULL);
    return seed;
}

// Returns NULL if out of memory.
static struct receiver *new_receiver(struct group_alerts *alerts, const struct hook_action *task,
                                     uint64_t key, const json_t *file)
{
    struct receiver *to = calloc(1, sizeof *to);
    if (to == NULL) {
        return NULL;
    }
    to->alerts = alerts;
    to->key = key;
    to->notifier = (struct notifier){
        .events = "alert", .ended = on_ended, .is_outdated = is_outdated, .context = to};
    to->news = (struct alert_news){.alarm_ns = ALERT_NEVER, .other_ns = ALERT_NEVER};
    if (!alert_names_attach(&alerts->names, &to->follower) ||
        !notifier_open(&to->notifier, actor_link_loop(alerts->group->agent->link),
                       alerts->group->settings->name, task)) {
        free_receivers(to);
        return NULL;
    }
    const struct alert_times times = times_of(alerts->group);
    const struct alert_record record = record_of(to, &times);
    alert_sender_init(&to->sender, &times, random_seed());
    // A greeting that all are there would read as an all-clear for a command that keeps failing,
    // so the receiver is taken to know that nobody is missing.
    if (alerts->group->agent->settings->restarts_job) {
        to->sender.last.is_known = true;
        to->sender.last.set.has_stations = alerts->group->settings->has_stations;
    }
    to->follower.knowledge.covered_ns = to->sender.last.covered_ns;
    alert_record_decode(file, &record);
    return to;
}

// Keeps the unchanged receivers, and restores the others from `file`. False: out of memory.
static bool configure(struct group_alerts *alerts, const json_t *file)
{
    const struct group_settings *settings = alerts->group->settings;
    struct receiver *old = alerts->receivers;
    bool has_memory = true;
    alerts->receivers = NULL;
    for (int i = 0; i < settings->hook_count; i++) {
        const struct hook *hook = &settings->hooks[i];
        const uint64_t key = hook_receiver_key(settings->hooks, i);
        struct receiver **end = find(&alerts->receivers, key), **kept = find(&old, key);
        if (!hook_event_matches(hook->events, HOOK_EVENT_ALERT) || *end != NULL) {
            continue;
        }
        if (*kept != NULL && hook_action_equal(&(*kept)->notifier.task, &hook->task)) {
            *end = *kept;
            *kept = (*end)->next;
        } else if ((*end = new_receiver(alerts, &hook->task, key, file)) == NULL) {
            has_memory = false;
            continue;
        }
        (*end)->next = NULL;
        (*end)->notifier.number = i + 1;
        notifier_set_alert_interval(&(*end)->notifier, settings->alert_interval_ns);
    }
    alerts->is_unsaved |= old != NULL;
    free_receivers(old);
    alerts->review_ns = 0;
    wake(alerts);
    return has_memory;
}

// --- Module callbacks ----------------------------------------------------------------------------

static struct group_alerts *alerts_of(const void *self, const struct agent_group *group)
{
    return ((const struct alerts *)self)->groups[group->number];
}

static bool has_receiver(const struct group_settings *settings)
{
    for (int i = 0; i < settings->hook_count; i++) {
        if (hook_event_matches(settings->hooks[i].events, HOOK_EVENT_ALERT)) {
            return true;
        }
    }
    return false;
}

static void on_join(void *self, struct agent_group *group, bool *has_memory)
{
    if (!has_receiver(group->settings)) {
        return;
    }
    struct group_alerts *alerts = calloc(1, sizeof *alerts);
    if (alerts == NULL) {
        *has_memory = false;
        return;
    }
    ((struct alerts *)self)->groups[group->number] = alerts;
    alerts->group = group;
    alerts->ran_ns = clock_boottime_ns();
    alerts->woke_ns = ALERT_LONG_AGO;
    alert_names_init(&alerts->names, random_seed());
    uv_timer_init(actor_link_loop(group->agent->link), &alerts->timer);
    alerts->timer.data = alerts;
    json_t *file =
        stored_record_open(&alerts->file, group, "alerts", ALERT_RECORD_FORMAT, has_memory);
    *has_memory &= configure(alerts, file);
    json_decref(file);
}

static void on_reload(void *self, struct agent_group *group, const struct group_settings *old,
                      bool *has_memory)
{
    struct group_alerts *alerts = alerts_of(self, group);
    (void)old;
    if (alerts == NULL) {
        on_join(self, group, has_memory);
        return;
    }
    json_t *file = encode(alerts);
    *has_memory &= configure(alerts, file);
    json_decref(file);
}

// An attempt in flight is ended. It is stored as unknown, so the next start makes up for it.
static void on_leave(void *self, struct agent_group *group)
{
    struct group_alerts *alerts = alerts_of(self, group);
    ((struct alerts *)self)->groups[group->number] = NULL;
    if (alerts != NULL) {
        if (alerts->is_unsaved) {
            save(alerts);
        }
        stored_record_close(&alerts->file);
        free_receivers(alerts->receivers);
        alert_names_free(&alerts->names);
        uv_close((uv_handle_t *)&alerts->timer, free_handle_data);
    }
}

static void on_event(void *self, struct agent_group *group, const struct actor_event *event,
                     const char *json)
{
    struct group_alerts *alerts = alerts_of(self, group);
    (void)json;
    if (event->type == ACTOR_EVENT_LINK_DOWN) {
        wake(alerts);
    }
    // A member's pending leave changes no row, and neither does the return that cancels it.
    const bool is_change = event->type == ACTOR_EVENT_LEAVE || event->type == ACTOR_EVENT_JOIN;
    if (is_change && alerts != NULL) {
        alerts->review_ns = 0;
    }
}

// AL15: an agent responds even if it has no receiver itself.
static void on_question(struct alerts *self, const struct agent_group *group, const char *sender,
                        const struct alert_question *question)
{
    const int64_t now_ns = clock_boottime_ns();
    const uint64_t own_key = register_key(actor_link_name(group->agent->link));
    int64_t *responded_ns = &self->responded_ns[group->number];
    if (alert_question_needs_response(question, own_key, now_ns - *responded_ns,
                                      group->state.gap_ns)) {
        *responded_ns = now_ns;
        send_question(group, &(struct alert_question){0});
    }

    struct group_alerts *alerts = alerts_of(self, group);
    struct name_view view;
    if (first_receiver(alerts) == NULL || !alerts->names.is_current) {
        return;
    }
    // A message that has waited through a suspend does not show who is alive now.
    if (has_missed_timer(alerts, now_ns) || !register_look_up(group, sender, &view)) {
        return;
    }
    alert_nodes_receive(&alerts->names, &view, question, now_ns);
    alerts->review_ns = 0;
}

static void on_message(void *self, struct agent_group *group, const char *sender,
                       const void *payload, size_t len)
{
    struct group_alerts *alerts = alerts_of(self, group);
    struct alert_input input = {.type = ALERT_INPUT_TELL, .sender = sender};
    struct alert_question question;
    uint64_t key;
    if (alert_question_decode(payload, len, &question)) {
        on_question(self, group, sender, &question);
        return;
    }
    if (alerts == NULL || !alert_tell_decode(payload, len, &key, &input.tell)) {
        return;
    }
    struct receiver *to = *find(&alerts->receivers, key);
    if (to == NULL) {
        return;
    }
    const struct alert_times times = times_of(group);
    // AL5: a receipt that has waited through a suspend would date its delivery too late.
    const bool has_just_woken = times.now_ns - alerts->woke_ns < alert_precision_ns(&times);
    if (has_just_woken || has_missed_timer(alerts, times.now_ns)) {
        return;
    }
    refresh(alerts, &times);
    step(to, &times, input);
    wake(alerts);
}

static void test_receivers(void *self, struct agent_group *group, const char *text)
{
    FOR_RECEIVERS (to, alerts_of(self, group)) {
        to->alerts->test = alert_word(text != NULL ? text : "");
        to->wants_test = true;
        wake(to->alerts);
    }
}

static void list_receivers(void *self, const struct agent_group *group, json_t *list)
{
    FOR_RECEIVERS (to, alerts_of(self, group)) {
        json_t *name = json_sprintf("hook %d (alert)", to->notifier.number);
        json_array_append_new(
            list, notifier_describe(&to->notifier, name, to->wants_test || to->is_testing));
    }
}

static void add_causes(void *self, const struct agent_group *group, struct causes *causes)
{
    FOR_RECEIVERS (to, alerts_of(self, group)) {
        // An error is outdated once another agent has delivered the alert, but not that of a test.
        bool is_pending = to->notifier.outcome == NOTIFIER_FAILED && !to->sender.last.is_known;
        if (is_pending || to->notifier.outcome == NOTIFIER_ABANDONED) {
            causes_add(causes, CAUSE_NOTIFICATION_FAILING, "an alert was not delivered to hook %d",
                       to->notifier.number);
        }
    }
}

static void check_settings(const struct settings *settings, const struct settings *running,
                           struct diagnostics *errors)
{
    (void)running;
    for (int i = 0; i < settings->group_count; i++) {
        if (settings->is_station && has_receiver(&settings->groups[i])) {
            diagnostics_add(errors, "on",
                            "a station knows no other node, and sends no `alert`; move the hook to "
                            "an agent with `stations`");
        }
    }
}

static enum status open_alerts(struct agent *agent, void **self)
{
    (void)agent;
    *self = calloc(1, sizeof(struct alerts));
    return *self != NULL ? STATUS_OK : STATUS_ERROR;
}

static const struct settings_review review = {.check = check_settings};

const struct module alerts_module = {.review = &review,
                                     .open = open_alerts,
                                     .join = on_join,
                                     .event = on_event,
                                     .message = on_message,
                                     .reload = on_reload,
                                     .test_receivers = test_receivers,
                                     .list_receivers = list_receivers,
                                     .add_causes = add_causes,
                                     .leave = on_leave,
                                     .part = on_leave,
                                     .free = free};
