// SPDX-License-Identifier: MIT
// Keeps the acknowledgement of one packet from being mistaken for that of a later packet
// (rule J3).
//
// The election engine gives one timestamp to all packets that it produces from one input (a
// "step"). The transport sends them one by one, and acknowledges each with its real, later send
// time. Without a correction, the acknowledgement of the first packet would seem to cover them all,
// although the later ones may have been lost.
#ifndef LIB_LINK_SEND_WINDOW_H
#define LIB_LINK_SEND_WINDOW_H

#include <stdint.h>

struct send_window {
    int64_t step_ns; // the timestamp that the election engine gave the packet
    int64_t sent_ns; // when the packet was passed to the transport
};

// Adjusts the send time of an acknowledged packet, so that it cannot acknowledge the later packet
// that `window` describes. A time between that packet's timestamp and its real send time is moved
// to just before the timestamp. Any other time is returned unchanged.
static inline int64_t send_window_correct(struct send_window window, int64_t acknowledged_ns)
{
    return window.step_ns <= acknowledged_ns && acknowledged_ns < window.sent_ns
               ? window.step_ns - 1
               : acknowledged_ns;
}

#endif
