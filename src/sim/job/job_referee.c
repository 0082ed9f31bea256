// SPDX-License-Identifier: MIT
#include "job_referee.h"

#include "base/util/time_units.h"
#include "sim/world/xalloc.h"

#include <sys/param.h>

#define LONG_AGO_NS (INT64_MIN / 2)
#define UNABLE INT64_MAX
#define SLACK_NS (100 * NS_PER_MS)   // the printed bounds are rounded up to this
#define COLD_START_NS (5 * NS_PER_S) // the least allowance for a cold start
#define SUCCESS_NS (10 * NS_PER_S)   // a run of this length ends a backoff (rule L10)
#define BACKOFF_NS (10 * NS_PER_S)   // after the first failure

struct hit {
    enum fault fault;
    int host, part, successor;
    int64_t at_ns, until_ns;
    bool is_injected; // otherwise a crash on a broken host
};

struct job_referee {
    struct job_rules rules;
    struct job_verdict verdict;
    int64_t now_ns;
    struct hit *hits;
    size_t hit_count, hit_capacity;
    struct judged_host {
        bool is_active;     // its command runs, and is not paused
        bool has_failed;    // its agent knows of a crash, and the command has not run here since
        bool is_departing;  // its agent was asked to stop, and may be waiting for a successor
        bool is_reloading;  // its agent has yet to rejoin the group
        bool has_companion; // its companion runs, and is not paused
        int64_t whole_ns;   // since when it has had all its runners, or UNABLE
        int64_t started_ns, ended_ns; // of its command
        int64_t ending_ns;            // when that command was first asked to stop
        int64_t able_ns;              // since when it is able, or UNABLE
    } hosts[JOB_HOSTS_MAX];
    int active;
    int last_host; // where the job last ran
    bool has_run;
    int64_t vacant_ns; // when the job last stopped running anywhere
    int64_t whole_ns;  // since when all hosts were able, as of the last fault
    int64_t calm_ns;   // when a fault last began or ended, as of the last stop
    int calm_stops;    // stops of a working job since then
    bool is_judged;    // the current vacancy or overlap has been counted
};

const char *job_violation_name(enum job_violation violation)
{
    static const char *const names[JOB_VIOLATIONS] = {
        "overlap",  "late",  "unprovoked", "restless", "false-ok", "false-alarm", "disobeyed",
        "diverged", "stale", "misplaced",  "untrue",   "untold",   "unstored",    "refused"};
    return names[violation];
}

struct job_referee *job_referee_new(const struct job_rules *rules)
{
    struct job_referee *r = xcalloc(1, sizeof *r);
    r->rules = *rules;
    r->hit_capacity = 8;
    r->hits = xcalloc(r->hit_capacity, sizeof *r->hits);
    for (int i = 0; i < rules->hosts; i++) {
        r->hosts[i].able_ns = r->hosts[i].whole_ns = UNABLE;
    }
    return r;
}

void job_referee_free(struct job_referee *referee)
{
    xfree(referee->hits);
    xfree(referee);
}

static double seconds(int64_t ns)
{
    return (double)ns / 1e9;
}

static void violate(struct job_referee *r, enum job_violation violation, int64_t at_ns,
                    const char *text)
{
    if (r->verdict.counts[violation]++ == 0) {
        snprintf(r->verdict.first[violation], sizeof r->verdict.first[violation],
                 "%s at %.3f s: %s", job_violation_name(violation), seconds(at_ns), text);
    }
}

// Returns how long after a fault the job may end because of it.
static int64_t reach_ns(const struct job_rules *rules)
{
    return MAX(rules->silent_ns - rules->orderly_ns, 2 * NS_PER_S) + rules->grace_ns +
           5 * rules->gap_ns / 2 + 1100 * NS_PER_MS;
}

