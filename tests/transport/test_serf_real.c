// SPDX-License-Identifier: MIT
// Tests the Serf transport on real agents, which need the real clock. The fixture reserves their
// ports, and a test starts them. test_serf.c and test_serf_presence.c explain the terms, and have
// the tests with a fake agent.
#include "asyncactor/actor.h"
#include "harness/test.h"
#include "process.h"
#include "serf_agents.h"
#include "serf_hosts.h"

#include <signal.h>
#include <string.h>

enum { GONE_MS = 15000 };

static struct serf_agents agents;

static void setup(void)
{
    serf_agents_init(&agents, "local");
}

static void teardown(void)
{
    serf_agents_remove(&agents);
}

// Opens a host on a real agent and joins the group "g", without waiting for the link.
static void open_host(struct host *host, int agent, const char *key)
{
    prepare_host(host, "a", agents.all[agent].rpc_port);
    host->config.password = key;
    host_open(host);
    host_join(host, "g");
}

static void start_host(struct host *host, int agent)
{
    open_host(host, agent, SERF_KEY);
    RUN_UNTIL(host->is_up, SOON_MS);
}

// --- Keys ----------------------------------------------------------------------------------------

FIXTURE(.set_up = setup, .tear_down = teardown, .timeout_s = 60);
CASE("keys");

TEST(missing_key_is_reported)
{
    struct host a;
    serf_agents_run(&agents, 0, "");
    prepare_host(&a, "a", agents.all[0].rpc_port);
    host_open(&a); // no group is joined
    RUN_UNTIL(a.downs == 1, SOON_MS);
    ck_assert_str_eq(
        a.reasons,
        "the Serf agent requires a key: put its rpc_auth into the URL, serf://:KEY@HOST\n");
    host_stop(&a);
}

TEST(wrong_key_is_reported)
{
    struct host a, b;
    serf_agents_run(&agents, 0, "");
    open_host(&a, 0, "wrong");
    RUN_UNTIL(a.downs == 1, SOON_MS);
    ck_assert_str_eq(
        a.reasons,
        "the Serf agent refuses the key (\"Invalid authentication token\"): the key must "
        "match the agent's rpc_auth; omit it if the agent has none\n");
    start_host(&b, 0);
    ck_assert_int_eq(a.downs, 1);
    host_stop(&a);
    host_stop(&b);
}

TEST(agent_without_a_key_accepts_only_a_node_without_one)
{
    struct host a, b;
    // Otherwise the fixture would request the member list with a key, which this agent refuses.
    agents.apart = true;
    serf_agents_run(&agents, 0, ", \"rpc_auth\": \"\"");
    open_host(&a, 0, NULL);
    RUN_UNTIL(a.is_up, SOON_MS);
    open_host(&b, 0, SERF_KEY);
    RUN_UNTIL(contains(b.reasons, "omit it if the agent has none\n"), SOON_MS);
    host_stop(&a);
    host_stop(&b);
}

// --- The link and its events ---------------------------------------------------------------------

CASE("link");

TEST(frozen_and_killed_agents_are_reported_with_different_reasons)
{
    struct host a;
    serf_agents_run(&agents, 0, "");
    prepare_host(&a, "a", agents.all[0].rpc_port);
    a.config.password = SERF_KEY;
    a.config.keepalive_ns = SHORT_KEEPALIVE_NS;
    host_open(&a);
    host_join(&a, "g");
    RUN_UNTIL(a.is_up, SOON_MS);
    serf_agents_signal(&agents, 0, SIGSTOP);
    RUN_UNTIL(contains(a.reasons, "the Serf agent does not answer\n"), 3000);
    serf_agents_signal(&agents, 0, SIGCONT);
    RUN_UNTIL(a.is_up, SOON_MS);
    serf_agents_kill(&agents, 0);
    RUN_UNTIL(contains(a.reasons, "the connection to the Serf agent is lost\n"), 2000);
    host_stop(&a);
}

// The last packet of each burst must arrive last, although it is on the other channel.
TEST(packets_keep_their_order_across_the_channels_of_a_group)
{
    struct host a;
    serf_agents_run(&agents, 0, "");
    start_host(&a, 0);
    host_join(&a, "g/@");
    settle(&a);
    for (int burst = 1; burst <= 100; burst++) {
        host_say(&a, "g", "init");
        host_say(&a, "g", "vers");
        host_say(&a, "g/@", "release");
        RUN_UNTIL(a.messages == 3 * burst, SOON_MS);
        ck_assert_str_eq(a.last, "release");
    }
    host_stop(&a);
}

