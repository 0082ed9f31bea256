// SPDX-License-Identifier: MIT
// When an agent may omit its probes (rules R21 to R25). A resting agent lets `names.heard_ns`
// follow the clock, so that a stall or an outage begins with the first probe that does not return.
// That ends no name, because only the return of a probe does.
#include "station_parts.h"

#include "base/util/time_units.h"
#include "station_overdue.h"

#include <sys/param.h>

enum {
    CHECK_S = 45,    // a resting agent probes after this time,
    CHECK_GAPS = 30, // or after so many gaps if that is less
    // While a sleeper may wake, probes are this far apart. Each then has two gaps to return, before
    // REGISTER_STALL_GAPS have passed.
    WAKING_GAPS = 2,
};

int64_t station_check_interval_ns(int64_t gap_ns)
{
    return MIN(CHECK_S * NS_PER_S, CHECK_GAPS * gap_ns);
}

// Whether this agent publishes, or has had the publisher's answer to its last probe.
static bool knows_publisher(const struct station_publisher *p)
{
    if (p->publishes) {
        return true;
    }
    return station_publisher_has_successor(p) && p->followed_ns >= p->probed_ns;
}

static bool doubts_hearing(const struct station_publisher *p)
{
    if (!p->is_hearing || is_stalled(p)) {
        return true;
    }
    // The last probe has not returned.
    if (p->stations->names.heard_ns < p->probed_ns) {
        return true;
    }
    return p->has_missed || p->is_behind;
}

static bool has_work(const struct station_publisher *p)
{
    if (p->progress != STATIONS_CAUGHT_UP || p->recovery.is_waiting) {
        return true;
    }
    if (p->publishes && p->stations->review_ns != REGISTER_NEVER) {
        return true;
    }
    return station_outbox_is_open(p) || station_outbox_deadline(p) != REGISTER_NEVER;
}

static bool probes_in_each_gap(struct station_publisher *p)
{
    if (p->is_check_pending || p->is_group_unsettled) {
        return true;
    }
    if (doubts_hearing(p) || !knows_publisher(p) || has_work(p)) {
        return true;
    }
    return station_any_is_overdue(p->stations);
}

// Rests until `end_ns`, unless that has passed. No stall has begun before `heard_ns`.
static void rest_until(struct station_publisher *p, int64_t end_ns, int64_t heard_ns)
{
    struct name_register *names = &p->stations->names;
    if (now_of(p) >= end_ns) {
        return;
    }
    p->rest = STATIONS_RESTING;
    p->rested_ns = now_of(p);
    p->postponed_ns = end_ns;
    names->heard_ns = MAX(names->heard_ns, heard_ns);
}

// Rule R24.
static void rest_until_check(struct station_publisher *p)
{
    const int64_t span_ns = station_check_interval_ns(p->gap_ns);
    const int64_t check_ns = p->probed_ns + span_ns;
    if (p->publishes || now_of(p) < check_ns) {
        rest_until(p, check_ns, now_of(p));
        return;
    }

    // Another agent's probe shows that this one hears, and stands for every second check. That
    // saves the publisher's answer, which is the larger message.
    const int64_t next_ns = p->other_probe_ns + span_ns;
    rest_until(p, MIN(check_ns + span_ns, next_ns + p->gap_ns / 2), MIN(now_of(p), next_ns));
}

// Rule R25.
static void await_sleeper(struct station_publisher *p)
{
    const int64_t check_ns = p->probed_ns + station_check_interval_ns(p->gap_ns);
    const int64_t span_ns = WAKING_GAPS * p->gap_ns;

    // A stall also interrupts the publisher's probes, so the other agents need none of their own.
    if (!p->publishes) {
        const int64_t next_ns = p->other_probe_ns + span_ns;
        rest_until(p, MIN(check_ns, next_ns + p->gap_ns / 2), p->other_probe_ns);
    }
    if (p->rest == STATIONS_AWAKE) {
        p->postponed_ns = MIN(check_ns, p->probed_ns + span_ns);
    }
}

void station_rest_update(struct station_publisher *p)
{
    // Each call ends the rest, and decides again.
    p->postponed_ns = 0;
    if (p->rest == STATIONS_RESTING) {
        p->rest = STATIONS_ROUSED;
        p->rested_ns = now_of(p);
    }

    // A rest begins with an omitted probe, so its end never makes probes more frequent.
    if (now_of(p) < p->probed_ns + p->gap_ns || probes_in_each_gap(p)) {
        return;
    }
    // A stall that hides a sleeper's earliest waking may begin before that time.
    if (station_any_may_wake(p->stations, now_of(p) + REGISTER_STALL_GAPS * p->gap_ns)) {
        await_sleeper(p);
    } else {
        rest_until_check(p);
    }
}

int64_t station_rest_deadline(const struct station_publisher *p)
{
    if (p->postponed_ns == 0) {
        return REGISTER_NEVER;
    }
    if (p->is_check_pending || has_work(p)) {
        return now_of(p);
    }
    // An agent that runs in each gap notices its own stall, and changes of the caller's facts.
    return MIN(p->stations->overdue.earliest_ns, p->ran_ns + p->gap_ns);
}
