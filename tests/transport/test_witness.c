// SPDX-License-Identifier: MIT
// Tests a broker as the witness of a voting group: the connection that holds the vote (rule U4),
// and the probes that watch the broker (rule U7). The host `a` (host.h) is connected to `fake`
// (fake_broker.h).
#include "base/os/endpoint.h"
#include "fake_broker.h"
#include "harness/test.h"
#include "host.h"
#include "transports/transports.h"

#include <netdb.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

enum { PERIOD_MS = 3000, SESSION_PERIOD_MS = 21000 };

static struct host a;
static struct fake_broker fake;

// A record of the host's probed().
static struct {
    int passes, failures, moves;
    bool may_move; // the answer
    char failure[256];
} probes;

// --- Name lookups --------------------------------------------------------------------------------

static _Atomic(const char *) address_of_name; // of every name; NULL: the name server fails

// NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name)
int getaddrinfo(const char *restrict host, const char *restrict service,
                const struct addrinfo *restrict hints, struct addrinfo **restrict found)
{
    const char *ip = endpoint_is_ip(host) ? host : address_of_name;
    (void)hints;
    if (ip == NULL) {
        return EAI_AGAIN;
    }
    *found = calloc(1, sizeof **found + sizeof(struct endpoint));
    struct endpoint *address = (struct endpoint *)(*found + 1);
    endpoint_from_ip(address, ip, service != NULL ? (int)strtol(service, NULL, 10) : 0);
    (*found)->ai_family = AF_INET;
    (*found)->ai_addrlen = address->len;
    (*found)->ai_addr = &address->any;
    return 0;
}

// NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name)
void freeaddrinfo(struct addrinfo *found)
{
    free(found);
}

// --- The host ------------------------------------------------------------------------------------

static bool on_probed(void *host, const char *failure, bool has_moved)
{
    (void)host;
    probes.passes += failure == NULL;
    probes.failures += failure != NULL;
    probes.moves += has_moved;
    snprintf(probes.failure, sizeof probes.failure, "%s", failure != NULL ? failure : "");
    return probes.may_move;
}

static void set_up(void)
{
    static struct actor_transport_host_ops host_ops;
    memset(&probes, 0, sizeof probes);
    address_of_name = "127.0.0.1";
    host_prepare(&a, transport_mqtt_info.witness, "a");
    fake_broker_start(&fake, &a.loop);
    host_ops = *a.config.host_ops;
    host_ops.probed = on_probed;
    a.config.host_ops = &host_ops;
    a.config.address = "witness.invalid";
    a.config.port = fake.port;
    a.config.client_id = "vote";
    a.opener = transport_open;
}

static void tear_down(void)
{
    fake_broker_stop(&fake);
    host_stop(&a);
}

// Waits for the results of `count` more probes.
static void await_probes(int count)
{
    int total = probes.passes + probes.failures + count;
    RUN_UNTIL(probes.passes + probes.failures == total, count * SESSION_PERIOD_MS + SOON_MS);
}

static void open_and_probe(void)
{
    host_open(&a);
    await_probes(1);
}

static const char *address_in_use(void)
{
    return a.ops->other_end(a.transport);
}

FIXTURE(.set_up = set_up, .tear_down = tear_down, .timeout_s = 180);

// --- The vote's connection -----------------------------------------------------------------------

CASE("U4: connection");

TEST(join_makes_one_attempt_without_a_will)
{
    open_and_probe();
    ck_assert_int_eq(fake.connections, 0);
    host_join(&a, "g");
    RUN_UNTIL(a.is_up, SOON_MS);
    ck_assert_str_eq(fake.client_id, "vote");
    ck_assert_int_eq(fake.versions[0], 4); // MQTT 3.1.1
    ck_assert_int_eq(fake.wills[0], -1);
    fake_broker_drop(&fake);
    RUN_UNTIL(a.downs == 1, SOON_MS);
    await_probes(2);
    ck_assert_int_eq(fake.connections, 1);
}

TEST(leave_ends_the_connection_silently)
{
    open_and_probe();
    host_join(&a, "g");
    RUN_UNTIL(a.is_up, SOON_MS);
    host_leave(&a, "g");
    RUN_UNTIL(fake.last == NULL, SOON_MS);
    await_probes(1);
    ck_assert_int_eq(a.downs, 0);
}

// The witness needs no access rights, because a refusal is a response too.
TEST(request_is_proven_by_any_response_but_not_without_one, .loops = 2)
{
    fake.suback = _i == 0 ? 0 : 0x80;
    open_and_probe();
    host_join(&a, "g");
    RUN_UNTIL(a.is_up, SOON_MS);
    int64_t asked_ns = now_ns();
    host_prove(&a);
    RUN_UNTIL(a.proved_ns >= asked_ns, SOON_MS);
    fake.is_mute_sub = true;
    host_prove(&a);
    RUN_UNTIL(fake.requests == 2, SOON_MS);
    fake_broker_drop(&fake);
    RUN_UNTIL(a.downs == 1, SOON_MS);
    ck_assert_int_eq(a.proofs, 1);
}

