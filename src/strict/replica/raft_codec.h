// SPDX-License-Identifier: MIT
// Frame types, and the binary encoding of Raft messages and member lists.
#ifndef STRICT_LETTER_H
#define STRICT_LETTER_H

#include "os/buffer.h"
#include "raft/raft.h"

enum frame {
    FRAME_RAFT = 1,    // a Raft message
    FRAME_PART,        // a snapshot chunk
    FRAME_PART_TAKEN,  // acknowledges snapshot bytes up to an offset
    FRAME_CALLS,       // commands for the log, each preceded by a 4-byte length
    FRAME_CALLS_AGAIN, // calls were rejected; the client must resend them
    FRAME_ASK,         // a request to the leader, with a ticket
    FRAME_TOLD,        // the leader's response
    FRAME_PROMISE,     // a bootstrap vote
    FRAME_PROMISED,
};

enum { LETTER_ENTRY_BYTES = 13 }; // the size of an encoded entry without its payload

// Appends an encoded message to `to`, taking its entries from the log. Returns false if memory runs
// out.
bool letter_write(struct buffer *to, const struct raft *raft, const struct raft_message *message);

// Decodes a message. The entries go into `*entries`, a heap array of capacity `*room` that grows as
// needed; their payloads point into `bytes`. Returns false for a malformed message or if memory
// runs out.
bool letter_read(struct raft_message *message, struct raft_entry **entries, uint32_t *room,
                 const uint8_t *bytes, size_t len);

// A member list takes 9 bytes per member. The writer returns the length; the reader returns false
// for a malformed list.
size_t letter_write_members(const struct raft_members *members, uint8_t *bytes);
bool letter_read_members(struct raft_members *members, const uint8_t *bytes, size_t len);

#endif
