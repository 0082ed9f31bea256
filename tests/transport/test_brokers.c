// SPDX-License-Identifier: MIT
// Brokers of many kinds, and what the MQTT transport makes of each: those that close or say
// nothing, that have limits, that leave requests unanswered, that throw clients off; names with
// several addresses, websockets, and each fault of TLS.
#include "asyncactor/actor.h"
#include "base/os/endpoint.h"
#include "certificate.h"
#include "fake_broker.h"
#include "harness/test.h"
#include "host.h"
#include "mosquitto.h"
#include "process.h"
#include "transports/transports.h"

#include <errno.h>
#include <netdb.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>

#define COUNT(array) ((int)(sizeof(array) / sizeof *(array)))

static struct host a;
static struct fake_broker fake;

// --- Names: each "dead" in front stands for an address at which nobody listens -------------------

static atomic_bool has_dead_address; // every name has one in front
static atomic_int paho_lookups;      // of names, by the thread that serves all of Paho's clients

static struct addrinfo *add_address(const char *text, const char *service, struct addrinfo *next)
{
    struct addrinfo *found = calloc(1, sizeof *found + sizeof(struct sockaddr_in));
    struct sockaddr_in *address = (struct sockaddr_in *)(found + 1);
    uv_ip4_addr(text, service != NULL ? (int)strtol(service, NULL, 10) : 0, address);
    found->ai_family = AF_INET;
    found->ai_addrlen = sizeof *address;
    found->ai_addr = (struct sockaddr *)address;
    found->ai_next = next;
    return found;
}

// NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name)
int getaddrinfo(const char *restrict host, const char *restrict service,
                const struct addrinfo *restrict hints, struct addrinfo **restrict found)
{
    char thread[16] = "";
    (void)hints;
    prctl(PR_GET_NAME, thread);
    paho_lookups += contains(thread, "MQTTAsync") && !endpoint_is_ip(host);
    *found = add_address("127.0.0.1", service, NULL);
    for (; strncmp(host, "dead.", 5) == 0; host += 5) {
        *found = add_address("127.0.0.2", service, *found);
    }
    if (has_dead_address && !endpoint_is_ip(host)) {
        *found = add_address("127.0.0.2", service, *found);
    }
    return 0;
}

// NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name)
void freeaddrinfo(struct addrinfo *found)
{
    while (found != NULL) {
        struct addrinfo *next = found->ai_next;
        free(found);
        found = next;
    }
}

// --- A broker of a few bytes ---------------------------------------------------------------------

static void setup_fake(void)
{
    host_prepare(&a, &transport_mqtt, "a");
    fake_broker_start(&fake, &a.loop);
    a.config.address = "127.0.0.1";
    a.config.port = fake.port;
}

static void teardown_fake(void)
{
    fake_broker_stop(&fake);
    host_stop(&a);
}

static void come_up(void)
{
    host_open(&a);
    host_join(&a, "g");
    RUN_UNTIL(a.is_up, 15000);
}

// CONNACK of MQTT 5 with these properties.
static void allow(const void *properties, size_t len)
{
    fake.connack5[1] = (unsigned char)(3 + len);
    fake.connack5[4] = (unsigned char)len;
    memcpy(fake.connack5 + 5, properties, len);
    fake.connack5_len = 5 + len;
}

static void settle(void)
{
    int64_t asked_ns = now_ns();
    host_prove(&a);
    RUN_UNTIL(a.proved_ns >= asked_ns, SOON_MS);
}

// --- Versions ------------------------------------------------------------------------------------

FIXTURE(.set_up = setup_fake, .tear_down = teardown_fake, .timeout_s = 120);
CASE("asking");

TEST(a_broker_that_does_not_answer_mqtt_5_is_asked_in_3_1_1, .loops = 2)
{
    fake.connack5_len = 0; // closes,
    fake.is_mute5 = _i;    // or is silent
    come_up();
    ck_assert_int_eq(fake.connections, 2);
    ck_assert_int_eq(fake.versions[0], 5);
    ck_assert_int_eq(fake.versions[1], 4);
    ck_assert(contains(a.logs, "the broker supports MQTT 3.1.1 but not MQTT 5\n"));
    fake_broker_drop(&fake);
    RUN_UNTIL(a.ups == 2, SOON_MS);
    ck_assert_int_eq(fake.connections, 3); // it is remembered
    ck_assert_int_eq(fake.versions[2], 4);
}

TEST(one_that_answers_neither_is_told_as_down)
{
    fake.connack5_len = fake.connack4_len = 0;
    host_open(&a);
    RUN_UNTIL(contains(a.reasons, ": the connection was closed before a response arrived\n"),
              SOON_MS);
    ck_assert_int_eq(fake.versions[1], 4);
    fake.connack5_len = 5;
    RUN_UNTIL(a.is_up, SOON_MS);
}

