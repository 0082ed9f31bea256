// SPDX-License-Identifier: MIT
// Tests the behaviour that is specific to the Serf transport. conform_serf.c tests what all
// transports have in common.
//
// In this file, an agent is a Serf agent. The transport talks to it by RPC, sends each packet as a
// user event, and receives a group's events on a stream. The agent also delivers a node's own
// events back to it; that copy is the echo.
//
// Each node is a `struct host` (host.h), which drives one transport and records its callbacks. The
// tests use the fake agent of fake_agent.h, which echoes nothing by itself. Those that need a real
// one are in test_serf_real.c.
#include "asyncactor/actor.h"
#include "fake_agent.h"
#include "harness/test.h"
#include "host.h"
#include "serf_hosts.h"
#include "transports/transports.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netdb.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>

// --- Hosts -------------------------------------------------------------------------------------

// Prepares a host without opening it, and starts a fake agent on the host's loop.
static void prepare_fake(struct host *host, struct fake_agent *fake)
{
    prepare_host(host, "a", 0);
    fake_agent_start(fake, &host->loop);
    host->config.port = fake->port;
    host->config.keepalive_ns = SHORT_KEEPALIVE_NS;
}

static void start_fake(struct host *host, struct fake_agent *fake)
{
    prepare_fake(host, fake);
    host_open(host);
    host_join(host, "g");
    RUN_UNTIL(host->is_up, SOON_MS);
}

static void stop_fake(struct host *host, struct fake_agent *fake)
{
    host_close(host, false);
    RUN_UNTIL(host->closeds == 1, 2000);
    fake_agent_stop(fake);
    host_stop(host);
}

// --- Name lookups, which a test blocks by locking `lookup_gate` ----------------------------------

static pthread_mutex_t lookup_gate = PTHREAD_MUTEX_INITIALIZER;

static struct addrinfo *make_address(const struct sockaddr *address, size_t size)
{
    struct addrinfo *made = calloc(1, sizeof *made + size);
    ck_assert_ptr_nonnull(made);
    made->ai_family = address->sa_family;
    made->ai_addrlen = (socklen_t)size;
    made->ai_addr = (struct sockaddr *)(made + 1);
    memcpy(made->ai_addr, address, size);
    return made;
}

