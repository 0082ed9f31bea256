// SPDX-License-Identifier: MIT
// Tests the agent's preparation of events for hooks, the programs and webhooks that a user attaches
// to events: the queue and what it drops when full, the repetition ("reassertion") of the current
// roles, and the JSON and the environment that a hook gets.
//
// Each role has events that begin and end it: `tag` and `untag` or `detag` for the turn, `steady`
// and `unsteady` for the steady leader, and `settled` and `settling` for the index. Each test
// starts with an empty queue, and with no role.
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "daemon/hooks/hook_event.h"
#include "daemon/hooks/hook_queue.h"
#include "harness/test.h"

static struct hook_queue queue;
static struct role_state roles;
static char popped[512];

static enum actor_event_type type_of(const char *name)
{
    int type = 0;
    while (type <= (int)ACTOR_EVENT_NAME_TAKEN &&
           strcmp(actor_event_name((enum actor_event_type)type), name) != 0) {
        type++;
    }
    return (enum actor_event_type)type;
}

// Queues the events in a list such as "tag:1 untag:2 +tag:3". The text after a colon takes the
// place of the event's JSON, and identifies the event. A "+" marks a reassertion.
static void push(const char *words)
{
    char text[512];
    bool has_memory = true;
    snprintf(text, sizeof text, "%s", words);
    for (char *word = strtok(text, " "); word != NULL; word = strtok(NULL, " ")) {
        bool is_reassert = word[0] == '+';
        char *name = word + is_reassert, *number = strchr(name, ':');
        *number = '\0';
        has_memory &= hook_queue_push(&queue, type_of(name), number + 1, is_reassert);
    }
    // Check writes each assertion to a file, which would be too slow for one assertion per event.
    if (!has_memory) {
        ck_abort_msg("no memory");
    }
}

static void push_numbered(const char *name, int number)
{
    char word[64];
    snprintf(word, sizeof word, "%s:%d", name, number);
    push(word);
}

// Removes up to `count` events, and returns them in the notation of push().
static const char *pop(int count)
{
    popped[0] = '\0';
    for (int i = 0; i < count; i++) {
        struct queued_event *event = hook_queue_pop(&queue);
        if (event == NULL) {
            break;
        }
        size_t used = strlen(popped);
        snprintf(popped + used, sizeof popped - used, "%s%s%s:%s", i > 0 ? " " : "",
                 event->is_reassert ? "+" : "", actor_event_name(event->type), event->json);
        free(event);
    }
    return popped;
}

static void setup(void)
{
    hook_queue_init(&queue, false);
    ck_assert(role_state_init(&roles, "g", "a"));
}

static void teardown(void)
{
    hook_queue_clear(&queue);
    role_state_free(&roles);
}

// --- The queue -----------------------------------------------------------------------------------

FIXTURE(.set_up = setup, .tear_down = teardown);
CASE("hooks");

TEST(events_keep_their_order)
{
    push("tag:1 join:2 renew:3 untag:4 steady:5 join:6 unsteady:7 tag:8");
    ck_assert_str_eq(pop(9), "tag:1 join:2 renew:3 untag:4 steady:5 join:6 unsteady:7 tag:8");
    ck_assert_int_eq(queue.count, 0);
}

// Queues `words`, and then alternating `tag` and `untag` events until the queue is full.
static void fill(const char *words)
{
    push(words);
    for (int i = queue.count; i < HOOK_QUEUE_MAX; i++) {
        push_numbered(i % 2 == 0 ? "tag" : "untag", i);
    }
}

TEST(queue_holds_a_thousand_events_without_loss)
{
    bool is_in_order = true;
    fill("tag:0 untag:1");
    ck_assert_int_eq(queue.count, HOOK_QUEUE_MAX);
    ck_assert_uint_eq(queue.dropped, 0);
    for (int i = 0; i < HOOK_QUEUE_MAX; i++) {
        char expected[32];
        snprintf(expected, sizeof expected, "%s:%d", i % 2 == 0 ? "tag" : "untag", i);
        is_in_order &= strcmp(pop(1), expected) == 0;
    }
    ck_assert(is_in_order);
}

