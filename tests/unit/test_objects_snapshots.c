// SPDX-License-Identifier: MIT
// Tests the snapshots of a strict group's shared objects. A snapshot is written in pieces while
// calls continue, and the same state always gives the same bytes. Loading refuses a damaged
// snapshot. The last tests cover custom objects, which a program defines and saves itself.
//
// Each test starts with an empty host (see objects_host.h) and one session, of the node gw-01. A
// session is the client on whose behalf calls are made, and can own locks and dict entries.

#include "harness/test.h"
#include "objects_host.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static struct host host;

static void set_up(void)
{
    host.bytes_max = 0; // with CK_FORK=no, an earlier test's limit would remain
    host.ops = NULL;
    host_begin(&host);
    host_open(&host, "gw-01");
}

static void tear_down(void)
{
    host_end(&host);
}

// Creates an object of each kind, a waiting call, and cached responses.
static void create_sample_state(void)
{
    host_run(&host, (const struct host_step[]){
                        {"counter/a", "add", "[-5]", "done -5"},
                        {"list/a", "push", "[1, \"a value that has its own block\", 3]", "done 3"},
                        {"dict/a", "set", "[\"k\", 1, {\"ttl\": 5, \"session\": true}]", "done"},
                        {"dict/a", "set", "[\"l\", {\"x\": []}]", "done"},
                        {"set/a", "add", "[1, 2, 3]", "done 3"},
                        {"queue/a", "put", "[1, 2, 3]", "done"},
                        {"queue/a", "limit", "[7]", "done"},
                        {"queue/b", "take", "[{\"wait\": true}]", "waiting"},
                        {"pqueue/a", "put", "[7, 1]", "done"},
                        {"lock/a", "take", "[]", "done"},
                        {0},
                    });
    host_open(&host, "gw-02");
    host_call(&host, "lock/a", "take", "[{\"wait\": true, \"ttl\": 7}]");
    host.confirmed = 1;
    host_call(&host, "queue/b", "put", "[\"late\"]");
    host_call(&host, "counter/a", "get", "[]");
    host.confirmed = 0;
}

static uint8_t *save(struct objects *objects, size_t piece, size_t *len)
{
    objects_save_begin(objects);
    return host_save(objects, piece, len);
}

// --- Saving ------------------------------------------------------------------------------------

FIXTURE(.set_up = set_up, .tear_down = tear_down, .timeout_s = 30);
CASE("objects_snapshots");

// An object changes between each two pieces of the snapshot, until the list of changes ends.
TEST(snapshot_ignores_changes_made_while_it_is_written)
{
    static const struct host_step changes[] = {
        {"pqueue/a", "take", "[]", ""},      {"counter/a", "add", "[5]", ""},
        {"dict/a", "take", "[\"k\"]", ""},   {"queue/a", "clear", "[]", ""},
        {"list/new", "push", "[1]", ""},     {"set/a", "clear", "[]", ""},
        {"list/a", "sort", "[]", ""},        {"lock/a", "take", "[]", ""},
        {"queue/a", "limit", "[0]", ""},     {"dict/new", "set", "[\"a\", 1]", ""},
        {"list/a", "put-all", "[[]]", ""},   {"pqueue/a", "put", "[1, 1]", ""},
        {"dict/a", "clear", "[]", ""},       {"queue/a", "take", "[{\"wait\": true}]", ""},
        {"counter/new", "add", "[1]", ""},   {"list/new", "pop", "[]", ""},
        {"dict/new", "take", "[\"a\"]", ""}, {"lock/b", "take", "[]", ""},
    };
    enum { CHANGES = sizeof changes / sizeof *changes };
    size_t len, at = 0, more;
    uint8_t bytes[4000];
    create_sample_state();
    uint8_t *saved = save(host.objects, 64 * 1024, &len);
    ck_assert_uint_lt(len, sizeof bytes);
    objects_save_begin(host.objects);
    for (int i = 0; (more = objects_save_next(host.objects, bytes + at, 13)) > 0; i++, at += more) {
        if (i < CHANGES) {
            host_call(&host, changes[i].object, changes[i].operation, changes[i].arguments);
        }
    }
    ck_assert_uint_eq(at, len);
    ck_assert_mem_eq(bytes, saved, len);
    free(saved);
}

