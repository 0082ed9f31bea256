// SPDX-License-Identifier: MIT
// Notifications to the service manager (sd_notify(3)). Nothing is sent without $NOTIFY_SOCKET.
#ifndef DAEMON_OUTPUT_SYSTEMD_NOTIFY_H
#define DAEMON_OUTPUT_SYSTEMD_NOTIFY_H

#include <stdbool.h>
#include <stdint.h>

// Whether $NOTIFY_SOCKET is set.
bool systemd_notify_is_enabled(void);

// Sends newline-separated variable assignments.
__attribute__((format(printf, 1, 2))) void systemd_notify(const char *format, ...);

// Returns the watchdog timeout ($WATCHDOG_USEC) in milliseconds, or 0 if there is no watchdog.
uint64_t systemd_watchdog_ms(void);

#endif
