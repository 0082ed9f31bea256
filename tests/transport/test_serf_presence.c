// SPDX-License-Identifier: MIT
// Tests how the Serf transport tells who is there (rule H1): the fate of tags, against real
// agents, and against an agent that lists what a test says. conform_serf.c has what all transports
// promise.
#include "asyncactor/actor.h"
#include "fake_agent.h"
#include "harness/test.h"
#include "host.h"
#include "process.h"
#include "serf_agents.h"
#include "transports/transports.h"

#include <errno.h>
#include <signal.h>
#include <string.h>

enum { TOLD_MS = 8000, GONE_MS = 15000, RESTORE_MS = 12000, SEEN_MAX = 1024, ABOUT_MAX = 4096 };

#define MARKED "{\"keepalive\":5,"
#define ABOUT "{" PAIRS
#define TAG MARKED PAIRS
#define PAIRS \
    "\"incarnation\":5,\"groups\":[\"g\"],\"tags\":{\"k\":\"t, {\\\\\\\"\"},\"version\":\"1\"}"

// --- Hosts -------------------------------------------------------------------------------------

static void prepare_host(struct host *host, const char *name, int port)
{
    host_prepare(host, &transport_serf, name);
    host->config.address = "127.0.0.1";
    host->config.port = port;
}

static void announce(struct host *host, const char *about)
{
    ck_assert_int_eq(host_announce(host, about), 0);
}

static int count_lines(const char *text, const char *line)
{
    int count = 0;
    size_t len = strlen(line);
    for (const char *at = text; (at = strstr(at, line)) != NULL; at += len) {
        count++;
    }
    return count;
}

// --- Real agents -------------------------------------------------------------------------------

static struct serf_agents agents;

static void make_agents(void)
{
    serf_agents_init(&agents, "local");
}

static void remove_agents(void)
{
    serf_agents_remove(&agents);
}

static void start_host(struct host *host, const char *name, int agent)
{
    prepare_host(host, name, agents.all[agent].rpc_port);
    host->config.password = SERF_KEY;
    host_open(host);
    RUN_UNTIL(host->is_up, SOON_MS);
}

FIXTURE(.set_up = make_agents, .tear_down = remove_agents, .timeout_s = 60);
CASE("real agents");

// An agent may keep one of two tags that are set at once.
TEST(many_share_an_agent)
{
    enum { HOSTS = 5 };
    static const char *const names[HOSTS] = {"a", "b", "c", "d", "e"};
    static struct host hosts[HOSTS];
    serf_agents_run(&agents, 0, "");
    for (int i = 0; i < HOSTS; i++) {
        start_host(&hosts[i], names[i], 0);
    }
    for (int i = 0; i < HOSTS; i++) {
        announce(&hosts[i], "{}");
    }
    for (int i = 0; i < HOSTS; i++) {
        for (int of = 0; of < HOSTS; of++) {
            char line[16];
            snprintf(line, sizeof line, "+%s {}\n", names[of]);
            RUN_UNTIL(i == of || contains(hosts[i].peers, line), 4 * TOLD_MS);
        }
    }
    for (int i = 0; i < HOSTS; i++) {
        host_stop(&hosts[i]);
    }
}

