// SPDX-License-Identifier: MIT
// The simulated world: nodes that each run the protocol engine on their own clock, and the network
// between them, in virtual time. The world only reports events; referee.h, measure.h and trace.h
// evaluate them.
#ifndef SIM_WORLD_WORLD_H
#define SIM_WORLD_WORLD_H

#include "core/engine.h"
#include "core/membership/silence_times.h"
#include "prng.h"

// Message latency, drawn independently for each receiver.
struct latency {
    int64_t min_ns, max_ns; // bounds of a uniform distribution
    bool tailed; // if set, latency is mostly near `min_ns`, with a long tail up to `max_ns`
};

// Models presence notifications, by which the transport tells nodes that a peer has connected or is
// gone (rule H1). The transport detects starts, exits and link losses immediately.
struct presence_model {
    bool given; // enables presence notifications
    struct latency latency;
    double loss;           // probability that a notification is lost
    int64_t silence_ns;    // time to detect that a node is frozen, cut off or partitioned
    bool restarts_timeout; // only an unbroken silence of that length drops a connection
};

// Whether presence notifications are an MQTT broker's records and wills. A partition is then a
// broken bridge, which causes no notification.
enum records {
    RECORDS_NONE,       // the transport knows exactly who is connected
    RECORDS_RETAINED,   // a node that connects receives the stored records, even of dead nodes
    RECORDS_UNRETAINED, // it receives none, as from a broker that retains nothing for wildcards
};
enum { RECORDS_MAX = 208 }; // nodes in a world with records

// Models how an application reacts to losing its shard index (rule S4): it takes `span` to stop its
// work, and may then report that.
struct drain_model {
    bool given; // enables this model
    struct latency span;
    double silent; // probability that the application never reports that its work has stopped
};

// What a broker does when a second connection arrives with the same client identifier.
enum witness_kind {
    WITNESS_EVICTS,  // it closes the older one, as MQTT requires
    WITNESS_IGNORES, // it serves both
    WITNESS_REFUSES, // it closes the newer one
    WITNESS_MUTES,   // it stops answering the older one, but leaves it open
    WITNESS_KINDS
};

// Models the broker that serves as witness (rule U4).
struct witness_model {
    struct latency latency; // of each direction
    int64_t eviction_ns;    // the longest time for which it still answers a replaced connection
};

enum world_event_type {
    WORLD_EFFECT, // a running engine has emitted `effect`
    WORLD_STARTED,
    WORLD_KILLED,
    WORLD_FROZEN,
    WORLD_THAWED,
    WORLD_CUT,         // the node can neither send nor receive, and is not notified
    WORLD_RECONNECTED, // the node can send and receive again after WORLD_CUT
    WORLD_SEND_ONLY,   // the node stops receiving but can still send, and is not notified
    WORLD_RECEIVES_AGAIN,
    WORLD_RECEIVE_ONLY, // the node's messages are lost, but it still receives, and is not notified
    WORLD_SENDS_AGAIN,
    // The channel for member lists and leases was partitioned; see world_split_view_channel().
    WORLD_VIEW_CHANNEL_SPLIT,
    WORLD_LINK_UP,
    WORLD_LINK_DOWN,
    WORLD_MOVED, // the node has moved to another partition
    WORLD_VALUE,
    WORLD_ENABLED,
    WORLD_DISABLED,
    WORLD_PARAMS,
    WORLD_HANDS_OVER, // the leader hands its leadership to another node
    WORLD_AWAY,       // the node announces an absence (rule S5)
    WORLD_DRAINED,    // the application has stopped working on its old shard (rule S4)
    // the test injected a possibly false presence notification about the node
    WORLD_PRESENCE_INJECTED,
    WORLD_NOTIFIED_GONE, // the node is notified that `about` is gone
};

struct world_event {
    enum world_event_type type;
    int64_t now_ns; // on the world's clock
    int node;
    const struct effect *effect;
    int about; // in WORLD_NOTIFIED_GONE: the node that is reported as gone
};

typedef void world_watch_fn(void *context, const struct world_event *world_event);
// Callback that lets a test choose each message's latency. A negative result drops the message.
typedef int64_t world_latency_fn(void *context, int from, int to);

