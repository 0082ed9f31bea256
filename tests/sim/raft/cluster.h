// SPDX-License-Identifier: MIT
// Simulates a strict (Raft) group in virtual time: members with their own clocks and disks, the
// links between them, and clients that issue calls and reads. The simulation only reports events;
// cluster_referee.h checks them.
#ifndef TESTS_RAFT_CLUSTER_H
#define TESTS_RAFT_CLUSTER_H

#include "sim/world/prng.h"
#include "strict/raft/raft.h"

enum { CLUSTER_NODES_MAX = 9 };

struct span {
    int64_t min_ns, max_ns;
};

struct cluster_config {
    uint64_t seed;
    uint32_t nodes;    // 1 to CLUSTER_NODES_MAX; IDs count from 1
    uint32_t founders; // the first `founders` nodes are the initial voters
    int64_t election_ns;
    struct span latency;
    double loss, twice;      // probabilities of message loss and duplication
    bool shuffled;           // messages may be reordered; otherwise each link is FIFO
    double skew;             // maximum clock rate error, as a fraction
    struct span flush;       // duration of a disk transaction
    double flushed;          // probability that a transaction survives a kill during the write
    uint32_t headers, bytes; // log capacity in entries and in bytes
    uint32_t append;         // bytes of entries per message; 0 means one entry
    uint32_t compact;        // log length that triggers a snapshot; 0 means only on request
    // A rolled-back member is inert until it hears from a leader that knows of its loss. Nothing
    // can be guaranteed if it takes part in an election before that.
    bool guards_rollbacks;
};

// --- Events --------------------------------------------------------------------------------------

enum cluster_event_type {
    CLUSTER_EVENT_START,
    CLUSTER_EVENT_KILLED,    // killed
    CLUSTER_EVENT_DATA_LOST, // the disk was rolled back or damaged
    CLUSTER_EVENT_SEND,      // `message`, at the time it leaves the node
    CLUSTER_EVENT_STEP,      // a Raft step, reported before its effects
    CLUSTER_EVENT_ELECTED,   // number: the term
    CLUSTER_EVENT_EFFECT,    // effect: a notification to the application
    CLUSTER_EVENT_APPLY,     // number: the index; entry
    CLUSTER_EVENT_INSTALL,   // number: the index
    CLUSTER_EVENT_CALL,      // number: the call's ID
    CLUSTER_EVENT_CALL_DONE, // a call completed; number: its ID; index: its log index
    CLUSTER_EVENT_READ,      // number: the read's ID
    CLUSTER_EVENT_READ_DONE, // a read completed; number: its ID; index: the applied index it saw
    CLUSTER_EVENT_CHANGE,    // the leader has accepted a change; number: the member's ID
};

struct cluster_event {
    enum cluster_event_type type;
    uint32_t node;
    uint64_t number, index;
    const struct raft_message *message;
    const struct raft_effect *effect;
    const struct raft_entry *entry;
};

struct cluster;
typedef void cluster_event_fn(void *context, const struct cluster *cluster,
                              const struct cluster_event *what);

struct cluster *cluster_new(const struct cluster_config *config, cluster_event_fn *tell,
                            void *context);
void cluster_free(struct cluster *cluster);

// Advances the simulation to `until_ns`. True (simulation) time starts at 0.
void cluster_run(struct cluster *cluster, int64_t until_ns);

// --- Actions -------------------------------------------------------------------------------------

void cluster_start(struct cluster *cluster, uint32_t node); // from the state on its disk
void cluster_stop(struct cluster *cluster, uint32_t node);  // graceful; follow with a kill
void cluster_kill(struct cluster *cluster, uint32_t node);  // an unfinished write may be lost
void cluster_freeze(struct cluster *cluster, uint32_t node);
void cluster_thaw(struct cluster *cluster, uint32_t node);
void cluster_cut(struct cluster *cluster, uint32_t from, uint32_t to, bool cut); // one way
void cluster_delay(struct cluster *cluster, uint32_t from, uint32_t to, int64_t delay_ns); // extra
void cluster_set_disk_latency(struct cluster *cluster, uint32_t node,
                              struct span flush); // disk latency
// Fixes the node's election timeout at a fraction of its range. A negative `share` makes it random.
void cluster_set_election_timeout(struct cluster *cluster, uint32_t node, double share);
// Sets the node's T from its next start on.
void cluster_set_election_ns(struct cluster *cluster, uint32_t node, int64_t election_ns);

void cluster_hang_disk(struct cluster *cluster, uint32_t node); // until resumed, or a kill
void cluster_resume_disk(struct cluster *cluster, uint32_t node);
void cluster_copy_disk(struct cluster *cluster, uint32_t node);
// The node must be down for these two.
void cluster_roll_back_disk(struct cluster *cluster, uint32_t node); // to the last copy
void cluster_damage_disk(struct cluster *cluster, uint32_t node);    // the store drops all entries

enum raft_result cluster_call(struct cluster *cluster, uint32_t node, uint64_t call);
void cluster_read(struct cluster *cluster, uint32_t node, uint64_t read);
enum raft_result cluster_change(struct cluster *cluster, uint32_t node, uint64_t id,
                                enum raft_role role);
enum raft_result cluster_transfer(struct cluster *cluster, uint32_t node, uint64_t to);
void cluster_retain(struct cluster *cluster, uint32_t node, bool is_retained);
void cluster_hint_gone(struct cluster *cluster, uint32_t node, uint64_t id);
void cluster_compact(struct cluster *cluster, uint32_t node);

// --- Queries -------------------------------------------------------------------------------------

int64_t cluster_now_ns(const struct cluster *cluster);
uint32_t cluster_size(const struct cluster *cluster);
const struct raft *cluster_raft(const struct cluster *cluster, uint32_t node); // NULL while down
bool cluster_is_frozen(const struct cluster *cluster, uint32_t node);
// Returns whether `node` has been down or frozen, or one direction between it and `leader` has been
// cut, for longer than the leader's election timeout.
bool cluster_has_long_failed(const struct cluster *cluster, uint32_t leader, uint32_t node);
// Returns whether the node's disk is an old copy that the node has not recognized.
bool cluster_is_rolled_back(const struct cluster *cluster, uint32_t node);
// Returns whether the node's disk has lost data that it has not regained.
bool cluster_lacks_data(const struct cluster *cluster, uint32_t node);
// Converts a time on the member's clock to true time.
int64_t cluster_true_ns(const struct cluster *cluster, uint32_t node, int64_t local_ns);
uint64_t cluster_state_hash(const struct cluster *cluster,
                            uint32_t node); // hash of applied entries
uint64_t cluster_applied(const struct cluster *cluster, uint32_t node);
// Extends `state`, the hash of a log prefix, by one entry.
uint64_t cluster_hash_entry(uint64_t state, const struct raft_entry *entry);
int cluster_leader(const struct cluster *cluster); // leader of the highest term, or -1

#endif
