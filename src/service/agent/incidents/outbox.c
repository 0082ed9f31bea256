// SPDX-License-Identifier: MIT
#include "outbox.h"

#include "base/format/exact_json.h"
#include "base/os/clock.h"
#include "daemon/agent/agent.h"
#include "daemon/agent/events_link.h"
#include "daemon/base/log.h"
#include "daemon/hooks/hook_event.h"
#include "daemon/hooks/notifier.h"
#include "daemon/output/retained.h"
#include "daemon/verdict/rules/verdict.h"
#include "job_failure.h"

#include "asyncactor/client.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define POLL_NS (100 * NS_PER_MS)
#define BROKER_NS (30 * NS_PER_S) // for the outcome of a publication
#define GIVE_UP_NS (NS_PER_MINUTE * 60 * 24)

struct recipient {
    struct recipient *next;
    const struct agent_group *group;
    const struct incident_table *table;
    struct notifier notifier; // has no task and the number 0 for the topic
    uint64_t done, current;   // tickets: the last that has ended, and the one in flight or 0
    bool is_unconfirmed;      // the broker would not have reported a denial of the last publication
    uint64_t outages;         // of the brokers, at the publication
    int64_t created_ns, started_ns;
};

// --- One delivery --------------------------------------------------------------------------------

static void on_ended(void *context, enum notifier_outcome outcome)
{
    struct recipient *to = context;
    if (outcome == NOTIFIER_ABANDONED) {
        FOR_INCIDENTS (item, to->table) {
            item->is_abandoned |= item->ticket == to->current;
        }
    }
    if (outcome != NOTIFIER_FAILED) {
        to->done = to->current;
    }
    to->current = 0;
}

static struct actor_link *link_of(const struct recipient *to)
{
    return events_link_of(to->group->agent->events_link, to->group->agent);
}

static void name_topic(const struct recipient *to, char topic[TOPIC_MAX])
{
    snprintf(topic, TOPIC_MAX, "%s/%s/incident", actor_link_prefix(link_of(to)),
             to->group->settings->name);
}

// An ACL may deny the topic on purpose, so the incident is not kept for it.
static void finish_denied(struct recipient *to)
{
    to->notifier.limit = NOTIFIER_LAST_ATTEMPT;
    notifier_finish(&to->notifier, "the broker denies it; allow it in the ACL, and reload");
}

static void publish(struct recipient *to, const char *json)
{
    char topic[TOPIC_MAX];
    name_topic(to, topic);
    to->outages = events_link_brokers(link_of(to)).outages;
    int error = actor_link_publish(link_of(to), topic, json, strlen(json), false);
    if (error == ACTOR_EIO) {
        finish_denied(to);
    } else if (error != ACTOR_OK) {
        notifier_finish(&to->notifier, "the broker is unreachable");
    }
}

static void confirm_publication(struct recipient *to)
{
    char topic[TOPIC_MAX];
    name_topic(to, topic);
    enum actor_delivery delivery = actor_link_delivery(link_of(to), topic);
    // With QoS 0, the broker has a message once it has acknowledged a later packet.
    int64_t proven_ns = actor_link_proven(link_of(to));
    bool has_arrived = proven_ns == 0 || proven_ns >= to->started_ns;
    to->is_unconfirmed = delivery == ACTOR_DELIVERY_SENT;
    if (delivery == ACTOR_DELIVERY_DENIED) {
        finish_denied(to);
    } else if (events_link_brokers(link_of(to)).outages != to->outages) {
        notifier_finish(&to->notifier, "the broker is unreachable");
    } else if (delivery == ACTOR_DELIVERY_ACCEPTED || (to->is_unconfirmed && has_arrived)) {
        notifier_finish(&to->notifier, NULL);
    } else if (delivery == ACTOR_DELIVERY_LOST ||
               clock_boottime_ns() - to->started_ns > BROKER_NS) {
        notifier_finish(&to->notifier, "the broker has not accepted it");
    }
}

static json_t *event_of(const struct agent_group *group, const struct incident *entry)
{
    json_t *event = hook_event_new(HOOK_EVENT_INCIDENT, group->settings->name,
                                   actor_link_name(group->agent->link));
    json_object_update_new(event, incident_describe(entry));
    if (group->agent->settings->restarts_job && job_failure_is_message(entry)) {
        json_object_set_new(event, "text", job_failure_text(group, entry));
    }
    return event;
}

