// SPDX-License-Identifier: MIT
#include "journal_line.h"

#include "presence/stations/station_absence.h"

#include <ctype.h>
#include <inttypes.h>
#include <jansson.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

enum { CHANGE_STATION = 1, CHANGE_INITIAL = 2, CHANGE_RECORDED = 4 };
enum { ABSENCE_LAST = 4, ABSENCE_OPEN = 8, ABSENCE_EARLIER = 16 }; // beside the first two of those

static const char *const beginnings[JOURNAL_UNREADABLE] = {
    [JOURNAL_JOIN] = "[\"join\",",       [JOURNAL_LEAVE] = "[\"leave\",",
    [JOURNAL_REMOVAL] = "[\"removal\",", [JOURNAL_MEMBER_ROW] = "[\"member\",",
    [JOURNAL_MISSING] = "[\"missing\",", [JOURNAL_STATION_ROW] = "[\"station\",",
    [JOURNAL_HEARING] = "[\"hearing\",", [JOURNAL_RECEIVER] = "[\"receiver\",",
    [JOURNAL_HEADER] = "[\"format\",",   [JOURNAL_ABSENCE] = "[\"absence\",",
};
static const char ending[] = "]\n";

static enum journal_type row_type(enum journal_source source)
{
    return source == JOURNAL_STATIONS ? JOURNAL_STATION_ROW : JOURNAL_MEMBER_ROW;
}

// --- Reading -------------------------------------------------------------------------------------

bool journal_take_line(struct journal_text *rest, struct journal_text *line)
{
    const char *end = rest->len > 0 ? memchr(rest->bytes, '\n', rest->len) : NULL;
    if (end == NULL) {
        return false;
    }
    *line = (struct journal_text){rest->bytes, (size_t)(end - rest->bytes) + 1};
    rest->bytes += line->len;
    rest->len -= line->len;
    return true;
}

enum journal_type journal_line_type(struct journal_text line)
{
    if (line.len > JOURNAL_LINE_MAX_BYTES) {
        return JOURNAL_UNREADABLE;
    }
    for (int type = 0; type < JOURNAL_UNREADABLE; type++) {
        size_t len = strlen(beginnings[type]);
        if (line.len >= len + strlen(ending) && memcmp(line.bytes, beginnings[type], len) == 0) {
            return (enum journal_type)type;
        }
    }
    return JOURNAL_UNREADABLE;
}

static json_t *load(struct journal_text line, enum journal_type type)
{
    return journal_line_type(line) == type ? json_loadb(line.bytes, line.len, 0, NULL) : NULL;
}

static bool is_about_name(enum journal_type type)
{
    return journal_is_change(type) || type == JOURNAL_MISSING;
}

static bool is_time(json_int_t time_ms)
{
    return time_ms >= 0 && time_ms <= REGISTER_TIME_MAX_MS;
}

static bool copy_text(char *to, size_t size, const char *text)
{
    size_t len = strlen(text);
    if (len == 0 || len >= size) {
        return false;
    }
    memcpy(to, text, len + 1);
    return true;
}

static bool unpack_change(json_t *array, struct journal_change *change)
{
    const char *type, *name, *reason_text, *id;
    json_int_t time_ms, mono_ns, flags;
    json_t *more;
    if (json_unpack(array, "[sIssIsIo]", &type, &time_ms, &name, &reason_text, &flags, &id,
                    &mono_ns, &more) != 0) {
        return false;
    }
    int reason = name_reason_parse(reason_text);
    if (reason < 0 || !is_time(time_ms) || mono_ns < 0 || !json_is_object(more)) {
        return false;
    }
    size_t len = 0;
    if (json_object_size(more) > 0) {
        len = json_dumpb(more, change->more, sizeof change->more, JSON_COMPACT);
    }
    if (len >= sizeof change->more) {
        return false;
    }
    change->more[len] = '\0';
    change->reason = (enum name_reason)reason;
    change->time = (struct register_time){.ns = mono_ns, .ms = time_ms};
    change->id = strtoull(id, NULL, 16);
    change->is_station = (flags & CHANGE_STATION) != 0;
    change->is_initial = (flags & CHANGE_INITIAL) != 0;
    change->is_recorded = (flags & CHANGE_RECORDED) != 0;
    return copy_text(change->name, sizeof change->name, name);
}

bool journal_parse_change(struct journal_text line, struct journal_change *change)
{
    change->type = journal_line_type(line);
    json_t *array = is_about_name(change->type) ? load(line, change->type) : NULL;
    bool is_valid = array != NULL && unpack_change(array, change);
    json_decref(array);
    return is_valid;
}

// These read an element and its comma, and return false if there is none. The line's newline stops
// them at the latest.
static bool take_number(const char **at, int64_t *number)
{
    char *end;
    if (!isdigit((unsigned char)**at)) {
        return false;
    }
    *number = strtoll(*at, &end, 10);
    *at = end + 1;
    return *end == ',';
}

