// SPDX-License-Identifier: MIT
// Conversion factors between units of time.
#ifndef BASE_UTIL_TIME_UNITS_H
#define BASE_UTIL_TIME_UNITS_H

#include <stdint.h>

#define MS_PER_S INT64_C(1000)
#define NS_PER_MS INT64_C(1000000)
#define NS_PER_S INT64_C(1000000000)
#define NS_PER_MINUTE (60 * NS_PER_S)

#endif
