// SPDX-License-Identifier: MIT
// What this host knows about its own service beyond the placer's needs: which runners are missing,
// and the state of the resources that `actorctl serve` reports. Reads no clock.
#ifndef DAEMON_FAILOVER_SERVICE_STATE_H
#define DAEMON_FAILOVER_SERVICE_STATE_H

#include "abilities.h"
#include "placement/runner_table.h"

// Zero-initialize before use.
struct service_state {
    bool had_runner;   // and its command has not finished
    int failed;        // runners that have failed, and have not been replaced
    int64_t failed_ns; // when the last one failed; 0: never, or the service has run since
    json_t *resources; // the last report; NULL: none
    int64_t reported_ns;
    bool is_up;                      // all reported resources run
    char stuck[CAUSE_MAX_BYTES + 1]; // a resource that cannot be stopped; "": none
};

void service_state_free(struct service_state *state);

void service_state_add_runner(struct service_state *state);
void service_state_end_runner(struct service_state *state, bool has_failed, int64_t now_ns);

// Stops expecting the runners that are gone.
void service_state_forget(struct service_state *state);

// Returns how many runners this host lacks, given how many it has.
int service_state_lacks(const struct service_state *state, int runners, bool is_declared);

// Stores a report of the resources. Returns false if it is invalid.
bool service_state_report(struct service_state *state, const json_t *resources, int64_t now_ns);

// Whether there is a report that `actorctl serve` has repeated in time.
bool service_state_is_reported(const struct service_state *state, int64_t now_ns);

// Whether the service has failed here lately, and has not come up since.
bool service_state_has_not_recovered(const struct service_state *state, int64_t now_ns);

#endif
