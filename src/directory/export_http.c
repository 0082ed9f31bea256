// SPDX-License-Identifier: MIT
// Sends this node's address to the URLs of --notify and to those that programs have registered in
// Redis. Each URL is served independently, and gets only the newest address.
#include "daemon/agent/module.h"

#include "base/util/time_units.h"
#include "daemon/agent/agent.h"
#include "daemon/agent/uv_handle.h"
#include "daemon/base/log.h"
#include "daemon/hooks/notifier.h"
#include "directory.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>
#include <uv.h>

enum { RECEIVERS_MAX = 64, TIMEOUT_S = 5 };

struct exporter;

struct receiver {
    struct receiver *next;
    struct exporter *owner;
    struct notifier notifier;
    uv_timer_t retry;
    struct log_failure failure;
    char *delivered, *in_flight; // the last delivered body and the body in flight; NULL: none
    bool is_wanted;
};

struct exporter {
    struct agent *agent;
    struct receiver *first;
    int count;
    char *text; // the body for all URLs; NULL: the address is not known yet
};

// --- Delivery ------------------------------------------------------------------------------------

static void send_address(struct receiver *receiver);

static void on_retry(uv_timer_t *timer)
{
    send_address(timer->data);
}

// Unlike a webhook's rule, this includes 425 (`notify` in actord(8)).
static bool is_refusal(int status)
{
    return status >= 300 && status < 500 && status != 408 && status != 429;
}

static void on_ended(void *context, enum notifier_outcome outcome)
{
    struct receiver *receiver = context;
    const struct notifier *notifier = &receiver->notifier;
    const struct printable url = hook_action_name(&notifier->task);
    switch (outcome) {
    case NOTIFIER_FAILED:
        log_failure_warn(&receiver->failure,
                         "cannot send this node's address to %s: %s -> retrying", url.text,
                         notifier->error);
        uv_timer_start(&receiver->retry, on_retry, notifier_pause_ms(notifier), 0);
        free(receiver->in_flight);
        receiver->in_flight = NULL;
        return;
    case NOTIFIER_DELIVERED:
        log_failure_end(&receiver->failure, "%s accepts this node's address again", url.text);
        break;
    case NOTIFIER_ABANDONED:
        log_printf(ACTOR_LOG_WARNING, "%s rejected this node's address: status %d", url.text,
                   notifier->status);
        break;
    }
    free(receiver->delivered);
    receiver->delivered = receiver->in_flight;
    receiver->in_flight = NULL;
    send_address(receiver);
}

static void send_address(struct receiver *receiver)
{
    const char *text = receiver->owner->text;
    bool is_known =
        text == NULL || (receiver->delivered != NULL && strcmp(receiver->delivered, text) == 0);
    if (is_known || receiver->in_flight != NULL || uv_is_active((uv_handle_t *)&receiver->retry)) {
        return;
    }
    receiver->in_flight = strdup(text);
    notifier_send(&receiver->notifier, receiver->in_flight, NOTIFIER_SKIP_REJECTED);
}

// --- The list of URLs ----------------------------------------------------------------------------

static void drop(struct receiver *receiver)
{
    notifier_close(&receiver->notifier);
    free(receiver->delivered);
    free(receiver->in_flight);
    uv_close((uv_handle_t *)&receiver->retry, free_handle_data);
}

static struct receiver *find(const struct exporter *exporter, const char *url)
{
    struct receiver *receiver = exporter->first;
    while (receiver != NULL && strcmp(receiver->notifier.task.url, url) != 0) {
        receiver = receiver->next;
    }
    return receiver;
}

static void add(struct exporter *exporter, const char *url)
{
    uv_loop_t *loop = actor_link_loop(exporter->agent->link);
    struct receiver *receiver = exporter->count < RECEIVERS_MAX ? malloc(sizeof *receiver) : NULL;
    if (receiver == NULL) {
        return;
    }
    *receiver = (struct receiver){
        .next = exporter->first,
        .owner = exporter,
        .notifier = {.ended = on_ended, .context = receiver, .is_refusal = is_refusal}};
    uv_timer_init(loop, &receiver->retry);
    receiver->retry.data = receiver;
    const struct hook_action task = {.url = (char *)url, .timeout_ns = TIMEOUT_S * NS_PER_S};
    if (!notifier_open(&receiver->notifier, loop, "", &task)) {
        drop(receiver);
        return;
    }
    exporter->first = receiver;
    exporter->count++;
}

static void want(struct exporter *exporter, const char *url)
{
    if (find(exporter, url) == NULL) {
        add(exporter, url);
    }
    struct receiver *receiver = find(exporter, url);
    if (receiver != NULL) {
        receiver->is_wanted = true;
    }
}

static void want_all(struct exporter *exporter)
{
    struct agent *agent = exporter->agent;
    const char *url;
    json_t *unused;
    for (int i = 0; i < agent->settings->notify_count; i++) {
        want(exporter, agent->settings->notify[i]);
    }
    for (struct agent_group *group = agent_next_group(agent, NULL); group != NULL;
         group = agent_next_group(agent, group)) {
        json_object_foreach(group->directory != NULL ? group->directory->receivers : NULL, url,
                            unused)
        {
            (void)unused;
            if (hook_url_error(url) == NULL) {
                want(exporter, url);
            }
        }
    }
}

static void drop_unwanted(struct exporter *exporter)
{
    struct receiver **at = &exporter->first;
    while (*at != NULL) {
        struct receiver *receiver = *at;
        if (receiver->is_wanted) {
            at = &receiver->next;
        } else {
            *at = receiver->next;
            exporter->count--;
            drop(receiver);
        }
    }
}

static void write_text(struct exporter *exporter, const struct directory_node *self)
{
    json_t *object = json_pack("{s:s, s:s}", "uuid", self->uuid, "ip", self->ip);
    char *text = json_dumps(object, 0);
    json_decref(object);
    if (text != NULL) {
        free(exporter->text);
        exporter->text = text;
    }
}

static void directory_changed(void *self, struct agent_group *group)
{
    struct exporter *exporter = self;
    for (struct receiver *receiver = exporter->first; receiver != NULL; receiver = receiver->next) {
        receiver->is_wanted = false;
    }
    want_all(exporter);
    drop_unwanted(exporter);
    if (group->directory->self.ip[0] != '\0') {
        write_text(exporter, &group->directory->self);
    }
    for (struct receiver *receiver = exporter->first; receiver != NULL; receiver = receiver->next) {
        send_address(receiver);
    }
}

// --- Life cycle ----------------------------------------------------------------------------------

static void on_reload(void *self, struct agent_group *group, const struct group_settings *old,
                      bool *has_memory)
{
    (void)old;
    (void)has_memory;
    directory_changed(self, group);
}

// The module is always opened, because a reload or an entry in Redis may add URLs.
static enum status open_exporter(struct agent *agent, void **self)
{
    struct exporter *exporter = calloc(1, sizeof *exporter);
    if (exporter == NULL) {
        return STATUS_ERROR;
    }
    exporter->agent = agent;
    *self = exporter;
    return STATUS_OK;
}

static void stop(void *self)
{
    struct exporter *exporter = self;
    while (exporter->first != NULL) {
        struct receiver *receiver = exporter->first;
        exporter->first = receiver->next;
        drop(receiver);
    }
}

static void free_exporter(void *self)
{
    struct exporter *exporter = self;
    free(exporter->text);
    free(exporter);
}

const struct module export_http_module = {.open = open_exporter,
                                          .reload = on_reload,
                                          .directory_changed = directory_changed,
                                          .stop = stop,
                                          .free = free_exporter};
