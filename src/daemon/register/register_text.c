// SPDX-License-Identifier: MIT
#include "register_text.h"

#include "util/utf8.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>

enum { ROW_DOUBTED = 1, ROW_OWES_EVENT = 2, ROW_AGENT = 4, ROW_REPEAT = 8 };
enum { ROW_SILENT = 1024, ROW_ACTORD = 2048 };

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

// --- Rows ----------------------------------------------------------------------------------------

size_t register_write_row(const struct register_entry *entry, char line[ROW_MAX_BYTES])
{
    const struct register_row *row = &entry->row;
    char quoted[2 * REGISTER_NAME_BYTES + 2] = "";
    json_t *name = json_string(entry->name);
    size_t name_len = json_dumpb(name, quoted, sizeof quoted - 1, JSON_ENCODE_ANY);
    json_decref(name);
    int flags = row->is_doubted * ROW_DOUBTED + row->owes_event * ROW_OWES_EVENT +
                row->is_agent * ROW_AGENT + row->is_repeat * ROW_REPEAT +
                row->is_silent * ROW_SILENT + row->is_actord * ROW_ACTORD;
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
                                        .is_silent = (flags & ROW_SILENT) != 0,
                                        .is_actord = (flags & ROW_ACTORD) != 0,
                                        .is_agent = (flags & ROW_AGENT) != 0};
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
