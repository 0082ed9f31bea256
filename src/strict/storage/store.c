// SPDX-License-Identifier: MIT
// Runs the store's blocking database work on the libuv thread pool, one step at a time.
#include "store.h"
#include "backup.h"
#include "database.h"
#include "replace.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { SCRATCH_RETAINED = 256 * 1024, ERROR_BYTES = 320 };

// The kinds of work for the thread pool. Pending jobs are run round-robin, one step at a time.
enum job { WRITE, PREPARE, CHECKPOINT, TIDY, BACKUP, JOBS };
enum progress { DONE, MORE, FAILED };

struct store {
    uv_loop_t *loop;
    uv_work_t work, mark_work;
    struct database *database;
    char errmsg[ERROR_BYTES];
    enum job job; // the running job, or the last job that ran
    enum progress progress;
    bool is_running, is_flushing_mark, is_closing;
    struct {
        bool is_pending;
        store_stored_fn *on_complete;
        void *context;
    } jobs[JOBS];
    // A copy of the changes that store_write() was asked to write. The copied log entries, named
    // values and their payloads live in the buffer `scratch`.
    struct store_batch batch;
    bool is_copied; // the batch was copied; false if memory ran out
    struct store_metadata me;
    struct store_snapshot snapshot;
    void *scratch;
    size_t scratch_size;
    // For the PREPARE job: the snapshot data to write.
    const uint8_t *bytes;
    size_t len, done;
    // For store_tidy(): the size in bytes that the file is expected to grow to again. The worker
    // thread reads only `step_needed_bytes`, a copy that does not change while it runs.
    uint64_t needed_bytes, step_needed_bytes;
    // For the BACKUP job: the backup in progress.
    struct backup *backup;
    struct store_value last_value; // written when the store closes, unless its name is empty
    void (*on_closed)(void *context);
    void *close_context;
};

// --- In a pool thread ----------------------------------------------------------------------------

static enum progress write_batch(struct store *s)
{
    return s->is_copied && database_write(s->database, &s->batch) ? DONE : FAILED;
}

static enum progress write_chunk(struct store *s)
{
    if (!database_write_snapshot_chunk(s->database, s->bytes, s->len, &s->done)) {
        return FAILED;
    }
    return s->done < s->len ? MORE : DONE;
}

static enum progress checkpoint(struct store *s)
{
    return database_checkpoint(s->database) ? DONE : FAILED;
}

static enum progress tidy(struct store *s)
{
    bool is_done = false;
    return !database_tidy(s->database, s->step_needed_bytes, &is_done) ? FAILED
           : is_done                                                   ? DONE
                                                                       : MORE;
}

static enum progress copy_pages(struct store *s)
{
    int more = backup_step(s->backup, database_handle(s->database));
    return more < 0 ? FAILED : more > 0 ? MORE : DONE;
}

static void work(uv_work_t *request)
{
    static enum progress (*const steps[JOBS])(struct store *) = {[WRITE] = write_batch,
                                                                 [PREPARE] = write_chunk,
                                                                 [CHECKPOINT] = checkpoint,
                                                                 [TIDY] = tidy,
                                                                 [BACKUP] = copy_pages};
    struct store *s = request->data;
    s->progress = steps[s->job](s);
}

// A failed flush loses no data, and a failing disk also fails the next transaction.
static void flush_mark(uv_work_t *request)
{
    const struct store *s = request->data;
    (void)fdatasync(database_mark_fd(s->database));
}

static void close_database(uv_work_t *request)
{
    struct store *s = request->data;
    backup_free(s->backup);
    if (s->last_value.name[0] != '\0') {
        const struct store_batch batch = {.values = &s->last_value, .value_count = 1};
        (void)database_write(s->database, &batch);
    }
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
    free(s->scratch);
    free(s);
    on_closed(context);
}

static bool find_job(struct store *s)
{
    for (int i = 1; i <= JOBS; i++) {
        enum job next = (enum job)(((int)s->job + i) % JOBS);
        if (s->jobs[next].is_pending) {
            s->job = next;
            return true;
        }
    }
    return false;
}

