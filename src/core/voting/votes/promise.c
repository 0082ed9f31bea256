// SPDX-License-Identifier: MIT
// Decides whether this voter may vote for a process (rule U2). A vote binds it to that process for
// a lease, so that two processes cannot have a majority at once.
#include "promise.h"

#include "core/base/lease_query.h"
#include "core/base/predicates.h"

void promise_start(struct engine *e)
{
    e->promise = (struct promise){.first_ns = e->now_ns + VOTING_HOLD_NS, .end_ns = LONG_AGO_NS};
}

int64_t promise_free_ns(const struct engine *e, uint64_t nonce)
{
    const struct promise *promise = &e->promise;
    if (voter_index(e, e->config.name) < 0) {
        return NEVER;
    }
    return nonce == promise->nonce ? promise->first_ns : later(promise->first_ns, promise->end_ns);
}

bool promise_is_to(const struct engine *e, uint64_t nonce)
{
    return nonce == e->promise.nonce && e->now_ns < e->promise.end_ns;
}

bool promise_give(struct engine *e, uint64_t nonce, int64_t seq, uint32_t for_ms)
{
    struct promise *promise = &e->promise;
    if (e->now_ns < promise_free_ns(e, nonce)) {
        return false;
    }
    int64_t span_ns = earlier(for_ms * NS_PER_MS, VOTING_HOLD_NS);
    promise->seq = nonce == promise->nonce ? later(promise->seq, seq) : seq;
    promise->nonce = nonce;
    promise->end_ns = later(promise->end_ns, e->now_ns + span_ns);
    return true;
}

void promise_released(struct engine *e, uint64_t nonce, int64_t seq)
{
    if (nonce == e->promise.nonce && seq > e->promise.seq) {
        e->promise.end_ns = LONG_AGO_NS;
    }
}
