// SPDX-License-Identifier: MIT
// Tests the operations of each kind of shared object in a strict group, with their errors and
// limits.
//
// Each test starts with an empty host (see objects_host.h) and one session, of the node gw-01. A
// step lists the object, the operation, its arguments in JSON, and the expected response.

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

// --- Each kind of object -------------------------------------------------------------------------

FIXTURE(.set_up = set_up, .tear_down = tear_down, .timeout_s = 30);
CASE("objects");

TEST(counter_adds_and_refuses_to_overflow)
{
    host_run(&host, (const struct host_step[]){
                        {"counter/a", "get", "[]", "done 0"},
                        {"counter/a", "set", "[42]", "done 42"},
                        {"counter/a", "add", "[10]", "done 52"},
                        {"counter/a", "add", "[-53]", "done -1"},
                        {"counter/b", "add", "[1]", "done 1"},
                        {"counter/a", "get", "[]", "done -1"},
                        {"counter/a", "set", "[9223372036854775807]", "done 9223372036854775807"},
                        {"counter/a", "add", "[1]", "full 9223372036854775807"},
                        {"counter/a", "set", "[-9223372036854775808]", "done -9223372036854775808"},
                        {"counter/a", "add", "[-1]", "full -9223372036854775808"},
                        {"counter/a", "add", "[0]", "done -9223372036854775808"},
                        {0},
                    });
}

TEST(a_list_keeps_its_order)
{
    host_run(&host,
             (const struct host_step[]){
                 {"list/a", "all", "[]", "done []"},
                 {"list/a", "push", "[1, 2, 3]", "done 3"},
                 {"list/a", "push", "[\"a text that is longer than a cell\"]", "done 4"},
                 {"list/a", "insert", "[0, 0]", "done"},
                 {"list/a", "insert", "[5, 4]", "done"},
                 {"list/a", "insert", "[-1, null]", "done"},
                 {"list/a", "insert", "[9, 4]", "none"},
                 {"list/a", "all", "[]",
                  "done [0, 1, 2, 3, \"a text that is longer than a cell\", null, 4]"},
                 {"list/a", "get", "[-3]", "done \"a text that is longer than a cell\""},
                 {"list/a", "get", "[7]", "none"},
                 {"list/a", "get", "[-8]", "none"},
                 {"list/a", "set", "[0, 4]", "done"},
                 {"list/a", "set", "[7, 4]", "none"},
                 {"list/a", "find", "[4]", "done 0"},
                 {"list/a", "find", "[5]", "none"},
                 {"list/a", "count", "[4]", "done 2"},
                 {"list/a", "remove", "[4]", "done"},
                 {"list/a", "remove", "[5]", "none"},
                 {"list/a", "all", "[2, 2]", "done [3, \"a text that is longer than a cell\"]"},
                 {"list/a", "all", "[9]", "done []"},
                 {"list/a", "pop", "[0]", "done 1"},
                 {"list/a", "pop", "[]", "done 4"},
                 {"list/a", "size", "[]", "done 4"},
                 {"list/a", "put-all", "[[true]]", "done 1"},
                 {"list/a", "pop", "[]", "done true"},
                 {"list/a", "pop", "[]", "none"},
                 {0},
             });
}

TEST(list_sorts_values_of_mixed_types)
{
    host_run(&host,
             (const struct host_step[]){
                 {"list/a", "push",
                  "[[2], 10, \"b\", -5, 2.5, {\"a\": 1}, null, true, \"aa\", 2, -300, false, 300]",
                  "done 13"},
                 {"list/a", "sort", "[]", "done"},
                 {"list/a", "all", "[]",
                  "done [null, false, true, -300, -5, 2, 2.5, 10, 300, \"aa\", \"b\", [2], "
                  "{\"a\": 1}]"},
                 {"list/a", "sort", "[true]", "done"},
                 {"list/a", "get", "[0]", "done {\"a\": 1}"},
                 {"list/a", "get", "[-1]", "done null"},
                 {"list/b", "sort", "[]", "done"},
                 {0},
             });
}

