// SPDX-License-Identifier: MIT
// Runs topic/station_publisher.c on the register's own connection.
#include "group_register.h"

#include "register_text.h"

#include <inttypes.h>
#include <string.h>
#include <sys/param.h>

enum { LEAVE_AFTER_DEFAULT_S = 30 };

// --- Effects -------------------------------------------------------------------------------------

// Rows that do not fit into one message follow in further ones, under the same header.
static bool send_rows(void *context, const struct station_header *header,
                      struct register_entry *const *entries, int count)
{
    const struct group_register *self = context;
    const struct register_topic topic = register_topic(self, "register", NULL);
    char text[ACTOR_CLIENT_PAYLOAD_MAX];
    const size_t header_len = register_write_header(header, text);
    int next = 0;
    do {
        size_t len = header_len;
        while (next < count && len + ROW_MAX_BYTES <= sizeof text) {
            len += register_write_row(entries[next++], text + len);
        }
        if (actor_client_publish(self->client, topic.text, text, len, ACTOR_PUBLISH_ACKED) != 0) {
            return false;
        }
    } while (next < count);
    return true;
}

static struct change change_of(const struct group_register *self,
                               const struct register_entry *entry)
{
    struct change change = {.reason = entry->row.reason,
                            .is_join = name_is_joined(entry->row.state),
                            .time = self->stations.stations.now};
    memcpy(change.member, entry->name, sizeof change.member);
    return change;
}

static bool publish(void *context, const struct register_entry *entry)
{
    const struct change change = change_of(context, entry);
    const struct actor_event event = register_event(context, &change);
    return register_publish(context, &event, station_event_id(entry), true);
}

