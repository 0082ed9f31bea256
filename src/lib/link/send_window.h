// SPDX-License-Identifier: MIT
// Acknowledgements (PROTOCOL.md J3): keeps the acknowledgement of an earlier packet from counting
// for a later one.
//
// The engine stamps all packets of one step with the same time, but the transport sends them one by
// one and identifies each by its real, later send time. Without a correction, the engine would
// mistake the acknowledgement of the step's first packet for that of a later packet of the step,
// which may have been lost.
#ifndef LIB_LINK_SEND_WINDOW_H
#define LIB_LINK_SEND_WINDOW_H

#include <stdint.h>

struct send_window {
    int64_t step_ns; // the time of the engine step that produced the packet
    int64_t sent_ns; // when the packet was passed to the transport
};

// Returns the send time to report to the engine for an acknowledged packet. If that packet was sent
// in the same step as the packet in `window`, but earlier, the result is just before the step, so
// that the packet in `window` does not count as acknowledged.
static inline int64_t send_window_correct(struct send_window window, int64_t acknowledged_ns)
{
    return window.step_ns <= acknowledged_ns && acknowledged_ns < window.sent_ns
               ? window.step_ns - 1
               : acknowledged_ns;
}

#endif
