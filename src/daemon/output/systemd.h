// SPDX-License-Identifier: MIT
// Notifications to the service manager (sd_notify(3)). Nothing is sent without $NOTIFY_SOCKET.
#ifndef DAEMON_OUTPUT_SYSTEMD_H
#define DAEMON_OUTPUT_SYSTEMD_H

// Sends a notification to systemd: newline-separated assignments such as "READY=1".
__attribute__((format(printf, 1, 2))) void systemd_notify(const char *format, ...);

#endif
