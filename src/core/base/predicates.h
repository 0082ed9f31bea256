// SPDX-License-Identifier: MIT
// Read-only queries and derived times, shared by all higher layers of the core.
#ifndef CORE_BASE_PREDICATES_H
#define CORE_BASE_PREDICATES_H

#include "engine_state.h"

// Random delays grow by one gap for every LARGE_GROUP nodes, to spread the load (rule M5).
enum { LARGE_GROUP = 32 };

// The value that this node puts into its beacons: none while it is unhealthy (rule J2).
struct value offered_value(const struct engine *e);

// Whether this node is ready: it is enabled and healthy, and has a value.
bool is_ready(const struct engine *e);

// Whether the transport is connected and this node has not stopped.
bool is_linked(const struct engine *e);

// Whether the message is a Python node's `vers`, which has no nonce and carries only the group's
// parameters (rule X1).
bool is_python_params(const struct message *m);

// Whether the node gets no more turns because it is gone (rule H1). A node that is gone only
// because its lease or the questions to it timed out keeps its turns (rules L1, H6).
bool is_out_of_rotation(const struct node *node);

// Returns the head: the sender of the current turn's beacon. The ring must not be empty.
node_id head_id(const struct engine *e);

bool head_is_me(const struct engine *e);

// Whether the node counts as a Python node, because it has not shown that it runs actord (rule X1).
bool is_python_node(const struct engine *e, node_id id);

// How many nodes use the current parameters (rule V1).
enum params_usage current_params_usage(const struct engine *e);

bool holds_turn(const struct engine *e);

// Whether this node has sent a beacon, for a new or a renewed turn (rule D2), and is still waiting
// for competing beacons (rule W2).
bool turn_is_pending(const struct engine *e);

// Whether packets go through a server that acknowledges them: a broker, or a Serf agent. Only such
// a transport has a keepalive (rule J3).
bool has_server(const struct engine *e);

// Whether the transport has yet to acknowledge the last packet sent (rule J6).
bool link_ack_is_outstanding(const struct engine *e);

// Whether the connection is slow: the last acknowledgement took longer than a gap, or the awaited
// one is that late already (rule J6).
bool link_is_slow(const struct engine *e);

// Whether the keepalive has timed out: the transport has acknowledged no recent packet (rule J3).
bool ack_is_stale(const struct engine *e);

// Returns the value of the head's beacon, or null if the head is no longer ready (rule P1). The
// ring must not be empty.
struct value head_value(const struct engine *e);

// Returns the period, cycle + 2.5 gaps: the longest normal time between two beacons. By then every
// node in the schedule should have sent its own (rule D1).
int64_t beacon_period_ns(const struct engine *e);

// Two beacons collide if they are less than this time apart: 2.125 gaps (rules F2, Y1). Two gaps
// would suffice; the rest allows for clock error.
int64_t collision_window_ns(const struct engine *e);

// Returns how long a node must wait after another node's beacon before it sends its own: 2.25 gaps
// (rule W1). Even with clock error, the two beacons then do not collide.
int64_t collision_wait_ns(const struct engine *e);

// Returns the regular time from one beacon to the next, reduced a little for clock error. A beacon
// that comes sooner counts as early (rule Y1).
int64_t on_schedule_ns(const struct engine *e);

// Returns the stagger delay of the node at `position` on the ring: gap * (1 - 1/2^position). It
// keeps the nodes from all responding to one message at once (rules J1, F3, V1).
int64_t stagger_ns(const struct engine *e, int position);

// A random time from 0 to `most_ns`.
int64_t random_up_to_ns(const struct engine *e, int64_t most_ns);

// Whether the group is large, with 32 or more other nodes (rule M5).
bool group_is_large(const struct engine *e);

// Returns a random delay of up to one gap, or longer in a large group (rule M5).
int64_t random_delay_ns(const struct engine *e);

// Nodes that the member list omits introduce themselves at random within this time. It grows with
// their number, to avoid a burst of messages (rule M5).
int64_t left_out_span_ns(const struct engine *e);

// Hashes the value and the history of a beacon or `hist`, to detect duplicates (rules F4, J5).
uint64_t message_content_hash(const struct message *m);

inline int64_t earlier(int64_t a_ns, int64_t b_ns)
{
    return a_ns < b_ns ? a_ns : b_ns;
}

inline int64_t later(int64_t a_ns, int64_t b_ns)
{
    return a_ns > b_ns ? a_ns : b_ns;
}

void store_value(struct stored_value *to, struct value from);

// Returns a view of the stored value, without copying its bytes.
struct value stored_value(const struct stored_value *value);

#endif
