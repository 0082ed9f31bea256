// SPDX-License-Identifier: MIT
// The MQTT transport reconnects promptly after a broker's crashes, and backs off only from a broker
// that keeps running and ends its connections. After a refusal, and on a metered link, it waits as
// long as doc/transports.md says.
#include "base/os/clock.h"
#include "fake_broker.h"
#include "harness/test.h"
#include "host.h"
#include "mosquitto.h"
#include "transports/plain.h"
#include "transports/transports.h"

#include <sys/wait.h>
#include <unistd.h>

enum { RETURN_MS = 2000, CRASHES = 7 };

static struct host a;

static void prepare(void)
{
    host_prepare(&a, &transport_mqtt, "a");
    a.config.address = "127.0.0.1";
}

static void open_at(int port)
{
    a.config.port = port;
    host_open(&a);
    host_join(&a, "g");
}

FIXTURE(.timeout_s = 90);
CASE("reconnect");

// The loop does not run during a restart, so no attempt fails. Only the probe, which is opened when
// the loss is handled, meets the closed port.
TEST(link_reconnects_promptly_after_each_of_many_crashes)
{
    struct mosquitto broker;
    mosquitto_init(&broker);
    mosquitto_run(&broker, "allow_anonymous true\n");
    prepare();
    open_at(broker.port);
    RUN_UNTIL(a.is_up, SOON_MS);
    for (int i = 0; i < CRASHES; i++) {
        mosquitto_kill(&broker);
        RUN_UNTIL(!a.is_up, SOON_MS);
        mosquitto_run(&broker, "allow_anonymous true\n");
        RUN_UNTIL(a.is_up, RETURN_MS);
    }
    ck_assert(!contains(a.logs, "backing off"));
    host_stop(&a);
    mosquitto_remove(&broker);
}

// Mosquitto gives no reason to the client that it evicts.
TEST(two_clients_with_one_identifier_back_off)
{
    struct mosquitto broker;
    struct host twin;
    mosquitto_init(&broker);
    mosquitto_run(&broker, "allow_anonymous true\n");
    prepare();
    host_prepare(&twin, &transport_mqtt, "twin");
    twin.config.address = a.config.address;
    twin.config.port = broker.port;
    twin.config.client_id = a.config.client_id = "same";
    host_open(&twin);
    open_at(broker.port);
    RUN_UNTIL(contains(a.logs, "backing off") || contains(twin.logs, "backing off"), 4 * SOON_MS);
    ck_assert_int_le(a.ups + twin.ups, 10);
    host_stop(&a);
    host_stop(&twin);
    mosquitto_remove(&broker);
}

TEST(a_broker_that_is_not_ready_is_tried_again_soon)
{
    struct fake_broker fake;
    prepare();
    fake_broker_start(&fake, &a.loop);
    fake.connack5[3] = 0x88; // Server unavailable
    open_at(fake.port);
    RUN_UNTIL(a.downs > 0, SOON_MS);
    fake.connack5[3] = 0;
    RUN_UNTIL(a.is_up, RETURN_MS);
    fake_broker_stop(&fake);
    host_stop(&a);
}

// The loop does not run between the calls, so the echo arrives after the second join.
TEST(own_packet_is_filtered_after_leaving_and_joining_again)
{
    struct mosquitto broker;
    mosquitto_init(&broker);
    mosquitto_run(&broker, "allow_anonymous true\n");
    prepare();
    open_at(broker.port);
    RUN_UNTIL(a.is_up, SOON_MS);
    ck_assert_int_eq(a.ops->send(a.transport, "g", "own", 3), 0);
    host_leave(&a, "g");
    host_join(&a, "g");
    int64_t sent_ns = clock_boottime_ns();
    ck_assert_int_eq(a.ops->send(a.transport, "g", "later", 5), 0);
    RUN_UNTIL(a.proved_ns >= sent_ns, SOON_MS);
    ck_assert_int_eq(a.messages, 0);
    host_stop(&a);
    mosquitto_remove(&broker);
}

// --- The delays between attempts -----------------------------------------------------------------

enum { NO_RESPONSE = 0, PROTOCOL_ERROR = 0x82, BUSY = 0x89, BANNED = 0x8a };

static struct fake_broker fake;

static void set_up_fake(void)
{
    prepare();
    fake_broker_start(&fake, &a.loop);
    a.config.keepalive_ns = 20 * NS_PER_S;
}

static void tear_down_fake(void)
{
    fake_broker_stop(&fake);
    host_stop(&a);
}

