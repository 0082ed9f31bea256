// SPDX-License-Identifier: MIT
// A systemd unit together with the units that are tied to it, which systemd stops along with it
// (PartOf=, BindsTo=). The functions run systemctl, and block.
#ifndef SERVICE_HOST_UNIT_UNIT_SET_H
#define SERVICE_HOST_UNIT_UNIT_SET_H

#include "unit_state.h"

#include <stdatomic.h>
#include <stddef.h>

enum { UNIT_SET_MAX = 128, UNIT_NAME_BYTES = 256, UNIT_PATH_BYTES = 1024, UNIT_CAUSE_BYTES = 400 };

// The units' processes are children of systemd, so killing actorctl's task does not kill them. The
// set therefore lies in shared memory, where the runner and the supervisor find it. The writing
// process may be killed at any moment, so a name is valid only once `count` covers it, and a
// `cgroup_path` only once `has_cgroup_path` is set.
struct unit_set {
    atomic_size_t count;
    bool is_declared;       // see struct unit_duty
    int restarts;           // automatic restarts of all units
    uint64_t sound_version; // see unit_bus.h; the last monitor found all units running; else 0
    int skipped;            // monitors since that one
    char cause[UNIT_CAUSE_BYTES]; // explains the last status
    struct unit {
        char name[UNIT_NAME_BYTES];
        char cgroup_path[UNIT_PATH_BYTES];
        atomic_bool has_cgroup_path;
        bool has_cgroup;
        // From the last complete poll:
        int64_t active_us; // when it last became active
        int stop_pid;      // its running stop command, or 0
        bool is_stopping;
        bool is_empty; // it has no workload: a oneshot unit that remains, or killed during its stop
        // From the current poll, which may be incomplete:
        bool is_wanted;  // the first unit pulls it in
        bool is_blocked; // its stop waits for the job of another unit
        struct unit_state state;
        struct unit_duty duty;
    } list[UNIT_SET_MAX];
};

void unit_set_init(struct unit_set *set, const char *name, bool is_declared);

// Requests the start, and does not wait for it.
enum resource_status unit_set_start(struct unit_set *set);

// Return the worst status of the units on the leader, and whether any runs on a standby.
enum resource_status unit_set_monitor(struct unit_set *set);
enum resource_status unit_set_probe(struct unit_set *set);

// Returns when all units are down, or when systemd does not respond.
enum resource_status unit_set_stop(struct unit_set *set);

// Kills the workload in the units' known cgroups. Works at once, even if systemd is busy.
void unit_set_kill_cgroups(struct unit_set *set);

// Has systemd stop the units, and kill whatever unit_set_kill_cgroups() may have missed, or with
// `is_final` also the stop commands. Returns whether systemd has accepted the stop.
bool unit_set_kill(const struct unit_set *set, bool is_final);

#endif
