// SPDX-License-Identifier: MIT
#include "monitor.h"

#include "daemon/agent/agent.h"
#include "daemon/base/log.h"
#include "format/exact_json.h"
#include "os/clock.h"
#include "service/agent/failover/runners.h"
#include "service/agent/verdict/verdict_mode.h"
#include "service/rules/service_state.h"
#include "verdict_facts.h"

#include "asyncactor/voting.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <uv.h>

#define DELAY_MIN_NS (5 * NS_PER_S)
#define ASK_AFTER_NS (2 * NS_PER_S)
#define ASK_EVERY_NS (30 * NS_PER_S)
#define CONFIRM_AFTER_NS (27 * NS_PER_S) // shortly before a difference counts

enum {
    SOON_MS = 100, // lets a burst of events share one assessment
    // An assessment reads every member, so it waits longer for each one above a small group's size.
    SMALL_GROUP = 32,
    MS_PER_MEMBER = 20,
};

static const char drained_sentence[] = "this node is disabled, and has left the group";
static const char joining_sentence[] = "this node has only just joined the group";

struct watched {
    struct verdict verdict;
    struct recollection past;
    char summary[SENTENCE_BYTES];
    char headline[SENTENCE_BYTES]; // the result of monitor_summary()
    int64_t adopted_ns;            // of the mode that was last published
    bool has_asked_all, is_leaving;
    int64_t ask_ns;       // the earliest time of the next request for announcements
    int64_t confirmed_ns; // when the files were last read because of a difference
};

struct monitor {
    struct agent *agent;
    uv_timer_t timer;
    uint64_t pause_ms;                  // added to the short waits
    struct watched *groups[GROUPS_MAX]; // NULL while not in the group
    struct link_findings findings;
    struct collected_facts collected;
};

static struct watched *watched_of(const struct agent_group *group)
{
    return group->agent->monitor->groups[group->number];
}

// --- Queries -------------------------------------------------------------------------------------

enum level monitor_level(const struct agent_group *group)
{
    return watched_of(group) != NULL ? verdict_level(&watched_of(group)->verdict) : LEVEL_DEGRADED;
}

bool monitor_has_cause(const struct agent_group *group, enum cause cause)
{
    return watched_of(group) != NULL ? watched_of(group)->verdict.states[cause].counts
                                     : cause == CAUSE_NODE_DISABLED;
}

bool monitor_is_changing(const struct agent_group *group)
{
    return watched_of(group) != NULL && verdict_is_changing(&watched_of(group)->verdict);
}

const char *monitor_sentence(const struct agent_group *group, enum cause cause)
{
    return watched_of(group) != NULL ? verdict_sentence(&watched_of(group)->verdict, cause)
                                     : drained_sentence;
}

static const char *remedy_of(const struct agent_group *group, enum cause cause)
{
    return watched_of(group) != NULL ? verdict_remedy(&watched_of(group)->verdict, cause)
                                     : cause_kind(cause)->remedy;
}

static const char *plain_summary(const struct agent_group *group)
{
    for (enum cause cause = 0; cause < CAUSE_COUNT; cause++) {
        if (monitor_has_cause(group, cause)) {
            return monitor_sentence(group, cause);
        }
    }
    return monitor_level(group) == LEVEL_OK ? watched_of(group)->summary : joining_sentence;
}

const char *monitor_summary(const struct agent_group *group)
{
    struct watched *watched = watched_of(group);
    if (watched == NULL || group->orders == NULL) {
        return plain_summary(group);
    }
    verdict_mode_summarize(group->orders, plain_summary(group), monitor_level(group) == LEVEL_OK,
                           clock_realtime_ms() / 1000, watched->headline);
    return watched->headline;
}

static json_t *causes_json(const struct agent_group *group)
{
    json_t *causes = json_array();
    for (enum cause cause = 0; cause < CAUSE_COUNT; cause++) {
        const struct cause_kind *kind = cause_kind(cause);
        if (monitor_has_cause(group, cause)) {
            json_array_append_new(causes, json_pack("{s:s, s:s, s:s, s:s}", "code", kind->code,
                                                    "state", level_text(kind->level), "sentence",
                                                    monitor_sentence(group, cause), "remedy",
                                                    remedy_of(group, cause)));
        }
    }
    return causes;
}

