// SPDX-License-Identifier: MIT
// Tests the sessions through which nodes call a strict group's shared objects. Each call is
// executed once, however often it is resent. Waiting calls are served in order, and the end of a
// session releases what the session owned.
//
// Each test starts with an empty host and session 1, of the node gw-01. objects_host.h explains the
// host, and texts such as "counter/a; 1#2 done 10; ".

#include "harness/test.h"
#include "objects_host.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static struct host host;

static void set_up(void)
{
    host.bytes_max = 0; // without forking, an earlier test's limit would remain
    host.ops = NULL;
    host_begin(&host);
    host_open(&host, "gw-01");
}

static void tear_down(void)
{
    host_end(&host);
}

// Applies a call with the given number. Returns the changes and responses that it causes.
static const char *apply_call(uint64_t number, const char *object, const char *operation,
                              const char *arguments)
{
    static uint8_t bytes[OBJECTS_COMMAND_MAX];
    size_t len = host_command(&host, bytes, number, object, operation, arguments);
    ck_assert_uint_gt(len, 0);
    host_told(&host);
    memcpy(host.answer, "-", 2);
    host_apply(&host, bytes, len);
    return host_told(&host);
}

static void end_session(uint64_t session)
{
    uint8_t bytes[20];
    host_apply(&host, bytes, objects_command_end(bytes, sizeof bytes, session));
}

// --- Calls are executed once ---------------------------------------------------------------------

FIXTURE(.set_up = set_up, .tear_down = tear_down, .timeout_s = 30);
CASE("objects_sessions");

TEST(resent_call_is_executed_once)
{
    host.confirmed = 0;
    ck_assert_str_eq(apply_call(1, "counter/a", "add", "[5]"), "counter/a; 1#1 done 5; ");
    ck_assert_str_eq(apply_call(1, "counter/a", "add", "[5]"), "1#1 done 5; ");
    ck_assert_str_eq(apply_call(2, "counter/a", "add", "[5]"), "counter/a; 1#2 done 10; ");
    ck_assert_str_eq(apply_call(1, "counter/a", "add", "[5]"), ""); // call 2 has acknowledged it
    ck_assert_str_eq(host_peek(&host, "counter/a", "get", "[]"), "done 10");
}

// The result "order" asks the caller to resend from its first call without a response.
TEST(call_that_skips_a_number_is_not_executed)
{
    ck_assert_str_eq(apply_call(2, "counter/a", "add", "[5]"), "1#2 order; ");
    ck_assert_str_eq(apply_call(1, "counter/a", "add", "[1]"), "counter/a; 1#1 done 1; ");
    ck_assert_str_eq(apply_call(3, "counter/a", "add", "[5]"), "1#3 order; ");
    ck_assert_str_eq(apply_call(2, "counter/a", "add", "[5]"), "counter/a; 1#2 done 6; ");
}

// The response to a read is not cached, so a resent read returns the current value.
TEST(resent_read_returns_the_current_value)
{
    uint8_t bytes[100];
    host_call(&host, "counter/a", "add", "[1]");
    host.confirmed = 1;
    size_t len = host_command(&host, bytes, 2, "counter/a", "get", "[]");
    host_apply(&host, bytes, len);
    ck_assert_str_eq(apply_call(3, "counter/a", "add", "[1]"), "counter/a; 1#3 done 2; ");
    host_apply(&host, bytes, len);
    ck_assert_str_eq(host_told(&host), "1#2 done 2; ");
}

// Hundreds of calls are unacknowledged when the caller resends all of them, as it does to a new
// leader. Only the calls from FIRST on are new, and change the counter.
TEST(resent_calls_get_their_cached_responses)
{
    enum { CALLS = 1000, FIRST = 400 };
    char expected[60];
    host_call(&host, "counter/a", "add", "[1]");
    host.confirmed = 1;
    for (int i = 2; i < FIRST; i++) {
        apply_call((uint64_t)i, "counter/a", "add", "[1]");
    }
    for (int i = 2; i < CALLS; i++) {
        snprintf(expected, sizeof expected, "%s1#%d done %d; ", i < FIRST ? "" : "counter/a; ", i,
                 i);
        ck_assert_str_eq(apply_call((uint64_t)i, "counter/a", "add", "[1]"), expected);
    }
}