static void deliver(struct recipient *to, const struct incident *entry)
{
    json_t *event = event_of(to->group, entry);
    char *json = exact_json_dumps(event, 0);
    to->current = entry->ticket;
    to->started_ns = clock_boottime_ns();
    // The entry's own date may come from a wrong clock.
    bool is_old = to->started_ns - MAX(entry->learned_ns, to->created_ns) > GIVE_UP_NS;
    enum notifier_limit limit = is_old ? NOTIFIER_LAST_ATTEMPT : NOTIFIER_SKIP_REJECTED;
    if (json != NULL && to->notifier.number == 0) {
        notifier_begin(&to->notifier, limit);
        publish(to, json);
    } else {
        notifier_send(&to->notifier, json, limit);
    }
    free(json);
    json_decref(event);
}

// --- The queue -----------------------------------------------------------------------------------

void outbox_enqueue(struct outbox *outbox, struct incident *entry)
{
    struct agent_group *group = outbox->group;
    if (entry->is_sent || entry->ticket != 0) {
        return;
    }
    entry->ticket = ++outbox->tickets;
    for (struct recipient *to = outbox->recipients; to != NULL; to = to->next) {
        if (entry->cause == INCIDENT_TEST) {
            notifier_hurry(&to->notifier);
        }
    }

    // A group without a leader may never mark an entry as sent, so each start would repeat it.
    if (entry->learned_ns == 0 && agent_group_never_leads(group)) {
        return;
    }
    json_t *event = event_of(group, entry);
    const char *summary = json_string_value(json_object_get(event, "summary"));
    if (summary != NULL && group->agent->settings->log_level >= ACTOR_LOG_NOTICE) {
        log_printf(ACTOR_LOG_NOTICE, "group %s: incident: %s", group->settings->name, summary);
    }
    if (group->agent->publish != NULL) {
        group->agent->publish(group, json_incref(event));
    }
    json_decref(event);
}

// Returns the unsent entry with the lowest ticket above `ticket`, or NULL.
static const struct incident *next_after(const struct outbox *outbox, uint64_t ticket)
{
    const struct incident *next = NULL;
    FOR_INCIDENTS (item, &outbox->exchange->table) {
        if (!item->is_sent && item->ticket > ticket &&
            (next == NULL || item->ticket < next->ticket)) {
            next = item;
        }
    }
    return next;
}

// Returns the receiver's next entry, or NULL. Passes over those that a job's hooks do not get.
static const struct incident *next_for(const struct outbox *outbox, struct recipient *to)
{
    bool is_filtered = outbox->group->agent->settings->restarts_job && to->notifier.number > 0;
    const struct incident *entry = next_after(outbox, to->done);
    while (entry != NULL && is_filtered && to->current == 0 && !job_failure_is_message(entry)) {
        to->done = entry->ticket;
        entry = next_after(outbox, to->done);
    }
    return entry;
}

int64_t outbox_run(struct outbox *outbox)
{
    int64_t now_ns = clock_boottime_ns(), due_ns = INT64_MAX;
    uint64_t done_by_all = outbox->tickets;
    bool has_hook = false;
    for (struct recipient *to = outbox->recipients; to != NULL; to = to->next) {
        if (to->notifier.number == 0 && to->current != 0) {
            confirm_publication(to);
        }
        const struct incident *entry = next_for(outbox, to);
        if (entry != NULL && now_ns >= notifier_ready_ns(&to->notifier)) {
            deliver(to, entry);
        }
        if (entry != NULL) {
            due_ns = MIN(due_ns, MAX(to->notifier.retry_ns, now_ns + POLL_NS));
        }
        done_by_all = MIN(done_by_all, to->done);
        has_hook |= to->notifier.number > 0;
    }
    const struct incident *oldest = next_after(outbox, 0);
    if (oldest == NULL || oldest->ticket > done_by_all) {
        return due_ns;
    }
    // A mere voter must not end the attempts of the hosts that have the hooks.
    if (!has_hook && !outbox->group->departure.is_steady && oldest->cause != INCIDENT_TEST) {
        return due_ns;
    }
    struct incident sent = *oldest;
    sent.is_sent = true;
    sent.is_undelivered = oldest->is_abandoned;
    exchange_add(outbox->exchange, outbox->group, &sent);
    return now_ns + POLL_NS;
}

