// SPDX-License-Identifier: MIT
// Raft snapshots: serializes them in slices, writes them to the store, sends them to lagging
// members, and receives them from the leader.
#ifndef STRICT_SHOTS_H
#define STRICT_SHOTS_H

#include "objects/objects.h"
#include "os/buffer.h"
#include "raft/raft.h"
#include "strict/net/mesh.h"
#include "strict/storage/store.h"

enum shots_stage {
    SHOTS_IDLE,
    SHOTS_SAVING,    // the objects are being serialized to memory
    SHOTS_PREPARING, // the store is writing the data
    SHOTS_PREPARED,  // the next transaction must commit the snapshot
    SHOTS_STORING,
};

// A member that a snapshot is being sent to.
struct shots_receiver {
    uint64_t id;
    uint64_t sent, taken; // bytes sent and acknowledged
};

// A snapshot that is being received.
struct shots_arrival {
    uint64_t from, total;
    struct raft_message message; // built from the header of the first chunk
    struct raft_snapshot about;
    struct buffer bytes;
};

struct shots {
    struct objects *objects;
    struct store *store; // NULL: none
    struct wire *wire;
    size_t bytes_max;  // the size limit for a received snapshot
    uint64_t id, term; // this member's id and term, for chunk headers; set before shots_run()

    enum shots_stage stage;
    bool is_own; // false: an installed snapshot, which must be stored before anything else
    bool has_failed;
    struct raft_snapshot about;
    struct buffer bytes;
    bool is_whole; // `bytes` is complete and can be sent
    struct shots_receiver receivers[RAFT_MEMBERS_MAX];
    uint32_t count;
    struct shots_arrival arrival;
};

void shots_free(struct shots *shots); // not while the store is writing the data

// Starts a snapshot of the current state. The stage must be SHOTS_IDLE. Transfers in progress
// restart with the new snapshot.
void shots_begin(struct shots *shots, const struct raft_snapshot *about);
// Adopts an installed snapshot and takes ownership of `bytes`. If `bytes` is NULL, serializes the
// current state instead, as a bootstrap needs. The stage must be SHOTS_IDLE.
void shots_install(struct shots *shots, const struct raft_snapshot *about, struct buffer *bytes);

// Does the next slice of work. Returns true if it must run again in the next loop iteration.
bool shots_run(struct shots *shots);

// Returns whether log writes must wait for the snapshot.
bool shots_blocks(const struct shots *shots);
// These functions mark the start and the end of the transaction that commits the snapshot.
void shots_store(struct shots *shots);
void shots_stored(struct shots *shots);

void shots_outdate(struct shots *shots); // the last snapshot is too old to send
// Schedules sending the current or the next snapshot to a member.
void shots_offer(struct shots *shots, uint64_t id);
// Returns whether a member waits for a snapshot that has not been started.
bool shots_are_wanted(const struct shots *shots);
// Cancels the transfer to a disconnected member. Returns whether there was a transfer.
bool shots_lost(struct shots *shots, uint64_t id);
// Handles FRAME_PART_TAKEN. Returns whether the member has acknowledged the whole snapshot.
bool shots_taken(struct shots *shots, uint64_t id, const uint8_t *body, size_t len);

// Handles and acknowledges FRAME_PART. Returns false for a malformed frame or if memory runs out.
// Check shots_has_arrived() afterwards.
bool shots_part(struct shots *shots, uint64_t from, const uint8_t *body, size_t len);
bool shots_has_arrived(const struct shots *shots);

#endif
