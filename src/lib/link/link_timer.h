// SPDX-License-Identifier: MIT
// The one timer of a link. The timer runs on CLOCK_BOOTTIME, which continues during suspend, and
// fires only after the loop has read all pending input.
#ifndef LIB_LINK_LINK_TIMER_H
#define LIB_LINK_LINK_TIMER_H

#include <stdbool.h>
#include <stdint.h>
#include <uv.h>

// The timer's callback. All packets that arrived by `now_ns` have already been read.
typedef void link_timer_fn(void *context, int64_t now_ns);

enum link_timer_stage {
    LINK_TIMER_SET,
    LINK_TIMER_LATE,   // expired long ago: waiting briefly for transport threads to read input
    LINK_TIMER_READING // the timer has expired, but pending input is read before it fires
};

struct link_timer {
    int fd;        // a timerfd
    int64_t at_ns; // the time for which `fd` is armed
    enum link_timer_stage stage;
    int iterations; // loop iterations since the timer expired
    uv_poll_t poll;
    uv_check_t after_reading;
    uv_idle_t stay_awake; // keeps the next iteration from blocking
    link_timer_fn *fire;
    void *context;
};

// Returns false, with errno set, on failure.
bool link_timer_open(struct link_timer *timer, uv_loop_t *loop, link_timer_fn *fire, void *context);

// Closes the timer, even after a failed open. The loop must run once more to close the handles.
void link_timer_close(struct link_timer *timer);

// Sets the expiry; INT64_MAX disarms. Has no effect between the timer's expiry and its callback.
void link_timer_set(struct link_timer *timer, int64_t at_ns);

// Makes the timer expire now, unless it has expired already. The callback may run during this call.
void link_timer_expire(struct link_timer *timer);

#endif
