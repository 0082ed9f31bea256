// SPDX-License-Identifier: MIT
// The addresses of this host, and when they or its routes change.
#ifndef LIB_ADDRESSES_H
#define LIB_ADDRESSES_H

#include <uv.h>

struct json_t;

// The addresses of the interfaces that are up, except loopback, link-local and floating addresses.
struct json_t *addresses_list(void);

struct addresses {
    uv_poll_t poll;
    uv_timer_t settle; // changes come several at a time
    int fd;            // -1: the kernel does not tell
    int rounds;        // of waiting for more
    void (*changed)(void *context);
    void *context;
};

void addresses_watch(struct addresses *addresses, uv_loop_t *loop, void (*changed)(void *context),
                     void *context);
void addresses_unwatch(struct addresses *addresses);

#endif
