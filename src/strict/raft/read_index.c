// SPDX-License-Identifier: MIT
#include "read_index.h"

#include "leader.h"
#include "output.h"

void read_index_request(struct raft *r, uint64_t ticket, struct raft_effects *fx)
{
    r->reads.next_ticket = ticket;
    if (r->term.state != STATE_LEADER) {
        read_index_check(r, fx);
    } else if (r->reads.ticket == 0) {
        leader_request_round(r);
    }
}

void read_index_on_round(struct raft *r)
{
    if (r->reads.ticket == 0) {
        r->reads.ticket = r->reads.next_ticket;
        r->reads.next_ticket = 0;
        r->reads.round_ns = r->leader.round_ns;
    }
}

static void fail_reads(struct raft *r, struct raft_effects *fx)
{
    if (r->reads.ticket != 0 || r->reads.next_ticket != 0) {
        output_effect(fx, RAFT_READS_FAILED);
    }
    r->reads = (struct read_index){0};
}

void read_index_check(struct raft *r, struct raft_effects *fx)
{
    if (r->term.state != STATE_LEADER) {
        fail_reads(r, fx);
    } else if (r->reads.ticket != 0 && r->leader.quorum_round_ns >= r->reads.round_ns &&
               leader_has_committed_in_term(r)) {
        output_effect(fx, RAFT_READS_READY)->ticket = r->reads.ticket;
        r->reads.ticket = 0;
        if (r->reads.next_ticket != 0) {
            leader_request_round(r);
        }
    }
}
