// SPDX-License-Identifier: MIT
// The replica's state, and the functions that the files of this folder share.
#ifndef STRICT_REPLICA_REPLICA_INTERNAL_H
#define STRICT_REPLICA_REPLICA_INTERNAL_H

#include "named_values.h"
#include "replica.h"
#include "snapshots.h"

#include <sys/queue.h>

enum {
    LOG_BYTES = 6 * 1024 * 1024,
    LOG_ENTRIES = 128 * 1024,
    STORE_ENTRIES = 8192, // the maximum number of log entries per transaction
    COMPACT_BYTES = 1024 * 1024,
};

// An outgoing Raft message that is delayed until the term, vote or log entries that it reports are
// on disk (rule Q1).
struct held {
    STAILQ_ENTRY(held) next;
    uint64_t after, to;
    size_t len;
    uint8_t body[];
};

// Keeps the leader from discarding log entries that one member still needs. The member is receiving
// a snapshot, and will then need the entries that follow it (rule Q22).
struct compaction_hold {
    uint64_t id;
    uint64_t index; // the member needs the log entries after this log index
    uint64_t acked; // the snapshot bytes that the member has acknowledged
    // When to give up on the member and allow discarding the log entries that it needs. Postponed
    // whenever the member makes progress.
    int64_t until_ns;
    bool is_sending; // the snapshot is still being sent to the member
};

// The sizes and times that determine when the log is compacted.
struct compaction {
    uint64_t log_bytes, snapshot_bytes; // sizes of the log and of the snapshot in the store
    uint64_t covered_bytes; // how many of `log_bytes` the snapshot in progress will replace
    // How many bytes larger the last snapshot was than the objects' reported memory usage. Corrects
    // the estimate of the next snapshot's size.
    uint64_t unreported_bytes;
    // Log index up to which the in-memory log is discarded after the running transaction.
    uint64_t index;
    int64_t retry_ns;
    struct compaction_hold holds[RAFT_MEMBERS_MAX];
    uint32_t hold_count;
};

struct replica {
    struct replica_config config;
    struct store_metadata me;
    struct raft *raft;
    void *headers;
    uint8_t *log;
    struct raft_effects effects;
    struct objects *objects;
    uint64_t applied;
    struct store *store;
    struct mesh *mesh;
    struct snapshots snapshots;
    struct compaction compaction;
    uint64_t limit_term; // the last term in which this member proposed its memory limit
    struct replica_flushes flushes;

    bool is_writing, has_failed, is_closing, wants_snapshot;
    bool is_restored; // the store is a copy of a backup, so the member must start a new cluster
    char former_owner[65]; // the node from which this process has taken over the store; "": none
    // Stored log entries are being applied again after a start, without callbacks.
    bool is_replaying;
    bool has_lost_tail; // see replica_has_lost_tail()
    char errmsg[256];   // the failure message; "" once reported
    struct raft_save save;
    uint64_t stored_seq;
    // The member's identity, term or vote (`me`) has changes that are not yet stored.
    bool is_metadata_dirty;
    uint64_t stored_snapshot; // the last log index that the snapshot in the store covers
    uint64_t stored_members;  // a hash of the member list in the last snapshot that was written
    int64_t mark_due_ns;      // when to flush the store's commit mark; 0: it is flushed
    struct named_values values;
    bool is_writing_values; // the running transaction changes the store's named values (metadata)
    // Whether this member was recovering from data loss, and whether its disk was stalled, at the
    // last check. Kept so that only changes are logged.
    bool is_catching_up, is_disk_stalled;
    // A copy of the election timeout that is stored under the key "election"; 0: not set yet. After
    // a restart, the member refuses to vote for this long.
    int64_t promise_ns;
    STAILQ_HEAD(held_list, held) held;
    struct raft_effect *events; // effects queued for the `effect` callback
    size_t event_count, event_capacity;

    struct buffer encoded;
    struct raft_entry *entries;
    uint32_t entries_capacity;
    struct store_entry *to_store;

    // A timerfd on CLOCK_BOOTTIME, because libuv's timers stop while the host is suspended.
    int timer_fd;
    uv_poll_t timer;
    int64_t timer_ns; // the expiry that the timer is set to
    uv_check_t after_io;
    uv_idle_t idle;
    int64_t wake_ns;
    int open_handles;
    void (*on_closed)(void *context);
    void *closed_context;
};

// Defined in raft_driver.c.
void replica_wake(struct replica *r);
void replica_fail(struct replica *r, const char *errmsg);
void raft_driver_init(struct replica *r, const struct raft_snapshot *snapshot, bool is_new);
void raft_driver_step(struct replica *r, struct raft_input input);
void raft_driver_apply(struct replica *r, uint64_t index); // applies the log up to `index`
// Sends the delayed Raft messages whose term, vote or entries are now on disk.
void raft_driver_send_held(struct replica *r);

// Defined in compaction.c.
void compaction_poll(struct replica *r); // starts a snapshot if one is due or must be sent
// Returns the log index up to which the in-memory log should now be discarded, at most `stored`; 0:
// none.
uint64_t compaction_due_index(const struct replica *r, uint64_t stored);
void compaction_discard(struct replica *r, uint64_t index);
// These functions track how many bytes the log and the snapshot take in the store.
void compaction_count_entry(struct compaction *c, size_t len);
void compaction_count_snapshot(struct compaction *c, uint64_t bytes, uint64_t objects_bytes);
void compaction_on_snapshot_stored(struct replica *r);
// Returns the store's expected peak size in bytes, which it reaches while the next snapshot is
// written.
uint64_t compaction_peak_bytes(const struct replica *r);

// Defined in memory_limit.c.
// On the leader, proposes its configured memory limit if the log has a different one.
void memory_limit_poll(struct replica *r);

// Defined in persist.c. Opens and reads the store, if any, and starts Raft. Returns 0, or -1 with a
// message in `errmsg`.
int persist_open(struct replica *r, char *errmsg, size_t errmsg_size);
void persist_save(struct replica *r); // starts a transaction if there are unsaved changes
void persist_poll_incoming(struct replica *r);
// Flushes the store's commit mark if that is due. Returns when to call again; INT64_MAX: no need.
int64_t persist_poll_mark(struct replica *r);

// Defined in identity.c. Records this node's name in the store. Returns false, with a message in
// `errmsg`, if the store belongs to another node.
bool identity_claim_store(struct replica *r, char *errmsg, size_t errmsg_size);
// Returns the stored listening port that the previous process used; 0: none.
uint16_t identity_port(const struct replica *r);
void identity_store_port(struct replica *r);
void identity_on_duplicate(void *replica, const char *witness);

// Defined in replica_bootstrap.c.
bool replica_join_cluster(struct replica *r, uint64_t from);

#endif
