// SPDX-License-Identifier: MIT
// A connection to a Serf agent's RPC port: sends requests and receives responses and events.
//
// Each message is a MessagePack header map, {Command, Seq} or {Error, Seq}, usually followed by a
// body map. There is no framing, so a reader that misjudges whether a body follows misreads the
// rest of the stream. All input is validated before it is unpacked, and an invalid response fails
// the connection. The connection sends its own keepalives and fails if the agent does not respond
// within `response_timeout_ms`.
#ifndef TRANSPORTS_SERF_RPC_H
#define TRANSPORTS_SERF_RPC_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct uv_loop_s;
struct serf_rpc;

enum serf_request_type {
    SERF_HANDSHAKE,
    SERF_AUTH,
    SERF_STREAM,
    SERF_STOP,
    SERF_EVENT,
    SERF_MEMBERS,
    SERF_TAGS,
    SERF_DELETE_TAG,
    SERF_STATS,
};

struct serf_response {
    enum serf_request_type request;
    uint64_t seq;         // request sequence number; for SERF_STREAM also the stream ID
    int64_t requested_ns; // time of the request, CLOCK_BOOTTIME
    const char *error;    // the agent's error message in printable ASCII, or ""
    const char *agent;    // for SERF_STATS, the agent's name; not NUL-terminated, and may be NULL
    size_t agent_len;
};

struct serf_event {
    uint64_t stream;
    const char *name; // not NUL-terminated
    size_t name_len;
    uint64_t time; // Lamport time
    const void *payload;
    size_t len;
};

// A tag (key-value pair) of a Serf agent.
struct serf_tag {
    const char *agent, *key, *text; // not NUL-terminated
    size_t agent_len, key_len, text_len;
    bool is_listed; // it is from the list of live agents, and not from a membership event
};

// All callbacks run from the event loop. After serf_rpc_close(), only closed() is called.
struct serf_rpc_ops {
    void (*connected)(void *context);
    // Called once per request, in request order.
    void (*response_received)(void *context, const struct serf_response *response);
    void (*event)(void *context, const struct serf_event *event);
    // An agent joined, left or changed its tags. Requires serf_rpc_watch().
    void (*changed)(void *context);
    // Called for each agent in the member list, before its tags. `name` is not NUL-terminated.
    void (*agent)(void *context, const char *name, size_t len);
    // Called for each tag in the member list that serf_rpc_members() requested, before
    // response_received(), and for each tag of an agent that has changed, before changed().
    void (*tag)(void *context, const struct serf_tag *tag);
    // The connection has failed. The owner must call serf_rpc_close().
    void (*failed)(void *context, const char *reason);
    // The connection is closed and freed.
    void (*closed)(void *context);
};

struct serf_rpc_config { // pointers must outlive the connection
    struct uv_loop_s *loop;
    const struct serf_rpc_ops *ops;
    void *context;
    const char *host;
    int port;
    uint64_t response_timeout_ms; // a keepalive is sent after half this time without input
    size_t message_max;           // bytes; a larger message from the agent fails the connection
};

// Starts connecting. Returns NULL when out of memory.
struct serf_rpc *serf_rpc_open(const struct serf_rpc_config *config);
// Closes immediately. closed() follows in a later loop iteration.
void serf_rpc_close(struct serf_rpc *rpc);

// The requests below require an established connection and are written in order. Running out of
// memory for a request fails the connection.
void serf_rpc_handshake(struct serf_rpc *rpc);
// Sends the Serf agent's RPC key, read from `file` or, if `file` is NULL, given in `key`. Returns
// false, and sends nothing, if both are NULL.
bool serf_rpc_auth(struct serf_rpc *rpc, const char *key, const char *file);
// Subscribes to the user events with either name, in one stream. If Serf's filters cannot express
// the names, the stream has all user events. Returns the stream ID.
uint64_t serf_rpc_stream(struct serf_rpc *rpc, const char *first, const char *second);
void serf_rpc_stop(struct serf_rpc *rpc, uint64_t stream);
// The same in one write with the next request, which then need not wait for the loop to run.
void serf_rpc_stop_with_next(struct serf_rpc *rpc, uint64_t stream);
// Subscribes to membership changes, and to the user event of that name. Call once per connection.
void serf_rpc_watch(struct serf_rpc *rpc, const char *event);
void serf_rpc_stats(struct serf_rpc *rpc);
void serf_rpc_members(struct serf_rpc *rpc);
// Sets a tag on the agent, and in the same update deletes the tag `replaced` unless that is NULL.
// The agent responds after broadcasting a change of its tags, which can take seconds, and responds
// to no other request until then.
void serf_rpc_tag(struct serf_rpc *rpc, const char *key, const char *text, const char *replaced);
void serf_rpc_delete_tag(struct serf_rpc *rpc, const char *key);
void serf_rpc_event(struct serf_rpc *rpc, const char *name, const void *payload, size_t len);
// Pings the Serf agent by asking it to stop a stream that does not exist. Only one ping is in
// flight at a time; a ping requested meanwhile is sent after the response.
void serf_rpc_probe(struct serf_rpc *rpc);

#endif
