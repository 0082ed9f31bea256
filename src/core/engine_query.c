// SPDX-License-Identifier: MIT
// The read-only queries of engine.h.
#include "core/base/lease_query.h"
#include "core/base/predicates.h"
#include "core/election/handover.h"
#include "core/election/own_turn.h"
#include "core/lease/candidates.h"
#include "core/lease/lease_waits.h"
#include "core/lease/standby.h"
#include "core/membership/doubt.h"
#include "core/membership/node_cache.h"
#include "core/roster.h"
#include "core/steady/steady.h"
#include "core/voting/voter.h"

// --- Roles, times and members --------------------------------------------------------------------

int64_t engine_deadline_ns(const struct engine *e)
{
    return e->suspend.armed_ns;
}

int64_t engine_tagged_until_ns(const struct engine *e)
{
    return holds_turn(e) ? earlier(e->own_turn.hold_end_ns, own_turn_keepalive_end_ns(e)) : 0;
}

int64_t engine_steady_until_ns(const struct engine *e)
{
    return steady_until_ns(e);
}

#if CORE_HAS_LEASE
bool engine_awaits_silent_leader(const struct engine *e)
{
    return e->now_ns >= standby_unanswered_ns(e);
}

bool engine_list_fits(const struct engine *e, struct name publisher)
{
    return roster_fits(e, publisher);
}

bool engine_has_asked(const struct engine *e, struct name node)
{
    node_id id = name_is_none(node) ? NODE_UNKNOWN : nodes_find(&e->nodes, node);
    return id != NODE_UNKNOWN && has_requested_role(e, id);
}

int64_t engine_lease_ns(const struct engine *e)
{
    return lease_length_ns(e);
}

int64_t engine_awaited_lease_ns(const struct engine *e)
{
    const struct lease_waits *waits = &e->lease_waits;
    return later(lease_length_ns(e), later(waits->length_ns, waits->missed_length_ns));
}

int64_t engine_followed_until_ns(const struct engine *e)
{
    return lease_waits_leader_until_ns(e);
}

int64_t engine_discovery_ns(const struct engine *e, uint32_t members)
{
    return doubt_discovery_ns(e, members);
}

enum standing engine_standing(const struct engine *e, struct name name)
{
    return doubt_standing(e, name);
}

bool engine_awaits_left(const struct engine *e, const struct peer *peer)
{
    node_id id = nodes_find(&e->nodes, peer->name);
    if (id == NODE_UNKNOWN || id == SELF || peer->incarnation == 0) {
        return false;
    }
    const struct node *node = nodes_get(&e->nodes, id);
    if (node->incarnation != peer->incarnation || node->has_left || node->back_by_ns != 0) {
        return false;
    }
    // A name that has returned without a nonce may be another process's (rule H5).
    return !(node->member && node->is_end_reported);
}

struct voting_status engine_voting_status(const struct engine *e, int64_t now_ns)
{
    return voter_status(e, now_ns);
}
#endif

int64_t engine_settled_until_ns(const struct engine *e)
{
    return e->index.end_ns != NEVER ? e->index.end_ns : 0;
}

bool engine_may_hand_over_turn(const struct engine *e, struct name successor)
{
    return handover_may_go_to(e, successor);
}

bool engine_may_hand_over_steady(const struct engine *e, struct name successor)
{
    return steady_may_hand_over(e, successor);
}

int64_t engine_epoch(const struct engine *e)
{
    return highest_epoch(e);
}

const struct params *engine_params(const struct engine *e)
{
    return &e->params;
}

static bool has_no_work(const struct node *node)
{
#if CORE_HAS_LEASE
    return node->work == WORK_NONE && !node->preference.never;
#else
    (void)node;
    return false;
#endif
}

bool engine_is_passive(const struct engine *e)
{
    return has_no_work(nodes_get(&e->nodes, SELF));
}

// Only a Python node has no `vers`, no presence record and no rank in the member list.
static bool is_only_named(const struct node *node)
{
    return !node->is_actord && !node->present && node->rank == 0;
}

static bool is_observer(const struct node *node)
{
    return has_no_work(node) || is_only_named(node) || node->preference.never;
}

