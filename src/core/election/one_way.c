// SPDX-License-Identifier: MIT
// Decides whether a node is one-way: it sends, but does not receive (rule F6). Such a node believes
// that it is alone, so it renews its turn before any other node is due (D2). The proof is that it
// goes on renewing after this node has introduced itself. With the default times:
//
//    0.0 s   n sends a beacon.
//    2.0 s   This node sends `vers`.
//    8.3 s   n renews. That proves nothing yet, because n decided on it at 0.0 s.
//   16.7 s   n renews again, with a lone beacon, so it still believed at 8.3 s that it was alone.
//            It is one-way, and its beacons are ignored.
#include "one_way.h"

#include "core/base/predicates.h"
#include "slot_times.h"

// A node that is alone renews after about cycle - gap. A head that knows of others repeats its turn
// only after cycle + 2.7 gap. Both of the following limits lie in between.

// A shorter interval between two beacons counts against their sender.
static int64_t early_interval_ns(const struct engine *e)
{
    return e->params.cycle_ns - e->params.gap_ns / 2;
}

// A longer interval shows that the sender has recovered. A renewal that is merely late does not.
static int64_t recovered_interval_ns(const struct engine *e)
{
    return e->params.cycle_ns + e->params.gap_ns;
}

bool one_way_beacon_is_early(const struct engine *e, const struct node *sender)
{
    bool has_sent_before = sender->beacon_ns != 0;
    return has_sent_before && e->now_ns - sender->beacon_ns < early_interval_ns(e);
}

// Whether a sender that receives would have known of this node when it sent its previous beacon.
static bool should_know_this_node(const struct engine *e, const struct node *sender)
{
    int64_t vers_ns = sender->vers_sent_ns;
    int64_t lead_ns = sender->beacon_ns - vers_ns;

    // This node's `vers` must have arrived before that beacon was sent.
    if (lead_ns < ROUND_TRIP_GAPS * e->params.gap_ns) {
        return false;
    }
    // If that `vers` was old by then, the sender may rightly have counted itself alone again (D2).
    if (lead_ns >= beacon_period_ns(e)) {
        return false;
    }
    // The sender's current process cannot have received a `vers` from before its `init`.
    if (vers_ns <= sender->joined_ns) {
        return false;
    }
    // While this node was disconnected, it may have missed such an `init`.
    if (vers_ns < e->minimum_waits.joined_ns) {
        return false;
    }
    // Where packets are acknowledged, a `vers` without an acknowledgement may be lost (J3).
    return !has_server(e) || e->own_turn.acked_ns >= vers_ns;
}

bool one_way_is_proven(const struct engine *e, const struct node *sender)
{
    // A node that is not ready does not keep the sender from being alone (D2).
    if (!is_ready(e)) {
        return false;
    }
    // One early beacon may have another cause, such as a hand-over. The proof takes two in a row.
    if (!sender->is_early) {
        return false;
    }
    // Within a gap, the second one may be the network's copy of the first.
    if (e->now_ns - sender->beacon_ns < e->params.gap_ns) {
        return false;
    }
    return should_know_this_node(e, sender);
}

bool one_way_persists(const struct engine *e, const struct node *sender)
{
    bool is_one_way = sender->one_way_ns != 0;
    return is_one_way && e->now_ns - sender->one_way_ns < recovered_interval_ns(e);
}
