// SPDX-License-Identifier: MIT
// UDP with listed peers, in network and mount namespaces: the list, source addresses, name lookups
// and reachability. conform_unicast.c covers what all transports have in common.
#include "base/os/endpoint.h"
#include "harness/test.h"
#include "transport/host.h"
#include "transport/network.h"
#include "transports/transports.h"

#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <sched.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/socket.h>
#include <unistd.h>

enum { PORT = 7777, PEERS_MAX = 4, LOOKUP_MS = 10000, KEEPALIVE_MS = 10000, GUESTS_MAX = 32 };

struct node {
    struct host host;
    struct actor_transport_option options[PEERS_MAX + 1];
};

#define PEERS(...) ((const char *const[]){__VA_ARGS__, NULL})

static void prepare(struct node *node, const char *address, int port, const char *const *peers)
{
    memset(node->options, 0, sizeof node->options);
    for (int i = 0; peers[i] != NULL; i++) {
        node->options[i] = (struct actor_transport_option){"peer", peers[i]};
    }
    host_prepare(&node->host, &transport_udp, address);
    node->host.config.address = address;
    node->host.config.port = port;
    node->host.config.options = node->options;
}

static void start(struct node *node, const char *address, int port, const char *const *peers)
{
    prepare(node, address, port, peers);
    host_open(&node->host);
    host_join(&node->host, "g");
}

static void start_up(struct node *node, const char *address, int port, const char *const *peers)
{
    start(node, address, port, peers);
    RUN_UNTIL(node->host.is_up, SOON_MS);
}

static void check_delivered(struct node *to, struct node *from)
{
    int before = to->host.messages;
    host_say(&from->host, "g", "hello");
    RUN_UNTIL(to->host.messages > before, SOON_MS);
}

// Sends on each call, for a receiver that has yet to learn an address.
static bool is_delivered(struct node *to, struct node *from, int before)
{
    host_send(&from->host, "g", "again", 5);
    hosts_run_for(50);
    return to->host.messages > before;
}

// --- Files in /etc, replaced in a mount namespace ----------------------------------------------

static int hosts_fd = -1, nsswitch_fd = -1;

// Mounts an empty file over `path`, and returns a descriptor for writing to that file.
static int replace_file(const char *path)
{
    char copy[] = "/tmp/test_unicast.XXXXXX";
    int fd = mkstemp(copy);
    ck_assert_int_ge(fd, 0);
    ck_assert_msg(mount(copy, path, "", MS_BIND, NULL) == 0 || errno == ENOENT, "%s: %s", path,
                  strerror(errno));
    unlink(copy);
    return fd;
}

static void rewrite(int fd, const char *text)
{
    ck_assert_int_eq(pwrite(fd, text, strlen(text), 0), (ssize_t)strlen(text));
    ck_assert_int_eq(ftruncate(fd, (off_t)strlen(text)), 0);
}

// The namespace has no route, so a query for a name server fails at once.
static void use_hosts(const char *text, const char *sources)
{
    ck_assert_int_eq(unshare(CLONE_NEWNS), 0);
    ck_assert_int_eq(mount("", "/", "", MS_REC | MS_PRIVATE, NULL), 0);
    hosts_fd = replace_file("/etc/hosts");
    nsswitch_fd = replace_file("/etc/nsswitch.conf");
    rewrite(hosts_fd, text);
    rewrite(nsswitch_fd, sources);
}

// --- A socket on the far host ------------------------------------------------------------------

static int far_saw_port; // source port of the last datagram that receive_far() returned

static int open_far_port(int family, int port)
{
    const struct sockaddr_in6 at = {.sin6_family = (sa_family_t)family,
                                    .sin6_port = htons((uint16_t)port)};
    int fd = network_far_socket(family);
    ck_assert_int_eq(bind(fd, (const struct sockaddr *)&at, sizeof at), 0);
    return fd;
}

static int open_far(int family)
{
    return open_far_port(family, PORT);
}

// Sends a packet for the group "g" to the default port of `ip`.
static void send_far(int fd, const char *ip)
{
    static const char datagram[] = "actr\1far host\5actor\1ghello";
    struct endpoint to;
    ck_assert(endpoint_from_ip(&to, ip, PORT));
    ck_assert_int_gt(sendto(fd, datagram, strlen(datagram), 0, &to.any, to.len), 0);
}

