// SPDX-License-Identifier: MIT
// Resolves conflicts between leaders: decides what a received message about who leads means for the
// current turn (rules Y1, P1, F1 to F6). Changes no state; beacon_recv.c applies the result.
#ifndef CORE_ELECTION_COLLISIONS_H
#define CORE_ELECTION_COLLISIONS_H

#include "core/base/engine_state.h"

// A received message that says who leads, either from the leader itself or from a third node. The
// names of the recent leaders are converted to node ids; unknown names become NODE_UNKNOWN.
struct received_turn {
    const struct message *m;
    bool by_beacon;
    // the leader named in the message, and the previous one (or NODE_ABSENT)
    node_id sender, before;
    struct ring history;
};

// What a received message means for the current turn. All types except HIST_IGNORED are logged.
enum turn_verdict_type {
    BEACON_DUPLICATE,   // a duplicate of the current leader's announcement (rule F4)
    BEACON_REPEAT_TURN, // the current leader leads for another turn (rule F4)
    BEACON_NEXT_TURN,   // the next turn, possibly after turns that this node missed (rules F1, F3)
    BEACON_MERGE,       // a turn from another partition (rules F1, F3)
    // Two nodes announced a turn at the same time, and the current leader wins (rule F2).
    BEACON_LOSES_COLLISION,
    // Two nodes announced a turn at the same time, and the sender of this message wins (rule F2).
    BEACON_WINS_COLLISION,
    // Ignored: the sender is unable to lead, and is not next in line (rule F1).
    BEACON_NO_VALUE,
    BEACON_ONE_WAY, // ignored: the sender cannot receive (rule F6)
    HIST_IGNORED,   // a third node's report of who leads is redundant or outdated (rule F5)
    // A peer reports a different leader, and this node accepts the report: either it has seen no
    // new leader for a long time, or the reported leader beats this node (rule F5).
    HIST_ADOPTED,
};

struct turn_verdict {
    enum turn_verdict_type type;
    bool yields; // this node gives up its turn (rule Y1)
    // This node must stop leading now, but may lead again in the next turn, which it has already
    // announced (rule Y1).
    bool ends_tag;
    // The next leader announced itself at the regular time, so this node need not step down early
    // (rule Y1).
    bool is_on_schedule;
    // A network partition has healed: neither side knew the other's leader (rule F3).
    bool is_merge;
    bool becomes_send_only; // the message shows that its sender cannot receive (rule F6)
    // The sender announced its next turn early, which shows that it believes it is alone.
    bool is_early;
};

// Converts the names in `m` to node ids in `h`, which keeps a pointer to `m`.
void collisions_read_history(const struct engine *e, const struct message *m,
                             struct received_turn *h);

// These functions decide how a received message about who leads affects the current leader. The
// first handles a leader's own announcement, the second a third node's report. The local list of
// recent leaders must not be empty.
struct turn_verdict collisions_classify_beacon(const struct engine *e,
                                               const struct received_turn *h);
struct turn_verdict collisions_classify_hist(const struct engine *e, const struct received_turn *h);

#endif
