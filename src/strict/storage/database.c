// SPDX-License-Identifier: MIT
// The store's SQLite statements and transactions.
#include "database.h"
#include "commit_mark.h"
#include "error_text.h"
#include "files.h"
#include "store_schema.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum {
    PART_BYTES = 256 * 1024,
    // Checkpoint when the write-ahead log has this many pages: 4 MB, as by default in SQLite.
    WAL_PAGES = 4000,
    ERROR_BYTES = 320,
    // How many obsolete log entries and snapshot chunks each transaction deletes. A transaction
    // also deletes two more obsolete entries for each entry that it adds, so that deletion outpaces
    // growth.
    DEAD_ENTRIES = 128,
    DEAD_PARTS = 2,
    TIDY_ENTRIES = 512, // how many obsolete log entries one call of database_tidy() deletes
    SPARE_PAGES = 4096, // the file is never shrunk unless it has more free pages than this
};

enum statement {
    BEGIN,
    COMMIT,
    PUT_METADATA,
    PUT_GENERATION,
    PUT_VALUE,
    DELETE_VALUE,
    TRUNCATE_LOG,
    ADD_ENTRY,
    PUT_SNAPSHOT,
    ADD_PART,
    TRIM_LOG,
    TRIM_PARTS,
    STATEMENTS,
};

static const char *const texts[STATEMENTS] = {
    [BEGIN] = "BEGIN",
    [COMMIT] = "COMMIT",
    [PUT_METADATA] = ("UPDATE me SET id = ?1, cluster = ?2, promise = ?3, term = ?4, vote = ?5,"
                      " sum = checksum(?1, ?2, ?3, ?4, ?5)"),
    [PUT_GENERATION] = "REPLACE INTO meta VALUES ('generation', ?1, checksum('generation', ?1))",
    [PUT_VALUE] = "REPLACE INTO meta VALUES (?1, ?2, checksum(?1, ?2))",
    [DELETE_VALUE] = "DELETE FROM meta WHERE name = ?1",
    [TRUNCATE_LOG] = "DELETE FROM log WHERE i >= ?1",
    [ADD_ENTRY] = "INSERT INTO log VALUES (?1, ?2, ?3, ?4, checksum(?1, ?2, ?3, ?4))",
    [PUT_SNAPSHOT] = ("UPDATE snapshot SET i = ?1, term = ?2, members = ?3, first = ?4, bytes = ?5,"
                      " sum = checksum(?1, ?2, ?3, ?4, ?5)"),
    [ADD_PART] = "INSERT INTO part VALUES (?1, ?2, checksum(?1, ?2))",
    [TRIM_LOG] = "DELETE FROM log WHERE i <= min(?1, (SELECT min(i) FROM log) + ?2)",
    [TRIM_PARTS] = "DELETE FROM part WHERE i < min(?1, (SELECT min(i) FROM part) + ?2)",
};

// Where a snapshot's data lies in the table `part`: the row of its first chunk, and its total size.
struct parts {
    uint64_t first, bytes;
};

struct database {
    sqlite3 *handle;
    sqlite3_stmt *statements[STATEMENTS];
    bool is_broken, is_damaged;
    char errmsg[ERROR_BYTES];
    int wal_pages;
    struct store_metadata me; // the member's identity, term and vote as they are in the file
    uint64_t last;            // the index of the last log entry
    uint64_t snapshot;        // the last log index that the stored snapshot covers
    struct parts parts, prepared;
    uint64_t next_part;
    bool has_dead;
    int mark_fd;         // the commit mark; -1: not open
    uint64_t generation; // see struct commit_mark
    bool is_behind;      // the commit mark names a transaction that the file lacks
};

// --- SQLite --------------------------------------------------------------------------------------

// Returns whether an SQLite call succeeded. The first failure marks the database as broken.
static bool check(struct database *d, int code)
{
    if (code == SQLITE_OK || code == SQLITE_ROW || code == SQLITE_DONE) {
        return true;
    }
    if (!d->is_broken) {
        error_text_format(d->handle, code, d->errmsg, sizeof d->errmsg);
        d->is_damaged = (code & 0xff) == SQLITE_CORRUPT;
    }
    d->is_broken = true;
    return false;
}

