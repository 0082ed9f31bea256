// SPDX-License-Identifier: MIT
// The worker thread of the MQTT transport. The worker makes all Paho calls, which may block, and
// queues the results for the loop. There is no automatic reconnect: each mqtt_worker_connect()
// makes one attempt, on a new Paho handle.
#ifndef TRANSPORTS_MQTT_PAHO_WORKER_H
#define TRANSPORTS_MQTT_PAHO_WORKER_H

#include "negotiation.h"
#include "transports/mqtt/net/broker.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/queue.h>

struct mqtt_paho;
struct mqtt_worker;
struct uv_async_s;

enum {
    MQTT_REASON_MAX = 256, // size of the `text` buffer of an MQTT_CONNECT item
    // The largest message accepted from the broker: 16 times the protocol's packet limit
    // (rule M2).
    MQTT_MESSAGE_MAX = 64 * 1024,
    // The same for the messages of devices. Only the topic of a large one is queued.
    MQTT_LARGE_PACKET_MAX = 1024 * 1024,
};

// Suffix of the topic for dummy requests, appended to the prefix. No node has this name, and no
// other client subscribes to the topic.
#define MQTT_NOOP_TOPIC "/@/@/prove"

enum mqtt_item_type {
    MQTT_CONNECT,
    MQTT_SUBSCRIBE,
    MQTT_UNSUBSCRIBE,
    MQTT_PUBLISH,
    MQTT_LOST,       // an established connection has ended
    MQTT_UNANSWERED, // a request timed out; `text` is its topic
    MQTT_MESSAGE     // a message was received
};

// A message between the event loop and the worker thread: either a request, which comes back with
// its result, or an event. Allocated as a single malloc() block.
struct mqtt_item {
    TAILQ_ENTRY(mqtt_item) entry;
    const struct mqtt_paho *paho; // the connection that the request was submitted to
    enum mqtt_item_type type;
    unsigned generation; // sequence number of the connection that the item belongs to
    int code;            // 0: success; positive: MQTT reason code; negative: Paho error
    int64_t sent_ns;     // CLOCK_BOOTTIME when submitted; 0 if no acknowledgement is expected
    int64_t queued_ns;   // CLOCK_BOOTTIME when the loop queued the request; otherwise 0
    struct mqtt_connect_params connect_params; // MQTT_CONNECT: the requested options
    struct mqtt_limits limits;                 // MQTT_CONNECT: the broker's limits
    int fd;          // MQTT_CONNECT: the connection's socket, if `port` is not 0
    unsigned port;   // its local port
    bool unanswered; // the request timed out; for MQTT_CONNECT, TCP connected but no CONNACK came
    bool is_certificate_refused; // MQTT_CONNECT: by this node or by the broker
    bool is_inherited;           // MQTT_CONNECT: a child of fork() may have the socket
    bool retain;                 // MQTT_PUBLISH and MQTT_MESSAGE: the retain flag
    bool is_internal;            // the loop has not made the request, and gets no result
    bool is_qos0;                // MQTT_PUBLISH: send with QoS 0
    bool no_local;               // MQTT_SUBSCRIBE: the MQTT 5 No Local option
    unsigned expiry_s;           // MQTT_PUBLISH: the message expiry; 0 means never
    // The topic. For a connect: the broker's address, an error message, or "" if `code` gives the
    // reason.
    char *text;
    unsigned char *bytes; // MQTT_PUBLISH and MQTT_MESSAGE: the payload
    size_t len;
    size_t received_len; // MQTT_MESSAGE: exceeds `len` if the payload was too large to keep
};
TAILQ_HEAD(mqtt_items, mqtt_item);

struct mqtt_publish_options {
    bool retain;
    bool is_qos0;      // publish with QoS 0, which the broker does not acknowledge
    unsigned expiry_s; // message expiry; 0 means never
};

// Starts the thread, which signals the loop through `wake`. The strings are copied. Returns NULL if
// memory or a thread is unavailable.
struct mqtt_worker *mqtt_worker_start(const struct mqtt_broker *broker, struct uv_async_s *wake);

// --- Requests, queued until mqtt_worker_flush() --------------------------------------------------

// Queues a connect; there must be no current connection. Returns the connection's generation, or 0
// when out of memory. The result is an MQTT_CONNECT item. A successful connection ends with one
// MQTT_LOST item, unless mqtt_worker_disconnect() closed it.
unsigned mqtt_worker_connect(struct mqtt_worker *worker,
                             const struct mqtt_connect_params *connect_params);

// Sets `is_urgent` of the broker. Call before the first connect.
void mqtt_worker_hurry(struct mqtt_worker *worker);

// Sets the will of the next plain connection; there must be no current one.
void mqtt_worker_set_will(struct mqtt_worker *worker, const char *text);

// Queue a request for the current connection; the request is discarded if the connection ends.
// Return 0 or -ENOMEM. `no_local` suppresses this node's own messages, with MQTT 5 only.
int mqtt_worker_subscribe(struct mqtt_worker *worker, const char *filter, bool no_local);
int mqtt_worker_unsubscribe(struct mqtt_worker *worker, const char *filter);
// mqtt_worker_size_queue() sets the capacity of the publish queue to 16 messages per topic and at
// least 256, because every topic publishes when it starts or stops. mqtt_worker_publish() queues a
// message and returns 0, -ENOMEM, or 1 if the queue was full and its oldest message was dropped.
// A plain connection drops nothing, and returns -ENOMEM instead.
void mqtt_worker_size_queue(struct mqtt_worker *worker, unsigned topics);
int mqtt_worker_publish(struct mqtt_worker *worker, const char *topic, const void *bytes,
                        size_t len, struct mqtt_publish_options publish_options);

// Wakes the thread. Call once for a batch of requests, because the wake-up is the main cost.
void mqtt_worker_flush(struct mqtt_worker *worker);

// Makes the worker deliver events in batches: the first queued event arms `timer_fd` for 3 ms
// instead of waking the loop. Pass -1 to disable batching. The caller owns the descriptor and keeps
// it open until mqtt_worker_free().
void mqtt_worker_set_batching(struct mqtt_worker *worker, int timer_fd);

// Closes the connection immediately and discards its requests.
void mqtt_worker_disconnect(struct mqtt_worker *worker);

// Moves all queued results and events to `items`; the caller must free() each. Sets *overrun to the
// number of messages dropped since the last call. Returns false if the thread has ended and nothing
// more will follow. A plain connection gets a limited batch, and is not woken again until it
// has collected an empty one.
bool mqtt_worker_collect(struct mqtt_worker *worker, struct mqtt_items *items, uint64_t *overrun);

// Whether a plain connection has more messages waiting than one batch takes.
bool mqtt_worker_has_backlog(struct mqtt_worker *worker);

// Asks the thread to end once pending requests are complete, or after `timeout_ns` at the latest.
void mqtt_worker_stop(struct mqtt_worker *worker, int64_t timeout_ns);
// Frees the worker. If the thread is still blocked in Paho, the thread frees the worker when it
// ends.
void mqtt_worker_free(struct mqtt_worker *worker);

#endif
