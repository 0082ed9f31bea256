// SPDX-License-Identifier: MIT
// An observation in a form that outlasts the process (rule R7). A memo accompanies a row that is
// stored, or that is sent to an agent which catches up.
#ifndef PRESENCE_SHARED_TIMEOUT_H
#define PRESENCE_SHARED_TIMEOUT_H

#include "register.h"

#define SHARED_TIMEOUT_MAX_MS (INT64_C(1000) * 86400 * 365) // above any timeout and any `forget`

// Zeros stand for a row without a memo.
struct shared_timeout {
    struct observation observed; // of a joined row; without `is_present` and steady times
    int64_t heard_ms;            // its writer could hear up to this time
    int64_t left_ms;             // of the timeout at that time; 0: there is none
    int64_t silent_ms;           // from `observed.began_ns` to that time; 0: unknown
    int64_t age_ms;              // for how long agents have run since an offline name has left
};

struct shared_timeout shared_timeout_of(const struct name_register *names,
                                        const struct register_entry *entry,
                                        struct register_time now);

// Returns the observation with a timeout that continues at `now_ns`.
struct observation shared_timeout_resume(const struct shared_timeout *timeout, int64_t now_ns);

// These complete an entry of register_restore(). `was_orderly`: the memo was written at an orderly
// stop, and so lacks nothing that its writer has heard.
void shared_timeout_restore_member(struct register_entry *entry,
                                   const struct shared_timeout *timeout, bool was_orderly,
                                   struct register_time now);
void shared_timeout_restore_station(struct register_entry *entry,
                                    const struct shared_timeout *timeout, bool was_orderly,
                                    struct register_time now);

#endif
