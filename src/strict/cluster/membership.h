// SPDX-License-Identifier: MIT
// Cluster membership: announces this member, discovers the others, bootstraps the cluster, and on
// the leader assigns the members' roles.
#ifndef STRICT_COMPANY_H
#define STRICT_COMPANY_H

#include "bootstrap.h"
#include "discovery.h"
#include "strict/client/leader_rpc.h"
#include "strict/replica/replica.h"

enum { REMOVED_MAX = 32 };

struct company_config {
    struct member *member;
    const char *name; // the name of this node
    int64_t election_ns, replace_ns;
    uint32_t voters, expect;
    bool votes;
    uint32_t version; // the highest command version that this program supports
    char places[PLACES_MAX][PLACE_TEXT_MAX];
    // Broadcasts a message to the group. Returns false if that is currently impossible.
    bool (*tell)(void *context, const char *text, size_t len);
    void (*log)(void *context, int level, const char *text);
    void *context;
};

struct company {
    struct company_config config;
    struct neighbours others;
    struct founder founder;
    bool is_removed; // this node was removed from the cluster and must not rejoin
    int64_t hello_ns, look_ns, promise_ns;
    int64_t led_ns;     // when this member became leader; 0: it does not lead
    int greetings;      // hellos sent that request a hello in return
    int64_t greeted_ns; // when the first of these was sent
    struct {
        uint64_t id;
        int64_t since_ns; // when the member's log caught up; INT64_MAX: it lags
    } level[RAFT_MEMBERS_MAX];
    uint32_t level_count;
    struct raft_members members; // the last committed configuration
    struct {
        uint64_t id;
        int64_t at_ns;
    } removed[REMOVED_MAX]; // a ring of the latest removals
    uint32_t removed_count;
};

void company_init(struct company *company, const struct company_config *config);
void company_free(struct company *company);

// Handles an application message from another node. Returns whether the message was a hello.
bool company_hear(struct company *company, const char *name, const char *text, size_t len);
void company_connected(struct company *company, uint64_t id, uint64_t cluster, bool is_up);
// Handles FRAME_PROMISE, a bootstrap vote. Returns false for a malformed frame.
bool company_hear_promise(struct company *company, uint64_t from, const uint8_t *body, size_t len);
void company_link_up(struct company *company); // restarts discovery; hellos may have been lost
void company_changed(struct company *company); // schedules a new hello
void company_members_changed(struct company *company, const struct raft_members *members);
void company_round(struct company *company, int64_t now_ns);

// Bootstraps a single-member cluster after one second of discovery. Call it in each loop iteration
// until it returns false, which means that this node has a cluster, has voted for one, or sees one.
bool company_create(struct company *company, int64_t now_ns);

const char *company_name(const struct company *company, uint64_t id); // NULL: unknown
uint64_t company_id(const struct company *company, const char *name); // 0: unknown
uint32_t company_version(const struct company *company, uint64_t id); // 0 if unknown
// Returns whether another node of the group has announced a cluster.
bool company_sees_cluster(const struct company *company);

#endif
