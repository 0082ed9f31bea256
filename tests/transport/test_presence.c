// SPDX-License-Identifier: MIT
// Tests how the MQTT transport reports who is there (rule H1). A node announces itself with a
// retained message on actor/@/NAME, and its close or its will clears that message. A query on
// actor/@/ asks nodes to repeat their announcements.
//
// Most tests start a real mosquitto; the fixture only reserves its port and directory. Each node is
// a `struct host` (host.h), whose `peers` has a line for each presence notification: "+NAME
// ANNOUNCEMENT" for a node that is here, and "-NAME " for a node that is gone.
#include "fake_broker.h"
#include "harness/test.h"
#include "host.h"
#include "mosquitto.h"
#include "process.h"
#include "transports/mqtt/negotiation.h"
#include "transports/transports.h"

#include <errno.h>
#include <signal.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/random.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

enum { ABOUT_MAX = 4096, NAME_MAX_BYTES = 64 };

static struct mosquitto broker;

static void setup(void)
{
    mosquitto_init(&broker);
}

static void teardown(void)
{
    mosquitto_remove(&broker);
}

// --- Hosts -------------------------------------------------------------------------------------

static void open_host(struct host *host, const char *name)
{
    host_prepare(host, &transport_mqtt, name);
    host->config.address = "127.0.0.1";
    host->config.port = broker.port;
    host_open(host);
}

static void start_host(struct host *host, const char *name)
{
    open_host(host, name);
    RUN_UNTIL(host->is_up, SOON_MS);
}

static void announce(struct host *host, const char *about)
{
    ck_assert_int_eq(host_announce(host, about), 0);
    hosts_turn(0);
}

// Waits until the broker has acknowledged all of the host's requests so far.
static void settle(struct host *host)
{
    int64_t asked_ns = now_ns();
    host_prove(host);
    RUN_UNTIL(host->proved_ns >= asked_ns, SOON_MS);
}

static void publish(struct host *host, const char *topic, const char *text, bool retain)
{
    ck_assert_int_eq(host_publish(host, topic, text, retain), 0);
    settle(host);
}

static int count_lines(const struct host *host, const char *line)
{
    int count = 0;
    size_t len = strlen(line);
    for (const char *at = host->peers; (at = strstr(at, line)) != NULL; at += len) {
        count++;
    }
    return count;
}

// Checks that a newcomer's presence notifications include `expected`.
static void assert_retained_includes(const char *expected)
{
    struct host host;
    start_host(&host, "newcomer");
    RUN_UNTIL(contains(host.peers, expected), SOON_MS);
    host_stop(&host);
}

// Checks that a newcomer's presence notifications are exactly `expected`, which may be empty.
static void assert_retained_equals(const char *expected)
{
    struct host host;
    start_host(&host, "newcomer");
    RUN_UNTIL(contains(host.peers, expected), SOON_MS);
    settle(&host); // the broker has handled the subscription,
    settle(&host); // and has sent the retained messages
    ck_assert_str_eq(host.peers, expected);
    host_stop(&host);
}

// Starts another process, which announces itself as `name` and runs until it is killed.
static pid_t fork_host(const char *name)
{
    pid_t pid = fork();
    ck_assert_int_ge(pid, 0);
    if (pid == 0) {
        struct host host;
        prctl(PR_SET_PDEATHSIG, SIGKILL);
        start_host(&host, name);
        announce(&host, "{\"of\":\"another process\"}");
        for (;;) {
            hosts_turn(1000);
        }
    }
    return pid;
}

static void kill_forked_host(pid_t pid)
{
    ck_assert_int_eq(kill(pid, SIGKILL), 0);
    waitpid(pid, NULL, 0);
}

// --- Arriving ------------------------------------------------------------------------------------

FIXTURE(.set_up = setup, .tear_down = teardown, .timeout_s = 60);

