// SPDX-License-Identifier: MIT
#include "probes.h"

#include "base/util/time_units.h"
#include "orders.h"

#include <string.h>
#include <sys/param.h>

// A start waits this long for a probe that does not return.
#define PROBE_NS (30 * NS_PER_S)
// `actorctl serve` has reported to a restarted agent by then.
#define RECONNECT_NS (5 * NS_PER_S)

// No failover leaves the group without a leader for so long, so no failover waits for probes.
static int64_t partition_ns(const struct orders_view *view)
{
    return MAX(6 * NS_PER_S, 4 * MAX(view->gap_ns, view->election_ns));
}

// A host that has not responded by then is unreachable.
static int64_t silence_ns(const struct orders_view *view)
{
    return ROUND_TRIP_GAPS * view->gap_ns;
}

static bool leads(const struct orders_view *view)
{
    return (view->report.flags & REPORT_LEADS) != 0;
}

static bool is_up(const struct host_report *report)
{
    return (report->flags & (REPORT_UP | REPORT_PAUSED)) == REPORT_UP;
}

void probes_require(struct probes *probes, enum probe_need need)
{
    probes->need = MAX(probes->need, need);
    probes->needed_ns = probes->requested_ns = 0;
}

void probes_take(struct probes *probes, int64_t request, int64_t now_ns)
{
    if (request != 0 && request != probes->taken) {
        probes->pending = probes->taken = request;
        probes->taken_ns = now_ns;
    }
}

bool probes_are_busy(const struct probes *probes)
{
    return probes->pending != 0 || probes->stray_ns != 0 || probes->awaited[0] != '\0';
}

// --- This host's resources -----------------------------------------------------------------------

static bool can_probe(const struct probes *probes, const struct orders_view *view)
{
    bool is_new = view->now_ns < probes->begun_ns + RECONNECT_NS;
    return view->resources.can_probe || (is_new && view->resources.is_expected);
}

static bool has_probe_ended(const struct probes *probes, const struct orders_view *view)
{
    if (!can_probe(probes, view)) {
        return true;
    }
    return view->resources.probed == probes->pending || view->now_ns >= probes->taken_ns + PROBE_NS;
}

// Commands and addresses end with the lease, so only the operator can have left them active.
static bool needs_probes(const struct probes *probes, const struct probe_facts *resources)
{
    return probes->need == PROBE_AFTER_ORDER ||
           (probes->need == PROBE_AFTER_ABSENCE && resources->may_outlive);
}

// Returns whether other hosts must not start. A resource that is known to be active has no time
// limit, because a second start destroys data.
static bool review_resources(struct probes *probes, const struct orders_view *view, bool is_asked)
{
    if (has_probe_ended(probes, view)) {
        probes->pending = 0;
    }
    if (leads(view) || !view->resources.is_active) {
        probes->stray_ns = 0;
        return probes->pending != 0 && !leads(view);
    }
    if (probes->stray_ns == 0) {
        probes->stray_ns = view->now_ns;
    }
    if (is_asked || probes->pending != 0 || needs_probes(probes, &view->resources)) {
        return true;
    }
    // The report of a stop may arrive just after the hand-over, which must not wait for it.
    return view->now_ns >= probes->stray_ns + view->gap_ns;
}

// --- The other hosts -----------------------------------------------------------------------------

static bool is_asked_by_any(const struct host_table *hosts, const struct orders_view *view)
{
    FOR_RECORDS (host, hosts) {
        if (host != hosts->list && host->report.probe_request != 0 && orders_is_fresh(host, view)) {
            return true;
        }
    }
    return false;
}

static int64_t request_of(const struct probes *probes)
{
    return probes->requested_ns / NS_PER_MS;
}

static bool is_awaited(const struct probes *probes, const struct host_record *host,
                       const struct orders_view *view)
{
    bool is_fresh = orders_is_fresh(host, view);
    if (is_fresh && host_reports(host, REPORT_PROBING)) {
        return true;
    }
    // A reinstalled host does not know which voters serve.
    bool may_serve = host->serves || (host->is_voter && host->heard_ns == 0);
    if (probes->requested_ns == 0 || !may_serve) {
        return false;
    }
    if (!is_fresh || host->heard_ns < probes->requested_ns) {
        return view->now_ns < probes->requested_ns + silence_ns(view);
    }
    if (!host_reports(host, REPORT_CAN_PROBE) || host->report.probe == request_of(probes)) {
        return false;
    }
    return view->now_ns < probes->requested_ns + PROBE_NS;
}

