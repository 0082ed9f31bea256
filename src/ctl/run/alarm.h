// SPDX-License-Identifier: MIT
// A timer that keeps counting while the host is suspended.
#ifndef CTL_ALARM_H
#define CTL_ALARM_H

#include <stdint.h>

// Reads CLOCK_BOOTTIME.
int64_t alarm_now_ns(void);

// Returns a descriptor that becomes readable when the timer expires, or -1 with errno.
int alarm_new(void);

void alarm_set(int fd, int64_t at_ns);

// Disarms the timer and clears a pending expiry.
void alarm_clear(int fd);

#endif
