// SPDX-License-Identifier: MIT
// Tests what the MQTT transport does if a broker denies it something: a subscription, a topic, or a
// second connection. The host `a` (host.h) is connected to `fake` (fake_broker.h).
#include "asyncactor/actor.h"
#include "fake_broker.h"
#include "harness/test.h"
#include "host.h"
#include "transports/plain.h"
#include "transports/transports.h"

#include <errno.h>
#include <string.h>

#define COUNT(array) ((int)(sizeof(array) / sizeof *(array)))
#define EVENTS "actor/g/event"

enum { NOT_AUTHORIZED = 0x87 };

static struct host a;
static struct fake_broker fake;

static void set_up(void)
{
    host_prepare(&a, &transport_mqtt, "a");
    fake_broker_start(&fake, &a.loop);
    a.config.address = "127.0.0.1";
    a.config.port = fake.port;
    a.config.client_id = "id";
}

static void tear_down(void)
{
    fake_broker_stop(&fake);
    host_stop(&a);
}

static void refuse_mqtt_5(void)
{
    fake.connack5[3] = 0x84; // Unsupported Protocol Version
}

static void come_up(bool is_urgent)
{
    host_open(&a);
    transport_mqtt_info.set_pace(a.transport, false, is_urgent);
    host_join(&a, "g");
    RUN_UNTIL(a.is_up, SOON_MS);
}

static int delivery(const char *topic)
{
    return transport_mqtt_info.delivery(a.transport, topic);
}

// Publishes a message, and returns what has become of it.
static int deliver(const char *topic)
{
    ck_assert_int_eq(host_publish(&a, topic, "{}", false), 0);
    RUN_UNTIL(delivery(topic) != ACTOR_DELIVERY_PENDING, SOON_MS);
    return delivery(topic);
}

FIXTURE(.set_up = set_up, .tear_down = tear_down, .timeout_s = 120);

// --- Subscriptions -------------------------------------------------------------------------------

CASE("subscriptions");

static const struct {
    bool is_mqtt_5;
    int code;
    const char *reason;
} refusals[] = {
    {true, NOT_AUTHORIZED, "the broker does not allow subscribing to actor/g (Not authorized)\n"},
    {true, 0x80, "the broker does not allow subscribing to actor/g (Unspecified error)\n"},
    {true, 0x97, "the broker does not allow subscribing to actor/g (Quota exceeded)\n"},
    {false, 0x80, "the broker does not allow subscribing to actor/g (Unspecified error)\n"},
};

// Only a changed setting can help, so the next attempt comes after about 5 s.
TEST(refused_subscription_is_reported_once_and_retried_slowly, .loops = COUNT(refusals))
{
    if (!refusals[_i].is_mqtt_5) {
        refuse_mqtt_5();
    }
    fake.suback = refusals[_i].code;
    host_open(&a);
    host_join(&a, "g");
    RUN_UNTIL(a.downs == 1, SOON_MS);
    int connections = fake.connections;
    hosts_run_for(3000);
    ck_assert_int_eq(fake.connections, connections);
    RUN_UNTIL(fake.connections > connections && fake.last == NULL, SOON_MS);
    ck_assert_str_eq(a.reasons, refusals[_i].reason);
    ck_assert_int_eq(a.ups, 0);
    fake.suback = 0;
    RUN_UNTIL(a.is_up, SOON_MS);
}

TEST(refused_group_keeps_the_link_down_until_it_is_left)
{
    fake.suback = NOT_AUTHORIZED;
    fake.only_topic = "actor/later";
    come_up(false);
    host_join(&a, "later");
    RUN_UNTIL(!a.is_up, SOON_MS);
    ck_assert(contains(a.reason, "does not allow subscribing to actor/later "));
    host_leave(&a, "later");
    RUN_UNTIL(a.is_up, SOON_MS);
}

TEST(refused_subscription_to_presence_leaves_the_link_up)
{
    fake.suback = NOT_AUTHORIZED;
    fake.only_topic = "actor/@/+";
    come_up(false);
    ck_assert_int_eq(a.downs, 0);
}

TEST(unanswered_subscription_takes_the_link_down_after_10_s)
{
    fake.is_mute_sub = true;
    host_open(&a);
    host_join(&a, "g");
    hosts_run_for(9000);
    ck_assert_int_eq(a.ups + a.downs, 0);
    RUN_UNTIL(a.downs == 1, SOON_MS);
    ck_assert_str_eq(a.reason, "the broker does not acknowledge subscriptions");
    fake.is_mute_sub = false;
    RUN_UNTIL(a.is_up, SOON_MS);
}