__attribute__((format(printf, 2, 3))) static bool set_error(struct database *d, const char *format,
                                                            ...)
{
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(d->errmsg, sizeof d->errmsg, format, arguments);
    va_end(arguments);
    d->is_broken = true;
    return false;
}

// Marks the database as broken because its content is wrong. Returns false.
static bool set_corrupt(struct database *d, const char *cause)
{
    d->is_damaged = true;
    return set_error(d, "%s: %s", error_text_meaning(SQLITE_CORRUPT), cause);
}

static bool run_text(struct database *d, const char *text)
{
    return check(d, sqlite3_exec(d->handle, text, NULL, NULL, NULL));
}

static bool run(struct database *d, enum statement which)
{
    sqlite3_stmt *statement = d->statements[which];
    bool ran = check(d, sqlite3_step(statement));
    sqlite3_reset(statement);
    return ran;
}

static void set_number(struct database *d, enum statement which, int position, uint64_t number)
{
    sqlite3_bind_int64(d->statements[which], position, (sqlite3_int64)number);
}

// Binds a blob parameter. SQLite does not copy `bytes`, which must stay valid until the statement
// has run.
static void set_bytes(struct database *d, enum statement which, int position, const uint8_t *bytes,
                      size_t len)
{
    sqlite3_bind_blob64(d->statements[which], position, len > 0 ? (const void *)bytes : "", len,
                        SQLITE_STATIC);
}

// Runs a query and steps to its first row; a missing row means corruption. The caller finalizes the
// statement.
static sqlite3_stmt *find_row(struct database *d, const char *text)
{
    sqlite3_stmt *statement = NULL;
    if (!check(d, sqlite3_prepare_v2(d->handle, text, -1, &statement, NULL))) {
        return NULL;
    }
    int code = sqlite3_step(statement);
    if (code == SQLITE_ROW) {
        return statement;
    }
    check(d, code == SQLITE_DONE ? SQLITE_CORRUPT : code);
    sqlite3_finalize(statement);
    return NULL;
}

static uint64_t column(sqlite3_stmt *row, int position)
{
    return (uint64_t)sqlite3_column_int64(row, position);
}

static bool query_number(struct database *d, const char *text, uint64_t *result)
{
    sqlite3_stmt *row = find_row(d, text);
    if (row != NULL) {
        *result = column(row, 0);
        sqlite3_finalize(row);
    }
    return row != NULL;
}

// --- Opening -------------------------------------------------------------------------------------

// Opens the SQLite file. A relative path gets the prefix "./", so that SQLite does not interpret
// special names such as ":memory:".
static bool open_file(struct database *d, const char *file)
{
    (void)create_private(file); // the file usually exists, and SQLite reports any other failure
    char *path = sqlite3_mprintf("%s%s", file[0] == '/' ? "" : "./", file);
    const int flags = SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE | SQLITE_OPEN_NOMUTEX;
    int code = path == NULL ? SQLITE_NOMEM : sqlite3_open_v2(path, &d->handle, flags, NULL);
    sqlite3_free(path);
    if (!check(d, code)) {
        return false;
    }
    sqlite3_extended_result_codes(d->handle, 1);
    return (sqlite3_db_readonly(d->handle, "main") == 0 || check(d, SQLITE_READONLY)) &&
           check(d, schema_define_checksum(d->handle));
}

// Sets whether SQLite skips its checkpoint when the file is closed. The checkpoint writes to the
// file, so it is skipped after an error and for a file that may belong to another program.
static void skip_close_checkpoint(struct database *d, bool skip)
{
    sqlite3_db_config(d->handle, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, (int)skip, (int *)NULL);
}

// Configures the connection, and locks the database file until it is closed. Two pragmas undo
// defaults of Debian's SQLite: `secure_delete` (which overwrites deleted data) and `temp_store`
// (which puts rollback data in other directories). `page_size` affects only a new file.
static bool lock(struct database *d)
{
    _Static_assert(SCHEMA_PAGE_BYTES == 1024, "the page size must match the SQL text below");
    skip_close_checkpoint(d, true);
    return run_text(d, "PRAGMA page_size = 1024; PRAGMA locking_mode = EXCLUSIVE;"
                       "PRAGMA synchronous = FULL; PRAGMA secure_delete = OFF;"
                       "PRAGMA temp_store = MEMORY; PRAGMA cache_size = -1024;"
                       "PRAGMA journal_size_limit = 8388608; BEGIN EXCLUSIVE");
}

