// SPDX-License-Identifier: MIT
// Tests how the Serf transport reports who is there (rule H1). conform_serf.c tests what all
// transports have in common.
//
// In this file, an agent is a Serf agent. A node announces itself with the tag actor/@/NAME on its
// agent, whose tags may have 512 bytes in all. On an orderly close, the node leaves a farewell: the
// tag actor/@left/NAME with its incarnation, the number that identifies its process.
//
// The tests set the member list of a fake agent (fake_agent.h); test_serf_real.c has those with
// real ones. Each node is a `struct host` (host.h), whose `peers` has a line for each presence
// notification: "+NAME ANNOUNCEMENT" for a node that is here, and "-NAME " for one that is gone.
#include "asyncactor/actor.h"
#include "fake_agent.h"
#include "harness/test.h"
#include "host.h"
#include "serf_hosts.h"
#include "transports/transports.h"

#include <errno.h>
#include <string.h>

enum { SEEN_MAX = 1024, ABOUT_MAX = 4096 };

// --- The node's own tag, on a fake agent -------------------------------------------------------

FIXTURE(.timeout_s = 60);
CASE("its own tag");

static struct fake_agent fake;

// Prepares a host without opening it, and starts a fake agent on the host's loop.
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

// Waits until the transport has requested the member list `lists` times in all.
static void await_list(int lists)
{
    RUN_UNTIL(fake.lists >= lists, NOTIFY_MS);
    hosts_run_for(50);
}

// Sends a membership event, which makes the transport request the member list again.
static void list_again(void)
{
    int lists = fake.lists;
    fake_agent_send_member_event(&fake, NULL);
    await_list(lists + 1);
}

