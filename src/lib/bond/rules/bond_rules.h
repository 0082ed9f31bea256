// SPDX-License-Identifier: MIT
// A bond is a set of redundant transports that all carry every packet. These rules decide which
// reports of the transports reach the election engine (rules B1 to B4). Pure: the library and
// the simulator run the same code.
#ifndef LIB_BOND_RULES_BOND_RULES_H
#define LIB_BOND_RULES_BOND_RULES_H

#include <stdbool.h>
#include <stdint.h>

enum { BOND_MAX = 4 };

// A set of a bond's transports: bit i stands for transport i.
typedef unsigned bond_set;

// The state of a set of redundant transports. Initialize the first three members; zero the others.
struct bond_rules {
    bond_set all;
    bond_set acknowledging; // the transports that acknowledge packets (rule J3)
    bond_set notifying;     // the transports that report presence (rule H1)
    bond_set up;
    bond_set failed; // the transports that have been reported as down at least once
    int64_t sent_ns, acked_ns;
    // For each transport, the send time of the last packet that it missed because it was not yet
    // connected. Reset to 0 when the transport delivers its first new acknowledgement.
    int64_t sent_before_ns[BOND_MAX];
};

// These functions record that one of the redundant transports has come up or gone down. They return
// true if the state of the link as a whole must be reported as up or down (rule B1).
bool bond_rules_up(struct bond_rules *rules, unsigned index);
bool bond_rules_down(struct bond_rules *rules, unsigned index);

// Whether a leader must step down when its packets are not acknowledged (rule B2).
bool bond_rules_needs_acks(const struct bond_rules *rules);

// Records the send time of a packet. Call before sending each packet.
void bond_rules_sent(struct bond_rules *rules, int64_t now_ns);

enum bond_ack {
    BOND_ACK_IGNORE,
    BOND_ACK_PASS,
    // The caller must first tell the election engine that packets may have been lost, and then pass
    // on the acknowledgement (rule B3).
    BOND_ACK_AFTER_LOSS
};
enum bond_ack bond_rules_acked(struct bond_rules *rules, unsigned index, int64_t sent_ns);

// Whether a transport's report that a node is gone may be passed on. True only if every one of the
// redundant transports reports which nodes are present (rule B4).
bool bond_rules_reports_gone(const struct bond_rules *rules);

// Whether to tell the engine that a node is gone, after transport `index` has reported so
// (rule B4). `present` is the set of transports that still report the node as present. A
// transport's reports are forgotten when that transport goes down.
bool bond_rules_is_gone(const struct bond_rules *rules, unsigned index, bond_set present);

#endif
