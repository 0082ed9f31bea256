// SPDX-License-Identifier: MIT
// The MQTT transport reconnects promptly after a broker's crashes, and backs off only from a broker
// that keeps running and ends its connections.
#include "base/os/clock.h"
#include "fake_broker.h"
#include "harness/test.h"
#include "host.h"
#include "mosquitto.h"
#include "transports/transports.h"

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
