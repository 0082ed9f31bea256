// SPDX-License-Identifier: MIT
#include "service_verdict.h"

#include "base/util/time_units.h"

#include <string.h>
#include <sys/param.h>

#define ASK_AFTER_NS (2 * NS_PER_S)
#define ASK_EVERY_NS (30 * NS_PER_S)

#define FOR_HOSTS(host, service)                              \
    for (const struct host_record *(host) = (service)->hosts; \
         (host) < (service)->hosts + (service)->group->member_count; (host)++)

// --- Standbys ------------------------------------------------------------------------------------

// Describes a hindrance that a member of any group can have.
static struct fitness as_member(const struct host_record *host, enum hindrance hindrance)
{
    const struct verdict_member member = {
        .presence = hindrance == HINDRANCE_ABSENT ? host->presence : HOST_PRESENT,
        .is_observer = hindrance == HINDRANCE_OBSERVER,
        .is_passive = hindrance == HINDRANCE_OBSERVER && host->is_passive,
        .is_unready = hindrance == HINDRANCE_DISABLED,
        .is_unheard = hindrance == HINDRANCE_UNHEARD};
    return member_fitness(&member);
}

void verdict_explain(const struct host_record *host, enum hindrance hindrance,
                     const struct host_record *leader, char reason[SENTENCE_BYTES])
{
    const char *const texts[HINDRANCE_ABSENT + 1] = {
        [HINDRANCE_NONE] = "",
        [HINDRANCE_FAILED] = "the service has failed there, and has not run there since",
        [HINDRANCE_FAILED_START] =
            "a start has failed there; after a repair, run `actorctl reload` there",
        [HINDRANCE_NOT_READY] = host->condition.unready,
        [HINDRANCE_UNRESPONSIVE] = "a runner does not respond",
        [HINDRANCE_BACKOFF] = "it is in backoff, because the service has failed there",
        [HINDRANCE_RUNNERS] = host->runners > 0
                                  ? "one of the runners is missing"
                                  : "no runner (actorctl serve, run, unit or vip) is connected",
        [HINDRANCE_OBSTACLE] = host->condition.obstacle,
    };
    const char *missing = leader != NULL ? host_missing_runner(host, leader) : NULL;
    if (hindrance >= HINDRANCE_UNHEARD && host->condition.is_disabled) {
        sentence_add(reason, "", "it is disabled"); // and may therefore be silent
    } else if (hindrance == HINDRANCE_CHECK) {
        sentence_add(reason, "", "health check number %d fails", host->condition.check);
    } else if (hindrance == HINDRANCE_RUNNERS && missing != NULL) {
        sentence_add(reason, "", "the runner `%.*s` is missing", (int)strcspn(missing, "\n"),
                     missing);
    } else if (texts[hindrance] == NULL) {
        sentence_add(reason, "", "%s", as_member(host, hindrance).reason);
    } else {
        sentence_add(reason, "", "%s", texts[hindrance]);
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
        [HINDRANCE_RUNNERS] = "start `actorctl serve` (`systemctl start actord-serve`) or the "
                              "missing runner on that host",
        [HINDRANCE_UNRESPONSIVE] = "resume or restart `actorctl serve` (`systemctl restart "
                                   "actord-serve`) or the other runner there",
        [HINDRANCE_OBSTACLE] =
            "repair that on the standby; `journalctl -u actord-serve` there has the details",
        [HINDRANCE_CHECK] =
            "repair what the check tests; `journalctl -u actord` on that host names it",
    };
    if (hindrance >= HINDRANCE_UNHEARD && host->condition.is_disabled) {
        return "run `actorctl enable` on that host after the maintenance";
    }
    if (hindrance == HINDRANCE_OBSTACLE && host->condition.obstacle_kind == OBSTACLE_NEVER_LEADS) {
        return as_member(host, HINDRANCE_OBSERVER).remedy;
    }
    return remedies[hindrance] != NULL ? remedies[hindrance] : as_member(host, hindrance).remedy;
}

