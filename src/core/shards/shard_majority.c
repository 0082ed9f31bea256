// SPDX-License-Identifier: MIT
// A voter's message vouches for this node for as long as the others keep this node's record, which
// is the `for` that it has last announced. So a node that is cut off stops before its record ends.
#include "shard_majority.h"

#include "base/util/lease_times.h"
#include "core/base/lease_query.h"
#include "core/base/predicates.h"
#include "shard_records.h"

// A broker's acknowledgements already stop a node that is cut off (rule N3).
static bool needs_majority(const struct engine *e)
{
    return is_voting(e) && !has_server(e);
}

int64_t shard_majority_until_ns(const struct engine *e)
{
    return needs_majority(e) ? e->shards->majority_ns : NEVER;
}

static bool do_all_voters_send(const struct engine *e)
{
    const struct shard_records *records = &e->shards->records;
    unsigned senders = 0;
    for (uint32_t i = 0; i <= records->count; i++) {
        bool is_self = i == records->count;
        int voter =
            voter_index(e, is_self ? e->config.name : shard_record_name(&records->items[i]));
        if (voter >= 0 && (is_self || e->now_ns < records->items[i].overdue_ns)) {
            senders |= 1U << voter;
        }
    }
    return senders == (1U << e->config.voter_count) - 1;
}

// A voter without shards is heard only when it votes, and the witness only through a leader. A node
// that may depend on them must outlast an election, and takes two of the steady leader's leases.
int64_t shard_majority_announce(struct shards *s, const struct engine *e, int64_t lease_ns)
{
    if (needs_majority(e) && (e->config.voter_count % 2 == 0 || !do_all_voters_send(e))) {
        lease_ns = params_lease_ns(&e->params, 2 * lease_length_ns(e));
    }
    s->announced_ns = lease_ns;
    return lease_ns;
}

// Returns the latest time for which more than half of the voters vouch.
static int64_t vouched_ns(const struct engine *e)
{
    const int64_t *until_ns = e->shards->voters_ns;
    int64_t latest_ns = 0;
    for (uint32_t i = 0; i < e->config.voter_count; i++) {
        uint32_t votes = 0;
        for (uint32_t j = 0; j < e->config.voter_count; j++) {
            votes += until_ns[j] >= until_ns[i];
        }
        if (2 * votes > e->config.voter_count) {
            latest_ns = later(latest_ns, until_ns[i]);
        }
    }
    return latest_ns;
}

static void vouch(struct shards *s, const struct engine *e, struct name node, int64_t until_ns)
{
    int voter = voter_index(e, node);
    if (voter >= 0) {
        s->voters_ns[voter] = later(s->voters_ns[voter], until_ns);
    }
}

// Whether this node or the sender of `m` leads, and may do so without a majority of the voters
// themselves: with the witness, or by the operator's override (rules U3, U8).
static bool shows_aided_leader(const struct engine *e, const struct message *m)
{
    bool has_witness = e->config.voter_count % 2 == 0;
    if (holds_lease(e)) {
        return has_witness || e->ballots.is_solo;
    }
    if (m == NULL || m->type != MESSAGE_BEAT || m->lease.voters != voters_hash(e)) {
        return false;
    }
    return has_witness || (m->lease.unsafe & UNSAFE_SOLO) != 0;
}

void shard_majority_step(struct shards *s, const struct engine *e, const struct input *input,
                         int64_t lease_ns)
{
    if (!needs_majority(e)) {
        return;
    }

    s->voter_count = e->config.voter_count;
    const struct message *m = input->type == INPUT_MESSAGE ? input->message : NULL;
    int64_t until_ns = e->now_ns + lease_less_margin_ns(later(s->announced_ns, lease_ns));
    vouch(s, e, e->config.name, until_ns);
    if (m != NULL && (m->type == MESSAGE_SHARDS || message_is_lease_type(m->type))) {
        vouch(s, e, m->node, until_ns);
    }
    s->majority_ns = later(s->majority_ns, vouched_ns(e));

    // A leader goes on for up to its lease after it was cut off.
    if (shows_aided_leader(e, m)) {
        s->majority_ns = later(s->majority_ns, until_ns - lease_length_ns(e));
    }
}