TEST(a_dict_keeps_values_under_keys)
{
    host_run(&host,
             (const struct host_step[]){
                 {"dict/a", "get", "[\"k\"]", "none"},
                 {"dict/a", "set", "[\"k\", 1]", "done"},
                 {"dict/a", "set", "[\"a long key, so it has its own block\", [1]]", "done"},
                 {"dict/a", "set", "[\"k\", \"v\"]", "done"},
                 {"dict/a", "get", "[\"k\"]", "done \"v\""},
                 {"dict/a", "has", "[\"k\"]", "done true"},
                 {"dict/a", "has", "[\"l\"]", "done false"},
                 {"dict/a", "set-new", "[\"k\", 2]", "exists \"v\""},
                 {"dict/a", "set-new", "[\"l\", 2]", "done"},
                 {"dict/a", "set-if", "[\"l\", 3, 4]", "exists 2"},
                 {"dict/a", "set-if", "[\"l\", 2, 4]", "done"},
                 {"dict/a", "set-if", "[\"m\", 2, 4]", "none"},
                 {"dict/a", "keys", "[]",
                  "done [\"k\", \"a long key, so it has its own block\", \"l\"]"},
                 {"dict/a", "keys", "[2]", "done [\"l\"]"},
                 {"dict/a", "take", "[\"k\"]", "done \"v\""},
                 {"dict/a", "take", "[\"k\"]", "none"},
                 {"dict/a", "all", "[0, 1]", "done {\"a long key, so it has its own block\": [1]}"},
                 {"dict/a", "set-many", "[{\"l\": 5, \"x\": 6}]", "done"},
                 {"dict/a", "size", "[]", "done 3"},
                 {"dict/a", "put-all", "[{\"b\": 1, \"a\": 2}]", "done"},
                 {"dict/a", "all", "[]", "done {\"a\": 2, \"b\": 1}"},
                 {"dict/a", "clear", "[]", "done"},
                 {"dict/a", "size", "[]", "done 0"},
                 {0},
             });
}

// Thousands of keys are added, removed and added again in a scattered order.
TEST(dict_finds_its_keys_after_many_insertions_and_removals)
{
    enum { KEYS = 3000 };
    char arguments[40], expected[20];
    bool is_present[KEYS] = {false};
    int count = 0;
    for (int i = 0; i < 4 * KEYS; i++) {
        int key = i * 7919 % KEYS;
        bool takes = is_present[key] && i % 3 != 0;
        snprintf(arguments, sizeof arguments, takes ? "[\"%d\"]" : "[\"%d\", 0]", key);
        host_call(&host, "dict/a", takes ? "take" : "set", arguments);
        ck_assert_str_eq(host.answer, takes ? "done 0" : "done");
        count += takes ? -1 : !is_present[key];
        is_present[key] = !takes;
    }
    for (int key = 0; key < KEYS; key++) {
        snprintf(arguments, sizeof arguments, "[\"%d\"]", key);
        ck_assert_str_eq(host_peek(&host, "dict/a", "has", arguments),
                         is_present[key] ? "done true" : "done false");
    }
    snprintf(expected, sizeof expected, "done %d", count);
    ck_assert_str_eq(host_peek(&host, "dict/a", "size", "[]"), expected);
}

TEST(a_set_has_each_value_once)
{
    host_run(&host, (const struct host_step[]){
                        {"set/a", "add", "[1, 2, 1]", "done 2"},
                        {"set/a", "add", "[2]", "exists 0"},
                        {"set/a", "add", "[2, {\"b\": 1, \"a\": 1.0}]", "done 1"},
                        {"set/a", "has", "[{\"a\": 1.0, \"b\": 1}]", "done true"},
                        {"set/a", "has", "[3]", "done false"},
                        {"set/a", "all", "[]", "done [1, 2, {\"a\": 1.0, \"b\": 1}]"},
                        {"set/a", "remove", "[3]", "none"},
                        {"set/a", "remove", "[2]", "done"},
                        {"set/a", "take", "[]", "done 1"},
                        {"set/a", "size", "[]", "done 1"},
                        {"set/a", "clear", "[]", "done"},
                        {"set/a", "take", "[]", "none"},
                        {"set/a", "put-all", "[[5, 5, 6]]", "done 2"},
                        {"set/a", "put-all", "[[]]", "done 0"},
                        {0},
                    });
}