TEST(too_many_unacknowledged_responses_block_new_calls)
{
    host_call(&host, "counter/a", "add", "[1]");
    host.confirmed = 1;
    for (uint64_t i = 2; i < 2 + OBJECTS_CALLS_MAX; i++) {
        apply_call(i, "counter/a", "add", "[1]");
    }
    ck_assert_str_eq(apply_call(OBJECTS_CALLS_MAX + 2, "counter/a", "add", "[1]"),
                     "1#16386 order; ");
    host.confirmed = 2;
    ck_assert_str_eq(apply_call(OBJECTS_CALLS_MAX + 2, "counter/a", "add", "[1]"),
                     "counter/a; 1#16386 done 16386; ");
}

TEST(too_many_bytes_of_cached_responses_block_new_calls)
{
    enum { LEN = 60000 };
    static char text[LEN + 1], call[LEN + 10];
    memset(text, 'x', LEN);
    snprintf(call, sizeof call, "[\"k\", \"%s\"]", text);
    host_call(&host, "dict/a", "set", call);
    host.confirmed = 1;
    size_t before = objects_bytes(host.objects);
    uint64_t number = 2;
    while (strstr(apply_call(number, "dict/a", "set-new", "[\"k\", 1]"), "exists \"xx") != NULL) {
        number++;
    }
    ck_assert_uint_eq(number - 2, OBJECTS_CACHED_BYTES_MAX / LEN + 1);
    ck_assert_uint_gt(objects_bytes(host.objects), before + OBJECTS_CACHED_BYTES_MAX);
    host.confirmed = number - 1;
    ck_assert_ptr_nonnull(strstr(apply_call(number, "counter/a", "add", "[1]"), "done 1"));
    ck_assert_uint_lt(objects_bytes(host.objects), before + 1000);
}

// --- Waiting -----------------------------------------------------------------------------------

TEST(waiting_calls_are_served_in_order_of_arrival)
{
    uint64_t first = host.session, second = host_open(&host, "gw-02");
    ck_assert_str_eq(host_call(&host, "queue/a", "take", "[{\"wait\": true}]"), "waiting");
    host.session = first;
    ck_assert_str_eq(host_call(&host, "queue/a", "take", "[{\"wait\": true}]"), "waiting");
    ck_assert_str_eq(host_told(&host), "");
    ck_assert_str_eq(host_call(&host, "queue/a", "put", "[\"x\", \"y\", \"z\"]"), "done");
    ck_assert_str_eq(host_told(&host), "2#1 done \"x\"; 1#1 done \"y\"; queue/a; ");
    ck_assert_str_eq(host_call(&host, "queue/a", "take", "[{\"wait\": true}]"), "done \"z\"");
    host.session = second;
    host_told(&host);
    ck_assert_str_eq(host_call(&host, "pqueue/a", "take", "[{\"wait\": true}]"), "waiting");
    ck_assert_str_eq(host_call(&host, "pqueue/a", "put", "[1, 7]"), "done");
    ck_assert_str_eq(host_told(&host), "2#2 done 7; pqueue/a; ");
}

// Later calls acknowledge only the interim response "waiting". The final response of a waiting call
// stays cached until `late_ack` names that call.
TEST(response_to_a_waiting_call_is_cached_until_acknowledged)
{
    static const char wait[] = "[{\"wait\": true}]";
    host_call(&host, "queue/a", "take", wait);
    host_call(&host, "queue/a", "take", wait);
    host_call(&host, "counter/a", "add", "[1]"); // acknowledges calls 1 and 2
    ck_assert_str_eq(apply_call(1, "queue/a", "take", wait), "");
    ck_assert_str_eq(apply_call(4, "queue/a", "put", "[5, 6]"),
                     "1#1 done 5; 1#2 done 6; queue/a; 1#4 done; ");
    ck_assert_str_eq(apply_call(2, "queue/a", "take", wait), "1#2 done 6; ");
    ck_assert_str_eq(apply_call(1, "queue/a", "take", wait), "1#1 done 5; ");
    host.late_ack = 1;
    ck_assert_str_eq(apply_call(5, "counter/a", "add", "[1]"), "counter/a; 1#5 done 2; ");
    host.late_ack = 0;
    ck_assert_str_eq(apply_call(1, "queue/a", "take", wait), "");
    ck_assert_str_eq(apply_call(2, "queue/a", "take", wait), "1#2 done 6; ");
}

