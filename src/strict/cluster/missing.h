// SPDX-License-Identifier: MIT
// Explains why a group has no leader: which members are missing, at which address, and why.
#ifndef STRICT_CLUSTER_MISSING_H
#define STRICT_CLUSTER_MISSING_H

#include "membership.h"

struct missing_member {
    uint64_t id;
    bool votes;
    char name[NODE_NAME_MAX]; // the node's name, or its id in hexadecimal if the name is unknown
    char address[128];        // the member's address; "" if unknown
    char reason[160];
};

struct missing_report {
    // Text that says what the group is waiting for; "" if this member has a leader.
    char waits_for[200];
    uint32_t count;
    // The members that are missing. Before a cluster exists, the discovered nodes are listed
    // instead.
    struct missing_member list[RAFT_MEMBERS_MAX];
};

void missing_describe(const struct membership *membership, struct missing_report *report);

// Logs a warning that lists the missing members once the group has had no leader for several
// seconds. The warning is repeated when its content changes, and otherwise every ten minutes.
void missing_poll(struct membership *membership, int64_t now_ns);

#endif
