// SPDX-License-Identifier: MIT
#include "register_text.h"

#include "base/os/clock.h"
#include "base/util/time_units.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

enum { ROW_DOUBTED = 1, ROW_EVENT_PENDING = 2, ROW_AGENT = 4 };
enum { EXTRAS_INDEX = 11 };
enum { ROW_SILENT = 1024, ROW_ACTORD = 2048 };

static bool is_within(json_int_t number, json_int_t max)
{
    return number >= 0 && number <= max;
}

// --- The twelfth element -------------------------------------------------------------------------

// Release 0.6.0 ignores this object. A key that is absent has its default, and so has one with an
// unknown value, so that later releases can add both.
struct extras {
    size_t len;
    char text[768]; // each key follows a comma
};

static void add_number(struct extras *extras, const char *key, int64_t number, int64_t otherwise)
{
    if (number != otherwise) {
        extras->len +=
            (size_t)snprintf(extras->text + extras->len, sizeof extras->text - extras->len,
                             ",\"%s\":%" PRId64, key, number);
    }
}

static void add_word(struct extras *extras, const char *key, const char *word,
                     const char *otherwise)
{
    if (strcmp(word, otherwise) != 0) {
        extras->len +=
            (size_t)snprintf(extras->text + extras->len, sizeof extras->text - extras->len,
                             ",\"%s\":\"%s\"", key, word);
    }
}

static int64_t get_number(const json_t *object, const char *key, int64_t max, int64_t otherwise)
{
    const json_t *value = json_object_get(object, key);
    return json_is_integer(value) && is_within(json_integer_value(value), max)
               ? json_integer_value(value)
               : otherwise;
}

static int get_word(const json_t *object, const char *key, int (*parse)(const char *),
                    int otherwise)
{
    const char *word = json_string_value(json_object_get(object, key));
    const int parsed = word != NULL ? parse(word) : -1;
    return parsed >= 0 ? parsed : otherwise;
}

static void add_timeout(struct extras *extras, const struct register_row *row,
                        const struct shared_timeout *timeout)
{
    const struct observation *observed = &timeout->observed;
    add_number(extras, "age", timeout->age_ms, 0);
    if (!name_is_joined(observed->state)) {
        return;
    }
    add_number(extras, "seen", observed->seen_ms, -1); // shows that there is an observation
    add_word(extras, "state", name_state_text(observed->state), name_state_text(row->state));
    add_word(extras, "word", name_state_text(observed->reported_state),
             name_state_text(observed->state));
    add_word(extras, "reason", name_reason_text(observed->reason), name_reason_text(NAME_EXPIRED));
    add_number(extras, "for", observed->for_s, row->for_s);
    add_number(extras, "slept", observed->slept_s, 0);
    if (observed->has_leave_after) {
        add_number(extras, "waits", observed->leave_after_ms, -1);
    }
    add_number(extras, "session", observed->session, 0);
    add_number(extras, "source", observed->source, 0);
    add_number(extras, "graces", observed->missed_timeouts, 0);
    add_number(extras, "sleepy", observed->may_sleep, 0);
    add_number(extras, "presumed", observed->is_sleep_presumed, 0);
    add_number(extras, "at", timeout->heard_ms, 0);
    add_number(extras, "left", timeout->left_ms, 0);
    add_number(extras, "silent", timeout->silent_ms, 0);
}

