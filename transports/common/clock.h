// SPDX-License-Identifier: MIT
#ifndef TRANSPORTS_COMMON_CLOCK_H
#define TRANSPORTS_COMMON_CLOCK_H

#include <stdint.h>

// Returns CLOCK_BOOTTIME, the clock of the engine and of acknowledgement times. The clock keeps
// running while the system is suspended. Thread-safe.
int64_t clock_now_ns(void);

#endif