// Runs SQLite's quick_check. It finds damage that the row checksums cannot reveal, such as rows
// that are missing from a page.
static bool check_pages(struct database *d)
{
    uint64_t is_intact;
    return query_number(d, "SELECT quick_check = 'ok' FROM pragma_quick_check", &is_intact) &&
           (is_intact || set_corrupt(d, "its database pages are inconsistent"));
}

static bool check_tables(struct database *d)
{
    uint64_t is_intact;
    return query_number(d, schema_verify, &is_intact) &&
           (is_intact || set_corrupt(d, "the definitions of its tables have changed"));
}

// Upgrades a store of release 0.2.0 in two atomic steps. That release can still open the file until
// the second step has completed.
static bool migrate(struct database *d)
{
    return check_pages(d) && run_text(d, "COMMIT") && run_text(d, schema_reformat) &&
           run_text(d, "BEGIN") && run_text(d, schema_migrate);
}

// Restricts the store to its owner, because it may hold secrets and may have been copied into place
// with any permissions. SQLite gives the files that it creates later the same permissions.
static void restrict_access(struct database *d)
{
    const char *file = sqlite3_db_filename(d->handle, "main");
    make_private(file);
    make_private(sqlite3_filename_journal(file));
    make_private(sqlite3_filename_wal(file));
}

static bool recognize(struct database *d)
{
    uint64_t application, format, objects;
    if (!query_number(d, "PRAGMA application_id", &application) ||
        !query_number(d, "PRAGMA user_version", &format) ||
        !query_number(d, "SELECT count(*) FROM sqlite_schema", &objects)) {
        return false;
    }
    bool is_new = objects == 0 && application == 0;
    if (!is_new && application != SCHEMA_APPLICATION) {
        return set_error(
            d, "the database belongs to another program; use an existing store or a new file name");
    }
    restrict_access(d);
    if (is_new) {
        return run_text(d, schema_create) && run_text(d, schema_migrate);
    }
    if (format == 1) {
        return migrate(d);
    }
    if (format != SCHEMA_FORMAT) {
        return set_error(
            d, "the store is from a newer version: its format is %d, and this version supports %d",
            (int)format, SCHEMA_FORMAT);
    }
    return true;
}

static int on_commit(void *context, sqlite3 *handle, const char *name, int pages)
{
    struct database *d = context;
    (void)handle;
    (void)name;
    d->wal_pages = pages;
    return SQLITE_OK;
}

// Moves the whole write-ahead log into the file, and empties the log.
static bool empty_wal(struct database *d)
{
    d->wal_pages = 0;
    return check(
        d, sqlite3_wal_checkpoint_v2(d->handle, NULL, SQLITE_CHECKPOINT_TRUNCATE, NULL, NULL));
}

// Enables the write-ahead log (WAL) and flushes it with a full checkpoint. A killed process may
// have left log entries there that are readable but not yet on disk. This member would acknowledge
// them, although a power failure could still lose them.
static bool flush_wal(struct database *d)
{
    sqlite3_stmt *row = find_row(d, "PRAGMA journal_mode = WAL");
    bool has_wal = row != NULL && strcmp((const char *)sqlite3_column_text(row, 0), "wal") == 0;
    sqlite3_finalize(row);
    if (!has_wal) {
        return row != NULL &&
               set_error(d, "the store's file system does not support SQLite's write-ahead log");
    }
    skip_close_checkpoint(d, false);
    // Checkpoint explicitly, because SQLite's automatic checkpoints do not report errors.
    sqlite3_wal_hook(d->handle, on_commit, d);
    return empty_wal(d);
}

static bool prepare_statements(struct database *d)
{
    bool ready = true;
    for (int i = 0; i < STATEMENTS && ready; i++) {
        ready = check(d, sqlite3_prepare_v3(d->handle, texts[i], -1, SQLITE_PREPARE_PERSISTENT,
                                            &d->statements[i], NULL));
    }
    return ready;
}

// Returns whether a row matches its checksum, which the query computes as its last column.
static bool is_row_intact(sqlite3_stmt *row)
{
    return column(row, sqlite3_column_count(row) - 1) != 0;
}

