// SPDX-License-Identifier: MIT
// When this process was started.
#ifndef BASE_OS_PROCESS_START_H
#define BASE_OS_PROCESS_START_H

#include <stdint.h>

// Returns the start on the clock of clock_boottime_ns(), or -1 if /proc does not tell it.
int64_t process_start_ns(void);

#endif
