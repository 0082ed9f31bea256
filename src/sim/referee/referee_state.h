// SPDX-License-Identifier: MIT
// Internals shared by the referee's files: the observed state of each node and partition, the time
// bounds, and the checks. Each check is called when its inputs change.
#ifndef SIM_REFEREE_REFEREE_STATE_H
#define SIM_REFEREE_REFEREE_STATE_H

#include "referee.h"
#include "sim/world/slots.h"
#include "views.h"

enum { PARTITIONS_MAX = 64, NOBODY = -1 };

// The externally observed state of a node.
struct node_state {
    bool tagged;
    int64_t until_ns;         // end of the tag, on the world's clock
    uint64_t slot;            // from the last slot event
    int64_t counts_ns;        // counts for I1 from this time, once queued input is read
    int64_t met_ns;           // and from this time, once converged with its partition
    int64_t ready_ns;         // eligible to lead since this time, or NEVER
    bool unable;              // running, but not eligible to lead
    int64_t cut_ns;           // cut off since this time, or NEVER
    bool send_only;           // send-only: receives nothing
    bool untag_is_overdue;    // was frozen past the end of its tag
    uint64_t ring, head;      // hashes from the last slot event, or 0
    int64_t cycle_ns, gap_ns; // current values; 0 until reported
    struct params params;     // all current parameters
    uint64_t slots_seen;      // partition's slot count at the last tag or disturbance
    int64_t led_ns;           // time of the last tag
    int64_t beacon_ns;        // time of the last beacon
    int64_t notified_ns;      // when notified that the last leader is gone, or NEVER
    bool on_ring;             // according to the node itself
    int at, side;             // current and previous partition
    bool recovered;           // reported `recover` since joining this partition
    int64_t steady_ns;        // end of the steady leader's lease; 0 if not the leader
    int64_t promised_ns;      // like steady_ns, but survives the death of the process
    int64_t reported_ns;      // when that lease was reported
    int64_t epoch, epoch_ns;  // last epoch, and when it began
    uint32_t index;           // S2; 0 without an index
    bool settling;            // as last reported
    uint64_t shares;          // S4: hash of the roster in which it last had an index
    int64_t settled_ns;       // when it got that index
    int64_t began_ns;         // start of the process
    int64_t linked_ns;        // when the link last came up
    int64_t frozen_ns, thawed_ns;
    int64_t left_ns;        // when a peer last reported that this node left
    int64_t gone_ns;        // when a transport last reported this node gone, or 0
    int64_t touched_ns;     // time of the last fault or action on this node
    int64_t drain_start_ns; // start of the node's drain period; NEVER if it has nothing to drain
};

// I15: a turn that ends early.
struct handover {
    int holder;          // the outgoing leader; NOBODY if no handover is expected
    int64_t beacon_ns;   // time of its beacon
    int64_t resigned_ns; // when it announced the end of its turn, or NEVER
    bool has_successor;  // the announcement named a successor
};

// A network partition: a set of nodes that can reach each other.
struct partition {
    int64_t turn_ns;       // time of the last tag or renewal, or NEVER
    int64_t disturbed_ns;  // time of the last fault or action on a node
    int64_t check_ns;      // I2: time of the next check
    int64_t merge_by_ns;   // I4: deadline for forming one ring, or NEVER
    int64_t moved_ns;      // when nodes last entered or left the partition
    uint64_t turns;        // turns since moved_ns
    bool can_detect_merge; // I4: both sides took enough turns to detect the merge
    int64_t overlap_ns;    // I8: two nodes are tagged since this time, or NEVER
    uint64_t left_slot;    // slot in which a node last dropped out
    int last_sender;       // sender of the last beacon, or NOBODY
    struct handover handover;
    struct slots slots;        // all slots
    struct slots steady;       // slots of the current undisturbed period
    bool is_late;              // the current slot began late because a node stayed silent
    int64_t settles_ns;        // I12: deadline for all nodes to have an index
    int64_t converge_by_ns;    // I16: deadline for the parameters to converge
    int64_t steady_overlap_ns; // I17: two steady leaders since this time, or NEVER
    int64_t led_ns;            // I19: when a steady leader last reported its role, or the end of it
    int64_t failover_by_ns;    // I19: deadline for the next steady leader, or NEVER
};

