// SPDX-License-Identifier: MIT
// Runs the store's blocking database work on the libuv thread pool, one step at a time.
#include "store.h"
#include "backup.h"
#include "database.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { ROOM_KEPT = 256 * 1024, WHY_BYTES = 320 };

// Jobs for the thread pool. Pending jobs take turns, one step each. MOVE is a WAL checkpoint.
enum job { WRITE, PREPARE, MOVE, BACKUP, JOBS };
enum progress { OVER, MORE, FAILED };

struct store {
    uv_loop_t *loop;
    uv_work_t work;
    struct database *database;
    char why[WHY_BYTES];
    enum job job; // the running job, or the last job that ran
    enum progress progress;
    bool works, closes;
    struct {
        bool waits;
        store_stored_fn *on_over;
        void *context;
    } jobs[JOBS];
    // WRITE: a copy of the caller's batch. `room` holds the entries and their payloads.
    struct store_batch batch;
    struct store_metadata me;
    struct store_snapshot snapshot;
    void *capacity;
    size_t room_size;
    // PREPARE
    const uint8_t *bytes;
    size_t len, done;
    // BACKUP
    struct backup *copy;
    void (*on_closed)(void *context);
    void *close_context;
};

// --- In a pool thread ----------------------------------------------------------------------------

static enum progress write_batch(struct store *s)
{
    bool is_copied = s->batch.count == 0 || s->batch.entries != NULL;
    return is_copied && database_write(s->database, &s->batch) ? OVER : FAILED;
}

static enum progress write_part(struct store *s)
{
    if (!database_write_snapshot_chunk(s->database, s->bytes, s->len, &s->done)) {
        return FAILED;
    }
    return s->done < s->len ? MORE : OVER;
}

static enum progress move_wal(struct store *s)
{
    return database_checkpoint(s->database) ? OVER : FAILED;
}

static enum progress copy_pages(struct store *s)
{
    int more = backup_step(s->copy, database_handle(s->database));
    return more < 0 ? FAILED : more > 0 ? MORE : OVER;
}

static void work(uv_work_t *request)
{
    static enum progress (*const steps[JOBS])(struct store *) = {
        [WRITE] = write_batch, [PREPARE] = write_part, [MOVE] = move_wal, [BACKUP] = copy_pages};
    struct store *s = request->data;
    s->progress = steps[s->job](s);
}

static void work_at_end(uv_work_t *request)
{
    struct store *s = request->data;
    backup_free(s->copy);
    database_close(s->database);
}

// --- In the loop's thread ------------------------------------------------------------------------

static void on_worked(uv_work_t *request, int status);

static void on_ended(uv_work_t *request, int status)
{
    struct store *s = request->data;
    void (*on_closed)(void *) = s->on_closed;
    void *context = s->close_context;
    (void)status;
    free(s->capacity);
    free(s);
    on_closed(context);
}

static bool find_job(struct store *s)
{
    for (int i = 1; i <= JOBS; i++) {
        enum job next = (enum job)(((int)s->job + i) % JOBS);
        if (s->jobs[next].waits) {
            s->job = next;
            return true;
        }
    }
    return false;
}

static void work_on(struct store *s)
{
    if (s->works) {
        return;
    }
    if (s->closes) {
        s->works = true;
        uv_queue_work(s->loop, &s->work, work_at_end, on_ended);
    } else if (find_job(s)) {
        s->works = true;
        uv_queue_work(s->loop, &s->work, work, on_worked);
    }
}

// Frees the batch buffer only after one of the rare large batches; small batches reuse it.
static void release(struct store *s)
{
    if (s->job == WRITE && s->room_size > ROOM_KEPT) {
        free(s->capacity);
        s->capacity = NULL;
        s->room_size = 0;
    }
    if (s->job == BACKUP) {
        backup_free(s->copy);
        s->copy = NULL;
    }
}

static const char *why_failed(const struct store *s)
{
    const char *why = s->job == BACKUP ? backup_error(s->copy) : database_error(s->database);
    return why[0] != '\0' ? why : "there is no memory";
}

static void tell(struct store *s)
{
    enum job job = s->job;
    if (s->progress == FAILED) {
        snprintf(s->why, sizeof s->why, "%s", why_failed(s));
    }
    release(s);
    s->jobs[job].waits = false;
    if (s->jobs[job].on_over != NULL) {
        s->jobs[job].on_over(s->jobs[job].context, s->progress == FAILED ? -1 : 0);
    }
}

