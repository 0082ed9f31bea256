// SPDX-License-Identifier: MIT
// Tests how the MQTT transport tells who is there (rule H1), with real mosquitto processes:
// what others announce, what the broker keeps of it, and what is left of that when they go.
#include "fake_broker.h"
#include "harness/test.h"
#include "host.h"
#include "mosquitto.h"
#include "process.h"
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

// Waits until the broker has confirmed what this host asked so far, and so has told what it knew.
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

// Sees that a newcomer is told this.
static void assert_among_kept(const char *expected)
{
    struct host host;
    start_host(&host, "newcomer");
    RUN_UNTIL(contains(host.peers, expected), SOON_MS);
    host_stop(&host);
}

// Sees that a newcomer is told this and no more. "": nothing.
static void assert_kept(const char *expected)
{
    struct host host;
    start_host(&host, "newcomer");
    RUN_UNTIL(contains(host.peers, expected), SOON_MS);
    settle(&host); // the broker knows what it has asked for,
    settle(&host); // and has sent that
    ck_assert_str_eq(host.peers, expected);
    host_stop(&host);
}

// Another process, which announces itself as `name` until it is killed.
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

static void end_forked(pid_t pid)
{
    ck_assert_int_eq(kill(pid, SIGKILL), 0);
    waitpid(pid, NULL, 0);
}

// --- Coming --------------------------------------------------------------------------------------

FIXTURE(.set_up = setup, .tear_down = teardown, .timeout_s = 60);

TEST(tells_of_others_and_not_of_itself)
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

TEST(what_is_announced_before_up_is_told_then)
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
    assert_kept("+a {\"n\":1}\n");
    host_stop(&a);
}

TEST(announces_again_when_the_broker_is_back)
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
    assert_kept("+a {\"n\":1}\n");
    host_stop(&a);
}

TEST(what_is_too_long_is_not_announced)
{
    struct host a;
    char about[ABOUT_MAX + 2] = "";
    mosquitto_run(&broker, "allow_anonymous true\n");
    start_host(&a, "a");
    announce(&a, "{}");
    memset(about, 'x', ABOUT_MAX + 1);
    ck_assert_int_eq(host_announce(&a, about), -EMSGSIZE);
    settle(&a);
    assert_kept("+a {}\n");
    about[ABOUT_MAX] = '\0';
    announce(&a, about);
    settle(&a);
    assert_among_kept("+a xxx");
    host_stop(&a);
}

// --- Going ---------------------------------------------------------------------------------------

TEST(a_close_takes_back_what_was_announced)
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
        assert_kept("");
    }
    host_stop(&b);
}

TEST(the_will_of_a_killed_process_takes_it_back)
{
    struct host b;
    mosquitto_run(&broker, "allow_anonymous true\n");
    pid_t pid = fork_host("a");
    start_host(&b, "b");
    RUN_UNTIL(contains(b.peers, "+a {\"of\":\"another process\"}\n"), SOON_MS);
    end_forked(pid);
    RUN_UNTIL(contains(b.peers, "-a \n"), 1000);
    assert_kept("");
    host_stop(&b);
}

// A process that is restarted may be up before its predecessor's connection is found dead.
TEST(the_will_of_another_of_its_name_is_contradicted)
{
    struct host a, b;
    mosquitto_run(&broker, "allow_anonymous true\n");
    pid_t pid = fork_host("a");
    start_host(&b, "b");
    RUN_UNTIL(contains(b.peers, "+a {\"of\":\"another process\"}\n"), SOON_MS);
    start_host(&a, "a");
    announce(&a, "{\"n\":1}");
    RUN_UNTIL(contains(b.peers, "+a {\"n\":1}\n"), SOON_MS);
    end_forked(pid);
    RUN_UNTIL(contains(b.peers, "-a \n"), 1000);
    RUN_UNTIL(count_lines(&b, "+a {\"n\":1}\n") == 2, 1000);
    assert_kept("+a {\"n\":1}\n");
    host_stop(&a);
    host_stop(&b);
}

// --- What the broker kept of others --------------------------------------------------------------

TEST(whoever_is_asked_announces_itself_again)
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
    ck_assert_int_le(count_lines(&b, "+a {}\n"), 4); // not for each of them
    host_stop(&a);
    host_stop(&b);
}

// All hear an answer, so of many only a few are asked at a time.
TEST(whoever_is_not_named_need_not_answer)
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

