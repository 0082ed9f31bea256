// SPDX-License-Identifier: MIT
// A link is a node's connection to the other nodes: one or more transports, one event loop and one
// timer, shared by any number of groups.
#ifndef LIB_LINK_LINK_H
#define LIB_LINK_LINK_H

#include "context.h"

// Whether the link already has this group.
bool link_has_group(const struct actor_link *link, const char *group);

// Adds a group that the link does not have yet, and announces it. Returns false if memory runs out.
bool link_add_group(struct actor_link *link, struct link_group *handle);

// Removes a group, announces the change, and re-arms the timer. Must not be called while the output
// of an election engine is being processed.
void link_remove_group(struct actor_link *link, struct link_group *handle);

// Tells a newly added group which of its members are already known to be present.
void link_replay_presence(struct actor_link *link, const struct link_group *handle);

// Marks a group as having pending requests or a new deadline, and calls link_run_deferred().
void link_schedule_requests(struct actor_link *link, struct link_group *handle);

// Asks the link to notify the group when a packet sent at or after `sent_ns` is acknowledged
// (rule J3). A group that is already waiting keeps its earlier time.
void link_await_ack(struct actor_link *link, struct link_group *handle, int64_t sent_ns);

// Runs deferred work (shutdown, changes of the link's state, requests) and re-arms the timer. Must
// follow each step and each request. Does nothing inside an application callback, and is called
// again afterwards.
void link_run_deferred(struct actor_link *link);

// Ends the wait of every connection for its next attempt; see retry() of actor_transport_info.
void link_retry(struct actor_link *link, bool has_changed);

// Sets how quickly the transports reconnect; see actor_link_set_urgent().
void link_set_pace(struct actor_link *link, bool is_urgent);

// Loads the keys for packet encryption, if the link has a keys file. A failure keeps the previous
// keys, and returns ACTOR_EINVAL with a message in `error_text`.
int link_load_keys(struct actor_link *link, char *error_text, size_t error_size);

// Closes and frees the link. Its loop must not be running.
void link_close(struct actor_link *link);

#endif
