// SPDX-License-Identifier: MIT
// Decides how long after the head's beacon each node sends its own (rule D1). The first beacon to
// arrive restarts the timers of all nodes, so the later times matter only if the earlier nodes are
// dead. With a cycle of 10 s and a gap of 1.5 s, the times after the head's beacon are:
//
//    8.33 s          the head, if it is alone (D2) or seeks a Python node (X1)
//    8.5 s           position 0 of the schedule, whose pending gap thus ends with the cycle
//   12.25 s          position 1
//   13 to 13.525 s   the further positions
//   13.6 to 13.9 s   the nodes without a position, or 10 s later while the ring is alive
//   14.05 s          the head, for another turn
#include "slot_times.h"

// All of these are in thousandths of a gap. Offsets count from one cycle after the head's beacon.
enum {
    // The nodes without a position follow the last one, spread so that few of them collide.
    UNSCHEDULED = 2400,
    UNSCHEDULED_SPREAD = 200,
    // The head comes last, so that the turn moves on whenever it can.
    REPEAT_TURN = 2700,
    // If another node's turn begins later than this, position 0 has missed its own. Position 1
    // cannot have sent earlier, even if it received the head's beacon a gap before this node did.
    // The second offset applies after a Python head.
    MISSED_TURN = 250,
    MISSED_TURN_PYTHON = 1000,
    // Added to the delay of a node without a value. Even from offset 0, it then sends two gaps
    // after UNSCHEDULED + UNSCHEDULED_SPREAD.
    NOT_READY = 4600,
};

// The offset of each position in the schedule. Position 0 normally sends at -1000, and uses its
// entry only if it may not overlap the head's turn. Two nodes' timers can differ by one gap, and a
// beacon takes another, so position 1 waits more than two gaps after that normal time. The further
// positions are rarely needed. They lie closer together, at the risk of a collision.
static const int offsets[] = {0, 1500, 2000, 2250, 2350};

// Replaces `offsets` beside Python nodes (rule X1). Position 0 may then send at offset 0. A Python
// node on the ring sends between 875 and 1000, and a Python outsider nearly always between 1500 and
// 2000, as measured with asyncactor 0.28.6. Position 1 waits for both.
static const int mixed_offsets[] = {0, 2000, 2200, 2300, 2350};

enum { LAST_POSITION = sizeof offsets / sizeof *offsets - 1 };

static int64_t gaps_ns(const struct params *params, int64_t thousandths)
{
    return params->gap_ns * thousandths / 1000;
}

static int64_t after_cycle_ns(const struct params *params, int64_t offset)
{
    return params->cycle_ns + gaps_ns(params, offset);
}

int64_t slot_times_regular_ns(const struct params *params)
{
    return params->cycle_ns - params->gap_ns;
}

int64_t slot_times_scheduled_ns(const struct params *params, const struct slot_position *slot)
{
    if (slot->position == 0 && slot->may_overlap_head) {
        return slot_times_regular_ns(params);
    }
    const int *table = slot->has_python_node ? mixed_offsets : offsets;
    uint32_t position = slot->position < LAST_POSITION ? slot->position : LAST_POSITION;
    return after_cycle_ns(params, table[position]);
}

int64_t slot_times_unscheduled_ns(const struct params *params, uint64_t spread, bool ring_is_alive)
{
    int64_t span_ns = params->gap_ns / 1000 * UNSCHEDULED_SPREAD;
    int64_t delay_ns = after_cycle_ns(params, UNSCHEDULED);
    delay_ns += (int64_t)(spread % (uint64_t)(span_ns + 1));
    if (ring_is_alive) {
        delay_ns += params->cycle_ns;
    }
    return delay_ns;
}

int64_t slot_times_head_ns(const struct params *params)
{
    return after_cycle_ns(params, REPEAT_TURN);
}

int64_t slot_times_renewal_ns(const struct params *params)
{
    // The hold ends one slack before the cycle does. The second slack allows for a late timer.
    return slot_times_regular_ns(params) - 2 * params_slack_ns(params);
}

int64_t slot_times_not_ready_ns(const struct params *params, int64_t delay_ns)
{
    return delay_ns + gaps_ns(params, NOT_READY);
}

int64_t slot_times_missed_turn_ns(const struct params *params, bool head_is_actord)
{
    return after_cycle_ns(params, head_is_actord ? MISSED_TURN : MISSED_TURN_PYTHON);
}
