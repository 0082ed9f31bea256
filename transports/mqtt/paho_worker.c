// SPDX-License-Identifier: MIT
// The worker thread and its queues to and from the loop.
//
// Three kinds of thread are involved: the loop queues requests, the worker calls Paho, and Paho's
// threads run the callbacks. `lock` protects the shared queues. No thread holds the lock while
// calling Paho, because the callbacks take it. A request moves from `requests` to `in_flight` to
// `results` and returns to the loop with its result, so reporting a result never allocates.
#include "paho_worker.h"
#include "base/os/thread.h"
#include "base/os/timer.h"
#include "paho.h"
#include "paho_items.h"
#include "transports/common/forks.h"

#include <errno.h>
#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <uv.h>

enum {
    PUBLISHES_MIN = 256,             // minimum capacity of the publish queue
    PUBLISHES_PER_TOPIC = 16,        // a group has two topics, and a dozen messages when it stops
    MESSAGES_MAX = 4096,             // received messages queued for the loop
    MESSAGE_BYTES_MAX = 4096 * 1024, // total size of those messages
    PLAIN_PUBLISHES_MAX = 1024,
    PLAIN_MESSAGES_MAX = 12288,
    CLIENT_MESSAGES_MAX = 131072, // the wills of 100,000 stations may arrive at once
    CLIENT_BYTES_MAX = 16384 * 1024,
    PLAIN_BATCH_MAX = 1024, // items that the loop handles in one iteration
    WINDOW = 16,            // maximum requests awaiting a response; the broker may allow fewer
    WINDOW_QOS0 = 128,      // maximum QoS 0 publishes that are not yet written to the socket
    UNANSWERED_MAX = 256,   // timed-out requests after which the connection is closed
    SILENT_MAX = 16,        // the same with `hold`, if no later request was answered
};

// After this time without a response, a request no longer counts toward the limit on requests in
// flight (WINDOW).
#define RESPONSE_TIMEOUT_NS (10 * NS_PER_S)
// Shorter timeout that applies once the broker has responded to a later request.
#define OVERTAKEN_TIMEOUT_NS NS_PER_S
// Extra time before the event loop is considered hung. If the whole process was suspended, the loop
// needs a moment to catch up.
#define LOOP_GRACE_NS (500 * NS_PER_MS)
// With batching enabled, events are collected for this long before the event loop is woken.
#define BATCH_NS (3 * NS_PER_MS)
// Paho's sender thread can miss a request and sleep. The worker therefore wakes that thread 5 ms
// after the last request, and then at doubling intervals below 500 ms while a request is
// unanswered.
#define WAKE_FIRST_NS (5 * NS_PER_MS)
#define WAKE_LAST_NS (500 * NS_PER_MS)
// Time limit for clearing this node's presence message on the broker when the event loop hangs.
#define WITHDRAW_NS NS_PER_S
#define NUDGE_NS (10 * NS_PER_MS) // how often an urgent connect wakes Paho's receiver thread

enum phase {
    IDLE,
    CONNECTING,
    CONNECTED,
    WITHDRAWING, // the event loop hangs, so the worker clears this node's presence and disconnects
    BROKEN
};

struct mqtt_worker {
    LIST_ENTRY(mqtt_worker) entry; // in `workers`
    struct fork_watch fork_watch;
    pthread_t thread;
    struct mqtt_broker broker;
    struct mqtt_paho paho; // used by the worker thread

