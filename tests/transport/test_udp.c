// SPDX-License-Identifier: MIT
// Tests the behaviour that is specific to UDP multicast: which datagrams are delivered or refused,
// what is reported about the interface, and what is lost. conform_udp.c tests what all transports
// have in common.
//
// The fixture (network.h) puts each test into its own network namespace, whose interfaces eth0 and
// eth1 lead to a "far" host. The nodes run on the near side, and each is a `struct host` (host.h),
// which drives one transport and records its callbacks. The far host has only plain sockets. A test
// with several runs usually repeats itself for IPv4 and IPv6.
#include "asyncactor/transport.h"
#include "harness/test.h"
#include "transport/host.h"
#include "transport/network.h"
#include "transports/transports.h"

#include <arpa/inet.h>
#include <errno.h>
#include <net/if.h>
#include <netinet/in.h>
#include <poll.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

enum {
    PORT = 7777,
    PACKET_MAX = 4096,
    DATAGRAM_MAX = 8192,
    AT_ONCE_MS = 4000,
    CARRIER_MS = 7000, // the kernel reports carrier changes once a second, for all namespaces
};

static const char group_v4[] = "239.255.77.77", group_link[] = "ff02::4d4d",
                  group_site[] = "ff05::4d4d";

// --- Hosts -------------------------------------------------------------------------------------

// `iface` and `ttl` are the URL's options; NULL omits one.
static void prepare(struct host *host, const char *address, const char *iface, const char *ttl)
{
    static struct actor_transport_option options[16][3];
    static int used;
    struct actor_transport_option *own_options = options[used++ % 16];
    *own_options = (struct actor_transport_option){iface != NULL ? "iface" : NULL, iface};
    own_options[iface != NULL] = (struct actor_transport_option){ttl != NULL ? "ttl" : NULL, ttl};
    own_options[(iface != NULL) + (ttl != NULL)] = (struct actor_transport_option){NULL, NULL};
    host_prepare(host, &transport_udp, iface != NULL ? iface : "any");
    host->config.address = address;
    host->config.options = own_options;
}

static void start(struct host *host, const char *address, const char *iface, const char *group)
{
    prepare(host, address, iface, NULL);
    host_open(host);
    host_join(host, group);
}

static void start_up(struct host *host, const char *address, const char *iface)
{
    start(host, address, iface, "g");
    RUN_UNTIL(host->is_up, AT_ONCE_MS);
}

static void check_delivered(struct host *host, struct host *from, const char *text)
{
    int before = host->messages;
    host_say(from, "g", text);
    RUN_UNTIL(host->messages > before, AT_ONCE_MS);
    ck_assert_str_eq(host->last, text);
}

// --- Sockets on the far host -------------------------------------------------------------------

static unsigned far_index(int fd, const char *iface)
{
    struct ifreq request = {0};
    snprintf(request.ifr_name, sizeof request.ifr_name, "%s", iface);
    ck_assert_int_eq(ioctl(fd, SIOCGIFINDEX, &request), 0);
    return (unsigned)request.ifr_ifindex;
}

static int far_open(int family)
{
    int fd = network_far_socket(family);
    ck_assert_int_eq(setsockopt(fd, SOL_SOCKET, SO_BINDTODEVICE, "eth0", sizeof "eth0"), 0);
    return fd;
}

static socklen_t fill_address(struct sockaddr_storage *to, const char *address)
{
    struct sockaddr_in *v4 = (struct sockaddr_in *)to;
    struct sockaddr_in6 *v6 = (struct sockaddr_in6 *)to;
    memset(to, 0, sizeof *to);
    if (inet_pton(AF_INET, address, &v4->sin_addr) == 1) {
        v4->sin_family = AF_INET;
        v4->sin_port = htons(PORT);
        return sizeof *v4;
    }
    ck_assert_int_eq(inet_pton(AF_INET6, address, &v6->sin6_addr), 1);
    v6->sin6_family = AF_INET6;
    v6->sin6_port = htons(PORT);
    return sizeof *v6;
}

static void far_send(int fd, const char *address, const void *bytes, size_t len)
{
    struct sockaddr_storage to;
    socklen_t to_len = fill_address(&to, address);
    ck_assert_int_eq(sendto(fd, bytes, len, 0, (struct sockaddr *)&to, to_len), (ssize_t)len);
}

// Returns a socket on the far host that has joined this multicast group on eth0.
static int far_listen(const char *address)
{
    struct sockaddr_storage at;
    socklen_t len = fill_address(&at, address);
    int level = at.ss_family == AF_INET ? IPPROTO_IP : IPPROTO_IPV6;
    int fd = far_open(at.ss_family);
    struct group_req request = {.gr_interface = far_index(fd, "eth0"), .gr_group = at};
    int one = 1;
    if (at.ss_family == AF_INET6) {
        ((struct sockaddr_in6 *)&at)->sin6_scope_id = request.gr_interface;
    }
    ck_assert_int_eq(bind(fd, (struct sockaddr *)&at, len), 0);
    ck_assert_int_eq(setsockopt(fd, level, MCAST_JOIN_GROUP, &request, sizeof request), 0);
    ck_assert_int_eq(setsockopt(fd, level, level == IPPROTO_IP ? IP_RECVTTL : IPV6_RECVHOPLIMIT,
                                &one, sizeof one),
                     0);
    return fd;
}

