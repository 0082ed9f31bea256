// SPDX-License-Identifier: MIT
// The library's confirmed joins and leaves, on a fake broker and in virtual time.
#include "asyncactor/presence.h"
#include "core/wire/codec.h"
#include "fake.h"
#include "harness/test.h"
#include "lib/group/group.h"
#include "time_syscalls.h"

#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

static int64_t now_ns;
static struct actor_link *node;
static struct actor_config *config;
static struct actor *actor;
static char seen[256];
static bool is_answering, frees_at_leave, notes_peers;
static int64_t since_ms; // of the last `peer`

// Replaces libc's function, also for the library.
int clock_gettime(clockid_t clock, struct timespec *now)
{
    if (clock != CLOCK_BOOTTIME) {
        return (int)syscall(TIME_SYSCALL(clock_gettime), clock, now);
    }
    now_ns += 1000;
    *now = (struct timespec){(time_t)(now_ns / NS_PER_S), (long)(now_ns % NS_PER_S)};
    return 0;
}

static int64_t requested_ns;

static void prove(struct actor_transport *transport)
{
    (void)transport;
    requested_ns = now_ns;
}

static int publish(struct actor_transport *transport, const char *topic, const void *bytes,
                   size_t len, bool retain)
{
    (void)retain;
    return fake_send(transport, topic, bytes, len);
}

static void on_event(void *context, struct actor *of, const struct actor_event *event)
{
    (void)context;
    if (event->type == ACTOR_EVENT_JOIN || event->type == ACTOR_EVENT_LEAVE) {
        size_t used = strlen(seen);
        snprintf(seen + used, sizeof seen - used, "%s %s %s;", actor_event_name(event->type),
                 event->member, event->reason);
    }
    if (event->type == ACTOR_EVENT_PEER && notes_peers) {
        char about[128];
        size_t used = strlen(seen);
        snprintf(seen + used, sizeof seen - used, "%c%s %s;", event->here ? '+' : '-',
                 event->member, event->uuid);
        ck_assert_int_gt(actor_peer_about(node, event->member, about, sizeof about), 0);
    }
    if (event->type == ACTOR_EVENT_PEER) {
        since_ms = event->since_ms;
    }
    if (event->type == ACTOR_EVENT_LEAVE && frees_at_leave) {
        actor_free(of);
        actor = NULL;
    }
}

static void pass_ms(int ms)
{
    for (int passed = 0; passed < ms; passed += 10) {
        now_ns += 10 * NS_PER_MS;
        if (is_answering && requested_ns > node->acked_ns) {
            opened.host_ops->proof(opened.host, requested_ns);
        }
        node->timer.fire(node, now_ns);
    }
}

// A NULL record is the will.
static void report(const char *name, const char *record)
{
    const struct actor_transport_peer peer = {
        .name = name, .here = record != NULL, .about = record};
    opened.host_ops->peer(opened.host, NULL, &peer);
}

#define RECORD "{\"groups\":[\"default\"]}"
#define EXPECT(text)                  \
    do {                              \
        ck_assert_str_eq(seen, text); \
        seen[0] = '\0';               \
    } while (0)

static void set_up(void)
{
    static const char *const schemes[] = {"fake", NULL};
    static const struct actor_transport_ops broker = {.schemes = schemes,
                                                      .proves = true,
                                                      .open = fake_open,
                                                      .join = fake_join,
                                                      .leave = fake_leave,
                                                      .send = fake_send,
                                                      .publish = publish,
                                                      .prove = prove,
                                                      .close = fake_close};
    struct actor_link_config *to = actor_link_config_new();
    now_ns = 1000 * NS_PER_S;
    requested_ns = 0;
    is_answering = true;
    frees_at_leave = notes_peers = false;
    actor = NULL;
    actor_link_config_set_transport(to, &broker);
    actor_link_config_set_name(to, "a");
    actor_link_config_set_url(to, "fake://h");
    ck_assert_int_eq(actor_link_new(&node, to), ACTOR_OK);
    actor_link_config_free(to);
    config = actor_config_new();
}

static void tear_down(void)
{
    actor_free(actor);
    actor_config_free(config);
    actor_link_free(node);
}

