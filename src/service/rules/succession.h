// SPDX-License-Identifier: MIT
// Decides how long a new leader waits for the watchdog or the disks of its predecessor, and when a
// former leader spares it that wait (rule L12). Reads no clock.
#ifndef SERVICE_RULES_SUCCESSION_H
#define SERVICE_RULES_SUCCESSION_H

#include <stdbool.h>
#include <stdint.h>

// Zero-initialize before use.
struct succession {
    int timeout_s;            // the longest watchdog timeout in the group
    int64_t timeout_ns;       // when it was last announced
    int64_t unmount_ns;       // how long the disks may need to stop; set by the caller; 0: no disks
    uint64_t other_epoch;     // the highest of another leader; 0: none is known
    uint64_t unmounted_epoch; // of the last report of unmounted disks
    int64_t unmounted_ns;     // when that came
    // This node's current or last tenure:
    bool is_leader;
    bool is_cleared;        // the predecessor has reported a clean stop
    bool are_disks_free;    // it has had no predecessor, or that has reported its disks unmounted
    bool has_offered_disks; // it has made that report itself
    uint64_t epoch;         // 0: this node has not led
    int64_t since_ns;       // when it began
    int64_t held_ns;        // the latest time at which the lease is known to have been held
    int64_t until_ns;       // the end of that lease
    uint64_t heir;          // the epoch of the first leader that was seen afterwards; 0: none
};

enum succession_input_type {
    SUCCESSION_STEADY, // fields: epoch, until_ns
    SUCCESSION_UNSTEADY,
    SUCCESSION_RETAINED,     // field: until_ns
    SUCCESSION_OTHER_LEADER, // field: epoch
    SUCCESSION_TIMEOUT,      // this or another host has announced its timeout; field: timeout_s
    SUCCESSION_CLEAN_STOP,   // another host's report; field: epoch, which is the successor's
    SUCCESSION_UNMOUNTED     // another host's report; field: epoch, which is the sender's
};

struct succession_input {
    enum succession_input_type type;
    uint64_t epoch;
    int64_t until_ns;
    int timeout_s;
};

// `is_active`: a resource of this host may be active. Returns the epoch of the leader to which a
// clean stop must be reported now, or 0.
uint64_t succession_step(struct succession *state, struct succession_input input, bool is_active,
                         int64_t now_ns);

// Whether this host must report now that its disks are unmounted. It does so before it releases its
// lease, because its agent may exit before it learns of a successor.
bool succession_offer_disks(struct succession *state, bool is_active, int64_t now_ns);

// Keeps a valid report of unmounted disks from ageing. Call while no host may mount them.
void succession_renew_disk_report(struct succession *state, int64_t now_ns);

// Returns how long this host waits as a new leader, unless a clean stop is reported.
int64_t succession_wait_ns(const struct succession *state);

// Whether this host must not start a resource yet. False without a watchdog or disks.
bool succession_must_wait(const struct succession *state, int64_t now_ns);

#endif
