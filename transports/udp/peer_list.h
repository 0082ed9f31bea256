// SPDX-License-Identifier: MIT
// The peers that a unicast URL lists, and the lookups that keep their addresses current.
#ifndef TRANSPORTS_UDP_PEER_LIST_H
#define TRANSPORTS_UDP_PEER_LIST_H

#include "transports/common/host.h"
#include "udp_socket.h"

enum { PEER_ADDRESSES_MAX = 32, PEER_HOST_MAX = 256 };

// One `peer` option. A name may stand for several hosts.
struct listed_peer {
    struct peer_list *list;
    char host[PEER_HOST_MAX];
    int port;
    bool is_name;
    bool is_pending;           // the first lookup has not ended
    int error;                 // result of the last getaddrinfo()
    struct resolver *resolver; // the running lookup, or NULL
    size_t address_count;      // a failed lookup keeps the previous addresses
    union udp_address addresses[PEER_ADDRESSES_MAX];
};

struct peer_list {
    const struct actor_transport_config *config;
    void (*changed)(void *context); // a lookup has had a new result; called from the loop
    void *context;
    size_t count;
    struct listed_peer *peers;
};

// Reads the `peer` options of list->config; `port` is the default. Returns 0, -EINVAL with a
// message, or -ENOMEM. Call peer_list_close() in either case.
int peer_list_open(struct peer_list *list, int port, char error_text[HOST_REASON_MAX]);

// Cancels the lookups and frees the peers. Accepts a zeroed list.
void peer_list_close(struct peer_list *list);

// Starts a lookup of each name that has none running.
void peer_list_resolve(struct peer_list *list);

bool peer_list_has_names(const struct peer_list *list);

// Returns the first peer whose first lookup has not ended, or NULL.
const struct listed_peer *peer_list_pending(const struct peer_list *list);

// Returns the first peer that has no address because the name service has failed, or NULL. A name
// that is known not to exist is no such failure.
const struct listed_peer *peer_list_unknown(const struct peer_list *list);

// Whether a peer has this address and port.
bool peer_list_contains(const struct peer_list *list, const union udp_address *address);

// Compares address and port.
bool peer_address_equal(const union udp_address *one, const union udp_address *other);

// Converts an IPv4-mapped IPv6 address to IPv4. Leaves other addresses unchanged.
void peer_address_unmap(union udp_address *address);

#endif
