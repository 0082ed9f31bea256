// SPDX-License-Identifier: MIT
// For LD_PRELOAD: plays the driver of a plain file /dev/watchdog77, and keeps its state in a mock
// of sysfs. It refuses a timeout above the number in the additional file `limit`.
#include <errno.h>
#include <linux/watchdog.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

#define SYSFS "/sys/class/watchdog/watchdog77/"

int ioctl(int fd, unsigned long request, void *argument);

static int load(const char *path)
{
    char text[16];
    FILE *file = fopen(path, "re");
    if (file == NULL || fgets(text, sizeof text, file) == NULL) {
        abort();
    }
    fclose(file);
    return (int)strtol(text, NULL, 10);
}

static int store(const char *path, int value)
{
    FILE *file = fopen(path, "we");
    if (file == NULL) {
        abort();
    }
    fprintf(file, "%d\n", value);
    return fclose(file);
}

int ioctl(int fd, unsigned long request, void *argument)
{
    int *seconds = argument;
    switch (request) {
    case WDIOC_KEEPALIVE:
        return 0;
    case WDIOC_GETSUPPORT:
        ((struct watchdog_info *)argument)->options = WDIOF_MAGICCLOSE | WDIOF_PRETIMEOUT;
        return 0;
    case WDIOC_SETPRETIMEOUT:
        return store(SYSFS "pretimeout", *seconds);
    case WDIOC_GETTIMEOUT:
        *seconds = load(SYSFS "timeout");
        return 0;
    case WDIOC_SETTIMEOUT:
        if (*seconds > load(SYSFS "limit")) {
            errno = EINVAL;
            return -1;
        }
        return store(SYSFS "timeout", *seconds);
    default:
        return (int)syscall(SYS_ioctl, fd, request, argument);
    }
}
