// SPDX-License-Identifier: MIT
// Whether this agent hears its sources, and for how long it has. An expected name that has not
// appeared in five minutes of hearing is unseen.
#include "group_register.h"

#include "register_query.h"

#include <jansson.h>
#include <string.h>
#include <sys/param.h>

enum { RECORD_FORMAT = 1, UNSEEN_AFTER_S = 300, CATCH_UP_GAPS = 4 };

// The gaps that may pass without any packet, beyond a cycle.
enum {
    OVERDUE_BEACON_GAPS = 1, // before a rest ends, which costs only a probe
    LATE_BEACON_GAPS = 4,    // before this agent's lists are unconfirmed
};

static bool is_stall(const struct agent_group *group, int64_t pause_ns)
{
    return pause_ns > REGISTER_STALL_GAPS * group->state.gap_ns;
}

const char *register_blindness(const struct agent_group *group)
{
    const struct group_register *self = group->names;
    if (group->agent->settings->is_station) {
        return "a station knows no other node";
    }
    if (self == NULL || self->has_left) {
        return "this agent has left the group";
    }
    if (!self->members.facts.is_linked) {
        return "this agent's link is down";
    }
    if (self->has_stations && !self->stations.is_hearing) {
        return "this agent does not receive the stations' reports";
    }
    if (self->has_stations && !station_input_hears_all(self)) {
        return "the broker has not granted all of this agent's subscriptions";
    }
    return NULL;
}

bool register_is_caught_up(const struct agent_group *group)
{
    const struct group_register *self = group->names;
    if (register_blindness(group) != NULL || self->hearing.began_ns == 0) {
        return false;
    }
    // After a stall, another callback may run before hearing_update() has noticed the stall.
    if (is_stall(group, clock_boottime_ns() - self->hearing.checked_ns)) {
        return false;
    }
    if (self->has_stations && self->stations.progress != STATIONS_CAUGHT_UP) {
        return false;
    }
    if (!mute_exchange_is_caught_up(&self->mutes, clock_boottime_ns())) {
        return false;
    }
    return clock_boottime_ns() - self->hearing.began_ns >= CATCH_UP_GAPS * group->state.gap_ns;
}

const char *register_doubt(const struct agent_group *group)
{
    const char *blindness = register_blindness(group);
    if (blindness == NULL && group->names->hearing.is_from_copy) {
        return "this agent has started from a copy of its files, and is catching up";
    }
    return blindness;
}

// Rule R1 keeps such a member online through its grace period. A member whose presence record the
// engine believes need not be heard, since in a large group its next turn may be minutes away.
static bool is_presumed_online(const struct register_entry *entry)
{
    if (entry->row.state != NAME_ONLINE || !entry->member.is_unheard) {
        return false;
    }
    return !entry->observed.is_present || entry->member.is_in_doubt;
}

// Only the publisher changes the stations' rows, and a new one pauses before it does.
static bool awaits_publisher(const struct group_register *self)
{
    const struct station_publisher *stations = &self->stations;
    if (!self->has_stations) {
        return false;
    }
    if (stations->publishes) {
        return clock_boottime_ns() < stations->takeover_ns + stations->gap_ns;
    }
    return stations->followed_ns < self->hearing.began_ns;
}

static void note_reception(void *newest_ns, const struct actor_transport_state *state)
{
    *(int64_t *)newest_ns = MAX(*(int64_t *)newest_ns, state->received_ns);
}

static void note_sender(void *has_sender, const struct actor_other *other)
{
    if (!other->is_unready && other->back_by_ns == 0) {
        *(bool *)has_sender = true;
    }
}

