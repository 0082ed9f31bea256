// SPDX-License-Identifier: MIT
// The rules of a bond: connection state, acknowledgements and presence.
#include "bond_rules.h"

bool bond_rules_up(struct bond_rules *rules, unsigned index)
{
    bool is_first = rules->up == 0;
    rules->up |= 1U << index;
    if (is_first) { // after a link-up the engine relies on no earlier packet
        rules->sent_ns = 0;
    }
    rules->sent_before_ns[index] = rules->sent_ns;
    return is_first;
}

// At startup, one transport's failure is no outage while another is still connecting.
bool bond_rules_down(struct bond_rules *rules, unsigned index)
{
    bool was_up = rules->up != 0;
    rules->up &= ~(1U << index);
    rules->failed |= 1U << index;
    return rules->up == 0 && (was_up || rules->failed == rules->all);
}

// A transport without acknowledgements may be the only one that works, and cannot show that.
bool bond_rules_needs_acks(const struct bond_rules *rules)
{
    return rules->acknowledging == rules->all;
}

void bond_rules_sent(struct bond_rules *rules, int64_t now_ns)
{
    rules->sent_ns = now_ns;
}

// The engine takes an acknowledgement to cover all earlier packets, but a transport has not carried
// those from before its connection. Unless another transport has acknowledged them, the node may
// have been isolated, and its claim would count although no other node has received it.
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