// Waits for a datagram. Returns its TTL or hop limit, and writes its length to `len`.
static int far_receive(int fd, size_t *len)
{
    struct timeval timeout = {.tv_sec = patience_ns(SOON_MS) / 1000000000};
    _Alignas(struct cmsghdr) char control[256];
    static char bytes[DATAGRAM_MAX];
    struct iovec buffer = {bytes, sizeof bytes};
    struct msghdr message = {.msg_iov = &buffer,
                             .msg_iovlen = 1,
                             .msg_control = control,
                             .msg_controllen = sizeof control};
    int hops = -1;
    setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
    ssize_t result = recvmsg(fd, &message, 0);
    ck_assert_msg(result >= 0, "nothing came over the cable: %s", strerror(errno));
    *len = (size_t)result;
    const struct cmsghdr *header = CMSG_FIRSTHDR(&message);
    ck_assert_ptr_nonnull(header);
    memcpy(&hops, CMSG_DATA(header), sizeof hops);
    return hops;
}

// --- Datagrams that the test builds itself -----------------------------------------------------

// Writes a valid datagram: "actr", the version, a sender's ID of 8 bytes, the prefix and the group
// with their lengths, and the packet.
static size_t write_datagram(void *out, const char *prefix, const char *group, const char *packet)
{
    return (size_t)snprintf(out, DATAGRAM_MAX, "actr%cstranger%c%s%c%s%s", 1, (int)strlen(prefix),
                            prefix, (int)strlen(group), group, packet);
}

// --- Delivery ----------------------------------------------------------------------------------

FIXTURE(.set_up = network_set_up, .tear_down = network_tear_down, .timeout_s = 60);
CASE("udp");

TEST(packets_reach_nodes_on_the_same_host_and_on_other_hosts, .loops = 3)
{
    const char *address = _i == 0 ? group_v4 : _i == 1 ? group_link : group_site;
    static uint8_t datagram[DATAGRAM_MAX];
    size_t len = write_datagram(datagram, "actor", "g", "from afar"), received_len;
    struct host hosts[2];
    int fd = far_listen(address);
    start_up(&hosts[0], address, "eth0");
    start_up(&hosts[1], address, "eth0");
    check_delivered(&hosts[1], &hosts[0], "to one");
    check_delivered(&hosts[0], &hosts[1], "to the other");
    ck_assert_int_eq(far_receive(fd, &received_len), 1);
    ck_assert_uint_eq(received_len, 13 + sizeof "actor" + sizeof "g" + strlen("to one"));
    far_send(fd, address, datagram, len);
    for (int i = 0; i < 2; i++) {
        RUN_UNTIL(hosts[i].messages == 2, AT_ONCE_MS);
        ck_assert_str_eq(hosts[i].last, "from afar");
        host_stop(&hosts[i]);
    }
    close(fd);
}

// A socket filter drops a node's own datagrams, so its burst neither fills its queue nor counts as
// a loss.
TEST(node_neither_receives_nor_queues_its_own_packets)
{
    enum { MESSAGES = 5000 };
    static const char packet[PACKET_MAX];
    static uint8_t datagram[DATAGRAM_MAX];
    size_t len = write_datagram(datagram, "actor", "g", "the end");
    struct host host;
    int fd = far_open(AF_INET);
    start_up(&host, group_v4, "eth0");
    host.frozen = true;
    for (int i = 0; i < MESSAGES; i++) {
        ck_assert_int_eq(host_send(&host, "g", packet, sizeof packet), 0);
    }
    host.frozen = false;
    far_send(fd, group_v4, datagram, len);
    RUN_UNTIL(host.messages > 0, AT_ONCE_MS);
    ck_assert_str_eq(host.first, "the end");
    ck_assert_uint_eq(host.overrun, 0);
    host_stop(&host);
    close(fd);
}

