// SPDX-License-Identifier: MIT
#include "atomic_file.h"

#include "log.h"
#include "os/clock.h"
#include "os/thread.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { MODE = 0644 }; // of a new file, which other programs must be able to read
enum { SHARED_MAX_BYTES = 32 << 20 };

#define PATIENCE_NS (2 * NS_PER_S)

struct atomic_file {
    struct atomic_file *next; // in `savers`
    char *text;               // the pending text, or NULL
    bool is_writing;          // the writer thread is running
    int64_t writing_since_ns;
    atomic_file_merge_fn *merge; // NULL: the text is the whole file
    bool is_abandoned;           // atomic_file_free() was called; the thread frees the saver
    struct log_failure trouble;  // owned by the thread while it runs
    char *unready;               // path of the temporary file
    char path[];
};

// Protects the list, and all fields of each saver except the last three.
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct atomic_file *savers;

// --- Writing -------------------------------------------------------------------------------------

static bool write_all(int fd, const char *text)
{
    size_t left = strlen(text);
    while (left > 0) {
        ssize_t written = write(fd, text, left);
        if (written < 0 && errno != EINTR) {
            return false;
        }
        text += written > 0 ? written : 0;
        left -= written > 0 ? (size_t)written : 0;
    }
    return true;
}

// An existing file keeps its mode and, as far as this user may set them, its owner and group.
static bool copy_permissions(int fd, const char *path, bool must_keep_owner)
{
    struct stat before, own;
    if (stat(path, &before) != 0) {
        return fchmod(fd, MODE) == 0;
    }
    // The service's system call filter may forbid fchown(), so it is called only where needed.
    bool has_owner =
        (fstat(fd, &own) == 0 && own.st_uid == before.st_uid && own.st_gid == before.st_gid) ||
        fchown(fd, before.st_uid, before.st_gid) == 0;
    if (!has_owner && must_keep_owner) {
        errno = EPERM;
        return false;
    }
    return fchmod(fd, before.st_mode & 07777) == 0;
}

// The rename must not replace a device or a symbolic link with a regular file.
static bool is_file_or_free(const char *path)
{
    struct stat about;
    return lstat(path, &about) != 0 || S_ISREG(about.st_mode);
}

// Replaces the file atomically. Returns 0 or an errno; a failure leaves the old file intact.
static int replace(const struct atomic_file *saver, const char *text, bool must_keep_owner)
{
    int fd = open(saver->unready, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0600);
    if (fd < 0) {
        return errno;
    }
    bool is_written = write_all(fd, text) && copy_permissions(fd, saver->path, must_keep_owner) &&
                      fdatasync(fd) == 0;
    int error = is_written ? 0 : errno;
    if (close(fd) != 0 && error == 0) {
        error = errno;
    }
    if (error == 0 && rename(saver->unready, saver->path) != 0) {
        error = errno;
    }
    if (error != 0) {
        unlink(saver->unready);
    }
    return error;
}

// Space is reserved first, so that a full disk does not leave half a file. Returns 0 or an errno.
static int overwrite(const char *path, const char *text)
{
    off_t len = (off_t)strlen(text);
    int fd = open(path, O_WRONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0) {
        return errno;
    }
    bool has_room = fallocate(fd, FALLOC_FL_KEEP_SIZE, 0, len) == 0 || errno != ENOSPC;
    bool is_written =
        has_room && write_all(fd, text) && ftruncate(fd, len) == 0 && fdatasync(fd) == 0;
    int error = is_written ? 0 : errno;
    close(fd);
    return error;
}

