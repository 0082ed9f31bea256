// SPDX-License-Identifier: MIT
#include "cluster_referee.h"

#include "core/base/name.h"
#include "sim/world/xalloc.h"

#include <stdio.h>
#include <string.h>

// A growable array whose unset elements read as 0.
struct list {
    uint64_t *items;
    size_t capacity;
};

// The hash of a log prefix, keyed by the index and term of its last entry.
struct prefix {
    uint64_t index, term, state;
};

enum { PREFIXES = 1 << 14 };

struct cluster_referee {
    bool is_broken;
    enum raft_invariant ruling;
    int64_t at_ns;
    char why[160];

    struct list leaders;                  // by term
    struct list votes[CLUSTER_NODES_MAX]; // by term
    struct list states, committed_terms;  // by index: state hash and term when first applied
    struct list terms;                    // by index: the entry's term
    struct list floors;                   // by operation: highest completed index at its start
    uint64_t last, floor;
    int64_t until_ns[CLUSTER_NODES_MAX]; // end of each node's tag, in true time
    struct prefix prefixes[PREFIXES];
};

static uint64_t get(const struct list *list, uint64_t i)
{
    return i < list->capacity ? list->items[i] : 0;
}

static void set(struct list *list, uint64_t i, uint64_t value)
{
    if (i >= list->capacity) {
        size_t capacity = (size_t)i * 2 + 64;
        list->items = xreallocarray(list->items, capacity, sizeof *list->items);
        memset(list->items + list->capacity, 0, (capacity - list->capacity) * sizeof *list->items);
        list->capacity = capacity;
    }
    list->items[i] = value;
}

struct cluster_referee *cluster_referee_new(void)
{
    return xcalloc(1, sizeof(struct cluster_referee));
}

void cluster_referee_free(struct cluster_referee *r)
{
    for (int i = 0; i < CLUSTER_NODES_MAX; i++) {
        xfree(r->votes[i].items);
    }
    xfree(r->leaders.items);
    xfree(r->states.items);
    xfree(r->committed_terms.items);
    xfree(r->terms.items);
    xfree(r->floors.items);
    xfree(r);
}

void cluster_referee_add_violation(struct cluster_referee *r, const struct cluster *c,
                                   enum raft_invariant ruling, const char *why)
{
    if (!r->is_broken) {
        r->is_broken = true;
        r->ruling = ruling;
        r->at_ns = cluster_now_ns(c);
        snprintf(r->why, sizeof r->why, "%s", why);
    }
}

static void rule(struct cluster_referee *r, const struct cluster *c, enum raft_invariant ruling,
                 const struct cluster_event *what, const char *text)
{
    char why[160];
    snprintf(why, sizeof why, "node %u: %s", what->node + 1, text);
    cluster_referee_add_violation(r, c, ruling, why);
}

// --- Elections -----------------------------------------------------------------------------------

// RA2: compares each prefix of the new leader's log with the logs of earlier leaders.
static void check_prefixes(struct cluster_referee *r, const struct cluster *c,
                           const struct cluster_event *what)
{
    const struct raft *raft = cluster_raft(c, what->node);
    uint64_t state = get(&r->states, raft_first(raft) - 1);
    for (uint64_t i = raft_first(raft); i <= raft_last(raft); i++) {
        struct raft_entry entry = raft_entry(raft, i);
        state = cluster_hash_entry(state, &entry);
        uint64_t slot = hash_mix(i * 1000003 + entry.term) % PREFIXES;
        struct prefix *prefix = &r->prefixes[slot];
        if (prefix->index == i && prefix->term == entry.term && prefix->state != state) {
            rule(r, c, RA2, what, "its log differs before an entry that another has too");
        }
        *prefix = (struct prefix){i, entry.term, state};
    }
}

static void check_leader(struct cluster_referee *r, const struct cluster *c,
                         const struct cluster_event *what)
{
    const struct raft *raft = cluster_raft(c, what->node);
    uint64_t term = what->number;
    if (get(&r->leaders, term) != 0) {
        rule(r, c, RA1, what, "leads in a term in which another was elected");
    }
    set(&r->leaders, term, what->node + 1);
    for (uint64_t i = raft_first(raft); i <= r->last; i++) {
        bool has = i <= raft_last(raft) && raft_entry(raft, i).term == get(&r->terms, i);
        if (get(&r->committed_terms, i) < term && !has) {
            rule(r, c, RA3, what, "leads, and lacks an entry that was committed before");
        }
    }
    check_prefixes(r, c, what);
}

// RA5: a vote counts when it is sent. A candidate's own vote counts with its vote requests.
static void check_vote(struct cluster_referee *r, const struct cluster *c,
                       const struct cluster_event *what)
{
    const struct raft_message *m = what->message;
    bool is_own = m->type == RAFT_REQUEST_VOTE;
    if (m->is_pre_vote || !(is_own || (m->type == RAFT_VOTE_RESPONSE && m->ok))) {
        return;
    }
    uint64_t candidate = is_own ? m->from : m->to;
    uint64_t before = get(&r->votes[what->node], m->term);
    if (before != 0 && before != candidate) {
        rule(r, c, RA5, what, "votes twice in a term");
    }
    set(&r->votes[what->node], m->term, candidate);
}

// --- Applied entries -----------------------------------------------------------------------------

