// SPDX-License-Identifier: MIT
#include "unicast_socket.h"

#include "base/os/endpoint.h"

#include <errno.h>
#include <linux/filter.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

enum { TYPE = SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC };

// Sets the socket options. Fragmentation is enabled because many networks filter the ICMP messages
// of path MTU discovery.
static bool set_up_socket(int fd, const union udp_address *at)
{
    const struct udp_option both[] = {
        {SOL_SOCKET, SO_RCVBUF, UDP_BUFFER_BYTES},
        {SOL_SOCKET, SO_SNDBUF, UDP_BUFFER_BYTES},
        {IPPROTO_IP, IP_MTU_DISCOVER, IP_PMTUDISC_DONT},
        {IPPROTO_IP, IP_PKTINFO, !udp_is_ipv6(at)}, // an IPv6 socket reports IPv4 as mapped
    };
    const struct udp_option v6[] = {
        {IPPROTO_IPV6, IPV6_V6ONLY, 0},
        {IPPROTO_IPV6, IPV6_RECVPKTINFO, 1},
        {IPPROTO_IPV6, IPV6_MTU, UDP_IPV6_MTU_BYTES},
    };
    return udp_set_options(fd, both, sizeof both / sizeof *both) &&
           (!udp_is_ipv6(at) || udp_set_options(fd, v6, sizeof v6 / sizeof *v6));
}

// The socket is bound without SO_REUSEADDR or SO_REUSEPORT, so that a second agent cannot bind the
// same port and take the first agent's datagrams.
int unicast_socket_open(const union udp_address *local, char error_text[HOST_REASON_MAX])
{
    union udp_address at = *local;
    in_port_t port = at.v4.sin_port;
    if (udp_is_wildcard(&at)) {
        at.v6 = (struct sockaddr_in6){.sin6_family = AF_INET6, .sin6_port = port};
    }
    int fd = socket(at.any.sa_family, TYPE, 0);
    if (fd < 0 && errno == EAFNOSUPPORT &&
        udp_is_wildcard(&at)) { // the kernel has no IPv6: use IPv4
        at.v4 = (struct sockaddr_in){.sin_family = AF_INET, .sin_port = port};
        fd = socket(AF_INET, TYPE, 0);
    }
    if (fd < 0 || !set_up_socket(fd, &at)) {
        host_error(error_text, "cannot create a socket: %s", strerror(errno));
    } else if (bind(fd, &at.any, udp_address_len(&at)) != 0) {
        int error = errno;
        char ip[INET6_ADDRSTRLEN];
        endpoint_format_ip(&local->any, ip);
        host_error(error_text, "cannot listen on port %d of %s: %s", ntohs(port), ip,
                   strerror(error));
    } else {
        return fd;
    }
    if (fd >= 0) {
        close(fd);
    }
    return -1;
}

// Returns a send-only socket with the address and port of `fd`, or -1. The reuseport program
// selects the port's first socket, `fd`, for every incoming datagram.
static int open_sender(int fd)
{
    static const struct udp_option share = {SOL_SOCKET, SO_REUSEPORT, 1};
    struct sock_filter first = BPF_STMT(BPF_RET | BPF_K, 0);
    const struct sock_fprog program = {.len = 1, .filter = &first};
    union udp_address at = {0};
    socklen_t len = sizeof at;
    int sender = getsockname(fd, &at.any, &len) == 0 ? socket(at.any.sa_family, TYPE, 0) : -1;
    if (sender >= 0 &&
        !(set_up_socket(sender, &at) && udp_set_options(fd, &share, 1) &&
          udp_set_options(sender, &share, 1) && bind(sender, &at.any, len) == 0 &&
          setsockopt(fd, SOL_SOCKET, SO_ATTACH_REUSEPORT_CBPF, &program, sizeof program) == 0)) {
        close(sender);
        return -1;
    }
    return sender;
}

void unicast_socket_close_sender(struct unicast_socket *sockets)
{
    if (sockets->sender_fd >= 0) {
        close(sockets->sender_fd);
        sockets->sender_fd = -1;
    }
}

// Datagrams for a host that is switched off count against the send buffer until ARP or neighbour
// discovery gives up, so a full buffer must not stop the datagrams for other hosts. Sending then
// continues on a new socket. The kernel still bounds the queue of each neighbour and interface.
static int send_message(struct unicast_socket *sockets, const struct msghdr *message)
{
    enum { FLAGS = MSG_DONTWAIT | MSG_NOSIGNAL };
    if (sendmsg(sockets->sender_fd >= 0 ? sockets->sender_fd : sockets->fd, message, FLAGS) >= 0) {
        return 0;
    }
    int error = errno;
    if (error != EAGAIN && error != ENOBUFS) {
        return error;
    }
    unicast_socket_close_sender(sockets);
    sockets->sender_fd = open_sender(sockets->fd);
    if (sockets->sender_fd < 0) {
        return error;
    }
    return sendmsg(sockets->sender_fd, message, FLAGS) >= 0 ? 0 : errno;
}

static void set_source(struct msghdr *message, const union udp_address *from)
{
    const struct in_pktinfo v4 = {.ipi_spec_dst = from->v4.sin_addr};
    const struct in6_pktinfo v6 = {.ipi6_addr = from->v6.sin6_addr};
    size_t len = udp_is_ipv6(from) ? sizeof v6 : sizeof v4;
    struct cmsghdr *info = message->msg_control;
    message->msg_controllen = (socklen_t)CMSG_SPACE(len);
    info->cmsg_len = (socklen_t)CMSG_LEN(len);
    info->cmsg_level = udp_is_ipv6(from) ? IPPROTO_IPV6 : IPPROTO_IP;
    info->cmsg_type = udp_is_ipv6(from) ? IPV6_PKTINFO : IP_PKTINFO;
    memcpy(CMSG_DATA(info), udp_is_ipv6(from) ? (const void *)&v6 : (const void *)&v4, len);
}

// IPv4 targets need no conversion: Linux accepts IPv4 destinations and control messages on a
// dual-stack IPv6 socket.
int unicast_socket_send(struct unicast_socket *sockets, const union udp_address *target,
                        const union udp_address *from, struct iovec parts[2])
{
    _Alignas(struct cmsghdr) char control[CMSG_SPACE(sizeof(struct in6_pktinfo))] = {0};
    union udp_address to = *target;
    struct msghdr message = {
        .msg_name = &to, .msg_namelen = udp_address_len(&to), .msg_iov = parts, .msg_iovlen = 2};
    if (from->any.sa_family != AF_UNSPEC) {
        message.msg_control = control;
        set_source(&message, from);
    }
    int error = send_message(sockets, &message);
    if (error == 0) {
        *sockets->sent_bytes += udp_header_bytes(&to) + parts[0].iov_len + parts[1].iov_len;
    }
    return error;
}
