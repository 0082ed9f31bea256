// SPDX-License-Identifier: MIT
// Requests a node's metadata if its messages arrive but its metadata is unknown (rule S7),
// or if a group doubts that it is alive (H4).
#ifndef LIB_LINK_PEER_QUERY_H
#define LIB_LINK_PEER_QUERY_H

#include "core/engine.h"

#include <uv.h>

struct actor_link;

struct peer_query {
    uv_timer_t timer;
    struct json_t *missing; // the nodes without metadata, by name; NULL: none yet
};

void peer_query_open(struct actor_link *link);
void peer_query_close(struct actor_link *link);

// Call when a message from a non-Python node arrives. Schedules queries if its metadata is unknown.
void peer_query_heard(struct actor_link *link, const char *group, struct name node);

// Whether queries can use the topic PREFIX/@/.
bool peer_query_has_topic(const struct actor_link *link);

// Sends a question at once.
void peer_query_ask(const struct actor_link *link, const struct question *question);

// Returns the node's best standing in any group.
enum standing peer_query_standing(const struct actor_link *link, const char *node);

// Ends the queries for a node that has left all groups.
void peer_query_forget(struct actor_link *link, struct name node);

#endif
