// SPDX-License-Identifier: MIT
// Events that wait for a program: whole copies, in their order, and of one that does not come in
// time never a tag without its untag.
#include "harness/test.h"
#include "lib/link/event_queue.h"

#include <poll.h>
#include <stdio.h>
#include <string.h>

static struct event_queue event_queue;

static void set_up(void)
{
    event_queue_open(&event_queue);
}

static void tear_down(void)
{
    event_queue_close(&event_queue);
}

static void put(const char *group, enum actor_event_type type, int64_t until_ns)
{
    const struct actor_event event = {
        .type = type, .group = group, .node = "a", .until_ns = until_ns};
    event_queue_push(&event_queue, &event);
}

static bool is_readable(void)
{
    struct pollfd fd = {.fd = event_queue_fd(&event_queue), .events = POLLIN};
    return poll(&fd, 1, 0) == 1;
}

FIXTURE(.set_up = set_up, .tear_down = tear_down);
CASE("mailbox");

TEST(an_event_is_kept_whole)
{
    char reason[] = "end", first[] = "b", second[] = "a";
    const char *names[] = {first, second};
    const struct actor_event event = {
        .type = ACTOR_EVENT_SETTLED,
        .group = "g",
        .reason = reason,
        .ring = {1, names + 1},
        .roster = {2, names},
        .index = 2,
    };
    event_queue_push(&event_queue, &event);
    reason[0] = first[0] = second[0] = 'x';
    const struct actor_event *kept = event_queue_pop(&event_queue);
    ck_assert_str_eq(kept->group, "g");
    ck_assert_str_eq(kept->reason, "end");
    ck_assert_ptr_null(kept->by);
    ck_assert_uint_eq(kept->roster.count, 2);
    ck_assert_str_eq(kept->roster.names[0], "b");
    ck_assert_str_eq(kept->ring.names[0], "a");
    ck_assert_uint_eq(kept->index, 2);
    ck_assert_ptr_null(event_queue_pop(&event_queue));
}

TEST(a_descriptor_tells_that_events_wait)
{
    ck_assert(!is_readable());
    put("g", ACTOR_EVENT_PING, 0);
    put("g", ACTOR_EVENT_PING, 0);
    ck_assert(is_readable());
    event_queue_pop(&event_queue);
    ck_assert(is_readable());
    event_queue_pop(&event_queue);
    ck_assert(!is_readable());
    event_queue_end(&event_queue);
    ck_assert(is_readable());
}

TEST(what_says_nothing_of_roles_goes_first)
{
    put("g", ACTOR_EVENT_TAG, 5);
    for (int i = 0; i < 2 * EVENT_QUEUE_MAX; i++) {
        put("g", ACTOR_EVENT_PING, i);
    }
    put("g", ACTOR_EVENT_UNTAG, 0);
    ck_assert_uint_eq(event_queue.count, EVENT_QUEUE_MAX);
    ck_assert_int_eq(event_queue_pop(&event_queue)->type, ACTOR_EVENT_TAG);
    const struct actor_event *event = event_queue_pop(&event_queue);
    ck_assert_int_eq(event->until_ns, EVENT_QUEUE_MAX + 2); // the oldest have gone
    while (event->type == ACTOR_EVENT_PING) {
        event = event_queue_pop(&event_queue);
    }
    ck_assert_int_eq(event->type, ACTOR_EVENT_UNTAG);
    ck_assert_uint_eq(event->skipped, 1); // before the last one
}

// Two groups, of which this node has the turn again and again, and the program sees some of it.
TEST(a_tag_is_never_without_its_untag)
{
    static const char *const groups[] = {"g", "h"};
    int holds[] = {0, 0}, seen = 0, skipped = 0;
    int64_t until_ns[] = {0, 0};
    for (int i = 0; i < 20 * EVENT_QUEUE_MAX; i++) {
        enum actor_event_type types[] = {ACTOR_EVENT_TAG, ACTOR_EVENT_RENEW, ACTOR_EVENT_RENEW,
                                         i % 8 < 4 ? ACTOR_EVENT_UNTAG : ACTOR_EVENT_DETAG};
        put(groups[i / 4 % 2], types[i % 4], i % 4 < 3 ? i + 1 : 0);
        ck_assert_uint_le(event_queue.count, EVENT_QUEUE_MAX);
        const struct actor_event *event = i % 7 == 0 ? event_queue_pop(&event_queue) : NULL;
        while (event != NULL) {
            int g = event->group[0] == 'h';
            bool ends = event->type == ACTOR_EVENT_UNTAG || event->type == ACTOR_EVENT_DETAG;
            ck_assert_int_eq(holds[g], event->type != ACTOR_EVENT_TAG);
            ck_assert(ends || event->until_ns > until_ns[g]);
            until_ns[g] = ends ? until_ns[g] : event->until_ns;
            holds[g] = !ends;
            seen++;
            skipped += (int)event->skipped;
            event = i == 20 * EVENT_QUEUE_MAX - 1 || seen % 5 != 0 ? event_queue_pop(&event_queue)
                                                                   : NULL;
        }
    }
    ck_assert_int_gt(skipped, 0);
}

// Each group has at most so much to say that a program has to see.
TEST(many_groups_need_more)
{
    char group[16];
    for (int i = 0; i < 5 * EVENT_QUEUE_MAX; i++) {
        snprintf(group, sizeof group, "%d", i % 700);
        put(group, i / 700 % 2 == 0 ? ACTOR_EVENT_UNTAG : ACTOR_EVENT_TAG, 1);
    }
    ck_assert_uint_le(event_queue.count, 2 * 700);
    ck_assert_uint_ge(event_queue.count, 700);
}