    pthread_mutex_t lock; // protects the remaining fields
    pthread_cond_t changed;
    struct uv_async_s *wake;
    int batch_fd; // timerfd that wakes the loop when batching, or -1
    enum phase phase;
    unsigned requested;  // sequence number of the connection that the loop last requested
    unsigned generation; // sequence number of the worker's current connection
    struct mqtt_limits limits;
    int64_t answered_ns; // send time of the newest answered request
    int64_t wake_ns;     // CLOCK_MONOTONIC time to wake Paho's sender thread next; 0: never
    int64_t wake_interval_ns;
    size_t unconfirmed; // requests in in_flight that have not timed out
    size_t unanswered;  // requests in in_flight that have timed out
    size_t published;   // QoS 1 publishes in in_flight, including timed-out ones
    size_t publishes;   // publishes in `requests`
    size_t publishes_max;
    size_t messages; // messages in `results`
    size_t message_bytes;
    uint64_t overrun;
    struct mqtt_items requests;
    struct mqtt_items in_flight;
    struct mqtt_items results;
    int64_t results_since_ns;  // CLOCK_MONOTONIC time of the oldest item in `results`, or 0
    int64_t loop_timeout_ns;   // how long the loop may leave `results` uncollected
    bool is_in_grace;          // the worker is waiting LOOP_GRACE_NS for the loop to resume
    struct mqtt_item *connect; // the connect request in progress, or NULL
    unsigned forks;            // forks_count() before that attempt had a socket
    struct mqtt_item *lost;    // preallocated MQTT_LOST event
    int64_t end_by_ns;         // shutdown deadline, CLOCK_MONOTONIC; 0 if not requested
    bool ended;
    bool abandoned;
};

static LIST_HEAD(, mqtt_worker) workers;                         // of the whole process
static pthread_mutex_t workers_lock = PTHREAD_MUTEX_INITIALIZER; // taken before a worker's lock

// --- Queues; the caller holds the lock -----------------------------------------------------------

// Returns whether the event loop has left results uncollected for too long, because it hangs or the
// whole process was suspended.
static bool is_loop_late(const struct mqtt_worker *worker)
{
    return worker->phase == CONNECTED && worker->results_since_ns != 0 &&
           clock_monotonic_ns() - worker->results_since_ns > worker->loop_timeout_ns;
}

static void wake_loop(const struct mqtt_worker *worker)
{
    if (worker->batch_fd < 0 || !timer_set_after(worker->batch_fd, BATCH_NS)) {
        uv_async_send(worker->wake);
    }
}

// Queues an item for the loop. A hung loop is detected here, as items arrive, so no watchdog timer
// is needed.
static void post(struct mqtt_worker *worker, struct mqtt_item *item)
{
    bool is_first = worker->results_since_ns == 0;
    if (item->is_internal) {
        free(item);
        return;
    }
    TAILQ_INSERT_TAIL(&worker->results, item, entry);
    if (is_first) {
        worker->results_since_ns = clock_monotonic_ns();
    } else if (is_loop_late(worker)) {
        pthread_cond_signal(&worker->changed);
    }
    if (is_first && !worker->abandoned) {
        wake_loop(worker);
    }
}

static size_t message_size(const struct mqtt_item *item)
{
    return strlen(item->text) + item->len;
}

static void uncount_message(struct mqtt_worker *worker, const struct mqtt_item *item)
{
    worker->messages--;
    worker->message_bytes -= message_size(item);
}

// If the loop falls behind, drops the oldest messages, but never results or connection events.
static void drop_oldest_messages(struct mqtt_worker *worker, size_t len)
{
    size_t count_max = worker->broker.is_plain ? PLAIN_MESSAGES_MAX : MESSAGES_MAX;
    size_t bytes_max = MESSAGE_BYTES_MAX;
    if (worker->broker.is_client) {
        count_max = CLIENT_MESSAGES_MAX;
        bytes_max = CLIENT_BYTES_MAX;
    }
    while (worker->messages >= count_max ||
           (worker->messages > 0 && worker->message_bytes + len > bytes_max)) {
        struct mqtt_item *item = remove_oldest(&worker->results, MQTT_MESSAGE);
        uncount_message(worker, item);
        worker->overrun++;
        free(item);
    }
}

// --- Paho callbacks ----------------------------------------------------------------------------
// Paho may report the end of a connection several times and through different callbacks. Each
// callback checks `phase`, so that only the first report counts.

