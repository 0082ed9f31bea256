// SPDX-License-Identifier: MIT
// The state behind the public handle of a strict group, and the functions that the files of this
// folder share.
#ifndef STRICT_STRICT_INTERNAL_H
#define STRICT_STRICT_INTERNAL_H

#include "base/os/ratelimit.h"
#include "lib/group/group.h"
#include "strict/client/locks.h"
#include "strict/client/reads.h"
#include "strict/cluster/membership.h"
#include "strict/raft/leadership.h"
#include "strict_config.h"

enum { ADMIN_MAX = 16 };

// An administrative request that awaits the leader's response.
struct admin_request {
    uint64_t ticket; // identifies the request in the leader's response; 0: the slot is free
    int64_t until_ns;
    actor_answer_fn *on_response;
    void *context;
    uint64_t leader; // the member that was asked
};

// A node of another cluster, with which this member has had a connection.
struct foreign_node {
    uint64_t id; // 0: the slot is free
    int64_t seen_ns;
    struct ratelimit events;
};

struct actor_strict {
    struct actor *actor;
    struct actor_strict_config config;
    struct objects_custom_ops custom_ops[CUSTOM_OBJECTS_MAX];
    struct replica *replica;
    struct calls calls;
    struct leader_rpc rpc;
    struct reads reads;
    struct locks locks;
    struct membership membership;
    // A copy of the JSON text with this node's IP addresses, used to detect when they change.
    char *announced;
    struct admin_request admin[ADMIN_MAX];
    uint64_t ticket;
    actor_change_fn *on_change;
    void *change_context;
    // Called when the requested cluster has been created; NULL: none is requested.
    actor_answer_fn *on_created;
    void *created_context;
    actor_answer_fn *on_backup;
    void *backup_context;
    void (*on_closed)(void *context); // called once the member has closed; may be NULL
    void *closed_context;
    // A copy of actor->link (the object that owns the event loop), for use during closing, when
    // `actor` may already be freed.
    struct actor_link *closing_on;
    uint64_t leader; // the id of the leader that Raft last reported; 0: none, or this member
    int64_t heard_ns, ping_ns;
    // Until this time, wait for the leader's name instead of reporting the leader by its id.
    int64_t unnamed_until_ns;
    struct ratelimit foreign_log;
    struct foreign_node foreign[RAFT_MEMBERS_MAX];
    bool is_ready, is_lost, is_in_callback;
    bool wants_solo;  // actor_strict_solo() was called, and waits for the store to become idle
    bool has_created; // the cluster requested by actor_strict_create() has been created
    struct leadership role;
};

// Takes the mutex shared with the event loop until the end of the enclosing scope, because after
// actor_link_start() any thread may call the API. Also wakes the loop, so that it sees the changes.
#define STRICT_LOCK_SCOPE(s)           \
    LINK_LOCK_SCOPE((s)->actor->link); \
    link_wake(held)

// A member's name, or its id if it has not announced a name yet.
struct name_text {
    char text[NODE_NAME_MAX];
};

// Defined in strict_events.c.
struct name_text strict_member_name(const struct actor_strict *s, uint64_t id);
struct raft_members strict_members(const struct actor_strict *s);
void strict_log(void *context, int level, const char *text);
// Emits an event with the Raft term added.
void strict_emit(struct actor_strict *s, struct actor_event event);
// Passes an input to `role`, and executes the effects. `reason` is reported if the role ends.
// Returns false if a hand-over is refused.
bool strict_step_role(struct actor_strict *s, struct leadership_input input, const char *reason);
void strict_end_role(struct actor_strict *s, const char *reason);
void strict_poll_leader(struct actor_strict *s, int64_t now_ns);
void strict_on_effect(void *context, const struct raft_effect *effect);
void strict_on_failed(void *context, const char *errmsg);
void strict_on_foreign(void *context, uint64_t id, uint64_t cluster);
void strict_on_change(void *context, const char *object, const char *key, uint64_t index);

// Defined in strict_election.c.
extern const struct election_ops strict_election_ops;

// Defined in strict_locks.c.
lock_fn strict_on_lock;

// Defined in strict_bootstrap.c.
void strict_poll_create(struct actor_strict *s, int64_t now_ns);

// Defined in strict_store.c. Deletes the store if a reset without a backup was requested. The store
// must be closed. Returns false on failure, with a message in `errmsg`.
bool strict_prepare_store(const struct actor_strict_config *config, char *errmsg,
                          size_t errmsg_size);

// Defined in admin.c.
void admin_poll(struct actor_strict *s, int64_t now_ns); // completes the requests that timed out
void admin_on_response(struct actor_strict *s, const struct rpc_response *response);
// Times out the administrative requests sent to member `id`, whose responses were lost with the
// connection.
void admin_on_disconnect(struct actor_strict *s, uint64_t id);
void admin_abort_all(struct actor_strict *s);

// Defined in member_address.c.
const char *member_address_listen(const struct actor_strict_config *config);
void member_address_poll(struct actor_strict *s); // advertises the node's current addresses

#endif
