// SPDX-License-Identifier: MIT
// Whether this agent hears its sources, and for how long it has. An expected name that has not
// appeared in five minutes of hearing is unseen.
#include "group_register.h"

#include "register_query.h"

#include <jansson.h>
#include <sys/param.h>

enum { RECORD_FORMAT = 1, UNSEEN_AFTER_S = 300, CATCH_UP_GAPS = 4 };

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
    bool was_stalled = pause_ns > REGISTER_STALL_GAPS * self->group->state.gap_ns;
    if (self->hearing.began_ns == 0 || was_stalled) {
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
