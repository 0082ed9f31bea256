// SPDX-License-Identifier: MIT
// The register's texts (doc/protocol/presence.md): what stations and watched devices send, and the
// rows that agents store and exchange. Any client may have written what these functions parse.
#ifndef DAEMON_REGISTER_REGISTER_TEXT_H
#define DAEMON_REGISTER_REGISTER_TEXT_H

#include "presence/station_publisher.h"

enum {
    REPORT_MAX_BYTES = 1024,
    ROW_MAX_BYTES = 2048, // with the newline
    HEADER_MAX_BYTES = 512,
};

// Copies a name of `len` bytes. Returns false if it is no valid name of a node.
bool register_parse_name(const char *text, size_t len, char name[REGISTER_NAME_BYTES]);

struct parsed_report {
    struct station_message message;
    int64_t probe_ns; // not 0: this is an agent's test of its subscription, and no report
    char details[REPORT_MAX_BYTES + 1]; // a JSON object with `ip`, `version` and `tags`; "": none
};

// Returns NULL, or a static description of what is wrong. A payload that is too large is not read.
const char *register_parse_report(const void *payload, size_t len, struct parsed_report *report);

// Whether a watched device's payload says that the device is gone.
bool register_is_device_will(const void *payload, size_t len);

struct parsed_row {
    char name[REGISTER_NAME_BYTES];
    struct register_row row;
    char details[REPORT_MAX_BYTES + 1];
};

// A row and a header are one line each. The writers add the newline and no NUL, and return the
// length, or 0 if out of memory. `node` receives the text to which the header points.
size_t register_write_row(const struct register_entry *entry, char line[ROW_MAX_BYTES]);
bool register_parse_row(const char *line, size_t len, struct parsed_row *parsed);
size_t register_write_header(const struct station_header *header, char line[HEADER_MAX_BYTES]);
bool register_parse_header(const char *line, size_t len, struct station_header *header,
                           char node[REGISTER_NAME_BYTES]);

static inline bool register_is_serial(int64_t number)
{
    return number >= 0 && number <= REGISTER_SERIAL_MAX;
}

#endif
