// SPDX-License-Identifier: MIT
// Tests that the public API survives NULL arguments, oversized strings and failed allocations, and
// that it wipes passwords before it frees them. The linker replaces malloc(), calloc() and free()
// with the wrappers below.
#include "asyncactor/actor.h"
#include "asyncactor/voting.h"
#include "fake.h"
#include "harness/test.h"

#include <jansson.h>
#include <malloc.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

// --- Allocation wrappers -------------------------------------------------------------------------

// NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's names
void *__real_malloc(size_t size);
void *__real_calloc(size_t count, size_t size);
void *__wrap_malloc(size_t size);
void *__wrap_calloc(size_t count, size_t size);
void __real_free(void *block);
void __wrap_free(void *block);

static int allocations_until_failure = -1; // negative: no allocation fails

static bool may_allocate(void)
{
    return allocations_until_failure < 0 || allocations_until_failure-- != 0;
}

void *__wrap_malloc(size_t size)
{
    return may_allocate() ? __real_malloc(size) : NULL;
}

void *__wrap_calloc(size_t count, size_t size)
{
    return may_allocate() ? __real_calloc(count, size) : NULL;
}

#define SECRET "a-secret-password"
static bool searches_freed_blocks; // for SECRET
static int secrets_found;

void __wrap_free(void *block)
{
    if (searches_freed_blocks && block != NULL) {
        secrets_found += memmem(block, malloc_usable_size(block), SECRET, strlen(SECRET)) != NULL;
    }
    __real_free(block);
}
// NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp)

// --- Helpers -------------------------------------------------------------------------------------

static int accept_publish(struct actor_transport *transport, const char *topic, const void *bytes,
                          size_t len, bool retain)
{
    (void)transport;
    (void)topic;
    (void)bytes;
    (void)len;
    (void)retain;
    return 0;
}

static int accept_announce(struct actor_transport *transport, const char *about)
{
    (void)transport;
    (void)about;
    return 0;
}

static const struct actor_transport_ops fake = {
    .schemes = (const char *const[]){"fake", NULL},
    .open = fake_open,
    .join = fake_join,
    .leave = fake_leave,
    .send = fake_send,
    .publish = accept_publish,
    .announce = accept_announce,
    .close = fake_close,
};

static void write_nothing(void *context, const char *text, size_t len)
{
    (void)context;
    (void)text;
    (void)len;
}

static void ignore_reason(void *context, const struct actor_reason *reason)
{
    (void)context;
    (void)reason;
}

// Makes the calls that a program may make on a node. Any of them may run out of memory.
static void use_node(struct actor_link *link, struct actor *actor)
{
    const struct actor_event *event;
    char text[4096];
    opened.host_ops->up(opened.host);
    opened.host_ops->peer(opened.host, NULL,
                          &(struct actor_transport_peer){
                              .name = "b", .here = true, .about = "{\"groups\":[\"default\"]}"});
    actor_set_value(actor, "[1, \"x\"]");
    actor_value(actor, text, sizeof text);
    actor_disable(actor);
    actor_enable(actor);
    actor_away(actor, 1);
    actor_drained(actor);
    actor_tell(actor, "hello", 5);
    actor_hand_over(actor, "b");
    actor_why(actor, ignore_reason, NULL);
    actor_record(actor, write_nothing, NULL);
    actor_peer_about(link, "b", text, sizeof text);
    actor_link_publish(link, "topic", "x", 1, false);
    actor_link_dispatch(link);
    while (actor_link_next(link, &event, 0) == 1) {
        actor_event_json(event, text, sizeof text);
    }
}

// Whether each failed constructor has left its result NULL. Check's assertions allocate too, so
// this is asserted only when allocations work again.
static bool failures_leave_null = true;