TEST(prefixes_separate_groups_with_names_of_up_to_255_bytes)
{
    char longest[257];
    memset(longest, 'x', 256);
    longest[256] = '\0';
    struct host hosts[2];
    prepare(&hosts[0], group_v4, "eth0", NULL);
    prepare(&hosts[1], group_v4, "eth0", NULL);
    hosts[0].config.prefix = "ab";
    hosts[1].config.prefix = "a";
    for (int i = 0; i < 2; i++) {
        host_open(&hosts[i]);
        ck_assert_int_eq(host_try_join(&hosts[i], longest), -ENAMETOOLONG);
        host_join(&hosts[i], longest + 1);
        host_join(&hosts[i], i == 0 ? "c" : "bc");
        RUN_UNTIL(hosts[i].is_up, AT_ONCE_MS);
    }
    host_say(&hosts[0], "c", "x");
    host_say(&hosts[0], longest + 1, "x");
    host_stop(&hosts[0]);
    prepare(&hosts[0], group_v4, "eth0", NULL);
    hosts[0].config.prefix = "a";
    host_open(&hosts[0]);
    host_join(&hosts[0], longest + 1);
    RUN_UNTIL(hosts[0].is_up, AT_ONCE_MS);
    host_say(&hosts[0], longest + 1, "mine");
    RUN_UNTIL(hosts[1].messages == 1, AT_ONCE_MS);
    ck_assert_str_eq(hosts[1].first, "mine");
    host_stop(&hosts[0]);
    host_stop(&hosts[1]);
}

TEST(packets_travel_only_on_the_named_interface, .loops = 3)
{
    const char *address = _i == 0 ? group_v4 : _i == 1 ? group_link : group_site;
    struct host hosts[4];
    for (int i = 0; i < 4; i++) {
        start_up(&hosts[i], address, i % 2 == 0 ? "eth0" : "eth1");
    }
    check_delivered(&hosts[2], &hosts[0], "on eth0");
    check_delivered(&hosts[3], &hosts[1], "on eth1");
    check_delivered(&hosts[0], &hosts[2], "on eth0");
    for (int i = 0; i < 4; i++) {
        ck_assert_int_eq(hosts[i].messages, i == 1 ? 0 : 1);
        ck_assert_str_eq(hosts[i].logs, "");
        host_stop(&hosts[i]);
    }
}

TEST(packet_of_4_kib_crosses_a_link_with_an_mtu_of_1500, .loops = 2)
{
    static const uint8_t packet[PACKET_MAX + 1];
    static uint8_t datagram[DATAGRAM_MAX];
    const char *address = _i == 0 ? group_v4 : group_link;
    size_t header_len = write_datagram(datagram, "actor", "g", ""), received_len;
    struct host host;
    int fd = far_listen(address);
    start_up(&host, address, "eth0");
    ck_assert_int_eq(host_send(&host, "g", packet, PACKET_MAX), 0);
    far_receive(fd, &received_len);
    ck_assert_uint_eq(received_len, header_len + PACKET_MAX);
    ck_assert_int_eq(host_send(&host, "g", packet, PACKET_MAX + 1), -EMSGSIZE);
    far_send(fd, address, datagram, header_len + PACKET_MAX);
    RUN_UNTIL(host.messages == 1, AT_ONCE_MS);
    ck_assert_uint_eq(host.length, PACKET_MAX);
    host_stop(&host);
    close(fd);
}

TEST(ttl_option_sets_the_hop_limit, .loops = 2)
{
    const char *address = _i == 0 ? group_v4 : group_site;
    struct host host;
    size_t len;
    int fd = far_listen(address);
    prepare(&host, address, "eth0", "7");
    host_open(&host);
    host_join(&host, "g");
    RUN_UNTIL(host.is_up, AT_ONCE_MS);
    host_say(&host, "g", "x");
    ck_assert_int_eq(far_receive(fd, &len), 7);
    host_stop(&host);
    close(fd);
}

// --- Refusals ----------------------------------------------------------------------------------

static void check_refused(struct host *host, int fd, const void *bytes, size_t len,
                          const char *expected_text)
{
    host->logs[0] = '\0';
    far_send(fd, group_v4, bytes, len);
    RUN_UNTIL(host->logs[0] != '\0', AT_ONCE_MS);
    ck_assert_msg(contains(host->logs, expected_text), "%s", host->logs);
    ck_assert_msg(contains(host->logs, "the last from 10.77.0.2"), "%s", host->logs);
    ck_assert_int_eq(host->messages, 0);
}