static void on_worked(uv_work_t *request, int status)
{
    struct store *s = request->data;
    (void)status;
    s->works = false;
    if (!s->closes) {
        s->jobs[MOVE].waits = s->progress != FAILED && database_needs_checkpoint(s->database);
        if (s->progress != MORE) {
            tell(s);
        }
    }
    work_on(s);
}

static void begin(struct store *s, enum job job, store_stored_fn *on_over, void *context)
{
    assert(!s->jobs[job].waits && !s->closes);
    s->jobs[job].waits = true;
    s->jobs[job].on_over = on_over;
    s->jobs[job].context = context;
    work_on(s);
}

// --- Batches -------------------------------------------------------------------------------------

static size_t size_of(const struct store_batch *batch)
{
    size_t size = batch->count * sizeof *batch->entries;
    for (size_t i = 0; i < batch->count; i++) {
        size += batch->entries[i].len;
    }
    return size;
}

static bool has_room(struct store *s, size_t size)
{
    if (size > s->room_size) {
        free(s->capacity);
        s->capacity = malloc(size);
        s->room_size = s->capacity != NULL ? size : 0;
    }
    return size <= s->room_size;
}

// The buffer holds the entry structs first, then their payloads.
static void copy_entries(struct store *s, const struct store_batch *batch)
{
    struct store_entry *entries = s->capacity;
    uint8_t *bytes = (uint8_t *)(entries + batch->count);
    for (size_t i = 0; i < batch->count; i++) {
        entries[i] = batch->entries[i];
        entries[i].data = bytes;
        if (entries[i].len > 0) {
            memcpy(bytes, batch->entries[i].data, entries[i].len);
            bytes += entries[i].len;
        }
    }
    s->batch.entries = entries;
}

void store_write(struct store *s, const struct store_batch *batch, store_stored_fn *on_stored,
                 void *context)
{
    s->batch = *batch;
    if (batch->me != NULL) {
        s->me = *batch->me;
        s->batch.me = &s->me;
    }
    if (batch->snapshot != NULL) {
        assert(!s->jobs[PREPARE].waits);
        s->snapshot = *batch->snapshot;
        s->batch.snapshot = &s->snapshot;
    }
    s->batch.entries = NULL;
    if (batch->count > 0 && has_room(s, size_of(batch))) {
        copy_entries(s, batch);
    }
    begin(s, WRITE, on_stored, context);
}

// --- Interface -----------------------------------------------------------------------------------

int store_open(struct store **store, uv_loop_t *loop, const char *file, struct store_metadata *me,
               struct store_snapshot *snapshot, char *why, size_t why_size)
{
    struct store *s = calloc(1, sizeof *s);
    if (s == NULL) {
        snprintf(why, why_size, "there is no memory");
        return -1;
    }
    if (database_open(&s->database, file, me, snapshot, why, why_size) != 0) {
        free(s);
        return -1;
    }
    s->loop = loop;
    s->work.data = s;
    *store = s;
    return 0;
}

static int result(struct store *s, bool worked)
{
    if (!worked) {
        snprintf(s->why, sizeof s->why, "%s", database_error(s->database));
    }
    return worked ? 0 : -1;
}

int store_read_log(struct store *s,
                   void (*on_entry)(void *context, const struct store_entry *entry), void *context)
{
    assert(!s->works);
    return result(s, database_read_log(s->database, on_entry, context));
}

int store_read_snapshot(struct store *s,
                        void (*on_part)(void *context, const uint8_t *bytes, size_t len),
                        void *context)
{
    assert(!s->works);
    return result(s, database_read_snapshot(s->database, on_part, context));
}

bool store_is_busy(const struct store *s)
{
    return s->jobs[WRITE].waits;
}

void store_prepare_snapshot(struct store *s, const uint8_t *bytes, size_t len,
                            store_stored_fn *on_prepared, void *context)
{
    s->bytes = bytes;
    s->len = len;
    s->done = 0;
    begin(s, PREPARE, on_prepared, context);
}

void store_backup(struct store *s, const char *file, store_stored_fn *on_over, void *context)
{
    s->copy = backup_new(file);
    begin(s, BACKUP, on_over, context);
}

const char *store_error(const struct store *s)
{
    return s->why;
}

void store_close(struct store *s, void (*on_closed)(void *context), void *context)
{
    assert(!s->closes);
    s->closes = true;
    s->on_closed = on_closed;
    s->close_context = context;
    work_on(s);
}
