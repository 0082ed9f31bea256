// SPDX-License-Identifier: MIT
// Schedules the packets that announce this node's metadata, for transports that cannot carry the
// metadata themselves (PROTOCOL.md S6).
#ifndef LIB_LINK_ANNOUNCE_H
#define LIB_LINK_ANNOUNCE_H

#include <stdint.h>
#include <uv.h>

struct announcer {
    uv_timer_t timer;
    int left; // the number of announcements still to send
    void (*send_announcement)(void *context);
    void *context;
};

// `tell` sends an announcement, and is called only from the event loop.
void announce_open(struct announcer *announcer, uv_loop_t *loop,
                   void (*send_announcement)(void *context), void *context);
void announce_close(struct announcer *announcer);

// Schedules an announcement now, and two repeats against packet loss. Called when the metadata has
// changed or the link has come up.
void announce_schedule(struct announcer *announcer);

// Schedules one announcement for a node that has just joined. All members do so, and `random`
// spreads their packets over a second.
void announce_schedule_for_newcomer(struct announcer *announcer, uint32_t random);

#endif
