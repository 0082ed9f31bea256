// SPDX-License-Identifier: MIT
#include "register_query.h"

#include "group_register.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

bool register_has_stations(const struct agent_group *group)
{
    return group->names != NULL && group->names->has_stations;
}

json_t *register_count_stations(const struct agent_group *group)
{
    if (!register_has_stations(group)) {
        return NULL;
    }
    const uint32_t *counts = group->names->stations.stations.names.counts;
    return json_pack("{s:i, s:i, s:i}", "online", (int)counts[NAME_ONLINE], "asleep",
                     (int)counts[NAME_ASLEEP], "offline", (int)counts[NAME_OFFLINE]);
}

uint64_t register_invalid_reports(const struct agent_group *group)
{
    return register_has_stations(group) ? group->names->invalid_reports : 0;
}

// --- The list of stations ------------------------------------------------------------------------

static bool is_known(const struct register_entry *entry)
{
    return entry != NULL && entry->row.state != NAME_UNKNOWN && entry->row.state != NAME_FORGOTTEN;
}

static bool matches(const struct register_entry *entry, const struct station_filter *filter)
{
    if (!is_known(entry)) {
        return false;
    }
    if (filter->state != NAME_UNKNOWN && filter->state != entry->row.state) {
        return false;
    }
    if (filter->search == NULL || strcasestr(entry->name, filter->search) != NULL) {
        return true;
    }
    return entry->details != NULL && strcasestr(entry->details, filter->search) != NULL;
}

static int compare_names(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

static json_t *describe_station(const struct register_entry *entry, int64_t now_ns)
{
    json_t *station = json_pack("{s:s}", "name", entry->name);
    json_object_update_new(station, register_describe(entry));
    if (entry->details != NULL) {
        json_object_update_new(station, json_loads(entry->details, 0, NULL));
    }
    if (now_ns < entry->station.duplicate_ns) {
        json_object_set_new(station, "duplicate", json_true());
    }
    return station;
}

json_t *register_list_stations(const struct agent_group *group, const struct station_filter *filter)
{
    if (!register_has_stations(group)) {
        return NULL;
    }
    // Sorting all names would hold up the loop, so only the lowest ones so far are kept.
    const struct name_register *names = &group->names->stations.stations.names;
    const char *kept[2 * STATION_PAGE_MAX] = {0}, *bound = NULL;
    size_t count = 0, matching = 0, remaining = 0;
    FOR_ENTRIES (entry, names) {
        if (!matches(entry, filter)) {
            continue;
        }
        matching++;
        if (filter->after != NULL && strcmp(entry->name, filter->after) <= 0) {
            continue;
        }
        remaining++;
        if (bound == NULL || strcmp(entry->name, bound) < 0) {
            kept[count++] = entry->name;
        }
        if (count == 2 * filter->limit) {
            qsort(kept, count, sizeof *kept, compare_names);
            count = filter->limit;
            bound = kept[count - 1];
        }
    }
    qsort(kept, count, sizeof *kept, compare_names);
    json_t *list = json_array();
    const char *last = NULL;
    const int64_t now_ns = clock_boottime_ns();
    for (size_t i = 0; i < MIN(count, filter->limit); i++) {
        last = kept[i];
        json_array_append_new(list, describe_station(register_find(names, last), now_ns));
    }
    return json_pack("{s:o, s:I, s:o, s:s?}", "counts", register_count_stations(group), "matches",
                     (json_int_t)matching, "stations", list, "next",
                     remaining > filter->limit ? last : NULL);
}

// --- Forgetting ----------------------------------------------------------------------------------

static bool is_offline(const struct register_entry *entry)
{
    return is_known(entry) && entry->row.state == NAME_OFFLINE;
}

enum forget_result register_forget(struct agent_group *group, const char *name)
{
    struct group_register *self = group->names;
    if (self == NULL) {
        return FORGET_UNKNOWN;
    }
    const struct register_entry *member = register_find(&self->members.publisher.names, name);
    struct register_entry *station =
        self->has_stations ? register_find(&self->stations.stations.names, name) : NULL;
    if (!is_offline(member) && !is_offline(station)) {
        bool is_member = member != NULL && name_is_joined(member->observed.state);
        return is_member || is_known(station) ? FORGET_NOT_OFFLINE : FORGET_UNKNOWN;
    }
    if (self->has_left || !actor_link_is_up(group->agent->link)) {
        return FORGET_DISCONNECTED;
    }
    if (is_offline(station)) {
        station_driver_forget(self, station);
    }
    if (is_offline(member)) {
        member_driver_forget(self, name);
    }
    return FORGET_DONE;
}
