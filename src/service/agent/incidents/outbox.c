// SPDX-License-Identifier: MIT
#include "outbox.h"

#include "daemon/base/log.h"
#include "daemon/hooks/child.h"
#include "daemon/hooks/hook_event.h"
#include "daemon/hooks/hook_exec.h"
#include "daemon/http/http_client.h"
#include "daemon/output/events_link.h"
#include "daemon/output/retained.h"
#include "format/exact_json.h"
#include "os/backoff.h"
#include "os/clock.h"
#include "verdict/verdict.h"

#include "asyncactor/client.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define POLL_NS (100 * NS_PER_MS)
#define BROKER_NS (30 * NS_PER_S) // for the outcome of a publication
#define GIVE_UP_NS (NS_PER_MINUTE * 60 * 24)

enum { BACKOFF_MS = 500, BACKOFF_MAX_MS = 30000 };
enum {
    HTTP_BAD_REQUEST = 400,
    HTTP_CONFLICT = 409,
    HTTP_TOO_LARGE = 413,
    HTTP_UNPROCESSABLE = 422
};

struct recipient {
    struct recipient *next;
    const struct agent_group *group;
    const struct incident_table *table;
    struct hook_action task; // empty for the topic
    int number;              // among the group's hooks, from 1; 0: the topic
    struct child *child;
    struct http_target *target;
    uint64_t done, current; // tickets: the last that has ended, and the one in flight or 0
    bool is_last_attempt;
    bool is_unconfirmed; // the broker would not have reported a denial of the last publication
    uint64_t outages;    // of the brokers, at the publication
    int64_t created_ns, started_ns, retry_ns;
    struct backoff backoff;
    char error[200];
};

// --- One delivery --------------------------------------------------------------------------------

// `error` is NULL after a success.
static void finish(struct recipient *to, const char *error)
{
    if (error != NULL && to->number > 0 && (to->is_last_attempt || to->error[0] == '\0')) {
        log_printf(ACTOR_LOG_WARNING, "group %s: hook on incident: %s: %s -> %s",
                   to->group->settings->name, hook_action_name(&to->task).text, error,
                   to->is_last_attempt ? "giving up; see actorctl history" : "retrying");
    }
    incident_copy_text(to->error, sizeof to->error, error);
    if (error != NULL && to->is_last_attempt) {
        FOR_INCIDENTS (item, to->table) {
            item->is_abandoned |= item->ticket == to->current;
        }
    }
    if (error == NULL || to->is_last_attempt) {
        to->done = to->current;
        backoff_reset(&to->backoff);
    } else {
        to->retry_ns = clock_boottime_ns() + (int64_t)backoff_take_ms(&to->backoff) * NS_PER_MS;
    }
    to->current = 0;
}

static void on_ended(void *context, const struct child_result *result)
{
    struct recipient *to = context;
    const struct child_text outcome = child_text(result);
    to->child = NULL;
    finish(to, result->end == CHILD_EXITED && result->number == 0 ? NULL : outcome.text);
}

// An incident whose content is rejected must not hold up the later ones. Any other refusal, such as
// that of an expired token, concerns them all and ends with a repair.
static bool rejects_content(int status)
{
    return status == HTTP_BAD_REQUEST || status == HTTP_CONFLICT || status == HTTP_TOO_LARGE ||
           status == HTTP_UNPROCESSABLE;
}

static void on_response(void *context, int status, const char *cause)
{
    struct recipient *to = context;
    char text[40];
    snprintf(text, sizeof text, "responded with status %d", status);
    to->is_last_attempt |= rejects_content(status);
    if (status == 0) {
        finish(to, cause);
    } else {
        finish(to, status / 100 == 2 ? NULL : text);
    }
}

static void run_program(struct recipient *to, const char *json)
{
    char **environment = hook_event_environment(json);
    const struct child_options options = {.words = to->task.words,
                                          .environment = environment,
                                          .input = json,
                                          .timeout_ms = to->task.timeout_ns / NS_PER_MS,
                                          .grace_ms = HOOK_EXEC_GRACE_MS};
    struct uv_loop_s *loop = actor_link_loop(to->group->agent->link);
    int error =
        environment != NULL ? child_start(&to->child, loop, &options, on_ended, to) : -ENOMEM;
    if (error != 0) {
        finish(to, strerror(-error));
    }
    hook_event_free_environment(environment);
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
    to->is_last_attempt = true;
    finish(to, "the broker denies it; allow it in the ACL, and reload");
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
        finish(to, "the broker is unreachable");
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
        finish(to, "the broker is unreachable");
    } else if (delivery == ACTOR_DELIVERY_ACCEPTED || (to->is_unconfirmed && has_arrived)) {
        finish(to, NULL);
    } else if (delivery == ACTOR_DELIVERY_LOST ||
               clock_boottime_ns() - to->started_ns > BROKER_NS) {
        finish(to, "the broker has not accepted it");
    }
}

