// SPDX-License-Identifier: MIT
// System call numbers that match the C library's struct timespec, for tests that replace its time
// functions. A 32-bit system with a 64-bit time_t needs the second set of calls.
#ifndef TESTS_TIME_SYSCALLS_H
#define TESTS_TIME_SYSCALLS_H

#include <sys/syscall.h>
#include <time.h>

#ifdef SYS_clock_gettime64
#define TIME_SYSCALL(name) (sizeof(time_t) > sizeof(long) ? SYS_##name##64 : SYS_##name)
#else
#define TIME_SYSCALL(name) SYS_##name
#endif

#endif
