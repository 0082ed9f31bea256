// SPDX-License-Identifier: MIT
// Tests the queue in which events wait until a program fetches them. The queue keeps complete
// copies, in order. If the program is too slow, the queue drops events, but never so that the
// program sees the start of a turn (`tag`) without its end (`untag` or `detag`).
#include "harness/test.h"
#include "lib/link/event_queue.h"

#include <fcntl.h>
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
    int fd = event_queue_fd(&event_queue);
    event_queue_close(&event_queue);
    ck_assert_int_eq(fcntl(fd, F_GETFD), -1);
}

static void push(const char *group, enum actor_event_type type, int64_t until_ns)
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

TEST(queued_event_is_a_deep_copy)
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

TEST(descriptor_is_readable_while_events_wait_and_after_the_end)
{
    ck_assert(!is_readable());
    push("g", ACTOR_EVENT_PING, 0);
    push("g", ACTOR_EVENT_PING, 0);
    ck_assert(is_readable());
    event_queue_pop(&event_queue);
    ck_assert(is_readable());
    event_queue_pop(&event_queue);
    ck_assert(!is_readable());
    event_queue_end(&event_queue);
    ck_assert(is_readable());
}

TEST(full_queue_drops_informational_events_before_role_events)
{
    push("g", ACTOR_EVENT_TAG, 5);
    for (int i = 0; i < 2 * EVENT_QUEUE_MAX; i++) {
        push("g", ACTOR_EVENT_PING, i);
    }
    push("g", ACTOR_EVENT_UNTAG, 0);
    ck_assert_uint_eq(event_queue.count, EVENT_QUEUE_MAX);
    ck_assert_int_eq(event_queue_pop(&event_queue)->type, ACTOR_EVENT_TAG);
    const struct actor_event *event = event_queue_pop(&event_queue);
    ck_assert_int_eq(event->until_ns, EVENT_QUEUE_MAX + 2); // the oldest were dropped
    while (event->type == ACTOR_EVENT_PING) {
        event = event_queue_pop(&event_queue);
    }
    ck_assert_int_eq(event->type, ACTOR_EVENT_UNTAG);
    ck_assert_uint_eq(event->skipped, 1); // one event was dropped to make room for this one
}

// This node takes turn after turn in two groups, and the program reads too slowly to see all
// events.
TEST(overflow_never_separates_a_tag_from_its_end)
{
    static const char *const groups[] = {"g", "h"};
    int holds[] = {0, 0}, seen = 0, skipped = 0;
    int64_t until_ns[] = {0, 0};
    for (int i = 0; i < 20 * EVENT_QUEUE_MAX; i++) {
        enum actor_event_type types[] = {ACTOR_EVENT_TAG, ACTOR_EVENT_RENEW, ACTOR_EVENT_RENEW,
                                         i % 8 < 4 ? ACTOR_EVENT_UNTAG : ACTOR_EVENT_DETAG};
        push(groups[i / 4 % 2], types[i % 4], i % 4 < 3 ? i + 1 : 0);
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

// The limit is soft. Each of the 700 groups keeps up to two events that its program must see.
TEST(queue_keeps_at_most_two_role_events_for_each_of_many_groups)
{
    char group[16];
    for (int i = 0; i < 5 * EVENT_QUEUE_MAX; i++) {
        snprintf(group, sizeof group, "%d", i % 700);
        push(group, i / 700 % 2 == 0 ? ACTOR_EVENT_UNTAG : ACTOR_EVENT_TAG, 1);
    }
    ck_assert_uint_le(event_queue.count, 2 * 700);
    ck_assert_uint_ge(event_queue.count, 700);
}
