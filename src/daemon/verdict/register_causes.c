// SPDX-License-Identifier: MIT
#include "register_causes.h"

#include "daemon/register/group_register.h"

#include <inttypes.h>

enum { DUPLICATES_NAMED = 5 };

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
                   "this agent's test message on %s/station/%s does not return", self->topic,
                   publisher->self);
    } else if (self->echoed_ns < publisher->connected_ns) {
        causes_add(causes, CAUSE_STATIONS_UNHEARD,
                   "this agent's messages on %s/register do not return", self->topic);
    }
}

void register_add_causes(const struct agent_group *group, struct causes *causes)
{
    if (group->names == NULL || !group->names->has_stations) {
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

bool register_has_forgotten(const struct agent_group *group, const char *member)
{
    if (group->names == NULL) {
        return false;
    }
    const struct register_entry *entry =
        register_find(&group->names->members.publisher.names, member);
    return entry != NULL && entry->row.state == NAME_FORGOTTEN;
}