static bool take_plain_string(const char **at, char *text, size_t size)
{
    size_t len = 0;
    if (*(*at)++ != '"') {
        return false;
    }
    for (; **at != '"'; ++*at) {
        if (**at == '\\' || **at == '\n' || len + 1 == size) {
            return false;
        }
        text[len++] = **at;
    }
    text[len] = '\0';
    *at += 2;
    return (*at)[-1] == ',';
}

bool journal_skim_change(struct journal_text line, struct journal_change *change)
{
    char word[JOURNAL_KEY_BYTES];
    int64_t flags = 0;
    change->type = journal_line_type(line);
    if (!is_about_name(change->type)) {
        return false;
    }
    const char *at = line.bytes + strlen(beginnings[change->type]);
    bool is_plain = take_number(&at, &change->time.ms) &&
                    take_plain_string(&at, change->name, sizeof change->name) &&
                    take_plain_string(&at, word, sizeof word) && take_number(&at, &flags);
    int reason = is_plain ? name_reason_parse(word) : -1;
    if (reason < 0 || !is_time(change->time.ms)) {
        return journal_parse_change(line, change);
    }
    const char *end = line.bytes + line.len - 1, *more = memchr(at, '{', (size_t)(end - at));
    if (more == NULL || (size_t)(end - more) >= sizeof change->more) {
        return journal_parse_change(line, change);
    }
    memcpy(change->more, more, (size_t)(end - more));
    change->more[end - more] = '\0';
    change->reason = (enum name_reason)reason;
    change->is_station = (flags & CHANGE_STATION) != 0;
    change->is_initial = (flags & CHANGE_INITIAL) != 0;
    change->is_recorded = (flags & CHANGE_RECORDED) != 0;
    return true;
}

// Returns what follows the name, or NULL if there is none. Parsing each line of a full journal as
// JSON would take a second.
static const char *take_name(struct journal_text line, const char *at,
                             char name[REGISTER_NAME_BYTES])
{
    if (at[0] != '"') {
        return NULL;
    }
    size_t len = 0;
    while (strchr("\"\\\n", at[1 + len]) == NULL) {
        len++;
    }
    if (at[1 + len] == '"' && len > 0 && len < REGISTER_NAME_BYTES) {
        memcpy(name, at + 1, len);
        name[len] = '\0';
        return at + len + 2;
    }
    json_error_t end; // jansson sets its position after a success too
    json_t *string = json_loadb(at, (size_t)(line.bytes + line.len - at),
                                JSON_DECODE_ANY | JSON_DISABLE_EOF_CHECK, &end);
    const bool is_valid =
        json_is_string(string) && copy_text(name, REGISTER_NAME_BYTES, json_string_value(string));
    json_decref(string);
    return is_valid ? at + end.position : NULL;
}

// `at` follows the name. A line of format 2 ends there, and only its two times give a length.
static int64_t read_length_ms(const char *at, const struct absence *absence)
{
    if (at[0] == ',' && isdigit((unsigned char)at[1])) {
        return strtoll(at + 1, NULL, 10);
    }
    if (absence->joined_ms < absence->left_ms) {
        return 0;
    }
    return MAX(absence->joined_ms - absence->left_ms, 1);
}

bool journal_parse_absence(struct journal_text line, struct journal_absence *record)
{
    struct absence *absence = &record->absence;
    char reason_text[JOURNAL_KEY_BYTES], cause[JOURNAL_KEY_BYTES];
    int64_t flags, absent_s;
    if (journal_line_type(line) != JOURNAL_ABSENCE) {
        return false;
    }
    const char *at = line.bytes + strlen(beginnings[JOURNAL_ABSENCE]);
    *absence = (struct absence){0};
    if (!take_number(&at, &record->time_ms) || !take_number(&at, &flags)) {
        return false;
    }
    if (!take_number(&at, &absence->left_ms) || !take_number(&at, &absence->joined_ms)) {
        return false;
    }
    if (!take_number(&at, &absent_s) || !take_plain_string(&at, reason_text, sizeof reason_text)) {
        return false;
    }
    if (!take_plain_string(&at, cause, sizeof cause)) {
        return false;
    }
    at = take_name(line, at, record->name);
    const int reason = name_reason_parse(reason_text);
    if (at == NULL || reason < 0 || absent_s > UINT32_MAX) {
        return false;
    }
    absence->missing_ms = read_length_ms(at, absence);
    if (!is_time(absence->missing_ms)) {
        return false;
    }
    absence->absent_s = (uint32_t)absent_s;
    absence->reason = (enum name_reason)reason;
    absence->cause = (enum absence_cause)absence_cause_parse(cause);
    absence->is_open = (flags & ABSENCE_OPEN) != 0;
    absence->began_earlier = (flags & ABSENCE_EARLIER) != 0;
    record->is_station = (flags & CHANGE_STATION) != 0;
    record->is_initial = (flags & CHANGE_INITIAL) != 0;
    record->is_last = (flags & ABSENCE_LAST) != 0 || absence->is_open;
    return is_time(record->time_ms) && is_time(absence->left_ms) && is_time(absence->joined_ms);
}