TEST(refused_event_is_logged_and_not_acknowledged)
{
    struct host a;
    char packet[200] = "x";
    serf_agents_run(&agents, 0, ", \"user_event_size_limit\": 100");
    start_host(&a, 0);
    int64_t sent_ns = now_ns();
    ck_assert_int_eq(host_send(&a, "g", packet, sizeof packet), 0);
    RUN_UNTIL(contains(a.logs,
                       "the Serf agent refuses an event (\"user event exceeds configured limit "
                       "of 100 bytes before encoding\"), so the event is lost: 1 so far\n"),
              SOON_MS);
    ck_assert_int_lt(a.proved_ns, sent_ns);
    host_say(&a, "g", "short");
    RUN_UNTIL(a.messages == 1, SOON_MS);
    ck_assert_str_eq(a.last, "short");
    ck_assert_int_eq(a.downs, 0);
    host_stop(&a);
}

static void send_until_received(struct host *from, const struct host *to, const char *text)
{
    for (int sent_count = 0; strcmp(to->last, text) != 0; sent_count++) {
        int64_t again_ns = now_ns() + 100000000;
        ck_assert_msg(sent_count < 50, "not in time: %s", text);
        host_say(from, "g", text);
        RUN_UNTIL(strcmp(to->last, text) == 0 || now_ns() > again_ns, 1000);
    }
}

// Two agents that have never met each have past events. Then one joins the other, as when a
// partition heals, and replays its events there. Events that are sent afterwards must still arrive.
TEST(events_replayed_after_a_partition_are_dropped_as_late)
{
    struct host a, b;
    agents.apart = true;
    serf_agents_run(&agents, 0, "");
    serf_agents_run(&agents, 1, "");
    start_host(&a, 0);
    start_host(&b, 1);
    for (int i = 0; i < 30; i++) {
        host_say(&a, "g", "past of a");
        if (i < 20) {
            host_say(&b, "g", "past of b");
        }
    }
    RUN_UNTIL(a.messages == 30 && b.messages == 20, SOON_MS); // the echoes
    hosts_run_for(2500);
    serf_agents_join(&agents, 1, 0);
    RUN_UNTIL(contains(a.logs, "came too late"), SOON_MS);
    send_until_received(&b, &a, "new of b");
    send_until_received(&a, &b, "new of a");
    ck_assert_str_eq(a.first, "past of a");
    host_stop(&a);
    host_stop(&b);
}

// --- Presence ------------------------------------------------------------------------------------

// Opens a host that joins no group, and waits for its link.
static void start_node(struct host *host, const char *name, int agent)
{
    prepare_host(host, name, agents.all[agent].rpc_port);
    host->config.password = SERF_KEY;
    host_open(host);
    RUN_UNTIL(host->is_up, SOON_MS);
}

CASE("presence");

// An agent may keep only one of two tags that are set at the same time.
TEST(five_nodes_on_one_agent_all_see_each_other)
{
    enum { HOSTS = 5 };
    static const char *const names[HOSTS] = {"a", "b", "c", "d", "e"};
    static struct host hosts[HOSTS];
    serf_agents_run(&agents, 0, "");
    for (int i = 0; i < HOSTS; i++) {
        start_node(&hosts[i], names[i], 0);
    }
    for (int i = 0; i < HOSTS; i++) {
        announce(&hosts[i], "{}");
    }
    for (int i = 0; i < HOSTS; i++) {
        for (int of = 0; of < HOSTS; of++) {
            char line[16];
            snprintf(line, sizeof line, "+%s {}\n", names[of]);
            RUN_UNTIL(i == of || contains(hosts[i].peers, line), 4 * NOTIFY_MS);
        }
    }
    for (int i = 0; i < HOSTS; i++) {
        host_stop(&hosts[i]);
    }
}

TEST(announcement_is_truncated_to_the_room_in_the_agents_tags)
{
    struct host a, b;
    char long_tag[600], about[1024];
    serf_agents_run(&agents, 0, ", \"tags\": {\"role\": \"the host's own\"}");
    memset(long_tag, 'x', sizeof long_tag);
    long_tag[sizeof long_tag - 1] = '\0';
    snprintf(about, sizeof about, "{\"incarnation\":5,\"groups\":[\"g\"],\"tags\":\"%s\"}",
             long_tag);
    start_node(&a, "a", 0);
    start_node(&b, "b", 0);
    announce(&a, about);
    RUN_UNTIL(contains(b.peers, "+a {\"incarnation\":5,\"groups\":[\"g\"]}\n"), NOTIFY_MS);
    RUN_UNTIL(contains(a.logs,
                       "the Serf agent's tags have room for 32 of the 641 bytes that this node "
                       "announces; the announcement is truncated\n"),
              NOTIFY_MS);
    announce(&a, "{\"incarnation\":5}");
    RUN_UNTIL(contains(b.peers, "+a {\"incarnation\":5}\n"), NOTIFY_MS);
    ck_assert_int_eq(count_lines(b.peers, "-a "), 0);
    host_stop(&a);
    host_stop(&b);
}