static void announce(void *context, const struct register_entry *entry)
{
    const struct change change = change_of(context, entry);
    const struct register_news news = {
        .change = &change, .id = station_event_id(entry), .is_station = true};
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

// The state topic of a station that has become a member belongs to the member.
static bool write_state(void *context, const struct register_entry *entry)
{
    const struct group_register *self = context;
    const struct register_entry *member =
        register_find(&self->members.publisher.names, entry->name);
    if (member != NULL && !name_is_joined(entry->row.state)) {
        return true;
    }
    return register_write_state(context, entry);
}

static void drop(void *context, struct register_entry *entry)
{
    struct group_register *self = context;
    register_store_drop(&self->station_store, entry);
}

// --- Messages ------------------------------------------------------------------------------------

static void set_details(struct group_register *self, struct register_entry *entry,
                        const char *details)
{
    if (details[0] != '\0' && !register_store_set_details(&self->station_store, entry, details)) {
        log_failure_warn(&self->details,
                         "group %s: the stations' tags fill their memory -> dropping those of %s "
                         "(shorten the tags, or raise stations-max)",
                         self->group->settings->name, entry->name);
    }
}

// Whether a node that is no station uses the name. Its state must not depend on a report.
static bool is_member(const struct group_register *self, const char *name)
{
    const struct register_entry *member = register_find(&self->members.publisher.names, name);
    if (member != NULL && member->observed.is_present && member->observed.state == NAME_ONLINE) {
        return true;
    }
    return strcmp(name, self->stations.self) == 0;
}

// These functions return NULL, or what is wrong with the message.
const char *station_driver_receive(struct group_register *self, const char *name,
                                   const struct station_message *message, const char *details)
{
    if (is_member(self, name)) {
        return "a member has that name; give the station another";
    }
    struct register_entry *entry =
        station_register_receive(&self->stations.stations, name, message);
    if (entry != NULL) {
        set_details(self, entry, details);
    }
    return NULL;
}

static const char *on_report(struct group_register *self, const char *level,
                             const struct actor_client_event *event)
{
    char name[REGISTER_NAME_BYTES];
    struct parsed_report report;
    if (!register_parse_name(level, strlen(level), name)) {
        return BAD_STATION_NAME;
    }
    if (event->is_retained) {
        return "a report must not be retained, since it would outlast the station";
    }
    struct register_entry *known = register_find(&self->stations.stations.names, name);
    const char *details = known != NULL ? known->details : NULL;
    const char *error = register_parse_report(event->payload, event->len, details, &report);
    if (error != NULL) {
        if (known != NULL) {
            set_details(self, known, report.details);
        }
        return error;
    }
    if (report.probe_ns == 0) {
        return station_driver_receive(self, name, &report.message, report.details);
    }
    if (strcmp(name, self->stations.self) == 0) {
        station_publisher_echo(&self->stations, report.probe_ns);
    }
    return NULL;
}

static const char *on_agent(struct group_register *self, const char *text, size_t len)
{
    static const char error[] = "only agents may publish there";
    char node[REGISTER_NAME_BYTES];
    struct station_header header;
    struct parsed_row parsed;
    const char *end = text != NULL ? memchr(text, '\n', len) : NULL;
    if (end == NULL || !register_parse_header(text, (size_t)(end - text), &header, node)) {
        return error;
    }
    if (strcmp(node, self->stations.self) == 0) {
        self->echoed_ns = self->stations.stations.now.ns;
        return NULL;
    }
    station_publisher_receive(&self->stations, &header);
    for (const char *line = end + 1; line < text + len; line = end + 1) {
        end = memchr(line, '\n', (size_t)(text + len - line));
        if (end == NULL || !register_parse_row(line, (size_t)(end - line), &parsed)) {
            return error;
        }
        struct register_entry *entry =
            station_publisher_merge(&self->stations, parsed.name, &parsed.row);
        if (entry != NULL && (entry->details == NULL || !entry->observed.is_present)) {
            set_details(self, entry, parsed.details);
        }
    }
    return NULL;
}

static const char *on_message(struct group_register *self, const struct actor_client_event *event)
{
    static const char reports[] = "/station/";
    const size_t len = strlen(self->topic);
    const char *rest = strncmp(event->topic, self->topic, len) == 0 ? event->topic + len : "";
    if (strncmp(rest, reports, sizeof reports - 1) == 0) {
        return on_report(self, rest + sizeof reports - 1, event);
    }
    if (strcmp(rest, "/register") == 0) {
        return on_agent(self, event->payload, event->len);
    }
    return watch_driver_message(self, event);
}

// --- Life cycle ----------------------------------------------------------------------------------

static void update_facts(struct group_register *self)
{
    struct station_publisher *publisher = &self->stations;
    int64_t delay_ns = self->group->settings->leave_after_ns;
    struct actor_params params;
    actor_params(self->group->actor, &params);
    publisher->stations.now = register_now();
    publisher->stations.leave_after_ns =
        delay_ns >= 0 ? delay_ns : LEAVE_AFTER_DEFAULT_S * NS_PER_S;
    publisher->gap_ns = params.gap_ns;
    publisher->forget_ns = self->group->agent->settings->forget_ns;
    publisher->is_acked = actor_client_unacked(self->client) == 0;
}

void station_driver_event(struct group_register *self, const struct actor_client_event *event)
{
    const char *group = self->group->settings->name, *error = NULL;
    update_facts(self);
    // Retained messages precede ACTOR_CLIENT_UP, and must not be doubted like those before an
    // outage.
    bool is_up = event->type == ACTOR_CLIENT_MESSAGE || event->type == ACTOR_CLIENT_UP;
    if (is_up && !self->stations.is_connected) {
        station_publisher_connect(&self->stations, true);
    }
    if (event->type == ACTOR_CLIENT_MESSAGE) {
        error = on_message(self, event);
    } else if (event->type == ACTOR_CLIENT_DOWN) {
        station_publisher_connect(&self->stations, false);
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

int64_t station_driver_run(struct group_register *self)
{
    update_facts(self);
    station_publisher_run(&self->stations);
    self->stations.is_acked = actor_client_unacked(self->client) == 0;
    return station_publisher_deadline(&self->stations);
}

bool station_driver_open(struct group_register *self)
{
    static const struct register_ops register_ops = {write_state, drop};
    static const struct station_publisher_ops ops = {send_rows, publish, announce, probe};
    self->stations.ops = &ops;
    self->stations.self = actor_link_name(self->link);
    return register_store_init(&self->station_store, &self->stations.stations.names,
                               self->group->settings->stations_max, &register_ops, self) &&
           register_journal_load(self, JOURNAL_STATIONS);
}