static void on_connected(void *context, const struct mqtt_limits *limits)
{
    struct mqtt_worker *worker = context;
    pthread_mutex_lock(&worker->lock);
    if (worker->phase == CONNECTING) {
        worker->phase = CONNECTED;
        worker->limits = *limits;
        worker->connect->limits = *limits;
        worker->connect->is_inherited = forks_count() != worker->forks;
        mqtt_paho_apply_limits(&worker->paho, limits);
        mqtt_paho_format_address(&worker->paho, worker->connect);
        post(worker, worker->connect);
        worker->connect = NULL;
        pthread_cond_signal(&worker->changed);
    }
    pthread_mutex_unlock(&worker->lock);
}

static void on_connect_failed(void *context, int code, bool was_closed)
{
    struct mqtt_worker *worker = context;
    pthread_mutex_lock(&worker->lock);
    if (worker->phase == CONNECTING) {
        worker->phase = BROKEN;
        worker->connect->code = code;
        worker->connect->unanswered = was_closed;
        pthread_cond_signal(&worker->changed);
    }
    pthread_mutex_unlock(&worker->lock);
}

static void post_lost(struct mqtt_worker *worker, int code)
{
    worker->phase = BROKEN;
    worker->lost->code = code;
    post(worker, worker->lost);
    worker->lost = NULL;
}

static void on_lost(void *context, int code)
{
    struct mqtt_worker *worker = context;
    pthread_mutex_lock(&worker->lock);
    if (worker->phase == CONNECTED) {
        post_lost(worker, code);
        pthread_cond_signal(&worker->changed);
    }
    pthread_mutex_unlock(&worker->lock);
}

static void on_completed(void *context, struct mqtt_item *item, int code)
{
    struct mqtt_worker *worker = context;
    pthread_mutex_lock(&worker->lock);
    TAILQ_REMOVE(&worker->in_flight, item, entry);
    *(item->unanswered ? &worker->unanswered : &worker->unconfirmed) -= 1;
    worker->published -= item->type == MQTT_PUBLISH && !item->is_qos0;
    item->code = code;
    if (item->sent_ns > worker->answered_ns) {
        worker->answered_ns = item->sent_ns;
    }
    post(worker, item);
    if (worker->end_by_ns != 0 || worker->phase == WITHDRAWING || !TAILQ_EMPTY(&worker->requests)) {
        // Wake the worker only if it is shutting down, disconnecting or has requests to send.
        pthread_cond_signal(&worker->changed);
    }
    pthread_mutex_unlock(&worker->lock);
}

static void on_arrived(void *context, const char *topic, const void *bytes, size_t len,
                       bool retained)
{
    struct mqtt_worker *worker = context;
    size_t kept = worker->broker.is_plain && len > ACTOR_CLIENT_PAYLOAD_MAX ? 0 : len;
    struct mqtt_item *item =
        kept <= MQTT_MESSAGE_MAX ? item_new(MQTT_MESSAGE, topic, bytes, kept) : NULL;
    pthread_mutex_lock(&worker->lock);
    if (item == NULL) {
        worker->overrun++;
    } else {
        drop_oldest_messages(worker, message_size(item));
        item->generation = worker->generation;
        item->retain = retained;
        item->received_len = len;
        worker->messages++;
        worker->message_bytes += message_size(item);
        post(worker, item);
    }
    pthread_mutex_unlock(&worker->lock);
}

static const struct mqtt_paho_ops paho_ops = {
    .connected = on_connected,
    .connect_failed = on_connect_failed,
    .lost = on_lost,
    .completed = on_completed,
    .arrived = on_arrived,
};

// --- The worker thread; holds the lock except while calling Paho ---------------------------------

static void expire_request(struct mqtt_worker *worker, struct mqtt_item *item)
{
    struct mqtt_item *event = item_new(MQTT_UNANSWERED, item->text, NULL, 0);
    item->unanswered = true;
    worker->unconfirmed--;
    worker->unanswered++;
    if (event != NULL) {
        event->generation = worker->generation;
        event->is_internal = item->is_internal;
        post(worker, event);
    }
}

static bool is_overdue(const struct mqtt_worker *worker, const struct mqtt_item *item)
{
    int64_t waits_ns = clock_boottime_ns() - item->sent_ns;
    return waits_ns >
           (item->sent_ns < worker->answered_ns ? OVERTAKEN_TIMEOUT_NS : RESPONSE_TIMEOUT_NS);
}

