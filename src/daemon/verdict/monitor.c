// SPDX-License-Identifier: MIT
#include "monitor.h"

#include "base/format/exact_json.h"
#include "base/os/clock.h"
#include "daemon/agent/agent.h"
#include "daemon/base/log.h"
#include "daemon/register/register_query.h"
#include "verdict_facts.h"
#include "verdict_layer.h"

#include "asyncactor/voting.h"

#include <jansson.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <uv.h>

#define DELAY_MIN_NS (5 * NS_PER_S)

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
    bool is_leaving;
};

struct monitor {
    struct agent *agent;
    uv_timer_t timer;
    uint64_t pause_ms;                  // added to the short waits
    struct watched *groups[GROUPS_MAX]; // NULL while not in the group
    char own_ip[INET6_ADDRSTRLEN];
    struct link_findings findings;
    struct collected_facts collected;
};

static struct watched *watched_of(const struct agent_group *group)
{
    return group->agent->monitor->groups[group->number];
}

// Returns NULL if no layer extends the group's verdict.
static const struct verdict_layer *layer_of(const struct agent_group *group)
{
    return watched_of(group) != NULL ? group->agent->verdict_layer : NULL;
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

// The hosts of a job do not run the packaged units, which some remedies name.
static const char *remedy_for_job(const char *remedy)
{
    if (strstr(remedy, "systemctl") != NULL) {
        return "run the command under actord on another host, or check that it runs and is "
               "connected "
               "there; for a host that is gone for good, run `actorctl forget NAME`";
    }
    if (strstr(remedy, "journalctl") != NULL) {
        return "read the log of actord on the job's hosts, and repair what it names";
    }
    return remedy;
}

static const char *remedy_of(const struct agent_group *group, enum cause cause)
{
    const char *remedy = watched_of(group) != NULL
                             ? verdict_remedy(&watched_of(group)->verdict, cause)
                             : cause_kind(cause)->remedy;
    return group->agent->settings->command != NULL ? remedy_for_job(remedy) : remedy;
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
    if (layer_of(group) == NULL) {
        return plain_summary(group);
    }
    return layer_of(group)->headline(group, plain_summary(group), monitor_level(group) == LEVEL_OK);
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
    if (layer_of(group) != NULL) {
        layer_of(group)->describe_verdict(group, verdict);
    }
    return verdict;
}

static json_t *hosts_json(const struct agent_group *group, const struct facts *facts)
{
    json_t *hosts = json_array();
    for (int i = 0; i < facts->member_count; i++) {
        const struct verdict_member *member = &facts->members[i];
        const struct fitness fitness = verdict_fitness(facts, member, DUTY_TAKE_OVER);
        const char *reason = NULL;
        if (!fitness.is_able) {
            reason = fitness.reason;
        } else if (facts->is_voting && !actor_is_voting(group->actor, member->name)) {
            reason = "it does not vote at the moment";
        }
        json_array_append_new(hosts, json_pack("{s:s, s:b, s:s?}", "name", member->name, "able",
                                               reason == NULL, "reason", reason));
    }
    return hosts;
}

const char *monitor_service_host(const struct agent_group *group)
{
    struct monitor *monitor = group->agent->monitor;
    if (watched_of(group) == NULL) {
        return NULL;
    }
    facts_collect(&monitor->collected, group, &watched_of(group)->past, &monitor->findings);
    return monitor->collected.facts.is_service_up ? monitor->collected.facts.leader : NULL;
}

void monitor_describe(const struct agent_group *group, json_t *state)
{
    struct monitor *monitor = group->agent->monitor;
    struct collected_facts *collected = &monitor->collected;
    json_object_set_new(state, "verdict", monitor_verdict_json(group));
    json_object_set_new(state, "service", json_null());
    if (watched_of(group) == NULL) {
        json_object_set_new(state, "hosts", json_array());
        return;
    }
    facts_collect(collected, group, &watched_of(group)->past, &monitor->findings);
    json_object_set_new(state, "hosts", hosts_json(group, &collected->facts));
    if (layer_of(group) != NULL) {
        layer_of(group)->describe(group, state);
    }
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

static bool has_able_member(const struct facts *facts)
{
    for (int i = 0; i < facts->member_count; i++) {
        if (verdict_fitness(facts, &facts->members[i], DUTY_TAKE_OVER).is_able) {
            return true;
        }
    }
    return false;
}

// Returns how long the group may lack a leader because its members wait for a lease (rule L1).
static int64_t awaited_lease_ns(const struct agent_group *group, const struct facts *facts)
{
    if (group->settings->is_strict || actor_config_voters(group->settings->config) > 0) {
        return 0;
    }
    if (agent_group_has_job(group)) {
        return actor_awaited_lease(group->actor);
    }
    // This agent does not know the lease of the job's hosts, so it allows for the longest.
    return has_able_member(facts) ? 2 * (group->state.cycle_ns + group->state.gap_ns) : 0;
}

static struct verdict_timing timing_of(const struct agent_group *group, const struct facts *facts)
{
    const struct group_state *state = &group->state;
    int64_t step_ns = group->settings->is_strict ? group->settings->election_ns : state->gap_ns;
    int64_t delay_ns = MAX(DELAY_MIN_NS, 4 * step_ns);
    return (struct verdict_timing){.now_ns = clock_boottime_ns(),
                                   .delay_ns = delay_ns,
                                   .lease_ns = awaited_lease_ns(group, facts),
                                   .election_ns =
                                       MAX(delay_ns, state->cycle_ns + 4 * state->gap_ns)};
}

// A host that was disabled before it fell silent is no cause, and must not become one at a restart.
static void dismiss_disabled(struct agent_group *group, const struct facts *facts)
{
    for (int i = 0; i < facts->member_count; i++) {
        if (facts->members[i].is_disabled && facts->members[i].presence == HOST_SILENT) {
            register_dismiss(group, facts->members[i].name);
        }
    }
}

static void assess(struct monitor *monitor, struct agent_group *group)
{
    struct watched *watched = watched_of(group);
    const struct facts *facts = &monitor->collected.facts;
    struct causes causes;
    recollection_update(&watched->past, group, clock_boottime_ns());
    facts_collect(&monitor->collected, group, &watched->past, &monitor->findings);
    const struct verdict_timing timing = timing_of(group, facts);
    dismiss_disabled(group, facts);
    verdict_assess(facts, &causes);
    verdict_summarize(facts, watched->summary);
    const struct verdict_layer *layer = layer_of(group);
    if (layer != NULL) {
        layer->revise(group, &causes, watched->summary);
    }
    watched->past.has_service = facts->has_service;
    const struct verdict_changes changes = verdict_update(&watched->verdict, &causes, &timing);
    bool has_news = layer != NULL && layer->assessed(group, &watched->verdict);
    log_changes(group, &changes);
    if (changes.is_any || has_news) {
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
        if (!watched_of(group)->is_leaving && !group->departure.is_departing) {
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
    watched->past.addresses = json_object();
}

static void on_announced(void *self, const char *about)
{
    struct monitor *monitor = self;
    json_t *object = json_loads(about, 0, NULL);
    const char *ip = json_string_value(json_object_get(object, "ip"));
    snprintf(monitor->own_ip, sizeof monitor->own_ip, "%s", ip != NULL ? ip : "");
    json_decref(object);
}

// A reload is the operator's way to declare that the absent members are gone for good.
static void on_reloaded(void *self, const struct reload_report *report)
{
    struct monitor *monitor = self;
    struct agent_group *group = NULL;
    if (report->errors.count > 0) {
        return;
    }
    while ((group = agent_next_group(monitor->agent, group)) != NULL) {
        watched_of(group)->past.absent_count = 0;
        register_dismiss(group, NULL);
    }
    assess_within(monitor, SOON_MS);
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
    if (watched_of(group) != NULL) {
        json_decref(watched_of(group)->past.addresses);
    }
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
    monitor->findings.own_ip = monitor->own_ip;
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
                                      .announced = on_announced,
                                      .reloaded = on_reloaded,
                                      .leave = on_leave,
                                      .part = on_part,
                                      .stop = stop,
                                      .free = free};
