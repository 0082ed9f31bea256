// SPDX-License-Identifier: MIT
// Cluster membership: announces this member, discovers the others, and on the leader assigns
// the members' roles.
#ifndef STRICT_CLUSTER_MEMBERSHIP_H
#define STRICT_CLUSTER_MEMBERSHIP_H

#include "bootstrap.h"
#include "discovery.h"
#include "strict/replica/replica.h"

enum { REMOVED_MAX = 32 };

struct membership_config {
    struct replica *replica;
    const char *name; // the name of this node
    int64_t election_ns, replace_ns;
    uint32_t voters, expect;
    bool votes;
    uint32_t version; // the highest command version that this program supports
    char endpoints[HELLO_ENDPOINTS_MAX][HELLO_ENDPOINT_TEXT_MAX];
    // Broadcasts a message to the group. Returns false if that is currently impossible.
    bool (*broadcast)(void *context, const char *text, size_t len);
    void *context;
};

struct membership {
    struct membership_config config;
    struct neighbours others;
    struct bootstrap bootstrap;
    bool is_removed; // this node was removed from the cluster and must not rejoin
    int64_t hello_ns, poll_ns, bootstrap_vote_ns;
    int64_t leader_since_ns; // when this member became leader; 0: it does not lead
    int probe_count;         // hellos sent that request a hello in return
    int64_t first_probe_ns;  // when the first of these was sent
    struct {
        uint64_t id;
        int64_t since_ns; // when the member's log caught up; INT64_MAX: it lags
    } caught_up[RAFT_MEMBERS_MAX];
    uint32_t caught_up_count;
    struct raft_members members; // the last committed configuration
    struct {
        uint64_t id;
        int64_t at_ns;
    } removed[REMOVED_MAX]; // a ring of the latest removals
    uint32_t removed_count;
};

void membership_init(struct membership *membership, const struct membership_config *config);
void membership_free(struct membership *membership);

// Handles an application message from another node. Returns whether the message was a hello.
bool membership_receive_hello(struct membership *membership, const char *name, const char *text,
                              size_t len);
void membership_on_connection(struct membership *membership, uint64_t id, uint64_t cluster,
                              bool is_up);
// Restarts discovery, because hellos may have been lost.
void membership_on_link_up(struct membership *membership);
void membership_schedule_hello(struct membership *membership);
void membership_on_configuration(struct membership *membership, const struct raft_members *members);
void membership_poll(struct membership *membership, int64_t now_ns);

const char *membership_name(const struct membership *membership, uint64_t id); // NULL: unknown
uint64_t membership_id(const struct membership *membership, const char *name); // 0: unknown
uint32_t membership_version(const struct membership *membership, uint64_t id); // 0 if unknown

#endif
