// SPDX-License-Identifier: MIT
#include "register_causes.h"

#include "daemon/agent/events_link.h"
#include "daemon/register/group_register.h"
#include "presence/state_topics.h"

#include <inttypes.h>

enum {
    DUPLICATES_NAMED = 5,
    EVENTS_TO_WAIT_S = 60, // longer than a break of a mobile link, or a restart of the broker
};

static void add_duplicates(const struct name_register *names, int64_t now_ns, struct causes *causes)
{
    int count = 0;
    FOR_ENTRIES (entry, names) {
        if (station_is_duplicate(entry, now_ns) && ++count <= DUPLICATES_NAMED) {
            causes_add(causes, CAUSE_STATION_DUPLICATE, "several devices report as %s",
                       entry->name);
        }
    }
    if (count > DUPLICATES_NAMED) {
        causes_add(causes, CAUSE_STATION_DUPLICATE, "further names are shared too");
    }
}

static const char *failure_of(const struct group_register *self)
{
    return self->failure[0] != '\0' ? self->failure : "the broker does not answer";
}

// Rule R14. An outage of the group's own broker has a cause of its own, unlike one of `events-to`.
static void add_stuck(const struct group_register *self, int64_t now_ns, struct causes *causes)
{
    const struct station_publisher *stations = &self->stations;
    const struct member_register *members = &self->members;
    const bool is_up = events_link_brokers(self->link).is_up;
    const bool has_events_to = self->link != self->group->agent->link;
    const char *subject = NULL;
    if (self->has_left) {
        return;
    }

    if (is_up && self->member_failure != NULL && member_register_is_stuck(members, now_ns)) {
        causes_add(causes, CAUSE_CHANGES_STUCK,
                   "the members' events wait: the broker %s to %s/event", self->member_failure,
                   self->topic);
    } else if (has_events_to &&
               member_register_is_cut_off(members, now_ns, EVENTS_TO_WAIT_S * NS_PER_S)) {
        causes_add(causes, CAUSE_CHANGES_STUCK,
                   "the members' events wait: the broker of `events-to` is unreachable");
    }

    if (!is_up) {
        return;
    }
    if (self->has_stations && (!self->is_connected || actor_client_is_behind(self->client))) {
        return; // see add_blindness()
    }
    if (pace_is_stuck(&stations->events.pace, now_ns)) {
        subject = "the stations' events";
    } else if (pace_is_stuck(&stations->rows.pace, now_ns)) {
        subject = "the rows for other agents";
    } else if (state_topics_are_stuck(&self->station_register.names, now_ns) ||
               state_topics_are_stuck(&self->members.names, now_ns)) {
        subject = "state topics";
    }
    if (subject != NULL) {
        causes_add(causes, CAUSE_CHANGES_STUCK, "%s wait: %s", subject, failure_of(self));
    }
}

// Only the publisher sends regularly, so the agents that differ from it have the cause. Its last
// message counts throughout a rest.
static void add_difference(const struct group_register *self, int64_t now_ns, struct causes *causes)
{
    bool is_recent =
        now_ns - self->difference.heard_ns < REGISTER_STALL_GAPS * self->stations.gap_ns;
    bool is_publisher =
        self->stations.follows && self->difference.heard_ns >= self->stations.followed_ns;
    if (self->difference.setting != NULL && (is_recent || is_publisher)) {
        causes_add(causes, CAUSE_AGENTS_DIFFER, "the agent %s has another `%s`",
                   self->difference.node, self->difference.setting);
    }
}

static void add_blindness(const struct group_register *self, struct causes *causes)
{
    const struct station_publisher *publisher = &self->stations;
    const struct subscription *missing = subscriptions_missing(&self->subscriptions, 0);
    if (!publisher->is_connected) {
        causes_add(causes, CAUSE_STATIONS_UNHEARD, "the connection for the stations is down: %s",
                   failure_of(self));
    } else if (actor_client_is_behind(self->client)) {
        // The broker's answers wait in the same backlog, so their absence proves nothing.
        causes_add(causes, CAUSE_OVERLOADED,
                   "this agent is overloaded: messages arrive faster than it reads them, so joins "
                   "and leaves are late");
    } else if (missing != NULL) {
        causes_add(causes, CAUSE_STATIONS_UNHEARD,
                   "the broker does not grant the subscription to %s %s", missing->filter,
                   missing->reason);
    } else if (!publisher->is_hearing) {
        causes_add(causes, CAUSE_STATIONS_UNHEARD,
                   "this agent's test message on %s/station/%s does not return", self->topic,
                   publisher->self);
    } else if (self->echoed_ns < publisher->connected_ns) {
        causes_add(causes, CAUSE_STATIONS_UNHEARD,
                   "this agent's messages on %s/register do not return", self->topic);
    } else if (watch_driver_lacks_words(self)) {
        causes_add(
            causes, CAUSE_STATIONS_UNHEARD,
            "the broker denies the full topics of watched devices, whose states may be outdated");
    }
}

void register_add_causes(const struct agent_group *group, struct causes *causes)
{
    if (group->names == NULL) {
        return;
    }
    add_stuck(group->names, clock_boottime_ns(), causes);
    if (!group->names->has_stations) {
        return;
    }
    const struct station_register *stations = &group->names->station_register;
    const int64_t now_ns = clock_boottime_ns();
    if (actor_link_is_up(group->agent->link)) {
        add_blindness(group->names, causes);
    }
    add_difference(group->names, now_ns, causes);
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
    const struct register_entry *entry = register_find(&group->names->members.names, member);
    return entry != NULL && entry->row.state == NAME_FORGOTTEN;
}