// Whether a fault is a stall or blackout that the job must outlast, because no other fault is near
// it. The leader needs a lease, a heartbeat interval and 2.125 gap to replace a dead deputy (rule
// L11).
static bool is_tolerated(const struct job_referee *r, const struct hit *hit)
{
    const struct job_rules *rules = &r->rules;
    int64_t quiet_ns = rules->lease_ns * 23 / 20 + 17 * rules->gap_ns / 8;
    bool is_short = hit->until_ns - hit->at_ns <= rules->tolerated_ns &&
                    (hit->fault == FAULT_STALL || hit->fault == FAULT_PAUSE ||
                     (hit->fault == FAULT_CUT && rules->may_split));
    for (const struct hit *other = r->hits; is_short && other < r->hits + r->hit_count; other++) {
        bool is_lasting = other->host != hit->host && other->until_ns > r->now_ns;
        is_short = other == hit ||
                   (is_lasting ? other->at_ns : other->until_ns) < hit->at_ns - quiet_ns - SLACK_NS;
    }
    return is_short;
}

static bool splits(const struct job_referee *r, const struct hit *hit)
{
    return r->rules.may_split && hit->fault == FAULT_CUT && !is_tolerated(r, hit);
}

// --- Overlap -------------------------------------------------------------------------------------

// Returns until when a partition explains two jobs. After it, the leaders meet within a heartbeat,
// and the one that yields stops its job within its lease.
static int64_t split_until_ns(const struct job_referee *r)
{
    int64_t until_ns = LONG_AGO_NS;
    for (const struct hit *hit = r->hits; hit < r->hits + r->hit_count; hit++) {
        if (splits(r, hit)) {
            until_ns = MAX(until_ns, hit->until_ns + r->rules.silent_ns);
        }
    }
    return until_ns;
}

static void judge_overlap(struct job_referee *r, int64_t since_ns)
{
    int64_t excused_ns = split_until_ns(r);
    if (r->now_ns > excused_ns) {
        r->is_judged = true;
        violate(r, JOB_OVERLAP, MAX(since_ns, excused_ns), "the job runs on several hosts");
    }
}

// --- Late ----------------------------------------------------------------------------------------

// A frozen runner has events unread from the second renewal on. It gets 2 gap to read them, and
// loses the role at the next renewal.
static int64_t freeze_ns(const struct job_rules *rules)
{
    return 2 * MAX(rules->gap_ns, NS_PER_S) + rules->lease_ns;
}

int64_t job_bound_ns(const struct job_rules *rules, enum fault fault)
{
    if (fault == FAULT_FREEZE) {
        return freeze_ns(rules) + rules->silent_ns;
    }
    bool is_silent = fault == FAULT_POWER || fault == FAULT_PAUSE || fault == FAULT_STALL ||
                     fault == FAULT_SUSPEND || fault == FAULT_CUT || fault == FAULT_LINK_DOWN;
    return is_silent || fault == FAULT_KILL_AGENT ? rules->silent_ns : rules->orderly_ns;
}

// A host whose runner is suspended may get the role. Its agent notices that only when the start is
// not reported, and must then let its lease end, because the command may have started.
static int64_t suspension_ns(const struct job_referee *r)
{
    const struct job_rules *rules = &r->rules;
    int64_t total_ns = 0;
    for (const struct hit *hit = r->hits; hit < r->hits + r->hit_count; hit++) {
        if ((hit->fault != FAULT_SUSPEND && hit->fault != FAULT_FREEZE) ||
            hit->until_ns <= r->vacant_ns) {
            continue;
        }
        if (hit->host != r->last_host || hit->at_ns > r->vacant_ns || hit->part != PART_JOB) {
            total_ns += rules->confirm_ns + rules->lease_ns;
        }
        total_ns += hit->fault == FAULT_FREEZE ? freeze_ns(rules) : 0;
    }
    return total_ns;
}

