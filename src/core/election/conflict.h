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
    node_id sender, before; // `before` held the turn before the sender, or is NODE_ABSENT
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
    CONFLICT_NO_VALUE, // ignored: the sender cannot lead and is not the regular next node (rule F1)
    CONFLICT_SEND_ONLY, // ignored: the sender cannot receive (rule F6)
    CONFLICT_HIST,      // a redundant or outdated history message (rule F5)
    // A history message accepted after a long silence or a missed collision (rule F5).
    CONFLICT_HIST_ADOPTED,
};

struct conflict_result {
    enum conflict_type type;
    bool yields;   // this node gives up its turn (rule Y1)
    bool ends_tag; // this node ends its running turn but keeps its bid for the next (rule Y1)
    // The beacon is the regular next one, so this node finishes its turn (rule Y1).
    bool is_on_schedule;
    bool is_merge; // a partition has healed; neither side knew the other's turn holder (rule F3)
    bool becomes_send_only; // this beacon shows that its sender is send-only (rule F6)
    bool is_early;          // the sender repeats its turn early, so it believes it is alone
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
