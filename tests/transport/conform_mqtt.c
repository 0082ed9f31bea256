// SPDX-License-Identifier: MIT
// Runs the conformance suite on the MQTT transport, with a real mosquitto.
#include "conformance.h"
#include "fake_broker.h"
#include "mosquitto.h"
#include "process.h"
#include "transports/transports.h"

#include <signal.h>
#include <string.h>
#include <sys/socket.h>

static struct mosquitto broker;
static bool is_write_only[CONFORMANCE_ENDS_MAX];
static const char *const users[CONFORMANCE_ENDS_MAX] = {"0", "1", "2", "3", "4"};

// Writes the broker's ACL and returns its path. The broker acknowledges the subscription of a user
// who may only write, but delivers nothing on it.
static const char *write_acl(void)
{
    char rules[1024] = "";
    for (int end = 0; end < CONFORMANCE_ENDS_MAX; end++) {
        size_t used = strlen(rules);
        snprintf(rules + used, sizeof rules - used, "user %s\ntopic %s #\ntopic read +/@/#\n",
                 users[end], is_write_only[end] ? "write" : "readwrite");
    }
    return mosquitto_file(&broker, "rules", rules);
}

static void make_broker(void)
{
    memset(is_write_only, 0, sizeof is_write_only);
    mosquitto_init(&broker);
}

static void remove_broker(void)
{
    mosquitto_remove(&broker);
}

static void write_address(int end, struct actor_transport_config *config)
{
    config->address = "127.0.0.1";
    config->port = broker.port;
    config->user = users[end];
}

// Starts a broker that queues without limit for a frozen reader.
static void start_broker(int end)
{
    (void)end;
    if (broker.pid == 0) {
        char lines[256];
        snprintf(lines, sizeof lines, "allow_anonymous true\nmax_queued_messages 0\nacl_file %s\n",
                 write_acl());
        mosquitto_run(&broker, lines);
    }
}

static void set_write_only(int end, bool write_only)
{
    is_write_only[end] = write_only;
    write_acl();
    mosquitto_signal(&broker, SIGHUP);
}

static void deafen(int end)
{
    set_write_only(end, true);
}

static void undeafen(int end)
{
    set_write_only(end, false);
}

static void kill_broker(int end)
{
    (void)end;
    mosquitto_kill(&broker);
}

static void freeze_broker(int end)
{
    (void)end;
    mosquitto_signal(&broker, SIGSTOP);
}

static void thaw_broker(int end)
{
    (void)end;
    mosquitto_signal(&broker, SIGCONT);
}

static uint64_t lost_in_line(const char *line)
{
    return contains(line, "the broker is too slow");
}

// --- A broker that sends malformed packets -----------------------------------------------------

static struct fake_broker hostile;

static void start_hostile(struct host *host)
{
    fake_broker_start(&hostile, &host->loop);
    host->config.address = "127.0.0.1";
    host->config.port = hostile.port;
}

static void send_hostile(const void *bytes, size_t len)
{
    if (hostile.last != NULL) {
        fake_broker_send(&hostile, bytes, len);
    }
}

// Writes a PUBLISH packet with QoS 0 and no properties.
static size_t write_publish(const char *group, const char *payload, void *out, size_t size)
{
    char topic[128];
    int topic_len = snprintf(topic, sizeof topic, "actor/%s", group);
    int rest = 2 + topic_len + 1 + (int)strlen(payload);
    ck_assert_int_lt(rest, 128); // the length must fit in one byte
    int len = snprintf(out, size, "0%c%c%c%s%c%s", rest, 0, topic_len, topic, 0, payload);
    return (size_t)len;
}

static void stop_hostile(void)
{
    fake_broker_stop(&hostile);
}

// Paho 1.3.12 leaks a few bytes for each malformed packet.
const char *__lsan_default_suppressions(void); // NOLINT(bugprone-reserved-identifier,cert-*)

const char *__lsan_default_suppressions(void) // NOLINT(bugprone-reserved-identifier,cert-*)
{
    return "leak:libpaho-mqtt3as";
}

static const struct conformance fixture = {
    .name = "mqtt",
    .ops = &transport_mqtt,
    .set_up = make_broker,
    .tear_down = remove_broker,
    .address = write_address,
    .start = start_broker,
    .kill = kill_broker,
    .freeze = freeze_broker,
    .thaw = thaw_broker,
    .deafen = deafen,
    .undeafen = undeafen,
    .hostile_begin = start_hostile,
    .hostile_send = send_hostile,
    .hostile_message = write_publish,
    .hostile_end = stop_hostile,
    .window = 100,
    .burst_loss = LOSES_TOLD,
    .reader_keeps = 4096,
    .reader_loss = LOSES_COUNTED,
    .lost_in_line = lost_in_line,
    .delivery_ms = 1000,
    .up_ms = 4000,
    .down_ms = 2000,
    .frozen_ms = 7000,
    .return_ms = 2500,
    .deaf_ms = 10000,
    .told_ms = 2000,
};

int main(void)
{
    skip_without("mosquitto");
    return conformance_run(&fixture);
}
