// SPDX-License-Identifier: MIT
// What programs are told of events: which wait, what is left out when too many do, which roles are
// told again, and in what words.
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "daemon/hooks/hook_event.h"
#include "daemon/hooks/hook_queue.h"
#include "harness/test.h"

static struct hook_queue queue;
static struct role_state roles;
static char told[512];

static enum actor_event_type type_of(const char *name)
{
    int type = 0;
    while (type <= (int)ACTOR_EVENT_NAME_TAKEN &&
           strcmp(actor_event_name((enum actor_event_type)type), name) != 0) {
        type++;
    }
    return (enum actor_event_type)type;
}

// Puts events, "tag:1 untag:2 +tag:3": with + it is told again.
static void put(const char *words)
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
    if (!has_memory) {
        ck_abort_msg("no memory"); // Check notes each assertion in a file, which takes its time
    }
}

static void put_numbered(const char *name, int number)
{
    char word[64];
    snprintf(word, sizeof word, "%s:%d", name, number);
    put(word);
}

// Takes so many events. Returns them as they were put.
static const char *take(int count)
{
    told[0] = '\0';
    for (int i = 0; i < count; i++) {
        struct queued_event *event = hook_queue_pop(&queue);
        if (event == NULL) {
            break;
        }
        size_t used = strlen(told);
        snprintf(told + used, sizeof told - used, "%s%s%s:%s", i > 0 ? " " : "",
                 event->is_reassert ? "+" : "", actor_event_name(event->type), event->json);
        free(event);
    }
    return told;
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
    put("tag:1 join:2 renew:3 untag:4 steady:5 join:6 unsteady:7 tag:8");
    ck_assert_str_eq(take(9), "tag:1 join:2 renew:3 untag:4 steady:5 join:6 unsteady:7 tag:8");
    ck_assert_int_eq(queue.count, 0);
}

// Fills the queue up with turns behind `words`.
static void fill(const char *words)
{
    put(words);
    for (int i = queue.count; i < HOOK_QUEUE_MAX; i++) {
        put_numbered(i % 2 == 0 ? "tag" : "untag", i);
    }
}

TEST(a_thousand_wait_and_none_is_lost)
{
    bool is_in_order = true;
    fill("tag:0 untag:1");
    ck_assert_int_eq(queue.count, HOOK_QUEUE_MAX);
    ck_assert_uint_eq(queue.dropped, 0);
    for (int i = 0; i < HOOK_QUEUE_MAX; i++) {
        char expected[32];
        snprintf(expected, sizeof expected, "%s:%d", i % 2 == 0 ? "tag" : "untag", i);
        is_in_order &= strcmp(take(1), expected) == 0;
    }
    ck_assert(is_in_order);
}

// What is left out when one more comes to a queue that begins so.
static const struct {
    const char *first, *left;
    uint64_t count;
} full[] = {
    {"tag:0 untag:1 tag:2 untag:3", "tag:2 untag:3", 2},
    {"untag:0 tag:1 untag:2 tag:3 untag:4 tag:5", "untag:0 tag:3 untag:4", 2}, // its tag was told
    {"tag:0 detag:1 tag:2 untag:3", "tag:2 untag:3", 2},
    {"tag:0 renew:1 untag:2 tag:3", "tag:0 untag:2 tag:3", 1},
    {"renew:0 untag:1 tag:2 untag:3", "untag:1 tag:2 untag:3", 1},
    {"+tag:0 untag:1 tag:2 untag:3", "untag:1 tag:2 untag:3", 1},
    {"+untag:0 tag:1 untag:2 tag:3 untag:4", "tag:1 untag:2 tag:3", 1},
    {"steady:0 tag:1 untag:2 tag:3 untag:4 tag:5", "steady:0 tag:3 untag:4", 2}, // it still is
    {"steady:0 tag:1 unsteady:2 untag:3", "tag:1 untag:3", 2},
    {"tag:0 tag:1 tag:2 tag:3", "tag:1 tag:2 tag:3", 1}, // nobody has asked for untag
    {"join:0 tag:1 untag:2 tag:3", "tag:1 untag:2 tag:3", 1},
    {"ping:0 slot:1 slot:2 tag:3 untag:4", "ping:0 slot:2 tag:3", 1},
};

