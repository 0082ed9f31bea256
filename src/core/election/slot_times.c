// SPDX-License-Identifier: MIT
#include "slot_times.h"

// When the 1st, 2nd, ... candidate announces itself as the next leader: the time after the end of
// the current turn, in thousandths of the maximum latency (rule D1). The candidates' timers can
// differ by one latency and a message takes another, so the second waits at least two latencies
// longer than the first.
static const int offsets[] = {0, 1500, 2000, 2250, 2350};
// Replaces `offsets` in groups with peers that run the Python implementation. These values avoid
// the range from 875 to 1000, in which those peers send.
static const int mixed_offsets[] = {0, 2000, 2200, 2300, 2350};

enum {
    POSITIONS = sizeof offsets / sizeof *offsets,
    ON_SCHEDULE = -1000,
    FALLBACK = 2400,
    FALLBACK_SPREAD = 200,
    REPEAT_TURN = 2700,
    // When the first candidate for leader counts as having failed to announce itself: after its
    // message should have arrived, but before the second candidate's can. Same unit as `offsets`.
    MISSED_TURN = 250,
    MISSED_TURN_PYTHON = 1000,
    // Extra delay before a node that is unable to lead announces a turn, in thousandths of the
    // maximum latency. It then sends two latencies after all other nodes.
    NOT_READY = 4600,
};

static int64_t after_cycle(const struct params *params, int64_t thousandths)
{
    return params->cycle_ns + params->gap_ns / 1000 * thousandths +
           params->gap_ns % 1000 * thousandths / 1000;
}

static int64_t spread_over(const struct params *params, int64_t thousandths, uint64_t spread)
{
    return (int64_t)(spread % (uint64_t)(params->gap_ns / 1000 * thousandths + 1));
}

int64_t slot_times_scheduled_ns(const struct params *params, const struct slot_position *order)
{
    if (order->position == 0) {
        return after_cycle(params, order->head_yields ? ON_SCHEDULE : 0);
    }
    uint32_t position = order->position < POSITIONS ? order->position : POSITIONS - 1;
    return after_cycle(params,
                       order->python_in_order ? mixed_offsets[position] : offsets[position]);
}

int64_t slot_times_unscheduled_ns(const struct params *params, uint64_t spread, bool ring_is_alive)
{
    return after_cycle(params, FALLBACK) + spread_over(params, FALLBACK_SPREAD, spread) +
           (ring_is_alive ? params->cycle_ns : 0);
}

int64_t slot_times_head_ns(const struct params *params)
{
    return after_cycle(params, REPEAT_TURN);
}

int64_t slot_times_renewal_ns(const struct params *params)
{
    return after_cycle(params, ON_SCHEDULE) - 2 * params_slack_ns(params);
}

int64_t slot_times_not_ready_ns(const struct params *params, int64_t delay_ns)
{
    return delay_ns + after_cycle(params, NOT_READY) - params->cycle_ns;
}

int64_t slot_times_missed_turn_ns(const struct params *params, bool head_is_actord)
{
    return after_cycle(params, head_is_actord ? MISSED_TURN : MISSED_TURN_PYTHON);
}
