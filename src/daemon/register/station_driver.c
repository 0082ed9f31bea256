// SPDX-License-Identifier: MIT
// Runs presence/stations/station_publisher.c on the register's own connection.
#include "group_register.h"

#include "daemon/register/store/register_text.h"
#include "lib/private/agent_calls.h"

#include <inttypes.h>
#include <string.h>
#include <sys/param.h>

enum { LEAVE_AFTER_DEFAULT_S = 30 };

// --- Effects -------------------------------------------------------------------------------------

static struct change change_of(const struct group_register *self,
                               const struct register_entry *entry)
{
    struct change change = {.reason = entry->row.reason,
                            .is_join = name_is_joined(entry->row.state),
                            .time = self->station_register.now};
    memcpy(change.member, entry->name, sizeof change.member);
    return change;
}

static bool publish(void *context, const struct register_entry *entry)
{
    struct change change = change_of(context, entry);
    // An event that has waited for the broker has the time of its change, unless it is a repeat.
    if (entry->row.event_ms == entry->row.since_ms) {
        change.time.ms = entry->row.since_ms;
    }
    const struct actor_event event = register_event(context, &change);
    return register_publish(context, &event, station_event_id(entry), entry);
}

static void emit(void *context, const struct register_entry *entry, bool is_initial)
{
    const struct change change = change_of(context, entry);
    const struct register_news news = {.change = &change,
                                       .id = station_event_id(entry),
                                       .is_station = true,
                                       .is_initial = is_initial,
                                       .more = register_absence_json(&entry->row)};
    register_record(context, entry, &news);
}

static void probe(void *context, int64_t now_ns)
{
    const struct group_register *self = context;
    char text[48];
    int len = snprintf(text, sizeof text, "{\"actord-probe\":%" PRId64 "}", now_ns);
    actor_client_publish(self->client, register_topic(self, "station", self->stations.self).text,
                         text, (size_t)len, 0);
}

static void read_states(void *context, bool begins)
{
    const struct group_register *self = context;
    const struct register_topic filter = register_topic(self, "state", "+");
    if (begins) {
        actor_client_subscribe(self->client, filter.text);
    } else {
        actor_client_unsubscribe(self->client, filter.text);
    }
}

static bool hears(void *context, uint16_t source)
{
    const struct group_register *self = context;
    return subscriptions_missing(&self->subscriptions, source) == NULL;
}

// The state topic of a station that has become a member belongs to the member.
static bool write_state(void *context, const struct register_entry *entry)
{
    const struct group_register *self = context;
    const struct register_entry *member = register_find(&self->members.names, entry->name);
    if (member != NULL && !name_is_joined(entry->row.state)) {
        return true;
    }
    return register_write_state(context, entry, true);
}

static void drop(void *context, struct register_entry *entry)
{
    struct group_register *self = context;
    register_store_drop(&self->station_store, entry);
}

// --- Messages ------------------------------------------------------------------------------------

// RabbitMQ turns each dot of a topic into a level.
static bool parse_levels(const char *levels, char name[REGISTER_NAME_BYTES])
{
    char dotted[REGISTER_NAME_BYTES];
    size_t len = 0;
    for (; len < sizeof dotted && levels[len] != '\0'; len++) {
        dotted[len] = (char)(levels[len] == '/' ? '.' : levels[len]);
    }
    return len > 0 && register_parse_name(dotted, len, name);
}

static void on_probe(struct group_register *self, const char *sender, int64_t sent_ns)
{
    if (strcmp(sender, self->stations.self) != 0) {
        station_publisher_answer(&self->stations);
        return;
    }
    station_publisher_echo(&self->stations, sent_ns);
    // The verdict says that messages to the other agents do not return, until one does.
    if (self->echoed_ns < self->stations.connected_ns) {
        station_publisher_announce(&self->stations);
    }
}