// Marks overdue requests as timed out, so that they no longer block new requests. Some brokers
// never respond to certain requests.
static void expire_overdue(struct mqtt_worker *worker)
{
    struct mqtt_item *item = TAILQ_FIRST(&worker->in_flight);
    for (; item != NULL; item = TAILQ_NEXT(item, entry)) {
        if (item->sent_ns != 0 && !item->unanswered && is_overdue(worker, item)) {
            expire_request(worker, item);
        }
    }
}

// Whether to give up a silent server long before the keepalive would. Without `hold`, a node that
// has only lost its signal keeps its connection, and so its membership.
static bool is_silent(const struct mqtt_worker *worker)
{
    if (!worker->broker.holds) {
        return false;
    }

    size_t count = 0;
    const struct mqtt_item *item;
    TAILQ_FOREACH(item, &worker->in_flight, entry)
    {
        count += item->unanswered && item->sent_ns > worker->answered_ns;
    }
    return count >= SILENT_MAX;
}

// Returns whether the connection can take another request now. The broker's Receive Maximum is
// enforced here, because Paho stalls for up to a second when it reaches that limit. A connection
// with too many unanswered requests cannot recover and is closed.
static bool can_submit(struct mqtt_worker *worker, const struct mqtt_item *next)
{
    expire_overdue(worker);
    bool is_full = worker->published >= (size_t)worker->limits.receive_max;
    if (worker->unanswered >= UNANSWERED_MAX || (is_full && worker->unconfirmed == 0) ||
        is_silent(worker)) {
        post_lost(worker, MQTT_SILENT);
    }
    return worker->phase == CONNECTED &&
           worker->unconfirmed < (next->is_qos0 ? WINDOW_QOS0 : WINDOW) && !is_full;
}

// Returns the next request that can be sent, or NULL. While disconnected, discards all requests
// before the next connect request, so that packets for an old connection are never sent.
static struct mqtt_item *next_request(struct mqtt_worker *worker)
{
    struct mqtt_item *item;
    while ((item = TAILQ_FIRST(&worker->requests)) != NULL) {
        bool connected = worker->phase == CONNECTED;
        if (connected && !can_submit(worker, item)) {
            return NULL;
        }
        TAILQ_REMOVE(&worker->requests, item, entry);
        worker->publishes -= item->type == MQTT_PUBLISH;
        if (connected || item->type == MQTT_CONNECT) {
            return item;
        }
        free(item);
    }
    return NULL;
}

static bool is_ending(struct mqtt_worker *worker)
{
    pthread_mutex_lock(&worker->lock);
    bool ending = worker->end_by_ns != 0;
    pthread_mutex_unlock(&worker->lock);
    return ending;
}

static void run_connect(struct mqtt_worker *worker, struct mqtt_item *item)
{
    worker->phase = CONNECTING;
    worker->generation = item->generation;
    worker->connect = item;
    worker->forks = forks_count();
    pthread_mutex_unlock(&worker->lock);
    bool resolved = mqtt_paho_resolve(&worker->paho, item);
    if (!is_ending(worker) && !(resolved && mqtt_paho_open(&worker->paho, item))) {
        on_connect_failed(worker, -1, false);
    }
    pthread_mutex_lock(&worker->lock);
}

static void run(struct mqtt_worker *worker, struct mqtt_item *item)
{
    TAILQ_INSERT_TAIL(&worker->in_flight, item, entry);
    worker->unconfirmed++;
    worker->published += item->type == MQTT_PUBLISH && !item->is_qos0;
    pthread_mutex_unlock(&worker->lock);
    mqtt_paho_submit(&worker->paho, item);
    pthread_mutex_lock(&worker->lock);
    worker->wake_interval_ns = WAKE_FIRST_NS;
    worker->wake_ns = clock_monotonic_ns() + WAKE_FIRST_NS;
}