TEST(queue_returns_values_in_order_and_obeys_its_limit)
{
    host_run(&host, (const struct host_step[]){
                        {"queue/a", "take", "[]", "none"},
                        {"queue/a", "put", "[1, 2]", "done"},
                        {"queue/a", "put", "[3]", "done"},
                        {"queue/a", "first", "[]", "done 1"},
                        {"queue/a", "take", "[]", "done 1"},
                        {"queue/a", "all", "[]", "done [2, 3]"},
                        {"queue/a", "limit", "[2]", "done"},
                        {"queue/a", "put", "[4]", "full"},
                        {"queue/a", "clear", "[]", "done"},
                        {"queue/a", "put", "[1, 2, 3]", "full"},
                        {"queue/a", "put", "[1, 2]", "done"},
                        {"queue/a", "size", "[]", "done 2"},
                        {"queue/a", "limit", "[0]", "done"},
                        {"queue/a", "put", "[3]", "done"},
                        {0},
                    });
}

TEST(pqueue_returns_the_lowest_priority_number_first)
{
    host_run(&host, (const struct host_step[]){
                        {"pqueue/a", "put", "[5, \"b\"]", "done"},
                        {"pqueue/a", "put", "[-1, \"a\"]", "done"},
                        {"pqueue/a", "put", "[5, \"c\"]", "done"},
                        {"pqueue/a", "put", "[9223372036854775807, \"e\"]", "done"},
                        {"pqueue/a", "put", "[300, \"d\"]", "done"},
                        {"pqueue/a", "all", "[]", "done [\"a\", \"b\", \"c\", \"d\", \"e\"]"},
                        {"pqueue/a", "take", "[]", "done \"a\""},
                        {"pqueue/a", "take", "[]", "done \"b\""},
                        {"pqueue/a", "first", "[]", "done \"c\""},
                        {"pqueue/a", "limit", "[3]", "done"},
                        {"pqueue/a", "put", "[0, 0]", "full"},
                        {0},
                    });
}

TEST(a_lock_has_one_holder)
{
    uint64_t first = host.session, second = host_open(&host, "gw-02");
    host_run(&host, (const struct host_step[]){
                        {"lock/a", "held", "[]", "none"},
                        {"lock/a", "release", "[]", "none"},
                        {"lock/a", "take", "[{\"ttl\": 5}]", "done"},
                        {"lock/a", "take", "[]", "exists 5"},
                        {"lock/a", "held", "[]",
                         "done {\"node\": \"gw-02\", \"token\": 5, \"waiting\": 0}"},
                        {0},
                    });
    host.session = first;
    host_run(&host, (const struct host_step[]){
                        {"lock/a", "take", "[]", "held \"gw-02\""},
                        {"lock/a", "release", "[]", "held \"gw-02\""},
                        {0},
                    });
    host.session = second;
    ck_assert_str_eq(host_call(&host, "lock/a", "release", "[]"), "done");
    host.session = first;
    ck_assert_str_eq(host_call(&host, "lock/a", "take", "[]"), "done");
}

// --- Equivalents of PySyncObj's objects, whose methods the comments name -------------------------

TEST(counter_covers_the_methods_of_replcounter)
{
    host_run(&host, (const struct host_step[]){
                        {"counter/1", "set", "[42]", "done 42"}, // set(42)
                        {"counter/1", "add", "[10]", "done 52"}, // add(10)
                        {"counter/1", "add", "[-2]", "done 50"}, // sub(2)
                        {"counter/2", "add", "[1]", "done 1"},   // inc()
                        {"counter/1", "get", "[]", "done 50"},
                        {0},
                    });
}

