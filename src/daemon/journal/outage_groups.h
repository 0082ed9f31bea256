// SPDX-License-Identifier: MIT
// Groups outages as a person tells them (doc/outages.md), and writes a page of these groups. It
// does no I/O and shares no state, so it may run in any thread.
#ifndef DAEMON_JOURNAL_OUTAGE_GROUPS_H
#define DAEMON_JOURNAL_OUTAGE_GROUPS_H

#include "presence/register.h"

enum outage_end { OUTAGE_RETURNED, OUTAGE_END_UNKNOWN, OUTAGE_FORGOTTEN, OUTAGE_LASTS };

// Texts are borrowed until the groups are freed. Tags are a compact JSON object, or NULL.
struct outage {
    uint32_t name; // a number from 0, in the order of outage_groups_add_name()
    int64_t from_ms;
    int64_t until_ms;  // without a return: the last time at which the name was known to be missing
    int64_t length_ms; // without a return: for how long it is known to have lasted
    enum outage_end end;
    bool began_earlier; // than `from_ms`, at an unknown time
    enum absence_cause cause;
    const char *reason; // NULL: unknown
    const char *tags;   // NULL: the name's
};

// Whether the outage is over, but without a known return.
static inline bool outage_lacks_end(const struct outage *outage)
{
    return outage->end == OUTAGE_END_UNKNOWN || outage->end == OUTAGE_FORGOTTEN;
}

struct outage_groups;

// Returns NULL if out of memory.
struct outage_groups *outage_groups_new(void);

// Add each name's arrivals and outages in their order. An arrival says that a name is there from
// that time on, without a known outage before it.
void outage_groups_add_arrival(struct outage_groups *groups, uint32_t name, int64_t time_ms);
void outage_groups_add(struct outage_groups *groups, const struct outage *outage);

// Add every name that these numbers refer to, with its latest tags, at any time before the page.
void outage_groups_add_name(struct outage_groups *groups, const char *name, const char *tags,
                            bool is_muted);

struct outage_page {
    int64_t from_ms, until_ms; // groups that have ended before this period are left out
    size_t offset, limit;
    size_t names_max; // to list for each group; 0: the default
};

// Call this once. Returns `matches`, `outages` and `largest`, or NULL if memory has run out.
struct json_t *outage_groups_page(struct outage_groups *groups, const struct outage_page *page,
                                  size_t *matches);

void outage_groups_free(struct outage_groups *groups); // accepts NULL

#endif