TEST(invalid_datagrams_are_refused_and_counted_by_kind)
{
    static uint8_t good[DATAGRAM_MAX], bad[DATAGRAM_MAX];
    size_t len = write_datagram(good, "actor", "g", "x");
    struct host host;
    int fd = far_open(AF_INET);
    start_up(&host, group_v4, "eth0");
    check_refused(&host, fd, "acts", 4,
                  "datagrams refused: 1 (not an actord packet; the last from 10.77.0.2)");
    memcpy(bad, good, len);
    bad[4] = 2;
    check_refused(&host, fd, bad, len, "refused: 1 (from an incompatible version of actord");
    check_refused(&host, fd, good, 4, "refused: 1 (truncated or malformed");
    memcpy(bad, good, sizeof bad);
    check_refused(&host, fd, bad, len - 1 + PACKET_MAX + 1,
                  "refused: 1 (larger than the maximum packet");
    // Each kind has been logged within this minute, so further ones are logged only at the close.
    host.logs[0] = '\0';
    for (size_t cut = 0; cut < len - 1; cut++) {
        far_send(fd, group_v4, good, cut);
    }
    for (size_t place = 13; place < len - 1; place += sizeof "actor") {
        memcpy(bad, good, len);
        bad[place] = 255;
        far_send(fd, group_v4, bad, len);
    }
    far_send(fd, group_v4, good, sizeof good);
    far_send(fd, group_v4, good, len);
    RUN_UNTIL(host.messages > 0, AT_ONCE_MS);
    ck_assert_int_eq(host.messages, 1);
    ck_assert_str_eq(host.first, "x");
    ck_assert_str_eq(host.logs, "");
    host_stop(&host);
    ck_assert_msg(contains(host.logs, "refused before closing: 4 (not an"), "%s", host.logs);
    ck_assert_msg(contains(host.logs, "refused before closing: 19 (truncated"), "%s", host.logs);
    ck_assert_msg(contains(host.logs, "refused before closing: 1 (larger"), "%s", host.logs);
    close(fd);
}

// The kernel itself refuses the datagram, and sends an ICMP error to the sender.
TEST(unicast_datagram_to_the_multicast_port_is_refused, .loops = 2)
{
    const char *address = _i == 0 ? group_v4 : group_site;
    static uint8_t datagram[DATAGRAM_MAX];
    size_t len = write_datagram(datagram, "actor", "g", "to you");
    struct sockaddr_storage to;
    socklen_t to_len = fill_address(&to, _i == 0 ? "10.77.0.1" : "fd77::1");
    struct host host;
    int fd = far_open(to.ss_family);
    start_up(&host, address, "eth0");
    ck_assert_int_eq(connect(fd, (struct sockaddr *)&to, to_len), 0);
    ck_assert_int_eq(send(fd, datagram, len, 0), (ssize_t)len);
    int fresh = far_open(to.ss_family);
    len = write_datagram(datagram, "actor", "g", "to all");
    for (int64_t end_ns = now_ns() + patience_ns(AT_ONCE_MS);
         now_ns() < end_ns && host.messages == 0;) {
        far_send(fresh, address, datagram, len); // a busy kernel may lose one
        hosts_turn(10);
    }
    ck_assert_str_eq(host.first, "to all");
    RUN_UNTIL(poll(&(struct pollfd){.fd = fd}, 1, 0) == 1, AT_ONCE_MS); // the error has arrived
    ck_assert_int_eq(recv(fd, datagram, sizeof datagram, MSG_DONTWAIT), -1);
    ck_assert_int_eq(errno, ECONNREFUSED);
    host_stop(&host);
    close(fd);
    close(fresh);
}

// Returns a socket on the far host whose address is outside the subnets of eth0.
static int open_foreign_socket(void)
{
    const struct sockaddr_in foreign = {.sin_family = AF_INET,
                                        .sin_addr.s_addr = inet_addr("10.99.0.1")};
    int fd = far_open(AF_INET);
    network_run_far("ip address add 10.99.0.1/32 dev lo");
    ck_assert_int_eq(bind(fd, (const struct sockaddr *)&foreign, sizeof foreign), 0);
    return fd;
}

static void send_foreign(int fd, const char *text)
{
    static uint8_t datagram[DATAGRAM_MAX];
    far_send(fd, group_v4, datagram, write_datagram(datagram, "actor", "g", text));
}

// Adds the foreign socket's subnet to eth0, and waits until the host accepts its packets.
static void join_foreign_subnet(struct host *host, int fd)
{
    int64_t end_ns = now_ns() + patience_ns(AT_ONCE_MS);
    int before = host->messages;
    network_run("ip address add 10.99.0.9/24 dev eth0");
    while (host->messages == before && now_ns() < end_ns) {
        send_foreign(fd, "is it me?");
        hosts_turn(10);
    }
    ck_assert_str_eq(host->last, "is it me?");
}

TEST(ttl_of_1_accepts_only_senders_in_the_interfaces_subnets)
{
    struct host strict, lenient;
    int fd = open_foreign_socket();
    start_up(&strict, group_v4, "eth0");
    prepare(&lenient, group_v4, "eth0", "2");
    host_open(&lenient);
    host_join(&lenient, "g");
    RUN_UNTIL(lenient.is_up, AT_ONCE_MS);
    send_foreign(fd, "hello");
    RUN_UNTIL(lenient.messages == 1 && strict.logs[0] != '\0', AT_ONCE_MS);
    ck_assert_int_eq(strict.messages, 0);
    ck_assert_msg(contains(strict.logs, "outside the local network"), "%s", strict.logs);
    ck_assert_msg(contains(strict.logs, "10.99.0.1"), "%s", strict.logs);
    join_foreign_subnet(&strict, fd);
    host_stop(&strict);
    host_stop(&lenient);
    close(fd);
}

