// SPDX-License-Identifier: MIT
// One member's copy of a Raft-replicated group. Connects the pure state machines (src/strict/raft
// and src/strict/objects) to a clock, a store and the network. Call all functions in the event
// loop's thread. Raft events are queued and delivered from the loop, never from within a call.
#ifndef STRICT_REPLICA_REPLICA_H
#define STRICT_REPLICA_REPLICA_H

#include "strict/net/mesh.h"
#include "strict/objects/objects.h"
#include "strict/raft/raft.h"
#include "strict/storage/store.h"

struct replica;

// The callbacks through which a replica notifies its user. `response` and `change` run while log
// entries are being applied, so they must not call replica_propose() or replica_input().
struct replica_callbacks {
    // Delivers the result of a call. `response` is borrowed (see objects.h).
    void (*response)(void *context, const struct objects_response *response);
    void (*change)(void *context, const char *object, const char *key, uint64_t index);
    // Delivers the Raft outputs that concern the application: RAFT_INSTALL_SNAPSHOT, and all values
    // of enum raft_effect_type from RAFT_LEASE_ACQUIRED on.
    void (*effect)(void *context, const struct raft_effect *effect);
    // Called whenever the replica's state may have changed.
    void (*poll)(void *context, int64_t now_ns);
    // Handles a frame type that the member does not handle itself. Returns false for an invalid
    // frame.
    bool (*frame)(void *context, uint64_t from, uint8_t type, const uint8_t *body, size_t len);
    void (*connected)(void *context, uint64_t id, uint64_t cluster, bool is_up);
    void (*foreign)(void *context, uint64_t id, uint64_t cluster);
    // Called when the member has stopped permanently, because its store failed or another member's
    // messages contradict its log.
    void (*failed)(void *context, const char *errmsg);
    void (*log)(void *context, int level, const char *text);
};

struct replica_config {
    uv_loop_t *loop;
    const char *file; // the store file; NULL: memory only
    // A backup file that replaces the store and starts a new cluster; NULL: none.
    const char *backup;
    const char *node; // the node name that the store must belong to; NULL: no check
    // The node's name before a rename; a store under that name is accepted too. May be NULL.
    const char *former_node;
    const char *listen; // the listening endpoint (see mesh.h)
    const uint8_t *key; // the group key of MESH_KEY_BYTES, or NULL
    int64_t election_ns;
    size_t memory; // the limit for all objects, in bytes
    struct objects *(*make_objects)(void *context, const struct objects_config *config);
    const struct replica_callbacks *callbacks;
    void *context;
};

// Whether the configured node may use a store that belongs to `owner`, which may be NULL. If not,
// `errmsg` has the cause.
bool replica_may_claim(const struct replica_config *config, const char *owner, char *errmsg,
                       size_t errmsg_size);

// Returns 0, or -1 with a message in `errmsg`. Blocks while the store is read.
int replica_open(struct replica **replica, const struct replica_config *config, char *errmsg,
                 size_t errmsg_size);
// Prepares a graceful shutdown: if this member leads, it transfers leadership at once. Call it
// before replica_close().
void replica_leave(struct replica *replica);
// Closes the replica immediately. The only later callback is `on_closed`, which runs from the event
// loop.
void replica_close(struct replica *replica, void (*on_closed)(void *context), void *context);

// Statistics of the store's transactions since the start. Each transaction ends with a flush to
// disk.
struct replica_flushes {
    uint64_t count;
    int64_t total_ns;
    int64_t started_ns; // when the running transaction started; 0: none is running
};
struct replica_flushes replica_flushes(const struct replica *replica);

uint64_t replica_id(const struct replica *replica);
uint64_t replica_cluster(const struct replica *replica); // returns the cluster id; 0: none yet
// Returns whether the store lacked its last transactions at the start, in one of only two members.
// Such a member still votes, so raft_is_catching_up() does not show the loss (rule Q23).
bool replica_has_lost_tail(const struct replica *replica);
// Returns the id of the cluster that this member voted to form under an earlier release; 0: none.
uint64_t replica_bootstrap_vote(const struct replica *replica);
const struct raft *replica_raft(const struct replica *replica);
struct objects *replica_objects(struct replica *replica);
struct mesh *replica_mesh(struct replica *replica);
uint64_t replica_applied(const struct replica *replica);
int64_t replica_now_ns(void);

// Appends a command to the log if this member leads. On success, `*index` is the command's log
// index.
enum raft_result replica_propose(struct replica *replica, const uint8_t *command, size_t len,
                                 uint64_t *index);
// Feeds Raft any input other than a message, stamped with the current time. Returns RAFT_ACCEPTED
// or the reason for the refusal.
enum raft_result replica_input(struct replica *replica, struct raft_input input);

// Bootstraps a cluster with these voters, which include this member. The member must not have a
// cluster yet. Returns false if the store is busy; retry in a later loop iteration.
bool replica_bootstrap(struct replica *replica, uint64_t cluster, const uint64_t *ids,
                       uint32_t count);

// Bootstraps a new cluster from the local store. Its voters are this member and, unless 0,
// `partner`. Entries that were not known to be committed become committed. Returns false if the
// member has no data or the store is busy.
bool replica_force_new_cluster(struct replica *replica, uint64_t partner);

// Named metadata of this member, kept in its store. replica_meta() returns NULL if the name has no
// value. The value is followed by a NUL and is borrowed until the next change; `len` may be NULL.
const void *replica_meta(const struct replica *replica, const char *name, size_t *len);
// Copies a value, or deletes it if `bytes` is NULL. The change is part of the next transaction,
// together with all Raft changes made until then. `name` must fit into STORE_NAME_BYTES.
void replica_set_meta(struct replica *replica, const char *name, const void *bytes, size_t len);
// Returns whether all metadata changes so far are on disk.
bool replica_is_meta_durable(const struct replica *replica);

// Requests a `poll` callback by `at_ns`. Each poll clears the request, so repeat it as needed.
void replica_schedule_poll(struct replica *replica, int64_t at_ns);

// Requests a snapshot as soon as possible.
void replica_compact(struct replica *replica);
void replica_backup(struct replica *replica, const char *file, store_stored_fn *on_complete,
                    void *context);
const char *replica_backup_error(const struct replica *replica);

#endif
