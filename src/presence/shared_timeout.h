// SPDX-License-Identifier: MIT
// A shared timeout (rule R7): an observation with the rest of its timeout, in a form that another
// process can continue. It accompanies a row that is stored, or that is sent to an agent which
// catches up.
#ifndef PRESENCE_SHARED_TIMEOUT_H
#define PRESENCE_SHARED_TIMEOUT_H

#include "register.h"

// The limit exceeds any timeout and `forget`.
#define SHARED_TIMEOUT_MAX_MS (INT64_C(1000) * 86400 * 365)

// Zeros stand for a row without a shared timeout.
struct shared_timeout {
    // Only for a joined row; it lacks `is_present` and the monotonic times.
    struct observation observed;
    int64_t heard_ms;  // the writing agent could hear up to this time
    int64_t left_ms;   // the rest of the timeout at `heard_ms`; 0: there is no timeout
    int64_t silent_ms; // the time from `observed.began_ns` to `heard_ms`; 0: unknown
    int64_t age_ms;    // for how long agents have run since an offline name has left
};

struct shared_timeout shared_timeout_of(const struct name_register *names,
                                        const struct register_entry *entry,
                                        struct register_time now);

// Returns the observation with a timeout that continues at `now_ns`.
struct observation shared_timeout_resume(const struct shared_timeout *timeout, int64_t now_ns);

// These complete an entry of register_restore(). `was_orderly` says that the timeout was stored at
// an orderly stop, and so lacks nothing that the agent has heard.
void shared_timeout_restore_member(struct register_entry *entry,
                                   const struct shared_timeout *timeout, bool was_orderly,
                                   struct register_time now);
void shared_timeout_restore_station(struct register_entry *entry,
                                    const struct shared_timeout *timeout, bool was_orderly,
                                    struct register_time now);

#endif
