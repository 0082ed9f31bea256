// SPDX-License-Identifier: MIT
// The other thread of the MQTT transport: it makes all the calls of the Paho library, which may
// block, and gathers for the loop what they lead to. No connection is tried but by
// mqtt_worker_connect(), each on a fresh handle of the library.
#ifndef TRANSPORTS_MQTT_WORKER_H
#define TRANSPORTS_MQTT_WORKER_H

#include "item.h"

struct mqtt_worker;
struct uv_async_s;

// How a message is published.
struct mqtt_manner {
    bool retain;
    bool is_qos0;      // the broker does not confirm it
    unsigned expiry_s; // the broker forgets it then; 0: never
};

// Starts the thread, which wakes the loop through `wake`. The strings are copied. NULL: no memory,
// or no thread.
struct mqtt_worker *mqtt_worker_start(const struct mqtt_broker *broker, struct uv_async_s *wake);

// --- Requests: they wait for mqtt_worker_go() ---

// Connects; there must be no connection. Returns its generation, or 0 without memory. The outcome
// is the item MQTT_CONNECT; after a good one there will be one MQTT_LOST, unless hung up.
unsigned mqtt_worker_connect(struct mqtt_worker *worker, const struct mqtt_terms *terms);

// On the present connection; forgotten when it ends. 0 or -ENOMEM. no_local: without what this node
// publishes, if the broker speaks MQTT 5.
int mqtt_worker_subscribe(struct mqtt_worker *worker, const char *filter, bool no_local);
int mqtt_worker_unsubscribe(struct mqtt_worker *worker, const char *filter);
// As above; returns 1 if the oldest one that waits had to go for it: 256 may, or 4 for each of so
// many topics, since all of them have something to say when the link is up.
void mqtt_worker_expect(struct mqtt_worker *worker, unsigned topics);
int mqtt_worker_publish(struct mqtt_worker *worker, const char *topic, const void *bytes,
                        size_t len, struct mqtt_manner manner);

// Wakes the thread for what has been asked: once for all of it, since a wake-up is what costs most.
void mqtt_worker_go(struct mqtt_worker *worker);

// From now on the first news set this timerfd to 3 ms, instead of waking the loop; -1: no longer.
// The descriptor stays the caller's, and must be open until mqtt_worker_free().
void mqtt_worker_gather(struct mqtt_worker *worker, int timer_fd);

// Ends the connection at once. All that was asked on it is forgotten.
void mqtt_worker_hang_up(struct mqtt_worker *worker);

// Moves all news to `items`, for the caller to free() each. Adds up the messages that were dropped
// because the loop did not come. False: the thread has ended, and nothing follows.
bool mqtt_worker_take(struct mqtt_worker *worker, struct mqtt_items *items, uint64_t *overrun);

// Asks the thread to end, at once or as soon as what was asked is done, at the latest after
// `patience_ns`.
void mqtt_worker_end(struct mqtt_worker *worker, int64_t patience_ns);
// Frees the worker. One that has not ended yet (the library blocks) does so itself, later.
void mqtt_worker_free(struct mqtt_worker *worker);

#endif