// Whether another leader has seen to the probes. Its lease alone proves that only after a while,
// because it may be what is left from before a stop.
static bool is_relieved(const struct probes *probes, const struct host_table *hosts,
                        const struct orders_view *view)
{
    FOR_RECORDS (host, hosts) {
        bool is_current = host->has_mode && host->heard_ns > probes->needed_ns;
        if (host != hosts->list && is_current && is_up(&host->report)) {
            return true;
        }
    }
    return view->has_leader && view->now_ns >= probes->needed_ns + partition_ns(view);
}

static void review_need(struct probes *probes, const struct host_table *hosts,
                        const struct orders_view *view, bool is_asked)
{
    bool has_leader = view->has_leader || leads(view);
    if (probes->vacant_ns != 0 && view->now_ns >= probes->vacant_ns + partition_ns(view)) {
        probes_require(probes, PROBE_AFTER_ABSENCE);
    }
    if (has_leader) {
        probes->vacant_ns = 0;
    } else if (probes->vacant_ns == 0) {
        probes->vacant_ns = view->now_ns;
    }
    // If the leader fails while it waits, its successor must wait too.
    if (is_asked && !leads(view)) {
        probes_require(probes, PROBE_AFTER_ORDER);
    }
    if (probes->needed_ns == 0) {
        probes->needed_ns = view->now_ns;
    }
    if (!leads(view) && is_relieved(probes, hosts, view)) {
        probes->need = PROBE_NEEDLESS;
    }
}

static void review_start(struct probes *probes, const struct host_table *hosts,
                         const struct orders_view *view)
{
    bool is_needed = needs_probes(probes, &view->resources);
    if (!leads(view) || !is_needed || !view->resources.can_probe) {
        probes->requested_ns = 0;
    } else if (probes->requested_ns == 0) {
        probes->requested_ns = view->now_ns;
    }
    probes->awaited[0] = '\0';
    FOR_RECORDS (host, hosts) {
        if (host != hosts->list && is_awaited(probes, host, view)) {
            memcpy(probes->awaited, host->name, sizeof probes->awaited);
        }
    }
    bool is_waiting = probes->awaited[0] != '\0' || (is_needed && probes->requested_ns == 0);
    probes->holds_start = view->resources.can_probe && is_waiting;
    // The request stands until the service is up, because only then has this host adopted what was
    // active here. An earlier successor must have it probed.
    if (probes->requested_ns != 0 && !is_waiting && is_up(&view->report)) {
        probes->need = PROBE_NEEDLESS;
        probes->requested_ns = 0;
    }
}

void probes_review(struct orders *orders, const struct orders_view *view,
                   struct host_report *report)
{
    struct probes *probes = &orders->probes;
    const struct host_table *hosts = orders->hosts;
    report->flags |= flag_if(can_probe(probes, view), REPORT_CAN_PROBE);
    report->flags |= flag_if(can_probe(probes, view) && view->resources.is_expected, REPORT_UNSURE);
    if (orders->mode.kind == MODE_PAUSED) {
        *probes = (struct probes){.begun_ns = probes->begun_ns};
        return;
    }
    // An agent that has restarted during a stop does not know whether that has ended.
    if (orders->mode.kind == MODE_STOPPED && probes->taken == 0) {
        probes_take(probes, orders->mode.version, view->now_ns);
    }
    // A leader adopts what is active on its host.
    if (leads(view) && orders->mode.kind == MODE_RUNNING) {
        probes->pending = 0;
    }
    bool is_asked = is_asked_by_any(hosts, view);
    review_need(probes, hosts, view, is_asked);
    review_start(probes, hosts, view);
    report->probe_request = request_of(probes);
    report->probe = is_asked ? probes->taken : 0;
    // An order waits for a host that stops a resource, but not for one that is stuck.
    if (review_resources(probes, view, is_asked)) {
        report->flags |=
            REPORT_PROBING | flag_if(hosts->list->condition.stuck[0] == '\0', REPORT_BUSY);
    } else if (probes->holds_start && (report->flags & REPORT_STOPPING) == 0) {
        report->flags &= ~REPORT_BUSY;
    }
}
