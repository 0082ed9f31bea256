// SPDX-License-Identifier: MIT
// Presents members, stations and expected names as one list; see register_query.h.
#include "register_query.h"

#include "group_register.h"

#include <string.h>

static const struct name_register *members_of(const struct agent_group *group)
{
    return &group->names->members.names;
}

// Without stations, the table is zeroed.
static const struct name_register *stations_of(const struct agent_group *group)
{
    return &group->names->station_register.names;
}

static const struct register_entry *find_station(const struct agent_group *group, const char *name)
{
    return group->names->has_stations ? register_find(stations_of(group), name) : NULL;
}

// --- One name ------------------------------------------------------------------------------------

static void view_mute(const struct agent_group *group, uint64_t key, struct name_view *view)
{
    const struct mute *mute = mute_table_find(&group->names->mutes.table, key, view->name);
    if (mute == NULL) {
        return;
    }
    if (mute->has_ended) {
        view->unmuted_ms = mute->until_ms;
        return;
    }
    view->is_muted = true;
    view->muted_since_ms = mute->stamp_ms;
    view->muted_until_ms = mute->until_ms;
    view->is_excused = view->is_missing;
    view->is_missing = false;
}

static bool may_end(const struct agent_group *group, const struct register_entry *entry)
{
    return !entry->row.is_actord && !settings_expects(group->settings, entry->name);
}

static bool is_missed_member(const struct agent_group *group, const struct register_entry *entry,
                             enum name_reason reason)
{
    // An agent that only listens has left, but does not miss itself.
    if (strcmp(entry->name, actor_link_name(group->agent->link)) == 0) {
        return false;
    }
    return reason != NAME_LEFT || !may_end(group, entry);
}

// A member's row waits for the topic, whose broker may be down while the group works. The
// observation therefore gives the state.
static bool view_member(const struct agent_group *group, const struct register_entry *entry,
                        struct name_view *view)
{
    if (entry == NULL || entry->observed.state == NAME_UNKNOWN) {
        return false;
    }
    const struct observation *observed = &entry->observed;
    const struct register_row *row = &entry->row;
    // A presence record alone makes no member.
    if (row->state == NAME_UNKNOWN && !entry->member.has_joined) {
        return false;
    }
    if (row->state == NAME_FORGOTTEN && observed->state == NAME_OFFLINE) {
        return false;
    }
    *view = (struct name_view){.name = entry->name,
                               .state = observed->state,
                               .since_ms = row->since_ms,
                               .details = entry->details,
                               .may_end = may_end(group, entry),
                               .entry = entry};
    if (row->state != observed->state && observed->seen_ms != 0) {
        view->since_ms = observed->seen_ms;
    }
    if (observed->state == NAME_OFFLINE) {
        enum name_reason reason = row->state == NAME_OFFLINE ? row->reason : observed->reason;
        view->reason = name_reason_text(reason);
        view->has_left_earlier = row_has_left_earlier(row);
        view->is_missing = is_missed_member(group, entry, reason);
    }
    view_mute(group, entry->key, view);
    return true;
}

static bool view_station(const struct agent_group *group, const struct register_entry *entry,
                         struct name_view *view)
{
    if (entry == NULL || entry->row.state == NAME_UNKNOWN || entry->row.state == NAME_FORGOTTEN) {
        return false;
    }
    *view = (struct name_view){.name = entry->name,
                               .state = entry->row.state,
                               .since_ms = entry->row.since_ms,
                               .details = entry->details,
                               .is_station = true,
                               .entry = entry};
    if (view->state == NAME_OFFLINE) {
        view->reason = name_reason_text(entry->row.reason);
        view->has_left_earlier = row_has_left_earlier(&entry->row);
        view->is_missing = true;
    }
    view_mute(group, entry->key, view);
    return true;
}

// A name in both tables is the station's only while that is there, as on the state topic.
bool register_look_up(const struct agent_group *group, const char *name, struct name_view *view)
{
    if (group->names == NULL) {
        return false;
    }
    bool is_station = view_station(group, find_station(group, name), view);
    if (is_station && view->state != NAME_OFFLINE) {
        return true;
    }
    if (view_member(group, register_find(members_of(group), name), view) || is_station) {
        return true;
    }
    if (group->names->hearing.unseen_ms == 0 || !settings_expects(group->settings, name)) {
        return false;
    }
    *view = (struct name_view){.name = name,
                               .state = NAME_OFFLINE,
                               .reason = "unseen",
                               .since_ms = group->names->hearing.unseen_ms,
                               .is_missing = true};
    view_mute(group, register_key(name), view);
    return true;
}

