// SPDX-License-Identifier: MIT
// Resolves conflicts between leaders: decides what a received message about who leads means for the
// current turn (rules Y1, P1, F1 to F6). Changes no state; beacon_recv.c applies the result.
#ifndef CORE_ELECTION_CONFLICT_H
#define CORE_ELECTION_CONFLICT_H

#include "core/base/engine_state.h"

// A received message that says who leads (beacon or history), with the names of the recent leaders
// converted to node ids. Unknown names become NODE_UNKNOWN, which matches no known node.
struct received_turn {
    const struct message *m;
    bool by_beacon;
    // the leader named in the message, and the previous one (or NODE_ABSENT)
    node_id sender, before;
    struct ring history;
};

// What a received message means for the current turn. All types except CONFLICT_HIST are logged.
enum conflict_type {
    CONFLICT_DUPLICATE,   // a duplicate of the current leader's announcement (rule F4)
    CONFLICT_REPEAT_TURN, // the current turn holder takes another turn (rule F4)
    CONFLICT_NEXT_TURN, // the next turn, possibly after turns that this node missed (rules F1, F3)
    CONFLICT_MERGE,     // a turn from another partition (rules F1, F3)
    // Two nodes announced a turn at the same time, and the current leader wins (rule F2).
    CONFLICT_COLLISION_WON,
    // Two nodes announced a turn at the same time, and the sender of this message wins (rule F2).
    CONFLICT_COLLISION_LOST,
    CONFLICT_NO_VALUE,  // ignored: the sender cannot lead, and it is not its turn (rule F1)
    CONFLICT_SEND_ONLY, // ignored: the sender cannot receive (rule F6)
    CONFLICT_HIST,      // a redundant or outdated history message (rule F5)
    // Accept a peer's report of who leads, because this node has seen no turn begin for a long
    // time, or has missed an announcement that beat its own (rule F5).
    CONFLICT_HIST_ADOPTED,
};

struct conflict_result {
    enum conflict_type type;
    bool yields; // this node gives up its turn (rule Y1)
    // End this node's current turn as leader, but keep the next turn that it has already announced
    // (rule Y1).
    bool ends_tag;
    // The next leader announced itself on schedule, so this node may finish its own turn (rule Y1).
    bool is_on_schedule;
    bool is_merge; // a partition has healed; neither side knew the other's turn holder (rule F3)
    bool becomes_send_only; // this beacon shows that its sender cannot receive messages (rule F6)
    // The sender announced its next turn early, which shows that it believes it is alone.
    bool is_early;
};

// Converts the names in `m` to node ids in `h`, which keeps a pointer to `m`.
void conflict_read_history(const struct engine *e, const struct message *m,
                           struct received_turn *h);

// These functions decide what a received leader announcement (beacon) or report (history) means for
// the current turn. The local turn order must not be empty.
struct conflict_result conflict_classify_beacon(const struct engine *e,
                                                const struct received_turn *h);
struct conflict_result conflict_classify_hist(const struct engine *e,
                                              const struct received_turn *h);

#endif
