// SPDX-License-Identifier: MIT
// Tests the store, the SQLite file in which a member of a strict group keeps its Raft state: its
// term and vote, the log, and a snapshot. A write that was reported as stored must survive a kill,
// and a loss of power at any moment. An unusable file must be refused with an explanation.
//
// Most tests write a fixed series of transactions, the workload, and compare the file with the
// expected content. The case "files" uses a temporary directory. The case "disks" uses the
// in-memory disk of disk.h, which can fail and lose power.
#include "base/util/hash.h"
#include "disk.h"
#include "harness/test.h"
#include "strict/storage/store.h"

#include <signal.h>
#include <sqlite3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/fsuid.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

enum { ENTRIES_MAX = 4096, WHY_BYTES = 400, PATH_BYTES = 64 };

static uv_loop_t loop;
static struct store *store;
static struct store_metadata me;
static struct store_snapshot snapshot;
static char why[WHY_BYTES];
static char folder[PATH_BYTES / 2], path[PATH_BYTES];

// --- Helpers -------------------------------------------------------------------------------------

static int open_store(const char *file)
{
    return store_open(&store, &loop, file, &me, &snapshot, why, sizeof why);
}

static void on_done(void *context, int error)
{
    *(int *)context = error;
}

static void on_closed(void *context)
{
    *(int *)context = 0;
}

// Runs the loop until a callback replaces the positive `*result` with 0 or an error.
static int wait_for(const int *result)
{
    while (*result > 0) {
        uv_run(&loop, UV_RUN_ONCE);
    }
    return *result;
}

static int write_batch(const struct store_batch *batch)
{
    int result = 1;
    store_write(store, batch, on_done, &result);
    ck_assert(store_is_busy(store));
    return wait_for(&result);
}

static int prepare_snapshot(const uint8_t *bytes, size_t len)
{
    int result = 1;
    store_prepare_snapshot(store, bytes, len, on_done, &result);
    return wait_for(&result);
}

static void close_store(void)
{
    int result = 1;
    store_close(store, on_closed, &result);
    wait_for(&result);
}

static void set_up(void)
{
    ck_assert_int_eq(uv_loop_init(&loop), 0);
    strcpy(folder, "/tmp/test_store.XXXXXX");
    ck_assert_ptr_nonnull(mkdtemp(folder));
    chmod(folder, 0755);
    snprintf(path, sizeof path, "%s/g.db", folder);
}

static void tear_down(void)
{
    char line[2 * PATH_BYTES];
    snprintf(line, sizeof line, "rm -rf %s", folder);
    ck_assert_int_eq(system(line), 0); // NOLINT(cert-env33-c): the test's own name
    uv_run(&loop, UV_RUN_DEFAULT);
    ck_assert_int_eq(uv_loop_close(&loop), 0);
}

// The store creates some files without SQLite, so these tests need a real directory too.
static void set_up_disk(void)
{
    set_up();
    ck_assert_int_eq(chdir(folder), 0);
    disk_set_up();
}

static void tear_down_disk(void)
{
    disk_tear_down();
    ck_assert_int_eq(chdir("/"), 0);
    tear_down();
}

// --- The workload, in which each transaction has its number as its term --------------------------

// The workload is long enough for SQLite to checkpoint its write-ahead log. WORKLOAD_DISK_OPS is
// about the number of writes and flushes that it causes.
enum { WORKLOAD_LEN = 100, WORKLOAD_DISK_OPS = 7770, SNAPSHOT_BYTES = 300 * 1000 };

// The expected content of a file. `snapshot` and `last` are log indexes.
struct content {
    uint64_t term, snapshot, last;
    uint64_t terms[ENTRIES_MAX]; // of the entries, by their index
};

static uint8_t snapshot_bytes[SNAPSHOT_BYTES];

static void fill(uint8_t *bytes, size_t len, uint64_t seed)
{
    for (size_t i = 0; i < len; i++) {
        bytes[i] = (uint8_t)(seed * 31 + i * 7 + i / 251);
    }
}

static size_t len_of(uint64_t index, uint64_t term)
{
    return (size_t)((index * 37 + term * 101) % 900);
}

// Builds transaction `term`, and updates the expected content. Each transaction writes up to five
// entries. Every fifth first removes the last two entries, and every twelfth adds a snapshot of all
// entries but the last six.
static void next_transaction(struct content *c, uint64_t term, struct store_batch *batch)
{
    static struct store_entry entries[8];
    static uint8_t bytes[8][1000];
    static struct store_metadata self;
    static struct store_snapshot metadata;
    self = (struct store_metadata){.id = 7, .cluster = 9, .term = term, .vote = term % 3};
    uint64_t from = c->last + 1;
    if (term % 5 == 0 && c->last > c->snapshot + 2) {
        from -= 2;
    }
    *batch = (struct store_batch){
        .me = &self, .from = from, .entries = entries, .count = (size_t)(1 + term % 5)};
    for (size_t i = 0; i < batch->count; i++) {
        uint64_t index = from + i;
        size_t len = len_of(index, term);
        fill(bytes[i], len, index);
        entries[i] = (struct store_entry){index, term, (uint8_t)(index % 3), bytes[i], len};
        c->terms[index] = term;
    }
    c->term = term;
    c->last = from + batch->count - 1;
    if (term % 12 == 0) {
        c->snapshot = c->last - 6;
        metadata = (struct store_snapshot){c->snapshot, c->terms[c->snapshot], "abc", 3};
        batch->snapshot = &metadata;
    }
}

