// SPDX-License-Identifier: MIT
#include "verdict_facts.h"

#include "base/os/clock.h"
#include "base/os/endpoint.h"
#include "base/util/hash.h"
#include "daemon/agent/agent.h"
#include "daemon/register/register_query.h"
#include "register_causes.h"
#include "verdict_layer.h"

#include "asyncactor/voting.h"

#include <jansson.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

enum { VALUE_BYTES = 8 };

// Even a node that is alone sends a beacon in each cycle.
static int64_t quiet_ns(const struct agent_group *group)
{
    return MAX(group->state.cycle_ns + 2 * group->state.gap_ns, 2 * NS_PER_MS * VERDICT_IDLE_MS);
}

// --- The past ------------------------------------------------------------------------------------

static void forget(struct recollection *past, int index)
{
    past->absent_count--;
    memmove(&past->absent[index], &past->absent[index + 1],
            (size_t)(past->absent_count - index) * sizeof *past->absent);
}

static void note_observer(void *context, const struct actor_other *other)
{
    struct recollection *past = context;
    if (other->is_observer && past->observer_count < OBSERVERS_MAX) {
        past->observers[past->observer_count++] = fnv1a32_text(other->name);
    }
}

static bool was_observer(const struct recollection *past, const char *name)
{
    for (int i = 0; i < past->observer_count; i++) {
        if (past->observers[i] == fnv1a32_text(name)) {
            return true;
        }
    }
    return false;
}

void recollection_event(struct recollection *past, const struct actor_event *event)
{
    enum actor_event_type type = event->type;
    if (type == ACTOR_EVENT_BEACONS_LOST || type == ACTOR_EVENT_BEACONS_BACK) {
        past->misses_beacons = type == ACTOR_EVENT_BEACONS_LOST;
    }
    if (type == ACTOR_EVENT_PEER && !event->here) {
        json_object_del(past->addresses, event->member);
    } else if (type == ACTOR_EVENT_PEER && event->ip != NULL) {
        json_object_set_new(past->addresses, event->member, json_string(event->ip));
    }
    if (type != ACTOR_EVENT_JOIN && type != ACTOR_EVENT_LEAVE && type != ACTOR_EVENT_DEAF) {
        return;
    }
    for (int i = past->absent_count - 1; i >= 0; i--) {
        if (strcmp(past->absent[i].name, event->member) == 0) {
            forget(past, i);
        }
    }
    if (type == ACTOR_EVENT_JOIN) {
        return;
    }
    if (past->absent_count == ABSENT_MAX) {
        forget(past, 0);
    }
    const char *reason = type == ACTOR_EVENT_DEAF ? "deaf" : event->reason;
    struct absent_member *absent = &past->absent[past->absent_count++];
    *absent = (struct absent_member){.presence = strcmp(reason, "deaf") == 0   ? HOST_ONE_WAY
                                                 : strcmp(reason, "left") == 0 ? HOST_LEFT
                                                                               : HOST_SILENT,
                                     .had_service = past->has_service,
                                     .was_observer = was_observer(past, event->member),
                                     .since_ns = event->mono_ns};
    snprintf(absent->name, sizeof absent->name, "%s", event->member);
}

void recollection_update(struct recollection *past, const struct agent_group *group, int64_t now_ns)
{
    past->observer_count = 0;
    actor_others(group->actor, note_observer, past);
    while (past->absent_count > 0 &&
           now_ns - past->absent[0].since_ns >= group->agent->settings->forget_ns) {
        forget(past, 0);
    }
    for (unsigned i = 0; i < MIN(actor_drop_reasons(), DROP_REASONS_MAX); i++) {
        uint64_t count = actor_dropped(group->actor, i);
        if (count != past->drops[i].count) {
            past->drops[i].count = count;
            recurrence_note(&past->drops[i].recurrence, now_ns, quiet_ns(group));
        }
    }
}

// --- Links and messages --------------------------------------------------------------------------