// Returns the length of the next datagram, and its source address without a zone.
static ssize_t receive_far(int fd, char source[NI_MAXHOST])
{
    static char bytes[8192];
    struct sockaddr_in6 from = {0};
    socklen_t len = sizeof from;
    RUN_UNTIL(recv(fd, bytes, 1, MSG_DONTWAIT | MSG_PEEK) > 0, SOON_MS);
    ssize_t size = recvfrom(fd, bytes, sizeof bytes, 0, (struct sockaddr *)&from, &len);
    getnameinfo((struct sockaddr *)&from, len, source, NI_MAXHOST, NULL, 0, NI_NUMERICHOST);
    source[strcspn(source, "%")] = '\0';
    far_saw_port = ntohs(from.sin6_port);
    return size;
}

// --- The list ----------------------------------------------------------------------------------

FIXTURE(.set_up = network_set_up, .tear_down = network_tear_down, .timeout_s = 60);
CASE("unicast");

static const struct {
    const char *address, *peer, *message;
} bad_urls[] = {
    {"0.0.0.0", "", "must be HOST"},
    {"0.0.0.0", "a,b", "repeat peer="},
    {"0.0.0.0", "a:0", "must be HOST"},
    {"0.0.0.0", "a:65536", "must be HOST"},
    {"0.0.0.0", "a:", "must be HOST"},
    {"0.0.0.0", "me@a", "must be HOST"},
    {"0.0.0.0", "[fd77::2", "must be HOST"},
    {"0.0.0.0", "udp://a", "must be HOST"},
    {"0.0.0.0", "10.77.0.256", "not a valid address"},
    {"0.0.0.0", "fd77:::2", "not a valid address"},
    {"0.0.0.0", "fe80::2", "needs an interface"},
    {"0.0.0.0", "0.0.0.0", "one host"},
    {"0.0.0.0", "239.1.1.1", "one host"},
    {"10.77.0.1", "fd77::2", "both be IPv4 or both IPv6"},
    {"239.1.1.1", "a", "cannot be combined"},
    {"myself", "a", "must be 0.0.0.0"},
};

TEST(a_bad_list_is_refused)
{
    for (size_t i = 0; i < sizeof bad_urls / sizeof *bad_urls; i++) {
        struct node a;
        char why[256] = "";
        prepare(&a, bad_urls[i].address, 0, PEERS(bad_urls[i].peer));
        ck_assert_msg(host_try_open(&a.host, why, sizeof why) == -EINVAL, "%s", bad_urls[i].peer);
        ck_assert_msg(contains(why, bad_urls[i].message), "%s: %s", bad_urls[i].peer, why);
        host_stop(&a.host);
    }
}

TEST(an_unlisted_sender_is_refused, .loops = 2)
{
    struct node a, b, stranger;
    start_up(&a, "127.0.0.1", 0, PEERS("127.0.0.2", "127.0.0.1", "127.0.0.2:7777"));
    start_up(&b, "127.0.0.2", 0, PEERS("127.0.0.1"));
    start_up(&stranger, _i == 0 ? "127.0.0.3" : "127.0.0.2", _i == 0 ? 0 : 7778,
             PEERS("127.0.0.1:7777"));
    host_say(&stranger.host, "g", "unlisted");
    RUN_UNTIL(contains(a.host.logs, _i == 0 ? "127.0.0.3 port 7777" : "127.0.0.2 port 7778"),
              SOON_MS);
    check_delivered(&b, &a);
    check_delivered(&a, &b);
    ck_assert_int_eq(a.host.messages, 1);
    ck_assert_int_eq(b.host.messages, 1); // although b is listed twice
    host_stop(&a.host);
    host_stop(&b.host);
    host_stop(&stranger.host);
}