static struct fitness judge(const void *context, int member, enum duty duty)
{
    const struct service_facts *service = context;
    const struct host_record *host = &service->hosts[member];
    int runners = duty == DUTY_TAKE_OVER ? service->runners : 0;
    enum hindrance hindrance = host_hindrance(host, runners, service->group->now_ns);
    struct fitness fitness = {.is_able = hindrance <
                                         (runners > 0 ? HINDRANCE_FAILED_START : HINDRANCE_UNHEARD),
                              .gravity = (int)hindrance,
                              .remedy = remedy_for(host, hindrance)};
    verdict_explain(host, hindrance, service->leader, fitness.reason);
    return fitness;
}

// --- The service ---------------------------------------------------------------------------------

static void assess_service(const struct service_facts *service, struct causes *causes)
{
    const struct host_record *leader = service->leader;
    char reason[SENTENCE_BYTES] = "";
    if (service->runners == 0 || (service->group->leader != NULL && leader == NULL)) {
        return;
    }
    if (leader == NULL) {
        causes_add(causes, CAUSE_SERVICE_DOWN, "%s",
                   verdict_may_be_outvoted(service->group)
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
        verdict_explain(leader, host_hindrance(leader, service->runners, service->group->now_ns),
                        leader, reason);
        causes_add(causes, CAUSE_SERVICE_DOWN, "%sthe service runs nowhere; on the leader %s, %s",
                   leader->runners > 0 ? "a part of " : "", leader->name, reason);
    }
}

static void assess_shards(const struct service_facts *service, struct causes *causes)
{
    if (service->has_left_shards && service->other_layout[0] != '\0') {
        return; // the layout that this node remembers is obsolete
    }
    if (service->shard_obstacle != NULL) {
        causes_add(causes, CAUSE_HOST_UNABLE, "this host cannot take shards: %s",
                   service->shard_obstacle);
    }
    if (service->other_layout[0] != '\0') {
        causes_add(causes, CAUSE_SHARD_LAYOUT, "the member %s has another layout of shards",
                   service->other_layout);
        if (service->shard_members == 0) {
            return; // that layout is in force, and its hosts judge it
        }
    }
    if (strchr(service->failing_shard, ',') != NULL) {
        causes_add(causes, CAUSE_SHARD_FAILING, "the commands of these shards keep failing: %s",
                   service->failing_shard);
    } else if (service->failing_shard[0] != '\0') {
        causes_add(causes, CAUSE_SHARD_FAILING, "the command of the shard %s keeps failing",
                   service->failing_shard);
    }
    if (service->vacant_shard[0] != '\0') {
        causes_add(causes, CAUSE_SHARDS_VACANT, "no host runs these shards: %s",
                   service->vacant_shard);
    }
    if (service->shard_members == 1) {
        causes_add(causes, CAUSE_NO_STANDBY, "no second host is ready to take over the shards");
    }
}

// A host without a watchdog is not reset.
static void assess_watchdogs(const struct service_facts *service, struct causes *causes)
{
    const struct host_record *with = NULL, *without = NULL;
    FOR_HOSTS(host, service)
    {
        if (host->presence != HOST_PRESENT) {
            continue;
        }
        if (host->condition.watchdog_s > 0) {
            with = host;
        } else if (!host->condition.is_disabled && host_runners(host, service->group->now_ns) > 0) {
            without = host;
        }
    }
    if (with != NULL && without != NULL) {
        causes_add(causes, CAUSE_WATCHDOG_MISSING,
                   "%s has a watchdog and %s has none, so the service can run on both", with->name,
                   without->name);
    }
}

static void assess_resources(const struct service_facts *service, struct causes *causes)
{
    FOR_HOSTS(host, service)
    {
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
    }
}

// If no standby is left, the group's cause names this host too.
static void assess_own_host(const struct service_facts *service, struct causes *causes)
{
    const struct host_record *self = &service->hosts[0];
    if (service->leader == NULL || self == service->leader || !self->wants_service) {
        return;
    }
    if (self->is_unready || self->is_observer) {
        return; // another cause or a setting explains it
    }
    if (self->condition.unready[0] != '\0' && causes->sentences[CAUSE_HOST_UNABLE][0] != '\0') {
        return; // a line has named its missing program already
    }
    const struct fitness fitness = judge(service, 0, DUTY_TAKE_OVER);
    if (!fitness.is_able && verdict_count_standbys(service->group) > 0) {
        causes_add(causes, CAUSE_HOST_UNABLE, "this host cannot take over: %s", fitness.reason);
    }
}

// --- Other processes that can stop the service ---------------------------------------------------

static bool is_competing_program(const struct host_record *host)
{
    if (!host->candidacy.is_program) {
        return false;
    }
    return host->presence == HOST_PRESENT && !host->is_observer && !host->is_unready;
}

static bool is_standby(const struct service_facts *service, const struct host_record *host)
{
    if (host == service->leader || host->presence != HOST_PRESENT || !host->wants_service) {
        return false;
    }
    return !host->is_observer && host->condition.obstacle_kind != OBSTACLE_NEVER_LEADS;
}

// `prefer` alone wins a failover, but does not take the role back from a program that has it.
static bool can_keep_role(const struct service_facts *service, const struct host_record *program)
{
    FOR_HOSTS(host, service)
    {
        bool takes_over =
            host->candidacy.preempts && host->candidacy.prefer > program->candidacy.prefer;
        if (is_standby(service, host) && !takes_over) {
            return true;
        }
    }
    return false;
}

// `actorctl check` prints only the sentence, which therefore has the remedies too.
static void assess_programs(const struct service_facts *service, struct causes *causes)
{
    char list[SENTENCE_BYTES] = "";
    FOR_HOSTS(host, service)
    {
        if (is_competing_program(host) && can_keep_role(service, host)) {
            sentence_add(list, ", ", "%s", host->name);
        }
    }
    if (list[0] != '\0') {
        causes_add(causes, CAUSE_PROGRAM_CAN_LEAD,
                   "a program can lead in place of the service (%.200s); it needs `never`, or the "
                   "service's hosts need `prefer = 1` and `preempt = true`",
                   list);
    }
}

static void assess_name(const struct service_facts *service, struct causes *causes)
{
    bool runs_shards = service->shards > 0 && !service->has_left_shards;
    if (service->group->shares_name && (service->hosts[0].wants_service || runs_shards)) {
        causes_add(causes, CAUSE_NAME_SHARED,
                   "a process of another group also has the name %s, and its end counts as "
                   "that of this host",
                   service->hosts[0].name);
    }
}

// --- Moves that are held back --------------------------------------------------------------------

// The leader's priority is known from its announcement.
static bool would_preempt(const struct service_facts *service)
{
    const struct host_record *leader = service->leader;
    return leader != NULL && leader != service->hosts && leader->has_announced &&
           service->preempts_below > leader->prefer && !service->hosts[0].is_unready;
}

// Lists the standbys that would serve in an emergency, but get no voluntary move.
static void list_avoided(const struct service_facts *service, char list[SENTENCE_BYTES])
{
    FOR_HOSTS(host, service)
    {
        enum hindrance hindrance = host_hindrance(host, service->runners, service->group->now_ns);
        if (host != service->leader && hindrance != HINDRANCE_NONE &&
            hindrance < HINDRANCE_UNHEARD) {
            char reason[SENTENCE_BYTES] = "";
            verdict_explain(host, hindrance, service->leader, reason);
            sentence_add(list, ", ", "%s (%s)", host->name, reason);
        }
    }
}

static void assess_moves(const struct service_facts *service, struct causes *causes)
{
    char text[SENTENCE_BYTES] = "";
    if (would_preempt(service) && service->withheld != HINDRANCE_NONE) {
        verdict_explain(service->hosts, service->withheld, service->leader, text);
        causes_add(causes, CAUSE_MOVE_WITHHELD, "%s does not preempt %s, because %s",
                   service->hosts[0].name, service->leader->name, text);
    } else if (service->leader == service->hosts && service->group->is_check_optional) {
        list_avoided(service, text);
        if (text[0] != '\0') {
            causes_add(causes, CAUSE_MOVE_WITHHELD,
                       "despite the optional check, the service does not move to %s", text);
        }
    }
}

// --- The next start ------------------------------------------------------------------------------

static const struct {
    enum latent_defect defect;
    enum cause cause;
    const char *text; // follows the host's name
} latent_kinds[] = {
    {LATENT_FILES, CAUSE_FILES_CHANGED, "has a changed file that would break its next start"},
    {LATENT_TLS, CAUSE_TLS_FAILING, "would fail its next TLS handshake"},
    {LATENT_CERTIFICATE, CAUSE_CERTIFICATE_EXPIRING, "uses a certificate that expires soon"},
    {LATENT_STATE, CAUSE_STATE_UNWRITABLE, "cannot write its state directory"},
    {LATENT_PROGRAM, CAUSE_PROGRAM_BROKEN, "runs the service, but could not start it again"},
};

enum { LATENT_KINDS = sizeof latent_kinds / sizeof *latent_kinds };

int service_verdict_latent(const struct causes *causes)
{
    int defects = 0;
    for (int i = 0; i < LATENT_KINDS; i++) {
        if (causes->sentences[latent_kinds[i].cause][0] != '\0') {
            defects |= (int)latent_kinds[i].defect;
        }
    }
    return defects;
}

static void assess_outlook(const struct service_facts *service, struct causes *causes)
{
    if (service->is_unstable) {
        causes_add(causes, CAUSE_SERVICE_UNSTABLE, "the service starts, but fails again and again");
    }
    FOR_HOSTS(host, service)
    {
        // This host's modules have described their own findings in more detail.
        int defects = host->condition.latent & (host == service->hosts ? LATENT_PROGRAM : ~0);
        for (int i = 0; i < LATENT_KINDS; i++) {
            if ((defects & (int)latent_kinds[i].defect) != 0) {
                causes_add(causes, latent_kinds[i].cause, "%s %s", host->name,
                           latent_kinds[i].text);
            }
        }
    }
}

// --- Differences ---------------------------------------------------------------------------------

bool verdict_is_compared(const struct service_facts *service, const struct host_record *host)
{
    return service->hosts[0].condition.digest_count > 0 && host->condition.digest_count > 0;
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
static void assess_differences(const struct service_facts *service, struct causes *causes)
{
    const struct condition *own = &service->hosts[0].condition;
    for (int i = 0; i < own->digest_count; i++) {
        if (own->digests[i] == 0) {
            causes_add(causes, CAUSE_HOSTS_DIFFER, "this host cannot compare %s",
                       service->compared[i]);
        }
    }
    FOR_HOSTS(host, service)
    {
        char list[SENTENCE_BYTES] = "";
        if (host->presence != HOST_PRESENT || !verdict_is_compared(service, host)) {
            continue;
        }
        for (int i = 0; i < own->digest_count; i++) {
            if (own->digests[i] != 0 && !has_digest(&host->condition, own->digests[i])) {
                sentence_add(list, ", ", "%s", service->compared[i]);
            }
        }
        if (host->condition.digest_count > own->digest_count) {
            sentence_add(list, ", ", "a resource or file that this host lacks");
        }
        if (list[0] != '\0') {
            causes_add(causes, CAUSE_HOSTS_DIFFER, "%s differs from %s in %s", host->name,
                       service->hosts[0].name, list);
        }
    }
}

// --- Entry points --------------------------------------------------------------------------------

static void find_service(struct service_facts *service)
{
    FOR_HOSTS(host, service)
    {
        if (host->wants_service) {
            service->runners = MAX(service->runners, MAX(host->runners + host->condition.lacks, 1));
        }
        if (service->group->leader != NULL && strcmp(host->name, service->group->leader) == 0) {
            service->leader = host;
        }
    }
    // Only announced facts count, so that all hosts reach the same verdict.
    if (service->runners > 0 && service->leader != NULL) {
        const struct phase_facts known = {.is_leader = true, .runners = service->runners};
        service->status = phase_of(service->leader, &known);
        service->is_running = service->status.has_runners && !service->leader->condition.is_failing;
    }
}

void service_verdict_apply(struct service_facts *service, struct facts *group)
{
    service->group = group;
    find_service(service);
    FOR_HOSTS(host, service)
    {
        struct verdict_member *member = &group->members[host - service->hosts];
        *member = (struct verdict_member){.presence = host->presence,
                                          .is_observer = host->is_observer,
                                          .is_passive = host->is_passive,
                                          .is_disabled = host->condition.is_disabled,
                                          .is_excused = host->is_excused};
        memcpy(member->name, host->name, sizeof member->name);
    }
    group->judge = judge;
    group->judge_context = service;
    group->has_service = service->runners > 0;
    group->is_service_up =
        service->status.phase == SERVICE_UP && service->status.reason == SERVICE_NO_REASON;
    if (verdict_knows_members(group)) {
        assess_resources(service, &group->reported);
        assess_watchdogs(service, &group->reported);
        assess_service(service, &group->reported);
        assess_shards(service, &group->reported);
        assess_own_host(service, &group->reported);
        assess_programs(service, &group->reported);
        assess_name(service, &group->reported);
        assess_moves(service, &group->reported);
        assess_outlook(service, &group->reported);
        assess_differences(service, &group->reported);
    }
}

void service_verdict_summarize(const struct service_facts *service, char sentence[SENTENCE_BYTES])
{
    char list[SENTENCE_BYTES] = "";
    sentence[0] = '\0';
    if (service->shard_members > 0 && service->runners == 0) {
        sentence_add(sentence, "", "%d %s ready for the %d shards", service->shard_members,
                     service->shard_members > 1 ? "hosts are" : "host is", service->shards);
        if (service->vacant_shard[0] != '\0') {
            sentence_add(sentence, "; ", "not running yet: %s", service->vacant_shard);
        }
        return;
    }
    verdict_summarize(service->group, sentence);
    if (service->group->leader == NULL) {
        return;
    }
    list_avoided(service, list);
    if (list[0] != '\0') {
        sentence_add(sentence, "; ", "no voluntary move goes to %s", list);
    }
    if (would_preempt(service) && service->is_preemption_delayed) {
        sentence_add(sentence, "; ", "%s waits for its preempt-delay", service->hosts[0].name);
    }
    FOR_HOSTS(host, service)
    {
        if (service->hosts[0].condition.digest_count > 0 && host->runners > 0 &&
            !verdict_is_compared(service, host)) {
            sentence_add(sentence, "; ", "%s is not compared", host->name);
        }
    }
}

const char *service_verdict_inquire(struct runner_inquiry *inquiry,
                                    const struct service_facts *service,
                                    const struct verdict *verdict, bool is_leader)
{
    const struct facts *group = service->group;
    if (service->runners == 0 || group->leader == NULL || group->member_count == 1) {
        return NULL;
    }
    // A newcomer asks once, because members repeat their runners only every few minutes.
    FOR_HOSTS(host, service)
    {
        if (!inquiry->has_asked_all && host->presence == HOST_PRESENT && !host->has_announced) {
            inquiry->has_asked_all = true;
            return "";
        }
    }
    // Check a cause before it counts, because it may stem from a lost announcement.
    int64_t since_ns = verdict->states[is_leader ? CAUSE_NO_STANDBY : CAUSE_SERVICE_DOWN].since_ns;
    if (since_ns == 0 || group->now_ns < MAX(since_ns + ASK_AFTER_NS, inquiry->ask_ns)) {
        return NULL;
    }
    inquiry->ask_ns = group->now_ns + ASK_EVERY_NS;
    return is_leader ? "" : group->leader;
}
