// SPDX-License-Identifier: MIT
// One page of a group's names, searched and sorted.
#ifndef DAEMON_API_NAME_LIST_H
#define DAEMON_API_NAME_LIST_H

#include "daemon/register/register_query.h"
#include "slices.h"

enum { NAME_PAGE_MAX = 1000 };

// Each text may be NULL.
struct name_filter {
    // Lists only stations, by the bytes of their names. Otherwise the missing come first, then the
    // excused, and each part is in natural order.
    bool is_station_list;
    bool omits_stations;
    bool counts_tags;      // of all names, whether or not they match
    bool wants_missing;    // and no others
    bool wants_excused;    // likewise
    bool wants_muted;      // likewise, in any state
    enum name_state state; // NAME_UNKNOWN: any
    const char *search;    // words, each of which must occur, in any letter case
    const char *tag;       // KEY=VALUE, exactly
    const char *after;     // `next` of the previous page
    size_t limit;          // 1 to NAME_PAGE_MAX
};

// Returns the work for `name_list_ops`, with a copy of the filter, or NULL if out of memory.
void *name_list_new(const struct agent_group *group, const struct name_filter *filter);
extern const struct slice_ops name_list_ops;

#endif