static void announce_to(enum fake_presences presences)
{
    fake.presences = presences;
    come_up();
    ck_assert_int_eq(host_announce(&a, "{}"), 0);
}

// Longer than the transport waits for its presence.
static void assert_link_stays(void)
{
    int connections = fake.connections;
    settle();
    hosts_run_for(1300);
    settle();
    ck_assert(a.is_up);
    ck_assert_int_eq(fake.connections, connections);
}

TEST(a_broker_that_withholds_presences_is_asked_in_3_1_1)
{
    announce_to(FAKE_UNRETAINED5);
    RUN_UNTIL(a.ups == 2, SOON_MS);
    ck_assert_int_eq(fake.versions[1], 4);
    ck_assert(contains(a.reasons, "does not forward presence messages over MQTT 5"));
}

TEST(a_refused_3_1_1_is_not_tried_for_presences_again)
{
    fake.connack4[3] = 1; // not this version
    announce_to(FAKE_UNRETAINED5);
    RUN_UNTIL(a.ups == 2, 2 * SOON_MS);
    ck_assert_int_eq(fake.versions[2], 5);
    assert_link_stays();
}

// The second user may read no presence at all: another version would not help.
TEST(presences_give_no_other_reason_to_leave_mqtt_5, .loops = 2)
{
    announce_to(_i == 0 ? FAKE_ALL : FAKE_NONE);
    assert_link_stays();
}

// --- Wills ---------------------------------------------------------------------------------------

static const struct {
    int refused; // a will of so many bytes, and less
    int version, connections, taken;
    const char *log;
} wills[] = {
    {0, 5, 2, 1, ""},
    {1, 5, 3, -1,
     "the broker accepts no will: other nodes detect a crash of this node only by timeout\n"},
    {1, 4, 4, -1, "the broker accepts no will"},
};

TEST(a_will_that_is_refused_is_given_up, .loops = COUNT(wills))
{
    fake.will_max = wills[_i].refused;
    fake.connack5_len = wills[_i].version == 5 ? 5 : 0;
    fake.is_mute5 = false;
    come_up();
    ck_assert_int_eq(fake.wills[fake.connections - 1], wills[_i].taken);
    ck_assert(contains(a.logs, wills[_i].log));
    ck_assert_int_eq(a.downs, 0);
    int connections = fake.connections;
    fake_broker_drop(&fake);
    RUN_UNTIL(a.ups == 2, SOON_MS);
    ck_assert_int_eq(fake.connections, connections + 1); // it is remembered
}

// A broker that has no way to say so closes the connection.
TEST(a_will_may_be_what_a_connection_is_closed_for)
{
    fake.will_max = 9;
    fake.closes_for_will = true;
    come_up();
    ck_assert_int_eq(fake.wills[fake.connections - 1], -1);
}

// --- Limits --------------------------------------------------------------------------------------

CASE("limits");

TEST(no_packet_is_larger_than_the_broker_allows)
{
    char text[300] = "";
    allow("\x27\0\0\x01\0", 5); // Maximum Packet Size: 256
    come_up();
    size_t most = transport_mqtt.packet_max(a.transport, "g");
    ck_assert_int_eq(host_send(&a, "g", text, most), 0);
    ck_assert_int_eq(host_send(&a, "g", text, most + 10), -EMSGSIZE);
    memset(text, 'x', sizeof text - 1);
    ck_assert_int_eq(host_publish(&a, "actor/g/event", text, false), -EMSGSIZE);
    settle();
    ck_assert(contains(a.logs, "exceeds the broker's limit of 256 bytes and was not sent"));
    ck_assert_uint_le(fake.largest, 256);
    ck_assert_uint_gt(fake.largest, 250);
    ck_assert_int_eq(a.downs, 0);
}

TEST(a_limit_that_is_not_told_is_found_out)
{
    char text[600] = "";
    fake.payload_max = 200;
    come_up();
    ck_assert_uint_gt(transport_mqtt.packet_max(a.transport, "g"), sizeof text);
    host_send(&a, "g", text, sizeof text);
    RUN_UNTIL(a.ups == 2, SOON_MS);
    host_send(&a, "g", text, transport_mqtt.packet_max(a.transport, "g"));
    RUN_UNTIL(a.ups == 3, SOON_MS);
    host_send(&a, "g", text, transport_mqtt.packet_max(a.transport, "g"));
    settle();
    ck_assert_int_eq(a.downs, 2);
}

