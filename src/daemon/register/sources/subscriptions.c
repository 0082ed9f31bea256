// SPDX-License-Identifier: MIT
#include "subscriptions.h"

#include "base/util/hash.h"
#include "base/util/time_units.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

enum {
    ANSWER_S = 10,
    CLOSE_MS = 1000, // for a broker to end the connection after its refusal
    PAUSE_FIRST_MS = 250,
    PAUSE_MAX_MS = 5000,
    OPTIONAL_PAUSE_MAX_MS = 3600000,
    DOUBLINGS_MAX = 16,
    LOSSES_MAX = 5,
};

uint16_t subscription_source(const char *filter)
{
    return (uint16_t)(fnv1a32_text(filter) % UINT16_MAX + 1);
}

struct subscription *subscriptions_find(const struct subscriptions *set, const char *filter)
{
    for (size_t i = 0; i < set->count; i++) {
        if (strcmp(set->all[i].filter, filter) == 0) {
            return &set->all[i];
        }
    }
    return NULL;
}

bool subscriptions_add(struct subscriptions *set, const char *filter, bool is_optional)
{
    struct subscription *known = subscriptions_find(set, filter);
    if (known != NULL) {
        known->is_optional &= is_optional;
        return true;
    }
    char *copy = strdup(filter);
    struct subscription *all =
        copy != NULL ? reallocarray(set->all, set->count + 1, sizeof *all) : NULL;
    if (all == NULL) {
        free(copy);
        return false;
    }
    all[set->count++] = (struct subscription){
        .filter = copy, .source = subscription_source(filter), .is_optional = is_optional};
    set->all = all;
    return true;
}

void subscriptions_free(struct subscriptions *set)
{
    for (size_t i = 0; i < set->count; i++) {
        free(set->all[i].filter);
    }
    free(set->all);
}

const struct subscription *subscriptions_missing(const struct subscriptions *set, uint16_t source)
{
    for (size_t i = 0; i < set->count; i++) {
        const struct subscription *each = &set->all[i];
        bool is_meant = source != 0 ? each->source == source : !each->is_optional;
        if (is_meant && each->state != FILTER_GRANTED) {
            return each;
        }
    }
    return NULL;
}

static void fail(struct subscription *each, const char *reason, int64_t now_ns)
{
    const int max_ms = each->is_optional ? OPTIONAL_PAUSE_MAX_MS : PAUSE_MAX_MS;
    each->state = FILTER_WANTED;
    each->is_late = true;
    each->was_granted = false;
    each->due_ns = now_ns + MIN(PAUSE_FIRST_MS << each->failures, max_ms) * NS_PER_MS;
    each->failures = MIN(each->failures + 1, DOUBLINGS_MAX);
    snprintf(each->reason, sizeof each->reason, "%s", reason);
}

// Returns the optional filter whose request may have ended the connection, or NULL.
static struct subscription *find_suspect(const struct subscriptions *set, int64_t now_ns)
{
    // RabbitMQ refuses first and then disconnects, when the next filter may already be requested.
    if (now_ns < set->refused_until_ns) {
        return subscriptions_find(set, set->refused);
    }
    for (size_t i = 0; i < set->count; i++) {
        if (set->all[i].is_optional && set->all[i].state == FILTER_REQUESTED) {
            return &set->all[i];
        }
    }
    return NULL;
}

static void on_down(struct subscriptions *set, int64_t now_ns)
{
    struct subscription *suspect = find_suspect(set, now_ns);
    set->is_up = false;
    set->refused_until_ns = 0;
    set->explains_loss = suspect != NULL && !suspect->was_granted;
    if (suspect != NULL) {
        fail(suspect, "(it disconnects)", now_ns);
    }
    // Some brokers deny a filter by disconnecting, which an optional one must not cause often.
    if (set->explains_loss) {
        suspect->due_ns = now_ns + (OPTIONAL_PAUSE_MAX_MS * NS_PER_MS << suspect->losses);
        suspect->losses = MIN(suspect->losses + 1, LOSSES_MAX);
    }

    for (size_t i = 0; i < set->count; i++) {
        struct subscription *each = &set->all[i];
        // An optional filter's pause outlasts the connection.
        if (each->is_optional && each->state == FILTER_WANTED) {
            continue;
        }
        each->state = FILTER_WANTED;
        each->is_late = false;
        each->due_ns = 0;
    }
}

const struct subscription *subscriptions_event(struct subscriptions *set,
                                               const struct actor_client_event *event,
                                               int64_t now_ns)
{
    if (event->type == ACTOR_CLIENT_UP) {
        set->is_up = true;
    } else if (event->type == ACTOR_CLIENT_DOWN) {
        on_down(set, now_ns);
    }
    struct subscription *answered =
        event->is_subscription ? subscriptions_find(set, event->topic) : NULL;
    if (answered == NULL) {
        return NULL;
    }
    set->refused_until_ns = 0;
    if (event->type == ACTOR_CLIENT_SUBSCRIBED) {
        // Others may request a granted filter again, and that grant ends no interruption.
        if (answered->state == FILTER_GRANTED) {
            answered->is_late = false;
        }
        answered->state = FILTER_GRANTED;
        answered->was_granted = true;
        answered->failures = answered->losses = 0;
    } else {
        const char *code = strrchr(event->reason, '('); // the text before it repeats the filter
        fail(answered, code != NULL ? code : "(refused)", now_ns);
        if (answered->is_optional) {
            set->refused = answered->filter;
            set->refused_until_ns = now_ns + CLOSE_MS * NS_PER_MS;
        }
    }
    return answered;
}

static void request(struct subscription *each, struct actor_client *client, int64_t now_ns)
{
    each->state = FILTER_REQUESTED;
    each->due_ns = now_ns + ANSWER_S * NS_PER_S;
    actor_client_subscribe(client, each->filter); // an error ends like a missing answer
}

int64_t subscriptions_run(struct subscriptions *set, struct actor_client *client, int64_t now_ns)
{
    struct subscription *optional = NULL;
    int64_t next_ns = INT64_MAX;
    bool is_waiting = false;
    for (size_t i = 0; set->is_up && i < set->count; i++) {
        struct subscription *each = &set->all[i];
        if (each->state == FILTER_REQUESTED && now_ns >= each->due_ns) {
            fail(each, "(no answer)", now_ns);
        }
        if (each->state == FILTER_WANTED && now_ns >= each->due_ns) {
            if (each->is_optional) {
                optional = optional != NULL ? optional : each;
                continue;
            }
            request(each, client, now_ns);
        }
        if (each->state != FILTER_GRANTED) {
            next_ns = MIN(next_ns, each->due_ns);
            is_waiting |= each->state == FILTER_REQUESTED;
        }
    }
    // An optional filter is requested alone, so that a disconnection has one suspect.
    if (optional != NULL && !is_waiting) {
        request(optional, client, now_ns);
        next_ns = MIN(next_ns, optional->due_ns);
    }
    return next_ns;
}