TEST(takes_what_its_agent_has_room_for)
{
    struct host a, b;
    char long_tag[600], about[1024];
    serf_agents_run(&agents, 0, ", \"tags\": {\"role\": \"the host's own\"}");
    memset(long_tag, 'x', sizeof long_tag);
    long_tag[sizeof long_tag - 1] = '\0';
    snprintf(about, sizeof about, "{\"incarnation\":5,\"groups\":[\"g\"],\"tags\":\"%s\"}",
             long_tag);
    start_host(&a, "a", 0);
    start_host(&b, "b", 0);
    announce(&a, about);
    RUN_UNTIL(contains(b.peers, "+a {\"incarnation\":5,\"groups\":[\"g\"]}\n"), TOLD_MS);
    RUN_UNTIL(contains(a.logs,
                       "the Serf agent's tags have room for 32 of the 641 bytes that this node "
                       "announces; the announcement is truncated\n"),
              TOLD_MS);
    announce(&a, "{\"incarnation\":5}");
    RUN_UNTIL(contains(b.peers, "+a {\"incarnation\":5}\n"), TOLD_MS);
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
    start_host(&a, "a", 0);
    start_host(&b, "b", 0);
    announce(&a, about);
    RUN_UNTIL(contains(b.peers, line), TOLD_MS);
    if (_i == 0) {
        announce(&b, "{\"incarnation\":6}");
        RUN_UNTIL(contains(b.logs, "no room for this node's presence tag"), TOLD_MS);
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

TEST(reload_of_an_agent_ends_no_presence)
{
    struct host a, b;
    serf_agents_run(&agents, 0, "");
    serf_agents_run(&agents, 1, "");
    start_host(&a, "a", 0);
    start_host(&b, "b", 1);
    announce(&a, ABOUT);
    RUN_UNTIL(contains(b.peers, "+a " ABOUT "\n"), TOLD_MS);
    hosts_run_for(2000); // the tag is set twice
    serf_agents_signal(&agents, 0, SIGHUP);
    hosts_run_for(RESTORE_MS + 3000);
    ck_assert_str_eq(b.peers, "+a " ABOUT "\n");
    host_stop(&a);
    host_stop(&b);
}

// Its tags are gone with it; the others hear of it again when it is back.
TEST(announces_again_when_its_agent_is_back)
{
    struct host a, b;
    serf_agents_run(&agents, 0, "");
    serf_agents_run(&agents, 1, "");
    start_host(&a, "a", 0);
    start_host(&b, "b", 1);
    announce(&a, "{}");
    RUN_UNTIL(contains(b.peers, "+a {}\n"), TOLD_MS);
    serf_agents_kill(&agents, 0);
    RUN_UNTIL(contains(b.peers, "-a \n"), GONE_MS);
    serf_agents_run(&agents, 0, "");
    RUN_UNTIL(count_lines(b.peers, "+a {}\n") == 2, GONE_MS);
    host_close(&a, true);
    host_stop(&a);
    RUN_UNTIL(count_lines(b.peers, "-a \n") == 2, TOLD_MS);
    ck_assert_str_eq(b.logs, "");
    host_stop(&b);
}

// Of three that share an agent with a newcomer, one lives, one is of a release that does not
// respond, and one has crashed. They leave the newcomer too little room.
TEST(deletes_only_the_tag_of_a_crashed_node)
{
    static const char about[] = "{\"incarnation\":9,\"room\":\"for the whole announcement\"}";
    struct host living, newcomer;
    char tags[1024];
    snprintf(tags, sizeof tags,
             ", \"tags\": {\"actor/@/old\": \"{\\\"incarnation\\\":6}\", \"actor/@/dead\": "
             "\"{\\\"keepalive\\\":5,\\\"incarnation\\\":7,\\\"x\\\":\\\"%0300d\\\"}\"}",
             0);
    serf_agents_run(&agents, 0, tags);
    start_host(&living, "living", 0);
    announce(&living, "{\"incarnation\":8}");
    start_host(&newcomer, "new", 0);
    RUN_UNTIL(contains(newcomer.peers, "+living {\"incarnation\":8}\n"), TOLD_MS);
    transport_serf_doubt_record(newcomer.transport, "living");
    announce(&newcomer, about);
    RUN_UNTIL(contains(newcomer.logs, "the announcement is truncated"), TOLD_MS);
    RUN_UNTIL(contains(living.peers, "-dead \n") && contains(living.peers, about),
              GONE_MS + RESTORE_MS);
    hosts_run_for(4000); // a question for the living one would have run out by now
    ck_assert_int_eq(count_lines(newcomer.peers, "-"), 1);
    host_stop(&living);
    host_stop(&newcomer);
}

// --- An agent that lists what a test says ------------------------------------------------------

FIXTURE(.timeout_s = 60);
CASE("its own tag");

static struct fake_agent fake;

// A host that is yet to be opened, and its agent on the same loop.
static void prepare_fake(struct host *host)
{
    prepare_host(host, "a", 0);
    fake_agent_start(&fake, &host->loop);
    host->config.port = fake.port;
}

static void open_fake(struct host *host)
{
    host_open(host);
    RUN_UNTIL(host->is_up, SOON_MS);
}

static void start_fake(struct host *host)
{
    prepare_fake(host);
    open_fake(host);
}

static void await_list(int lists)
{
    RUN_UNTIL(fake.lists >= lists, TOLD_MS);
    hosts_run_for(50);
}

static void list_again(void)
{
    int lists = fake.lists;
    fake_agent_tell(&fake, NULL);
    await_list(lists + 1);
}

// Waits for the lines, and checks that no others have come.
static void assert_told(const struct host *host, const char *lines)
{
    RUN_UNTIL(strlen(host->peers) >= strlen(lines), TOLD_MS);
    ck_assert_str_eq(host->peers, lines);
}

static void stop_fake(struct host *host)
{
    host_close(host, false);
    RUN_UNTIL(host->closeds == 1, 2000);
    fake_agent_stop(&fake);
    host_stop(host);
}

static void set_tag(int number, const char *agent, const char *key, const char *text)
{
    fake.tags[number] = (struct fake_tag){agent, key, text};
}

TEST(removes_its_tag_at_the_end, .loops = 2)
{
    struct host a;
    start_fake(&a);
    announce(&a, ABOUT);
    RUN_UNTIL(contains(fake.set, "actor/@/a " TAG "\n"), SOON_MS);
    host_close(&a, _i != 0);
    RUN_UNTIL(contains(fake.set, "-actor/@/a\n"), SOON_MS);
    ck_assert_int_eq(count_lines(fake.set, "actor/@left/a 5\n"), _i);
    stop_fake(&a);
}

// An agent that does not answer holds nobody up.
TEST(ends_though_its_agent_does_not)
{
    struct host a;
    start_fake(&a);
    announce(&a, "{}");
    RUN_UNTIL(fake.set[0] != '\0', SOON_MS);
    fake.ignored = "tags";
    host_close(&a, true);
    RUN_UNTIL(a.closeds == 1, 1000);
    stop_fake(&a);
}

TEST(nothing_announced_is_nothing_to_remove)
{
    struct host a;
    start_fake(&a);
    await_list(1);
    host_close(&a, true);
    RUN_UNTIL(a.closeds == 1, 400);
    ck_assert_str_eq(fake.set, "");
    stop_fake(&a);
}

// Gives the agent a tag that leaves `room` bytes for the text of this node's, which is over 31.
static void leave_room(size_t room)
{
    static char filler[512];
    size_t len = 512 - 2 - (1 + strlen("role") + 3) - (1 + strlen("actor/@/a") + 3) - room;
    memset(filler, 'x', len);
    filler[len] = '\0';
    set_tag(0, FAKE_AGENT_NAME, "role", filler);
}

TEST(leaves_out_what_stands_last)
{
    struct host a;
    start_fake(&a);
    leave_room(strlen(TAG) - 1);
    announce(&a, ABOUT);
    RUN_UNTIL(contains(fake.set,
                       "actor/@/a " MARKED "\"incarnation\":5,\"groups\":[\"g\"],\"tags\":{\"k\":"
                       "\"t, {\\\\\\\"\"}}\n"),
              SOON_MS);
    leave_room(34);
    announce(&a, ABOUT);
    RUN_UNTIL(contains(fake.set, "actor/@/a " MARKED "\"incarnation\":5}\n"), SOON_MS);
    ck_assert(!contains(fake.set, TAG));
    leave_room(34);
    announce(&a, "no object");
    RUN_UNTIL(contains(fake.set, "actor/@/a no object\n"), SOON_MS);
    ck_assert_int_eq(a.downs, 0);
    stop_fake(&a);
}

TEST(full_agent_gets_neither_tag_nor_farewell)
{
    struct host a;
    start_fake(&a);
    leave_room(2);
    announce(&a, ABOUT);
    RUN_UNTIL(contains(a.logs, "no room for this node's presence tag"), SOON_MS);
    host_close(&a, true);
    RUN_UNTIL(a.closeds == 1, SOON_MS);
    ck_assert_str_eq(fake.set, "-actor/@/a\n");
    stop_fake(&a);
}

// Another client has taken the room since the list.
TEST(refused_tag_is_followed_by_an_accepted_request)
{
    struct host a;
    start_fake(&a);
    fake.tag_max = 5;
    announce(&a, ABOUT);
    RUN_UNTIL(contains(a.logs,
                       "the Serf agent refuses this node's presence tag (\"Encoded length of "
                       "tags exceeds limit of 512 bytes\")\n"),
              SOON_MS);
    RUN_UNTIL(contains(fake.set, "-actor/@left/a\n"), SOON_MS);
    fake.tag_max = 0;
    RUN_UNTIL(contains(fake.set, TAG), TOLD_MS);
    stop_fake(&a);
}

TEST(what_is_too_long_is_not_announced)
{
    struct host a;
    char about[ABOUT_MAX + 2];
    start_fake(&a);
    memset(about, 'x', ABOUT_MAX + 1);
    about[ABOUT_MAX + 1] = '\0';
    ck_assert_int_eq(host_announce(&a, about), -EMSGSIZE);
    ck_assert_str_eq(fake.set, "");
    stop_fake(&a);
}

// Twice each time, since agents gossip.
TEST(sets_a_tag_again_that_is_missing)
{
    struct host a;
    start_fake(&a);
    announce(&a, "{}");
    RUN_UNTIL(count_lines(fake.set, "actor/@/a {}\n") == 2, SOON_MS);
    list_again();
    RUN_UNTIL(count_lines(fake.set, "actor/@/a {}\n") == 4, 6000);
    set_tag(0, "agent", "actor/@/a", "of another process of this name");
    list_again();
    hosts_run_for(4500);
    ck_assert_int_eq(count_lines(fake.set, "actor/@/a {}\n"), 4);
    stop_fake(&a);
}

// --- What an agent lists -----------------------------------------------------------------------

CASE("the list");

TEST(tells_each_change_once)
{
    struct host a;
    prepare_fake(&a);
    set_tag(0, "first", "actor/@/b", "{\"n\":1}");
    set_tag(1, "first", "actor/@/c", "{\"n\":2}");
    open_fake(&a);
    await_list(1);
    list_again();
    assert_told(&a, "+c {\"n\":2}\n+b {\"n\":1}\n");
    a.peers[0] = '\0';
    fake.tags[0].text = "{\"n\":3}";
    list_again();
    assert_told(&a, "+b {\"n\":3}\n");
    a.peers[0] = '\0';
    fake.tags[1].agent = NULL;
    list_again();
    list_again();
    assert_told(&a, "-c \n");
    stop_fake(&a);
}

// The farewell is that of an earlier process.
TEST(tag_that_vanishes_from_a_living_agent_is_gone_after_a_wait)
{
    struct host a;
    prepare_fake(&a);
    set_tag(0, "first", "actor/@/b", MARKED "\"incarnation\":7}");
    open_fake(&a);
    assert_told(&a, "+b {\"incarnation\":7}\n");
    set_tag(0, "first", "actor/@left/b", "6");
    list_again();
    hosts_run_for(RESTORE_MS / 2);
    ck_assert(!contains(a.peers, "-b"));
    RUN_UNTIL(contains(a.peers, "-b \n"), RESTORE_MS);
    stop_fake(&a);
}

TEST(tag_that_vanishes_is_gone_with_its_agent)
{
    struct host a;
    prepare_fake(&a);
    set_tag(0, "first", "actor/@/b", MARKED "\"incarnation\":7}");
    open_fake(&a);
    assert_told(&a, "+b {\"incarnation\":7}\n");
    set_tag(0, "first", "role", "web");
    list_again();
    set_tag(0, "second", "role", "web");
    list_again();
    assert_told(&a, "+b {\"incarnation\":7}\n-b \n");
    stop_fake(&a);
}

// As when a node was started again elsewhere, and its tag was left behind.
TEST(who_has_two_agents_is_gone_with_the_last)
{
    struct host a;
    prepare_fake(&a);
    set_tag(0, "first", "actor/@/b", "{\"n\":1}");
    set_tag(1, "second", "actor/@/b", "{\"n\":2}");
    open_fake(&a);
    await_list(1);
    RUN_UNTIL(a.peers[0] != '\0', TOLD_MS);
    a.peers[0] = '\0';
    fake.tags[1].agent = NULL;
    list_again();
    assert_told(&a, "+b {\"n\":1}\n");
    fake.tags[0].agent = NULL;
    list_again();
    assert_told(&a, "+b {\"n\":1}\n-b \n");
    stop_fake(&a);
}

TEST(passes_over_tags_that_are_none_of_these)
{
    struct host a;
    static char long_text[ABOUT_MAX + 2], long_key[128] = "actor/@/";
    prepare_fake(&a);
    memset(long_text, 'x', ABOUT_MAX + 1);
    memset(long_key + strlen("actor/@/"), 'n', 65);
    set_tag(0, "agent", "role", "b");
    set_tag(1, "agent", "actor/@/", "{}");
    set_tag(2, "agent", "actor/@", "{}");
    set_tag(3, "agent", "fleet/@/b", "{}");
    set_tag(4, "agent", "actor/@/b", long_text);
    set_tag(5, "agent", long_key, "{}");
    set_tag(6, "agent", "actor/@/a", "{}");
    set_tag(7, "agent", "", "");
    set_tag(8, "agent", "actor/@/c", "");
    open_fake(&a);
    await_list(1);
    assert_told(&a, "+c \n");
    stop_fake(&a);
}

static int told; // lines of one host

static void count_told(struct host *host)
{
    host->peers[0] = '\0';
    told++;
}

TEST(keeps_so_many_and_no_more)
{
    enum { TAGS = FAKE_TAGS_MAX - 1 };
    static char keys[TAGS][16];
    struct host a;
    prepare_fake(&a);
    for (int i = 0; i < TAGS; i++) {
        snprintf(keys[i], sizeof keys[i], "actor/@/n%d", i);
        set_tag(i, "agent", keys[i], "{}");
    }
    a.in_peer = count_told;
    host_open(&a);
    RUN_UNTIL(told == SEEN_MAX, TOLD_MS);
    list_again();
    ck_assert_int_eq(told, SEEN_MAX);
    fake.tags[0].agent = NULL;
    list_again();
    RUN_UNTIL(told >= 2 * SEEN_MAX, TOLD_MS);
    ck_assert_int_eq(told, 2 * SEEN_MAX);
    stop_fake(&a);
}

static void close_it(struct host *host)
{
    host_close(host, true);
}

TEST(may_be_closed_while_it_tells)
{
    struct host a;
    prepare_fake(&a);
    set_tag(0, "agent", "actor/@/b", "{}");
    set_tag(1, "agent", "actor/@/c", "{}");
    a.in_peer = close_it;
    host_open(&a);
    announce(&a, "{}");
    RUN_UNTIL(a.closeds == 1, SOON_MS);
    ck_assert_str_eq(a.peers, "+c {}\n");
    stop_fake(&a);
}

// --- Farewells ---------------------------------------------------------------------------------

CASE("farewells");

static void note_farewell(void *context, const char *name, uint64_t incarnation)
{
    struct host *host = context;
    size_t used = strlen(host->peers);
    snprintf(host->peers + used, sizeof host->peers - used, "left %s %d\n", name, (int)incarnation);
}

// The second run has it only in the event, as when the node's agent has stopped too.
TEST(farewell_precedes_the_end_of_presence, .loops = 2)
{
    static const struct fake_tag farewell = {"first", "actor/@left/b", "7"};
    struct host a;
    prepare_fake(&a);
    set_tag(0, "first", "actor/@/b", MARKED "\"incarnation\":7}");
    open_fake(&a);
    transport_serf_watch_farewells(a.transport, note_farewell);
    assert_told(&a, "+b {\"incarnation\":7}\n");
    fake.tags[0] = _i == 0 ? farewell : (struct fake_tag){0};
    fake_agent_tell(&fake, _i == 0 ? NULL : &farewell);
    assert_told(&a, "+b {\"incarnation\":7}\nleft b 7\n-b \n");
    stop_fake(&a);
}

static void close_at_farewell(void *context, const char *name, uint64_t incarnation)
{
    note_farewell(context, name, incarnation);
    host_close(context, false);
}

TEST(may_be_closed_at_a_farewell, .loops = 2)
{
    struct host a;
    start_fake(&a);
    await_list(1);
    transport_serf_watch_farewells(a.transport, close_at_farewell);
    set_tag(0, "first", "actor/@left/b", "7");
    set_tag(1, "first", "actor/@left/c", "8");
    fake_agent_tell(&fake, _i == 0 ? NULL : &fake.tags[0]);
    RUN_UNTIL(a.closeds == 1, SOON_MS);
    ck_assert_str_eq(a.peers, "left b 7\n");
    stop_fake(&a);
}

TEST(deletes_excess_farewells_of_its_own_agent)
{
    static const char *const keys[] = {"actor/@left/b", "actor/@left/c", "actor/@left/d",
                                       "actor/@left/e"};
    struct host a;
    prepare_fake(&a);
    set_tag(0, "another", "actor/@left/x", "7");
    for (int i = 0; i < 4; i++) {
        set_tag(i + 1, FAKE_AGENT_NAME, keys[i], "7");
    }
    open_fake(&a);
    RUN_UNTIL(fake.set[0] != '\0', SOON_MS);
    list_again();
    ck_assert_str_eq(fake.set, "-actor/@left/b\n");
    stop_fake(&a);
}

// --- Agents that are of no use for this --------------------------------------------------------

CASE("of no use");

static void expect_loss(struct host *host, const char *reason)
{
    char line[256];
    snprintf(line, sizeof line, "cannot list peers or announce this node: %s\n", reason);
    RUN_UNTIL(contains(host->logs, line), 12000);
    ck_assert_int_eq(host->downs, 0);
}

// Beacons go on, and it tries again.
TEST(goes_on_without_a_list)
{
    struct host a;
    static const char reason[] =
        "the Serf agent refuses a standard RPC request (\"Unsupported command\")";
    prepare_fake(&a);
    fake.refused = "members-filtered";
    fake.words = "Unsupported command";
    host_open(&a);
    host_join(&a, "g");
    RUN_UNTIL(a.is_up, SOON_MS);
    expect_loss(&a, reason);
    fake_agent_send_event(&fake, "actor.g", 1, "a beacon");
    RUN_UNTIL(a.messages == 1, SOON_MS);
    set_tag(0, "agent", "actor/@/b", "{}");
    fake.refused = NULL;
    RUN_UNTIL(contains(a.peers, "+b {}\n"), 12000);
    ck_assert_int_eq(count_lines(a.logs, reason), 1);
    stop_fake(&a);
}

TEST(goes_on_without_a_tag)
{
    struct host a;
    prepare_fake(&a);
    fake.refused = "tags";
    fake.words = "the file is read-only";
    host_open(&a);
    announce(&a, ABOUT);
    RUN_UNTIL(
        contains(a.logs,
                 "the Serf agent refuses this node's presence tag (\"the file is read-only\")\n"),
        SOON_MS);
    list_again();
    hosts_run_for(4500);
    ck_assert_int_eq(count_lines(a.logs, "read-only"), 1);
    ck_assert_int_eq(a.downs, 0);
    fake.refused = NULL;
    list_again();
    RUN_UNTIL(contains(fake.set, TAG), 5000);
    stop_fake(&a);
}

static const struct nonsense {
    const char *bytes;
    size_t len;
    const char *reason;
} nonsense[] = {
    {"\xc1", 1, "the Serf agent sent a malformed response"},
    {"\xdd\xff\xff\xff\xff", 5, "the Serf agent sends a message of over 512 KiB"},
    {"\x82\xa5"
     "Error\xa0\xa3"
     "Seq\x08",
     13, "the Serf agent sent an unexpected response"},
};

TEST(leaves_an_agent_that_talks_nonsense, .loops = sizeof nonsense / sizeof *nonsense)
{
    struct host a;
    start_fake(&a);
    await_list(1);
    fake_agent_send_presence(&fake, nonsense[_i].bytes, nonsense[_i].len);
    expect_loss(&a, nonsense[_i].reason);
    await_list(2);
    stop_fake(&a);
}

static const struct nonsense no_lists[] = {
    {"\x80", 1, ""},
    {"\x81\xa7"
     "Members\x80",
     10, ""},
    {"\x81\xa7"
     "Members\x91\x80",
     11, ""},
    {"\x81\xa7"
     "Members\x91\xc0",
     11, ""},
};

TEST(leaves_an_agent_that_lists_nonsense, .loops = sizeof no_lists / sizeof *no_lists)
{
    struct host a;
    start_fake(&a);
    await_list(1);
    fake.ignored = "members-filtered";
    list_again();
    fake_agent_answer(&fake, no_lists[_i].bytes, no_lists[_i].len);
    fake.ignored = NULL;
    expect_loss(&a, "the Serf agent sent a malformed member list");
    stop_fake(&a);
}

int main(void)
{
    skip_without("serf");
    return test_run("serf presence");
}