struct referee {
    const struct world *world;
    struct referee_config config;
    struct node_state *nodes;
    int node_count;
    struct partition partitions[PARTITIONS_MAX];
    int partition_count;
    int64_t index_check_ns; // I10: time of the next check for duplicate indexes
    struct views *views;
    bool steady_check_is_due; // I17: a node has become the steady leader
    int *holders;             // scratch array: the owner of each index
    int *tagged;              // the tagged nodes
    int tagged_count;
    int64_t begin_ns, now_ns;
    uint64_t violations;
    struct violation first;
    uint64_t violations_of[INVARIANTS];
    struct violation first_of[INVARIANTS];
};

// --- referee_state.c ---
__attribute__((format(printf, 3, 4))) void
add_violation(struct referee *r, enum invariant invariant, const char *format, ...);
const char *name_at(const struct referee *r, int node);
struct partition *partition_of(struct referee *r, int node);
int64_t tolerance_ns(const struct referee *r);
int64_t gaps_ns(const struct referee *r, int tenths);
int64_t leaderless_bound_ns(const struct referee *r, int cycles);
int64_t merge_bound_ns(const struct referee *r);
bool is_apart(const struct referee *r, int node);
bool is_present(const struct referee *r, int node);
bool is_on(const struct referee *r, int node, const struct partition *partition);
int count_ready(const struct referee *r, const struct partition *partition);

// --- referee_turns.c ---
void add_tagged(struct referee *r, int node);
void remove_tagged(struct referee *r, int node);
void check_tagged(struct referee *r);
void check_ready(struct referee *r);
void expect_turn(struct referee *r, struct partition *partition);
bool had_leader(const struct referee *r, const struct partition *partition, int64_t since_ns);
void check_first_leader(struct referee *r);
void check_leaderless(struct referee *r, struct partition *partition);
bool is_steady(const struct referee *r, const struct partition *partition);
void observe_beacon(struct referee *r, struct partition *partition);
bool has_ring(const struct referee *r, int node);
void end_merge(struct referee *r, struct partition *partition);
void check_merge(struct referee *r, struct partition *partition);
void check_turns(struct referee *r, const struct partition *partition);
void check_lease(struct referee *r, int node);
void check_first_event(struct referee *r, int node, const struct event *event);

// --- referee_handover.c ---
// Returns the handover expected after this event, which replaces any earlier expectation. Call
// before the event is applied.
struct handover handover_after(struct referee *r, const struct world_event *world_event);
void observe_vers(struct referee *r, int node, const struct message *vers);
void observe_gone_notification(struct referee *r, int node, int about);
void check_handover(struct referee *r, struct partition *partition);

// --- referee_params.c ---
// Records the node's new parameters.
void observe_params(struct referee *r, int node, const struct params *params);
void expect_params_convergence(struct referee *r, struct partition *partition);
void check_params_convergence(struct referee *r, struct partition *partition);

// --- referee_shares.c ---
void expect_settled(struct referee *r, struct partition *partition);
void check_indices(struct referee *r);
void observe_view(struct referee *r, int node, const struct message *view);
void observe_leave(struct referee *r, struct name name);
void check_settled(struct referee *r, struct partition *partition);
void observe_settled(struct referee *r, int node, const struct event *event);
void observe_settling(struct referee *r, int node);

// --- referee_steady.c ---
void observe_steady(struct referee *r, int node, int64_t until_ns, int64_t epoch);
void observe_unsteady(struct referee *r, int node);
// Call after a fault or action on the node, before its partition is marked as disturbed.
void expect_failover(struct referee *r, int node);
void check_failover(struct referee *r, struct partition *partition);
void check_steady_leaders(struct referee *r);

#endif
