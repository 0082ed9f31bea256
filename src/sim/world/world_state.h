// SPDX-License-Identifier: MIT
// The state of the simulated world, shared by world.c and the networks.
#ifndef SIM_WORLD_WORLD_STATE_H
#define SIM_WORLD_WORLD_STATE_H

#include "bond/bond_rules.h"
#include "event_heap.h"
#include "sim_packet.h"
#include "world.h"

// Incarnations count from 1, so these values are free to mark queue entries of the network itself.
#define INCARNATION_CHECK 0u
#define INCARNATION_BROKER UINT32_MAX

// One of several links at one node.
struct member_link {
    bool is_down, is_cut;
    int segment;
    uint32_t connection; // packets for an earlier connection are dropped
};

struct member {
    char name[NAME_MAX_BYTES + 1];
    uint64_t nonce;
    bool *notified; // H1: by peer: the peer's last notification said that this node is present
    int notified_capacity;
    bool dropped;          // H1: timed out by the network; the node will find its link down
    void *memory;          // of the engine
    struct engine *engine; // NULL while not running
    uint8_t value[2];
    struct preference preference;
    struct params params; // used at the next start
    bool has_index;
    uint64_t drain_id; // S4: number of indexes that the node has lost
    bool enabled, frozen, cut, send_only, up;
    int partition, part;
    int skew_ppm;
    uint32_t incarnation;        // incarnation; packets for an earlier incarnation are dropped
    int64_t timer_ns;            // earliest queued timer of this incarnation, or NEVER
    struct sim_packet **waiting; // packets that arrived while frozen
    size_t waiting_count, waiting_capacity;
    struct member_link links[BOND_MAX];
    struct bond_rules bond;
};

struct world {
    struct world_config config;
    struct prng prng, view_prng; // separate, so that views do not alter the rest of a run
    struct event_heap queue;
    int64_t now_ns;
    struct member *nodes;
    int count, capacity;
    uint64_t deliveries;
    int64_t broker_free_ns; // when the broker's queue will be empty
    struct effects effects; // of the last step; too large for a deep call stack
};

// Converts a time on the world's clock to the node's clock.
static inline int64_t local_ns(const struct member *member, int64_t world_ns)
{
    return world_ns + world_ns / 1000000 * member->skew_ppm +
           world_ns % 1000000 * member->skew_ppm / 1000000;
}

#endif
