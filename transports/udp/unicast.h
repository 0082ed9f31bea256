// SPDX-License-Identifier: MIT
// Network layer of the UDP transport for listed peers: the socket, and the destinations that follow
// from the peers' addresses and this host's routes.
#ifndef TRANSPORTS_UDP_UNICAST_H
#define TRANSPORTS_UDP_UNICAST_H

#include "guests.h"
#include "peer_list.h"

#include <sys/uio.h>

enum { UNICAST_TARGETS_MAX = 64 };

struct unicast_target {
    union udp_address to;
    union udp_address from; // AF_UNSPEC: the kernel chooses
};

struct unicast {
    union udp_address local; // from the URL
    struct peer_list peers;
    struct guests guests;
    size_t target_count;
    struct unicast_target targets[UNICAST_TARGETS_MAX]; // without this node
    char other_end[INET6_ADDRSTRLEN];                   // a target on another host, or ""
};

// Reads the URL in unicast->peers.config. Returns as peer_list_open(), and needs the same cleanup.
int unicast_configure(struct unicast *unicast, int port, char error_text[HOST_REASON_MAX]);

// Computes the targets. Returns false, with an error message, if the link cannot be used: a first
// lookup is running, or there are other peers and none of them can be reached.
bool unicast_scan(struct unicast *unicast, char error_text[HOST_REASON_MAX]);

// Returns a bound socket, or -1 with an error message.
int unicast_open_socket(const struct unicast *unicast, char error_text[HOST_REASON_MAX]);

// Sends one datagram, given in two parts, to one target. Returns 0 or an errno.
int unicast_send(const struct unicast_target *target, int fd, struct iovec parts[2]);

// Sends the datagram to each current guest, ignoring errors. Returns whether any got it.
bool unicast_send_to_guests(const struct unicast *unicast, int fd, struct iovec parts[2],
                            uint64_t now_ms);

#endif
