// SPDX-License-Identifier: MIT
// What the API asks of a group's register. All functions accept any group.
#ifndef DAEMON_REGISTER_REGISTER_QUERY_H
#define DAEMON_REGISTER_REGISTER_QUERY_H

#include "daemon/agent/module.h"
#include "presence/register.h"

bool register_has_stations(const struct agent_group *group);

// Returns the number of stations in each state, or NULL if the group keeps none.
struct json_t *register_count_stations(const struct agent_group *group);
uint64_t register_invalid_reports(const struct agent_group *group);

enum { STATION_PAGE_MAX = 1000 };

struct station_filter {
    enum name_state state; // NAME_UNKNOWN: any
    const char *search;    // a part of the name or the details, in any letter case; NULL: any
    const char *after;     // the page begins after this name; NULL: at the first
    size_t limit;          // 1 to STATION_PAGE_MAX
};

// Returns one page of stations in the order of their names, or NULL if the group keeps none.
struct json_t *register_list_stations(const struct agent_group *group,
                                      const struct station_filter *filter);

enum forget_result { FORGET_DONE, FORGET_UNKNOWN, FORGET_NOT_OFFLINE, FORGET_DISCONNECTED };

// Makes all agents drop an offline member or station, with its state topic.
enum forget_result register_forget(struct agent_group *group, const char *name);

#endif
