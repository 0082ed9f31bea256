// SPDX-License-Identifier: MIT
#include "register_query.h"

#include "daemon/register/store/report_text.h"
#include "group_register.h"
#include "mute_commands.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

// Returns NULL for 0, so that the JSON member is absent in the usual case.
static json_t *muted_json(uint32_t excused)
{
    return excused > 0 ? json_integer(excused) : NULL;
}

bool register_has_left(const struct agent_group *group)
{
    return group->names != NULL && group->names->has_left;
}

bool register_has_stations(const struct agent_group *group)
{
    return group->names != NULL && group->names->has_stations;
}

json_t *register_count_stations(const struct agent_group *group)
{
    if (!register_has_stations(group)) {
        return NULL;
    }
    const uint32_t *counts = group->names->station_register.names.counts;
    const struct name_counts all = register_count(group);
    return json_pack("{s:i, s:i, s:i, s:o*}", "online", (int)counts[NAME_ONLINE], "asleep",
                     (int)counts[NAME_ASLEEP], "offline", (int)(counts[NAME_OFFLINE] + all.unseen),
                     "muted", muted_json(all.excused_stations));
}

uint64_t register_invalid_reports(const struct agent_group *group)
{
    return register_has_stations(group) ? group->names->invalid_reports : 0;
}

json_t *register_counts_json(const struct agent_group *group)
{
    if (group->names == NULL) {
        return NULL;
    }
    const struct name_counts counts = register_count(group);
    return json_pack("{s:i, s:i, s:i, s:i, s:o*}", "online", (int)counts.online, "asleep",
                     (int)counts.asleep, "missing", (int)counts.missing, "total", (int)counts.total,
                     "muted", muted_json(counts.excused));
}

json_t *register_name_json(const struct name_view *view)
{
    const struct register_entry *entry = view->entry;
    json_t *object = json_pack("{s:s}", "name", view->name);
    if (entry != NULL && entry->row.state == view->state) {
        json_object_update_new(object, register_describe(entry));
    } else {
        json_object_update_new(object, json_pack("{s:s, s:s, s:n, s:s*}", "state",
                                                 name_state_text(view->state), "since",
                                                 utc_text(view->since_ms).text, "seen", "reason",
                                                 view->reason));
    }
    if (view->details != NULL) {
        json_object_update_new(object, json_loads(view->details, 0, NULL));
        json_object_del(object, MARK_STALE);
        json_object_del(object, MARK_CLEARED);
        json_object_del(object, MARK_WILLS_ONLY);
    }
    if (entry != NULL && view->is_station && station_is_duplicate(entry, clock_boottime_ns())) {
        json_object_set_new(object, "duplicate", json_true());
    }
    if (view->is_muted) {
        json_object_set_new(object, "muted", json_true());
    }
    if (view->muted_until_ms != 0) {
        json_object_set_new(object, "muted_until",
                            json_string(utc_text(view->muted_until_ms).text));
    }
    return object;
}

// --- Members -------------------------------------------------------------------------------------

void register_dismiss(struct agent_group *group, const char *member)
{
    if (group->names == NULL) {
        return;
    }
    FOR_ENTRIES (entry, &group->names->members.names) {
        if (member == NULL || strcmp(entry->name, member) == 0) {
            member_driver_set_silent(group->names, entry->name, false);
        }
    }
}

static bool is_known(const struct register_entry *entry)
{
    return entry != NULL && entry->row.state != NAME_UNKNOWN && entry->row.state != NAME_FORGOTTEN;
}

// --- Forgetting ----------------------------------------------------------------------------------

static bool is_offline(const struct register_entry *entry)
{
    if (entry == NULL || entry->observed.state != NAME_OFFLINE) {
        return false;
    }
    // The row may not have the leave yet.
    return is_known(entry) || (entry->row.state == NAME_UNKNOWN && entry->member.has_joined);
}

enum forget_result register_forget(struct agent_group *group, const char *name)
{
    struct group_register *self = group->names;
    if (self == NULL) {
        return FORGET_UNKNOWN;
    }
    const struct register_entry *member = register_find(&self->members.names, name);
    struct register_entry *station =
        self->has_stations ? register_find(&self->station_register.names, name) : NULL;
    bool is_station = station != NULL && station_may_be_forgotten(station);
    if (!is_offline(member) && !is_station) {
        bool is_member = member != NULL && name_is_joined(member->observed.state);
        return is_member || is_known(station) ? FORGET_NOT_OFFLINE : FORGET_UNKNOWN;
    }
    if (self->has_left || !actor_link_is_up(group->agent->link)) {
        return FORGET_DISCONNECTED;
    }
    if (is_station) {
        station_driver_forget(self, station);
        register_store_add_lines(&self->station_store, station, register_now().ns);
    }
    if (is_offline(member)) {
        member_driver_forget(self, name);
        register_store_add_lines(&self->member_store, member, register_now().ns);
    }
    self->forgotten_end = journal_end(group->journal);
    CALL_MODULES(group->agent, journal_grown, group);
    // A device that takes the name later is not under planned work.
    mutes_end(group, &name, 1);
    return FORGET_DONE;
}