// Waits for these presence notifications, and checks that no others have arrived.
static void assert_notified(const struct host *host, const char *lines)
{
    RUN_UNTIL(strlen(host->peers) >= strlen(lines), NOTIFY_MS);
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

TEST(close_removes_the_tag_and_leaves_a_farewell_only_if_orderly, .loops = 2)
{
    struct host a;
    start_fake(&a);
    announce(&a, ABOUT);
    RUN_UNTIL(contains(fake.tag_changes, "actor/@/a " TAG "\n"), SOON_MS);
    ck_assert_str_eq(a.logs, "");
    host_close(&a, _i != 0);
    RUN_UNTIL(contains(fake.tag_changes, "-actor/@/a\n"), SOON_MS);
    ck_assert_int_eq(count_lines(fake.tag_changes, "actor/@left/a 5\n"), _i);
    stop_fake(&a);
}

TEST(failed_program_leaves_no_farewell)
{
    struct host a;
    start_fake(&a);
    announce(&a, ABOUT);
    RUN_UNTIL(contains(fake.tag_changes, "actor/@/a " TAG "\n"), SOON_MS);
    transport_serf_prepare_leave(a.transport, "g", true);
    host_close(&a, true);
    RUN_UNTIL(contains(fake.tag_changes, "-actor/@/a\n"), SOON_MS);
    ck_assert(!contains(fake.tag_changes, "@left"));
    stop_fake(&a);
}

TEST(close_completes_although_the_agent_ignores_the_tag_request)
{
    struct host a;
    start_fake(&a);
    announce(&a, "{}");
    RUN_UNTIL(fake.tag_changes[0] != '\0', SOON_MS);
    fake.ignored = "tags";
    host_close(&a, true);
    hosts_run_for(20);
    ck_assert_int_eq(a.closeds, 0);
    RUN_UNTIL(a.closeds == 1, 1000);
    stop_fake(&a);
}

// The close has nothing to wait for, so it needs only a few iterations of the loop.
TEST(close_without_an_announcement_is_immediate_and_changes_no_tag)
{
    struct host a;
    start_fake(&a);
    await_list(1);
    host_close(&a, true);
    for (int i = 0; i < 10; i++) {
        hosts_turn(0);
    }
    ck_assert_int_eq(a.closeds, 1);
    RUN_UNTIL(fake.presence == NULL, SOON_MS);
    ck_assert_str_eq(fake.tag_changes, "");
    stop_fake(&a);
}

// Gives the agent a tag that leaves `room` bytes for the text of this node's tag. The sum assumes a
// text of over 31 bytes, whose MessagePack header has 3 bytes.
static void leave_room(size_t room)
{
    static char filler[512];
    size_t len = 512 - 2 - (1 + strlen("role") + 3) - (1 + strlen("actor/@/a") + 3) - room;
    memset(filler, 'x', len);
    filler[len] = '\0';
    set_tag(0, FAKE_AGENT_NAME, "role", filler);
}

TEST(truncation_omits_the_last_pairs_of_the_announcement)
{
    struct host a;
    start_fake(&a);
    leave_room(strlen(TAG) - 1);
    announce(&a, ABOUT);
    RUN_UNTIL(contains(fake.tag_changes,
                       "actor/@/a " MARKED "\"incarnation\":5,\"groups\":[\"g\"],\"tags\":{\"k\":"
                       "\"t, {\\\\\\\"\"}}\n"),
              SOON_MS);
    leave_room(34);
    announce(&a, ABOUT);
    RUN_UNTIL(contains(fake.tag_changes, "actor/@/a " MARKED "\"incarnation\":5}\n"), SOON_MS);
    ck_assert(!contains(fake.tag_changes, TAG));
    leave_room(34);
    announce(&a, "no object");
    RUN_UNTIL(contains(fake.tag_changes, "actor/@/a no object\n"), SOON_MS);
    ck_assert_int_eq(a.downs, 0);
    stop_fake(&a);
}

// A text of over 31 bytes, and a map of over 15 tags, have a header of 3 bytes instead of 1.
static const struct {
    int count;
    const char *text;
    size_t bytes;
} more_tags[] = {
    {1, "a text that has exactly 31 byte", 2 + 1 + 31},
    {1, "a text that has exactly 32 bytes", 2 + 3 + 32},
    {13, "", 39},
    {14, "", 42 + 2},
};

// The tag fits exactly in the even runs. Its earlier text and the tags of other agents take no
// room.
TEST(tag_fills_the_agents_512_bytes_exactly, .loops = 2 * sizeof more_tags / sizeof *more_tags)
{
    struct host a;
    prepare_fake(&a);
    leave_room(strlen(TAG) + more_tags[_i / 2].bytes - (size_t)_i % 2);
    set_tag(1, FAKE_AGENT_NAME, "actor/@/a", TAG);
    set_tag(2, "another", "role", "web");
    for (int i = 0; i < more_tags[_i / 2].count; i++) {
        set_tag(3 + i, FAKE_AGENT_NAME, "k", more_tags[_i / 2].text);
    }
    open_fake(&a);
    announce(&a, ABOUT);
    RUN_UNTIL(count_lines(fake.tag_changes, "actor/@/a ") == 2, SOON_MS);
    ck_assert_int_eq(contains(fake.tag_changes, TAG), _i % 2 == 0);
    ck_assert_int_eq(count_lines(a.logs, "the announcement is truncated"), _i % 2);
    stop_fake(&a);
}

#define LABELLED "\"incarnation\":5,\"tags\":{"
#define LABEL_1 "\"site\":\"north, {east}\""
#define LABEL_2 ",\"say\":\"\\\",\""

static const struct {
    const char *tag, *warning;
} label_cuts[] = {
    {MARKED LABELLED LABEL_1 LABEL_2 "}}", NULL},
    {MARKED LABELLED LABEL_1 "}}", "no room for the last 1 of this node's labels"},
    {MARKED LABELLED "}}", "no room for the last 2 of this node's labels"},
    {MARKED "\"incarnation\":5}", "no room for the last 2 of this node's labels"},
};

TEST(labels_are_dropped_one_by_one_with_one_warning,
     .loops = sizeof label_cuts / sizeof *label_cuts)
{
    struct host a;
    prepare_fake(&a);
    leave_room(strlen(label_cuts[_i].tag));
    open_fake(&a);
    announce(&a, "{" LABELLED LABEL_1 LABEL_2 "},\"addresses\":[\"10.0.0.1\",\"::2\"]}");
    RUN_UNTIL(count_lines(fake.tag_changes, "actor/@/a ") == 2, SOON_MS);
    ck_assert_msg(contains(fake.tag_changes, label_cuts[_i].tag), "%s", fake.tag_changes);
    ck_assert_int_eq(count_lines(a.logs, "labels;"), label_cuts[_i].warning != NULL);
    ck_assert(label_cuts[_i].warning == NULL || contains(a.logs, label_cuts[_i].warning));
    stop_fake(&a);
}

TEST(truncated_tag_grows_when_a_neighbours_tag_vanishes)
{
    struct host a;
    prepare_fake(&a);
    leave_room(strlen(TAG));
    set_tag(1, FAKE_AGENT_NAME, "actor/@/a", MARKED "\"incarnation\":5}");
    set_tag(2, FAKE_AGENT_NAME, "actor/@left/b", "7");
    open_fake(&a);
    announce(&a, ABOUT);
    RUN_UNTIL(count_lines(fake.tag_changes, "actor/@/a ") == 2, SOON_MS);
    ck_assert(!contains(fake.tag_changes, TAG));
    fake.tags[2].agent = NULL;
    list_again();
    RUN_UNTIL(contains(fake.tag_changes, TAG), SOON_MS);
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
    ck_assert_str_eq(fake.tag_changes, "-actor/@/a\n");
    stop_fake(&a);
}

// Another client has taken the room since the last member list. A real agent writes even a refused
// tag to its tags file, and only an accepted request repairs that file.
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
    RUN_UNTIL(contains(fake.tag_changes, "-actor/@left/a\n"), SOON_MS);
    fake.tag_max = 0;
    RUN_UNTIL(contains(fake.tag_changes, TAG), NOTIFY_MS);
    stop_fake(&a);
}