static bool read_metadata(struct database *d, struct store_metadata *me)
{
    sqlite3_stmt *row = find_row(d, "SELECT id, cluster, promise, term, vote,"
                                    " sum = checksum(id, cluster, promise, term, vote) FROM me");
    bool ok = row != NULL && (is_row_intact(row) ||
                              set_corrupt(d, "the member's identity and term fail their checksum"));
    if (ok) {
        *me = d->me = (struct store_metadata){
            .id = column(row, 0),
            .cluster = column(row, 1),
            .bootstrap_vote = column(row, 2),
            .term = column(row, 3),
            .vote = column(row, 4),
        };
    }
    sqlite3_finalize(row);
    return ok;
}

static bool read_snapshot_metadata(struct database *d, struct store_snapshot *snapshot)
{
    sqlite3_stmt *row =
        find_row(d, "SELECT i, term, first, bytes, members,"
                    " sum = checksum(i, term, members, first, bytes) FROM snapshot");
    if (row == NULL) {
        return false;
    }
    int len = sqlite3_column_bytes(row, 4);
    bool ok = is_row_intact(row) && len <= STORE_MEMBERS_MAX;
    if (ok) {
        *snapshot = (struct store_snapshot){
            .index = column(row, 0), .term = column(row, 1), .members_len = (size_t)len};
        if (len > 0) {
            memcpy(snapshot->members, sqlite3_column_blob(row, 4), (size_t)len);
        }
        d->snapshot = snapshot->index;
        d->parts = (struct parts){.first = column(row, 2), .bytes = column(row, 3)};
    }
    sqlite3_finalize(row);
    return ok || set_corrupt(d, "the snapshot's header fails its checksum");
}

static struct commit_mark current_mark(const struct database *d)
{
    return (struct commit_mark){.id = d->me.id,
                                .generation = d->generation,
                                .index = d->last > d->snapshot ? d->last : d->snapshot};
}

// Compares the file with its commit mark. Stores of release 0.3.0 have no generation.
static bool check_mark(struct database *d)
{
    struct commit_mark stored;
    if (!query_number(d, "SELECT coalesce(max(data), 0) FROM meta WHERE name = 'generation'",
                      &d->generation)) {
        return false;
    }
    d->mark_fd = commit_mark_open(sqlite3_db_filename(d->handle, "main"), &stored);
    if (d->mark_fd < 0) {
        return set_error(d, "cannot open the store's " STORE_MARK_SUFFIX " file: %s",
                         strerror(errno));
    }
    const struct commit_mark found = current_mark(d);
    d->is_behind = commit_mark_is_before(&found, &stored);
    d->generation = d->is_behind ? stored.generation : d->generation;
    return true;
}

int database_open(struct database **database, const char *file, struct store_metadata *me,
                  struct store_snapshot *snapshot, char *errmsg, size_t errmsg_size)
{
    struct database *d = calloc(1, sizeof *d);
    if (d == NULL) {
        snprintf(errmsg, errmsg_size, "out of memory");
        return -1;
    }
    d->mark_fd = -1;
    d->has_dead = true; // assume that obsolete rows exist until the next transaction checks
    if (open_file(d, file) && lock(d) && recognize(d) && check_tables(d) && run_text(d, "COMMIT") &&
        flush_wal(d) && prepare_statements(d) && read_metadata(d, me) &&
        read_snapshot_metadata(d, snapshot) &&
        query_number(d, "SELECT coalesce(max(i), 0) FROM log", &d->last) &&
        query_number(d, "SELECT coalesce(max(i), 0) + 1 FROM part", &d->next_part) &&
        check_mark(d)) {
        *database = d;
        return 0;
    }
    int result = d->is_damaged ? STORE_DAMAGED : -1;
    snprintf(errmsg, errmsg_size, "%s", d->errmsg);
    database_close(d);
    return result;
}

// Closes the commit mark. Without a write-ahead log the mark has nothing to guard, so it is deleted
// and a stopped member's store is a single file.
static void close_mark(struct database *d)
{
    if (!d->is_broken && !d->is_behind && empty_wal(d)) {
        unlink(path_of(sqlite3_db_filename(d->handle, "main"), STORE_MARK_SUFFIX).text);
    }
    close(d->mark_fd);
}

void database_close(struct database *d)
{
    if (d->mark_fd >= 0) {
        close_mark(d);
    }
    for (int i = 0; i < STATEMENTS; i++) {
        sqlite3_finalize(d->statements[i]);
    }
    if (d->is_broken && d->handle != NULL) {
        skip_close_checkpoint(d, true);
    }
    sqlite3_close(d->handle);
    free(d);
}

