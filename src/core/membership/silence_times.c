// SPDX-License-Identifier: MIT
// Decides, from the settings and the size of the group, after how much silence a member is asked,
// and how far apart the questions are (rule H6). It also computes how soon a dead member leaves.
#include "silence_times.h"

#include "core/base/predicates.h"
#include "liveness.h"

enum {
    BROKER_CYCLES_MIN = 3,
    DATAGRAM_CYCLES_MIN = 13, // at most doubles the traffic of a minimal group of 20
    MIN_GAPS = 2,             // a member sends unasked one gap early
    CHALLENGE_GAPS = 4,       // for verifying a notification in an encrypted group (rule K6)
    RECORD_GAPS = 7,          // for the questions of rule H4, besides 1.5 keepalives
    HEARTBEAT_GAPS = 4,       // from a broken promise to the leave (rule H5)
};

static uint32_t default_cycles_min(const struct link_kind *link)
{
    // A broker that costs traffic sends wills, and one packet a turn is promised there.
    if (link->has_broker) {
        return link->saves_traffic ? 0 : BROKER_CYCLES_MIN;
    }
    // Serf reports dead hosts, and each packet is expensive.
    if (link->misses_crashes) {
        return 0;
    }
    return link->lacks_presence || link->saves_traffic ? DATAGRAM_CYCLES_MIN : 0;
}

static bool has_records(const struct link_kind *link)
{
    return link->has_broker && !link->is_encrypted;
}

struct ask_policy silence_policy(const struct link_kind *link, int64_t wanted_ns)
{
    struct ask_policy policy = {0};
    if (wanted_ns == 0) {
        policy.cycles_min = default_cycles_min(link);
    } else if (wanted_ns != NEVER) {
        policy.after_ns = wanted_ns;
    }
    // A newcomer would otherwise learn of a member only from its turn.
    policy.has_roll_call = link->is_encrypted || link->misses_crashes || link->lacks_presence;
    // Only a broker's record shows that a member can respond.
    if (!has_records(link) && (policy.after_ns > 0 || policy.cycles_min > 0)) {
        policy.has_roll_call = true;
    }
    return policy;
}

// The default grows by 0.4 cycle for each member, which keeps each member's traffic constant.
int64_t silence_ask_after_ns(const struct ask_policy *policy, const struct params *params,
                             uint32_t members)
{
    if (policy->after_ns > 0) {
        return later(policy->after_ns, MIN_GAPS * params->gap_ns);
    }
    if (policy->cycles_min == 0) {
        return NEVER;
    }
    return later(params->cycle_ns / 5 * 2 * members, params->cycle_ns * policy->cycles_min);
}

// The questions together outlast the 1.5 keepalives for which a broker tolerates a stalled client.
int64_t silence_round_ns(const struct params *params, int64_t keepalive_ns)
{
    return later(params->gap_ns / 4, keepalive_ns * 3 / 2 / SILENCE_QUESTIONS);
}

// --- How soon a member leaves --------------------------------------------------------------------

static int64_t period_ns(const struct params *params)
{
    return params->cycle_ns + params->gap_ns * 5 / 2;
}

// Returns `count` periods, or a time that is as good as never if that would overflow.
static int64_t periods_ns(const struct params *params, int64_t count)
{
    return earlier(count, NEVER / 4 / period_ns(params)) * period_ns(params);
}

// The silence after which rule H4 doubts a member even without `ask-after`.
static int64_t rotation_ns(const struct link_kind *link, const struct params *params,
                           int64_t members)
{
    int64_t ring = params_ring_size(params);
    if (has_records(link)) {
        return periods_ns(params, (members + 2) * (members > ring ? ring + 1 : 1));
    }
    bool is_reported = !link->is_encrypted && !link->misses_crashes && !link->lacks_presence;
    return is_reported ? NEVER : periods_ns(params, 2 * (members + 2) * ring);
}

static int64_t unanswered_ns(const struct link_kind *link, const struct params *params,
                             int64_t ask_after_ns, uint32_t members)
{
    int64_t gap_ns = params->gap_ns, delay_ns = gap_ns * (1 + members / LARGE_GROUP);
    int64_t silence_ns = rotation_ns(link, params, members);
    if (has_records(link)) {
        if (ask_after_ns != NEVER) {
            silence_ns = earlier(silence_ns, ask_after_ns + delay_ns + 2 * gap_ns);
        }
        return silence_ns + link->keepalive_ns * 3 / 2 + RECORD_GAPS * gap_ns;
    }
    silence_ns = earlier(silence_ns, ask_after_ns);
    if (silence_ns == NEVER) {
        return NEVER;
    }
    int64_t round_ns = silence_round_ns(params, link->has_broker ? link->keepalive_ns : 0);
    return silence_ns + delay_ns + SILENCE_QUESTIONS * round_ns + 2 * gap_ns;
}

// Returns the time between member heartbeats, or NEVER (rule H5).
static int64_t heartbeat_ns(const struct link_kind *link, const struct params *params,
                            int64_t lease_ns, uint32_t members)
{
    if (link->misses_crashes) {
        bool is_saving = link->keepalive_ns > GOSSIP_KEEPALIVE_MAX_NS;
        return is_saving ? NEVER : liveness_gossip_interval_ns(params, members);
    }
    if (!link->lacks_presence || lease_ns == 0 || lease_ns >= params_lease_ns(params, 0)) {
        return NEVER;
    }
    return liveness_interval_ns(lease_ns, members);
}

struct leave_times silence_leave_times(const struct link_kind *link, int64_t wanted_ns,
                                       const struct params *params, int64_t lease_ns,
                                       uint32_t members)
{
    const struct ask_policy policy = silence_policy(link, wanted_ns);
    struct leave_times times = {.ask_after_ns = silence_ask_after_ns(&policy, params, members)};
    times.unreported_ns = unanswered_ns(link, params, times.ask_after_ns, members);
    int64_t promised_ns = heartbeat_ns(link, params, lease_ns, members);
    if (promised_ns < times.ask_after_ns) {
        times.ask_after_ns = NEVER;
        times.unreported_ns =
            earlier(times.unreported_ns, promised_ns + HEARTBEAT_GAPS * params->gap_ns);
    }
    times.crash_ns = times.power_loss_ns = times.unreported_ns;
    if (link->misses_crashes || link->lacks_presence) {
        return times;
    }
    int64_t challenge_ns = link->is_encrypted ? CHALLENGE_GAPS * params->gap_ns : 0;
    if (link->has_broker) {
        times.crash_ns = challenge_ns;
        times.power_loss_ns =
            earlier(times.unreported_ns, link->keepalive_ns * 3 / 2 + challenge_ns);
    } else {
        // The local bus finds a dead process with the next packet.
        times.crash_ns = period_ns(params) + challenge_ns;
    }
    return times;
}
