// SPDX-License-Identifier: MIT
#include "transfer.h"

#include "configuration.h"
#include "leader.h"
#include "output.h"
#include "term.h"

// The most recent response breaks ties. A voter that is catching up after data loss is skipped,
// because it cannot campaign (rule Q12).
uint64_t transfer_successor(const struct raft *r, uint64_t id, int64_t since_ns)
{
    const struct progress *found = NULL;
    for (uint32_t i = 0; i < r->leader.count; i++) {
        const struct progress *peer = &r->leader.peers[i];
        bool is_better = found == NULL || peer->match > found->match ||
                         (peer->match == found->match && peer->heard_ns > found->heard_ns);
        if (configuration_has_voter(&r->configuration.members, peer->id) && !peer->awaits_release &&
            (id == 0 || peer->id == id) && peer->round_ns >= since_ns && is_better) {
            found = peer;
        }
    }
    return found != NULL ? found->id : 0;
}

// Returns the other voter that has stored the most of the log, or 0. Voters that acknowledge
// heartbeats come first, because a dead one may have the longest log.
static uint64_t best_successor(const struct raft *r)
{
    uint64_t live = transfer_successor(r, 0, r->now_ns - r->config.election_ns / 2);
    return live != 0 ? live : transfer_successor(r, 0, 0);
}

void transfer_retain(struct raft *r, bool is_retained)
{
    r->is_retained = is_retained;
}

enum raft_result transfer_begin(struct raft *r, uint64_t to)
{
    if (r->term.state != STATE_LEADER) {
        return RAFT_NOT_LEADER;
    }
    if (r->transfer.to != 0) {
        return RAFT_CHANGING;
    }
    to = to != 0 ? to : best_successor(r);
    if (to == r->config.id || !configuration_has_voter(&r->configuration.members, to) ||
        leader_progress(r, to)->awaits_release) {
        return RAFT_NO_CHANGE;
    }
    r->transfer = (struct transfer){.to = to, .end_ns = r->now_ns + r->config.election_ns};
    return RAFT_ACCEPTED;
}

// Tells the successor to campaign (RAFT_TIMEOUT_NOW) once it has the whole log. The log does not
// grow during a transfer.
static void send_timeout_now(struct raft *r, struct raft_effects *fx)
{
    const struct progress *peer = leader_progress(r, r->transfer.to);
    if (peer != NULL && peer->match == r->durable.log.last && leader_has_committed_in_term(r)) {
        output_message(r, fx, RAFT_TIMEOUT_NOW, peer->id);
        r->transfer.is_timeout_now_sent = true;
        r->transfer.end_ns = r->now_ns + r->config.election_ns;
    }
}

void transfer_poll(struct raft *r, struct raft_effects *fx)
{
    if (r->term.state != STATE_LEADER) {
        r->transfer = (struct transfer){0};
    } else if (r->transfer.to != 0 && r->now_ns >= r->transfer.end_ns) {
        if (r->transfer.is_timeout_now_sent) {
            term_step_down(r, RAFT_END_TRANSFER);
        }
        r->transfer = (struct transfer){0};
    } else if (r->transfer.to != 0 && !r->transfer.is_timeout_now_sent) {
        send_timeout_now(r, fx);
    }
}

void transfer_and_step_down(struct raft *r, enum raft_lease_end reason, struct raft_effects *fx)
{
    // A second successor would split the vote with the one that is already campaigning.
    uint64_t to = r->transfer.is_timeout_now_sent ? r->transfer.to : best_successor(r);
    if (to != 0 && (!r->is_retained || reason == RAFT_END_TRANSFER)) {
        output_message(r, fx, RAFT_TIMEOUT_NOW, to);
    }
    r->transfer = (struct transfer){0};
    term_step_down(r, reason);
}

int64_t transfer_due_ns(const struct raft *r)
{
    return r->transfer.to != 0 ? r->transfer.end_ns : RAFT_NEVER;
}