TEST(whoever_leaves_is_not_announced_again)
{
    struct host a, b;
    mosquitto_run(&broker, "allow_anonymous true\n");
    start_host(&a, "a");
    start_host(&b, "b");
    announce(&a, "{}");
    settle(&a);
    publish(&b, "actor/@/", "", false);
    settle(&a); // it has heard that, and is about to answer
    mosquitto_signal(&broker, SIGSTOP);
    host_close(&a, true);
    hosts_run_for(600);
    mosquitto_signal(&broker, SIGCONT);
    RUN_UNTIL(a.closeds == 1, 2000);
    assert_kept("");
    host_stop(&a);
    host_stop(&b);
}

static void wake_and_close(uv_async_t *wakeup)
{
    uv_async_send(wakeup);
    uv_close((uv_handle_t *)wakeup, NULL);
}

// The worker's last wake-up can stay unread. A test that spun on it would stop the virtual clock.
TEST(a_closed_host_does_not_end_a_wait)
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

// --- Many at once --------------------------------------------------------------------------------

static bool has_no_chance; // so each random time is half of what it may be

ssize_t getrandom(void *bytes, size_t size, unsigned flags)
{
    return has_no_chance ? -1 : syscall(SYS_getrandom, bytes, size, flags);
}

static const struct {
    bool is_another_heard, listens;
    int greetings;
} crowds[] = {{true, false, 0}, {false, false, 1}, {false, true, 1}};

TEST(in_a_crowd_a_node_greets_where_it_hears_nobody, .loops = 3)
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
    has_no_chance = true;
    host_prepare(&b, &transport_mqtt, "b");
    b.config.address = "127.0.0.1";
    b.config.port = broker.port;
    b.listens = crowds[_i].listens;
    host_open(&b);
    host_join(&b, "g");
    for (int i = 0; i < SOON_MS / 10 && !b.is_up; i++) {
        if (crowds[_i].is_another_heard) {
            host_say(&a, "g", "beacon");
        }
        hosts_run_for(10);
    }
    ck_assert_msg(b.is_up, "not in time: b is not up");
    ck_assert_msg(!crowds[_i].is_another_heard || b.greetings == 0,
                  "not in time: b has heard no beacon in the half second before its greeting");
    ck_assert_int_eq(b.greetings, crowds[_i].greetings);
    host_join(&b, "later");
    RUN_UNTIL(b.greetings == crowds[_i].greetings + 1, 2000);
    host_stop(&a);
    host_stop(&b);
}

// --- What is kept for a time ---------------------------------------------------------------------

TEST(the_broker_forgets_what_is_kept_for_a_time)
{
    struct host a;
    mosquitto_run(&broker, "allow_anonymous true\n");
    start_host(&a, "a");
    ck_assert_int_eq(host_keep(&a, "actor/@/long", "{}", 60), 0);
    ck_assert_int_eq(host_keep(&a, "actor/@/short", "{}", 4), 0);
    settle(&a);
    assert_among_kept("+short {}\n");
    hosts_run_for(4000);
    assert_kept("+long {}\n");
    host_stop(&a);
}

// --- What is not as it should be -----------------------------------------------------------------

TEST(what_others_say_there_does_no_harm)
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
    publish(&b, "actor/@/a", "{\"a\":\"lie\"}", true); // of its own name
    RUN_UNTIL(strcmp(a.peers, "-nobody \n") == 0, SOON_MS);
    settle(&a);
    ck_assert_str_eq(a.peers, "-nobody \n");
    ck_assert(a.is_up && a.downs == 0);
    host_stop(&a);
    host_stop(&b);
}

static void send_kept(struct fake_broker *fake, const char *name)
{
    unsigned char bytes[64] = {0x31};
    size_t len = (size_t)snprintf((char *)bytes + 4, sizeof bytes - 4, "actor/@/%s", name);
    bytes[1] = (unsigned char)(2 + len + 1 + 2);
    bytes[3] = (unsigned char)len;
    bytes[4 + len + 1] = '{'; // behind no properties
    bytes[4 + len + 2] = '}';
    fake_broker_send(fake, bytes, 4 + len + 3);
}

// Not every broker refuses them.
TEST(a_name_with_control_characters_is_nobody)
{
    struct host a;
    struct fake_broker fake;
    host_prepare(&a, &transport_mqtt, "a");
    fake_broker_start(&fake, &a.loop);
    a.config.address = "127.0.0.1";
    a.config.port = fake.port;
    host_open(&a);
    RUN_UNTIL(a.is_up, SOON_MS);
    send_kept(&fake, "x\ny");
    send_kept(&fake, "\177");
    send_kept(&fake, "z");
    RUN_UNTIL(a.peers[0] != '\0', SOON_MS);
    ck_assert_str_eq(a.peers, "+z {}\n");
    ck_assert(a.is_up);
    fake_broker_stop(&fake);
    host_stop(&a);
}

TEST(a_broker_may_refuse_all_this)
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