static const struct {
    const char *address, *iface, *ttl, *user, *expected_text;
} bad_urls[] = {
    {"10.77.0.1", NULL, NULL, NULL, "must be a multicast address"},
    {"fd77::1", "eth0", NULL, NULL, "must be a multicast address"},
    {"broker.example", NULL, NULL, NULL, "must be a multicast address"},
    {"ff02::1%eth0", "eth0", NULL, NULL, "must be a multicast address"},
    {"", NULL, NULL, NULL, "must be a multicast address"},
    {"ff02::1", NULL, NULL, NULL, "?iface=NAME"},
    {"239.1.1.1", "", NULL, NULL, "name of an interface"},
    {"239.1.1.1", "sixteen-letters-", NULL, NULL, "name of an interface"},
    {"239.1.1.1", NULL, "0", NULL, "ttl must be 1 to 255"},
    {"239.1.1.1", NULL, "256", NULL, "ttl must be 1 to 255"},
    {"239.1.1.1", NULL, "", NULL, "ttl must be 1 to 255"},
    {"239.1.1.1", NULL, "-1", NULL, "ttl must be 1 to 255"},
    {"239.1.1.1", NULL, "1e2", NULL, "ttl must be 1 to 255"},
    {"239.1.1.1", NULL, NULL, "me", "user or password is not supported"},
};

TEST(open_rejects_an_invalid_url_with_a_reason)
{
    for (size_t i = 0; i < sizeof bad_urls / sizeof *bad_urls; i++) {
        struct host host;
        char why[256] = "";
        prepare(&host, bad_urls[i].address, bad_urls[i].iface, bad_urls[i].ttl);
        host.config.user = bad_urls[i].user;
        ck_assert_int_eq(host_try_open(&host, why, sizeof why), -EINVAL);
        ck_assert_msg(contains(why, bad_urls[i].expected_text), "%s: %s", bad_urls[i].address, why);
        host_stop(&host);
    }
}

// --- Interfaces --------------------------------------------------------------------------------

// The commands that break and repair the interface, and the expected down reasons for IPv4 and
// IPv6.
static const struct {
    const char *off, *on, *reasons[2];
} faults[] = {
    {"ip link set eth0 down",
     "ip link set eth0 up; ip address replace fd77::1/64 dev eth0 nodad; "
     "ip address replace fe80::1/64 dev eth0 nodad",
     {"eth0 is down", "eth0 is down"}},
    {"ip link set eth0 name away",
     "ip link set away name eth0 up",
     {"eth0: there is no such interface", "eth0: there is no such interface"}},
    {"ip address flush dev eth0",
     "ip address add 10.77.0.7/24 dev eth0; ip address add fe80::7/64 dev eth0 nodad",
     {"eth0 has no IPv4 address that can be used", "eth0 has no IPv6 address that can be used"}},
    {"true", "true", {"eth0 has no carrier", "eth0 has no carrier"}}, // unplugged at the far end
};

TEST(interface_fault_is_reported_promptly_and_the_link_recovers,
     .loops = 2 * sizeof faults / sizeof *faults)
{
    enum { FAULTS = sizeof faults / sizeof *faults };
    int kind = _i % FAULTS, version = _i / FAULTS;
    bool is_unplugged = strcmp(faults[kind].off, "true") == 0;
    const char *address = version == 0 ? group_v4 : group_link;
    struct host hosts[2];
    start_up(&hosts[0], address, "eth0");
    start_up(&hosts[1], address, "eth0");
    if (is_unplugged) {
        network_run_far("ip link set eth0 down");
    }
    network_run(faults[kind].off);
    for (int i = 0; i < 2; i++) {
        RUN_UNTIL(!hosts[i].is_up, is_unplugged ? CARRIER_MS : AT_ONCE_MS);
        RUN_UNTIL(contains(hosts[i].reasons, faults[kind].reasons[version]), AT_ONCE_MS);
        ck_assert_int_eq(host_send(&hosts[i], "g", "x", 1), -ENOTCONN);
    }
    if (is_unplugged) {
        network_run_far("ip link set eth0 up");
    }
    network_run(faults[kind].on);
    RUN_UNTIL(hosts[0].is_up && hosts[1].is_up, CARRIER_MS);
    check_delivered(&hosts[1], &hosts[0], "back");
    host_stop(&hosts[0]);
    host_stop(&hosts[1]);
}

