// SPDX-License-Identifier: MIT
// Peer discovery. Each node of a strict group broadcasts a hello with its identity and endpoints on
// the group's channel. The secure channel does not authenticate these hellos; they supply names,
// endpoints and preferences. Connected nodes also send each other their hellos directly.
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
    uint32_t version; // the highest command version that the node supports
    bool may_vote;
    bool wants_to_join; // the node wants to be a member
    bool wants_reply;   // the node requests a hello from all others
    bool is_upgraded;   // the node runs a release after 0.2.0, and accepts the frames added since
    // Where the node can be dialled; "" ends the list.
    char endpoints[HELLO_ENDPOINTS_MAX][HELLO_ENDPOINT_TEXT_MAX];
};

// A Paxos ballot of the bootstrap. Round 0: none.
struct ballot {
    uint64_t round, proposer;
};

// A node's Paxos state in the agreement on a new cluster's first voters; see bootstrap.h.
struct bootstrap_report {
    struct ballot promised, accepted;
    uint64_t list[RAFT_VOTERS_MAX]; // the accepted voters in ascending order; 0 ends the list
    uint32_t present;               // the number of bootstrap candidates that the node knows of
    bool has_quorum;                // the node receives bootstrap reports from a quorum of nodes
};

struct neighbour {
    char name[NODE_NAME_MAX];
    struct hello hello;
    // When the node's last hello arrived; 0: known only from the store or a third node.
    int64_t last_hello_ns;
    bool is_up;      // a connection is established
    bool is_dialled; // the connection mesh has the node's endpoints, and dials them
    bool is_refused; // this leader has logged that the node cannot join
    bool has_report; // the node's bootstrap `report` has arrived on the current connection
    struct bootstrap_report report;
};

struct neighbours {
    struct neighbour *list[NEIGHBOURS_MAX];
    uint32_t count;
};

// Formats a hello as text and returns the length.
size_t discovery_write_hello(const struct hello *hello, char *text, size_t size);
bool discovery_parse_hello(struct hello *hello, const char *text,
                           size_t len); // returns false if the text is not a valid hello

// Records a node's hello. A full table evicts the disconnected node that has been silent longest.
// Returns NULL if memory runs out.
struct neighbour *discovery_record_hello(struct neighbours *all, const char *name,
                                         const struct hello *hello, int64_t now_ns);
struct neighbour *discovery_find(const struct neighbours *all, uint64_t id);
// Returns the node with this name, or NULL. Of several, returns the one whose hello is the latest.
struct neighbour *discovery_find_by_name(const struct neighbours *all, const char *name);
// Returns whether a node is gone and a newer one has its name, as after the loss of a store.
bool discovery_is_replaced(const struct neighbours *all, const struct neighbour *peer);
void discovery_free(struct neighbours *all);

#endif
