// SPDX-License-Identifier: MIT
// Replay protection for one encrypted group (rules K2 to K6): decides which authenticated
// packets are new rather than replayed, and which handshakes to send. Time is an argument, and the
// guard does no I/O.
#ifndef LIB_SEAL_REPLAY_GUARD_H
#define LIB_SEAL_REPLAY_GUARD_H

#include "challenge.h"
#include "seal.h"

struct replay_guard;

struct guard_config {
    uint64_t incarnation;
    const char *name;  // this node's name; not copied
    bool hears_itself; // the transport echoes this node's packets once
    // Points to the number of counter ranges (2^32 counters each) allocated so far. All groups of a
    // link share this number, so that no packet counter is used twice.
    uint32_t *blocks;
};

// The current time, and the group's current parameters.
struct guard_time {
    int64_t now_ns; // monotonic
    int64_t wall_s; // wall clock; need not be correct
    int64_t gap_ns, cycle_ns;
    // The base interval of handshake retries: the gap, or more on a slow link.
    int64_t pace_ns;
};

// A packet that has passed authentication and is not a handshake.
struct guard_packet {
    const uint8_t *bytes;
    size_t len;
    bool is_view;
    bool is_urgent; // the packet concerns leadership, so its sender is challenged at once
};

enum guard_verdict {
    GUARD_ACCEPT,
    GUARD_DEFER,  // do not deliver now: the packet was buffered or silently dropped
    GUARD_REPLAY, // drop: a duplicate, or sent before this node connected
};

// Describes a process that has not answered a challenge in time. Filled in by guard_expire().
struct guard_failure {
    uint64_t incarnation;
    // The node's name if it was reported gone and then failed the challenge (rule K6);
    // otherwise "".
    char gone[NAME_MAX_BYTES + 1];
    uint32_t dropped; // the number of buffered packets that were dropped
};

// Returns NULL if memory runs out.
struct replay_guard *guard_new(const struct guard_config *config, const struct guard_time *time);
void guard_free(struct replay_guard *guard);

// Returns the header for the next packet that this node sends.
struct seal_header guard_next_header(struct replay_guard *guard, const struct guard_time *time);

// Decides whether to accept a packet. Buffers a copy if the sender must be verified first.
enum guard_verdict guard_receive(struct replay_guard *guard, const struct guard_time *time,
                                 const struct seal_header *header,
                                 const struct guard_packet *packet);

// Handles a handshake. GUARD_ACCEPT means that its sender has just proved to be alive.
enum guard_verdict guard_receive_handshake(struct replay_guard *guard,
                                           const struct guard_time *time,
                                           const struct seal_header *header,
                                           const struct handshake *handshake);

// Returns the oldest buffered packet whose sender has now been verified. Call after each received
// packet until the result is false. `packet` is valid until the next call.
bool guard_release(struct replay_guard *guard, struct guard_packet *packet);

// Challenges a node that the transport has reported as gone, because such reports are not
// authenticated (rule K6).
void guard_check(struct replay_guard *guard, const struct guard_time *time, struct name name);

// Stops counting a node that has left toward the group's size, until it sends again. Its packets
// are still accepted, so a forged report of its departure does no harm.
void guard_note_departure(struct replay_guard *guard, struct name name);

// Whether the process is unverified, and has neither failed a challenge nor been replaced. Replays
// therefore keep this true only for the duration of one challenge.
bool guard_is_verifying(const struct replay_guard *guard, uint64_t incarnation);

// Whether the packet is among the latest of a verified process. Unlike guard_receive(), this
// changes no state and admits a duplicate, which another transport may have delivered first.
bool guard_is_current(const struct replay_guard *guard, const struct seal_header *header);

// Whether the group has so many processes that its handshakes are slowed down (rule M5).
bool guard_is_crowded(const struct replay_guard *guard);

// Returns when guard_expire() and guard_write() are next due, or INT64_MAX.
int64_t guard_deadline_ns(const struct replay_guard *guard);

// Ends one challenge that has timed out, and describes it in `failure`. Call repeatedly until the
// result is false.
bool guard_expire(struct replay_guard *guard, const struct guard_time *time,
                  struct guard_failure *failure);

// Fills in the handshake that is due, with up to `capacity` entries, or returns false. Sets
// `is_welcome` if the handshake answers a process that has just connected.
bool guard_write(struct replay_guard *guard, const struct guard_time *time, size_t capacity,
                 struct handshake *handshake, bool *is_welcome);

// Call each time the link comes up. Fills in `hello`, the handshake that must be sent before any
// other packet.
void guard_link_up(struct replay_guard *guard, const struct guard_time *time,
                   struct handshake *hello);

// Call when the link goes down. Cancels all challenges and drops the buffered packets. Every sender
// must be verified again, so that an attacker cannot later replay the packets of the outage.
void guard_link_down(struct replay_guard *guard);

#endif
