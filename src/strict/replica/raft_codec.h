// SPDX-License-Identifier: MIT
// Frame types, and the binary encoding of Raft messages and member lists.
#ifndef STRICT_REPLICA_RAFT_CODEC_H
#define STRICT_REPLICA_RAFT_CODEC_H

#include "base/os/buffer.h"
#include "strict/raft/raft.h"

enum frame_type {
    FRAME_RAFT = 1,       // a Raft message
    FRAME_SNAPSHOT_CHUNK, // a snapshot chunk
    FRAME_SNAPSHOT_ACK,   // acknowledges snapshot bytes up to an offset
    FRAME_CALLS,          // commands for the log, each preceded by a 4-byte length
    FRAME_CALLS_REJECTED, // calls were rejected; the client must resend them
    FRAME_RPC_REQUEST,    // a request to the leader; see leader_rpc.h
    FRAME_RPC_RESPONSE,   // the leader's response
    FRAME_HELLOS = 64,    // the names and endpoints of the sender and of the members that it knows
    FRAME_BOOTSTRAP_REPORT, // the sender's Paxos state while a new cluster is being formed
    FRAME_DISMISSAL,        // tells the receiver that an operator has removed it from the cluster
};

enum { RAFT_CODEC_ENTRY_BYTES = 13 }; // the size of an encoded entry without its payload

// Appends an encoded message to `to`, taking its entries from the log. Returns false if memory runs
// out.
bool raft_codec_encode(struct buffer *to, const struct raft *raft,
                       const struct raft_message *message);

// Decodes a message. The entries go into `*entries`, a heap array of `*capacity` elements that
// grows as needed; their payloads point into `bytes`. Returns false for a malformed message or if
// memory runs out.
bool raft_codec_decode(struct raft_message *message, struct raft_entry **entries,
                       uint32_t *capacity, const uint8_t *bytes, size_t len);

// A member list takes 9 bytes per member. The writer returns the length; the reader returns false
// for a malformed list.
size_t raft_codec_encode_members(const struct raft_members *members, uint8_t *bytes);
bool raft_codec_decode_members(struct raft_members *members, const uint8_t *bytes, size_t len);

#endif