TEST(withdrawn_call_stops_waiting)
{
    host_call(&host, "queue/a", "take", "[{\"wait\": true}]");
    host_call(&host, "queue/a", "take", "[{\"wait\": true}]");
    ck_assert_str_eq(host_call(&host, "queue/a", "withdraw", "[1]"), "done");
    ck_assert_str_eq(host_told(&host), "1#1 none; queue/a; ");
    ck_assert_str_eq(host_call(&host, "queue/a", "withdraw", "[1]"), "none");
    ck_assert_str_eq(host_call(&host, "queue/a", "put", "[5]"), "done");
    ck_assert_str_eq(host_told(&host), "1#2 done 5; queue/a; ");
    ck_assert_str_eq(host_call(&host, "queue/a", "withdraw", "[2]"), "none");
}

TEST(waiting_calls_beyond_the_limit_are_refused)
{
    for (int i = 0; i < OBJECTS_WAITING_MAX; i++) {
        ck_assert_str_eq(host_call(&host, "queue/a", "take", "[{\"wait\": true}]"), "waiting");
    }
    ck_assert_str_eq(host_call(&host, "queue/b", "take", "[{\"wait\": true}]"), "full");
    ck_assert_str_eq(host_call(&host, "queue/b", "take", "[]"), "none");
    // This ends one wait, which still counts until its response is acknowledged.
    host_call(&host, "queue/a", "put", "[1]");
    ck_assert_str_eq(host_call(&host, "queue/b", "take", "[{\"wait\": true}]"), "full");
    host.late_ack = 1;
    ck_assert_str_eq(host_call(&host, "queue/b", "take", "[{\"wait\": true}]"), "waiting");
    host.late_ack = 0;
}

TEST(released_lock_passes_to_the_next_waiter)
{
    uint64_t first = host.session, second = host_open(&host, "gw-02");
    host_call(&host, "lock/a", "take", "[]");
    host.session = first;
    ck_assert_str_eq(host_call(&host, "lock/a", "take", "[{\"wait\": true}]"), "waiting");
    host.session = second;
    host_told(&host);
    ck_assert_str_eq(host_call(&host, "lock/a", "release", "[]"), "done");
    ck_assert_str_eq(host_told(&host), "1#1 done; lock/a; ");
    ck_assert_str_eq(host_peek(&host, "lock/a", "held", "[]"),
                     "done {\"node\": \"gw-01\", \"token\": 5, \"waiting\": 0}");
}

// --- Opening and ending a session ----------------------------------------------------------------

TEST(resent_open_command_creates_no_second_session)
{
    uint8_t bytes[100];
    size_t len = objects_command_open(bytes, sizeof bytes, "gw-02", 99);
    host_apply(&host, bytes, len);
    host_apply(&host, bytes, len);
    ck_assert_str_eq(host_told(&host), "2#0 done; 2#0 done; ");
    host_apply(&host, bytes, objects_command_open(bytes, sizeof bytes, "gw-02", 98));
    ck_assert_str_eq(host_told(&host), "4#0 done; ");
}

TEST(sessions_beyond_the_limit_are_refused)
{
    uint8_t bytes[100];
    for (int i = 1; i < OBJECTS_SESSIONS_MAX; i++) {
        host_open(&host, "gw-02");
    }
    host_apply(&host, bytes, objects_command_open(bytes, sizeof bytes, "gw-03", 5));
    ck_assert_str_eq(host_told(&host), "0#0 full; ");
    end_session(1);
    host_told(&host);
    host_apply(&host, bytes, objects_command_open(bytes, sizeof bytes, "gw-03", 5));
    ck_assert_str_eq(host_told(&host), "1027#0 done; ");
}

// The session's locks pass on at once, its dict entries and waiting calls are removed, and its
// later calls are refused.
TEST(ended_session_loses_its_locks_entries_and_waiting_calls)
{
    uint64_t first = host.session, second = host_open(&host, "gw-02");
    host_call(&host, "lock/a", "take", "[]");
    host_call(&host, "lock/b", "take", "[]");
    host_call(&host, "queue/a", "take", "[{\"wait\": true}]");
    host_call(&host, "dict/a", "set", "[\"mine\", 1, {\"session\": true}]");
    host_call(&host, "dict/a", "set", "[\"all\", 1, {\"ttl\": 5}]");
    host.session = first;
    host_call(&host, "lock/b", "take", "[{\"wait\": true}]");
    host_told(&host);
    end_session(second);
    const char *told = host_told(&host);
    ck_assert_ptr_nonnull(strstr(told, "lock/a; "));
    ck_assert_ptr_nonnull(strstr(told, "1#1 done; lock/b; "));
    ck_assert_ptr_nonnull(strstr(told, "dict/a mine; "));
    ck_assert_ptr_nonnull(strstr(told, "2#0 ended; "));
    ck_assert_str_eq(host_peek(&host, "dict/a", "keys", "[]"), "done [\"all\"]");
    ck_assert_str_eq(host_peek(&host, "lock/a", "held", "[]"), "none");
    ck_assert_str_eq(host_call(&host, "queue/a", "put", "[1]"), "done");
    ck_assert_str_eq(host_call(&host, "queue/a", "size", "[]"), "done 1");
    host.session = second;
    ck_assert_str_eq(host_call(&host, "counter/a", "add", "[1]"), "ended");
    ck_assert_str_eq(host_peek(&host, "counter/a", "get", "[]"), "done 0");
}

