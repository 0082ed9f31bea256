// SPDX-License-Identifier: MIT
// Runs presence/members on the engine's events, and publishes the events of a whole group
// and the retained list of its members.
#include "group_register.h"

#include "asyncactor/presence.h"
#include "base/format/wait_field.h"
#include "daemon/agent/agent.h"
#include "daemon/agent/events_link.h"
#include "daemon/base/shared_traits.h"
#include "daemon/register/store/register_text.h"
#include "lib/private/agent_calls.h"
#include "register_query.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

enum { MEMBER_NAMES_MAX = 4096, OVERDUE_S = 2, ABOUT_MAX_BYTES = 4200 };

// --- Effects -------------------------------------------------------------------------------------

static void tell(void *context, const uint8_t *message, size_t len)
{
    const struct group_register *self = context;
    actor_tell(self->group->actor, message, len);
}

static void publish(void *context, const struct change *change)
{
    struct group_register *self = context;
    const struct actor_event event = register_event(self, change);
    if (!change->is_join && change->reason == NAME_DEAF) {
        struct actor_event deaf = event;
        deaf.type = ACTOR_EVENT_DEAF;
        register_publish(self, &deaf, change->id + 1, NULL);
    }
    self->published_ns = clock_boottime_ns();
    self->is_unsent |= !register_publish(self, &event, change->id, NULL);
}

static bool is_listed(const struct register_entry *entry)
{
    if (entry->observed.state != NAME_ONLINE) {
        return false;
    }
    return entry->observed.is_present || name_is_joined(entry->row.state);
}

// The list has no expiry, because renewing it would cost packets. A leaving agent clears it, and
// its successor publishes it again.
static void list_members(const struct group_register *self)
{
    json_t *names = json_array();
    FOR_ENTRIES (entry, &self->members.names) {
        if (is_listed(entry)) {
            json_array_append_new(names, json_string(entry->name));
        }
    }
    json_t *list = json_pack("{s:s, s:s, s:o}", "node", actor_link_name(self->link), "time",
                             utc_text(clock_realtime_ms()).text, "members", names);
    char *text = json_dumps(list, 0);
    if (text != NULL) {
        actor_link_publish(self->link, register_topic(self, "members", NULL).text, text,
                           self->has_left ? 0 : strlen(text), true);
    }
    free(text);
    json_decref(list);
}

static void emit(void *context, const struct change *change)
{
    struct group_register *self = context;
    const struct register_entry *entry = register_find(&self->members.names, change->member);
    const struct register_news news = {.change = change,
                                       .is_initial = change->is_join && self->is_initial,
                                       .has_left_earlier =
                                           !change->is_join && member_has_left_earlier(entry)};
    self->revision++;
    register_record(self, entry, &news);
}

static void request_ack(void *context)
{
    const struct group_register *self = context;
    actor_link_prove(self->group->agent->link);
}

static bool write_state(void *context, const struct register_entry *entry)
{
    return register_write_state(context, entry, false);
}

static void drop(void *context, struct register_entry *entry)
{
    struct group_register *self = context;
    register_store_drop(&self->member_store, entry);
}

// --- Facts ---------------------------------------------------------------------------------------

static void step(struct group_register *self, struct member_input input)
{
    self->members_ns = member_register_step(&self->members, &input);
}

// Returns what the broker has done wrong with the published batch, or NULL.
static const char *check_batch(struct group_register *self, struct member_facts *facts)
{
    const enum actor_delivery delivery =
        actor_link_delivery(self->link, register_topic(self, "event", NULL).text);
    // Without `states`, an ACL may deny the topic on purpose. The link logs that.
    if (delivery == ACTOR_DELIVERY_DENIED) {
        facts->is_acked = true;
        return self->group->settings->has_states ? "does not allow publishing" : NULL;
    }
    if (delivery == ACTOR_DELIVERY_LOST || self->is_unsent) {
        return "refuses messages";
    }
    if (delivery != ACTOR_DELIVERY_PENDING) {
        return NULL;
    }
    // A message counts as dropped only if the broker has answered a later request.
    const bool is_overtaken = facts->is_acked;
    facts->is_acked = false;
    if (facts->now.ns - MAX(self->published_ns, self->nudged_ns) < OVERDUE_S * NS_PER_S) {
        return NULL;
    }
    if (is_overtaken) {
        return "does not acknowledge messages";
    }
    self->nudged_ns = facts->now.ns;
    actor_link_prove(self->link);
    return NULL;
}

