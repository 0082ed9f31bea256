// SPDX-License-Identifier: MIT
// The socket of a unicast link.
#ifndef TRANSPORTS_UDP_UNICAST_SOCKET_H
#define TRANSPORTS_UDP_UNICAST_SOCKET_H

#include "transports/common/host.h"
#include "udp_socket.h"

#include <sys/uio.h>

// Returns a socket bound to `local`, or -1 with an error message.
int unicast_socket_open(const union udp_address *local, char error_text[HOST_REASON_MAX]);

// Sends one datagram, given in two parts. If `from` is AF_UNSPEC, the kernel chooses the source
// address. Returns 0 or an errno.
int unicast_socket_send(int fd, const union udp_address *target, const union udp_address *from,
                        struct iovec parts[2]);

#endif
