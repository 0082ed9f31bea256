// SPDX-License-Identifier: MIT
#include "predecessor.h"

#include "facts.h"

int64_t predecessor_lapse_ns(const struct engine *e)
{
    return 2 * (e->params.cycle_ns + e->params.gap_ns);
}

// The named node may read the view a gap later than this node.
void predecessor_named(struct engine *e, node_id id)
{
    if (id != NODE_ABSENT && id != NODE_UNKNOWN) {
        nodes_get(&e->nodes, id)->steady_ns =
            e->now_ns + predecessor_lapse_ns(e) + e->params.gap_ns;
    }
}

void predecessor_ended(struct engine *e, node_id id)
{
    nodes_get(&e->nodes, id)->steady_ns = 0;
}

// A word that comes 2 gap after the new name was sent after that name had arrived. Such a word does
// for a resignation that was lost, and for an older node, which never resigns.
static bool has_ended(const struct engine *e, const struct node *node)
{
    return node->steady_ns == 0 || node->has_left || node->ready == READY_NO ||
           node->word_ns - e->steady.since_ns >= 2 * e->params.gap_ns;
}

// A node that a transport takes for gone may live, and hear nobody: `takeover` says for how long.
static int64_t gone_end_ns(const struct engine *e, const struct node *node)
{
    return e->config.takeover == TAKEOVER_AT_ONCE ? LONG_AGO_NS
           : e->config.takeover == TAKEOVER_SLOT  ? node->steady_ns
                                                  : node->gone_ns + e->config.lease_ns;
}

// Without hints a leader answers each view that names it: a name after its last word was not read.
static int64_t end_ns(const struct engine *e, const struct node *node, bool has_hints)
{
    if (node->gone) {
        return earlier(node->steady_ns, gone_end_ns(e, node)) + e->params.gap_ns;
    }
    int64_t read_ns = later(node->word_ns, e->wait.came_ns) + e->params.gap_ns;
    return earlier(node->steady_ns, has_hints ? NEVER : read_ns + predecessor_lapse_ns(e));
}

bool predecessor_has_hints(const struct engine *e)
{
    uint32_t rank = 0;
    while (rank < e->nodes.count && !nodes_get(&e->nodes, e->nodes.order[rank])->present) {
        rank++;
    }
    return rank < e->nodes.count;
}

int64_t predecessors_end_ns(const struct engine *e)
{
    int64_t last_ns = LONG_AGO_NS;
    bool has_hints = predecessor_has_hints(e);
    for (uint32_t rank = 0; rank < e->nodes.count; rank++) {
        node_id id = e->nodes.order[rank];
        const struct node *node = nodes_get(&e->nodes, id);
        if (id != SELF && id != e->steady.who && !has_ended(e, node)) {
            last_ns = later(last_ns, end_ns(e, node, has_hints));
        }
    }
    return last_ns;
}
