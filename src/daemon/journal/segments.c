// SPDX-License-Identifier: MIT
#include "segments.h"

#include "base/os/clock.h"
#include "base/os/thread.h"
#include "daemon/base/log.h"
#include "disk_room.h"
#include "segment_file.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

enum {
    WRITE_DELAY_MS = 10,
    FLUSH_DELAY_MS = 700, // lets an event, its rows and its receivers' positions share one flush
    RETRY_MS = 5000,
    CACHE_MS = 2000,
    BARRIER_POLL_MS = 2,
    SEGMENTS_KEPT = 4, // however full the disk is
};

#define NEVER INT64_MAX

struct segment {
    uint64_t start;
    size_t len, written, flushed;
    char *text;        // SEGMENT_BYTES; NULL: only the file has it
    int64_t cached_ns; // a reader wants `text` until this time
    bool is_wanted;    // a reader waits for `text`
    bool is_unreadable;
};

struct segments {
    char *directory; // constant; NULL: there is none
    int lock_fd;
    struct log_failure failure; // owned by the thread
    bool has_made_room;         // likewise

    pthread_mutex_t lock; // protects the rest
    pthread_cond_t wake;
    int references;
    bool has_thread;
    bool is_writing;
    bool has_grown; // since the opening
    bool has_old_files;
    int64_t write_ns, flush_ns; // when these are due
    int64_t retry_ns;           // 0: the last write has succeeded
    int count;                  // at least 1
    struct segment list[SEGMENTS_MAX];
};

// --- The list; the caller holds the lock ---------------------------------------------------------

static struct segment *last_of(struct segments *s)
{
    return &s->list[s->count - 1];
}

// Returns the first segment that ends after the position, or NULL.
static struct segment *find(struct segments *s, uint64_t position)
{
    struct segment *found = NULL;
    for (int i = s->count - 1; i >= 0 && s->list[i].start + s->list[i].len > position; i--) {
        found = &s->list[i];
    }
    return found;
}

// Returns NULL if the segment was deleted while the lock was released.
static struct segment *find_again(struct segments *s, uint64_t start)
{
    struct segment *segment = find(s, start);
    return segment != NULL && segment->start == start ? segment : NULL;
}

static struct segment *first_unflushed(struct segments *s)
{
    for (int i = 0; i < s->count; i++) {
        if (s->list[i].flushed < s->list[i].len) {
            return &s->list[i];
        }
    }
    return NULL;
}

static void drop_oldest(struct segments *s)
{
    free(s->list[0].text);
    s->count--;
    memmove(s->list, s->list + 1, (size_t)s->count * sizeof *s->list);
    s->has_old_files = true;
}

static void push(struct segments *s, struct segment segment)
{
    if (s->count == (s->directory != NULL ? SEGMENTS_MAX : SEGMENTS_IN_MEMORY_MAX)) {
        drop_oldest(s);
    }
    s->list[s->count++] = segment;
}

// --- The disk; the caller does not hold the lock -------------------------------------------------

// Returns SEGMENT_BYTES from malloc(), or NULL.
static char *read_text(const struct segments *s, const struct segment *segment)
{
    char *text = malloc(SEGMENT_BYTES);
    int error = ENOMEM;
    if (text != NULL) {
        error = segment_file_read(s->directory, segment->start, text, segment->len);
    }
    if (error == 0) {
        return text;
    }
    log_printf(ACTOR_LOG_WARNING, "cannot read a file of %s: %s -> skipping it (check the disk)",
               s->directory, strerror(error));
    free(text);
    return NULL;
}

static int write_text(struct segments *s, const struct segment *segment, const char *unwritten,
                      bool flushes)
{
    int error = ENOMEM;
    if (unwritten != NULL) {
        error = segment_file_write(s->directory, segment->start, segment->written, unwritten,
                                   segment->len - segment->written);
    }
    if (error == 0 && flushes) {
        error = segment_file_flush(s->directory, segment->start, segment->flushed == 0);
    }
    if (error == 0) {
        log_failure_end(&s->failure, "%s is writable again", s->directory);
    } else {
        log_failure_warn(&s->failure,
                         "%s cannot be written: %s -> keeping joins and leaves in memory, where a "
                         "restart loses them (check the disk's space and permissions)",
                         s->directory, strerror(error));
    }
    return error;
}

