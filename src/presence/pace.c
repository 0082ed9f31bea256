// SPDX-License-Identifier: MIT
// Rule R12. `slowness` counts the halvings of the rate, so 0 is full speed. A loss is a connection
// that ends with an open batch, and a hold is a time in which the rate may not rise.
#include "pace.h"

#include "base/util/time_units.h"

#include <sys/param.h>

enum {
    FAILURE_STEPS = 2,       // a failure halves the size, and doubles the pause
    SLOWNESS_AFTER_LOSS = 6, // 75 messages a second, below the usual quota of managed brokers
    SLOWNESS_RECOVERING = 8, // a slower pace only polls a broker that refuses everything
    SLOWNESS_HELD = 12,      // about one message a second, while the rate may not rise
    SLOWNESS_MAX = 16,
    PAUSE_MAX_MS = 5000,
    HOLD_MS = 1000, // the rate rises by at most one step in this time
    // The rate stays this long after a loss, and twice as long after each further one.
    HOLD_AFTER_LOSS_S = 20,
    LOSSES_MAX = 6,
};

int pace_size(const struct pace *pace, int full)
{
    return MAX(full >> (pace->slowness / 2), 1);
}

static int64_t pause_ns(const struct pace *pace)
{
    return MIN(PACE_PAUSE_MS << ((pace->slowness + 1) / 2), PAUSE_MAX_MS) * NS_PER_MS;
}

void pace_wait(struct pace *pace, int64_t now_ns)
{
    if (pace->waiting_ns == 0) {
        pace->waiting_ns = now_ns;
    }
}

void pace_exclude_outage(struct pace *pace, int64_t outage_ns)
{
    if (pace->waiting_ns != 0) {
        pace->waiting_ns += outage_ns;
    }
}

void pace_send(struct pace *pace, bool is_taken, int64_t now_ns)
{
    pace->sent++;
    pace->refused += !is_taken;
    pace->next_ns = now_ns;
    pace_wait(pace, now_ns);
}

void pace_refuse(struct pace *pace)
{
    pace->refused = MIN(pace->refused + 1, pace->sent);
}

static void slow_down(struct pace *pace, int least, int64_t hold_ns, int64_t now_ns)
{
    pace->slowness = MIN(MAX(pace->slowness + FAILURE_STEPS, least), SLOWNESS_MAX);
    pace->hold_ns = MAX(pace->hold_ns, now_ns + hold_ns);
    pace->next_ns = now_ns + pause_ns(pace);
}

static void speed_up(struct pace *pace, int64_t now_ns)
{
    pace->slowness =
        MIN(pace->slowness, now_ns < pace->hold_ns ? SLOWNESS_HELD : SLOWNESS_RECOVERING);
    if (now_ns < pace->hold_ns) {
        return;
    }
    if (pace->slowness == 0) {
        pace->losses = 0;
        return;
    }
    pace->slowness--;
    pace->hold_ns = now_ns + HOLD_MS * NS_PER_MS;
}

void pace_settle(struct pace *pace, int full, int64_t now_ns)
{
    if (pace->refused < pace->sent) {
        pace->waiting_ns = 0;
    }
    if (pace->refused > 0) {
        slow_down(pace, 0, HOLD_MS * NS_PER_MS, now_ns);
    } else if (pace->sent > 0) {
        speed_up(pace, now_ns);
        // A part of a batch needs only its part of the pause.
        const int size = pace_size(pace, full);
        pace->next_ns += pause_ns(pace) * MIN(pace->sent, size) / size;
    }
    pace->sent = pace->refused = 0;
}

// A new connection takes seconds, so a limit that ends connections is tested seldom.
void pace_lose(struct pace *pace, int64_t now_ns)
{
    if (pace->sent == 0) {
        return;
    }
    slow_down(pace, SLOWNESS_AFTER_LOSS, (HOLD_AFTER_LOSS_S << pace->losses) * NS_PER_S, now_ns);
    pace->losses = MIN(pace->losses + 1, LOSSES_MAX);
    pace->sent = pace->refused = 0;
}

bool pace_is_stuck(const struct pace *pace, int64_t now_ns)
{
    return pace->waiting_ns != 0 && now_ns - pace->waiting_ns >= PACE_STUCK_S * NS_PER_S;
}
