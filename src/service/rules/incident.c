// SPDX-License-Identifier: MIT
#include "incident.h"

#include "base/util/hash.h"
#include "base/util/time_units.h"
#include "base/util/utf8.h"
#include "daemon/verdict/rules/verdict.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define TIME_MAX_MS 253402300799999    // the end of the year 9999
#define AFTER_MAX_MS (2 * TIME_MAX_MS) // leaves room after the latest date

enum { REPEAT_MS = 600000, REPEATS_MAX = 1000000 };
// No more entries from a clock that is ahead may displace others.
enum { FUTURE_ENTRIES_MAX = INCIDENTS_MAX / 10 };

static const struct {
    const char *code; // stable
    bool is_planned;
    const char *phrase; // follows the host's name
} causes[INCIDENT_CAUSES] = {
    [INCIDENT_UNKNOWN] = {"unknown", false, "stopped leading for an unknown cause"},
    [INCIDENT_SILENT] = {"silent", false, "went silent"},
    [INCIDENT_AGENT_CRASHED] = {"agent-crashed", false, "lost its agent to a crash or a kill"},
    [INCIDENT_REBOOTED] = {"rebooted", false, "went down without a shutdown, and has rebooted"},
    [INCIDENT_LEASE_LOST] = {"lease-lost", false, "was cut off or stalled, and lost its lease"},
    [INCIDENT_PARTITION] = {"partition", false, "met a second leader, and stepped down"},
    [INCIDENT_SERVICE_FAILED] = {"service-failed", false, "had a failure of the service"},
    [INCIDENT_CHECK_FAILED] = {"check-failed", false, "failed a health check"},
    [INCIDENT_RUNNER_LOST] = {"runner-lost", false, "had a frozen or missing runner"},
    [INCIDENT_RUNNER_STOPPED] = {"runner-stopped", true, "ended its runner"},
    [INCIDENT_AGENT_STOPPED] = {"agent-stopped", true, "stopped or reconfigured its agent"},
    [INCIDENT_DISABLED] = {"disabled", true, "was disabled"},
    [INCIDENT_PREFERRED] = {"preferred", true, "gave way to a preferred host"},
    [INCIDENT_WATCHDOG] = {"watchdog", false, "was reset by its watchdog"},
    [INCIDENT_FAILED] = {"failed", false, "found that the group has failed"},
    [INCIDENT_RECOVERED] = {"recovered", false, "found that the group works again"},
    [INCIDENT_REDUNDANCY_LOST] = {"redundancy-lost", false, "found the redundancy reduced"},
    [INCIDENT_REDUNDANCY_RESTORED] = {"redundancy-restored", false,
                                      "found the redundancy restored"},
    [INCIDENT_SHARD_FAILED] = {"shard-failed", false, "found a failing shard"},
    [INCIDENT_SHARD_RECOVERED] = {"shard-recovered", false, "found that no shard fails any more"},
    [INCIDENT_TEST] = {"test", true, "sent a test notification"},
    [INCIDENT_MOVE] = {"move", true, "handed over on request"},
    [INCIDENT_DRILL] = {"drill", true, "handed over for a drill"},
    [INCIDENT_RESTART] = {"restart", true, "got the order to restart the service"},
    [INCIDENT_STOP] = {"stop", true, "got the order to stop the service"},
    [INCIDENT_START] = {"start", true, "got the order to start the service"},
    [INCIDENT_PAUSE] = {"pause", true, "got the order to pause"},
    [INCIDENT_RESUME] = {"resume", true, "got the order to resume"},
};

const char *incident_code(enum incident_cause cause)
{
    return causes[cause].code;
}

bool incident_is_planned(enum incident_cause cause)
{
    return causes[cause].is_planned;
}

void incident_copy_text(char *to, size_t size, const char *text)
{
    size_t used = 0, step, len = text != NULL ? strnlen(text, size - 1) : 0;
    while (used < len && (step = utf8_char_len((const uint8_t *)text + used, len - used)) > 0) {
        memmove(to + used, text + used, step);
        used += step;
    }
    to[used] = '\0';
}

// --- Time ----------------------------------------------------------------------------------------

// Whether no host has seen the role end, so that only its last stored time of life dates that.
static bool is_estimated(const struct incident *incident)
{
    if (incident->cause > INCIDENT_REBOOTED || incident->outage_ms >= 0) {
        return false;
    }
    return incident->alive_ms > 0;
}

// A crashed agent is normally restarted at once, so its start is the better estimate.
static bool is_prompt_restart(const struct incident *incident)
{
    return is_estimated(incident) && incident->cause == INCIDENT_AGENT_CRASHED &&
           incident->time_ms - incident->alive_ms < INCIDENT_ALIVE_MS;
}

