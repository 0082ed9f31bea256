// SPDX-License-Identifier: MIT
// The file holds four big-endian numbers: the id, the generation, the index and their checksum.
#include "commit_mark.h"
#include "files.h"
#include "store.h"

#include "base/util/byte_order.h"
#include "base/util/hash.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

enum { FIELD_BYTES = 24, MARK_BYTES = FIELD_BYTES + 8 };

static uint64_t checksum(const uint8_t bytes[MARK_BYTES])
{
    return fnv1a(FNV1A_BASIS, bytes, FIELD_BYTES);
}

// Gives a mark that root has created to the store's owner, who must be able to open it later.
static void match_owner(int fd, const char *file)
{
    struct stat store;
    if (geteuid() == 0 && stat(file, &store) == 0) {
        (void)!fchown(fd, store.st_uid, store.st_gid);
    }
}

int commit_mark_open(const char *file, struct commit_mark *mark)
{
    uint8_t bytes[MARK_BYTES];
    int fd = open(path_of(file, STORE_MARK_SUFFIX).text, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC,
                  S_IRUSR | S_IWUSR);
    *mark = (struct commit_mark){0};
    if (fd < 0) {
        return -1;
    }
    match_owner(fd, file);
    if (pread(fd, bytes, sizeof bytes, 0) == MARK_BYTES &&
        be_load(bytes + FIELD_BYTES, 8) == checksum(bytes)) {
        *mark = (struct commit_mark){.id = be_load(bytes, 8),
                                     .generation = be_load(bytes + 8, 8),
                                     .index = be_load(bytes + 16, 8)};
    }
    return fd;
}

bool commit_mark_write(int fd, const struct commit_mark *mark)
{
    uint8_t bytes[MARK_BYTES];
    be_store(bytes, mark->id, 8);
    be_store(bytes + 8, mark->generation, 8);
    be_store(bytes + 16, mark->index, 8);
    be_store(bytes + FIELD_BYTES, checksum(bytes), 8);
    errno = ENOSPC; // a short write sets no error
    return pwrite(fd, bytes, sizeof bytes, 0) == MARK_BYTES;
}

bool commit_mark_is_before(const struct commit_mark *a, const struct commit_mark *b)
{
    return a->id != 0 && a->id == b->id &&
           (a->generation != b->generation ? a->generation < b->generation : a->index < b->index);
}
