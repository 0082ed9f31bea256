// SPDX-License-Identifier: MIT
// Collects the facts for service_verdict.h, and extends the agent's verdict with the result.
#include "asyncactor/sharding.h"
#include "base/format/shard_layout.h"
#include "base/os/clock.h"
#include "daemon/agent/agent.h"
#include "daemon/verdict/verdict_facts.h"
#include "daemon/verdict/verdict_layer.h"
#include "service/agent/config/voting_mistakes.h"
#include "service/agent/failover/runners.h"
#include "service/agent/failover/shard_holder.h"
#include "service/rules/service_verdict.h"
#include "verdict_mode.h"

#include <stdlib.h>
#include <string.h>

#define CONFIRM_AFTER_NS (27 * NS_PER_S) // shortly before a difference counts

struct service_monitor {
    struct verdict_layer layer; // first, so that the agent's pointer leads here
    struct followed {
        struct runner_inquiry inquiry;
        char headline[SENTENCE_BYTES];
        int64_t adopted_ns;   // of the mode that was last published
        int64_t confirmed_ns; // when the files were last read because of a difference
    } groups[GROUPS_MAX];
    // From the last add_facts():
    const struct agent_group *group;
    int latent;
    struct service_facts service;
    struct host_record hosts[HOSTS_MAX];
};

static struct service_monitor *monitor_of(const struct agent_group *group)
{
    return (struct service_monitor *)group->agent->verdict_layer;
}

// --- Facts ---------------------------------------------------------------------------------------

static void note_shard(void *context, uint32_t shard, const char *name, const char *owner)
{
    struct service_monitor *monitor = context;
    if (shard_holder_failing(monitor->group, shard, clock_boottime_ns()) != NULL) {
        sentence_add(monitor->service.failing_shard, ", ", "%s", name);
    }
    if (owner == NULL) {
        sentence_add(monitor->service.vacant_shard, ", ", "%s", name);
    }
}

static void collect_shards(struct service_monitor *monitor, const struct agent_group *group)
{
    struct service_facts *facts = &monitor->service;
    int64_t now_ns = clock_boottime_ns();
    facts->shards = (int)actor_shard_owners(group->actor, note_shard, monitor);
    for (uint32_t shard = 0; facts->shards == 0 && shard < SHARD_LAYOUT_COUNT_MAX; shard++) {
        const char *name = shard_holder_failing(group, shard, now_ns);
        if (name != NULL) { // this agent has no layout, and only watches the group
            sentence_add(facts->failing_shard, ", ", "%s", name);
        }
    }
    facts->shard_members = (int)actor_shard_members(group->actor);
    facts->shard_obstacle = shard_holder_obstacle(group);
    actor_other_layout(group->actor, facts->other_layout, sizeof facts->other_layout);
    facts->has_left_shards = !shard_holder_has_program(group);
}

// While some host leads, the others fail an exclusive check by design.
static void excuse_exclusive_check(struct host_record *host, const struct group_settings *settings)
{
    int check = host->condition.check;
    if (check <= 0 || check > settings->check_count || !settings->checks[check - 1].is_exclusive) {
        return;
    }
    host->condition.check = 0;
    if (host->condition.obstacle_kind == OBSTACLE_UNHEALTHY) {
        host->condition.obstacle[0] = '\0';
        host->is_unready = false;
        host->is_unknown = true; // it has runners, but announces none while it is unhealthy
    }
}

static struct host_record host_of(const struct agent_group *group,
                                  const struct verdict_member *member, bool is_self)
{
    struct host_record host = runners_record(group, member->name);
    host.presence = member->presence;
    host.is_unheard = member->is_unheard;
    host.is_excused = member->is_excused;
    host.candidacy = member->candidacy;
    // An order makes another host look unhealthy. Its announcement names any real obstacle.
    if (is_self || agent_group_mode(group) == MODE_RUNNING) {
        host.is_unready = member->is_unready;
    }
    // Another host that is meant to run the service is no observer, but announces its obstacle.
    if (is_self || !host.wants_service || member->is_nonvoter) {
        host.is_observer = member->is_observer;
        host.is_passive = member->is_passive;
    }
    host.wants_service |= member->had_service;
    return host;
}

static void add_voting_mistakes(const struct agent_group *group, struct facts *facts)
{
    struct diagnostics mistakes = {0};
    voting_mistakes_find(group->agent->settings, group->settings, runners_count(group) > 0,
                         &mistakes);
    size_t skip = strlen("group : ") + strlen(group->settings->name); // the verdict names it
    for (int i = 0; i < mistakes.count && mistakes.lines[i] != NULL; i++) {
        causes_add(&facts->reported, CAUSE_VOTING_MISTAKE, "%s", mistakes.lines[i] + skip);
    }
    diagnostics_clear(&mistakes);
}

