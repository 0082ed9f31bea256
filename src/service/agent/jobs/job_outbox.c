// SPDX-License-Identifier: MIT
#include "job_outbox.h"

#include "base/os/clock.h"
#include "daemon/hooks/hook_event.h"
#include "daemon/hooks/notifier.h"
#include "daemon/verdict/rules/verdict.h"

#include <stdlib.h>
#include <sys/param.h>

#define GIVE_UP_NS (NS_PER_MINUTE * 60 * 24)

struct job_receiver {
    struct job_receiver *next;
    struct job_outbox *outbox;
    struct notifier notifier;
    uint64_t done, current; // tickets: the last that has ended, and that of the last attempt
};

#define FOR_RECEIVERS(to, outbox) \
    for (struct job_receiver * (to) = (outbox)->receivers; (to) != NULL; (to) = (to)->next)

// --- Deliveries ----------------------------------------------------------------------------------

static void on_ended(void *context, enum notifier_outcome outcome)
{
    struct job_receiver *to = context;
    struct job_entry *entry = job_log_next(to->outbox->log, to->done);
    // A full log may have dropped the entry meanwhile.
    if (outcome == NOTIFIER_ABANDONED && entry != NULL && entry->ticket == to->current) {
        entry->is_abandoned = true;
    }
    if (outcome != NOTIFIER_FAILED) {
        to->done = to->current;
    }
    to->outbox->wake(to->outbox->context);
}

int64_t job_outbox_run(struct job_outbox *outbox)
{
    const int64_t now_ns = clock_boottime_ns();
    int64_t due_ns = INT64_MAX;
    FOR_RECEIVERS (to, outbox) {
        const struct job_entry *entry = job_log_next(outbox->log, to->done);
        if (entry == NULL) {
            continue;
        }
        if (now_ns < notifier_ready_ns(&to->notifier)) {
            due_ns = MIN(due_ns, notifier_ready_ns(&to->notifier));
            continue;
        }

        const bool is_old = now_ns - entry->released_ns > GIVE_UP_NS;
        char *json = outbox->compose(outbox->context, entry);
        to->current = entry->ticket;
        notifier_send(&to->notifier, json, is_old ? NOTIFIER_LAST_ATTEMPT : NOTIFIER_SKIP_REJECTED);
        free(json);
    }
    return due_ns;
}

uint64_t job_outbox_done(const struct job_outbox *outbox)
{
    uint64_t done = outbox->receivers != NULL ? UINT64_MAX : 0;
    FOR_RECEIVERS (to, outbox) {
        done = MIN(done, to->done);
    }
    return done;
}

void job_outbox_add_causes(const struct job_outbox *outbox, struct causes *causes)
{
    FOR_RECEIVERS (to, outbox) {
        if (to->notifier.outcome == NOTIFIER_FAILED) {
            causes_add(causes, CAUSE_NOTIFICATION_FAILING,
                       "an alert about a job was not delivered to hook %d", to->notifier.number);
        }
    }
}

// --- Receivers -----------------------------------------------------------------------------------

bool job_outbox_has_receiver(const struct group_settings *settings)
{
    for (int i = 0; i < settings->hook_count; i++) {
        if (hook_event_matches(settings->hooks[i].events, HOOK_EVENT_ALERT)) {
            return true;
        }
    }
    return false;
}

static void free_receivers(struct job_receiver *first)
{
    while (first != NULL) {
        struct job_receiver *to = first;
        first = to->next;
        notifier_close(&to->notifier);
        free(to);
    }
}

// Returns NULL if out of memory.
static struct job_receiver *new_receiver(struct job_outbox *outbox, const struct agent_group *group,
                                         const struct hook_action *task)
{
    struct job_receiver *to = calloc(1, sizeof *to);
    if (to == NULL) {
        return NULL;
    }
    to->outbox = outbox;
    to->notifier = (struct notifier){.events = "alert", .ended = on_ended, .context = to};
    if (!notifier_open(&to->notifier, actor_link_loop(group->agent->link), group->settings->name,
                       task)) {
        free_receivers(to);
        return NULL;
    }
    return to;
}

// Returns the link to the receiver, or the final NULL link.
static struct job_receiver **find(struct job_receiver **at, const struct hook_action *task)
{
    while (*at != NULL && !hook_action_equal(&(*at)->notifier.task, task)) {
        at = &(*at)->next;
    }
    return at;
}

bool job_outbox_configure(struct job_outbox *outbox, const struct agent_group *group)
{
    const struct group_settings *settings = group->settings;
    struct job_receiver *old = outbox->receivers;
    bool has_memory = true;
    outbox->receivers = NULL;
    for (int i = 0; i < settings->hook_count; i++) {
        const struct hook *hook = &settings->hooks[i];
        struct job_receiver **end = find(&outbox->receivers, &hook->task);
        struct job_receiver **kept = find(&old, &hook->task);
        if (!hook_event_matches(hook->events, HOOK_EVENT_ALERT) || *end != NULL) {
            continue;
        }

        *end = *kept != NULL ? *kept : new_receiver(outbox, group, &hook->task);
        if (*end == NULL) {
            has_memory = false;
            continue;
        }
        *kept = (*end)->next;
        (*end)->next = NULL;
        (*end)->notifier.number = i + 1;
        notifier_set_alert_interval(&(*end)->notifier, settings->alert_interval_ns);
    }
    free_receivers(old);
    return has_memory;
}

void job_outbox_close(struct job_outbox *outbox)
{
    free_receivers(outbox->receivers);
    outbox->receivers = NULL;
}
