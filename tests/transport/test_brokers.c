// SPDX-License-Identifier: MIT
// Tests how the MQTT transport copes with different kinds of brokers: those that close the
// connection or stay silent, have limits, leave requests unanswered, or evict clients. It also
// tests host names with several addresses, IPv6, WebSocket, and each kind of TLS failure.
//
// Both fixtures prepare the host `a` (host.h) without opening it. The first connects it to `fake`
// (fake_broker.h), whose responses a test sets. The second connects it to a real mosquitto, which
// the test starts. Protocol level 5 is MQTT 5, and level 4 is MQTT 3.1.1.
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
#include <unistd.h>

#define COUNT(array) ((int)(sizeof(array) / sizeof *(array)))

static struct host a;
static struct fake_broker fake;

// --- Name lookups: each prefix "dead." adds an address at which nobody listens -------------------
// Names with "ip6-" have the address ::1 instead of 127.0.0.1.

static atomic_bool has_dead_address; // every name resolves to a dead address first
static atomic_int paho_lookups;      // name lookups by Paho's shared threads

static struct addrinfo *add_address(const char *text, const char *service, struct addrinfo *next)
{
    struct addrinfo *found = calloc(1, sizeof *found + sizeof(struct endpoint));
    struct endpoint *address = (struct endpoint *)(found + 1);
    endpoint_from_ip(address, text, service != NULL ? (int)strtol(service, NULL, 10) : 0);
    found->ai_family = address->any.sa_family;
    found->ai_addrlen = address->len;
    found->ai_addr = &address->any;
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
    if (strpbrk(host, "[]") != NULL) {
        return EAI_NONAME;
    }
    bool is_ipv6 = strcmp(host, "::1") == 0 || contains(host, "ip6-");
    *found = add_address(is_ipv6 ? "::1" : "127.0.0.1", service, NULL);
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

// --- The fake broker -----------------------------------------------------------------------------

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

// Opens the host, joins the group "g", and waits until the link is up.
static void come_up(void)
{
    host_open(&a);
    host_join(&a, "g");
    RUN_UNTIL(a.is_up, 15000);
}

// Makes the broker accept MQTT 5 with a CONNACK that has these properties.
static void set_connack_properties(const void *properties, size_t len)
{
    fake.connack5[1] = (unsigned char)(3 + len);
    fake.connack5[4] = (unsigned char)len;
    memcpy(fake.connack5 + 5, properties, len);
    fake.connack5_len = 5 + len;
}

// Waits until the broker has acknowledged all of the host's requests so far.
static void settle(void)
{
    int64_t asked_ns = now_ns();
    host_prove(&a);
    RUN_UNTIL(a.proved_ns >= asked_ns, SOON_MS);
}

// --- Versions ------------------------------------------------------------------------------------

FIXTURE(.set_up = setup_fake, .tear_down = teardown_fake, .timeout_s = 120);
CASE("asking");

TEST(unanswered_mqtt_5_connect_causes_a_fallback_to_3_1_1, .loops = 2)
{
    fake.connack5_len = 0; // the broker closes the connection in the first run,
    fake.is_mute5 = _i;    // and stays silent in the second
    come_up();
    ck_assert_int_eq(fake.connections, 2);
    ck_assert_int_eq(fake.versions[0], 5);
    ck_assert_int_eq(fake.versions[1], 4);
    ck_assert(contains(a.logs, "the broker supports MQTT 3.1.1 but not MQTT 5\n"));
    fake_broker_drop(&fake);
    RUN_UNTIL(a.ups == 2, SOON_MS);
    ck_assert_int_eq(fake.connections, 3); // the transport remembers the working version
    ck_assert_int_eq(fake.versions[2], 4);
}

TEST(broker_that_answers_neither_version_is_reported_and_retried)
{
    fake.connack5_len = fake.connack4_len = 0;
    host_open(&a);
    RUN_UNTIL(contains(a.reasons, ": the connection was closed before a response arrived\n"),
              SOON_MS);
    ck_assert_int_eq(fake.versions[1], 4);
    fake.connack5_len = 5;
    RUN_UNTIL(a.is_up, SOON_MS);
}

// `presences` selects which messages on presence topics the broker delivers back.
static void come_up_and_announce(enum fake_presences presences)
{
    fake.presences = presences;
    come_up();
    ck_assert_int_eq(host_announce(&a, "{}"), 0);
}

// Checks that the connection lasts longer than the transport waits for its announcement's echo.
static void assert_link_stays(void)
{
    int connections = fake.connections;
    settle();
    hosts_run_for(1300);
    settle();
    ck_assert(a.is_up);
    ck_assert_int_eq(fake.connections, connections);
}

TEST(announcements_withheld_over_mqtt_5_cause_a_fallback_to_3_1_1)
{
    come_up_and_announce(FAKE_UNRETAINED5);
    RUN_UNTIL(a.ups == 2, SOON_MS);
    ck_assert_int_eq(fake.versions[1], 4);
    ck_assert(contains(a.reasons, "does not forward presence messages over MQTT 5"));
}

TEST(refused_fallback_for_announcements_is_not_tried_again)
{
    fake.connack4[3] = 1; // Unacceptable protocol version
    come_up_and_announce(FAKE_UNRETAINED5);
    RUN_UNTIL(a.ups == 2, 2 * SOON_MS);
    ck_assert_int_eq(fake.versions[2], 5);
    assert_link_stays();
}

// In the second run the user may read no presence topic, so another version would not help.
TEST(mqtt_5_is_kept_if_all_or_no_presence_messages_arrive, .loops = 2)
{
    come_up_and_announce(_i == 0 ? FAKE_ALL : FAKE_NONE);
    assert_link_stays();
}

// --- Wills ---------------------------------------------------------------------------------------

// `taken` is the size of the will in the CONNECT that the broker accepts, or -1 for no will.
static const struct {
    int refused; // the broker refuses a will of up to this many bytes
    int version, connections, taken;
    const char *log;
} wills[] = {
    {0, 5, 2, 1, ""},
    {1, 5, 3, -1,
     "the broker accepts no will: other nodes detect a crash of this node only by timeout\n"},
    {1, 4, 4, -1, "the broker accepts no will"},
};

TEST(refused_will_is_replaced_or_omitted, .loops = COUNT(wills))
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
    ck_assert_int_eq(fake.connections, connections + 1); // no refused will is tried again
}