// Computes the expected content after transaction `term`, without writing anything.
static void expect_after(struct content *c, uint64_t term)
{
    struct store_batch batch;
    *c = (struct content){0};
    for (uint64_t i = 1; i <= term; i++) {
        next_transaction(c, i, &batch);
    }
}

// Continues the workload up to transaction `end`, or until the store fails. Returns the last
// transaction that was stored.
static uint64_t run_workload(struct content *c, uint64_t end)
{
    struct store_batch batch;
    for (uint64_t term = c->term + 1; term <= end; term++) {
        next_transaction(c, term, &batch);
        if (batch.snapshot != NULL) {
            fill(snapshot_bytes, sizeof snapshot_bytes, c->snapshot);
            if (prepare_snapshot(snapshot_bytes, sizeof snapshot_bytes) != 0) {
                return term - 1;
            }
        }
        if (write_batch(&batch) != 0) {
            return term - 1;
        }
    }
    return end;
}

// --- Comparing a file with the expected content --------------------------------------------------

struct comparison {
    const struct content *expected;
    uint64_t next;
    size_t len;
    bool is_same;
};

static void on_entry(void *context, const struct store_entry *entry)
{
    struct comparison *r = context;
    uint8_t bytes[1000];
    uint64_t index = r->next++;
    uint64_t term = r->expected->terms[index];
    size_t len = len_of(index, term);
    fill(bytes, len, index);
    r->is_same = r->is_same && entry->index == index && entry->term == term &&
                 entry->type == index % 3 && entry->len == len &&
                 (len == 0 || memcmp(entry->data, bytes, len) == 0);
}

static void on_part(void *context, const uint8_t *bytes, size_t len)
{
    struct comparison *r = context;
    r->is_same = r->is_same && r->len + len <= sizeof snapshot_bytes &&
                 memcmp(bytes, snapshot_bytes + r->len, len) == 0;
    r->len += len;
}

static bool store_matches(const struct content *c)
{
    struct comparison r = {.expected = c, .next = c->snapshot + 1, .is_same = true};
    fill(snapshot_bytes, sizeof snapshot_bytes, c->snapshot);
    return me.term == c->term && me.vote == c->term % 3 && snapshot.index == c->snapshot &&
           snapshot.term == c->terms[c->snapshot] && store_read_log(store, on_entry, &r) == 0 &&
           r.next == c->last + 1 && store_read_snapshot(store, on_part, &r) == 0 &&
           r.len == (c->snapshot > 0 ? sizeof snapshot_bytes : 0) && r.is_same;
}

// --- Writing and reading a file ------------------------------------------------------------------

FIXTURE(.set_up = set_up, .tear_down = tear_down, .timeout_s = 60);
CASE("files");

TEST(a_new_file_has_no_member)
{
    struct stat metadata;
    ck_assert_int_eq(open_store(path), 0);
    ck_assert_uint_eq(me.id, 0);
    ck_assert_uint_eq(snapshot.index, 0);
    ck_assert_int_eq(stat(path, &metadata), 0);
    ck_assert_uint_eq(metadata.st_mode & 0777, 0600); // only the owner may read it
    close_store();
}

TEST(stored_content_is_read_back_after_reopening)
{
    static struct content c;
    ck_assert_int_eq(open_store(path), 0);
    ck_assert_uint_eq(run_workload(&c, WORKLOAD_LEN), WORKLOAD_LEN);
    close_store();
    ck_assert_int_eq(open_store(path), 0);
    ck_assert_uint_eq(me.id, 7);
    ck_assert_uint_eq(me.cluster, 9);
    ck_assert_uint_eq(snapshot.members_len, 3);
    ck_assert_mem_eq(snapshot.members, "abc", 3);
    ck_assert(store_matches(&c));
    close_store();
}

TEST(prepared_snapshot_is_ignored_unless_a_batch_commits_it)
{
    static struct content c;
    ck_assert_int_eq(open_store(path), 0);
    run_workload(&c, 14);
    memset(snapshot_bytes, 1, sizeof snapshot_bytes);
    ck_assert_int_eq(prepare_snapshot(snapshot_bytes, sizeof snapshot_bytes), 0);
    close_store();
    ck_assert_int_eq(open_store(path), 0);
    ck_assert(store_matches(&c));
    ck_assert_uint_eq(run_workload(&c, 26), 26);
    close_store();
    ck_assert_int_eq(open_store(path), 0);
    ck_assert(store_matches(&c));
    close_store();
}

