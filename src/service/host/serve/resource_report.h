// SPDX-License-Identifier: MIT
// Tells the agent the state of a service's resources, and the results of the inspection.
#ifndef SERVICE_HOST_SERVE_RESOURCE_REPORT_H
#define SERVICE_HOST_SERVE_RESOURCE_REPORT_H

#include "ctl/client/http_request.h"
#include "executor.h"
#include "inspection.h"

// Zero-initialize before use.
struct resource_report {
    uint64_t hash;  // of the last report
    int64_t due_ns; // when to repeat it
    bool is_up;     // it said that all resources run
    bool is_keeper_frozen;
};

// Sends a report if a state has changed or a repetition is due. Call in the standby process.
void resource_report_update(struct resource_report *report, struct service *service,
                            const struct inspection *inspection, int watchdog_s);

// Tells the agent whether a resource may be active, for which it keeps the role even if `serve` is
// killed. Call only under LOCK_RESOURCES, which orders these reports. Returns false to be repeated,
// also while this host must not start. Passes the end of the lease to the watchdog.
bool resource_report_activity(const struct executor *executor, bool is_active);

// Withdraws the report.
void resource_report_end(const struct agent *agent);

#endif
