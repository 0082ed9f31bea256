// SPDX-License-Identifier: MIT
#include "rpc.h"

#include "base/format/msgpack_scan.h"
#include "base/os/clock.h"
#include "base/os/resolver.h"
#include "base/os/secret_file.h"
#include "base/os/thread.h"

#include <msgpack.h>
#include <netdb.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>
#include <uv.h>

enum {
    DEPTH_MAX = 4,
    REASON_MAX = 512,
    ERROR_MAX = 128,    // buffer size for an error message from the agent
    FILTERS_MAX = 1040, // enough for two names of 512 bytes, which is Serf's limit for an event
    LATE_MS = 100,      // a timer that fires this late shows that the process was stalled
};

struct request {
    STAILQ_ENTRY(request) entry;
    uint64_t seq;
    enum serf_request_type kind;
    int64_t requested_ns;
    uint64_t requested_ms; // uv_now() time of the request
};

struct serf_rpc {
    struct serf_rpc_config config;
    struct resolver *lookup; // the name lookup in progress, or NULL
    struct addrinfo *found;  // result of the lookup
    struct addrinfo numeric; // used if the host is an IP address; points to numeric_address
    struct sockaddr_storage numeric_address;
    const struct addrinfo *address; // next address to try
    int connect_error;              // error from connecting to the previous address
    uv_tcp_t tcp;
    uv_connect_t connect;
    uv_timer_t timer; // connect, response and keepalive timeouts
    uint64_t due_ms;  // when the timer is due
    uint64_t woke_ms; // when the process last resumed after a stall
    bool tcp_open;
    int open_handles; // open handles; the connection is freed at 0
    bool connected;
    bool has_answered; // a valid response was received
    bool closing;
    const char *broken; // error message that on_timer() has yet to report, or NULL
    // Sending.
    STAILQ_HEAD(pending, request) pending; // requests that await a response
    uint64_t seq;                          // last sequence number; always even (streams add 1)
    uint64_t probe;                        // sequence number of the unanswered ping, or 0
    bool probe_again;
    uv_write_t write;
    bool holds_sigpipe; // SIGPIPE stays blocked until the write completes
    bool writing;
    msgpack_sbuffer unsent, in_flight;
    msgpack_packer packer; // writes to `unsent`
    // Receiving.
    uint64_t received_ms; // time of the last input
    uint64_t record_of;   // ID of the stream whose event body is next; 0: a header is next
    bool expects_body;    // the next message is the body of the response to the oldest request
    uint64_t watch;       // ID of the stream of membership changes, or 0
    size_t wanted;        // bytes needed before parsing can continue
    size_t len;
    uint8_t bytes[]; // receive buffer of config.message_max bytes
};

// --- Closing -------------------------------------------------------------------------------------

static void release(struct serf_rpc *rpc)
{
    const struct serf_rpc_config config = rpc->config;
    struct request *request;
    if (--rpc->open_handles > 0) {
        return;
    }
    while ((request = STAILQ_FIRST(&rpc->pending)) != NULL) {
        STAILQ_REMOVE_HEAD(&rpc->pending, entry);
        free(request);
    }
    if (rpc->found != NULL) {
        freeaddrinfo(rpc->found);
    }
    msgpack_sbuffer_destroy(&rpc->unsent);
    msgpack_sbuffer_destroy(&rpc->in_flight);
    free(rpc);
    config.ops->closed(config.context);
}

static void on_closed(uv_handle_t *handle)
{
    release(handle->data);
}

void serf_rpc_close(struct serf_rpc *rpc)
{
    rpc->closing = true;
    uv_close((uv_handle_t *)&rpc->timer, on_closed);
    if (rpc->tcp_open) {
        rpc->tcp_open = false;
        uv_close((uv_handle_t *)&rpc->tcp, on_closed);
    }
    // Cancel the lookup last: libuv closes handles in reverse order, so the resolver's handle
    // closes before closed() runs.
    resolver_cancel(rpc->lookup);
}

static void fail(struct serf_rpc *rpc, const char *reason)
{
    char text[REASON_MAX];
    if (rpc->has_answered) {
        snprintf(text, sizeof text, "%s", reason);
    } else {
        snprintf(text, sizeof text, "%s port %d: %s", rpc->config.host, rpc->config.port, reason);
    }
    if (!rpc->closing) {
        rpc->config.ops->failed(rpc->config.context, text);
    }
}

