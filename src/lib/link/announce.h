// SPDX-License-Identifier: MIT
// Schedules the packets that announce this node's metadata, for transports that cannot carry the
// metadata themselves (PROTOCOL.md S6).
#ifndef LIB_HERALD_H
#define LIB_HERALD_H

#include <stdint.h>
#include <uv.h>

struct herald {
    uv_timer_t timer;
    int left; // the number of announcements still to send
    void (*tell)(void *context);
    void *context;
};

// `tell` sends an announcement, and is called only from the event loop.
void herald_open(struct herald *herald, uv_loop_t *loop, void (*tell)(void *context),
                 void *context);
void herald_close(struct herald *herald);

// Schedules an announcement now, and two repeats against packet loss. Called when the metadata has
// changed or the link has come up.
void herald_announce(struct herald *herald);

// Schedules one announcement for a node that has just joined. All members do so, and `random`
// spreads their packets over a second.
void herald_meet(struct herald *herald, uint32_t random);

#endif