json_t *monitor_verdict_json(const struct agent_group *group)
{
    json_t *verdict = json_pack("{s:s, s:s, s:o}", "state", level_text(monitor_level(group)),
                                "summary", monitor_summary(group), "causes", causes_json(group));
    if (group->orders != NULL) {
        verdict_mode_describe(group->orders, clock_realtime_ms() / 1000, verdict);
    }
    return verdict;
}

static json_t *hosts_json(const struct agent_group *group, const struct facts *facts,
                          const struct service_facts *service)
{
    json_t *hosts = json_array();
    char reason[SENTENCE_BYTES];
    for (int i = 0; i < facts->host_count; i++) {
        bool is_able = verdict_is_able(service, &facts->hosts[i], reason);
        if (is_able && group->orders != NULL &&
            orders_exclude(group->orders, facts->hosts[i].name)) {
            is_able = false;
            snprintf(reason, sizeof reason, "it waits for `actorctl %s`",
                     agent_group_mode(group) == MODE_STOPPED ? "start" : "resume");
        } else if (is_able && facts->is_voting &&
                   !actor_is_voting(group->actor, facts->hosts[i].name)) {
            is_able = false;
            snprintf(reason, sizeof reason, "it does not vote at the moment");
        }
        json_array_append_new(hosts,
                              json_pack("{s:s, s:b, s:s?, s:b}", "name", facts->hosts[i].name,
                                        "able", is_able, "reason", is_able ? NULL : reason,
                                        "compared", verdict_is_compared(facts, &facts->hosts[i])));
    }
    return hosts;
}

static json_t *service_json(const struct agent_group *group, const struct service_facts *service)
{
    if (service->runners == 0) {
        return json_null();
    }
    const struct service_state *own = runners_service(group);
    const char *node = service->is_running ? service->leader->name : NULL;
    bool is_reported = service_state_is_reported(own, clock_boottime_ns());
    return json_pack("{s:s?, s:b, s:s?, s:b, s:o, s:o}", "node", node, "unattended",
                     own->is_active && !is_reported, "testing", runners_tested_successor(group),
                     "starting", node != NULL && service->leader->condition.is_starting, "runners",
                     runners_names(node != NULL ? service->leader->names : ""), "resources",
                     is_reported ? json_incref(own->resources) : json_array());
}

void monitor_describe(const struct agent_group *group, json_t *state)
{
    struct monitor *monitor = group->agent->monitor;
    struct collected_facts *collected = &monitor->collected;
    json_object_set_new(state, "verdict", monitor_verdict_json(group));
    if (watched_of(group) == NULL) {
        json_object_set_new(state, "service", json_null());
        json_object_set_new(state, "hosts", json_array());
        return;
    }
    facts_collect(collected, group, &watched_of(group)->past, &monitor->findings);
    const struct service_facts service = verdict_service(&collected->facts);
    json_object_set_new(state, "service", service_json(group, &service));
    json_object_set_new(state, "hosts", hosts_json(group, &collected->facts, &service));
}

// --- Assessment ----------------------------------------------------------------------------------

static void log_changes(const struct agent_group *group, const struct verdict_changes *changes)
{
    enum actor_log_level log_level = group->agent->settings->log_level;
    for (enum cause cause = 0; cause < CAUSE_COUNT; cause++) {
        const struct cause_kind *kind = cause_kind(cause);
        if (changes->begins[cause] && log_level >= ACTOR_LOG_WARNING) {
            log_printf(ACTOR_LOG_WARNING, "group %s: %s (%s): %s -> %s", group->settings->name,
                       level_text(kind->level), kind->code, monitor_sentence(group, cause),
                       remedy_of(group, cause));
        } else if (changes->ends[cause] && log_level >= ACTOR_LOG_NOTICE) {
            log_printf(ACTOR_LOG_NOTICE, "group %s: %s has ended; the verdict is %s",
                       group->settings->name, kind->code, level_text(monitor_level(group)));
        }
    }
}

