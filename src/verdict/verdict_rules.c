// SPDX-License-Identifier: MIT
#include "verdict_rules.h"

#include <string.h>
#include <sys/param.h>

#define FOR_HOSTS(host, facts)                              \
    for (const struct host_record *(host) = (facts)->hosts; \
         (host) < (facts)->hosts + (facts)->host_count; (host)++)

static int count_present(const struct facts *facts)
{
    int count = 0;
    FOR_HOSTS(host, facts)
    {
        count += host->presence == HOST_PRESENT;
    }
    return count;
}

// Whether this node may be in a minority, which cannot know what the majority does.
static bool may_be_outvoted(const struct facts *facts)
{
    bool misses_members = count_present(facts) < MAX(facts->host_count, 2);
    return (facts->is_voting && misses_members) || facts->reachable_voters < facts->voters;
}

// --- The service ---------------------------------------------------------------------------------

struct service_facts verdict_service(const struct facts *facts)
{
    struct service_facts service = {.now_ns = facts->now_ns};
    FOR_HOSTS(host, facts)
    {
        if (host->wants_service) {
            service.runners = MAX(service.runners, MAX(host->runners + host->condition.lacks, 1));
        }
        if (facts->leader != NULL && strcmp(host->name, facts->leader) == 0) {
            service.leader = host;
        }
    }
    // Only announced facts count, so that all hosts reach the same verdict.
    if (service.runners > 0 && service.leader != NULL) {
        const struct phase_facts known = {.is_leader = true, .runners = service.runners};
        service.status = phase_of(service.leader, &known);
        service.is_running = service.status.has_runners && !service.leader->condition.is_failing;
    }
    return service;
}

void verdict_explain(const struct host_record *host, enum hindrance hindrance,
                     const struct host_record *leader, char reason[SENTENCE_BYTES])
{
    static const char *const absences[] = {
        [HOST_AWAY] = "it is on a planned absence",
        [HOST_LEFT] = "it has left the group",
        [HOST_SILENT] = "it is silent",
        [HOST_ONE_WAY] = "it does not receive this node's messages",
    };
    const char *const texts[] = {
        [HINDRANCE_NONE] = "",
        [HINDRANCE_FAILED] = "the service has failed there, and has not run there since",
        [HINDRANCE_FAILED_START] =
            "a start has failed there; after a repair, run `actorctl reload` there",
        [HINDRANCE_NOT_READY] = host->condition.unready,
        [HINDRANCE_UNRESPONSIVE] = "a runner does not respond",
        [HINDRANCE_BACKOFF] = "it is in backoff, because the service has failed there",
        [HINDRANCE_UNHEARD] = "it has not been heard, and may be disabled",
        [HINDRANCE_DISABLED] = "it is disabled, unhealthy or not ready",
        [HINDRANCE_RUNNERS] = host->runners > 0
                                  ? "one of the runners is missing"
                                  : "no runner (actorctl serve, run, unit or vip) is connected",
        [HINDRANCE_OBSTACLE] = host->condition.obstacle,
        [HINDRANCE_OBSERVER] = "it is configured not to lead",
        [HINDRANCE_ABSENT] = absences[host->presence],
    };
    const char *missing = leader != NULL ? host_missing_runner(host, leader) : NULL;
    if (hindrance >= HINDRANCE_UNHEARD && host->condition.is_disabled) {
        sentence_add(reason, "", "it is disabled"); // and may therefore be silent
    } else if (hindrance == HINDRANCE_CHECK) {
        sentence_add(reason, "", "health check number %d fails", host->condition.check);
    } else if (hindrance == HINDRANCE_RUNNERS && missing != NULL) {
        sentence_add(reason, "", "the runner `%.*s` is missing", (int)strcspn(missing, "\n"),
                     missing);
    } else {
        sentence_add(reason, "", "%s", texts[hindrance]);
    }
}