static bool must_go(const struct segments *s, const struct segment *oldest)
{
    if (!disk_room_is_low(s->directory)) {
        return false;
    }
    char *text = read_text(s, oldest);
    const bool is_covered =
        text != NULL &&
        disk_room_is_covered(s->directory, oldest->start, (struct journal_text){text, oldest->len});
    free(text);
    return is_covered;
}

// --- The thread, whose steps release the lock while they use the disk ----------------------------

static void write_oldest(struct segments *s, int64_t now_ns)
{
    struct segment *segment = first_unflushed(s);
    if (segment == NULL) {
        s->write_ns = s->flush_ns = NEVER;
        return;
    }
    // A segment is flushed before the next one begins, so that a power cut leaves no hole.
    bool flushes = true;
    if (segment == last_of(s)) {
        flushes = now_ns >= s->flush_ns;
        s->write_ns = NEVER;
        s->flush_ns = flushes ? NEVER : s->flush_ns;
    }
    const struct segment before = *segment;
    char *unwritten = malloc(before.len - before.written + 1);
    if (unwritten != NULL) {
        memcpy(unwritten, before.text + before.written, before.len - before.written);
    }
    s->is_writing = true;
    pthread_mutex_unlock(&s->lock);
    int error = write_text(s, &before, unwritten, flushes);
    free(unwritten);
    pthread_mutex_lock(&s->lock);
    s->is_writing = false;
    s->retry_ns = 0;
    if (error != 0) {
        s->retry_ns = s->flush_ns = clock_monotonic_ns() + RETRY_MS * NS_PER_MS;
    }
    segment = find_again(s, before.start);
    if (segment == NULL) {
        return;
    }
    if (error == ESTALE) {
        segment->flushed = 0; // someone has deleted or shortened the file
    }
    // The kernel may discard the pages of a failed flush.
    segment->written = error == 0 ? before.len : segment->flushed;
    if (flushes) {
        segment->flushed = segment->written;
    }
}

static void remove_old_files(struct segments *s)
{
    const uint64_t first = s->list[0].start;
    s->has_old_files = false;
    pthread_mutex_unlock(&s->lock);
    int error = segment_file_remove_before(s->directory, first);
    if (error != 0) {
        log_printf(ACTOR_LOG_WARNING, "cannot delete old files in %s: %s (check its permissions)",
                   s->directory, strerror(error));
    }
    pthread_mutex_lock(&s->lock);
}

// Deletes at most one segment, because some file systems show the freed space only later.
static void make_room(struct segments *s)
{
    const struct segment oldest = s->list[0];
    if (s->count <= SEGMENTS_KEPT || oldest.flushed < oldest.len) {
        return;
    }
    pthread_mutex_unlock(&s->lock);
    const bool goes = must_go(s, &oldest);
    if (goes && !s->has_made_room) {
        s->has_made_room = true;
        log_printf(ACTOR_LOG_NOTICE,
                   "the disk of %s is nearly full -> deleting the oldest history (free some space "
                   "to keep more)",
                   s->directory);
    }
    pthread_mutex_lock(&s->lock);
    if (goes && s->list[0].start == oldest.start) {
        drop_oldest(s);
        remove_old_files(s);
    }
}

static void load(struct segments *s, struct segment wanted)
{
    pthread_mutex_unlock(&s->lock);
    char *text = read_text(s, &wanted);
    pthread_mutex_lock(&s->lock);
    struct segment *segment = find_again(s, wanted.start);
    if (segment == NULL) {
        free(text);
        return;
    }
    segment->text = text;
    segment->is_wanted = false;
    segment->is_unreadable = text == NULL;
    segment->cached_ns = clock_monotonic_ns() + CACHE_MS * NS_PER_MS;
}