// `reset --delete` writes such a transaction.
TEST(one_transaction_can_erase_the_whole_store)
{
    static struct content c;
    const struct store_metadata nobody = {0};
    const struct store_snapshot none = {0};
    ck_assert_int_eq(open_store(path), 0);
    run_workload(&c, 14);
    ck_assert_int_eq(
        write_batch(&(struct store_batch){.me = &nobody, .from = 1, .snapshot = &none}), 0);
    close_store();
    ck_assert_int_eq(open_store(path), 0);
    c = (struct content){0};
    ck_assert(store_matches(&c));
    ck_assert_uint_eq(run_workload(&c, 14), 14);
    close_store();
}

static void print_value(void *context, const struct store_value *value)
{
    char *text = context;
    size_t len = strlen(text);
    snprintf(text + len, WHY_BYTES - len, "%s=%.*s;", value->name, (int)value->len, value->data);
}

TEST(named_values_are_set_replaced_and_deleted)
{
    const uint8_t *bytes = (const uint8_t *)"xyz";
    const struct store_value first[] = {{"a", bytes, 3}, {"b", bytes, 2}, {"c", bytes, 1}};
    const struct store_value second[] = {{"a", NULL, 0}, {"b", bytes + 2, 1}, {"d", bytes, 0}};
    const struct store_entry entry = {1, 1, 0, bytes, 3};
    char text[WHY_BYTES] = "";
    ck_assert_int_eq(open_store(path), 0);
    ck_assert_int_eq(write_batch(&(struct store_batch){.values = first, .value_count = 3}), 0);
    ck_assert_int_eq(write_batch(&(struct store_batch){
                         .values = second, .value_count = 3, .entries = &entry, .count = 1}),
                     0);
    close_store();
    ck_assert_int_eq(open_store(path), 0);
    ck_assert_int_eq(store_read_values(store, print_value, text), 0);
    ck_assert_str_eq(text, "b=z;c=x;d=;");
    close_store();
}

TEST(a_write_need_not_wait_for_a_snapshot)
{
    static uint8_t bytes[8 * 1024 * 1024];
    int prepared = 1;
    struct store_entry entry = {.term = 1, .data = bytes, .len = 10};
    ck_assert_int_eq(open_store(path), 0);
    store_prepare_snapshot(store, bytes, sizeof bytes, on_done, &prepared);
    while (prepared > 0) {
        entry.index++;
        ck_assert_int_eq(write_batch(&(struct store_batch){.entries = &entry, .count = 1}), 0);
    }
    ck_assert_int_eq(prepared, 0);
    // The snapshot is written in 32 pieces, and a write can run between any two of them.
    ck_assert_uint_ge(entry.index, 16);
    close_store();
}

TEST(backup_during_writes_is_consistent)
{
    static struct content c, copied;
    char copy[PATH_BYTES + 8];
    int result = 1;
    snprintf(copy, sizeof copy, "%s.copy", path);
    ck_assert_int_eq(open_store(path), 0);
    run_workload(&c, 20);
    store_backup(store, copy, on_done, &result);
    uint64_t end = 20;
    while (result > 0) {
        run_workload(&c, ++end);
    }
    ck_assert_int_eq(result, 0);
    result = 1;
    store_backup(store, copy, on_done, &result);
    ck_assert_int_eq(wait_for(&result), -1);
    ck_assert_ptr_nonnull(strstr(store_error(store), "the file already exists"));
    ck_assert_uint_eq(run_workload(&c, end + 1), end + 1); // the store still works
    close_store();
    ck_assert_int_eq(open_store(copy), 0);
    ck_assert_uint_ge(me.term, 20);
    expect_after(&copied, me.term);
    ck_assert(store_matches(&copied));
    close_store();
}

TEST(close_cancels_a_running_backup_and_snapshot)
{
    static uint8_t bytes[4 * 1024 * 1024];
    static struct content c;
    char copy[PATH_BYTES + 8];
    int result = 1, closed = 1;
    snprintf(copy, sizeof copy, "%s.copy", path);
    ck_assert_int_eq(open_store(path), 0);
    run_workload(&c, 14);
    ck_assert_int_eq(prepare_snapshot(bytes, sizeof bytes), 0);
    store_backup(store, copy, on_done, &result);
    store_prepare_snapshot(store, bytes, sizeof bytes, on_done, &result);
    store_close(store, on_closed, &closed);
    wait_for(&closed);
    ck_assert_int_eq(result, 1);
    ck_assert_int_ne(access(copy, F_OK), 0);
    ck_assert_int_eq(open_store(path), 0);
    ck_assert(store_matches(&c));
    close_store();
}

// Runs the workload in a child process, and writes the number of each stored transaction to `out`.
static void run_writer(struct content *c, int out)
{
    ck_assert_int_eq(uv_loop_fork(&loop), 0);
    ck_assert_int_eq(open_store(path), 0);
    for (;;) {
        uint64_t stored = run_workload(c, c->term + 1);
        ck_assert_int_eq(write(out, &stored, sizeof stored), sizeof stored);
    }
}