// "localhost" resolves first to an IPv6 address, at which nobody listens, and then to 127.0.0.1.
// NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name)
int getaddrinfo(const char *restrict host, const char *restrict service,
                const struct addrinfo *restrict hints, struct addrinfo **restrict found)
{
    struct sockaddr_in6 first;
    struct sockaddr_in second;
    int port = (int)strtol(service, NULL, 10);
    (void)hints;
    pthread_mutex_lock(&lookup_gate);
    pthread_mutex_unlock(&lookup_gate);
    if (strcmp(host, "localhost") != 0) {
        return strcmp(host, "slow.invalid") == 0 ? EAI_AGAIN : EAI_NONAME;
    }
    uv_ip6_addr("::1", port, &first);
    uv_ip4_addr("127.0.0.1", port, &second);
    *found = make_address((struct sockaddr *)&first, sizeof first);
    (*found)->ai_next = make_address((struct sockaddr *)&second, sizeof second);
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

// --- Keys ----------------------------------------------------------------------------------------

FIXTURE(.timeout_s = 60);
CASE("keys");

// An agent that has demanded a key misparses all further input, so its later responses are useless.
// The transport waits long before it retries, because only a changed setting can help.
TEST(transport_disconnects_when_serf_requires_a_key)
{
    struct host a;
    struct fake_agent fake;
    prepare_fake(&a, &fake);
    fake.refused = "stop";
    fake.error_text = "Authentication required";
    host_open(&a);
    host_join(&a, "g");
    RUN_UNTIL(a.downs == 1, SOON_MS);
    RUN_UNTIL(fake.last == NULL, 1000);
    hosts_run_for(2000);
    ck_assert_int_eq(fake.connections, 1);
    fake.refused = NULL;
    RUN_UNTIL(a.is_up, SOON_MS);
    stop_fake(&a, &fake);
}

TEST(key_is_presented_on_both_connections_and_its_refusal_is_reported)
{
    struct host a;
    struct fake_agent fake;
    prepare_fake(&a, &fake);
    a.config.password = "secret";
    fake.refused = "auth";
    fake.error_text = "Invalid authentication token";
    host_open(&a);
    RUN_UNTIL(contains(a.reasons, "refuses the key (\"Invalid authentication token\")"), SOON_MS);
    fake.refused = NULL;
    RUN_UNTIL(a.is_up && fake.lists == 1, SOON_MS);
    ck_assert_str_eq(fake.keys, "secret\nsecret\n");
    stop_fake(&a, &fake);
}

// --- Servers that refuse, stay silent, or are no Serf agents -------------------------------------

CASE("no agents");

// The agent refuses the command `refused` with `error_text`. The link must go down with `reason`,
// and come up once the agent accepts the command.
static void expect_refusal(const char *refused, const char *error_text, const char *reason)
{
    struct host a;
    struct fake_agent fake;
    prepare_fake(&a, &fake);
    fake.refused = refused;
    fake.error_text = error_text;
    host_open(&a);
    host_join(&a, "g");
    RUN_UNTIL(a.downs == 1, SOON_MS);
    ck_assert_str_eq(a.reasons, reason);
    ck_assert_int_eq(a.ups, 0);
    fake.refused = NULL;
    RUN_UNTIL(a.is_up, SOON_MS); // the transport keeps trying
    stop_fake(&a, &fake);
}

TEST(incompatible_rpc_version_is_reported)
{
    expect_refusal(
        "handshake", "Unsupported IPC version",
        "the Serf agent does not speak version 1 of Serf's RPC protocol (\"Unsupported IPC "
        "version\"): the agent's version is incompatible\n");
}

// The agent's error text is not trusted, so its unprintable bytes are replaced.
TEST(refused_request_is_reported_with_a_sanitized_error)
{
    expect_refusal(
        "stream", "no\nsuch \x1b[31mthing\xff",
        "the Serf agent refuses to stream the user event actor.g (\"no?such ?[31mthing?\")\n");
    expect_refusal("stop", "never heard of it",
                   "the Serf agent refuses a standard RPC request (\"never heard of it\")\n");
}

static void expect_bad_server(const char *raw_response, const char *end_of_reason)
{
    struct host a;
    struct fake_agent fake;
    char reason[128];
    prepare_fake(&a, &fake);
    fake.raw_response = raw_response;
    host_open(&a);
    RUN_UNTIL(a.downs == 1, SOON_MS);
    snprintf(reason, sizeof reason, "127.0.0.1 port %d: %s\n", fake.port, end_of_reason);
    ck_assert_str_eq(a.reasons, reason);
    stop_fake(&a, &fake);
}

TEST(server_that_is_no_serf_agent_is_reported)
{
    static const char no_agent[] = "the server is not a Serf agent";
    expect_bad_server("HTTP/1.1 400 Bad Request\r\n\r\n", no_agent);
    expect_bad_server("\x82\xa5"
                      "Error\xc0\xa3"
                      "Seq\x02",
                      no_agent);
    expect_bad_server("\x81\xa5"
                      "Error\xa0",
                      no_agent);
    expect_bad_server("\x91\x01", no_agent);
    expect_bad_server("\xc1", no_agent);
    expect_bad_server("\xdd\xff\xff\xff\xff", no_agent);
    expect_bad_server("", "the connection was closed before a response arrived");
}

TEST(unanswered_handshake_is_reported_and_retried)
{
    struct host a;
    struct fake_agent fake;
    char reason[128];
    prepare_fake(&a, &fake);
    fake.ignored = "handshake";
    host_open(&a);
    RUN_UNTIL(a.downs == 1, SOON_MS);
    snprintf(reason, sizeof reason, "127.0.0.1 port %d: the Serf agent does not answer\n",
             fake.port);
    ck_assert_str_eq(a.reasons, reason);
    fake.ignored = NULL;
    RUN_UNTIL(a.is_up, SOON_MS);
    stop_fake(&a, &fake);
}

TEST(refused_connection_is_reported_once)
{
    struct host a;
    char reason[128];
    prepare_host(&a, "a", free_port(SOCK_STREAM));
    host_open(&a);
    RUN_UNTIL(a.downs == 1, SOON_MS);
    snprintf(reason, sizeof reason, "127.0.0.1 port %d: connection refused\n", a.config.port);
    ck_assert_str_eq(a.reasons, reason);
    hosts_run_for(1000);
    ck_assert_int_eq(a.downs, 1); // one call for each reason, not for each attempt
    host_stop(&a);
}

// --- Invalid input from an agent -----------------------------------------------------------------

CASE("nonsense");

// The agent sends these bytes. The link must go down with `reason`, and then come up again.
static void expect_reconnect(const void *bytes, size_t len, const char *reason)
{
    struct host a;
    struct fake_agent fake;
    start_fake(&a, &fake);
    fake_agent_send(&fake, bytes, len);
    RUN_UNTIL(a.downs == 1, SOON_MS);
    ck_assert_str_eq(a.reasons, reason);
    RUN_UNTIL(a.is_up, SOON_MS);
    stop_fake(&a, &fake);
}

TEST(malformed_or_unexpected_message_causes_a_reconnect)
{
    static const char malformed[] = "the Serf agent sent a malformed response\n";
    expect_reconnect("\xc1", 1, malformed);
    expect_reconnect("\x05", 1, malformed);
    expect_reconnect("\x91\x91\x91\x91\x91\x01", 6, malformed);
    expect_reconnect("\x82\xa5"
                     "Error\xa0\xa3"
                     "Seq\x08",
                     13, "the Serf agent sent an unexpected response\n");
    expect_reconnect("\x82\xa5"
                     "Error\xa0\xa3"
                     "Seq\x03\x81\xa4"
                     "Name\xa1g",
                     21, "the Serf agent sent a malformed user event\n");
}

TEST(message_over_64_kib_causes_a_reconnect)
{
    static const char reason[] = "the Serf agent sends a message of over 64 KiB\n";
    expect_reconnect("\xdd\xff\xff\xff\xff", 5, reason);
    expect_reconnect("\xdf\xff\xff\xff\xff", 5, reason);
    expect_reconnect("\xc6\x00\x01\x00\x00", 5, reason);
    expect_reconnect("\x81\x01\xdc\xff\xff", 5, reason);
}

// A stream may still deliver an event after it was stopped.
TEST(late_event_of_a_group_that_was_left_is_ignored)
{
    struct host a;
    struct fake_agent fake;
    start_fake(&a, &fake);
    host_leave(&a, "g");
    RUN_UNTIL(fake.stopped == fake.stream, SOON_MS);
    fake_agent_send_event(&fake, "actor.g", 1, "left");
    settle(&a);
    ck_assert_int_eq(a.messages, 0);
    ck_assert_int_eq(a.downs, 0);
    host_join(&a, "g");
    RUN_UNTIL(fake.stream != fake.stopped, SOON_MS);
    settle(&a);
    fake_agent_send_event(&fake, "actor.g", 2, "joined");
    RUN_UNTIL(a.messages == 1, SOON_MS);
    stop_fake(&a, &fake);
}

// --- Messages in pieces --------------------------------------------------------------------------

CASE("pieces");

// The keepalive is long, because the response to a ping would land inside a test's message.
static void start_without_pings(struct host *host, struct fake_agent *fake)
{
    prepare_fake(host, fake);
    host->config.keepalive_ns = 600 * SHORT_KEEPALIVE_NS;
    host_open(host);
    host_join(host, "g");
    RUN_UNTIL(host->is_up, SOON_MS);
    settle(host);
    ck_assert_int_eq(uv_tcp_nodelay(fake->last, 1), 0);
}

// Lets the transport read these bytes before any further ones are sent.
static void send_piece(struct fake_agent *fake, const char *bytes, size_t len)
{
    fake_agent_send(fake, bytes, len);
    hosts_turn(1);
}

// The length of the second payload needs two bytes.
TEST(events_are_delivered_wherever_their_bytes_are_cut)
{
    struct host a;
    struct fake_agent fake;
    char bytes[1024], payload[301] = "";
    memset(payload, 'x', sizeof payload - 1);
    start_without_pings(&a, &fake);
    size_t first = fake_agent_write_event(&fake, "actor.g", 70000, "one", bytes, sizeof bytes);
    size_t len = first + fake_agent_write_event(&fake, "actor.g", 70000, payload, bytes + first,
                                                sizeof bytes - first);

    for (size_t cut = 1; cut < len; cut++) {
        a.messages = 0;
        send_piece(&fake, bytes, cut);
        RUN_UNTIL(a.messages == (cut >= first), SOON_MS);
        send_piece(&fake, bytes + cut, len - cut);
        RUN_UNTIL(a.messages == 2, SOON_MS);
        ck_assert_str_eq(a.first, "one");
        ck_assert_uint_eq(a.length, strlen(payload));
    }

    a.messages = 0;
    for (size_t at = 0; at < len; at++) {
        send_piece(&fake, bytes + at, 1);
    }
    RUN_UNTIL(a.messages == 2, SOON_MS);
    ck_assert_int_eq(a.downs, 0);
    stop_fake(&a, &fake);
}

// The event's body has 64 KiB in the first run, and a byte more in the second. Its last field is
// unknown to the transport.
TEST(message_in_pieces_may_have_64_kib, .loops = 2)
{
    static const char start[] = "\x84\xa5LTime\x01\xa4Name\xa7"
                                "actor.g\xa7Payload\xc4\x01x\xa3Pad\xc5";
    static const char padding[64 * 1024];
    struct host a;
    struct fake_agent fake;
    start_without_pings(&a, &fake);
    size_t len = sizeof padding + (size_t)_i - strlen(start) - 2;
    send_piece(&fake,
               "\x82\xa5"
               "Error\xa0\xa3Seq",
               12);
    send_piece(&fake, (const char[]){(char)fake.stream}, 1);
    send_piece(&fake, start, strlen(start));
    send_piece(&fake, (const char[]){(char)(len >> 8), (char)len}, 2);
    send_piece(&fake, padding, len - 1);
    send_piece(&fake, padding, 1);
    RUN_UNTIL(a.messages + a.downs > 0, SOON_MS);
    ck_assert_str_eq(a.last, _i == 0 ? "x" : "");
    ck_assert_str_eq(a.reasons, _i == 0 ? "" : "the Serf agent sends a message of over 64 KiB\n");
    stop_fake(&a, &fake);
}

TEST(piece_of_a_lost_connection_does_not_spoil_the_next)
{
    struct host a;
    struct fake_agent fake;
    char bytes[128];
    start_without_pings(&a, &fake);
    size_t len = fake_agent_write_event(&fake, "actor.g", 1, "cut", bytes, sizeof bytes);
    send_piece(&fake, bytes, len - 1);
    fake_agent_drop(&fake);
    RUN_UNTIL(a.ups == 2, SOON_MS);
    fake_agent_send_event(&fake, "actor.g", 2, "whole");
    RUN_UNTIL(a.messages == 1, SOON_MS);
    ck_assert_str_eq(a.last, "whole");
    ck_assert_str_eq(a.reasons, "the connection to the Serf agent is lost\n");
    stop_fake(&a, &fake);
}

// --- Event names ---------------------------------------------------------------------------------

CASE("names");

// Python nodes name their events in the same way.
TEST(slashes_in_a_prefix_become_dots_in_event_names)
{
    struct host a;
    struct fake_agent fake;
    prepare_fake(&a, &fake);
    a.config.prefix = "fleet/north";
    host_open(&a);
    host_join(&a, "g");
    RUN_UNTIL(a.is_up, SOON_MS);
    ck_assert_str_eq(fake.stream_types, "user:fleet.north.g,user:fleet.north.g/@\n");
    fake_agent_send_event(&fake, "fleet.north.g", 1, "x");
    RUN_UNTIL(a.messages == 1, SOON_MS);
    ck_assert_str_eq(a.group, "g");
    host_say(&a, "g", "reply");
    RUN_UNTIL(strcmp(fake.last_event, "fleet.north.g reply") == 0, SOON_MS);
    stop_fake(&a, &fake);
}

// An agent would read a name with a comma as two names, so the transport requests all user events.
TEST(group_with_a_comma_in_its_name_receives_only_its_own_events)
{
    struct host a;
    struct fake_agent fake;
    prepare_fake(&a, &fake);
    host_open(&a);
    host_join(&a, "g,h");
    RUN_UNTIL(a.is_up, SOON_MS);
    ck_assert_str_eq(fake.stream_types, "user\n");
    fake_agent_send_event(&fake, "actor.g", 1, "not mine");
    fake_agent_send_event(&fake, "actor.g,h2", 1, "not mine");
    fake_agent_send_event(&fake, "actor.g,h", 1, "mine");
    RUN_UNTIL(a.messages == 1, SOON_MS);
    ck_assert_str_eq(a.last, "mine");
    stop_fake(&a, &fake);
}

TEST(event_name_that_leaves_no_room_for_a_packet_is_rejected)
{
    struct host a;
    struct fake_agent fake;
    char prefix[512];
    memset(prefix, 'p', sizeof prefix);
    prefix[394] = '\0'; // with ".g", the event name has 396 bytes
    prepare_fake(&a, &fake);
    a.config.prefix = prefix;
    host_open(&a);
    ck_assert_int_eq(host_try_join(&a, "gg"), -ENAMETOOLONG);
    ck_assert(contains(a.logs,
                       "the user event name has 397 bytes, but the limit is 396: Serf allows 460 "
                       "for name and packet together, and a packet needs 64: ppp"));
    host_join(&a, "g");
    ck_assert_int_eq(host_try_join(&a, "g/@"), -ENAMETOOLONG);
    ck_assert_uint_eq(transport_serf.packet_max(a.transport, "g"), 64);
    ck_assert_int_eq(host_send(&a, "g", prefix, 64), -ENOTCONN);
    RUN_UNTIL(a.is_up, SOON_MS);
    ck_assert_int_eq(host_send(&a, "g", prefix, 65), -EMSGSIZE);
    ck_assert_int_eq(host_send(&a, "g", prefix, 64), 0);
    stop_fake(&a, &fake);
}

// --- A group's two channels ----------------------------------------------------------------------

CASE("channels");

// The channels are joined in either order, before or after the link is up, and left in that order.
TEST(both_channels_of_a_group_share_one_stream, .loops = 4)
{
    static const char *const names[] = {"g", "g/@"}, *const events[] = {"actor.g", "actor.g/@"};
    int first = _i % 2, second = 1 - first;
    struct host a;
    struct fake_agent fake;
    prepare_fake(&a, &fake);
    host_open(&a);
    host_join(&a, names[first]);
    RUN_UNTIL(a.is_up || _i < 2, SOON_MS);
    ck_assert_int_eq(host_send(&a, names[second], "x", 1), -EINVAL);
    host_join(&a, names[second]);
    RUN_UNTIL(a.is_up, SOON_MS);
    settle(&a);
    ck_assert_str_eq(fake.stream_types, "user:actor.g,user:actor.g/@\n");
    fake_agent_send_event(&fake, events[first], 1, "joined");
    RUN_UNTIL(a.messages == 1, SOON_MS);
    ck_assert_str_eq(a.group, names[first]);

    host_leave(&a, names[first]);
    fake_agent_send_event(&fake, events[first], 2, "left");
    fake_agent_send_event(&fake, events[second], 3, "still joined");
    settle(&a);
    ck_assert_int_eq(a.messages, 2);
    ck_assert_str_eq(a.group, names[second]);
    ck_assert_uint_eq(fake.stopped, 0);
    host_leave(&a, names[second]);
    RUN_UNTIL(fake.stopped == fake.stream, SOON_MS);
    stop_fake(&a, &fake);
}

// --- Sending -------------------------------------------------------------------------------------

CASE("sending");

// A real agent crashes if a stream ends just before the agent delivers an event on it.
TEST(orderly_close_waits_for_the_last_echo)
{
    struct host a;
    struct fake_agent fake;
    start_fake(&a, &fake);
    host_say(&a, "g", "good");
    host_say(&a, "g", "bye");
    settle(&a);
    int64_t closed_ns = now_ns();
    host_close(&a, true);
    fake_agent_send_event(&fake, "actor.g", 1, "good");
    hosts_run_for(300);
    ck_assert_msg(now_ns() - closed_ns < 900000000, "not in time: a close waits only a second");
    ck_assert_int_eq(a.closeds, 0);
    fake_agent_send_event(&fake, "actor.g", 2, "bye");
    RUN_UNTIL(a.closeds == 1, 300);
    stop_fake(&a, &fake);
}

TEST(stream_of_a_left_group_stays_until_the_last_echo)
{
    struct host a;
    struct fake_agent fake;
    start_fake(&a, &fake);
    uint64_t first = fake.stream;
    host_say(&a, "g", "bye");
    host_leave(&a, "g");
    settle(&a);
    ck_assert_uint_eq(fake.stopped, 0);
    ck_assert_int_eq(host_send(&a, "g", "x", 1), -EINVAL);
    fake_agent_send_event(&fake, "actor.g", 1, "bye");
    RUN_UNTIL(fake.stopped == first, SOON_MS);
    host_join(&a, "g");
    RUN_UNTIL(fake.stream != first, SOON_MS);
    settle(&a);
    fake_agent_send_event(&fake, "actor.g", 2, "again");
    RUN_UNTIL(a.messages == 1, SOON_MS);
    ck_assert_str_eq(a.last, "again");
    stop_fake(&a, &fake);
}

// The goodbye is a node's last packet to a group. prepare_leave() declares that it comes next.
TEST(prepared_leave_stops_the_stream_before_the_goodbye)
{
    struct host a;
    struct fake_agent fake;
    start_fake(&a, &fake);
    uint64_t first = fake.stream;
    transport_serf_prepare_leave(a.transport, "g", false);
    host_say(&a, "g", "bye");
    RUN_UNTIL(fake.events == 1, SOON_MS);
    ck_assert_uint_eq(fake.stopped, first);
    host_leave(&a, "g");

    host_join(&a, "g");
    settle(&a);
    ck_assert_uint_ne(fake.stream, first);
    fake_agent_send_event(&fake, "actor.g", 2, "again");
    RUN_UNTIL(a.messages == 1, SOON_MS);
    host_leave(&a, "g");
    RUN_UNTIL(fake.stopped == fake.stream, SOON_MS);
    stop_fake(&a, &fake);
}

TEST(goodbye_is_sent_before_an_abrupt_close)
{
    struct host a;
    struct fake_agent fake;
    start_fake(&a, &fake);
    fake.ignored = "stop"; // a second response would meet a reset connection
    transport_serf_prepare_leave(a.transport, "g", false);
    host_say(&a, "g", "bye");
    host_close(&a, false);
    RUN_UNTIL(fake.events == 1, SOON_MS);
    stop_fake(&a, &fake);
}

TEST(old_stream_stays_after_a_rejoin_until_its_own_echo)
{
    struct host a;
    struct fake_agent fake;
    start_fake(&a, &fake);
    uint64_t first = fake.stream;
    host_say(&a, "g", "bye");
    host_leave(&a, "g");
    host_join(&a, "g");
    host_say(&a, "g", "hello");
    settle(&a);
    fake_agent_send_event(&fake, "actor.g", 2, "hello");
    RUN_UNTIL(a.messages == 1, SOON_MS);
    settle(&a);
    ck_assert_uint_eq(fake.stopped, 0);
    fake.stream = first;
    fake_agent_send_event(&fake, "actor.g", 2, "hello");
    RUN_UNTIL(fake.stopped == first, SOON_MS);
    ck_assert_int_eq(a.messages, 1);
    stop_fake(&a, &fake);
}

TEST(prepared_leave_keeps_the_stream_while_an_earlier_echo_is_due)
{
    struct host a;
    struct fake_agent fake;
    start_fake(&a, &fake);
    host_say(&a, "g", "earlier");
    transport_serf_prepare_leave(a.transport, "g", false);
    host_say(&a, "g", "bye");
    host_leave(&a, "g");
    settle(&a);
    ck_assert_int_eq(fake.events, 2);
    ck_assert_uint_eq(fake.stopped, 0);
    fake_agent_send_event(&fake, "actor.g", 2, "bye");
    RUN_UNTIL(fake.stopped == fake.stream, SOON_MS);
    stop_fake(&a, &fake);
}

TEST(leave_awaits_no_echo_of_a_refused_event)
{
    struct host a;
    struct fake_agent fake;
    start_fake(&a, &fake);
    fake.refused = "event";
    fake.error_text = "no";
    host_say(&a, "g", "bye");
    host_leave(&a, "g");
    RUN_UNTIL(fake.stopped == fake.stream, SOON_MS);
    ck_assert(contains(a.logs, "refuses an event (\"no\"), so the event is lost: 1 so far"));
    ck_assert_int_eq(a.downs, 0);
    fake.refused = NULL;
    stop_fake(&a, &fake);
}

static void send_many(struct host *host, int count)
{
    char text[65];
    for (int i = 0; i < count; i++) {
        snprintf(text, sizeof text, "%064d", i);
        host_say(host, "g", text);
    }
}

// An agent acknowledges events at once, even more of them than gossip can carry.
TEST(sending_is_limited_to_the_rate_of_gossip)
{
    struct host a;
    struct fake_agent fake;
    start_fake(&a, &fake);
    int64_t start_ns = now_ns();
    send_many(&a, 150);
    settle(&a);
    ck_assert_int_lt(fake.events, 75);
    RUN_UNTIL(fake.events == 150, SOON_MS);
    ck_assert_int_gt(now_ns() - start_ns, INT64_C(1500000000));
    ck_assert_str_eq(a.logs, "");
    stop_fake(&a, &fake);
}

// There are more packets than may be unconfirmed at once, and no echo arrives.
TEST(orderly_close_sends_the_whole_queue_at_once)
{
    struct host a;
    struct fake_agent fake;
    start_fake(&a, &fake);
    send_many(&a, 600);
    host_close(&a, true);
    RUN_UNTIL(a.closeds == 1, 2000);
    ck_assert_int_eq(fake.events, 600);
    stop_fake(&a, &fake);
}

// The goodbye has no echo. The wait ends with its confirmation, or else with the connection.
TEST(orderly_close_waits_for_the_confirmation_of_the_goodbye, .loops = 2)
{
    struct host a;
    struct fake_agent fake;
    start_without_pings(&a, &fake);
    fake.ignored = _i == 0 ? NULL : "event";
    transport_serf_prepare_leave(a.transport, "g", false);
    host_say(&a, "g", "bye");
    host_close(&a, true);
    if (_i == 1) {
        hosts_run_for(100);
        ck_assert_int_eq(a.closeds, 0);
        fake_agent_drop(&fake);
    }
    RUN_UNTIL(a.closeds == 1, 500);
    ck_assert_str_eq(fake.last_event, "actor.g bye");
    stop_fake(&a, &fake);
}

static void shrink_buffers(uv_handle_t *handle, void *context)
{
    (void)context;
    if (handle->type == UV_TCP) {
        uv_send_buffer_size(handle, &(int){4096});
        uv_recv_buffer_size(handle, &(int){4096});
    }
}

static bool is_sigpipe_blocked(void)
{
    sigset_t blocked;
    ck_assert_int_eq(pthread_sigmask(SIG_BLOCK, NULL, &blocked), 0);
    return sigismember(&blocked, SIGPIPE) == 1;
}

// The agent reads nothing, so the socket takes only a part of the queue.
TEST(sigpipe_is_blocked_only_while_a_write_is_incomplete)
{
    struct host a;
    struct fake_agent fake;
    start_without_pings(&a, &fake);
    uv_read_stop((uv_stream_t *)fake.last);
    uv_walk(&a.loop, shrink_buffers, NULL);
    for (int i = 0; i < 250; i++) {
        ck_assert_int_eq(host_send(&a, "g", (const char[440]){0}, 440), 0);
    }
    host_close(&a, true);
    RUN_UNTIL(is_sigpipe_blocked(), SOON_MS);
    RUN_UNTIL(a.closeds == 1, SOON_MS);
    ck_assert(!is_sigpipe_blocked());
    stop_fake(&a, &fake);
}

TEST(overflow_of_the_send_queue_is_logged_and_the_link_stays_up)
{
    struct host a;
    struct fake_agent fake;
    start_fake(&a, &fake);
    send_many(&a, 10000);
    ck_assert_str_eq(a.logs, "");
    send_many(&a, 10000);
    ck_assert(
        contains(a.logs, "gossip is too slow; dropping the oldest queued messages: 1 so far\n"));
    settle(&a);
    ck_assert_int_eq(a.downs, 0);
    stop_fake(&a, &fake);
}

// --- The link ------------------------------------------------------------------------------------

CASE("link");

// The transport's ping is a `stop` request for a stream that does not exist.
TEST(idle_link_pings_the_agent_and_detects_its_silence)
{
    struct host a;
    struct fake_agent fake;
    start_fake(&a, &fake);
    int requests = fake.requests;
    RUN_UNTIL(fake.requests >= requests + 3, 2500);
    ck_assert_int_eq(a.downs, 0);
    fake.ignored = "stop";
    RUN_UNTIL(a.downs == 1, 2000);
    ck_assert_str_eq(a.reasons, "the Serf agent does not answer\n");
    stop_fake(&a, &fake);
}

static int timer_starts;

// NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's names
int __real_uv_timer_start(uv_timer_t *handle, uv_timer_cb cb, uint64_t timeout, uint64_t repeat);
int __wrap_uv_timer_start(uv_timer_t *handle, uv_timer_cb cb, uint64_t timeout, uint64_t repeat);

int __wrap_uv_timer_start(uv_timer_t *handle, uv_timer_cb cb, uint64_t timeout, uint64_t repeat)
{
    timer_starts++;
    return __real_uv_timer_start(handle, cb, timeout, repeat);
}
// NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp)

// An event between two pings postpones the second one. The test counts the starts of timers,
// because libuv may run a timer that is always due many times in one iteration of the loop.
TEST(link_sleeps_until_a_postponed_ping)
{
    struct host a;
    struct fake_agent fake;
    start_fake(&a, &fake);
    int requests = fake.requests;
    RUN_UNTIL(fake.requests > requests, SOON_MS);
    timer_starts = 0;
    hosts_run_for(200);
    fake_agent_send_event(&fake, "actor.g", 1, "x");
    RUN_UNTIL(fake.requests > requests + 1, SOON_MS);
    ck_assert_int_gt(timer_starts, 0);
    ck_assert_int_lt(timer_starts, 50);
    stop_fake(&a, &fake);
}

TEST(link_waits_for_the_streams_of_joined_groups_only)
{
    struct host a;
    struct fake_agent fake;
    prepare_fake(&a, &fake);
    fake.ignored = "stream";
    host_open(&a);
    host_join(&a, "g");
    RUN_UNTIL(fake.stream != 0, SOON_MS);
    hosts_run_for(100);
    ck_assert_int_eq(a.ups, 0);
    fake.ignored = "stop";
    host_leave(&a, "g");
    RUN_UNTIL(a.is_up, 500);
    ck_assert_int_eq(a.downs, 0);
    stop_fake(&a, &fake);
}

// A restarted agent counts its Lamport time from the start. The queued packets are outdated by
// then. The attempts become rarer, although the lost connection has lasted long.
TEST(link_starts_afresh_within_2_s_of_the_agents_return)
{
    struct host a;
    struct fake_agent fake;
    start_fake(&a, &fake);
    hosts_run_for(6000);
    fake_agent_send_event(&fake, "actor.g", 100, "before");
    send_many(&a, 150);
    settle(&a);
    fake.raw_response = "";
    fake_agent_drop(&fake);
    hosts_run_for(7000);
    ck_assert_int_lt(fake.connections, 20);

    fake.raw_response = NULL;
    fake.events = 0;
    RUN_UNTIL(a.is_up, 2000);
    fake_agent_send_event(&fake, "actor.g", 1, "after");
    host_say(&a, "g", "new");
    RUN_UNTIL(a.messages == 2 && fake.events > 0, SOON_MS);
    ck_assert_str_eq(fake.last_event, "actor.g new");
    stop_fake(&a, &fake);
}

// The process stalls for longer than the keepalive, with a request open. A response may be waiting
// in the socket by then, so the stall must not count against the agent.
TEST(response_timeout_restarts_after_the_process_has_stalled)
{
    struct host a;
    struct fake_agent fake;
    start_fake(&a, &fake);
    host_say(&a, "g", "x");
    uv_sleep(1500);
    settle(&a);
    ck_assert_int_eq(a.downs, 0);
    fake.ignored = "stop";
    RUN_UNTIL(a.downs == 1, 3000);
    stop_fake(&a, &fake);
}

TEST(all_addresses_of_a_name_are_tried)
{
    struct host a;
    struct fake_agent fake;
    prepare_fake(&a, &fake);
    a.config.address = "localhost";
    host_open(&a);
    RUN_UNTIL(a.is_up, SOON_MS);
    ck_assert_int_eq(a.downs, 0);
    stop_fake(&a, &fake);
}

TEST(unknown_host_name_is_reported)
{
    struct host a;
    prepare_host(&a, "a", 7373);
    a.config.address = "nosuchhost.invalid";
    host_open(&a);
    RUN_UNTIL(a.downs == 1, SOON_MS);
    ck_assert_str_eq(a.reasons, "nosuchhost.invalid port 7373: host not found\n");
    host_stop(&a);
}

TEST(blocked_name_lookup_does_not_stall_the_loop)
{
    struct host a;
    pthread_mutex_lock(&lookup_gate);
    prepare_host(&a, "a", 7373);
    a.config.address = "slow.invalid";
    host_open(&a);
    hosts_run_for(500);
    ck_assert_int_lt(a.stall_ns, patience_ns(200));
    ck_assert_int_eq(a.downs, 0);
    pthread_mutex_unlock(&lookup_gate);
    RUN_UNTIL(a.downs == 1, SOON_MS);
    ck_assert(contains(a.reasons, "slow.invalid port 7373: the name lookup failed: "));
    host_stop(&a);
}

TEST(close_completes_while_a_name_lookup_blocks)
{
    struct host a;
    pthread_mutex_lock(&lookup_gate);
    prepare_host(&a, "a", 7373);
    a.config.address = "slow.invalid";
    host_open(&a);
    hosts_run_for(100);
    host_close(&a, true);
    RUN_UNTIL(a.closeds == 1, 1000);
    host_stop(&a);
    pthread_mutex_unlock(&lookup_gate); // the lookup's thread then ends by itself
}

static void check_open_fails(struct host *host, const char *expected)
{
    char why[128] = "";
    ck_assert_int_eq(host_try_open(host, why, sizeof why), -EINVAL);
    ck_assert_str_eq(why, expected);
}

TEST(open_rejects_an_invalid_port_host_or_user)
{
    struct host a;
    prepare_host(&a, "a", 70000);
    check_open_fails(&a, "the port must be 1 to 65535");
    a.config.port = 0;
    a.config.address = "";
    check_open_fails(&a, "a Serf URL needs a host");
    a.config.address = "127.0.0.1";
    a.config.user = "me";
    check_open_fails(&a, "Serf takes a key but no user name: serf://:KEY@HOST");
    host_stop(&a);
}

// --- Late events ---------------------------------------------------------------------------------

CASE("late events");

// An event is late if its Lamport time, Serf's logical clock, is below a time that the transport
// saw 2 s earlier. An equal time is accepted.
TEST(event_with_an_outdated_lamport_time_is_dropped)
{
    struct host a;
    struct fake_agent fake;
    start_fake(&a, &fake);
    fake_agent_send_event(&fake, "actor.g", 10, "new");
    for (int sent = 0; a.logs[0] == '\0'; sent++) {
        ck_assert_int_lt(sent, 100);
        fake_agent_send_event(&fake, "actor.g", 9, "old");
        hosts_run_for(50);
    }
    ck_assert_str_eq(a.logs,
                     "a Serf user event of actor.g came too late and was dropped: 1 so far\n");
    int messages = a.messages;
    ck_assert_int_gt(messages, 5); // the events of the first 2 s were delivered
    fake_agent_send_event(&fake, "actor.g", 8, "old");
    fake_agent_send_event(&fake, "actor.g", 10, "of one who has missed the first");
    fake_agent_send_event(&fake, "actor.g", 11, "newer");
    RUN_UNTIL(a.messages == messages + 2, SOON_MS);
    ck_assert_str_eq(a.last, "newer");
    stop_fake(&a, &fake);
}
