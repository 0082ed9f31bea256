// SPDX-License-Identifier: MIT
#include "confirmed_events.h"

#include "asyncactor/client.h"
#include "base/format/wait_field.h"
#include "presence/members/member_register.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>

enum { NAMES_MAX = 4096 };

struct confirmed_events {
    struct actor *actor;
    int64_t due_ns;
    uint32_t joined;       // the names whose last event is a join
    json_t *announcements; // by name, as they were at the engine's leave
    struct ratelimit overflow_log;
    struct member_register members;
    struct register_entry table[]; // its pages are touched only as names are added
};

// --- Effects -------------------------------------------------------------------------------------

static void emit(void *context, const struct change *change)
{
    struct confirmed_events *self = context;
    struct actor *actor = self->actor;
    struct actor_event event = {.type = change->is_join ? ACTOR_EVENT_JOIN : ACTOR_EVENT_LEAVE,
                                .until_ns =
                                    atomic_load_explicit(&actor->until_ns[0], memory_order_relaxed),
                                .member = change->member,
                                .reason = name_reason_text(change->reason)};
    self->joined = change->is_join ? self->joined + 1 : self->joined - 1;
    bool was_busy = link_begin_callback(actor->link);
    actor->link->peers.departed = self->announcements;
    events_emit_other(&actor->listener, &event);
    actor->link->peers.departed = NULL;
    link_end_callback(actor->link, was_busy);
}

static void request_ack(void *context)
{
    const struct confirmed_events *self = context;
    const struct actor_link *link = self->actor->link;
    link->ops->prove(link->transport);
}

static void drop(void *context, struct register_entry *entry)
{
    const struct confirmed_events *self = context;
    json_object_del(self->announcements, entry->name);
}

// --- Facts ---------------------------------------------------------------------------------------

// Call this before step().
static void update_facts(struct confirmed_events *self)
{
    const struct actor *actor = self->actor;
    const struct actor_link *link = actor->link;
    const struct register_time now = {clock_boottime_ns(), clock_realtime_ms()};
    struct member_facts *facts = &self->members.facts;
    int64_t retry_ns = 0, refused_ns = 0;
    actor_link_config_retry_delays(&link->config, false, &retry_ns, &refused_ns);
    facts->now = now;
    facts->gap_ns = engine_params(actor->engine)->gap_ns;
    facts->self = link->config.name;
    // A link that is shut down reports no change.
    if (!link_is_open(link)) {
        facts->is_linked = false;
    }
    facts->has_only_broker = link_has_only_broker(link);
    facts->acked_request_ns = facts->has_only_broker ? link->acked_ns : now.ns;
    facts->discovery_ns = engine_discovery_ns(actor->engine, self->joined + 1);
    facts->timeout_ns = member_register_timeout_ns(retry_ns, facts->discovery_ns);
}

static void step(struct confirmed_events *self, struct member_input input)
{
    self->due_ns = member_register_step(&self->members, &input);
}

// A station is a member while it holds the turn as the last resort, but has not gone afterwards.
static bool is_station(const struct actor_link *link, const char *name)
{
    json_t *about = peers_get_metadata(&link->peers, name);
    bool is_marked = json_object_get(json_object_get(about, "tags"), "actord-station") != NULL;
    json_decref(about);
    return is_marked;
}

// --- Inputs --------------------------------------------------------------------------------------

void confirmed_events_peer_changed(struct confirmed_events *self, const char *name)
{
    struct register_entry *entry = register_find(&self->members.names, name);
    json_t *about = entry != NULL ? peers_get_metadata(&self->actor->link->peers, name) : NULL;
    if (about != NULL) {
        member_register_set_retry(&self->members, entry,
                                  json_integer_value(json_object_get(about, "retry")));
        member_register_set_leave_after(&self->members, entry,
                                        wait_field_read_ms(about, self->actor->group));
    }
    json_decref(about);
}

void confirmed_events_take(struct confirmed_events *self, const struct event *event)
{
    const struct actor *actor = self->actor;
    struct member_register *members = &self->members;
    const bool is_join = event->type == EVENT_JOIN;
    const int reason = name_reason_parse(member_text(event->member_reason));
    char name[REGISTER_NAME_BYTES] = "";
    memcpy(name, event->who.text, event->who.len);
    if (is_join && is_station(actor->link, name)) {
        return;
    }
    // The link forgets the announcement now, but the later callback may call actor_peer_about().
    if (event->type == EVENT_LEAVE && register_find(&members->names, name) != NULL) {
        json_object_set_new(self->announcements, name,
                            peers_get_metadata(&actor->link->peers, name));
    }
    if (event->is_tentative) {
        return;
    }
    update_facts(self);
    step(self, (struct member_input){.type = is_join ? MEMBER_INPUT_JOIN : MEMBER_INPUT_LEAVE,
                                     .name = name,
                                     .reason = (enum name_reason)reason});
    if (is_join) {
        confirmed_events_peer_changed(self, name);
    }
    if (members->has_overflowed && ratelimit_allow(&self->overflow_log, members->facts.now.ns)) {
        link_log(actor->link, ACTOR_LOG_WARNING,
                 "%s: the group has over %d members, so %s gets no join or leave; use stations",
                 actor->group, NAMES_MAX, name);
    }
    members->has_overflowed = false;
}

void confirmed_events_link_changed(struct confirmed_events *self, bool is_up)
{
    self->members.facts.is_linked = is_up;
    update_facts(self);
    step(self, (struct member_input){.type = MEMBER_INPUT_OUTAGE});
}

int64_t confirmed_events_deadline_ns(const struct confirmed_events *self)
{
    return self->members.facts.is_linked ? self->due_ns : NEVER;
}

void confirmed_events_run(struct confirmed_events *self)
{
    struct member_status other;
    update_facts(self);
    for (uint32_t at = 0; engine_next_member(self->actor->engine, &at, &other);) {
        step(self, (struct member_input){.type = MEMBER_INPUT_STATUS,
                                         .name = other.name.text,
                                         .heard_ns = other.heard_ns,
                                         .back_by_ns = other.back_by_ns});
    }
    step(self, (struct member_input){.type = MEMBER_INPUT_TIMER});
}

struct confirmed_events *confirmed_events_new(struct actor *actor, int64_t leave_after_ns)
{
    static const struct register_ops register_ops = {.drop = drop};
    static const struct member_register_ops ops = {.emit = emit, .request_ack = request_ack};
    struct confirmed_events *self = calloc(1, sizeof *self + register_size(NAMES_MAX));
    if (self != NULL) {
        self->actor = actor;
        self->announcements = json_object();
        self->members.ops = &ops;
        self->members.facts.is_observer = true;
        self->members.facts.leave_after_ns = leave_after_ns;
        self->members.facts.is_leave_after_promised = true;
        register_init(&self->members.names, self->table, NAMES_MAX, link_random(actor->link),
                      &register_ops, self);
    }
    return self;
}

void confirmed_events_free(struct confirmed_events *self)
{
    if (self != NULL) {
        json_decref(self->announcements);
    }
    free(self);
}