static void add_finding(void *context, enum actor_finding finding, const char *text)
{
    static const enum cause causes[] = {
        [ACTOR_FINDING_REJECTED] = CAUSE_DATAGRAMS_REJECTED,
        [ACTOR_FINDING_PEER_SILENT] = CAUSE_PEER_SILENT,
        [ACTOR_FINDING_NO_ECHO] = CAUSE_MULTICAST_BLOCKED,
        [ACTOR_FINDING_OTHER_INTERFACE] = CAUSE_WRONG_INTERFACE,
    };
    struct link_findings *findings = context;
    findings->silent_peers += finding == ACTOR_FINDING_PEER_SILENT;
    if (finding == ACTOR_FINDING_LOCAL_BROKER) {
        findings->has_local_broker = true;
    } else if (finding == ACTOR_FINDING_SHARED_NAME) {
        findings->shares_name = true;
    } else {
        causes_add(&findings->causes, causes[finding], "%s", text);
    }
}

void facts_diagnose(struct actor_link *link, struct link_findings *findings)
{
    *findings = (struct link_findings){.own_ip = findings->own_ip};
    actor_link_diagnose(link, add_finding, findings);
}

static void add_link(void *context, const struct actor_transport_state *state)
{
    struct collected_facts *collected = context;
    struct facts *facts = &collected->facts;
    if (facts->link_count < FACTS_LINKS_MAX) {
        collected->received_ns[facts->link_count] = state->received_ns;
        facts->links[facts->link_count++] =
            (struct link_facts){.url = state->url, .error = state->reason};
    }
}

static void collect_links(struct collected_facts *collected, const struct agent_group *group,
                          const struct recollection *past)
{
    struct facts *facts = &collected->facts;
    int64_t newest_ns = 0;
    actor_link_transports(group->agent->link, add_link, collected);
    for (int i = 0; i < facts->link_count; i++) {
        newest_ns = MAX(newest_ns, collected->received_ns[i]);
    }
    for (int i = 0; i < facts->link_count; i++) {
        facts->links[i].lag_ns = newest_ns - MAX(collected->received_ns[i], past->joined_ns);
    }
}

static void collect_drops(struct facts *facts, const struct recollection *past)
{
    static const char *const key_texts[DROP_REASONS_MAX] = {
        [ACTOR_DROP_ENCRYPTED] = "they are encrypted, and this node has no key",
        [ACTOR_DROP_UNENCRYPTED] = "their sender has no key, and this node has one",
        [ACTOR_DROP_OTHER_KEY] = "they are encrypted with another key",
    };
    for (unsigned i = 0; i < MIN(actor_drop_reasons(), DROP_REASONS_MAX); i++) {
        if (!recurrence_persists(&past->drops[i].recurrence, clock_boottime_ns(),
                                 facts->quiet_ns)) {
            continue;
        }
        bool is_key = key_texts[i] != NULL;
        causes_add(&facts->reported, is_key ? CAUSE_KEY_MISMATCH : CAUSE_MESSAGES_REJECTED,
                   "messages for this group are rejected: %s",
                   is_key ? key_texts[i] : actor_drop_reason(i));
    }
}

static bool has_remote_members(const struct recollection *past, const char *own_ip)
{
    const char *name;
    const json_t *address;
    json_object_foreach(past->addresses, name, address)
    {
        const char *ip = json_string_value(address);
        if (strcmp(ip, own_ip) != 0 && !endpoint_is_own(ip)) {
            return true;
        }
    }
    return false;
}

// --- Hosts ---------------------------------------------------------------------------------------

// Returns the host of that name, which is added if necessary. NULL: the table is full.
static struct verdict_member *host_of(struct collected_facts *collected, const char *name,
                                      bool may_exist)
{
    struct facts *facts = &collected->facts;
    for (int i = 0; may_exist && i < facts->member_count; i++) {
        if (strcmp(facts->members[i].name, name) == 0) {
            return &facts->members[i];
        }
    }
    if (facts->member_count == HOSTS_MAX) {
        return NULL;
    }
    struct verdict_member *host = &facts->members[facts->member_count++];
    *host = (struct verdict_member){0};
    snprintf(host->name, sizeof host->name, "%s", name);
    return host;
}

