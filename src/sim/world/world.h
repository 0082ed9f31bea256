// SPDX-License-Identifier: MIT
// The simulated world: engines with their own clocks, and the network between them, in virtual
// time. The world only reports events; referee.h, measure.h and trace.h observe them.
#ifndef SIM_WORLD_WORLD_H
#define SIM_WORLD_WORLD_H

#include "core/engine.h"
#include "prng.h"

// Message latency, drawn independently for each receiver.
struct latency {
    int64_t min_ns, max_ns; // bounds of a uniform distribution
    bool tailed;            // instead, mostly near `min_ns` with a long tail up to `max_ns`
};

// Presence notifications (H1). Starts, exits and link losses are detected immediately.
struct presence_model {
    bool given; // enables presence notifications
    struct latency latency;
    double loss;        // probability that a notification is lost
    int64_t silence_ns; // time to detect that a node is frozen, cut off or partitioned
};

// S4: models an application that loses its index. The application drains for `span`, and may then
// report that it has drained.
struct drain_model {
    bool given; // enables this model
    struct latency span;
    double silent; // probability that the application never reports
};

enum world_event_type {
    WORLD_EFFECT, // `effect` of a running engine
    WORLD_STARTED,
    WORLD_KILLED,
    WORLD_FROZEN,
    WORLD_THAWED,
    WORLD_CUT,         // the node can neither send nor receive, and is not notified
    WORLD_RECONNECTED, // the cut has ended
    WORLD_SEND_ONLY,   // the node becomes send-only, and is not notified
    WORLD_RECEIVES_AGAIN,
    WORLD_VIEW_CHANNEL_SPLIT, // the node's side channel (GROUP/@) was partitioned; see
                              // world_split_view_channel()
    WORLD_LINK_UP,
    WORLD_LINK_DOWN,
    WORLD_MOVED, // to another partition
    WORLD_VALUE,
    WORLD_ENABLED,
    WORLD_DISABLED,
    WORLD_PARAMS,
    WORLD_HANDS_OVER,        // the node hands over its turn or its steady role
    WORLD_AWAY,              // S5: the node announces an absence
    WORLD_DRAINED,           // S4: the application reported that it has drained
    WORLD_PRESENCE_INJECTED, // a presence notification about the node was injected, true or false
    WORLD_NOTIFIED_GONE,     // the node is notified that `about` is gone
};

struct world_event {
    enum world_event_type type;
    int64_t now_ns; // on the world's clock
    int node;
    const struct effect *effect;
    int about; // for WORLD_NOTIFIED_GONE
};

typedef void world_watch_fn(void *context, const struct world_event *world_event);
// Lets an adversary choose a message's latency. A negative result drops the message.
typedef int64_t world_latency_fn(void *context, int from, int to);

struct world_config {
    uint64_t seed;
    int64_t begin_ns; // initial time; 0 means one second
    struct params params;
    struct latency latency;
    double loss;             // probability that a delivery is lost
    double duplicates;       // probability that a delivery is duplicated
    int64_t broker_ns;       // broker's service time per message; 0 means no queueing
    int skew_ppm;            // maximum clock rate error
    int64_t late_ns;         // maximum timer delay
    int64_t lease_ns;        // 0 means that the network sends no acknowledgements (J3)
    int64_t steady_lease_ns; // L1; 0 selects the shortest lease, as in actord
    // B1: 2 to 4 links, for at most 64 nodes; 0 means one. Several links have only uniform latency
    // and the faults of world_bond_*(), and no presence notifications.
    int links;
    unsigned acknowledging_links; // a bit for each link that acknowledges, like a broker
    bool echoes;                  // senders receive their own messages
    struct presence_model hints;
    bool manual_presence;   // world_notify_presence() may be called
    enum takeover takeover; // H2
    bool has_roster;        // S1
    int64_t settle_ns;      // S1
    int64_t drain_ns;       // S4
    struct drain_model work;
    uint32_t capacity;                         // size of each node table; 0 means ENGINE_NODES_MIN
    world_latency_fn *choose_latency;          // if NULL, latency is random
    world_latency_fn *choose_presence_latency; // likewise for notifications; `from` is the subject
    void *choose_context;
    world_watch_fn *watch;
    void *watch_context;
};

