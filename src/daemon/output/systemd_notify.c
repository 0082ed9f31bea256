// SPDX-License-Identifier: MIT
#include "systemd_notify.h"

#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

bool systemd_notify_is_enabled(void)
{
    return getenv("NOTIFY_SOCKET") != NULL;
}

// A leading @ denotes an abstract socket.
void systemd_notify(const char *format, ...)
{
    const char *path = getenv("NOTIFY_SOCKET");
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    char text[512];
    va_list args;
    va_start(args, format);
    int len = vsnprintf(text, sizeof text, format, args);
    va_end(args);
    if (path == NULL || strlen(path) >= sizeof address.sun_path || len >= (int)sizeof text) {
        return;
    }
    memcpy(address.sun_path, path, strlen(path) + 1);
    socklen_t size = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + strlen(path));
    if (path[0] == '@') {
        address.sun_path[0] = '\0';
    }
    int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd >= 0) {
        (void)sendto(fd, text, (size_t)len, MSG_NOSIGNAL, (const struct sockaddr *)&address, size);
        close(fd);
    }
}

uint64_t systemd_watchdog_ms(void)
{
    const char *time = getenv("WATCHDOG_USEC"), *pid = getenv("WATCHDOG_PID");
    bool is_mine = pid == NULL || strtol(pid, NULL, 10) == (long)getpid();
    return time != NULL && is_mine ? strtoull(time, NULL, 10) / 1000 : 0;
}
