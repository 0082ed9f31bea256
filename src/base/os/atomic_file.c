// SPDX-License-Identifier: MIT
#include "atomic_file.h"

#include "clock.h"
#include "ratelimit.h"
#include "thread.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { MODE = 0644 }; // permissions of a new shared file, which other programs must be able to read
enum { SHARED_MAX_BYTES = 32 << 20 };

#define STALL_NS (2 * NS_PER_S)

struct atomic_file {
    struct atomic_file *next; // in `files`
    char *text;               // the pending text, or NULL
    char *current;            // the text that the thread is writing, or NULL
    bool is_writing;          // the writer thread is running
    int64_t writing_since_ns;
    // The barrier of `text`:
    struct atomic_file_barrier barrier;
    atomic_file_merge_fn *merge; // NULL: the text is the whole file
    mode_t mode_mask;            // the permissions that the file may have
    bool is_abandoned;           // atomic_file_free() was called; the thread frees the object
    int error;                   // of the last finished write
    atomic_file_report_fn *report;
    struct ratelimit reports; // owned by the thread while it runs
    char *temp_path;          // path of the temporary file
    char path[];
};

// Protects the list `files`, and all fields of struct atomic_file except the last four.
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct atomic_file *files;

// --- Writing -------------------------------------------------------------------------------------

// An existing file keeps its mode and, as far as this user may set them, its owner and group.
static bool copy_permissions(int fd, const struct atomic_file *file, bool must_keep_owner)
{
    struct stat before, current;
    if (stat(file->path, &before) != 0) {
        return fchmod(fd, MODE & file->mode_mask) == 0;
    }
    // The service's system call filter may forbid fchown(), so it is called only where needed.
    bool has_owner = (fstat(fd, &current) == 0 && current.st_uid == before.st_uid &&
                      current.st_gid == before.st_gid) ||
                     fchown(fd, before.st_uid, before.st_gid) == 0;
    if (!has_owner && must_keep_owner) {
        errno = EPERM;
        return false;
    }
    return fchmod(fd, before.st_mode & file->mode_mask) == 0;
}

// Whether the path is a regular file or does not exist. A device or a symbolic link must not be
// replaced by the rename.
static bool is_regular_or_absent(const char *path)
{
    struct stat status;
    return lstat(path, &status) != 0 || S_ISREG(status.st_mode);
}