TEST(with_a_key_a_listed_host_may_send_from_any_port)
{
    struct node a, listed, translated, stranger;
    prepare(&a, "127.0.0.1", 0, PEERS("127.0.0.2"));
    a.host.opener = transport_open;
    a.host.config.is_encrypted = true;
    host_open(&a.host);
    host_join(&a.host, "g");
    RUN_UNTIL(a.host.is_up, SOON_MS);
    start_up(&listed, "127.0.0.2", 0, PEERS("127.0.0.1"));
    start_up(&translated, "127.0.0.2", 7778, PEERS("127.0.0.1:7777"));
    start_up(&stranger, "127.0.0.3", 0, PEERS("127.0.0.1"));
    host_say(&stranger.host, "g", "unlisted");
    RUN_UNTIL(contains(a.host.logs, "127.0.0.3 port 7777"), SOON_MS);
    check_delivered(&a, &translated);
    check_delivered(&translated, &a);
    RUN_UNTIL(listed.host.messages == 1, SOON_MS);
    ck_assert_int_eq(a.host.messages, 1);
    ck_assert(!contains(a.host.logs, "without a key"));
    ck_assert(contains(listed.host.logs, "without a key"));
    host_stop(&a.host);
    host_stop(&listed.host);
    host_stop(&translated.host);
    host_stop(&stranger.host);
}

// The kernel would choose the host's other address in the first two rows.
static const struct {
    int family;
    const char *set_up, *own, *other, *source;
} sources[] = {
    {AF_INET, "ip address add 10.77.0.9/24 dev eth0", "10.77.0.9", "10.77.0.2", "10.77.0.9"},
    {AF_INET6, "ip address add fd77::3/64 dev eth0 nodad", "fd77::1", "[fd77::2]", "fd77::1"},
    {AF_INET, "true", "127.0.1.1", "10.77.0.2", "10.77.0.1"}, // Debian's entry for the host name
    {AF_INET6, "true", "fe80::1%eth0", "[fe80::2%eth0]:7777", "fe80::1"},
};

TEST(a_full_packet_comes_from_the_listed_address, .loops = sizeof sources / sizeof *sources)
{
    static const char packet[4096];
    struct node a;
    char source[NI_MAXHOST];
    int fd = open_far(sources[_i].family);
    network_run(sources[_i].set_up);
    start_up(&a, "0.0.0.0", 0, PEERS(sources[_i].own, "192.0.2.1", sources[_i].other));
    ck_assert_int_eq(host_send(&a.host, "g", packet, sizeof packet), 0);
    ck_assert_int_gt(receive_far(fd, source), sizeof packet);
    ck_assert_str_eq(source, sources[_i].source);
    host_stop(&a.host);
    close(fd);
}

// The peer list has only a loopback address of this host, and the kernel prefers `usual`.
static const struct {
    int family;
    const char *address, *peer, *usual, *known;
} aliases[] = {
    {AF_INET, "10.77.0.9/24 dev eth0", "10.77.0.2", "10.77.0.1", "10.77.0.9"},
    {AF_INET6, "fd77::9/64 dev eth0 nodad preferred_lft 0", "fd77::2", "fd77::1", "fd77::9"},
};

static void change_alias(const char *verb, int row)
{
    char line[128];
    snprintf(line, sizeof line, "ip address %s %s", verb, aliases[row].address);
    network_run(line);
}

static void check_source(struct node *node, int fd, const char *expected)
{
    char source[NI_MAXHOST];
    host_say(&node->host, "g", "hello");
    receive_far(fd, source);
    ck_assert_str_eq(source, expected);
}

TEST(source_is_the_address_to_which_the_peer_sends, .loops = sizeof aliases / sizeof *aliases)
{
    struct node a;
    int fd = open_far(aliases[_i].family);
    change_alias("add", _i);
    start_up(&a, "0.0.0.0", 0, PEERS("127.0.1.1", aliases[_i].peer));
    check_source(&a, fd, aliases[_i].usual);
    send_far(fd, aliases[_i].known);
    RUN_UNTIL(a.host.messages == 1, SOON_MS);
    check_source(&a, fd, aliases[_i].known);
    network_run("ip route add 10.99.0.0/24 via 10.77.0.2"); // causes a scan
    hosts_run_for(300);
    check_source(&a, fd, aliases[_i].known);
    change_alias("delete", _i);
    check_source(&a, fd, aliases[_i].usual);
    host_stop(&a.host);
    close(fd);
}