static struct shared_timeout get_timeout(const json_t *extras, const struct register_row *row)
{
    struct shared_timeout timeout = {.age_ms = get_number(extras, "age", SHARED_TIMEOUT_MAX_MS, 0)};
    struct observation *observed = &timeout.observed;
    if (json_object_get(extras, "seen") == NULL) {
        return timeout;
    }
    observed->seen_ms = get_number(extras, "seen", REGISTER_TIME_MAX_MS, 0);
    observed->state = (enum name_state)get_word(extras, "state", name_state_parse, (int)row->state);
    observed->reported_state =
        (enum name_state)get_word(extras, "word", name_state_parse, (int)observed->state);
    observed->reason =
        (enum name_reason)get_word(extras, "reason", name_reason_parse, NAME_EXPIRED);
    observed->for_s = (uint32_t)get_number(extras, "for", STATION_FOR_MAX_S, row->for_s);
    observed->slept_s = (uint32_t)get_number(extras, "slept", STATION_FOR_MAX_S, 0);
    const int64_t leave_after_ms = get_number(extras, "waits", LEAVE_AFTER_MAX_MS, -1);
    observed->has_leave_after = leave_after_ms >= 0;
    observed->leave_after_ms = (uint32_t)MAX(leave_after_ms, 0);
    observed->session = (uint32_t)get_number(extras, "session", UINT32_MAX, 0);
    observed->source = (uint16_t)get_number(extras, "source", UINT16_MAX, 0);
    observed->missed_timeouts =
        (uint8_t)get_number(extras, "graces", REGISTER_MISSED_TIMEOUTS_MAX, 0);
    observed->may_sleep = get_number(extras, "sleepy", 1, 0) != 0;
    observed->is_sleep_presumed = get_number(extras, "presumed", 1, 0) != 0;
    timeout.heard_ms = get_number(extras, "at", REGISTER_TIME_MAX_MS, 0);
    timeout.left_ms = get_number(extras, "left", SHARED_TIMEOUT_MAX_MS, 0);
    timeout.silent_ms = get_number(extras, "silent", SHARED_TIMEOUT_MAX_MS, 0);
    return timeout;
}

// The time of a member's last event is in the row itself, where release 0.7.0 has it.
static void add_topic(struct extras *extras, const struct topic_end *topic)
{
    add_number(extras, "count", topic->count, 0);
    add_number(extras, "acked", topic->acked_ms, 0);
    add_number(extras, "joined", topic->is_join, 0);
    add_number(extras, "doubted", topic->is_doubted, 0);
    if (topic->claim.id != 0) {
        char id[17];
        snprintf(id, sizeof id, "%016" PRIx64, topic->claim.id);
        add_word(extras, "claim", id, "");
        add_number(extras, "claimed", topic->claim.made_ms, 0);
        add_number(extras, "sent", topic->claim.sent_ms, 0);
        add_number(extras, "joins", topic->claim.is_join, 0);
    }
}

static struct topic_end get_topic(const json_t *extras, int64_t event_ms)
{
    const char *id = json_string_value(json_object_get(extras, "claim"));
    const uint32_t count = (uint32_t)get_number(extras, "count", UINT32_MAX, 0);
    return (struct topic_end){
        .made_ms = count != 0 ? event_ms : 0,
        .acked_ms = get_number(extras, "acked", REGISTER_TIME_MAX_MS, 0),
        .count = count,
        .is_join = get_number(extras, "joined", 1, 0) != 0,
        .is_doubted = get_number(extras, "doubted", 1, 0) != 0,
        .claim = {.id = id != NULL ? strtoull(id, NULL, 16) : 0,
                  .made_ms = get_number(extras, "claimed", REGISTER_TIME_MAX_MS, 0),
                  .sent_ms = get_number(extras, "sent", REGISTER_TIME_MAX_MS, 0),
                  .is_join = get_number(extras, "joins", 1, 0) != 0}};
}

static const char *const absence_keys[ROW_ABSENCES] = {"away", "before"};

static void add_absence(struct extras *extras, const char *key, const struct absence *absence)
{
    char end[80] = "";
    if (absence->left_ms == 0) {
        return;
    }
    if (!absence->is_open) {
        snprintf(end, sizeof end, ",%" PRId64 ",%" PRId64 ",%" PRIu32 ",\"%s\"", absence->joined_ms,
                 absence->missing_ms, absence->absent_s, absence_cause_text(absence->cause));
    }
    extras->len += (size_t)snprintf(extras->text + extras->len, sizeof extras->text - extras->len,
                                    ",\"%s\":[%" PRId64 ",\"%s\",%" PRIu32 ",%d%s]", key,
                                    absence->left_ms, name_reason_text(absence->reason),
                                    absence->lead_ms, absence->follows_report, end);
}