TEST(unanswered_subscription_of_a_later_group_takes_the_link_down)
{
    come_up(false);
    fake.is_mute_sub = true;
    host_join(&a, "later");
    RUN_UNTIL(a.downs == 1, 10000 + SOON_MS);
    ck_assert_str_eq(a.reason, "the broker does not acknowledge subscriptions");
}

// Writes a line into the host's log for each result of a subscription.
static void on_client_event(void *context, const struct actor_client_event *event)
{
    const struct host *host = context;
    if (event->is_subscription) {
        bool is_refused = event->type == ACTOR_CLIENT_REFUSED;
        host->config.host_ops->log(context, ACTOR_LOG_INFO,
                                   is_refused ? event->reason : event->topic);
    }
}

static struct plain_config plain;

static int open_client(const struct actor_transport_ops *ops, struct actor_transport **transport,
                       const struct actor_transport_config *config, char *why, size_t why_size)
{
    (void)ops;
    return transport_mqtt_info.plain->open(transport, config, &plain, why, why_size);
}

static void start_client(bool is_refusal_fatal)
{
    static const char *const filters[] = {"allowed", "denied", NULL};
    plain = (struct plain_config){
        .filters = filters, .event = on_client_event, .is_refusal_fatal = is_refusal_fatal};
    fake.suback = NOT_AUTHORIZED;
    fake.only_topic = "denied";
    a.opener = open_client;
    host_open(&a);
    RUN_UNTIL(a.ups + a.downs > 0, SOON_MS);
}

#define DENIED "the broker does not allow subscribing to denied (Not authorized)\n"

TEST(client_reports_a_refused_filter_and_stays_up)
{
    start_client(false);
    ck_assert_str_eq(a.logs, DENIED);
    transport_mqtt_info.plain->set_filter(a.transport, "denied", true);
    transport_mqtt_info.plain->set_filter(a.transport, "later", true);
    RUN_UNTIL(contains(a.logs, "later"), SOON_MS);
    ck_assert_str_eq(a.logs, DENIED DENIED "later\n");
    ck_assert_int_eq(a.downs, 0);
}

// Such a refusal counts like a refused login, which a mere suspicion of a change does not repeat.
TEST(client_that_needs_its_filters_stays_down_until_a_change)
{
    start_client(true);
    ck_assert_str_eq(a.reasons, DENIED);
    fake.suback = 0;
    transport_mqtt_info.retry(a.transport, false);
    hosts_run_for(1000);
    ck_assert_int_eq(a.ups, 0);
    transport_mqtt_info.retry(a.transport, true);
    RUN_UNTIL(a.is_up, 2000);
}

// --- Topics --------------------------------------------------------------------------------------

CASE("topics");

static const struct {
    bool is_mqtt_5;
    int puback;
    enum actor_delivery delivery;
} deliveries[] = {
    {true, 0, ACTOR_DELIVERY_ACCEPTED},
    {true, 0x10, ACTOR_DELIVERY_ACCEPTED}, // No matching subscribers
    {true, NOT_AUTHORIZED, ACTOR_DELIVERY_DENIED},
    {true, 0x90, ACTOR_DELIVERY_DENIED}, // Topic Name invalid
    {true, 0x97, ACTOR_DELIVERY_LOST},   // Quota exceeded
    {false, 0, ACTOR_DELIVERY_SENT},
};

TEST(delivery_follows_the_response_of_the_broker, .loops = COUNT(deliveries))
{
    if (!deliveries[_i].is_mqtt_5) {
        refuse_mqtt_5();
    }
    fake.puback = deliveries[_i].puback;
    fake.only_topic = EVENTS;
    come_up(false);
    ck_assert_int_eq(delivery(EVENTS), ACTOR_DELIVERY_LOST);
    ck_assert_int_eq(deliver(EVENTS), deliveries[_i].delivery);
    fake.puback = 0;
    ck_assert_int_ge(deliver(EVENTS), ACTOR_DELIVERY_SENT);
    ck_assert_int_eq(a.downs, 0);
}