static void update_outcome(struct group_register *self)
{
    struct member_facts *facts = &self->members.facts;
    facts->has_failed = false;
    if (!member_register_awaits_broker(&self->members)) {
        self->is_unsent = false;
        return;
    }
    const char *failure = check_batch(self, facts);
    if (failure != NULL) {
        self->member_failure = failure;
        facts->has_failed = true;
        facts->is_acked = false;
    }
}

static void update_python_facts(struct group_register *self, int64_t cycle_ns)
{
    const struct python_status python = group_python_status(self->group->actor);
    self->members.facts.python = (struct python_facts){.cycle_ns = cycle_ns,
                                                       .full_ring_size = python.full_ring_size,
                                                       .is_present = python.is_present,
                                                       .is_on_ring = python.is_on_ring};
    self->members.facts.python.awaits_first_turn =
        agent_group_is_enabled(self->group) && actor_beacons_sent(self->group->actor) == 0;
}

// Call this before step().
static void update_facts(struct group_register *self)
{
    const struct agent_group *group = self->group;
    const struct actor_link *link = group->agent->link;
    const struct brokers brokers = events_link_brokers(self->link);
    struct member_facts *facts = &self->members.facts;
    struct actor_params params;
    int64_t acked_ns = actor_link_proven(self->link); // 0: the link has no acknowledgements
    actor_params(group->actor, &params);
    facts->now = register_now();
    facts->gap_ns = params.gap_ns;
    facts->members = group->state.others;
    facts->tell_max = actor_tell_max(group->actor);
    facts->traits = register_traits(self);
    facts->is_ordered = self->link == link && brokers.exists;
    facts->is_observer = !self->is_member;
    // Rule T4: the waits begin when the broker returns. Each agent then takes the others for
    // disconnected, and so itself for the first.
    const bool has_returned = brokers.is_up && !facts->is_connected;
    facts->is_connected = brokers.is_up;
    facts->is_acked = acked_ns == 0 || acked_ns >= self->published_ns;
    update_outcome(self);
    // Only a broker sends wills, and only the group's single transport can take all members with
    // it.
    facts->has_only_broker = events_link_is_one_broker(link);
    facts->acked_request_ns = facts->has_only_broker ? actor_link_proven(link) : facts->now.ns;
    facts->discovery_ns =
        actor_discovery_time(group->actor, self->members.names.counts[NAME_ONLINE]);
    facts->timeout_ns = member_register_timeout_ns(actor_link_retry_max(link), facts->discovery_ns);
    facts->leave_after_ns = MAX(group->settings->leave_after_ns, 0);
    facts->forget_ns = group->agent->settings->forget_ns;
    update_python_facts(self, params.cycle_ns);
    if (has_returned || brokers.outages != self->outages) {
        self->outages = brokers.outages;
        step(self, (struct member_input){.type = MEMBER_INPUT_OUTAGE});
    }
}

void member_driver_set_silent(struct group_register *self, const char *name, bool is_silent)
{
    struct register_entry *entry = register_find(&self->members.names, name);
    if (entry != NULL && entry->row.is_silent != is_silent) {
        entry->row.is_silent = is_silent;
        register_touch(&self->members.names, entry);
    }
}

// --- Announcements -------------------------------------------------------------------------------

// Returns a node's announcement, or NULL.
static json_t *about_of(const struct group_register *self, const char *name)
{
    const struct agent *agent = self->group->agent;
    char text[ABOUT_MAX_BYTES];
    if (agent->about != NULL && strcmp(name, actor_link_name(agent->link)) == 0) {
        return json_loads(agent->about, 0, NULL);
    }
    bool is_known = actor_peer_about(agent->link, name, text, sizeof text) > 0;
    return is_known ? json_loads(text, 0, NULL) : NULL;
}

// Copies a string into `to`, a part of `details`, if those then still fit into a row.
static void add_detail(const json_t *details, json_t *to, const char *key, json_t *value)
{
    if (!json_is_string(value)) {
        return;
    }
    json_object_set(to, key, value);
    if (json_dumpb(details, NULL, 0, JSON_COMPACT) > REPORT_MAX_BYTES) {
        json_object_del(to, key);
    }
}