static const struct {
    unsigned char code; // of MQTT 3.1.1; 0: the broker closes the connection instead
    const char *reason;
} refusals[] = {
    {0, "the connection was closed before a response arrived"},
    {1, "the broker speaks neither MQTT 5 nor 3.1.1"},
    {2, "the broker does not accept the client identifier"},
    {3, "the broker is not available"},
    {4, "the broker requires a user name and password"},
    {5, "the broker requires a user name and password"},
};

TEST(failed_attempt_has_a_reason, .loops = sizeof refusals / sizeof *refusals)
{
    fake.connack4[3] = refusals[_i].code;
    fake.connack4_len = refusals[_i].code != 0 ? 4 : 0;
    host_open(&a);
    host_join(&a, "g");
    RUN_UNTIL(a.downs == 1, SOON_MS);
    ck_assert_msg(contains(a.reason, refusals[_i].reason), "%s", a.reason);
}

// --- Probes --------------------------------------------------------------------------------------

CASE("U7: probes");

TEST(broker_is_probed_every_3_s_and_sees_a_session_every_21_s)
{
    open_and_probe();
    int64_t first_ns = now_ns();
    await_probes(6);
    ck_assert_int_eq(fake.probes, 1);
    await_probes(1);
    ck_assert_int_eq(fake.probes, 2);
    ck_assert_int_eq(((now_ns() - first_ns) / 1000000 + PERIOD_MS / 2) / PERIOD_MS, 7);
    ck_assert_int_eq(probes.failures + probes.moves + fake.connections, 0);
}

TEST(outage_fails_the_probes_until_a_session_passes)
{
    int port = fake.port;
    open_and_probe();
    fake_broker_stop(&fake);
    RUN_UNTIL(probes.failures == 3, 4 * PERIOD_MS);
    ck_assert_str_eq(probes.failure, "Connection refused");
    fake_broker_start_at(&fake, &a.loop, "127.0.0.1", port);
    RUN_UNTIL(probes.passes == 2, 2 * PERIOD_MS);
    ck_assert_int_eq(fake.probes, 1);
    ck_assert_int_eq(probes.moves, 0);
}

TEST(broker_that_has_never_answered_a_session_need_not)
{
    fake.is_mute_probe = true;
    open_and_probe();
    ck_assert_int_eq(fake.probes, 1);
    ck_assert_int_eq(probes.failures, 0);
}

// The broker logs each session, so failing ones become rarer. An accepted login ends the demand.
TEST(broker_that_has_answered_a_session_must_do_so_again)
{
    open_and_probe();
    fake.is_mute_probe = true;
    RUN_UNTIL(probes.failures == 1, SESSION_PERIOD_MS + PERIOD_MS);
    ck_assert_str_eq(probes.failure, "it does not answer on a new connection");
    hosts_run_for(5 * PERIOD_MS);
    ck_assert_int_eq(probes.failures, 3);
    host_join(&a, "g");
    RUN_UNTIL(probes.failure[0] == '\0', SESSION_PERIOD_MS);
}

TEST(failed_lookup_matters_only_until_the_name_has_had_an_address)
{
    address_of_name = NULL;
    open_and_probe();
    ck_assert_int_eq(probes.failures, 1);
    address_of_name = "127.0.0.1";
    await_probes(1);
    address_of_name = NULL;
    await_probes(3);
    host_join(&a, "g");
    RUN_UNTIL(a.is_up, SOON_MS);
    ck_assert_int_eq(probes.failures, 1);
}

// The first probe follows the login, and the server is gone by then.
TEST(address_of_a_login_counts_for_a_move)
{
    struct fake_broker second;
    fake_broker_start_at(&second, &a.loop, "127.0.0.2", fake.port);
    host_open(&a);
    host_join(&a, "g");
    RUN_UNTIL(a.is_up, SOON_MS);
    fake_broker_stop(&fake);
    address_of_name = "127.0.0.2";
    RUN_UNTIL(probes.moves == 1, 4 * PERIOD_MS);
    fake_broker_stop(&second);
    hosts_turn(0);
}

// The name moves to a second server. The old one works on, except in the last run.
TEST(working_address_is_left_only_after_three_probes_and_if_the_host_agrees, .loops = 3)
{
    struct fake_broker second;
    fake_broker_start_at(&second, &a.loop, "127.0.0.2", fake.port);
    probes.may_move = _i == 1;
    open_and_probe();
    address_of_name = "127.0.0.2";
    await_probes(2);
    ck_assert_str_eq(address_in_use(), "127.0.0.1");
    if (_i == 2) {
        fake_broker_stop(&fake);
    }
    await_probes(2);
    ck_assert_str_eq(address_in_use(), _i == 0 ? "127.0.0.1" : "127.0.0.2");
    ck_assert_int_eq(probes.moves, _i > 0);
    host_join(&a, "g");
    RUN_UNTIL(a.is_up, SOON_MS);
    ck_assert_int_eq(second.connections, _i > 0);
    fake_broker_stop(&second);
    hosts_turn(0);
}
