// SPDX-License-Identifier: MIT
// Decides when the resources of a service are started, monitored and stopped, and when the service
// has failed. Reads no clock and does no I/O.
#ifndef SERVICE_RULES_SEQUENCE_H
#define SERVICE_RULES_SEQUENCE_H

#include "resource_status.h"

#include <stdbool.h>
#include <stdint.h>

// A service has up to 32 resources, and a reload may replace all of them.
enum { SEQUENCE_ITEMS_MAX = 64, SEQUENCE_RESTARTS_MAX = 3 };

enum sequence_mode {
    SEQUENCE_STANDBY, // stop every resource that is found running
    SEQUENCE_LEADING, // start the resources in order, and watch them
    SEQUENCE_STOPPING // stop the started resources in reverse order
};

enum item_type {
    ITEM_PROCESS,   // can be killed when its stop fails or takes too long
    ITEM_EXTERNAL,  // can only be asked to stop
    ITEM_ADDRESSES, // monitored until its own stop, because the monitor renews the addresses
    ITEM_CHECK      // monitored only while all other resources run
};

enum action { ACTION_NONE, ACTION_START, ACTION_MONITOR, ACTION_STOP, ACTION_KILL, ACTION_CANCEL };

enum item_phase { PHASE_IDLE, PHASE_STARTING, PHASE_ACTIVE };

struct item {
    // Set by the caller.
    enum item_type type;
    bool is_wanted;      // false: unused, or removed by a reload
    int rank;            // position in the order of starting
    int fall;            // ITEM_CHECK: consecutive failures that fail the service
    int64_t interval_ns; // time between monitors

    enum item_phase phase;
    enum action action;          // the action in progress
    enum resource_status status; // the result of the last start or monitor
    bool is_probed;              // standby: `status` is current
    bool is_unmanaged;           // since a pause: the operator may have started or stopped it
    bool needs_start;            // it does not run after a pause, but may be partly active
    bool has_passed;             // ITEM_CHECK: it has passed since the last start of any resource
    bool is_stuck; // a kill, or the stop of a resource that cannot be killed, has failed
    int failures;  // consecutive failed checks, or failed stops
    int64_t monitor_ns, stop_ns; // earliest times of the next monitor and the next stop
    int64_t changed_ns;          // when `status` last changed
    int restarts;                // its manager's count of automatic restarts; -1: unknown
    int64_t restart_ns[SEQUENCE_RESTARTS_MAX]; // the latest automatic restarts, oldest first
};

// Initialize to zero, and set the first three members.
struct sequence {
    enum sequence_mode mode;
    int64_t grace_ns;     // after this time, a stop kills the remaining resources
    int64_t startup_ns;   // checks may fail for this long after a start
    bool keeps_addresses; // set by the caller while another runner or a hook still needs them
    bool is_paused;       // see sequence_pause()
    bool has_failed;      // the mode is SEQUENCE_STOPPING because of a failure
    int64_t kill_ns;      // end of the grace period of the stop in progress; 0: no stop
    int64_t started_ns;   // when the last resource came up
    struct item items[SEQUENCE_ITEMS_MAX];
};

struct step {
    enum action action;
    int index;
    int64_t next_ns; // ACTION_NONE: the time of the next call, unless a result comes first
};

// Returns the next action, whose result the caller passes to sequence_result(). ACTION_CANCEL
// aborts the item's action in progress, and has no result. Call until it returns ACTION_NONE.
struct step sequence_next(struct sequence *sequence, int64_t now_ns);

// On the leader: while paused, nothing is started and no result fails the service. Afterwards, the
// resources that run are adopted, and the others started. Call before each sequence_next().
void sequence_pause(struct sequence *sequence, bool is_paused);

// Whether no pause is in force, and all resources have been examined since the last one.
bool sequence_is_managed(const struct sequence *sequence);

// What a result means to the operator.
enum finding {
    FINDING_NONE,
    FINDING_STARTED,
    FINDING_STOPPED,
    FINDING_STRAY,  // it runs on a standby, and will be stopped
    FINDING_ABSENT, // this standby cannot run it
    FINDING_STUCK,  // it cannot be stopped; the stop is repeated, and earlier resources stay
    // These fail the service.
    FINDING_NOT_STARTED,
    FINDING_FAILED,
    FINDING_ENDED,
    FINDING_CRASH_LOOP
};

// Records the result of the item's action. `restarts` is the number of automatic restarts that the
// resource's manager has counted.
enum finding sequence_result(struct sequence *sequence, int index, enum resource_status status,
                             int restarts, int64_t now_ns);

// Returns whether the item holds no resource and no action, so that it can be reused.
bool sequence_is_free(const struct item *item);

// Returns whether no resource is active and no action is in progress.
bool sequence_is_idle(const struct sequence *sequence);

// Returns an item of the service that has this type, or NULL.
const struct item *sequence_find_type(const struct sequence *sequence, enum item_type type);

// On a standby: whether every resource has been probed.
bool sequence_is_probed(const struct sequence *sequence);

// On a standby: whether every resource is known to be inactive.
bool sequence_is_stopped(const struct sequence *sequence);

// On a standby: whether a stop has failed, but no probe has found a resource running.
bool sequence_is_inconclusive(const struct sequence *sequence);

// On a standby: returns the index of a resource that this host cannot run, or -1.
int sequence_find_absent(const struct sequence *sequence);

// Returns the index of a resource that has failed to stop, once the grace period is over; else -1.
int sequence_find_stuck(const struct sequence *sequence, int64_t now_ns);

// On a standby: has every inactive resource probed now. No probe may be in progress.
void sequence_probe_again(struct sequence *sequence);

// On a standby: discards all knowledge of the resources, because this host has led meanwhile. No
// action may be in progress.
void sequence_forget(struct sequence *sequence);

#endif