TEST(unacknowledged_message_is_pending_until_the_connection_ends)
{
    fake.mute_topic = EVENTS;
    come_up(false);
    ck_assert_int_eq(host_publish(&a, EVENTS, "{}", false), 0);
    ck_assert_int_eq(deliver("actor/g/other"), ACTOR_DELIVERY_ACCEPTED);
    ck_assert_int_eq(delivery(EVENTS), ACTOR_DELIVERY_PENDING);
    fake_broker_drop(&fake);
    RUN_UNTIL(a.ups == 2, SOON_MS);
    ck_assert_int_eq(delivery(EVENTS), ACTOR_DELIVERY_LOST);
}

TEST(urgent_link_sends_only_the_first_message_of_a_topic_over_a_trial)
{
    come_up(true);
    fake.published = 0;
    ck_assert_int_eq(deliver(EVENTS), ACTOR_DELIVERY_ACCEPTED);
    ck_assert_str_eq(fake.client_id, "id-trial");
    RUN_UNTIL(fake.disconnected, SOON_MS);
    ck_assert_int_eq(deliver(EVENTS), ACTOR_DELIVERY_ACCEPTED);
    ck_assert_int_eq(fake.connections, 2);
    ck_assert_int_eq(fake.published, 2);
    ck_assert_int_eq(a.downs, 0);
}

static const struct {
    const char *text;
    unsigned for_s;
} states[] = {{"", 0}, {"1", 1}, {"on", 0}, {"{\"leader\":\"a\"}", 86400}};

// The first message waits for the trial, and the second is sent at once.
TEST(message_keeps_its_payload_and_its_expiry_while_it_waits, .loops = COUNT(states))
{
    come_up(true);
    for (int retained = 1; retained <= 2; retained++) {
        ck_assert_int_eq(host_keep(&a, "actor/g/leader", states[_i].text, states[_i].for_s), 0);
        RUN_UNTIL(delivery("actor/g/leader") == ACTOR_DELIVERY_ACCEPTED, SOON_MS);
        ck_assert_str_eq(fake.client_id, "id-trial");
        ck_assert_str_eq(fake.payload, states[_i].text);
        ck_assert_uint_eq(fake.expiry_s, states[_i].for_s);
        ck_assert_int_eq(fake.retained, retained);
    }
}

// The broker disconnects whoever publishes to the topic. A link that is not urgent loses its own
// connection once. Either link gives up after two connections, until a reload.
TEST(topic_that_ends_two_connections_is_left_alone, .loops = 2)
{
    bool is_urgent = _i;
    fake.fatal_topic = EVENTS;
    come_up(is_urgent);
    if (!is_urgent) {
        ck_assert_int_eq(deliver(EVENTS), ACTOR_DELIVERY_LOST);
        RUN_UNTIL(a.ups == 2, SOON_MS);
    }
    ck_assert_int_eq(deliver(EVENTS), ACTOR_DELIVERY_DENIED);
    ck_assert_int_eq(fake.connections, 3);
    ck_assert(contains(a.logs, "disconnects after each message to " EVENTS));
    ck_assert(contains(a.logs, "allow the topic `event` in its ACL"));
    ck_assert_int_eq(deliver("actor/g/other"), ACTOR_DELIVERY_ACCEPTED);
    hosts_run_for(5000);
    ck_assert_int_eq(host_publish(&a, EVENTS, "{}", false), -EACCES);

    transport_mqtt_info.retry(a.transport, true);
    ck_assert_int_eq(deliver(EVENTS), ACTOR_DELIVERY_DENIED);
    fake.fatal_topic = NULL;
    transport_mqtt_info.retry(a.transport, true);
    ck_assert_int_eq(deliver(EVENTS), ACTOR_DELIVERY_ACCEPTED);
    ck_assert_int_eq(a.downs, !is_urgent);
}

// Two trials end after the message, but a restart of the broker lies between them.
TEST(restart_of_the_broker_clears_the_suspicion_of_a_topic)
{
    fake.mute_topic = EVENTS;
    come_up(true);
    fake.published = 0;
    ck_assert_int_eq(host_publish(&a, EVENTS, "{}", false), 0);
    for (int trial = 1; trial <= 3; trial++) {
        RUN_UNTIL(fake.connections > trial && strcmp(fake.payload, "{}") == 0, SOON_MS);
        fake.payload[0] = '\0';
        if (trial == 2) {
            fake_broker_drop_oldest(&fake);
        } else {
            fake_broker_drop(&fake);
        }
    }
    fake.mute_topic = NULL;
    RUN_UNTIL(delivery(EVENTS) == ACTOR_DELIVERY_ACCEPTED, SOON_MS);
}

