// SPDX-License-Identifier: MIT
// Sends this node's address to the URLs of --notify and to those that programs have registered in
// Redis. Each URL is served independently, and gets only the newest address.
#include "daemon/agent/module.h"

#include "daemon/agent/agent.h"
#include "daemon/base/log.h"
#include "daemon/base/trouble.h"
#include "daemon/http/client.h"
#include "directory.h"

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
    struct task task; // owns the URL
    struct caller *caller;
    uv_timer_t again;
    uint64_t pause_ms;
    struct trouble trouble;
    char *told, *telling; // the last delivered body and the body in flight; NULL: none
    bool is_wanted;
};

struct notifier {
    struct agent *agent;
    struct client *client; // NULL until the first URL is added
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
    trouble_say(&one->trouble, "%s is not told the address of this node: %s -> it is told again",
                task_shown(&one->task).text, why);
    uv_timer_start(&one->again, on_again, one->pause_ms, 0);
    one->pause_ms = 2 * one->pause_ms < PAUSE_MAX_MS ? 2 * one->pause_ms : PAUSE_MAX_MS;
}

static void keep_told(struct notified *one)
{
    free(one->told);
    one->told = one->telling;
    one->telling = NULL;
    one->pause_ms = PAUSE_MS;
}

// A refused request is not retried, because the receiver would refuse it again.
static void on_answered(void *context, int status, const char *why)
{
    struct notified *one = context;
    char text[24];
    snprintf(text, sizeof text, "status %d", status);
    if (status >= 200 && status < 300) {
        trouble_end(&one->trouble, "%s is told the address of this node again",
                    task_shown(&one->task).text);
        keep_told(one);
    } else if (status >= 300 && status < 500 && status != 408 && status != 429) {
        log_say(ACTOR_LOG_WARNING, "%s refuses the address of this node: %s",
                task_shown(&one->task).text, text);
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
    if (one->telling == NULL || !caller_send(one->caller, text)) {
        free(one->telling);
        one->telling = NULL;
        try_again(one, "there is no memory");
    }
}

// --- The list of URLs ----------------------------------------------------------------------------

static void on_closed(uv_handle_t *handle)
{
    free(handle->data);
}

static void drop(struct notified *one)
{
    caller_free(one->caller);
    task_free(&one->task);
    free(one->told);
    free(one->telling);
    uv_close((uv_handle_t *)&one->again, on_closed);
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
        notifier->client = client_open(actor_link_loop(notifier->agent->link));
    }
    bool has_room = notifier->client != NULL && notifier->count < RECEIVERS_MAX;
    struct notified *one = has_room ? calloc(1, sizeof *one) : NULL;
    if (one == NULL) {
        return;
    }
    *one = (struct notified){
        .next = notifier->first, .owner = notifier, .task.url = strdup(url), .pause_ms = PAUSE_MS};
    uv_timer_init(actor_link_loop(notifier->agent->link), &one->again);
    one->again.data = one;
    one->caller = one->task.url != NULL
                      ? caller_new(notifier->client, url, TIMEOUT_MS, on_answered, one)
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
    for (struct seat *seat = seat_next(agent, NULL); seat != NULL; seat = seat_next(agent, seat)) {
        json_object_foreach(seat->directory != NULL ? seat->directory->receivers : NULL, url,
                            unused)
        {
            (void)unused;
            if (url_fault(url) == NULL) {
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

static void write_text(struct notifier *notifier, const struct node *self)
{
    json_t *object = json_pack("{s:s, s:s}", "uuid", self->uuid, "ip", self->ip);
    char *text = json_dumps(object, 0);
    json_decref(object);
    if (text != NULL) {
        free(notifier->text);
        notifier->text = text;
    }
}

static void listed(void *self, struct seat *seat)
{
    struct notifier *notifier = self;
    for (struct notified *one = notifier->first; one != NULL; one = one->next) {
        one->is_wanted = false;
    }
    want_all(notifier);
    drop_unwanted(notifier);
    if (seat->directory->self.ip[0] != '\0') {
        write_text(notifier, &seat->directory->self);
    }
    for (struct notified *one = notifier->first; one != NULL; one = one->next) {
        tell(one);
    }
}

// --- Life cycle ----------------------------------------------------------------------------------

static void on_reload(void *self, struct seat *seat, const struct group_settings *old,
                      bool *has_memory)
{
    (void)old;
    (void)has_memory;
    listed(self, seat);
}

// The module is always opened, because a reload or an entry in Redis may add URLs.
static enum status open_notifier(struct agent *agent, void **self)
{
    struct notifier *notifier = calloc(1, sizeof *notifier);
    if (notifier == NULL) {
        return STATUS_TROUBLE;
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
    client_close(notifier->client);
}

static void free_notifier(void *self)
{
    struct notifier *notifier = self;
    free(notifier->text);
    free(notifier);
}

const struct sink notifier_sink = {.open = open_notifier,
                                   .reload = on_reload,
                                   .listed = listed,
                                   .stop = stop,
                                   .free = free_notifier};
