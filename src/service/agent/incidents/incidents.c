// SPDX-License-Identifier: MIT
#include "incidents.h"

#include "base/os/atomic_file.h"
#include "base/os/clock.h"
#include "base/util/hash.h"
#include "daemon/agent/agent.h"
#include "daemon/agent/stored_record.h"
#include "daemon/agent/uv_handle.h"
#include "daemon/config/raw_values.h"
#include "daemon/hooks/hooks.h"
#include "daemon/verdict/monitor.h"
#include "job_failure.h"
#include "outbox.h"
#include "service/agent/failover/group_mode.h"
#include "service/agent/failover/shard_holder.h"
#include "service/rules/orders.h"
#include "tenure.h"
#include "transition.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <uv.h>

#define VACANCY_NS (6 * NS_PER_S)    // after so long without a leader, every host notifies
#define VERDICT_NS (15 * NS_PER_S)   // by then, the verdict shows what a change of leader has left
#define UNSETTLED_NS (15 * NS_PER_S) // between notifications while the role keeps moving
#define AUTHOR_NS (40 * NS_PER_S)    // only its author sends a job's message for so long
#define REWRITE_NS (10 * NS_PER_S)   // until a failed write is repeated

enum { FORMAT = 1, FLUSH_POLL_MS = 2 };

struct group_history {
    struct agent_group *group;
    struct exchange exchange;
    struct tenures tenures;
    struct outbox outbox;
    struct transition transition;
    struct stored_record record;
    uv_timer_t timer;
    int64_t changed_ns; // when the leader or the mode last changed
    enum mode_kind mode;
    bool had_leader;      // at the last run of the timer
    int64_t unsettled_ns; // since when changes of leader have delayed the notifications
    enum incident_cause unshard_cause; // of the last `unshard`, until the next `shards`
    int64_t written_ns;
    bool awaits_verdict;             // a condition may have ended, which no event would report
    uint64_t noted[INCIDENT_CAUSES]; // the hash of each condition's last sentence; 0: none
};

struct incidents {
    struct group_history *groups[GROUPS_MAX]; // NULL while not in the group
};

static struct group_history *history_of(const struct agent_group *group)
{
    return group->agent->incidents->groups[group->number];
}

// The time also identifies the entry, so it must differ from those of the others.
static struct incident new_entry(const struct group_history *history, enum incident_cause cause,
                                 const char *node, const char *detail)
{
    struct incident entry = {
        .time_ms = clock_realtime_ms(), .outage_ms = -1, .count = 1, .cause = cause};
    entry.after_ms = incident_after(&history->exchange.table, INT64_MAX);
    entry.last = entry.time_ms;
    FOR_INCIDENTS (item, &history->exchange.table) {
        if (!item->ends_role && item->last >= entry.last && item->last < INT64_MAX) {
            entry.last = item->last + 1;
        }
    }
    entry.first = entry.last;
    incident_copy_text(entry.from, sizeof entry.from,
                       node != NULL ? node : actor_link_name(history->group->agent->link));
    incident_copy_text(entry.detail, sizeof entry.detail, detail);
    return entry;
}

static bool has_work(const struct agent_group *group)
{
    return group->settings->hook_count > 0 || group->departure.retains_lease ||
           shard_holder_has_program(group);
}

// Without a leader, each host that merely reports who is there would record the same loss.
static bool only_reports_presence(const struct agent_group *group)
{
    const uint64_t presence = UINT64_C(1) << HOOK_EVENT_ALERT | UINT64_C(1) << ACTOR_EVENT_JOIN |
                              UINT64_C(1) << ACTOR_EVENT_LEAVE;
    for (int i = 0; i < group->settings->hook_count; i++) {
        if ((group->settings->hooks[i].events & ~presence) != 0) {
            return false;
        }
    }
    return !group->departure.is_steady && !group->departure.retains_lease &&
           !shard_holder_has_program(group);
}