bool verdict_is_able(const struct service_facts *service, const struct host_record *host,
                     char reason[SENTENCE_BYTES])
{
    enum hindrance hindrance = host_hindrance(host, service->runners, service->now_ns);
    reason[0] = '\0';
    verdict_explain(host, hindrance, service->leader, reason);
    return hindrance < (service->runners > 0 ? HINDRANCE_FAILED_START : HINDRANCE_UNHEARD);
}

static void assess_service(const struct facts *facts, const struct service_facts *service,
                           struct causes *causes)
{
    const struct host_record *leader = service->leader;
    char reason[SENTENCE_BYTES] = "";
    if (service->runners == 0 || (facts->leader != NULL && leader == NULL)) {
        return;
    }
    if (leader == NULL) {
        causes_add(causes, CAUSE_SERVICE_DOWN, "%s",
                   may_be_outvoted(facts)
                       ? "the service runs on no reachable host, but a silent voter may run it"
                       : "the service runs nowhere, because no host leads");
        return;
    }
    const struct condition *condition = &leader->condition;
    if (condition->is_failing) {
        causes_add(causes, CAUSE_SERVICE_DOWN,
                   "the service keeps failing, and no host is known to do better");
    }
    causes->awaits_watchdog = condition->awaits_watchdog;
    const char *const transitions[SERVICE_UNCONFIRMED + 1] = {
        [SERVICE_PENDING] = condition->pending,
        [SERVICE_UNRESPONSIVE] = "a runner does not respond",
        [SERVICE_RESOURCE_DOWN] = "a resource does not run",
    };
    causes->is_in_transition = transitions[service->status.reason] != NULL;
    if (causes->is_in_transition) {
        causes_add(causes, CAUSE_SERVICE_DOWN, "the service is not up on %s, where %s",
                   leader->name, transitions[service->status.reason]);
    } else if (service->status.reason == SERVICE_LACKS_RUNNER) {
        verdict_is_able(service, leader, reason);
        causes_add(causes, CAUSE_SERVICE_DOWN, "%sthe service runs nowhere; on the leader %s, %s",
                   leader->runners > 0 ? "a part of " : "", leader->name, reason);
    }
}

static void assess_shards(const struct facts *facts, struct causes *causes)
{
    if (facts->has_left_shards && facts->other_layout[0] != '\0') {
        return; // the layout that this node remembers is obsolete
    }
    if (facts->shard_obstacle != NULL) {
        causes_add(causes, CAUSE_HOST_UNABLE, "this host cannot take shards: %s",
                   facts->shard_obstacle);
    }
    if (facts->other_layout[0] != '\0') {
        causes_add(causes, CAUSE_SHARD_LAYOUT, "the member %s has another layout of shards",
                   facts->other_layout);
        if (facts->shard_members == 0) {
            return; // that layout is in force, and its hosts judge it
        }
    }
    if (strchr(facts->failing_shard, ',') != NULL) {
        causes_add(causes, CAUSE_SHARD_FAILING, "the commands of these shards keep failing: %s",
                   facts->failing_shard);
    } else if (facts->failing_shard[0] != '\0') {
        causes_add(causes, CAUSE_SHARD_FAILING, "the command of the shard %s keeps failing",
                   facts->failing_shard);
    }
    if (facts->vacant_shard[0] != '\0') {
        causes_add(causes, CAUSE_SHARDS_VACANT, "no host runs these shards: %s",
                   facts->vacant_shard);
    }
    if (facts->shard_members == 1) {
        causes_add(causes, CAUSE_NO_STANDBY, "no second host is ready to take over the shards");
    }
}

// --- Standbys ------------------------------------------------------------------------------------

// Lists why each host but the leader cannot lead. Returns the number of hosts that can.
static int list_obstacles(const struct facts *facts, const struct service_facts *service,
                          char list[SENTENCE_BYTES])
{
    char reason[SENTENCE_BYTES];
    int able = 0;
    FOR_HOSTS(host, facts)
    {
        if (host == service->leader || (host->is_observer && service->leader != NULL)) {
            continue;
        }
        if (verdict_is_able(service, host, reason)) {
            able++;
        } else {
            sentence_add(list, ", ", "%s (%s)", host->name, reason);
        }
    }
    return able;
}