// --- Timeouts and deferred errors ----------------------------------------------------------------

static void on_timer(uv_timer_t *timer);

static void set_timer(struct serf_rpc *rpc, uint64_t at_ms)
{
    uv_update_time(rpc->config.loop);
    uint64_t now_ms = uv_now(rpc->config.loop);
    rpc->due_ms = at_ms > now_ms ? at_ms : now_ms;
    uv_timer_start(&rpc->timer, on_timer, rpc->due_ms - now_ms, 0);
}

// Reports the error from the timer instead of now, because callbacks must not run inside a
// serf_rpc_*() call.
static void fail_soon(struct serf_rpc *rpc, const char *reason)
{
    rpc->broken = reason;
    set_timer(rpc, 0);
}

static void abandon_address(struct serf_rpc *rpc, int error);

static uint64_t later_of(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

// Sends a keepalive on an idle connection, or fails the connection if the oldest request is
// overdue, then restarts the timer. Sending a request need not restart the timer, because a new
// request has a later deadline. If this process was stalled, the response timeout starts again,
// since the response may be waiting unread.
static void check_timeouts(struct serf_rpc *rpc, uint64_t now_ms)
{
    const struct request *oldest = STAILQ_FIRST(&rpc->pending);
    uint64_t response_timeout_ms = rpc->config.response_timeout_ms;
    if (now_ms - rpc->due_ms > LATE_MS) {
        rpc->woke_ms = now_ms;
    }
    if (oldest == NULL && now_ms - rpc->received_ms >= response_timeout_ms / 2) {
        serf_rpc_probe(rpc);
        set_timer(rpc, now_ms + response_timeout_ms);
    } else if (oldest == NULL) {
        set_timer(rpc, rpc->received_ms + response_timeout_ms / 2);
    } else if (now_ms - later_of(oldest->requested_ms, rpc->woke_ms) >= response_timeout_ms) {
        fail(rpc, "the Serf agent does not answer");
    } else {
        set_timer(rpc, later_of(oldest->requested_ms, rpc->woke_ms) + response_timeout_ms);
    }
}

static void on_timer(uv_timer_t *timer)
{
    struct serf_rpc *rpc = timer->data;
    if (rpc->broken != NULL) {
        fail(rpc, rpc->broken);
    } else if (!rpc->connected) {
        abandon_address(rpc, UV_ETIMEDOUT);
    } else {
        check_timeouts(rpc, uv_now(rpc->config.loop));
    }
}

// --- Sending requests ----------------------------------------------------------------------------

static void flush(struct serf_rpc *rpc);

static void on_written(uv_write_t *write, int status)
{
    struct serf_rpc *rpc = write->data;
    rpc->writing = false;
    thread_unblock_sigpipe(rpc->holds_sigpipe);
    rpc->holds_sigpipe = false;
    explicit_bzero(rpc->in_flight.data, rpc->in_flight.size); // may contain the auth key
    msgpack_sbuffer_clear(&rpc->in_flight);
    if (status == 0) { // after a write error, on_read() reports the broken connection
        flush(rpc);
    }
}

// Double buffering: writes the filled buffer while new requests go to the other one.
static void flush(struct serf_rpc *rpc)
{
    if (rpc->writing || rpc->unsent.size == 0 || rpc->broken != NULL) {
        return;
    }
    msgpack_sbuffer full = rpc->unsent;
    rpc->unsent = rpc->in_flight;
    rpc->in_flight = full;
    uv_buf_t buffer = uv_buf_init(full.data, (unsigned)full.size);
    bool is_held = thread_block_sigpipe();
    rpc->writing = uv_write(&rpc->write, (uv_stream_t *)&rpc->tcp, &buffer, 1, on_written) == 0;
    // The loop writes any remainder later, so SIGPIPE must stay blocked until on_written().
    rpc->holds_sigpipe =
        is_held && rpc->writing && uv_stream_get_write_queue_size((uv_stream_t *)&rpc->tcp) > 0;
    thread_unblock_sigpipe(is_held && !rpc->holds_sigpipe);
    if (!rpc->writing) {
        fail_soon(rpc, "cannot write to the connection");
    }
}

// Output callback of the MessagePack packer. Allocation failures are handled here because the
// callers of msgpack_pack_*() do not check for errors.
static int write_bytes(void *data, const char *bytes, size_t len)
{
    struct serf_rpc *rpc = data;
    if (msgpack_sbuffer_write(&rpc->unsent, bytes, len) != 0) {
        fail_soon(rpc, "out of memory");
        return -1;
    }
    return 0;
}

static void pack_text(struct serf_rpc *rpc, const char *text)
{
    msgpack_pack_str(&rpc->packer, strlen(text));
    msgpack_pack_str_body(&rpc->packer, text, strlen(text));
}

// Returns the next sequence number: odd for stream requests, even for all others. A late event from
// a stopped stream is thus still recognized as a stream event.
static uint64_t next_seq(struct serf_rpc *rpc, enum serf_request_type kind)
{
    rpc->seq += 2;
    return rpc->seq + (kind == SERF_STREAM);
}

// Queues a request, and packs its header and the start of a body map with `pairs` entries, if any.
static uint64_t begin_request(struct serf_rpc *rpc, enum serf_request_type kind,
                              const char *command, unsigned pairs)
{
    struct request *request = calloc(1, sizeof *request);
    if (request == NULL) {
        fail_soon(rpc, "out of memory");
        return 0;
    }
    uv_update_time(rpc->config.loop);
    request->kind = kind;
    request->seq = next_seq(rpc, kind);
    request->requested_ns = clock_boottime_ns();
    request->requested_ms = uv_now(rpc->config.loop);
    STAILQ_INSERT_TAIL(&rpc->pending, request, entry);
    msgpack_pack_map(&rpc->packer, 2);
    pack_text(rpc, "Command");
    pack_text(rpc, command);
    pack_text(rpc, "Seq");
    msgpack_pack_uint64(&rpc->packer, request->seq);
    if (pairs > 0) {
        msgpack_pack_map(&rpc->packer, pairs);
    }
    return request->seq;
}

void serf_rpc_handshake(struct serf_rpc *rpc)
{
    begin_request(rpc, SERF_HANDSHAKE, "handshake", 1);
    pack_text(rpc, "Version");
    msgpack_pack_int(&rpc->packer, 1);
    flush(rpc);
}

// If the file is unreadable, an empty key is sent and the agent rejects it.
bool serf_rpc_auth(struct serf_rpc *rpc, const char *key, const char *file)
{
    char secret[SECRET_MAX];
    if (file != NULL) {
        key = secret_file_read_password(file, secret) == NULL ? secret : "";
    }
    if (key == NULL) {
        return false;
    }
    begin_request(rpc, SERF_AUTH, "auth", 1);
    pack_text(rpc, "AuthKey");
    pack_text(rpc, key);
    flush(rpc);
    explicit_bzero(secret, sizeof secret);
    return true;
}

// Subscribes to all user events if a name contains a comma, because Serf would treat the comma as a
// separator between two filters.
uint64_t serf_rpc_stream(struct serf_rpc *rpc, const char *first, const char *second)
{
    char filters[FILTERS_MAX];
    int len = snprintf(filters, sizeof filters, "user:%s,user:%s", first, second);
    bool has_comma = strchr(first, ',') != NULL || strchr(second, ',') != NULL;
    uint64_t stream = begin_request(rpc, SERF_STREAM, "stream", 1);
    pack_text(rpc, "Type");
    pack_text(rpc, has_comma || len >= FILTERS_MAX ? "user" : filters);
    flush(rpc);
    return stream;
}

static uint64_t pack_stop(struct serf_rpc *rpc, uint64_t stream)
{
    uint64_t seq = begin_request(rpc, SERF_STOP, "stop", 1);
    pack_text(rpc, "Stop");
    msgpack_pack_uint64(&rpc->packer, stream);
    return seq;
}

void serf_rpc_stop(struct serf_rpc *rpc, uint64_t stream)
{
    pack_stop(rpc, stream);
    flush(rpc);
}

void serf_rpc_stop_with_next(struct serf_rpc *rpc, uint64_t stream)
{
    pack_stop(rpc, stream);
}

void serf_rpc_watch(struct serf_rpc *rpc, const char *event)
{
    char filters[FILTERS_MAX];
    snprintf(filters, sizeof filters,
             "member-join,member-leave,member-failed,member-update,member-reap,user:%s", event);
    rpc->watch = begin_request(rpc, SERF_STREAM, "stream", 1);
    pack_text(rpc, "Type");
    pack_text(rpc, filters);
    flush(rpc);
}

void serf_rpc_stats(struct serf_rpc *rpc)
{
    begin_request(rpc, SERF_STATS, "stats", 0);
    flush(rpc);
}

void serf_rpc_members(struct serf_rpc *rpc)
{
    begin_request(rpc, SERF_MEMBERS, "members-filtered", 1);
    pack_text(rpc, "Status");
    pack_text(rpc, "alive");
    flush(rpc);
}

static void pack_deletion(struct serf_rpc *rpc, const char *key)
{
    pack_text(rpc, "DeleteTags");
    msgpack_pack_array(&rpc->packer, 1);
    pack_text(rpc, key);
}

void serf_rpc_tag(struct serf_rpc *rpc, const char *key, const char *text, const char *replaced)
{
    begin_request(rpc, SERF_TAGS, "tags", replaced != NULL ? 2 : 1);
    pack_text(rpc, "Tags");
    msgpack_pack_map(&rpc->packer, 1);
    pack_text(rpc, key);
    pack_text(rpc, text);
    if (replaced != NULL) {
        pack_deletion(rpc, replaced);
    }
    flush(rpc);
}

void serf_rpc_delete_tag(struct serf_rpc *rpc, const char *key)
{
    begin_request(rpc, SERF_DELETE_TAG, "tags", 1);
    pack_deletion(rpc, key);
    flush(rpc);
}

void serf_rpc_event(struct serf_rpc *rpc, const char *name, const void *payload, size_t len)
{
    begin_request(rpc, SERF_EVENT, "event", 3);
    pack_text(rpc, "Name");
    pack_text(rpc, name);
    pack_text(rpc, "Payload");
    msgpack_pack_bin(&rpc->packer, len);
    msgpack_pack_bin_body(&rpc->packer, payload, len);
    pack_text(rpc, "Coalesce");
    msgpack_pack_false(&rpc->packer);
    flush(rpc);
}

void serf_rpc_probe(struct serf_rpc *rpc)
{
    rpc->probe_again = rpc->probe != 0;
    if (rpc->probe == 0) {
        rpc->probe = pack_stop(rpc, 0); // stream 0 does not exist, so stopping it has no effect
        flush(rpc);
    }
}

// --- Receiving responses and events --------------------------------------------------------------

// Looks up a string key in a map. Returns NULL if there is no value of the given type.
static const msgpack_object *find(const msgpack_object *map, const char *key,
                                  msgpack_object_type type)
{
    for (uint32_t i = 0; i < map->via.map.size; i++) {
        const msgpack_object_kv *pair = &map->via.map.ptr[i];
        const msgpack_object_str *name = &pair->key.via.str;
        if (pair->key.type == MSGPACK_OBJECT_STR && pair->val.type == type &&
            name->size == strlen(key) && memcmp(name->ptr, key, name->size) == 0) {
            return &pair->val;
        }
    }
    return NULL;
}

// `response` has the fields that come from the agent.
static void handle_response(struct serf_rpc *rpc, struct serf_response response)
{
    struct request *request = STAILQ_FIRST(&rpc->pending);
    response.request = request->kind;
    response.seq = request->seq;
    response.requested_ns = request->requested_ns;
    STAILQ_REMOVE_HEAD(&rpc->pending, entry);
    free(request);
    rpc->has_answered = true;
    if (STAILQ_EMPTY(&rpc->pending) && rpc->broken == NULL) {
        set_timer(rpc, rpc->received_ms + rpc->config.response_timeout_ms / 2);
    }
    if (response.seq == rpc->probe) {
        rpc->probe = 0;
        if (rpc->probe_again) {
            serf_rpc_probe(rpc);
        }
    }
    rpc->config.ops->response_received(rpc->config.context, &response);
}

// Sanitizes the agent's error message, which ends up in logs and JSON.
static void sanitize(char *error_message, size_t size, const msgpack_object_str *from)
{
    size_t len = from->size < size ? from->size : size - 1;
    memcpy(error_message, from->ptr, len);
    for (size_t i = 0; i < len; i++) {
        if (error_message[i] < ' ' || error_message[i] > '~') {
            error_message[i] = '?';
        }
    }
    error_message[len] = '\0';
}

static void fail_protocol(struct serf_rpc *rpc)
{
    fail(rpc, rpc->has_answered ? "the Serf agent sent a malformed response"
                                : "the server is not a Serf agent");
}

// Handles a message header, which starts either the response to the oldest request or a stream
// event. A stream event carries the stream's sequence number, and has a body unless it reports an
// error.
static void handle_header(struct serf_rpc *rpc, const msgpack_object *header)
{
    char error_message[ERROR_MAX];
    const msgpack_object *error = find(header, "Error", MSGPACK_OBJECT_STR);
    const msgpack_object *seq = find(header, "Seq", MSGPACK_OBJECT_POSITIVE_INTEGER);
    const struct request *oldest = STAILQ_FIRST(&rpc->pending);
    if (error == NULL || seq == NULL) {
        fail_protocol(rpc);
    } else if (oldest != NULL && seq->via.u64 == oldest->seq) {
        bool has_body = oldest->kind == SERF_MEMBERS || oldest->kind == SERF_STATS;
        rpc->expects_body = has_body && error->via.str.size == 0;
        if (rpc->expects_body) {
            return;
        }
        sanitize(error_message, sizeof error_message, &error->via.str);
        handle_response(rpc, (struct serf_response){.error = error_message});
    } else if (seq->via.u64 % 2 == 1 && seq->via.u64 < rpc->seq + 2) {
        rpc->record_of = error->via.str.size == 0 ? seq->via.u64 : 0;
    } else {
        fail(rpc, "the Serf agent sent an unexpected response");
    }
}

static void report_tags(struct serf_rpc *rpc, const msgpack_object_str *agent,
                        const msgpack_object_map *tags)
{
    for (uint32_t i = 0; i < tags->size && !rpc->closing; i++) {
        const msgpack_object *key = &tags->ptr[i].key, *text = &tags->ptr[i].val;
        if (key->type == MSGPACK_OBJECT_STR && text->type == MSGPACK_OBJECT_STR) {
            const struct serf_tag tag = {
                .agent = agent->ptr,
                .agent_len = agent->size,
                .key = key->via.str.ptr,
                .key_len = key->via.str.size,
                .text = text->via.str.ptr,
                .text_len = text->via.str.size,
                .is_listed = rpc->expects_body,
            };
            rpc->config.ops->tag(rpc->config.context, &tag);
        }
    }
}

static bool report_member(struct serf_rpc *rpc, const msgpack_object *member)
{
    if (member->type != MSGPACK_OBJECT_MAP) {
        return false;
    }
    const msgpack_object *name = find(member, "Name", MSGPACK_OBJECT_STR);
    const msgpack_object *tags = find(member, "Tags", MSGPACK_OBJECT_MAP);
    if (name != NULL && rpc->expects_body && !rpc->closing) {
        rpc->config.ops->agent(rpc->config.context, name->via.str.ptr, name->via.str.size);
    }
    if (name != NULL && tags != NULL) {
        report_tags(rpc, &name->via.str, &tags->via.map);
    }
    return name != NULL;
}

// Returns false if the map has no valid list of members.
static bool report_members(struct serf_rpc *rpc, const msgpack_object *map)
{
    const msgpack_object *members = find(map, "Members", MSGPACK_OBJECT_ARRAY);
    bool good = members != NULL;
    for (uint32_t i = 0; good && i < members->via.array.size; i++) {
        good = report_member(rpc, &members->via.array.ptr[i]);
    }
    return good;
}

static void handle_body(struct serf_rpc *rpc, const msgpack_object *body)
{
    struct serf_response response = {.error = ""};
    if (STAILQ_FIRST(&rpc->pending)->kind == SERF_STATS) {
        const msgpack_object *agent = find(body, "agent", MSGPACK_OBJECT_MAP);
        const msgpack_object *name = agent != NULL ? find(agent, "name", MSGPACK_OBJECT_STR) : NULL;
        if (name != NULL) {
            response.agent = name->via.str.ptr;
            response.agent_len = name->via.str.size;
        }
    } else if (!report_members(rpc, body)) {
        fail(rpc, "the Serf agent sent a malformed member list");
        return;
    }
    rpc->expects_body = false;
    if (!rpc->closing) {
        handle_response(rpc, response);
    }
}

static void handle_record(struct serf_rpc *rpc, const msgpack_object *record)
{
    // Only a user event has a Lamport time.
    const msgpack_object *time = find(record, "LTime", MSGPACK_OBJECT_POSITIVE_INTEGER);
    if (rpc->record_of == rpc->watch && time == NULL) {
        rpc->record_of = 0;
        report_members(rpc, record);
        if (!rpc->closing) {
            rpc->config.ops->changed(rpc->config.context);
        }
        return;
    }
    struct serf_event event = {.stream = rpc->record_of};
    const msgpack_object *name = find(record, "Name", MSGPACK_OBJECT_STR);
    const msgpack_object *payload = find(record, "Payload", MSGPACK_OBJECT_BIN);
    if (payload == NULL) {
        // Older agents send the payload as a string.
        payload = find(record, "Payload", MSGPACK_OBJECT_STR);
    }
    rpc->record_of = 0;
    if (name == NULL || time == NULL || payload == NULL) {
        fail(rpc, "the Serf agent sent a malformed user event");
        return;
    }
    event.name = name->via.str.ptr;
    event.name_len = name->via.str.size;
    event.time = time->via.u64;
    event.payload = payload->via.bin.ptr; // bin and str have the same layout in the union
    event.len = payload->via.bin.size;
    rpc->config.ops->event(rpc->config.context, &event);
}

static void handle_item(struct serf_rpc *rpc, const uint8_t *bytes, size_t len)
{
    msgpack_unpacked item;
    msgpack_unpacked_init(&item);
    if (msgpack_unpack_next(&item, (const char *)bytes, len, NULL) != MSGPACK_UNPACK_SUCCESS) {
        fail(rpc, "out of memory");
    } else if (item.data.type != MSGPACK_OBJECT_MAP) {
        fail_protocol(rpc);
    } else if (rpc->expects_body) {
        handle_body(rpc, &item.data);
    } else if (rpc->record_of != 0) {
        handle_record(rpc, &item.data);
    } else {
        handle_header(rpc, &item.data);
    }
    msgpack_unpacked_destroy(&item);
}

static void parse_input(struct serf_rpc *rpc)
{
    size_t at = 0, size = 0;
    enum msgpack_scan_result found = MSGPACK_COMPLETE;
    while (found == MSGPACK_COMPLETE && !rpc->closing) {
        found = msgpack_scan(rpc->bytes + at, rpc->len - at, DEPTH_MAX, &size);
        if (found == MSGPACK_COMPLETE) {
            handle_item(rpc, rpc->bytes + at, size);
            at += size;
        }
    }
    rpc->len -= at;
    memmove(rpc->bytes, rpc->bytes + at, rpc->len);
    rpc->wanted = size;
    if (found == MSGPACK_INVALID || (size > rpc->config.message_max && !rpc->has_answered)) {
        fail_protocol(rpc);
    } else if (size > rpc->config.message_max) {
        char reason[REASON_MAX];
        snprintf(reason, sizeof reason, "the Serf agent sends a message of over %zu KiB",
                 rpc->config.message_max / 1024);
        fail(rpc, reason);
    }
}

static void on_alloc(uv_handle_t *handle, size_t suggested, uv_buf_t *buffer)
{
    struct serf_rpc *rpc = handle->data;
    (void)suggested;
    *buffer =
        uv_buf_init((char *)rpc->bytes + rpc->len, (unsigned)(rpc->config.message_max - rpc->len));
}

static void on_read(uv_stream_t *stream, ssize_t count, const uv_buf_t *buffer)
{
    struct serf_rpc *rpc = stream->data;
    (void)buffer;
    if (count < 0) {
        fail(rpc, rpc->has_answered ? "the connection to the Serf agent is lost"
                                    : "the connection was closed before a response arrived");
        return;
    }
    rpc->received_ms = uv_now(rpc->config.loop);
    rpc->len += (size_t)count;
    if (rpc->len >= rpc->wanted) {
        parse_input(rpc);
    }
}

// --- Connecting ----------------------------------------------------------------------------------

static void on_connect(uv_connect_t *connect, int status)
{
    struct serf_rpc *rpc = connect->data;
    if (status == UV_ECANCELED) {
        return;
    }
    if (status < 0) {
        abandon_address(rpc, status);
        return;
    }
    rpc->connected = true;
    rpc->received_ms = uv_now(rpc->config.loop);
    set_timer(rpc, rpc->received_ms + rpc->config.response_timeout_ms / 2);
    uv_read_start((uv_stream_t *)&rpc->tcp, on_alloc, on_read);
    rpc->config.ops->connected(rpc->config.context);
}

static void try_next_address(struct serf_rpc *rpc)
{
    const struct addrinfo *address = rpc->address;
    if (address == NULL) {
        fail(rpc,
             rpc->connect_error == UV_ETIMEDOUT ? "no answer" : uv_strerror(rpc->connect_error));
        return;
    }
    rpc->address = address->ai_next;
    uv_tcp_init(rpc->config.loop, &rpc->tcp);
    rpc->tcp_open = true;
    rpc->open_handles++;
    uv_tcp_nodelay(&rpc->tcp, 1);
    uv_update_time(rpc->config.loop);
    set_timer(rpc, uv_now(rpc->config.loop) + rpc->config.response_timeout_ms);
    int error = uv_tcp_connect(&rpc->connect, &rpc->tcp, address->ai_addr, on_connect);
    if (error != 0) {
        abandon_address(rpc, error);
    }
}

static void on_attempt_closed(uv_handle_t *handle)
{
    struct serf_rpc *rpc = handle->data;
    if (!rpc->closing) {
        try_next_address(rpc);
    }
    release(rpc);
}

static void abandon_address(struct serf_rpc *rpc, int error)
{
    rpc->connect_error = error;
    rpc->tcp_open = false;
    uv_timer_stop(&rpc->timer);
    uv_close((uv_handle_t *)&rpc->tcp, on_attempt_closed);
}

static void on_lookup_done(void *context, int error, struct addrinfo *found)
{
    struct serf_rpc *rpc = context;
    char reason[REASON_MAX];
    rpc->lookup = NULL;
    rpc->address = rpc->found = found;
    if (error == EAI_NONAME) {
        fail(rpc, "host not found");
    } else if (error != 0) {
        snprintf(reason, sizeof reason, "the name lookup failed: %s", gai_strerror(error));
        fail(rpc, reason);
    } else {
        try_next_address(rpc);
    }
}

static bool is_numeric(struct serf_rpc *rpc)
{
    const char *host = rpc->config.host;
    struct sockaddr_storage *address = &rpc->numeric_address;
    rpc->numeric.ai_addr = (struct sockaddr *)address;
    return uv_ip4_addr(host, rpc->config.port, (struct sockaddr_in *)address) == 0 ||
           uv_ip6_addr(host, rpc->config.port, (struct sockaddr_in6 *)address) == 0;
}

static void find_address(struct serf_rpc *rpc)
{
    if (is_numeric(rpc)) {
        rpc->address = &rpc->numeric;
        try_next_address(rpc);
        return;
    }
    rpc->lookup =
        resolver_start(rpc->config.loop, rpc->config.host, rpc->config.port, on_lookup_done, rpc);
    if (rpc->lookup == NULL) {
        fail_soon(rpc, "cannot allocate memory or start a thread");
    }
}

struct serf_rpc *serf_rpc_open(const struct serf_rpc_config *config)
{
    struct serf_rpc *rpc = calloc(1, sizeof *rpc + config->message_max);
    if (rpc == NULL) {
        return NULL;
    }
    rpc->config = *config;
    STAILQ_INIT(&rpc->pending);
    msgpack_sbuffer_init(&rpc->unsent);
    msgpack_sbuffer_init(&rpc->in_flight);
    msgpack_packer_init(&rpc->packer, rpc, write_bytes);
    rpc->tcp.data = rpc->connect.data = rpc->timer.data = rpc;
    rpc->write.data = rpc;
    uv_timer_init(config->loop, &rpc->timer);
    rpc->open_handles = 1;
    find_address(rpc);
    return rpc;
}
