// SPDX-License-Identifier: MIT
// Tests the leases of a strict group's locks, dict entries, waiting calls and sessions. A session
// renews its leases with keepalives. When a lease expires, the Raft leader proposes a command that
// ends it.
//
// Each test starts with an empty host (see objects_host.h) that has just become the leader, and
// with session 1, of the node gw-01. Times are in seconds since then. Without a keepalive, a
// waiting call expires after 10 s, and a session after 600 s.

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
    host.bytes_max = 0; // without forking, an earlier test's limit would remain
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

// Returns the time of the next expiry, or -1 if there is none.
static double next_expiry(void)
{
    int64_t due_ns = objects_due_ns(host.objects);
    return due_ns == INT64_MAX ? -1 : (double)(due_ns - START_S * NS_PER_S) / 1e9;
}

// Proposes and applies each expiry that is due at that time. Returns their number.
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

TEST(lock_expires_one_ttl_after_the_last_keepalive)
{
    host_call(&host, "lock/a", "take", "[{\"ttl\": 5}]");
    ck_assert_double_eq(next_expiry(), 5);
    ck_assert(objects_keepalive(host.objects, host.session, at(3)));
    ck_assert_double_eq(next_expiry(), 8);
    ck_assert_int_eq(expire(7.9), 0);
    host_told(&host);
    ck_assert_int_eq(expire(8), 1);
    ck_assert_str_eq(host_told(&host), "lock/a; ");
    ck_assert_str_eq(host_peek(&host, "lock/a", "held", "[]"), "none");
    ck_assert_double_eq(next_expiry(), 603); // the session's own lease
}

// A process that was killed while it waited for a job must not get one.
TEST(waiting_call_of_a_silent_session_is_cancelled)
{
    uint64_t dead = host.session, living = host_open(&host, "gw-02");
    host.session = dead;
    host_call(&host, "queue/q", "take", "[{\"wait\": true}]");
    ck_assert_double_eq(next_expiry(), 10);
    ck_assert(objects_keepalive(host.objects, dead, at(5)));
    ck_assert_int_eq(expire(14.9), 0);
    host_told(&host);
    ck_assert_int_eq(expire(15), 1);
    ck_assert_str_eq(host_told(&host), "1#1 none; ");
    host.session = living;
    ck_assert_str_eq(host_call(&host, "queue/q", "put", "[7]"), "done");
    ck_assert_str_eq(host_call(&host, "queue/q", "take", "[]"), "done 7");
}

// A call that begins to wait after the expiry was proposed survives it, and has a full lease.
TEST(wait_that_begins_after_a_proposed_expiry_is_kept)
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
    ck_assert_double_eq(next_expiry(), 21);
    host_call(&host, "queue/r", "put", "[7]");
    ck_assert_str_eq(host_told(&host), "1#2 done 7; queue/r; ");
}

// The lease of the next holder begins when it gets the lock.
TEST(expired_lock_passes_to_the_next_waiter)
{
    uint64_t first = host.session, second = host_open(&host, "gw-02");
    host_call(&host, "lock/a", "take", "[{\"ttl\": 5}]");
    host.session = first;
    host_call(&host, "lock/a", "take", "[{\"ttl\": 4, \"wait\": true}]");
    ck_assert(objects_keepalive(host.objects, first, at(1)));
    host_told(&host);
    ck_assert_int_eq(expire(6), 1);
    ck_assert_str_eq(host_told(&host), "1#1 done; lock/a; ");
    ck_assert_double_eq(next_expiry(), 10);
    ck_assert(objects_keepalive(host.objects, second, at(7)));
    ck_assert_double_eq(next_expiry(), 10);
}

// A keepalive must not be acknowledged between the proposal of an expiry and its log entry.
// Otherwise the session would rely on the lock while it passes to the next holder.
TEST(keepalive_is_refused_while_an_expiry_is_proposed)
{
    uint8_t bytes[600];
    host_call(&host, "lock/a", "take", "[{\"ttl\": 5}]");
    size_t len = objects_expire(host.objects, at(5), bytes, sizeof bytes);
    ck_assert_uint_gt(len, 0);
    ck_assert(!objects_keepalive(host.objects, host.session, at(5.1)));
    ck_assert_uint_eq(objects_expire(host.objects, at(5.9), bytes, sizeof bytes), 0);
    ck_assert_uint_eq(objects_expire(host.objects, at(6), bytes, sizeof bytes), len); // a retry
    host_apply(&host, bytes, len);
    ck_assert(objects_keepalive(host.objects, host.session, at(6.1)));
    ck_assert_str_eq(host_peek(&host, "lock/a", "held", "[]"), "none");
}

TEST(stale_expiry_spares_a_retaken_lock_and_a_rewritten_entry)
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

TEST(dict_entry_expires_by_its_ttl_and_session_options)
{
    host_call(&host, "dict/a", "set", "[\"time\", 1, {\"ttl\": 5}]");
    host_call(&host, "dict/a", "set", "[\"both\", 1, {\"ttl\": 5.5, \"session\": true}]");
    host_call(&host, "dict/a", "set", "[\"session\", 1, {\"session\": true}]");
    host_call(&host, "dict/a", "set", "[\"for ever\", 1]");
    ck_assert_double_eq(next_expiry(), 5);
    ck_assert(objects_keepalive(host.objects, host.session, at(4)));
    host_told(&host);
    ck_assert_int_eq(expire(5), 1);
    ck_assert_str_eq(host_told(&host), "dict/a time; ");
    ck_assert_double_eq(next_expiry(), 9.5);
    ck_assert_int_eq(expire(9.5), 1);
    ck_assert_str_eq(host_told(&host), "dict/a both; ");
    ck_assert_int_eq(expire(604), 1);
    ck_assert_str_eq(host_told(&host), "dict/a session; 1#0 ended; ");
    ck_assert_str_eq(host_peek(&host, "dict/a", "keys", "[]"), "done [\"for ever\"]");
    ck_assert(!objects_keepalive(host.objects, 1, at(605)));
}

// Removing most entries makes the dict compact its storage, which moves the remaining entries.
TEST(dict_entries_expire_on_time_after_compaction)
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

// A new leader does not know when the last keepalives arrived.
TEST(new_leader_restarts_all_leases)
{
    host_call(&host, "lock/a", "take", "[{\"ttl\": 5}]");
    host_call(&host, "lock/b", "take", "[{\"ttl\": 3}]");
    objects_become_follower(host.objects);
    ck_assert_double_eq(next_expiry(), -1);
    ck_assert(!objects_keepalive(host.objects, host.session, at(1)));
    ck_assert_int_eq(expire(100), 0);
    objects_become_leader(host.objects, 2, at(200));
    ck_assert_double_eq(next_expiry(), 203);
    ck_assert_int_eq(expire(205), 2);
}

// A proposed expiry may still be committed if the member leads again in the same term, but not in a
// later term.
TEST(proposed_expiry_blocks_keepalives_until_the_term_changes)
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
    ck_assert_double_eq(next_expiry(), 10.8);
}

// Fifty locks have different lease times, and keepalives postpone half of them.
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
        double next = next_expiry();
        ck_assert_double_ge(next, last);
        ck_assert_int_ge(expire(next), 1);
        last = next;
        if (next > 500) {
            return;
        }
    }
}

TEST(leases_from_a_snapshot_expire_under_a_new_leader)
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