static void start_beside_b(void)
{
    ck_assert_int_eq(actor_new(&actor, node, config, on_event, NULL), ACTOR_OK);
    opened.host_ops->up(opened.host);
    report("b", RECORD);
    pass_ms(100);
    EXPECT("join b new;");
}

static void restart_broker(void)
{
    is_answering = false;
    report("b", NULL);
    pass_ms(50);
    opened.host_ops->down(opened.host, "closed");
    pass_ms(100000);
    requested_ns = 0;
    is_answering = true;
    opened.host_ops->up(opened.host);
}

FIXTURE(.set_up = set_up, .tear_down = tear_down);
CASE("confirmed");

TEST(events_are_prompt_on_request)
{
    actor_config_set_confirmed(config, false);
    start_beside_b();
    report("b", NULL);
    EXPECT("leave b lost;");
}

TEST(crash_waits_for_a_third_of_the_gap_and_the_brokers_answer, .loops = 2)
{
    frees_at_leave = _i == 1;
    start_beside_b();
    report("b", NULL);
    EXPECT("");
    ck_assert_uint_eq(actor_members(actor, NULL, NULL), 1);
    pass_ms(490);
    EXPECT("");
    pass_ms(40);
    EXPECT("leave b lost;");
}

// --- Held `peer` events ---

#define RECORD_WITH(fields) "{\"uuid\":\"u\"," fields "\"groups\":[\"default\"]}"

static void note_peers_beside_b(const char *record)
{
    start_beside_b();
    report("b", record);
    notes_peers = true;
}

TEST(peer_of_a_lost_member_waits_for_a_quarter_of_the_gap_and_precedes_its_leave)
{
    note_peers_beside_b(RECORD_WITH(""));
    report("b", NULL);
    pass_ms(360);
    EXPECT("");
    pass_ms(30);
    EXPECT("-b u;");
    pass_ms(150);
    EXPECT("leave b lost;");
}

TEST(peer_is_dropped_if_the_member_returns_with_the_broker)
{
    note_peers_beside_b(RECORD_WITH(""));
    const int64_t joined_ms = since_ms;
    restart_broker();
    pass_ms(9000);
    report("b", RECORD_WITH(""));
    pass_ms(2000);
    EXPECT("+b u;");
    ck_assert_int_eq(since_ms, joined_ms);
}

TEST(peer_waits_for_a_cycle_or_the_announced_delay_after_a_reconnection, .loops = 2)
{
    note_peers_beside_b(_i == 0 ? RECORD_WITH("") : RECORD_WITH("\"retry\":60,"));
    restart_broker();
    pass_ms(_i == 0 ? 9900 : 61400);
    EXPECT("");
    pass_ms(200);
    EXPECT("-b u;");
}

// --- Farewells and late leaves (rule J2) ---

#define RECORD_OF_7 "{\"incarnation\":7,\"groups\":[\"default\"]}"

static void on_late_left(void *context, const char *name)
{
    size_t used = strlen(seen);
    (void)context;
    snprintf(seen + used, sizeof seen - used, "late %s;", name);
}

static void start_beside_process_7(void)
{
    actor_config_set_late_left(config, on_late_left, NULL);
    start_beside_b();
    report("b", RECORD_OF_7);
}

static void hear(struct message message)
{
    uint8_t packet[MESSAGE_MAX_BYTES];
    message.node = name_of("b");
    message.params = params_default;
    size_t len = codec_encode(&message, packet, sizeof packet);
    opened.host_ops->message(opened.host, "default", packet, len);
}

static void bid_farewell(uint64_t incarnation)
{
    actor->handle.ops->farewell(&actor->handle, &(struct peer){name_of("b"), incarnation});
}

TEST(farewell_ends_only_its_own_process)
{
    start_beside_process_7();
    bid_farewell(6);
    bid_farewell(0);
    EXPECT("");
    bid_farewell(7);
    bid_farewell(7);
    report("b", NULL);
    pass_ms(100);
    EXPECT("leave b left;");
}

TEST(farewell_keeps_a_planned_absence)
{
    start_beside_process_7();
    hear((struct message){.type = MESSAGE_VERS, .nonce = 7, .away_s = 2});
    bid_farewell(7);
    report("b", NULL);
    pass_ms(1000);
    EXPECT("");
    pass_ms(60000);
    bid_farewell(7);
    EXPECT("leave b expired;");
}

