// SPDX-License-Identifier: MIT
// What the broker makes of the messages on the register's own connection (rule R12), and the state
// topics of members, which use it.
#include "group_register.h"

#include "daemon/agent/events_link.h"
#include "presence/state_topics.h"

#include <jansson.h>
#include <string.h>
#include <sys/param.h>

enum { OVERDUE_MIN_S = 5 };

const char *register_subtopic(const struct group_register *self, const char *topic,
                              const char *start)
{
    const size_t len = strlen(self->topic);
    if (strncmp(topic, self->topic, len) != 0 || topic[len] != '/') {
        return NULL;
    }
    topic += len + 1;
    return strncmp(topic, start, strlen(start)) == 0 ? topic + strlen(start) : NULL;
}

int register_send(struct group_register *self, const char *topic, const char *text, size_t len,
                  unsigned flags)
{
    int error = actor_client_publish(self->client, topic, text, len, flags | ACTOR_PUBLISH_ACKED);
    if (error == ACTOR_EINVAL) {
        snprintf(self->failure, sizeof self->failure,
                 "a message of %zu bytes to %.160s is too large for the broker", len, topic);
    }
    return error;
}

// --- Refusals ------------------------------------------------------------------------------------

static struct register_entry *find_station(const struct group_register *self, const char *name)
{
    return self->has_stations ? register_find(&self->station_register.names, name) : NULL;
}

static void on_refused_event(struct group_register *self, const struct actor_client_event *event)
{
    json_t *object = json_loadb(event->payload, event->len, 0, NULL);
    const char *name = json_string_value(json_object_get(object, "member"));
    const struct register_entry *entry = name != NULL ? find_station(self, name) : NULL;
    if (entry != NULL) {
        station_publisher_refuse_event(&self->stations, entry);
    }
    json_decref(object);
}

static void on_refused_state(struct group_register *self, const char *name)
{
    struct name_register *members = &self->members.names;
    struct register_entry *member = register_find(members, name),
                          *station = find_station(self, name);
    if (member != NULL) {
        state_topics_refuse(members, member, clock_boottime_ns());
    }
    if (station != NULL) {
        state_topics_refuse(&self->station_register.names, station, clock_boottime_ns());
    }
}

static void on_refused(struct group_register *self, const struct actor_client_event *event)
{
    const char *name = register_subtopic(self, event->topic, "state/");
    log_failure_warn(&self->refusal,
                     "group %s: %s -> trying again (check the broker's ACL and limits)",
                     self->group->settings->name, event->reason);
    if (name != NULL) {
        on_refused_state(self, name);
    } else if (register_subtopic(self, event->topic, "event") != NULL) {
        on_refused_event(self, event);
    } else if (register_subtopic(self, event->topic, "register") != NULL) {
        station_publisher_refuse_rows(&self->stations);
    } else {
        return;
    }
    snprintf(self->failure, sizeof self->failure, "%s", event->reason);
}

void register_connection_event(struct group_register *self, const struct actor_client_event *event)
{
    struct name_register *members = &self->members.names;
    if (event->type == ACTOR_CLIENT_UP) {
        const int64_t stall_ns = REGISTER_STALL_GAPS * self->group->state.gap_ns;
        actor_client_set_timeout(self->client, MAX(stall_ns, OVERDUE_MIN_S * NS_PER_S));
        state_topics_repeat_all(members, clock_boottime_ns());
        self->is_connected = true;
    } else if (event->type == ACTOR_CLIENT_DOWN) {
        snprintf(self->failure, sizeof self->failure, "%s", event->reason);
        if (self->group->agent->settings->log_level >= ACTOR_LOG_INFO) {
            log_printf(ACTOR_LOG_INFO, "group %s: the register's connection is down: %s",
                       self->group->settings->name, event->reason);
        }
        pace_lose(&members->states.pace, clock_boottime_ns());
        self->is_connected = false;
    } else if (event->type == ACTOR_CLIENT_REFUSED && !event->is_subscription) {
        on_refused(self, event);
    }
}

// --- The state topics of members -----------------------------------------------------------------

int64_t register_write_member_states(struct group_register *self)
{
    struct name_register *names = &self->members.names;
    const int64_t now_ns = clock_boottime_ns();
    if (self->client == NULL) {
        return REGISTER_NEVER;
    }
    names->is_writer = register_is_writer(self, TRAIT_STATES);
    bool follows = !names->is_writer;
    if (self->has_stations) {
        follows = station_publisher_has_successor(&self->stations);
    }
    if (follows || !events_link_brokers(self->link).is_up) {
        state_topics_hand_over(names);
    } else if (!self->is_connected && state_topics_deadline(names) != REGISTER_NEVER) {
        pace_wait(&names->states.pace, now_ns);
    }
    if (!self->is_connected) {
        return REGISTER_NEVER;
    }
    // Rule R13: a broker that disconnects for a state topic gets the stations' events first.
    bool is_suspect = self->has_stations && names->states.pace.slowness > 0;
    if (names->states.pace.sent > 0 ||
        (is_suspect && station_publisher_has_due_events(&self->stations))) {
        return now_ns + PACE_PAUSE_MS * NS_PER_MS;
    }
    member_register_hold_states(&self->members);
    state_topics_write(names, now_ns);
    return state_topics_deadline(names);
}

// A stopping agent cannot wait for the last batch. It also writes its own state, since the writer
// may be stopping too.
void register_write_last_states(struct group_register *self)
{
    struct name_register *names = &self->members.names;
    struct register_entry *own = register_find(names, self->members.facts.self);
    if (!self->is_connected) {
        return;
    }
    state_topics_settle(names, clock_boottime_ns());
    member_register_hold_states(&self->members);
    state_topics_write_last(names, clock_boottime_ns());
    if (own != NULL && register_is_pending(names, own, PENDING_STATE)) {
        names->ops->write_state(self, own);
    }
}