// Whether the last fault stopped the job's agent gracefully, while other hosts had at most lost
// their agents. The agent then waits for a successor to confirm, however new or dead its deputy is.
// It cannot wait for a host of which no message can have told it yet, nor once the job is stopping.
static bool is_orderly_stop(const struct job_referee *r, int64_t able_ns, int64_t recent_ns)
{
    const struct hit *last = &r->hits[r->hit_count - 1];
    bool is_orderly = last->fault == FAULT_STOP_AGENT && last->host == r->last_host &&
                      able_ns + r->rules.gap_ns / 4 < last->at_ns &&
                      last->at_ns <= r->hosts[r->last_host].ending_ns;
    for (const struct hit *hit = r->hits; hit < last; hit++) {
        bool ends_agent = hit->fault == FAULT_POWER || hit->fault == FAULT_KILL_AGENT ||
                          hit->fault == FAULT_STOP_AGENT;
        is_orderly &= hit->until_ns < recent_ns || (ends_agent && hit->host != r->last_host);
    }
    return is_orderly && r->has_run && last->at_ns <= r->vacant_ns;
}

static void judge_vacancy(struct job_referee *r)
{
    const struct job_rules *rules = &r->rules;
    int64_t able_ns = UNABLE, last_ns = r->vacant_ns, recent_ns = r->vacant_ns - reach_ns(rules);
    size_t recent = 0;
    for (int i = 0; i < rules->hosts; i++) {
        able_ns = MIN(able_ns, r->hosts[i].able_ns);
    }
    if (able_ns == UNABLE) {
        return;
    }
    for (size_t i = 0; i < r->hit_count; i++) {
        recent += r->hits[i].at_ns >= recent_ns;
        last_ns = MAX(last_ns, r->hits[i].at_ns);
    }
    const char *kind = "several faults";
    int64_t from_ns = last_ns, bound_ns = rules->silent_ns;
    if (recent > 0 && is_orderly_stop(r, able_ns, recent_ns)) {
        kind = "an orderly stop";
        bound_ns = rules->orderly_ns;
    } else if (able_ns > last_ns - 3 * rules->gap_ns - NS_PER_S / 2) {
        kind = "a cold start";
        from_ns = MAX(last_ns, able_ns);
        bound_ns += MAX(rules->silent_ns, COLD_START_NS);
    } else if (recent == 1 && r->whole_ns <= recent_ns - 3 * rules->gap_ns) {
        kind = "one fault";
        from_ns = r->vacant_ns;
        bound_ns = job_bound_ns(rules, r->hits[r->hit_count - 1].fault);
    }
    bound_ns += suspension_ns(r);
    if (r->now_ns > from_ns + bound_ns + SLACK_NS) {
        char text[96];
        snprintf(text, sizeof text, "no job %.3f s after %s, bound %.3f s",
                 seconds(r->now_ns - from_ns), kind, seconds(bound_ns));
        r->is_judged = true;
        violate(r, JOB_LATE, from_ns + bound_ns, text);
    }
}

// --- Unprovoked ----------------------------------------------------------------------------------

#define FOR_HITS(item, r) \
    for (const struct hit *(item) = (r)->hits; (item) < (r)->hits + (r)->hit_count; (item)++)

// Whether such a fault has begun on the host within `span_ns`.
static bool has_begun(const struct job_referee *r, int host, enum fault fault, int64_t span_ns)
{
    bool has = false;
    FOR_HITS (hit, r) {
        has |= hit->host == host && hit->fault == fault && r->now_ns - hit->at_ns <= span_ns;
    }
    return has;
}

// Whether the host has such a fault, or had one within `span_ns`, that the job need not outlast.
static bool has_had(const struct job_referee *r, int host, enum fault fault, int64_t span_ns)
{
    bool has = false;
    FOR_HITS (hit, r) {
        has |= hit->host == host && hit->fault == fault && r->now_ns - hit->until_ns <= span_ns &&
               !is_tolerated(r, hit);
    }
    return has;
}