static bool may_sender_sleep(const struct mqtt_worker *worker)
{
    return worker->phase == CONNECTED && worker->unconfirmed > 0 && worker->wake_ns != 0;
}

static void wake_sender(struct mqtt_worker *worker)
{
    worker->wake_interval_ns *= 2;
    worker->wake_ns = worker->wake_interval_ns < WAKE_LAST_NS
                          ? clock_monotonic_ns() + worker->wake_interval_ns
                          : 0;
    pthread_mutex_unlock(&worker->lock);
    mqtt_paho_wake_sender();
    pthread_mutex_lock(&worker->lock);
}

// Destroys the failed handle, because reconnecting on the same handle would take an extra second.
static void clean_up(struct mqtt_worker *worker)
{
    struct mqtt_item *failed = worker->connect;
    pthread_mutex_unlock(&worker->lock);
    mqtt_paho_close(&worker->paho);
    if (failed != NULL && !is_ending(worker)) {
        mqtt_paho_diagnose(&worker->paho, failed);
    }
    pthread_mutex_lock(&worker->lock);
    free_all(&worker->in_flight);
    worker->unconfirmed = worker->unanswered = worker->published = 0;
    worker->phase = IDLE;
    worker->connect = NULL;
    if (failed != NULL) {
        post(worker, failed);
    }
}

static bool is_over(const struct mqtt_worker *worker)
{
    bool busy =
        worker->phase == CONNECTED && (worker->unconfirmed > 0 || !TAILQ_EMPTY(&worker->requests));
    return worker->end_by_ns != 0 && !(busy && clock_monotonic_ns() < worker->end_by_ns);
}

static void wait_until(struct mqtt_worker *worker, int64_t until_ns)
{
    const struct timespec until = clock_timespec(until_ns);
    pthread_cond_timedwait(&worker->changed, &worker->lock, &until);
}

// Paho's receiver notices a new socket only when another has input, or after a second, and a
// connect needs it twice. So one idle connection of the process sends a request that has no effect.
static void wake_receiver(void)
{
    struct mqtt_item *item = NULL;
    pthread_mutex_lock(&workers_lock);
    for (struct mqtt_worker *at = LIST_FIRST(&workers); at != NULL && item == NULL;
         at = LIST_NEXT(at, entry)) {
        pthread_mutex_lock(&at->lock);
        if (at->phase == CONNECTED && at->unconfirmed == 0 && TAILQ_EMPTY(&at->requests) &&
            (item = item_new(MQTT_UNSUBSCRIBE, at->broker.will, NULL, 0)) != NULL) {
            item->is_internal = true;
            TAILQ_INSERT_TAIL(&at->requests, item, entry);
            pthread_cond_signal(&at->changed);
        }
        pthread_mutex_unlock(&at->lock);
    }
    pthread_mutex_unlock(&workers_lock);
}

static void wait_for_change(struct mqtt_worker *worker)
{
    if (worker->phase == CONNECTING && worker->broker.is_urgent) {
        wait_until(worker, clock_monotonic_ns() + NUDGE_NS);
        pthread_mutex_unlock(&worker->lock);
        wake_receiver();
        pthread_mutex_lock(&worker->lock);
    } else if (may_sender_sleep(worker) &&
               (worker->end_by_ns == 0 || worker->wake_ns < worker->end_by_ns)) {
        wait_until(worker, worker->wake_ns);
    } else if (worker->end_by_ns != 0) {
        wait_until(worker, worker->end_by_ns);
    } else if (!TAILQ_EMPTY(&worker->requests)) { // too many requests in flight: poll for timeouts
        wait_until(worker, clock_monotonic_ns() + OVERTAKEN_TIMEOUT_NS);
    } else {
        pthread_cond_wait(&worker->changed, &worker->lock);
    }
}

