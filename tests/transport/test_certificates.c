// SPDX-License-Identifier: MIT
// Tests the checks behind actor_link_tls_state(): when a certificate causes a warning, what makes
// the next handshake fail, and when the next check is due. test_brokers.c tests the link's own
// handshake.
#include "base/util/time_units.h"
#include "certificate.h"
#include "harness/test.h"
#include "host.h"
#include "mosquitto.h"
#include "process.h"
#include "transports/mqtt/net/tls_watch.h"
#include "transports/transports.h"

#include <unistd.h>

#define COUNT(array) ((int)(sizeof(array) / sizeof *(array)))

enum { MINUTE_S = 60, HOUR_S = 3600 };

static struct host a;
static struct mosquitto server;
static struct mqtt_broker broker;
static struct tls_watch watch;
static char text[512];
static struct {
    char certificate[128], key[128];
} of_broker, of_client;

static void set_up(void)
{
    mosquitto_init(&server);
    snprintf(of_broker.certificate, sizeof of_broker.certificate, "%s/b.pem", server.directory);
    snprintf(of_broker.key, sizeof of_broker.key, "%s/b.key", server.directory);
    snprintf(of_client.certificate, sizeof of_client.certificate, "%s/c.pem", server.directory);
    snprintf(of_client.key, sizeof of_client.key, "%s/c.key", server.directory);
    write_certificate(of_broker.certificate, of_broker.key, -1, 364);
    write_certificate(of_client.certificate, of_client.key, -1, 364);
    watch = (struct tls_watch){0};
    broker = (struct mqtt_broker){.host = "localhost",
                                  .port = server.port,
                                  .tls = true,
                                  .ca_file = of_broker.certificate,
                                  .cert_file = of_client.certificate,
                                  .key_file = of_client.key};
    host_prepare(&a, &transport_mqtt, "a");
}

static void tear_down(void)
{
    host_stop(&a);
    mosquitto_remove(&server);
}

// The broker requires the client's present certificate.
static void run_broker(void)
{
    char lines[512];
    snprintf(lines, sizeof lines,
             "certfile %s\nkeyfile %s\ncafile %s\nrequire_certificate true\nallow_anonymous true\n",
             of_broker.certificate, of_broker.key, of_client.certificate);
    mosquitto_run(&server, lines);
}

// Runs a check if one is due, and returns the state. Without an address, only files are checked.
static enum actor_tls_state check(const char *address)
{
    tls_watch_update(&watch, &a.loop, &broker, address);
    ck_assert_ptr_nonnull(watch.job);
    RUN_UNTIL(watch.job == NULL, SOON_MS);
    text[0] = '\0';
    return tls_state_of(&watch.last, &broker, text, sizeof text);
}

static void assert_next_check_in(int hours)
{
    int64_t wait_s = (watch.due_ns - now_ns()) / NS_PER_S;
    ck_assert_int_eq((wait_s + MINUTE_S) / HOUR_S, hours);
    ck_assert_int_le(wait_s, (int64_t)hours * HOUR_S);
}

FIXTURE(.set_up = set_up, .tear_down = tear_down, .timeout_s = 120);
CASE("lifetimes");

// A warning begins 14 days before the end, but not before the last sixth of the lifetime.
static const struct {
    int from, until; // in days from now
    enum actor_tls_state state;
    int next_check_h;
} lifetimes[] = {
    {-1, 364, ACTOR_TLS_OK, 24},       {-350, 15, ACTOR_TLS_OK, 24},
    {-351, 14, ACTOR_TLS_EXPIRING, 6}, {-364, 1, ACTOR_TLS_EXPIRING, 6},
    {-365, 0, ACTOR_TLS_FAILING, 1},   {-366, -1, ACTOR_TLS_FAILING, 1},
    {-49, 11, ACTOR_TLS_OK, 24},       {-50, 10, ACTOR_TLS_EXPIRING, 6},
    {-1, 36500, ACTOR_TLS_OK, 24},
};

TEST(client_certificate_is_reported_near_its_end, .loops = COUNT(lifetimes))
{
    static const char *const texts[] = {[ACTOR_TLS_OK] = "",
                                        [ACTOR_TLS_EXPIRING] = "the client certificate expires at ",
                                        [ACTOR_TLS_FAILING] = "the client certificate expired at "};
    write_certificate(of_client.certificate, of_client.key, lifetimes[_i].from,
                      lifetimes[_i].until);
    ck_assert_int_eq(check(NULL), lifetimes[_i].state);
    ck_assert_msg(contains(text, texts[lifetimes[_i].state]), "%s", text);
    assert_next_check_in(lifetimes[_i].next_check_h);
}

// The client's own certificate is sound, and must not hide the broker's.
TEST(certificate_of_the_broker_is_reported_near_its_end, .loops = 3)
{
    write_certificate(of_broker.certificate, of_broker.key, lifetimes[_i].from,
                      lifetimes[_i].until);
    run_broker();
    ck_assert_int_eq(check("127.0.0.1"), lifetimes[_i].state);
    ck_assert_int_eq(watch.last.outcome, PROBE_PASSED);
    ck_assert_int_eq(contains(text, "the broker's certificate expires at "),
                     lifetimes[_i].state == ACTOR_TLS_EXPIRING);
    assert_next_check_in(lifetimes[_i].next_check_h);
}