// A server that hangs keeps the link up until the keepalive ends, which can take minutes. While any
// member is ready, each slot brings a beacon, or the acknowledgement of this agent's own.
static bool is_server_silent(const struct agent_group *group, int late_gaps)
{
    int64_t newest_ns = actor_link_proven(group->agent->link);
    if (newest_ns == 0 || group->settings->is_strict) {
        return false;
    }
    actor_link_transports(group->agent->link, note_reception, &newest_ns);
    int64_t slot_ns = group->state.cycle_ns + late_gaps * group->state.gap_ns;
    if (clock_boottime_ns() - MAX(newest_ns, group->names->hearing.began_ns) < slot_ns) {
        return false;
    }

    char value[sizeof "null"];
    bool is_null = actor_value(group->actor, value, sizeof value) > 0 && strcmp(value, "null") == 0;
    bool has_sender = group->disable_reasons == 0 && !is_null;
    actor_others(group->actor, note_sender, &has_sender);
    return has_sender;
}

// Rule R24: a reset of the broker's host closes no connection, so only a probe reveals it.
bool hearing_is_unsettled(const struct group_register *self)
{
    if (!register_is_caught_up(self->group) || awaits_publisher(self)) {
        return true;
    }
    return is_server_silent(self->group, OVERDUE_BEACON_GAPS);
}

json_t *register_unconfirmed_json(const struct agent_group *group)
{
    if (register_doubt(group) != NULL) {
        return NULL;
    }
    if (!register_is_caught_up(group) || awaits_publisher(group->names)) {
        return json_string("this agent is catching up after its start or an interruption");
    }
    if (is_server_silent(group, LATE_BEACON_GAPS)) {
        return json_string("this agent has received nothing for more than a cycle, although its "
                           "link is still up");
    }

    FOR_ENTRIES (entry, &group->names->members.names) {
        if (is_presumed_online(entry)) {
            return json_sprintf("the member %s has not been heard since this agent's start or "
                                "its last interruption",
                                entry->name);
        }
    }
    return NULL;
}

// The time is stored, so that a restart does not end the alarm about an unseen name.
static void set_unseen(struct group_register *self, int64_t since_ms)
{
    json_t *record = json_pack("{s:I}", "unseen_ms", (json_int_t)since_ms);
    self->hearing.unseen_ms = since_ms;
    self->revision++;
    stored_record_write(&self->hearing.record, record);
    json_decref(record);
}

void hearing_update(struct group_register *self)
{
    const struct register_time now = register_now();
    const int64_t pause_ns = now.ns - self->hearing.checked_ns;
    self->hearing.checked_ns = now.ns;
    if (register_blindness(self->group) != NULL) {
        self->hearing.began_ns = 0;
        return;
    }
    if (self->hearing.began_ns == 0 || is_stall(self->group, pause_ns)) {
        self->hearing.began_ns = now.ns;
        return;
    }
    self->hearing.total_ns += pause_ns;
    if (register_is_caught_up(self->group)) {
        self->hearing.is_from_copy = false;
    }
    if (self->hearing.unseen_ms != 0 || self->group->settings->expected_count == 0) {
        return;
    }
    if (self->hearing.total_ns >= UNSEEN_AFTER_S * NS_PER_S) {
        set_unseen(self, MAX(now.ms - self->hearing.total_ns / NS_PER_MS, 1));
    }
}

static bool is_kept(void *context, const char *name)
{
    const struct group_register *self = context;
    return settings_expects(self->group->settings, name) || mute_driver_keeps(self, name);
}

static bool is_restored(const struct register_store *store)
{
    return store->is_intact && (store->snapshot.len > 0 || store->names->used > 0);
}

void hearing_open(struct group_register *self, bool *has_memory)
{
    json_t *record = stored_record_open(&self->hearing.record, self->group, "expected",
                                        RECORD_FORMAT, has_memory);
    int64_t unseen_ms = json_integer_value(json_object_get(record, "unseen_ms"));
    json_decref(record);
    // A register that is damaged, deleted or new lacks names that are there.
    bool is_intact = is_restored(&self->member_store);
    if (self->has_stations && !is_restored(&self->station_store)) {
        is_intact = false;
    }
    if (is_intact && unseen_ms > 0 && unseen_ms <= REGISTER_TIME_MAX_MS) {
        self->hearing.unseen_ms = unseen_ms;
    } else if (unseen_ms != 0) {
        set_unseen(self, 0);
    }
    self->members.names.is_kept = is_kept;
    self->station_register.names.is_kept = is_kept;
}
