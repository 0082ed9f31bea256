// SPDX-License-Identifier: MIT
// Decides which nodes must confirm that they have stopped their old work before a new member list
// settles, and when this node sends its own confirmation (rule S4).
#include "drain.h"

#include "core/base/effects.h"
#include "core/base/predicates.h"

void drain_init(struct engine *e)
{
    e->drain.due_ns = NEVER;
    e->drain.sent_ns = LONG_AGO_NS;
}

void drain_cancel(struct engine *e)
{
    e->drain.due_ns = NEVER;
}

// --- Confirmations awaited from members ----------------------------------------------------------

// Records that the current member list has settled, and gives the indexes from now on. Clears all
// records of which nodes may still be working under earlier lists.
void drain_settled(struct engine *e)
{
    if (e->drain.was_settled) {
        return;
    }
    e->drain.was_settled = true;
    e->drain.settled_view = e->view.number;
    e->drain.awaits_unlisted = false;
    for (uint32_t position = 0; position < e->nodes.count; position++) {
        nodes_get(&e->nodes, e->nodes.order[position])->owned_view = 0;
    }
}

// If the current member list has settled, records that its members may still be working under its
// indexes. Called before the list is replaced, and when an outdated list arrives, which shows that
// two partitions have met.
void drain_new_view(struct engine *e)
{
    for (uint32_t i = 0; i < e->ranks.count && e->drain.was_settled; i++) {
        if (e->ranks.ids[i] != NODE_ABSENT) {
            nodes_get(&e->nodes, e->ranks.ids[i])->owned_view = e->view.number;
        } else {
            e->drain.awaits_unlisted = true;
        }
    }
    e->drain.was_settled = false;
    e->drain.has_stale_work = e->drain.undrained;
}

bool drain_has_stale_work(const struct engine *e)
{
    return e->drain.undrained && e->drain.has_stale_work &&
           e->now_ns < e->index.gave_up_ns + e->config.drain_ns;
}

// Whether the node had an index under an earlier member list, and has not confirmed that it has
// stopped that work.
static bool has_share(const struct node *node)
{
    return node->drained_view < node->owned_view;
}

// Whether the group must wait for the node to confirm that it has stopped its old work. A listed
// member that is present must always confirm, because it may have an index from a member list that
// this node never saw. Any other node must confirm only if it is known to have had one.
static bool is_waited_for(const struct engine *e, node_id id)
{
    const struct node *node = nodes_get(&e->nodes, id);
    if (id == SELF) {
        return e->drain.undrained;
    }
    if (node->rank > 0 && !node->gone) {
        return node->drained_view < later(e->view.number - 1, e->drain.settled_view);
    }
    return has_share(node);
}

static bool unlisted_are_awaited(const struct engine *e)
{
    bool any = e->drain.awaits_unlisted;
    for (uint32_t position = 0; position < e->nodes.count && !any; position++) {
        node_id id = e->nodes.order[position];
        any = nodes_get(&e->nodes, id)->rank == 0 && is_waited_for(e, id);
    }
    return any;
}

bool drain_is_awaited(const struct engine *e)
{
    bool may_be = e->config.drain_ns > 0 && !e->drain.was_settled;
    bool any = may_be && unlisted_are_awaited(e);
    for (uint32_t i = 0; may_be && !any && i < e->ranks.count; i++) {
        any = is_waited_for(e, e->ranks.ids[i]);
    }
    return any;
}

const uint32_t *drain_waits(const struct engine *e, uint32_t waits[MEMBERS_MAX + 1])
{
    if (!drain_is_awaited(e)) {
        return NULL;
    }
    waits[0] = unlisted_are_awaited(e);
    for (uint32_t i = 0; i < e->ranks.count; i++) {
        waits[i + 1] = is_waited_for(e, e->ranks.ids[i]);
    }
    return waits;
}

void drain_forget(struct engine *e, node_id id)
{
    e->drain.awaits_unlisted |= has_share(nodes_get(&e->nodes, id));
}

static bool note_drained(struct engine *e, node_id id, int64_t view)
{
    struct node *node = nodes_get(&e->nodes, id);
    if (view > node->drained_view) {
        node->drained_view = view;
        return true;
    }
    return false;
}

bool drain_received(struct engine *e, const struct message *m)
{
    node_id id = nodes_find(&e->nodes, m->node);
    return id != NODE_UNKNOWN && id != SELF && note_drained(e, id, m->view);
}

// `left` counts as a confirmation, because a node stops its work before it leaves (rule J2).
bool drain_left(struct engine *e, node_id id)
{
    return note_drained(e, id, e->view.number);
}

void drain_returned(struct engine *e, node_id id)
{
    struct node *node = nodes_get(&e->nodes, id);
    if (e->view.number > 0 && node->drained_view >= e->view.number) {
        node->drained_view = e->view.number - 1;
    }
}

// --- This node's confirmation --------------------------------------------------------------------

void drain_mark_undrained(struct engine *e)
{
    e->drain.undrained = e->config.drain_ns > 0;
    e->drain.has_stale_work = false;
    e->drain.due_ns = NEVER;
}

// Records that the application has stopped its old work. Ignored while this node has an index.
bool drain_done(struct engine *e)
{
    if (e->index.end_ns != NEVER || !e->drain.undrained) {
        return false;
    }
    e->drain.undrained = false;
    e->drain.due_ns = is_linked(e) ? e->now_ns : NEVER;
    return true;
}

// Records which members a received list still awaits. If it wrongly awaits this node, this node
// confirms after a random delay, so that the members do not all respond at once.
void drain_adopt(struct engine *e, const struct members *members)
{
    uint16_t rank = nodes_get(&e->nodes, SELF)->rank;
    if (members->waits == NULL) {
        return;
    }
    for (uint32_t i = 0; i < members->count && !e->drain.was_settled; i++) {
        if (members->waits[i + 1] != 0 && e->ranks.ids[i] != NODE_ABSENT) {
            nodes_get(&e->nodes, e->ranks.ids[i])->owned_view = e->view.number - 1;
        }
    }
    e->drain.awaits_unlisted |= members->waits[0] != 0 && !e->drain.was_settled;
    bool responds = rank > 0 && members->waits[rank] != 0 && !e->drain.undrained;
    if (responds && e->drain.due_ns == NEVER && e->index.end_ns == NEVER) {
        int64_t again_ns = e->drain.sent_ns + 2 * e->params.gap_ns;
        e->drain.due_ns = later(e->now_ns + random_delay_ns(e), again_ns);
    }
}

void drain_send_due(struct engine *e, struct effects *fx)
{
    if (e->now_ns < e->drain.due_ns) {
        return;
    }
    e->drain.due_ns = NEVER;
    if (e->view.number > 1) {
        struct message *m = emit_send(e, fx, MESSAGE_DRAINED);
        m->view = e->view.number - 1;
        e->drain.sent_ns = e->now_ns;
    }
}