// Starts a writer process, and kills it after some transactions. Returns the last transaction that
// the writer reported as stored.
static uint64_t kill_writer(struct content *c, int transactions)
{
    int reports[2];
    uint64_t stored = c->term;
    ck_assert_int_eq(pipe(reports), 0);
    pid_t child = fork();
    if (child == 0) {
        run_writer(c, reports[1]);
    }
    close(reports[1]);
    for (int i = 0; i < transactions; i++) {
        ck_assert_int_eq(read(reports[0], &stored, sizeof stored), sizeof stored);
    }
    kill(child, SIGKILL);
    while (read(reports[0], &stored, sizeof stored) > 0) {
    }
    close(reports[0]);
    ck_assert_int_eq(waitpid(child, NULL, 0), child);
    return stored;
}

TEST(acknowledged_transactions_survive_a_kill)
{
    static struct content c;
    for (int i = 0; i < 12; i++) {
        uint64_t stored = kill_writer(&c, 1 + i * 5 % 7);
        ck_assert_int_eq(open_store(path), 0);
        ck_assert(me.term == stored || me.term == stored + 1);
        expect_after(&c, me.term);
        ck_assert(store_matches(&c));
        close_store();
    }
}

// --- Unusable files ------------------------------------------------------------------------------

static void run_sql(const char *sql)
{
    sqlite3 *handle;
    ck_assert_int_eq(sqlite3_open(path, &handle), SQLITE_OK);
    int code = sqlite3_exec(handle, sql, NULL, NULL, NULL);
    ck_assert_msg(code == SQLITE_OK, "%s", sqlite3_errmsg(handle));
    ck_assert_int_eq(sqlite3_close(handle), SQLITE_OK);
}

static void put_text(const char *text)
{
    FILE *file = fopen(path, "w");
    ck_assert_ptr_nonnull(file);
    fputs(text, file);
    fclose(file);
}

static void make_folder(void)
{
    ck_assert_int_eq(mkdir(path, 0755), 0);
}

static void make_text(void)
{
    for (int i = 0; i < 100; i++) {
        put_text(
            "node = a\n# This is a file of settings, which has more than a hundred bytes, as has "
            "the head of a database.\n");
    }
}

static void make_foreign(void)
{
    run_sql("CREATE TABLE notes (text)");
}

static void make_store(void)
{
    static struct content c;
    c = (struct content){0};
    ck_assert_int_eq(open_store(path), 0);
    run_workload(&c, 14);
    close_store();
}

static void make_newer(void)
{
    make_store();
    run_sql("PRAGMA user_version = 7");
}

// Root ignores the file's mode, so the thread also takes the file system identity of `nobody`.
static void make_unwritable(void)
{
    make_store();
    chmod(path, 0444);
    setfsuid(65534);
}

static void make_path_without_directory(void)
{
    snprintf(path, sizeof path, "%s/no/g.db", folder);
}

static const struct {
    void (*make)(void);
    const char *why, *sqlite;
} bad_files[] = {
    {make_folder, "cannot open the database; use a regular file", "Is a directory"},
    {make_path_without_directory, "cannot open the database; use a regular file", "No such file"},
    {make_text, "the file is not a store", "file is not a database"},
    {make_foreign, "the database belongs to another program; use an existing store", ""},
    {make_newer, "the store is from a newer version: its format is 7, and this version supports 2",
     ""},
    {make_unwritable, "no permission to write the database",
     "attempt to write a readonly database"},
};

TEST(unusable_file_is_refused_with_an_explanation, .loops = sizeof bad_files / sizeof *bad_files)
{
    bad_files[_i].make();
    ck_assert_int_eq(open_store(path), -1);
    setfsuid(geteuid());
    ck_assert_msg(strstr(why, bad_files[_i].why) == why, "%s", why);
    ck_assert_msg(strstr(why, bad_files[_i].sqlite) != NULL, "%s", why);
}

TEST(a_file_of_another_program_is_left_as_it_is)
{
    struct stat before, after;
    make_foreign();
    run_sql("PRAGMA journal_mode = WAL");
    ck_assert_int_eq(stat(path, &before), 0);
    ck_assert_int_eq(open_store(path), -1);
    ck_assert_int_eq(stat(path, &after), 0);
    ck_assert_int_eq(before.st_mtim.tv_nsec, after.st_mtim.tv_nsec);
}

