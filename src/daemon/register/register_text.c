// SPDX-License-Identifier: MIT
#include "register_text.h"

#include "util/hash.h"
#include "util/utf8.h"

#include <ctype.h>
#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

enum { SESSION_MAX_BYTES = 64 };
enum { ROW_DOUBTED = 1, ROW_OWES_EVENT = 2, ROW_AGENT = 4, ROW_REPEAT = 8 };

// Brokers close the connection of a client that has these characters in a topic.
static bool is_forbidden_in_name(uint32_t code)
{
    bool is_control = code < 0x20 || (code >= 0x7f && code < 0xa0);
    bool is_noncharacter = (code & 0xfffe) == 0xfffe || (code >= 0xfdd0 && code <= 0xfdef);
    return is_control || is_noncharacter;
}

bool register_parse_name(const char *text, size_t len, char name[REGISTER_NAME_BYTES])
{
    if (len == 0 || len >= REGISTER_NAME_BYTES) {
        return false;
    }
    memcpy(name, text, len);
    name[len] = '\0';
    for (size_t at = 0; at < len;) {
        uint32_t code;
        if (utf8_char_len((const uint8_t *)name + at, len - at) == 0) {
            return false;
        }
        at += utf8_decode(name + at, &code);
        if (is_forbidden_in_name(code)) {
            return false;
        }
    }
    return strpbrk(name, "/+#") == NULL;
}

// --- Reports -------------------------------------------------------------------------------------

static bool is_object_of_strings(json_t *object)
{
    for (void *at = json_object_iter(object); at != NULL; at = json_object_iter_next(object, at)) {
        if (!json_is_string(json_object_iter_value(at))) {
            return false;
        }
    }
    return json_is_object(object);
}

static const char *parse_details(json_t *object, char details[REPORT_MAX_BYTES + 1])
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
    if (ip == NULL && version == NULL && tags == NULL) {
        return NULL;
    }
    json_t *kept = json_pack("{s:s*, s:s*, s:O*}", "ip", ip, "version", version, "tags", tags);
    size_t len = json_dumpb(kept, details, REPORT_MAX_BYTES, JSON_COMPACT);
    details[len <= REPORT_MAX_BYTES ? len : 0] = '\0';
    json_decref(kept);
    return NULL;
}

static const char *parse_will(const json_t *gone, struct station_message *message)
{
    int reason = json_is_string(gone) ? name_reason_parse(json_string_value(gone)) : -1;
    if (reason != NAME_LOST && reason != NAME_LEFT && reason != NAME_UNHEALTHY) {
        return "`gone` must be lost, left or unhealthy";
    }
    message->state = NAME_OFFLINE;
    message->reason = (enum name_reason)reason;
    return NULL;
}

static const char *parse_message(const json_t *object, struct station_message *message)
{
    const json_t *session = json_object_get(object, "session");
    const json_t *promise = json_object_get(object, "for");
    const json_t *asleep = json_object_get(object, "asleep");
    const json_t *gone = json_object_get(object, "gone");
    double seconds = promise != NULL ? json_number_value(promise) : STATION_FOR_DEFAULT_S;
    if (seconds <= 0 || seconds > STATION_FOR_MAX_S) {
        return "`for` must be a number of seconds above 0 and up to 604800";
    }
    if (asleep != NULL && !json_is_boolean(asleep)) {
        return "`asleep` must be true or false";
    }
    *message = (struct station_message){.state = json_is_true(asleep) ? NAME_ASLEEP : NAME_ONLINE,
                                        .for_s = (uint32_t)seconds};
    message->for_s += message->for_s < seconds; // rounded up
    if (session != NULL) {
        if (!json_is_string(session) || json_string_length(session) > SESSION_MAX_BYTES) {
            return "`session` must be a string of up to 64 bytes";
        }
        uint32_t hash = fnv1a32_text(json_string_value(session));
        message->session = hash != 0 ? hash : 1;
    }
    return gone != NULL ? parse_will(gone, message) : NULL;
}