TEST(node_is_notified_of_other_nodes_but_not_of_itself)
{
    struct host a, b;
    mosquitto_run(&broker, "allow_anonymous true\n");
    start_host(&a, "a");
    announce(&a, "{\"n\":1}");
    settle(&a);
    start_host(&b, "b");
    RUN_UNTIL(contains(b.peers, "+a {\"n\":1}\n"), SOON_MS);
    announce(&b, "{\"n\":2}");
    RUN_UNTIL(contains(a.peers, "+b {\"n\":2}\n"), SOON_MS);
    announce(&a, "{\"n\":3}");
    RUN_UNTIL(contains(b.peers, "+a {\"n\":3}\n"), SOON_MS);
    settle(&a);
    settle(&b);
    ck_assert_str_eq(a.peers, "+b {\"n\":2}\n");
    ck_assert_str_eq(b.peers, "+a {\"n\":1}\n+a {\"n\":3}\n");
    host_stop(&a);
    host_stop(&b);
}

TEST(announcement_made_while_down_is_published_once_the_link_is_up)
{
    struct host a;
    mosquitto_run(&broker, "allow_anonymous true\n");
    host_prepare(&a, &transport_mqtt, "a");
    a.config.address = "127.0.0.1";
    a.config.port = broker.port;
    host_open(&a);
    ck_assert_int_eq(host_announce(&a, "{\"n\":1}"), 0);
    RUN_UNTIL(a.is_up, SOON_MS);
    settle(&a);
    assert_retained_equals("+a {\"n\":1}\n");
    host_stop(&a);
}

TEST(announcement_is_repeated_after_a_broker_restart)
{
    struct host a;
    mosquitto_run(&broker, "allow_anonymous true\n");
    start_host(&a, "a");
    announce(&a, "{\"n\":1}");
    settle(&a);
    mosquitto_kill(&broker);
    RUN_UNTIL(!a.is_up, SOON_MS);
    mosquitto_run(&broker, "allow_anonymous true\n");
    RUN_UNTIL(a.is_up, SOON_MS);
    settle(&a);
    assert_retained_equals("+a {\"n\":1}\n");
    host_stop(&a);
}

TEST(oversized_announcement_is_rejected_and_the_previous_one_stays)
{
    struct host a;
    char about[ABOUT_MAX + 2] = "";
    mosquitto_run(&broker, "allow_anonymous true\n");
    start_host(&a, "a");
    announce(&a, "{}");
    memset(about, 'x', ABOUT_MAX + 1);
    ck_assert_int_eq(host_announce(&a, about), -EMSGSIZE);
    settle(&a);
    assert_retained_equals("+a {}\n");
    about[ABOUT_MAX] = '\0';
    announce(&a, about);
    settle(&a);
    assert_retained_includes("+a xxx");
    host_stop(&a);
}

// --- Leaving -------------------------------------------------------------------------------------

TEST(orderly_or_abrupt_close_clears_the_announcement)
{
    struct host a, b;
    mosquitto_run(&broker, "allow_anonymous true\n");
    start_host(&b, "b");
    for (int orderly = 0; orderly < 2; orderly++) {
        start_host(&a, "a");
        announce(&a, "{}");
        RUN_UNTIL(count_lines(&b, "+a {}\n") == orderly + 1, SOON_MS);
        host_close(&a, orderly);
        RUN_UNTIL(count_lines(&b, "-a \n") == orderly + 1, 1000);
        host_stop(&a);
        assert_retained_equals("");
    }
    host_stop(&b);
}

TEST(will_of_a_killed_process_clears_its_announcement)
{
    struct host b;
    mosquitto_run(&broker, "allow_anonymous true\n");
    pid_t pid = fork_host("a");
    start_host(&b, "b");
    RUN_UNTIL(contains(b.peers, "+a {\"of\":\"another process\"}\n"), SOON_MS);
    kill_forked_host(pid);
    RUN_UNTIL(contains(b.peers, "-a \n"), 1000);
    assert_retained_equals("");
    host_stop(&b);
}