// Each host sends from its first address, and the other host lists only the second.
TEST(hosts_meet_though_both_default_to_an_unlisted_source)
{
    struct node a;
    char source[NI_MAXHOST];
    int fd = open_far(AF_INET);
    network_run("ip address add 10.77.0.9/24 dev eth0");
    network_run_far("ip address add 10.77.0.8/24 dev eth0");
    start_up(&a, "0.0.0.0", 0, PEERS("127.0.1.1", "10.77.0.8"));
    send_far(fd, "10.77.0.9");
    RUN_UNTIL(contains(a.host.logs, "the last from 10.77.0.2"), SOON_MS);
    check_source(&a, fd, "10.77.0.9");
    receive_far(fd, source);
    ck_assert_str_eq(source, "10.77.0.1");
    host_stop(&a.host);
    close(fd);
}

// No host responds to ARP or neighbour discovery for the first two peers of each row.
static const struct {
    int family;
    const char *address, *peers[4];
} dead_peers[] = {
    {AF_INET, "0.0.0.0", {"10.77.0.50", "10.77.0.51", "10.77.0.2"}},
    {AF_INET, "10.77.0.1", {"10.77.0.50", "10.77.0.51", "10.77.0.2"}},
    {AF_INET6, "::", {"fd77::50", "fd77::51", "fd77::2"}},
};

TEST(dead_peers_cost_a_living_peer_no_datagram, .loops = sizeof dead_peers / sizeof *dead_peers)
{
    static const char packet[4096];
    struct node a, second;
    char source[NI_MAXHOST];
    int fd = open_far(dead_peers[_i].family);
    const char *own = dead_peers[_i].family == AF_INET ? "10.77.0.1" : "fd77::1";
    network_run("cd /proc/sys/net; echo 1000000 | tee ipv?/neigh/eth0/unres_qlen_bytes >/dev/null");
    start_up(&a, dead_peers[_i].address, 0, dead_peers[_i].peers);
    for (int i = 0; i < 400; i++) {
        ck_assert_int_eq(host_send(&a.host, "g", packet, i % 2 == 0 ? 100 : sizeof packet), 0);
        receive_far(fd, source);
        ck_assert_int_eq(far_saw_port, PORT);
    }
    ck_assert_msg(!contains(a.host.logs, "not sent"), "%s", a.host.logs);
    // The node still receives everything, whichever socket the kernel's hash would select.
    for (int port = PORT + 1; port <= PORT + 16; port++) {
        int other = open_far_port(dead_peers[_i].family, port);
        send_far(other, own);
        close(other);
    }
    send_far(fd, own);
    RUN_UNTIL(a.host.messages == 1, SOON_MS);
    start(&second, dead_peers[_i].address, 0, dead_peers[_i].peers);
    RUN_UNTIL(contains(second.host.reason, "cannot listen on port 7777"), SOON_MS);
    host_stop(&a.host);
    ck_assert_msg(contains(a.host.logs, "refused before closing: 15 "), "%s", a.host.logs);
    RUN_UNTIL(second.host.is_up, 2 * SOON_MS);
    host_stop(&second.host);
    close(fd);
}

TEST(link_is_down_until_its_port_is_free)
{
    struct node a, b;
    start_up(&a, "0.0.0.0", 0, PEERS("10.77.0.2"));
    start(&b, "::", 0, PEERS("10.77.0.2"));
    RUN_UNTIL(contains(b.host.reason, "cannot listen on port 7777"), SOON_MS);
    host_stop(&a.host);
    RUN_UNTIL(b.host.is_up, SOON_MS);
    host_stop(&b.host);
}

TEST(the_link_is_down_while_no_peer_has_a_route)
{
    struct node a;
    start(&a, "0.0.0.0", 0, PEERS("10.77.0.1", "10.99.0.2"));
    RUN_UNTIL(contains(a.host.reason, "no peer can be reached: 10.99.0.2"), SOON_MS);
    network_run("ip route add 10.99.0.0/24 via 10.77.0.2");
    RUN_UNTIL(a.host.is_up, SOON_MS);
    ck_assert_str_eq(transport_udp.other_end(a.host.transport), "10.99.0.2");
    host_stop(&a.host);
}

// --- Names -------------------------------------------------------------------------------------

