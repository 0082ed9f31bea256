// SPDX-License-Identifier: MIT
// Sends this node's address to the URLs of --notify and to those that programs have registered in
// Redis. Each URL is served independently, and gets only the newest address.
#include "daemon/agent/module.h"

#include "daemon/agent/agent.h"
#include "daemon/agent/uv_handle.h"
#include "daemon/base/log.h"
#include "daemon/base/trouble.h"
#include "daemon/http/client.h"
#include "directory.h"
#include "os/backoff.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <uv.h>

enum { RECEIVERS_MAX = 64, TIMEOUT_MS = 5000, PAUSE_MS = 500, PAUSE_MAX_MS = 30000 };

struct notifier;

struct notified {
    struct notified *next;
    struct notifier *owner;
    struct hook_action task; // owns the URL
    struct http_target *caller;
    uv_timer_t again;
    struct backoff backoff;
    struct log_failure trouble;
    char *told, *telling; // the last delivered body and the body in flight; NULL: none
    bool is_wanted;
};

struct notifier {
    struct agent *agent;
    struct http_client *client; // NULL until the first URL is added
    struct notified *first;
    int count;
    char *text; // the body for all URLs; NULL: the address is not known yet
};

// --- Delivery ------------------------------------------------------------------------------------

static void tell(struct notified *one);

static void on_again(uv_timer_t *timer)
{
    tell(timer->data);
}

static void try_again(struct notified *one, const char *why)
{
    log_failure_warn(&one->trouble,
                     "%s is not told the address of this node: %s -> it is told again",
                     hook_action_name(&one->task).text, why);
    uv_timer_start(&one->again, on_again, backoff_take_ms(&one->backoff), 0);
}

static void keep_told(struct notified *one)
{
    free(one->told);
    one->told = one->telling;
    one->telling = NULL;
    backoff_reset(&one->backoff);
}

// A refused request is not retried, because the receiver would refuse it again.
static void on_answered(void *context, int status, const char *why)
{
    struct notified *one = context;
    char text[24];
    snprintf(text, sizeof text, "status %d", status);
    if (status >= 200 && status < 300) {
        log_failure_end(&one->trouble, "%s is told the address of this node again",
                        hook_action_name(&one->task).text);
        keep_told(one);
    } else if (status >= 300 && status < 500 && status != 408 && status != 429) {
        log_printf(ACTOR_LOG_WARNING, "%s refuses the address of this node: %s",
                   hook_action_name(&one->task).text, text);
        keep_told(one);
    } else {
        free(one->telling);
        one->telling = NULL;
        try_again(one, status != 0 ? text : why);
        return;
    }
    tell(one);
}

static void tell(struct notified *one)
{
    const char *text = one->owner->text;
    bool is_known = text == NULL || (one->told != NULL && strcmp(one->told, text) == 0);
    if (is_known || one->telling != NULL || uv_is_active((uv_handle_t *)&one->again)) {
        return;
    }
    one->telling = strdup(text);
    if (one->telling == NULL || !http_target_send(one->caller, text)) {
        free(one->telling);
        one->telling = NULL;
        try_again(one, "there is no memory");
    }
}

// --- The list of URLs ----------------------------------------------------------------------------

static void drop(struct notified *one)
{
    http_target_free(one->caller);
    hook_action_free(&one->task);
    free(one->told);
    free(one->telling);
    uv_close((uv_handle_t *)&one->again, free_handle_data);
}

static struct notified *find(const struct notifier *notifier, const char *url)
{
    struct notified *one = notifier->first;
    while (one != NULL && strcmp(one->task.url, url) != 0) {
        one = one->next;
    }
    return one;
}

static void add(struct notifier *notifier, const char *url)
{
    if (notifier->client == NULL) {
        notifier->client = http_client_open(actor_link_loop(notifier->agent->link));
    }
    bool has_room = notifier->client != NULL && notifier->count < RECEIVERS_MAX;
    struct notified *one = has_room ? calloc(1, sizeof *one) : NULL;
    if (one == NULL) {
        return;
    }
    *one = (struct notified){.next = notifier->first,
                             .owner = notifier,
                             .task.url = strdup(url),
                             .backoff = backoff_make(PAUSE_MS, PAUSE_MAX_MS)};
    uv_timer_init(actor_link_loop(notifier->agent->link), &one->again);
    one->again.data = one;
    one->caller = one->task.url != NULL
                      ? http_target_new(notifier->client, url, TIMEOUT_MS, on_answered, one)
                      : NULL;
    if (one->caller == NULL) {
        drop(one);
        return;
    }
    notifier->first = one;
    notifier->count++;
}

static void want(struct notifier *notifier, const char *url)
{
    if (find(notifier, url) == NULL) {
        add(notifier, url);
    }
    struct notified *one = find(notifier, url);
    if (one != NULL) {
        one->is_wanted = true;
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
    struct notified **at = &notifier->first;
    while (*at != NULL) {
        struct notified *one = *at;
        if (one->is_wanted) {
            at = &one->next;
        } else {
            *at = one->next;
            notifier->count--;
            drop(one);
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
    for (struct notified *one = notifier->first; one != NULL; one = one->next) {
        one->is_wanted = false;
    }
    want_all(notifier);
    drop_unwanted(notifier);
    if (group->directory->self.ip[0] != '\0') {
        write_text(notifier, &group->directory->self);
    }
    for (struct notified *one = notifier->first; one != NULL; one = one->next) {
        tell(one);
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
        struct notified *one = notifier->first;
        notifier->first = one->next;
        drop(one);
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