bool register_is_muted(const struct agent_group *group, const char *name)
{
    if (group->names == NULL) {
        return false;
    }
    return mute_is_in_force(mute_table_find(&group->names->mutes.table, register_key(name), name));
}

static bool is_forgotten(const struct register_entry *entry)
{
    return entry != NULL && entry->row.state == NAME_FORGOTTEN;
}

bool register_is_forgotten(const struct agent_group *group, const char *name)
{
    if (group->names == NULL) {
        return false;
    }
    return is_forgotten(register_find(members_of(group), name)) ||
           is_forgotten(find_station(group, name));
}

// --- All names -----------------------------------------------------------------------------------

bool register_walk_members(const struct agent_group *group, struct name_cursor *cursor,
                           struct name_view *view)
{
    while (group->names != NULL && cursor->members < members_of(group)->used) {
        const struct register_entry *entry = &members_of(group)->entries[cursor->members++];
        if (register_look_up(group, entry->name, view) && view->entry == entry) {
            return true;
        }
    }
    return false;
}

static bool walk_stations(const struct agent_group *group, struct name_cursor *cursor,
                          struct name_view *view)
{
    while (cursor->stations < stations_of(group)->used) {
        const struct register_entry *entry = &stations_of(group)->entries[cursor->stations++];
        struct name_view member;
        if (!view_station(group, entry, view)) {
            continue;
        }
        if (view->state != NAME_OFFLINE) {
            return true;
        }
        if (!view_member(group, register_find(members_of(group), entry->name), &member)) {
            return true;
        }
    }
    return false;
}

static bool walk_unseen(const struct agent_group *group, struct name_cursor *cursor,
                        struct name_view *view)
{
    while (cursor->expected < group->settings->expected_count) {
        const char *name = group->settings->expected[cursor->expected++];
        if (register_look_up(group, name, view) && view->entry == NULL) {
            return true;
        }
    }
    return false;
}

bool register_walk(const struct agent_group *group, struct name_cursor *cursor,
                   struct name_view *view)
{
    if (group->names == NULL) {
        return false;
    }
    return register_walk_members(group, cursor, view) || walk_stations(group, cursor, view) ||
           walk_unseen(group, cursor, view);
}

// Several readers ask after each change, so the number is kept until the next one.
static uint32_t count_muted_stations(const struct agent_group *group)
{
    struct group_register *self = group->names;
    const struct mute_table *mutes = &self->mutes.table;
    const uint64_t version = mutes->version + stations_of(group)->version;
    if (mutes->in_force == 0 || stations_of(group)->counts[NAME_OFFLINE] == 0) {
        return 0;
    }
    if (self->muted_stations.version == version) {
        return self->muted_stations.count;
    }
    const struct mute_entry *entry;
    uint32_t position = 0, count = 0;
    while ((entry = mute_table_next(mutes, &position)) != NULL) {
        if (!entry->mute.has_ended) {
            const struct register_entry *station = find_station(group, entry->name);
            count += station != NULL && station->row.state == NAME_OFFLINE;
        }
    }
    self->muted_stations.version = version;
    self->muted_stations.count = count;
    return count;
}

struct name_counts register_count(const struct agent_group *group)
{
    struct name_counts counts = {0};
    struct name_cursor cursor = {0};
    struct name_view view;
    if (group->names == NULL) {
        return counts;
    }
    counts.online = stations_of(group)->counts[NAME_ONLINE];
    counts.asleep = stations_of(group)->counts[NAME_ASLEEP];
    counts.offline = stations_of(group)->counts[NAME_OFFLINE];
    counts.excused = counts.excused_stations = count_muted_stations(group);
    counts.missing = counts.offline - counts.excused;
    while (register_walk_members(group, &cursor, &view)) {
        counts.online += view.state == NAME_ONLINE;
        counts.asleep += view.state == NAME_ASLEEP;
        counts.offline += view.state == NAME_OFFLINE;
        counts.missing += view.is_missing;
        counts.excused += view.is_excused;
        // The member replaces an offline station of its name.
        if (view_station(group, find_station(group, view.name), &view)) {
            counts.offline--;
            counts.missing -= view.is_missing;
            counts.excused -= view.is_excused;
        }
    }
    while (walk_unseen(group, &cursor, &view)) {
        counts.unseen++;
        counts.missing += view.is_missing;
        counts.excused += view.is_excused;
        counts.excused_stations += view.is_excused;
    }
    counts.total = counts.online + counts.asleep + counts.missing + counts.excused;
    return counts;
}

uint64_t register_revision(const struct agent_group *group)
{
    if (group->names == NULL) {
        return 0;
    }
    const uint64_t rows = members_of(group)->version + stations_of(group)->version;
    return group->names->revision + rows + group->names->mutes.table.version;
}