// --- Receivers -----------------------------------------------------------------------------------

// A hook is named by its number, because its command or URL may contain a secret.
json_t *outbox_describe(const struct outbox *outbox)
{
    json_t *list = json_array();
    for (const struct recipient *to = outbox->recipients; to != NULL; to = to->next) {
        json_t *name = to->notifier.number > 0 ? json_sprintf("hook %d", to->notifier.number)
                                               : json_string("topic");
        json_t *entry =
            notifier_describe(&to->notifier, name, next_after(outbox, to->done) != NULL);
        json_object_set_new(entry, "unconfirmed", json_boolean(to->is_unconfirmed));
        json_array_insert_new(list, 0, entry);
    }
    return list;
}

// The topic is no cause, because it is published without being asked for.
void outbox_add_causes(const struct outbox *outbox, struct causes *causes)
{
    for (const struct recipient *to = outbox->recipients; to != NULL; to = to->next) {
        if (to->notifier.number == 0 || to->notifier.outcome == NOTIFIER_DELIVERED) {
            continue;
        }
        // An error is outdated once another host has delivered the incident.
        if (to->notifier.outcome == NOTIFIER_ABANDONED || next_after(outbox, to->done) != NULL) {
            causes_add(causes, CAUSE_NOTIFICATION_FAILING,
                       "an incident was not delivered to hook %d", to->notifier.number);
        }
    }
}

static void free_recipients(struct recipient *first)
{
    while (first != NULL) {
        struct recipient *to = first;
        first = to->next;
        notifier_close(&to->notifier);
        free(to);
    }
}

// `task` is NULL for the topic. Returns NULL if out of memory.
static struct recipient *new_recipient(struct outbox *outbox, const struct hook_action *task)
{
    struct recipient *to = calloc(1, sizeof *to);
    if (to == NULL) {
        return NULL;
    }
    to->notifier = (struct notifier){.events = "incident", .ended = on_ended, .context = to};
    if (!notifier_open(&to->notifier, actor_link_loop(outbox->group->agent->link),
                       outbox->group->settings->name, task)) {
        free_recipients(to);
        return NULL;
    }
    to->group = outbox->group;
    to->table = &outbox->exchange->table;
    to->created_ns = clock_boottime_ns();
    return to;
}

static bool has_task(const struct recipient *to, const struct hook_action *task)
{
    return task != NULL ? to->notifier.number > 0 && hook_action_equal(&to->notifier.task, task)
                        : to->notifier.number == 0;
}

// Moves the receiver from the list `old`, or creates it.
static bool add_recipient(struct outbox *outbox, struct recipient **old,
                          const struct hook_action *task, int number)
{
    while (*old != NULL && !has_task(*old, task)) {
        old = &(*old)->next;
    }
    struct recipient *to = *old != NULL ? *old : new_recipient(outbox, task);
    if (to != NULL) {
        *old = to->next;
        to->notifier.number = number;
        to->next = outbox->recipients;
        outbox->recipients = to;
    }
    return to != NULL;
}

bool outbox_configure(struct outbox *outbox)
{
    const struct group_settings *settings = outbox->group->settings;
    struct recipient *old = outbox->recipients;
    bool has_memory = true;
    outbox->recipients = NULL;
    for (int i = 0; i < settings->hook_count; i++) {
        if (hook_event_matches(settings->hooks[i].events, HOOK_EVENT_INCIDENT)) {
            has_memory &= add_recipient(outbox, &old, &settings->hooks[i].task, i + 1);
        }
    }
    const struct agent *agent = outbox->group->agent;
    if (agent->settings->topics == TOPICS_ALL &&
        events_link_brokers(events_link_of(agent->events_link, agent)).exists) {
        has_memory &= add_recipient(outbox, &old, NULL, 0);
    }
    free_recipients(old);
    return has_memory;
}

void outbox_close(struct outbox *outbox)
{
    free_recipients(outbox->recipients);
}