// Creates, uses and frees a node. Returns whether it could be created.
static bool run_node_life_cycle(void)
{
    struct actor_link_config *link_config = actor_link_config_new();
    struct actor_config *config = actor_config_new();
    struct actor_link *link = NULL;
    struct actor *actor = NULL;
    actor_link_config_set_transport(link_config, &fake);
    actor_link_config_set_url(link_config, "fake://h");
    actor_link_config_set_name(link_config, "a");
    actor_config_set_value(config, "1");
    actor_config_set_recorded(config, true);
    int error = actor_link_new(&link, link_config);
    failures_leave_null &= error == ACTOR_OK || link == NULL;
    if (error == ACTOR_OK) {
        error = actor_new(&actor, link, config, actor_keep_event, NULL);
        failures_leave_null &= error == ACTOR_OK || actor == NULL;
    }
    if (error == ACTOR_OK) {
        use_node(link, actor);
    }
    actor_free(actor);
    actor_link_free(link);
    actor_config_free(config);
    actor_link_config_free(link_config);
    return error == ACTOR_OK;
}

// --- The tests -----------------------------------------------------------------------------------

FIXTURE(.timeout_s = 60);
CASE("api");

// Each run fails a later allocation, until a run ends before it reaches that allocation.
TEST(library_survives_the_failure_of_each_allocation)
{
    int failed = 0, number = 0;
    json_set_alloc_funcs(__wrap_malloc, free);
    for (bool is_over = false; !is_over; number++) {
        allocations_until_failure = number;
        failed += !run_node_life_cycle();
        is_over = allocations_until_failure >= 0;
        allocations_until_failure = -1;
    }
    ck_assert(run_node_life_cycle());
    ck_assert(failures_leave_null);
    ck_assert_int_gt(number, 30);
    ck_assert_int_gt(failed, 5);
    json_set_alloc_funcs(malloc, free);
}

static void check_refused(const int *results, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        ck_assert_msg(results[i] == ACTOR_EINVAL, "call %zu returned %d", i, results[i]);
    }
}

TEST(configuration_calls_refuse_null_arguments)
{
    struct actor_link *link;
    struct actor *actor;
    struct actor_link_config *link_config = actor_link_config_new();
    struct actor_config *config = actor_config_new();
    const int results[] = {
        actor_link_config_set_name(NULL, "a"),
        actor_link_config_set_url(NULL, "local:"),
        actor_link_config_set_prefix(NULL, "a"),
        actor_link_config_set_login(NULL, "a", "b"),
        actor_link_config_set_password_file(NULL, "a"),
        actor_link_config_set_ca(NULL, "a"),
        actor_link_config_set_cert(NULL, "a"),
        actor_link_config_set_key(NULL, "a"),
        actor_link_config_set_keys(NULL, "a"),
        actor_link_config_set_client_id(NULL, "a"),
        actor_link_config_set_hold(NULL, true),
        actor_link_config_set_keepalive(NULL, 5),
        actor_link_config_set_tag(NULL, "a", "b"),
        actor_link_config_set_tag(link_config, NULL, "b"),
        actor_link_config_set_tag(link_config, "a", NULL),
        actor_link_config_set_transport(NULL, &fake),
        actor_link_config_set_transport(link_config, NULL),
        actor_link_config_set_name(link_config, NULL),
        actor_link_config_set_url(link_config, NULL),
        actor_link_config_set_prefix(link_config, NULL),
        actor_link_config_set_client_id(link_config, NULL),
        actor_link_config_check(NULL),
        actor_link_new(&link, link_config), // fails because of the refused settings above
        actor_link_new(NULL, link_config),
        actor_link_new(&link, NULL),
        actor_config_set_group(NULL, "a"),
        actor_config_set_group(config, NULL),
        actor_config_set_value(NULL, "1"),
        actor_config_set_value(config, NULL),
        actor_config_set_cycle(NULL, 1),
        actor_config_set_enabled(NULL, true),
        actor_config_check(NULL),
        actor_new(&actor, NULL, config, NULL, NULL),
    };
    check_refused(results, sizeof results / sizeof *results);
    actor_config_free(config);
    actor_link_config_free(link_config);
}

