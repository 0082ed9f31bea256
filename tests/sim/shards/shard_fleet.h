// SPDX-License-Identifier: MIT
// Hosts that work on shards in a simulated world. The fleet adds what the world lacks: the
// application, acknowledgements that take time, stalled connections and overflowing queues.
#ifndef SIM_SHARDS_SHARD_FLEET_H
#define SIM_SHARDS_SHARD_FLEET_H

#include "shard_referee.h"
#include "sim/world/event_heap.h"
#include "sim/world/world.h"

struct shard_fleet_config {
    struct world_config
        world; // the fleet sets the callbacks; `keepalive_ns` selects acknowledgements
    int hosts;
    uint32_t count;
    bool has_extremes;   // most latencies and stop times are the least or the greatest
    int64_t stop_max_ns; // how long work may take to stop; 0: the hosts do not retain shards
    int64_t step_ns;     // without retention, work begins a step of this length just before a stop
    int64_t clocks_off_ns; // how far the wall clocks may be apart
    FILE *trace;           // may be NULL
};

struct shard_host {
    void *memory;
    int64_t layout;
    uint32_t process, connection; // count the starts, and the connections
    bool is_healthy, is_enabled;
    bool is_leaving;      // the process exits when it has no shard left
    int64_t stall_end_ns; // until then, the connection passes nothing on and loses nothing
    int64_t loss_end_ns;  // until then, the receive queue overflows
    int64_t latency_ns;   // of the messages from this host; negative: random
};

struct shard_fleet {
    struct shard_fleet_config config;
    struct world *world;
    struct prng prng;
    struct event_heap actions;
    uint64_t messages; // of the type `shards`
    struct shard_host hosts[SHARD_HOSTS_MAX];
    struct shard_referee referee;
};

struct shard_fleet *shard_fleet_new(const struct shard_fleet_config *config);
void shard_fleet_free(struct shard_fleet *fleet);
void shard_fleet_run(struct shard_fleet *fleet, int64_t span_ns);

// Starts a process. A `layout` of 0 stands for the count.
void shard_fleet_start(struct shard_fleet *fleet, int host, int64_t layout);
// The following need a process that runs and is not frozen.
void shard_fleet_leave(struct shard_fleet *fleet, int host);
void shard_fleet_enable(struct shard_fleet *fleet, int host, bool is_enabled);
void shard_fleet_set_health(struct shard_fleet *fleet, int host, bool is_healthy);

// Checks that the shards are divided evenly among the hosts that are able to work.
void shard_fleet_check_balance(struct shard_fleet *fleet);

#endif