// A full queue begins with the events `first`. After one more event it must begin with `remaining`,
// and must have dropped `count` events.
static const struct {
    const char *first, *remaining;
    uint64_t count;
} overflows[] = {
    {"tag:0 untag:1 tag:2 untag:3", "tag:2 untag:3", 2},
    {"untag:0 tag:1 untag:2 tag:3 untag:4 tag:5", "untag:0 tag:3 untag:4", 2}, // `tag` has been run
    {"tag:0 detag:1 tag:2 untag:3", "tag:2 untag:3", 2},
    {"tag:0 renew:1 untag:2 tag:3", "tag:0 untag:2 tag:3", 1},
    {"renew:0 untag:1 tag:2 untag:3", "untag:1 tag:2 untag:3", 1},
    {"+tag:0 untag:1 tag:2 untag:3", "untag:1 tag:2 untag:3", 1},
    {"+untag:0 tag:1 untag:2 tag:3 untag:4", "tag:1 untag:2 tag:3", 1},
    {"steady:0 tag:1 untag:2 tag:3 untag:4 tag:5", "steady:0 tag:3 untag:4", 2}, // the role lasts
    {"steady:0 tag:1 unsteady:2 untag:3", "tag:1 untag:3", 2},
    {"tag:0 tag:1 tag:2 tag:3", "tag:1 tag:2 tag:3", 1}, // no hook wants `untag`
    {"join:0 tag:1 untag:2 tag:3", "tag:1 untag:2 tag:3", 1},
    {"ping:0 slot:1 slot:2 tag:3 untag:4", "ping:0 slot:2 tag:3", 1},
};

TEST(full_queue_drops_a_dispensable_event_or_a_whole_pair,
     .loops = sizeof overflows / sizeof *overflows)
{
    fill(overflows[_i].first);
    push("tag:last");
    int words = 1;
    for (const char *at = overflows[_i].remaining; *at != '\0'; at++) {
        words += *at == ' ';
    }
    ck_assert_uint_eq(queue.dropped, overflows[_i].count);
    ck_assert_int_eq(queue.count, HOOK_QUEUE_MAX + 1 - (int)overflows[_i].count);
    ck_assert_str_eq(pop(words), overflows[_i].remaining);
    while (queue.count > 1) {
        free(hook_queue_pop(&queue));
    }
    ck_assert_str_eq(pop(1), "tag:last");
}

TEST(overflowing_queue_stays_bounded_and_keeps_tag_and_untag_alternating)
{
    enum { ALL = 10 * HOOK_QUEUE_MAX };
    int most = 0, last = -1;
    bool alternates = true;
    for (int i = 0; i < ALL; i++) {
        push_numbered(i % 2 == 0 ? "tag" : "untag", i);
        most = queue.count > most ? queue.count : most;
    }
    ck_assert_int_eq(most, HOOK_QUEUE_MAX);
    ck_assert_uint_eq(queue.dropped + (uint64_t)queue.count, ALL);
    while (queue.count > 0) {
        struct queued_event *event = hook_queue_pop(&queue);
        int number = (int)strtol(event->json, NULL, 10);
        alternates &= number > last && number % 2 == (last + 1) % 2;
        last = number;
        free(event);
    }
    ck_assert(alternates);
    ck_assert_int_eq(last, ALL - 1);
}

TEST(reassertion_is_skipped_while_an_event_of_that_role_is_queued)
{
    push("tag:1 +tag:2 +unsteady:3 untag:4 +untag:5");
    ck_assert_str_eq(pop(9), "tag:1 +unsteady:3 untag:4");
}

TEST(coalescing_queue_keeps_only_the_newest_event_of_each_state)
{
    hook_queue_init(&queue, true);
    push("tag:1 join:2 untag:3 join:4 steady:5 ping:6 ping:7 steady-ping:8 tag:9");
    ck_assert_str_eq(pop(9), "join:2 join:4 steady:5 ping:7 steady-ping:8 tag:9");
}

TEST(requeued_event_comes_first_unless_it_is_superseded)
{
    hook_queue_init(&queue, true);
    push("tag:1 steady:2");
    struct queued_event *event = hook_queue_pop(&queue);
    hook_queue_requeue(&queue, event);
    ck_assert_str_eq(pop(1), "tag:1");
    push("tag:3");
    event = hook_queue_pop(&queue); // this is steady:2
    push("unsteady:4");
    hook_queue_requeue(&queue, event);
    ck_assert_str_eq(pop(3), "tag:3 unsteady:4");
}

TEST(shutdown_keeps_only_the_last_event_of_each_role)
{
    push("tag:1 join:2 untag:3 tag:4 steady:5 link-up:6 settled:7");
    hook_queue_begin_shutdown(&queue);
    push("unsteady:8 leave:9 untag:10 settling:11 link-down:12");
    ck_assert_str_eq(pop(9), "unsteady:8 untag:10 settling:11");
}

// --- Roles ---------------------------------------------------------------------------------------

// Passes an event to the role state, and returns whether hooks must get it. `json` has the event's
// members other than its name.
static bool record_event(enum actor_event_type type, const char *json)
{
    char text[256];
    const struct actor_event event = {.type = type};
    snprintf(text, sizeof text, "{\"event\": \"%s\"%s%s}", actor_event_name(type),
             json[0] != '\0' ? ", " : "", json);
    return role_state_event(&roles, &event, text);
}