// --- The verdict ---------------------------------------------------------------------------------

// Returns the newest entry of `begin`, unless its end, which is the next cause, has followed.
static const struct incident *find_open(const struct group_history *history,
                                        enum incident_cause begin)
{
    const struct incident *newest = NULL;
    FOR_INCIDENTS (item, &history->exchange.table) {
        bool is_either = item->cause == begin || item->cause == begin + 1;
        if (is_either && (newest == NULL || item->last > newest->last)) {
            newest = item;
        }
    }
    return newest != NULL && newest->cause == begin ? newest : NULL;
}

// `sentence` is NULL unless the condition holds. `noted` keeps two hosts that disagree from
// contradicting each other for ever.
static void follow_condition(struct group_history *history, enum incident_cause begin,
                             const char *sentence)
{
    const struct incident *open = find_open(history, begin);
    uint64_t hash = sentence != NULL ? fnv1a_text(sentence) : 0;
    bool is_current = clock_boottime_ns() - history->changed_ns >= VERDICT_NS;
    // A stop or a pause hides causes, and so proves no recovery.
    is_current &= history->mode == MODE_RUNNING;
    history->awaits_verdict |= open != NULL && monitor_is_changing(history->group);
    is_current &= !monitor_is_changing(history->group); // the next cause may be about to count
    // One shard may fail for days, and must not hide the next.
    bool is_news =
        open == NULL || (begin == INCIDENT_SHARD_FAILED && fnv1a_text(open->detail) != hash);
    if (sentence != NULL && hash != history->noted[begin] && is_news) {
        incidents_note(history->group, begin, NULL, sentence);
    } else if (sentence == NULL && is_current && open != NULL) {
        incidents_note(history->group, begin + 1, NULL, NULL);
    }
    history->noted[begin] = hash;
}

static enum incident_cause incident_of(enum cause cause)
{
    if (cause == CAUSE_SHARD_FAILING) {
        return INCIDENT_SHARD_FAILED;
    }
    if (cause == CAUSE_NO_STANDBY || cause == CAUSE_NO_SPARE_VOTER ||
        cause == CAUSE_VOTING_REDUCED || cause == CAUSE_MEMBER_SILENT) {
        return INCIDENT_REDUNDANCY_LOST;
    }
    return cause_kind(cause)->level == LEVEL_FAILED ? INCIDENT_FAILED : INCIDENT_UNKNOWN;
}

static void follow_verdict(struct group_history *history)
{
    const struct agent_group *group = history->group;
    const char *sentences[INCIDENT_CAUSES] = {0};
    // Without a connection, each member of a large group would add an entry.
    if (monitor_level(group) == LEVEL_UNKNOWN || group->departure.is_departing ||
        !(group->departure.is_steady || has_work(group))) {
        return;
    }
    bool is_in_transition = false;
    for (enum cause cause = 0; cause < CAUSE_COUNT; cause++) {
        if (!monitor_has_cause(group, cause)) {
            continue;
        }
        if (transition_explains(&history->transition, &history->tenures, cause)) {
            is_in_transition = true;
        } else if (sentences[incident_of(cause)] == NULL) {
            sentences[incident_of(cause)] = monitor_sentence(group, cause);
        }
    }
    if (!monitor_has_cause(group, CAUSE_SERVICE_DOWN)) {
        history->transition = (struct transition){0};
    }
    // A transition is neither a failure nor a recovery.
    if (is_in_transition && sentences[INCIDENT_FAILED] == NULL) {
        history->awaits_verdict = true;
        return;
    }
    bool has_failed = sentences[INCIDENT_FAILED] != NULL;
    if (group->agent->settings->restarts_job) { // see follow_job()
        has_failed |= monitor_has_cause(group, CAUSE_SERVICE_UNSTABLE);
    } else {
        follow_condition(history, INCIDENT_FAILED, sentences[INCIDENT_FAILED]);
    }
    if (has_failed) {
        return;
    }
    if (!only_reports_presence(group)) {
        follow_condition(history, INCIDENT_REDUNDANCY_LOST, sentences[INCIDENT_REDUNDANCY_LOST]);
    }
    follow_condition(history, INCIDENT_SHARD_FAILED, sentences[INCIDENT_SHARD_FAILED]);
}

