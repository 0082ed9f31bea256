// SPDX-License-Identifier: MIT
// The library's functions that only the agent may call. They are not installed, and may change.
#ifndef LIB_PRIVATE_AGENT_CALLS_H
#define LIB_PRIVATE_AGENT_CALLS_H

#include <stdbool.h>
#include <stdint.h>

struct actor;
struct actor_link;
struct actor_client;
struct actor_link_config;

// Makes a link without a key limit its presence record as if it had one (rule K6).
void link_config_limit_record(struct actor_link_config *config);

// What decides how soon a node of the Python package gets a turn, and so is heard (rule X1).
struct python_status {
    bool is_present, is_on_ring; // each is true of some Python node
    uint32_t full_ring_size;     // 0: the ring has room
};

struct python_status group_python_status(const struct actor *actor);

// Whether another node has asked for the steady role (rule L2).
bool group_has_asked(const struct actor *actor, const char *node);

// Sets whether this node takes each turn twice, so that an unknown Python node sends a beacon.
void group_seek_python(struct actor *actor, bool seeks);

// Returns when the lease of the steady leader ends, or 0 if no other node has one. Each heartbeat
// moves that time, and a release clears it. A strict group has no such lease.
int64_t group_followed_until_ns(const struct actor *actor);

// States in the presence record which absence this node will announce when it stops; 0: none.
void link_set_away(struct actor_link *link, int64_t away_ns);

// Sets the announcement's field `wait` to a text of wait_field_write(), or removes it for NULL.
void link_set_wait(struct actor_link *link, const char *json);

// Whether the transport has reported the node's presence record on this connection, and still holds
// it. The record may be that of a dead node, and is not authenticated.
bool link_has_record(struct actor_link *link, const char *node);

// Prepares a new client for the messages of devices, before its link's loop runs again. The client
// then receives packets of up to 1 MiB, and reconnects as quickly as an urgent link.
void client_serve_watches(struct actor_client *client);

// Call at ACTOR_CLIENT_DOWN if a request has caused the loss, and will not be repeated soon. The
// client then reconnects without a backoff.
void client_excuse_loss(struct actor_client *client);

// Reports, once for each URL, the bytes of the connections that actor_link_transports() does not
// count: clients, witnesses and a station's stand-in. Closed ones stay included.
typedef void link_traffic_fn(void *context, const char *url, uint64_t sent, uint64_t received);
void link_visit_side_traffic(struct actor_link *link, link_traffic_fn *visit, void *context);

// What a node needs its turns for (rule S10).
enum turn_need {
    TURNS_KEPT,  // not for work, but it takes them anyway; an agent's default
    TURNS_USED,  // for work, which it announces
    TURNS_SPARE, // for nothing, so on one broker it leaves them to the members that use them
};

void group_set_turn_need(struct actor *actor, enum turn_need need);

#endif