// The link forgets the announcement of a member that has left, so the register keeps a part of it.
static void describe(struct group_register *self, const char *name)
{
    struct register_entry *entry = register_find(&self->members.names, name);
    json_t *about = entry != NULL ? about_of(self, name) : NULL;
    if (about == NULL) {
        return;
    }
    json_t *details = json_pack("{s:{}}", "tags"), *value;
    const char *key;
    char text[REPORT_MAX_BYTES + 1] = "";
    add_detail(details, details, "ip", json_object_get(about, "ip"));
    add_detail(details, details, "version", json_object_get(about, "version"));
    json_object_foreach(json_object_get(about, "tags"), key, value)
    {
        add_detail(details, json_object_get(details, "tags"), key, value);
    }
    if (json_dumpb(details, text, REPORT_MAX_BYTES, JSON_COMPACT) > 0) {
        register_store_set_details(&self->member_store, entry, text);
    }
    const json_int_t keepalive_s = json_integer_value(json_object_get(about, "keepalive"));
    entry->member.keepalive_s = (uint16_t)MIN(MAX(keepalive_s, 0), UINT16_MAX);
    member_register_set_actord(&self->members, entry,
                               json_is_true(json_object_get(about, "agent")));
    member_register_set_retry(&self->members, entry,
                              json_integer_value(json_object_get(about, "retry")));
    member_register_set_away(&self->members, entry,
                             json_integer_value(json_object_get(about, "away")));
    member_register_set_leave_after(&self->members, entry,
                                    wait_field_read_ms(about, self->group->settings->name));
    json_decref(details);
    json_decref(about);
}

// --- First joins ---------------------------------------------------------------------------------

// Whether the engine of this process has reported a join of the name.
static bool has_met(const struct group_register *self, const char *name)
{
    const struct register_entry *entry = register_find(&self->members.names, name);
    return entry != NULL && entry->member.has_joined;
}

// Whether the engine's join of this member, which the register has yet to get, only shows who was
// there before this agent started.
static bool is_initial(const struct group_register *self, const char *name)
{
    enum { GREETING_GAPS = 2 };
    if (has_met(self, name)) {
        return false;
    }
    // The stored row or the broker's presence record says whether the member was there.
    const struct register_entry *entry = register_find(&self->members.names, name);
    if (entry != NULL && entry->observed.state != NAME_UNKNOWN) {
        return name_is_joined(entry->observed.state);
    }
    const int64_t greeting_ns = GREETING_GAPS * self->group->state.gap_ns;
    return self->linked_ns == 0 || clock_boottime_ns() - self->linked_ns < greeting_ns;
}

// --- Stations that are members -------------------------------------------------------------------

static bool reports_as_station(const struct group_register *self, const char *name)
{
    if (!self->has_stations) {
        return false;
    }
    const struct register_entry *entry = register_find(&self->station_register.names, name);
    return entry != NULL && (name_is_joined(entry->row.state) || entry->row.is_event_pending);
}

// A station that holds the turn as the last resort is a member, but has only a station's events.
static bool is_station(const struct group_register *self, const char *name)
{
    if (reports_as_station(self, name)) {
        return true;
    }
    json_t *about = about_of(self, name);
    bool is_marked = json_object_get(json_object_get(about, "tags"), "actord-station") != NULL;
    json_decref(about);
    return is_marked;
}

static void join(struct group_register *self, const char *name, enum name_reason reason)
{
    if (is_station(self, name)) {
        return;
    }
    self->is_initial = is_initial(self, name);
    step(self, (struct member_input){.type = MEMBER_INPUT_JOIN, .name = name, .reason = reason});
    member_driver_set_silent(self, name, false);
    describe(self, name);
    // A station that has become a member is not missing.
    struct register_entry *former =
        self->has_stations ? register_find(&self->station_register.names, name) : NULL;
    if (former != NULL && former->row.state == NAME_OFFLINE) {
        station_driver_forget(self, former);
    }
}

// --- The engine ----------------------------------------------------------------------------------

static void poll_member(void *context, const struct actor_other *other)
{
    struct group_register *self = context;
    // A name that was a station's when it joined may be a member's by now.
    if (self->has_stations && !has_met(self, other->name) && other->back_by_ns == 0) {
        join(self, other->name, NAME_RETURNED);
    }
    step(self, (struct member_input){.type = MEMBER_INPUT_STATUS,
                                     .name = other->name,
                                     .heard_ns = other->heard_ns,
                                     .back_by_ns = other->back_by_ns,
                                     .is_in_doubt = other->is_in_doubt});
}

static void poll_record(void *context, const char *name, uint32_t index)
{
    struct group_register *self = context;
    (void)index;
    bool is_known = register_find(&self->members.names, name) != NULL;
    if (is_known || (self->members.is_starting && !is_station(self, name))) {
        step(self, (struct member_input){.type = MEMBER_INPUT_PRESENCE_RECORD, .name = name});
    }
}

