// SPDX-License-Identifier: MIT
#include "report_text.h"

#include "base/util/hash.h"
#include "base/util/utf8.h"

#include <ctype.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

enum { SESSION_MAX_BYTES = 64, SKIPPED_MAX = 8, SKIPPED_NAME_BYTES = 48 };

// The fields that describe a station, in the order in which they make room.
static const char *const detail_keys[] = {"tags", "version", "ip"};
enum { DETAIL_KEYS = sizeof detail_keys / sizeof *detail_keys };

// --- JSON as scripts and firmware write it -------------------------------------------------------

static const char escaped_nul[] = "\\u0000", replacement_character[] = "\\ufffd";

// Copies the string that begins at `*at`. Invalid UTF-8 and control characters become `mark`.
static char *copy_marked(char *out, const char **at, const char *end, const char *mark)
{
    bool is_escaped = true; // so that the first quote does not end the string
    while (*at < end) {
        const uint8_t byte = (uint8_t)(*at)[0];
        size_t len = byte >= ' ' ? utf8_char_len((const uint8_t *)*at, (size_t)(end - *at)) : 0;
        out = len > 0 ? mempcpy(out, *at, len) : stpcpy(out, mark);
        *at += len > 0 ? len : 1;
        if (byte == '"' && !is_escaped) {
            break;
        }
        is_escaped = byte == '\\' && !is_escaped;
    }
    return out;
}

// U+0000 spoils one value and not the whole object, but Jansson rejects it in a key.
static char *copy_string(char *out, const char **at, const char *end)
{
    const char *begin = *at;
    char *behind = copy_marked(out, at, end, escaped_nul);
    while (*at < end && isspace((unsigned char)**at)) {
        ++*at;
    }
    bool is_key = *at < end && **at == ':';
    return is_key ? copy_marked(out, &begin, end, replacement_character) : behind;
}

// printf() and Python write the reading of a failed sensor as nan, inf, NaN or Infinity.
static bool begins_number(const char *at, const char *end)
{
    if (*at == '-' || isdigit((unsigned char)*at)) {
        return true;
    }
    return end - at >= 3 && (strncasecmp(at, "nan", 3) == 0 || strncasecmp(at, "inf", 3) == 0);
}

// Copies a number as a string. That keeps the version 2.10, and the 20 digits of a SIM card, for
// which Jansson would reject the object.
static char *quote_number(char *out, const char **at, const char *end)
{
    *out++ = '"';
    while (*at < end && (isalnum((unsigned char)**at) || strchr("+-.", **at) != NULL)) {
        *out++ = *(*at)++;
    }
    *out++ = '"';
    return out;
}

// Returns the payload's value, in which every number is a string, or NULL.
static json_t *load_report(const char *payload, size_t len)
{
    static const char byte_order_mark[] = "\xef\xbb\xbf";
    char text[REPORT_MAX_BYTES * sizeof escaped_nul], *out = text;
    const char *at = payload, *end = payload + strnlen(payload, len);
    if (len >= strlen(byte_order_mark) &&
        memcmp(at, byte_order_mark, strlen(byte_order_mark)) == 0) {
        at += strlen(byte_order_mark);
    }
    while (at < end) {
        if (*at == '"') {
            out = copy_string(out, &at, end);
        } else if (begins_number(at, end)) {
            out = quote_number(out, &at, end);
        } else {
            *out++ = *at++;
        }
    }
    *out = '\0';
    return json_loads(text, JSON_ALLOW_NUL, NULL);
}

// Returns the text of a string, a number or a boolean, or else NULL.
static const char *text_of(const json_t *value)
{
    if (json_is_boolean(value)) {
        return json_is_true(value) ? "true" : "false";
    }
    const char *text = json_string_value(value);
    return text != NULL && strlen(text) == json_string_length(value) ? text : NULL;
}

static bool is_true(const char *text)
{
    return strcmp(text, "1") == 0 || strcasecmp(text, "true") == 0;
}

static bool is_false(const char *text)
{
    return strcmp(text, "0") == 0 || strcasecmp(text, "false") == 0;
}

// --- Fields --------------------------------------------------------------------------------------

static void skip(json_t *details, const char *name)
{
    if (json_object_get(details, "skipped") == NULL) {
        json_object_set_new(details, "skipped", json_array());
    }
    json_t *skipped = json_object_get(details, "skipped");
    if (json_array_size(skipped) < SKIPPED_MAX) {
        json_array_append_new(skipped, json_string(name));
    }
}

struct reading {
    const json_t *report;
    json_t *details;
};

// Returns NULL for a field that is absent or null.
static json_t *field(const struct reading *r, const char *key)
{
    json_t *value = json_object_get(r->report, key);
    return json_is_null(value) ? NULL : value;
}