static void publish(struct agent_group *group)
{
    json_t *event =
        json_pack("{s:s, s:s, s:s, s:s, s:f}", "event", "verdict", "group", group->settings->name,
                  "node", actor_link_name(group->agent->link), "time",
                  utc_text(clock_realtime_ms()).text, "mono", (double)clock_boottime_ns() / 1e9);
    json_object_update_new(event, monitor_verdict_json(group));
    char *text = event != NULL ? exact_json_dumps(event, 0) : NULL;
    if (text != NULL) {
        CALL_MODULES(group->agent, verdict, group, text);
    }
    free(text);
    json_decref(event);
}

static bool has_lasted(const struct watched *watched, enum cause cause, int64_t now_ns)
{
    int64_t since_ns = watched->verdict.states[cause].since_ns;
    return since_ns != 0 && now_ns - since_ns >= ASK_AFTER_NS;
}

// Members repeat their runners only every few minutes. A newcomer therefore asks for them once, and
// a cause that could stem from a lost announcement is checked before it counts.
static void ask_for_runners(struct agent_group *group, const struct facts *facts, int64_t now_ns)
{
    struct watched *watched = watched_of(group);
    bool is_incomplete = false;
    if (!watched->past.has_service || facts->leader == NULL || facts->host_count == 1) {
        return;
    }
    for (const struct host_record *host = facts->hosts; host < facts->hosts + facts->host_count;
         host++) {
        is_incomplete |= host->presence == HOST_PRESENT && !host->has_announced;
    }
    bool doubts_leader = !group->is_steady && has_lasted(watched, CAUSE_SERVICE_DOWN, now_ns);
    bool doubts_standbys = group->is_steady && has_lasted(watched, CAUSE_NO_STANDBY, now_ns);
    if (is_incomplete && !watched->has_asked_all) {
        watched->has_asked_all = true;
        runners_ask(group, "");
    } else if ((doubts_leader || doubts_standbys) && now_ns >= watched->ask_ns) {
        watched->ask_ns = now_ns + ASK_EVERY_NS;
        runners_ask(group, doubts_leader ? facts->leader : "");
    }
}

// The same edit may be on this host already, unread.
static void confirm_difference(struct agent_group *group, int64_t now_ns)
{
    struct watched *watched = watched_of(group);
    int64_t since_ns = watched->verdict.states[CAUSE_HOSTS_DIFFER].since_ns;
    if (since_ns > watched->confirmed_ns && now_ns - since_ns >= CONFIRM_AFTER_NS) {
        watched->confirmed_ns = now_ns;
        runners_retest(group, false);
    }
}

static struct verdict_timing timing_of(const struct agent_group *group)
{
    const struct group_state *state = &group->state;
    int64_t step_ns = group->settings->is_strict ? group->settings->election_ns : state->gap_ns;
    int64_t delay_ns = MAX(DELAY_MIN_NS, 4 * step_ns);
    return (struct verdict_timing){.now_ns = clock_boottime_ns(),
                                   .delay_ns = delay_ns,
                                   .election_ns =
                                       MAX(delay_ns, state->cycle_ns + 4 * state->gap_ns)};
}

static void assess(struct monitor *monitor, struct agent_group *group)
{
    struct watched *watched = watched_of(group);
    const struct facts *facts = &monitor->collected.facts;
    const struct verdict_timing timing = timing_of(group);
    struct causes causes;
    recollection_update(&watched->past, group, timing.now_ns);
    facts_collect(&monitor->collected, group, &watched->past, &monitor->findings);
    verdict_assess(facts, &causes);
    bool has_new_mode = false;
    if (group->orders != NULL) {
        verdict_mode_assess(group->orders, facts, &causes);
        has_new_mode = watched->adopted_ns != group->orders->adopted_ns;
        watched->adopted_ns = group->orders->adopted_ns;
    }
    verdict_summarize(facts, watched->summary);
    watched->past.has_service = verdict_service(facts).runners > 0;
    const struct verdict_changes changes = verdict_update(&watched->verdict, &causes, &timing);
    ask_for_runners(group, facts, timing.now_ns);
    confirm_difference(group, timing.now_ns);
    log_changes(group, &changes);
    if (changes.is_any || has_new_mode) {
        publish(group);
    }
}