TEST(list_covers_the_methods_of_repllist)
{
    host_run(&host, (const struct host_step[]){
                        {"list/a", "put-all", "[[3, 1]]", "done 2"},  // reset([3, 1])
                        {"list/a", "push", "[2]", "done 3"},          // append(2)
                        {"list/a", "push", "[5, 5]", "done 5"},       // extend([5, 5])
                        {"list/a", "insert", "[0, 9]", "done"},       // insert(0, 9)
                        {"list/a", "set", "[1, 4]", "done"},          // set(1, 4)
                        {"list/a", "remove", "[5]", "done"},          // remove(5)
                        {"list/a", "pop", "[]", "done 5"},            // pop() without a position
                        {"list/a", "sort", "[true]", "done"},         // sort(reverse=True)
                        {"list/a", "find", "[4]", "done 1"},          // index(4)
                        {"list/a", "count", "[4]", "done 1"},         // count(4)
                        {"list/a", "get", "[0]", "done 9"},           // get(0), [0]
                        {"list/a", "size", "[]", "done 4"},           // len()
                        {"list/a", "all", "[]", "done [9, 4, 2, 1]"}, // rawData()
                        {0},
                    });
}

TEST(dict_covers_the_methods_of_repldict)
{
    host_run(&host, (const struct host_step[]){
                        {"dict/a", "put-all", "[{}]", "done"},                  // reset({})
                        {"dict/a", "set", "[\"testKey1\", 1]", "done"},         // set(), d[k] = v
                        {"dict/a", "set-new", "[\"testKey1\", 2]", "exists 1"}, // setdefault()
                        {"dict/a", "set-many", "[{\"testKey2\": 2}]", "done"},  // update()
                        {"dict/a", "get", "[\"testKey2\"]", "done 2"},
                        {"dict/a", "has", "[\"testKey3\"]", "done false"}, // in
                        {"dict/a", "keys", "[]", "done [\"testKey1\", \"testKey2\"]"},
                        {"dict/a", "take", "[\"testKey1\"]", "done 1"},    // pop()
                        {"dict/a", "take", "[\"testKey1\"]", "none"},      // pop() of a missing key
                        {"dict/a", "all", "[]", "done {\"testKey2\": 2}"}, // rawData()
                        {"dict/a", "clear", "[]", "done"},
                        {0},
                    });
}

TEST(set_covers_the_methods_of_replset)
{
    host_run(&host, (const struct host_step[]){
                        {"set/a", "put-all", "[[1]]", "done 1"}, // reset({1})
                        {"set/a", "add", "[2]", "done 1"},       // add(2)
                        {"set/a", "add", "[2, 3]", "done 1"},    // update({2, 3})
                        {"set/a", "remove", "[9]", "none"},      // discard(9), remove(9)
                        {"set/a", "take", "[]", "done 1"},       // pop()
                        {"set/a", "has", "[2]", "done true"},    // in
                        {"set/a", "size", "[]", "done 2"},       // len()
                        {"set/a", "clear", "[]", "done"},
                        {0},
                    });
}

TEST(queue_covers_the_methods_of_replqueue)
{
    host_run(&host, (const struct host_step[]){
                        {"queue/a", "limit", "[2]", "done"}, // ReplQueue(maxsize=2)
                        {"queue/a", "put", "[\"a\"]", "done"},
                        {"queue/a", "put", "[\"b\"]", "done"},
                        {"queue/a", "put", "[\"c\"]", "full"},   // put() returns False
                        {"queue/a", "take", "[]", "done \"a\""}, // get()
                        {"queue/a", "size", "[]", "done 1"},
                        {"queue/a", "take", "[]", "done \"b\""},
                        {"queue/a", "take", "[]", "none"}, // get(default=None)
                        {0},
                    });
}

TEST(pqueue_covers_the_methods_of_replpriorityqueue)
{
    host_run(&host, (const struct host_step[]){
                        {"pqueue/a", "put", "[3, \"c\"]", "done"}, // put((3, "c"))
                        {"pqueue/a", "put", "[1, \"a\"]", "done"},
                        {"pqueue/a", "take", "[]", "done \"a\""}, // get()
                        {"pqueue/a", "take", "[]", "done \"c\""},
                        {"pqueue/a", "take", "[]", "none"},
                        {0},
                    });
}

