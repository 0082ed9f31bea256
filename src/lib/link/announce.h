// SPDX-License-Identifier: MIT
// Announces this node's metadata (addresses, tags, groups) to the other nodes. If the transport
// cannot carry metadata or the link is encrypted, each group sends the metadata in its own packets
// instead (rule S6).
#ifndef LIB_LINK_ANNOUNCE_H
#define LIB_LINK_ANNOUNCE_H

#include <stdbool.h>
#include <stddef.h>
#include <uv.h>

struct actor_link;
struct json_t;

struct announcer {
    uv_timer_t timer;
    int left;            // the number of packets still to send to each group
    bool is_pending;     // announce_node() must run in the next loop iteration
    bool has_failed;     // the last announcement failed; the error was logged
    bool has_cut_labels; // a packet has lacked labels; that was logged
};

void announce_open(struct actor_link *link);
void announce_close(struct actor_link *link);

// Announces the metadata now, if the metadata has changed.
void announce_node(struct actor_link *link);

// Defers announce_node() to the next loop iteration, so that several changes share an announcement.
void announce_soon(struct actor_link *link);

// Announces this node again. Call each time a transport has connected.
void announce_link_up(struct actor_link *link);

// Schedules one packet with this node's metadata, for a node that has just joined or has requested
// it. Every member responds, so the packet is delayed randomly by up to a second. Does nothing
// unless `announces_in_packets` is set.
void announce_to_newcomer(struct actor_link *link);

// Like peers_fit_announcement(), and warns once if labels do not fit.
char *announce_fit(struct actor_link *link, size_t max);

// The `announce` callback of struct peers_ops. `context` is the link.
int announce_publish(void *context, const char *about);

// Whether another process's announcement, which may be NULL, lists one of this link's groups.
bool announce_shares_group(const struct actor_link *link, const struct json_t *about);

#endif