// Whether this node expects no steady leader, because it has `never`. Under the minimal profile
// that is the default for all members, and so holds between two turns too.
static bool uses_only_turns(const struct facts *facts)
{
    return facts->hosts[0].is_observer && (facts->has_turn_holder || facts->is_minimal);
}

static void assess_leader(const struct facts *facts, const struct service_facts *service,
                          struct causes *causes)
{
    const struct service_facts election = {.now_ns = facts->now_ns};
    char list[SENTENCE_BYTES] = "";
    if (facts->leader != NULL || (uses_only_turns(facts) && service->runners == 0)) {
        return;
    }
    causes_add(causes, CAUSE_NO_LEADER, "the group has no steady leader%s",
               may_be_outvoted(facts) ? " that this host reaches" : "");
    if (facts->waits_for[0] != '\0') {
        causes_add(causes, CAUSE_NO_LEADER, "%s", facts->waits_for);
    } else if (list_obstacles(facts, &election, list) == 0) {
        causes_add(causes, CAUSE_NO_LEADER, "no member can lead: %s", list);
    }
}

// Returns NULL for a host that is absent or unheard, which the general remedy covers.
static const char *remedy_for(const struct host_record *host, enum hindrance hindrance)
{
    static const char *const remedies[HINDRANCE_ABSENT + 1] = {
        [HINDRANCE_FAILED_START] = "repair the service on that host (see `journalctl -u "
                                   "actord-serve`), and run `actorctl reload` there",
        [HINDRANCE_BACKOFF] = "on that host, read `journalctl -u actord-serve` or the log of your "
                              "runner, and repair the service",
        [HINDRANCE_NOT_READY] = "repair that on the standby, which is tested again every 10 s",
        [HINDRANCE_DISABLED] = "run `actorctl check` on that host, which names the cause",
        [HINDRANCE_RUNNERS] = "start `actorctl serve` (`systemctl start actord-serve`) or the "
                              "missing runner on that host",
        [HINDRANCE_UNRESPONSIVE] = "resume or restart `actorctl serve` (`systemctl restart "
                                   "actord-serve`) or the other runner there",
        [HINDRANCE_OBSTACLE] =
            "repair that on the standby; `journalctl -u actord-serve` there has the details",
        [HINDRANCE_CHECK] =
            "repair what the check tests; `journalctl -u actord` on that host names it",
        [HINDRANCE_OBSERVER] = "set `never = false` on that host, or add a host that may lead",
    };
    if (hindrance >= HINDRANCE_UNHEARD && host->condition.is_disabled) {
        return "run `actorctl enable` on that host after the maintenance";
    }
    if (hindrance == HINDRANCE_OBSTACLE && host->condition.obstacle_kind == OBSTACLE_NEVER_LEADS) {
        return remedies[HINDRANCE_OBSERVER];
    }
    return remedies[hindrance];
}

// The remedy is that for the host which lacks the least. Observers are named only if there is no
// other host.
static void report_no_standby(const struct service_facts *service, const struct facts *facts,
                              char list[SENTENCE_BYTES], struct causes *causes)
{
    bool names_observers = list[0] == '\0';
    enum hindrance least = HINDRANCE_ABSENT;
    FOR_HOSTS(host, facts)
    {
        enum hindrance hindrance = host_hindrance(host, service->runners, service->now_ns);
        if (host == service->leader || host->is_observer != names_observers) {
            continue;
        }
        if (names_observers) {
            char reason[SENTENCE_BYTES];
            verdict_is_able(service, host, reason);
            sentence_add(list, ", ", "%s (%s)", host->name, reason);
        }
        if (hindrance <= least) {
            least = hindrance;
            causes->standby_remedy = remedy_for(host, hindrance);
        }
    }
    causes_add(causes, CAUSE_NO_STANDBY, "no standby can take over from %s: %s",
               service->leader->name, list[0] != '\0' ? list : "no other member is known");
}