// A node that no longer receives clears its record itself, with or without `hold` (rule H1).
TEST(silent_group_topic_clears_the_record, .loops = 2)
{
    static const struct actor_transport_option hold[] = {{"hold", "yes"}, {NULL, NULL}};
    if (_i == 1) {
        a.config.options = hold;
    }
    fake.presences = FAKE_ALL;
    come_up(false);
    ck_assert_int_eq(host_announce(&a, "{}"), 0);
    fake.withheld = "actor/g";
    host_say(&a, "g", "beacon");
    RUN_UNTIL(!a.is_up, SOON_MS);
    int requests = fake.requests;
    RUN_UNTIL(fake.requests > requests, SOON_MS); // the next subscription follows the will
    ck_assert_int_eq(fake.retained, 2);
}

// The ACL may allow the link's own identifier what it denies to the trial's.
TEST(link_sends_a_message_itself_if_the_trial_fails_harmlessly, .loops = 2)
{
    come_up(true);
    if (_i == 0) {
        fake.connack5[3] = 0x85; // Client Identifier not valid
    } else {
        fake.puback = NOT_AUTHORIZED;
    }
    fake.published = 0;
    ck_assert_int_eq(host_publish(&a, EVENTS, "{}", false), 0);
    RUN_UNTIL(fake.published == _i, SOON_MS);
    fake.puback = 0;
    RUN_UNTIL(delivery(EVENTS) == ACTOR_DELIVERY_ACCEPTED, 3000);
    ck_assert_int_eq(fake.published, 1 + _i);
    ck_assert_int_eq(a.downs, 0);
}

// A proxy may limit the rate of new connections. An untried topic would endanger the link.
TEST(trial_outlasts_connections_that_are_closed_at_once)
{
    come_up(true);
    const size_t connack_len = fake.connack5_len;
    fake.connack5_len = 0;
    fake.fatal_topic = EVENTS;
    ck_assert_int_eq(host_publish(&a, EVENTS, "{}", false), 0);
    hosts_run_for(1000);
    fake.connack5_len = connack_len;
    RUN_UNTIL(delivery(EVENTS) != ACTOR_DELIVERY_PENDING, SOON_MS);
    ck_assert_int_eq(delivery(EVENTS), ACTOR_DELIVERY_DENIED);
    ck_assert_int_eq(a.downs, 0);
}

// The messages wait for a trial, whose connect gets no response.
TEST(outage_drops_a_waiting_state_but_keeps_a_waiting_event)
{
    come_up(true);
    fake.is_mute5 = true;
    ck_assert_int_eq(host_publish(&a, "actor/g/leader", "{}", true), 0);
    ck_assert_int_eq(host_publish(&a, EVENTS, "{}", false), 0);
    RUN_UNTIL(fake.connections == 2, SOON_MS);
    fake_broker_drop_oldest(&fake);
    fake.is_mute5 = false;
    RUN_UNTIL(a.ups == 2 && delivery(EVENTS) == ACTOR_DELIVERY_ACCEPTED, SOON_MS);
    ck_assert_int_eq(delivery("actor/g/leader"), ACTOR_DELIVERY_LOST);
    ck_assert_int_eq(fake.retained, 0);
}

// --- One connection for each login ---------------------------------------------------------------

CASE("logins");

static const struct {
    const char *user;
    bool evicts;
    int tests, trials; // second connections before the link is up, and for its first topic
} logins[] = {
    {NULL, false, 0, 1},
    {"me", false, 1, 1},
    {"me", true, 2, 0}, // a restart of the broker looks like one eviction
};

TEST(login_is_tested_before_the_link_comes_up, .loops = COUNT(logins))
{
    fake.evicts = logins[_i].evicts;
    a.config.user = logins[_i].user;
    host_open(&a);
    transport_mqtt_info.set_pace(a.transport, false, true);
    transport_mqtt_info.plain->test_login(a.transport);
    host_join(&a, "g");
    RUN_UNTIL(a.is_up, 2 * SOON_MS);
    int connections = 1 + logins[_i].tests * (fake.evicts ? 2 : 1);
    ck_assert_int_eq(fake.connections, connections);
    ck_assert_int_eq(contains(a.logs, "allows one connection for each login"), fake.evicts);
    ck_assert_int_eq(deliver(EVENTS), ACTOR_DELIVERY_ACCEPTED);
    ck_assert_int_eq(fake.connections, connections + logins[_i].trials);
    ck_assert_int_eq(a.downs, 0);

    static const char *const no_filters[] = {NULL};
    struct host client;
    host_prepare(&client, &transport_mqtt, "client");
    client.config.address = a.config.address;
    client.config.port = fake.port;
    client.opener = open_client;
    plain = (struct plain_config){.filters = no_filters, .first = a.transport};
    host_open(&client);
    RUN_UNTIL(client.ups + client.downs > 0, SOON_MS);
    ck_assert_int_eq(contains(client.reasons, "one connection for each login"), fake.evicts);
    host_stop(&client);
}