static void collect_self(struct collected_facts *collected, const struct agent_group *group)
{
    struct facts *facts = &collected->facts;
    const struct group_settings *settings = group->settings;
    struct verdict_member *self = host_of(collected, actor_link_name(group->agent->link), false);
    char value[VALUE_BYTES];
    bool is_null = actor_value(group->actor, value, sizeof value) > 0 && strcmp(value, "null") == 0;
    bool is_disabled = (group->disable_reasons & DISABLED_BY_OPERATOR) != 0;
    self->is_observer = agent_group_has_never(group) || (is_disabled && settings->is_disabled);
    self->is_passive = actor_is_passive(group->actor);
    self->is_observer |= self->is_passive;
    self->candidacy = (struct candidacy){.preempts = settings->preempts,
                                         .prefer = actor_config_prefer(settings->config)};
    self->is_unready = is_null || !agent_group_is_enabled(group);
    facts->is_disabled = is_disabled && !settings->is_disabled;
    const struct health_check *check = agent_group_failing_check(group);
    if (check != NULL) {
        facts->failing_check = group->failing_check;
        facts->is_check_optional = check->is_optional;
    }
    facts->is_minimal = group->agent->settings->is_minimal;
    // A leader that is stopping its service still holds the lease.
    facts->leader = group->departure.is_stopping ? self->name : agent_group_steady_leader(group);
    if (check != NULL && check->is_exclusive && facts->leader != NULL) {
        facts->failing_check = 0; // while some host leads, the others fail this check by design
    }
    facts->has_turn_holder = agent_group_has_turn(group) ||
                             group_state_leader(&group->state, clock_boottime_ns()) != NULL;
}

static void add_other(void *collected, const struct actor_other *other)
{
    struct verdict_member *host = host_of(collected, other->name, false);
    if (host != NULL) {
        host->presence = other->back_by_ns != 0 ? HOST_AWAY : HOST_PRESENT;
        host->is_unready = other->is_unready;
        host->is_unheard = other->heard_ns == 0;
        host->is_observer = other->is_observer;
        host->is_passive = other->is_passive;
        host->candidacy = (struct candidacy){other->is_program, other->preempt, other->prefer};
    }
}

// Only members that take turns are sure to send.
static void collect_others(struct collected_facts *collected, const struct agent_group *group)
{
    struct facts *facts = &collected->facts;
    struct actor_params params = {0};
    actor_params(group->actor, &params);
    actor_others(group->actor, add_other, collected);
    for (int i = 0; i < facts->member_count; i++) {
        facts->members[i].is_unheard &=
            facts->member_count <= params.nodes && !group->settings->is_strict;
    }
}

static void collect_absent(struct collected_facts *collected, const struct recollection *past)
{
    for (int i = 0; i < past->absent_count; i++) {
        // A service still lacks its standby, even if the name is forgotten.
        if (!past->absent[i].had_service &&
            register_has_forgotten(collected->group, past->absent[i].name)) {
            continue;
        }
        struct verdict_member *host = host_of(collected, past->absent[i].name, true);
        if (host != NULL) {
            host->presence = past->absent[i].presence;
            host->is_observer |= past->absent[i].was_observer;
            host->had_service = past->absent[i].had_service;
            host->is_excused =
                !host->had_service && register_is_muted(collected->group, host->name);
        }
    }
}

static bool is_host(const struct facts *facts, const char *name)
{
    for (int i = 0; i < facts->member_count; i++) {
        if (strcmp(facts->members[i].name, name) == 0) {
            return true;
        }
    }
    return false;
}

// The register knows the members that fell silent before this agent's start. They are no hosts,
// since nothing says whether they were standbys.
static void collect_silent(struct facts *facts, const struct agent_group *group, bool has_service)
{
    struct name_cursor cursor = {0};
    struct name_view view;
    if (!actor_link_is_up(group->agent->link)) {
        return;
    }
    while (register_walk_members(group, &cursor, &view)) {
        if (!view.is_missing && !view.is_excused) {
            continue;
        }
        if (is_host(facts, view.name)) {
            continue;
        }
        if (view.is_excused && !has_service) {
            facts->excused_strangers++;
        } else if (view.entry->row.is_silent) {
            causes_add(&facts->reported, CAUSE_MEMBER_SILENT, "the member %s is silent", view.name);
        }
    }
}