const char *register_parse_report(const void *payload, size_t len, struct parsed_report *report)
{
    if (len > REPORT_MAX_BYTES) {
        return "the payload must have at most 1024 bytes";
    }
    json_t *object = len > 0 ? json_loadb(payload, len, 0, NULL) : NULL;
    const char *error = "the payload must be a JSON object";
    if (json_is_object(object)) {
        report->probe_ns = json_integer_value(json_object_get(object, "actord-probe"));
        error = parse_message(object, &report->message);
    }
    if (error == NULL) {
        error = parse_details(object, report->details);
    }
    json_decref(object);
    return error;
}

static bool is_will_word(const char *text, size_t len)
{
    static const char *const words[] = {"offline", "lost", "disconnected"};
    while (len > 0 && isspace((unsigned char)text[len - 1])) {
        len--;
    }
    for (size_t i = 0; i < sizeof words / sizeof *words; i++) {
        if (strlen(words[i]) == len && strncasecmp(text, words[i], len) == 0) {
            return true;
        }
    }
    return false;
}

bool register_is_device_will(const void *payload, size_t len)
{
    if (len == 0 || len > REPORT_MAX_BYTES) {
        return false;
    }
    json_t *object = json_loadb(payload, len, 0, NULL);
    const char *state = json_string_value(json_object_get(object, "state"));
    bool is_will = state != NULL ? strcasecmp(state, "offline") == 0 : is_will_word(payload, len);
    json_decref(object);
    return is_will;
}

// --- Rows ----------------------------------------------------------------------------------------

size_t register_write_row(const struct register_entry *entry, char line[ROW_MAX_BYTES])
{
    const struct register_row *row = &entry->row;
    char quoted[2 * REGISTER_NAME_BYTES + 2] = "";
    json_t *name = json_string(entry->name);
    size_t name_len = json_dumpb(name, quoted, sizeof quoted - 1, JSON_ENCODE_ANY);
    json_decref(name);
    int flags = row->is_doubted * ROW_DOUBTED + row->owes_event * ROW_OWES_EVENT +
                row->is_agent * ROW_AGENT + row->is_repeat * ROW_REPEAT;
    int len =
        snprintf(line, ROW_MAX_BYTES,
                 "[%s,%" PRId64 ",\"%s\",\"%s\",%" PRIu32 ",%" PRIu32 ",%" PRId64 ",%" PRId64
                 ",%" PRId64 ",%d,%s]\n",
                 quoted, row->serial, name_state_text(row->state), name_reason_text(row->reason),
                 row->session, row->for_s, row->since_ms, row->seen_ms, row->known_ms, flags,
                 entry->details != NULL ? entry->details : "{}");
    return name_len > 0 ? (size_t)len : 0;
}

static bool is_within(json_int_t number, json_int_t max)
{
    return number >= 0 && number <= max;
}

static bool unpack_row(json_t *array, struct parsed_row *parsed)
{
    const char *name, *state_text, *reason_text;
    json_int_t serial, session, for_s, times[3], flags;
    json_t *details;
    if (json_unpack(array, "[sIssIIIIIIo]", &name, &serial, &state_text, &reason_text, &session,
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
    if (!is_within(session, UINT32_MAX) || !is_within(for_s, STATION_FOR_MAX_S)) {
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
                                        .known_ms = times[2],
                                        .session = (uint32_t)session,
                                        .for_s = (uint32_t)for_s,
                                        .state = (enum name_state)state,
                                        .reason = (enum name_reason)reason,
                                        .is_doubted = (flags & ROW_DOUBTED) != 0,
                                        .owes_event = (flags & ROW_OWES_EVENT) != 0,
                                        .is_repeat = (flags & ROW_REPEAT) != 0,
                                        .is_agent = (flags & ROW_AGENT) != 0};
    return parse_details(details, parsed->details) == NULL;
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
    json_t *object =
        json_pack("{s:s, s:I, s:I, s:b, s:b, s:b}", "node", header->node, "number",
                  (json_int_t)header->number, "serial", (json_int_t)header->first_serial,
                  "publishes", header->publishes, "asks", header->asks, "shares", header->shares);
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
    json_decref(object);
    *header = (struct station_header){node, number, serial, publishes, asks, shares};
    return is_valid && register_is_serial(number) && register_is_serial(serial);
}
