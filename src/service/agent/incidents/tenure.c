// SPDX-License-Identifier: MIT
#include "tenure.h"

#include "base/os/clock.h"
#include "service/agent/failover/runners.h"
#include "service/rules/orders.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#define ACCOUNT_NS (2 * NS_PER_S) // a predecessor that can give its cause has done so by then
#define SETTLE_NS (5 * NS_PER_S)  // the longest wait for an outcome
#define POLL_NS (20 * NS_PER_MS)
#define SLOW_POLL_NS NS_PER_S

static const char *own_name(const struct tenures *tenures)
{
    return actor_link_name(tenures->group->agent->link);
}

// Returns an account of the tenure's end, without a cause.
static struct incident end_of(const struct tenure *tenure)
{
    int64_t ago_ms = tenure->down_ns != 0 ? (clock_boottime_ns() - tenure->down_ns) / NS_PER_MS : 0;
    struct incident end = {.first = tenure->epoch,
                           .last = tenure->epoch,
                           .time_ms = clock_realtime_ms() - ago_ms,
                           .outage_ms = -1,
                           .count = 1,
                           .ends_role = true};
    memcpy(end.from, tenure->node, sizeof end.from);
    return end;
}

// Records the latest time at which this node knows the tenure to have lasted.
static void note_alive(const struct tenures *tenures, struct tenure *tenure)
{
    if (tenure->is_watched) {
        int64_t alive_ns = tenure->down_ns != 0 ? tenure->down_ns : INT64_MAX;
        tenure->alive_ms = end_of(tenure).time_ms;
        tenure->after_ms = incident_after(&tenures->exchange->table, alive_ns);
    }
}

// The first account gives the entry its place, because a later one may know what has followed.
static void add_end(const struct tenures *tenures, struct tenure *tenure, struct incident *end)
{
    const struct incident *entry = incident_find(&tenures->exchange->table, end);
    note_alive(tenures, tenure);
    if (entry == NULL || entry->last < end->last) {
        end->after_ms = tenure->after_ms;
    }
    end->alive_ms = tenure->alive_ms;
    // A host without a battery for its clock boots in the past, and the earliest date would stand.
    if (!tenure->is_watched && end->time_ms < end->alive_ms) {
        end->time_ms = end->alive_ms + INCIDENT_ALIVE_MS;
    }
    exchange_add(tenures->exchange, tenures->group, end);
}

static void note_down(struct tenure *tenure, int64_t down_ns)
{
    if (tenure->is_watched && tenure->down_ns == 0) {
        tenure->down_ns = down_ns;
    }
}

static bool is_service_up(const struct tenures *tenures)
{
    const struct host_record self = runners_record(tenures->group, own_name(tenures));
    const struct service_context context = runners_context(tenures->group);
    return service_state_phase(runners_service(tenures->group), &context, &self) == SERVICE_UP;
}

// --- The old leader ------------------------------------------------------------------------------

bool tenures_are_alive(const struct tenures *tenures)
{
    return tenures->current.is_watched && tenures->current.down_ns == 0;
}

json_t *tenures_encode(struct tenures *tenures)
{
    note_alive(tenures, &tenures->current);
    return json_pack("{sI sI ss sI ss sb}", "alive", tenures->current.alive_ms, "after",
                     tenures->current.after_ms, "node", tenures->current.node, "epoch",
                     tenures->current.epoch, "boot", tenures->boot, "leads",
                     tenures->group->departure.is_steady &&
                         !tenures->group->settings->declares_shards);
}

void tenures_restore(struct tenures *tenures, json_t *stored)
{
    const char *node, *boot;
    int leads;
    FILE *file = fopen("/proc/sys/kernel/random/boot_id", "re");
    if (file != NULL) {
        if (fscanf(file, "%39[-0-9a-f]", tenures->boot) != 1) {
            tenures->boot[0] = '\0';
        }
        fclose(file);
    }
    if (json_unpack(stored, "{ss sI ss sb}", "node", &node, "epoch", &tenures->current.epoch,
                    "boot", &boot, "leads", &leads) != 0) {
        return;
    }
    incident_copy_text(tenures->current.node, sizeof tenures->current.node, node);
    tenures->current.alive_ms = incident_time(json_object_get(stored, "alive"));
    tenures->current.after_ms = incident_position(json_object_get(stored, "after"));
    if (json_object_get(stored, "after") == NULL) { // release 0.5.0 has written the file
        tenures->current.after_ms = incident_after(&tenures->exchange->table, INT64_MAX);
    }
    if (leads && tenures->boot[0] != '\0') {
        struct incident end = end_of(&tenures->current);
        end.cause = strcmp(boot, tenures->boot) == 0 ? INCIDENT_AGENT_CRASHED : INCIDENT_REBOOTED;
        add_end(tenures, &tenures->current, &end);
    }
}

