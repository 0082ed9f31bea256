// SPDX-License-Identifier: MIT
// Several transports as one (B1 to B4): the bond over scripted transports, and its configuration.
#include "harness/test.h"
#include "lib/bond/bond.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <uv.h>

// --- Scripted transports and a recording host ----------------------------------------------------

struct actor_transport {
    uv_idle_t handle;
    struct actor_transport_config config;
    int joined, sent, published, send_result;
    size_t packet_max;
};

static struct actor_transport wires[BOND_MAX];
static int opened, closed;
static uv_loop_t loop;
static struct actor_link_config *config;
static struct transport_slot slots[BOND_MAX];
static struct bond *bond;
static char seen[2048]; // the host's events

static int wire_open(struct actor_transport **result, const struct actor_transport_config *to,
                     char *why, size_t why_size)
{
    if (strcmp(to->address, "broken") == 0) {
        snprintf(why, why_size, "broken");
        return -EINVAL;
    }
    *result = &wires[opened++];
    **result = (struct actor_transport){.config = *to, .packet_max = 4096};
    return uv_idle_init(to->loop, &(*result)->handle);
}

static void on_wire_closed(uv_handle_t *handle)
{
    const struct actor_transport *wire = (struct actor_transport *)handle;
    closed++;
    wire->config.host_ops->closed(wire->config.host);
}

static void wire_close(struct actor_transport *wire, bool orderly)
{
    (void)orderly;
    uv_close((uv_handle_t *)&wire->handle, on_wire_closed);
}

static int wire_join(struct actor_transport *wire, const char *group)
{
    bool is_refused = strcmp(wire->config.address, group) == 0;
    wire->joined += !is_refused;
    return is_refused ? -ENAMETOOLONG : 0;
}

static void wire_leave(struct actor_transport *wire, const char *group)
{
    (void)group;
    wire->joined--;
}

static int wire_send(struct actor_transport *wire, const char *group, const void *bytes, size_t len)
{
    (void)group, (void)bytes, (void)len;
    wire->sent++;
    return wire->send_result;
}

static int wire_publish(struct actor_transport *wire, const char *topic, const void *bytes,
                        size_t len, bool retain)
{
    (void)topic, (void)bytes, (void)len;
    wire->published += retain;
    return 0;
}

static int wire_announce(struct actor_transport *wire, const char *about)
{
    (void)wire, (void)about;
    return 0;
}

static size_t wire_packet_max(const struct actor_transport *wire, const char *group)
{
    (void)group;
    return wire->packet_max;
}

#define BASIC_OPS                                                                 \
    .open = wire_open, .join = wire_join, .leave = wire_leave, .send = wire_send, \
    .close = wire_close
static const struct actor_transport_ops lan_ops = {BASIC_OPS};
static const struct actor_transport_ops broker_ops = {BASIC_OPS,
                                                      .options =
                                                          (const char *const[]){"alpn", NULL},
                                                      .proves = true,
                                                      .packet_max = wire_packet_max,
                                                      .publish = wire_publish,
                                                      .announce = wire_announce};

static void note(const char *word)
{
    snprintf(seen + strlen(seen), sizeof seen - strlen(seen), "%s ", word);
}

static void on_up(void *host)
{
    (void)host;
    note("up");
}

static void on_down(void *host, const char *reason)
{
    (void)host, (void)reason;
    note("down");
}

static void on_ack(void *host, int64_t sent_ns)
{
    (void)host, (void)sent_ns;
    note("ack");
}

static void on_overrun(void *host, uint64_t count)
{
    (void)host, (void)count;
    note("missed");
}

static void on_closed(void *host)
{
    (void)host;
    note("closed");
}

static void on_peer(void *host, const char *group, const struct actor_transport_peer *peer)
{
    (void)host, (void)group;
    note(peer->here ? "here" : "gone");
}

static void on_changed(void *host, const struct transport_slot *slot)
{
    (void)host;
    note((char[]){slot->is_up ? '+' : '-', (char)('0' + (slot - slots)), '\0'});
}

static const struct actor_transport_host_ops host_ops = {.up = on_up,
                                                         .down = on_down,
                                                         .proof = on_ack,
                                                         .overrun = on_overrun,
                                                         .closed = on_closed,
                                                         .peer = on_peer};

#define EXPECT(events)                  \
    do {                                \
        ck_assert_str_eq(seen, events); \
        seen[0] = '\0';                 \
    } while (0)

