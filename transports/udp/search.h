// SPDX-License-Identifier: MIT
// Looks for the group on the other interfaces, for a multicast link without `iface` that has not
// heard another host yet.
#ifndef TRANSPORTS_UDP_SEARCH_H
#define TRANSPORTS_UDP_SEARCH_H

#include "datagram.h"
#include "multicast.h"
#include "transports/common/channel_table.h"

struct search;

// The pointers must stay valid until search_close().
struct search_owner {
    struct actor_transport *transport;
    const struct actor_transport_config *config;
    const struct udp_endpoint *endpoint;
    struct channel_entry *const *groups;
    uint64_t *sent_bytes;
    unsigned moves; // how many moves have not ended the search
    datagram_filter_fn *is_from_member;
    // A node at `member` has been heard on the usable interface `name`. May call search_close().
    void (*found)(struct actor_transport *transport, const char *name,
                  const union udp_address *member);
};

// Starts to listen on the interfaces. Returns NULL if that is not possible.
struct search *search_open(const struct search_owner *owner, const struct udp_indexes *interfaces);

// Whether the search runs on exactly these interfaces.
bool search_covers(const struct search *search, const struct udp_indexes *interfaces);

// Starts the probes, unless they have begun. Call after sending a packet on the interface in use: a
// member that hears only the probes would leave that interface, even if the two nodes share it.
void search_start_probes(struct search *search);

// Frees the search when its handles have closed. Accepts NULL.
void search_close(struct search *search);

#endif