// Loads and frees the texts of older segments. Returns when to call it again.
static int64_t serve_readers(struct segments *s, int64_t now_ns)
{
    int64_t next_ns = NEVER;
    for (int i = 0; i < s->count - 1; i++) {
        struct segment *segment = &s->list[i];
        if (segment->is_wanted) {
            load(s, *segment);
            return now_ns;
        }
        if (segment->text == NULL || segment->flushed < segment->len) {
            continue;
        }
        if (now_ns < segment->cached_ns) {
            next_ns = MIN(next_ns, segment->cached_ns);
        } else {
            free(segment->text);
            segment->text = NULL;
        }
    }
    return next_ns;
}

// Returns when to call it again.
static int64_t work(struct segments *s, int64_t now_ns)
{
    if (s->has_old_files) {
        remove_old_files(s);
        return now_ns;
    }
    const int64_t cache_ns = serve_readers(s, now_ns);
    const int64_t due_ns = MAX(MIN(s->write_ns, s->flush_ns), s->retry_ns);
    if (now_ns >= due_ns) {
        // Each full segment has a flush of its own, so this keeps up with the journal's growth.
        if (now_ns >= s->flush_ns || first_unflushed(s) != last_of(s)) {
            make_room(s);
        }
        write_oldest(s, now_ns);
        return now_ns;
    }
    // Without an owner, nobody reads, and a failed write is given up.
    if (s->references == 1) {
        return s->retry_ns != 0 ? NEVER : due_ns;
    }
    return MIN(cache_ns, due_ns);
}

static void *run(void *context)
{
    struct segments *s = context;
    int64_t next_ns;
    pthread_mutex_lock(&s->lock);
    while ((next_ns = work(s, clock_monotonic_ns())) != NEVER) {
        const struct timespec until = clock_timespec(next_ns);
        pthread_cond_timedwait(&s->wake, &s->lock, &until);
    }
    s->has_thread = false;
    pthread_mutex_unlock(&s->lock);
    segments_release(s);
    return NULL;
}

// The caller holds the lock.
static void wake_thread(struct segments *s)
{
    if (s->directory == NULL) {
        return;
    }
    if (s->has_thread) {
        pthread_cond_signal(&s->wake);
    } else if (thread_start_detached(run, s)) {
        s->has_thread = true;
        s->references++;
    } else {
        log_failure_warn(&s->failure,
                         "%s cannot be written: no thread is available -> trying again at the next "
                         "change (raise the limit of tasks)",
                         s->directory);
    }
}

// --- Opening and closing -------------------------------------------------------------------------

static void add_file(void *context, uint64_t start, size_t len)
{
    struct segments *s = context;
    if (start < JOURNAL_ORIGIN || start > JOURNAL_POSITION_MAX || len == 0) {
        return;
    }
    if (s->count > 0) {
        struct segment *previous = last_of(s);
        previous->len = (size_t)MIN(previous->len, start - previous->start);
        previous->written = previous->flushed = previous->len;
    }
    len = MIN(len, SEGMENT_BYTES);
    push(s, (struct segment){.start = start, .len = len, .written = len, .flushed = len});
}

// Returns false if the directory may hold lines that this process must not overwrite.
static bool find_files(struct segments *s)
{
    int error = segment_file_lock(s->directory, &s->lock_fd);
    if (error == 0) {
        error = segment_file_list(s->directory, add_file, s);
    }
    // The thread goes on trying to create a directory, and reports why it cannot.
    if (error == 0 || access(s->directory, F_OK) != 0) {
        return true;
    }
    log_printf(ACTOR_LOG_WARNING,
               "cannot use %s: %s -> keeping joins and leaves in memory (correct that, and restart "
               "the agent)",
               s->directory,
               error == EWOULDBLOCK ? "another agent with this name has it" : strerror(error));
    return false;
}

// Returns false if out of memory.
static bool open_last(struct segments *s)
{
    if (s->count == 0) {
        return segments_begin(s, JOURNAL_ORIGIN);
    }
    struct segment *last = last_of(s);
    last->text = read_text(s, last);
    if (last->text == NULL) {
        return segments_begin(s, last->start + last->len);
    }
    // A crash may have torn the last line, and come before the file's first flush.
    const char *newline = memrchr(last->text, '\n', last->len);
    last->len = last->written = newline != NULL ? (size_t)(newline - last->text) + 1 : 0;
    last->flushed = 0;
    return true;
}