// The child process keeps the file open until it is killed.
TEST(open_store_is_locked_against_a_second_process)
{
    int ready[2], status;
    char is_open;
    ck_assert_int_eq(pipe(ready), 0);
    pid_t child = fork();
    if (child == 0) {
        is_open = (char)(open_store(path) == 0);
        ck_assert_int_eq(write(ready[1], &is_open, 1), 1);
        pause();
    }
    ck_assert_int_eq(read(ready[0], &is_open, 1), 1);
    ck_assert(is_open);
    ck_assert_int_eq(open_store(path), -1);
    ck_assert_msg(strstr(why, "the store is locked by another process") == why, "%s", why);
    kill(child, SIGKILL);
    ck_assert_int_eq(waitpid(child, &status, 0), child);
    ck_assert_int_eq(open_store(path), 0);
    close_store();
    close(ready[0]);
    close(ready[1]);
}

// Each statement removes or alters something that the store needs.
static const char *const damages[] = {
    "DELETE FROM log WHERE i = (SELECT max(i) - 1 FROM log)",
    "DELETE FROM log WHERE i <= (SELECT i + 1 FROM snapshot)",
    "UPDATE log SET kind = 300 WHERE i = (SELECT max(i) FROM log)",
    "UPDATE log SET data = 'text' WHERE i = (SELECT max(i) FROM log)",
    "UPDATE log SET data = NULL WHERE i = (SELECT max(i) FROM log)",
    "DELETE FROM part WHERE i = (SELECT max(i) FROM part)",
    "DELETE FROM part WHERE i = (SELECT min(i) FROM part)",
    "UPDATE part SET data = x'00'",
    "UPDATE snapshot SET bytes = bytes + 1",
    "UPDATE snapshot SET bytes = -1",
    "UPDATE snapshot SET members = zeroblob(2000)",
    "DELETE FROM snapshot",
    "DELETE FROM me",
    "DROP TABLE log",
    "UPDATE log SET term = term + 1 WHERE i = (SELECT max(i) FROM log)",
    "UPDATE log SET data = zeroblob(length(data)) WHERE i = (SELECT max(i) FROM log)",
    "UPDATE part SET data = zeroblob(length(data))",
    "UPDATE snapshot SET term = term + 1",
    "UPDATE me SET vote = vote + 1",
    "UPDATE me SET sum = NULL",
    ("PRAGMA writable_schema = ON;"
     "UPDATE sqlite_schema SET sql = replace(sql, 'PRIMARY', 'PRIMARX') WHERE name = 'log'"),
};

static void ignore_entry(void *context, const struct store_entry *entry)
{
    (void)context;
    (void)entry;
}

static void ignore_part(void *context, const uint8_t *bytes, size_t len)
{
    (void)context;
    (void)bytes;
    (void)len;
}

TEST(a_damaged_file_is_refused, .loops = sizeof damages / sizeof *damages)
{
    make_store();
    run_sql(damages[_i]);
    if (open_store(path) != 0) {
        ck_assert_msg(strstr(why, "(SQLite: ") != NULL ||
                          strstr(why, "the store is corrupt: ") == why,
                      "%s", why);
        return;
    }
    bool is_complete = store_read_log(store, ignore_entry, NULL) == 0 &&
                       store_read_snapshot(store, ignore_part, NULL) == 0;
    ck_assert(!is_complete);
    ck_assert_msg(strstr(store_error(store), "the store is corrupt") != NULL, "%s",
                  store_error(store));
    ck_assert_int_eq(write_batch(&(struct store_batch){.me = &me}), -1);
    close_store();
}

static void put_file(const uint8_t *bytes, size_t len)
{
    ck_assert(store_delete(path));
    FILE *file = fopen(path, "w");
    ck_assert_ptr_nonnull(file);
    ck_assert_uint_eq(fwrite(bytes, 1, len, file), len);
    fclose(file);
}

static bool is_readable(void)
{
    return store_read_log(store, ignore_entry, NULL) == 0 &&
           store_read_snapshot(store, ignore_part, NULL) == 0;
}

// Every second flip hits the header of a page. FLIPS in the environment sets their number.
TEST(a_flipped_bit_is_refused_or_harmless)
{
    static uint8_t bytes[2 * SNAPSHOT_BYTES];
    static struct content c;
    const char *setting = getenv("FLIPS");
    long flips = setting != NULL ? strtol(setting, NULL, 10) : 200, refused = 0;
    make_store();
    expect_after(&c, 14);
    FILE *file = fopen(path, "r");
    ck_assert_ptr_nonnull(file);
    size_t len = fread(bytes, 1, sizeof bytes, file);
    fclose(file);
    ck_assert(len > SNAPSHOT_BYTES && len < sizeof bytes);
    for (long i = 0; i < flips; i++) {
        uint64_t random = splitmix_mix((uint64_t)i + 1);
        size_t at = (size_t)(random >> 8) % (i % 4 < 2 ? len : (size_t)48 * 1024);
        at = i % 2 == 0 ? at : at / 1024 * 1024 + at % 16;
        bytes[at] ^= (uint8_t)(1U << random % 8);
        put_file(bytes, len);
        bytes[at] ^= (uint8_t)(1U << random % 8);
        bool is_open = open_store(path) == 0, is_accepted = is_open && is_readable();
        ck_assert_msg(!is_accepted || store_matches(&c), "byte %zu, bit %d", at, (int)(random % 8));
        refused += !is_accepted;
        if (is_open) {
            close_store();
        }
    }
    ck_assert_int_gt(refused, flips / 2);
}