// A restarted process may be up before the broker notices that the old process's connection is
// dead.
TEST(node_announces_again_after_the_will_of_its_previous_process)
{
    struct host a, b;
    mosquitto_run(&broker, "allow_anonymous true\n");
    pid_t pid = fork_host("a");
    start_host(&b, "b");
    RUN_UNTIL(contains(b.peers, "+a {\"of\":\"another process\"}\n"), SOON_MS);
    start_host(&a, "a");
    announce(&a, "{\"n\":1}");
    RUN_UNTIL(contains(b.peers, "+a {\"n\":1}\n"), SOON_MS);
    kill_forked_host(pid);
    RUN_UNTIL(contains(b.peers, "-a \n"), 1000);
    RUN_UNTIL(count_lines(&b, "+a {\"n\":1}\n") == 2, 1000);
    assert_retained_equals("+a {\"n\":1}\n");
    host_stop(&a);
    host_stop(&b);
}

#define MEMBER "{\"incarnation\":5,\"groups\":[\"g\"]}"

static const struct {
    const char *other;
    int records; // of the member
} replacements[] = {
    {"{\"incarnation\":6,\"groups\":[]}", 2},
    {"{\"incarnation\":6,\"groups\":[\"h\"]}", 1}, // the two would overwrite each other for ever
    {"{\"incarnation\":5,\"groups\":[]}", 1},      // as if the member's own earlier record
};

TEST(member_restores_its_record_over_that_of_a_process_without_groups,
     .loops = sizeof replacements / sizeof *replacements)
{
    struct host first, second, b;
    mosquitto_run(&broker, "allow_anonymous true\n");
    start_host(&b, "b");
    start_host(&first, "a");
    start_host(&second, "a");
    announce(&first, MEMBER);
    settle(&first);
    announce(&second, replacements[_i].other);
    for (int i = 0; i < 3; i++) {
        settle(&second);
        settle(&first);
        settle(&b);
    }
    ck_assert_int_eq(count_lines(&b, "+a " MEMBER "\n"), replacements[_i].records);
    ck_assert_int_eq(count_lines(&b, "+a "), replacements[_i].records + 1);
    host_stop(&first);
    host_stop(&second);
    host_stop(&b);
}

// --- Queries -------------------------------------------------------------------------------------

TEST(empty_query_makes_a_node_repeat_its_announcement)
{
    struct host a, b;
    mosquitto_run(&broker, "allow_anonymous true\n");
    start_host(&a, "a");
    start_host(&b, "b");
    announce(&a, "{}");
    RUN_UNTIL(contains(b.peers, "+a {}\n"), SOON_MS);
    for (int i = 0; i < 10; i++) {
        ck_assert_int_eq(host_publish(&b, "actor/@/", "", false), 0);
    }
    RUN_UNTIL(count_lines(&b, "+a {}\n") == 2, 1000);
    hosts_run_for(600);
    ck_assert_int_le(count_lines(&b, "+a {}\n"), 4); // the ten queries share their responses
    host_stop(&a);
    host_stop(&b);
}

// Every response reaches all nodes, so a query names only a few nodes at a time.
TEST(node_responds_to_a_list_of_names_only_if_it_is_listed)
{
    struct host a, b;
    mosquitto_run(&broker, "allow_anonymous true\n");
    start_host(&a, "a");
    start_host(&b, "b");
    announce(&a, "{}");
    RUN_UNTIL(contains(b.peers, "+a {}\n"), SOON_MS);
    publish(&b, "actor/@/", "[\"aa\",\"c\"]", false);
    hosts_run_for(700);
    ck_assert_int_eq(count_lines(&b, "+a {}\n"), 1);
    publish(&b, "actor/@/", "[\"aa\",\"a\"]", false);
    RUN_UNTIL(count_lines(&b, "+a {}\n") == 2, 1000);
    host_stop(&a);
    host_stop(&b);
}

TEST(closing_node_does_not_respond_to_a_pending_query)
{
    struct host a, b;
    mosquitto_run(&broker, "allow_anonymous true\n");
    start_host(&a, "a");
    start_host(&b, "b");
    announce(&a, "{}");
    settle(&a);
    publish(&b, "actor/@/", "", false);
    settle(&a); // a has received the query, and is about to respond
    mosquitto_signal(&broker, SIGSTOP);
    host_close(&a, true);
    hosts_run_for(600);
    mosquitto_signal(&broker, SIGCONT);
    RUN_UNTIL(a.closeds == 1, 2000);
    assert_retained_equals("");
    host_stop(&a);
    host_stop(&b);
}

