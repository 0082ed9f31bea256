// SPDX-License-Identifier: MIT
// The verdict of a simulated agent. The rules and their timing are the real ones; this file
// collects the facts, as daemon/verdict/verdict_facts.c does.
#include "job_host.h"

#include "base/util/time_units.h"
#include "service/rules/service_verdict.h"

#include <string.h>
#include <sys/param.h>

#define DELAY_MIN_NS (5 * NS_PER_S)

// A strict member knows the cluster's voters, and which of them it reaches.
static void collect_voters(struct host *host, struct facts *facts)
{
    struct fleet *fleet = host->fleet;
    for (int i = 0; i < fleet->config.hosts; i++) {
        const struct host *other = &fleet->hosts[i];
        bool is_reachable = other == host || (other->agent.is_running && !other->agent.is_frozen &&
                                              !other->is_cut && !host->is_cut);
        host->agent.monitor.is_known[i] = true;
        host->agent.monitor.presence[i] = is_reachable ? HOST_PRESENT : HOST_SILENT;
        facts->voters++;
        facts->reachable_voters += is_reachable;
    }
}

// The facts, with the memory that they point to.
struct collected {
    struct facts facts;
    struct service_facts service;
    int latent;
    struct verdict_member members[JOB_HOSTS_MAX];
    struct host_record hosts[JOB_HOSTS_MAX];
};

// Stands for the modules that look at the host's files, certificates and disk.
static void add_causes(const struct host *host, struct causes *causes)
{
    static const struct {
        enum fault fault;
        enum cause cause;
    } findings[] = {{FAULT_BAD_FILE, CAUSE_FILES_CHANGED},
                    {FAULT_EXPIRED, CAUSE_TLS_FAILING},
                    {FAULT_FULL_DISK, CAUSE_STATE_UNWRITABLE}};
    for (size_t i = 0; i < sizeof findings / sizeof *findings; i++) {
        if (host_has(host, findings[i].fault)) {
            causes_add(causes, findings[i].cause, "%s", fault_name(findings[i].fault));
        }
    }
}

static void collect(struct host *host, struct collected *collected)
{
    struct facts *facts = &collected->facts;
    *facts = (struct facts){.now_ns = host->fleet->now_ns, .members = collected->members};
    collected->service = (struct service_facts){.hosts = collected->hosts, .compared = {"vip"}};
    const struct sim_agent *agent = &host->agent;
    const struct group_view view = sim_agent_view(host);
    int leader = agent->departure.is_stopping ? host->number : agent->leader;
    facts->leader = leader != NO_HOST ? job_host_name(leader) : NULL;
    facts->is_disabled = agent->is_disabled;
    facts->failing_check = agent->is_unhealthy || agent->fails_optional_check;
    facts->is_check_optional = agent->fails_optional_check && !agent->is_unhealthy;
    facts->links[facts->link_count++] =
        (struct link_facts){.url = "link", .error = agent->is_link_down ? "down" : NULL};
    if (host->fleet->election->is_strict) {
        collect_voters(host, facts);
    }
    for (int i = 0; i < host->fleet->config.hosts; i++) {
        int number = (host->number + i) % host->fleet->config.hosts;
        if (i == 0 || number == leader || agent->monitor.is_known[number]) {
            struct host_record *record = &collected->hosts[facts->member_count++];
            *record = placer_describe(&agent->placer, &agent->table, &view, job_host_name(number));
            record->presence = i == 0 ? HOST_PRESENT : agent->monitor.presence[number];
            record->is_unready = i == 0 && !view.is_enabled;
            record->wants_service |= record->presence != HOST_PRESENT;
        }
    }
    add_causes(host, &facts->reported);
    collected->latent = service_verdict_latent(&facts->reported);
    collected->service.is_unstable =
        failure_series_lasts(&agent->placer.placement.series, facts->now_ns);
    service_verdict_apply(&collected->service, facts);
}

bool fleet_counts_standby(struct fleet *fleet, int leader, int standby)
{
    struct collected collected;
    collect(&fleet->hosts[leader], &collected);
    for (int i = 1; i < collected.facts.member_count; i++) {
        if (strcmp(collected.members[i].name, job_host_name(standby)) == 0) {
            return verdict_fitness(&collected.facts, &collected.members[i], DUTY_TAKE_OVER).is_able;
        }
    }
    return false;
}

static void ask_for_runners(struct host *host, const struct service_facts *service)
{
    struct sim_monitor *monitor = &host->agent.monitor;
    const char *node = service_verdict_inquire(&monitor->inquiry, service, &monitor->verdict,
                                               host->agent.departure.is_steady);
    if (node != NULL) {
        sim_agent_step(host, (struct placer_input){PLACER_ASK, .node = node});
        host_wake_at(host, host->fleet->now_ns);
    }
}

void sim_monitor_run(struct host *host)
{
    const struct fleet_config *config = &host->fleet->config;
    struct sim_monitor *monitor = &host->agent.monitor;
    if (!host_is_due(host, monitor->due_ns)) {
        return;
    }
    int64_t delay_ns =
        MAX(DELAY_MIN_NS, 4 * (config->election_ns != 0 ? config->election_ns : config->gap_ns));
    const struct verdict_timing timing = {.now_ns = host->fleet->now_ns,
                                          .delay_ns = delay_ns,
                                          .election_ns =
                                              MAX(delay_ns, config->cycle_ns + 4 * config->gap_ns)};
    struct collected collected;
    struct causes causes;
    collect(host, &collected);
    verdict_assess(&collected.facts, &causes);
    const struct verdict_changes changes = verdict_update(&monitor->verdict, &causes, &timing);
    for (enum cause cause = 0; cause < CAUSE_COUNT; cause++) {
        if (changes.begins[cause]) {
            host_trace(host, "the verdict says: ", verdict_sentence(&monitor->verdict, cause));
        } else if (changes.ends[cause]) {
            host_trace(host, "the verdict drops ", cause_kind(cause)->code);
        }
    }
    ask_for_runners(host, &collected.service);
    if (monitor->latent != collected.latent) {
        monitor->latent = collected.latent;
        sim_agent_step(host, (struct placer_input){.type = PLACER_RUNNERS_CHANGED});
        host_wake_at(host, timing.now_ns);
    }
    bool is_changing = verdict_is_changing(&monitor->verdict);
    monitor->due_ns = timing.now_ns + NS_PER_MS * (is_changing ? VERDICT_BUSY_MS : VERDICT_IDLE_MS);
    host_wake_at(host, monitor->due_ns);
}