TEST(renewed_file_is_checked_at_once_and_an_unchanged_one_is_not)
{
    write_certificate(of_client.certificate, of_client.key, -364, 1);
    ck_assert_int_eq(check(NULL), ACTOR_TLS_EXPIRING);
    int64_t due_ns = watch.due_ns;
    ck_assert_int_eq(check(NULL), ACTOR_TLS_EXPIRING);
    ck_assert_int_eq(watch.due_ns, due_ns);
    // File times are coarse, so the first renewal may look like no change.
    RUN_UNTIL((write_certificate(of_client.certificate, of_client.key, -1, 364),
               check(NULL) == ACTOR_TLS_OK),
              SOON_MS);
}

CASE("failures");

TEST(unusable_file_is_named, .loops = 3)
{
    const char *const paths[] = {broker.ca_file, broker.cert_file, broker.key_file};
    ck_assert_int_eq(truncate(paths[_i], 10), 0);
    ck_assert_int_eq(check(NULL), ACTOR_TLS_FAILING);
    ck_assert_msg(contains(text, paths[_i]), "%s", text);
    assert_next_check_in(1);
}

enum fault { OTHER_NAME, UNKNOWN_CA, NO_CERTIFICATE, UNKNOWN_CLIENT, FAULTS };

TEST(refusal_by_either_side_is_a_failure, .loops = FAULTS)
{
    static const char *const texts[] = {"is for another name", "unknown CA",
                                        "requires a client certificate", ""};
    run_broker();
    if (_i == OTHER_NAME) {
        broker.host = "elsewhere";
    } else if (_i == UNKNOWN_CA) {
        broker.ca_file = of_client.certificate;
    } else if (_i == NO_CERTIFICATE) {
        broker.cert_file = broker.key_file = NULL;
    } else {
        write_certificate(of_client.certificate, of_client.key, -1, 364);
    }
    ck_assert_int_eq(check("127.0.0.1"), ACTOR_TLS_FAILING);
    ck_assert_msg(contains(text, texts[_i]), "%s", text);
    assert_next_check_in(1);
}

// This host's clock may not have been set yet.
TEST(certificate_that_is_not_yet_valid_is_no_failure)
{
    write_certificate(of_broker.certificate, of_broker.key, 1, 366);
    run_broker();
    ck_assert_int_eq(check("127.0.0.1"), ACTOR_TLS_OK);
    assert_next_check_in(1);
}

TEST(address_as_common_name_is_accepted_as_by_paho, .loops = 2)
{
    write_certificate_for(of_broker.certificate, of_broker.key, _i ? "127.0.0.2" : "127.0.0.1");
    run_broker();
    broker.host = "127.0.0.1";
    ck_assert_int_eq(check("127.0.0.1"), _i ? ACTOR_TLS_FAILING : ACTOR_TLS_OK);
}

TEST(key_without_a_certificate_is_ignored_as_by_paho)
{
    broker.cert_file = NULL;
    broker.key_file = "/dev/null";
    ck_assert_int_eq(check(NULL), ACTOR_TLS_OK);
}

TEST(outage_of_the_broker_does_not_end_a_warning)
{
    write_certificate(of_broker.certificate, of_broker.key, -364, 1);
    run_broker();
    ck_assert_int_eq(check("127.0.0.1"), ACTOR_TLS_EXPIRING);
    mosquitto_kill(&server);
    watch.due_ns = 0;
    ck_assert_int_eq(check("127.0.0.1"), ACTOR_TLS_EXPIRING);
    assert_next_check_in(1);
}

CASE("link");

static enum actor_tls_state state_of_link(void)
{
    return transport_mqtt_info.tls_state(a.transport, text, sizeof text);
}

// Both certificates are near their ends, and the broker's ends first.
TEST(metered_link_checks_only_its_own_files_unless_it_is_urgent, .loops = 3)
{
    bool is_metered = _i > 0, is_urgent = _i == 2;
    write_certificate(of_broker.certificate, of_broker.key, -364, 1);
    write_certificate(of_client.certificate, of_client.key, -360, 5);
    run_broker();
    a.config.scheme = "mqtts";
    a.config.address = broker.host;
    a.config.port = broker.port;
    a.config.ca_file = broker.ca_file;
    a.config.cert_file = broker.cert_file;
    a.config.key_file = broker.key_file;
    host_open(&a);
    transport_mqtt_info.set_pace(a.transport, is_metered, is_urgent);
    RUN_UNTIL(a.is_up, SOON_MS);
    RUN_UNTIL(state_of_link() == ACTOR_TLS_EXPIRING, SOON_MS);
    const char *subject = is_metered && !is_urgent ? "the client" : "the broker's";
    ck_assert_msg(contains(text, subject), "%s", text);
}

int main(void)
{
    skip_without("mosquitto");
    return test_run("certificates");
}
