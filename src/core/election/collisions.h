// SPDX-License-Identifier: MIT
// Collisions: the verdict on a received beacon or `hist` (rules P1, Y1, F1 to F6). A `hist` is a
// message in which any node repeats its ring and the head's value. These functions change no state;
// beacon_recv.c applies the verdict.
//
// A turn has two parts: the sender of a beacon is "pending" for one gap, and may then act during
// its "hold". A node that "renews" sends its next beacon while it still holds, and so is in both.
#ifndef CORE_ELECTION_COLLISIONS_H
#define CORE_ELECTION_COLLISIONS_H

#include "core/base/engine_state.h"

// A turn that this node has learned of: from its sender's beacon, or from any node's `hist`.
struct received_turn {
    const struct message *message;
    bool by_beacon;
    bool is_lone;        // the history has only one name
    node_id sender;      // the history's first name, even if another node has sent the `hist`
    node_id predecessor; // its second name, or NODE_ABSENT
    struct ring history; // a name that is not in the node table becomes NODE_UNKNOWN
};

enum turn_verdict_type {
    BEACON_DUPLICATE,       // a copy of the head's beacon (rule F4)
    BEACON_REPEAT_TURN,     // the head takes another turn (rule F4)
    BEACON_NEXT_TURN,       // possibly after turns that this node has missed (rules F1, F3)
    BEACON_MERGE,           // the next turn, from another partition (rule F3)
    BEACON_LOSES_COLLISION, // the head stays (rule F2)
    BEACON_WINS_COLLISION,  // the sender replaces the head within the same slot (rule F2)
    BEACON_NO_VALUE,        // ignored, because its sender cannot hold the turn (rule F1)
    BEACON_ONE_WAY,         // ignored, because its sender receives nothing (rule F6)
    HIST_IGNORED,           // the ring stays as it is (rule F5)
    HIST_ADOPTED,           // the history replaces the ring (rule F5)
};

struct turn_verdict {
    enum turn_verdict_type type;

    // What becomes of this node's own turn (rule Y1):
    bool yields;         // it ends, whether it is pending or held
    bool ends_hold;      // the hold ends, but the pending turn goes on
    bool is_on_schedule; // the hold runs to its end, because the beacon is the regular next one

    // What the message shows about its sender:
    bool is_merge;        // it comes from another partition (rule F3)
    bool is_early;        // it renews its turn as if it were alone (rule D2)
    bool becomes_one_way; // it receives nothing, which was not known before (rule F6)
};

// Fills `received` from a beacon or `hist`. The message must outlive `received`.
void collisions_read_history(const struct engine *e, const struct message *message,
                             struct received_turn *received);

// These functions return the verdict on a beacon and on a `hist`. The ring must not be empty.
struct turn_verdict collisions_classify_beacon(const struct engine *e,
                                               const struct received_turn *received);
struct turn_verdict collisions_classify_hist(const struct engine *e,
                                             const struct received_turn *received);

#endif
