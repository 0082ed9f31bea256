// SPDX-License-Identifier: MIT
// The state of the simulated world, shared by world.c, sim_network.c and sim_bond.c.
#ifndef SIM_WORLD_WORLD_STATE_H
#define SIM_WORLD_WORLD_STATE_H

#include "event_heap.h"
#include "lib/bond/rules/bond_rules.h"
#include "sim_packet.h"
#include "world.h"

// Values of heap_entry.incarnation that mark an event of the network itself: a check for a silent
// node, or a packet in the broker's queue. Events of a node carry its restart count, starting at 1.
#define INCARNATION_CHECK 0u
#define INCARNATION_BROKER UINT32_MAX
#define INCARNATION_WITNESS (UINT32_MAX - 1) // an event of sim_witness.c

// The state of one of a node's redundant network links.
struct member_link {
    bool is_down, is_cut;
    int segment;
    // counts connects and disconnects; packets from an earlier connection are dropped
    uint32_t connection;
};

// A node's connection to the witness. Connections are numbered from 1; 0 means none.
struct member_witness {
    uint32_t connection; // as the node sees it
    bool is_accepted;
    uint32_t served; // as the witness sees it
    int64_t served_until_ns;
    bool is_cut;
    bool is_muted; // the witness has dropped `served` without closing it
    int named, chosen, dialled,
        server; // the broker of: the name, the next and last attempt, `served`
    bool is_probing, is_unreachable;
};

// The presence record that a node has received of another.
struct known_record {
    uint64_t nonce; // 0: none
    bool is_confirmed, is_asked;
    bool is_outdated; // it is from an earlier connection
};

// Packets that wait, oldest first.
struct packet_queue {
    struct sim_packet **items;
    size_t count, capacity;
};

struct member {
    char name[NAME_MAX_BYTES + 1];
    uint64_t nonce;
    bool *notified; // for each peer, whether it was last told that this node is present (rule H1)
    int notified_capacity;
    // The broker has dropped the connection of this silent node. The node notices that when it
    // resumes (rule H1).
    bool dropped;
    bool has_will;
    int64_t silent_ns;     // since when the node has been frozen or cut off
    void *memory;          // the memory that holds the engine
    struct engine *engine; // NULL while not running
    uint8_t value[2];
    struct preference preference;
    struct params params; // used at the next start
    int64_t ask_after_ns;
    int64_t keepalive_ns, silence_ns; // 0: those of the world
    bool is_minimal, is_firmware, misses_questions, has_index;
    uint64_t drain_id; // how often the node has lost its shard index (rule S4)
    bool enabled, frozen, cut, stalled, send_only, receive_only, up;
    int partition, part;
    int skew_ppm;
    uint32_t incarnation;        // counts restarts; packets sent before a restart are dropped
    int64_t timer_ns;            // when the node's earliest queued timer fires, or NEVER
    struct packet_queue waiting; // packets that arrived while frozen or stalled
    struct packet_queue unsent;  // messages and questions of a stalled node
    bool is_catching_up;         // the node is reading `waiting` after a stall
    struct member_link links[BOND_MAX];
    struct bond_rules bond;
    int voters; // used at the next start
    struct member_witness witness;
    uint64_t record; // the nonce in the broker's record of this node, or 0
    struct known_record known[RECORDS_MAX];
};

struct world {
    struct world_config config;
    // Random number generators. `view_prng` serves only member lists and related messages, so that
    // enabling them does not change the random numbers of the rest of a run.
    struct prng prng, view_prng;
    struct event_heap queue;
    int64_t now_ns;
    struct member *nodes;
    int count, capacity;
    uint64_t deliveries;
    int64_t broker_free_ns; // when the broker's queue will be empty
    bool is_witness_stopped;
    enum witness_kind witness_kind;
    uint32_t witness_connections;
    // Outputs of the last step; kept here because they are too large for the stack.
    struct effects effects;
};

static inline bool is_connected(const struct member *member)
{
    return member->engine != NULL && member->up && !member->dropped;
}

// Converts a time on the world's clock to the node's clock.
static inline int64_t local_ns(const struct member *member, int64_t world_ns)
{
    return world_ns + world_ns / 1000000 * member->skew_ppm +
           world_ns % 1000000 * member->skew_ppm / 1000000;
}

#endif