// A new interface has no multicast memberships, so the transport must join the address again.
TEST(multicast_is_joined_again_on_a_recreated_interface)
{
    static uint8_t datagram[DATAGRAM_MAX];
    size_t len = write_datagram(datagram, "actor", "g", "again");
    struct host host;
    network_run("ip link delete eth0; ip link delete eth1");
    start(&host, group_v4, "eth0", "g");
    RUN_UNTIL(contains(host.reasons, "eth0: there is no such interface"), AT_ONCE_MS);
    for (int round = 1; round <= 3; round++) {
        network_plug();
        RUN_UNTIL(host.ups == round, CARRIER_MS);
        int fd = far_open(AF_INET);
        far_send(fd, group_v4, datagram, len);
        RUN_UNTIL(host.messages == round, AT_ONCE_MS);
        network_run("ip link delete eth0; ip link delete eth1");
        RUN_UNTIL(!host.is_up, AT_ONCE_MS);
        close(fd);
    }
    host_stop(&host);
}

TEST(interface_replaced_under_the_same_name_restarts_the_link)
{
    struct host host;
    start_up(&host, group_v4, "eth0");
    host.frozen = true;
    network_run("ip link delete eth0; ip link delete eth1");
    network_plug();
    host.frozen = false;
    RUN_UNTIL(host.downs == 1, AT_ONCE_MS);
    ck_assert_msg(contains(host.reasons, "interface has changed"), "%s", host.reasons);
    RUN_UNTIL(host.is_up, CARRIER_MS);
    host_stop(&host);
}

TEST(ipv6_address_is_used_only_after_duplicate_address_detection)
{
    struct host host;
    network_run("ip address flush dev eth0");
    start(&host, group_link, "eth0", "g");
    RUN_UNTIL(host.downs > 0, AT_ONCE_MS);
    int64_t start_ns = now_ns();
    network_run("ip address add fe80::77/64 dev eth0");
    RUN_UNTIL(host.is_up, 5000);
    ck_assert_int_gt(now_ns() - start_ns, 900000000); // the detection takes a second
    host_say(&host, "g", "x");
    ck_assert_int_eq(host.downs, 1);
    host_stop(&host);
}

TEST(link_is_down_while_ipv6_is_disabled)
{
    struct host host;
    network_run("echo 1 >/proc/sys/net/ipv6/conf/eth0/disable_ipv6");
    start(&host, group_link, "eth0", "g");
    RUN_UNTIL(contains(host.reasons, "eth0 has no IPv6 address"), AT_ONCE_MS);
    network_run("echo 0 >/proc/sys/net/ipv6/conf/eth0/disable_ipv6\n"
                "ip address add fe80::1/64 dev eth0 nodad");
    RUN_UNTIL(host.is_up, AT_ONCE_MS);
    host_stop(&host);
}

TEST(link_without_iface_option_waits_for_a_route)
{
    struct host host;
    start(&host, group_v4, NULL, "g");
    RUN_UNTIL(contains(host.reasons, "no route to 239.255.77.77"), AT_ONCE_MS);
    network_run("ip route add default dev eth1");
    RUN_UNTIL(host.is_up, AT_ONCE_MS);
    ck_assert_int_eq(host.downs, 1);
    host_stop(&host);
}

TEST(link_without_iface_option_follows_the_routing_table, .loops = 2)
{
    const char *address = _i == 0 ? group_v4 : group_site;
    const char *route = _i == 0 ? "ip route replace default dev %s"
                                : "ip -6 route replace table local multicast ff05::/16 dev %s";
    char line[128];
    struct host by_route, hosts[2];
    start_up(&hosts[0], address, "eth0");
    start_up(&hosts[1], address, "eth1");
    snprintf(line, sizeof line, route, "eth1");
    network_run(line);
    start_up(&by_route, address, NULL);
    check_delivered(&hosts[1], &by_route, "first there");
    snprintf(line, sizeof line, route, "eth0");
    network_run(line);
    RUN_UNTIL(by_route.ups == 2, 4000);
    check_delivered(&hosts[0], &by_route, "then here");
    ck_assert_int_eq(hosts[0].messages + hosts[1].messages, 2);
    host_stop(&by_route);
    host_stop(&hosts[0]);
    host_stop(&hosts[1]);
}

// --- The search for the group, without the option `iface`
// ------------------------------------------
//
// The far host's sockets use eth0.

enum { SEARCH_MS = 3000 }; // a node that moves has done so by then

static void route_by(const char *address, const char *iface)
{
    char line[128];
    snprintf(line, sizeof line,
             address == group_v4 ? "ip route replace default dev %s"
                                 : "ip -6 route replace table local multicast ff05::/16 dev %s",
             iface);
    network_run(line);
}

// A probe has the group "", and its group's name with the NUL as the packet.
static void far_say(int fd, const char *address, const char *group, const char *packet)
{
    char bytes[DATAGRAM_MAX];
    bool is_probe = group[0] == '\0';
    far_send(fd, address, bytes, write_datagram(bytes, "actor", group, packet) + is_probe);
}

static int far_open_on_eth1(void)
{
    int fd = network_far_socket(AF_INET);
    ck_assert_int_eq(setsockopt(fd, SOL_SOCKET, SO_BINDTODEVICE, "eth1", sizeof "eth1"), 0);
    return fd;
}

