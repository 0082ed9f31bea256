// SPDX-License-Identifier: MIT
#include "descriptors.h"

#include <fcntl.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

static struct rlimit before;
static bool is_raised;

int descriptors_raise(int wanted)
{
    struct rlimit limit;
    if (getrlimit(RLIMIT_NOFILE, &limit) != 0) {
        return 0;
    }
    if (limit.rlim_cur < (rlim_t)wanted) {
        struct rlimit raised = limit;
        raised.rlim_cur = limit.rlim_max < (rlim_t)wanted ? limit.rlim_max : (rlim_t)wanted;
        if (setrlimit(RLIMIT_NOFILE, &raised) == 0) {
            before = limit;
            is_raised = true;
            limit = raised;
        }
    }
    return limit.rlim_cur < (rlim_t)wanted ? (int)limit.rlim_cur : wanted;
}

void descriptors_restore(void)
{
    if (is_raised) {
        setrlimit(RLIMIT_NOFILE, &before);
    }
}

static int open_null(void)
{
    return open("/dev/null", O_RDWR);
}

// open() returns the lowest free descriptor, so /dev/null is opened until 0, 1 and 2 are all taken.
void descriptors_fill_standard(void)
{
    int fd = open_null();
    while (fd >= 0 && fd <= STDERR_FILENO) {
        fd = open_null();
    }
    if (fd > STDERR_FILENO) {
        close(fd);
    }
}

// Counts the free descriptors by opening /dev/null repeatedly. dup() is not used, because it
// succeeds even when the system-wide file table is full.
int descriptors_count_free(int enough)
{
    int held[DESCRIPTORS_COUNTED_MAX];
    int count = 0;
    while (count < enough && (held[count] = open_null()) >= 0) {
        count++;
    }
    for (int i = 0; i < count; i++) {
        close(held[i]);
    }
    return count;
}

// --- Close-on-exec -------------------------------------------------------------------------------

// Sets close-on-exec on all descriptors above 2 with one close_range() call, which needs Linux 5.11
// for this. Uses syscall(), because musl has no wrapper.
static bool mark_range(void)
{
#ifdef SYS_close_range
    enum { RANGE_CLOEXEC = 1 << 2 }; // CLOSE_RANGE_CLOEXEC
    return syscall(SYS_close_range, STDERR_FILENO + 1, ~0U, RANGE_CLOEXEC) == 0;
#else
    return false;
#endif
}

static void mark_named(const char *name)
{
    int fd = 0;
    for (; *name >= '0' && *name <= '9'; name++) {
        fd = 10 * fd + (*name - '0');
    }
    if (fd > STDERR_FILENO) {
        fcntl(fd, F_SETFD, FD_CLOEXEC);
    }
}

// Sets close-on-exec on the descriptors listed in /proc/self/fd. Uses getdents64 directly, because
// opendir() allocates memory, which is not safe after a fork.
static bool mark_listed(void)
{
    enum { LENGTH_OFFSET = 16, NAME_OFFSET = 19 }; // in the kernel's struct linux_dirent64
    char entries[4096];
    long size;
    int directory = open("/proc/self/fd", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (directory < 0) {
        return false;
    }
    while ((size = syscall(SYS_getdents64, directory, entries, sizeof entries)) > 0) {
        uint16_t length;
        for (long at = 0; at < size; at += length) {
            memcpy(&length, entries + at + LENGTH_OFFSET, sizeof length);
            mark_named(entries + at + NAME_OFFSET);
        }
    }
    close(directory);
    return size == 0;
}

// Sets close-on-exec on every descriptor number up to the process's limit, but at most CAP, because
// the limit may be 2^30 in a container. The kernel assigns the lowest free number, so the agent
// never reaches CAP.
static void mark_all_possible(void)
{
    enum { CAP = 1 << 20 };
    struct rlimit limit = {.rlim_cur = CAP};
    getrlimit(RLIMIT_NOFILE, &limit);
    for (int fd = STDERR_FILENO + 1; fd < CAP && (rlim_t)fd < limit.rlim_cur; fd++) {
        fcntl(fd, F_SETFD, FD_CLOEXEC);
    }
}

void descriptors_close_on_exec(void)
{
    // cppcheck-suppress knownConditionTrueFalse ; it does not see SYS_close_range
    if (!mark_range() && !mark_listed()) {
        mark_all_possible();
    }
}
