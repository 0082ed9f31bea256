// SPDX-License-Identifier: MIT
// Decides when a member's planned absence begins and ends (rule S5). A member that disappears
// within the time that it has announced keeps its position in the member list until that time is
// over.
#include "absence.h"

#include "core/base/predicates.h"
#include "ranks.h"

void absence_init(struct engine *e)
{
    e->absence.next_ns = NEVER;
}

void absence_announce(struct engine *e, int64_t span_ns)
{
    nodes_get(&e->nodes, SELF)->back_by_ns = span_ns > 0 ? e->now_ns + span_ns : 0;
}

static int64_t left_ns(const struct engine *e, node_id id)
{
    int64_t back_by_ns = nodes_get(&e->nodes, id)->back_by_ns;
    return back_by_ns > e->now_ns ? back_by_ns - e->now_ns : 0;
}

void absence_received(struct engine *e, node_id id, uint32_t away_s)
{
    nodes_get(&e->nodes, id)->back_by_ns = away_s > 0 ? e->now_ns + away_s * NS_PER_S : 0;
}

static void begin_absence(struct engine *e, struct node *node)
{
    node->is_away = true;
    if (node->back_by_ns < e->absence.next_ns) {
        e->absence.next_ns = node->back_by_ns;
    }
}

bool absence_begins(struct engine *e, node_id id)
{
    struct node *node = nodes_get(&e->nodes, id);
    const bool is_member = node->seen || (node->is_away && node->member);
    node->is_away = false;
    if (!is_member || node->back_by_ns <= e->now_ns) {
        return false;
    }
    begin_absence(e, node);
    // Rule S5: a node that the current list omits has no position to keep. The other members may
    // not know of its absence, and would never list it.
    if (e->ranks.count > 0 && node->rank == 0) {
        ranks_exclude(e, id);
    }
    return true;
}

void absence_ends(struct engine *e, node_id id)
{
    nodes_get(&e->nodes, id)->is_away = false;
}

// Records a member's planned absence from a member list, unless this node already knows the
// member's state. An absence that has just ended by the local clock is not restarted: other nodes'
// timers may run slightly longer, and the nodes would keep extending it for each other forever.
static void adopt_entry(struct engine *e, node_id id, uint32_t away_s, struct effects *fx)
{
    struct node *node = nodes_get(&e->nodes, id);
    bool is_known = node->is_away || (node->member && !node->gone);
    bool is_over = node->back_by_ns != 0 && node->back_by_ns <= e->now_ns &&
                   node->back_by_ns > e->now_ns - 2 * e->params.gap_ns;
    if (id == SELF || is_known || is_over) {
        return;
    }
    absence_received(e, id, away_s);
    begin_absence(e, node);
    ranks_update_and_invalidate(e, id, fx);
}

void absence_adopt(struct engine *e, const struct members *members, struct effects *fx)
{
    for (uint32_t i = 0; i < members->count && members->away_s != NULL; i++) {
        if (members->away_s[i] > 0 && e->ranks.ids[i] != NODE_ABSENT) {
            adopt_entry(e, e->ranks.ids[i], members->away_s[i], fx);
        }
    }
}

const uint32_t *absence_list_remaining(const struct engine *e, uint32_t seconds[MEMBERS_MAX])
{
    uint32_t any = 0;
    for (uint32_t i = 0; i < e->ranks.count; i++) {
        bool is_away = nodes_get(&e->nodes, e->ranks.ids[i])->is_away;
        seconds[i] = is_away ? (uint32_t)(left_ns(e, e->ranks.ids[i]) / NS_PER_S) : 0;
        any |= seconds[i];
    }
    return any != 0 ? seconds : NULL;
}

// Returns when the next absence may expire. After a suspend, queued messages are read first (rule
// J4).
int64_t absence_due_ns(const struct engine *e)
{
    if (!is_linked(e) || e->absence.next_ns == NEVER) {
        return NEVER;
    }
    return later(e->absence.next_ns, e->suspend.backlog_until_ns);
}

// Returns at most one node per step, because each expiry emits an event.
node_id absence_next_expired(struct engine *e)
{
    if (e->now_ns < absence_due_ns(e)) {
        return NODE_ABSENT;
    }
    node_id expired = NODE_ABSENT;
    e->absence.next_ns = NEVER;
    for (uint32_t position = 0; position < e->nodes.count; position++) {
        node_id id = e->nodes.order[position];
        const struct node *node = nodes_get(&e->nodes, id);
        if (node->is_away && node->back_by_ns <= e->now_ns && expired == NODE_ABSENT) {
            expired = id;
        } else if (node->is_away && node->back_by_ns < e->absence.next_ns) {
            e->absence.next_ns = node->back_by_ns;
        }
    }
    return expired;
}