// Rule T1: a record ends the presumption of a sleep, also without an event topic and with a key.
static void poll_records_of_unmet(struct group_register *self)
{
    FOR_ENTRIES (entry, &self->members.names) {
        if (entry->row.away_s == 0 || entry->member.has_joined) {
            continue;
        }
        if (link_has_record(self->group->agent->link, entry->name)) {
            step(self,
                 (struct member_input){.type = MEMBER_INPUT_PRESENCE_RECORD, .name = entry->name});
        }
    }
}

static bool may_presume_sleep(const struct group_register *self)
{
    FOR_ENTRIES (entry, &self->members.names) {
        if (entry->row.away_s == 0 || entry->member.has_joined) {
            continue;
        }
        if (entry->observed.may_sleep && entry->observed.state == NAME_ONLINE) {
            return true;
        }
    }
    return false;
}

static void poll_gateways_of(struct group_register *self, const struct name_register *names)
{
    FOR_ENTRIES (entry, names) {
        char gateway[TRAIT_BYTES];
        if (entry->row.state != NAME_FORGOTTEN && traits_read_gateway(entry->details, gateway)) {
            step(self, (struct member_input){.type = MEMBER_INPUT_GATEWAY, .name = gateway});
        }
    }
}

// Rule T1: no sleep is presumed for a gateway. That matters only in the grace period after a start.
static void poll_gateways(struct group_register *self)
{
    if (!may_presume_sleep(self)) {
        return;
    }

    poll_gateways_of(self, &self->members.names);
    if (self->has_stations) {
        poll_gateways_of(self, &self->station_register.names);
    }
}

static void poll_engine(struct group_register *self)
{
    self->polled_ns = self->members.facts.now.ns;
    actor_others(self->group->actor, poll_member, self);
    if (self->is_member) {
        poll_member(self, &(struct actor_other){.name = self->members.facts.self,
                                                .heard_ns = self->polled_ns});
    }
    if (self->members.facts.has_topic && self->members.is_hearing) {
        actor_presences(self->group->actor, poll_record, self);
    }
    poll_records_of_unmet(self);
    poll_gateways(self);
}

static void withdraw_stations(struct group_register *self)
{
    FOR_ENTRIES (entry, &self->members.names) {
        if (reports_as_station(self, entry->name)) {
            step(self, (struct member_input){.type = MEMBER_INPUT_STATION, .name = entry->name});
        }
    }
}

static void publish_turn_event(struct group_register *self, const struct actor_event *event)
{
    if (!self->members.facts.has_topic || self->group->agent->settings->topics == TOPICS_MEMBERS) {
        return;
    }
    bool is_own = event->leader != NULL && strcmp(event->leader, event->node) == 0;
    if (is_own || event->type == ACTOR_EVENT_ROSTER) {
        register_publish(self, event, member_register_new_id(&self->members), NULL);
    }
}

static void on_member_event(struct group_register *self, const struct actor_event *event)
{
    struct member_input input = {.name = event->member};
    update_facts(self);
    if (event->type == ACTOR_EVENT_JOIN) {
        join(self, event->member, (enum name_reason)name_reason_parse(event->reason));
    } else if (event->type == ACTOR_EVENT_LEAVE) {
        input.type = MEMBER_INPUT_LEAVE;
        input.reason = (enum name_reason)name_reason_parse(event->reason);
        member_driver_set_silent(self, event->member,
                                 input.reason == NAME_LOST || input.reason == NAME_EXPIRED);
        step(self, input);
    } else if (event->here && is_station(self, event->member)) {
        input.type = MEMBER_INPUT_STATION;
        step(self, input);
    } else if (event->here) {
        describe(self, event->member);
    }
}

void member_driver_event(struct group_register *self, const struct actor_event *event)
{
    const enum actor_event_type type = event->type;
    bool *is_linked = &self->members.facts.is_linked;
    if (type == ACTOR_EVENT_LINK_UP || type == ACTOR_EVENT_LINK_DOWN) {
        *is_linked = type == ACTOR_EVENT_LINK_UP;
        if (*is_linked && self->linked_ns == 0) {
            self->linked_ns = event->mono_ns;
        }
        update_facts(self);
        step(self, (struct member_input){.type = MEMBER_INPUT_OUTAGE});
    }
    if (!self->is_member && *is_linked && !agent_group_only_listens(self->group)) {
        self->is_member = true;
        update_facts(self);
        step(self, (struct member_input){.type = MEMBER_INPUT_JOIN, .name = event->node});
    }
    if (type == ACTOR_EVENT_JOIN || type == ACTOR_EVENT_LEAVE || type == ACTOR_EVENT_PEER) {
        on_member_event(self, event);
    } else if (type == ACTOR_EVENT_SLOT || type == ACTOR_EVENT_ROSTER) {
        publish_turn_event(self, event);
    }
}

