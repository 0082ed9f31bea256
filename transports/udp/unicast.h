// SPDX-License-Identifier: MIT
// Unicast mode of the UDP transport: computes the destinations from the peers' addresses and this
// host's routes.
#ifndef TRANSPORTS_UDP_UNICAST_H
#define TRANSPORTS_UDP_UNICAST_H

#include "guests.h"
#include "peer_list.h"
#include "unicast_socket.h"

enum { UNICAST_TARGETS_MAX = 64 };

struct unicast_target {
    union udp_address to;
    union udp_address usual;    // the source address that the kernel selects
    union udp_address from;     // a listed source address to use instead, or AF_UNSPEC
    bool is_from_listed;        // the peer list contains `usual` or `from`
    union udp_address known_as; // the destination of this peer's last datagram, or AF_UNSPEC
};

struct unicast {
    union udp_address local; // the listening address given in the URL
    struct peer_list peers;
    struct guests guests;
    union udp_address known_as; // the destination of the last datagram of any node, or AF_UNSPEC
    size_t target_count;
    struct unicast_target targets[UNICAST_TARGETS_MAX]; // all destinations except this node
    char other_end[INET6_ADDRSTRLEN]; // IP of the first non-loopback target, or ""
};

// Parses the URL in unicast->peers.config. Returns 0, or a negative errno with a message. Call
// peer_list_close() even after an error.
int unicast_configure(struct unicast *unicast, int port, char error_text[HOST_REASON_MAX]);

// Computes the list of destinations. Returns false, with an error message, if the link cannot be
// used: an initial DNS lookup is still running, or other peers are listed and none can be reached.
bool unicast_scan(struct unicast *unicast, char error_text[HOST_REASON_MAX]);

// Records that `sender` has sent a datagram to this host's address `receiver`.
void unicast_learn_source(struct unicast *unicast, const union udp_address *sender,
                          const union udp_address *receiver);

// Sends one datagram, given in two parts, to one target. Returns 0 or an errno.
int unicast_send(const struct unicast *unicast, struct unicast_socket *sockets,
                 const struct unicast_target *target, struct iovec parts[2]);

// Sends the datagram to each guest (an unlisted node that has recently sent to this one), ignoring
// errors. Returns whether at least one send succeeded.
bool unicast_send_to_guests(const struct unicast *unicast, struct unicast_socket *sockets,
                            struct iovec parts[2], uint64_t now_ms);

#endif