// Returns the cause that was passed for the end of the role. If the library has ended it on its
// own, the `unsteady` event has the cause.
static struct role_end cause_of_end(const struct tenures *tenures, const struct actor_event *event)
{
    const char *reason = event->reason;
    if (strcmp(reason, "stop") == 0) {
        return (struct role_end){.cause = INCIDENT_AGENT_STOPPED};
    }
    if (event->by != NULL) {
        return (struct role_end){.cause = INCIDENT_PARTITION};
    }
    if (strcmp(reason, "disabled") != 0 && strcmp(reason, "handover") != 0) {
        return (struct role_end){.cause = INCIDENT_LEASE_LOST};
    }
    if (tenures->resignation.cause != INCIDENT_UNKNOWN) {
        return tenures->resignation;
    }
    if (strcmp(reason, "disabled") == 0) { // the node's value has become null
        return (struct role_end){.cause = INCIDENT_DISABLED};
    }
    const struct role_end *requested = runners_hand_over_cause(tenures->group, tenures->taken_ns);
    if (requested != NULL) {
        return *requested;
    }
    // Raft also reports a higher term and a slow disk as a hand-over.
    bool is_strict = tenures->group->settings->is_strict;
    return (struct role_end){.cause = is_strict ? INCIDENT_UNKNOWN : INCIDENT_PREFERRED};
}

static void end_own(struct tenures *tenures, const struct actor_event *event)
{
    tenures->current.down_ns = tenures->exit_ns != 0 ? tenures->exit_ns : event->mono_ns;
    struct incident end = end_of(&tenures->current);
    const struct role_end why = cause_of_end(tenures, event);
    end.cause = why.cause;
    memcpy(end.detail, why.detail, sizeof end.detail);
    end.outage_ms = (event->mono_ns - tenures->current.down_ns) / NS_PER_MS;
    if (end.cause == INCIDENT_CHECK_FAILED) {
        snprintf(end.resource, sizeof end.resource, "check number %d",
                 tenures->group->failing_check);
    } else if (why.is_for_runner && tenures->exit_ns != 0 &&
               tenures->exit.cause != INCIDENT_LEASE_LOST) {
        end.cause = tenures->exit.cause;
    }
    bool has_failed = tenures->exit_ns != 0 && tenures->exit.cause == INCIDENT_SERVICE_FAILED;
    // The agent of a job stops because its command has failed, which is no second incident.
    const struct settings *settings = tenures->group->agent->settings;
    bool ends_with_command = settings->command != NULL && !settings->restarts_job;
    if (has_failed && end.cause == INCIDENT_AGENT_STOPPED && ends_with_command) {
        end.cause = INCIDENT_SERVICE_FAILED;
    }
    if (end.cause == INCIDENT_SERVICE_FAILED && tenures->exit.cause == INCIDENT_SERVICE_FAILED) {
        memcpy(end.resource, tenures->exit.resource, sizeof end.resource);
        memcpy(end.detail, tenures->exit.detail, sizeof end.detail);
    }
    if (has_failed && end.cause != INCIDENT_SERVICE_FAILED) {
        exchange_add(tenures->exchange, tenures->group, &tenures->exit);
    }
    incident_collapse(&tenures->exchange->table, &end);
    add_end(tenures, &tenures->current, &end);
    tenures->exit_ns = 0;
    tenures->resignation.cause = INCIDENT_UNKNOWN;
}

