// SPDX-License-Identifier: MIT
// Replay protection for one encrypted group (PROTOCOL.md K2 to K7): decides which authentic packets
// are fresh, and which handshakes to send. Time is an argument, and the guard does no I/O.
#ifndef LIB_SEAL_REPLAY_GUARD_H
#define LIB_SEAL_REPLAY_GUARD_H

#include "challenge.h"
#include "seal.h"

struct replay_guard;

struct guard_config {
    uint64_t incarnation;
    const char *name;  // borrowed
    bool hears_itself; // the transport echoes this node's packets once
    // The number of counter blocks in use. Shared by all guards of the incarnation, so that no
    // counter is used twice.
    uint32_t *blocks;
};

// The current time, and the group's current parameters.
struct guard_time {
    int64_t now_ns; // monotonic
    int64_t wall_s; // need not be correct, except towards release 0.2.0
    int64_t gap_ns, cycle_ns;
    int64_t pace_ns; // the unit of the handshakes' timing: the gap, or more on a slow link
};

// An authentic packet, other than a handshake.
struct guard_packet {
    const uint8_t *bytes;
    size_t len;
    bool is_view;
    bool is_urgent;     // the packet concerns leadership, so its sender is challenged at once
    struct name sender; // none if the message does not name its sender
};

enum guard_verdict {
    GUARD_ACCEPT,
    GUARD_DEFER,  // nothing to do: the packet is held, or is dropped without a report
    GUARD_REPLAY, // a duplicate, or from before the link came up
    GUARD_CLOCK,  // from release 0.2.0, with a time that differs too much from this host's
};

// The result of guard_expire().
struct guard_failure {
    uint64_t incarnation;
    // The name of a process that has failed a check (PROTOCOL.md K6), or "".
    char gone[NAME_MAX_BYTES + 1];
    uint32_t dropped; // the number of held packets that were dropped
};

// Returns NULL if memory runs out.
struct replay_guard *guard_new(const struct guard_config *config, const struct guard_time *time);
void guard_free(struct replay_guard *guard);

// Returns the header for the next packet that this node sends.
struct seal_header guard_next_header(struct replay_guard *guard, const struct guard_time *time);

// Judges a packet, and copies it if it must be held.
enum guard_verdict guard_receive(struct replay_guard *guard, const struct guard_time *time,
                                 const struct seal_header *header,
                                 const struct guard_packet *packet);

// Handles a handshake. GUARD_ACCEPT means that its sender has just proved to be alive.
enum guard_verdict guard_receive_handshake(struct replay_guard *guard,
                                           const struct guard_time *time,
                                           const struct seal_header *header,
                                           const struct handshake *handshake);

// Returns the oldest held packet that has turned out to be fresh. Call after each received packet
// until the result is false. `packet` borrows from the guard until the next call.
bool guard_release(struct replay_guard *guard, struct guard_packet *packet);

// Presence with encryption (PROTOCOL.md K6): challenges the processes of this name, which a
// transport has reported gone.
void guard_check(struct replay_guard *guard, const struct guard_time *time, struct name name);

// Stops counting the processes of this name towards the group's size, each until its next packet.
// The processes stay verified, so an unauthenticated report may cause the call.
void guard_note_departure(struct replay_guard *guard, struct name name);

// Large groups (PROTOCOL.md M5): whether the group has so many processes that its handshakes are
// slowed down.
bool guard_is_crowded(const struct replay_guard *guard);

// Returns when guard_expire() and guard_write() are next due, or INT64_MAX.
int64_t guard_deadline_ns(const struct replay_guard *guard);

// Ends one challenge that has had no response. Call until the result is false.
bool guard_expire(struct replay_guard *guard, const struct guard_time *time,
                  struct guard_failure *failure);

// Fills in the handshake that is due, with up to `capacity` entries, or returns false. Sets
// `is_welcome` if the handshake answers a process that has just connected.
bool guard_write(struct replay_guard *guard, const struct guard_time *time, size_t capacity,
                 struct handshake *handshake, bool *is_welcome);

// Must follow each link-up. Fills in the handshake that precedes all other packets.
void guard_link_up(struct replay_guard *guard, const struct guard_time *time,
                   struct handshake *hello);

// Cancels all challenges and drops the held packets. Every sender must be verified again, so that
// the packets that this node misses cannot be replayed to it.
void guard_link_down(struct replay_guard *guard);

#endif