struct segments *segments_open(const char *directory)
{
    struct segments *s = calloc(1, sizeof *s);
    pthread_condattr_t attributes;
    if (s == NULL) {
        return NULL;
    }
    s->references = 1;
    s->lock_fd = -1;
    s->write_ns = s->flush_ns = NEVER;
    pthread_mutex_init(&s->lock, NULL);
    pthread_condattr_init(&attributes);
    pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC);
    pthread_cond_init(&s->wake, &attributes);
    pthread_condattr_destroy(&attributes);
    s->directory = directory != NULL ? strdup(directory) : NULL;
    bool has_memory = directory == NULL || s->directory != NULL;
    if (s->directory != NULL && !find_files(s)) {
        free(s->directory);
        s->directory = NULL;
    }
    if (!has_memory || !open_last(s)) {
        segments_release(s);
        return NULL;
    }
    return s;
}

struct segments *segments_hold(struct segments *s)
{
    pthread_mutex_lock(&s->lock);
    s->references++;
    pthread_mutex_unlock(&s->lock);
    return s;
}

void segments_release(struct segments *s)
{
    pthread_mutex_lock(&s->lock);
    bool is_last = --s->references == 0;
    pthread_cond_signal(&s->wake);
    pthread_mutex_unlock(&s->lock);
    if (!is_last) {
        return;
    }
    for (int i = 0; i < s->count; i++) {
        free(s->list[i].text);
    }
    if (s->lock_fd >= 0) {
        close(s->lock_fd);
    }
    pthread_cond_destroy(&s->wake);
    pthread_mutex_destroy(&s->lock);
    free(s->directory);
    free(s);
}

// --- Writing -------------------------------------------------------------------------------------

bool segments_are_stored(const struct segments *s)
{
    return s->directory != NULL;
}

bool segments_begin(struct segments *s, uint64_t position)
{
    const struct segment segment = {.start = position, .text = malloc(SEGMENT_BYTES)};
    if (segment.text == NULL) {
        return false;
    }
    pthread_mutex_lock(&s->lock);
    if (s->count > 0 && last_of(s)->len == 0) {
        free(s->list[--s->count].text);
    }
    push(s, segment);
    pthread_mutex_unlock(&s->lock);
    return true;
}

void segments_append(struct segments *s, const struct journal_line *line, bool needs_flush)
{
    const int64_t now_ns = clock_monotonic_ns();
    pthread_mutex_lock(&s->lock);
    struct segment *last = last_of(s);
    memcpy(last->text + last->len, line->bytes, line->len);
    last->len += line->len;
    s->has_grown = true;
    if (needs_flush) {
        s->flush_ns = MIN(s->flush_ns, now_ns + FLUSH_DELAY_MS * NS_PER_MS);
    }
    if (s->write_ns == NEVER || !s->has_thread) {
        s->write_ns = now_ns + WRITE_DELAY_MS * NS_PER_MS;
        wake_thread(s);
    }
    pthread_mutex_unlock(&s->lock);
}

bool segments_hurry(struct segments *s, bool retries)
{
    pthread_mutex_lock(&s->lock);
    if (retries) {
        s->retry_ns = 0;
    }
    bool has_work = s->has_grown && first_unflushed(s) != NULL && s->retry_ns == 0;
    if (has_work) {
        s->flush_ns = 0;
        wake_thread(s);
    }
    bool is_busy = s->is_writing || (has_work && s->has_thread);
    pthread_mutex_unlock(&s->lock);
    return is_busy;
}

static bool is_flushed_to(struct segments *s, uint64_t position)
{
    pthread_mutex_lock(&s->lock);
    const struct segment *segment = first_unflushed(s);
    bool is_flushed = segment == NULL || segment->start + segment->flushed >= position;
    pthread_mutex_unlock(&s->lock);
    return is_flushed;
}

