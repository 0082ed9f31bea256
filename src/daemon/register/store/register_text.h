// SPDX-License-Identifier: MIT
// The rows that agents store and exchange (doc/protocol/presence.md). Any client may have written
// what these functions parse.
#ifndef DAEMON_REGISTER_STORE_REGISTER_TEXT_H
#define DAEMON_REGISTER_STORE_REGISTER_TEXT_H

#include "presence/stations/station_publisher.h"
#include "report_text.h"

enum {
    ROW_MAX_BYTES = 2048, // with the newline
    HEADER_MAX_BYTES = 512,
    STATE_MAX_BYTES = 1024,
};

struct parsed_row {
    char name[REGISTER_NAME_BYTES];
    struct register_row row;
    struct shared_timeout timeout;
    char details[REPORT_MAX_BYTES + 1];
};

// A row and a header are one line each. The writers add the newline and no NUL, and return the
// length, or 0 if out of memory. `node` receives the text to which the header points.
// `timeout` may be NULL.
size_t register_write_row(const struct register_entry *entry, const struct shared_timeout *timeout,
                          char line[ROW_MAX_BYTES]);
bool register_parse_row(const char *line, size_t len, struct parsed_row *parsed);
size_t register_write_header(const struct station_header *header, char line[HEADER_MAX_BYTES]);
bool register_parse_header(const char *line, size_t len, struct station_header *header,
                           char node[REGISTER_NAME_BYTES]);

// Reads a state topic, for station_publisher_read(). `payload` may be NULL. `details` gets its
// tags, or "".
bool register_parse_state(const void *payload, size_t len, struct register_row *state,
                          char details[REPORT_MAX_BYTES + 1]);

static inline bool register_is_serial(int64_t number)
{
    return number >= 0 && number <= REGISTER_SERIAL_MAX;
}

#endif
