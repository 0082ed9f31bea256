// SPDX-License-Identifier: MIT
// Appends the guest's initial to the shared disk while /run/disk exists. Like the kernel's
// writeback, it is no process of the service.
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

int main(int argc, char **argv)
{
    static _Alignas(4096) char text[16384];
    int fd = argc == 3 ? open(argv[1], O_RDWR | O_DIRECT) : -1;
    while (fd >= 0 && usleep(250000) == 0) {
        mkdir("/run/disk.busy", 0700);
        if (access("/run/disk", F_OK) == 0 && pread(fd, text, sizeof text, 0) > 0) {
            text[strnlen(text, sizeof text - 1)] = argv[2][0];
            (void)!pwrite(fd, text, sizeof text, 0);
        }
        rmdir("/run/disk.busy");
    }
    return EXIT_FAILURE;
}