TEST(a_damaged_store_is_set_aside)
{
    char aside[PATH_BYTES + 8];
    snprintf(aside, sizeof aside, "%s.damaged", path);
    make_store();
    run_sql("UPDATE log SET term = term + 1");
    ck_assert_int_eq(open_store(path), 0);
    ck_assert(!is_readable() && store_is_damaged(store));
    ck_assert_int_eq(store_salvage(store, path, &(struct store_batch){.me = &me}), 0);
    ck_assert_int_eq(write_batch(&(struct store_batch){.me = &me}), 0);
    close_store();
    ck_assert_int_eq(open_store(path), 0);
    ck_assert(me.id == 7 && store_matches(&(struct content){.term = 14}));
    close_store();
    ck_assert_int_eq(open_store(aside), 0);
    ck_assert(!is_readable());
    close_store();
}

// --- The write-ahead log and the commit mark -----------------------------------------------------

struct file_name {
    char text[PATH_BYTES + 16];
};

static struct file_name beside_store(const char *suffix)
{
    struct file_name name;
    snprintf(name.text, sizeof name.text, "%s%s", path, suffix);
    return name;
}

static long size_of(const char *file)
{
    struct stat status;
    ck_assert_int_eq(stat(file, &status), 0);
    return (long)status.st_size;
}

static void flip_bit(const char *name, long offset)
{
    FILE *file = fopen(name, "r+");
    ck_assert_ptr_nonnull(file);
    ck_assert_int_eq(fseek(file, offset, SEEK_SET), 0);
    int byte = fgetc(file);
    ck_assert_int_eq(fseek(file, offset, SEEK_SET), 0);
    fputc(byte ^ 4, file);
    fclose(file);
}

// Each kind of transaction that can be the last before a crash. It follows three entries of term 1.
static const struct store_metadata first_term = {.id = 7, .cluster = 9, .term = 1};
static const struct store_metadata voted = {.id = 7, .cluster = 9, .term = 1, .vote = 3};
static const struct store_entry four[] = {{.index = 1, .term = 1},
                                          {.index = 2, .term = 1},
                                          {.index = 3, .term = 1},
                                          {.index = 4, .term = 1}};
static const struct store_batch last_batches[] = {
    {.from = 4, .entries = &four[3], .count = 1},
    {.from = 2, .entries = &four[1], .count = 1},
    {.me = &voted},
    {.values = &(const struct store_value){"a", (const uint8_t *)"x", 1}, .value_count = 1},
};

// Leaves the files of a process that ended without closing its store.
static void crash_after(const struct store_batch *last)
{
    int status;
    pid_t child = fork();
    if (child == 0) {
        const struct store_batch entries = {.from = 1, .entries = four, .count = 3};
        if (uv_loop_fork(&loop) == 0 && open_store(path) == 0 &&
            write_batch(&(struct store_batch){.me = &first_term}) == 0 &&
            write_batch(&entries) == 0 && write_batch(last) == 0) {
            raise(SIGKILL); // after an exit, valgrind would report the open store as a leak
        }
        _exit(1);
    }
    ck_assert_int_eq(waitpid(child, &status, 0), child);
    ck_assert(WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL);
}

// Returns whether the store, when opened, finds that it has lost committed transactions.
static bool opens_behind(void)
{
    ck_assert_msg(open_store(path) == 0, "%s", why);
    ck_assert_uint_eq(me.id, 7);
    bool is_behind = store_is_behind(store);
    close_store();
    return is_behind;
}

enum wal_damage { IN_HEADER, IN_FIRST_FRAME, IN_LAST_FRAME, CUT_SHORT, DELETED, WAL_DAMAGES };

static void damage_wal(enum wal_damage damage)
{
    struct file_name wal = beside_store("-wal");
    long last = size_of(wal.text) - 1;
    if (damage == DELETED) {
        ck_assert_int_eq(unlink(wal.text), 0);
    } else if (damage == CUT_SHORT) {
        ck_assert_int_eq(truncate(wal.text, last), 0);
    } else {
        flip_bit(wal.text, damage == IN_HEADER ? 17 : damage == IN_FIRST_FRAME ? 100 : last);
    }
}

TEST(damaged_wal_is_reported_until_the_next_write,
     .loops = sizeof last_batches / sizeof *last_batches * WAL_DAMAGES)
{
    crash_after(&last_batches[_i / WAL_DAMAGES]);
    damage_wal((enum wal_damage)(_i % WAL_DAMAGES));
    ck_assert(opens_behind());
    ck_assert(opens_behind());
    crash_after(&last_batches[0]);
    ck_assert(!opens_behind());
}

