// SPDX-License-Identifier: MIT
// Uses Paxos to agree on the first voting members of a new cluster.
#include "bootstrap.h"
#include "base/util/byte_order.h"
#include "base/util/hash.h"
#include "base/util/time_units.h"

#include <string.h>

// A node counts as present for this many seconds after its last hello (discovery announcement). A
// node without a cluster sends three hellos in that time.
enum { PRESENT_S = 7 };

// --- Lists ---------------------------------------------------------------------------------------

uint32_t bootstrap_list_len(const uint64_t list[RAFT_VOTERS_MAX])
{
    uint32_t len = 0;
    while (len < RAFT_VOTERS_MAX && list[len] != 0) {
        len++;
    }
    return len;
}

uint64_t bootstrap_cluster_id(const uint64_t *list, uint32_t count)
{
    uint64_t hash = SPLITMIX_GAMMA * (count + 1);
    for (uint32_t i = 0; i < count; i++) {
        hash = splitmix_mix(hash ^ (list[i] + SPLITMIX_GAMMA));
    }
    return hash != 0 ? hash : 1;
}

// Adds an id to a sorted list, unless the list has `max` ids.
static void insert(uint64_t list[RAFT_VOTERS_MAX], uint32_t max, uint64_t id)
{
    uint32_t at = bootstrap_list_len(list);
    if (at < max) {
        for (; at > 0 && list[at - 1] > id; at--) {
            list[at] = list[at - 1];
        }
        list[at] = id;
    }
}

// --- Candidates ----------------------------------------------------------------------------------

bool bootstrap_is_candidate(const struct bootstrap *b, const struct neighbours *others,
                            const struct neighbour *peer, int64_t now_ns)
{
    return peer->hello.cluster == 0 && peer->hello.expect == b->expect &&
           (peer->is_up || (now_ns - peer->last_hello_ns < PRESENT_S * NS_PER_S &&
                            !discovery_is_replaced(others, peer)));
}

// Returns the Paxos state that `peer` has sent. Returns NULL if there is none, or if the peer
// cannot help to form the cluster: it is disconnected, has a cluster, or expects another number of
// voters.
static const struct bootstrap_report *report_of(const struct bootstrap *b,
                                                const struct neighbour *peer)
{
    bool counts = peer->is_up && peer->has_report && peer->hello.cluster == 0 &&
                  peer->hello.expect == b->expect;
    return counts ? &peer->report : NULL;
}

// Counts the nodes that can take part in forming the cluster, and computes the quorum.
struct bootstrap_census bootstrap_count(const struct bootstrap *b, const struct neighbours *others,
                                        int64_t now_ns)
{
    struct bootstrap_census census = {.present = 1, .connected = 1};
    uint32_t most = 0;
    for (uint32_t i = 0; i < others->count; i++) {
        const struct neighbour *peer = others->list[i];
        const struct bootstrap_report *report = report_of(b, peer);
        if (bootstrap_is_candidate(b, others, peer, now_ns)) {
            census.present++;
            census.connected += peer->is_up;
        } else if (peer->hello.cluster != 0 && peer->last_hello_ns != 0 &&
                   !discovery_is_replaced(others, peer)) {
            census.founded = peer;
        }
        most = report != NULL && report->present > most ? report->present : most;
    }
    most = census.present > most ? census.present : most;
    census.quorum = most / 2 + 1 > b->expect ? most / 2 + 1 : b->expect;
    return census;
}

// --- Paxos ---------------------------------------------------------------------------------------

static bool is_before(struct ballot a, struct ballot b)
{
    return a.round != b.round ? a.round < b.round : a.proposer < b.proposer;
}

static bool is_same(struct ballot a, struct ballot b)
{
    return a.round == b.round && a.proposer == b.proposer;
}

// A summary of the Paxos states that the nodes have reported, including this node's.
struct tally {
    uint32_t reports;
    // Paxos vote counts: the nodes whose promised ballot (proposal number) equals this node's, and
    // the nodes whose accepted ballot equals this node's.
    uint32_t promises, acceptances;
    struct ballot highest;                 // the highest Paxos ballot that any node has promised
    const struct bootstrap_report *latest; // the report with the highest accepted ballot
    bool yields; // a node with a lower id can propose, so this node leaves the proposal to it
};

static struct tally count_reports(const struct bootstrap *b, const struct neighbours *others)
{
    struct tally tally = {1, 1, 1, b->state.promised, &b->state, false};
    for (uint32_t i = 0; i < others->count; i++) {
        const struct bootstrap_report *report = report_of(b, others->list[i]);
        if (report != NULL) {
            tally.reports++;
            tally.promises += is_same(report->promised, b->state.promised);
            tally.acceptances += is_same(report->accepted, b->state.accepted);
            tally.highest =
                is_before(tally.highest, report->promised) ? report->promised : tally.highest;
            tally.latest =
                is_before(tally.latest->accepted, report->accepted) ? report : tally.latest;
            tally.yields |= report->has_quorum && others->list[i]->hello.id < b->id;
        }
    }
    return tally;
}

