// SPDX-License-Identifier: MIT
// Decides what the engine learns from a bond, a set of transports that all carry every packet
// (PROTOCOL.md B1 to B4). Pure: the library and the simulator run the same code.
#ifndef BOND_BOND_RULES_H
#define BOND_BOND_RULES_H

#include <stdbool.h>
#include <stdint.h>

enum { BOND_MAX = 4 };

// A set of a bond's transports: bit i stands for transport i.
typedef unsigned bond_set;

// Set the first three members, and zero the others.
struct bond_rules {
    bond_set all;
    bond_set acknowledging; // the transports that acknowledge packets (J3)
    bond_set notifying;     // the transports that report presence (H1)
    bond_set up;
    bond_set failed; // the transports that have been reported as down at least once
    int64_t sent_ns, acked_ns;
    // The last packet that was sent before the transport came up. 0: already accounted for.
    int64_t sent_before_ns[BOND_MAX];
};

// B1: these functions record a transport's report, and return whether to pass the report on.
bool bond_rules_up(struct bond_rules *rules, unsigned index);
bool bond_rules_down(struct bond_rules *rules, unsigned index);

// B2: whether a leader needs acknowledgements.
bool bond_rules_needs_acks(const struct bond_rules *rules);

// Must precede each packet, with the current time.
void bond_rules_sent(struct bond_rules *rules, int64_t now_ns);

enum bond_ack {
    BOND_ACK_IGNORE,
    BOND_ACK_PASS,
    BOND_ACK_AFTER_LOSS // B3: report missed messages (M3), then pass the acknowledgement on
};
enum bond_ack bond_rules_acked(struct bond_rules *rules, unsigned index, int64_t sent_ns);

// B4: whether the bond ever reports a node as gone.
bool bond_rules_reports_gone(const struct bond_rules *rules);

// B4: whether to pass on a transport's report that a node is gone. `present` has the transports
// whose last report, since they were last down, says that the node is present.
bool bond_rules_is_gone(const struct bond_rules *rules, unsigned index, bond_set present);

#endif