bool journal_parse_row(struct journal_text line, enum journal_source source,
                       struct journal_text *row)
{
    if (journal_line_type(line) != row_type(source)) {
        return false;
    }
    size_t skip = strlen(beginnings[row_type(source)]);
    *row = (struct journal_text){line.bytes + skip, line.len - skip - strlen(ending)};
    return true;
}

bool journal_parse_hearing(struct journal_text line, struct journal_hearing *hearing)
{
    json_t *array = load(line, JOURNAL_HEARING);
    const char *type;
    json_int_t time_ms = 0;
    int members = 0, stations = 0, is_start = 0;
    int error = json_unpack(array, "[sIbbb]", &type, &time_ms, &members, &stations, &is_start);
    json_decref(array);
    *hearing = (struct journal_hearing){time_ms, {members, stations}, is_start};
    return error == 0 && is_time(time_ms);
}

bool journal_parse_receiver(struct journal_text line, struct journal_receiver *receiver)
{
    json_t *array = load(line, JOURNAL_RECEIVER);
    const char *type, *key;
    json_int_t position = 0;
    bool is_valid = json_unpack(array, "[ssI]", &type, &key, &position) == 0 &&
                    copy_text(receiver->key, sizeof receiver->key, key);
    json_decref(array);
    receiver->position = (uint64_t)position;
    return is_valid && position >= 0;
}

bool journal_parse_header(struct journal_text line, int *format)
{
    json_t *array = load(line, JOURNAL_HEADER);
    const char *type;
    int error = json_unpack(array, "[si]", &type, format);
    json_decref(array);
    return error == 0;
}

// --- Writing -------------------------------------------------------------------------------------

__attribute__((format(printf, 3, 4))) static void
write_line(struct journal_line *line, enum journal_type type, const char *format, ...)
{
    const size_t skip = strlen(beginnings[type]);
    const size_t room = sizeof line->bytes - skip - sizeof ending;
    va_list arguments;
    va_start(arguments, format);
    size_t len = (size_t)vsnprintf(line->bytes + skip, room, format, arguments);
    va_end(arguments);
    line->len = 0;
    if (len < room) {
        memcpy(line->bytes, beginnings[type], skip);
        memcpy(line->bytes + skip + len, ending, sizeof ending);
        line->len = skip + len + strlen(ending);
    }
}

static char *quote(const char *text)
{
    json_t *string = json_string(text);
    char *quoted = json_dumps(string, JSON_ENCODE_ANY);
    json_decref(string);
    return quoted;
}

void journal_write_change(struct journal_line *line, const struct journal_change *change)
{
    char *name = quote(change->name);
    int flags = change->is_station * CHANGE_STATION + change->is_initial * CHANGE_INITIAL +
                change->is_recorded * CHANGE_RECORDED;
    line->len = 0;
    if (name != NULL) {
        write_line(line, change->type, "%" PRId64 ",%s,\"%s\",%d,\"%" PRIx64 "\",%" PRId64 ",%s",
                   change->time.ms, name, name_reason_text(change->reason), flags, change->id,
                   change->time.ns, change->more[0] != '\0' ? change->more : "{}");
    }
    free(name);
}

void journal_write_absence(struct journal_line *line, const struct journal_absence *record)
{
    const struct absence *absence = &record->absence;
    char *name = quote(record->name);
    const int flags = record->is_station * CHANGE_STATION + record->is_initial * CHANGE_INITIAL +
                      record->is_last * ABSENCE_LAST + absence->is_open * ABSENCE_OPEN +
                      absence->began_earlier * ABSENCE_EARLIER;
    line->len = 0;
    if (name != NULL) {
        write_line(line, JOURNAL_ABSENCE,
                   "%" PRId64 ",%d,%" PRId64 ",%" PRId64 ",%" PRIu32 ",\"%s\",\"%s\",%s,%" PRId64,
                   record->time_ms, flags, absence->left_ms, absence->joined_ms, absence->absent_s,
                   name_reason_text(absence->reason), absence_cause_text(absence->cause), name,
                   absence->missing_ms);
    }
    free(name);
}

void journal_write_row(struct journal_line *line, enum journal_source source,
                       struct journal_text row)
{
    line->len = 0;
    if (row.len > 0) {
        write_line(line, row_type(source), "%.*s", (int)row.len - 1, row.bytes);
    }
}

void journal_write_hearing(struct journal_line *line, const struct journal_hearing *hearing)
{
    static const char *const words[] = {"false", "true"};
    write_line(line, JOURNAL_HEARING, "%" PRId64 ",%s,%s,%s", hearing->time_ms,
               words[hearing->hears[JOURNAL_MEMBERS]], words[hearing->hears[JOURNAL_STATIONS]],
               words[hearing->is_start]);
}

void journal_write_receiver(struct journal_line *line, const struct journal_receiver *receiver)
{
    char *key = quote(receiver->key);
    line->len = 0;
    if (key != NULL) {
        write_line(line, JOURNAL_RECEIVER, "%s,%" PRIu64, key, receiver->position);
    }
    free(key);
}

void journal_write_header(struct journal_line *line)
{
    write_line(line, JOURNAL_HEADER, "%d", JOURNAL_FORMAT);
}
