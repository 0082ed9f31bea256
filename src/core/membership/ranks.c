// SPDX-License-Identifier: MIT
// Decides which nodes belong in the member list, and records their positions in the current one
// (rule S1). A comparison of the two shows whether that list is accurate.
#include "ranks.h"

#include "drain.h"
#include "index.h"

#include <string.h>

size_t ranks_bytes(uint32_t allocated)
{
    return (allocated < MEMBERS_MAX / 2 ? 2 * allocated : MEMBERS_MAX) * sizeof(node_id);
}

void ranks_init(struct engine *e, void *memory)
{
    e->ranks.ids = memory;
    e->ranks.seen = 1;
    nodes_get(&e->nodes, SELF)->seen = true;
}

void ranks_relocate(struct engine *e, void *memory)
{
    const node_id *from = e->ranks.ids;
    e->ranks.ids = memory;
    memcpy(e->ranks.ids, from, e->ranks.count * sizeof *from);
}

// Whether the node belongs in the member list. Python nodes never do, because they take no index. A
// node from which nothing has been received belongs if the current list names it and it is not
// known to have left: a newcomer learns of the others only gradually, and a suspended node misses
// changes.
static bool is_member(const struct node *node)
{
    if (node->is_away) {
        return !node->excluded;
    }
    if (node->member) {
        return (node->is_actord || node->present || node->rank > 0) && !node->excluded;
    }
    return node->rank > 0 && !node->was_member && !node->gone;
}

bool ranks_update_member(struct engine *e, node_id id)
{
    struct node *node = nodes_get(&e->nodes, id);
    bool seen = id == SELF || is_member(node), changed = seen != node->seen;
    if (changed) {
        node->seen = seen;
        e->ranks.seen += seen ? 1 : UINT32_MAX;
        e->ranks.named += node->rank == 0 ? 0 : seen ? 1 : UINT32_MAX;
    }
    return changed;
}

bool ranks_are_known(const struct engine *e)
{
    uint32_t i = 0;
    while (i < e->ranks.count && e->ranks.ids[i] != NODE_ABSENT) {
        i++;
    }
    return i > 0 && i == e->ranks.count;
}

void ranks_update_and_invalidate(struct engine *e, node_id id, struct effects *fx)
{
    if (ranks_update_member(e, id)) {
        index_invalidate(e, fx);
    }
}

void ranks_assign(struct engine *e, node_id id, uint32_t rank)
{
    struct node *node = nodes_get(&e->nodes, id);
    node->rank = (uint16_t)rank;
    e->ranks.ids[rank - 1] = id;
    e->ranks.named += node->seen;
}

static void clear_rank(struct engine *e, node_id id)
{
    struct node *node = nodes_get(&e->nodes, id);
    e->ranks.ids[node->rank - 1] = NODE_ABSENT;
    node->rank = 0;
    e->ranks.named -= node->seen;
}

void ranks_begin(struct engine *e, uint32_t count)
{
    for (uint32_t i = 0; i < e->ranks.count; i++) {
        node_id id = e->ranks.ids[i];
        if (id != NODE_ABSENT) {
            clear_rank(e, id);
            ranks_update_member(e, id);
        }
    }
    for (uint32_t i = 0; i < count; i++) {
        e->ranks.ids[i] = NODE_ABSENT;
    }
    e->ranks.count = count;
}

void ranks_exclude_unlisted(struct engine *e)
{
    for (uint32_t position = 0; position < e->nodes.count; position++) {
        node_id id = e->nodes.order[position];
        nodes_get(&e->nodes, id)->excluded = nodes_get(&e->nodes, id)->rank == 0;
        ranks_update_member(e, id);
    }
}

void ranks_exclude(struct engine *e, node_id id)
{
    nodes_get(&e->nodes, id)->excluded = true;
}

void ranks_readmit(struct engine *e, node_id id)
{
    nodes_get(&e->nodes, id)->excluded = false;
}

void ranks_forget(struct engine *e, node_id id)
{
    struct node *node = nodes_get(&e->nodes, id);
    drain_forget(e, id);
    if (node->rank > 0) {
        clear_rank(e, id);
    }
    e->ranks.seen -= node->seen;
    node->seen = false;
}