// In a strict group, the cluster's own list says who is a member and who is present.
static void add_member(void *context, const struct actor_strict_member *member)
{
    struct collected_facts *collected = context;
    struct facts *facts = &collected->facts;
    struct verdict_member *host = host_of(collected, member->name, true);
    facts->voters += member->is_voter;
    facts->reachable_voters += member->is_voter && member->is_reachable && !member->is_catching_up;
    if (host != NULL) {
        host->presence = member->is_reachable ? HOST_PRESENT : HOST_SILENT;
        host->is_nonvoter = !member->is_voter;
        host->is_observer |= host->is_nonvoter;
        host->is_excused = host->is_nonvoter && register_is_muted(collected->group, host->name);
    }
}

bool facts_mode_explains(const struct agent_group *group, const char *weakness)
{
    const struct verdict_layer *layer = group->agent->verdict_layer;
    return layer != NULL && layer->explains(group, weakness);
}

static void add_weakness(void *context, const struct actor_weakness *weakness)
{
    struct collected_facts *collected = context;
    struct causes *causes = &collected->facts.reported;
    if (facts_mode_explains(collected->group, weakness->code)) {
        return;
    }
    causes->is_voting_broken |= strcmp(weakness->code, "witness-down") == 0;
    bool is_unsafe = weakness->redundancy == ACTOR_REDUNDANCY_UNSAFE;
    causes_add(causes, is_unsafe ? CAUSE_VOTING_UNSAFE : CAUSE_VOTING_REDUCED, "%s",
               weakness->text);
}

static void collect_voting(struct collected_facts *collected, const struct agent_group *group)
{
    struct facts *facts = &collected->facts;
    facts->is_voting =
        actor_redundancy(group->actor, add_weakness, collected) != ACTOR_REDUNDANCY_OFF;
    facts->leads_by_votes = facts->is_voting && actor_steady_until(group->actor) != 0;
}

static void collect_leases(struct facts *facts, const struct agent_group *group)
{
    int64_t leader_ns = actor_unequal_lease(group->actor);
    if (leader_ns == 0 || facts->leader == NULL || !agent_group_has_job(group)) {
        return;
    }
    causes_add(&facts->reported, CAUSE_LEASES_DIFFER,
               "the steady leader %s has a lease of %g s, and this node has another", facts->leader,
               (double)leader_ns / NS_PER_S);
}

void facts_collect(struct collected_facts *collected, const struct agent_group *group,
                   const struct recollection *past, const struct link_findings *findings)
{
    struct facts *facts = &collected->facts;
    collected->group = group;
    *facts = (struct facts){.now_ns = clock_boottime_ns(),
                            .members = collected->members,
                            .quiet_ns = quiet_ns(group),
                            .reported = findings->causes,
                            .silent_peers = findings->silent_peers,
                            .has_local_broker = findings->has_local_broker,
                            .shares_name = findings->shares_name};
    facts->has_remote_members =
        facts->has_local_broker && has_remote_members(past, findings->own_ip);
    facts->is_station = group->agent->settings->is_station;
    facts->is_quiet = group->agent->settings->is_quiet;
    facts->misses_beacons = past->misses_beacons;
    facts->stands_in = facts->is_station && agent_group_has_turn(group);
    collect_links(collected, group, past);
    collect_drops(facts, past);
    collect_self(collected, group);
    collect_leases(facts, group);
    collect_voting(collected, group);
    collect_others(collected, group);
    CALL_MODULES(group->agent, add_causes, group, &facts->reported);
    register_add_causes(group, &facts->reported);
    if (group->strict != NULL) {
        actor_strict_members(group->strict, add_member, collected, facts->waits_for,
                             sizeof facts->waits_for);
    } else if (!group->settings->is_strict) {
        collect_absent(collected, past);
        collect_silent(facts, group, past->has_service);
    }
    if (facts->leader != NULL) {
        host_of(collected, facts->leader, true);
    }
    if (group->agent->verdict_layer != NULL) {
        group->agent->verdict_layer->add_facts(group, facts);
    }
}