static json_t *event_of(const struct agent_group *group, const struct incident *entry)
{
    json_t *event = hook_event_new(HOOK_EVENT_INCIDENT, group->settings->name,
                                   actor_link_name(group->agent->link));
    json_object_update_new(event, incident_describe(entry));
    return event;
}

static void deliver(struct recipient *to, const struct incident *entry)
{
    json_t *event = event_of(to->group, entry);
    char *json = exact_json_dumps(event, 0);
    to->current = entry->ticket;
    to->started_ns = clock_boottime_ns();
    // The entry's own date may come from a wrong clock.
    to->is_last_attempt = to->started_ns - MAX(entry->learned_ns, to->created_ns) > GIVE_UP_NS;
    if (json != NULL && to->number == 0) {
        publish(to, json);
    } else if (json != NULL && to->task.words != NULL) {
        run_program(to, json);
    } else if (json == NULL || !http_target_send(to->target, json)) {
        finish(to, "out of memory");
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
    // A test follows a repair, so it does not wait for the backoff.
    for (struct recipient *to = outbox->recipients; to != NULL; to = to->next) {
        to->retry_ns = entry->cause == INCIDENT_TEST ? 0 : to->retry_ns;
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

int64_t outbox_run(struct outbox *outbox)
{
    int64_t now_ns = clock_boottime_ns(), due_ns = INT64_MAX;
    uint64_t done_by_all = outbox->tickets;
    bool has_hook = false;
    for (struct recipient *to = outbox->recipients; to != NULL; to = to->next) {
        if (to->number == 0 && to->current != 0) {
            confirm_publication(to);
        }
        const struct incident *entry = next_after(outbox, to->done);
        if (entry != NULL && to->current == 0 && now_ns >= to->retry_ns) {
            deliver(to, entry);
        }
        if (entry != NULL) {
            due_ns = MIN(due_ns, MAX(to->retry_ns, now_ns + POLL_NS));
        }
        done_by_all = MIN(done_by_all, to->done);
        has_hook |= to->number > 0;
    }
    const struct incident *oldest = next_after(outbox, 0);
    if (oldest == NULL || oldest->ticket > done_by_all) {
        return due_ns;
    }
    // A mere voter must not end the attempts of the hosts that have the hooks.
    if (!has_hook && !outbox->group->is_steady && oldest->cause != INCIDENT_TEST) {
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
        json_t *name = to->number > 0 ? json_sprintf("hook %d", to->number) : json_string("topic");
        json_array_insert_new(list, 0,
                              json_pack("{so ss? sb sb}", "name", name, "error",
                                        to->error[0] != '\0' ? to->error : NULL, "waiting",
                                        next_after(outbox, to->done) != NULL, "unconfirmed",
                                        to->is_unconfirmed));
    }
    return list;
}

// The topic is no cause, because it is published without being asked for.
void outbox_add_causes(const struct outbox *outbox, struct causes *causes)
{
    for (const struct recipient *to = outbox->recipients; to != NULL; to = to->next) {
        if (to->number == 0 || to->error[0] == '\0') {
            continue;
        }
        // An error is outdated once another host has delivered the incident.
        if (to->is_last_attempt || next_after(outbox, to->done) != NULL) {
            causes_add(causes, CAUSE_NOTIFICATION_FAILING,
                       "an incident was not delivered to hook %d", to->number);
        }
    }
}

static void free_recipients(struct recipient *first)
{
    while (first != NULL) {
        struct recipient *to = first;
        first = to->next;
        child_kill(to->child);
        http_target_free(to->target);
        hook_action_free(&to->task);
        free(to);
    }
}

// `task` is NULL for the topic. Returns NULL if out of memory.
static struct recipient *new_recipient(struct outbox *outbox, const struct hook_action *task)
{
    struct recipient *to = calloc(1, sizeof *to);
    bool has_memory = to != NULL && (task == NULL || hook_action_copy(task, &to->task));
    if (has_memory && to->task.url != NULL) {
        if (outbox->client == NULL) {
            outbox->client = http_client_open(actor_link_loop(outbox->group->agent->link));
        }
        if (outbox->client != NULL) {
            to->target = http_target_new(outbox->client, to->task.url,
                                         to->task.timeout_ns / NS_PER_MS, on_response, to);
        }
        has_memory = to->target != NULL;
    }
    if (!has_memory) {
        free_recipients(to);
        return NULL;
    }
    to->group = outbox->group;
    to->table = &outbox->exchange->table;
    to->created_ns = clock_boottime_ns();
    to->backoff = backoff_make(BACKOFF_MS, BACKOFF_MAX_MS);
    return to;
}

static bool has_task(const struct recipient *to, const struct hook_action *task)
{
    return task != NULL ? to->number > 0 && hook_action_equal(&to->task, task) : to->number == 0;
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
        to->number = number;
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
    http_client_close(outbox->client);
}
