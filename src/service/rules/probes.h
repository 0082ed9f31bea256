// SPDX-License-Identifier: MIT
// Holds a start back until no other reachable host has an active resource (rule G5).
// The requests and results travel in the reports of orders.h. Reads no clock and allocates nothing.
#ifndef SERVICE_RULES_PROBES_H
#define SERVICE_RULES_PROBES_H

#include "host_table.h"

struct orders;
struct orders_view;

// What `actorctl serve` reports on this host.
struct probe_facts {
    bool can_probe;   // it reports, and takes requests to probe
    bool is_expected; // the host has a declared service, but no report yet
    bool may_outlive; // a resource can stay active without its processes
    bool is_active;   // a resource is known to be active
    int64_t probed;   // the last request after which it has found all resources stopped
};

// Why a resource may be active where no host knows of it.
enum probe_need {
    PROBE_NEEDLESS,
    PROBE_AFTER_ABSENCE, // this host has been out of touch
    PROBE_AFTER_ORDER,   // a stop or a pause has left the resources to the operator
};

// Zero-initialize, and set `begun_ns`.
struct probes {
    bool holds_start; // `actorctl serve` must start nothing here
    char awaited[65]; // the host for which it waits; "": none yet
    int64_t pending;  // the request that the caller must send to `actorctl serve`; 0: none
    int64_t begun_ns; // when the agent has joined
    enum probe_need need;
    int64_t needed_ns;       // the first review since that need has arisen; 0: none yet
    int64_t vacant_ns;       // since when no host leads; 0: one does
    int64_t requested_ns;    // when this host, as the leader, has asked all to probe; 0: it has not
    int64_t taken, taken_ns; // the last request to this host, and its arrival
    int64_t stray_ns;        // since when a resource is active here without the role; 0: none is
};

// Makes the next start on this host wait for probes that begin after this call.
void probes_require(struct probes *probes, enum probe_need need);

// Has this host probe its resources, unless it has already taken that request.
void probes_take(struct probes *probes, int64_t request, int64_t now_ns);

// Updates `holds_start` and `pending`, and completes this host's `report`. During a pause, the
// resources are the operator's, and nothing waits.
void probes_review(struct orders *orders, const struct orders_view *view,
                   struct host_report *report);

// Whether the state changes with time alone, so that the caller must review it every half gap.
bool probes_are_busy(const struct probes *probes);

#endif
