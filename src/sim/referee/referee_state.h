// SPDX-License-Identifier: MIT
// Internals shared by the files of the invariant checker: the observed state of each node and
// network partition, the time bounds, and the individual checks. Each check is called when its
// inputs change.
#ifndef SIM_REFEREE_REFEREE_STATE_H
#define SIM_REFEREE_REFEREE_STATE_H

#include "referee.h"
#include "sim/world/slots.h"
#include "views.h"

enum { PARTITIONS_MAX = 64, NOBODY = -1 };

// The externally observed state of a node.
struct node_state {
    bool tagged;
    int64_t until_ns; // when the node's turn as leader ends, on the simulation's clock
    uint64_t slot;    // sequence number of the last leadership turn that the node reported
    // The check for two simultaneous leaders (invariant I1) ignores this node before this time,
    // because the node may not have read its queued messages yet.
    int64_t counts_ns;
    // The check for two leaders ignores this node before this time, to let it catch up with its
    // partition after a network change.
    int64_t met_ns;
    int64_t ready_ns;  // the time since which the node is eligible to lead, or NEVER
    bool unable;       // running, but not eligible to lead
    int64_t cut_ns;    // the time since which the node is cut off from the network, or NEVER
    bool send_only;    // the node can send but receives nothing
    bool receive_only; // the node receives, but its messages are lost
    // The node's messages were already being lost when it last became the steady leader.
    bool leads_unheard;
    // The node's turn as leader ended while it was frozen, so its next event must report that.
    bool untag_is_overdue;
    // Hashes of the leader rotation and of the leader's name that the node last reported, or 0.
    uint64_t ring, head;
    int64_t cycle_ns, gap_ns; // the node's cycle and gap; 0 until it reports them
    struct params params;     // all of the node's current parameters
    // The partition's count of leadership turns when this node last led, or when the last fault was
    // injected. Used to detect a node that never gets a turn.
    uint64_t slots_seen;
    int64_t led_ns;      // when the node last started a turn as leader
    int64_t beacon_ns;   // when the node last broadcast a claim of the turn (a beacon)
    int64_t notified_ns; // when the node was notified that the last leader is gone, or NEVER
    bool on_ring;        // the node believes that it is part of the leader rotation
    int at, side;        // the node's current and previous network partition
    // since its last change of partition, the node has reported that partitions merged
    bool recovered;
    // when the node's lease as steady leader ends; 0 if it has none
    int64_t steady_ns;
    int64_t leads_since_ns; // when the node last became the steady leader
    // Until when this node's earlier processes were still catching up after a network change (their
    // `met_ns`). Their lease may outlive them.
    int64_t former_met_ns;
    // when the node's last reported lease ends; kept even if the process dies
    int64_t promised_ns;
    int64_t reported_ns;     // when the node last reported that it acquired or renewed its lease
    int64_t epoch, epoch_ns; // the node's last epoch (fencing token) as leader, and its start
    uint32_t index;          // the node's shard index, or 0 if it has none (rule S2)
    bool settling;           // the node last reported that it is waiting for a shard index
    uint64_t shares; // hash of the member list in which the node last had a shard index (rule S4)
    int64_t settled_ns; // when the node last got a shard index
    int64_t began_ns;   // when the node's process started
    int64_t linked_ns;  // when the node last connected to the network
    int64_t frozen_ns, thawed_ns;
    int64_t left_ns;    // when a peer last reported that this node left
    int64_t touched_ns; // when the simulation last injected a fault or an action on this node
    // When the node lost its shard index and began to stop the work for that index; NEVER if no
    // such work is left.
    int64_t drain_start_ns;
};

// An expected takeover: a leader's turn has ended early, and a successor must lead in time
// (invariant I15).
struct handover {
    int holder;          // the outgoing leader; NOBODY if no handover is expected
    int64_t beacon_ns;   // when the outgoing leader sent the broadcast that claimed its turn
    int64_t resigned_ns; // when the outgoing leader announced that it resigns, or NEVER
    bool has_successor;  // the outgoing leader named a successor when it resigned
};

// A network partition: a set of nodes that can reach each other.
struct partition {
    int64_t turn_ns;      // when a node last became or was renewed as turn holder, or NEVER
    int64_t disturbed_ns; // when the simulation last injected a fault or an action on a node here
    // When to check next that the partition has not been leaderless too long (invariant I2).
    int64_t check_ns;
    // After network partitions have merged: the deadline for all nodes to agree on one leader;
    // otherwise NEVER (invariant I4).
    int64_t merge_by_ns;
    int64_t moved_ns; // when nodes last entered or left the partition
    uint64_t turns;   // number of leadership turns since nodes last entered or left the partition
    // The merged partitions were separate for so long that a node must detect and report the merge
    // (invariant I4).
    bool can_detect_merge;
    int64_t overlap_ns; // the time since which two nodes are both leader, or NEVER (invariant I8)
    // number of the leadership turn in which a node last failed or became ineligible
    uint64_t left_slot;
    int last_sender; // the node that last claimed a leadership turn, or NOBODY
    struct handover handover;
    struct slots slots; // counts of leadership turns and of their claims, for the whole run
    // counts of leadership turns and of their claims, since the group became stable
    struct slots steady;
    // the current leader started late, because the expected one did not announce itself
    bool is_late;
    int64_t settles_ns;     // deadline for all nodes to have a shard index (invariant I12)
    int64_t converge_by_ns; // deadline for all nodes to have the same parameters (invariant I16)
    // The time since which there are two steady leaders, or NEVER (invariant I17).
    int64_t steady_overlap_ns;
    // When a node last reported gaining, renewing or losing its lease as steady leader (invariant
    // I19).
    int64_t led_ns;
    int64_t failover_by_ns; // deadline for the next steady leader, or NEVER (invariant I19)
};

struct referee {
    const struct world *world;
    struct referee_config config;
    struct node_state *nodes;
    int node_count;
    struct partition partitions[PARTITIONS_MAX];
    int partition_count;
    int64_t index_check_ns; // time of the next check for duplicate shard indexes (invariant I10)
    struct views *views;
    // A node has become the steady leader, so check that there is no second one (invariant I17).
    bool steady_check_is_due;
    int *holders; // scratch array: the owner of each shard index
    int *tagged;  // the nodes that are the turn holder now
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
void observe_unsteady(struct referee *r, int node, enum untag_reason reason);
// Call after each renewal of the leader's lease.
void check_receive_only_leader(struct referee *r, int leader);
// Sets the deadline for a new steady leader after a fault or action on the node. Call it before the
// partition's `disturbed_ns` is updated for that fault.
void expect_failover(struct referee *r, int node);
void check_failover(struct referee *r, struct partition *partition);
void check_steady_leaders(struct referee *r);

#endif