static void add_facts(const struct agent_group *group, struct facts *facts)
{
    struct service_monitor *monitor = monitor_of(group);
    const struct group_settings *settings = group->settings;
    monitor->group = group;
    monitor->latent = service_verdict_latent(&facts->reported);
    monitor->service = (struct service_facts){
        .hosts = monitor->hosts,
        .preempts_below = settings->preempts ? actor_config_prefer(settings->config) : 0,
        .is_unstable =
            failure_series_lasts(&runners_context(group).placement->series, facts->now_ns),
        .withheld = runners_withheld_preemption(group),
        .is_preemption_delayed = settings->preempt_delay_ns > 0};
    for (int i = 0; i < facts->member_count; i++) {
        monitor->hosts[i] = host_of(group, &facts->members[i], i == 0);
        if (facts->leader != NULL) {
            excuse_exclusive_check(&monitor->hosts[i], settings);
        }
    }
    for (int i = 0; i < monitor->hosts[0].condition.digest_count; i++) {
        monitor->service.compared[i] = service_state_digest_name(runners_service(group), i);
    }
    collect_shards(monitor, group);
    add_voting_mistakes(group, facts);
    service_verdict_apply(&monitor->service, facts);
}

// --- Assessment ----------------------------------------------------------------------------------

// Only a standby that may lead holds the witness, and without a leader no voter votes.
static bool explains(const struct agent_group *group, const char *weakness)
{
    enum mode_kind mode = agent_group_mode(group);
    if (strcmp(weakness, "witness-unready") == 0 || strcmp(weakness, "witness-unproved") == 0) {
        return mode != MODE_RUNNING;
    }
    return strcmp(weakness, "voter-silent") == 0 && mode == MODE_STOPPED;
}

static void revise(const struct agent_group *group, struct causes *causes,
                   char summary[SENTENCE_BYTES])
{
    const struct service_facts *service = &monitor_of(group)->service;
    if (group->orders != NULL) {
        verdict_mode_assess(group->orders, service->group, causes);
    }
    service_verdict_summarize(service, summary);
}

static bool assessed(struct agent_group *group, const struct verdict *verdict)
{
    const struct service_facts *service = &monitor_of(group)->service;
    struct followed *followed = &monitor_of(group)->groups[group->number];
    int64_t now_ns = service->group->now_ns;
    bool has_new_mode = group->orders != NULL && followed->adopted_ns != group->orders->adopted_ns;
    if (has_new_mode) {
        followed->adopted_ns = group->orders->adopted_ns;
    }
    const char *node =
        service_verdict_inquire(&followed->inquiry, service, verdict, group->departure.is_steady);
    if (node != NULL) {
        runners_ask(group, node);
    }
    runners_set_latent(group, monitor_of(group)->latent);
    // Read the files again before a difference counts, because the same edit may be here already.
    int64_t since_ns = verdict->states[CAUSE_HOSTS_DIFFER].since_ns;
    if (since_ns > followed->confirmed_ns && now_ns - since_ns >= CONFIRM_AFTER_NS) {
        followed->confirmed_ns = now_ns;
        runners_retest(group, false);
    }
    return has_new_mode;
}

// --- Descriptions --------------------------------------------------------------------------------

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

static void describe(const struct agent_group *group, json_t *state)
{
    const struct service_facts *service = &monitor_of(group)->service;
    json_object_set_new(state, "service", service_json(group, service));
    for (int i = 0; i < service->group->member_count; i++) {
        const struct verdict_member *member = &service->group->members[i];
        json_t *host = json_array_get(json_object_get(state, "hosts"), (size_t)i);
        json_object_set_new(host, "compared",
                            json_boolean(verdict_is_compared(service, &service->hosts[i])));
        if (group->orders == NULL || !orders_exclude(group->orders, member->name)) {
            continue;
        }
        if (verdict_fitness(service->group, member, DUTY_TAKE_OVER).is_able) {
            const char *verb = agent_group_mode(group) == MODE_STOPPED ? "start" : "resume";
            json_object_set_new(host, "able", json_false());
            json_object_set_new(host, "reason", json_sprintf("it waits for `actorctl %s`", verb));
        }
    }
}

static const char *headline(const struct agent_group *group, const char *summary, bool is_ok)
{
    if (group->orders == NULL) {
        return summary;
    }
    char *text = monitor_of(group)->groups[group->number].headline;
    verdict_mode_summarize(group->orders, summary, is_ok, clock_realtime_ms() / 1000, text);
    return text;
}

static void describe_verdict(const struct agent_group *group, json_t *verdict)
{
    if (group->orders != NULL) {
        verdict_mode_describe(group->orders, clock_realtime_ms() / 1000, verdict);
    }
}

// --- Module callbacks ----------------------------------------------------------------------------

static void on_event(void *self, struct agent_group *group, const struct actor_event *event,
                     const char *json)
{
    struct service_monitor *monitor = self;
    (void)json;
    if (event->type == ACTOR_EVENT_LINK_UP) {
        monitor->groups[group->number].inquiry.has_asked_all = false;
    }
}

static void on_part(void *self, struct agent_group *group)
{
    struct service_monitor *monitor = self;
    monitor->groups[group->number] = (struct followed){0};
}

static enum status open_monitor(struct agent *agent, void **self)
{
    struct service_monitor *monitor = calloc(1, sizeof *monitor);
    if (monitor == NULL) {
        return STATUS_ERROR;
    }
    monitor->layer = (struct verdict_layer){.add_facts = add_facts,
                                            .revise = revise,
                                            .assessed = assessed,
                                            .describe = describe,
                                            .headline = headline,
                                            .describe_verdict = describe_verdict,
                                            .explains = explains};
    agent->verdict_layer = &monitor->layer;
    *self = monitor;
    return STATUS_OK;
}

const struct module service_monitor_module = {
    .open = open_monitor, .event = on_event, .part = on_part, .free = free};