struct world_config {
    uint64_t seed;
    int64_t begin_ns; // initial time; 0 means one second
    struct params params;
    struct latency latency;
    double loss;       // probability that a delivery is lost
    double duplicates; // probability that a delivery is duplicated
    int64_t broker_ns; // broker's service time per message; 0 means no queueing
    int skew_ppm;      // maximum clock rate error
    int64_t late_ns;   // the most by which a node's timer may fire late
    // Keepalive period; 0 means that the network sends no acknowledgements (rule J3).
    int64_t keepalive_ns;
    // Lease duration of the steady leader; 0 selects the shortest allowed, as in actord (rule L1).
    int64_t steady_lease_ns;
    // Number of redundant network links per node: 2 to 4, for at most 64 nodes; 0 means a single
    // link (rule B1). With several links, latency is always uniform, faults are injected only with
    // world_bond_*(), and there are no presence notifications.
    int links;
    // bit mask of the links that acknowledge packets, as a broker does
    unsigned acknowledging_links;
    bool manual_acks; // acknowledgements come only from world_input()
    bool echoes;      // senders receive their own messages
    struct presence_model hints;
    enum records records;   // needs `hints`
    bool misses_crashes;    // as on Serf, `hints` report only that a node is gone (rule H1)
    bool is_metered;        // the nodes have that profile's default of `ask-after` (rule H6)
    bool denies_questions;  // the broker drops questions about records (rule H4)
    bool manual_presence;   // world_notify_presence() may be called
    enum takeover takeover; // when a node may take over from a leader that is gone (rule H2)
    bool has_roster;        // nodes publish member lists (rule S1)
    // how long membership must be stable before shard indexes are assigned (rule S1)
    int64_t settle_ns;
    // how long a node may take to stop working after it loses its shard index (rule S4)
    int64_t drain_ns;
    struct drain_model work;
    struct witness_model witness;
    uint32_t capacity;                // size of each node table; 0 means ENGINE_NODES_MIN
    world_latency_fn *choose_latency; // if NULL, latency is random
    // Chooses the latency of presence notifications; `from` is the node that they are about.
    world_latency_fn *choose_presence_latency;
    void *choose_context;
    world_watch_fn *watch;
    // The library's part of a node, if one is modelled: it reads application messages, and may keep
    // a message of the engine from being sent. Both take `watch_context`.
    void (*receive_tell)(void *context, int node, const struct message *message);
    bool (*withholds)(void *context, int node, const struct message *message);
    void *watch_context;
};

struct world;

struct world *world_new(const struct world_config *config);
void world_free(struct world *world);

// Adds a stopped node and returns its number, counting from 0. A negative `value` gives the node no
// election value, so that it cannot lead.
int world_add(struct world *world, const char *name, int value);

void world_start(struct world *world, int node); // starts a new process, with its link up
void world_kill(struct world *world, int node);
void world_stop(struct world *world, int node); // shuts the node down gracefully
void world_freeze(struct world *world, int node);
void world_thaw(struct world *world, int node);
void world_cut(struct world *world, int node, bool cut);
// Stalls the node's connection in both directions. The node runs on, and is not notified. All
// packets pass when the stall ends, unless the broker has dropped the connection by then.
void world_stall(struct world *world, int node, bool stalls);
// Makes a node send-only: it receives nothing, not even presence notifications, but its messages
// are delivered.
void world_set_send_only(struct world *world, int node, bool send_only);
// Makes a node receive-only: its messages are lost. Needs a world without acknowledgements.
void world_set_receive_only(struct world *world, int node, bool receive_only);
// Simulates a network partition that affects only member lists and lease messages: those pass only
// between nodes with the same `part`. All nodes start in part 0.
void world_split_view_channel(struct world *world, int node, int part);
void world_link(struct world *world, int node, bool up);
// Connects or disconnects one of several links of a node that is not frozen. The node is notified.
void world_bond_link(struct world *world, int node, int link, bool up);
// Moves one of a node's redundant links to a network segment; with `cut`, the link drops all
// packets. Packets pass only within a segment, initially segment 0. The node is not notified.
void world_bond_route(struct world *world, int node, int link, int segment, bool cut);
// Moves a node to a network partition. Nodes in different partitions cannot communicate. All nodes
// start in partition 0.
void world_set_partition(struct world *world, int node, int partition);
void world_set_value(struct world *world, int node, int value);
// Sets the node's leadership preference, which applies from its next start (rule S3).
void world_set_preference(struct world *world, int node, struct preference preference);
void world_set_skew(struct world *world, int node,
                    int ppm); // its clock's rate error, before it starts
