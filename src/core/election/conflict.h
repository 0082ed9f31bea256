// SPDX-License-Identifier: MIT
// Conflict resolution: classifies another node's beacon or hist (Y1, P1, F1 to F6) without changing
// any state. beacon_recv.c applies the result.
#ifndef CORE_ELECTION_CONFLICT_H
#define CORE_ELECTION_CONFLICT_H

#include "core/base/engine_state.h"

// A received message with its history as node ids. Unknown names become NODE_UNKNOWN, which matches
// no ring entry.
struct received_turn {
    const struct message *m;
    bool by_beacon;
    node_id sender, before; // before: the sender's predecessor, or NODE_ABSENT
    struct ring history;
};

// What the message means for the head. Each type but CONFLICT_HIST is logged.
enum conflict_type {
    CONFLICT_DUPLICATE,      // F4: a duplicate of the head's beacon
    CONFLICT_REPEAT_TURN,    // F4: the head takes another turn
    CONFLICT_NEXT_TURN,      // F1: the next turn, possibly after missed turns (F3)
    CONFLICT_MERGE,          // F1, F3: a turn from another partition
    CONFLICT_COLLISION_WON,  // F2: a collision, won by the head
    CONFLICT_COLLISION_LOST, // F2: a collision, won by the new beacon
    CONFLICT_NO_VALUE,       // F1: the sender cannot lead and does not follow the head
    CONFLICT_SEND_ONLY,      // F6: the sender is send-only
    CONFLICT_HIST,           // F5: a hist with nothing new, or about an older turn
    CONFLICT_HIST_ADOPTED,   // F5: a hist adopted after a long silence or a missed collision
};

struct conflict_result {
    enum conflict_type type;
    bool yields;            // Y1: this node gives up its turn
    bool ends_tag;          // Y1: this node ends its tag but keeps its pending turn
    bool is_on_schedule;    // Y1: this node keeps its tag while the next turn is pending
    bool is_merge;          // F3: a partition has healed; neither side knew the other's head
    bool becomes_send_only; // F6: this beacon shows that its sender is send-only
    bool is_early;          // the sender repeats its turn early, so it believes it is alone
};

// `h` borrows `m`.
void conflict_read_history(const struct engine *e, const struct message *m,
                           struct received_turn *h);

// Both functions require a non-empty ring.
struct conflict_result conflict_classify_beacon(const struct engine *e,
                                                const struct received_turn *h);
struct conflict_result conflict_classify_hist(const struct engine *e,
                                              const struct received_turn *h);

#endif