static void wake_and_close(uv_async_t *wakeup)
{
    uv_async_send(wakeup);
    uv_close((uv_handle_t *)wakeup, NULL);
}

// This tests hosts_turn() itself. The last wake-up from the transport's worker thread can stay
// unread in a loop that has ended. A wait that returned at once for it would spin, and so stop the
// virtual clock.
TEST(unread_wakeup_of_an_ended_loop_does_not_shorten_a_wait)
{
    struct host a;
    uv_async_t wakeup;
    host_prepare(&a, &transport_mqtt, "a");
    ck_assert_int_eq(uv_async_init(&a.loop, &wakeup, wake_and_close), 0);
    uv_async_send(&wakeup);
    RUN_UNTIL(!uv_loop_alive(&a.loop), SOON_MS);
    int64_t start_ns = now_ns();
    hosts_turn(50);
    ck_assert_int_ge(now_ns() - start_ns, INT64_C(50000000));
    host_stop(&a);
}

// --- Large groups --------------------------------------------------------------------------------

static bool getrandom_fails; // each random delay is then half of its maximum

ssize_t getrandom(void *bytes, size_t size, unsigned flags)
{
    return getrandom_fails ? -1 : syscall(SYS_getrandom, bytes, size, flags);
}

// `greetings` is how often the transport asks the host for a probe packet. A host that only listens
// is asked too, but supplies none.
static const struct {
    bool receives_beacons, listens;
    int greetings;
} crowds[] = {{true, false, 0}, {false, false, 1}, {false, true, 1}};

// From 32 retained announcements on, the transport regards the group as a crowd. A probe would go
// to all of those nodes, so a packet from another node serves instead to show that the topic works.
TEST(node_in_a_crowd_probes_only_a_topic_without_traffic, .loops = 3)
{
    struct host a, b;
    char topic[32];
    mosquitto_run(&broker, "allow_anonymous true\n");
    start_host(&a, "a");
    host_join(&a, "g");
    for (int i = 0; i < 32; i++) {
        snprintf(topic, sizeof topic, "actor/@/other%02d", i);
        publish(&a, topic, "{}", true);
    }
    getrandom_fails = true;
    host_prepare(&b, &transport_mqtt, "b");
    b.config.address = "127.0.0.1";
    b.config.port = broker.port;
    b.listens = crowds[_i].listens;
    host_open(&b);
    host_join(&b, "g");
    for (int i = 0; i < SOON_MS / 10 && !b.is_up; i++) {
        if (crowds[_i].receives_beacons) {
            host_say(&a, "g", "beacon");
        }
        hosts_run_for(10);
    }
    ck_assert_msg(b.is_up, "not in time: b is not up");
    ck_assert_msg(!crowds[_i].receives_beacons || b.greetings == 0,
                  "not in time: b has heard no beacon in the half second before its greeting");
    ck_assert_int_eq(b.greetings, crowds[_i].greetings);
    host_join(&b, "later");
    RUN_UNTIL(b.greetings == crowds[_i].greetings + 1, 2000);
    host_stop(&a);
    host_stop(&b);
}

// --- Records (rule H4) ---------------------------------------------------------------------------

// The callbacks write a line each into the host's log.
static void log_record(void *context, const char *kind, const char *text)
{
    struct host *host = context;
    size_t used = strlen(host->logs);
    snprintf(host->logs + used, sizeof host->logs - used, "%s %s\n", kind, text);
}

static void on_asked(void *host, const char *name)
{
    log_record(host, "asked", name);
}

static void on_retained(void *host, const char *name)
{
    log_record(host, "retained", name);
}

static void on_own(void *host, const char *about)
{
    log_record(host, "own", about != NULL ? about : "cleared");
}