// Returns a file's text, which is empty if the file does not exist. Returns NULL and sets errno on
// a failure.
static char *read_text(const char *path, struct stat *about)
{
    char *text = NULL;
    size_t size = 0;
    FILE *file = fopen(path, "re");
    if (file == NULL) {
        return errno == ENOENT ? strdup("") : NULL;
    }
    int error = fstat(fileno(file), about) != 0     ? errno
                : about->st_size > SHARED_MAX_BYTES ? EFBIG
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

static int update_shared(const struct atomic_file *saver, const char *text)
{
    struct stat about = {0};
    char *old = read_text(saver->path, &about);
    char *merged = old != NULL ? saver->merge(old, text) : NULL;
    int error = merged == NULL ? errno : 0;
    if (merged != NULL && strcmp(old, merged) != 0) {
        bool is_writable = access(saver->path, W_OK) == 0;
        error = is_writable && about.st_nlink > 1 ? EMLINK : replace(saver, merged, is_writable);
        bool is_irreplaceable = error == EBUSY || error == EXDEV || error == EMLINK ||
                                error == EPERM || error == EACCES || error == EROFS;
        if (is_writable && is_irreplaceable) {
            error = overwrite(saver->path, merged);
        }
    }
    free(old);
    free(merged);
    return error;
}

static void save(struct atomic_file *saver, const char *text)
{
    bool is_file = is_file_or_free(saver->path);
    int error = !is_file               ? 0
                : saver->merge != NULL ? update_shared(saver, text)
                                       : replace(saver, text, false);
    if (!is_file) {
        log_failure_warn(&saver->trouble, "%s is no regular file -> it is not written",
                         saver->path);
    } else if (error != 0) {
        log_failure_warn(&saver->trouble, "%s cannot be written: %s -> it stays as it was",
                         saver->path, strerror(error));
    } else {
        log_failure_end(&saver->trouble, "%s is written again", saver->path);
    }
}

// --- The thread ----------------------------------------------------------------------------------

// The caller holds the lock.
static void take_off_list(const struct atomic_file *saver)
{
    struct atomic_file **at = &savers;
    while (*at != saver) {
        at = &(*at)->next;
    }
    *at = saver->next;
}

static void free_memory(struct atomic_file *saver)
{
    free(saver->text);
    free(saver->unready);
    free(saver);
}

static void *write_waiting(void *context)
{
    struct atomic_file *saver = context;
    char *text;
    do {
        pthread_mutex_lock(&lock);
        text = saver->text;
        saver->text = NULL;
        saver->is_writing = text != NULL;
        bool is_last = text == NULL && saver->is_abandoned;
        if (is_last) {
            take_off_list(saver);
        }
        pthread_mutex_unlock(&lock);
        if (text != NULL) {
            save(saver, text);
        } else if (is_last) {
            free_memory(saver);
        }
        free(text);
    } while (text != NULL);
    return NULL;
}

// --- Interface -----------------------------------------------------------------------------------

static struct atomic_file *make_saver(const char *path)
{
    size_t size = strlen(path) + 1;
    const char *slash = strrchr(path, '/');
    int directory = slash != NULL ? (int)(slash - path) + 1 : 0;
    struct atomic_file *saver = calloc(1, sizeof *saver + size);
    if (saver == NULL ||
        asprintf(&saver->unready, "%.*s.%s.new", directory, path, path + directory) < 0) {
        free(saver);
        return NULL;
    }
    memcpy(saver->path, path, size);
    return saver;
}

// Reuses an abandoned saver that is still writing the same path, as happens when a group is
// rejoined. Two savers would overwrite each other.
struct atomic_file *atomic_file_new_shared(const char *path, atomic_file_merge_fn *merge)
{
    pthread_mutex_lock(&lock);
    struct atomic_file *saver = savers;
    while (saver != NULL &&
           (!saver->is_abandoned || saver->merge != merge || strcmp(saver->path, path) != 0)) {
        saver = saver->next;
    }
    if (saver == NULL) {
        saver = make_saver(path);
        if (saver != NULL) {
            saver->merge = merge;
            saver->next = savers;
            savers = saver;
        }
    } else {
        saver->is_abandoned = false;
    }
    pthread_mutex_unlock(&lock);
    return saver;
}

struct atomic_file *atomic_file_new(const char *path)
{
    return atomic_file_new_shared(path, NULL);
}

void atomic_file_write(struct atomic_file *saver, char *text)
{
    pthread_mutex_lock(&lock);
    free(saver->text);
    saver->text = text;
    bool was_writing = saver->is_writing;
    saver->is_writing = true;
    saver->writing_since_ns = was_writing ? saver->writing_since_ns : clock_boottime_ns();
    pthread_mutex_unlock(&lock);
    if (!was_writing && !thread_start_detached(write_waiting, saver)) {
        write_waiting(saver); // no thread is available: write synchronously
    }
}

enum atomic_file_state atomic_file_state(const struct atomic_file *saver)
{
    pthread_mutex_lock(&lock);
    enum atomic_file_state state = saver->is_writing           ? ATOMIC_FILE_WRITING
                                   : saver->trouble.is_failing ? ATOMIC_FILE_FAILED
                                                               : ATOMIC_FILE_WRITTEN;
    pthread_mutex_unlock(&lock);
    return state;
}

bool atomic_file_any_is_writing(void)
{
    bool is_writing = false;
    pthread_mutex_lock(&lock);
    for (const struct atomic_file *saver = savers; saver != NULL; saver = saver->next) {
        is_writing |=
            saver->is_writing && clock_boottime_ns() - saver->writing_since_ns < PATIENCE_NS;
    }
    pthread_mutex_unlock(&lock);
    return is_writing;
}

void atomic_file_free(struct atomic_file *saver)
{
    if (saver == NULL) {
        return;
    }
    pthread_mutex_lock(&lock);
    bool is_writing = saver->is_writing;
    saver->is_abandoned = true;
    if (!is_writing) {
        take_off_list(saver);
    }
    pthread_mutex_unlock(&lock);
    if (!is_writing) {
        free_memory(saver);
    }
}