TEST(a_peer_that_moves_is_found_when_it_sends)
{
    struct node a, b;
    use_hosts("127.0.0.2 a\n127.0.0.3 b\n", "hosts: files\n");
    start_up(&a, "127.0.0.2", 0, PEERS("a", "b", "missing"));
    ck_assert(contains(a.host.logs, "cannot resolve the peer missing"));
    rewrite(hosts_fd, "127.0.0.2 a\n127.0.0.4 b\n");
    start_up(&b, "127.0.0.4", 0, PEERS("a", "b", "missing"));
    RUN_UNTIL(is_delivered(&a, &b, 0), LOOKUP_MS / 2);
    RUN_UNTIL(is_delivered(&b, &a, 0), SOON_MS);
    ck_assert(contains(a.host.logs, "the peer b now resolves to 127.0.0.4"));
    ck_assert_int_eq(a.host.downs, 0);
    host_stop(&a.host);
    host_stop(&b.host);
}

TEST(names_are_resolved_again_and_a_failure_keeps_the_address)
{
    struct node a, b, c;
    use_hosts("127.0.0.3 b\n127.0.0.9 c\n", "hosts: files\n");
    start_up(&a, "127.0.0.2", 0, PEERS("b", "c"));
    start_up(&b, "127.0.0.3", 0, PEERS("127.0.0.2"));
    start_up(&c, "127.0.0.4", 0, PEERS("127.0.0.2"));
    rewrite(hosts_fd, "127.0.0.4 c\n");
    RUN_UNTIL(is_delivered(&c, &a, 0), LOOKUP_MS + SOON_MS);
    RUN_UNTIL(contains(a.host.logs, "keeping its last address"), SOON_MS);
    check_delivered(&a, &b);
    int before = b.host.messages;
    RUN_UNTIL(is_delivered(&b, &a, before), SOON_MS);
    host_stop(&a.host);
    host_stop(&b.host);
    host_stop(&c.host);
}

TEST(a_host_with_both_families_gets_one_copy)
{
    struct node a, b;
    use_hosts("10.77.0.1 here\nfd77::1 here\n", "hosts: files\n");
    start_up(&a, "0.0.0.0", 7001, PEERS("here:7001", "here:7002"));
    start_up(&b, "::", 7002, PEERS("here:7001", "here:7002"));
    check_delivered(&b, &a);
    check_delivered(&a, &b);
    hosts_run_for(50);
    ck_assert_int_eq(a.host.messages + b.host.messages, 2);
    host_stop(&a.host);
    host_stop(&b.host);
}

TEST(without_a_name_service_a_node_does_not_start_alone)
{
    struct node a;
    use_hosts("10.77.0.1 a\n", "hosts: files dns\n");
    rewrite(replace_file("/etc/resolv.conf"),
            "nameserver 127.0.0.1\noptions timeout:1 attempts:1\n");
    start(&a, "0.0.0.0", 0, PEERS("a", "b"));
    RUN_UNTIL(contains(a.host.reason, "the name lookup of b failed"), 2 * SOON_MS);
    ck_assert_int_eq(a.host.ups, 0);
    rewrite(hosts_fd, "10.77.0.1 a\n10.77.0.2 b\n");
    RUN_UNTIL(a.host.is_up, 2 * SOON_MS);
    host_stop(&a.host);
}

static void start_with_state(struct node *node, const char *directory)
{
    prepare(node, "127.0.0.2", 0, PEERS("a", "b"));
    node->host.opener = transport_open;
    node->host.config.state_directory = directory;
    host_open(&node->host);
    host_join(&node->host, "g");
}

static bool file_contains(const char *path, const char *part)
{
    char text[256] = "";
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return false;
    }
    ck_assert_int_ge(read(fd, text, sizeof text - 1), 0);
    close(fd);
    return contains(text, part);
}

