// SPDX-License-Identifier: MIT
// Decides how long this node must keep from sending a beacon, because another node may be pending
// or holding (rule W1). That node keeps its turn against a colliding beacon that ranks lower, but
// yields to one that comes after the collision window (Y1). This node therefore waits until that
// window has passed, so that only one of the two holds the turn.
//
// With a gap of 1.5 s, the window lasts 3.19 s, and the wait 3.375 s:
//
//   10.0 s    The beacon of a arrives.
//   10.2 s    The beacon of b arrives, and wins the collision here. But a may not have received it.
//   11.0 s    b is reported as gone. This node could take over a gap after b's beacon, at 11.7 s.
//   13.375 s  The wait after the beacon of a ends. This node sends, and a yields if it still holds.
//
// beacon_send.c adds the waits after this node's own messages.
#include "minimum_waits.h"

#include "core/base/effects.h"
#include "core/base/predicates.h"

// A beacon that arrived more than this many gaps before the head's was past its pending gap when
// the head sent. Its sender's hold has therefore ended by the time that the head holds (rule H2).
enum { CONTEST_GAPS = 2 };

// A newcomer may just have missed a beacon, so it waits longer than a collision window.
static int64_t newcomer_wait_ns(const struct engine *e)
{
    return e->params.gap_ns * 5 / 2;
}

// The wait for a Python node that may hold the turn (rule X1). That hold lasts until cycle + gap/2,
// and so is over before this node's pending gap ends.
static int64_t python_rival_wait_ns(const struct engine *e)
{
    return e->params.cycle_ns - e->params.gap_ns / 4;
}

void minimum_waits_init(struct engine *e)
{
    struct minimum_waits *waits = &e->minimum_waits;
    waits->joined_ns = LONG_AGO_NS;
    waits->last.who = waits->previous.who = NODE_ABSENT;
    waits->last.received_ns = waits->previous.received_ns = LONG_AGO_NS;
}

void minimum_waits_start(struct engine *e)
{
    e->minimum_waits.joined_ns = e->now_ns;
}

void minimum_waits_note_beacon(struct engine *e, const struct received_turn *received)
{
    struct minimum_waits *waits = &e->minimum_waits;

    if (received->sender == SELF || received->sender == NODE_UNKNOWN) {
        return;
    }
    // A beacon without a value gives no hold.
    if (value_is_null(received->message->value)) {
        return;
    }

    // The two entries name different nodes, so at least one of them is not the head.
    if (waits->last.who != received->sender) {
        waits->previous = waits->last;
    }
    waits->last.who = received->sender;
    waits->last.received_ns = e->now_ns;
}

void minimum_waits_release(struct engine *e, node_id id)
{
    if (e->minimum_waits.last.who == id) {
        e->minimum_waits.last.who = NODE_ABSENT;
    }
    if (e->minimum_waits.previous.who == id) {
        e->minimum_waits.previous.who = NODE_ABSENT;
    }
}

// Returns when the last beacon from a node other than `except` arrived.
static int64_t other_beacon_ns(const struct engine *e, node_id except)
{
    const struct minimum_waits *waits = &e->minimum_waits;
    return waits->last.who == except ? waits->previous.received_ns : waits->last.received_ns;
}

bool minimum_waits_only_head_sent(const struct engine *e)
{
    int64_t contest_start_ns = e->turn.head.learned_ns - CONTEST_GAPS * e->params.gap_ns;
    return other_beacon_ns(e, head_id(e)) < contest_start_ns;
}

// Whether the last beacon came from a Python node, and lost a collision with a Python head. Python
// nodes that start together can disagree about the ring, so the loser may hold the turn
// nevertheless (rule X1).
static bool has_python_rival(const struct engine *e, node_id head)
{
    node_id rival = e->minimum_waits.last.who;
    if (head == NODE_ABSENT || rival == NODE_ABSENT) {
        return false;
    }
    if (!is_python_node(e, head) || !is_python_node(e, rival)) {
        return false;
    }
    // A turn that has ended early has no collisions (F2).
    if (e->handover.since_ns != NEVER) {
        return false;
    }
    int64_t after_head_ns = e->minimum_waits.last.received_ns - e->turn.head.learned_ns;
    return after_head_ns > 0 && after_head_ns < collision_window_ns(e);
}

int64_t minimum_waits_end_ns(const struct engine *e)
{
    node_id head = ring_at(&e->turn.ring, 0);

    // The head's beacon causes no wait if this node's beacon names the head as predecessor, which
    // shows the head that its turn is over. Only a very small packet has no room for that name.
    bool names_head = head != NODE_ABSENT && beacon_fits_packet(e, head);
    int64_t end_ns = other_beacon_ns(e, names_head ? head : NODE_UNKNOWN) + collision_wait_ns(e);

    if (has_python_rival(e, head)) {
        end_ns = later(end_ns, e->minimum_waits.last.received_ns + python_rival_wait_ns(e));
    }
    return later(end_ns, e->minimum_waits.joined_ns + newcomer_wait_ns(e));
}