// Returns false if it is absent or malformed.
static bool get_absence(json_t *array, struct absence *absence)
{
    json_int_t left_ms, lead_ms, follows, joined_ms = 0, missing_ms = 0, absent_s = 0;
    const char *reason_text, *cause = NULL;
    if (json_unpack(array, "[IsII]", &left_ms, &reason_text, &lead_ms, &follows) != 0) {
        return false;
    }
    json_unpack(array, "[IsIIIIIs]", &left_ms, &reason_text, &lead_ms, &follows, &joined_ms,
                &missing_ms, &absent_s, &cause);
    const int reason = name_reason_parse(reason_text);
    if (reason < 0 || left_ms == 0 || !is_within(left_ms, REGISTER_TIME_MAX_MS)) {
        return false;
    }
    if (!is_within(joined_ms, REGISTER_TIME_MAX_MS) ||
        !is_within(missing_ms, REGISTER_TIME_MAX_MS)) {
        return false;
    }
    if (!is_within(lead_ms, UINT32_MAX) || !is_within(absent_s, UINT32_MAX)) {
        return false;
    }
    *absence = (struct absence){.left_ms = left_ms,
                                .lead_ms = (uint32_t)lead_ms,
                                .reason = (enum name_reason)reason,
                                .is_open = cause == NULL,
                                .follows_report = follows != 0};
    if (cause != NULL) {
        absence->joined_ms = joined_ms;
        absence->missing_ms = missing_ms;
        absence->absent_s = (uint32_t)absent_s;
        absence->cause = (enum absence_cause)absence_cause_parse(cause);
    }
    return true;
}

// The key `earlier` has a bit for each absence.
static void add_absences(struct extras *extras, const struct register_row *row)
{
    int earlier = 0;
    for (int i = 0; i < ROW_ABSENCES; i++) {
        add_absence(extras, absence_keys[i], &row->absences[i]);
        if (row->absences[i].began_earlier) {
            earlier |= 1 << i;
        }
    }
    add_number(extras, "earlier", earlier, 0);
}

static void get_absences(const json_t *extras, struct register_row *row)
{
    const int64_t earlier = get_number(extras, "earlier", (1 << ROW_ABSENCES) - 1, 0);
    for (int i = 0; i < ROW_ABSENCES; i++) {
        if (!get_absence(json_object_get(extras, absence_keys[i]), &row->absences[i])) {
            break;
        }
        row->absences[i].began_earlier = (earlier & 1 << i) != 0;
    }
    row->absences[1].is_open = false;
}

// --- Rows ----------------------------------------------------------------------------------------

size_t register_write_row(const struct register_entry *entry, const struct shared_timeout *timeout,
                          char line[ROW_MAX_BYTES])
{
    const struct register_row *row = &entry->row;
    char quoted[2 * REGISTER_NAME_BYTES + 2] = "";
    json_t *name = json_string(entry->name);
    size_t name_len = json_dumpb(name, quoted, sizeof quoted - 1, JSON_ENCODE_ANY);
    json_decref(name);
    const int64_t event_ms = MIN(MAX(row->event_ms, row->topic.made_ms), REGISTER_TIME_MAX_MS);
    const bool is_doubted = row->is_doubted || row->topic.is_doubted || row->topic.claim.id != 0;
    const bool publishes = (row->traits & TRAIT_TOPIC) != 0;
    int flags = is_doubted * ROW_DOUBTED + row->is_event_pending * ROW_EVENT_PENDING +
                publishes * ROW_AGENT + row->is_silent * ROW_SILENT + row->is_actord * ROW_ACTORD;
    struct extras extras = {0};
    add_number(&extras, "ends", row->expired_serial, 0);
    add_number(&extras, "absent", row->absent_s, 0);
    add_word(&extras, "cause", absence_cause_text(row->cause), "");
    add_number(&extras, "traits", row->traits, 0);
    add_number(&extras, "retry", row->retry_s, 0);
    add_number(&extras, "sleeps", row->away_s, 0);
    if (row->has_leave_after) {
        add_number(&extras, "wait", row->leave_after_ms, -1);
    }
    add_topic(&extras, &row->topic);
    add_absences(&extras, row);
    if (timeout != NULL) {
        add_timeout(&extras, row, timeout);
    }
    int len =
        snprintf(line, ROW_MAX_BYTES,
                 "[%s,%" PRId64 ",\"%s\",\"%s\",%" PRIu32 ",%" PRIu32 ",%" PRId64 ",%" PRId64
                 ",%" PRId64 ",%d,%s,{%s}]\n",
                 quoted, row->serial, name_state_text(row->state), name_reason_text(row->reason),
                 row->event_nonce, row->for_s, row->since_ms, row->seen_ms, event_ms, flags,
                 entry->details != NULL ? entry->details : "{}", extras.text + 1);
    return name_len > 0 ? (size_t)len : 0;
}

