// SPDX-License-Identifier: MIT
// Compares the exit status and the last line of each command with what the job and the disks did,
// and guards the data at each start. tests/sim/README.md defines the violations.
#ifndef SIM_COMMANDS_COMMAND_REFEREE_H
#define SIM_COMMANDS_COMMAND_REFEREE_H

#include "sim/job/order_referee.h"

enum { COMMAND_SAMPLE_MS = 100 };

// Set `orders` as its header says, and zero the rest.
struct command_referee {
    struct order_referee orders;
    struct host_past {
        // When each of these last held.
        int64_t running_ns, idle_ns, active_ns, clean_ns;
        int64_t connected_ns, cut_off_ns, standby_ns, followed_ns;
        int64_t booted_ns, reinstalled_ns, forced_ns;
        int64_t stored_ns[2]; // by whether its disk says that it is disabled
        int64_t polling_ns;   // no order of its own has acted
        bool is_unprobed;     // the job has started while its disk was mounted out of reach
        // Of its last command.
        int64_t issued_ns;
        bool has_interrupted, has_succeeded;
        bool is_undoable; // it has failed, and has named the command that ends its effect
    } hosts[JOB_HOSTS_MAX];
};

// Call every COMMAND_SAMPLE_MS.
void command_referee_sample(struct command_referee *referee);

// Takes a `struct command_referee`; suits fleet_config.watch.
void command_referee_observe(void *referee, const struct job_event *event);

#endif
