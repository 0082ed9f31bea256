// SPDX-License-Identifier: MIT
#include "ranks.h"

#include "drain.h"
#include "index.h"

#include <string.h>

size_t ranks_bytes(uint32_t room)
{
    return (room < MEMBERS_MAX / 2 ? 2 * room : MEMBERS_MAX) * sizeof(node_id);
}

void ranks_init(struct engine *e, void *memory)
{
    e->places.ids = memory;
    e->places.seen = 1;
    nodes_get(&e->nodes, SELF)->seen = true;
}

void ranks_relocate(struct engine *e, void *memory)
{
    const node_id *from = e->places.ids;
    e->places.ids = memory;
    memcpy(e->places.ids, from, e->places.count * sizeof *from);
}

// Python nodes do not use an index. The view decides for nodes that are not known to have left and
// have been silent since: a newcomer learns of the others only one by one, and a node that was
// suspended does not know which members died meanwhile.
static bool is_member(const struct node *node)
{
    if (node->is_away) {
        return !node->denied;
    }
    if (node->member) {
        return (node->ours || node->present || node->place > 0) && !node->denied;
    }
    return node->place > 0 && !node->was_member && !node->gone;
}

bool ranks_update_member(struct engine *e, node_id id)
{
    struct node *node = nodes_get(&e->nodes, id);
    bool seen = id == SELF || is_member(node), changed = seen != node->seen;
    if (changed) {
        node->seen = seen;
        e->places.seen += seen ? 1 : UINT32_MAX;
        e->places.named += node->place == 0 ? 0 : seen ? 1 : UINT32_MAX;
    }
    return changed;
}

bool ranks_are_known(const struct engine *e)
{
    uint32_t i = 0;
    while (i < e->places.count && e->places.ids[i] != NODE_ABSENT) {
        i++;
    }
    return i > 0 && i == e->places.count;
}

void ranks_update_and_invalidate(struct engine *e, node_id id, struct effects *fx)
{
    if (ranks_update_member(e, id)) {
        index_invalidate(e, fx);
    }
}

void ranks_assign(struct engine *e, node_id id, uint32_t place)
{
    struct node *node = nodes_get(&e->nodes, id);
    node->place = (uint16_t)place;
    e->places.ids[place - 1] = id;
    e->places.named += node->seen;
}

static void leave_place(struct engine *e, node_id id)
{
    struct node *node = nodes_get(&e->nodes, id);
    e->places.ids[node->place - 1] = NODE_ABSENT;
    node->place = 0;
    e->places.named -= node->seen;
}

void ranks_begin(struct engine *e, uint32_t count)
{
    for (uint32_t i = 0; i < e->places.count; i++) {
        node_id id = e->places.ids[i];
        if (id != NODE_ABSENT) {
            leave_place(e, id);
            ranks_update_member(e, id);
        }
    }
    for (uint32_t i = 0; i < count; i++) {
        e->places.ids[i] = NODE_ABSENT;
    }
    e->places.count = count;
}

void ranks_exclude_unlisted(struct engine *e)
{
    for (uint32_t rank = 0; rank < e->nodes.count; rank++) {
        node_id id = e->nodes.order[rank];
        nodes_get(&e->nodes, id)->denied = nodes_get(&e->nodes, id)->place == 0;
        ranks_update_member(e, id);
    }
}

void ranks_readmit(struct engine *e, node_id id)
{
    nodes_get(&e->nodes, id)->denied = false;
}

void ranks_forget(struct engine *e, node_id id)
{
    struct node *node = nodes_get(&e->nodes, id);
    drain_forget(e, id);
    if (node->place > 0) {
        leave_place(e, id);
    }
    e->places.seen -= node->seen;
    node->seen = false;
}
