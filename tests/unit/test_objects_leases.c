// SPDX-License-Identifier: MIT
// Leases: what ends by itself, and when the leader proposes it. Times are seconds after the leader
// has begun.

#include "harness/test.h"
#include "objects_host.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NS_PER_S INT64_C(1000000000)

enum { START_S = 5000 };

static struct host host;

static void set_up(void)
{
    host.bytes_max = 0; // as a test before this one may have left it, where they do not fork
    host.ops = NULL;
    host_begin(&host);
    host_open(&host, "gw-01");
    objects_become_leader(host.objects, 1, START_S * NS_PER_S);
}

static void tear_down(void)
{
    host_end(&host);
}

static int64_t at(double seconds)
{
    return START_S * NS_PER_S + (int64_t)(seconds * 1e9);
}

static double due(void)
{
    int64_t due_ns = objects_due_ns(host.objects);
    return due_ns == INT64_MAX ? -1 : (double)(due_ns - START_S * NS_PER_S) / 1e9;
}

// Proposes what is due, and applies it. Returns how many leases have ended.
static int expire(double seconds)
{
    uint8_t bytes[600];
    int count = 0;
    for (size_t len; (len = objects_expire(host.objects, at(seconds), bytes, sizeof bytes)) > 0;) {
        host_apply(&host, bytes, len);
        count++;
    }
    return count;
}

FIXTURE(.set_up = set_up, .tear_down = tear_down);
CASE("objects_leases");

TEST(a_lock_ends_after_the_last_sign)
{
    host_call(&host, "lock/a", "take", "[{\"ttl\": 5}]");
    ck_assert_double_eq(due(), 5);
    ck_assert(objects_keepalive(host.objects, host.session, at(3)));
    ck_assert_double_eq(due(), 8);
    ck_assert_int_eq(expire(7.9), 0);
    host_told(&host);
    ck_assert_int_eq(expire(8), 1);
    ck_assert_str_eq(host_told(&host), "lock/a; ");
    ck_assert_str_eq(host_peek(&host, "lock/a", "held", "[]"), "none");
    ck_assert_double_eq(due(), 603); // the session's own
}

// A process that was killed while it waited for a job must not get one.
TEST(a_silent_session_stands_in_no_line)
{
    uint64_t dead = host.session, living = host_open(&host, "gw-02");
    host.session = dead;
    host_call(&host, "queue/q", "take", "[{\"wait\": true}]");
    ck_assert_double_eq(due(), 10);
    ck_assert(objects_keepalive(host.objects, dead, at(5)));
    ck_assert_int_eq(expire(14.9), 0);
    host_told(&host);
    ck_assert_int_eq(expire(15), 1);
    ck_assert_str_eq(host_told(&host), "1#1 none; ");
    host.session = living;
    ck_assert_str_eq(host_call(&host, "queue/q", "put", "[7]"), "done");
    ck_assert_str_eq(host_call(&host, "queue/q", "take", "[]"), "done 7");
}

// What was asked after the end was proposed stays, with all of its time.
TEST(a_line_that_was_joined_meanwhile_is_kept)
{
    uint8_t bytes[600];
    host_call(&host, "queue/q", "take", "[{\"wait\": true}]");
    size_t len = objects_expire(host.objects, at(10), bytes, sizeof bytes);
    ck_assert(len > 0 && !objects_keepalive(host.objects, host.session, at(10)));
    host_call(&host, "queue/r", "take", "[{\"wait\": true}]");
    host_told(&host);
    host_apply(&host, bytes, len);
    ck_assert_str_eq(host_told(&host), "1#1 none; ");
    ck_assert(objects_keepalive(host.objects, host.session, at(11)));
    ck_assert_double_eq(due(), 21);
    host_call(&host, "queue/r", "put", "[7]");
    ck_assert_str_eq(host_told(&host), "1#2 done 7; queue/r; ");
}