TEST(oversized_announcement_is_rejected)
{
    struct host a;
    char about[ABOUT_MAX + 2];
    start_fake(&a);
    memset(about, 'x', ABOUT_MAX + 1);
    about[ABOUT_MAX + 1] = '\0';
    ck_assert_int_eq(host_announce(&a, about), -EMSGSIZE);
    ck_assert_str_eq(fake.tag_changes, "");
    stop_fake(&a);
}

// The transport sets a tag twice each time, because gossip may miss an agent. It leaves the tag
// alone once another process of the same name has set it.
TEST(tag_that_is_missing_from_the_member_list_is_set_again)
{
    struct host a;
    start_fake(&a);
    announce(&a, "{}");
    RUN_UNTIL(count_lines(fake.tag_changes, "actor/@/a {}\n") == 2, SOON_MS);
    list_again();
    RUN_UNTIL(count_lines(fake.tag_changes, "actor/@/a {}\n") == 4, 6000);
    set_tag(0, "agent", "actor/@/a", "of another process of this name");
    list_again();
    hosts_run_for(4500);
    ck_assert_int_eq(count_lines(fake.tag_changes, "actor/@/a {}\n"), 4);
    stop_fake(&a);
}

// --- The member list ---------------------------------------------------------------------------

CASE("the list");

TEST(each_change_in_the_member_list_is_reported_once)
{
    struct host a;
    prepare_fake(&a);
    set_tag(0, "first", "actor/@/b", "{\"n\":1}");
    set_tag(1, "first", "actor/@/c", "{\"n\":2}");
    open_fake(&a);
    await_list(1);
    list_again();
    assert_notified(&a, "+c {\"n\":2}\n+b {\"n\":1}\n");
    a.peers[0] = '\0';
    fake.tags[0].text = "{\"n\":3}";
    list_again();
    assert_notified(&a, "+b {\"n\":3}\n");
    a.peers[0] = '\0';
    fake.tags[1].agent = NULL;
    list_again();
    list_again();
    assert_notified(&a, "-c \n");
    stop_fake(&a);
}

TEST(change_during_a_list_causes_another_list)
{
    static const char no_members[] = "\x81\xa7Members\x90";
    struct host a;
    start_fake(&a);
    await_list(1);
    fake.ignored = "members-filtered";
    list_again();
    fake.ignored = NULL;
    set_tag(0, "first", "actor/@/b", "{}");
    fake_agent_send_member_event(&fake, &fake.tags[0]);
    fake_agent_send_list(&fake, no_members, strlen(no_members));
    assert_notified(&a, "+b {}\n");
    hosts_run_for(100);
    ck_assert_int_eq(fake.lists, 3);
    stop_fake(&a);
}