static void check_applied(struct cluster_referee *r, const struct cluster *c,
                          const struct cluster_event *what)
{
    uint64_t index = what->number, state = cluster_state_hash(c, what->node);
    if (index > r->last) {
        r->last = index;
        set(&r->states, index, state);
        if (what->entry != NULL) {
            set(&r->terms, index, what->entry->term);
        }
        set(&r->committed_terms, index, raft_term(cluster_raft(c, what->node)));
    } else if (get(&r->states, index) != state) {
        rule(r, c, RA4, what, "has applied something else than others");
    }
}

// --- Client operations ---------------------------------------------------------------------------

// RA7: a tagged member may serve reads locally, so it must know every completed operation.
static void check_tagged(struct cluster_referee *r, const struct cluster *c,
                         const struct cluster_event *what)
{
    for (uint32_t i = 0; i < cluster_size(c); i++) {
        const struct raft *raft = cluster_raft(c, i);
        int64_t until_ns = raft != NULL ? raft_lease_until_ns(raft) : 0;
        if (until_ns != 0 && !cluster_is_frozen(c, i) && raft_committed(raft) < r->floor &&
            cluster_true_ns(c, i, until_ns) > cluster_now_ns(c)) {
            rule(r, c, RA7, what, "was answered, and a leader does not know of it");
        }
    }
}

static void check_answer(struct cluster_referee *r, const struct cluster *c,
                         const struct cluster_event *what)
{
    uint64_t floor = get(&r->floors, what->number);
    bool is_read = what->type == CLUSTER_EVENT_READ_DONE;
    if (is_read ? what->index < floor : what->index <= floor) {
        rule(r, c, RA7, what,
             is_read ? "a read does not see what was answered before"
                     : "a call comes before one that was answered when it was made");
    }
    if (what->index > r->floor) {
        r->floor = what->index;
        check_tagged(r, c, what);
    }
}

static void check_tag(struct cluster_referee *r, const struct cluster *c,
                      const struct cluster_event *what)
{
    for (uint32_t i = 0; i < cluster_size(c); i++) {
        if (i != what->node && r->until_ns[i] > cluster_now_ns(c)) {
            rule(r, c, RA8, what, "is tagged while another is");
        }
    }
    r->until_ns[what->node] = cluster_true_ns(c, what->node, what->effect->until_ns);
    check_tagged(r, c, what);
}

static void check_effect(struct cluster_referee *r, const struct cluster *c,
                         const struct cluster_event *what)
{
    if (what->effect->type == RAFT_LEASE_ACQUIRED || what->effect->type == RAFT_LEASE_RENEWED) {
        check_tag(r, c, what);
    } else if (what->effect->type == RAFT_LEASE_ENDED) {
        r->until_ns[what->node] = 0;
    } else if (what->effect->type == RAFT_SAFETY_VIOLATION) {
        rule(r, c, RA0, what, what->effect->text);
    }
}

// --- Changes of members --------------------------------------------------------------------------

// RA13: the new list needs a majority to commit anything. The leader cannot know of a failure
// within its last election timeout, so such a voter counts as working.
static void check_change(struct cluster_referee *r, const struct cluster *c,
                         const struct cluster_event *what)
{
    bool is_committed;
    const struct raft_members *members = raft_members(cluster_raft(c, what->node), &is_committed);
    uint32_t voters = 0, failed = 0;
    for (uint32_t i = 0; i < members->count; i++) {
        if (members->list[i].votes) {
            voters++;
            failed += cluster_has_long_failed(c, what->node, (uint32_t)members->list[i].id - 1);
        }
    }
    if (voters - failed <= voters / 2) {
        rule(r, c, RA13, what, "accepts a change after which no majority can commit");
    }
}

void cluster_referee_observe(struct cluster_referee *r, const struct cluster *c,
                             const struct cluster_event *what)
{
    switch (what->type) {
    case CLUSTER_EVENT_START:
    case CLUSTER_EVENT_KILLED:
    case CLUSTER_EVENT_STEP:
        return;
    case CLUSTER_EVENT_DATA_LOST: // RA5 cannot cover votes that the disk has lost
        xfree(r->votes[what->node].items);
        r->votes[what->node] = (struct list){0};
        return;
    case CLUSTER_EVENT_SEND:
        check_vote(r, c, what);
        return;
    case CLUSTER_EVENT_ELECTED:
        check_leader(r, c, what);
        return;
    case CLUSTER_EVENT_EFFECT:
        check_effect(r, c, what);
        return;
    case CLUSTER_EVENT_APPLY:
    case CLUSTER_EVENT_INSTALL:
        check_applied(r, c, what);
        return;
    case CLUSTER_EVENT_CALL:
    case CLUSTER_EVENT_READ:
        set(&r->floors, what->number, r->floor);
        return;
    case CLUSTER_EVENT_CALL_DONE:
    case CLUSTER_EVENT_READ_DONE:
        check_answer(r, c, what);
        return;
    case CLUSTER_EVENT_CHANGE:
        check_change(r, c, what);
        return;
    }
}

const char *cluster_referee_first_violation(const struct cluster_referee *r,
                                            enum raft_invariant *ruling, int64_t *at_ns)
{
    if (!r->is_broken) {
        return NULL;
    }
    *ruling = r->ruling;
    *at_ns = r->at_ns;
    return r->why;
}

const char *raft_invariant_name(enum raft_invariant ruling)
{
    static const char *const names[RAFT_INVARIANTS] = {
        [RA0] = "RA0", [RA1] = "RA1", [RA2] = "RA2", [RA3] = "RA3",   [RA4] = "RA4",
        [RA5] = "RA5", [RA7] = "RA7", [RA8] = "RA8", [RA12] = "RA12", [RA13] = "RA13",
    };
    return names[ruling];
}