TEST(lock_covers_the_methods_of_repllockmanager)
{
    uint64_t first = host.session, second = host_open(&host, "gw-02");
    ck_assert_str_eq(host_call(&host, "lock/testLockName", "take", "[{\"ttl\": 75}]"), "done");
    host.session = first;
    ck_assert_str_eq(host_call(&host, "lock/testLockName", "take", "[]"), "held \"gw-02\"");
    ck_assert_str_eq(host_peek(&host, "lock/testLockName", "held", "[]"),
                     "done {\"node\": \"gw-02\", \"token\": 3, \"waiting\": 0}"); // isAcquired()
    host.session = second;
    ck_assert_str_eq(host_call(&host, "lock/testLockName", "release", "[]"), "done");
}

// --- Invalid calls -------------------------------------------------------------------------------

TEST(invalid_calls_return_an_error_and_store_nothing)
{
    host_run(&host, (const struct host_step[]){
                        {"counter/a", "add", "[]", "bad"},
                        {"counter/a", "add", "[1, 2]", "bad"},
                        {"counter/a", "add", "[\"1\"]", "bad"},
                        {"counter/a", "add", "[1.5]", "bad"},
                        {"counter/a", "pop", "[]", "bad"},
                        {"counter/", "add", "[1]", "bad"},
                        {"counter/a/b", "add", "[1]", "bad"},
                        {"counter", "add", "[1]", "bad"},
                        {"box/a", "add", "[1]", "bad"},
                        {"dict/a", "set", "[1, 1]", "bad"},
                        {"dict/a", "set", "[\"\", 1]", "bad"},
                        {"dict/a", "set", "[\"a\\u0000\", 1]", "bad"},
                        {"dict/a", "set", "[\"a\", 1, {\"ttl\": 0.5}]", "bad"},
                        {"dict/a", "set", "[\"a\", 1, {\"ttl\": 1e9}]", "bad"},
                        {"dict/a", "set", "[\"a\", 1, {\"ttl\": \"1\"}]", "bad"},
                        {"dict/a", "set", "[\"a\", 1, {\"wait\": true}]", "bad"},
                        {"dict/a", "put-all", "[{\"\": 1}]", "bad"},
                        {"dict/a", "put-all", "[[]]", "bad"},
                        {"list/a", "all", "[-1]", "bad"},
                        {"list/a", "sort", "[1]", "bad"},
                        {"list/a", "put-all", "[{}]", "bad"},
                        {"lock/a", "take", "[{\"ttl\": 3601}]", "bad"},
                        {"lock/a", "take", "[{\"wait\": 1}]", "bad"},
                        {"queue/a", "limit", "[-1]", "bad"},
                        {"queue/a", "limit", "[4294967296]", "bad"},
                        {"list/a", "push", "[[[[[[[[[[[[[[[[[[1]]]]]]]]]]]]]]]]]]", "refused"},
                        {0},
                    });
    ck_assert_str_eq(host_peek(&host, "counter/a", "add", "[1]"), "bad");
    ck_assert_str_eq(host_peek(&host, "counter/a", "get", "[]"), "done 0");
    ck_assert_uint_eq(objects_bytes(host.objects), 0);
}

// --- Limits ------------------------------------------------------------------------------------