// The snapshot is interrupted after each possible number of bytes, and all sessions then end.
TEST(snapshot_ignores_changes_to_a_half_written_object)
{
    size_t len, at = 0, more;
    uint8_t bytes[4000];
    create_sample_state();
    uint8_t *saved = save(host.objects, 64 * 1024, &len);
    for (size_t piece = 1; piece < len; piece++) {
        struct objects *other = host_another(&host);
        ck_assert(host_load(other, saved, len, len));
        objects_save_begin(other);
        at = objects_save_next(other, bytes, piece);
        // Ending the sessions changes waiting calls, locks and dict entries. The order alternates
        // between oldest first and newest first.
        for (uint64_t i = 1; i <= host.session; i++) {
            uint8_t end[20];
            uint64_t session = piece % 2 == 0 ? i : host.session + 1 - i;
            objects_apply(other, host.entries + i, end,
                          objects_command_end(end, sizeof end, session));
        }
        for (; (more = objects_save_next(other, bytes + at, 100)) > 0; at += more) {
        }
        ck_assert_uint_eq(at, len);
        ck_assert_mem_eq(bytes, saved, len);
        objects_free(other);
    }
    free(saved);
}

TEST(aborted_snapshot_ends_and_a_new_one_can_begin)
{
    uint8_t bytes[100];
    create_sample_state();
    objects_save_begin(host.objects);
    ck_assert_uint_eq(objects_save_next(host.objects, bytes, sizeof bytes), sizeof bytes);
    host_call(&host, "list/a", "push", "[1]");
    objects_save_abort(host.objects);
    ck_assert_uint_eq(objects_save_next(host.objects, bytes, sizeof bytes), 0);
    objects_save_begin(host.objects);
    objects_save_begin(host.objects);
    ck_assert_uint_eq(objects_save_next(host.objects, bytes, sizeof bytes), sizeof bytes);
}

// --- Loading -----------------------------------------------------------------------------------

TEST(loaded_snapshot_restores_the_same_state)
{
    size_t len, second_len;
    create_sample_state();
    uint8_t *saved = save(host.objects, 100, &len);
    struct objects *other = host_another(&host);
    for (size_t piece = 1; piece < len + 1; piece += 7) {
        ck_assert(host_load(other, saved, len, piece));
        uint8_t *second = save(other, 100, &second_len);
        ck_assert_uint_eq(second_len, len);
        ck_assert_mem_eq(second, saved, len);
        ck_assert_uint_eq(objects_bytes(other), objects_bytes(host.objects));
        ck_assert_uint_eq(objects_index(other), objects_index(host.objects));
        free(second);
    }
    objects_free(other);
    free(saved);
}

// Tries each prefix of a snapshot, each flipped bit, and an extra byte at the end.
TEST(damaged_snapshot_is_refused)
{
    size_t len, empty_len;
    create_sample_state();
    uint8_t *saved = save(host.objects, 100, &len);
    struct objects *other = host_another(&host);
    for (size_t i = 0; i < len; i++) {
        ck_assert(!host_load(other, saved, i, 100));
        for (int bit = 0; bit < 8; bit++) {
            saved[i] = (uint8_t)(saved[i] ^ 1 << bit);
            ck_assert(!host_load(other, saved, len, 100));
            saved[i] = (uint8_t)(saved[i] ^ 1 << bit);
        }
        ck_assert_uint_eq(objects_bytes(other), 0);
    }
    uint8_t *longer = malloc(len + 1);
    memcpy(longer, saved, len);
    longer[len] = 0;
    ck_assert(!host_load(other, longer, len + 1, len + 1));
    ck_assert(host_load(other, longer, len, len));
    ck_assert(!objects_load_next(other, saved, 1));
    ck_assert(!objects_load_end(other));
    free(save(other, 100, &empty_len));
    ck_assert_uint_lt(empty_len, 50);
    free(longer);
    objects_free(other);
    free(saved);
}

TEST(installed_snapshot_reports_each_object_once)
{
    size_t before_len, after_len;
    host_call(&host, "dict/kept", "set", "[\"k\", 1]");
    host_call(&host, "list/emptied", "push", "[1]");
    uint8_t *before = save(host.objects, 100, &before_len);
    host_call(&host, "list/emptied", "pop", "[]");
    host_call(&host, "counter/new", "add", "[1]");
    uint8_t *after = save(host.objects, 100, &after_len);
    host_told(&host);

    ck_assert(host_load(host.objects, before, before_len, 100));
    ck_assert(objects_install(host.objects, after, after_len));
    ck_assert_str_eq(host_told(&host), "");
    objects_report_install(host.objects);
    ck_assert_str_eq(host_told(&host), "dict/kept; counter/new; list/emptied; ");
    free(before);
    free(after);
}

