// SPDX-License-Identifier: MIT
#include "hook_feed.h"

#include "change_reader.h"
#include "daemon/agent/file_wait.h"
#include "daemon/agent/uv_handle.h"
#include "daemon/base/log.h"
#include "daemon/register/register_journal.h"
#include "daemon/verdict/rules/verdict.h"
#include "notifier.h"

#include <jansson.h>
#include <stdlib.h>
#include <uv.h>

#define CHANGE_EVENTS (UINT64_C(1) << ACTOR_EVENT_JOIN | UINT64_C(1) << ACTOR_EVENT_LEAVE)

enum route { BY_PROGRAM_QUEUE, BY_URL_QUEUE, BY_NOTIFIER };

// All hooks on joins or leaves that have one key.
struct receiver {
    struct receiver *next; // in the order of the settings
    struct hook_feed *feed;
    uint64_t key;
    int number; // of its first hook, from 1
    enum route route;
    struct change_reader reader;
    struct notifier notifier; // not open on the other routes
    bool has_rejected;        // the last change, and the operator has not run a test since
    bool is_tested;           // it was failing at the last test
};

struct hook_feed {
    const struct agent_group *group; // NULL once stopped
    struct journal *journal;         // NULL on a station
    struct receiver *receivers;
    struct hook_source source;
    uv_timer_t timer;
    void (*wake)(void *context);
    void *context;
};

static void on_timer(uv_timer_t *timer);

static void wake_in(struct hook_feed *feed, uint64_t wait_ms)
{
    if (!uv_is_active((uv_handle_t *)&feed->timer) || wait_ms < uv_timer_get_due_in(&feed->timer)) {
        uv_timer_start(&feed->timer, on_timer, wait_ms, 0);
    }
}

// Returns the link to the receiver, or the final NULL link.
static struct receiver **find(struct receiver **at, uint64_t key)
{
    while (*at != NULL && (*at)->key != key) {
        at = &(*at)->next;
    }
    return at;
}

// Never returns JOURNAL_LOST, and sets the timer for JOURNAL_WAIT.
static enum journal_result peek(struct receiver *to)
{
    enum journal_result result = change_reader_peek(&to->reader, to->feed->group);
    if (result == JOURNAL_LOST) {
        log_printf(ACTOR_LOG_WARNING,
                   "group %s: the journal no longer has all joins and leaves for hook %d -> "
                   "passing each name's present state instead",
                   to->feed->group->settings->name, to->number);
        result = JOURNAL_WAIT;
    }
    if (result == JOURNAL_WAIT) {
        wake_in(to->feed, JOURNAL_POLL_MS);
    }
    return result;
}

// --- Queues --------------------------------------------------------------------------------------

static bool uses_queue(const struct receiver *to, uint64_t url)
{
    return url == 0 ? to->route == BY_PROGRAM_QUEUE : to->route == BY_URL_QUEUE && to->key == url;
}

// Returns the receiver with the oldest change, or NULL.
static struct receiver *find_oldest(const struct hook_feed *feed, uint64_t url)
{
    struct receiver *oldest = NULL;
    for (struct receiver *to = feed->receivers; to != NULL; to = to->next) {
        enum journal_result result = uses_queue(to, url) ? peek(to) : JOURNAL_END;
        if (result == JOURNAL_WAIT) {
            return NULL;
        }
        if (result == JOURNAL_END) {
            continue;
        }
        if (oldest == NULL || to->reader.position < oldest->reader.position) {
            oldest = to;
        }
    }
    return oldest;
}

static struct queued_event *take(void *context, uint64_t url)
{
    const struct hook_feed *feed = context;
    const struct receiver *to = feed->group != NULL ? find_oldest(feed, url) : NULL;
    if (to == NULL) {
        return NULL;
    }
    const struct journal_change *change = &to->reader.change;
    char *json = register_change_json(feed->group, change, true);
    struct queued_event *event =
        json != NULL ? queued_event_new(change_event_type(change), json) : NULL;
    if (event != NULL) {
        event->receiver = to->key;
        event->position = to->reader.position;
        event->is_station = change->is_station;
    }
    free(json);
    return event;
}