enum atomic_file_state segments_flush_to(struct segments *s, uint64_t position)
{
    if (!is_flushed_to(s, position) && segments_hurry(s, false)) {
        return ATOMIC_FILE_WRITING;
    }
    return is_flushed_to(s, position) ? ATOMIC_FILE_WRITTEN : ATOMIC_FILE_FAILED;
}

static void wait_at_barrier(void *segments)
{
    const uint64_t end = segments_extent(segments).end;
    while (segments_flush_to(segments, end) == ATOMIC_FILE_WRITING) {
        poll(NULL, 0, BARRIER_POLL_MS);
    }
}

static void release_barrier(void *segments)
{
    segments_release(segments);
}

struct atomic_file_barrier segments_barrier(struct segments *s)
{
    return (struct atomic_file_barrier){wait_at_barrier, release_barrier, segments_hold(s)};
}

// --- Reading -------------------------------------------------------------------------------------

struct segments_extent segments_extent(struct segments *s)
{
    pthread_mutex_lock(&s->lock);
    const struct segments_extent extent = {.first = s->list[0].start,
                                           .previous = s->list[MAX(s->count - 2, 0)].start,
                                           .last = last_of(s)->start,
                                           .end = last_of(s)->start + last_of(s)->len};
    pthread_mutex_unlock(&s->lock);
    return extent;
}

static enum segments_result peek(struct segments *s, uint64_t position, struct journal_line *copy)
{
    struct segment *segment = find(s, position);
    if (segment == NULL || segment->start > position || segment->is_unreadable) {
        return SEGMENTS_MISSING;
    }
    if (segment->text == NULL) {
        segment->is_wanted = true;
        wake_thread(s);
        return SEGMENTS_LOADING;
    }
    const size_t offset = (size_t)(position - segment->start);
    struct journal_text rest = {segment->text + offset, segment->len - offset}, line;
    if (!journal_take_line(&rest, &line) || line.len > sizeof copy->bytes) {
        return SEGMENTS_MISSING;
    }
    // A reader that has reached the segment's end needs it no longer.
    if (segment != last_of(s)) {
        segment->cached_ns = rest.len > 0 ? clock_monotonic_ns() + CACHE_MS * NS_PER_MS : 0;
    }
    memcpy(copy->bytes, line.bytes, line.len);
    copy->len = line.len;
    return SEGMENTS_COPIED;
}

enum segments_result segments_peek(struct segments *s, uint64_t position, struct journal_line *line)
{
    pthread_mutex_lock(&s->lock);
    enum segments_result result = peek(s, position, line);
    pthread_mutex_unlock(&s->lock);
    return result;
}

// Copies the first segment that ends after the position. Its `text` is NULL after a failure.
static bool copy_segment(struct segments *s, uint64_t position, struct segment *copy)
{
    pthread_mutex_lock(&s->lock);
    const struct segment *segment = find(s, position);
    bool is_on_disk = segment != NULL && segment->text == NULL;
    if (segment != NULL) {
        *copy = *segment;
        copy->text = is_on_disk ? NULL : malloc(segment->len + 1);
        if (copy->text != NULL) {
            memcpy(copy->text, segment->text, segment->len);
        }
    }
    pthread_mutex_unlock(&s->lock);
    if (is_on_disk) {
        copy->text = read_text(s, copy);
    }
    return segment != NULL;
}

void segments_scan(struct segments *s, uint64_t from, uint64_t to,
                   void (*visit)(void *context, struct journal_text line), void *context)
{
    const struct journal_text missing = {"", 0};
    struct segment copy;
    while (from < to && copy_segment(s, from, &copy)) {
        if (copy.start > from || copy.text == NULL) {
            visit(context, missing);
        }
        const uint64_t begin = MAX(from, copy.start);
        from = MIN(copy.start + copy.len, to);
        if (copy.text != NULL && begin < from) {
            struct journal_text rest = {copy.text + (begin - copy.start), (size_t)(from - begin)};
            for (struct journal_text line; journal_take_line(&rest, &line);) {
                visit(context, line);
            }
            if (rest.len > 0) {
                visit(context, missing);
            }
        }
        free(copy.text);
    }
}