// The announcement fills the tags to their last byte, or exceeds them by one.
TEST(agent_with_a_tags_file_starts_again, .loops = 2)
{
    static const char frame[] = MARKED "\"incarnation\":5,\"x\":\"\"}";
    const int len = 512 - 2 - (1 + 9 + 3) - (int)strlen(frame) + _i;
    struct host a, b;
    char settings[512], about[1024], line[1100];
    snprintf(settings, sizeof settings, ", \"tags_file\": \"%s/tags.json\"", agents.directory);
    snprintf(about, sizeof about, "{\"incarnation\":5,\"x\":\"%0*d\"}", len, 0);
    snprintf(line, sizeof line, "+a %s\n", _i == 0 ? about : "{\"incarnation\":5}");
    serf_agents_run(&agents, 0, settings);
    start_node(&a, "a", 0);
    start_node(&b, "b", 0);
    announce(&a, about);
    RUN_UNTIL(contains(b.peers, line), NOTIFY_MS);
    if (_i == 0) {
        announce(&b, "{\"incarnation\":6}");
        RUN_UNTIL(contains(b.logs, "no room for this node's presence tag"), NOTIFY_MS);
    }
    ck_assert(!contains(a.logs, "refuses") && !contains(b.logs, "refuses"));
    host_close(&b, true);
    host_stop(&b);
    serf_agents_kill(&agents, 0);
    RUN_UNTIL(!a.is_up, SOON_MS);
    serf_agents_run(&agents, 0, settings);
    RUN_UNTIL(a.is_up, GONE_MS);
    host_stop(&a);
}

// SIGHUP makes the agent reload its tags from its configuration, which removes the node's tag.
TEST(reload_of_an_agent_ends_no_presence)
{
    struct host a, b;
    serf_agents_run(&agents, 0, "");
    serf_agents_run(&agents, 1, "");
    start_node(&a, "a", 0);
    start_node(&b, "b", 1);
    announce(&a, ABOUT);
    RUN_UNTIL(contains(b.peers, "+a " ABOUT "\n"), NOTIFY_MS);
    hosts_run_for(2000); // the transport sets each tag twice
    serf_agents_signal(&agents, 0, SIGHUP);
    hosts_run_for(RESTORE_MS + 3000);
    ck_assert_str_eq(b.peers, "+a " ABOUT "\n");
    host_stop(&a);
    host_stop(&b);
}

// A killed agent loses its tags.
TEST(announcement_is_repeated_after_an_agent_restart)
{
    struct host a, b;
    serf_agents_run(&agents, 0, "");
    serf_agents_run(&agents, 1, "");
    start_node(&a, "a", 0);
    start_node(&b, "b", 1);
    announce(&a, "{}");
    RUN_UNTIL(contains(b.peers, "+a {}\n"), NOTIFY_MS);
    serf_agents_kill(&agents, 0);
    RUN_UNTIL(contains(b.peers, "-a \n"), GONE_MS);
    serf_agents_run(&agents, 0, "");
    RUN_UNTIL(count_lines(b.peers, "+a {}\n") == 2, GONE_MS);
    host_close(&a, true);
    host_stop(&a);
    RUN_UNTIL(count_lines(b.peers, "-a \n") == 2, NOTIFY_MS);
    ck_assert_str_eq(b.logs, "");
    host_stop(&b);
}

// Three nodes share an agent with a newcomer, and leave it too little room. One is alive, one runs
// an old release that does not respond when it is asked whether it is alive, and one has crashed.
TEST(newcomer_deletes_only_the_tag_of_a_crashed_node)
{
    static const char about[] = "{\"incarnation\":9,\"room\":\"for the whole announcement\"}";
    struct host living, newcomer;
    char tags[1024];
    snprintf(tags, sizeof tags,
             ", \"tags\": {\"actor/@/old\": \"{\\\"incarnation\\\":6}\", \"actor/@/dead\": "
             "\"{\\\"keepalive\\\":5,\\\"incarnation\\\":7,\\\"x\\\":\\\"%0300d\\\"}\"}",
             0);
    serf_agents_run(&agents, 0, tags);
    start_node(&living, "living", 0);
    announce(&living, "{\"incarnation\":8}");
    start_node(&newcomer, "new", 0);
    RUN_UNTIL(contains(newcomer.peers, "+living {\"incarnation\":8}\n"), NOTIFY_MS);
    transport_serf_doubt_record(newcomer.transport, "living");
    announce(&newcomer, about);
    RUN_UNTIL(contains(newcomer.logs, "the announcement is truncated"), NOTIFY_MS);
    RUN_UNTIL(contains(living.peers, "-dead \n") && contains(living.peers, about),
              GONE_MS + RESTORE_MS);
    hosts_run_for(4000); // a question to the living node would have timed out by now
    ck_assert_int_eq(count_lines(newcomer.peers, "-"), 1);
    host_stop(&living);
    host_stop(&newcomer);
}

int main(void)
{
    skip_without("serf");
    return test_run("real serf");
}