TEST(intact_wal_is_not_reported, .loops = sizeof last_batches / sizeof *last_batches)
{
    crash_after(&last_batches[_i]);
    ck_assert(!opens_behind());
    ck_assert_int_ne(access(beside_store(STORE_MARK_SUFFIX).text, F_OK), 0);
}

TEST(damaged_commit_mark_is_ignored)
{
    crash_after(&last_batches[0]);
    flip_bit(beside_store(STORE_MARK_SUFFIX).text, 16); // the top byte of the index
    ck_assert(!opens_behind());
}

TEST(close_waits_for_the_flush_of_the_mark)
{
    ck_assert_int_eq(open_store(path), 0);
    ck_assert(store_flush_mark(store));
    ck_assert(!store_flush_mark(store));
    uv_run(&loop, UV_RUN_DEFAULT);
    ck_assert(store_flush_mark(store));
    close_store();
    ck_assert(!uv_loop_alive(&loop));
}

TEST(member_list_survives_the_loss_of_the_wal)
{
    struct store_batch members = last_batches[0];
    members.changes_members = true;
    crash_after(&members);
    ck_assert_int_eq(size_of(beside_store("-wal").text), 0);
    ck_assert(!opens_behind());
}

// --- Disks that fail -----------------------------------------------------------------------------

FIXTURE(.set_up = set_up_disk, .tear_down = tear_down_disk, .timeout_s = 60);
CASE("disks");

static const struct {
    int code;
    const char *why;
} failures[] = {
    {SQLITE_FULL, "the disk is full (SQLite: database or disk is full)"},
    {SQLITE_IOERR_FSYNC, "cannot read or write the database (SQLite: disk I/O error)"},
};

// After a failed flush, the next flush may succeed although the data is lost. So the store must not
// touch the disk again.
TEST(store_stops_writing_after_a_disk_failure, .loops = sizeof failures / sizeof *failures)
{
    static struct content c;
    ck_assert_int_eq(open_store("g"), 0);
    c = (struct content){0};
    run_workload(&c, 5);
    disk_fail_at(disk_count() + 2, failures[_i].code);
    ck_assert_uint_eq(run_workload(&c, 20), 5);
    ck_assert_str_eq(store_error(store), failures[_i].why);
    disk_survive_kill();
    long count = disk_count();
    ck_assert_int_eq(write_batch(&(struct store_batch){.me = &me}), -1);
    ck_assert_int_eq(prepare_snapshot(snapshot_bytes, 10), -1);
    ck_assert_str_eq(store_error(store), failures[_i].why);
    close_store();
    ck_assert_int_eq(disk_count(), count);
}

// Runs the workload until disk operation `at` fails, cuts the power, and reopens the file. Returns
// whether the file has the last stored transaction or the interrupted one, and accepts new writes.
static bool survives_power_loss(long at, unsigned seed)
{
    static struct content c, left;
    uint64_t stored = 0;
    c = (struct content){0};
    disk_fail_at(at, SQLITE_IOERR);
    if (open_store("g") == 0) {
        stored = run_workload(&c, WORKLOAD_LEN);
        close_store();
    }
    disk_lose_power(seed);
    ck_assert_msg(open_store("g") == 0, "%s", why);
    ck_assert_msg(store_is_behind(store) == (me.id != 0 && me.term < stored), "power lost at %ld",
                  at);
    expect_after(&left, me.term);
    bool is_good = (me.term == stored || me.term == stored + 1) && store_matches(&left) &&
                   run_workload(&left, me.term + 14) == me.term + 14;
    close_store();
    return is_good;
}

// The power fails at 30 moments, spread over the workload. MOMENTS=7770 in the environment tries
// every moment.
TEST(acknowledged_transactions_survive_a_loss_of_power)
{
    const char *setting = getenv("MOMENTS");
    long moments = setting != NULL ? strtol(setting, NULL, 10) : 30;
    for (long i = 0; i < moments; i++) {
        long at = 1 + i * WORKLOAD_DISK_OPS / moments;
        ck_assert_msg(survives_power_loss(at, (unsigned)at), "power lost at %ld", at);
        disk_tear_down();
        disk_set_up();
    }
}

// A control: the check for lost transactions must fail on a disk that ignores flushes.
TEST(disk_that_ignores_flushes_fails_the_power_loss_check)
{
    int lost = 0;
    for (long at = 100; at < 700; at += 60) {
        disk_lie();
        lost += !survives_power_loss(at, 0);
        disk_tear_down();
        disk_set_up();
    }
    ck_assert_int_ge(lost, 6);
}

