// SPDX-License-Identifier: MIT
// Tests the MQTT client of client.h, which a program uses beside its link, on a real mosquitto.
#include "asyncactor/client.h"
#include "asyncactor/member.h"
#include "base/os/clock.h"
#include "harness/test.h"
#include "mosquitto.h"

#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

enum { DEADLINE_S = 30, BURST = 5000, FLOOD = 1200, BACKLOG = 50000 };

struct user {
    struct actor_link *link;
    struct actor_client *client;
    int counts[ACTOR_CLIENT_SUBSCRIBED + 1];
    int numbered; // messages on t/numbered, which must come in order
    size_t len;
    bool has_payload, is_retained;
    char refused[64];
};

static struct mosquitto broker;
static struct user a, b;

static void on_event(void *context, const struct actor_client_event *event)
{
    struct user *user = context;
    user->counts[event->type]++;
    if (event->type == ACTOR_CLIENT_REFUSED) {
        snprintf(user->refused, sizeof user->refused, "%s", event->topic);
    }
    if (event->type != ACTOR_CLIENT_MESSAGE) {
        return;
    }
    user->len = event->len;
    user->has_payload = event->payload != NULL;
    user->is_retained = event->is_retained;
    if (event->payload != NULL && strcmp(event->topic, "t/numbered") == 0) {
        ck_assert_mem_eq(event->payload, &user->numbered, sizeof user->numbered);
        user->numbered++;
    }
}

static void step(const struct user *user, int64_t end_ns, const char *awaited)
{
    ck_assert_msg(clock_boottime_ns() < end_ns, "timeout: %s", awaited);
    poll(&(struct pollfd){.fd = actor_link_fd(user->link), .events = POLLIN}, 1, 2);
    actor_link_dispatch(user->link);
}