json_int_t incident_began_ms(const struct incident *incident)
{
    if (is_estimated(incident) && !is_prompt_restart(incident)) {
        return incident->alive_ms;
    }
    return incident->time_ms;
}

// Returns a negative number if the outage is unknown or has not ended.
static json_int_t total_outage_ms(const struct incident *incident)
{
    if (incident->to[0] == '\0' || is_prompt_restart(incident)) {
        return -1;
    }
    if (incident->outage_ms >= 0 || incident->up_ms == 0) {
        return incident->outage_ms;
    }
    // Without a time of life, such an entry is dated at the next start.
    if (incident->cause <= INCIDENT_REBOOTED && incident->alive_ms == 0) {
        return -1;
    }
    return incident->up_ms - incident_began_ms(incident);
}

static json_int_t position_ms(const struct incident *incident)
{
    json_int_t time_ms = incident_began_ms(incident);
    return MAX(time_ms, incident->after_ms);
}

json_int_t incident_after(const struct incident_table *table, int64_t began_ns)
{
    FOR_INCIDENTS (item, table) {
        if (item->learned_ns <= began_ns) {
            return MIN(position_ms(item) + 1, AFTER_MAX_MS);
        }
    }
    return 0;
}

// --- Merging -------------------------------------------------------------------------------------

// The ends of a host's roles form one series, and its other incidents one for each cause.
static bool is_same_series(const struct incident *a, const struct incident *b)
{
    if (a->ends_role != b->ends_role || strcmp(a->from, b->from) != 0) {
        return false;
    }
    return a->ends_role || a->cause == b->cause;
}

struct incident *incident_find(const struct incident_table *table, const struct incident *wanted)
{
    FOR_INCIDENTS (item, table) {
        if (item->first <= wanted->last && wanted->first <= item->last &&
            is_same_series(item, wanted)) {
            return item;
        }
    }
    return NULL;
}

void incident_collapse(const struct incident_table *table, struct incident *incident)
{
    const struct incident *previous = NULL;
    FOR_INCIDENTS (item, table) {
        if (is_same_series(item, incident) && (previous == NULL || item->last > previous->last)) {
            previous = item;
        }
    }
    if (previous == NULL || previous->cause != incident->cause ||
        incident->cause >= INCIDENT_MOVE) {
        return;
    }
    if (previous->last >= incident->last ||
        llabs(incident->time_ms - previous->time_ms) > REPEAT_MS) {
        return;
    }
    if (strcmp(previous->resource, incident->resource) == 0 &&
        strcmp(previous->detail, incident->detail) == 0) {
        incident->first = previous->first;
        incident->count = MIN(previous->count + 1, REPEATS_MAX);
    }
}

// A host that was away may take itself for the successor, so the earliest one stands.
static bool has_better_successor(const struct incident *a, const struct incident *b)
{
    if (a->next == b->next) {
        return a->outage_ms > b->outage_ms;
    }
    return b->next == 0 || (a->next != 0 && a->next < b->next);
}

// A small packet shortens a text, so the longer one is better.
static int compare_texts(const char *a, const char *b)
{
    return strlen(a) != strlen(b) ? (int)strlen(a) - (int)strlen(b) : strcmp(a, b);
}

static bool has_better_cause(const struct incident *a, const struct incident *b)
{
    if (a->cause != b->cause) {
        return a->cause > b->cause;
    }
    int by_detail = compare_texts(a->detail, b->detail);
    return (by_detail != 0 ? by_detail : compare_texts(a->resource, b->resource)) > 0;
}

static void absorb(struct incident *into, const struct incident *old)
{
    json_int_t first = MIN(into->first, old->first);
    if (old->last > into->last) {
        *into = *old;
    } else if (old->last == into->last) {
        if (has_better_cause(old, into)) {
            into->cause = old->cause;
            memcpy(into->resource, old->resource, sizeof into->resource);
            memcpy(into->detail, old->detail, sizeof into->detail);
        }
        if (old->next == into->next) {
            into->up_ms = MAX(into->up_ms, old->up_ms);
        } else if (!has_better_successor(into, old)) {
            into->up_ms = old->up_ms;
        }
        if (has_better_successor(old, into)) {
            into->next = old->next;
            into->outage_ms = old->outage_ms;
            memcpy(into->to, old->to, sizeof into->to);
        }
        into->time_ms = MIN(into->time_ms, old->time_ms);
        into->count = MAX(into->count, old->count);
        into->is_sent |= old->is_sent;
        into->after_ms = MAX(into->after_ms, old->after_ms);
        into->alive_ms = MAX(into->alive_ms, old->alive_ms);
        into->is_undelivered |= old->is_undelivered;
        into->has_left |= old->has_left;
        into->ticket = old->ticket;
        into->is_abandoned = old->is_abandoned;
        into->learned_ns = old->learned_ns;
    }
    into->first = first;
}