TEST(beyond_it_whole_pairs_are_left_out, .loops = sizeof full / sizeof *full)
{
    fill(full[_i].first);
    put("tag:last");
    int words = 1;
    for (const char *at = full[_i].left; *at != '\0'; at++) {
        words += *at == ' ';
    }
    ck_assert_uint_eq(queue.dropped, full[_i].count);
    ck_assert_int_eq(queue.count, HOOK_QUEUE_MAX + 1 - (int)full[_i].count);
    ck_assert_str_eq(take(words), full[_i].left);
    while (queue.count > 1) {
        free(hook_queue_pop(&queue));
    }
    ck_assert_str_eq(take(1), "tag:last");
}

TEST(memory_is_bounded_and_what_is_told_stays_in_turn)
{
    enum { ALL = 10 * HOOK_QUEUE_MAX };
    int most = 0, last = -1;
    bool is_in_turn = true;
    for (int i = 0; i < ALL; i++) {
        put_numbered(i % 2 == 0 ? "tag" : "untag", i);
        most = queue.count > most ? queue.count : most;
    }
    ck_assert_int_eq(most, HOOK_QUEUE_MAX);
    ck_assert_uint_eq(queue.dropped + (uint64_t)queue.count, ALL);
    while (queue.count > 0) {
        struct queued_event *event = hook_queue_pop(&queue);
        int number = (int)strtol(event->json, NULL, 10);
        is_in_turn &= number > last && number % 2 == (last + 1) % 2;
        last = number;
        free(event);
    }
    ck_assert(is_in_turn);
    ck_assert_int_eq(last, ALL - 1);
}

TEST(a_role_is_not_told_again_while_it_waits)
{
    put("tag:1 +tag:2 +unsteady:3 untag:4 +untag:5");
    ck_assert_str_eq(take(9), "tag:1 +unsteady:3 untag:4");
}

TEST(of_what_a_receiver_has_not_taken_the_newest_counts)
{
    hook_queue_init(&queue, true);
    put("tag:1 join:2 untag:3 join:4 steady:5 ping:6 ping:7 steady-ping:8 tag:9");
    ck_assert_str_eq(take(9), "join:2 join:4 steady:5 ping:7 steady-ping:8 tag:9");
}

TEST(what_was_not_taken_comes_first_again_if_it_is_still_true)
{
    hook_queue_init(&queue, true);
    put("tag:1 steady:2");
    struct queued_event *event = hook_queue_pop(&queue);
    hook_queue_requeue(&queue, event);
    ck_assert_str_eq(take(1), "tag:1");
    put("tag:3");
    event = hook_queue_pop(&queue); // steady
    put("unsteady:4");
    hook_queue_requeue(&queue, event);
    ck_assert_str_eq(take(3), "tag:3 unsteady:4");
}

TEST(at_the_end_only_what_has_become_of_the_roles_is_told)
{
    put("tag:1 join:2 untag:3 tag:4 steady:5 link-up:6 settled:7");
    hook_queue_begin_shutdown(&queue);
    put("unsteady:8 leave:9 untag:10 settling:11 link-down:12");
    ck_assert_str_eq(take(9), "unsteady:8 untag:10 settling:11");
}

// --- Roles ---------------------------------------------------------------------------------------

// Returns whether programs are told of it; `json` has the event's name added.
static bool tell(enum actor_event_type type, const char *json)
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

static void expect_again(enum event_subject role, const char *expected)
{
    enum actor_event_type type;
    char *json =
        role_state_reassert(&roles, role, (struct role_state_now){"now", 1500000000}, &type);
    ck_assert_str_eq(json, expected);
    ck_assert_ptr_nonnull(strstr(json, actor_event_name(type)));
    free(json);
}

TEST(what_is_so_already_is_no_news)
{
    ck_assert(!tell(ACTOR_EVENT_SETTLING, "")); // as it is at the start
    ck_assert(tell(ACTOR_EVENT_STEADY, "\"until\": 1"));
    ck_assert(!tell(ACTOR_EVENT_STEADY, "\"until\": 2"));
    ck_assert(tell(ACTOR_EVENT_UNSTEADY, ""));
    ck_assert(tell(ACTOR_EVENT_TAG, ""));
    ck_assert(tell(ACTOR_EVENT_RENEW, ""));
    ck_assert(tell(ACTOR_EVENT_DETAG, ""));
    ck_assert(tell(ACTOR_EVENT_JOIN, "") && tell(ACTOR_EVENT_JOIN, ""));
}

