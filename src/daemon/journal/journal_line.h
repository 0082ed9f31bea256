// SPDX-License-Identifier: MIT
// The lines of the journal (doc/protocol/journal.md). Each is a JSON array that
// begins with its type. The parsers accept any bytes, and may run in any thread.
#ifndef DAEMON_JOURNAL_JOURNAL_LINE_H
#define DAEMON_JOURNAL_JOURNAL_LINE_H

#include "presence/register.h"

#define JOURNAL_POSITION_MAX (UINT64_C(1) << 53)

enum {
    JOURNAL_FORMAT = 3,
    JOURNAL_ORIGIN = 1,            // the first position
    JOURNAL_LINE_MAX_BYTES = 4096, // with the newline
    JOURNAL_MORE_BYTES = 1536,
    JOURNAL_KEY_BYTES = 65,
};

enum journal_source { JOURNAL_MEMBERS, JOURNAL_STATIONS };
enum { JOURNAL_SOURCES = JOURNAL_STATIONS + 1 };

enum journal_type {
    JOURNAL_JOIN,
    JOURNAL_LEAVE,
    JOURNAL_REMOVAL,     // the name was forgotten or dropped
    JOURNAL_MISSING,     // of release 0.7.0: a name was offline when the agent learned of it
    JOURNAL_ABSENCE,     // for the history
    JOURNAL_MEMBER_ROW,  // a row for the store
    JOURNAL_STATION_ROW, // likewise
    JOURNAL_HEARING,
    JOURNAL_RECEIVER,
    JOURNAL_HEADER,
    JOURNAL_UNREADABLE,
};

static inline bool journal_is_change(enum journal_type type)
{
    return type == JOURNAL_JOIN || type == JOURNAL_LEAVE || type == JOURNAL_REMOVAL;
}

struct journal_change {
    enum journal_type type; // up to JOURNAL_MISSING
    enum name_reason reason;
    struct register_time time;
    uint64_t id; // of the event on the topic; 0: none. A removal: the serial of a dropped row
    bool is_station;
    bool is_initial;  // this agent has only learned of the state, which may be old
    bool is_recorded; // its absence has a line of its own, unlike in release 0.7.0
    char name[REGISTER_NAME_BYTES];
    // Further fields of the event, such as `tags`, as a JSON object without a newline; "": none
    char more[JOURNAL_MORE_BYTES];
};

// A copy of an absence in a row. It replaces an earlier line about the same one.
struct journal_absence {
    int64_t time_ms;        // when this agent learned of it
    struct absence absence; // without `lead_ms` and `follows_report`
    bool is_station;
    bool is_initial; // the agent has not known the name before
    bool is_last;    // of the row, so the name is missing if and only if it is open
    char name[REGISTER_NAME_BYTES];
};

// Which sources this agent hears from `time_ms` on.
struct journal_hearing {
    int64_t time_ms;
    bool hears[JOURNAL_SOURCES];
    bool is_start; // the time since the previous line is unknown, as after a restart
};

struct journal_receiver {
    char key[JOURNAL_KEY_BYTES];
    uint64_t position; // 0: the receiver no longer exists
};

// A line with its newline, or any other span of text.
struct journal_text {
    const char *bytes;
    size_t len;
};

// Moves the first line of `rest` to `line`. Returns false if there is no complete one.
bool journal_take_line(struct journal_text *rest, struct journal_text *line);

// Looks only at the first bytes.
enum journal_type journal_line_type(struct journal_text line);

// These return false for a line that is damaged or of another type.
bool journal_parse_change(struct journal_text line, struct journal_change *change);
bool journal_parse_absence(struct journal_text line, struct journal_absence *record);
bool journal_parse_row(struct journal_text line, enum journal_source source,
                       struct journal_text *row);
bool journal_parse_hearing(struct journal_text line, struct journal_hearing *hearing);
bool journal_parse_receiver(struct journal_text line, struct journal_receiver *receiver);
bool journal_parse_header(struct journal_text line, int *format);

// Like journal_parse_change(), but much faster, since it omits `id` and `time.ns`. Its `more` is
// unchecked, and may go on to the end of the line.
bool journal_skim_change(struct journal_text line, struct journal_change *change);

struct journal_line {
    size_t len; // 0: out of memory
    char bytes[JOURNAL_LINE_MAX_BYTES];
};

void journal_write_change(struct journal_line *line, const struct journal_change *change);
void journal_write_absence(struct journal_line *line, const struct journal_absence *record);
void journal_write_row(struct journal_line *line, enum journal_source source,
                       struct journal_text row); // `row` ends with a newline
void journal_write_hearing(struct journal_line *line, const struct journal_hearing *hearing);
void journal_write_receiver(struct journal_line *line, const struct journal_receiver *receiver);
void journal_write_header(struct journal_line *line);

#endif