// Gives a late event loop LOOP_GRACE_NS to catch up. Returns true if the loop has resumed or
// shutdown was requested.
static bool loop_resumes(struct mqtt_worker *worker)
{
    int64_t until_ns = clock_monotonic_ns() + LOOP_GRACE_NS;
    worker->is_in_grace = true;
    while (is_loop_late(worker) && worker->end_by_ns == 0 && clock_monotonic_ns() < until_ns) {
        wait_until(worker, until_ns);
    }
    worker->is_in_grace = false;
    return !is_loop_late(worker) || worker->end_by_ns != 0;
}

// Disconnects because the application hangs; Paho would otherwise keep the connection alive
// forever. First publishes the will itself, because the broker does not do so after a clean
// disconnect.
static void withdraw(struct mqtt_worker *worker)
{
    int64_t until_ns = clock_monotonic_ns() + WITHDRAW_NS;
    const struct mqtt_broker *broker = &worker->broker;
    size_t len = strlen(broker->will_text);
    struct mqtt_item *item = NULL;
    if (!broker->is_plain || len > 0) {
        item = item_new(MQTT_PUBLISH, broker->will, broker->will_text, len);
    }
    worker->phase = WITHDRAWING;
    if (item != NULL) {
        item->generation = worker->generation;
        item->retain = worker->limits.retains && len == 0;
        item->is_internal = broker->is_plain;
        run(worker, item);
    }
    while (worker->unconfirmed > 0 && worker->end_by_ns == 0 && clock_monotonic_ns() < until_ns) {
        wait_until(worker, until_ns);
    }
    post_lost(worker, MQTT_NOT_READ);
}

static void dispose(struct mqtt_worker *worker)
{
    pthread_mutex_lock(&workers_lock);
    LIST_REMOVE(worker, entry);
    pthread_mutex_unlock(&workers_lock);
    forks_unwatch(&worker->fork_watch);
    mqtt_paho_count_user(-1);
    free_all(&worker->requests);
    free_all(&worker->in_flight);
    free_all(&worker->results);
    free(worker->connect);
    free(worker->lost);
    pthread_cond_destroy(&worker->changed);
    pthread_mutex_destroy(&worker->lock);
    mqtt_broker_free(&worker->broker);
    free(worker);
}

static void *run_thread(void *context)
{
    struct mqtt_worker *worker = context;
    pthread_mutex_lock(&worker->lock);
    while (!is_over(worker)) {
        struct mqtt_item *item;
        if (worker->phase == BROKEN) {
            clean_up(worker);
        } else if (is_loop_late(worker) && !loop_resumes(worker)) {
            withdraw(worker);
        } else if ((item = next_request(worker)) != NULL) {
            if (item->type == MQTT_CONNECT) {
                run_connect(worker, item);
            } else {
                run(worker, item);
            }
        } else if (may_sender_sleep(worker) && clock_monotonic_ns() >= worker->wake_ns) {
            wake_sender(worker);
        } else if (worker->phase != BROKEN) {
            wait_for_change(worker);
        }
    }
    pthread_mutex_unlock(&worker->lock);
    mqtt_paho_close(&worker->paho);
    pthread_mutex_lock(&worker->lock);
    worker->ended = true;
    bool abandoned = worker->abandoned;
    if (!abandoned) {
        uv_async_send(worker->wake);
    }
    pthread_mutex_unlock(&worker->lock);
    if (abandoned) {
        dispose(worker);
    }
    return NULL;
}

// --- Calls from the loop thread ------------------------------------------------------------------

static void init_lock(struct mqtt_worker *worker)
{
    pthread_condattr_t monotonic;
    pthread_mutex_init(&worker->lock, NULL);
    pthread_condattr_init(&monotonic);
    pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC);
    pthread_cond_init(&worker->changed, &monotonic);
    pthread_condattr_destroy(&monotonic);
}

// A child that kept the connection open would hide its parent's crash from the broker.
static void close_inherited(void *socket)
{
    mqtt_socket_close_inherited(socket);
}