static bool unpack_row(json_t *array, struct parsed_row *parsed)
{
    const char *name, *state_text, *reason_text;
    json_int_t serial, event_nonce, for_s, times[3], flags;
    json_t *details;
    if (json_unpack(array, "[sIssIIIIIIo]", &name, &serial, &state_text, &reason_text, &event_nonce,
                    &for_s, &times[0], &times[1], &times[2], &flags, &details) != 0) {
        return false;
    }
    int state = name_state_parse(state_text), reason = name_reason_parse(reason_text);
    if (state < 0 || reason < 0 || !register_parse_name(name, strlen(name), parsed->name)) {
        return false;
    }
    if (serial == 0 || !register_is_serial(serial)) {
        return false;
    }
    if (!is_within(event_nonce, UINT32_MAX) || !is_within(for_s, STATION_FOR_MAX_S)) {
        return false;
    }
    for (size_t i = 0; i < sizeof times / sizeof *times; i++) {
        if (!is_within(times[i], REGISTER_TIME_MAX_MS)) {
            return false;
        }
    }
    parsed->row = (struct register_row){.serial = serial,
                                        .since_ms = times[0],
                                        .seen_ms = times[1],
                                        .event_ms = times[2],
                                        .event_nonce = (uint32_t)event_nonce,
                                        .for_s = (uint32_t)for_s,
                                        .state = (enum name_state)state,
                                        .reason = (enum name_reason)reason,
                                        .is_doubted = (flags & ROW_DOUBTED) != 0,
                                        .is_event_pending = (flags & ROW_EVENT_PENDING) != 0,
                                        .is_silent = (flags & ROW_SILENT) != 0,
                                        .is_actord = (flags & (ROW_ACTORD | ROW_AGENT)) != 0};
    const json_t *extras = json_array_get(array, EXTRAS_INDEX);
    parsed->row.absent_s = (uint32_t)get_number(extras, "absent", UINT32_MAX, 0);
    parsed->row.cause =
        (enum absence_cause)get_word(extras, "cause", absence_cause_parse, ABSENCE_UNKNOWN);
    parsed->row.expired_serial = get_number(extras, "ends", REGISTER_SERIAL_MAX, 0);
    parsed->row.topic = get_topic(extras, parsed->row.event_ms);
    parsed->row.traits = (uint16_t)get_number(extras, "traits", UINT16_MAX, 0);
    parsed->row.retry_s = (uint16_t)get_number(extras, "retry", ROW_RETRY_MAX_S, 0);
    parsed->row.away_s = (uint32_t)get_number(extras, "sleeps", STATION_FOR_MAX_S, 0);
    row_set_leave_after(&parsed->row, get_number(extras, "wait", LEAVE_AFTER_MAX_MS, -1));
    // The row of a publisher of release 0.7.0 has only this flag, or bit 3 of the traits too.
    if ((flags & ROW_AGENT) != 0) {
        parsed->row.traits |= TRAIT_TOPIC;
    }
    get_absences(extras, &parsed->row);
    parsed->timeout = get_timeout(extras, &parsed->row);
    return register_parse_details(details, parsed->details) == NULL;
}