// Returns NULL, or what is wrong with the message.
static const char *on_report(struct group_register *self, const char *level,
                             const struct actor_client_event *event)
{
    char name[REGISTER_NAME_BYTES];
    struct parsed_report report;
    if (!parse_levels(level, name)) {
        return BAD_STATION_NAME;
    }
    if (event->is_retained) {
        return "a report must not be retained, since it would outlast the station";
    }
    struct register_entry *known = register_find(&self->station_register.names, name);
    const char *details = known != NULL ? known->details : NULL;
    const char *error = register_parse_report(event->payload, event->len, details, &report);
    if (error != NULL) {
        if (known != NULL) {
            station_input_describe(self, known, report.details);
        }
        return error;
    }
    if (report.probe_ns == 0) {
        report.message.source = self->reports_source;
        return station_input_receive(self, name, &report.message, report.details);
    }
    on_probe(self, name, report.probe_ns);
    return NULL;
}

static void on_state(struct group_register *self, const char *level,
                     const struct actor_client_event *event)
{
    char name[REGISTER_NAME_BYTES];
    char details[REPORT_MAX_BYTES + 1];
    struct register_row state;
    if (!event->is_retained || !register_parse_name(level, strlen(level), name)) {
        return;
    }
    if (register_find(&self->members.names, name) != NULL) {
        return;
    }
    if (!register_parse_state(event->payload, event->len, &state, details)) {
        return;
    }
    station_publisher_read(&self->stations, name, &state);
    struct register_entry *entry = register_find(&self->station_register.names, name);
    if (entry != NULL && entry->details == NULL && entry->row.state != NAME_FORGOTTEN) {
        register_store_set_details(&self->station_store, entry, details);
    }
}

static bool is_agents_topic(const struct group_register *self, const char *topic)
{
    const char *rest = register_subtopic(self, topic, "register");
    return rest != NULL && rest[0] == '\0';
}

static const char *on_message(struct group_register *self, const struct actor_client_event *event)
{
    const char *name = register_subtopic(self, event->topic, "station/");
    if (name != NULL) {
        return on_report(self, name, event);
    }
    if (is_agents_topic(self, event->topic)) {
        return station_exchange_receive(self, event->payload, event->len);
    }
    name = register_subtopic(self, event->topic, "state/");
    if (name != NULL) {
        on_state(self, name, event);
        return NULL;
    }
    return watch_driver_message(self, event);
}

// --- Subscriptions -------------------------------------------------------------------------------

static void on_subscription(struct group_register *self, const struct subscription *answered,
                            const struct actor_client_event *event)
{
    struct station_register *stations = &self->station_register;
    const bool is_refused = event->type == ACTOR_CLIENT_REFUSED;
    if (register_subtopic(self, event->topic, "state/") != NULL) {
        self->stations.is_reading_denied |= is_refused;
    }
    if (answered == NULL) {
        return;
    }
    if (is_refused && !answered->is_optional) {
        log_failure_warn(&self->refusal,
                         "group %s: %s -> trying again (check the broker's ACL and limits)",
                         self->group->settings->name, event->reason);
    }
    if (is_refused || !answered->is_late) {
        return;
    }
    if (is_agents_topic(self, event->topic)) {
        station_publisher_catch_up(&self->stations);
    } else {
        station_register_resume(stations, answered->source,
                                stations->now.ns - self->stations.connected_ns);
    }
}

// The wider filter is for names with dots on RabbitMQ. It is a second one, since an ACL may deny
// it.
static bool add_filters(struct group_register *self)
{
    struct subscriptions *set = &self->subscriptions;
    const struct register_topic reports = register_topic(self, "station", "+");
    self->reports_source = subscription_source(reports.text);
    return subscriptions_add(set, reports.text, false) &&
           subscriptions_add(set, register_topic(self, "register", NULL).text, false) &&
           subscriptions_add(set, register_topic(self, "station", "+/+/#").text, true);
}

// --- Life cycle ----------------------------------------------------------------------------------

static void update_facts(struct group_register *self)
{
    struct station_publisher *publisher = &self->stations;
    int64_t delay_ns = self->group->settings->leave_after_ns;
    struct actor_params params;
    actor_params(self->group->actor, &params);
    self->station_register.now = register_now();
    self->station_register.leave_after_ns =
        delay_ns >= 0 ? delay_ns : LEAVE_AFTER_DEFAULT_S * NS_PER_S;
    publisher->gap_ns = params.gap_ns;
    publisher->forget_ns = self->group->agent->settings->forget_ns;
    publisher->is_acked = actor_client_unacked(self->client) == 0;
}