static void follow_job(struct group_history *history)
{
    struct agent_group *group = history->group;
    const struct incident *open = find_open(history, INCIDENT_FAILED);
    char detail[SENTENCE_BYTES] = "";
    history->awaits_verdict |= open != NULL || monitor_has_cause(group, CAUSE_SERVICE_UNSTABLE);
    enum incident_cause cause = job_failure_news(group, &history->exchange.table, open, detail);
    if (cause != INCIDENT_UNKNOWN) {
        incidents_note(group, cause, NULL, detail);
    }
}

// --- Storing and notifying -----------------------------------------------------------------------

// Returns when to write the file although no entry has changed, or INT64_MAX.
static int64_t rewrite_ns(const struct group_history *history)
{
    if (stored_record_state(&history->record) != STORED_RECORD_ON_DISK) {
        return history->written_ns + REWRITE_NS;
    }
    // The time of life dates a power cut of all hosts. A standby stores it too, because the leader
    // may never return.
    const struct agent_group *group = history->group;
    bool has_service =
        group->departure.retains_lease || hooks_time_ns(group->settings, ACTOR_EVENT_STEADY) > 0;
    if (has_service && tenures_are_alive(&history->tenures)) {
        return history->written_ns + INCIDENT_ALIVE_MS * NS_PER_MS;
    }
    return INT64_MAX;
}

// Returns when to call again.
static int64_t save(struct group_history *history, int64_t now_ns)
{
    if (stored_record_state(&history->record) == STORED_RECORD_NO_DIRECTORY) {
        return INT64_MAX;
    }
    if (history->exchange.is_unsaved || now_ns >= rewrite_ns(history)) {
        json_t *list = json_array();
        FOR_INCIDENTS (item, &history->exchange.table) {
            json_array_append_new(list, incident_encode(item));
        }
        json_t *value =
            json_pack("{so so}", "leader", tenures_encode(&history->tenures), "incidents", list);
        stored_record_write(&history->record, value);
        json_decref(value);
        history->exchange.is_unsaved = false;
        history->written_ns = now_ns;
    }
    return rewrite_ns(history);
}

static void note_change(struct group_history *history, int64_t now_ns)
{
    if (now_ns - history->changed_ns >= VACANCY_NS) {
        history->unsettled_ns = now_ns;
    }
    history->changed_ns = now_ns;
}

static bool is_sender(const struct group_history *history, int64_t now_ns)
{
    const struct agent_group *group = history->group;
    if (group->departure.is_steady) {
        // A service that fails on every host may never give a takeover the time to settle.
        return !tenures_are_settling(&history->tenures) ||
               now_ns - history->unsettled_ns >= UNSETTLED_NS;
    }
    if (agent_group_steady_leader(group) != NULL || group->departure.is_stopping) {
        return false;
    }
    return monitor_level(group) != LEVEL_UNKNOWN && now_ns - history->changed_ns >= VACANCY_NS;
}

static void enqueue_entries(struct group_history *history, bool sends, int64_t now_ns)
{
    const struct incident_table *table = &history->exchange.table;
    const struct agent *agent = history->group->agent;
    for (int i = table->count - 1; i >= 0; i--) {
        struct incident *entry = &table->list[i];
        bool is_own = strcmp(entry->from, actor_link_name(agent->link)) == 0;
        bool is_due = sends;
        if (entry->cause == INCIDENT_TEST) { // it is about the receivers of its host
            is_due = is_own;
        } else if (agent->settings->restarts_job && job_failure_is_message(entry)) {
            // The role of a failing job moves faster than a server responds, and each new leader
            // would send the message again.
            is_due = is_own || (sends && now_ns - entry->learned_ns >= AUTHOR_NS);
            history->awaits_verdict |= sends && !entry->is_sent;
        }
        if (is_due) {
            outbox_enqueue(&history->outbox, entry);
        }
    }
}

