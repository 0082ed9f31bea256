// SPDX-License-Identifier: MIT
// The peers listed in a unicast UDP URL, and the DNS lookups that keep their addresses current.
#ifndef TRANSPORTS_UDP_PEER_LIST_H
#define TRANSPORTS_UDP_PEER_LIST_H

#include "transports/common/host.h"
#include "udp_socket.h"

enum { PEER_ADDRESSES_MAX = 32, PEER_HOST_MAX = 256 };

// One `peer=` option of the URL. A host name may resolve to several addresses.
struct listed_peer {
    struct peer_list *list;
    char host[PEER_HOST_MAX];
    int port;
    bool is_name;
    bool is_pending;           // the first DNS lookup has not finished
    int error;                 // result of the last getaddrinfo()
    struct resolver *resolver; // the running lookup, or NULL
    bool is_self;              // one of its addresses is this node's
    int64_t heard_ns;          // when its last datagram arrived; 0: never
    size_t address_count;      // a failed lookup keeps the previous addresses
    union udp_address addresses[PEER_ADDRESSES_MAX];
};

struct peer_list {
    const struct actor_transport_config *config;
    void (*changed)(void *context); // called from the event loop when a lookup result changes
    void *context;
    size_t count;
    struct listed_peer *peers;
    struct atomic_file *file; // NULL: addresses are not stored
    int file_error;           // the last write error that was logged
};

// Parses the `peer` options in list->config. `port` is used for peers that name no port. Names
// start with the addresses in the state directory, if any. Returns 0, -EINVAL with a message, or
// -ENOMEM. Call peer_list_close() even after an error.
int peer_list_open(struct peer_list *list, int port, char error_text[HOST_REASON_MAX]);

// Cancels the DNS lookups and frees the peers. Safe to call on a zero-initialized list.
void peer_list_close(struct peer_list *list);

// Starts a DNS lookup for each peer given by name, unless one is already running.
void peer_list_resolve(struct peer_list *list);

bool peer_list_has_names(const struct peer_list *list);

// Returns the first peer that has no stored address and whose initial DNS lookup has not finished,
// or NULL.
const struct listed_peer *peer_list_pending(const struct peer_list *list);

// Returns the first peer that has no address because the name service has failed, or NULL. A reply
// that the name does not exist is not counted as a failure.
const struct listed_peer *peer_list_unknown(const struct peer_list *list);

// Returns whether a listed peer has this address and port.
bool peer_list_contains(const struct peer_list *list, const union udp_address *address);

// Returns whether a listed peer has this IP address, with any port.
bool peer_list_has_host(const struct peer_list *list, const union udp_address *address);

// Records that a datagram has come from `address`. With `any_port`, as behind NAT, an unlisted port
// counts for every peer with that IP address.
void peer_list_note_heard(struct peer_list *list, const union udp_address *address, bool any_port,
                          int64_t now_ns);

// Returns whether both the IP addresses and the ports are equal.
bool peer_address_equal(const union udp_address *one, const union udp_address *other);

// Converts an IPv4-mapped IPv6 address to IPv4. Leaves other addresses unchanged.
void peer_address_unmap(union udp_address *address);

#endif
