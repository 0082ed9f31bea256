// SPDX-License-Identifier: MIT
// The module that keeps each group's history, stores it, and decides when this host notifies. All
// functions accept a drained group, and texts that are NULL or too long.
#ifndef SERVICE_AGENT_INCIDENTS_INCIDENTS_H
#define SERVICE_AGENT_INCIDENTS_INCIDENTS_H

#include "daemon/agent/module.h"
#include "service/rules/incident.h"

// Adds an entry about `node` (NULL: this one), such as an order with its issuer and reason, or a
// reset by the watchdog. Call it on one host only.
void incidents_note(struct agent_group *group, enum incident_cause cause, const char *node,
                    const char *detail);

// Call before this node is barred from leading. Of several causes, the first stands.
void incidents_resign(struct agent_group *group, enum incident_cause cause, const char *detail);

// Records that a runner exits. `report` is its last report (doc/protocol/failover.md, "The runner
// interface"), or NULL if its connection has closed without one.
void incidents_runner_ended(struct agent_group *group, bool has_failed, const json_t *report);

// Records that such a runner has stopped its command because the lease was running out (rule L9).
void incidents_runner_lapsed(struct agent_group *group);

// Records that such a runner has only lost its connection.
void incidents_runner_returned(struct agent_group *group);

// Returns a new object with `incidents` and `receivers`.
json_t *incidents_describe(const struct agent_group *group);

// Returns the newest entry as a new object, or JSON's null.
json_t *incidents_describe_last(const struct agent_group *group);

// For the metrics: the incidents of a cause since this node joined, and those not yet delivered.
uint64_t incidents_total(const struct agent_group *group, enum incident_cause cause);
int incidents_unsent(const struct agent_group *group);

#endif