TEST(peers_and_own_tag_are_renewed_after_a_reconnection)
{
    struct host a;
    start_fake(&a);
    set_tag(0, "first", "actor/@/b", "{}");
    set_tag(1, FAKE_AGENT_NAME, "actor/@/a", TAG);
    announce(&a, ABOUT);
    RUN_UNTIL(count_lines(fake.tag_changes, TAG) == 2, SOON_MS);
    fake_agent_drop(&fake);
    RUN_UNTIL(count_lines(fake.tag_changes, TAG) == 4, SOON_MS);
    assert_notified(&a, "+b {}\n+b {}\n");
    stop_fake(&a);
}

// A reload makes an agent drop its tags. In the second run, a new process of b then sets the tag.
TEST(tag_that_returns_in_time_is_never_gone, .loops = 2)
{
    struct host a;
    prepare_fake(&a);
    set_tag(0, "first", "actor/@/b", MARKED "\"incarnation\":7}");
    open_fake(&a);
    assert_notified(&a, "+b {\"incarnation\":7}\n");
    a.peers[0] = '\0';
    set_tag(0, "first", "role", "web");
    list_again();
    list_again();
    set_tag(1, "first", "actor/@/b",
            _i == 0 ? MARKED "\"incarnation\":7}" : MARKED "\"incarnation\":8}");
    list_again();
    hosts_run_for(RESTORE_MS + 1000);
    assert_notified(&a, _i == 0 ? "" : "+b {\"incarnation\":8}\n");
    stop_fake(&a);
}

// The farewell names an earlier process of b, so it does not shorten the wait.
TEST(tag_that_vanishes_from_a_living_agent_is_gone_after_a_wait)
{
    struct host a;
    prepare_fake(&a);
    set_tag(0, "first", "actor/@/b", MARKED "\"incarnation\":7}");
    open_fake(&a);
    assert_notified(&a, "+b {\"incarnation\":7}\n");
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
    assert_notified(&a, "+b {\"incarnation\":7}\n");
    set_tag(0, "first", "role", "web");
    list_again();
    set_tag(0, "second", "role", "web");
    list_again();
    assert_notified(&a, "+b {\"incarnation\":7}\n-b \n");
    stop_fake(&a);
}

// This happens when a node restarts on another host, and its old tag stays behind.
TEST(node_with_tags_on_two_agents_is_gone_only_when_both_are)
{
    struct host a;
    prepare_fake(&a);
    set_tag(0, "first", "actor/@/b", "{\"n\":1}");
    set_tag(1, "second", "actor/@/b", "{\"n\":2}");
    open_fake(&a);
    await_list(1);
    RUN_UNTIL(a.peers[0] != '\0', NOTIFY_MS);
    a.peers[0] = '\0';
    fake.tags[1].agent = NULL;
    list_again();
    assert_notified(&a, "+b {\"n\":1}\n");
    fake.tags[0].agent = NULL;
    list_again();
    assert_notified(&a, "+b {\"n\":1}\n-b \n");
    stop_fake(&a);
}

TEST(foreign_invalid_and_own_tags_are_ignored)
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
    assert_notified(&a, "+c \n");
    stop_fake(&a);
}

static int notifications;

static void count_notification(struct host *host)
{
    host->peers[0] = '\0';
    notifications++;
}

TEST(at_most_1024_peers_are_tracked)
{
    enum { TAGS = FAKE_TAGS_MAX - 1 };
    static char keys[TAGS][16];
    struct host a;
    prepare_fake(&a);
    for (int i = 0; i < TAGS; i++) {
        snprintf(keys[i], sizeof keys[i], "actor/@/n%d", i);
        set_tag(i, "agent", keys[i], "{}");
    }
    a.in_peer = count_notification;
    host_open(&a);
    RUN_UNTIL(notifications == SEEN_MAX, NOTIFY_MS);
    list_again();
    ck_assert_int_eq(notifications, SEEN_MAX);
    fake.tags[0].agent = NULL;
    list_again();
    RUN_UNTIL(notifications >= 2 * SEEN_MAX, NOTIFY_MS);
    ck_assert_int_eq(notifications, 2 * SEEN_MAX);
    stop_fake(&a);
}

static void close_orderly(struct host *host)
{
    host_close(host, true);
}

// The close lasts, because the packet's echo never arrives.
static void close_after_a_packet(struct host *host)
{
    host_join(host, "g");
    host_say(host, "g", "bye");
    host_close(host, true);
}