static bool must_reassert(enum actor_event_type type)
{
    return role_state_must_reassert(&roles, &(struct actor_event){.type = type});
}

static void expect_reassertion(enum event_subject role, const char *expected)
{
    enum actor_event_type type;
    char *json =
        role_state_reassert(&roles, role, (struct role_state_now){"now", 1500000000}, &type);
    ck_assert_str_eq(json, expected);
    ck_assert_ptr_nonnull(strstr(json, actor_event_name(type)));
    free(json);
}

TEST(event_that_repeats_the_state_of_a_role_is_not_passed_on)
{
    ck_assert(!record_event(ACTOR_EVENT_SETTLING, "")); // a node starts without an index
    ck_assert(record_event(ACTOR_EVENT_STEADY, "\"until\": 1"));
    ck_assert(!record_event(ACTOR_EVENT_STEADY, "\"until\": 2"));
    ck_assert(record_event(ACTOR_EVENT_UNSTEADY, ""));
    ck_assert(record_event(ACTOR_EVENT_TAG, ""));
    ck_assert(record_event(ACTOR_EVENT_RENEW, ""));
    ck_assert(record_event(ACTOR_EVENT_DETAG, ""));
    ck_assert(record_event(ACTOR_EVENT_JOIN, "") && record_event(ACTOR_EVENT_JOIN, ""));
}

TEST(roles_are_reasserted_at_the_start_after_recover_and_after_a_reconnection)
{
    ck_assert(must_reassert(ACTOR_EVENT_SETUP));
    record_event(ACTOR_EVENT_SETUP, "");
    ck_assert(!must_reassert(ACTOR_EVENT_SETUP));
    ck_assert(!must_reassert(ACTOR_EVENT_LINK_UP));
    ck_assert(must_reassert(ACTOR_EVENT_RECOVER));
    record_event(ACTOR_EVENT_LINK_DOWN, "");
    ck_assert(!must_reassert(ACTOR_EVENT_SETTLING));
    record_event(ACTOR_EVENT_SETTLING, "");
    ck_assert(must_reassert(ACTOR_EVENT_LINK_UP));
    record_event(ACTOR_EVENT_LINK_UP, "");
    ck_assert(!must_reassert(ACTOR_EVENT_LINK_UP));
}

TEST(reassertion_has_the_current_state_and_time)
{
    expect_reassertion(SUBJECT_TURN, "{\"event\": \"untag\", \"group\": \"g\", \"node\": \"a\", "
                                     "\"time\": \"now\", \"mono\": 1.5, \"reason\": \"reassert\"}");
    record_event(ACTOR_EVENT_TAG,
                 "\"mono\": 0.25, \"value\": \"a\\u0000b\", \"until\": 8123.123456789");
    record_event(ACTOR_EVENT_RENEW, "\"mono\": 0.5, \"until\": 8133.123456789");
    expect_reassertion(SUBJECT_TURN,
                       "{\"event\": \"tag\", \"mono\": 1.5, \"value\": \"a\\u0000b\", "
                       "\"until\": 8133.123456789, \"time\": \"now\", "
                       "\"reason\": \"reassert\"}");
    record_event(ACTOR_EVENT_DETAG, "\"by\": \"b\"");
    expect_reassertion(SUBJECT_TURN, "{\"event\": \"untag\", \"by\": \"b\", \"time\": \"now\", "
                                     "\"mono\": 1.5, \"reason\": \"reassert\"}");
    record_event(ACTOR_EVENT_STEADY, "");
    expect_reassertion(SUBJECT_STEADY, "{\"event\": \"steady\", \"time\": \"now\", \"mono\": 1.5, "
                                       "\"reason\": \"reassert\"}");
}

// --- What a hook receives ------------------------------------------------------------------------

TEST(hook_for_untag_without_detag_gets_a_detag_as_untag)
{
    const uint32_t untag = 1U << ACTOR_EVENT_UNTAG, both = untag | 1U << ACTOR_EVENT_DETAG;
    const char *json = "{\"event\": \"detag\", \"slot\": 3, \"by\": \"b\"}";
    ck_assert(hook_event_matches(untag, ACTOR_EVENT_DETAG));
    ck_assert(!hook_event_matches(untag, ACTOR_EVENT_TAG));
    ck_assert(!hook_event_matches(1U << ACTOR_EVENT_TAG, ACTOR_EVENT_DETAG));
    char *text = hook_event_json(untag, ACTOR_EVENT_DETAG, json);
    ck_assert_str_eq(text,
                     "{\"event\": \"untag\", \"slot\": 3, \"by\": \"b\", \"reason\": \"detag\"}");
    free(text);
    text = hook_event_json(both, ACTOR_EVENT_DETAG, json);
    ck_assert_str_eq(text, json);
    free(text);
}

