// SPDX-License-Identifier: MIT
// Peer discovery. Each node broadcasts a "hello" message with its id and network addresses to the
// whole group. A broadcast does not use the encrypted connections between members, so it is trusted
// only for names, addresses and preferences. Nodes that are connected also send each other their
// hellos directly.
#ifndef STRICT_CLUSTER_DISCOVERY_H
#define STRICT_CLUSTER_DISCOVERY_H

#include "strict/replica/replica.h"

enum {
    HELLO_MAX = 400,
    NEIGHBOURS_MAX = 256,
    HELLO_ENDPOINTS_MAX = 4,
    HELLO_ENDPOINT_TEXT_MAX = 80,
    NODE_NAME_MAX = 65
};

// A node's announcement.
struct hello {
    uint64_t id, cluster;
    uint32_t expect;
    uint32_t version; // the newest version of the application-defined objects that the node can run
    bool may_vote;
    bool wants_to_join; // the node wants to be a member
    bool wants_reply;   // the node asks all other nodes to announce themselves
    // Where the node can be dialled; "" ends the list.
    char endpoints[HELLO_ENDPOINTS_MAX][HELLO_ENDPOINT_TEXT_MAX];
};

// A Paxos ballot (proposal number), used when a new cluster is formed. Round 0: none.
struct ballot {
    uint64_t round, proposer;
};

// One node's Paxos state while the nodes agree on which of them start a new cluster as voters; see
// bootstrap.h.
struct bootstrap_report {
    struct ballot promised, accepted;
    uint64_t list[RAFT_VOTERS_MAX]; // the accepted voters in ascending order; 0 ends the list
    uint32_t present; // the sender's count of discovered nodes that could form the cluster
    bool has_quorum;  // the sender receives the Paxos state of enough nodes to form a quorum
};

struct neighbour {
    char name[NODE_NAME_MAX];
    struct hello hello;
    // When the node's last announcement arrived; 0: never, as the node is known only from the store
    // or from another node.
    int64_t last_hello_ns;
    bool is_up;      // a connection is established
    bool is_dialled; // this member has the node's endpoints and keeps trying to connect to it
    bool has_report; // `report` holds Paxos state that arrived on the current connection
    struct bootstrap_report report;
};

struct neighbours {
    struct neighbour *list[NEIGHBOURS_MAX];
    uint32_t count;
};

// Formats a hello as text and returns the length.
size_t discovery_write_hello(const struct hello *hello, char *text, size_t size);
// Parses a hello (a node's announcement). Returns false if the text is invalid.
bool discovery_parse_hello(struct hello *hello, const char *text, size_t len);

// Records a node's announcement. If the table is full, the entry of the disconnected node that has
// been silent longest is reused. Returns NULL if memory runs out.
struct neighbour *discovery_record_hello(struct neighbours *all, const char *name,
                                         const struct hello *hello, int64_t now_ns);
struct neighbour *discovery_find(const struct neighbours *all, uint64_t id);
// Returns the node with this name, or NULL. If several nodes have the name, returns the node that
// announced itself most recently.
struct neighbour *discovery_find_by_name(const struct neighbours *all, const char *name);
// Returns whether `peer` is disconnected and another node has announced the same name more
// recently. This happens when a node loses its store and restarts with a new id.
bool discovery_is_replaced(const struct neighbours *all, const struct neighbour *peer);
void discovery_free(struct neighbours *all);

#endif