static int open_pair(const char *first, const char *second)
{
    char error_text[ERROR_MESSAGE_MAX];
    const struct actor_transport_config common = {
        .loop = &loop, .host_ops = &host_ops, .name = "a", .prefix = "actor"};
    ck_assert_int_eq(actor_link_config_set_url(config, first), ACTOR_OK);
    ck_assert_int_eq(actor_link_config_add_url(config, second), ACTOR_OK);
    for (unsigned i = 0; i < 2; i++) {
        transport_slot_init(&slots[i], config, i);
        slots[i].ops = slots[i].settings->url.scheme[0] == 'm' ? &broker_ops : &lan_ops;
    }
    bond = bond_new(slots, 2, &common, on_changed);
    return bond_open(bond, error_text, sizeof error_text);
}

static void set_up(int index, bool up)
{
    const struct actor_transport_config *to = &wires[index].config;
    if (up) {
        to->host_ops->up(to->host);
    } else {
        to->host_ops->down(to->host, "lost");
    }
}

static void connect_pair(const char *first, const char *second)
{
    ck_assert_int_eq(open_pair(first, second), ACTOR_OK);
    set_up(0, true);
    set_up(1, true);
    EXPECT("up +0 +1 ");
}

static void report(int index, const char *group, bool here)
{
    const struct actor_transport_config *to = &wires[index].config;
    to->host_ops->peer(to->host, group, &(struct actor_transport_peer){.name = "b", .here = here});
}

static void acknowledge(int index, int64_t sent_ns)
{
    wires[index].config.host_ops->proof(wires[index].config.host, sent_ns);
}

static int send_one(void)
{
    return bond_ops(bond)->send(bond_transport(bond), "g", "x", 1);
}

static void setup(void)
{
    opened = closed = 0;
    seen[0] = '\0';
    bond = NULL;
    config = actor_link_config_new();
    uv_loop_init(&loop);
}

static void teardown(void)
{
    if (closed < opened) {
        bond_ops(bond)->close(bond_transport(bond), false);
        seen[0] = '\0';
        uv_run(&loop, UV_RUN_DEFAULT);
        EXPECT("closed ");
    }
    ck_assert_int_eq(uv_loop_close(&loop), 0);
    bond_free(bond);
    actor_link_config_free(config);
}

// --- Tests ---------------------------------------------------------------------------------------

FIXTURE(.set_up = setup, .tear_down = teardown);
CASE("bond");

TEST(the_bond_is_up_while_any_transport_is)
{
    open_pair("mqtt://one", "udp://two");
    set_up(0, false);
    EXPECT("-0 "); // the other transport is still connecting
    set_up(1, false);
    EXPECT("down -1 ");
    set_up(1, true);
    set_up(0, true);
    set_up(1, false);
    EXPECT("up +1 +0 -1 ");
    set_up(0, false);
    EXPECT("down -0 ");
    ck_assert_uint_eq(slots[0].outages, 1);
}

TEST(a_packet_goes_to_all_and_one_success_suffices)
{
    connect_pair("mqtt://one", "udp://two");
    wires[0].send_result = -ENOTCONN;
    ck_assert_int_eq(send_one(), 0);
    wires[1].send_result = -EPERM;
    ck_assert_int_eq(send_one(), -EPERM);
    wires[0].send_result = 0;
    ck_assert_int_eq(send_one(), 0);
    ck_assert(wires[0].sent == 3 && wires[1].sent == 3);
}

TEST(a_transport_that_ends_leaves_the_others)
{
    connect_pair("mqtt://one", "udp://two");
    wire_close(&wires[0], false);
    uv_run(&loop, UV_RUN_DEFAULT);
    EXPECT("-0 ");
    ck_assert(send_one() == 0 && wires[0].sent == 0);
    wire_close(&wires[1], false);
    uv_run(&loop, UV_RUN_DEFAULT);
    EXPECT("closed ");
}

TEST(failures_to_open_and_join_are_undone, .loops = 2)
{
    if (_i == 0) {
        ck_assert_int_eq(open_pair("mqtt://one", "udp://broken"), ACTOR_EIO);
        ck_assert_int_eq(closed, 1);
        EXPECT("");
    } else {
        connect_pair("mqtt://one", "udp://two");
        ck_assert_int_eq(bond_ops(bond)->join(bond_transport(bond), "two"), -ENAMETOOLONG);
        ck_assert_int_eq(wires[0].joined, 0);
    }
}

TEST(brokers_share_topics_limits_and_acknowledgements)
{
    connect_pair("mqtt://one", "mqtt://two");
    const struct actor_transport_ops *ops = bond_ops(bond);
    wires[1].packet_max = 500;
    ck_assert_uint_eq(ops->packet_max(bond_transport(bond), "g"), 500);
    ck_assert_int_eq(ops->keep(bond_transport(bond), "t", "x", 1, 5), 0);
    ck_assert(ops->proves && wires[0].published == 1 && wires[1].published == 1);
    acknowledge(1, 20);
    acknowledge(0, 10);
    acknowledge(0, 30);
    EXPECT("ack ack ");
}

