// SPDX-License-Identifier: MIT
// Notifications to the service manager (sd_notify(3)). Nothing is sent without $NOTIFY_SOCKET.
#ifndef DAEMON_OUTPUT_SYSTEMD_H
#define DAEMON_OUTPUT_SYSTEMD_H

#include <stdbool.h>

// Sends a notification to systemd: newline-separated assignments such as "READY=1".
__attribute__((format(printf, 1, 2))) void systemd_notify(const char *format, ...);

// Writes the result of a reload to $ACTORD_RELOAD_RESULT, if that is set. The units' ExecReload=
// waits for it: a signal has no response, and the agent may have no API socket.
void systemd_report_reload(bool is_accepted);

#endif