// Sets the node's initial parameters, which apply at its next start (rule V1).
void world_set_initial_params(struct world *world, int node, const struct params *params);
// Gives the node the minimal profile, from its next start on (rule S9).
void world_set_minimal(struct world *world, int node, bool is_minimal);
// Sets the node's `ask-after` from its next start on: 0 for the default, or NEVER (rule H6).
void world_set_ask_after(struct world *world, int node, int64_t ask_after_ns);
// Gives the node a keepalive of its own from its next start on, which its presence record has.
// `silence_ns` replaces that of the presence model for this node.
void world_set_keepalive(struct world *world, int node, int64_t keepalive_ns, int64_t silence_ns);
// Makes the node a firmware core from its next start on, which uses only the main channel.
void world_set_firmware(struct world *world, int node);
// Puts the node behind a bridge that passes no questions about records to it (rule H4).
void world_block_questions(struct world *world, int node);
// Makes the first `count` nodes the voters of this node, from its next start on (rule U1).
void world_set_voters(struct world *world, int node, int count);
// Stops or starts the witness. A stop closes all of its connections.
void world_run_witness(struct world *world, bool runs);
// Restarts the witness as another kind of broker.
void world_replace_witness(struct world *world, enum witness_kind kind);
// Makes the witness's name lead this node to one of several independent brokers; the first is 0.
void world_move_witness(struct world *world, int node, int broker);
// Blocks or unblocks the path between the node and the witness. The node is not notified.
void world_cut_witness(struct world *world, int node, bool cut);
void world_enable(struct world *world, int node, bool enabled);
// Makes the node announce an absence of `span_ns` (rule S5).
void world_away(struct world *world, int node, int64_t span_ns);
// Tells the node that its application has stopped working on its old shard (rule S4).
void world_drained(struct world *world, int node);
// Sets whether the node keeps its lease after stepping down, until its work has stopped (rule L7).
void world_retain(struct world *world, int node, bool retains);
// Makes the node hand its turn as turn holder over to `successor` (rule H2).
void world_hand_over_turn(struct world *world, int node, int successor);
// Makes the node hand the steady role over to `successor`, or to any candidate if that is negative
// (rule L5). Returns false if the node refuses.
bool world_hand_over_steady(struct world *world, int node, int successor);
// Passes any input to a running node. The world sets its time.
void world_input(struct world *world, int node, struct input input);
// Broadcasts an application message from the node (rule S6).
void world_tell(struct world *world, int node, const struct message *message);
// Tells node `to` that node `about` is present (`here`) or gone, whether or not that is true.
void world_notify_presence(struct world *world, int about, int to, bool here);
void world_set_params(struct world *world, int node, const struct params *params);
// Broadcasts a copy of a message from outside the simulation to partition 0, with normal latency.
void world_inject(struct world *world, const struct message *message);

// Processes all events up to `until_ns`.
void world_run(struct world *world, int64_t until_ns);

int64_t world_now_ns(const struct world *world);
int64_t world_next_ns(const struct world *world); // the time of the next event, or NEVER
int world_count(const struct world *world);
const char *world_name(const struct world *world, int node);
int world_find(const struct world *world, struct name name); // -1 if no node has that name
struct link_kind world_link_kind(const struct world *world, int node);
int world_partition(const struct world *world, int node);
bool world_is_running(const struct world *world, int node); // also true if frozen or cut off
bool world_is_frozen(const struct world *world, int node);
bool world_is_cut(const struct world *world, int node);
bool world_is_send_only(const struct world *world, int node);
bool world_is_receive_only(const struct world *world, int node);
bool world_is_up(const struct world *world, int node); // running, with its link up
struct voting_status world_voting_status(const struct world *world, int node); // of a running node
bool world_is_ready(const struct world *world, int node);
struct preference world_preference(const struct world *world, int node);
// Returns when the node's turn as turn holder ends, on the simulation's clock, or 0 if the node is
// not that leader.
int64_t world_tagged_until_ns(const struct world *world, int node);
// Returns when the node's lease as steady leader ends, or 0 if it has none.
int64_t world_steady_until_ns(const struct world *world, int node);
int64_t world_local_ns(const struct world *world, int node); // the node's own clock now
// Converts a time on the node's own, drifting clock to simulation time.
int64_t world_time_of(const struct world *world, int node, int64_t local_ns);
// Returns the number of message deliveries so far, counting each receiver of a message.
uint64_t world_deliveries(const struct world *world);
struct engine *world_engine(struct world *world, int node); // NULL while the node is not running
struct prng *world_prng(struct world *world);

// Parses the name of a takeover mode (rule H2). Returns false if the name is unknown.
bool takeover_parse(const char *name, enum takeover *takeover);

#endif