// A node without a service may be alone, unless it has had company.
static void assess_standbys(const struct facts *facts, const struct service_facts *service,
                            struct causes *causes)
{
    const struct host_record *self = &facts->hosts[0];
    char list[SENTENCE_BYTES] = "";
    if (service->leader == NULL) {
        return;
    }
    if (list_obstacles(facts, service, list) > 0) {
        char reason[SENTENCE_BYTES];
        bool is_explained = self->is_unready || self->is_observer || self == service->leader;
        if (self->wants_service && !is_explained && !verdict_is_able(service, self, reason)) {
            causes_add(causes, CAUSE_HOST_UNABLE, "this host cannot take over: %s", reason);
        }
    } else if (list[0] != '\0' || service->runners > 0) {
        report_no_standby(service, facts, list, causes);
    }
}

// --- Moves that are held back --------------------------------------------------------------------

// The leader's priority is known from its announcement.
static bool would_preempt(const struct facts *facts, const struct service_facts *service)
{
    const struct host_record *leader = service->leader;
    return leader != NULL && leader != facts->hosts && leader->has_announced &&
           facts->preempts_below > leader->prefer && !facts->hosts[0].is_unready;
}

// Lists the standbys that would serve in an emergency, but get no voluntary move.
static void list_avoided(const struct facts *facts, const struct service_facts *service,
                         char list[SENTENCE_BYTES])
{
    FOR_HOSTS(host, facts)
    {
        enum hindrance hindrance = host_hindrance(host, service->runners, service->now_ns);
        if (host != service->leader && hindrance != HINDRANCE_NONE &&
            hindrance < HINDRANCE_UNHEARD) {
            char reason[SENTENCE_BYTES] = "";
            verdict_explain(host, hindrance, service->leader, reason);
            sentence_add(list, ", ", "%s (%s)", host->name, reason);
        }
    }
}

static void assess_moves(const struct facts *facts, const struct service_facts *service,
                         struct causes *causes)
{
    char text[SENTENCE_BYTES] = "";
    if (would_preempt(facts, service) && facts->withheld != HINDRANCE_NONE) {
        verdict_explain(facts->hosts, facts->withheld, service->leader, text);
        causes_add(causes, CAUSE_MOVE_WITHHELD, "%s does not preempt %s, because %s",
                   facts->hosts[0].name, service->leader->name, text);
    } else if (service->leader == facts->hosts && facts->is_check_optional) {
        list_avoided(facts, service, text);
        if (text[0] != '\0') {
            causes_add(causes, CAUSE_MOVE_WITHHELD,
                       "despite the optional check, the service does not move to %s", text);
        }
    }
}

// --- Differences ---------------------------------------------------------------------------------

bool verdict_is_compared(const struct facts *facts, const struct host_record *host)
{
    return facts->hosts[0].condition.digest_count > 0 && host->condition.digest_count > 0;
}

static bool has_digest(const struct condition *condition, uint32_t digest)
{
    bool has = false;
    for (int i = 0; i < condition->digest_count; i++) {
        has |= condition->digests[i] == digest;
    }
    return has;
}

// Only digests travel, so each host names the differences in terms of its own service.
static void assess_differences(const struct facts *facts, struct causes *causes)
{
    const struct condition *own = &facts->hosts[0].condition;
    for (int i = 0; i < own->digest_count; i++) {
        if (own->digests[i] == 0) {
            causes_add(causes, CAUSE_HOSTS_DIFFER, "this host cannot compare %s",
                       facts->compared[i]);
        }
    }
    FOR_HOSTS(host, facts)
    {
        char list[SENTENCE_BYTES] = "";
        if (host->presence != HOST_PRESENT || !verdict_is_compared(facts, host)) {
            continue;
        }
        for (int i = 0; i < own->digest_count; i++) {
            if (own->digests[i] != 0 && !has_digest(&host->condition, own->digests[i])) {
                sentence_add(list, ", ", "%s", facts->compared[i]);
            }
        }
        if (host->condition.digest_count > own->digest_count) {
            sentence_add(list, ", ", "a resource or file that this host lacks");
        }
        if (list[0] != '\0') {
            causes_add(causes, CAUSE_HOSTS_DIFFER, "%s differs from %s in %s", host->name,
                       facts->hosts[0].name, list);
        }
    }
}

