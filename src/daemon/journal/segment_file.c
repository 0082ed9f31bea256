// SPDX-License-Identifier: MIT
#include "segment_file.h"

#include "base/os/atomic_file.h"
#include "base/util/time_units.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

enum { NAME_DIGITS = 16, LOCK_ATTEMPTS = 20, LOCK_PAUSE_MS = 10 };

static const char suffix[] = ".jsonl";

struct path {
    char text[PATH_MAX + NAME_DIGITS + sizeof suffix];
};

static struct path path_of(const char *directory, uint64_t start)
{
    struct path path;
    snprintf(path.text, sizeof path.text, "%s/%0*" PRIu64 "%s", directory, NAME_DIGITS, start,
             suffix);
    return path;
}

static int open_file(const char *directory, uint64_t start, int flags)
{
    return open(path_of(directory, start).text, flags | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC,
                STATE_FILE_MODE);
}

static int make_directory(const char *directory)
{
    return mkdir(directory, 0755) == 0 || errno == EEXIST ? 0 : errno;
}

int segment_file_lock(const char *directory, int *fd)
{
    int error = make_directory(directory);
    if (error != 0) {
        return error;
    }
    *fd = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (*fd < 0) {
        return errno;
    }
    // A process that was just killed may still hold the lock. Some file systems have no locks.
    for (int attempt = 0; attempt < LOCK_ATTEMPTS; attempt++) {
        if (flock(*fd, LOCK_EX | LOCK_NB) == 0 || errno != EWOULDBLOCK) {
            return 0;
        }
        poll(NULL, 0, LOCK_PAUSE_MS);
    }
    return EWOULDBLOCK;
}

static int is_segment(const struct dirent *entry)
{
    return strspn(entry->d_name, "0123456789") == NAME_DIGITS &&
           strcmp(entry->d_name + NAME_DIGITS, suffix) == 0;
}

int segment_file_list(const char *directory,
                      void (*found)(void *context, uint64_t start, size_t len), void *context)
{
    struct dirent **entries;
    int count = scandir(directory, &entries, is_segment, alphasort);
    if (count < 0) {
        return errno;
    }
    for (int i = 0; i < count; i++) {
        uint64_t start = strtoull(entries[i]->d_name, NULL, 10);
        struct stat status;
        if (lstat(path_of(directory, start).text, &status) == 0 && S_ISREG(status.st_mode)) {
            found(context, start, (size_t)status.st_size);
        }
        free(entries[i]);
    }
    free(entries);
    return 0;
}

int64_t segment_file_birth_ms(const char *directory, uint64_t start)
{
#ifdef STATX_BTIME
    struct statx status;
    const int result = statx(AT_FDCWD, path_of(directory, start).text, 0, STATX_BTIME, &status);
    if (result == 0 && (status.stx_mask & STATX_BTIME) != 0) {
        return status.stx_btime.tv_sec * MS_PER_S;
    }
#else
    (void)directory;
    (void)start;
#endif
    return 0;
}

int segment_file_read(const char *directory, uint64_t start, char *text, size_t len)
{
    int fd = open_file(directory, start, O_RDONLY), error = 0;
    if (fd < 0) {
        return errno;
    }
    for (size_t at = 0; at < len && error == 0;) {
        ssize_t count = read(fd, text + at, len - at);
        if (count > 0) {
            at += (size_t)count;
        } else {
            error = count < 0 ? errno : ENODATA;
        }
    }
    close(fd);
    return error;
}

static int write_at(int fd, size_t offset, const char *text, size_t len)
{
    struct stat status;
    if (fstat(fd, &status) != 0) {
        return errno;
    }
    if ((size_t)status.st_size < offset) {
        return ESTALE;
    }
    for (size_t at = 0; at < len;) {
        ssize_t count = pwrite(fd, text + at, len - at, (off_t)(offset + at));
        if (count < 0) {
            return errno;
        }
        at += (size_t)count;
    }
    // The rest of a torn line may follow.
    if ((size_t)status.st_size > offset + len && ftruncate(fd, (off_t)(offset + len)) != 0) {
        return errno;
    }
    return 0;
}

int segment_file_write(const char *directory, uint64_t start, size_t offset, const char *text,
                       size_t len)
{
    int error = make_directory(directory);
    if (error != 0) {
        return error;
    }
    int fd = open_file(directory, start, O_WRONLY | O_CREAT);
    if (fd < 0) {
        return errno;
    }
    error = write_at(fd, offset, text, len);
    if (close(fd) != 0 && error == 0) {
        error = errno;
    }
    return error;
}

int segment_file_flush(const char *directory, uint64_t start, bool is_new)
{
    int fd = open_file(directory, start, O_WRONLY);
    if (fd < 0) {
        return errno;
    }
    int error = fdatasync(fd) == 0 ? 0 : errno;
    close(fd);
    if (error != 0 || !is_new) {
        return error;
    }
    error = atomic_file_flush_directory(path_of(directory, start).text);
    return error != 0 ? error : atomic_file_flush_directory(directory);
}

struct removal {
    const char *directory;
    uint64_t position;
    int error;
};

static void remove_if_old(void *context, uint64_t start, size_t len)
{
    struct removal *removal = context;
    (void)len;
    if (start < removal->position && unlink(path_of(removal->directory, start).text) != 0) {
        removal->error = errno;
    }
}

int segment_file_remove_before(const char *directory, uint64_t position)
{
    struct removal removal = {directory, position, 0};
    int error = segment_file_list(directory, remove_if_old, &removal);
    return error != 0 ? error : removal.error;
}
