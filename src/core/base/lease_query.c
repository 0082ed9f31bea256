// SPDX-License-Identifier: MIT
#include "lease_query.h"

#include "predicates.h"

bool holds_lease(const struct engine *e)
{
    return e->lease.state == LEASE_LEADING || e->lease.state == LEASE_STOPPING;
}

bool lease_covers_work(const struct engine *e)
{
    return holds_lease(e) || e->lease.state == LEASE_LAPSING;
}

bool has_promised_heartbeat(const struct engine *e)
{
    return e->liveness.promised_ms > 0;
}

bool lease_needs_acks(const struct engine *e)
{
    return holds_lease(e) && !is_voting(e);
}

int64_t highest_epoch(const struct engine *e)
{
    return e->epoch.highest;
}

bool lease_refers_to(const struct engine *e, node_id id)
{
    const struct lease *lease = &e->lease;
    bool refers = id == e->lease_waits.leader || id == e->lease_waits.deputy ||
                  id == e->lease_waits.resumer || id == lease->successor ||
                  id == lease->confirmed_by || id == e->deputy.who || id == lease->counted.deputy ||
                  id == lease->oldest.deputy || id == lease->newest.deputy ||
                  id == e->liveness.suspect || id == e->silence.target;
    for (int i = 0; i < LEASE_WAITS_MAX; i++) {
        const struct lease_wait *wait = &e->lease_waits.items[i];
        refers |= wait->who == id && (wait->is_leader || wait->end_ns > e->now_ns);
    }
    return refers;
}

int64_t lease_until_ns(const struct engine *e)
{
    bool needs_acks = has_server(e) && !is_voting(e);
    int64_t keepalive_end_ns = needs_acks ? e->own_turn.acked_ns + e->config.keepalive_ns : NEVER;
    return earlier(e->lease.counted.end_ns, keepalive_end_ns);
}

int64_t steady_until_ns(const struct engine *e)
{
    return e->lease.state == LEASE_LEADING ? earlier(lease_until_ns(e), e->lease.allowed_ns) : 0;
}

int64_t lease_length_ns(const struct engine *e)
{
    int64_t length_ns = params_lease_ns(&e->params, e->config.steady_lease_ns);
    return is_voting(e) ? earlier(length_ns, VOTING_HOLD_NS) : length_ns;
}

bool leases_through_broker(const struct engine *e)
{
    return has_server(e) && !e->config.misses_crashes && !is_voting(e);
}

// --- Voting --------------------------------------------------------------------------------------

bool is_voting(const struct engine *e)
{
    return e->config.voter_count > 0;
}

bool uses_witness(const struct engine *e)
{
    return e->config.voter_count % 2 == 0 && voter_index(e, e->config.name) >= 0;
}

int voter_index(const struct engine *e, struct name name)
{
    uint64_t hash = name_hash(name);
    int index = (int)e->config.voter_count - 1;
    while (index >= 0 && e->config.voters[index] != hash) {
        index--;
    }
    return index;
}

uint32_t voters_hash(const struct engine *e)
{
    uint64_t sum = 0;
    for (uint32_t i = 0; i < e->config.voter_count; i++) {
        sum += e->config.voters[i];
    }
    return is_voting(e) ? (uint32_t)sum | 1 : 0;
}

uint32_t unsafe_flags(const struct engine *e)
{
    return (e->ballots.is_solo ? UNSAFE_SOLO : 0U) | (e->witness.is_shared ? UNSAFE_WITNESS : 0U);
}

bool is_witness_proved(const struct engine *e)
{
    return e->proof.has_passed;
}

uint32_t proof_flags(const struct engine *e)
{
    uint32_t flags = PROOF_SUPPORTED;
    if (is_witness_proved(e)) {
        flags |= PROOF_PASSED;
    }
    if (e->witness.is_unreachable || e->witness.has_failed) {
        flags |= PROOF_UNREACHABLE;
    }
    return uses_witness(e) ? flags : 0;
}

bool lease_is_linked(const struct engine *e)
{
    return is_linked(e) || (is_voting(e) && e->join.phase != PHASE_SILENT);
}
