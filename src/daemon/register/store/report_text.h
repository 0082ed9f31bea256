// SPDX-License-Identifier: MIT
// What stations send (doc/stations.md). Any client may have written it.
#ifndef DAEMON_REGISTER_STORE_REPORT_TEXT_H
#define DAEMON_REGISTER_STORE_REPORT_TEXT_H

#include "presence/stations/station_register.h"

#include <stdio.h>
#include <string.h>

enum { REPORT_MAX_BYTES = 1024 };

// The marks of a watched device (rule R5) are keys of its details, with the value true.
#define MARK_STALE "stale"     // the broker retains a sign of life that is older than the will
#define MARK_CLEARED "cleared" // an empty payload has removed the name while it was online
#define MARK_WILLS_ONLY "wills_only" // the device has sent nothing but wills

// `details` may be NULL. No tag can match, because tags are strings.
static inline bool details_have_mark(const char *details, const char *mark)
{
    char text[32];
    snprintf(text, sizeof text, "\"%s\":true", mark);
    return details != NULL && strstr(details, text) != NULL;
}

// Returns a bit for each mark, for comparisons.
static inline unsigned details_marks(const char *details)
{
    return (unsigned)details_have_mark(details, MARK_STALE) |
           (unsigned)details_have_mark(details, MARK_CLEARED) << 1 |
           (unsigned)details_have_mark(details, MARK_WILLS_ONLY) << 2;
}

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