// "full 2" means that only two elements would fit into the response.
TEST(oversized_response_is_refused_as_full)
{
    static char text[30000], call[61000];
    memset(text, 'x', sizeof text - 1);
    snprintf(call, sizeof call, "[\"%s\", \"%s\"]", text, text);
    ck_assert_str_eq(host_call(&host, "list/a", "push", call), "done 2");
    ck_assert_str_eq(host_call(&host, "list/a", "push", call), "done 4");
    ck_assert_str_eq(host_call(&host, "list/a", "all", "[]"), "full 2");
    ck_assert_int_eq(strncmp(host_call(&host, "list/a", "all", "[2, 2]"), "done [\"xx", 9), 0);
    snprintf(call, sizeof call, "[{\"a\": \"%s\", \"b\": \"%s\"}]", text, text);
    ck_assert_str_eq(host_call(&host, "dict/a", "put-all", call), "done");
    snprintf(call, sizeof call, "[{\"c\": \"%s\"}]", text);
    ck_assert_str_eq(host_call(&host, "dict/a", "set-many", call), "done");
    ck_assert_str_eq(host_call(&host, "dict/a", "all", "[]"), "full 2");
}

// Fills the memory with a list, a queue or a priority queue, and then removes two values to make
// room. In `fills`, the field `expected` names the operation that removes a value.
TEST(full_memory_refuses_writes_until_values_are_removed)
{
    static const struct host_step fills[] = {
        {"list/a", "push", "[\"0123456789abcdef\"]", "pop"},
        {"queue/a", "put", "[\"0123456789abcdef\"]", "take"},
        {"pqueue/a", "put", "[1, \"0123456789abcdef\"]", "take"},
    };
    for (int i = 0; i < 3; i++) {
        const struct host_step *fill = &fills[i];
        host_end(&host);
        host.bytes_max = 20000;
        host_begin(&host);
        host_open(&host, "gw-01");
        int count = 0;
        while (strncmp(host_call(&host, fill->object, fill->operation, fill->arguments), "done",
                       4) == 0) {
            ck_assert_uint_le(objects_bytes(host.objects), 20000);
            count++;
        }
        ck_assert_int_gt(count, 200);
        ck_assert_str_eq(host.answer, "full");
        ck_assert_str_eq(host_call(&host, "counter/a", "add", "[1]"), "full");
        ck_assert_str_eq(host_call(&host, fill->object, fill->expected, "[]"),
                         "done \"0123456789abcdef\"");
        ck_assert_str_eq(host_call(&host, fill->object, fill->expected, "[]"),
                         "done \"0123456789abcdef\"");
        ck_assert_int_eq(
            strncmp(host_call(&host, fill->object, fill->operation, fill->arguments), "done", 4),
            0);
    }
}

TEST(objects_beyond_the_limit_are_refused)
{
    char name[20];
    for (int i = 0; i < OBJECTS_MAX; i++) {
        snprintf(name, sizeof name, "counter/%d", i);
        ck_assert_str_eq(host_call(&host, name, "add", "[1]"), "done 1");
    }
    host_run(&host, (const struct host_step[]){
                        {"counter/a", "add", "[1]", "full"},
                        {"counter/a", "set", "[1]", "full"},
                        {"list/a", "push", "[1]", "full"},
                        {"list/a", "pop", "[]", "none"},
                        {"set/a", "add", "[1]", "full"},
                        {"dict/a", "set", "[\"a\", 1]", "full"},
                        {"queue/a", "put", "[1]", "full"},
                        {"queue/a", "take", "[]", "none"},
                        {"queue/a", "take", "[{\"wait\": true}]", "full"},
                        {"queue/a", "limit", "[1]", "full"},
                        {"pqueue/a", "put", "[1, 1]", "full"},
                        {"lock/a", "take", "[]", "full"},
                        {"lock/a", "release", "[]", "none"},
                        {0},
                    });
    ck_assert_str_eq(host_call(&host, "counter/7", "add", "[-1]"),
                     "done 0"); // a counter at 0 no longer counts as an object
    ck_assert_str_eq(host_call(&host, "counter/a", "add", "[1]"), "done 1");
}

// --- Change notifications and allocations --------------------------------------------------------

TEST(only_calls_that_change_an_object_are_notified)
{
    host_call(&host, "counter/a", "get", "[]");
    host_call(&host, "counter/a", "add", "[1]");
    host_call(&host, "dict/a", "set", "[\"k\", 1]");
    host_call(&host, "dict/a", "set-new", "[\"k\", 1]");
    host_call(&host, "dict/a", "take", "[\"l\"]");
    host_call(&host, "dict/a", "clear", "[]");
    ck_assert_str_eq(host_told(&host), "counter/a; dict/a k; dict/a; ");
}