// Runs the loop for that long, in large steps. Returns the number of attempts in that time.
static int count_attempts(int seconds)
{
    int before = fake.connections;
    for (int64_t end_ns = now_ns() + seconds * NS_PER_S; now_ns() < end_ns;) {
        hosts_turn(250);
    }
    return fake.connections - before;
}

FIXTURE(.set_up = set_up_fake, .tear_down = tear_down_fake, .timeout_s = 180);
CASE("delays");

static const struct {
    bool is_metered, is_urgent;
    unsigned char refusal;
    int least, most; // attempts in the 30 s after the first 30 s
} paces[] = {
    {false, false, BUSY, 4, 8}, // about every 5 s
    {false, false, BANNED, 4, 8},
    {true, false, BUSY, 1, 2},           // at most the keepalive
    {true, false, NO_RESPONSE, 1, 2},    // also before the other version is tried
    {true, false, PROTOCOL_ERROR, 3, 6}, // the broker runs, so the two other wills follow at once
    {true, true, BUSY, 4, 8},
    {true, true, BANNED, 0, 2}, // as long as the refusal has lasted
};

TEST(metered_link_slows_down_until_it_is_told_of_a_change, .loops = sizeof paces / sizeof *paces)
{
    const struct fake_broker accepting = fake;
    fake.connack5[3] = paces[_i].refusal;
    if (paces[_i].refusal == NO_RESPONSE) {
        fake.connack5_len = fake.connack4_len = 0;
    }
    open_at(fake.port);
    transport_mqtt_info.set_pace(a.transport, paces[_i].is_metered, paces[_i].is_urgent);
    count_attempts(30);
    int attempts = count_attempts(30);
    ck_assert_msg(attempts >= paces[_i].least && attempts <= paces[_i].most, "%d", attempts);

    int connections = fake.connections;
    RUN_UNTIL(fake.connections > connections && fake.last == NULL, 90000);
    count_attempts(1);
    fake.connack5[3] = 0;
    fake.connack5_len = accepting.connack5_len;
    fake.connack4_len = accepting.connack4_len;
    transport_mqtt_info.retry(a.transport, true);
    RUN_UNTIL(a.is_up, RETURN_MS);
}

// A lease may outlast the connection by 23 s.
TEST(link_with_hold_retries_a_busy_broker_quickly_after_a_loss, .loops = 2)
{
    static const struct actor_transport_option hold[] = {{"hold", "yes"}, {NULL, NULL}};
    bool holds = _i;
    if (holds) {
        a.config.options = hold;
    }
    open_at(fake.port);
    RUN_UNTIL(a.is_up, SOON_MS);
    fake.connack5[3] = BUSY;
    fake_broker_drop(&fake);
    count_attempts(13);
    ck_assert_int_eq(count_attempts(9) > 3, holds);
    count_attempts(3);
    ck_assert_int_le(count_attempts(9), 3);
}

static const unsigned char quota_exceeded[] = {0xe0, 2, 0x97, 0}; // a DISCONNECT

static const struct {
    bool is_metered, is_urgent;
    int limit_s;         // as a station sets it; 0: none
    int least_s, most_s; // the longest delay
} backoffs[] = {
    {false, false, 0, 15, 30},
    {true, false, 0, 30, 60}, // at most the keepalive
    {true, true, 0, 15, 30},
    {true, false, 10, 5, 10},
};

// The delay doubles from 1 s, so the last one would be at least 48 s without a limit.
TEST(backoff_from_a_broker_that_ends_each_connection_follows_the_pace,
     .loops = sizeof backoffs / sizeof *backoffs)
{
    a.config.keepalive_ns = 60 * NS_PER_S;
    open_at(fake.port);
    if (backoffs[_i].limit_s != 0) {
        transport_mqtt_info.plain->limit_retries(a.transport, backoffs[_i].limit_s * NS_PER_S);
    }
    transport_mqtt_info.set_pace(a.transport, backoffs[_i].is_metered, backoffs[_i].is_urgent);
    RUN_UNTIL(a.is_up, SOON_MS);

    int64_t lost_ns = 0;
    for (int ups = 2; ups <= 9; ups++) {
        lost_ns = now_ns();
        fake_broker_send(&fake, quota_exceeded, sizeof quota_exceeded);
        while (a.ups < ups) {
            ck_assert_int_le(now_ns() - lost_ns,
                             backoffs[_i].most_s * NS_PER_S + patience_ns(RETURN_MS));
            count_attempts(1);
        }
    }
    ck_assert_int_ge(now_ns() - lost_ns, backoffs[_i].least_s * NS_PER_S);
}