bool register_parse_row(const char *line, size_t len, struct parsed_row *parsed)
{
    json_t *array = len <= ROW_MAX_BYTES ? json_loadb(line, len, 0, NULL) : NULL;
    bool is_valid = unpack_row(array, parsed);
    json_decref(array);
    return is_valid;
}

size_t register_write_header(const struct station_header *header, char line[HEADER_MAX_BYTES])
{
    json_t *object = json_pack(
        "{s:s, s:I, s:I, s:b, s:b, s:b, s:b, s:I, s:I}", "node", header->node, "number",
        (json_int_t)header->number, "serial", (json_int_t)header->first_serial, "publishes",
        header->publishes, "asks", header->asks, "shares", header->shares, "old", header->is_old,
        "watch", (json_int_t)header->watches, "delay", (json_int_t)header->leave_after);
    size_t len = json_dumpb(object, line, HEADER_MAX_BYTES - 1, JSON_COMPACT);
    json_decref(object);
    if (len > 0) {
        line[len++] = '\n';
    }
    return len;
}

bool register_parse_header(const char *line, size_t len, struct station_header *header,
                           char node[REGISTER_NAME_BYTES])
{
    json_t *object = len <= HEADER_MAX_BYTES ? json_loadb(line, len, 0, NULL) : NULL;
    const char *name = "";
    json_int_t number = 0, serial = 0;
    int publishes = 0, asks = 0, shares = 0;
    bool is_valid =
        json_unpack(object, "{ss sI sI sb sb sb}", "node", &name, "number", &number, "serial",
                    &serial, "publishes", &publishes, "asks", &asks, "shares", &shares) == 0;
    is_valid = is_valid && register_parse_name(name, strlen(name), node);
    *header = (struct station_header){
        .node = node,
        .number = number,
        .first_serial = serial,
        .publishes = publishes,
        .asks = asks,
        .shares = shares,
        .is_old = shares || json_is_true(json_object_get(object, "old")),
        .watches = (uint32_t)get_number(object, "watch", UINT32_MAX, 0),
        .leave_after = (uint32_t)get_number(object, "delay", UINT32_MAX, 0)};
    json_decref(object);
    return is_valid && register_is_serial(number) && register_is_serial(serial);
}

// --- State topics --------------------------------------------------------------------------------

static int64_t get_time(const json_t *object, const char *key)
{
    int64_t time_ms = utc_parse(json_string_value(json_object_get(object, key)));
    return is_within(time_ms, REGISTER_TIME_MAX_MS) ? time_ms : 0;
}

bool register_parse_state(const void *payload, size_t len, struct register_row *state,
                          char details[REPORT_MAX_BYTES + 1])
{
    json_t *object =
        payload != NULL && len <= STATE_MAX_BYTES ? json_loadb(payload, len, 0, NULL) : NULL;
    *state = (struct register_row){
        .serial = get_number(object, "serial", REGISTER_SERIAL_MAX, 0),
        .since_ms = get_time(object, "since"),
        .seen_ms = get_time(object, "seen"),
        .state = (enum name_state)get_word(object, "state", name_state_parse, NAME_UNKNOWN),
        .reason = (enum name_reason)get_word(object, "reason", name_reason_parse, NAME_RETURNED)};
    const int64_t sleep_s = (get_time(object, "until") - state->seen_ms) / MS_PER_S;
    state->for_s = (uint32_t)get_number(object, "for", STATION_FOR_MAX_S,
                                        MIN(MAX(sleep_s, 0), STATION_FOR_MAX_S));
    if (state->state == NAME_OFFLINE && json_is_true(json_object_get(object, "earlier"))) {
        state->absences[0] = (struct absence){.left_ms = MAX(state->since_ms, 1),
                                              .reason = state->reason,
                                              .is_open = true,
                                              .began_earlier = true};
    }
    // The tags may be a watch's, which must be able to remove them.
    json_t *tags =
        json_pack("{s:O, s:b}", "tags", json_object_get(object, "tags"), "watch_tags", true);
    register_parse_details(tags, details);
    json_decref(tags);
    json_decref(object);
    return name_is_joined(state->state) || state->state == NAME_OFFLINE;
}
