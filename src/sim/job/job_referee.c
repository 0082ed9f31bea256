// SPDX-License-Identifier: MIT
#include "job_referee.h"

#include "sim/world/xalloc.h"
#include "util/time_units.h"

#include <sys/param.h>

#define LONG_AGO_NS (INT64_MIN / 2)
#define UNABLE INT64_MAX
#define SLACK_NS (100 * NS_PER_MS)      // the printed bounds are rounded up to this
#define COLD_START_NS (5 * NS_PER_S)    // the least allowance for a cold start
#define BACKOFF_MAX_NS (170 * NS_PER_S) // a crash can move the job for this long (rule L10)

struct hit {
    enum fault fault;
    int host, successor;
    int64_t at_ns, until_ns;
};

struct job_referee {
    struct job_rules rules;
    struct job_verdict verdict;
    int64_t now_ns;
    struct hit *hits;
    size_t hit_count, hit_capacity;
    struct judged_host {
        bool is_active;    // its command runs, and is not paused
        bool has_failed;   // its agent knows of a crash, and the command has not run here since
        bool is_departing; // its agent was asked to stop, and may be waiting for a successor
        int64_t started_ns, ended_ns; // of its command
        int64_t ending_ns;            // when that command was first asked to stop
        int64_t able_ns;              // since when it is able, or UNABLE
    } hosts[JOB_HOSTS_MAX];
    int active;
    int last_host; // where the job last ran
    bool has_run;
    int64_t vacant_ns; // when the job last stopped running anywhere
    int64_t whole_ns;  // since when all hosts were able, as of the last fault
    bool is_judged;    // the current vacancy or overlap has been counted
};

const char *job_violation_name(enum job_violation violation)
{
    static const char *const names[JOB_VIOLATIONS] = {"overlap", "late", "unprovoked"};
    return names[violation];
}

struct job_referee *job_referee_new(const struct job_rules *rules)
{
    struct job_referee *r = xcalloc(1, sizeof *r);
    r->rules = *rules;
    r->hit_capacity = 8;
    r->hits = xcalloc(r->hit_capacity, sizeof *r->hits);
    for (int i = 0; i < rules->hosts; i++) {
        r->hosts[i].able_ns = UNABLE;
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

static int64_t single_bound_ns(const struct job_rules *rules, enum fault fault)
{
    bool is_silent = fault == FAULT_POWER || fault == FAULT_PAUSE || fault == FAULT_STALL ||
                     fault == FAULT_SUSPEND || fault == FAULT_CUT || fault == FAULT_LINK_DOWN;
    return is_silent                   ? rules->silent_ns
           : fault == FAULT_KILL_AGENT ? rules->killed_ns
                                       : rules->orderly_ns;
}

// A host whose runner is suspended may get the role. Its agent notices that only when the start is
// not reported, and must then let its lease end, because the command may have started.
static int64_t suspension_ns(const struct job_referee *r)
{
    const struct job_rules *rules = &r->rules;
    int64_t total_ns = 0;
    for (const struct hit *hit = r->hits; hit < r->hits + r->hit_count; hit++) {
        if (hit->fault == FAULT_SUSPEND && hit->until_ns > r->vacant_ns &&
            (hit->host != r->last_host || hit->at_ns > r->vacant_ns)) {
            total_ns += rules->confirm_ns + rules->lease_ns;
        }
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
        bound_ns = single_bound_ns(rules, r->hits[r->hit_count - 1].fault);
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

// A hand-over to a host that was down throughout must leave the job alone (rules L5, Q25).
static bool names_dead_host(const struct job_referee *r, const struct hit *request)
{
    bool is_dead = false;
    for (const struct hit *hit = r->hits; hit < request; hit++) {
        is_dead |= hit->host == request->successor && hit->until_ns > r->now_ns &&
                   (hit->fault == FAULT_POWER || hit->fault == FAULT_KILL_AGENT);
    }
    return request->fault == FAULT_HAND_OVER && is_dead;
}

// A connection can fail at any time until the end of a cut. A strict leader without a runner
// requests a hand-over until the runner returns, and cannot withdraw that request.
static int64_t last_effect_ns(const struct job_rules *rules, const struct hit *hit)
{
    if (hit->fault == FAULT_KILL_RUNNER || hit->fault == FAULT_STOP_RUNNER) {
        return MAX(rules->is_strict ? hit->until_ns : 0, hit->at_ns + rules->grace_ns);
    }
    return hit->fault == FAULT_CUT || hit->fault == FAULT_SUSPEND ? hit->until_ns : hit->at_ns;
}

static bool provokes(const struct job_referee *r, const struct hit *hit, int host)
{
    const struct job_rules *rules = &r->rules;
    if (hit->host == host && hit->fault == FAULT_CRASH && r->now_ns - hit->at_ns < BACKOFF_MAX_NS) {
        return true;
    }
    int64_t at_ns = last_effect_ns(rules, hit);
    int64_t begun_ns = r->hosts[host].started_ns - 2 * rules->gap_ns - 1200 * NS_PER_MS;
    return (hit->host == host || splits(r, hit)) && at_ns > begun_ns &&
           at_ns >= r->now_ns - reach_ns(rules) - 14 * rules->gap_ns && !is_tolerated(r, hit) &&
           !names_dead_host(r, hit);
}

static bool has_lost_majority(const struct job_referee *r, int host)
{
    return r->rules.is_strict && r->hosts[host].able_ns > r->now_ns - r->rules.silent_ns;
}

static void judge_stop(struct job_referee *r, int host)
{
    bool is_provoked = r->hosts[host].is_departing || has_lost_majority(r, host) ||
                       (r->rules.has_preemption && host != 0 && !r->hosts[0].has_failed);
    for (const struct hit *hit = r->hits; hit < r->hits + r->hit_count; hit++) {
        is_provoked |= provokes(r, hit, host);
    }
    if (!is_provoked) {
        char text[64];
        snprintf(text, sizeof text, "the job on %s is stopped", job_host_name(host));
        violate(r, JOB_UNPROVOKED, r->now_ns, text);
    }
}

// --- Events --------------------------------------------------------------------------------------

// Judges the time since the previous event, during which nothing has changed.
static void advance(struct job_referee *r, int64_t now_ns)
{
    int64_t since_ns = r->now_ns;
    r->now_ns = now_ns;
    if (now_ns == since_ns || r->active == 1) {
        return;
    }
    if (r->has_run) {
        *(r->active > 1 ? &r->verdict.overlap_ns : &r->verdict.vacant_ns) += now_ns - since_ns;
    }
    if (!r->is_judged && r->active > 1) {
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
    if (r->hit_count == r->hit_capacity) {
        r->hit_capacity *= 2;
        r->hits = xreallocarray(r->hits, r->hit_capacity, sizeof *r->hits);
    }
    r->hits[r->hit_count++] =
        (struct hit){event->fault, event->host, event->successor, event->now_ns, event->until_ns};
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
    switch (event->type) {
    case JOB_FAULT:
        add_hit(r, event);
        host->is_departing |= event->fault == FAULT_STOP_AGENT;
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
    case JOB_AGENT_STARTED:
        host->has_failed = host->is_departing = false;
        return;
    }
}

const struct job_verdict *job_referee_verdict(struct job_referee *referee, int64_t now_ns)
{
    advance(referee, now_ns);
    return &referee->verdict;
}