void member_driver_message(struct group_register *self, const char *sender, const void *payload,
                           size_t len)
{
    update_facts(self);
    step(self, (struct member_input){
                   .type = MEMBER_INPUT_TELL, .name = sender, .message = payload, .len = len});
}

void member_driver_late_left(struct group_register *self, const char *name)
{
    on_member_event(
        self, &(struct actor_event){.type = ACTOR_EVENT_LEAVE, .member = name, .reason = "left"});
}

void member_driver_forget(struct group_register *self, const char *name)
{
    update_facts(self);
    step(self, (struct member_input){.type = MEMBER_INPUT_FORGET, .name = name});
}

// --- Life cycle ----------------------------------------------------------------------------------

// The list follows the events, so a burst of them changes it once.
static void keep_list(struct group_register *self)
{
    if (!register_is_writer(self, TRAIT_LIST) || !self->members.facts.is_connected) {
        self->members.is_list_outdated = true;
    } else if (self->members.is_list_outdated && !member_register_has_unpublished(&self->members)) {
        self->members.is_list_outdated = false;
        list_members(self);
    }
}

static void seek_python(struct group_register *self)
{
    const bool seeks = member_register_seeks_python(&self->members);
    if (seeks != self->group->seeks_python) {
        self->group->seeks_python = seeks;
        group_seek_python(self->group->actor, seeks);
    }
}

int64_t member_driver_run(struct group_register *self)
{
    const int64_t now_ns = clock_boottime_ns();
    if (now_ns >= self->members_ns) {
        update_facts(self);
        if (now_ns >= self->polled_ns + self->members.facts.gap_ns) {
            poll_engine(self);
        }
        if (self->is_member && !self->is_described) {
            self->is_described = true;
            describe(self, self->members.facts.self);
        }
        withdraw_stations(self);
        step(self, (struct member_input){.type = MEMBER_INPUT_TIMER});
        keep_list(self);
        seek_python(self);
        self->group->writes_roster = register_is_writer(self, TRAIT_ROSTER);
    }
    if (self->members.has_overflowed) {
        self->members.has_overflowed = false;
        log_printf(ACTOR_LOG_WARNING,
                   "group %s: over %d members, or over %d joins and leaves that wait for the event "
                   "topic -> dropping events (check the connection to the broker)",
                   self->group->settings->name, MEMBER_NAMES_MAX, OBSERVED_CHANGES_MAX);
    }
    return self->members_ns;
}

void member_driver_stop(struct group_register *self)
{
    struct member_input input = {.type = MEMBER_INPUT_STOP};
    if (self->group->back_by_ns > clock_boottime_ns()) {
        input.back_by_ns = self->group->back_by_ns;
    }
    update_facts(self);
    // The agent's own leave would change the order of the writers.
    const bool has_list = register_is_writer(self, TRAIT_LIST) || self->members.facts.members == 0;
    step(self, input);
    if (has_list && self->group->agent->settings->topics == TOPICS_MEMBERS) {
        list_members(self);
    }
    register_write_last_states(self);
}

bool member_driver_open(struct group_register *self)
{
    static const struct register_ops register_ops = {write_state, drop};
    static const struct member_register_ops ops = {emit, request_ack, tell, publish};
    self->members.ops = &ops;
    self->group->seeks_python = false; // like the group's new engine
    self->members.facts.self = actor_link_name(self->group->agent->link);
    self->members.facts.has_topic = self->group->agent->settings->topics != TOPICS_NONE &&
                                    events_link_brokers(self->link).exists;
    uv_random(NULL, NULL, &self->members.seed, sizeof self->members.seed, 0, NULL);
    if (!register_store_init(&self->member_store, &self->members.names, MEMBER_NAMES_MAX,
                             &register_ops, self)) {
        return false;
    }
    bool has_memory = register_journal_load(self, JOURNAL_MEMBERS);
    self->members.is_restored = journal_take_copy_notice(self->group->journal);
    member_register_resume(&self->members);
    self->members.facts.is_stored = self->member_store.is_intact;
    return has_memory;
}
