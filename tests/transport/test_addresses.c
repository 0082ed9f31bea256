// SPDX-License-Identifier: MIT
// Tests the IP addresses that a node announces, through the library's public API alone. A change is
// announced at once, and the node stays the same member.
//
// The fixture starts the nodes a and b on a local bus, in the network namespace of network.h. A
// test changes the addresses or routes there, and waits until b sees the change in a's
// announcement.
#include "asyncactor/actor.h"
#include "harness/test.h"
#include "host.h"
#include "network.h"

#include <errno.h>
#include <ifaddrs.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>

enum { NODES = 2, ABOUT_BYTES = 4096 };

static const char *chosen_interface;    // the address setting of a; NULL: none
static struct actor_link *links[NODES]; // a and b
static struct actor *actors[NODES];
static char bus[64];
static int joins, leaves; // the events of both nodes together
static bool is_listing_denied;

// NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's names
int __real_getifaddrs(struct ifaddrs **list);
int __wrap_getifaddrs(struct ifaddrs **list);

// A lack of descriptors would also make it fail, but would leave no socket for finding a route
// either.
int __wrap_getifaddrs(struct ifaddrs **list)
{
    if (is_listing_denied) {
        errno = EACCES;
        return -1;
    }
    return __real_getifaddrs(list);
}
// NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp)

static void on_event(void *context, struct actor *actor, const struct actor_event *event)
{
    (void)context;
    (void)actor;
    joins += event->type == ACTOR_EVENT_JOIN;
    leaves += event->type == ACTOR_EVENT_LEAVE;
}

static void start_node(int number)
{
    char url[80], name[] = {(char)('a' + number), '\0'};
    struct actor_link_config *link_config = actor_link_config_new();
    struct actor_config *config = actor_config_new();
    snprintf(url, sizeof url, "local:%s", bus);
    ck_assert_int_eq(actor_link_config_set_name(link_config, name), 0);
    ck_assert_int_eq(actor_link_config_set_url(link_config, url), 0);
    if (chosen_interface != NULL && number == 0) {
        ck_assert_int_eq(actor_link_config_set_address(link_config, chosen_interface), 0);
    }
    ck_assert_int_eq(actor_link_new(&links[number], link_config), 0);
    ck_assert_int_eq(actor_new(&actors[number], links[number], config, on_event, NULL), 0);
    actor_config_free(config);
    actor_link_config_free(link_config);
}

static void set_up(void)
{
    network_set_up();
    joins = leaves = 0;
    strcpy(bus, "/tmp/test-addresses-XXXXXX");
    ck_assert_ptr_nonnull(mkdtemp(bus));
    for (int i = 0; i < NODES; i++) {
        start_node(i);
    }
}

static void set_up_with_eth1(void)
{
    chosen_interface = "eth1";
    set_up();
}

static void tear_down(void)
{
    char line[96];
    for (int i = 0; i < NODES; i++) {
        actor_free(actors[i]);
        actor_link_free(links[i]);
    }
    snprintf(line, sizeof line, "rm -r %s", bus);
    network_run(line);
    network_tear_down();
}

static void run_links(void)
{
    struct pollfd polls[NODES];
    for (int i = 0; i < NODES; i++) {
        polls[i] = (struct pollfd){.fd = actor_link_fd(links[i]), .events = POLLIN};
    }
    poll(polls, NODES, 10);
    for (int i = 0; i < NODES; i++) {
        ck_assert_int_eq(actor_link_dispatch(links[i]), 0);
    }
}

// Returns whether b sees this address anywhere in a's announcement.
static bool is_announced(const char *address)
{
    char about[ABOUT_BYTES], quoted[80];
    snprintf(quoted, sizeof quoted, "\"%s\"", address);
    return actor_peer_about(links[1], "a", about, sizeof about) > 0 && contains(about, quoted);
}

// Returns whether b sees this address as a's main address, "ip".
static bool is_main_address(const char *address)
{
    char about[ABOUT_BYTES], quoted[80];
    snprintf(quoted, sizeof quoted, "\"ip\":\"%s\"", address);
    return actor_peer_about(links[1], "a", about, sizeof about) > 0 && contains(about, quoted);
}