// A broker that has no reason code for a refused will closes the connection instead.
TEST(will_is_omitted_if_the_broker_closes_the_connection_for_it)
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
    set_connack_properties("\x27\0\0\x01\0", 5); // Maximum Packet Size: 256
    come_up();
    size_t max_len = transport_mqtt.packet_max(a.transport, "g");
    ck_assert_int_eq(host_send(&a, "g", text, max_len), 0);
    ck_assert_int_eq(host_send(&a, "g", text, max_len + 10), -EMSGSIZE);
    memset(text, 'x', sizeof text - 1);
    ck_assert_int_eq(host_publish(&a, "actor/g/event", text, false), -EMSGSIZE);
    settle();
    ck_assert(contains(a.logs, "exceeds the broker's limit of 256 bytes and was not sent"));
    ck_assert_uint_le(fake.largest, 256);
    ck_assert_uint_gt(fake.largest, 250);
    ck_assert_int_eq(a.downs, 0);
}

TEST(size_limit_that_leaves_no_room_for_a_packet_is_reported)
{
    set_connack_properties("\x27\0\0\0\x30", 5); // Maximum Packet Size: 48
    host_open(&a);
    host_join(&a, "g");
    RUN_UNTIL(a.ups + a.downs > 0, SOON_MS);
    ck_assert_msg(contains(a.reason, "size limit of 48 bytes is too small"), "%s", a.reason);
}

// Each packet that the broker refuses as too large costs the connection, and halves the limit.
TEST(undeclared_size_limit_is_found_by_halving)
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

TEST(nothing_more_is_retained_after_a_disconnect_for_a_retained_message)
{
    fake.ends_for_retained = true;
    come_up();
    ck_assert_int_eq(host_announce(&a, "{}"), 0);
    RUN_UNTIL(a.ups == 2, SOON_MS);
    settle();
    ck_assert_int_eq(fake.retained, 1);
}

TEST(nothing_is_retained_if_the_broker_declares_no_support)
{
    set_connack_properties("\x25\0", 2); // Retain Available: no
    come_up();
    ck_assert_int_eq(host_announce(&a, "{}"), 0);
    ck_assert_int_eq(host_publish(&a, "actor/g/leader", "{}", true), 0);
    RUN_UNTIL(fake.qos1 > 2, SOON_MS);
    settle();
    ck_assert_int_eq(fake.retained, 0);
}