// --- Members and links ---------------------------------------------------------------------------

// A host without a watchdog is not reset, and one of release 0.4.0 does not wait for a reset
// either.
static void assess_watchdogs(const struct facts *facts, struct causes *causes)
{
    const struct host_record *with = NULL, *without = NULL;
    FOR_HOSTS(host, facts)
    {
        if (host->presence != HOST_PRESENT) {
            continue;
        }
        if (host->condition.watchdog_s > 0) {
            with = host;
        } else if (!host->condition.is_disabled && host_runners(host, facts->now_ns) > 0) {
            without = host;
        }
    }
    if (with != NULL && without != NULL) {
        causes_add(causes, CAUSE_WATCHDOG_MISSING,
                   "%s has a watchdog and %s has none, so the service can run on both", with->name,
                   without->name);
    }
}

static void assess_hosts(const struct facts *facts, struct causes *causes)
{
    int switched_off = 0; // disabled hosts explain as many silent peers
    FOR_HOSTS(host, facts)
    {
        switched_off += host->condition.is_disabled && host->presence != HOST_PRESENT;
        if (host->condition.stuck[0] != '\0') {
            causes_add(causes, CAUSE_SERVICE_STUCK, "%s cannot be stopped on %s",
                       host->condition.stuck, host->name);
        }
        if (host->condition.has_restart_policy) {
            causes_add(
                causes, CAUSE_RESTART_POLICY,
                "a container on %s has a restart policy, so it can start while another host leads",
                host->name);
        }
        if (host->presence == HOST_SILENT && !host->condition.is_disabled) {
            causes_add(causes, CAUSE_MEMBER_SILENT, "the member %s is silent", host->name);
        } else if (host->presence == HOST_ONE_WAY) {
            causes_add(causes, CAUSE_ONE_WAY, "the member %s does not receive this node's messages",
                       host->name);
        }
    }
    if (switched_off > 0 && facts->silent_peers <= switched_off) {
        causes->sentences[CAUSE_PEER_SILENT][0] = '\0';
    }
}

// A check is not named, because its command may contain a secret.
static void assess_self(const struct facts *facts, struct causes *causes)
{
    if (facts->is_disabled) {
        causes_add(causes, CAUSE_NODE_DISABLED, "this node is disabled");
    }
    if (facts->failing_check > 0) {
        causes_add(causes, CAUSE_CHECK_FAILING, "%shealth check number %d fails, so %s",
                   facts->is_check_optional ? "optional " : "", facts->failing_check,
                   facts->is_check_optional ? "other nodes are preferred"
                   : facts->is_station      ? "this station counts as gone"
                                            : "this node cannot lead");
    }
}

// Without a majority, the missing leader is the cause.
static void assess_voters(const struct facts *facts, struct causes *causes)
{
    if (facts->host_count > 1 && facts->reachable_voters == facts->voters / 2 + 1) {
        causes_add(causes, CAUSE_NO_SPARE_VOTER,
                   "%d of %d voters are reachable, so the group stops if one more fails",
                   facts->reachable_voters, facts->voters);
    }
}

// Returns whether any link is up, or this node leads without one.
static bool assess_links(const struct facts *facts, struct causes *causes)
{
    const struct link_facts *end = facts->links + facts->link_count;
    bool is_up = facts->leads_by_votes;
    for (const struct link_facts *link = facts->links; link < end; link++) {
        is_up |= link->error == NULL;
    }
    for (const struct link_facts *link = facts->links; link < end; link++) {
        if (link->error != NULL) {
            causes_add(causes, is_up ? CAUSE_LINK_LOST : CAUSE_DISCONNECTED, "%s is down: %s",
                       link->url, link->error);
        } else if (link->lag_ns > facts->quiet_ns && count_present(facts) > 1) {
            causes_add(causes, CAUSE_LINK_SILENT, "%s delivers nothing, unlike another link",
                       link->url);
        }
    }
    if (facts->link_count == 1 && facts->has_local_broker && facts->has_remote_members) {
        causes_add(causes, CAUSE_LOCAL_BROKER,
                   "the only broker is on this host, so the other members cannot take over if this "
                   "host fails");
    }
    return is_up;
}

