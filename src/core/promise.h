// SPDX-License-Identifier: MIT
// How long it may take at most until somebody leads again: by the rules, for latencies of up to a
// gap and nothing lost. The referee of the simulator goes by the same figures.
#ifndef CORE_PROMISE_H
#define CORE_PROMISE_H

#include "params.h"

// I2: from tag to tag, with messages under way for `latency_ns` at most.
int64_t promise_turn_ns(const struct params *params, int64_t latency_ns);

// I15: from the death of a holder that the others are told of at once.
int64_t promise_told_turn_ns(const struct params *params);

// I19: from the end of a steady leader until the next one. The first holds when the others are
// notified at once, or the leader releases the role; the second when it only falls silent.
int64_t promise_killed_ns(const struct params *params, int64_t latency_ns);
int64_t promise_silent_ns(const struct params *params, int64_t lease_ns, int64_t latency_ns);

#endif