TEST(broker_without_qos_1_gets_no_qos_1_publish)
{
    set_connack_properties("\x24\0", 2); // Maximum QoS: 0
    come_up();
    host_say(&a, "g", "beacon");
    settle();
    int64_t published_ns = now_ns();
    ck_assert_int_eq(host_publish(&a, "actor/g/event", "{}", false), 0);
    RUN_UNTIL(a.proved_ns >= published_ns, SOON_MS); // by a request that follows the event
    ck_assert_int_eq(fake.qos1, 0);
    hosts_run_for(2500);
    ck_assert_int_eq(a.downs, 0);

    fake.withheld = "actor/g"; // a silent topic is noticed without a PUBACK too
    host_say(&a, "g", "beacon");
    RUN_UNTIL(contains(a.reasons, "does not deliver them"), 10000 + SOON_MS);
}

// The first connection ends with a publish in flight, which must not count against the second.
TEST(burst_is_acknowledged_with_a_receive_maximum_of_1)
{
    set_connack_properties("\x21\0\x01", 3); // Receive Maximum: 1
    come_up();
    settle();
    fake.is_mute_pub = true;
    fake.published = 0;
    host_say(&a, "g", "unacknowledged");
    host_say(&a, "g", "waiting");
    hosts_run_for(500);
    ck_assert(a.downs == 0 && fake.published == 1);

    fake.is_mute_pub = false;
    fake_broker_drop(&fake);
    RUN_UNTIL(a.ups == 2, SOON_MS);
    for (int i = 0; i < 20; i++) {
        host_say(&a, "g", "beacon");
    }
    settle();
}

TEST(traffic_of_a_lost_connection_stays_counted)
{
    static const char packet[4000];
    uint64_t sent, received;
    come_up();
    ck_assert_int_eq(host_send(&a, "g", packet, sizeof packet), 0);
    settle();
    fake_broker_drop(&fake);
    RUN_UNTIL(a.ups == 2, SOON_MS);
    transport_mqtt_info.count_bytes(a.transport, &sent, &received);
    ck_assert(sent > sizeof packet && received > sizeof packet); // the packet and its echo
}

TEST(the_host_learns_of_the_brokers_keepalive)
{
    a.config.keepalive_ns = 60 * INT64_C(1000000000);
    set_connack_properties("\x13\0\x0a", 3); // Server Keep Alive: 10 s
    come_up();
    ck_assert_int_eq(transport_mqtt.keepalive_ns(a.transport), INT64_C(10000000000));
    ck_assert_int_eq(fake.keepalives[1], 10);
}

// --- Requests without an answer ------------------------------------------------------------------

CASE("answers");

TEST(acknowledgements_arrive_although_unsubscribe_is_unanswered)
{
    fake.is_mute_unsub = true;
    come_up();
    for (int i = 0; i < 40; i++) { // more requests than may be in flight
        settle();
    }
    ck_assert_int_eq(a.downs, 0);
}

// For prove(), the transport sends a request that has no effect. When the host calls again, a
// quarter of the keepalive later, the transport replaces an unanswered request with another type.
// The broker ignores UNSUBSCRIBE, and in the second run SUBSCRIBE too.
TEST(unanswered_prove_request_is_replaced_by_another_type, .loops = 2)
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

// A broker may send no response to a publish that its ACL denies.
TEST(unacknowledged_topic_does_not_block_other_topics)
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

// An unacknowledged publish stops counting as in flight only after 10 s, because a broker may just
// be slow.
TEST(unacknowledged_publishes_time_out_and_later_ones_are_sent)
{
    fake.is_mute_pub = true;
    come_up();
    for (int i = 0; i < 40; i++) {
        host_say(&a, "g", "beacon");
    }
    int64_t last_ns = now_ns();
    host_say(&a, "g", "last");
    RUN_UNTIL(a.proved_ns >= last_ns, 45000); // the last packet has been echoed
    ck_assert(contains(a.logs, "the broker did not acknowledge a request for "));
}

// The user's access to the topic is revoked, and the broker reports no error.
TEST(group_topic_that_falls_silent_takes_the_link_down)
{
    come_up();
    fake.mute_topic = fake.withheld = "actor/g";
    host_say(&a, "g", "beacon");
    for (int i = 0; i < 150 && a.is_up; i++) {
        host_prove(&a); // the broker acknowledges this request
        hosts_run_for(100);
    }
    ck_assert_msg(a.downs > 0, "not in time: the link stays up");
    ck_assert(contains(a.reasons, "accepts messages on actor/g but does not deliver them"));
}

