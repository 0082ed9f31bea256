// SPDX-License-Identifier: MIT
// The protocol core for one node in one group, for firmware and for programs with their own
// transport and clock. The core allocates no memory, reads no clock and sends only through a
// callback. It interoperates with actord, libasyncactor and Python nodes over MQTT. It provides
// turns, but no index. The caller must serialize all calls on a core.
//
//     time and packets in -> one step -> packets, events and the next deadline out
//
// Link with libasyncactor-core.a. For another target, compile the core's sources with its
// toolchain; the Makefile of examples/firmware selects them, and does so for a Cortex-M4.
#ifndef ASYNCACTOR_CORE_H
#define ASYNCACTOR_CORE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

struct actor_core;

// Event types.
enum actor_core_news {
    ACTOR_CORE_LEADS,      // this node leads until `until_ns`; repeated on renewal
    ACTOR_CORE_ENDS,       // this node no longer leads
    ACTOR_CORE_FOLLOWS,    // `who` leads
    ACTOR_CORE_JOIN,       // `who` has joined
    ACTOR_CORE_LEAVE,      // `who` has left
    ACTOR_CORE_NAME_TAKEN, // another node uses this name; this node stops sending for good
};

struct actor_core_config {
    const char *name; // 1 to 64 bytes, unique in the group
    // Identifies this run of the node: random, 1 to 2^53 - 1, and different at each start.
    uint64_t number;
    // The gap is the longest time that a packet may take to reach the other nodes (0: 1.5 s). A
    // turn lasts the cycle (0: 10 s) minus the gap. A node that joins a running group adopts the
    // group's values.
    int64_t cycle_ns, gap_ns;
    int value; // if the beacons of two nodes collide, the higher value wins
    // A leader steps down when its last acknowledged packet is this old; 0: no limit.
    int64_t lease_ns;
    bool hears_itself; // the transport may echo this node's packets
    unsigned nodes;    // how many nodes the core can track; further nodes are forgotten
    uint32_t (*draw)(void *context); // returns a random number, 0 to 2^32 - 1
    // Sends a packet to the group immediately. Must not call the core.
    void (*send)(void *context, const void *packet, size_t len);
    // Receives an event. `who` may be NULL, and is valid during the call. Must not call the core.
    void (*tell)(void *context, enum actor_core_news news, const char *who, int64_t until_ns);
    void *context;
};

// Returns the bytes of memory needed for `nodes` nodes. Small counts are rounded up to a minimum.
size_t actor_core_bytes(unsigned nodes);

// Initializes a core whose link is down. The caller owns `memory`, which must have
// actor_core_bytes() bytes, be aligned for any type and stay valid while the core is in use.
// Returns NULL if the configuration is invalid.
struct actor_core *actor_core_init(void *memory, const struct actor_core_config *config);

// Inputs: a link change, a received packet, an expired deadline. `now_ns` must come from a
// monotonic clock that keeps running during sleep.
void actor_core_link(struct actor_core *core, int64_t now_ns, bool is_up);
void actor_core_hear(struct actor_core *core, int64_t now_ns, const void *packet, size_t len);
void actor_core_timer(struct actor_core *core, int64_t now_ns);
// Reports that the transport has acknowledged the packet sent at `sent_ns`.
void actor_core_proven(struct actor_core *core, int64_t now_ns, int64_t sent_ns);
// Leaves the group and announces the departure. Must be the last call.
void actor_core_leave(struct actor_core *core, int64_t now_ns);

// Returns the deadline for the next actor_core_timer(), or INT64_MAX if there is none.
int64_t actor_core_due_ns(const struct actor_core *core);
// Returns the time until which this node leads, or 0 if it does not lead.
int64_t actor_core_leads_until_ns(const struct actor_core *core);

#ifdef __cplusplus
}
#endif
#endif