// Whoever is next has all of its time from then on.
TEST(a_lock_that_ends_goes_to_the_next)
{
    uint64_t first = host.session, second = host_open(&host, "gw-02");
    host_call(&host, "lock/a", "take", "[{\"ttl\": 5}]");
    host.session = first;
    host_call(&host, "lock/a", "take", "[{\"ttl\": 4, \"wait\": true}]");
    ck_assert(objects_keepalive(host.objects, first, at(1)));
    host_told(&host);
    ck_assert_int_eq(expire(6), 1);
    ck_assert_str_eq(host_told(&host), "1#1 done; lock/a; ");
    ck_assert_double_eq(due(), 10);
    ck_assert(objects_keepalive(host.objects, second, at(7)));
    ck_assert_double_eq(due(), 10);
}

// Between the proposal and its entry a sign must not be confirmed: its session would believe that
// it still holds the lock while the next one gets it.
TEST(no_sign_is_confirmed_while_a_lease_ends)
{
    uint8_t bytes[600];
    host_call(&host, "lock/a", "take", "[{\"ttl\": 5}]");
    size_t len = objects_expire(host.objects, at(5), bytes, sizeof bytes);
    ck_assert_uint_gt(len, 0);
    ck_assert(!objects_keepalive(host.objects, host.session, at(5.1)));
    ck_assert_uint_eq(objects_expire(host.objects, at(5.9), bytes, sizeof bytes), 0);
    ck_assert_uint_eq(objects_expire(host.objects, at(6), bytes, sizeof bytes), len); // again
    host_apply(&host, bytes, len);
    ck_assert(objects_keepalive(host.objects, host.session, at(6.1)));
    ck_assert_str_eq(host_peek(&host, "lock/a", "held", "[]"), "none");
}

TEST(what_was_renewed_does_not_end)
{
    uint8_t lock[600], entry[600];
    host_call(&host, "lock/a", "take", "[{\"ttl\": 5}]");
    host_call(&host, "dict/a", "set", "[\"k\", 1, {\"ttl\": 5}]");
    size_t lock_len = objects_expire(host.objects, at(5), lock, sizeof lock);
    size_t entry_len = objects_expire(host.objects, at(5), entry, sizeof entry);
    ck_assert(lock_len > 0 && entry_len > 0);
    host_call(&host, "lock/a", "release", "[]");
    host_call(&host, "lock/a", "take", "[]");
    host_call(&host, "dict/a", "set", "[\"k\", 2]");
    host_told(&host);
    host_apply(&host, lock, lock_len);
    host_apply(&host, entry, entry_len);
    ck_assert_str_eq(host_told(&host), "");
    ck_assert_str_eq(host_peek(&host, "dict/a", "get", "[\"k\"]"), "done 2");
    ck_assert(objects_keepalive(host.objects, host.session, at(5.1)));
}

TEST(an_entry_ends_as_was_said)
{
    host_call(&host, "dict/a", "set", "[\"time\", 1, {\"ttl\": 5}]");
    host_call(&host, "dict/a", "set", "[\"both\", 1, {\"ttl\": 5.5, \"session\": true}]");
    host_call(&host, "dict/a", "set", "[\"session\", 1, {\"session\": true}]");
    host_call(&host, "dict/a", "set", "[\"for ever\", 1]");
    ck_assert_double_eq(due(), 5);
    ck_assert(objects_keepalive(host.objects, host.session, at(4)));
    host_told(&host);
    ck_assert_int_eq(expire(5), 1);
    ck_assert_str_eq(host_told(&host), "dict/a time; ");
    ck_assert_double_eq(due(), 9.5);
    ck_assert_int_eq(expire(9.5), 1);
    ck_assert_str_eq(host_told(&host), "dict/a both; ");
    ck_assert_int_eq(expire(604), 1);
    ck_assert_str_eq(host_told(&host), "dict/a session; 1#0 ended; ");
    ck_assert_str_eq(host_peek(&host, "dict/a", "keys", "[]"), "done [\"for ever\"]");
    ck_assert(!objects_keepalive(host.objects, 1, at(605)));
}