static const char *find_variable(char *const *environment, const char *name)
{
    size_t len = strlen(name);
    const char *found = NULL;
    for (; *environment != NULL; environment++) {
        if (strncmp(*environment, name, len) == 0 && (*environment)[len] == '=') {
            ck_assert_ptr_null(found);
            found = *environment + len + 1;
        }
    }
    return found;
}

TEST(each_json_key_becomes_an_environment_variable)
{
    setenv("ACTOR_LEADER", "of another event", 1);
    setenv("ACTED", "1", 1);
    char **environment = hook_event_environment(
        "{\"event\": \"link-up\", \"group\": \"a b=c\", \"n_hosts\": 10, \"until\": "
        "8123.415000000, "
        "\"value\": [1, \"x\"], \"full\": true, \"reason\": null, \"a-b\": \"x-y\"}");
    ck_assert_str_eq(find_variable(environment, "ACTOR_EVENT"), "link-up");
    ck_assert_str_eq(find_variable(environment, "ACTOR_GROUP"), "a b=c");
    ck_assert_str_eq(find_variable(environment, "ACTOR_N_HOSTS"), "10");
    ck_assert_str_eq(find_variable(environment, "ACTOR_UNTIL"), "8123.415");
    ck_assert_str_eq(find_variable(environment, "ACTOR_VALUE"), "[1, \"x\"]");
    ck_assert_str_eq(find_variable(environment, "ACTOR_FULL"), "true");
    ck_assert_str_eq(find_variable(environment, "ACTOR_REASON"), "null");
    ck_assert_str_eq(find_variable(environment, "ACTOR_A_B"), "x-y");
    ck_assert_str_eq(find_variable(environment, "ACTED"), "1");
    ck_assert_ptr_null(find_variable(environment, "ACTOR_LEADER"));
    hook_event_free_environment(environment);
}

// A fake of the journal, in which joins and leaves wait instead of in the queue. Its first change
// is about a member, and all others are about stations.
static uint64_t changes, finished;

static struct queued_event *take_change(void *context, uint64_t url)
{
    (void)context;
    (void)url;
    struct queued_event *event =
        finished < changes ? queued_event_new(ACTOR_EVENT_LEAVE, "") : NULL;
    if (event != NULL) {
        event->receiver = 1;
        event->position = finished + 1;
        event->is_station = finished > 0;
    }
    return event;
}

static void finish_change(void *context, const struct queued_event *event)
{
    (void)context;
    finished = event->position;
}

static uint64_t count_changes(void *context)
{
    (void)context;
    return changes;
}

static const struct hook_source journal = {take_change, finish_change, count_changes, NULL};

TEST(change_of_a_member_keeps_its_order_and_no_change_is_dropped)
{
    static const enum actor_event_type first[] = {ACTOR_EVENT_TAG, ACTOR_EVENT_LEAVE,
                                                  ACTOR_EVENT_UNSTEADY};
    queue.source = &journal;
    push("tag:1");
    changes = UINT64_C(3) * HOOK_QUEUE_MAX;
    push("unsteady:1");
    uint64_t count = 0;
    for (struct queued_event *event; (event = hook_queue_pop(&queue)) != NULL; count++) {
        if (count < sizeof first / sizeof *first) {
            ck_assert_int_eq(event->type, first[count]);
        }
        hook_queue_requeue(&queue, event);
        hook_queue_finish(&queue, hook_queue_pop(&queue));
    }
    ck_assert_uint_eq(count, changes + 2);
}

TEST(stations_get_every_second_run_unless_work_must_stop, .loops = 4)
{
    static const enum actor_event_type stops[] = {ACTOR_EVENT_UNSTEADY, ACTOR_EVENT_UNSHARD,
                                                  ACTOR_EVENT_SETTLING, ACTOR_EVENT_UNLOCK};
    queue.source = &journal;
    finished = 1;
    changes = 9;
    push("tag:1 untag:2 tag:3");
    ck_assert_str_eq(pop(5), "leave: tag:1 leave: untag:2 leave:");
    push("untag:4");
    ck_assert(hook_queue_push(&queue, stops[_i], "{}", false));
    push("tag:5");
    ck_assert_str_eq(pop(2), "tag:3 untag:4");
    ck_assert_ptr_nonnull(strstr(pop(3), ":{} leave: tag:5"));
}