TEST(late_left_is_reported_once_and_is_no_leave, .loops = 2)
{
    start_beside_process_7();
    report("b", NULL);
    pass_ms(5000);
    EXPECT("leave b lost;");
    for (int i = 0; i < 2; i++) {
        if (_i == 0) {
            bid_farewell(7);
        } else {
            hear((struct message){.type = MESSAGE_VERS, .nonce = 7, .unready = true, .left = true});
        }
    }
    pass_ms(100);
    EXPECT("late b;");
}

TEST(goodbye_after_a_failure_is_lost_and_no_late_left, .loops = 2)
{
    start_beside_process_7();
    if (_i == 1) {
        report("b", NULL);
    }
    hear((struct message){
        .type = MESSAGE_VERS, .nonce = 7, .unready = true, .left = true, .failed = true});
    bid_farewell(7);
    pass_ms(1000);
    EXPECT("leave b lost;");
}

TEST(restart_of_the_broker_is_no_event)
{
    start_beside_b();
    for (int i = 0; i < 4; i++) {
        restart_broker();
        pass_ms(5000);
        report("b", RECORD);
    }
    pass_ms(1000);
    EXPECT("");
}

TEST(death_during_an_outage_is_one_leave)
{
    start_beside_b();
    restart_broker();
    int discovery_ms = (int)(actor_discovery_time(actor, 2) / NS_PER_MS);
    pass_ms(discovery_ms);
    EXPECT("");
    pass_ms(discovery_ms);
    EXPECT("leave b expired;");
    report("b", RECORD);
    ck_assert_ptr_nonnull(strstr(seen, "join b"));
    seen[0] = '\0';
}

TEST(member_that_saves_traffic_gets_its_time_to_reconnect, .loops = 2)
{
    static const char record[] = "{\"groups\":[\"default\"],\"retry\":120}";
    start_beside_b();
    if (_i == 1) {
        report("b", NULL);
    }
    report("b", record);
    seen[0] = '\0';
    restart_broker();
    pass_ms(121000);
    EXPECT("");
    pass_ms(30000);
    EXPECT("leave b expired;");
}

static void hear_heartbeat_of_b(int64_t seq)
{
    const struct message beat = {.type = MESSAGE_BEAT,
                                 .node = name_of("b"),
                                 .nonce = 5,
                                 .epoch = 1,
                                 .lease = {.seq = seq, .for_ms = 3000}};
    uint8_t packet[MESSAGE_MAX_BYTES];
    opened.host_ops->message(opened.host, "default/@", packet,
                             codec_encode(&beat, packet, sizeof packet));
}

// The broker acknowledges every packet, as the questions require.
static void pass_acknowledged_ms(int ms)
{
    for (int passed = 0; passed < ms; passed += 50) {
        requested_ns = now_ns;
        pass_ms(50);
    }
}

TEST(leader_leaves_only_after_the_questions)
{
    start_beside_b();
    hear_heartbeat_of_b(1);
    pass_acknowledged_ms(6000);
    ck_assert_uint_eq(actor_members(actor, NULL, NULL), 1);
    hear_heartbeat_of_b(2);
    pass_acknowledged_ms(6000);
    EXPECT("");
    pass_acknowledged_ms(10000);
    EXPECT("leave b expired;");
}

TEST(leave_after_hides_a_short_absence)
{
    actor_config_set_confirmed(config, false);
    ck_assert_int_eq(actor_config_set_leave_after(config, -1), ACTOR_EINVAL);
    ck_assert_int_eq(actor_config_set_leave_after(config, 20 * NS_PER_S), ACTOR_OK);
    start_beside_b();
    report("b", NULL);
    pass_ms(19000);
    report("b", RECORD);
    report("b", NULL);
    pass_ms(19900);
    EXPECT("");
    pass_ms(200);
    EXPECT("leave b lost;");
}

TEST(station_that_steps_in_is_no_member)
{
    start_beside_b();
    report("s", "{\"groups\":[\"default\"],\"tags\":{\"actord-station\":\"true\"}}");
    ck_assert_uint_eq(actor_members(actor, NULL, NULL), 3);
    report("s", NULL);
    pass_ms(1000);
    EXPECT("");
}
