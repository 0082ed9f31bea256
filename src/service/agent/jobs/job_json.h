// SPDX-License-Identifier: MIT
// The forms of a lost run: in the state directory, in the history, and in an alert.
#ifndef SERVICE_AGENT_JOBS_JOB_JSON_H
#define SERVICE_AGENT_JOBS_JOB_JSON_H

#include "daemon/agent/module.h"
#include "service/rules/jobs/job_watch.h"

#include <jansson.h>

enum { JOB_RECORD_FORMAT = 1 };

// Returns the member if it is one line of up to `max_bytes`, and otherwise "".
const char *job_json_text(const json_t *object, const char *key, size_t max_bytes);

// Reads the members `job` and `line`. Returns false if one is invalid.
bool job_json_read_name(const json_t *object, struct job_name *name);

// Returns a new object with `runs` and `log`.
json_t *job_json_encode(const struct job_watch *watch, const struct job_log *log);

// Fills an empty log from that object, without its invalid entries.
void job_json_decode_log(const json_t *record, struct job_log *log);

// Returns a new string such as "backup failed on a (exit status 1)".
json_t *job_json_summary(const struct job_loss *loss, const char *node);

// Returns a new entry of the history.
json_t *job_json_history(const struct job_entry *entry, const char *node);

// Returns a new object with the counts and lists that a receiver finds in every alert.
json_t *job_json_presence(const struct agent_group *group);

// Returns the event `alert`, which the caller frees, or NULL if out of memory.
char *job_json_alert(const struct job_entry *entry, const char *group, const char *node,
                     json_t *presence);

#endif