// Returns NULL for a field that is absent, or was skipped.
static const char *read_text(const struct reading *r, const char *key)
{
    const json_t *value = field(r, key);
    if (value != NULL && text_of(value) == NULL) {
        skip(r->details, key);
    }
    return text_of(value);
}

// Rounds up. Leaves `*seconds` alone, and returns false, if the field is absent or was skipped.
static bool read_seconds(const struct reading *r, const char *key, uint32_t min, uint32_t max,
                         uint32_t *seconds)
{
    const char *text = read_text(r, key);
    char *end;
    if (text == NULL) {
        return false;
    }
    const double number = strtod(text, &end);
    bool is_number = end != text && end[strspn(end, " \r\n")] == '\0';
    bool is_in_range = number > min - 1.0 && number <= max;
    if (!is_number || !is_in_range) {
        skip(r->details, key);
        return false;
    }
    *seconds = (uint32_t)number;
    *seconds += *seconds < number;
    return true;
}

// Returns 0 only for a field that is absent or was skipped.
static uint32_t read_age(const struct reading *r, const char *key)
{
    uint32_t seconds = 0;
    if (!read_seconds(r, key, 0, UINT32_MAX, &seconds)) {
        return 0;
    }
    return seconds > 0 ? seconds : 1;
}

static bool read_flag(const struct reading *r, const char *key)
{
    const char *text = read_text(r, key);
    if (text == NULL || is_false(text)) {
        return false;
    }
    if (!is_true(text)) {
        skip(r->details, key);
    }
    return is_true(text);
}

static uint32_t read_session(const struct reading *r)
{
    const char *text = read_text(r, "session");
    if (text == NULL) {
        return 0;
    }
    if (strlen(text) > SESSION_MAX_BYTES) {
        skip(r->details, "session");
        return 0;
    }
    uint32_t hash = fnv1a32_text(text);
    return hash != 0 ? hash : 1;
}

// Returns false if the field is unreadable.
static bool read_will(const struct reading *r, struct station_message *message)
{
    const char *text = read_text(r, "gone");
    if (text == NULL) {
        return field(r, "gone") == NULL;
    }
    if (is_false(text)) {
        return true;
    }
    int reason = name_reason_parse(text);
    if (reason != NAME_LOST && reason != NAME_LEFT && reason != NAME_UNHEALTHY) {
        skip(r->details, "gone");
        return false;
    }
    message->state = NAME_OFFLINE;
    message->reason = (enum name_reason)reason;
    return true;
}

static void read_tags(const struct reading *r)
{
    json_t *tags = field(r, "tags");
    if (tags == NULL) {
        return;
    }
    // Lua and PHP write an empty table as an array.
    bool is_empty_array = json_is_array(tags) && json_array_size(tags) == 0;
    if (!json_is_object(tags) && !is_empty_array) {
        skip(r->details, "tags");
        return;
    }
    json_t *kept = json_object();
    for (void *at = json_object_iter(tags); at != NULL; at = json_object_iter_next(tags, at)) {
        const char *key = json_object_iter_key(at);
        const json_t *value = json_object_iter_value(at);
        if (text_of(value) != NULL) {
            json_object_set_new(kept, key, json_string(text_of(value)));
        } else if (!json_is_null(value)) {
            char name[SKIPPED_NAME_BYTES];
            bool fits = snprintf(name, sizeof name, "tags.%s", key) < (int)sizeof name;
            skip(r->details, fits ? name : "tags");
        }
    }
    json_object_set_new(r->details, "tags", kept);
}

// --- Details -------------------------------------------------------------------------------------

// Writes "" for an empty object, and skips the fields for which there is no room.
static void write_details(json_t *details, char text[REPORT_MAX_BYTES + 1])
{
    size_t len = 0;
    if (json_object_size(details) > 0) {
        len = json_dumpb(details, text, REPORT_MAX_BYTES, JSON_COMPACT);
    }
    for (int i = 0; i < DETAIL_KEYS && len > REPORT_MAX_BYTES; i++) {
        if (json_object_del(details, detail_keys[i]) == 0) {
            skip(details, detail_keys[i]);
            len = json_dumpb(details, text, REPORT_MAX_BYTES, JSON_COMPACT);
        }
    }
    text[len <= REPORT_MAX_BYTES ? len : 0] = '\0';
}

static bool is_detail(const char *skipped_name)
{
    for (int i = 0; i < DETAIL_KEYS; i++) {
        if (strncmp(skipped_name, detail_keys[i], strlen(detail_keys[i])) == 0) {
            return true;
        }
    }
    return false;
}