static int count_datagrams(int fd)
{
    char byte;
    int count = 0;
    while (recv(fd, &byte, 1, MSG_DONTWAIT) >= 0) {
        count++;
    }
    return count;
}

TEST(link_moves_to_where_a_member_or_its_probe_is_heard, .loops = 4)
{
    const char *address = _i % 2 == 0 ? group_v4 : group_site;
    bool is_probe = _i >= 2;
    struct host host;
    int fd = far_open(_i % 2 == 0 ? AF_INET : AF_INET6);
    route_by(address, "eth1");
    start_up(&host, address, NULL);

    far_say(fd, address, is_probe ? "" : "g", is_probe ? "g" : "hello");
    RUN_UNTIL(host.ups == 2, SEARCH_MS);
    ck_assert(contains(host.reasons, "moving to eth0"));
    // The node announces its own address on the route to this one.
    ck_assert_str_eq(transport_udp.other_end(host.transport),
                     _i % 2 == 0 ? "10.77.0.2" : "fd77::2");
    far_say(fd, address, "g", "welcome");
    RUN_UNTIL(host.messages == 1, AT_ONCE_MS);
    close(fd);
    host_stop(&host);
}

TEST(link_keeps_the_interface_of_a_member_while_that_is_usable)
{
    struct host host;
    int fd = far_open(AF_INET), stranger = far_open_on_eth1();
    route_by(group_v4, "eth0");
    start_up(&host, group_v4, NULL);

    far_say(stranger, group_v4, "g", "heard first");
    hosts_run_for(100);
    far_say(fd, group_v4, "g", "hello");
    RUN_UNTIL(host.messages == 1, AT_ONCE_MS);
    route_by(group_v4, "eth1");
    far_say(stranger, group_v4, "g", "heard again");
    hosts_run_for(SEARCH_MS);
    ck_assert_int_eq(host.downs, 0);

    network_run("ip link set eth0 down");
    RUN_UNTIL(host.ups == 2, AT_ONCE_MS);
    far_say(stranger, group_v4, "g", "by the route");
    RUN_UNTIL(host.messages == 2, AT_ONCE_MS);
    close(fd);
    close(stranger);
    host_stop(&host);
}

// Nodes on one host hear each other on any interface, so that says nothing about the network.
TEST(nodes_of_one_host_neither_attract_nor_hold_each_other)
{
    struct host hosts[2];
    int fd = far_open(AF_INET);
    route_by(group_v4, "eth1");
    start_up(&hosts[0], group_v4, NULL);
    start_up(&hosts[1], group_v4, NULL);
    check_delivered(&hosts[0], &hosts[1], "hello");
    check_delivered(&hosts[1], &hosts[0], "hello");
    hosts_run_for(SEARCH_MS);
    ck_assert_int_eq(hosts[0].downs + hosts[1].downs, 0);

    far_say(fd, group_v4, "g", "hello");
    RUN_UNTIL(hosts[0].ups == 2 && hosts[1].ups == 2, SEARCH_MS);
    close(fd);
    host_stop(&hosts[0]);
    host_stop(&hosts[1]);
}

TEST(link_does_not_move_to_another_group_or_subnet)
{
    struct host host;
    int fd = far_open(AF_INET), foreign = open_foreign_socket();
    route_by(group_v4, "eth1");
    start_up(&host, group_v4, NULL);
    far_say(fd, group_v4, "other", "hello");
    far_say(fd, group_v4, "", "other");
    send_foreign(foreign, "hello");
    hosts_run_for(SEARCH_MS);
    ck_assert_int_eq(host.downs, 0);
    close(fd);
    close(foreign);
    host_stop(&host);
}

TEST(lone_node_probes_the_other_interfaces_once_it_has_sent, .loops = 2)
{
    const char *address = _i == 0 ? group_v4 : group_site;
    struct host host;
    int fd = far_listen(address);
    route_by(address, "eth1");
    start_up(&host, address, NULL);
    hosts_run_for(1000);
    ck_assert_int_eq(count_datagrams(fd), 0);

    host_say(&host, "g", "hello");
    hosts_run_for(4000);
    ck_assert_int_eq(count_datagrams(fd), 3); // the fourth comes much later
    close(fd);
    host_stop(&host);
}

TEST(interface_that_comes_up_later_is_searched_too)
{
    struct host host;
    int fd = far_open(AF_INET);
    network_run("ip address flush dev eth0");
    route_by(group_v4, "eth1");
    start_up(&host, group_v4, NULL);
    network_run("ip address add 10.77.0.1/24 dev eth0");
    RUN_UNTIL((far_say(fd, group_v4, "g", "hello"), host.messages > 0), AT_ONCE_MS);
    close(fd);
    host_stop(&host);
}

// --- Other faults of the host --------------------------------------------------------------------