// All hosts must drop the same entry from a full table, so the order of arrival decides no tie.
static bool is_older(const struct incident *a, const struct incident *b)
{
    if (position_ms(a) != position_ms(b)) {
        return position_ms(a) < position_ms(b);
    }
    if (incident_began_ms(a) != incident_began_ms(b)) {
        return incident_began_ms(a) < incident_began_ms(b);
    }
    if (a->last != b->last) {
        return a->last < b->last;
    }
    if (a->ends_role != b->ends_role) {
        return b->ends_role;
    }
    return a->cause != b->cause ? a->cause < b->cause : strcmp(a->from, b->from) < 0;
}

// Returns the entry that an overfull table drops.
static struct incident *find_surplus(const struct incident_table *table,
                                     const struct incident *added)
{
    struct incident *oldest = table->list, *oldest_future = table->list;
    int future = 0;
    FOR_INCIDENTS (item, table) {
        // A wrong clock must not cost a notification.
        if (item == added && !item->is_sent) {
            continue;
        }
        oldest = item;
        if (table->horizon_ms != 0 && item->time_ms > table->horizon_ms) {
            oldest_future = item;
            future++;
        }
    }
    return future > FUTURE_ENTRIES_MAX ? oldest_future : oldest;
}

static void remove_entry(struct incident_table *table, struct incident *entry)
{
    table->count--;
    memmove(entry, entry + 1, (size_t)(table->list + table->count - entry) * sizeof *entry);
}

struct incident *incident_merge(struct incident_table *table, const struct incident *account)
{
    struct incident merged = *account, *old;
    struct incident *list = reallocarray(table->list, (size_t)table->count + 1, sizeof *list);
    if (list == NULL) {
        return NULL;
    }
    table->list = list;
    while ((old = incident_find(table, &merged)) != NULL) {
        absorb(&merged, old);
        remove_entry(table, old);
    }
    int at = table->count;
    for (; at > 0 && is_older(&list[at - 1], &merged); at--) {
        list[at] = list[at - 1];
    }
    list[at] = merged;
    if (++table->count <= INCIDENTS_MAX) {
        return &list[at];
    }
    remove_entry(table, find_surplus(table, &list[at]));
    list[INCIDENTS_MAX] = merged; // the result, if the new entry itself was dropped
    struct incident *entry = incident_find(table, &merged);
    return entry != NULL ? entry : &list[INCIDENTS_MAX];
}

static uint32_t hash_numbers(uint64_t hash, const json_int_t *numbers, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        hash = murmur_mix(hash + (uint64_t)numbers[i]);
    }
    return (uint32_t)hash;
}

uint32_t incident_hash(const struct incident *incident)
{
    const json_int_t numbers[] = {incident->first,   incident->last,      incident->next,
                                  incident->time_ms, incident->outage_ms, incident->is_sent};
    return hash_numbers(fnv1a_text(incident_code(incident->cause)), numbers,
                        sizeof numbers / sizeof *numbers);
}

uint32_t incident_extra_hash(const struct incident *incident)
{
    const json_int_t numbers[] = {incident->after_ms, incident->alive_ms, incident->up_ms,
                                  incident->is_undelivered};
    return hash_numbers(incident_hash(incident), numbers, sizeof numbers / sizeof *numbers);
}

// --- JSON ----------------------------------------------------------------------------------------

#define ENCODING "IIIII i bb sssss"

// The positions of the optional members.
enum { AT_AFTER = 13, AT_ALIVE, AT_UP, AT_UNDELIVERED, AT_LEFT };

json_t *incident_encode(const struct incident *incident)
{
    return json_pack("[" ENCODING " IIIbo*]", incident->first, incident->last, incident->next,
                     incident->time_ms, incident->outage_ms, incident->count, incident->ends_role,
                     incident->is_sent, incident_code(incident->cause), incident->from,
                     incident->to, incident->resource, incident->detail, incident->after_ms,
                     incident->alive_ms, incident->up_ms, incident->is_undelivered,
                     incident->has_left ? json_true() : NULL);
}

json_int_t incident_position(const json_t *json)
{
    json_int_t time_ms = json_integer_value(json);
    return time_ms >= 0 && time_ms <= AFTER_MAX_MS ? time_ms : 0;
}