// The broker gives the reason, and ends each connection at once, except one that lasts a minute.
TEST(lasting_connection_ends_the_backoff)
{
    open_at(fake.port);
    for (int ups = 1; ups <= 5; ups++) {
        RUN_UNTIL(a.ups == ups, 2 * SOON_MS);
        count_attempts(ups == 5 ? 60 : 0);
        fake_broker_send(&fake, quota_exceeded, sizeof quota_exceeded);
    }
    ck_assert(contains(a.logs, "Likely cause: a limit of the broker is reached (Quota exceeded)"));
    RUN_UNTIL(a.ups == 6, RETURN_MS);
}

// --- A fork() during an attempt to connect -------------------------------------------------------

FIXTURE(.timeout_s = 120);
CASE("forks");

static const struct {
    int forks; // during so many attempts in a row
    bool is_agent;
    int connections;
} forked_attempts[] = {{0, false, 1}, {1, false, 2}, {9, false, 3}, {9, true, 1}};

static void fork_and_reap(void)
{
    pid_t child = fork();
    if (child == 0) {
        _exit(0);
    }
    ck_assert_int_eq(waitpid(child, NULL, 0), child);
}

// The fake broker withholds its CONNACK until the fork has happened.
static void connect_with_forks(int forks)
{
    for (int attempt = 0; !a.is_up; attempt++) {
        int before = fake.connections;
        RUN_UNTIL(fake.connections > before || a.is_up, SOON_MS);
        if (a.is_up) {
            return;
        }
        if (attempt < forks) {
            fork_and_reap();
        }
        fake_broker_send(&fake, fake.connack5, fake.connack5_len);
    }
}

TEST(link_connects_again_after_a_fork_but_only_twice_in_a_row,
     .loops = sizeof forked_attempts / sizeof *forked_attempts)
{
    if (forked_attempts[_i].is_agent) {
        transport_declare_agent();
    }
    prepare();
    fake_broker_start(&fake, &a.loop);
    fake.is_mute5 = true;
    a.config.port = fake.port;
    host_open(&a);

    connect_with_forks(forked_attempts[_i].forks);
    ck_assert_int_eq(fake.connections, forked_attempts[_i].connections);
    ck_assert_int_eq(fake.disconnected, fake.connections > 1);
    ck_assert_int_eq(a.downs, 0);

    fake_broker_drop(&fake);
    RUN_UNTIL(!a.is_up, SOON_MS);
    connect_with_forks(forked_attempts[_i].forks);
    ck_assert_int_eq(fake.connections, 2 * forked_attempts[_i].connections);
    fake_broker_stop(&fake);
    host_stop(&a);
}

// --- Pings ---------------------------------------------------------------------------------------

CASE("pings");

static void start_on_fake(struct host *host, struct fake_broker *broker, int keepalive_s)
{
    host_prepare(host, &transport_mqtt, "a");
    fake_broker_start(broker, &host->loop);
    host->config.address = "127.0.0.1";
    host->config.port = broker->port;
    host->config.keepalive_ns = keepalive_s * INT64_C(1000000000);
    host_open(host);
    RUN_UNTIL(host->is_up, SOON_MS);
}

static const struct {
    bool is_agent;
    int first_s, second_s; // the keepalives of two links
    int noops;             // of the first link, in 2.75 of its keepalives
} idle_links[] = {
    {false, 2, 120, 2}, {false, 2, 2, 2}, {false, 15, 120, 0}, {true, 2, 120, 2}, {true, 2, 2, 0},
};

TEST(idle_link_sends_a_noop_if_paho_may_ping_late, .loops = sizeof idle_links / sizeof *idle_links)
{
    struct host first, second;
    struct fake_broker of_first, of_second;
    if (idle_links[_i].is_agent) {
        transport_declare_agent();
    }
    start_on_fake(&first, &of_first, idle_links[_i].first_s);
    start_on_fake(&second, &of_second, idle_links[_i].second_s);
    int64_t asked_ns = now_ns();
    host_prove(&first);
    RUN_UNTIL(first.proved_ns >= asked_ns, SOON_MS);

    int before = of_first.requests;
    hosts_run_for(idle_links[_i].first_s * 2750);
    ck_assert_int_eq(of_first.requests - before, idle_links[_i].noops);
    fake_broker_stop(&of_first);
    fake_broker_stop(&of_second);
    host_stop(&first);
    host_stop(&second);
}
