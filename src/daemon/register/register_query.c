// SPDX-License-Identifier: MIT
#include "register_query.h"

#include "daemon/verdict/verdict.h"
#include "group_register.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

enum { DUPLICATES_NAMED = 5 };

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

// --- The verdict ---------------------------------------------------------------------------------

static void add_duplicates(const struct name_register *names, int64_t now_ns, struct causes *causes)
{
    int count = 0;
    FOR_ENTRIES (entry, names) {
        if (now_ns < entry->station.duplicate_ns && ++count <= DUPLICATES_NAMED) {
            causes_add(causes, CAUSE_STATION_DUPLICATE, "several devices report as %s",
                       entry->name);
        }
    }
    if (count > DUPLICATES_NAMED) {
        causes_add(causes, CAUSE_STATION_DUPLICATE, "further names are shared too");
    }
}

static void add_blindness(const struct group_register *self, struct causes *causes)
{
    const struct station_publisher *publisher = &self->stations;
    if (!publisher->is_connected) {
        causes_add(causes, CAUSE_STATIONS_UNHEARD, "the connection for the stations is down");
    } else if (!publisher->is_hearing) {
        causes_add(causes, CAUSE_STATIONS_UNHEARD,
                   "this agent's test message on %s does not return",
                   register_topic(self, "station", publisher->self).text);
    } else if (self->echoed_ns < publisher->connected_ns) {
        causes_add(causes, CAUSE_STATIONS_UNHEARD, "this agent's messages on %s do not return",
                   register_topic(self, "register", NULL).text);
    }
}

void register_add_causes(const struct agent_group *group, struct causes *causes)
{
    if (!register_has_stations(group)) {
        return;
    }
    const struct station_register *stations = &group->names->stations.stations;
    const int64_t now_ns = clock_boottime_ns();
    if (actor_link_is_up(group->agent->link)) {
        add_blindness(group->names, causes);
    }
    if (now_ns < stations->duplicate_ns) {
        add_duplicates(&stations->names, now_ns, causes);
    }
    if (now_ns < stations->full_ns) {
        causes_add(causes, CAUSE_REGISTER_FULL,
                   "the register is full with %" PRIu32 " stations, and refuses new names",
                   stations->names.capacity);
    }
}