int atomic_file_flush_directory(const char *path)
{
    char copy[PATH_MAX];
    snprintf(copy, sizeof copy, "%s", path);
    int fd = open(dirname(copy), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    int error = fd < 0 || fsync(fd) != 0 ? errno : 0;
    if (fd >= 0) {
        close(fd);
    }
    return error == EACCES || error == EINVAL ? 0 : error;
}

// Replaces the file atomically. Returns 0 or an errno; a failure leaves the old file intact.
static int replace(const struct atomic_file *file, const char *text, bool must_keep_owner)
{
    int fd = open(file->temp_path, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0600);
    if (fd < 0) {
        return errno;
    }
    bool is_written = dprintf(fd, "%s", text) >= 0 && copy_permissions(fd, file, must_keep_owner) &&
                      fdatasync(fd) == 0;
    int error = is_written ? 0 : errno;
    if (close(fd) != 0 && error == 0) {
        error = errno;
    }
    if (error == 0 && rename(file->temp_path, file->path) != 0) {
        error = errno;
    }
    if (error != 0) {
        unlink(file->temp_path);
        return error;
    }
    return atomic_file_flush_directory(file->path);
}

// Overwrites the file in place. Disk space is reserved first, so that a full disk does not leave
// half a file. Returns 0 or an errno.
static int overwrite(const char *path, const char *text)
{
    off_t len = (off_t)strlen(text);
    int fd = open(path, O_WRONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0) {
        return errno;
    }
    bool has_space = fallocate(fd, FALLOC_FL_KEEP_SIZE, 0, len) == 0 || errno != ENOSPC;
    bool is_written =
        has_space && dprintf(fd, "%s", text) >= 0 && ftruncate(fd, len) == 0 && fdatasync(fd) == 0;
    int error = is_written ? 0 : errno;
    close(fd);
    return error;
}

// Returns a file's text, which is empty if the file does not exist. Returns NULL and sets errno on
// a failure.
static char *read_text(const char *path, struct stat *status)
{
    char *text = NULL;
    size_t size = 0;
    FILE *file = fopen(path, "re");
    if (file == NULL) {
        return errno == ENOENT ? strdup("") : NULL;
    }
    int error = fstat(fileno(file), status) != 0     ? errno
                : status->st_size > SHARED_MAX_BYTES ? EFBIG
                                                     : 0;
    ssize_t len = error == 0 ? getdelim(&text, &size, '\0', file) : 0;
    if (error == 0 && (len < 0 ? !feof(file) : strlen(text) != (size_t)len)) {
        error = len < 0 ? errno : EILSEQ;
    }
    fclose(file);
    if (error != 0 || len < 0) {
        free(text);
        errno = error;
        return error != 0 ? NULL : strdup("");
    }
    return text;
}

static int update_shared(const struct atomic_file *file, const char *text)
{
    struct stat status = {0};
    char *old = read_text(file->path, &status);
    char *merged = old != NULL ? file->merge(old, text) : NULL;
    int error = merged == NULL ? errno : 0;
    if (merged != NULL && strcmp(old, merged) != 0) {
        bool is_writable = access(file->path, W_OK) == 0;
        error = is_writable && status.st_nlink > 1 ? EMLINK : replace(file, merged, is_writable);
        bool is_irreplaceable = error == EBUSY || error == EXDEV || error == EMLINK ||
                                error == EPERM || error == EACCES || error == EROFS;
        if (is_writable && is_irreplaceable) {
            error = overwrite(file->path, merged);
        }
    }
    free(old);
    free(merged);
    return error;
}

// Returns 0 or an errno.
static int store(const struct atomic_file *file, const char *text)
{
    if (!is_regular_or_absent(file->path)) {
        return ATOMIC_FILE_IRREGULAR;
    }
    if (file->merge != NULL) {
        return update_shared(file, text);
    }
    return replace(file, text, false);
}

// Whether a write's outcome is news: a failure once a minute, and the end of the failures.
static bool must_report(struct atomic_file *file, int error)
{
    if (error != 0) {
        return ratelimit_allow(&file->reports, clock_boottime_ns());
    }
    bool has_failed = file->reports.count > 0;
    file->reports = (struct ratelimit){0};
    return has_failed;
}

static void save(struct atomic_file *file, const char *text)
{
    int error = store(file, text);
    if (file->report != NULL && must_report(file, error)) {
        file->report(file->path, error);
    }

    pthread_mutex_lock(&lock);
    file->error = error;
    pthread_mutex_unlock(&lock);
}

// --- The thread ----------------------------------------------------------------------------------

// The caller holds the lock.
static void remove_from_list(const struct atomic_file *file)
{
    struct atomic_file **at = &files;
    while (*at != file) {
        at = &(*at)->next;
    }
    *at = file->next;
}

static void destroy(struct atomic_file *file)
{
    free(file->text);
    free(file->temp_path);
    free(file);
}

static void *write_pending(void *context)
{
    struct atomic_file *file = context;
    char *text;
    do {
        pthread_mutex_lock(&lock);
        free(file->current);
        text = file->current = file->text;
        file->text = NULL;
        const struct atomic_file_barrier barrier = file->barrier;
        file->barrier.context = NULL;
        file->is_writing = text != NULL;
        bool is_last = text == NULL && file->is_abandoned;
        if (is_last) {
            remove_from_list(file);
        }
        pthread_mutex_unlock(&lock);
        if (barrier.context != NULL) {
            barrier.wait(barrier.context);
            barrier.release(barrier.context);
        }
        if (text != NULL) {
            save(file, text);
        } else if (is_last) {
            destroy(file);
        }
    } while (text != NULL);
    return NULL;
}

// --- Interface -----------------------------------------------------------------------------------

static struct atomic_file *new_file(const char *path)
{
    size_t size = strlen(path) + 1;
    const char *slash = strrchr(path, '/');
    int directory = slash != NULL ? (int)(slash - path) + 1 : 0;
    struct atomic_file *file = calloc(1, sizeof *file + size);
    if (file == NULL ||
        asprintf(&file->temp_path, "%.*s.%s.new", directory, path, path + directory) < 0) {
        free(file);
        return NULL;
    }
    memcpy(file->path, path, size);
    return file;
}

// Reuses an object for the same path that atomic_file_free() has released but whose thread is still
// writing, as happens when a group is rejoined. Two writer threads would overwrite each other's
// output.
static struct atomic_file *open_file(const char *path, atomic_file_merge_fn *merge,
                                     mode_t mode_mask, atomic_file_report_fn *report)
{
    pthread_mutex_lock(&lock);
    struct atomic_file *file = files;
    while (file != NULL &&
           (!file->is_abandoned || file->merge != merge || strcmp(file->path, path) != 0)) {
        file = file->next;
    }
    if (file == NULL) {
        file = new_file(path);
        if (file != NULL) {
            file->merge = merge;
            file->mode_mask = mode_mask;
            file->report = report;
            file->next = files;
            files = file;
        }
    } else {
        file->is_abandoned = false;
    }
    pthread_mutex_unlock(&lock);
    return file;
}

struct atomic_file *atomic_file_new(const char *path, atomic_file_report_fn *report)
{
    return open_file(path, NULL, STATE_FILE_MODE, report);
}

struct atomic_file *atomic_file_new_shared(const char *path, atomic_file_merge_fn *merge,
                                           atomic_file_report_fn *report)
{
    return open_file(path, merge, 07777, report);
}

void atomic_file_write(struct atomic_file *file, char *text)
{
    atomic_file_write_after(file, text, (struct atomic_file_barrier){0});
}

void atomic_file_write_after(struct atomic_file *file, char *text,
                             struct atomic_file_barrier barrier)
{
    pthread_mutex_lock(&lock);
    if (file->barrier.context != NULL) {
        file->barrier.release(file->barrier.context);
    }
    file->barrier = barrier;
    free(file->text);
    file->text = text;
    bool was_writing = file->is_writing;
    file->is_writing = true;
    file->writing_since_ns = was_writing ? file->writing_since_ns : clock_boottime_ns();
    pthread_mutex_unlock(&lock);
    if (!was_writing && !thread_start_detached(write_pending, file)) {
        write_pending(file); // no thread is available: write synchronously
    }
}

char *atomic_file_pending(const struct atomic_file *file)
{
    pthread_mutex_lock(&lock);
    const char *text = file->text != NULL ? file->text : file->current;
    char *copy = text != NULL ? strdup(text) : NULL;
    pthread_mutex_unlock(&lock);
    return copy;
}

enum atomic_file_state atomic_file_state(const struct atomic_file *file)
{
    pthread_mutex_lock(&lock);
    enum atomic_file_state state = file->is_writing   ? ATOMIC_FILE_WRITING
                                   : file->error != 0 ? ATOMIC_FILE_FAILED
                                                      : ATOMIC_FILE_WRITTEN;
    pthread_mutex_unlock(&lock);
    return state;
}

int atomic_file_error(const struct atomic_file *file)
{
    pthread_mutex_lock(&lock);
    int error = file->error;
    pthread_mutex_unlock(&lock);
    return error;
}

const char *atomic_file_path(const struct atomic_file *file)
{
    return file->path;
}

bool atomic_file_any_is_writing(void)
{
    bool is_writing = false;
    pthread_mutex_lock(&lock);
    for (const struct atomic_file *file = files; file != NULL; file = file->next) {
        is_writing |= file->is_writing && clock_boottime_ns() - file->writing_since_ns < STALL_NS;
    }
    pthread_mutex_unlock(&lock);
    return is_writing;
}

void atomic_file_free(struct atomic_file *file)
{
    if (file == NULL) {
        return;
    }
    pthread_mutex_lock(&lock);
    bool is_writing = file->is_writing;
    file->is_abandoned = true;
    if (!is_writing) {
        remove_from_list(file);
    }
    pthread_mutex_unlock(&lock);
    if (!is_writing) {
        destroy(file);
    }
}
