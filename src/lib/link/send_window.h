// SPDX-License-Identifier: MIT
// J3: keeps the acknowledgement of an earlier packet from counting for a later one.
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

// Returns the time for the engine of an acknowledged packet that was sent at `acknowledged_ns`.
static inline int64_t send_window_correct(struct send_window window, int64_t acknowledged_ns)
{
    return window.step_ns <= acknowledged_ns && acknowledged_ns < window.sent_ns
               ? window.step_ns - 1
               : acknowledged_ns;
}

#endif
