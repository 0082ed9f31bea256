// SPDX-License-Identifier: MIT
// What stations send (doc/stations.md). Any client may have written it.
#ifndef DAEMON_REGISTER_STORE_REPORT_TEXT_H
#define DAEMON_REGISTER_STORE_REPORT_TEXT_H

#include "presence/stations/station_register.h"

enum { REPORT_MAX_BYTES = 1024 };

struct json_t;

struct parsed_report {
    struct station_message message;
    int64_t probe_ns; // not 0: this is an agent's test of its subscription, and no report
    // A JSON object with `ip`, `version`, `tags`, and the names of bad fields as `skipped`. "": the
    // station keeps its details.
    char details[REPORT_MAX_BYTES + 1];
};

// `old_details` are the station's, or NULL. Returns NULL, or a static description of why the
// message is neither a report nor a will; only `details` is set then. A payload that is too large
// is not read.
const char *register_parse_report(const void *payload, size_t len, const char *old_details,
                                  struct parsed_report *report);

// Reads the details in a row. Returns NULL, or a static description of what is wrong.
const char *register_parse_details(struct json_t *object, char details[REPORT_MAX_BYTES + 1]);

#endif