static void finish(void *context, const struct queued_event *event)
{
    struct hook_feed *feed = context;
    struct receiver *to = *find(&feed->receivers, event->receiver);
    // A reload may have changed the receiver meanwhile.
    if (to != NULL && to->route != BY_NOTIFIER && to->reader.position == event->position) {
        change_reader_finish(&to->reader);
    }
}

static uint64_t end_of(void *context)
{
    const struct hook_feed *feed = context;
    return feed->journal != NULL ? journal_end(feed->journal) : 0;
}

// --- Notifiers -----------------------------------------------------------------------------------

static void on_ended(void *context, enum notifier_outcome outcome)
{
    struct receiver *to = context;
    to->has_rejected = outcome == NOTIFIER_ABANDONED;
    if (outcome != NOTIFIER_FAILED) {
        change_reader_finish(&to->reader);
    }
    wake_in(to->feed, 0);
}

static void notify(struct receiver *to)
{
    if (to->notifier.is_sending || peek(to) != JOURNAL_FOUND) {
        return;
    }
    const struct journal_change *change = &to->reader.change;
    const uint64_t pause_ms = notifier_pause_ms(&to->notifier);
    if (pause_ms > 0) {
        wake_in(to->feed, pause_ms);
    } else if (!change->is_station && file_wait_is_needed(change_event_type(change))) {
        wake_in(to->feed, FILE_WAIT_POLL_MS);
    } else {
        char *json = register_change_json(to->feed->group, change, true);
        notifier_send(&to->notifier, json, NOTIFIER_SKIP_REJECTED);
        free(json);
    }
}

static void on_timer(uv_timer_t *timer)
{
    struct hook_feed *feed = timer->data;
    if (feed->group == NULL) {
        return;
    }
    for (struct receiver *to = feed->receivers; to != NULL; to = to->next) {
        if (to->route == BY_NOTIFIER) {
            notify(to);
        }
    }
    feed->wake(feed->context);
}

static bool is_failing(const struct receiver *to)
{
    return to->notifier.outcome == NOTIFIER_FAILED && to->reader.has_change;
}

void hook_feed_add_causes(const struct hook_feed *feed, struct causes *causes)
{
    for (const struct receiver *to = feed->receivers; to != NULL; to = to->next) {
        if (is_failing(to) || to->has_rejected) {
            causes_add(causes, CAUSE_NOTIFICATION_FAILING,
                       "a join or leave was not delivered to hook %d", to->number);
        }
    }
}

// A made-up join or leave would mislead the receiver, so the test only hastens a real one. It
// reports a rejected one once, since nothing is left to try.
void hook_feed_test(struct hook_feed *feed)
{
    for (struct receiver *to = feed->receivers; to != NULL; to = to->next) {
        to->is_tested = is_failing(to) || to->has_rejected;
        to->has_rejected = false;
        notifier_hurry(&to->notifier);
    }
    wake_in(feed, 0);
}

void hook_feed_list(const struct hook_feed *feed, json_t *list)
{
    for (const struct receiver *to = feed->receivers; to != NULL; to = to->next) {
        if (to->is_tested || is_failing(to)) {
            json_t *name = json_sprintf("hook %d", to->number);
            json_array_append_new(list, notifier_describe(&to->notifier, name, is_failing(to)));
        }
    }
}

// --- Receivers -----------------------------------------------------------------------------------

static void free_receivers(struct receiver *first)
{
    while (first != NULL) {
        struct receiver *to = first;
        first = to->next;
        notifier_close(&to->notifier);
        free(to);
    }
}

static uint64_t events_of(const struct group_settings *settings, uint64_t key)
{
    uint64_t events = 0;
    for (int i = 0; i < settings->hook_count; i++) {
        const uint64_t named = settings->hooks[i].events;
        if ((named & CHANGE_EVENTS) != 0 && hook_receiver_key(settings->hooks, i) == key) {
            events |= named;
        }
    }
    return events;
}

// Returns false if out of memory.
static bool set_route(struct receiver *to, const struct hook_action *task)
{
    enum route route = BY_PROGRAM_QUEUE;
    if (task->url != NULL) {
        route = (to->reader.events & ~CHANGE_EVENTS) == 0 ? BY_NOTIFIER : BY_URL_QUEUE;
    }
    bool had_notifier = to->route == BY_NOTIFIER;
    to->route = route;
    to->notifier.number = to->number;
    if (had_notifier && route == BY_NOTIFIER && hook_action_equal(&to->notifier.task, task)) {
        return true;
    }
    notifier_close(&to->notifier);
    to->notifier = (struct notifier){
        .events = "join or leave", .number = to->number, .ended = on_ended, .context = to};
    return route != BY_NOTIFIER || notifier_open(&to->notifier, to->feed->timer.loop,
                                                 to->feed->group->settings->name, task);
}

