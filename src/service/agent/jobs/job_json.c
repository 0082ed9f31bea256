// SPDX-License-Identifier: MIT
#include "job_json.h"

#include "base/format/exact_json.h"
#include "base/os/clock.h"
#include "base/util/hash.h"
#include "daemon/alerts/alert_changes.h"
#include "daemon/hooks/hook_event.h"
#include "daemon/register/register_query.h"
#include "service/rules/incident.h"
#include "service/rules/service_state.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

// The words are stable.
static const char *const outcomes[JOB_OUTCOMES] = {
    [JOB_FAILED] = "job-failed", [JOB_STOPPED] = "job-stopped", [JOB_MISSED] = "job-missed"};
static const char *const deliveries[JOB_DELIVERIES] = {
    [JOB_UNSENT] = "unsent", [JOB_WAITING] = "pending",     [JOB_SENDING] = "pending",
    [JOB_SENT] = "sent",     [JOB_ABANDONED] = "abandoned",
};

// Each stands between the program and the host.
static const char *const phrases[JOB_OUTCOMES] = {
    [JOB_FAILED] = "failed on",
    [JOB_STOPPED] = "was stopped on",
    [JOB_MISSED] = "was probably missed, as seen from",
};

// --- The state directory -------------------------------------------------------------------------

const char *job_json_text(const json_t *object, const char *key, size_t max_bytes)
{
    const json_t *text = json_object_get(object, key);
    return condition_is_text(text, max_bytes) ? json_string_value(text) : "";
}

bool job_json_read_name(const json_t *object, struct job_name *name)
{
    const json_t *line = json_object_get(object, "line");
    *name = (struct job_name){.line = (uint32_t)json_integer_value(line)};
    snprintf(name->program, sizeof name->program, "%s",
             job_json_text(object, "job", JOB_PROGRAM_MAX));
    return name->program[0] != '\0' && json_is_integer(line);
}

static json_t *encode_entry(const struct job_entry *entry)
{
    const struct job_loss *loss = &entry->loss;
    return json_pack("{ss sI ss ss sI sI si sb ss}", "job", loss->name.program, "line",
                     (json_int_t)loss->name.line, "outcome", outcomes[loss->outcome], "cause",
                     loss->cause, "first", (json_int_t)entry->first_ms, "last",
                     (json_int_t)entry->last_ms, "count", entry->count, "open", entry->is_open,
                     "delivery", deliveries[entry->delivery]);
}

json_t *job_json_encode(const struct job_watch *watch, const struct job_log *log)
{
    json_t *runs = json_array(), *entries = json_array();
    for (int i = 0; i < watch->run_count; i++) {
        const struct job_run *run = &watch->runs[i];
        json_array_append_new(runs, json_pack("{ss ss sI}", "id", run->id, "job", run->name.program,
                                              "line", (json_int_t)run->name.line));
    }
    for (int i = 0; i < log->count; i++) {
        json_array_append_new(entries, encode_entry(&log->list[i]));
    }
    return json_pack("{so so}", "runs", runs, "log", entries);
}

// Returns the member's first position among the words, or -1.
static int find_word(const json_t *object, const char *key, const char *const *words, int count)
{
    const char *word = job_json_text(object, key, JOB_CAUSE_MAX);
    for (int i = 0; i < count; i++) {
        if (strcmp(words[i], word) == 0) {
            return i;
        }
    }
    return -1;
}

static bool decode_entry(const json_t *json, struct job_entry *entry)
{
    const int outcome = find_word(json, "outcome", outcomes, JOB_OUTCOMES);
    const int delivery = find_word(json, "delivery", deliveries, JOB_DELIVERIES);
    const json_int_t count = json_integer_value(json_object_get(json, "count"));
    if (outcome < 0 || delivery < 0) {
        return false;
    }

    *entry = (struct job_entry){.loss.outcome = (enum job_outcome)outcome,
                                .first_ms = incident_time(json_object_get(json, "first")),
                                .last_ms = incident_time(json_object_get(json, "last")),
                                .count = (int)MIN(MAX(count, 1), JOB_REPEATS_MAX),
                                .is_open = json_is_true(json_object_get(json, "open")),
                                .delivery = (enum job_delivery)delivery};
    snprintf(entry->loss.cause, sizeof entry->loss.cause, "%s",
             job_json_text(json, "cause", JOB_CAUSE_MAX));
    return job_json_read_name(json, &entry->loss.name);
}