#define RUN(user, condition)                                                          \
    for (int64_t end_ns = clock_boottime_ns() + DEADLINE_S * NS_PER_S; !(condition);) \
    step(&(user), end_ns, #condition)

static void start(struct user *user, const char *name, const char *filter)
{
    char url[64];
    struct actor_link_config *config = actor_link_config_new();
    *user = (struct user){0};
    snprintf(url, sizeof url, "mqtt://127.0.0.1:%d", broker.port);
    actor_link_config_set_url(config, url);
    actor_link_config_set_name(config, name);
    actor_link_config_set_keepalive(config, 60 * NS_PER_S);
    ck_assert_int_eq(actor_link_new(&user->link, config), ACTOR_OK);
    actor_link_config_free(config);
    ck_assert_int_eq(actor_client_new(&user->client, user->link, "test",
                                      (const char *[]){filter, NULL}, on_event, user),
                     ACTOR_OK);
    RUN(*user, user->counts[ACTOR_CLIENT_UP] == 1);
}

static void stop(struct user *user)
{
    actor_client_free(user->client);
    actor_link_free(user->link);
    *user = (struct user){0};
}

static void run_broker(void)
{
    char lines[256];
    // Without a limit (0), mosquitto 2.0.11 closes the connection after a denied message.
    snprintf(lines, sizeof lines, "allow_anonymous true\nmax_queued_messages 100000\nacl_file %s\n",
             mosquitto_file(&broker, "acl", "topic actor/#\ntopic t/#\n"));
    mosquitto_run(&broker, lines);
}

static void set_up(void)
{
    mosquitto_init(&broker);
    run_broker();
    start(&a, "a", "t/#");
}

static void tear_down(void)
{
    stop(&a);
    stop(&b);
    mosquitto_remove(&broker);
}

static int publish_number(const struct user *user, int number)
{
    return actor_client_publish(user->client, "t/numbered", &number, sizeof number,
                                ACTOR_PUBLISH_ACKED);
}

FIXTURE(.set_up = set_up, .tear_down = tear_down, .timeout_s = 120);
CASE("client");

TEST(full_queue_refuses_messages_and_loses_none)
{
    int sent = 0;
    mosquitto_signal(&broker, SIGSTOP);
    while (sent < BURST && publish_number(&a, sent) == ACTOR_OK) {
        sent++;
    }
    ck_assert(sent >= 1024 && sent < BURST);
    ck_assert_int_eq(actor_client_unacked(a.client), sent);
    mosquitto_signal(&broker, SIGCONT);
    for (; sent < BURST; sent++) {
        RUN(a, publish_number(&a, sent) == ACTOR_OK);
    }
    RUN(a, a.numbered == BURST && actor_client_unacked(a.client) == 0);
}

TEST(request_is_proven_only_by_its_answer)
{
    mosquitto_signal(&broker, SIGSTOP);
    int64_t asked_ns = clock_boottime_ns();
    actor_client_prove(a.client);
    actor_link_prove(a.link);
    RUN(a, clock_boottime_ns() > asked_ns + NS_PER_S / 4);
    ck_assert(actor_client_proven(a.client) < asked_ns);
    mosquitto_signal(&broker, SIGCONT);
    RUN(a, actor_client_proven(a.client) >= asked_ns && actor_link_proven(a.link) >= asked_ns);
}

TEST(battery_device_reports_to_the_given_broker)
{
    char url[64];
    snprintf(url, sizeof url, "mqtt://127.0.0.1:%d", broker.port);
    ck_assert_int_eq(actor_report_asleep(url, "g", "sensor", 60, DEADLINE_S), ACTOR_OK);
}

TEST(denied_and_invalid_topics_are_reported)
{
    static const char *const invalid[] = {"", "t/+", "t/#", "t/\n", "t/\xff", "t/\xef\xbf\xbf"};
    for (size_t i = 0; i < sizeof invalid / sizeof *invalid; i++) {
        ck_assert_int_eq(actor_client_publish(a.client, invalid[i], "", 0, 0), ACTOR_EINVAL);
    }
    actor_client_publish(a.client, "denied", "x", 1, ACTOR_PUBLISH_ACKED);
    RUN(a, actor_client_unacked(a.client) == 0);
    ck_assert_str_eq(a.refused, "denied");
    ck_assert_int_eq(a.counts[ACTOR_CLIENT_DOWN], 0);
}

TEST(client_subscribes_again_after_a_restart)
{
    mosquitto_kill(&broker);
    RUN(a, a.counts[ACTOR_CLIENT_DOWN] > 0);
    ck_assert_int_eq(publish_number(&a, 0), ACTOR_ESTATE);
    run_broker();
    RUN(a, a.counts[ACTOR_CLIENT_UP] == 2);
    publish_number(&a, 0);
    RUN(a, a.numbered == 1);
}

TEST(filter_is_added_and_removed)
{
    start(&b, "b", "t/last");
    ck_assert_int_eq(b.counts[ACTOR_CLIENT_SUBSCRIBED], 0);
    ck_assert_int_eq(actor_client_subscribe(b.client, "t/numbered"), ACTOR_OK);
    publish_number(&b, 0);
    RUN(b, b.numbered == 1 && b.counts[ACTOR_CLIENT_SUBSCRIBED] == 1);
    ck_assert_int_eq(actor_client_unsubscribe(b.client, "t/numbered"), ACTOR_OK);
    publish_number(&b, 1);
    actor_client_publish(b.client, "t/last", "x", 1, 0);
    RUN(b, b.len == 1);
    ck_assert_int_eq(b.numbered, 1);
}

TEST(closing_delivers_the_queue)
{
    actor_client_publish(a.client, "t/last", "x", 1, ACTOR_PUBLISH_RETAINED | ACTOR_PUBLISH_ACKED);
    stop(&a);
    start(&b, "b", "t/#");
    RUN(b, b.is_retained);
}

// The loop needs at least 1.2 s for these messages, because it pauses after each batch.
TEST(own_backlog_loses_no_message_and_ends_no_connection)
{
    start(&b, "b", NULL);
    for (int i = 0; i < BACKLOG; i++) {
        RUN(b, actor_client_publish(b.client, "t/numbered", &i, sizeof i, 0) == ACTOR_OK);
    }
    RUN(b, actor_client_publish(b.client, "t/last", "x", 1, ACTOR_PUBLISH_ACKED) == ACTOR_OK);
    RUN(b, actor_client_unacked(b.client) == 0);
    actor_client_set_timeout(a.client, NS_PER_S);
    actor_client_publish(a.client, "t/last", "x", 1, ACTOR_PUBLISH_ACKED);
    RUN(a, actor_client_is_behind(a.client));
    RUN(a, actor_client_unacked(a.client) == 0);
    ck_assert_int_eq(a.numbered, BACKLOG);
    ck_assert_int_eq(a.counts[ACTOR_CLIENT_DOWN] + a.counts[ACTOR_CLIENT_OVERRUN], 0);
    RUN(a, !actor_client_is_behind(a.client));
}

TEST(unread_flood_is_bounded_and_large_payload_is_omitted)
{
    static const char payload[ACTOR_CLIENT_PAYLOAD_MAX + 1];
    start(&b, "b", NULL);
    for (int i = 0; i <= FLOOD; i++) {
        actor_client_publish(b.client, "t/large", payload, sizeof payload - (i < FLOOD),
                             ACTOR_PUBLISH_ACKED);
        RUN(b, actor_client_unacked(b.client) < 8);
    }
    RUN(b, actor_client_unacked(b.client) == 0);
    RUN(a, a.len == sizeof payload);
    ck_assert(!a.has_payload);
    ck_assert_int_gt(a.counts[ACTOR_CLIENT_OVERRUN], 0);
    ck_assert_int_lt(a.counts[ACTOR_CLIENT_MESSAGE], FLOOD);
}