// A leader steps down this long after a request for a hand-over at the latest (rules L5, Q25).
static int64_t request_ns(const struct job_rules *rules)
{
    return rules->is_strict ? 2 * rules->lease_ns : 41 * rules->gap_ns / 8;
}

// The same after the cause of a hand-over has ended. A strict leader cannot withdraw its request.
static int64_t withdrawal_ns(const struct job_rules *rules)
{
    return rules->is_strict ? request_ns(rules) : rules->gap_ns / 4;
}

static bool agent_stops(const struct job_referee *r, int host)
{
    return r->hosts[host].is_departing;
}

static bool agent_reloads(const struct job_referee *r, int host)
{
    return r->hosts[host].is_reloading;
}

static bool agent_has_died(const struct job_referee *r, int host)
{
    return has_begun(r, host, FAULT_KILL_AGENT, r->rules.gap_ns / 2);
}

static bool is_disabled(const struct job_referee *r, int host)
{
    return has_begun(r, host, FAULT_DISABLE, 0) || has_begun(r, host, FAULT_UNHEALTHY, 0);
}

static bool lease_has_lapsed(const struct job_referee *r, int host)
{
    static const enum fault faults[] = {FAULT_STALL, FAULT_PAUSE, FAULT_CUT, FAULT_LINK_DOWN};
    bool has = false;
    for (size_t i = 0; i < sizeof faults / sizeof *faults; i++) {
        has |= has_had(r, host, faults[i], r->rules.lease_ns);
    }
    return has;
}

static bool meets_rival(const struct job_referee *r, int host)
{
    (void)host;
    return r->now_ns <= split_until_ns(r);
}

// A member that has led in a partition spreads its epoch with its next member list.
static bool learns_higher_epoch(const struct job_referee *r, int host)
{
    (void)host;
    return r->now_ns <= split_until_ns(r) + 2 * r->rules.cycle_ns;
}

// A hand-over to a host that was down throughout must leave the job alone.
static bool was_asked_to_hand_over(const struct job_referee *r, int host)
{
    bool was_asked = false;
    FOR_HITS (request, r) {
        bool is_void = request->fault != FAULT_HAND_OVER || request->host != host ||
                       r->now_ns - request->at_ns > request_ns(&r->rules);
        for (const struct hit *hit = r->hits; hit < request; hit++) {
            is_void |= hit->host == request->successor && hit->until_ns > r->now_ns &&
                       (hit->fault == FAULT_POWER || hit->fault == FAULT_KILL_AGENT);
        }
        was_asked |= !is_void;
    }
    return was_asked;
}

// The referee learns of a missing runner only after the fault has taken effect.
static bool lacks_runner(const struct job_referee *r, int host)
{
    return r->hosts[host].whole_ns >= r->now_ns - withdrawal_ns(&r->rules) ||
           has_begun(r, host, FAULT_KILL_RUNNER, 0) || has_begun(r, host, FAULT_STOP_RUNNER, 0);
}

static bool is_in_backoff(const struct job_referee *r, int host)
{
    int64_t end_ns = LONG_AGO_NS, span_ns = BACKOFF_NS;
    FOR_HITS (hit, r) {
        if (hit->host == host && hit->fault == FAULT_CRASH) {
            end_ns = hit->at_ns + span_ns;
            span_ns = MIN(2 * span_ns, 16 * BACKOFF_NS);
        }
    }
    int64_t whole_ns = MAX(r->hosts[host].started_ns, MIN(r->hosts[host].whole_ns, r->now_ns));
    return r->now_ns <= MIN(end_ns, whole_ns + SUCCESS_NS) + request_ns(&r->rules);
}

static bool was_elected_unready(const struct job_referee *r, int host)
{
    int64_t age_ns = r->now_ns - r->hosts[host].started_ns;
    return has_had(r, host, FAULT_UNREADY, age_ns + SLACK_NS) &&
           age_ns <= r->rules.gap_ns + request_ns(&r->rules);
}

