// SPDX-License-Identifier: MIT
// Judges a fleet that is given orders. tests/sim/README.md defines the violations.
#ifndef SIM_JOB_ORDER_REFEREE_H
#define SIM_JOB_ORDER_REFEREE_H

#include "job_referee.h"

// Set the first three members, and zero the others.
struct order_referee {
    struct job_referee *job; // finds overlaps
    const struct fleet_config *config;
    struct fleet *const *fleet;
    struct job_verdict verdict;
    struct mode confirmed; // the stop or pause that binds the hosts; version 0: none
    struct mode issued;    // the order with the highest version
    int64_t started_ns[JOB_HOSTS_MAX];
    int last_host;                // of the run that has started last
    bool is_stale[JOB_HOSTS_MAX]; // the host has missed the end of the last run
};

// Takes a `struct order_referee`; suits fleet_config.watch.
void order_referee_observe(void *referee, const struct job_event *event);

void order_referee_report(struct order_referee *referee, enum job_violation violation, int host,
                          const char *text);

// Call when the fleet has long been free of faults. `was_ok` says that an order was confirmed.
struct job_verdict order_referee_verdict(struct order_referee *referee);

#endif
