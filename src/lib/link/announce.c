// SPDX-License-Identifier: MIT
// The timer for announcements of this node's metadata.
#include "announce.h"

enum { TIMES = 3, PAUSE_MS = 700, SPREAD_MS = 1000 };

static void on_due(uv_timer_t *timer)
{
    struct announcer *announcer = timer->data;
    if (--announcer->left > 0) {
        uv_timer_start(timer, on_due, PAUSE_MS, 0);
    }
    announcer->send_announcement(announcer->context);
}

void announce_open(struct announcer *announcer, uv_loop_t *loop,
                   void (*send_announcement)(void *context), void *context)
{
    *announcer = (struct announcer){.send_announcement = send_announcement, .context = context};
    uv_timer_init(loop, &announcer->timer);
    announcer->timer.data = announcer;
}

void announce_close(struct announcer *announcer)
{
    uv_close((uv_handle_t *)&announcer->timer, NULL);
}

void announce_schedule(struct announcer *announcer)
{
    announcer->left = TIMES;
    uv_timer_start(&announcer->timer, on_due, 0, 0);
}

void announce_schedule_for_newcomer(struct announcer *announcer, uint32_t random)
{
    if (!uv_is_active((uv_handle_t *)&announcer->timer)) {
        announcer->left = 1;
        uv_timer_start(&announcer->timer, on_due, random % SPREAD_MS, 0);
    }
}