// A killed process leaves unflushed writes in the kernel's cache. The next process reads them and
// relies on them, so a later loss of power must not take them away.
TEST(open_flushes_the_writes_of_a_killed_process)
{
    static struct content c;
    int unflushed = 0;
    for (long at = 60; at < 260; at += 3) {
        c = (struct content){0};
        ck_assert_int_eq(open_store("g"), 0);
        disk_fail_at(at, SQLITE_IOERR);
        uint64_t stored = run_workload(&c, WORKLOAD_LEN);
        close_store();
        disk_survive_kill();
        ck_assert_int_eq(open_store("g"), 0);
        uint64_t term_after_kill = me.term;
        unflushed += term_after_kill > stored;
        disk_fail_at(0, SQLITE_IOERR);
        close_store();
        disk_lose_power(0);
        ck_assert_int_eq(open_store("g"), 0);
        ck_assert_uint_eq(me.term, term_after_kill);
        close_store();
        disk_tear_down();
        disk_set_up();
    }
    ck_assert_int_gt(unflushed, 0);
}

// --- Pauses --------------------------------------------------------------------------------------

// A snapshot makes 8,000 entries obsolete. Deleting them at once would stall a write, so the test
// bounds the disk traffic of each transaction. No checkpoint falls into these transactions.
TEST(obsolete_log_is_deleted_in_small_steps)
{
    enum { BATCH = 1000, LOG = 8 * BATCH, ROUNDS = 100 };
    static struct store_entry entries[BATCH];
    static uint8_t bytes[100];
    ck_assert_int_eq(open_store("g"), 0);
    for (uint64_t index = 1; index <= LOG; index += BATCH) {
        for (uint64_t i = 0; i < BATCH; i++) {
            entries[i] = (struct store_entry){index + i, 1, 0, bytes, sizeof bytes};
        }
        ck_assert_int_eq(write_batch(&(struct store_batch){.entries = entries, .count = BATCH}), 0);
    }
    close_store();
    ck_assert_int_eq(open_store("g"), 0);
    const struct store_snapshot metadata = {.index = LOG, .term = 1};
    size_t most = 0, last = 0;
    ck_assert_int_eq(prepare_snapshot(bytes, sizeof bytes), 0);
    for (uint64_t i = 1; i <= ROUNDS; i++) {
        const struct store_entry entry = {LOG + i, 1, 0, bytes, sizeof bytes};
        const struct store_batch batch = {
            .entries = &entry, .count = 1, .snapshot = i == 1 ? &metadata : NULL};
        size_t before = disk_traffic();
        ck_assert_int_eq(write_batch(&batch), 0);
        last = disk_traffic() - before;
        most = last > most ? last : most;
    }
    ck_assert_uint_le(most, 16 * 4200);
    ck_assert_uint_le(last, 2 * 4200); // the deletion has finished
    close_store();
}

// --- Migration and size --------------------------------------------------------------------------

// Writes a store as release 0.2.0 did.
static void make_format_1(struct content *c)
{
    ck_assert_int_eq(open_store("g"), 0);
    *c = (struct content){0};
    run_workload(c, 11);
    close_store();
    snprintf(path, sizeof path, "./g");
    run_sql("PRAGMA locking_mode = EXCLUSIVE; PRAGMA temp_store = MEMORY;"
            "ALTER TABLE me DROP sum; ALTER TABLE log DROP sum; ALTER TABLE snapshot DROP sum;"
            "ALTER TABLE part DROP sum; DROP TABLE meta; PRAGMA user_version = 1;"
            "PRAGMA journal_mode = DELETE; PRAGMA page_size = 4096;"
            "VACUUM; PRAGMA journal_mode = WAL");
}

TEST(a_migration_survives_a_loss_of_power)
{
    static struct content c;
    bool is_migrated = false;
    for (long step = 1; !is_migrated; step += 3) {
        make_format_1(&c);
        disk_fail_at(disk_count() + step, SQLITE_IOERR);
        is_migrated = open_store("g") == 0;
        if (is_migrated) {
            close_store();
        }
        disk_lose_power((unsigned)step);
        ck_assert_msg(open_store("g") == 0, "step %ld: %s", step, why);
        ck_assert_msg(store_matches(&c), "step %ld", step);
        close_store();
        disk_tear_down();
        disk_set_up();
    }
}

FIXTURE(.set_up = set_up, .tear_down = tear_down, .timeout_s = 60);
CASE("files");

TEST(a_mostly_empty_file_shrinks)
{
    static uint8_t bytes[8 * 1024 * 1024];
    static struct content c;
    struct stat status;
    ck_assert_int_eq(open_store(path), 0);
    ck_assert_int_eq(prepare_snapshot(bytes, sizeof bytes), 0);
    run_workload(&c, 12);
    store_tidy(store, sizeof bytes);
    uv_run(&loop, UV_RUN_DEFAULT);
    ck_assert_int_eq(stat(path, &status), 0);
    ck_assert_int_gt(status.st_size, (long)sizeof bytes / 2); // the space is needed again
    store_tidy(store, 0);
    uv_run(&loop, UV_RUN_DEFAULT);
    ck_assert_int_eq(stat(path, &status), 0);
    ck_assert_int_lt(status.st_size, 2 * (long)SNAPSHOT_BYTES);
    close_store();
    ck_assert_int_eq(open_store(path), 0);
    ck_assert(store_matches(&c));
    close_store();
}