static void on_timer(uv_timer_t *timer)
{
    struct group_history *history = timer->data;
    int64_t now_ns = clock_boottime_ns(), due_ns = tenures_run(&history->tenures);
    if (history->mode != agent_group_mode(history->group)) {
        history->mode = agent_group_mode(history->group);
        note_change(history, now_ns);
    }
    // No event reports that a host has released the role, just before its successor takes it.
    bool has_leader =
        agent_group_steady_leader(history->group) != NULL || history->group->departure.is_stopping;
    if (history->had_leader && !has_leader) {
        note_change(history, now_ns);
    }
    history->had_leader = has_leader;
    history->awaits_verdict = false;
    bool sends = is_sender(history, now_ns);
    if (sends) {
        history->unsettled_ns = now_ns;
        follow_verdict(history);
    } else {
        memset(history->noted, 0, sizeof history->noted);
        history->transition = (struct transition){0};
    }
    if (history->group->agent->settings->restarts_job && history->group->departure.is_steady) {
        follow_job(history);
    }
    enqueue_entries(history, sends, now_ns);
    int64_t notify_ns = outbox_run(&history->outbox);
    int64_t exchange_ns = exchange_run(&history->exchange, history->group);
    int64_t save_ns = save(history, now_ns);
    due_ns = MIN(MIN(due_ns, notify_ns), MIN(exchange_ns, save_ns));
    if (now_ns < history->changed_ns + VACANCY_NS) {
        due_ns = MIN(due_ns, history->changed_ns + VACANCY_NS);
    } else if (now_ns < history->changed_ns + VERDICT_NS) {
        due_ns = MIN(due_ns, history->changed_ns + VERDICT_NS);
    }
    if (history->awaits_verdict) {
        due_ns = MIN(due_ns, now_ns + NS_PER_S);
    }
    if (due_ns != INT64_MAX) {
        uv_timer_start(timer, on_timer, (uint64_t)(MAX(due_ns - now_ns, 0) / NS_PER_MS) + 1, 0);
    }
}

static void wake(struct group_history *history)
{
    uv_timer_start(&history->timer, on_timer, 0, 0);
}

// --- Interface -----------------------------------------------------------------------------------

void incidents_note(struct agent_group *group, enum incident_cause cause, const char *node,
                    const char *detail)
{
    struct group_history *history = history_of(group);
    if (history != NULL) {
        struct incident entry = new_entry(history, cause, node, detail);
        incident_collapse(&history->exchange.table, &entry);
        exchange_add(&history->exchange, group, &entry);
        wake(history);
    }
}

void incidents_resign(struct agent_group *group, enum incident_cause cause, const char *detail)
{
    struct group_history *history = history_of(group);
    if (history == NULL || !group->departure.is_steady) {
        return;
    }
    struct role_end *why = &history->tenures.resignation;
    if (why->cause == INCIDENT_UNKNOWN) {
        why->cause = cause;
        incident_copy_text(why->detail, sizeof why->detail, detail);
    }
}