#define RUN_LINKS_UNTIL(condition)                                           \
    do {                                                                     \
        int64_t end_ns = now_ns() + patience_ns(SOON_MS);                    \
        while (!(condition)) {                                               \
            ck_assert_msg(now_ns() < end_ns, "not in time: %s", #condition); \
            run_links();                                                     \
        }                                                                    \
    } while (0)

FIXTURE(.set_up = set_up, .tear_down = tear_down, .timeout_s = 60);
CASE("addresses");

TEST(address_changes_are_announced_without_a_leave_or_join)
{
    RUN_LINKS_UNTIL(joins == NODES && is_announced("10.77.0.1") && is_announced("fd77::1"));
    ck_assert(!is_announced("127.0.0.1"));
    network_run("ip address add 10.99.0.1/24 dev eth0");
    RUN_LINKS_UNTIL(is_announced("10.99.0.1"));
    network_run("ip address del 10.77.0.1/24 dev eth0; ip address add fd99::1/64 dev eth0 nodad");
    RUN_LINKS_UNTIL(!is_announced("10.77.0.1") && is_announced("fd99::1"));
    network_run("ip link set eth0 down");
    RUN_LINKS_UNTIL(!is_announced("10.99.0.1"));
    ck_assert_int_eq(joins, NODES);
    ck_assert_int_eq(leaves, 0);
}

// With two interfaces, there is no main address until a default route selects one. A change of
// route causes no netlink message about an address or a link, so the node must watch routes too.
TEST(main_address_follows_the_default_route)
{
    char about[ABOUT_BYTES];
    RUN_LINKS_UNTIL(joins == NODES && is_announced("10.77.0.1"));
    ck_assert_int_gt(actor_peer_about(links[1], "a", about, sizeof about), 0);
    ck_assert_msg(!contains(about, "\"ip\""), "%s", about);
    network_run("ip route replace default dev eth1");
    RUN_LINKS_UNTIL(is_main_address("10.78.0.1"));
    network_run("ip route replace default dev eth0");
    RUN_LINKS_UNTIL(is_main_address("10.77.0.1"));
    ck_assert_int_eq(joins, NODES);
    network_run("ip link set eth0 down"); // the route goes too, and only one interface is left
    RUN_LINKS_UNTIL(is_main_address("10.78.0.1"));
}

TEST(main_address_follows_the_route_if_interfaces_cannot_be_listed)
{
    RUN_LINKS_UNTIL(joins == NODES && is_announced("10.77.0.1"));
    is_listing_denied = true;
    network_run("ip route replace default dev eth1");
    RUN_LINKS_UNTIL(is_main_address("10.78.0.1") && !is_announced("10.77.0.1"));
    is_listing_denied = false;
}

FIXTURE(.set_up = set_up_with_eth1, .tear_down = tear_down, .timeout_s = 60);
CASE("interface");

// An address that the interface gets later counts too.
TEST(main_address_follows_the_chosen_interface)
{
    RUN_LINKS_UNTIL(joins == NODES && is_main_address("10.78.0.1"));
    network_run("ip address del 10.78.0.1/24 dev eth1");
    RUN_LINKS_UNTIL(is_main_address("fd78::1"));
    network_run("ip address del fd78::1/64 dev eth1");
    RUN_LINKS_UNTIL(!is_announced("fd78::1"));
    ck_assert(!is_main_address("fe80::1")); // a link-local address is of no use to other hosts
    network_run("ip address add 10.79.0.1/24 dev eth1");
    RUN_LINKS_UNTIL(is_main_address("10.79.0.1"));
}

FIXTURE(.set_up = set_up, .tear_down = tear_down, .timeout_s = 60);
CASE("addresses");

// The loops do not run during these changes, so the kernel drops some of its notifications.
TEST(address_changes_are_announced_after_a_netlink_overflow)
{
    RUN_LINKS_UNTIL(joins == NODES && is_announced("10.77.0.1"));
    network_run("for i in $(seq 1000); do for what in add del; do "
                "echo address $what 10.88.0.1/24 dev eth0; done; done | ip -batch -; "
                "ip address add 10.88.0.2/24 dev eth0");
    RUN_LINKS_UNTIL(is_announced("10.88.0.2"));
    network_run("ip address add 10.99.0.1/24 dev eth0");
    RUN_LINKS_UNTIL(is_announced("10.99.0.1"));
}

int main(void)
{
    network_need();
    return test_run("addresses");
}