void station_driver_event(struct group_register *self, const struct actor_client_event *event)
{
    const char *group = self->group->settings->name, *error = NULL;
    update_facts(self);
    const struct subscription *answered =
        subscriptions_event(&self->subscriptions, event, self->station_register.now.ns);
    // Rule R15: a backoff for each denied filter of `auto` would add up to minutes.
    if (event->type == ACTOR_CLIENT_DOWN && self->subscriptions.explains_loss) {
        client_excuse_loss(self->client);
    }

    if (event->type == ACTOR_CLIENT_MESSAGE) {
        error = on_message(self, event);
    } else if (event->is_subscription) {
        on_subscription(self, answered, event);
    } else if (event->type == ACTOR_CLIENT_UP || event->type == ACTOR_CLIENT_DOWN) {
        station_publisher_connect(&self->stations, event->type == ACTOR_CLIENT_UP);
        subscriptions_run(&self->subscriptions, self->client, self->station_register.now.ns);
    } else if (event->type == ACTOR_CLIENT_OVERRUN) {
        self->stations.has_missed = true;
        log_failure_warn(&self->overrun,
                         "group %s: reports arrive faster than this agent reads them -> some are "
                         "dropped, and leaves are late (look for a client that floods the topics)",
                         group);
    }
    if (error != NULL) {
        self->invalid_reports++;
        log_failure_warn(&self->invalid,
                         "group %s: ignored a message on %s (%" PRIu64 " so far): %s", group,
                         printable_text(event->topic).text, self->invalid_reports, error);
    }
}

void station_driver_forget(struct group_register *self, struct register_entry *entry)
{
    update_facts(self);
    station_publisher_forget(&self->stations, entry);
}

// Agents compare their settings by the publisher's messages, which are rare during a rest.
void station_driver_reload(struct group_register *self)
{
    station_publisher_announce(&self->stations);
    station_publisher_check(&self->stations);
}

int64_t station_driver_run(struct group_register *self)
{
    update_facts(self);
    self->stations.is_behind = actor_client_is_behind(self->client);
    self->stations.is_group_unsettled = hearing_is_unsettled(self);
    const int64_t filters_ns =
        subscriptions_run(&self->subscriptions, self->client, self->station_register.now.ns);
    station_publisher_run(&self->stations);
    self->stations.is_acked = actor_client_unacked(self->client) == 0;
    const int64_t at_ns = station_publisher_deadline(&self->stations);
    return MIN(at_ns, filters_ns);
}

bool station_driver_open(struct group_register *self)
{
    static const struct register_ops register_ops = {write_state, drop};
    static const struct station_publisher_ops ops = {station_exchange_send, publish, emit, probe,
                                                     read_states};
    self->stations = (struct station_publisher){.stations = &self->station_register, .ops = &ops};
    self->stations.self = actor_link_name(self->link);
    self->station_register.hears = hears;
    self->rows_max_bytes = ACTOR_CLIENT_PAYLOAD_MAX;
    uv_random(NULL, NULL, &self->stations.seed, sizeof self->stations.seed, 0, NULL);
    if (!register_store_init(&self->station_store, &self->station_register.names,
                             self->group->settings->stations_max, &register_ops, self)) {
        return false;
    }
    if (!register_journal_load(self, JOURNAL_STATIONS)) {
        return false;
    }
    self->stations.is_new = register_next(&self->station_register.names, NULL) == NULL;
    self->stations.is_restored = self->members.is_restored;
    self->hearing.is_from_copy = self->stations.is_restored;
    if (self->stations.is_restored) {
        log_printf(ACTOR_LOG_NOTICE,
                   "group %s: the stored stations are a copy, as from a backup -> those that "
                   "neither a publishing agent nor the broker confirms will join again",
                   self->group->settings->name);
    }
    return add_filters(self) && watch_driver_open(self);
}