static bool fails_optional_check(const struct job_referee *r, int host)
{
    return has_had(r, host, FAULT_OPTIONAL, request_ns(&r->rules));
}

static bool is_preempted(const struct job_referee *r, int host)
{
    bool is_withheld = r->hosts[0].has_failed;
    FOR_HITS (hit, r) {
        is_withheld |= hit->host == 0 &&
                       (hit->fault == FAULT_OPTIONAL || hit->fault == FAULT_UNREADY) &&
                       hit->at_ns < r->now_ns - request_ns(&r->rules) && hit->until_ns > r->now_ns;
    }
    return r->rules.has_preemption && host != 0 && !is_withheld;
}

static bool has_lost_majority(const struct job_referee *r, int host)
{
    return r->rules.is_strict && r->hosts[host].able_ns > r->now_ns - r->rules.silent_ns;
}

// The rules that may stop a job.
static const struct {
    const char *rule;
    bool (*applies)(const struct job_referee *r, int host);
} excuses[] = {
    {"L10, case 1", agent_stops},
    {"L7: a reload leaves the group", agent_reloads},
    {"the runner interface: a lost stream", agent_has_died},
    {"L5: not ready to lead", is_disabled},
    {"L3, L9", lease_has_lapsed},
    {"L4", meets_rival},
    {"L8", learns_higher_epoch},
    {"L5: on request", was_asked_to_hand_over},
    {"L10, case 2", lacks_runner},
    {"L10, case 3", is_in_backoff},
    {"L10, case 4", was_elected_unready},
    {"L10, case 5", fails_optional_check},
    {"L5: preemption", is_preempted},
    {"Q: the lease needs a majority", has_lost_majority},
};

// Without a new fault, the job may be stopped for the last fault, and once to try each other host.
static void count_stop(struct job_referee *r, int host)
{
    int64_t calm_ns = 0;
    FOR_HITS (hit, r) {
        if (hit->is_injected) {
            calm_ns = MAX(calm_ns, hit->until_ns <= r->now_ns ? hit->until_ns : hit->at_ns);
        }
    }
    r->calm_stops = calm_ns == r->calm_ns ? r->calm_stops : 0;
    r->calm_ns = calm_ns;
    r->calm_stops += !has_had(r, host, FAULT_BROKEN, 0);
    if (r->calm_stops > r->rules.hosts + 1) {
        violate(r, JOB_RESTLESS, r->now_ns, "the job is stopped again and again");
    }
}

static void judge_stop(struct job_referee *r, int host)
{
    char text[64];
    count_stop(r, host);
    for (size_t i = 0; i < sizeof excuses / sizeof *excuses; i++) {
        if (excuses[i].applies(r, host)) {
            if (r->rules.trace != NULL) {
                fprintf(r->rules.trace, "%.6f %s # the referee accepts the stop (%s)\n",
                        seconds(r->now_ns), job_host_name(host), excuses[i].rule);
            }
            return;
        }
    }
    snprintf(text, sizeof text, "the job on %s is stopped", job_host_name(host));
    violate(r, JOB_UNPROVOKED, r->now_ns, text);
}

// --- Events --------------------------------------------------------------------------------------

// Judges the time since the previous event, during which nothing has changed.
static void advance(struct job_referee *r, int64_t now_ns)
{
    int64_t since_ns = r->now_ns;
    r->now_ns = now_ns;
    int busy = 0;
    for (int i = 0; i < r->rules.hosts; i++) {
        busy += r->hosts[i].is_active || r->hosts[i].has_companion;
    }
    if (now_ns == since_ns || (r->active == 1 && busy == 1)) {
        return;
    }
    if (r->has_run) {
        *(busy > 1 ? &r->verdict.overlap_ns : &r->verdict.vacant_ns) += now_ns - since_ns;
    }
    if (!r->is_judged && busy > 1) {
        judge_overlap(r, since_ns);
    } else if (!r->is_judged) {
        judge_vacancy(r);
    }
}