TEST(close_inside_peer_callback_ends_the_notifications, .loops = 2)
{
    struct host a;
    prepare_fake(&a);
    set_tag(0, "agent", "actor/@/b", "{}");
    set_tag(1, "agent", "actor/@/c", "{}");
    a.in_peer = _i == 0 ? close_orderly : close_after_a_packet;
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

// In the second run, only the membership event has the farewell, as when the node's agent has
// stopped too.
TEST(farewell_precedes_the_end_of_presence, .loops = 2)
{
    static const struct fake_tag farewell = {"first", "actor/@left/b", "7"};
    struct host a;
    prepare_fake(&a);
    set_tag(0, "first", "actor/@/b", MARKED "\"incarnation\":7}");
    open_fake(&a);
    transport_serf_watch_farewells(a.transport, note_farewell);
    assert_notified(&a, "+b {\"incarnation\":7}\n");
    fake.tags[0] = _i == 0 ? farewell : (struct fake_tag){0};
    fake_agent_send_member_event(&fake, _i == 0 ? NULL : &farewell);
    assert_notified(&a, "+b {\"incarnation\":7}\nleft b 7\n-b \n");
    stop_fake(&a);
}

static void close_at_farewell(void *context, const char *name, uint64_t incarnation)
{
    note_farewell(context, name, incarnation);
    host_close(context, false);
}

TEST(close_inside_farewell_callback_ends_the_notifications, .loops = 2)
{
    struct host a;
    start_fake(&a);
    await_list(1);
    transport_serf_watch_farewells(a.transport, close_at_farewell);
    set_tag(0, "first", "actor/@left/b", "7");
    set_tag(1, "first", "actor/@left/c", "8");
    fake_agent_send_member_event(&fake, _i == 0 ? NULL : &fake.tags[0]);
    RUN_UNTIL(a.closeds == 1, SOON_MS);
    ck_assert_str_eq(a.peers, "left b 7\n");
    stop_fake(&a);
}

TEST(node_deletes_excess_farewells_of_its_own_agent)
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
    RUN_UNTIL(fake.tag_changes[0] != '\0', SOON_MS);
    list_again();
    ck_assert_str_eq(fake.tag_changes, "-actor/@left/b\n");
    stop_fake(&a);
}

// --- Questions (rule H4) -----------------------------------------------------------------------

CASE("questions");

// Delivers a question ("?INCARNATION") or a response ("!INCARNATION").
static void deliver(const char *payload)
{
    char bytes[128];
    fake.stream = fake.member_stream;
    size_t len = fake_agent_write_event(&fake, "actord-alive", 1, payload, bytes, sizeof bytes);
    fake_agent_send_presence(&fake, bytes, len);
    hosts_run_for(20);
}

TEST(node_responds_once_to_simultaneous_questions_for_its_process)
{
    struct host a;
    start_fake(&a);
    await_list(1);
    deliver("?18446744073709551615");
    announce(&a, "{\"incarnation\":18446744073709551615}");
    deliver("?6");
    deliver("!18446744073709551615");
    ck_assert_int_eq(fake.events, 0);
    for (int round = 1; round <= 2; round++) {
        hosts_run_for(1000);
        deliver("?18446744073709551615");
        deliver("?18446744073709551615");
        RUN_UNTIL(fake.events == round, SOON_MS);
        ck_assert_str_eq(fake.last_event, "actord-alive !18446744073709551615");
    }
    stop_fake(&a);
}

// Node c is on another agent, and d lacks the mark, so neither is ever asked.
TEST(neighbour_keeps_its_tag_until_it_leaves_three_questions_unanswered)
{
    struct host a;
    prepare_fake(&a);
    set_tag(0, FAKE_AGENT_NAME, "actor/@/b", MARKED "\"incarnation\":7}");
    set_tag(1, "another", "actor/@/c", MARKED "\"incarnation\":8}");
    set_tag(2, FAKE_AGENT_NAME, "actor/@/d", "{\"incarnation\":9}");
    open_fake(&a);
    RUN_UNTIL(fake.events == 1, SOON_MS);
    deliver("?7");
    deliver("!7");
    hosts_run_for(3000);
    ck_assert_int_eq(fake.events, 1);

    int64_t doubted_ns = now_ns();
    transport_serf_doubt_record(a.transport, "b");
    for (int events = 2; events <= 4; events++) {
        RUN_UNTIL(fake.events == events, SOON_MS);
        ck_assert_str_eq(fake.last_event, "actord-alive ?7");
        deliver("?7");
    }
    RUN_UNTIL(fake.tag_changes[0] != '\0', SOON_MS);
    ck_assert_int_gt(now_ns() - doubted_ns, a.config.keepalive_ns);
    ck_assert_str_eq(fake.tag_changes, "-actor/@/b\n");
    stop_fake(&a);
}