// The name server of the second start receives queries and never responds.
TEST(stored_addresses_start_the_link_without_a_name_service)
{
    struct node a, b;
    struct endpoint server;
    char directory[] = "/tmp/test_unicast.XXXXXX", path[128];
    ck_assert_ptr_nonnull(mkdtemp(directory));
    snprintf(path, sizeof path, "%s/127.0.0.2+127.0.0.2+7777.addresses", directory);
    int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    rewrite(fd, "\n\377\nb\nb nonsense\nb 127.0.0.9\nother 127.0.0.8\nb 127.0");
    close(fd);
    use_hosts("127.0.0.2 a\n127.0.0.3 b\n", "hosts: files dns\n");
    rewrite(replace_file("/etc/resolv.conf"),
            "nameserver 127.0.0.1\noptions timeout:30 attempts:1\n");
    start_with_state(&a, directory);
    RUN_UNTIL(file_contains(path, "a 127.0.0.2\nb 127.0.0.3\n"), SOON_MS);
    ck_assert(!file_contains(path, "127.0.0.9"));
    host_stop(&a.host);

    fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    ck_assert(endpoint_from_ip(&server, "127.0.0.1", 53));
    ck_assert_int_eq(bind(fd, &server.any, server.len), 0);
    rewrite(hosts_fd, "");
    start_with_state(&a, directory);
    start_up(&b, "127.0.0.3", 0, PEERS("127.0.0.2"));
    RUN_UNTIL(a.host.is_up, SOON_MS);
    check_delivered(&a, &b);
    check_delivered(&b, &a);
    host_stop(&a.host);
    host_stop(&b.host);
    close(fd);
    ck_assert(remove_tree(directory));
}

TEST(unwritable_state_directory_is_logged_and_the_link_works)
{
    struct node a, stranger;
    use_hosts("127.0.0.2 a\n127.0.0.3 b\n", "hosts: files\n");
    start_with_state(&a, "/dev/null");
    start_up(&stranger, "127.0.0.4", 0, PEERS("127.0.0.2")); // its packets cause new lookups
    RUN_UNTIL(!is_delivered(&a, &stranger, 0) && contains(a.host.logs, "cannot write /dev/null/"),
              SOON_MS);
    RUN_UNTIL(a.host.is_up, SOON_MS);
    host_stop(&a.host);
    host_stop(&stranger.host);
}

static void start_with_guests(struct node *node)
{
    prepare(node, "127.0.0.1", PORT, PEERS("127.0.0.1"));
    node->options[1] = (struct actor_transport_option){"guests", "yes"};
    host_open(&node->host);
    host_join(&node->host, "g");
    RUN_UNTIL(node->host.is_up, SOON_MS);
}

TEST(guest_can_send_to_and_receive_from_the_node)
{
    struct node a, guest;
    start_with_guests(&a);
    start_up(&guest, "127.0.0.1", PORT + 1, PEERS("127.0.0.1:7777"));
    check_delivered(&a, &guest);
    check_delivered(&a, &guest);
    check_delivered(&guest, &a);
    hosts_run_for(50);
    ck_assert_int_eq(guest.host.messages, 1);
    host_stop(&guest.host);
    host_stop(&a.host);
}

TEST(a_quiet_guest_sends_keepalives)
{
    struct node a, guest;
    start_with_guests(&a);
    start_up(&guest, "127.0.0.1", PORT + 1, PEERS("127.0.0.1:7777"));
    RUN_UNTIL(is_delivered(&guest, &a, 0), KEEPALIVE_MS + SOON_MS);
    ck_assert_int_eq(a.host.messages, 0);
    ck_assert_msg(!contains(a.host.logs, "refused"), "%s", a.host.logs);
    host_stop(&guest.host);
    host_stop(&a.host);
}

TEST(a_full_list_of_guests_admits_one_when_another_closes)
{
    static struct node a, guests[GUESTS_MAX + 1];
    struct node *last = &guests[GUESTS_MAX];
    start_with_guests(&a);
    for (int i = 0; i <= GUESTS_MAX; i++) {
        start_up(&guests[i], "127.0.0.1", PORT + 1 + i, PEERS("127.0.0.1:7777"));
        host_say(&guests[i].host, "g", "hello");
    }
    RUN_UNTIL(contains(a.host.logs, "too many guests"), SOON_MS);
    check_delivered(&guests[0], &a);
    host_stop(&guests[0].host);
    check_delivered(&a, last);
    check_delivered(last, &a);
    for (int i = 1; i <= GUESTS_MAX; i++) {
        host_stop(&guests[i].host);
    }
    host_stop(&a.host);
}

int main(void)
{
    network_need();
    return test_run("unicast");
}
