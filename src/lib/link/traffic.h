// SPDX-License-Identifier: MIT
// Counts the bytes of the connections that come and go beside a link's transports: clients,
// witnesses and a station's stand-in. The link keeps their sums for each URL.
#ifndef LIB_LINK_TRAFFIC_H
#define LIB_LINK_TRAFFIC_H

#include "lib/bond/transport_slot.h"

typedef void count_bytes_fn(struct actor_transport *transport, uint64_t *sent, uint64_t *received);

// Adds what the open `connection` has moved since the last call.
void traffic_collect(struct actor_link *link, struct transport_slot *connection,
                     count_bytes_fn *count_bytes);

void traffic_free(struct actor_link *link);

#endif
