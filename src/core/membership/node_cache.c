// SPDX-License-Identifier: MIT
// Decides which node is forgotten when the node table is full, and when a silent node is old enough
// to be forgotten anyway (rule H4).
#include "node_cache.h"

#include "core/base/lease_query.h"
#include "core/base/predicates.h"
#include "ranks.h"

// Upper limit on how long a silent node is remembered, in periods (rule H4). The usual time is
// about 2 * (known nodes) * (ring size) periods, in which every ready node holds the turn once
// (invariant I11).
enum { FORGET_TURNS_MAX = 1000000 };

void node_cache_init(struct engine *e, void *memory, uint32_t allocated, struct name self)
{
    nodes_init(&e->nodes, memory, allocated, e->config.capacity);
    nodes_add(&e->nodes, self, 0);
}

void node_cache_relocate(struct engine *e, void *memory, uint32_t allocated)
{
    nodes_relocate(&e->nodes, memory, allocated);
}

bool node_cache_is_referenced(const struct engine *e, node_id id)
{
    return id == SELF || id == e->schedule.expected || id == e->handover.successor ||
           lease_refers_to(e, id) || id == e->schedule.entry.who ||
           id == e->schedule.previous_entry.who || ring_find(&e->turn.ring, id) >= 0 ||
           ring_find(&e->turn.previous_ring, id) >= 0 || id == e->minimum_waits.last.who ||
           id == e->minimum_waits.previous.who ||
           (e->index.view_due_ns != NEVER && id == e->index.view_of) ||
           (e->hist.at_ns != NEVER && ring_find(&e->hist.ring, id) >= 0);
}

void evict(struct engine *e, node_id id)
{
    ranks_forget(e, id);
    nodes_remove(&e->nodes, id);
}

static node_id oldest_unreferenced(const struct engine *e)
{
    node_id id = e->nodes.oldest;
    while (node_cache_is_referenced(e, id)) {
        id = nodes_get(&e->nodes, id)->newer;
    }
    return id;
}

void node_cache_touch(struct engine *e, node_id id)
{
    nodes_touch(&e->nodes, id, e->now_ns);
}

node_id node_cache_intern(struct engine *e, struct name name)
{
    node_id id = nodes_find(&e->nodes, name);
    if (id != NODE_UNKNOWN) {
        node_cache_touch(e, id);
        return id;
    }
    if (e->nodes.count == e->nodes.capacity) {
        evict(e, oldest_unreferenced(e));
    }
    return nodes_add(&e->nodes, name, e->now_ns);
}

node_id node_cache_oldest_stale(const struct engine *e)
{
    node_id id = e->nodes.oldest;
    int64_t turns = 2 * ((int64_t)e->nodes.count + 2) * params_ring_size(&e->params);
    int64_t silent_ns = e->now_ns - nodes_get(&e->nodes, id)->seen_ns;
    // A member's silence counts only while this node is connected. Firmware has no room for this.
    if (CORE_HAS_PRESENCE && nodes_get(&e->nodes, id)->member) {
        silent_ns = is_linked(e) ? earlier(silent_ns, e->now_ns - e->join.listen_start_ns) : 0;
    }
    bool is_unseen = silent_ns / beacon_period_ns(e) > earlier(turns, FORGET_TURNS_MAX);
    return is_unseen ? id : NODE_ABSENT;
}

void node_cache_evict_stale(struct engine *e, node_id id)
{
    const struct node *node = nodes_get(&e->nodes, id);
    bool is_asked = CORE_HAS_LEASE && (node->is_suspect || node->is_leave_tentative);
    if (node_cache_is_referenced(e, id) || is_asked || node->present || node->is_away) {
        nodes_touch(&e->nodes, id, node->seen_ns); // move to the end of the eviction queue
    } else {
        evict(e, id);
    }
}
