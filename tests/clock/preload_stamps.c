// SPDX-License-Identifier: MIT
// The kernel's time stamps that a program compares with the clock: the start of its process, and
// the birth of a file.
#include "preload.h"

#include <inttypes.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

// Returns a stream with the line of `stat`, whose field 22 has the virtual start of this process.
static FILE *with_virtual_start(FILE *stat)
{
    enum { NAME_FIELD = 2, START_FIELD = 22, LINE_SIZE = 2048 };
    char line[LINE_SIZE / 2];
    line[fread(line, 1, sizeof line - 1, stat)] = '\0';
    fclose(stat);
    const char *field = strrchr(line, ')');
    for (int i = NAME_FIELD; i < START_FIELD; i++) {
        field = strchr(field + 1, ' ');
    }
    int64_t start_ns = shared_clock()->threads[getpid()].start_ns;
    if (start_ns == 0) { // the clock has stood since the start
        start_ns = virtual_now_ns();
    }
    FILE *changed = fmemopen(NULL, LINE_SIZE, "w+");
    if (changed != NULL) {
        fprintf(changed, "%.*s %" PRId64 "%s", (int)(field - line), line,
                start_ns / (NS_PER_S / sysconf(_SC_CLK_TCK)), strchr(field + 1, ' '));
        rewind(changed);
    }
    return changed;
}

// A process subtracts its start from the clock to learn its age.
DECLARE_REAL(fopen);
FILE *fopen(const char *restrict path, const char *restrict mode)
{
    FILE *file = REAL(fopen)(path, mode);
    if (file != NULL && strcmp(path, "/proc/self/stat") == 0) {
        return with_virtual_start(file);
    }
    return file;
}

// Programs that are built with large-file support call this name.
FILE *fopen64(const char *restrict path, const char *restrict mode)
{
    return fopen(path, mode);
}

// Converts a time of the kernel's wall clock. The kernel rounds its stamps down to a tick, so the
// result may be early by the jumps of a few real milliseconds.
static int64_t virtual_wall_ns(int64_t real_ns)
{
    const struct shared_clock *clock = shared_clock();
    if (real_ns < clock->jumps[0].real_ns) { // before the test
        return real_ns;
    }
    int64_t virtual_ns = virtual_now_ns();
    for (int i = clock->jump_count - 1; i >= 0 && clock->jumps[i].real_ns >= real_ns; i--) {
        virtual_ns = clock->jumps[i].from_ns;
    }
    return virtual_ns + clock->wall_offset_ns;
}

DECLARE_REAL(statx);
int statx(int directory, const char *restrict path, int flags, unsigned mask,
          struct statx *restrict status)
{
    const int result = REAL(statx)(directory, path, flags, mask, status);
    if (result == 0 && (status->stx_mask & STATX_BTIME) != 0) {
        const struct timespec real = {status->stx_btime.tv_sec, status->stx_btime.tv_nsec};
        const struct timespec birth = timespec_of(virtual_wall_ns(ns_of(&real)));
        status->stx_btime.tv_sec = birth.tv_sec;
        status->stx_btime.tv_nsec = (uint32_t)birth.tv_nsec;
    }
    return result;
}