TEST(link_is_down_until_another_program_frees_the_port)
{
    struct sockaddr_in all = {.sin_family = AF_INET, .sin_port = htons(PORT)};
    int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    struct host host;
    ck_assert_int_eq(bind(fd, (struct sockaddr *)&all, sizeof all), 0);
    start(&host, group_v4, "eth0", "g");
    RUN_UNTIL(contains(host.reasons, "port 7777 cannot be used: Address already in use"),
              AT_ONCE_MS);
    close(fd);
    RUN_UNTIL(host.is_up, 3000);
    ck_assert_int_eq(host.downs, 1);
    host_stop(&host);
}

TEST(many_changes_on_another_interface_leave_the_link_up)
{
    struct host hosts[2];
    start_up(&hosts[0], group_v4, "eth0");
    start_up(&hosts[1], group_v4, "eth0");
    network_run("for i in $(seq 250); do echo address add 10.1.$i.1/24 dev eth1; "
                "echo address del 10.1.$i.1/24 dev eth1; done | ip -batch -");
    check_delivered(&hosts[1], &hosts[0], "still here");
    ck_assert_int_eq(hosts[0].downs + hosts[1].downs, 0);
    host_stop(&hosts[0]);
    host_stop(&hosts[1]);
}

// While the loop is frozen, the kernel has more notifications than the netlink socket can queue.
TEST(address_changes_are_noticed_after_a_netlink_overflow)
{
    struct host host;
    int fd = open_foreign_socket();
    start_up(&host, group_v4, "eth0");
    host.frozen = true;
    network_run("for i in $(seq 1000); do echo address add 10.1.1.1/24 dev eth1; "
                "echo address del 10.1.1.1/24 dev eth1; done | ip -batch -");
    host.frozen = false;
    join_foreign_subnet(&host, fd);
    ck_assert_int_eq(host.downs, 0);
    network_run("ip address flush dev eth0");
    RUN_UNTIL(host.downs == 1, AT_ONCE_MS);
    host_stop(&host);
    close(fd);
}

// --- Losses ------------------------------------------------------------------------------------

TEST(packets_lost_to_a_full_receive_queue_are_counted_exactly)
{
    enum { MESSAGES = 6000 };
    static const char packet[PACKET_MAX];
    struct host hosts[3];
    for (int i = 0; i < 3; i++) {
        start_up(&hosts[i], group_v4, "eth0");
    }
    hosts[1].frozen = true;
    for (int i = 0; i < MESSAGES; i++) {
        ck_assert_int_eq(host_send(&hosts[0], "g", packet, sizeof packet), 0);
        if (i % 16 == 15) {
            RUN_UNTIL(hosts[2].messages == i + 1, SOON_MS);
        }
    }
    hosts[1].frozen = false;
    RUN_UNTIL((uint64_t)hosts[1].messages + hosts[1].overrun == MESSAGES, SOON_MS);
    ck_assert_uint_gt(hosts[1].overrun, 0);
    ck_assert_int_gt(hosts[1].messages, 16);
    ck_assert_uint_eq(hosts[0].overrun + hosts[2].overrun, 0);
    for (int i = 0; i < 3; i++) {
        host_stop(&hosts[i]);
    }
}

TEST(sends_blocked_by_a_firewall_are_logged_once_and_summed_at_close)
{
    struct host hosts[2];
    start_up(&hosts[0], group_v4, "eth0");
    start_up(&hosts[1], group_v4, "eth0");
    network_run(
        "nft 'table ip t { chain c { type filter hook output priority 0; policy drop; }; }'");
    for (int i = 0; i < 5; i++) {
        ck_assert_int_eq(host_send(&hosts[0], "g", "x", 1), -EPERM);
    }
    ck_assert_str_eq(hosts[0].logs, "239.255.77.77: messages not sent: 1 (a firewall on this host "
                                    "forbids it)\n");
    network_run("nft delete table ip t");
    check_delivered(&hosts[1], &hosts[0], "allowed again");
    host_stop(&hosts[0]);
    ck_assert_msg(contains(hosts[0].logs, "not sent before closing: 4 (eth0)"), "%s",
                  hosts[0].logs);
    ck_assert_int_eq(hosts[0].downs, 0);
    host_stop(&hosts[1]);
}

// The send happens before the loop has noticed that the interface is down.
TEST(send_on_an_interface_that_just_went_down_fails, .loops = 2)
{
    struct host host;
    start_up(&host, _i == 0 ? group_v4 : group_link, "eth0");
    network_run("ip link set eth0 down");
    ck_assert_int_lt(host_send(&host, "g", "x", 1), 0);
    ck_assert_int_eq(host.downs, 0);
    RUN_UNTIL(host.downs == 1, AT_ONCE_MS);
    host_stop(&host);
}

int main(void)
{
    network_need();
    return test_run("udp");
}
