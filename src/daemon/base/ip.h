// SPDX-License-Identifier: MIT
// IP address literals.
#ifndef DAEMON_IP_H
#define DAEMON_IP_H

#include <stdbool.h>

// Whether `text` is an IPv4 or IPv6 address. False for NULL.
bool is_ip(const char *text);

#endif