TEST(one_that_ends_the_connection_for_a_retained_message_gets_no_other)
{
    fake.ends_for_retained = true;
    come_up();
    ck_assert_int_eq(host_announce(&a, "{}"), 0);
    RUN_UNTIL(a.ups == 2, SOON_MS);
    settle();
    ck_assert_int_eq(fake.retained, 1);
}

TEST(nothing_is_retained_where_that_is_refused)
{
    allow("\x25\0", 2); // Retain Available: no
    come_up();
    ck_assert_int_eq(host_announce(&a, "{}"), 0);
    ck_assert_int_eq(host_publish(&a, "actor/g/leader", "{}", true), 0);
    RUN_UNTIL(fake.qos1 > 2, SOON_MS);
    settle();
    ck_assert_int_eq(fake.retained, 0);
}

TEST(a_broker_without_qos_1_is_not_sent_any)
{
    allow("\x24\0", 2); // Maximum QoS: 0
    come_up();
    host_say(&a, "g", "beacon");
    settle();
    ck_assert_int_eq(fake.qos1, 0);
    hosts_run_for(2500);
    ck_assert_int_eq(a.downs, 0);
}

TEST(one_publish_at_a_time_is_enough)
{
    allow("\x21\0\x01", 3); // Receive Maximum: 1
    come_up();
    for (int i = 0; i < 20; i++) {
        host_say(&a, "g", "beacon");
    }
    settle();
}

TEST(the_host_learns_of_the_brokers_keepalive)
{
    a.config.keepalive_ns = 60 * INT64_C(1000000000);
    allow("\x13\0\x0a", 3); // Server Keep Alive: 10 s
    come_up();
    ck_assert_int_eq(transport_mqtt.keepalive_ns(a.transport), INT64_C(10000000000));
    ck_assert_int_eq(fake.keepalives[1], 10);
}

// --- Requests without an answer ------------------------------------------------------------------

CASE("answers");

TEST(a_proof_comes_though_unsubscribing_is_not_answered)
{
    fake.is_mute_unsub = true;
    come_up();
    for (int i = 0; i < 40; i++) { // more than may be under way
        settle();
    }
    ck_assert_int_eq(a.downs, 0);
}

// The host asks again a quarter of the keepalive later.
TEST(a_proof_that_is_not_answered_is_replaced, .loops = 2)
{
    come_up();
    settle();
    fake.is_mute_unsub = true;
    fake.is_mute_sub = _i;
    int64_t asked_ns = now_ns();
    for (int i = 0; i <= 1 + _i; i++) {
        ck_assert_int_lt(a.proved_ns, asked_ns);
        host_prove(&a);
        hosts_run_for(250);
    }
    RUN_UNTIL(a.proved_ns >= asked_ns, SOON_MS);
}

// A broker may say nothing to what a user must not publish.
TEST(a_topic_that_is_not_confirmed_holds_up_no_other)
{
    fake.mute_topic = "actor/g/event";
    come_up();
    for (int i = 0; i < 40; i++) {
        ck_assert_int_eq(host_publish(&a, "actor/g/event", "{}", false), 0);
        host_say(&a, "g", "beacon");
    }
    settle();
    ck_assert_int_eq(a.downs, 0);
}

// Those give their places back: 10 s later, as others may be slow.
TEST(publishes_that_are_not_confirmed_hold_up_nobody)
{
    fake.is_mute_pub = true;
    come_up();
    for (int i = 0; i < 40; i++) {
        host_say(&a, "g", "beacon");
    }
    int64_t last_ns = now_ns();
    host_say(&a, "g", "last");
    RUN_UNTIL(a.proved_ns >= last_ns, 45000); // it has come back
    ck_assert(contains(a.logs, "the broker did not acknowledge a request for "));
}

// The user's rights were taken back, and the broker does not say so.
TEST(a_group_that_falls_silent_is_told_as_down)
{
    come_up();
    fake.mute_topic = fake.withheld = "actor/g";
    host_say(&a, "g", "beacon");
    for (int i = 0; i < 150 && a.is_up; i++) {
        host_prove(&a); // which the broker confirms
        hosts_run_for(100);
    }
    ck_assert_msg(a.downs > 0, "not in time: the link stays up");
    ck_assert(contains(a.reasons, "accepts messages on actor/g but does not deliver them"));
}

// --- Those who are thrown off --------------------------------------------------------------------

CASE("thrown off");

static void throw_off(struct host *host)
{
    (void)host;
    fake_broker_send(&fake, (const unsigned char[]){0xe0, 2, 0x8e, 0}, 4); // Session taken over
}

