// SPDX-License-Identifier: MIT
// This node's own presence: announces its metadata to the other nodes. If the transport cannot
// carry metadata or the link has keys, each group sends the metadata in packets (PROTOCOL.md S6).
#ifndef LIB_LINK_ANNOUNCE_H
#define LIB_LINK_ANNOUNCE_H

#include <stdbool.h>
#include <uv.h>

struct actor_link;

struct announcer {
    uv_timer_t timer;
    int left;        // the number of packets still to send to each group
    bool is_pending; // the metadata has changed: announce_node() is due
    bool has_failed; // the last announcement failed; the error was logged
};

void announce_open(struct actor_link *link);
void announce_close(struct actor_link *link);

// Announces the metadata now, if the metadata has changed.
void announce_node(struct actor_link *link);

// Defers announce_node() to the next loop iteration, so that several changes share an announcement.
void announce_soon(struct actor_link *link);

// Must follow each link-up.
void announce_link_up(struct actor_link *link);

// Schedules one packet for a node that has just joined or has asked, if metadata travels in
// packets. All members do so, and a random delay spreads their packets over a second.
void announce_to_newcomer(struct actor_link *link);

// The `announce` callback of struct peers_ops. `context` is the link.
int announce_publish(void *context, const char *about);

#endif