static void copy_skipped(json_t *to, const json_t *from, bool only_details)
{
    const json_t *names = json_object_get(from, "skipped");
    for (size_t i = 0; i < json_array_size(names); i++) {
        const char *name = json_string_value(json_array_get(names, i));
        if (name != NULL && (!only_details || is_detail(name))) {
            skip(to, name);
        }
    }
}

// A station describes itself once for each connection. Its other reports therefore change only
// which of the remaining fields are named as skipped.
static void keep_description(const char *old_text, const json_t *news,
                             char text[REPORT_MAX_BYTES + 1])
{
    json_t *old = json_loads(old_text, 0, NULL), *details = json_copy(old);
    if (details != NULL) {
        json_object_del(details, "skipped");
        copy_skipped(details, old, true);
        copy_skipped(details, news, false);
        write_details(details, text);
        if (text[0] == '\0') {
            snprintf(text, REPORT_MAX_BYTES, "{}");
        }
    }
    json_decref(details);
    json_decref(old);
}

static void read_details(const struct reading *r, const char *old, struct parsed_report *report)
{
    bool describes = false;
    for (int i = 0; i < DETAIL_KEYS; i++) {
        describes |= field(r, detail_keys[i]) != NULL;
    }
    if (describes || old == NULL) {
        json_object_set_new(r->details, "ip", json_string(read_text(r, "ip")));
        json_object_set_new(r->details, "version", json_string(read_text(r, "version")));
        read_tags(r);
        write_details(r->details, report->details);
        return;
    }
    // A will says nothing about the fields of reports, which may explain the leave.
    bool may_correct =
        report->message.state != NAME_OFFLINE && strstr(old, "\"skipped\":[") != NULL;
    if (may_correct || json_object_size(r->details) > 0) {
        keep_description(old, r->details, report->details);
    }
}

static bool is_object_of_strings(json_t *object)
{
    for (void *at = json_object_iter(object); at != NULL; at = json_object_iter_next(object, at)) {
        if (!json_is_string(json_object_iter_value(at))) {
            return false;
        }
    }
    return json_is_object(object);
}

const char *register_parse_details(json_t *object, char details[REPORT_MAX_BYTES + 1])
{
    const char *ip = NULL, *version = NULL;
    json_t *tags = NULL;
    details[0] = '\0';
    if (json_unpack(object, "{s?s s?s s?o}", "ip", &ip, "version", &version, "tags", &tags) != 0) {
        return "`ip` and `version` must be strings";
    }
    if (tags != NULL && !is_object_of_strings(tags)) {
        return "`tags` must be an object of strings";
    }
    json_t *kept = json_pack("{s:s*, s:s*, s:O*}", "ip", ip, "version", version, "tags", tags);
    json_object_set_new(kept, "topic", json_string(text_of(json_object_get(object, "topic"))));
    static const char *const flags[] = {"watch_tags", MARK_STALE, MARK_CLEARED, MARK_WILLS_ONLY};
    for (size_t i = 0; i < sizeof flags / sizeof *flags; i++) {
        if (json_is_true(json_object_get(object, flags[i]))) {
            json_object_set_new(kept, flags[i], json_true());
        }
    }
    copy_skipped(kept, object, false);
    write_details(kept, details);
    json_decref(kept);
    return NULL;
}

// --- Messages ------------------------------------------------------------------------------------

const char *register_parse_report(const void *payload, size_t len, const char *old_details,
                                  struct parsed_report *report)
{
    report->details[0] = '\0';
    if (len > REPORT_MAX_BYTES) {
        return "the payload must have at most 1024 bytes";
    }
    json_t *object = len > 0 ? load_report(payload, len) : NULL;
    if (!json_is_object(object)) {
        json_decref(object);
        return "the payload must be a JSON object";
    }
    const struct reading r = {.report = object, .details = json_object()};
    const char *probe = text_of(field(&r, "actord-probe"));
    struct station_message *message = &report->message;
    report->probe_ns = probe != NULL ? strtoll(probe, NULL, 10) : 0;
    *message = (struct station_message){.for_s = STATION_FOR_DEFAULT_S};
    read_seconds(&r, "for", 1, STATION_FOR_MAX_S, &message->for_s);
    message->has_wait =
        read_seconds(&r, "wait", 0, LEAVE_AFTER_MAX_MS / MS_PER_S, &message->wait_s);
    message->state = read_flag(&r, "asleep") ? NAME_ASLEEP : NAME_ONLINE;
    message->session = read_session(&r);
    message->ages.uptime_s = read_age(&r, "uptime");
    message->ages.running_s = read_age(&r, "running");
    message->is_later = message->ages.uptime_s == 0 && message->ages.running_s == 0;
    bool is_readable = read_will(&r, message);
    read_details(&r, old_details, report);
    json_decref(r.details);
    json_decref(object);
    return is_readable ? NULL : "`gone` must be lost, left or unhealthy";
}
