// SPDX-License-Identifier: MIT
// The timer for announcements of this node's metadata.
#include "announce.h"

enum { TIMES = 3, PAUSE_MS = 700, SPREAD_MS = 1000 };

static void on_due(uv_timer_t *timer)
{
    struct herald *herald = timer->data;
    if (--herald->left > 0) {
        uv_timer_start(timer, on_due, PAUSE_MS, 0);
    }
    herald->tell(herald->context);
}

void herald_open(struct herald *herald, uv_loop_t *loop, void (*tell)(void *context), void *context)
{
    *herald = (struct herald){.tell = tell, .context = context};
    uv_timer_init(loop, &herald->timer);
    herald->timer.data = herald;
}

void herald_close(struct herald *herald)
{
    uv_close((uv_handle_t *)&herald->timer, NULL);
}

void herald_announce(struct herald *herald)
{
    herald->left = TIMES;
    uv_timer_start(&herald->timer, on_due, 0, 0);
}

void herald_meet(struct herald *herald, uint32_t random)
{
    if (!uv_is_active((uv_handle_t *)&herald->timer)) {
        herald->left = 1;
        uv_timer_start(&herald->timer, on_due, random % SPREAD_MS, 0);
    }
}
