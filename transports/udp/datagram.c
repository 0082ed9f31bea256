// SPDX-License-Identifier: MIT
#include "datagram.h"

#include "base/util/byte_order.h"
#include "peer_list.h"

#include <linux/filter.h>
#include <netinet/udp.h>
#include <string.h>
#include <sys/socket.h>

static const uint8_t magic[MAGIC_BYTES] = {'a', 'c', 't', 'r'};

static void put_text(struct datagram_header *header, const char *text)
{
    size_t len = strlen(text);
    header->bytes[header->len++] = (uint8_t)len;
    memcpy(header->bytes + header->len, text, len);
    header->len += len;
}

void datagram_write_header(struct datagram_header *header, uint64_t incarnation, const char *prefix,
                           const char *name)
{
    memcpy(header->bytes, magic, sizeof magic);
    header->bytes[sizeof magic] = HEADER_VERSION;
    be_store(header->bytes + FIXED_BYTES - INCARNATION_BYTES, incarnation, INCARNATION_BYTES);
    header->len = FIXED_BYTES;
    put_text(header, prefix);
    put_text(header, name);
}

// Consumes a length-prefixed string from *rest. Returns false if the input is truncated.
static bool read_text(const uint8_t **rest, size_t *left, const uint8_t **text, size_t *len)
{
    if (*left == 0 || *left - 1 < (*rest)[0]) {
        return false;
    }
    *len = (*rest)[0];
    *text = *rest + 1;
    *rest += 1 + *len;
    *left -= 1 + *len;
    return true;
}

enum verdict datagram_parse(const uint8_t *bytes, size_t len, struct datagram *datagram)
{
    if (len < sizeof magic || memcmp(bytes, magic, sizeof magic) != 0) {
        return NOT_OURS;
    }
    if (len > sizeof magic && bytes[sizeof magic] != HEADER_VERSION) {
        return OTHER_VERSION;
    }
    if (len < FIXED_BYTES) {
        return MALFORMED;
    }
    datagram->incarnation = be_load(bytes + FIXED_BYTES - INCARNATION_BYTES, INCARNATION_BYTES);
    datagram->packet = bytes + FIXED_BYTES;
    datagram->packet_len = len - FIXED_BYTES;
    if (!read_text(&datagram->packet, &datagram->packet_len, &datagram->prefix,
                   &datagram->prefix_len) ||
        !read_text(&datagram->packet, &datagram->packet_len, &datagram->group,
                   &datagram->group_len)) {
        return MALFORMED;
    }
    return datagram->packet_len > PACKET_BYTES ? TOO_LONG : ACCEPTED;
}

static void read_packet_info(struct arrival *a, const struct cmsghdr *info)
{
    struct in_pktinfo v4;
    struct in6_pktinfo v6;
    if (info->cmsg_level == IPPROTO_IP && info->cmsg_type == IP_PKTINFO) {
        memcpy(&v4, CMSG_DATA(info), sizeof v4);
        a->index = (unsigned)v4.ipi_ifindex;
        a->to.v4 = (struct sockaddr_in){.sin_family = AF_INET, .sin_addr = v4.ipi_addr};
    } else if (info->cmsg_level == IPPROTO_IPV6 && info->cmsg_type == IPV6_PKTINFO) {
        memcpy(&v6, CMSG_DATA(info), sizeof v6);
        a->index = v6.ipi6_ifindex;
        a->to.v6 = (struct sockaddr_in6){
            .sin6_family = AF_INET6,
            .sin6_addr = v6.ipi6_addr,
            .sin6_scope_id = IN6_IS_ADDR_LINKLOCAL(&v6.ipi6_addr) ? v6.ipi6_ifindex : 0};
        peer_address_unmap(&a->to);
    }
}

bool datagram_receive(int fd, struct arrival *a)
{
    _Alignas(struct cmsghdr) char control[CMSG_SPACE(sizeof(struct in6_pktinfo))];
    struct iovec buffer = {.iov_base = a->bytes, .iov_len = sizeof a->bytes};
    struct msghdr message = {
        .msg_name = &a->from,
        .msg_namelen = sizeof a->from,
        .msg_iov = &buffer,
        .msg_iovlen = 1,
        .msg_control = control,
        .msg_controllen = sizeof control,
    };
    ssize_t len = recvmsg(fd, &message, MSG_DONTWAIT);
    if (len < 0) {
        return false;
    }
    a->len = (size_t)len;
    a->cut_off = (message.msg_flags & MSG_TRUNC) != 0;
    a->index = 0;
    a->to = (union udp_address){0};
    peer_address_unmap(&a->from);
    struct cmsghdr *info = CMSG_FIRSTHDR(&message); // only IP(V6)_PKTINFO is enabled
    if (info != NULL) {
        read_packet_info(a, info);
    }
    return true;
}

bool datagram_filter_own(int fd, uint64_t incarnation)
{
    enum { FIRST = sizeof(struct udphdr) + FIXED_BYTES - INCARNATION_BYTES, SECOND = FIRST + 4 };
    struct sock_filter lines[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_LEN, 0),
        BPF_JUMP(BPF_JMP | BPF_JGE | BPF_K, SECOND + 4, 0, 5),
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, FIRST),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, (uint32_t)(incarnation >> 32), 0, 3),
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, SECOND),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, (uint32_t)incarnation, 0, 1),
        BPF_STMT(BPF_RET | BPF_K, 0),
        BPF_STMT(BPF_RET | BPF_K, UINT32_MAX),
    };
    struct sock_fprog filter = {.len = sizeof lines / sizeof *lines, .filter = lines};
    return setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof filter) == 0;
}