static void schedule_work(struct store *s)
{
    if (s->is_running || (s->is_closing && s->is_flushing_mark)) {
        return;
    }
    if (s->is_closing) {
        s->is_running = true;
        uv_queue_work(s->loop, &s->work, close_database, on_ended);
    } else if (find_job(s)) {
        s->step_needed_bytes = s->needed_bytes;
        s->is_running = true;
        uv_queue_work(s->loop, &s->work, work, on_worked);
    }
}

// Frees the resources of a finished job. The write buffer is freed only if it is unusually large;
// otherwise the next write reuses it.
static void release(struct store *s)
{
    if (s->job == WRITE && s->scratch_size > SCRATCH_RETAINED) {
        free(s->scratch);
        s->scratch = NULL;
        s->scratch_size = 0;
    }
    if (s->job == BACKUP) {
        backup_free(s->backup);
        s->backup = NULL;
    }
}

static const char *job_error(const struct store *s)
{
    const char *errmsg = s->job == BACKUP ? backup_error(s->backup) : database_error(s->database);
    return errmsg[0] != '\0' ? errmsg : "out of memory";
}

static void complete_job(struct store *s)
{
    enum job job = s->job;
    if (s->progress == FAILED) {
        snprintf(s->errmsg, sizeof s->errmsg, "%s", job_error(s));
    }
    release(s);
    s->jobs[job].is_pending = false;
    if (s->jobs[job].on_complete != NULL) {
        s->jobs[job].on_complete(s->jobs[job].context, s->progress == FAILED ? -1 : 0);
    }
}

static void on_worked(uv_work_t *request, int status)
{
    struct store *s = request->data;
    (void)status;
    s->is_running = false;
    if (!s->is_closing) {
        s->jobs[CHECKPOINT].is_pending =
            s->progress != FAILED && database_needs_checkpoint(s->database);
        if (s->progress != MORE) {
            complete_job(s);
        }
    }
    schedule_work(s);
}

static void on_mark_flushed(uv_work_t *request, int status)
{
    struct store *s = request->data;
    (void)status;
    s->is_flushing_mark = false;
    schedule_work(s);
}

static void begin(struct store *s, enum job job, store_stored_fn *on_complete, void *context)
{
    assert(!s->jobs[job].is_pending && !s->is_closing);
    s->jobs[job].is_pending = true;
    s->jobs[job].on_complete = on_complete;
    s->jobs[job].context = context;
    schedule_work(s);
}

// --- Batches -------------------------------------------------------------------------------------

static size_t size_of(const struct store_batch *batch)
{
    size_t size =
        batch->count * sizeof *batch->entries + batch->value_count * sizeof *batch->values;
    for (size_t i = 0; i < batch->value_count; i++) {
        size += batch->values[i].len;
    }
    for (size_t i = 0; i < batch->count; i++) {
        size += batch->entries[i].len;
    }
    return size;
}

static bool reserve_scratch(struct store *s, size_t size)
{
    if (size > s->scratch_size) {
        free(s->scratch);
        s->scratch = malloc(size);
        s->scratch_size = s->scratch != NULL ? size : 0;
    }
    return size <= s->scratch_size;
}

// Copies a payload to `*to`, advances `*to` and returns the copy.
static const uint8_t *copy_payload(uint8_t **to, const uint8_t *data, size_t len)
{
    if (data == NULL) {
        return NULL;
    }
    const uint8_t *copy = memcpy(*to, data, len);
    *to += len;
    return copy;
}

// Copies a batch's arrays into the scratch buffer, which holds the entry structs first, then the
// value structs, then the payloads.
static void copy_arrays(struct store *s, const struct store_batch *batch)
{
    struct store_entry *entries = s->scratch;
    struct store_value *values = (void *)(entries + batch->count);
    uint8_t *bytes = (uint8_t *)(values + batch->value_count);
    for (size_t i = 0; i < batch->count; i++) {
        entries[i] = batch->entries[i];
        entries[i].data = copy_payload(&bytes, entries[i].data, entries[i].len);
    }
    for (size_t i = 0; i < batch->value_count; i++) {
        values[i] = batch->values[i];
        values[i].data = copy_payload(&bytes, values[i].data, values[i].len);
    }
    s->batch.entries = entries;
    s->batch.values = values;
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
        assert(!s->jobs[PREPARE].is_pending);
        s->snapshot = *batch->snapshot;
        s->batch.snapshot = &s->snapshot;
    }
    size_t size = size_of(batch);
    s->is_copied = reserve_scratch(s, size);
    if (s->is_copied && size > 0) {
        copy_arrays(s, batch);
    }
    begin(s, WRITE, on_stored, context);
}

