// SPDX-License-Identifier: MIT
// Combines the connection states, acknowledgements and presence reports of redundant transports.
#include "bond_rules.h"

bool bond_rules_up(struct bond_rules *rules, unsigned index)
{
    bool is_first = rules->up == 0;
    rules->up |= 1U << index;
    if (is_first) { // forget earlier packets: they no longer matter after a reconnect
        rules->sent_ns = 0;
    }
    rules->sent_before_ns[index] = rules->sent_ns;
    return is_first;
}

// Returns true if no transport is up any more. At startup, returns true only once all transports
// have failed, because the others may still connect.
bool bond_rules_down(struct bond_rules *rules, unsigned index)
{
    bool was_up = rules->up != 0;
    rules->up &= ~(1U << index);
    rules->failed |= 1U << index;
    return rules->up == 0 && (was_up || rules->failed == rules->all);
}

// Acknowledgements are required only if every transport supports them. Otherwise a leader would
// step down while only a transport without acknowledgements is working.
bool bond_rules_needs_acks(const struct bond_rules *rules)
{
    return rules->acknowledging == rules->all;
}

void bond_rules_sent(struct bond_rules *rules, int64_t now_ns)
{
    rules->sent_ns = now_ns;
}

// Decides whether to pass a transport's acknowledgement on to the election engine. The engine
// assumes that an acknowledgement covers all earlier packets, which is wrong for packets sent
// before this transport connected. Unless another transport has acknowledged those packets, the
// result warns of a possible loss, so that the node does not lead on a claim that no peer has
// received.
enum bond_ack bond_rules_acked(struct bond_rules *rules, unsigned index, int64_t sent_ns)
{
    if (!bond_rules_needs_acks(rules) || sent_ns <= rules->acked_ns) {
        return BOND_ACK_IGNORE;
    }
    bool is_after_loss = rules->acked_ns < rules->sent_before_ns[index];
    rules->acked_ns = sent_ns;
    rules->sent_before_ns[index] = 0;
    return is_after_loss ? BOND_ACK_AFTER_LOSS : BOND_ACK_PASS;
}

bool bond_rules_reports_gone(const struct bond_rules *rules)
{
    return rules->notifying == rules->all;
}

bool bond_rules_is_gone(const struct bond_rules *rules, unsigned index, bond_set present)
{
    return bond_rules_reports_gone(rules) && (present & ~(1U << index)) == 0;
}
