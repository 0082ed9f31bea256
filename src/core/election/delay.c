// SPDX-License-Identifier: MIT
#include "delay.h"

// D1: offsets from the end of the cycle, in thousandths of a gap. Each node starts its timer when
// it receives the last beacon, so the second candidate must wait two latencies longer than the
// first to rule out a collision.
static const int in_line[] = {0, 1500, 2000, 2250, 2350};
// A Python node on the ring sends at an offset between 7/8 gap and 1 gap.
static const int in_mixed_line[] = {0, 2000, 2200, 2300, 2350};

enum {
    PLACES = sizeof in_line / sizeof *in_line,
    WILLING = -1000,
    LAST_RESORT = 2400,
    LAST_RESORT_SPREAD = 200,
    AGAIN = 2700,
    // Between the latest beacon of position 0 and the earliest of position 1, allowing one latency
    // for each.
    SILENCE = 250,
    SILENCE_OF_PYTHON = 1000,
    NOT_READY = 4600, // two latencies after the fallback delay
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

int64_t delay_in_order(const struct params *params, const struct delay_position *line)
{
    if (line->place == 0) {
        return after_cycle(params, line->willing ? WILLING : 0);
    }
    uint32_t place = line->place < PLACES ? line->place : PLACES - 1;
    return after_cycle(params, line->python_in_order ? in_mixed_line[place] : in_line[place]);
}

int64_t delay_fallback(const struct params *params, uint64_t spread, bool ring_lives)
{
    return after_cycle(params, LAST_RESORT) + spread_over(params, LAST_RESORT_SPREAD, spread) +
           (ring_lives ? params->cycle_ns : 0);
}

int64_t delay_repeat_turn(const struct params *params)
{
    return after_cycle(params, AGAIN);
}

int64_t delay_renewal(const struct params *params)
{
    return after_cycle(params, WILLING) - 2 * params_slack_ns(params);
}

int64_t delay_not_ready(const struct params *params, int64_t delay_ns)
{
    return delay_ns + after_cycle(params, NOT_READY) - params->cycle_ns;
}

int64_t delay_missed_turn(const struct params *params, bool head_is_ours)
{
    return after_cycle(params, head_is_ours ? SILENCE : SILENCE_OF_PYTHON);
}