// The dict closes its gaps, and moves what is left.
TEST(entries_that_have_moved_end)
{
    char arguments[60], expected[40];
    for (int i = 0; i < 100; i++) {
        snprintf(arguments, sizeof arguments, "[\"%d\", 1, {\"ttl\": %d}]", i, 10 + i);
        ck_assert_str_eq(host_call(&host, "dict/a", "set", arguments), "done");
    }
    for (int i = 0; i < 100; i++) {
        snprintf(arguments, sizeof arguments, "[\"%d\"]", i);
        if (i % 10 != 7) {
            ck_assert_str_eq(host_call(&host, "dict/a", "take", arguments), "done 1");
        }
    }
    for (int i = 7; i < 100; i += 10) {
        host_told(&host);
        ck_assert_int_eq(expire(9 + i), 0);
        ck_assert_int_eq(expire(10 + i), 1);
        snprintf(expected, sizeof expected, "dict/a %d; ", i);
        ck_assert_str_eq(host_told(&host), expected);
    }
    ck_assert_str_eq(host_peek(&host, "dict/a", "size", "[]"), "done 0");
}

// A new leader knows of no sign before its time.
TEST(a_new_leader_begins_anew)
{
    host_call(&host, "lock/a", "take", "[{\"ttl\": 5}]");
    host_call(&host, "lock/b", "take", "[{\"ttl\": 3}]");
    objects_become_follower(host.objects);
    ck_assert_double_eq(due(), -1);
    ck_assert(!objects_keepalive(host.objects, host.session, at(1)));
    ck_assert_int_eq(expire(100), 0);
    objects_become_leader(host.objects, 2, at(200));
    ck_assert_double_eq(due(), 203);
    ck_assert_int_eq(expire(205), 2);
}

// The end of a lease was proposed, and may still be committed, unless somebody else has led
// meanwhile.
TEST(an_end_that_was_proposed_may_still_come)
{
    uint8_t bytes[600];
    host_call(&host, "lock/a", "take", "[{\"ttl\": 5}]");
    size_t len = objects_expire(host.objects, at(5), bytes, sizeof bytes);
    ck_assert_uint_gt(len, 0);
    objects_become_follower(host.objects);
    objects_become_leader(host.objects, 1, at(5.5));
    ck_assert(!objects_keepalive(host.objects, host.session, at(5.6)));
    objects_become_follower(host.objects);
    objects_become_leader(host.objects, 3, at(5.7));
    ck_assert(objects_keepalive(host.objects, host.session, at(5.8)));
    ck_assert_double_eq(due(), 10.8);
}

// Many, that end in the order of their times whatever was moved.
TEST(leases_end_in_order)
{
    enum { SESSIONS = 50 };
    char arguments[30];
    uint64_t sessions[SESSIONS];
    for (int i = 0; i < SESSIONS; i++) {
        sessions[i] = host_open(&host, "gw-02");
        snprintf(arguments, sizeof arguments, "[{\"ttl\": %d}]", 10 + i * 37 % SESSIONS);
        char name[20];
        snprintf(name, sizeof name, "lock/%d", i);
        ck_assert_str_eq(host_call(&host, name, "take", arguments), "done");
    }
    for (int i = 0; i < SESSIONS; i += 2) {
        ck_assert(objects_keepalive(host.objects, sessions[i], at(1 + i * 0.1)));
    }
    double last = 0;
    for (int i = 0; i < SESSIONS; i++) {
        double next = due();
        ck_assert_double_ge(next, last);
        ck_assert_int_ge(expire(next), 1);
        last = next;
        if (next > 500) {
            return;
        }
    }
}

// A member that has loaded a snapshot, and begins to lead, knows all leases.
TEST(leases_are_loaded)
{
    size_t len;
    host_call(&host, "lock/a", "take", "[{\"ttl\": 5}]");
    host_call(&host, "dict/a", "set", "[\"k\", 1, {\"ttl\": 4}]");
    objects_save_begin(host.objects);
    uint8_t *saved = host_save(host.objects, 100, &len), bytes[600];
    struct objects *other = host_another(&host);
    ck_assert(host_load(other, saved, len, len));
    objects_become_leader(other, 1, at(0));
    ck_assert_int_eq(objects_due_ns(other), at(4));
    ck_assert_uint_gt(objects_expire(other, at(4), bytes, sizeof bytes), 0);
    ck_assert_int_eq(objects_due_ns(other), at(5));
    objects_free(other);
    free(saved);
}