struct mqtt_worker *mqtt_worker_start(const struct mqtt_broker *broker, struct uv_async_s *wake)
{
    struct mqtt_worker *worker = calloc(1, sizeof *worker);
    if (worker == NULL) {
        return NULL;
    }
    mqtt_paho_count_user(1);
    init_lock(worker);
    TAILQ_INIT(&worker->requests);
    TAILQ_INIT(&worker->in_flight);
    TAILQ_INIT(&worker->results);
    worker->wake = wake;
    worker->batch_fd = -1;
    worker->publishes_max = broker->is_plain ? PLAIN_PUBLISHES_MAX : PUBLISHES_MIN;
    worker->paho.ops = &paho_ops;
    worker->paho.context = worker;
    worker->paho.broker = &worker->broker;
    forks_watch(&worker->fork_watch, close_inherited, &worker->paho.socket);
    pthread_mutex_lock(&workers_lock);
    LIST_INSERT_HEAD(&workers, worker, entry);
    pthread_mutex_unlock(&workers_lock);
    if (!mqtt_broker_copy(&worker->broker, broker) ||
        !thread_start(&worker->thread, run_thread, worker)) {
        dispose(worker);
        return NULL;
    }
    pthread_setname_np(worker->thread, "actor-mqtt");
    return worker;
}

static void enqueue(struct mqtt_worker *worker, struct mqtt_item *item)
{
    item->generation = worker->requested;
    item->queued_ns = clock_boottime_ns();
    TAILQ_INSERT_TAIL(&worker->requests, item, entry);
    worker->publishes += item->type == MQTT_PUBLISH;
}

unsigned mqtt_worker_connect(struct mqtt_worker *worker,
                             const struct mqtt_connect_params *connect_params)
{
    // Allocate MQTT_REASON_MAX spare bytes after the item's empty `text`, so that the worker can
    // later write the broker's address or an error message there.
    struct mqtt_item *item = item_new(MQTT_CONNECT, "", NULL, MQTT_REASON_MAX);
    struct mqtt_item *lost = item_new(MQTT_LOST, "", NULL, 0);
    if (item == NULL || lost == NULL) {
        free(item);
        free(lost);
        return 0;
    }
    item->connect_params = *connect_params;
    pthread_mutex_lock(&worker->lock);
    worker->loop_timeout_ns = connect_params->keepalive_s * NS_PER_S;
    worker->requested = worker->requested == UINT_MAX ? 1 : worker->requested + 1;
    unsigned generation = lost->generation = worker->requested;
    free(worker->lost);
    worker->lost = lost;
    enqueue(worker, item);
    pthread_mutex_unlock(&worker->lock);
    return generation;
}

void mqtt_worker_hurry(struct mqtt_worker *worker)
{
    worker->broker.is_urgent = true;
}

void mqtt_worker_set_will(struct mqtt_worker *worker, const char *text)
{
    pthread_mutex_lock(&worker->lock);
    snprintf(worker->broker.will_text, sizeof worker->broker.will_text, "%s", text);
    pthread_mutex_unlock(&worker->lock);
}

void mqtt_worker_disconnect(struct mqtt_worker *worker)
{
    pthread_mutex_lock(&worker->lock);
    if (worker->phase == CONNECTED) {
        worker->phase = BROKEN;
        pthread_cond_signal(&worker->changed);
    }
    pthread_mutex_unlock(&worker->lock);
}

static int enqueue_filter(struct mqtt_worker *worker, enum mqtt_item_type type, const char *filter,
                          bool no_local)
{
    struct mqtt_item *item = item_new(type, filter, NULL, 0);
    if (item == NULL) {
        return -ENOMEM;
    }
    item->no_local = no_local;
    pthread_mutex_lock(&worker->lock);
    enqueue(worker, item);
    pthread_mutex_unlock(&worker->lock);
    return 0;
}

int mqtt_worker_subscribe(struct mqtt_worker *worker, const char *filter, bool no_local)
{
    return enqueue_filter(worker, MQTT_SUBSCRIBE, filter, no_local);
}

int mqtt_worker_unsubscribe(struct mqtt_worker *worker, const char *filter)
{
    return enqueue_filter(worker, MQTT_UNSUBSCRIBE, filter, false);
}

