// SPDX-License-Identifier: MIT
// Raft snapshots: serializes them in slices, writes them to the store, sends them to lagging
// members, and receives them from the leader.
#ifndef STRICT_REPLICA_SNAPSHOTS_H
#define STRICT_REPLICA_SNAPSHOTS_H

#include "base/os/buffer.h"
#include "strict/net/mesh.h"
#include "strict/objects/objects.h"
#include "strict/raft/raft.h"
#include "strict/storage/store.h"

enum snapshots_stage {
    SNAPSHOTS_IDLE,
    SNAPSHOTS_SERIALIZING, // the objects are being serialized to memory
    SNAPSHOTS_PREPARING,   // the store is writing the snapshot's data
    SNAPSHOTS_PREPARED, // the data is on disk; the next transaction makes it the current snapshot
    SNAPSHOTS_STORING,
};

// A member that a snapshot is being sent to.
struct snapshots_receiver {
    uint64_t id;
    uint64_t sent, acked; // bytes sent and acknowledged
};

// A snapshot that is being received.
struct snapshots_incoming {
    uint64_t from, total;
    // The Raft message that delivers the snapshot, built from the first chunk's header.
    struct raft_message message;
    struct raft_snapshot metadata;
    struct buffer bytes;
};

struct snapshots {
    struct objects *objects;
    struct store *store; // where snapshots are written; NULL for a memory-only member
    struct mesh *mesh;
    void (*wake)(void *context); // called when the snapshot's stage changes asynchronously
    void *context;
    uint64_t id, term; // this member's id and term, for chunk headers; set before snapshots_run()

    enum snapshots_stage stage;
    // True for a routine snapshot, which this member takes to shorten its log or to send to others.
    // False for a snapshot that replaces the log: one from the leader, or a new cluster's initial
    // state. That kind must be on disk before any further log entry is written.
    bool is_local;
    bool is_for_store; // the snapshot is to be written to the store, not only sent to members
    // Taking a snapshot has failed and should be retried; the caller clears the flag.
    bool is_abandoned;
    const char *error;    // a fatal error, after which the member must stop; NULL: none
    size_t objects_bytes; // the objects' memory usage when the snapshot was taken
    struct raft_snapshot metadata;
    struct buffer bytes;
    bool is_complete; // the serialized snapshot in `bytes` is complete and can be sent
    struct snapshots_receiver receivers[RAFT_MEMBERS_MAX];
    uint32_t count;
    struct snapshots_incoming incoming;
};

// Frees the snapshot buffers. Must not be called while the store is writing a snapshot.
void snapshots_free(struct snapshots *snapshots);

// Starts a snapshot of the current state. The stage must be SNAPSHOTS_IDLE. Transfers in progress
// restart with the new snapshot.
void snapshots_begin(struct snapshots *snapshots, const struct raft_snapshot *metadata,
                     bool is_for_store);
// Starts storing a snapshot received from the leader, and takes ownership of `bytes`. If `bytes` is
// NULL, serializes the current objects instead, as the first snapshot of a new cluster. The stage
// must be SNAPSHOTS_IDLE.
void snapshots_install(struct snapshots *snapshots, const struct raft_snapshot *metadata,
                       struct buffer *bytes);

// Serializes the next part of the snapshot in progress, and sends chunks to its receivers. Returns
// true if it must run again in the next loop iteration.
bool snapshots_run(struct snapshots *snapshots);

// Returns whether writing log entries must wait until the snapshot's data is in the store.
bool snapshots_block_log_writes(const struct snapshots *snapshots);
// These functions mark the start and the end of the transaction that commits the snapshot.
void snapshots_on_store_begin(struct snapshots *snapshots);
void snapshots_on_stored(struct snapshots *snapshots);

// Marks the last snapshot as too old to send.
void snapshots_invalidate(struct snapshots *snapshots);
// Returns the state of the snapshot transfer to member `id`, or NULL if there is none.
const struct snapshots_receiver *snapshots_find_receiver(const struct snapshots *snapshots,
                                                         uint64_t id);
// Schedules sending the current or the next snapshot to a member.
void snapshots_schedule_send(struct snapshots *snapshots, uint64_t id);
// Returns whether a member waits for a snapshot that has not been started.
bool snapshots_are_wanted(const struct snapshots *snapshots);
// Cancels the transfer to a disconnected member. Returns whether there was a transfer.
bool snapshots_cancel_send(struct snapshots *snapshots, uint64_t id);
// Handles FRAME_SNAPSHOT_ACK. Returns whether the member has acknowledged the whole snapshot.
bool snapshots_receive_ack(struct snapshots *snapshots, uint64_t id, const uint8_t *body,
                           size_t len);

// Handles and acknowledges FRAME_SNAPSHOT_CHUNK. Returns false for a malformed frame or if memory
// runs out. Check snapshots_has_arrived() afterwards.
bool snapshots_receive_chunk(struct snapshots *snapshots, uint64_t from, const uint8_t *body,
                             size_t len);
bool snapshots_has_arrived(const struct snapshots *snapshots);

#endif