TEST(calls_on_a_null_link_or_actor_are_refused)
{
    const struct actor_event *event;
    struct actor_config *config = actor_config_new();
    struct actor_params params;
    char text[100];
    const int results[] = {
        actor_link_run(NULL),
        actor_link_start(NULL),
        actor_link_dispatch(NULL),
        actor_link_fd(NULL),
        actor_link_events_fd(NULL),
        actor_link_next(NULL, &event, 0),
        actor_link_read_keys(NULL),
        actor_link_set_tags(NULL, NULL),
        actor_link_publish(NULL, "a", "b", 1, false),
        actor_link_keep(NULL, "a", "b", 1, 1),
        actor_peer_about(NULL, "a", text, sizeof text),
        actor_set_value(NULL, "1"),
        actor_value(NULL, text, sizeof text),
        actor_enable(NULL),
        actor_disable(NULL),
        actor_drained(NULL),
        actor_away(NULL, 1),
        actor_hand_over(NULL, "a"),
        actor_set_params(NULL, config),
        actor_tell(NULL, "a", 1),
        actor_leader(NULL, text, sizeof text),
        actor_steady_leader(NULL, text, sizeof text),
        actor_params(NULL, &params),
        actor_record(NULL, write_nothing, NULL),
        actor_message_json(NULL, 1, text, sizeof text),
        actor_event_json(NULL, text, sizeof text),
    };
    check_refused(results, sizeof results / sizeof *results);
    actor_config_free(config);
}

TEST(calls_without_an_error_code_ignore_null_and_return_empty_results)
{
    struct actor_times times;
    uint32_t total = 5;
    actor_link_config_free(NULL);
    actor_link_config_set_log(NULL, ACTOR_LOG_DEBUG, NULL, NULL);
    actor_config_free(NULL);
    actor_config_set_told(NULL, NULL, NULL);
    actor_config_set_recorded(NULL, true);
    actor_config_times(NULL, &times);
    actor_link_free(NULL);
    actor_link_stop(NULL);
    actor_link_shutdown(NULL);
    actor_link_set_log_level(NULL, ACTOR_LOG_DEBUG);
    actor_free(NULL);
    actor_next_params(NULL, NULL);
    actor_why(NULL, ignore_reason, NULL);
    actor_keep_event(NULL, NULL, NULL);
    ck_assert_str_ne(actor_link_config_why(NULL), "");
    ck_assert_str_ne(actor_config_why(NULL), "");
    ck_assert_str_eq(actor_link_name(NULL), "");
    ck_assert_str_eq(actor_link_url(NULL), "");
    ck_assert_str_eq(actor_link_prefix(NULL), "");
    ck_assert_str_eq(actor_group(NULL), "");
    ck_assert_ptr_null(actor_get_link(NULL));
    ck_assert_ptr_null(actor_link_loop(NULL));
    ck_assert(!actor_link_is_up(NULL));
    ck_assert_int_eq(actor_link_proven(NULL), 0);
    ck_assert_int_eq(
        actor_tagged_until(NULL) + actor_steady_until(NULL) + actor_settled_until(NULL), 0);
    ck_assert_uint_eq(actor_role(NULL) + actor_index(NULL, &total) + total, 0);
    ck_assert_uint_eq(actor_members(NULL, NULL, NULL), 0);
    ck_assert_uint_eq(actor_tell_max(NULL), 0);
    ck_assert_uint_eq(actor_dropped(NULL, 0) + actor_beacons_sent(NULL) + actor_beacons_heard(NULL),
                      0);
}

// The error is remembered, so a program that ignores the setter's result cannot start either.
TEST(empty_name_of_keys_or_authorities_is_refused, .loops = 2)
{
    int (*const setters[])(struct actor_link_config *, const char *) = {actor_link_config_set_keys,
                                                                        actor_link_config_set_ca};
    struct actor_link_config *config = actor_link_config_new();
    ck_assert_int_eq(setters[_i](config, ""), ACTOR_EINVAL);
    ck_assert_int_eq(actor_link_config_check(config), ACTOR_EINVAL);
    ck_assert_ptr_nonnull(strstr(actor_link_config_why(config), "name is empty"));

    ck_assert_int_eq(setters[_i](config, NULL), ACTOR_OK);
    ck_assert_int_eq(actor_link_config_check(config), ACTOR_OK);
    actor_link_config_free(config);
}

