// SPDX-License-Identifier: MIT
// Lists this host's IP addresses, and watches for changes of addresses and routes.
#ifndef LIB_ADDRESSES_H
#define LIB_ADDRESSES_H

#include <uv.h>

struct json_t;

// Returns a new JSON array with the addresses of the interfaces that are up, except loopback,
// link-local and floating addresses.
struct json_t *addresses_list(void);

struct addresses {
    uv_poll_t poll;
    uv_timer_t settle; // merges a burst of changes
    int fd;            // the rtnetlink socket; -1: changes are not reported
    int rounds;        // how often `settle` was extended
    void (*changed)(void *context);
    void *context;
};

void addresses_watch(struct addresses *addresses, uv_loop_t *loop, void (*changed)(void *context),
                     void *context);
void addresses_unwatch(struct addresses *addresses);

#endif
