// SPDX-License-Identifier: MIT
// Acknowledgements (PROTOCOL.md J3): keeps the acknowledgement of an earlier packet from counting
// for a later one.
//
// The engine gives all packets of a step the time of that step, but the transport gets them one
// after the other, and reports each with its own, later time. The acknowledgement of a packet sent
// just before a beacon would thus pass for that of the beacon, which may never arrive.
#ifndef LIB_LINK_SEND_WINDOW_H
#define LIB_LINK_SEND_WINDOW_H

#include <stdint.h>

struct send_window {
    int64_t step_ns; // the engine's time of the packet
    int64_t sent_ns; // when the transport got the packet
};

// Converts the send time of an acknowledged packet to the time that the engine is told. A packet
// sent before the window's packet, but in the same step, is dated just before that step.
static inline int64_t send_window_correct(struct send_window window, int64_t acknowledged_ns)
{
    return window.step_ns <= acknowledged_ns && acknowledged_ns < window.sent_ns
               ? window.step_ns - 1
               : acknowledged_ns;
}

#endif