TEST(oversized_string_is_refused)
{
    enum { OVERSIZE = 1 << 20 };
    char *text = malloc(OVERSIZE);
    struct actor_link_config *link_config = actor_link_config_new();
    struct actor_config *config = actor_config_new();
    memset(text, 'a', OVERSIZE - 1);
    text[OVERSIZE - 1] = '\0';
    int (*const link_setters[])(struct actor_link_config *, const char *) = {
        actor_link_config_set_name, actor_link_config_set_url,       actor_link_config_set_prefix,
        actor_link_config_set_ca,   actor_link_config_set_client_id, actor_link_config_set_keys};
    for (size_t i = 0; i < sizeof link_setters / sizeof *link_setters; i++) {
        ck_assert_int_eq(link_setters[i](link_config, text), ACTOR_EINVAL);
        ck_assert_uint_lt(strlen(actor_link_config_why(link_config)), 512);
    }
    ck_assert_int_eq(actor_link_config_set_login(link_config, text, text), ACTOR_EINVAL);
    ck_assert_int_eq(actor_link_config_set_tag(link_config, text, text), ACTOR_EINVAL);
    ck_assert_int_eq(actor_config_set_group(config, text), ACTOR_EINVAL);
    ck_assert_int_eq(actor_config_set_value(config, text), ACTOR_EINVAL);
    text[0] = text[OVERSIZE - 2] = '"';
    ck_assert_int_eq(actor_config_set_value(config, text), ACTOR_EINVAL);
    actor_config_free(config);
    actor_link_config_free(link_config);
    free(text);
}

// Each copy of a password must be wiped before its memory is freed. Nothing listens at these
// addresses, so the link only attempts to connect.
static const char *const urls_with_password[] = {
    "mqtt://me:" SECRET "@127.0.0.1:1",
    "serf://:" SECRET "@127.0.0.1:1",
};

static const char *lack_of_transport(const char *scheme)
{
    return actor_transport_find(scheme) == NULL ? "this build lacks a transport" : NULL;
}

static bool is_under_valgrind(void)
{
    const char *preloaded = getenv("LD_PRELOAD");
    return preloaded != NULL && strstr(preloaded, "vgpreload") != NULL;
}

// The test reads whole blocks, including their uninitialized bytes, which valgrind would report.
TEST(passwords_are_wiped, .unless = is_under_valgrind(), .skip = lack_of_transport("mqtt"))
{
    const char *user = _i == 0 ? "me" : NULL; // Serf has a key, but no user name
    searches_freed_blocks = true;
    __wrap_free(strdup("freed with " SECRET));
    ck_assert_int_eq(secrets_found, 1); // the search works
    secrets_found = 0;
    for (int is_login = 0; is_login < 2; is_login++) {
        struct actor_link_config *link_config = actor_link_config_new();
        struct actor_link *link;
        ck_assert_int_eq(actor_link_config_set_url(link_config, urls_with_password[_i]), ACTOR_OK);
        if (is_login) {
            ck_assert_int_eq(actor_link_config_set_login(link_config, user, SECRET), ACTOR_OK);
            ck_assert_int_eq(actor_link_config_set_login(link_config, user, "x"), ACTOR_OK);
        }
        ck_assert_int_eq(actor_link_new(&link, link_config), ACTOR_OK);
        actor_link_dispatch(link);
        actor_link_free(link);
        actor_link_config_free(link_config);
    }
    // A witness's URL is freed when it is refused, when it is replaced, and with its configuration.
    struct actor_config *config = actor_config_new();
    ck_assert_int_eq(actor_config_set_witness(config, urls_with_password[1]), ACTOR_EINVAL);
    for (int i = 0; i < 2 && user != NULL; i++) {
        ck_assert_int_eq(actor_config_set_witness(config, urls_with_password[0]), ACTOR_OK);
    }
    actor_config_free(config);
    searches_freed_blocks = false;
    ck_assert_int_eq(secrets_found, 0);
}

TEST_AGAIN(passwords_are_wiped, .first = 1, .unless = is_under_valgrind(),
           .skip = lack_of_transport("serf"));