void tenures_note_restart(struct tenures *tenures, int64_t now_ns)
{
    struct incident *exit = &tenures->exit;
    memcpy(exit->to, exit->from, sizeof exit->to);
    exit->outage_ms = (now_ns - tenures->exit_ns) / NS_PER_MS;
    tenures->exit_ns = 0;
    exchange_add(tenures->exchange, tenures->group, exit);
}

// Records a failure after which the role stays here.
static void follow_exit(struct tenures *tenures, int64_t now_ns)
{
    struct incident *exit = &tenures->exit;
    bool is_late = now_ns - tenures->reported_ns >= SETTLE_NS;
    bool is_up = is_service_up(tenures) && runners_count(tenures->group) > 0;
    if (exit->cause == INCIDENT_RUNNER_STOPPED) {
        // With several runners, nothing shows that one is missing.
        tenures->exit_ns = is_up && is_late ? 0 : tenures->exit_ns;
        return;
    }
    if (is_up) {
        tenures_note_restart(tenures, now_ns);
        return;
    }
    if (exit->cause == INCIDENT_LEASE_LOST) {
        return; // the role may still end, and that entry then covers the outage
    }
    const struct incident *entry = incident_find(&tenures->exchange->table, exit);
    if (is_late && (entry == NULL || entry->last < exit->last)) {
        exchange_add(tenures->exchange, tenures->group, exit);
    }
}

// --- The successor -------------------------------------------------------------------------------

static int64_t lease_ns(const struct tenures *tenures)
{
    const struct group_settings *settings = tenures->group->settings;
    return settings->is_strict ? settings->election_ns
                               : actor_config_steady_time(settings->config, ACTOR_TIME_LEASE);
}

// A leader that releases the role has just been heard.
static void examine_other(void *context, const struct actor_other *other)
{
    struct tenures *tenures = context;
    if (strcmp(other->name, tenures->previous.node) == 0 && other->heard_ns != 0 &&
        tenures->taken_ns - other->heard_ns > lease_ns(tenures) * 9 / 10) {
        tenures->previous.is_silent = true;
        note_down(&tenures->previous, other->heard_ns);
    }
}

static void examine_member(void *context, const struct actor_strict_member *member)
{
    struct tenures *tenures = context;
    if (strcmp(member->name, tenures->previous.node) == 0 && !member->is_reachable) {
        tenures->previous.is_silent = true;
        note_down(&tenures->previous, tenures->taken_ns - lease_ns(tenures));
    }
}

static void note_leave(const struct tenures *tenures, struct tenure *tenure,
                       const struct actor_event *event)
{
    if (strcmp(tenure->node, event->member) == 0) {
        tenure->has_left = strcmp(event->reason, "left") == 0;
        tenure->is_silent = true;
        bool is_timeout = strcmp(event->reason, "expired") == 0;
        note_down(tenure, event->mono_ns - (is_timeout ? lease_ns(tenures) : 0));
    }
}

// Returns whether the tenure's end has an entry. The old leader's account dates the outage without
// a comparison of two hosts' clocks.
static bool read_account(const struct tenures *tenures, struct tenure *tenure, int64_t now_ns)
{
    const struct incident end = end_of(tenure);
    const struct incident *entry = incident_find(&tenures->exchange->table, &end);
    if (entry != NULL && entry->next == 0 && entry->outage_ms >= 0) {
        note_down(tenure, now_ns - entry->outage_ms * NS_PER_MS);
    }
    return entry != NULL;
}

static void follow_takeover(struct tenures *tenures, int64_t now_ns)
{
    struct agent_group *group = tenures->group;
    struct tenure *previous = &tenures->previous;
    if (tenures->up_ns == 0 && is_service_up(tenures)) {
        tenures->up_ns = now_ns;
    }
    if (!read_account(tenures, previous, now_ns) && !previous->is_silent &&
        group->departure.is_steady) {
        if (now_ns - tenures->taken_ns < ACCOUNT_NS) {
            return;
        }
        if (group->strict != NULL) {
            char unused[1];
            actor_strict_members(group->strict, examine_member, tenures, unused, sizeof unused);
        }
    }
    struct incident end = end_of(previous);
    if (previous->is_watched && previous->is_silent && !previous->has_left) {
        end.cause = INCIDENT_SILENT;
    }
    end.has_left = previous->is_watched && previous->has_left;
    end.next = tenures->current.epoch;
    memcpy(end.to, tenures->current.node, sizeof end.to);
    if (tenures->up_ns != 0 && previous->down_ns != 0) {
        end.outage_ms = MAX(tenures->up_ns - previous->down_ns, 0) / NS_PER_MS;
    } else if (tenures->up_ns != 0 && !previous->is_watched) {
        end.up_ms = clock_realtime_ms() - (now_ns - tenures->up_ns) / NS_PER_MS;
    }
    const struct incident *entry = incident_find(&tenures->exchange->table, &end);
    if (tenures->up_ns != 0 || entry == NULL || (entry->last == end.last && entry->next == 0)) {
        add_end(tenures, previous, &end);
    }
    if (tenures->up_ns != 0 || !group->departure.is_steady) {
        *previous = (struct tenure){0};
    }
}

