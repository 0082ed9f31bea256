// SPDX-License-Identifier: MIT
// Lists this host's IP addresses, and watches for changes of addresses and routes.
#ifndef LIB_LINK_LOCAL_ADDRESS_H
#define LIB_LINK_LOCAL_ADDRESS_H

#include <uv.h>

struct json_t;

// Returns a new JSON array with the addresses of the interfaces that are up, except loopback,
// link-local and floating addresses.
struct json_t *local_address_list(void);

struct local_address_watcher {
    uv_poll_t poll;
    uv_timer_t settle; // merges a burst of changes
    int fd;            // the rtnetlink socket; -1: changes are not reported
    int extensions;    // how often `settle` was extended
    void (*changed)(void *context);
    void *context;
};

void local_address_watch(struct local_address_watcher *addresses, uv_loop_t *loop,
                         void (*changed)(void *context), void *context);
void local_address_unwatch(struct local_address_watcher *addresses);

#endif
