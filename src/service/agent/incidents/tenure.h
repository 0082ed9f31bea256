// SPDX-License-Identifier: MIT
// Follows the steady role, and records why each leader's tenure has ended and how long the service
// was down. The old leader gives the cause, and the successor the outage.
#ifndef SERVICE_AGENT_INCIDENTS_TENURE_H
#define SERVICE_AGENT_INCIDENTS_TENURE_H

#include "exchange.h"

struct tenure {
    char node[65]; // "": none
    json_int_t epoch;
    bool is_watched; // this node has been running and connected since it learned of the tenure
    bool is_silent, has_left;
    int64_t down_ns; // when its service stopped; 0: it has not, or the time is unknown
    json_int_t alive_ms, after_ms; // see struct incident; they stand still unless `is_watched`
};

// Zero-initialize, and set the first two members.
struct tenures {
    struct agent_group *group;
    struct exchange *exchange;
    char boot[40]; // the kernel's boot identifier; "": unknown
    struct tenure current;
    struct tenure previous;  // the predecessor of this node, until the entry is complete
    int64_t taken_ns, up_ns; // when this node took the role, and when its service ran; 0: not yet
    struct role_end resignation; // why this leader has been barred from leading
    struct incident exit; // why a runner has ended on this leader, until the service runs again
    int64_t exit_ns, reported_ns;
};

// Restores the result of tenures_encode(), which may be NULL, and records a role that has ended
// without a trace.
void tenures_restore(struct tenures *tenures, json_t *stored);
json_t *tenures_encode(struct tenures *tenures);

// Whether the result of tenures_encode() advances with the time.
bool tenures_are_alive(const struct tenures *tenures);

// Returns whether to call tenures_run().
bool tenures_event(struct tenures *tenures, const struct actor_event *event);

// Call also after each message of the exchange. Returns when to call again, or INT64_MAX.
int64_t tenures_run(struct tenures *tenures);

// Call while `exit_ns` is set, once the service has started again here. Completes and adds `exit`.
void tenures_note_restart(struct tenures *tenures, int64_t now_ns);

// Whether the last takeover is so recent that its notification should wait for the outcome.
bool tenures_are_settling(const struct tenures *tenures);

#endif
