// SPDX-License-Identifier: MIT
// Computes one page of outages (doc/api.md) from a journal's lines. It does no I/O and shares no
// state, so it may run in any thread.
#ifndef DAEMON_JOURNAL_OUTAGES_H
#define DAEMON_JOURNAL_OUTAGES_H

#include "journal_line.h"

// A name's present state, which counts if the journal has no line about it.
struct outage_subject {
    const char *name;
    const char *reason; // static; NULL: the name is there
    int64_t since_ms;
    bool has_left_earlier; // than `since_ms`, at an unknown time
    const char *details;   // compact JSON, which is copied; or NULL
    bool is_station;
    bool is_muted;
    bool may_end;    // a program, whose graceful ends are no outages
    bool has_ended;  // it is offline, but not missing
    bool is_dropped; // the register lacks the name, so only the journal's lines count
};

enum outage_view {
    OUTAGES_OF_SUBJECT, // there is only one
    OUTAGES_RANKING,
    OUTAGES_RECENT, // the groups of outage_groups.h
};

struct outage_query {
    int64_t from_ms, until_ms;
    size_t offset, limit; // of the page
    enum outage_view view;
    size_t names_max; // as in struct outage_page
};

struct outages;

// Returns NULL if out of memory.
struct outages *outages_new(const struct outage_query *query);

// First add the subjects, then the lines in their order. An empty line stands for missing ones.
// Unless the query is for one subject, any other name in the lines counts as a dropped one.
void outages_add_subject(struct outages *outages, const struct outage_subject *subject);
void outages_add_line(void *outages, struct journal_text line);

// Whether the only subject is in neither the register nor the lines.
bool outages_lacks_subject(const struct outages *outages);

// Call this once. Returns the page without `next`, or NULL if memory has run out.
struct json_t *outages_finish(struct outages *outages, bool *has_more);

void outages_free(struct outages *outages); // accepts NULL

#endif
