// SPDX-License-Identifier: MIT
// The fields of struct actor_event. One table drives the JSON form of an event and its copy in the
// event queue.
#ifndef LIB_LINK_EVENT_FIELDS_H
#define LIB_LINK_EVENT_FIELDS_H

#include <stddef.h>
#include <stdint.h>

enum event_field_type {
    FIELD_BOOL,
    FIELD_INT,
    FIELD_UINT32,
    FIELD_INT64,    // also for a uint64_t
    FIELD_SECONDS,  // int64_t nanoseconds, written as seconds with nine decimals
    FIELD_DURATION, // int64_t nanoseconds, written as seconds without trailing zeros
    FIELD_TIME,     // int64_t milliseconds since 1970, written as an RFC 3339 timestamp
    FIELD_TEXT,     // a string, or NULL
    FIELD_JSON,     // a string that is JSON already, or NULL
    FIELD_NAMES     // struct actor_names
};

enum {
    FIELD_ALIAS = 1,   // another row covers the same struct member; do not copy it twice
    FIELD_OPTIONAL = 2 // omitted from the JSON if 0 or NULL; for TEXT and 64-bit fields
};

#define FIELD_ALL_EVENTS UINT64_MAX

struct event_field {
    const char *name; // the JSON key
    enum event_field_type type;
    unsigned offset; // in struct actor_event
    uint64_t events; // bit N is set if events of type N have this field in their JSON
    unsigned flags;
};

// All fields, in the order in which they appear in the JSON. A row with a NULL name ends the table.
extern const struct event_field event_fields[];

#endif
