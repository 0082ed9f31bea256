// SPDX-License-Identifier: MIT
// Cluster membership: announces this member, discovers the others, and on the leader assigns
// the members' roles.
#ifndef STRICT_CLUSTER_MEMBERSHIP_H
#define STRICT_CLUSTER_MEMBERSHIP_H

#include "bootstrap.h"
#include "discovery.h"
#include "pair.h"
#include "strict/replica/replica.h"

enum { REMOVED_MAX = 32 };

struct membership_config {
    struct replica *replica;
    const char *name; // the name of this node
    int64_t election_ns, replace_ns;
    uint32_t voters, expect;
    bool votes;
    // The newest version of the application-defined objects that this program can run.
    uint32_t version;
    // Broadcasts a message to the group. Returns false if that is currently impossible.
    bool (*broadcast)(void *context, const char *text, size_t len);
    void (*log)(void *context, int level, const char *text);
    void *context;
};

struct membership {
    struct membership_config config;
    struct neighbours others;
    // The endpoints that this node advertises; "" ends the list.
    char endpoints[HELLO_ENDPOINTS_MAX][HELLO_ENDPOINT_TEXT_MAX];
    struct bootstrap bootstrap;
    struct pair pair;
    int64_t report_ns; // when this node next resends its Paxos state while forming a cluster
    // After this node's removal: the time from which it asks to rejoin. It does not ask if it
    // learns that an operator removed it.
    int64_t rejoin_ns;
    uint64_t evicted;           // the member that this leader last removed automatically
    uint64_t announced_cluster; // the cluster id that this node last announced
    int64_t started_ns, hello_ns, last_hello_ns, poll_ns;
    int64_t leaderless_ns; // since when this node has had no leader; 0: it has one
    struct {
        // Hash of the last logged warning about unreachable members, used to suppress repeats.
        // Reset to 0 when the group has a leader again.
        uint64_t hash;
        int64_t check_ns, repeat_ns;
    } warning;
    int64_t leader_since_ns; // when this member became leader; 0: it does not lead
    int64_t first_probe_ns;  // when this node first asked the others to announce themselves
    struct {
        uint64_t id;
        int64_t since_ns; // when the member's log caught up; INT64_MAX: it lags
    } caught_up[RAFT_MEMBERS_MAX];
    uint32_t caught_up_count;
    struct raft_members members; // the last committed member list
    struct {
        uint64_t id;
        int64_t at_ns;
    } removed[REMOVED_MAX]; // a ring buffer of the latest removed members
    uint32_t removed_count;
    int probe_count;       // how many times this node has asked the others to announce themselves
    uint32_t listed_count; // the number of members in the latest member list, as of the last poll
    uint8_t sent_report[BOOTSTRAP_REPORT_BYTES];
    bool is_removed;   // this node was removed from the cluster
    bool is_dismissed; // an operator has removed this node, so it does not rejoin by itself
    // The member list or a node's addresses have changed, so the next poll must store the addresses
    // and update the connections.
    bool are_peers_changed;
};

// Initializes the module, and dials the members whose addresses are in the store.
void membership_init(struct membership *membership, const struct membership_config *config);
void membership_free(struct membership *membership);

// Handles a message that another node broadcast to the group. Returns whether the message was a
// hello (discovery announcement).
bool membership_receive_hello(struct membership *membership, const char *name, const char *text,
                              size_t len);
void membership_on_connection(struct membership *membership, uint64_t id, uint64_t cluster,
                              bool is_up);
// Restarts discovery after the group's transport has reconnected, because announcements may have
// been lost in the meantime.
void membership_on_link_up(struct membership *membership);
// Sets the endpoints that this member advertises, and announces them if they have changed.
void membership_set_endpoints(struct membership *membership, const struct hello *from);
// These two handle FRAME_HELLOS and FRAME_DISMISSAL, and return false for a malformed frame.
bool membership_receive_hellos(struct membership *membership, uint64_t from, const uint8_t *body,
                               size_t len);
bool membership_receive_dismissal(struct membership *membership, size_t len);
void membership_on_removed(struct membership *membership);
void membership_on_configuration(struct membership *membership, const struct raft_members *members);
void membership_poll(struct membership *membership, int64_t now_ns);

// Returns the node name of a member id, or NULL if unknown.
const char *membership_name(const struct membership *membership, uint64_t id);
// Returns the id of the node with this name, or 0. `name` may also be a member id in hexadecimal.
uint64_t membership_id(const struct membership *membership, const char *name);
// Returns the member id to remove for a node name. Same as membership_id(), unless the node has
// restarted with a new store and a new id: then returns its obsolete id.
uint64_t membership_id_to_remove(const struct membership *membership, const char *name);
// Returns whether the leader may give this node a role, and logs the cause if not.
bool membership_admit(struct membership *membership, uint64_t id);
// Returns whether `peer` is disconnected and a newer node, possibly this one, now uses its name.
// Returns false if `peer` is NULL.
bool membership_is_replaced(const struct membership *membership, const struct neighbour *peer);
// Returns whether this member leads, or is connected to its leader.
bool membership_has_leader(const struct membership *membership);
// Returns the newest version of the application-defined objects that member `id` can run; 0 if
// unknown.
uint32_t membership_version(const struct membership *membership, uint64_t id);

#endif
