// SPDX-License-Identifier: MIT
// Conflict resolution: classifies another node's beacon or history message (rules Y1, P1, F1 to F6)
// without changing any state. beacon_recv.c applies the result.
#ifndef CORE_ELECTION_CONFLICT_H
#define CORE_ELECTION_CONFLICT_H

#include "core/base/engine_state.h"

// A received beacon or history message, with its recent leaders as node ids. Unknown names become
// NODE_UNKNOWN, which matches no known node.
struct received_turn {
    const struct message *m;
    bool by_beacon;
    // the leader named in the message, and the previous one (or NODE_ABSENT)
    node_id sender, before;
    struct ring history;
};

// What a received message means for the current turn. Each type but CONFLICT_HIST is logged.
enum conflict_type {
    CONFLICT_DUPLICATE,   // a duplicate of the turn holder's beacon (rule F4)
    CONFLICT_REPEAT_TURN, // the current turn holder takes another turn (rule F4)
    CONFLICT_NEXT_TURN, // the next turn, possibly after turns that this node missed (rules F1, F3)
    CONFLICT_MERGE,     // a turn from another partition (rules F1, F3)
    // Two beacons collided, and the current turn holder keeps the turn (rule F2).
    CONFLICT_COLLISION_WON,
    CONFLICT_COLLISION_LOST, // two beacons collided, and the new sender gets the turn (rule F2)
    CONFLICT_NO_VALUE,  // ignore the beacon: its sender cannot lead and is out of turn (rule F1)
    CONFLICT_SEND_ONLY, // ignored: the sender cannot receive (rule F6)
    CONFLICT_HIST,      // a redundant or outdated history message (rule F5)
    // Adopt a peer's report of who leads, because this node has received no turn for a long time or
    // has missed a collision (rule F5).
    CONFLICT_HIST_ADOPTED,
};

struct conflict_result {
    enum conflict_type type;
    bool yields;   // this node gives up its turn (rule Y1)
    bool ends_tag; // end this node's current turn, but not its pending renewal (rule Y1)
    // The next leader announced itself on schedule, so this node may finish its own turn (rule Y1).
    bool is_on_schedule;
    bool is_merge; // a partition has healed; neither side knew the other's turn holder (rule F3)
    bool becomes_send_only; // this beacon shows that its sender cannot receive messages (rule F6)
    bool is_early; // the sender renews ahead of schedule, which means it sees no other nodes
};

// Converts the names in `m` to node ids in `h`, which keeps a pointer to `m`.
void conflict_read_history(const struct engine *e, const struct message *m,
                           struct received_turn *h);

// Both functions require a non-empty turn order.
struct conflict_result conflict_classify_beacon(const struct engine *e,
                                                const struct received_turn *h);
struct conflict_result conflict_classify_hist(const struct engine *e,
                                              const struct received_turn *h);

#endif
