// SPDX-License-Identifier: MIT
// A CLOCK_BOOTTIME timer for a libuv loop. libuv's own timers stop while the host is suspended.
#ifndef STRICT_BOOT_TIMER_H
#define STRICT_BOOT_TIMER_H

#include <stdbool.h>
#include <stdint.h>
#include <uv.h>

struct boot_timer {
    uv_poll_t poll; // must be first: callbacks cast the handle to the timer
    int fd;
    int64_t at_ns;
    void (*on_due)(void *context);
    void *context;
};

int64_t boot_now_ns(void);

// On failure, returns false and sets errno.
bool boot_timer_open(struct boot_timer *timer, uv_loop_t *loop, void (*on_due)(void *context),
                     void *context);
void boot_timer_set(struct boot_timer *timer, int64_t at_ns); // INT64_MAX disarms the timer
void boot_timer_close(struct boot_timer *timer, uv_close_cb on_closed);

#endif