// --- Reading -------------------------------------------------------------------------------------

// Reads a log row. Returns false unless it is a valid entry that directly follows `index`.
static bool read_entry(sqlite3_stmt *row, uint64_t index, struct store_entry *entry)
{
    uint64_t type = column(row, 2);
    *entry = (struct store_entry){
        .index = column(row, 0),
        .term = column(row, 1),
        .type = (uint8_t)type,
        .data = sqlite3_column_blob(row, 3),
        .len = (size_t)sqlite3_column_bytes(row, 3),
    };
    return is_row_intact(row) && entry->index == index + 1 && type <= UINT8_MAX &&
           sqlite3_column_type(row, 3) == SQLITE_BLOB;
}

static sqlite3_stmt *read_from(struct database *d, const char *text, uint64_t first)
{
    sqlite3_stmt *rows = NULL;
    if (!d->is_broken && check(d, sqlite3_prepare_v2(d->handle, text, -1, &rows, NULL)) &&
        sqlite3_bind_parameter_count(rows) > 0) {
        sqlite3_bind_int64(rows, 1, (sqlite3_int64)first);
    }
    return rows;
}

bool database_read_log(struct database *d,
                       void (*on_entry)(void *context, const struct store_entry *entry),
                       void *context)
{
    struct store_entry entry = {.index = d->snapshot};
    sqlite3_stmt *rows =
        read_from(d,
                  "SELECT i, term, kind, data, sum = checksum(i, term, kind, data) FROM log"
                  " WHERE i >= ?1 ORDER BY i",
                  d->snapshot + 1);
    int code = SQLITE_ERROR;
    while (rows != NULL && (code = sqlite3_step(rows)) == SQLITE_ROW) {
        if (!read_entry(rows, entry.index, &entry)) {
            set_corrupt(d, "a log entry is missing or fails its checksum");
            break;
        }
        on_entry(context, &entry);
    }
    bool all = !d->is_broken && check(d, code);
    sqlite3_finalize(rows);
    return all && check_pages(d);
}

