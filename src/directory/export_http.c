// SPDX-License-Identifier: MIT
// Sends this node's address to the URLs of --notify and to those that programs have registered in
// Redis. Each URL is served independently, and gets only the newest address.
#include "daemon/agent/module.h"

#include "daemon/agent/agent.h"
#include "daemon/agent/uv_handle.h"
#include "daemon/base/log.h"
#include "daemon/http/http_client.h"
#include "directory.h"
#include "os/backoff.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <uv.h>

enum { RECEIVERS_MAX = 64, TIMEOUT_MS = 5000, BACKOFF_MS = 500, BACKOFF_MAX_MS = 30000 };

struct notifier;

struct receiver {
    struct receiver *next;
    struct notifier *owner;
    struct hook_action task; // holds the allocated copy of the receiver's URL
    struct http_target *target;
    uv_timer_t retry;
    struct backoff backoff;
    struct log_failure failure;
    char *delivered, *in_flight; // the last delivered body and the body in flight; NULL: none
    bool is_wanted;
};

struct notifier {
    struct agent *agent;
    struct http_client *client; // NULL until the first URL is added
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

static void back_off(struct receiver *receiver, const char *cause)
{
    log_failure_warn(&receiver->failure, "cannot send this node's address to %s: %s -> retrying",
                     hook_action_name(&receiver->task).text, cause);
    uv_timer_start(&receiver->retry, on_retry, backoff_take_ms(&receiver->backoff), 0);
}

static void mark_delivered(struct receiver *receiver)
{
    free(receiver->delivered);
    receiver->delivered = receiver->in_flight;
    receiver->in_flight = NULL;
    backoff_reset(&receiver->backoff);
}

// Retries after a temporary failure. A request that the server has rejected is not retried, because
// it would be rejected again.
static void on_response(void *context, int status, const char *cause)
{
    struct receiver *receiver = context;
    char text[24];
    snprintf(text, sizeof text, "status %d", status);
    if (status >= 200 && status < 300) {
        log_failure_end(&receiver->failure, "%s accepts this node's address again",
                        hook_action_name(&receiver->task).text);
        mark_delivered(receiver);
    } else if (status >= 300 && status < 500 && status != 408 && status != 429) {
        log_printf(ACTOR_LOG_WARNING, "%s rejected this node's address: %s",
                   hook_action_name(&receiver->task).text, text);
        mark_delivered(receiver);
    } else {
        free(receiver->in_flight);
        receiver->in_flight = NULL;
        back_off(receiver, status != 0 ? text : cause);
        return;
    }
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
    if (receiver->in_flight == NULL || !http_target_send(receiver->target, text)) {
        free(receiver->in_flight);
        receiver->in_flight = NULL;
        back_off(receiver, "out of memory");
    }
}

// --- The list of URLs ----------------------------------------------------------------------------

static void drop(struct receiver *receiver)
{
    http_target_free(receiver->target);
    hook_action_free(&receiver->task);
    free(receiver->delivered);
    free(receiver->in_flight);
    uv_close((uv_handle_t *)&receiver->retry, free_handle_data);
}

static struct receiver *find(const struct notifier *notifier, const char *url)
{
    struct receiver *receiver = notifier->first;
    while (receiver != NULL && strcmp(receiver->task.url, url) != 0) {
        receiver = receiver->next;
    }
    return receiver;
}

static void add(struct notifier *notifier, const char *url)
{
    if (notifier->client == NULL) {
        notifier->client = http_client_open(actor_link_loop(notifier->agent->link));
    }
    bool has_capacity = notifier->client != NULL && notifier->count < RECEIVERS_MAX;
    struct receiver *receiver = has_capacity ? calloc(1, sizeof *receiver) : NULL;
    if (receiver == NULL) {
        return;
    }
    *receiver = (struct receiver){.next = notifier->first,
                                  .owner = notifier,
                                  .task.url = strdup(url),
                                  .backoff = backoff_make(BACKOFF_MS, BACKOFF_MAX_MS)};
    uv_timer_init(actor_link_loop(notifier->agent->link), &receiver->retry);
    receiver->retry.data = receiver;
    receiver->target =
        receiver->task.url != NULL
            ? http_target_new(notifier->client, url, TIMEOUT_MS, on_response, receiver)
            : NULL;
    if (receiver->target == NULL) {
        drop(receiver);
        return;
    }
    notifier->first = receiver;
    notifier->count++;
}

static void want(struct notifier *notifier, const char *url)
{
    if (find(notifier, url) == NULL) {
        add(notifier, url);
    }
    struct receiver *receiver = find(notifier, url);
    if (receiver != NULL) {
        receiver->is_wanted = true;
    }
}

static void want_all(struct notifier *notifier)
{
    struct agent *agent = notifier->agent;
    const char *url;
    json_t *unused;
    for (int i = 0; i < agent->settings->notify_count; i++) {
        want(notifier, agent->settings->notify[i]);
    }
    for (struct agent_group *group = agent_next_group(agent, NULL); group != NULL;
         group = agent_next_group(agent, group)) {
        json_object_foreach(group->directory != NULL ? group->directory->receivers : NULL, url,
                            unused)
        {
            (void)unused;
            if (hook_url_error(url) == NULL) {
                want(notifier, url);
            }
        }
    }
}

static void drop_unwanted(struct notifier *notifier)
{
    struct receiver **at = &notifier->first;
    while (*at != NULL) {
        struct receiver *receiver = *at;
        if (receiver->is_wanted) {
            at = &receiver->next;
        } else {
            *at = receiver->next;
            notifier->count--;
            drop(receiver);
        }
    }
}

static void write_text(struct notifier *notifier, const struct directory_node *self)
{
    json_t *object = json_pack("{s:s, s:s}", "uuid", self->uuid, "ip", self->ip);
    char *text = json_dumps(object, 0);
    json_decref(object);
    if (text != NULL) {
        free(notifier->text);
        notifier->text = text;
    }
}

static void directory_changed(void *self, struct agent_group *group)
{
    struct notifier *notifier = self;
    for (struct receiver *receiver = notifier->first; receiver != NULL; receiver = receiver->next) {
        receiver->is_wanted = false;
    }
    want_all(notifier);
    drop_unwanted(notifier);
    if (group->directory->self.ip[0] != '\0') {
        write_text(notifier, &group->directory->self);
    }
    for (struct receiver *receiver = notifier->first; receiver != NULL; receiver = receiver->next) {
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
static enum status open_notifier(struct agent *agent, void **self)
{
    struct notifier *notifier = calloc(1, sizeof *notifier);
    if (notifier == NULL) {
        return STATUS_ERROR;
    }
    notifier->agent = agent;
    *self = notifier;
    return STATUS_OK;
}

static void stop(void *self)
{
    struct notifier *notifier = self;
    while (notifier->first != NULL) {
        struct receiver *receiver = notifier->first;
        notifier->first = receiver->next;
        drop(receiver);
    }
    http_client_close(notifier->client);
}

static void free_notifier(void *self)
{
    struct notifier *notifier = self;
    free(notifier->text);
    free(notifier);
}

const struct module export_http_module = {.open = open_notifier,
                                          .reload = on_reload,
                                          .directory_changed = directory_changed,
                                          .stop = stop,
                                          .free = free_notifier};