json_int_t incident_time(const json_t *json)
{
    json_int_t time_ms = incident_position(json);
    return time_ms <= TIME_MAX_MS - INCIDENT_ALIVE_MS ? time_ms : 0;
}

bool incident_decode(json_t *json, struct incident *incident)
{
    const char *code, *from, *to, *resource, *detail;
    int ends_role, is_sent;
    *incident = (struct incident){0};
    if (json_unpack(json, "[" ENCODING "]", &incident->first, &incident->last, &incident->next,
                    &incident->time_ms, &incident->outage_ms, &incident->count, &ends_role,
                    &is_sent, &code, &from, &to, &resource, &detail) != 0) {
        return false;
    }
    for (enum incident_cause cause = 0; cause < INCIDENT_CAUSES; cause++) {
        if (strcmp(code, causes[cause].code) == 0) {
            incident->cause = cause;
        }
    }
    incident->ends_role = ends_role;
    incident->is_sent = is_sent;
    incident->after_ms = incident_position(json_array_get(json, AT_AFTER));
    incident->alive_ms = incident_time(json_array_get(json, AT_ALIVE));
    incident->up_ms = incident_time(json_array_get(json, AT_UP));
    incident->is_undelivered = json_is_true(json_array_get(json, AT_UNDELIVERED));
    incident->has_left = json_is_true(json_array_get(json, AT_LEFT));
    incident->time_ms = MIN(MAX(incident->time_ms, 0), TIME_MAX_MS);
    incident->outage_ms = MIN(MAX(incident->outage_ms, -1), INT64_MAX / 2 / NS_PER_MS);
    incident->count = MIN(MAX(incident->count, 1), REPEATS_MAX);
    incident_copy_text(incident->from, sizeof incident->from, from);
    incident_copy_text(incident->to, sizeof incident->to, to);
    incident_copy_text(incident->resource, sizeof incident->resource, resource);
    incident_copy_text(incident->detail, sizeof incident->detail, detail);
    return incident->first >= 0 && incident->first <= incident->last;
}

static const char *or_null(const char *text)
{
    return text[0] != '\0' ? text : NULL;
}

json_t *incident_to_json(const struct incident *incident, const char *began)
{
    char summary[SENTENCE_BYTES] = "", about[SENTENCE_BYTES] = "";
    double outage_s = (double)total_outage_ms(incident) / 1000;
    bool has_outage = outage_s >= 0;
    const char *phrase = causes[incident->cause].phrase;
    if (incident->cause == INCIDENT_STOP && incident->ends_role) {
        phrase = "stopped the service as ordered"; // the order has an entry of its own
    }
    if (incident->cause == INCIDENT_LEASE_LOST && !incident->ends_role && has_outage) {
        phrase = "was cut off or stalled, and stopped the service as its lease ran out";
    }
    // That proves no orderly stop: the leave may be that of a process which has followed a crash.
    if (incident->cause == INCIDENT_UNKNOWN && incident->has_left) {
        phrase = "left the group";
    }
    sentence_add(summary, "", "%s %s", incident->from, phrase);
    sentence_add(about, "", "%s", incident->resource);
    if (incident->detail[0] != '\0') {
        sentence_add(about, ": ", "%s", incident->detail);
    }
    if (about[0] != '\0') {
        sentence_add(summary, " ", "(%s)", about);
    }
    if (incident->to[0] != '\0') {
        sentence_add(summary, "; ", "%s %s", incident->to,
                     strcmp(incident->to, incident->from) == 0 ? "leads again" : "took over");
    }
    if (has_outage) {
        sentence_add(summary, " ", "after %s%.1f s", is_estimated(incident) ? "at most " : "",
                     outage_s);
    }
    if (incident->count > 1) {
        sentence_add(summary, "; ", "%d times so far", incident->count);
    }
    json_t *id = json_sprintf("%lld-%08x", incident->last, fnv1a32_text(incident->from));
    return json_pack("{s:o, s:s, s:s, s:s?, s:b, s:s, s:s?, s:s?, s:o?, s:i, s:o?, s:s}", "id", id,
                     "began", began, "from", incident->from, "to", or_null(incident->to), "planned",
                     causes[incident->cause].is_planned, "cause", incident_code(incident->cause),
                     "resource", or_null(incident->resource), "detail", or_null(incident->detail),
                     "outage", has_outage ? json_real(outage_s) : NULL, "count", incident->count,
                     "epoch", incident->ends_role ? json_integer(incident->last) : NULL, "summary",
                     summary);
}