static void on_timer(uv_timer_t *timer)
{
    struct monitor *monitor = timer->data;
    bool is_changing = false;
    int others = 0;
    facts_diagnose(monitor->agent->link, &monitor->findings);
    for (struct agent_group *group = agent_next_group(monitor->agent, NULL); group != NULL;
         group = agent_next_group(monitor->agent, group)) {
        if (!watched_of(group)->is_leaving && !group->is_departing) {
            assess(monitor, group);
            others = MAX(others, group->state.others);
            is_changing |= verdict_is_changing(&watched_of(group)->verdict);
        }
    }
    monitor->pause_ms = (uint64_t)MAX(others - SMALL_GROUP, 0) * MS_PER_MEMBER;
    uint64_t busy_ms = MIN(VERDICT_BUSY_MS + monitor->pause_ms, VERDICT_IDLE_MS);
    uv_timer_start(timer, on_timer, is_changing ? busy_ms : VERDICT_IDLE_MS, 0);
}

static void assess_within(struct monitor *monitor, uint64_t wait_ms)
{
    uv_timer_t *timer = &monitor->timer;
    wait_ms += wait_ms > 0 ? monitor->pause_ms : 0;
    if (!uv_is_closing((uv_handle_t *)timer) && uv_timer_get_due_in(timer) > wait_ms) {
        uv_timer_start(timer, on_timer, wait_ms, 0);
    }
}

// --- Module callbacks ----------------------------------------------------------------------------

static void on_event(void *self, struct agent_group *group, const struct actor_event *event,
                     const char *json)
{
    struct watched *watched = watched_of(group);
    (void)json;
    if (watched == NULL) {
        return;
    }
    recollection_event(&watched->past, event);
    watched->has_asked_all &= event->type != ACTOR_EVENT_LINK_UP;
    if (group->state.steady.has_changed) {
        assess_within(self, 0);
    } else if (event->type == ACTOR_EVENT_JOIN || event->type == ACTOR_EVENT_LEAVE ||
               event->type == ACTOR_EVENT_LINK_UP || event->type == ACTOR_EVENT_LINK_DOWN) {
        assess_within(self, SOON_MS);
    }
}

static void on_join(void *self, struct agent_group *group, bool *has_memory)
{
    struct monitor *monitor = self;
    struct watched *watched = calloc(1, sizeof *watched);
    monitor->groups[group->number] = watched;
    if (watched == NULL) {
        *has_memory = false;
        return;
    }
    watched->past.joined_ns = clock_boottime_ns();
}

// A reload is the operator's way to declare that the absent members are gone for good.
static void on_reload(void *self, struct agent_group *group, const struct group_settings *old,
                      bool *has_memory)
{
    (void)old;
    (void)has_memory;
    watched_of(group)->past.absent_count = 0;
    assess_within(self, SOON_MS);
}

static void on_leave(void *self, struct agent_group *group)
{
    (void)self;
    if (watched_of(group) != NULL) {
        watched_of(group)->is_leaving = true;
    }
}

static void on_part(void *self, struct agent_group *group)
{
    struct monitor *monitor = self;
    free(monitor->groups[group->number]);
    monitor->groups[group->number] = NULL;
}

static enum status open_monitor(struct agent *agent, void **self)
{
    struct monitor *monitor = calloc(1, sizeof *monitor);
    if (monitor == NULL) {
        return STATUS_ERROR;
    }
    monitor->agent = agent;
    uv_timer_init(actor_link_loop(agent->link), &monitor->timer);
    monitor->timer.data = monitor;
    uv_timer_start(&monitor->timer, on_timer, SOON_MS, 0);
    *self = agent->monitor = monitor;
    return STATUS_OK;
}

static void stop(void *self)
{
    struct monitor *monitor = self;
    uv_close((uv_handle_t *)&monitor->timer, NULL);
}

const struct module monitor_module = {.open = open_monitor,
                                      .join = on_join,
                                      .event = on_event,
                                      .reload = on_reload,
                                      .leave = on_leave,
                                      .part = on_part,
                                      .stop = stop,
                                      .free = free};
