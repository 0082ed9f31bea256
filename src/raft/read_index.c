// SPDX-License-Identifier: MIT
#include "read_index.h"

#include "leader.h"
#include "output.h"

void reads_ask(struct raft *r, uint64_t ticket, struct raft_effects *fx)
{
    r->reads.next_ticket = ticket;
    if (r->term.office != LEADS) {
        reads_check(r, fx);
    } else if (r->reads.ticket == 0) {
        lead_want_round(r);
    }
}

void reads_round(struct raft *r)
{
    if (r->reads.ticket == 0) {
        r->reads.ticket = r->reads.next_ticket;
        r->reads.next_ticket = 0;
        r->reads.round_ns = r->lead.round_ns;
    }
}

static void refuse(struct raft *r, struct raft_effects *fx)
{
    if (r->reads.ticket != 0 || r->reads.next_ticket != 0) {
        emit(fx, RAFT_UNREADY);
    }
    r->reads = (struct reads){0};
}

void reads_check(struct raft *r, struct raft_effects *fx)
{
    if (r->term.office != LEADS) {
        refuse(r, fx);
    } else if (r->reads.ticket != 0 && r->lead.agreed_ns >= r->reads.round_ns && lead_is_sure(r)) {
        emit(fx, RAFT_READY)->ticket = r->reads.ticket;
        r->reads.ticket = 0;
        if (r->reads.next_ticket != 0) {
            lead_want_round(r);
        }
    }
}