TEST(a_new_broker_does_not_vouch_for_earlier_packets, .loops = 2)
{
    open_pair("mqtt://one", "mqtt://two");
    set_up(0, true);
    send_one();
    set_up(1, true);
    EXPECT("up +0 +1 ");
    if (_i == 1) {
        acknowledge(0, INT64_MAX - 2);
    }
    acknowledge(1, INT64_MAX - 1);
    acknowledge(1, INT64_MAX);
    EXPECT(_i == 1 ? "ack ack ack " : "missed ack ack ");
}

TEST(a_node_is_gone_when_no_broker_has_it)
{
    connect_pair("mqtt://one", "mqtt://two");
    report(0, NULL, true);
    report(1, NULL, true);
    report(0, NULL, false);
    EXPECT("here here ");
    report(1, NULL, false);
    EXPECT("gone ");
    report(0, "g", true);
    report(0, "h", true);
    report(1, "g", true);
    report(0, "h", false);
    report(1, "g", false);
    EXPECT("here here here gone ");
    set_up(0, false); // the reports of a lost broker no longer count
    report(1, NULL, false);
    EXPECT("-0 gone ");
}

TEST(beside_a_lan_a_broker_proves_nothing)
{
    connect_pair("mqtt://one", "udp://two");
    ck_assert(!bond_ops(bond)->proves && !bond_has_presence(bond));
    acknowledge(0, 10);
    report(0, NULL, true);
    report(0, NULL, false);
    EXPECT("here ");
}

TEST(each_transport_has_its_own_settings, .loops = 2)
{
    actor_link_config_set_login(config, "first", "secret");
    actor_link_config_set_ca(config, "/first.pem");
    connect_pair("mqtt://one", _i == 0 ? "mqtt://two"
                                       : "mqtt://me:pw@two?ca=/a%20b&alpn=x&cert=/c&key=/k&"
                                         "password-file=/p&client-id=id");
    const struct actor_transport_config *one = &wires[0].config, *two = &wires[1].config;
    ck_assert(strcmp(one->user, "first") == 0 && strcmp(one->ca_file, "/first.pem") == 0);
    if (_i == 0) {
        ck_assert(two->user == NULL && two->password == NULL && two->ca_file == NULL);
        ck_assert(one->client_id == NULL && strncmp(two->client_id, "actord-a-", 9) == 0);
        return;
    }
    snprintf(seen, sizeof seen, "%s %s %s %s %s %s %s %s", two->user, two->password, two->ca_file,
             two->cert_file, two->key_file, two->password_file, two->client_id,
             slots[1].settings->url.text);
    EXPECT("me pw /a b /c /k /p id mqtt://me@two?alpn=x");
}

TEST(setters_override_the_options_of_the_last_url)
{
    const struct transport_settings *first = config->transports;
    actor_link_config_set_url(config, "custom://one?key=its-own");
    ck_assert(first->url.option_count == 1 && first->key_file[0] == '\0');
#ifdef HAVE_MQTT
    actor_link_config_set_ca(config, "/before");
    actor_link_config_set_url(config, "mqtt://old?password-file=/old");
    actor_link_config_set_url(config, "mqtt://one?ca=/a&cert=/c&key=/k&client-id=id");
    actor_link_config_set_cert(config, "/after");
    actor_link_config_set_key(config, NULL);
    ck_assert_str_eq(first->url.text, "mqtt://one");
    ck_assert_str_eq(first->password_file, "");
    ck_assert_str_eq(first->ca_file, "/before");
    ck_assert_str_eq(first->cert_file, "/after");
    ck_assert_str_eq(first->key_file, "/k");
    ck_assert_str_eq(first->client_id, "id");
    ck_assert_int_eq(actor_link_config_set_url(config, "mqtt://one?ca="), ACTOR_EINVAL);
#endif
}

static const char *const bad_urls[] = {"two", "mqtt://two?ca=", "mqtt://two?ca=/a&ca=/b",
                                       "mqtt://two?key=%zz", "mqtt://two?client-id=%0a"};

TEST(a_refused_url_is_remembered, .loops = sizeof bad_urls / sizeof *bad_urls)
{
    actor_link_config_set_keys(config, "/keys");
    ck_assert_int_eq(actor_link_config_add_url(config, bad_urls[_i]), ACTOR_EINVAL);
    ck_assert_int_eq(actor_link_config_add_url(config, "local:/other"), ACTOR_OK);
    ck_assert_int_eq(actor_link_config_check(config), ACTOR_EINVAL);
}
