// SPDX-License-Identifier: MIT
// The conformance tests for presence notifications, by which a transport reports who is there. They
// are skipped for a transport that has none. endpoints.h explains the endpoints. `fixture`
// describes the transport under test (conformance.h).
#include "endpoints.h"
#include "harness/test.h"

#include <stdlib.h>
#include <string.h>

// Returns the last notification that endpoint `at` has received about endpoint `of`, in any group:
// "+ANNOUNCEMENT" for here, "-" for gone, or "" if there was none.
static const char *last_notification(int at, int of)
{
    static char last[sizeof ends[0].peers];
    char lines[sizeof ends[0].peers];
    const char *name = ends[of].config.name;
    char *rest = NULL;
    last[0] = '\0';
    memcpy(lines, ends[at].peers, sizeof lines);
    for (char *line = strtok_r(lines, "\n", &rest); line != NULL;
         line = strtok_r(NULL, "\n", &rest)) {
        char *about = strchr(line, ' ');
        ck_assert_ptr_nonnull(about);
        *about++ = '\0';
        const char *slash = strchr(line, '/'), *peer_name = slash != NULL ? slash + 1 : line + 1;
        if (strcmp(peer_name, name) == 0) {
            snprintf(last, sizeof last, "%c%s", line[0], about);
        }
    }
    return last;
}

static bool is_notified(int at, int of, const char *expected)
{
    return strcmp(last_notification(at, of), expected) == 0;
}

static void announce(int end, const char *about)
{
    ck_assert_int_eq(host_announce(&ends[end], about), 0);
}

static void await_notified(int at, int of, const char *expected)
{
    RUN_UNTIL(is_notified(at, of, expected), fixture->told_ms);
}

static const char *const announcements[] = {"{\"n\":0}", "{\"n\":1}", "{\"n\":2}"};
static const char *const arrivals[] = {"+{\"n\":0}", "+{\"n\":1}", "+{\"n\":2}"};

static void await_all_notified(int count)
{
    for (int at = 0; at < count; at++) {
        for (int of = 0; of < count; of++) {
            await_notified(at, of, at == of ? "" : arrivals[of]);
        }
    }
}

static void start_and_announce(int count)
{
    start_ends(count, "g");
    for (int i = 0; i < count; i++) {
        announce(i, announcements[i]);
    }
}

FIXTURE(.set_up = set_up_ends, .tear_down = tear_down_ends, .timeout_s = CONFORMANCE_TIMEOUT_S);

TEST(each_node_is_notified_of_all_others_but_not_of_itself, .unless = fixture->told_ms == 0)
{
    start_and_announce(3);
    await_all_notified(3);
}

TEST(announcement_made_before_up_reaches_the_others, .unless = fixture->told_ms == 0)
{
    host_open(prepare_end());
    host_join(&ends[0], "g");
    announce(0, announcements[0]);
    start_ends(1, "g");
    await_notified(1, 0, arrivals[0]);
}

TEST(newcomer_is_notified_of_the_nodes_already_there, .unless = fixture->told_ms == 0)
{
    start_and_announce(2);
    await_all_notified(2);
    start_ends(1, "g");
    await_notified(2, 0, arrivals[0]);
    await_notified(2, 1, arrivals[1]);
}

TEST(changed_announcement_reaches_the_others, .unless = fixture->told_ms == 0)
{
    start_and_announce(2);
    await_all_notified(2);
    announce(0, "{\"n\":{\"of\":[\"\\\"}\",7]}}");
    announce(0, "{\"n\":9}");
    await_notified(1, 0, "+{\"n\":9}");
}

static void check_close(bool orderly)
{
    start_and_announce(3);
    await_all_notified(3);
    host_close(&ends[0], orderly);
    await_notified(1, 0, "-");
    await_notified(2, 0, "-");
    ck_assert(is_notified(1, 2, arrivals[2]));
}

TEST(node_is_reported_gone_after_an_orderly_close, .unless = fixture->told_ms == 0)
{
    check_close(true);
}

TEST(node_is_reported_gone_after_an_abrupt_close, .unless = fixture->told_ms == 0)
{
    check_close(false);
}

TEST(node_is_reported_gone_while_its_own_server_is_dead,
     .unless = fixture->told_ms == 0 || !fixture->own_servers)
{
    start_and_announce(3);
    await_all_notified(3);
    fixture->kill(0);
    RUN_UNTIL(is_notified(1, 0, "-") && is_notified(2, 0, "-"), fixture->gone_ms);
    ck_assert(is_notified(1, 2, arrivals[2]) && is_notified(2, 1, arrivals[1]));
    fixture->start(0);
    RUN_UNTIL(is_notified(1, 0, arrivals[0]) && is_notified(2, 0, arrivals[0]),
              fixture->return_ms + fixture->told_ms);
}

static void close_orderly(struct host *host)
{
    host_close(host, true);
}

static void leave_group(struct host *host)
{
    host_leave(host, "g");
}

// Starts three endpoints that announce themselves, and then a fourth, which calls `in_peer` inside
// each of its presence notifications.
static struct host *start_fourth(void (*in_peer)(struct host *host))
{
    start_and_announce(3);
    await_all_notified(3);
    struct host *fourth = prepare_end();
    fourth->in_peer = in_peer;
    host_open(fourth);
    host_join(fourth, "g");
    return fourth;
}

// The host fails the test if any callback except closed() follows close().
TEST(close_inside_peer_callback_ends_the_notifications, .unless = fixture->told_ms == 0)
{
    struct host *fourth = start_fourth(close_orderly);
    RUN_UNTIL(fourth->closeds == 1, fixture->up_ms + fixture->told_ms + SOON_MS);
    ck_assert_ptr_eq(strchr(fourth->peers, '\n'), strrchr(fourth->peers, '\n'));
}

// A transport whose notifications apply to all groups may continue them after a group was left.
TEST(presence_works_again_after_a_leave_inside_peer_callback, .unless = fixture->told_ms == 0)
{
    struct host *fourth = start_fourth(leave_group);
    RUN_UNTIL(fourth->is_up && fourth->peers[0] != '\0', fixture->up_ms + fixture->told_ms);
    fourth->in_peer = NULL;
    host_join(fourth, "g");
    announce(3, "{\"n\":3}");
    for (int of = 0; of < 3; of++) {
        await_notified(3, of, arrivals[of]);
    }
    await_notified(0, 3, "+{\"n\":3}");
}