void mqtt_worker_size_queue(struct mqtt_worker *worker, unsigned topics)
{
    size_t capacity = (size_t)topics * PUBLISHES_PER_TOPIC;
    pthread_mutex_lock(&worker->lock);
    worker->publishes_max = capacity > PUBLISHES_MIN ? capacity : PUBLISHES_MIN;
    pthread_mutex_unlock(&worker->lock);
}

int mqtt_worker_publish(struct mqtt_worker *worker, const char *topic, const void *bytes,
                        size_t len, struct mqtt_publish_options publish_options)
{
    struct mqtt_item *dropped = NULL;
    struct mqtt_item *item = item_new(MQTT_PUBLISH, topic, bytes, len);
    if (item == NULL) {
        return -ENOMEM;
    }
    item->retain = publish_options.retain;
    item->expiry_s = publish_options.expiry_s;
    item->is_qos0 = publish_options.is_qos0;
    pthread_mutex_lock(&worker->lock);
    if (worker->publishes >= worker->publishes_max) {
        if (worker->broker.is_plain) {
            pthread_mutex_unlock(&worker->lock);
            free(item);
            return -ENOMEM;
        }
        dropped = remove_oldest(&worker->requests, MQTT_PUBLISH);
        worker->publishes--;
    }
    enqueue(worker, item);
    pthread_mutex_unlock(&worker->lock);
    free(dropped);
    return dropped != NULL;
}

void mqtt_worker_set_batching(struct mqtt_worker *worker, int timer_fd)
{
    pthread_mutex_lock(&worker->lock);
    worker->batch_fd = timer_fd;
    pthread_mutex_unlock(&worker->lock);
}

void mqtt_worker_flush(struct mqtt_worker *worker)
{
    pthread_mutex_lock(&worker->lock);
    bool requested = !TAILQ_EMPTY(&worker->requests);
    pthread_mutex_unlock(&worker->lock);
    if (requested) {
        pthread_cond_signal(&worker->changed); // after unlocking, so that the worker need not wait
    }
}

bool mqtt_worker_collect(struct mqtt_worker *worker, struct mqtt_items *items, uint64_t *overrun)
{
    pthread_mutex_lock(&worker->lock);
    size_t room = worker->broker.is_plain ? PLAIN_BATCH_MAX : SIZE_MAX;
    for (; room > 0 && !TAILQ_EMPTY(&worker->results); room--) {
        struct mqtt_item *item = TAILQ_FIRST(&worker->results);
        TAILQ_REMOVE(&worker->results, item, entry);
        TAILQ_INSERT_TAIL(items, item, entry);
        if (item->type == MQTT_MESSAGE) {
            uncount_message(worker, item);
        }
    }
    *overrun = worker->overrun;
    worker->overrun = 0;
    bool will_return = worker->broker.is_plain && !TAILQ_EMPTY(items);
    worker->results_since_ns = will_return ? clock_monotonic_ns() : 0;
    if (worker->is_in_grace) {
        pthread_cond_signal(&worker->changed);
    }
    bool alive = !worker->ended;
    pthread_mutex_unlock(&worker->lock);
    return alive;
}

bool mqtt_worker_has_backlog(struct mqtt_worker *worker)
{
    pthread_mutex_lock(&worker->lock);
    bool has_backlog = worker->messages > PLAIN_BATCH_MAX;
    pthread_mutex_unlock(&worker->lock);
    return has_backlog;
}

void mqtt_worker_stop(struct mqtt_worker *worker, int64_t timeout_ns)
{
    pthread_mutex_lock(&worker->lock);
    worker->end_by_ns = clock_monotonic_ns() + timeout_ns;
    pthread_cond_signal(&worker->changed);
    pthread_mutex_unlock(&worker->lock);
}

void mqtt_worker_free(struct mqtt_worker *worker)
{
    pthread_mutex_lock(&worker->lock);
    bool ended = worker->ended;
    if (!ended) {
        worker->abandoned = true;
        pthread_detach(worker->thread);
    }
    pthread_mutex_unlock(&worker->lock);
    if (ended) {
        pthread_join(worker->thread, NULL);
        dispose(worker);
    }
}