// --- Interface -----------------------------------------------------------------------------------

int store_open(struct store **store, uv_loop_t *loop, const char *file, struct store_metadata *me,
               struct store_snapshot *snapshot, char *errmsg, size_t errmsg_size)
{
    struct store *s = calloc(1, sizeof *s);
    if (s == NULL) {
        snprintf(errmsg, errmsg_size, "out of memory");
        return -1;
    }
    int error = database_open(&s->database, file, me, snapshot, errmsg, errmsg_size);
    if (error != 0) {
        free(s);
        return error;
    }
    s->loop = loop;
    s->work.data = s->mark_work.data = s;
    *store = s;
    return 0;
}

static int result(struct store *s, bool ok)
{
    if (!ok) {
        snprintf(s->errmsg, sizeof s->errmsg, "%s", database_error(s->database));
    }
    return ok ? 0 : -1;
}

int store_read_values(struct store *s,
                      void (*on_value)(void *context, const struct store_value *value),
                      void *context)
{
    assert(!s->is_running);
    return result(s, database_read_values(s->database, on_value, context));
}

int store_read_log(struct store *s,
                   void (*on_entry)(void *context, const struct store_entry *entry), void *context)
{
    assert(!s->is_running);
    return result(s, database_read_log(s->database, on_entry, context));
}

int store_read_snapshot(struct store *s,
                        void (*on_part)(void *context, const uint8_t *bytes, size_t len),
                        void *context)
{
    assert(!s->is_running);
    return result(s, database_read_snapshot(s->database, on_part, context));
}

bool store_is_damaged(const struct store *s)
{
    return database_is_damaged(s->database);
}

bool store_is_behind(const struct store *s)
{
    assert(!s->is_running);
    return database_is_behind(s->database);
}

int store_salvage(struct store *s, const char *file, const struct store_batch *batch)
{
    struct database *fresh;
    assert(!s->is_running);
    if (!replace_damaged(file, batch, s->errmsg, sizeof s->errmsg) ||
        database_open(&fresh, file, &s->me, &s->snapshot, s->errmsg, sizeof s->errmsg) != 0) {
        return -1;
    }
    database_close(s->database); // a database that has failed is closed without modifying its files
    s->database = fresh;
    return 0;
}

bool store_is_busy(const struct store *s)
{
    return s->jobs[WRITE].is_pending;
}

bool store_flush_mark(struct store *s)
{
    assert(!s->is_closing);
    if (s->is_flushing_mark) {
        return false;
    }
    s->is_flushing_mark = true;
    uv_queue_work(s->loop, &s->mark_work, flush_mark, on_mark_flushed);
    return true;
}

void store_prepare_snapshot(struct store *s, const uint8_t *bytes, size_t len,
                            store_stored_fn *on_prepared, void *context)
{
    s->bytes = bytes;
    s->len = len;
    s->done = 0;
    begin(s, PREPARE, on_prepared, context);
}

void store_tidy(struct store *s, uint64_t needed_bytes)
{
    s->needed_bytes = needed_bytes;
    if (!s->jobs[TIDY].is_pending && !s->is_closing) {
        begin(s, TIDY, NULL, NULL);
    }
}

void store_backup(struct store *s, const char *file, store_stored_fn *on_complete, void *context)
{
    s->backup = backup_new(file);
    begin(s, BACKUP, on_complete, context);
}

const char *store_error(const struct store *s)
{
    return s->errmsg;
}

void store_write_at_close(struct store *s, const struct store_value *value)
{
    assert(!s->is_closing);
    s->last_value = *value;
}

void store_close(struct store *s, void (*on_closed)(void *context), void *context)
{
    assert(!s->is_closing);
    s->is_closing = true;
    s->on_closed = on_closed;
    s->close_context = context;
    schedule_work(s);
}

void store_close_now(struct store *s)
{
    assert(!s->is_running && s->scratch == NULL);
    database_close(s->database);
    free(s);
}