// --- Custom objects ------------------------------------------------------------------------------

// A custom object whose operation "add" returns the new sum. The operation "fail" returns an
// invalid result code, and "text" returns bytes that are not valid CBOR.
struct sum {
    uint8_t value;
};

static int sum_apply(void *object, int version, const void *command, size_t len, void *response,
                     size_t *response_len)
{
    struct sum *sum = object;
    const uint8_t *bytes = command;
    ck_assert(*response_len == OBJECTS_RESPONSE_MAX && version == 0);
    if (memcmp(bytes,
               "\x81\x64"
               "fail",
               6) == 0) {
        return 77;
    }
    if (memcmp(bytes,
               "\x81\x64"
               "text",
               6) == 0) {
        memcpy(response, "text", 4);
        *response_len = 4;
        return OBJECTS_DONE;
    }
    ck_assert(len == 6 && memcmp(bytes,
                                 "\x82\x63"
                                 "add",
                                 5) == 0);
    sum->value = (uint8_t)(sum->value + bytes[5]);
    memcpy(response, (uint8_t[]){0x18, sum->value}, 2);
    *response_len = 2;
    return OBJECTS_DONE;
}

static int sum_peek(void *object, const void *query, size_t len, void *response,
                    size_t *response_len)
{
    ck_assert(len == 5 && memcmp(query,
                                 "\x81\x63"
                                 "get",
                                 5) == 0);
    memcpy(response, (uint8_t[]){0x18, ((struct sum *)object)->value}, 2);
    *response_len = 2;
    return OBJECTS_DONE;
}

static int64_t sum_bytes(void *object)
{
    return ((struct sum *)object)->value;
}

static int sum_save(void *object, int (*write)(void *to, const void *bytes, size_t len), void *to)
{
    return write(to, object, sizeof(struct sum));
}

static int sum_load(void *object, int (*read)(void *from, void *bytes, size_t len), void *from)
{
    return read(from, object, sizeof(struct sum)) == sizeof(struct sum) ? 0 : -1;
}

static const struct objects_custom_ops sum_ops = {
    .apply = sum_apply, .bytes = sum_bytes, .save = sum_save, .load = sum_load, .peek = sum_peek};

TEST(custom_object_is_called_saved_and_loaded)
{
    size_t len;
    struct sum sum = {0}, second = {0};
    host_end(&host);
    host.ops = &sum_ops;
    host.own = &sum;
    host_begin(&host);
    host_open(&host, "gw-01");
    ck_assert(!objects_add_custom(host.objects, "own", &sum_ops, &sum));
    ck_assert(!objects_add_custom(host.objects, "own/x", &sum_ops, &sum));
    size_t before = objects_bytes(host.objects);
    host_run(&host, (const struct host_step[]){
                        {"own", "add", "[3]", "done 3"},
                        {"own", "add", "[4]", "done 7"},
                        {"own", "fail", "[]", "bad"},
                        {"own", "text", "[]", "done"},
                        {0},
                    });
    ck_assert_str_eq(host_peek(&host, "own", "get", "[]"), "done 7");
    ck_assert_uint_eq(objects_bytes(host.objects), before + 7);
    uint8_t *saved = save(host.objects, 100, &len);
    host.own = &second;
    struct objects *other = host_another(&host);
    ck_assert(host_load(other, saved, len, 3));
    ck_assert_uint_eq(second.value, 7);
    objects_free(other);
    free(saved);
}

static int failing_save(void *object, int (*write)(void *to, const void *bytes, size_t len),
                        void *to)
{
    return ((struct sum *)object)->value == 0 ? -1 : sum_save(object, write, to);
}

// failing_save() fails while the sum is 0. A running snapshot saves the object just before a call
// changes it, so the first snapshot sees 0 and fails. The second sees 1 and succeeds.
TEST(a_failed_save_is_reported)
{
    uint8_t bytes[1000];
    static struct sum sum;
    static struct objects_custom_ops ops;
    ops = sum_ops;
    ops.save = failing_save;
    host_end(&host);
    host.ops = &ops;
    host.own = &sum;
    host_begin(&host);
    host_open(&host, "gw-01");
    for (int i = 0; i < 2; i++) {
        objects_save_begin(host.objects);
        host_call(&host, "own", "add", "[1]");
        objects_save_next(host.objects, bytes, sizeof bytes);
        ck_assert(objects_save_has_failed(host.objects) == (i == 0));
    }
}