void job_json_decode_log(const json_t *record, struct job_log *log)
{
    const json_t *entries = json_object_get(record, "log");
    for (size_t i = 0; i < json_array_size(entries) && log->count < JOB_LOG_MAX; i++) {
        if (decode_entry(json_array_get(entries, i), &log->list[log->count])) {
            log->count++;
        }
    }
}

// --- For people ----------------------------------------------------------------------------------

// The hash of the command line must not leave this host, so it has no part in the ID.
static json_t *id_of(const struct job_entry *entry, const char *node)
{
    const uint64_t hash = fnv1a_text(entry->loss.name.program) + murmur_mix(fnv1a_text(node));
    return json_sprintf("%016" PRIx64, murmur_mix(hash + (uint64_t)entry->first_ms));
}

json_t *job_json_summary(const struct job_loss *loss, const char *node)
{
    return json_sprintf("%s %s %s (%s)", alert_word(loss->name.program).text,
                        phrases[loss->outcome], alert_word(node).text,
                        alert_phrase(loss->cause).text);
}

// Returns a new string with the summary and the repeats.
static json_t *describe(const struct job_entry *entry, const char *node)
{
    json_t *summary = job_json_summary(&entry->loss, node);
    if (summary == NULL || entry->count == 1) {
        return summary;
    }
    json_t *text = json_sprintf("%s, %d times so far", json_string_value(summary), entry->count);
    json_decref(summary);
    return text;
}

json_t *job_json_history(const struct job_entry *entry, const char *node)
{
    const struct job_loss *loss = &entry->loss;
    json_t *sent =
        entry->delivery == JOB_UNSENT ? json_null() : json_boolean(entry->delivery == JOB_SENT);
    return json_pack("{so ss ss sn sb ss ss ss sn si sn so so sb}", "id", id_of(entry, node),
                     "began", utc_text(entry->last_ms).text, "from", node, "to", "planned", false,
                     "cause", outcomes[loss->outcome], "resource", loss->name.program, "detail",
                     loss->cause, "outage", "count", entry->count, "epoch", "summary",
                     describe(entry, node), "sent", sent, "abandoned",
                     entry->delivery == JOB_ABANDONED);
}

json_t *job_json_presence(const struct agent_group *group)
{
    struct ranking missing = {0};
    struct name_view view;
    for (struct name_cursor at = {0}; register_walk(group, &at, &view);) {
        if (view.is_missing) {
            ranking_add(&missing, view.name, view.since_ms);
        }
    }
    json_t *names = json_array();
    for (uint32_t i = 0; i < ranking_size(&missing); i++) {
        json_array_append_new(names, json_string(missing.items[i].name));
    }

    const struct name_counts counts = register_count(group);
    return json_pack("{si si si so s[] s[] so*}", "missing", (int)counts.missing, "muted",
                     (int)counts.excused, "total", (int)counts.total, "names", names, "gone",
                     "back", "blind", register_blindness(group) != NULL ? json_true() : NULL);
}

char *job_json_alert(const struct job_entry *entry, const char *group, const char *node,
                     json_t *presence)
{
    json_t *sentence = describe(entry, node);
    if (sentence == NULL) {
        return NULL;
    }
    json_t *text =
        json_sprintf("%s: the job %s.", alert_word(group).text, json_string_value(sentence));
    json_decref(sentence);

    json_t *event = hook_event_new(HOOK_EVENT_ALERT, group, node);
    json_t *body = json_pack("{so so ss ss}", "id", id_of(entry, node), "text", text, "job",
                             entry->loss.name.program, "cause", outcomes[entry->loss.outcome]);
    const bool is_whole = json_object_update_new(event, body) == 0;
    json_object_update(event, presence);
    char *json = is_whole ? exact_json_dumps(event, 0) : NULL;
    json_decref(event);
    return json;
}