TEST(host_is_told_of_retained_records_queries_and_its_own_record)
{
    static const struct transport_record_ops ops = {on_asked, on_retained, on_own};
    struct host a, b;
    mosquitto_run(&broker, "allow_anonymous true\n");
    start_host(&b, "b");
    publish(&b, "actor/@/old", "{}", true);
    open_host(&a, "a");
    transport_mqtt_watch_records(a.transport, &ops);
    RUN_UNTIL(a.is_up && a.logs[0] != '\0', SOON_MS);
    publish(&b, "actor/@/new", "{}", true);
    publish(&b, "actor/@/", "[\"x\",\"y\\\"z\",\"cut", false);
    publish(&b, "actor/@/a", "{}", true);
    publish(&b, "actor/@/a", "", true);
    RUN_UNTIL(contains(a.logs, "own cleared"), SOON_MS);
    ck_assert_str_eq(a.logs, "retained old\nasked x\nasked y\"z\nown {}\nown cleared\n");
    host_stop(&a);
    host_stop(&b);
}

// Where a broker refuses an empty will, the will has one byte, and so stays as a retained message.
TEST(first_reader_clears_a_retained_will)
{
    struct host a, b;
    mosquitto_run(&broker, "allow_anonymous true\n");
    start_host(&a, "a");
    publish(&a, "actor/@/dead", MQTT_GONE, true);
    start_host(&b, "b");
    RUN_UNTIL(count_lines(&a, "-dead \n") == 2, SOON_MS); // the will, and b's clearing of it
    host_stop(&b);
    assert_retained_equals("");
    host_stop(&a);
}

// --- Expiry --------------------------------------------------------------------------------------

TEST(retained_message_from_keep_expires_after_its_time)
{
    struct host a;
    mosquitto_run(&broker, "allow_anonymous true\n");
    start_host(&a, "a");
    ck_assert_int_eq(host_keep(&a, "actor/@/long", "{}", 60), 0);
    ck_assert_int_eq(host_keep(&a, "actor/@/short", "{}", 4), 0);
    settle(&a);
    assert_retained_includes("+short {}\n");
    hosts_run_for(4000);
    assert_retained_equals("+long {}\n");
    host_stop(&a);
}

// --- Invalid input and denied topics -------------------------------------------------------------

TEST(invalid_messages_on_presence_topics_are_ignored)
{
    struct host a, b;
    char about[ABOUT_MAX + 2] = "", topic[128];
    mosquitto_run(&broker, "allow_anonymous true\n");
    start_host(&a, "a");
    start_host(&b, "b");
    announce(&a, "{}");
    memset(about, 'x', ABOUT_MAX + 1);
    publish(&b, "actor/@/long", about, true);
    publish(&b, "actor/@/deep/er", "{}", true);
    memset(about, 'x', NAME_MAX_BYTES + 1);
    snprintf(topic, sizeof topic, "actor/@/%.*s", NAME_MAX_BYTES + 1, about);
    publish(&b, topic, "{}", true);
    publish(&b, "actor/@", "", false);
    publish(&b, "actor/@/nobody", "", true);
    publish(&b, "actor/@/a", "{\"a\":\"lie\"}", true); // under a's own name
    RUN_UNTIL(strcmp(a.peers, "-nobody \n") == 0, SOON_MS);
    settle(&a);
    ck_assert_str_eq(a.peers, "-nobody \n");
    ck_assert(a.is_up && a.downs == 0);
    host_stop(&a);
    host_stop(&b);
}

static void send_retained_announcement(struct fake_broker *fake, const char *name)
{
    unsigned char bytes[64] = {0x31};
    size_t len = (size_t)snprintf((char *)bytes + 4, sizeof bytes - 4, "actor/@/%s", name);
    bytes[1] = (unsigned char)(2 + len + 1 + 2);
    bytes[3] = (unsigned char)len;
    bytes[4 + len + 1] = '{'; // the byte before it is the length of the properties, 0
    bytes[4 + len + 2] = '}';
    fake_broker_send(fake, bytes, 4 + len + 3);
}

