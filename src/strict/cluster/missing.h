// SPDX-License-Identifier: MIT
// Explains why a group has no leader: which members are missing, at which address, and why.
#ifndef STRICT_CLUSTER_MISSING_H
#define STRICT_CLUSTER_MISSING_H

#include "membership.h"

struct missing_member {
    uint64_t id;
    bool votes;
    char name[NODE_NAME_MAX]; // the id in hexadecimal if the name is unknown
    char address[128];        // "": unknown
    char reason[160];
};

struct missing_report {
    char waits_for[200]; // "": this member has a leader
    uint32_t count;
    // The members that this node cannot use; without a member list, the discovered nodes.
    struct missing_member list[RAFT_MEMBERS_MAX];
};

void missing_describe(const struct membership *membership, struct missing_report *report);

// Logs the report as a warning while the group has had no leader for several seconds: after each
// change, and otherwise every ten minutes.
void missing_poll(struct membership *membership, int64_t now_ns);

#endif