bool engine_next_member(const struct engine *e, uint32_t *at, struct member_status *other)
{
    while (*at < e->nodes.count) {
        node_id id = e->nodes.order[(*at)++];
        const struct node *node = nodes_get(&e->nodes, id);
        if (id != SELF && (node->member || node->is_away)) {
            *other = (struct member_status){.name = nodes_name(&e->nodes, id),
                                            .rank = node->rank,
                                            .heard_ns = node->last_message_ns,
                                            .back_by_ns = node->is_away ? node->back_by_ns : 0,
                                            .is_unready = node->ready == READY_NO,
                                            .is_observer = is_observer(node),
                                            .is_python = is_only_named(node),
                                            .is_passive = has_no_work(node),
                                            .is_in_doubt = doubt_is_open(e, node),
                                            .preference = node->preference};
            return true;
        }
    }
    return false;
}

bool engine_has_candidate(const struct engine *e)
{
    struct member_status other;
    for (uint32_t at = 0; engine_next_member(e, &at, &other);) {
        // Only a member's `vers` or a list shows whether it has `never`.
        const struct node *node = nodes_get(&e->nodes, nodes_find(&e->nodes, other.name));
        bool is_known = node->is_actord || other.rank > 0;
        if (is_known && !other.preference.never) {
            return true;
        }
    }
    return e->self.enabled && !e->config.preference.never;
}

enum python_nodes engine_python_nodes(const struct engine *e)
{
    for (uint32_t i = 0; i < e->turn.ring.count; i++) {
        if (is_only_named(nodes_get(&e->nodes, e->turn.ring.ids[i]))) {
            return PYTHON_ON_RING;
        }
    }
    for (uint32_t i = 0; i < e->nodes.count; i++) {
        const struct node *node = nodes_get(&e->nodes, e->nodes.order[i]);
        if (node->member && is_only_named(node)) {
            return PYTHON_OUTSIDE;
        }
    }
    return PYTHON_NONE;
}

uint32_t engine_full_ring_size(const struct engine *e)
{
    uint32_t size = (uint32_t)params_ring_size(&e->params);
    return e->turn.ring.count >= size ? size : 0;
}

struct value engine_value(const struct engine *e)
{
    return stored_value(&e->self.value);
}

bool engine_is_enabled(const struct engine *e)
{
    return e->self.enabled;
}

// --- Node table capacity -------------------------------------------------------------------------

uint32_t engine_entries_allocated(const struct engine *e)
{
    return e->nodes.allocated;
}

static bool is_new(const struct engine *e, struct name name)
{
    return !name_is_none(name) && nodes_find(&e->nodes, name) == NODE_UNKNOWN;
}

// Counts the names in a message that are not yet in the node table. Skips the count and returns 0
// if the table has room for all of them. Besides its two lists, a message has up to 3 single names.
static size_t count_new(const struct engine *e, const struct message *m)
{
    size_t most = 3 + m->history.count + m->members.count, count = 0;
    if (e->nodes.count + most <= e->nodes.allocated) {
        return 0;
    }
    for (size_t i = 0; i < m->history.count; i++) {
        count += is_new(e, m->history.names[i]);
    }
    for (size_t i = 0; i < m->members.count; i++) {
        count += is_new(e, m->members.names[i]);
    }
    return count + is_new(e, m->node) + is_new(e, m->successor) + is_new(e, m->follows);
}

uint32_t engine_entries_needed(const struct engine *e, const struct input *input)
{
    size_t count = e->nodes.count;
    if (input->type == INPUT_MESSAGE) {
        count += count_new(e, input->message);
    } else if (input->type == INPUT_PEER_PRESENT) {
        count += is_new(e, input->peer.name);
    } else if (CORE_HAS_LEASE && input->type == INPUT_PEER_KEEPALIVE) {
        count += is_new(e, input->keepalive.name);
    }
    return count < e->nodes.capacity ? (uint32_t)count : e->nodes.capacity;
}

// Returns 1 if referring to this node would pin one more entry in the node table, or 0 if its entry
// is already pinned. Pinned entries cannot be evicted.
static int entries_for(const struct engine *e, struct name name)
{
    node_id id = name_is_none(name) ? SELF : nodes_find(&e->nodes, name);
    return id == NODE_UNKNOWN || !node_cache_is_referenced(e, id);
}

bool engine_can_hold_names(const struct engine *e, const struct message *m)
{
    uint32_t needed = 0;
    for (uint32_t i = 0; i < e->nodes.count; i++) {
        needed += node_cache_is_referenced(e, e->nodes.order[i]);
    }
    int added = entries_for(e, m->node) + entries_for(e, m->successor) + entries_for(e, m->follows);
    for (size_t i = 0; i < m->history.count; i++) {
        added += entries_for(e, m->history.names[i]);
    }
    return needed + (uint32_t)added <= e->nodes.capacity;
}