TEST(one_that_is_thrown_off_waits_longer_each_time)
{
    a.in_up = throw_off;
    host_open(&a);
    hosts_run_for(10000);
    ck_assert_int_ge(fake.connections, 5);
    ck_assert_int_le(fake.connections, 9); // 0.1 s, doubled each time
    ck_assert(contains(a.logs, "Likely cause: another client connects with the same identifier"));
}

TEST(the_client_identifier_may_be_chosen)
{
    a.config.client_id = "device-7";
    a.in_up = throw_off;
    host_open(&a);
    RUN_UNTIL(contains(a.logs, "(device-7)"), SOON_MS);
}

// --- Names with several addresses ----------------------------------------------------------------

static const char *const names[] = {"dead.localhost", "dead.dead.localhost"};

TEST(all_addresses_of_a_name_are_tried, .loops = COUNT(names))
{
    a.config.address = names[_i];
    come_up();
    ck_assert_int_eq(a.downs, 0);
}

// --- Real brokers --------------------------------------------------------------------------------

static struct mosquitto broker;

static void setup_real(void)
{
    mosquitto_init(&broker);
    host_prepare(&a, &transport_mqtt, "a");
    a.config.address = "localhost";
    a.config.port = broker.port;
}

static void teardown_real(void)
{
    host_stop(&a);
    mosquitto_remove(&broker);
}

FIXTURE(.set_up = setup_real, .tear_down = teardown_real, .timeout_s = 120);
CASE("real ones");

// The library would answer the broker for ever.
TEST(a_program_that_hangs_loses_its_link)
{
    struct host b;
    mosquitto_run(&broker, "allow_anonymous true\n");
    a.config.keepalive_ns = 2 * INT64_C(1000000000);
    come_up();
    ck_assert_int_eq(host_announce(&a, "{}"), 0);
    settle();
    host_prepare(&b, &transport_mqtt, "b");
    b.config.address = "localhost";
    b.config.port = broker.port;
    host_open(&b);
    host_join(&b, "g");
    RUN_UNTIL(b.is_up && contains(b.peers, "+a {}"), SOON_MS);
    a.frozen = true;
    for (int i = 0; i < 60 && !contains(b.peers, "-a"); i++) {
        host_say(&b, "g", "beacon");
        hosts_run_for(100);
    }
    ck_assert_msg(contains(b.peers, "-a"), "not in time: a is still there: %s", b.peers);
    a.frozen = false;
    RUN_UNTIL(contains(a.reasons, "this program hung for longer than the keepalive"), SOON_MS);
    RUN_UNTIL(a.is_up, SOON_MS);
    host_stop(&b);
}

// Mosquitto ends when it has no other listener.
static const char *websockets(void)
{
    static char lines[128];
    snprintf(lines, sizeof lines,
             "protocol websockets\nallow_anonymous true\nlistener %d 127.0.0.1\n",
             free_port(SOCK_STREAM));
    return lines;
}

TEST(a_websocket_will_do)
{
    mosquitto_run(&broker, websockets());
    a.config.scheme = "ws";
    come_up();
    settle();
}

// --- TLS -----------------------------------------------------------------------------------------

// Runs it with a certificate that is valid between these days; the host trusts it or not.
static void run_with_tls(int from, int until, bool is_trusted, const char *lines)
{
    char certificate[128], key[128], all[512];
    snprintf(certificate, sizeof certificate, "%s/cert.pem", broker.directory);
    snprintf(key, sizeof key, "%s/key.pem", broker.directory);
    write_certificate(certificate, key, from, until);
    snprintf(all, sizeof all, "cafile %s\ncertfile %s\nkeyfile %s\nallow_anonymous true\n%s",
             certificate, certificate, key, lines);
    mosquitto_run(&broker, all);
    setenv("SSL_CERT_FILE", is_trusted ? certificate : "/dev/null", 1);
    a.config.scheme = "mqtts";
}

static const struct {
    const char *host;
    int from, until;
    bool is_trusted;
    const char *lines, *reason;
} faults[] = {
    {"localhost", -1, 1, false, "",
     "TLS: unknown CA: the certificate is not signed by a trusted CA\n"},
    {"localhost", -2, -1, true, "", "TLS: the certificate has expired\n"},
    {"localhost", 1, 2, true, "", "TLS: the certificate is not yet valid, by this host's clock\n"},
    {"127.0.0.1", -1, 1, true, "", "TLS: the certificate is for another name\n"},
    {"localhost", -1, 1, true, "require_certificate true\n",
     "TLS: the broker requires a client certificate, and this node has none\n"},
    {"localhost", -1, 1, true, "require_certificate true\ntls_version tlsv1.2\n",
     "TLS: the broker requires a client certificate, and this node has none\n"},
};