void incidents_runner_ended(struct agent_group *group, bool has_failed, const json_t *report)
{
    struct group_history *history = history_of(group);
    if (history == NULL || !group->departure.is_steady) {
        return;
    }
    struct tenures *tenures = &history->tenures;
    if (has_failed && tenures->exit_ns != 0 && tenures->exit.cause == INCIDENT_LEASE_LOST) {
        tenures_note_restart(tenures, clock_boottime_ns()); // no poll has seen the command run
    }
    bool was_orderly = tenures->exit.cause == INCIDENT_RUNNER_STOPPED ||
                       tenures->exit.cause == INCIDENT_LEASE_LOST;
    if (tenures->exit_ns != 0 && !was_orderly) {
        if (!has_failed || !group->agent->settings->restarts_job) {
            return; // the service is still down from the first failure
        }
        // A job's command can fail again before any poll has seen it run.
        exchange_add(&history->exchange, group, &tenures->exit);
    }
    json_int_t ago_ms = json_integer_value(json_object_get(report, "ago"));
    tenures->reported_ns = clock_boottime_ns();
    ago_ms = MIN(MAX(ago_ms, 0), (tenures->reported_ns - tenures->taken_ns) / NS_PER_MS);
    tenures->exit_ns = tenures->reported_ns - ago_ms * NS_PER_MS;
    enum incident_cause end = report == NULL || json_is_true(json_object_get(report, "external"))
                                  ? INCIDENT_RUNNER_LOST
                                  : INCIDENT_RUNNER_STOPPED;
    tenures->exit = new_entry(history, has_failed ? INCIDENT_SERVICE_FAILED : end, NULL,
                              json_string_value(json_object_get(report, "cause")));
    incident_copy_text(tenures->exit.resource, sizeof tenures->exit.resource,
                       json_string_value(json_object_get(report, "resource")));
    incident_collapse(&history->exchange.table, &tenures->exit);
    wake(history);
}

void incidents_runner_lapsed(struct agent_group *group)
{
    struct group_history *history = history_of(group);
    if (history == NULL || !group->departure.is_steady || history->tenures.exit_ns != 0) {
        return;
    }
    struct tenures *tenures = &history->tenures;
    tenures->exit_ns = tenures->reported_ns = clock_boottime_ns();
    tenures->exit = new_entry(history, INCIDENT_LEASE_LOST, NULL, NULL);
    incident_collapse(&history->exchange.table, &tenures->exit);
    wake(history);
}

void incidents_runner_returned(struct agent_group *group)
{
    struct group_history *history = history_of(group);
    if (history != NULL && history->tenures.exit.cause == INCIDENT_RUNNER_LOST) {
        history->tenures.exit_ns = 0;
    }
}

static const struct incident_table *table_of(const struct agent_group *group)
{
    static const struct incident_table empty;
    return history_of(group) != NULL ? &history_of(group)->exchange.table : &empty;
}

json_t *incidents_describe(const struct agent_group *group)
{
    const struct group_history *history = history_of(group);
    json_t *list = json_array();
    FOR_INCIDENTS (item, table_of(group)) {
        json_t *entry = incident_describe(item);
        json_object_set_new(entry, "sent", json_boolean(item->is_sent && !item->is_undelivered));
        json_object_set_new(entry, "abandoned", json_boolean(item->is_undelivered));
        json_array_append_new(list, entry);
    }
    return json_pack("{so so}", "incidents", list, "receivers",
                     history != NULL ? outbox_describe(&history->outbox) : json_array());
}

json_t *incidents_describe_last(const struct agent_group *group)
{
    return table_of(group)->count > 0 ? incident_describe(table_of(group)->list) : json_null();
}

uint64_t incidents_total(const struct agent_group *group, enum incident_cause cause)
{
    return history_of(group) != NULL ? history_of(group)->exchange.totals[cause] : 0;
}

int incidents_unsent(const struct agent_group *group)
{
    int count = 0;
    FOR_INCIDENTS (item, table_of(group)) {
        count += !item->is_sent;
    }
    return count;
}

// --- Module callbacks ----------------------------------------------------------------------------

