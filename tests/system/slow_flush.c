// SPDX-License-Identifier: MIT
// For LD_PRELOAD: a disk that is slow on demand. While the file $SLOW_FLUSH exists, each flush
// takes as many milliseconds as the file has bytes.
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

static void delay(void)
{
    const char *path = getenv("SLOW_FLUSH");
    struct stat file;
    if (path != NULL && stat(path, &file) == 0) {
        usleep((useconds_t)file.st_size * 1000);
    }
}

int fsync(int fd)
{
    delay();
    return (int)syscall(SYS_fsync, fd);
}

int fdatasync(int fildes)
{
    delay();
    return (int)syscall(SYS_fdatasync, fildes);
}