TEST(roles_are_told_again_at_the_start_and_after_a_heal)
{
    ck_assert(must_reassert(ACTOR_EVENT_SETUP));
    tell(ACTOR_EVENT_SETUP, "");
    ck_assert(!must_reassert(ACTOR_EVENT_SETUP));
    ck_assert(!must_reassert(ACTOR_EVENT_LINK_UP));
    ck_assert(must_reassert(ACTOR_EVENT_RECOVER));
    tell(ACTOR_EVENT_LINK_DOWN, "");
    ck_assert(!must_reassert(ACTOR_EVENT_SETTLING));
    tell(ACTOR_EVENT_SETTLING, "");
    ck_assert(must_reassert(ACTOR_EVENT_LINK_UP));
    tell(ACTOR_EVENT_LINK_UP, "");
    ck_assert(!must_reassert(ACTOR_EVENT_LINK_UP));
}

TEST(a_role_is_told_as_it_is_now)
{
    expect_again(SUBJECT_TURN, "{\"event\": \"untag\", \"group\": \"g\", \"node\": \"a\", "
                               "\"time\": \"now\", \"mono\": 1.5, \"reason\": \"reassert\"}");
    tell(ACTOR_EVENT_TAG, "\"mono\": 0.25, \"value\": \"a\\u0000b\", \"until\": 8123.123456789");
    tell(ACTOR_EVENT_RENEW, "\"mono\": 0.5, \"until\": 8133.123456789");
    expect_again(SUBJECT_TURN, "{\"event\": \"tag\", \"mono\": 1.5, \"value\": \"a\\u0000b\", "
                               "\"until\": 8133.123456789, \"time\": \"now\", "
                               "\"reason\": \"reassert\"}");
    tell(ACTOR_EVENT_DETAG, "\"by\": \"b\"");
    expect_again(SUBJECT_TURN, "{\"event\": \"untag\", \"by\": \"b\", \"time\": \"now\", "
                               "\"mono\": 1.5, \"reason\": \"reassert\"}");
    tell(ACTOR_EVENT_STEADY, "");
    expect_again(SUBJECT_STEADY, "{\"event\": \"steady\", \"time\": \"now\", \"mono\": 1.5, "
                                 "\"reason\": \"reassert\"}");
}

// --- Words ---------------------------------------------------------------------------------------

TEST(whoever_knows_no_detag_is_told_untag)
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

static const char *variable(char *const *environment, const char *name)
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

TEST(each_key_is_a_variable)
{
    setenv("ACTOR_LEADER", "of another event", 1);
    setenv("ACTED", "1", 1);
    char **environment = hook_event_environment(
        "{\"event\": \"link-up\", \"group\": \"a b=c\", \"n_hosts\": 10, \"until\": "
        "8123.415000000, "
        "\"value\": [1, \"x\"], \"full\": true, \"reason\": null, \"a-b\": \"x-y\"}");
    ck_assert_str_eq(variable(environment, "ACTOR_EVENT"), "link-up");
    ck_assert_str_eq(variable(environment, "ACTOR_GROUP"), "a b=c");
    ck_assert_str_eq(variable(environment, "ACTOR_N_HOSTS"), "10");
    ck_assert_str_eq(variable(environment, "ACTOR_UNTIL"), "8123.415");
    ck_assert_str_eq(variable(environment, "ACTOR_VALUE"), "[1, \"x\"]");
    ck_assert_str_eq(variable(environment, "ACTOR_FULL"), "true");
    ck_assert_str_eq(variable(environment, "ACTOR_REASON"), "null");
    ck_assert_str_eq(variable(environment, "ACTOR_A_B"), "x-y");
    ck_assert_str_eq(variable(environment, "ACTED"), "1");
    ck_assert_ptr_null(variable(environment, "ACTOR_LEADER"));
    hook_event_free_environment(environment);
}

// A journal whose first change is a member's, and all others are stations'.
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

TEST(member_keeps_its_place_and_a_burst_of_stations_waits)
{
    static const struct hook_source source = {take_change, finish_change, count_changes, NULL};
    static const enum actor_event_type first[] = {ACTOR_EVENT_TAG, ACTOR_EVENT_LEAVE,
                                                  ACTOR_EVENT_UNTAG};
    queue.source = &source;
    put("tag:1");
    changes = UINT64_C(3) * HOOK_QUEUE_MAX;
    put("untag:1");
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