static enum incident_cause unshard_cause(const struct agent_group *group, const char *reason)
{
    if (strcmp(reason, "conflict") == 0) {
        return INCIDENT_PARTITION;
    }
    if (strcmp(reason, "lease") == 0 || strcmp(reason, "link") == 0) {
        return INCIDENT_LEASE_LOST;
    }
    if ((group->disable_reasons & DISABLED_BY_OPERATOR) != 0) {
        return INCIDENT_DISABLED;
    }
    if ((group->disable_reasons & DISABLED_BY_HEALTH) != 0) {
        return INCIDENT_CHECK_FAILED;
    }
    if (group->disable_reasons != 0 || strcmp(reason, "stop") == 0) {
        return INCIDENT_AGENT_STOPPED;
    }
    return shard_holder_obstacle(group) != NULL ? INCIDENT_RUNNER_LOST : INCIDENT_RUNNER_STOPPED;
}

// A host records why it has lost its last shard, unless an order has stopped all of them.
static void follow_shards(struct group_history *history, const struct actor_event *event)
{
    if (event->type == ACTOR_EVENT_UNSHARD && agent_group_mode(history->group) == MODE_RUNNING) {
        history->unshard_cause = unshard_cause(history->group, event->reason);
    } else if (event->type == ACTOR_EVENT_SHARDS) {
        if (event->owned == 0 && history->unshard_cause != INCIDENT_UNKNOWN) {
            incidents_note(history->group, history->unshard_cause, NULL, "it gave up its shards");
        }
        history->unshard_cause = INCIDENT_UNKNOWN;
    }
}

static void on_event(void *self, struct agent_group *group, const struct actor_event *event,
                     const char *json)
{
    struct group_history *history = history_of(group);
    (void)self;
    (void)json;
    if (group->state.steady.has_changed) {
        note_change(history, event->mono_ns);
    }
    if (group->settings->declares_shards) {
        follow_shards(history, event);
    }
    if (tenures_event(&history->tenures, event) || event->type == ACTOR_EVENT_JOIN ||
        event->type == ACTOR_EVENT_LINK_UP) {
        exchange_compare(&history->exchange, group);
        save(history, event->mono_ns);
        wake(history);
    }
}

struct member_search {
    const char *name;
    bool is_found;
};

static void match_member(void *context, const struct actor_other *other)
{
    struct member_search *search = context;
    search->is_found |= strcmp(other->name, search->name) == 0;
}

// Without a key, any client of the broker or host of the network can send a message.
static bool is_stranger(const struct group_history *history, const char *sender)
{
    if (raw_values_text(history->group->agent->settings->raw_values, "key-file") != NULL) {
        return false;
    }
    // The account of a leader may arrive after its leave.
    if (strcmp(sender, history->tenures.current.node) == 0 ||
        strcmp(sender, history->tenures.previous.node) == 0) {
        return false;
    }
    struct member_search search = {.name = sender};
    actor_others(history->group->actor, match_member, &search);
    return !search.is_found;
}

static void on_message(void *self, struct agent_group *group, const char *sender,
                       const void *payload, size_t len)
{
    struct group_history *history = history_of(group);
    (void)self;
    if (exchange_is_entry(payload, len) && is_stranger(history, sender)) {
        history->exchange.has_ignored = true;
    } else if (exchange_receive(&history->exchange, group, payload, len)) {
        wake(history);
    }
}

static void add_causes(void *self, const struct agent_group *group, struct causes *causes)
{
    (void)self;
    if (history_of(group) != NULL) {
        outbox_add_causes(&history_of(group)->outbox, causes);
    }
}

static void test_receivers(void *self, struct agent_group *group, const char *text)
{
    (void)self;
    incidents_note(group, INCIDENT_TEST, NULL, text);
}

static void list_receivers(void *self, const struct agent_group *group, json_t *list)
{
    (void)self;
    if (history_of(group) != NULL) {
        json_t *own = outbox_describe(&history_of(group)->outbox);
        json_array_extend(list, own);
        json_decref(own);
    }
}