TEST(each_fault_of_tls_has_its_name, .loops = COUNT(faults))
{
    run_with_tls(faults[_i].from, faults[_i].until, faults[_i].is_trusted, faults[_i].lines);
    a.config.address = faults[_i].host;
    host_open(&a);
    RUN_UNTIL(a.downs == 1, SOON_MS);
    ck_assert_msg(contains(a.reasons, faults[_i].reason), "%s", a.reasons);
}

TEST(a_port_without_tls_is_told)
{
    mosquitto_run(&broker, "allow_anonymous true\n");
    setenv("SSL_CERT_FILE", "/dev/null", 1); // a busy machine needs seconds to load its own CAs
    a.config.scheme = "mqtts";
    host_open(&a);
    RUN_UNTIL(a.downs == 1, 15000);
    ck_assert_msg(contains(a.reasons, "the server does not speak TLS\n"), "%s", a.reasons);
}

TEST(a_websocket_may_have_tls_and_a_protocol_be_named, .loops = 2)
{
    static const struct actor_transport_option options[] = {{"alpn", "mqtt"}, {NULL, NULL}};
    run_with_tls(-1, 1, true, _i ? websockets() : "");
    a.config.scheme = _i ? "wss" : "mqtts";
    a.config.options = options;
    come_up();
    settle();
}

// --- Two links in one process --------------------------------------------------------------------

CASE("two links");

static const char *const schemes[] = {"mqtt", "ws", "mqtts", "wss"};

static void run_for_scheme(const char *scheme)
{
    bool is_websocket = scheme[0] == 'w';
    if (strcmp(scheme, "mqtts") == 0 || strcmp(scheme, "wss") == 0) {
        run_with_tls(-1, 1, true, is_websocket ? websockets() : "");
    } else {
        mosquitto_run(&broker, is_websocket ? websockets() : "allow_anonymous true\n");
    }
    a.config.scheme = scheme;
}

// Opens a link to a port where no broker listens.
static void open_other_link(struct host *other)
{
    host_prepare(other, &transport_mqtt, "other");
    other->config.address = "127.0.0.1";
    other->config.port = free_port(SOCK_STREAM);
    host_open(other);
}

// Without this lookup, the count in the next test would prove nothing.
TEST(single_tls_link_lets_paho_resolve_the_name)
{
    run_for_scheme("mqtts");
    come_up();
    ck_assert_int_gt(paho_lookups, 0);
}

// A lookup in Paho's thread stalls every link for as long as the name server takes.
TEST(paho_resolves_no_name_beside_another_link, .loops = COUNT(schemes))
{
    static const char packet[4096];
    struct host other;
    run_for_scheme(schemes[_i]);
    open_other_link(&other);
    come_up();
    for (int i = 0; i < 10; i++) {
        ck_assert_int_eq(host_send(&a, "g", packet, sizeof packet), 0);
    }
    settle();
    mosquitto_kill(&broker);
    RUN_UNTIL(contains(a.reasons, "Connection refused"), 2 * SOON_MS);
    run_for_scheme(schemes[_i]);
    RUN_UNTIL(a.is_up, 3 * SOON_MS);
    ck_assert_int_eq(paho_lookups, 0);
    host_stop(&other);
}

TEST(tls_verifies_the_name_beside_another_link, .first = 2, .loops = COUNT(schemes) - 2)
{
    struct host other;
    run_for_scheme(schemes[_i]);
    open_other_link(&other);
    a.config.address = "wrong.localhost";
    host_open(&a);
    RUN_UNTIL(contains(a.reasons, "the certificate is for another name"), 2 * SOON_MS);
    ck_assert_int_eq(a.ups, 0);
    ck_assert_int_eq(paho_lookups, 0);
    host_stop(&other);
}

CASE("addresses");

TEST(tls_tries_all_addresses_and_verifies_the_name, .first = 2, .loops = COUNT(schemes) - 2)
{
    has_dead_address = true;
    run_for_scheme(schemes[_i]);
    come_up();
    settle();
    ck_assert_int_eq(a.downs, 0);
    host_stop(&a);
    host_prepare(&a, &transport_mqtt, "a");
    a.config.scheme = schemes[_i];
    a.config.address = "wrong.localhost";
    a.config.port = broker.port;
    host_open(&a);
    RUN_UNTIL(contains(a.reasons, "the certificate is for another name"), 2 * SOON_MS);
    ck_assert_int_eq(a.ups, 0);
}

int main(void)
{
    skip_without("mosquitto");
    return test_run("brokers");
}