// --- Agents that refuse presence requests or send invalid input --------------------------------

CASE("of no use");

// Waits until a failure of the connection for presence is logged. The link must stay up.
static void expect_presence_failure(struct host *host, const char *reason)
{
    char line[256];
    snprintf(line, sizeof line, "cannot list peers or announce this node: %s\n", reason);
    RUN_UNTIL(contains(host->logs, line), 12000);
    ck_assert_int_eq(host->downs, 0);
}

TEST(refused_member_list_is_retried_while_packets_still_arrive)
{
    struct host a;
    static const char reason[] =
        "the Serf agent refuses a standard RPC request (\"Unsupported command\")";
    prepare_fake(&a);
    fake.refused = "members-filtered";
    fake.error_text = "Unsupported command";
    host_open(&a);
    host_join(&a, "g");
    RUN_UNTIL(a.is_up, SOON_MS);
    expect_presence_failure(&a, reason);
    fake_agent_send_event(&fake, "actor.g", 1, "a beacon");
    RUN_UNTIL(a.messages == 1, SOON_MS);
    set_tag(0, "agent", "actor/@/b", "{}");
    fake.refused = NULL;
    RUN_UNTIL(contains(a.peers, "+b {}\n"), 12000);
    ck_assert_int_eq(count_lines(a.logs, reason), 1);
    stop_fake(&a);
}

TEST(refused_tag_is_logged_once_and_retried)
{
    struct host a;
    prepare_fake(&a);
    fake.refused = "tags";
    fake.error_text = "the file is read-only";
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
    RUN_UNTIL(contains(fake.tag_changes, TAG), 5000);
    stop_fake(&a);
}

static const struct bad_input {
    const char *bytes;
    size_t len;
    const char *reason;
} bad_input[] = {
    {"\xc1", 1, "the Serf agent sent a malformed response"},
    {"\xdd\xff\xff\xff\xff", 5, "the Serf agent sends a message of over 512 KiB"},
    {"\x82\xa5"
     "Error\xa0\xa3"
     "Seq\x08",
     13, "the Serf agent sent an unexpected response"},
};

TEST(invalid_message_restarts_only_the_presence_connection,
     .loops = sizeof bad_input / sizeof *bad_input)
{
    struct host a;
    start_fake(&a);
    await_list(1);
    fake_agent_send_presence(&fake, bad_input[_i].bytes, bad_input[_i].len);
    expect_presence_failure(&a, bad_input[_i].reason);
    await_list(2);
    stop_fake(&a);
}

static const struct bad_input bad_lists[] = {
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

TEST(malformed_member_list_is_logged_and_the_link_stays_up,
     .loops = sizeof bad_lists / sizeof *bad_lists)
{
    struct host a;
    start_fake(&a);
    await_list(1);
    fake.ignored = "members-filtered";
    list_again();
    fake_agent_send_list(&fake, bad_lists[_i].bytes, bad_lists[_i].len);
    fake.ignored = NULL;
    expect_presence_failure(&a, "the Serf agent sent a malformed member list");
    stop_fake(&a);
}

static bool refuses_large_block; // once

// NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's names
void *__real_calloc(size_t count, size_t size);
void *__wrap_calloc(size_t count, size_t size);

void *__wrap_calloc(size_t count, size_t size)
{
    if (count * size > ABOUT_MAX && refuses_large_block) {
        refuses_large_block = false;
        return NULL;
    }
    return __real_calloc(count, size);
}
// NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp)

// The connection for presence needs a large block, because it must hold a whole member list.
TEST(connection_for_presence_is_retried_after_a_lack_of_memory)
{
    struct host a;
    prepare_fake(&a);
    set_tag(0, "agent", "actor/@/b", "{}");
    host_open(&a);
    RUN_UNTIL(fake.last != NULL, SOON_MS);
    refuses_large_block = true;
    expect_presence_failure(&a, "out of memory");
    assert_notified(&a, "+b {}\n");
    stop_fake(&a);
}