// Not every broker refuses a topic with control characters.
TEST(announcement_with_control_characters_in_its_name_is_ignored)
{
    struct host a;
    struct fake_broker fake;
    host_prepare(&a, &transport_mqtt, "a");
    fake_broker_start(&fake, &a.loop);
    a.config.address = "127.0.0.1";
    a.config.port = fake.port;
    host_open(&a);
    RUN_UNTIL(a.is_up, SOON_MS);
    send_retained_announcement(&fake, "x\ny");
    send_retained_announcement(&fake, "\177");
    send_retained_announcement(&fake, "z");
    RUN_UNTIL(a.peers[0] != '\0', SOON_MS);
    ck_assert_str_eq(a.peers, "+z {}\n");
    ck_assert(a.is_up);
    fake_broker_stop(&fake);
    host_stop(&a);
}

TEST(groups_work_although_presence_topics_are_denied)
{
    struct host a, b;
    char lines[256];
    const char *path =
        mosquitto_file(&broker, "acl", "topic readwrite actor/#\ntopic deny actor/@/#\n");
    snprintf(lines, sizeof lines, "allow_anonymous true\nacl_file %s\n", path);
    mosquitto_run(&broker, lines);
    open_host(&a, "a");
    open_host(&b, "b");
    host_join(&a, "g");
    host_join(&b, "g");
    RUN_UNTIL(a.is_up && b.is_up, SOON_MS); // only when both subscriptions deliver (J1)
    announce(&a, "{}");
    RUN_UNTIL(contains(a.logs, "does not allow publishing to actor/@/a (Not authorized)"), SOON_MS);
    host_say(&a, "g", "heard");
    RUN_UNTIL(strcmp(b.last, "heard") == 0, SOON_MS);
    ck_assert_str_eq(b.peers, "");
    ck_assert_int_eq(a.downs + b.downs, 0);
    host_stop(&a);
    host_stop(&b);
}

int main(void)
{
    skip_without("mosquitto");
    return test_run("presence");
}

// --- Leaders and their wills ---------------------------------------------------------------------

CASE("L6: wills");

static void open_at_fake(struct host *host, struct fake_broker *fake,
                         const struct actor_transport_option *options)
{
    host_prepare(host, &transport_mqtt, "a");
    fake_broker_start(fake, &host->loop);
    host->config.address = "127.0.0.1";
    host->config.port = fake->port;
    if (options != NULL) {
        host->config.options = options;
    }
    host_open(host);
}

TEST(will_of_a_node_with_hold_clears_its_record)
{
    static const struct actor_transport_option hold[] = {{"hold", "yes"}, {NULL, NULL}};
    struct host a;
    struct fake_broker fake;
    open_at_fake(&a, &fake, hold);
    RUN_UNTIL(a.is_up, SOON_MS);
    ck_assert_int_eq(fake.wills[0], 0);
    ck_assert(fake.will_retained);
    fake_broker_stop(&fake);
    host_stop(&a);
}

CASE("J1: a leader in a crowd");

static bool is_leader;

static bool has_role(void *link)
{
    (void)link;
    return is_leader;
}

static void ignore_loss(void *link, const char *channel, int64_t sent_ns)
{
    (void)link, (void)channel, (void)sent_ns;
}

// 200 nodes announce themselves while the host subscribes, which would delay it by 9.6 s.
// The records of as many others are retained, which would delay its test packet by 0.5 s.
TEST(steady_leader_skips_the_delays_for_a_crowd, .loops = 2)
{
    static const struct transport_lease_ops ops = {.lost = ignore_loss, .has_role = has_role};
    struct host a;
    struct fake_broker fake;
    is_leader = _i == 1;
    getrandom_fails = true;
    open_at_fake(&a, &fake, NULL);
    transport_watch_leases(&transport_mqtt, a.transport, &ops, NULL);
    fake.crowd = 200;
    host_join(&a, "g");

    RUN_UNTIL(contains(a.peers, "+n000 "), SOON_MS);
    int64_t arrived_ns = now_ns();
    RUN_UNTIL(a.greetings == 1, SOON_MS);
    ck_assert_int_eq(now_ns() - arrived_ns < 400 * INT64_C(1000000), is_leader);
    RUN_UNTIL(a.is_up, 2 * SOON_MS);
    ck_assert_int_eq(now_ns() - arrived_ns < 9 * INT64_C(1000000000), is_leader);
    fake_broker_stop(&fake);
    host_stop(&a);
}