static void set_active(struct job_referee *r, int host, bool is_active)
{
    if (r->hosts[host].is_active != is_active) {
        r->hosts[host].is_active = is_active;
        r->active += is_active ? 1 : -1;
        r->has_run = true;
        r->last_host = host;
        r->is_judged = false;
        r->vacant_ns = r->now_ns;
    }
}

static void add_hit(struct job_referee *r, const struct job_event *event)
{
    bool is_injected = event->type == JOB_FAULT;
    if (r->hit_count == r->hit_capacity) {
        r->hit_capacity *= 2;
        r->hits = xreallocarray(r->hits, r->hit_capacity, sizeof *r->hits);
    }
    r->hits[r->hit_count++] = (struct hit){.fault = is_injected ? event->fault : FAULT_CRASH,
                                           .host = event->host,
                                           .part = event->part,
                                           .successor = event->successor,
                                           .at_ns = event->now_ns,
                                           .until_ns = MAX(event->until_ns, event->now_ns),
                                           .is_injected = is_injected};
    r->whole_ns = 0;
    for (int i = 0; i < r->rules.hosts; i++) {
        r->whole_ns = MAX(r->whole_ns, r->hosts[i].able_ns);
    }
}

void job_referee_observe(void *referee, const struct job_event *event)
{
    struct job_referee *r = referee;
    struct judged_host *host = &r->hosts[event->host];
    advance(r, event->now_ns);
    if (event->part == PART_COMPANION && event->type >= JOB_STARTED && event->type <= JOB_RESUMED) {
        host->has_companion = event->type != JOB_ENDED && event->type != JOB_PAUSED;
        return;
    }
    switch (event->type) {
    case JOB_RUNNER_MISSING:
    case JOB_RUNNERS_WHOLE:
        host->whole_ns = event->type == JOB_RUNNERS_WHOLE ? r->now_ns : UNABLE;
        return;
    case JOB_REPAIRED:
        host->has_failed = false;
        return;
    case JOB_CRASHED:
    case JOB_FAULT:
        add_hit(r, event);
        host->is_departing |= event->type == JOB_FAULT && event->fault == FAULT_STOP_AGENT;
        host->is_reloading |= event->type == JOB_FAULT && event->fault == FAULT_RELOAD;
        return;
    case JOB_STARTED:
        r->verdict.restarts += host->ended_ns == r->now_ns;
        host->started_ns = r->now_ns;
        host->ending_ns = INT64_MAX;
        host->has_failed = false;
        set_active(r, event->host, true);
        return;
    case JOB_ENDING:
        host->ending_ns = MIN(host->ending_ns, r->now_ns);
        if (host->is_active) {
            judge_stop(r, event->host);
        }
        return;
    case JOB_ENDED:
        r->verdict.stops++;
        host->ended_ns = r->now_ns;
        set_active(r, event->host, false);
        return;
    case JOB_PAUSED:
    case JOB_RESUMED:
        set_active(r, event->host, event->type == JOB_RESUMED);
        return;
    case JOB_HOST_ABLE:
        host->able_ns = r->now_ns;
        return;
    case JOB_HOST_UNABLE:
        host->able_ns = UNABLE;
        return;
    case JOB_FAILURE_KNOWN:
        // An agent that learns of the crash late may already have asked for the role.
        host->has_failed = host->ended_ns == r->now_ns;
        return;
    case JOB_ORDER_ISSUED:
    case JOB_ORDER_CONFIRMED:
    case JOB_COMMAND_ENDED:
    case JOB_REINSTALLED:
        return;
    case JOB_AGENT_STARTED:
        host->has_failed = host->is_departing = host->is_reloading = false;
        return;
    }
}

const struct job_verdict *job_referee_verdict(struct job_referee *referee, int64_t now_ns)
{
    advance(referee, now_ns);
    return &referee->verdict;
}
