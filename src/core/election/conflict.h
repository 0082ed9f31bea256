// SPDX-License-Identifier: MIT
// Conflict resolution: classifies another node's beacon or hist (Y1, P1, F1 to F6) without changing
// any state. beacon_recv.c applies the verdict.
#ifndef CORE_VERDICT_H
#define CORE_VERDICT_H

#include "core/base/engine_state.h"

// A received message with its history as node ids. Unknown names become NODE_UNKNOWN, which matches
// no ring entry.
struct heard {
    const struct message *m;
    bool by_beacon;
    node_id sender, before; // before: the sender's predecessor, or NODE_ABSENT
    struct ring history;
};

// What the message means for the head. Each finding but FINDING_HIST is logged.
enum finding {
    FINDING_COPY,         // F4: a duplicate of the head's beacon
    FINDING_AGAIN,        // F4: the head takes another turn
    FINDING_NEXT,         // F1: the next turn, possibly after missed turns (F3)
    FINDING_MET,          // F1, F3: a turn from another partition
    FINDING_CROSSED_WON,  // F2: a collision, won by the head
    FINDING_CROSSED_LOST, // F2: a collision, won by the new beacon
    FINDING_NO_VALUE,     // F1: the sender cannot lead and does not follow the head
    FINDING_DEAF,         // F6: the sender is send-only
    FINDING_HIST,         // F5: a hist with nothing new, or about an older turn
    FINDING_HIST_TAKEN,   // F5: a hist adopted after a long silence or a missed collision
};

struct verdict {
    enum finding finding;
    bool yields;         // Y1: this node gives up its turn
    bool ends_tag;       // Y1: this node ends its tag but keeps its pending turn
    bool is_willing;     // Y1: this node keeps its tag while the next turn is pending
    bool is_island;      // F3: a partition has healed; neither side knew the other's head
    bool becomes_deaf;   // F6: this beacon shows that its sender is send-only
    bool is_before_time; // the sender repeats its turn early, so it believes it is alone
};

// `h` borrows `m`.
void read_history(const struct engine *e, const struct message *m, struct heard *h);

// Both functions require a non-empty ring.
struct verdict judge_beacon(const struct engine *e, const struct heard *h);
struct verdict judge_hist(const struct engine *e, const struct heard *h);

#endif