// The first session ends while it holds the lock and also has a second call waiting for it.
TEST(ending_session_does_not_pass_a_lock_to_itself)
{
    uint64_t first = host.session, second = host_open(&host, "gw-02");
    host_call(&host, "lock/a", "take", "[]");
    host.session = first;
    host_call(&host, "lock/a", "take", "[{\"wait\": true}]");
    host_call(&host, "lock/a", "take", "[{\"wait\": true}]");
    host.session = second;
    host_call(&host, "lock/a", "release", "[]");
    end_session(first);
    ck_assert_str_eq(host_peek(&host, "lock/a", "held", "[]"), "none");
}

// --- Other commands ----------------------------------------------------------------------------

TEST(the_version_only_grows)
{
    uint8_t bytes[20];
    host_apply(&host, bytes, objects_command_version(bytes, sizeof bytes, 3));
    ck_assert_uint_eq(objects_version(host.objects), 3);
    host_apply(&host, bytes, objects_command_version(bytes, sizeof bytes, 2));
    ck_assert_uint_eq(objects_version(host.objects), 3);
}

TEST(an_entry_is_applied_once)
{
    uint8_t bytes[100];
    size_t len = host_command(&host, bytes, 1, "counter/a", "add", "[1]");
    host_apply(&host, bytes, len);
    len = host_command(&host, bytes, 2, "counter/a", "add", "[1]");
    objects_apply(host.objects, host.entries, bytes, len);
    ck_assert_str_eq(host_peek(&host, "counter/a", "get", "[]"), "done 1");
    ck_assert_uint_eq(objects_index(host.objects), 2);
}

// Applies each prefix of a command, and the command with each bit flipped. Nothing may crash, and
// host_end() checks that other members reach the same state.
TEST(truncated_and_corrupt_commands_keep_members_consistent)
{
    uint8_t bytes[100], changed[100];
    size_t len = host_command(&host, bytes, 1, "dict/a", "set", "[\"k\", {\"a\": [1.5, null]}]");
    for (size_t i = 0; i < len; i++) {
        host_apply(&host, bytes, i);
        for (int bit = 0; bit < 8; bit++) {
            memcpy(changed, bytes, len);
            changed[i] = (uint8_t)(changed[i] ^ 1 << bit);
            host_apply(&host, changed, len);
            host.told[0] = '\0';
        }
    }
}

TEST(encoding_fails_on_a_short_buffer_or_invalid_arguments)
{
    uint8_t bytes[200];
    size_t len = host_command(&host, bytes, 1, "dict/a", "set", "[\"k\", {\"a\": [1.5, null]}]");
    uint8_t cbor[] = {0x81, 0x01};
    struct objects_call call = {.session = 1,
                                .number = 1,
                                .object = "counter/a",
                                .operation = "add",
                                .arguments = cbor,
                                .len = sizeof cbor};
    ck_assert_uint_gt(len, 0);
    size_t needed = objects_command_call(bytes, sizeof bytes, &call);
    for (size_t size = 0; size < needed; size++) {
        uint8_t *exact = malloc(size + 1);
        ck_assert_uint_eq(objects_command_call(exact, size, &call), 0);
        ck_assert_uint_eq(objects_command_end(exact, size < 2 ? size : 0, 300), 0);
        free(exact);
    }
    call.confirmed = 1;
    ck_assert_uint_eq(objects_command_call(bytes, sizeof bytes, &call), 0);
    ck_assert_uint_eq(objects_command_open(bytes, sizeof bytes, "", 1), 0);
    ck_assert_uint_eq(objects_command_open(bytes, sizeof bytes, "gw-01", 0), 0);
}