static uint64_t smaller(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

bool database_read_snapshot(struct database *d,
                            void (*on_part)(void *context, const uint8_t *bytes, size_t len),
                            void *context)
{
    uint64_t left = d->parts.bytes, next = d->parts.first;
    sqlite3_stmt *rows = read_from(
        d, "SELECT i, data, sum = checksum(i, data) FROM part WHERE i >= ?1 ORDER BY i", next);
    int code = SQLITE_DONE;
    while (rows != NULL && left > 0 && (code = sqlite3_step(rows)) == SQLITE_ROW) {
        size_t len = (size_t)sqlite3_column_bytes(rows, 1);
        if (!is_row_intact(rows) || column(rows, 0) != next++ || len != smaller(left, PART_BYTES)) {
            break;
        }
        on_part(context, sqlite3_column_blob(rows, 1), len);
        left -= len;
    }
    bool all = rows != NULL && check(d, code) &&
               (left == 0 || set_corrupt(d, "a snapshot chunk is missing or fails its checksum"));
    sqlite3_finalize(rows);
    return all;
}

bool database_read_values(struct database *d,
                          void (*on_value)(void *context, const struct store_value *value),
                          void *context)
{
    sqlite3_stmt *rows = read_from(d, "SELECT name, data, sum = checksum(name, data) FROM meta", 0);
    int code = SQLITE_ERROR;
    while (rows != NULL && (code = sqlite3_step(rows)) == SQLITE_ROW) {
        if (!is_row_intact(rows)) {
            set_corrupt(d, "a metadata record fails its checksum");
            break;
        }
        const uint8_t *data = sqlite3_column_blob(rows, 1); // NULL if the value is empty
        struct store_value value = {.data = data != NULL ? data : (const uint8_t *)"",
                                    .len = (size_t)sqlite3_column_bytes(rows, 1)};
        sqlite3_snprintf(sizeof value.name, value.name, "%s", sqlite3_column_text(rows, 0));
        if (strcmp(value.name, "generation") != 0) {
            on_value(context, &value);
        }
    }
    bool all = !d->is_broken && check(d, code);
    sqlite3_finalize(rows);
    return all;
}

// --- Writing -------------------------------------------------------------------------------------

static bool put_metadata(struct database *d, const struct store_metadata *me)
{
    if (memcmp(me, &d->me, sizeof *me) == 0) {
        return true;
    }
    d->me = *me;
    const uint64_t numbers[] = {me->id, me->cluster, me->bootstrap_vote, me->term, me->vote};
    for (int i = 0; i < 5; i++) {
        set_number(d, PUT_METADATA, i + 1, numbers[i]);
    }
    return run(d, PUT_METADATA);
}

static bool put_values(struct database *d, const struct store_batch *batch)
{
    bool ok = true;
    for (size_t i = 0; i < batch->value_count && ok; i++) {
        const struct store_value *value = &batch->values[i];
        enum statement which = value->data != NULL ? PUT_VALUE : DELETE_VALUE;
        sqlite3_bind_text(d->statements[which], 1, value->name, -1, SQLITE_STATIC);
        if (value->data != NULL) {
            set_bytes(d, which, 2, value->data, value->len);
        }
        ok = run(d, which);
    }
    return ok;
}

static bool truncate_log(struct database *d, uint64_t from)
{
    if (from > d->last) {
        return true;
    }
    d->last = from - 1;
    set_number(d, TRUNCATE_LOG, 1, from);
    return run(d, TRUNCATE_LOG);
}

static bool add_entry(struct database *d, const struct store_entry *entry)
{
    d->last = entry->index;
    set_number(d, ADD_ENTRY, 1, entry->index);
    set_number(d, ADD_ENTRY, 2, entry->term);
    set_number(d, ADD_ENTRY, 3, entry->type);
    set_bytes(d, ADD_ENTRY, 4, entry->data, entry->len);
    return run(d, ADD_ENTRY);
}

static bool put_entries(struct database *d, const struct store_batch *batch)
{
    bool ok = batch->from == 0 || truncate_log(d, batch->from);
    for (size_t i = 0; i < batch->count && ok; i++) {
        ok = add_entry(d, &batch->entries[i]);
    }
    return ok;
}

static bool put_snapshot(struct database *d, const struct store_snapshot *snapshot)
{
    d->parts = snapshot->index > 0 ? d->prepared : (struct parts){.first = d->next_part};
    d->snapshot = snapshot->index;
    d->has_dead = true;
    set_number(d, PUT_SNAPSHOT, 1, snapshot->index);
    set_number(d, PUT_SNAPSHOT, 2, snapshot->term);
    set_bytes(d, PUT_SNAPSHOT, 3, snapshot->members, snapshot->members_len);
    set_number(d, PUT_SNAPSHOT, 4, d->parts.first);
    set_number(d, PUT_SNAPSHOT, 5, d->parts.bytes);
    return run(d, PUT_SNAPSHOT);
}

static bool trim(struct database *d, uint64_t entries)
{
    if (!d->has_dead) {
        return true;
    }
    int before = sqlite3_total_changes(d->handle);
    set_number(d, TRIM_LOG, 1, d->snapshot);
    set_number(d, TRIM_LOG, 2, entries - 1);
    set_number(d, TRIM_PARTS, 1, d->parts.first);
    set_number(d, TRIM_PARTS, 2, DEAD_PARTS);
    bool trimmed = run(d, TRIM_LOG) && run(d, TRIM_PARTS);
    d->has_dead = sqlite3_total_changes(d->handle) != before;
    return trimmed;
}

static bool only_appends(const struct database *d, const struct store_batch *batch)
{
    return (batch->me == NULL || memcmp(batch->me, &d->me, sizeof d->me) == 0) &&
           batch->value_count == 0 && batch->snapshot == NULL &&
           (batch->from == 0 || batch->from > d->last);
}

static bool next_generation(struct database *d)
{
    set_number(d, PUT_GENERATION, 1, ++d->generation);
    return run(d, PUT_GENERATION);
}

static bool write_mark(struct database *d)
{
    const struct commit_mark mark = current_mark(d);
    d->is_behind = false;
    return commit_mark_write(d->mark_fd, &mark) ||
           set_error(d, "cannot write the store's " STORE_MARK_SUFFIX " file: %s", strerror(errno));
}

bool database_write(struct database *d, const struct store_batch *batch)
{
    bool keeps_generation = !d->is_behind && only_appends(d, batch);
    bool is_new_identity =
        batch->me != NULL && (batch->me->id != d->me.id || batch->me->cluster != d->me.cluster);
    return !d->is_broken && run(d, BEGIN) && (keeps_generation || next_generation(d)) &&
           (batch->me == NULL || put_metadata(d, batch->me)) && put_values(d, batch) &&
           put_entries(d, batch) && (batch->snapshot == NULL || put_snapshot(d, batch->snapshot)) &&
           trim(d, DEAD_ENTRIES + 2 * batch->count) && run(d, COMMIT) &&
           (!(is_new_identity || batch->changes_members) || empty_wal(d)) && write_mark(d);
}

bool database_disown(struct database *d)
{
    struct store_metadata nobody = {.cluster = d->me.cluster, .term = d->me.term};
    return !d->is_broken && run(d, BEGIN) && put_metadata(d, &nobody) &&
           run_text(d, "DELETE FROM meta WHERE name NOT IN ('" STORE_COMPACTED "', '" STORE_MEMORY
                       "')") &&
           run(d, COMMIT);
}

static bool add_part(struct database *d, const uint8_t *bytes, size_t len)
{
    set_number(d, ADD_PART, 1, d->next_part++);
    set_bytes(d, ADD_PART, 2, bytes, len);
    return run(d, ADD_PART);
}

bool database_write_snapshot_chunk(struct database *d, const uint8_t *bytes, size_t len,
                                   size_t *done)
{
    if (*done == 0) {
        d->prepared = (struct parts){.first = d->next_part, .bytes = len};
    }
    const uint8_t *part = bytes + *done;
    size_t part_len = (size_t)smaller(len - *done, PART_BYTES);
    *done += part_len;
    return !d->is_broken && run(d, BEGIN) && add_part(d, part, part_len) && trim(d, DEAD_ENTRIES) &&
           run(d, COMMIT);
}

// Shrinks the file with VACUUM if it is mostly empty and is not expected to grow back to its size.
// VACUUM blocks other transactions while it copies the used pages, so it runs only if those are
// few. SQLite's incremental vacuum is avoided: it takes quadratic time, and adds a page to most
// transactions.
static bool shrink(struct database *d, uint64_t needed_bytes)
{
    uint64_t pages, unused;
    if (!query_number(d, "PRAGMA page_count", &pages) ||
        !query_number(d, "PRAGMA freelist_count", &unused)) {
        return false;
    }
    if (unused <= 3 * (pages - unused) + SPARE_PAGES ||
        pages * SCHEMA_PAGE_BYTES <= needed_bytes + needed_bytes / 2) {
        return true;
    }
    int code = sqlite3_exec(d->handle, "VACUUM", NULL, NULL, NULL);
    if (code == SQLITE_FULL || code == SQLITE_NOMEM) {
        return true; // the VACUUM was rolled back; the free pages remain usable
    }
    return check(d, code) && database_checkpoint(d); // the checkpoint truncates the file
}

// Deletes a batch of obsolete rows, or shrinks the file if none remain. The deletions are not
// flushed to disk, because losing them in a crash is harmless.
bool database_tidy(struct database *d, uint64_t needed_bytes, bool *is_done)
{
    *is_done = !d->has_dead;
    if (d->is_broken || *is_done) {
        return !d->is_broken && shrink(d, needed_bytes);
    }
    return run_text(d, "PRAGMA synchronous = NORMAL") && run(d, BEGIN) && trim(d, TIDY_ENTRIES) &&
           run(d, COMMIT) && run_text(d, "PRAGMA synchronous = FULL");
}

bool database_needs_checkpoint(const struct database *d)
{
    return d->wal_pages >= WAL_PAGES;
}

bool database_checkpoint(struct database *d)
{
    d->wal_pages = 0;
    return !d->is_broken && check(d, sqlite3_wal_checkpoint_v2(
                                         d->handle, NULL, SQLITE_CHECKPOINT_PASSIVE, NULL, NULL));
}

bool database_is_behind(const struct database *d)
{
    return d->is_behind;
}

int database_mark_fd(const struct database *d)
{
    return d->mark_fd;
}

bool database_is_damaged(const struct database *d)
{
    return d->is_damaged;
}

const char *database_error(const struct database *d)
{
    return d->errmsg;
}

sqlite3 *database_handle(const struct database *d)
{
    return d->handle;
}
