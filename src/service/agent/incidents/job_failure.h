// SPDX-License-Identifier: MIT
// Under --restart, the entries `failed` and `recovered` say only whether the job's command keeps
// failing, and a person's phone gets them. The event `alert` covers lost hosts and brokers.
#ifndef SERVICE_AGENT_INCIDENTS_JOB_FAILURE_H
#define SERVICE_AGENT_INCIDENTS_JOB_FAILURE_H

#include "daemon/agent/module.h"
#include "daemon/verdict/rules/verdict.h"
#include "service/rules/incident.h"

// Returns the cause of the entry that the leader must add now, and appends its `detail`. Returns
// INCIDENT_UNKNOWN if none is due. `open` is the `failed` that no `recovered` has followed, or
// NULL.
enum incident_cause job_failure_news(const struct agent_group *group,
                                     const struct incident_table *table,
                                     const struct incident *open, char detail[SENTENCE_BYTES]);

// Whether hooks get the entry.
bool job_failure_is_message(const struct incident *entry);

// Returns the new field `text` of such an entry.
json_t *job_failure_text(const struct agent_group *group, const struct incident *entry);

#endif