// Chooses the voters that the new cluster starts with: the configured number (`expect`) of the
// nodes that have sent their Paxos state. Nodes that are configured to vote are preferred.
static void choose_list(struct bootstrap *b, const struct neighbours *others)
{
    for (int pass = 0; pass < 2; pass++) {
        bool may_vote = pass == 0;
        if (b->may_vote == may_vote) {
            insert(b->state.list, b->expect, b->id);
        }
        for (uint32_t i = 0; i < others->count; i++) {
            const struct neighbour *peer = others->list[i];
            if (report_of(b, peer) != NULL && peer->hello.may_vote == may_vote) {
                insert(b->state.list, b->expect, peer->hello.id);
            }
        }
    }
}

static void accept_list(struct bootstrap *b, const struct bootstrap_report *from)
{
    b->state.accepted = b->state.promised;
    memmove(b->state.list, from->list, sizeof b->state.list);
}

// Proposes the list of voters that the new cluster starts with. As Paxos requires, if a node has
// already accepted a list, the most recently accepted list is proposed instead of a new one.
static void propose(struct bootstrap *b, const struct neighbours *others, const struct tally *tally)
{
    accept_list(b, tally->latest);
    if (b->state.list[0] == 0) {
        choose_list(b, others);
    }
}

// Returns whether another node already runs the cluster whose voter list this node has accepted in
// Paxos. A cluster's id is the hash of its first voters, so a matching id proves that this list was
// agreed.
static bool sees_own_cluster(const struct bootstrap *b, const struct neighbours *others)
{
    uint64_t cluster = bootstrap_cluster_id(b->state.list, bootstrap_list_len(b->state.list));
    for (uint32_t i = 0; i < others->count; i++) {
        if (others->list[i]->hello.cluster == cluster) {
            return true;
        }
    }
    return false;
}

bool bootstrap_step(struct bootstrap *b, const struct neighbours *others, int64_t now_ns)
{
    struct bootstrap_report *state = &b->state;
    struct bootstrap_census census = bootstrap_count(b, others, now_ns);
    struct tally tally = count_reports(b, others);
    if (state->accepted.round != 0 &&
        (census.founded != NULL ? sees_own_cluster(b, others)
                                : tally.acceptances >= census.quorum)) {
        return true;
    }
    if (census.founded != NULL) {
        return false; // the existing cluster will add this node
    }
    state->present = census.present;
    state->has_quorum = tally.reports >= census.quorum;
    bool is_open = is_before(state->accepted, state->promised);
    if (is_before(state->promised, tally.highest)) {
        state->promised = tally.highest;
    } else if (is_open && is_same(tally.latest->accepted, state->promised)) {
        accept_list(b, tally.latest);
    } else if (state->promised.proposer == b->id) {
        if (is_open && tally.promises >= census.quorum) {
            propose(b, others, &tally);
        }
    } else if (state->has_quorum && !tally.yields && now_ns >= b->next_ballot_ns) {
        state->promised = (struct ballot){state->promised.round + 1, b->id};
        // Back off longer with each Paxos round. Two nodes that cannot reach each other may keep
        // overriding each other's proposals; a growing delay lets one finish, however slow the
        // disks are.
        uint64_t factor = state->promised.round < 64 ? state->promised.round : 64;
        b->next_ballot_ns = now_ns + b->retry_ns * (int64_t)factor;
    }
    return false;
}

// --- Encoding ------------------------------------------------------------------------------------

enum { LIST_AT = 32, PRESENT_AT = LIST_AT + RAFT_VOTERS_MAX * 8, FLAGS_AT = PRESENT_AT + 4 };

void bootstrap_encode(const struct bootstrap_report *report, uint8_t bytes[BOOTSTRAP_REPORT_BYTES])
{
    be_store(bytes, report->promised.round, 8);
    be_store(bytes + 8, report->promised.proposer, 8);
    be_store(bytes + 16, report->accepted.round, 8);
    be_store(bytes + 24, report->accepted.proposer, 8);
    for (size_t i = 0; i < RAFT_VOTERS_MAX; i++) {
        be_store(bytes + LIST_AT + 8 * i, report->list[i], 8);
    }
    be_store(bytes + PRESENT_AT, report->present, 4);
    bytes[FLAGS_AT] = report->has_quorum;
}

bool bootstrap_decode(struct bootstrap_report *report, const uint8_t *bytes, size_t len)
{
    if (len < BOOTSTRAP_REPORT_BYTES) { // later releases may append fields
        return false;
    }
    struct bootstrap_report read = {.promised = {be_load(bytes, 8), be_load(bytes + 8, 8)},
                                    .accepted = {be_load(bytes + 16, 8), be_load(bytes + 24, 8)},
                                    .present = (uint32_t)be_load(bytes + PRESENT_AT, 4),
                                    .has_quorum = (bytes[FLAGS_AT] & 1) != 0};
    bool is_valid = !is_before(read.promised, read.accepted) && read.promised.round < UINT32_MAX;
    for (size_t i = 0; i < RAFT_VOTERS_MAX; i++) {
        read.list[i] = be_load(bytes + LIST_AT + 8 * i, 8);
        is_valid &= i == 0 || read.list[i] == 0 ||
                    (read.list[i - 1] != 0 && read.list[i - 1] < read.list[i]);
    }
    if (!is_valid || (read.accepted.round != 0) != (read.list[0] != 0)) {
        return false;
    }
    *report = read;
    return true;
}
