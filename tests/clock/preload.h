// SPDX-License-Identifier: MIT
// What the files of the preloaded library share. It replaces the C library's functions that read a
// clock or wait for one.
#ifndef CLOCK_PRELOAD_H
#define CLOCK_PRELOAD_H

#include "shared_clock.h"

#include <stdbool.h>

#pragma GCC visibility push(hidden)

// Maps the memory at the first call, which may precede this library's initialization.
struct shared_clock *shared_clock(void);

// The virtual CLOCK_BOOTTIME.
int64_t virtual_now_ns(void);

// Converts a time of the given clock to a deadline.
int64_t deadline_at(clockid_t id, const struct timespec *time);

int64_t deadline_after(const struct timespec *duration);

// Returns the next definition of the function, and keeps it in `cache`.
typedef void (*any_function)(void);
any_function next_definition(_Atomic any_function *cache, const char *name);

#pragma GCC visibility pop

// DECLARE_REAL(f) at file scope lets REAL(f) name the function that this library replaces.
#define DECLARE_REAL(name) static _Atomic any_function real_##name
#define REAL(name) ((__typeof__(name) *)next_definition(&real_##name, #name))

#endif