// --- Single packets ------------------------------------------------------------------------------

CASE("L3: lost and refused packets");

static int64_t lost_ns, acknowledged_at_loss_ns;

static void on_lost(void *link, const char *channel, int64_t sent_ns)
{
    ck_assert_str_eq(channel, "g");
    if (sent_ns > lost_ns) {
        lost_ns = sent_ns;
        acknowledged_at_loss_ns = ((const struct host *)link)->proved_ns;
    }
}

static bool has_no_role(void *link)
{
    (void)link;
    return false;
}

static void come_up_and_watch_losses(void)
{
    static const struct transport_lease_ops ops = {.lost = on_lost, .has_role = has_no_role};
    lost_ns = 0;
    come_up(false);
    transport_watch_leases(&transport_mqtt, a.transport, &ops, &a);
}

// Sends so many packets at once, and waits for an acknowledgement that covers them. Checks that the
// loss of the last one was reported before that.
static void send_and_expect_loss(int count)
{
    int64_t before_ns = 0;
    for (int i = 0; i < count; i++) {
        before_ns = now_ns();
        host_say(&a, "g", i == 0 ? "heartbeat" : "list");
    }
    int64_t after_ns = now_ns();
    RUN_UNTIL(a.proved_ns >= before_ns, SOON_MS);
    ck_assert_int_ge(lost_ns, before_ns);
    ck_assert_int_le(lost_ns, after_ns);
    ck_assert_int_lt(acknowledged_at_loss_ns, before_ns);
}

TEST(packet_that_comes_back_is_not_reported_as_lost)
{
    come_up_and_watch_losses();
    int64_t before_ns = now_ns();
    host_say(&a, "g", "heartbeat");
    RUN_UNTIL(a.proved_ns >= before_ns, SOON_MS);
    ck_assert_int_eq(lost_ns, 0);
}

TEST(loss_is_reported_before_an_acknowledgement_covers_the_packet)
{
    come_up_and_watch_losses();
    fake.lost = 1;
    send_and_expect_loss(1);
    ck_assert_int_eq(a.downs, 0);
}

enum { IMPLEMENTATION_SPECIFIC_ERROR = 0x83, QUOTA_EXCEEDED = 0x97 };

static const int throttling_codes[] = {IMPLEMENTATION_SPECIFIC_ERROR, QUOTA_EXCEEDED};

// The broker refuses one packet, and later two in a row.
TEST(packets_that_are_refused_for_the_load_are_only_lost, .loops = COUNT(throttling_codes))
{
    come_up_and_watch_losses();
    fake.refusal = throttling_codes[_i];
    for (int count = 1; count <= 2; count++) {
        int greetings = a.greetings;
        fake.refused = count;
        send_and_expect_loss(count);
        ck_assert_int_eq(a.greetings, greetings + 1);
    }
    ck_assert_int_eq(a.downs, 0);
}

TEST(refusal_of_the_test_packet_too_takes_the_link_down, .loops = COUNT(throttling_codes))
{
    come_up(false);
    int greetings = a.greetings;
    fake.refusal = throttling_codes[_i];
    fake.refused = 2;
    host_say(&a, "g", "heartbeat");
    RUN_UNTIL(a.downs == 1, SOON_MS);
    ck_assert(contains(a.reason, "the broker does not allow publishing to actor/g ("));
    ck_assert_int_eq(a.greetings, greetings + 1);
}

TEST(other_refusal_takes_the_link_down_at_once)
{
    come_up(false);
    fake.refusal = NOT_AUTHORIZED;
    fake.refused = 1;
    host_say(&a, "g", "heartbeat");
    RUN_UNTIL(a.downs == 1, SOON_MS);
    ck_assert_str_eq(a.reason, "the broker does not allow publishing to actor/g (Not authorized)");
}