static bool begin(struct tenures *tenures, const char *node, const struct actor_event *event)
{
    const struct agent_group *group = tenures->group;
    json_int_t epoch = (json_int_t)(group->settings->is_strict ? event->term : event->epoch);
    if (!group->state.steady.has_changed && epoch == tenures->current.epoch) {
        return false;
    }
    if (group->departure.is_steady && group->state.steady.has_changed) {
        tenures->previous = tenures->current;
        tenures->taken_ns = event->mono_ns;
        tenures->up_ns = 0;
        if (!group->settings->is_strict) {
            actor_others(group->actor, examine_other, tenures);
        }
    }
    tenures->current = (struct tenure){.epoch = epoch, .is_watched = true};
    incident_copy_text(tenures->current.node, sizeof tenures->current.node, node);
    tenures->exchange->is_unsaved = true;
    return true;
}

// --- Interface -----------------------------------------------------------------------------------

bool tenures_event(struct tenures *tenures, const struct actor_event *event)
{
    if (tenures->group->settings->declares_shards) { // no work depends on the steady role
        tenures->current = (struct tenure){0};
        return tenures->group->state.steady.has_changed;
    }
    const struct agent_group *group = tenures->group;
    if (event->type == ACTOR_EVENT_STEADY_PING && group->settings->is_strict &&
        group->orders != NULL && orders_exclude(group->orders, group->state.steady.name)) {
        return group->state.steady.has_changed; // that leader runs nothing
    }
    if (event->type == ACTOR_EVENT_STEADY && group->disable_reasons == 0) {
        tenures->resignation.cause = INCIDENT_UNKNOWN; // the role has outlasted it
    }
    if (event->type == ACTOR_EVENT_STEADY || event->type == ACTOR_EVENT_STEADY_PING) {
        return begin(tenures, tenures->group->state.steady.name, event);
    }
    bool is_own = strcmp(tenures->current.node, event->node) == 0;
    if (event->type == ACTOR_EVENT_UNSTEADY && is_own) {
        end_own(tenures, event);
        tenures_run(tenures);
    } else if (event->type == ACTOR_EVENT_LEAVE) {
        note_leave(tenures, &tenures->current, event);
        note_leave(tenures, &tenures->previous, event);
    } else if (event->type == ACTOR_EVENT_LINK_DOWN && !is_own) {
        note_alive(tenures, &tenures->current);
        tenures->current.is_watched = false;
    }
    return tenures->group->state.steady.has_changed;
}

int64_t tenures_run(struct tenures *tenures)
{
    int64_t now_ns = clock_boottime_ns();
    read_account(tenures, &tenures->current, now_ns);
    if (tenures->previous.node[0] != '\0') {
        follow_takeover(tenures, now_ns);
    }
    if (tenures->exit_ns != 0) {
        follow_exit(tenures, now_ns);
    }
    if (tenures->previous.node[0] == '\0' && tenures->exit_ns == 0) {
        return INT64_MAX;
    }
    bool is_recent = now_ns - MAX(tenures->taken_ns, tenures->reported_ns) < SETTLE_NS;
    return now_ns + (is_recent ? POLL_NS : SLOW_POLL_NS);
}

bool tenures_are_settling(const struct tenures *tenures)
{
    return tenures->previous.node[0] != '\0' && clock_boottime_ns() - tenures->taken_ns < SETTLE_NS;
}
