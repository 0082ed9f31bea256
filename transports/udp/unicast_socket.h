// SPDX-License-Identifier: MIT
// The socket of a unicast link.
#ifndef TRANSPORTS_UDP_UNICAST_SOCKET_H
#define TRANSPORTS_UDP_UNICAST_SOCKET_H

#include "transports/common/host.h"
#include "udp_socket.h"

#include <sys/uio.h>

struct unicast_socket {
    int fd;        // from unicast_socket_open(); receives all datagrams
    int sender_fd; // sends in place of `fd` once that socket's send buffer has been full; else -1
    uint64_t *sent_bytes; // counts what is sent, with headers
};

// Returns a socket bound to `local`, or -1 with an error message.
int unicast_socket_open(const union udp_address *local, char error_text[HOST_REASON_MAX]);

// Sends one datagram, given in two parts. If `from` is AF_UNSPEC, the kernel chooses the source
// address. Returns 0 or an errno.
int unicast_socket_send(struct unicast_socket *sockets, const union udp_address *target,
                        const union udp_address *from, struct iovec parts[2]);

// Call before closing `sockets->fd`.
void unicast_socket_close_sender(struct unicast_socket *sockets);

#endif