struct world;

struct world *world_new(const struct world_config *config);
void world_free(struct world *world);

// Adds a stopped node and returns its number, counting from 0. A negative value means null.
int world_add(struct world *world, const char *name, int value);

void world_start(struct world *world, int node); // as a new process, with its link up
void world_kill(struct world *world, int node);
void world_stop(struct world *world, int node); // graceful shutdown
void world_freeze(struct world *world, int node);
void world_thaw(struct world *world, int node);
void world_cut(struct world *world, int node, bool cut);
// Makes a node send-only: it receives nothing, not even presence notifications, but its messages
// are delivered.
void world_set_send_only(struct world *world, int node, bool send_only);
// Partitions only the side channel (GROUP/@): its packets pass only between nodes of the same part.
// All nodes start in part 0.
void world_split_view_channel(struct world *world, int node, int part);
void world_link(struct world *world, int node, bool up);
// Connects or disconnects one of several links of a node that is not frozen. The node is notified.
void world_bond_link(struct world *world, int node, int link, bool up);
// Moves one of several links of a node to a segment, and silences the link if `cut`. A link carries
// packets only within a segment; all start in segment 0. The node is not notified.
void world_bond_route(struct world *world, int node, int link, int segment, bool cut);
// Moves a node to a network partition. Nodes in different partitions cannot communicate. All nodes
// start in partition 0.
void world_set_partition(struct world *world, int node, int partition);
void world_set_value(struct world *world, int node, int value);
void world_set_preference(struct world *world, int node,
                          struct preference preference); // S3: applies at next start
// V1: sets the node's initial parameters, which apply at its next start.
void world_set_initial_params(struct world *world, int node, const struct params *params);
void world_enable(struct world *world, int node, bool enabled);
void world_away(struct world *world, int node, int64_t span_ns); // S5
void world_drained(struct world *world, int node);               // S4: the application has drained
void world_hand_over_turn(struct world *world, int node, int successor);   // H2
void world_hand_over_steady(struct world *world, int node, int successor); // L5
// Sends a presence notification, true or false, to one node.
void world_notify_presence(struct world *world, int about, int to, bool here);
void world_set_params(struct world *world, int node, const struct params *params);
// Broadcasts a copy of a message from outside the simulation to partition 0, with normal latency.
void world_inject(struct world *world, const struct message *message);

// Processes all events up to `until_ns`.
void world_run(struct world *world, int64_t until_ns);

int64_t world_now_ns(const struct world *world);
int world_count(const struct world *world);
const char *world_name(const struct world *world, int node);
int world_partition(const struct world *world, int node);
bool world_is_running(const struct world *world, int node); // also true if frozen or cut off
bool world_is_frozen(const struct world *world, int node);
bool world_is_cut(const struct world *world, int node);
bool world_is_send_only(const struct world *world, int node);
bool world_is_up(const struct world *world, int node); // running, with its link up
bool world_is_ready(const struct world *world, int node);
struct preference world_preference(const struct world *world, int node);
// Returns the end of the node's tag on the world's clock, or 0 if the node is not tagged.
int64_t world_tagged_until_ns(const struct world *world, int node);
int64_t world_steady_until_ns(const struct world *world, int node); // likewise for the steady role
// Converts a time on the node's clock to the world's clock.
int64_t world_time_of(const struct world *world, int node, int64_t local_ns);
uint64_t world_deliveries(const struct world *world); // counts each message once per receiver
struct prng *world_prng(struct world *world);

// H2: parses the name of a takeover mode. Returns false if the name is unknown.
bool takeover_parse(const char *name, enum takeover *takeover);

#endif