// --- Evicted clients -----------------------------------------------------------------------------

CASE("thrown off");

static void evict_client(struct host *host)
{
    (void)host;
    fake_broker_send(&fake, (const unsigned char[]){0xe0, 2, 0x8e, 0}, 4); // Session taken over
}

TEST(evicted_client_waits_longer_before_each_reconnect)
{
    a.in_up = evict_client;
    host_open(&a);
    hosts_run_for(10000);
    ck_assert_int_ge(fake.connections, 5);
    ck_assert_int_le(fake.connections, 9); // the delay starts at 0.1 s and doubles
    ck_assert(contains(a.logs, "Likely cause: another client connects with the same identifier"));
}

TEST(eviction_log_names_the_configured_client_identifier)
{
    a.config.client_id = "device-7";
    a.in_up = evict_client;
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

// Paho's threads would keep the connection alive for ever, so the transport must end it.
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

// Returns the configuration for WebSocket. It adds a plain listener, because mosquitto exits
// without one.
static const char *websocket_settings(void)
{
    static char lines[128];
    snprintf(lines, sizeof lines,
             "protocol websockets\nallow_anonymous true\nlistener %d 127.0.0.1\n",
             free_port(SOCK_STREAM));
    return lines;
}

TEST(link_works_over_websocket)
{
    mosquitto_run(&broker, websocket_settings());
    a.config.scheme = "ws";
    come_up();
    settle();
}

// --- TLS -----------------------------------------------------------------------------------------

// Starts mosquitto with TLS and the further configuration in `lines`. Its certificate is valid from
// `from` until `until`, in days from now. The host trusts the certificate if `is_trusted`.
static void run_with_tls(int from, int until, bool is_trusted, const char *lines)
{
    char certificate[128], key[128], all[1024];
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

TEST(each_tls_failure_has_its_own_down_reason, .loops = COUNT(faults))
{
    run_with_tls(faults[_i].from, faults[_i].until, faults[_i].is_trusted, faults[_i].lines);
    a.config.address = faults[_i].host;
    host_open(&a);
    RUN_UNTIL(a.downs == 1, SOON_MS);
    ck_assert_msg(contains(a.reasons, faults[_i].reason), "%s", a.reasons);
}

// The system trusts the broker's certificate.
TEST(ca_file_replaces_the_authorities_of_the_system)
{
    char ca[128], key[128];
    run_with_tls(-1, 1, true, "");
    snprintf(ca, sizeof ca, "%s/ca.pem", broker.directory);
    snprintf(key, sizeof key, "%s/ca.key", broker.directory);
    write_certificate(ca, key, -1, 1);
    a.config.ca_file = ca;
    host_open(&a);
    RUN_UNTIL(a.ups + a.downs > 0, SOON_MS);
    ck_assert_msg(contains(a.reasons, "TLS: unknown CA"), "%s", a.reasons);
}

TEST(port_without_tls_is_reported)
{
    mosquitto_run(&broker, "allow_anonymous true\n");
    setenv("SSL_CERT_FILE", "/dev/null", 1); // a busy machine needs seconds to load its own CAs
    a.config.scheme = "mqtts";
    host_open(&a);
    RUN_UNTIL(a.downs == 1, 15000);
    ck_assert_msg(contains(a.reasons, "the server does not speak TLS\n"), "%s", a.reasons);
}

TEST(mqtts_and_wss_connect_with_the_alpn_option, .loops = 2)
{
    static const struct actor_transport_option options[] = {{"alpn", "mqtt"}, {NULL, NULL}};
    run_with_tls(-1, 1, true, _i ? websocket_settings() : "");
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
        run_with_tls(-1, 1, true, is_websocket ? websocket_settings() : "");
    } else {
        mosquitto_run(&broker, is_websocket ? websocket_settings() : "allow_anonymous true\n");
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

// Returns a socket that listens at the port of `a`, and stands for a web server.
static int listen_for_http(const char *ip)
{
    struct endpoint at;
    endpoint_from_ip(&at, ip, a.config.port);
    int fd = endpoint_listen(&at, 16);
    ck_assert_int_ge(fd, 0);
    return fd;
}

// Reads the request on the next connection, if there is one, and refuses it. Returns whether the
// request contains `text`.
static bool refuse_http(int listener, const char *text)
{
    static const char response[] = "HTTP/1.1 400 Bad Request\r\n\r\n";
    char request[1024] = "";
    int fd = accept4(listener, NULL, NULL, SOCK_CLOEXEC);
    if (fd < 0) {
        return false;
    }
    if (recv(fd, request, sizeof request - 1, 0) > 0) {
        send(fd, response, strlen(response), MSG_NOSIGNAL);
    }
    close(fd);
    return contains(request, text);
}

TEST(websocket_sends_the_name_to_its_second_address)
{
    bool is_named = false;
    int listener = listen_for_http("127.0.0.1");
    a.config.scheme = "ws";
    a.config.address = "dead.localhost";
    host_open(&a);
    RUN_UNTIL(is_named = is_named || refuse_http(listener, "Host: dead.localhost:"), SOON_MS);
    close(listener);
}

// --- IPv6 ----------------------------------------------------------------------------------------

CASE("IPv6");

static const char *lack_of_ipv6(void)
{
    struct endpoint loopback;
    endpoint_from_ip(&loopback, "::1", 0);
    return endpoint_probe(&loopback) != 0 ? "this host lacks the address ::1" : NULL;
}

static const char *const ipv6_hosts[] = {"::1", "ip6-localhost", "dead.ip6-localhost"};

TEST(link_reaches_a_broker_on_ipv6, .loops = COUNT(ipv6_hosts), .skip = lack_of_ipv6())
{
    uint64_t sent, received;
    fake_broker_start_at(&fake, &a.loop, "::1", broker.port);
    a.config.address = ipv6_hosts[_i];
    come_up();
    host_say(&a, "g", "beacon");
    settle();
    ck_assert_int_eq(a.downs, 0);
    ck_assert_str_eq(transport_mqtt.other_end(a.transport), "::1");
    transport_mqtt_info.count_bytes(a.transport, &sent, &received);
    ck_assert(sent > 0 && received > 0);

    fake_broker_stop(&fake);
    RUN_UNTIL(contains(a.reasons, "Connection refused"), SOON_MS);
    fake_broker_start_at(&fake, &a.loop, "::1", broker.port);
    RUN_UNTIL(a.is_up, SOON_MS);
    fake_broker_stop(&fake);
}

TEST(url_names_an_ipv6_address_in_brackets, .skip = lack_of_ipv6())
{
    char url[32];
    struct actor_link *link;
    struct actor_link_config *config = actor_link_config_new();
    fake_broker_start_at(&fake, &a.loop, "::1", broker.port);
    snprintf(url, sizeof url, "mqtt://[::1]:%d", broker.port);
    ck_assert_int_eq(actor_link_config_set_url(config, url), ACTOR_OK);
    ck_assert_int_eq(actor_link_new(&link, config), ACTOR_OK);
    RUN_UNTIL((actor_link_dispatch(link), fake.requests > 0), SOON_MS);
    fake_broker_stop(&fake);
    actor_link_free(link);
    actor_link_config_free(config);
}

TEST(failed_websocket_to_an_ipv6_address_asks_for_a_name, .skip = lack_of_ipv6())
{
    int listener = listen_for_http("::1");
    a.config.scheme = "ws";
    a.config.address = "::1";
    host_open(&a);
    RUN_UNTIL((refuse_http(listener, ""), a.downs > 0), 3 * SOON_MS);
    ck_assert_msg(contains(a.reasons, "use a host name"), "%s", a.reasons);
    close(listener);
}

// The certificate names "localhost" and the address ::1.
TEST(tls_verifies_a_broker_on_ipv6, .loops = COUNT(ipv6_hosts), .skip = lack_of_ipv6())
{
    char lines[512];
    a.config.port = free_port(SOCK_STREAM);
    snprintf(lines, sizeof lines, "listener %d ::1\ncertfile %s/cert.pem\nkeyfile %s/key.pem\n",
             a.config.port, broker.directory, broker.directory);
    run_with_tls(-1, 1, true, lines);
    a.config.address = ipv6_hosts[_i];
    host_open(&a);
    RUN_UNTIL(a.ups + a.downs > 0, SOON_MS);
    ck_assert_msg(_i == 0 ? a.is_up : contains(a.reason, "is for another name"), "%s", a.reason);
}

int main(void)
{
    skip_without("mosquitto");
    return test_run("brokers");
}