// A station knows only the beacons.
static void assess_station(const struct facts *facts, struct causes *causes)
{
    if (facts->misses_beacons) {
        causes_add(causes, CAUSE_NO_BEACONS, "no beacons arrive");
    } else if (facts->stands_in) {
        causes_add(causes, CAUSE_NO_BEACONS,
                   "no agent sends beacons, so this station holds the turn");
    }
}

void verdict_assess(const struct facts *facts, struct causes *causes)
{
    const struct service_facts service = verdict_service(facts);
    *causes = facts->reported;
    assess_self(facts, causes);
    if (!assess_links(facts, causes)) {
        return; // this node knows nothing about the others
    }
    if (facts->is_station) {
        assess_station(facts, causes);
        return;
    }
    assess_hosts(facts, causes);
    assess_watchdogs(facts, causes);
    assess_leader(facts, &service, causes);
    assess_service(facts, &service, causes);
    assess_shards(facts, causes);
    assess_standbys(facts, &service, causes);
    assess_moves(facts, &service, causes);
    assess_differences(facts, causes);
    assess_voters(facts, causes);
}

void verdict_summarize(const struct facts *facts, char sentence[SENTENCE_BYTES])
{
    const struct service_facts service = verdict_service(facts);
    char list[SENTENCE_BYTES] = "";
    sentence[0] = '\0';
    if (facts->is_station) {
        sentence_add(sentence, "", "this station %s",
                     facts->has_turn_holder ? "receives the beacons" : "waits for a beacon");
        return;
    }
    if (facts->shard_members > 0 && service.runners == 0) {
        sentence_add(sentence, "", "%d %s ready for the %d shards", facts->shard_members,
                     facts->shard_members > 1 ? "hosts are" : "host is", facts->shards);
        if (facts->vacant_shard[0] != '\0') {
            sentence_add(sentence, "; ", "not running yet: %s", facts->vacant_shard);
        }
        return;
    }
    if (facts->leader == NULL) {
        sentence_add(sentence, "", "%s",
                     uses_only_turns(facts) ? "the members take turns, without a steady leader"
                                            : "no steady leader is known at the moment");
        return;
    }
    bool is_up = service.status.phase == SERVICE_UP && service.status.reason == SERVICE_NO_REASON;
    int able = list_obstacles(facts, &service, list);
    sentence_add(sentence, "", "%s %s",
                 service.runners == 0 ? "the steady leader is"
                 : is_up              ? "the service runs on"
                                      : "the service is not up yet on",
                 facts->leader);
    if (facts->reported.sentences[CAUSE_VOTING_REDUCED][0] != '\0') {
        sentence_add(sentence, "; ", "the voters lack full redundancy at the moment");
    } else if (able > 0) {
        sentence_add(sentence, "; ", "%d %s can take over", able,
                     able > 1 ? "standbys" : "standby");
    } else if (facts->host_count == 1) {
        sentence_add(sentence, "; ", "it is the only member");
    }
    list[0] = '\0';
    list_avoided(facts, &service, list);
    if (list[0] != '\0') {
        sentence_add(sentence, "; ", "no voluntary move goes to %s", list);
    }
    if (would_preempt(facts, &service) && facts->is_preemption_delayed) {
        sentence_add(sentence, "; ", "%s waits for its preempt-delay", facts->hosts[0].name);
    }
    FOR_HOSTS(host, facts)
    {
        if (facts->hosts[0].condition.digest_count > 0 && host->runners > 0 &&
            !verdict_is_compared(facts, host)) {
            sentence_add(sentence, "; ", "%s is not compared", host->name);
        }
    }
}