// The verdict would not do, because that of a host which was cut off is stale.
static void recall_command(void *self, const struct agent_group *group, bool *is_failing)
{
    (void)self;
    if (history_of(group) != NULL) {
        const struct incident *open = find_open(history_of(group), INCIDENT_FAILED);
        *is_failing = open != NULL && job_failure_is_message(open);
    }
}

static void on_verdict(void *self, struct agent_group *group, const char *json)
{
    (void)self;
    (void)json;
    wake(history_of(group));
}

static void on_join(void *self, struct agent_group *group, bool *has_memory)
{
    struct group_history *history = malloc(sizeof *history);
    ((struct incidents *)self)->groups[group->number] = history;
    if (history == NULL) {
        *has_memory = false;
        return;
    }
    *history = (struct group_history){.group = group,
                                      .tenures = {.group = group, .exchange = &history->exchange},
                                      .outbox = {.group = group, .exchange = &history->exchange},
                                      .changed_ns = clock_boottime_ns(),
                                      .unsettled_ns = clock_boottime_ns()};
    uv_timer_init(actor_link_loop(group->agent->link), &history->timer);
    history->timer.data = history;
    json_t *stored = stored_record_open(&history->record, group, "history", FORMAT, has_memory);
    const json_t *list = json_object_get(stored, "incidents");
    for (size_t i = 0; i < json_array_size(list); i++) {
        struct incident entry;
        if (incident_decode(json_array_get(list, i), &entry)) {
            *has_memory &= incident_merge(&history->exchange.table, &entry) != NULL;
        }
    }
    tenures_restore(&history->tenures, json_object_get(stored, "leader"));
    json_decref(stored);
    *has_memory &= outbox_configure(&history->outbox);
}

static void on_reload(void *self, struct agent_group *group, const struct group_settings *old,
                      bool *has_memory)
{
    (void)self;
    (void)old;
    *has_memory &= outbox_configure(&history_of(group)->outbox);
    wake(history_of(group));
}

static void on_part(void *self, struct agent_group *group)
{
    struct group_history *history = history_of(group);
    ((struct incidents *)self)->groups[group->number] = NULL;
    if (history != NULL) {
        save(history, clock_boottime_ns());
        stored_record_close(&history->record);
        outbox_close(&history->outbox);
        free(history->exchange.table.list);
        uv_close((uv_handle_t *)&history->timer, free_handle_data);
    }
}

static enum status open_incidents(struct agent *agent, void **self)
{
    *self = agent->incidents = calloc(1, sizeof *agent->incidents);
    return *self != NULL ? STATUS_OK : STATUS_ERROR;
}

// Without its last write, an orderly stop would later pass for a crash. The role is released by
// now, and the wait for a disk that hangs is limited.
static void free_incidents(void *self)
{
    while (atomic_file_any_is_writing()) {
        uv_sleep(FLUSH_POLL_MS);
    }
    free(self);
}

static void on_disabling(void *self, struct agent_group *group, enum disable_reason reason)
{
    (void)self;
    switch (reason) {
    case DISABLED_BY_OPERATOR:
    case DISABLED_BY_ORDER: // a stop has already given its own cause
        incidents_resign(group, INCIDENT_DISABLED, NULL);
        break;
    case DISABLED_BY_HEALTH:
        incidents_resign(group, INCIDENT_CHECK_FAILED, NULL);
        break;
    case DISABLED_BY_DEPARTURE:
        incidents_resign(group, INCIDENT_AGENT_STOPPED, NULL);
        break;
    }
}

const struct module incidents_module = {.open = open_incidents,
                                        .disabling = on_disabling,
                                        .join = on_join,
                                        .event = on_event,
                                        .message = on_message,
                                        .add_causes = add_causes,
                                        .test_receivers = test_receivers,
                                        .list_receivers = list_receivers,
                                        .recall_command = recall_command,
                                        .verdict = on_verdict,
                                        .reload = on_reload,
                                        .part = on_part,
                                        .free = free_incidents};
