// SPDX-License-Identifier: MIT
#include "job_failure.h"

#include "base/os/clock.h"
#include "daemon/alerts/alert_text.h"
#include "daemon/verdict/monitor.h"
#include "service/agent/failover/runners.h"
#include "service/rules/service_state.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

// An agent without --restart adds entries of the same causes, whose details begin otherwise.
#define SUBJECT "the command "

// A new agent has seen no failures, so their absence from its verdict proves nothing.
#define WORKING_NS NS_PER_MINUTE

// After so many recoveries in an hour, the next one waits. A failure is then the last word, so
// relapses add no message.
enum { RECOVERIES_MAX = 2, HOUR_MS = 3600000 };

bool job_failure_is_message(const struct incident *entry)
{
    if (entry->cause == INCIDENT_FAILED || entry->cause == INCIDENT_RECOVERED) {
        return strncmp(entry->detail, SUBJECT, strlen(SUBJECT)) == 0;
    }
    return entry->cause == INCIDENT_TEST;
}

// Returns NULL if a recovery has followed the last failure, because the verdicts of hosts may
// differ.
static const struct incident *find_last_failure(const struct incident_table *table)
{
    FOR_INCIDENTS (item, table) {
        if (item->cause == INCIDENT_SERVICE_FAILED && item->detail[0] != '\0') {
            return item;
        }
        if (item->cause == INCIDENT_RECOVERED && job_failure_is_message(item)) {
            break;
        }
    }
    return NULL;
}

static bool may_report_recovery(const struct incident_table *table)
{
    int64_t now_ms = clock_realtime_ms();
    int count = 0;
    FOR_INCIDENTS (item, table) {
        if (item->cause != INCIDENT_RECOVERED || !job_failure_is_message(item)) {
            continue;
        }
        count += llabs(now_ms - item->time_ms) < HOUR_MS;
        if (item->count > 1) { // two recoveries within minutes share an entry
            count += llabs(now_ms - item->first) < HOUR_MS;
        }
    }
    return count < RECOVERIES_MAX;
}

enum incident_cause job_failure_news(const struct agent_group *group,
                                     const struct incident_table *table,
                                     const struct incident *open, char detail[SENTENCE_BYTES])
{
    bool is_reported = open != NULL && job_failure_is_message(open);
    if (monitor_has_cause(group, CAUSE_SERVICE_UNSTABLE)) {
        const struct incident *last = find_last_failure(table);
        if (is_reported || last == NULL) {
            return INCIDENT_UNKNOWN;
        }
        sentence_add(detail, "", SUBJECT "keeps failing, last with %s on %s", last->detail,
                     last->from);
        return INCIDENT_FAILED;
    }

    int64_t up_ns = runners_context(group).placement->up_ns;
    if (open == NULL || up_ns == 0 || clock_boottime_ns() - up_ns < WORKING_NS) {
        return INCIDENT_UNKNOWN;
    }
    if (!is_reported) {
        return INCIDENT_RECOVERED; // another agent's entry ends without a message
    }
    if (!may_report_recovery(table)) {
        return INCIDENT_UNKNOWN;
    }
    sentence_add(detail, "", SUBJECT "works again, on %s", actor_link_name(group->agent->link));
    return INCIDENT_RECOVERED;
}

json_t *job_failure_text(const struct agent_group *group, const struct incident *entry)
{
    const struct alert_word job = alert_word(group->settings->name);
    if (entry->cause == INCIDENT_TEST) {
        return json_sprintf("Test from %s%s%s. %s: a command that keeps failing is reported here.",
                            alert_word(entry->from).text, entry->detail[0] != '\0' ? ": " : "",
                            alert_word(entry->detail).text, job.text);
    }

    // The host's name comes last, and one word has no room for both it and the sentence.
    char sentence[sizeof entry->detail];
    const char *name = strrchr(entry->detail, ' ');
    snprintf(sentence, sizeof sentence, "%.*s", (int)(name - entry->detail), entry->detail);
    return json_sprintf("%s: %s%s.", job.text, alert_word(sentence).text, alert_word(name).text);
}