// The calls repeat on the same objects, none of which grows.
TEST(calls_rarely_allocate_when_no_object_grows)
{
    static const char *const calls[][3] = {
        {"counter/a", "add", "[1]"},       {"dict/a", "set", "[\"key\", 7]"},
        {"list/a", "push", "[\"0123\"]"},  {"list/a", "pop", "[0]"},
        {"queue/a", "put", "[12345]"},     {"queue/a", "take", "[]"},
        {"set/a", "add", "[5]"},           {"set/a", "remove", "[5]"},
        {"pqueue/a", "put", "[1, \"a\"]"}, {"pqueue/a", "take", "[]"},
    };
    const int count = sizeof calls / sizeof *calls;
    host_run(&host, (const struct host_step[]){
                        {"list/a", "push", "[1, 2, 3]", "done 3"},
                        {"queue/a", "put", "[1, 2, 3]", "done"},
                        {"pqueue/a", "put", "[5, 1]", "done"},
                        {"set/a", "add", "[1, 2]", "done 2"},
                        {0},
                    });
    unsigned before = 0;
    for (int i = 0; i < 200 * count; i++) {
        before = i == 100 * count ? host.allocations : before;
        host_call(&host, calls[i % count][0], calls[i % count][1], calls[i % count][2]);
        ck_assert_int_eq(strncmp(host.answer, "done", 4), 0);
    }
    // The set compacts its storage from time to time, which allocates.
    ck_assert_uint_le(host.allocations - before, 100);
}

// --- The table of operations ---------------------------------------------------------------------

TEST(operation_table_gives_descriptions_and_usage)
{
    char text[200];
    const struct objects_operation *row;
    size_t count = 0;
    for (; (row = objects_operation_at(count)) != NULL; count++) {
        ck_assert(row->least <= row->count && row->count <= OBJECTS_ARGUMENTS_MAX);
        ck_assert(strlen(row->what) > 10 && row->what[strlen(row->what) - 1] == '.');
        if (strcmp(row->type, "dict") == 0 && strcmp(row->name, "set-new") == 0) {
            objects_usage(row, text, sizeof text);
            ck_assert_str_eq(text, "KEY VALUE [{\"ttl\": SECONDS, \"session\": true}]");
            ck_assert_uint_eq(objects_usage(row, text, 4), 45);
            ck_assert_str_eq(text, "KEY");
        }
    }
    ck_assert_uint_gt(count, 50);
}

// doc/optional/objects.md must have each row of the table, and list the read-only operations.
TEST(manual_matches_the_operation_table)
{
    static char document[64 * 1024];
    const char *source = getenv("srcdir");
    const struct objects_operation *row;
    char path[600], usage[200], line[600], read_only[300];
    snprintf(path, sizeof path, "%s/doc/optional/objects.md", source != NULL ? source : ".");
    FILE *file = fopen(path, "r");
    ck_assert_msg(file != NULL, "%s is not there", path);
    document[fread(document, 1, sizeof document - 1, file)] = '\0';
    fclose(file);
    const char *list = strstr(document, "read-only operations:");
    ck_assert_ptr_nonnull(list);
    snprintf(read_only, sizeof read_only, "%.*s", (int)strcspn(list, "."), list);
    for (size_t i = 0; (row = objects_operation_at(i)) != NULL; i++) {
        objects_usage(row, usage, sizeof usage);
        snprintf(line, sizeof line, "| `%s%s%s` | %s |\n", row->name, *usage != '\0' ? " " : "",
                 usage, row->what);
        ck_assert_msg(strstr(document, line) != NULL, "%s lacks, under %s: %s", path, row->type,
                      line);
        snprintf(line, sizeof line, "`%s`", row->name);
        ck_assert_msg((strstr(read_only, line) != NULL) == row->reads,
                      "%s is wrong about whether %s is read-only", path, line);
    }
}