// Moves the hook's receiver from the list `old`, or creates it. Returns false if out of memory.
static bool add_receiver(struct hook_feed *feed, struct receiver **old, int position)
{
    const struct group_settings *settings = feed->group->settings;
    const uint64_t key = hook_receiver_key(settings->hooks, position);
    struct receiver **end = find(&feed->receivers, key), **kept = find(old, key);
    if (*end != NULL) {
        return true;
    }
    struct receiver *to = *kept != NULL ? *kept : calloc(1, sizeof *to);
    if (to == NULL) {
        return false;
    }
    if (*kept == NULL) {
        change_reader_init(&to->reader, feed->journal, key);
    }
    *kept = to->next;
    to->next = NULL;
    to->feed = feed;
    to->key = key;
    to->number = position + 1;
    to->reader.events = events_of(settings, key);
    if (!set_route(to, &settings->hooks[position].task)) {
        free_receivers(to);
        return false;
    }
    *end = to;
    return true;
}

// A new URL is usually the correction of a removed one, so it takes over that backlog. A new
// program begins at the end, because it might act on a leave that is long outdated.
static void claim_positions(const struct hook_feed *feed)
{
    for (struct receiver *to = feed->receivers; to != NULL; to = to->next) {
        if (to->route == BY_PROGRAM_QUEUE || !change_reader_is_new(&to->reader)) {
            change_reader_claim(&to->reader);
        }
    }

    // Only now does the journal know which receivers are removed.
    for (struct receiver *to = feed->receivers; to != NULL; to = to->next) {
        if (change_reader_is_new(&to->reader)) {
            change_reader_claim_replacement(&to->reader);
        }
    }
    journal_drop_unclaimed(feed->journal);
}

bool hook_feed_configure(struct hook_feed *feed)
{
    if (feed->group == NULL || feed->journal == NULL) {
        return true;
    }
    const struct group_settings *settings = feed->group->settings;
    struct receiver *old = feed->receivers;
    bool has_memory = true;
    feed->receivers = NULL;
    for (int i = 0; i < settings->hook_count; i++) {
        if ((settings->hooks[i].events & CHANGE_EVENTS) != 0) {
            has_memory &= add_receiver(feed, &old, i);
        }
    }
    free_receivers(old);
    claim_positions(feed);
    hook_feed_wake(feed);
    return has_memory;
}

// --- Life cycle ----------------------------------------------------------------------------------

struct hook_feed *hook_feed_new(const struct agent_group *group, void (*wake)(void *context),
                                void *context)
{
    struct hook_feed *feed = malloc(sizeof *feed);
    if (feed == NULL) {
        return NULL;
    }
    *feed =
        (struct hook_feed){.group = group,
                           .journal = group->journal != NULL ? journal_hold(group->journal) : NULL,
                           .source = {take, finish, end_of, feed},
                           .wake = wake,
                           .context = context};
    uv_timer_init(actor_link_loop(group->agent->link), &feed->timer);
    feed->timer.data = feed;
    return feed;
}

const struct hook_source *hook_feed_source(const struct hook_feed *feed)
{
    return &feed->source;
}

void hook_feed_wake(struct hook_feed *feed)
{
    if (feed->receivers != NULL) {
        wake_in(feed, 0);
        feed->wake(feed->context); // before another event can start the queues
    }
}

void hook_feed_stop(struct hook_feed *feed)
{
    feed->group = NULL;
}

bool hook_feed_is_busy(const struct hook_feed *feed)
{
    for (const struct receiver *to = feed->receivers; to != NULL; to = to->next) {
        if (to->notifier.is_sending) {
            return true;
        }
    }
    return false;
}

void hook_feed_free(struct hook_feed *feed)
{
    if (feed != NULL) {
        free_receivers(feed->receivers);
        journal_release(feed->journal);
        uv_close((uv_handle_t *)&feed->timer, free_handle_data);
    }
}
