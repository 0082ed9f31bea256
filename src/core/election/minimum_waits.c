// SPDX-License-Identifier: MIT
#include "minimum_waits.h"

#include "core/base/effects.h"
#include "core/base/predicates.h"

void minimum_waits_init(struct engine *e)
{
    e->minimum_waits.joined_ns = e->minimum_waits.last.received_ns =
        e->minimum_waits.previous.received_ns = LONG_AGO_NS;
    e->minimum_waits.last.who = e->minimum_waits.previous.who = NODE_ABSENT;
}

void minimum_waits_start(struct engine *e)
{
    e->minimum_waits.joined_ns = e->now_ns;
}

// Records that another node has announced itself as leader, which delays this node's own
// announcement. A sender without a tie-breaking value is ignored, because it cannot lead.
void minimum_waits_note_beacon(struct engine *e, const struct received_turn *h)
{
    bool counts = h->by_beacon && h->sender != SELF && h->sender != NODE_UNKNOWN;
    if (!counts || value_is_null(h->message->value)) {
        return;
    }
    if (e->minimum_waits.last.who != h->sender) {
        e->minimum_waits.previous = e->minimum_waits.last;
    }
    e->minimum_waits.last.who = h->sender;
    e->minimum_waits.last.received_ns = e->now_ns;
}

// Returns when the last leadership announcement from a node other than `except` arrived.
static int64_t other_beacon_ns(const struct engine *e, node_id except)
{
    return e->minimum_waits.last.who == except ? e->minimum_waits.previous.received_ns
                                               : e->minimum_waits.last.received_ns;
}

// Whether the current leader is the only node that has recently claimed leadership. Claims made
// more than twice the maximum latency before the leader's do not count, because their senders have
// stepped down by now.
bool minimum_waits_only_head_sent(const struct engine *e)
{
    return other_beacon_ns(e, e->turn.ring.ids[0]) < e->turn.head.learned_ns - 2 * e->params.gap_ns;
}

// Returns until when this node must wait because there may be two leaders that run the Python
// implementation (rule X1). Such peers can split into two separate groups if they start together,
// so the loser of an election seen here may still lead the other group until its turn ends.
static int64_t python_rival_ns(const struct engine *e, node_id head)
{
    int64_t after_ns = e->minimum_waits.last.received_ns - e->turn.head.learned_ns;
    bool may_have_won = after_ns > 0 && after_ns < collision_window_ns(e) && head != NODE_ABSENT &&
                        e->minimum_waits.last.who != NODE_ABSENT && e->handover.since_ns == NEVER &&
                        !nodes_get(&e->nodes, head)->is_actord &&
                        !nodes_get(&e->nodes, e->minimum_waits.last.who)->is_actord;
    return may_have_won
               ? e->minimum_waits.last.received_ns + e->params.cycle_ns - e->params.gap_ns / 4
               : LONG_AGO_NS;
}

// Returns the earliest time at which this node may announce itself as leader without conflicting
// with another node's recent announcement. The current leader's does not count if this node can
// name that leader as its predecessor, which requires room in the packet.
int64_t minimum_waits_end_ns(const struct engine *e)
{
    node_id head = ring_at(&e->turn.ring, 0);
    bool is_named = head != NODE_ABSENT && beacon_fits_packet(e, head);
    int64_t end_ns = other_beacon_ns(e, is_named ? head : NODE_UNKNOWN) + collision_wait_ns(e);
    end_ns = later(end_ns, python_rival_ns(e, head));
    return later(end_ns, e->minimum_waits.joined_ns + e->params.gap_ns * 5 / 2);
}
