// SPDX-License-Identifier: MIT
// The state machine of a Redis connection: lookup, connect, handshake, requests and backoff.
#include "redis.h"

#include "base/os/backoff.h"
#include "base/os/resolver.h"
#include "base/os/secret_file.h"

#include <errno.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <uv.h>

// After a timeout the reconnect delay doubles from BACKOFF_MS to BACKOFF_MAX_MS. After a refused
// connection or an invalid reply the delay is always BACKOFF_MS.
enum { REPLY_TIMEOUT_MS = 2000, BACKOFF_MS = 1000, BACKOFF_MAX_MS = 30000, READ_BYTES = 16384 };
enum { ADDRESSES_MAX = 4 };

enum state {
    WAITING,   // waiting for the next connection attempt
    RESOLVING, // resolving the host name
    CONNECTING,
    HANDSHAKE, // waiting for the replies to AUTH and SELECT
    IDLE,
    PENDING,
};

// A socket. It is allocated separately from struct redis, because it must stay valid until libuv
// has closed the handle.
struct channel {
    union {
        uv_handle_t handle;
        uv_stream_t stream;
        uv_tcp_t tcp;
        uv_pipe_t pipe;
    };
    uv_connect_t connect;
    struct redis *owner; // NULL: the socket is closing
    char bytes[READ_BYTES];
};

struct write_request {
    uv_write_t write;
    char *bytes;
};

struct redis {
    uv_loop_t *loop;
    const struct redis_url *endpoint;
    char *password_file; // NULL: none
    const struct redis_ops *ops;
    void *context;
    enum state state;
    struct resolver *resolver;
    struct sockaddr_storage addresses[ADDRESSES_MAX];
    unsigned address_count;
    unsigned next;           // the index of the next address to try
    struct channel *channel; // NULL: none
    struct resp_parser *parser;
    unsigned pending_count;
    struct backoff backoff;
    uv_timer_t timer; // the reply timeout or the backoff
};

// --- Failures ------------------------------------------------------------------------------------

static void on_channel_closed(uv_handle_t *handle)
{
    free(handle->data);
}

static void disconnect(struct redis *redis)
{
    if (redis->channel != NULL) {
        redis->channel->owner = NULL;
        uv_close(&redis->channel->handle, on_channel_closed);
        redis->channel = NULL;
    }
    resp_parser_free(redis->parser);
    redis->parser = NULL;
    redis->pending_count = 0;
}

static void on_backoff_over(uv_timer_t *timer);

static void back_off(struct redis *redis, uint64_t delay_ms, const char *message)
{
    redis->state = WAITING;
    uv_update_time(redis->loop);
    uv_timer_start(&redis->timer, on_backoff_over, delay_ms, 0);
    redis->ops->failed(redis->context, message);
}

// Disconnects, and reconnects after BACKOFF_MS. Unlike after a timeout, the delay does not grow,
// because such a failed attempt costs little.
static void fail(struct redis *redis, const char *message)
{
    disconnect(redis);
    backoff_reset(&redis->backoff);
    back_off(redis, BACKOFF_MS, message);
}

// Handles a timeout. An established connection stays open until the next attempt, so that a late
// reply from a stalled server can trigger an immediate reconnect.
static void on_timeout(uv_timer_t *timer)
{
    struct redis *redis = timer->data;
    uint64_t delay_ms = backoff_take_ms(&redis->backoff);
    if (redis->state == CONNECTING) {
        disconnect(redis);
    }
    back_off(redis, delay_ms, "no answer within 2 s");
}

static void start_timeout(struct redis *redis)
{
    uv_update_time(redis->loop);
    uv_timer_start(&redis->timer, on_timeout, REPLY_TIMEOUT_MS, 0);
}

// --- Requests ------------------------------------------------------------------------------------

static void on_written(uv_write_t *write, int status)
{
    struct write_request *write_request = write->data;
    (void)status; // on_read() gets the error too
    free(write_request->bytes);
    free(write_request);
}

// Takes ownership of the commands. Returns false if they cannot be sent.
static bool send_commands(struct redis *redis, struct resp_commands *commands)
{
    struct write_request *write_request =
        commands->has_failed ? NULL : malloc(sizeof *write_request);
    if (write_request == NULL) {
        resp_commands_free(commands);
        return false;
    }
    const uv_buf_t buffer = {.base = commands->bytes, .len = commands->len};
    *write_request = (struct write_request){.bytes = commands->bytes};
    write_request->write.data = write_request;
    redis->pending_count = commands->count;
    start_timeout(redis);
    int error = uv_write(&write_request->write, &redis->channel->stream, &buffer, 1, on_written);
    *commands = (struct resp_commands){0};
    if (error != 0) {
        free(write_request->bytes);
        free(write_request);
    }
    return error == 0;
}

bool redis_is_idle(const struct redis *redis)
{
    return redis->state == IDLE;
}

bool redis_is_pending(const struct redis *redis)
{
    return redis->state == PENDING;
}

void redis_send(struct redis *redis, struct resp_commands *commands)
{
    redis->state = PENDING;
    if (!send_commands(redis, commands)) {
        fail(redis, "cannot send: out of memory, or the connection is closed");
    }
}

static void set_idle(struct redis *redis)
{
    redis->state = IDLE;
    backoff_reset(&redis->backoff);
    uv_timer_stop(&redis->timer);
}

// --- Replies -------------------------------------------------------------------------------------

static void handle_handshake_reply(struct redis *redis, const struct resp_reply *reply)
{
    const char *error = resp_reply_error(reply);
    if (error != NULL) {
        char message[256]; // a copy that stays valid while the connection closes
        snprintf(message, sizeof message, "%s", error);
        fail(redis, message);
    } else if (--redis->pending_count == 0) {
        set_idle(redis);
        redis->ops->up(redis->context);
    }
}

static void handle_command_reply(struct redis *redis, const struct resp_reply *reply)
{
    bool is_last = --redis->pending_count == 0;
    if (is_last) {
        set_idle(redis);
    } else {
        start_timeout(redis);
    }
    redis->ops->answered(redis->context, reply, is_last);
}

static void handle_reply(struct redis *redis, const struct resp_reply *reply)
{
    if (redis->state == HANDSHAKE) {
        handle_handshake_reply(redis, reply);
    } else if (redis->state == PENDING) {
        handle_command_reply(redis, reply);
    } else {
        fail(redis, "unexpected reply without a request");
    }
}

// Handles all complete replies. Stops early if a callback closes the connection.
static void handle_replies(struct redis *redis)
{
    const struct channel *channel = redis->channel;
    while (redis->channel == channel && redis->parser != NULL) {
        const char *message;
        struct resp_reply *reply = resp_parser_next(redis->parser, &message);
        if (reply == NULL && message == NULL) {
            return;
        }
        if (reply == NULL) {
            char copy[256]; // fail() frees the parser, which may own `message`
            snprintf(copy, sizeof copy, "%s", message);
            fail(redis, copy);
            return;
        }
        handle_reply(redis, reply);
        resp_reply_free(reply);
    }
}

static void reconnect(struct redis *redis);

static void on_read(uv_stream_t *stream, ssize_t len, const uv_buf_t *buffer)
{
    const struct channel *channel = stream->data;
    struct redis *redis = channel->owner;
    (void)buffer;
    if (redis == NULL || len == 0) {
        return;
    }
    if (redis->state == WAITING) { // the server has reacted after a timeout
        reconnect(redis);
    } else if (len < 0) {
        fail(redis, len == UV_EOF ? "the server closed the connection" : uv_strerror((int)len));
    } else {
        resp_parser_feed(redis->parser, channel->bytes, (size_t)len);
        handle_replies(redis);
    }
}

static void on_alloc(uv_handle_t *handle, size_t size, uv_buf_t *buffer)
{
    struct channel *channel = handle->data;
    (void)size;
    *buffer = uv_buf_init(channel->bytes, sizeof channel->bytes);
}

// --- Connecting ----------------------------------------------------------------------------------

// Returns NULL, or an error message that is valid until the next call.
static const char *read_password(const char *path, char password[SECRET_MAX])
{
    static char message[320];
    const char *error = secret_file_read_password(path, password);
    if (error == NULL) {
        return NULL;
    }
    snprintf(message, sizeof message, "cannot read the password in %s: %s", path, error);
    return message;
}

// Sends AUTH and SELECT where the settings need them.
static void start_handshake(struct redis *redis)
{
    const struct redis_url *endpoint = redis->endpoint;
    char password[SECRET_MAX];
    const char *error = NULL;
    struct resp_commands commands = {0};
    snprintf(password, sizeof password, "%s", endpoint->password);
    if (redis->password_file != NULL) {
        error = read_password(redis->password_file, password);
    }
    if (password[0] != '\0' && endpoint->user[0] != '\0') {
        resp_commands_add_words(&commands, "AUTH", endpoint->user, password, NULL);
    } else if (password[0] != '\0') {
        resp_commands_add_words(&commands, "AUTH", password, NULL);
    }
    explicit_bzero(password, sizeof password);
    if (endpoint->db != 0) {
        char db[12];
        snprintf(db, sizeof db, "%d", endpoint->db);
        resp_commands_add_words(&commands, "SELECT", db, NULL);
    }
    redis->state = HANDSHAKE;
    if (error != NULL) {
        resp_commands_free(&commands);
        fail(redis, error);
    } else if (commands.count == 0 && !commands.has_failed) {
        set_idle(redis);
        redis->ops->up(redis->context);
    } else if (!send_commands(redis, &commands)) {
        fail(redis, "cannot send: out of memory, or the connection is closed");
    }
}

static void on_connected(uv_connect_t *connect, int status)
{
    struct channel *channel = connect->data;
    struct redis *redis = channel->owner;
    if (redis == NULL) {
        return;
    }
    if (status < 0 && redis->next < redis->address_count) {
        disconnect(redis);
        reconnect(redis); // try the host's next address
        return;
    }
    if (status < 0 || uv_read_start(&channel->stream, on_alloc, on_read) != 0) {
        fail(redis, uv_strerror(status));
        return;
    }
    redis->next = redis->address_count; // the next reconnect resolves the name again
    start_handshake(redis);
}

static void start_connecting(struct redis *redis)
{
    const struct redis_url *endpoint = redis->endpoint;
    struct channel *channel = calloc(1, sizeof *channel);
    redis->parser = resp_parser_new();
    if (channel == NULL || redis->parser == NULL) {
        free(channel);
        fail(redis, "out of memory");
        return;
    }
    channel->owner = redis;
    channel->connect.data = channel;
    redis->channel = channel;
    redis->state = CONNECTING;
    start_timeout(redis);
    if (endpoint->path[0] != '\0') {
        uv_pipe_init(redis->loop, &channel->pipe, 0);
        channel->handle.data = channel;
        uv_pipe_connect(&channel->connect, &channel->pipe, endpoint->path, on_connected);
        return;
    }
    uv_tcp_init(redis->loop, &channel->tcp);
    channel->handle.data = channel;
    const struct sockaddr *to = (const struct sockaddr *)&redis->addresses[redis->next++];
    int error = uv_tcp_connect(&channel->connect, &channel->tcp, to, on_connected);
    if (error != 0) {
        fail(redis, uv_strerror(error));
    }
}

static void on_resolved(void *context, int error, struct addrinfo *found)
{
    struct redis *redis = context;
    redis->resolver = NULL;
    redis->next = redis->address_count = 0;
    if (found == NULL) {
        fail(redis, gai_strerror(error));
        return;
    }
    for (const struct addrinfo *at = found; at != NULL && redis->address_count < ADDRESSES_MAX;
         at = at->ai_next) {
        memcpy(&redis->addresses[redis->address_count++], at->ai_addr, at->ai_addrlen);
    }
    freeaddrinfo(found);
    start_connecting(redis);
}

static void reconnect(struct redis *redis)
{
    disconnect(redis);
    uv_timer_stop(&redis->timer);
    if (redis->endpoint->path[0] != '\0' || redis->next < redis->address_count) {
        start_connecting(redis);
        return;
    }
    redis->state = RESOLVING;
    redis->resolver = resolver_start(redis->loop, redis->endpoint->host, redis->endpoint->port,
                                     on_resolved, redis);
    if (redis->resolver == NULL) {
        fail(redis, "cannot start a name lookup: out of memory or threads");
    }
}

static void on_backoff_over(uv_timer_t *timer)
{
    reconnect(timer->data);
}

// --- Opening and closing -------------------------------------------------------------------------

struct redis *redis_open(uv_loop_t *loop, const struct redis_url *endpoint,
                         const char *password_file, const struct redis_ops *ops, void *context)
{
    struct redis *redis = calloc(1, sizeof *redis);
    char *file = password_file != NULL ? strdup(password_file) : NULL;
    if (redis == NULL || (password_file != NULL && file == NULL)) {
        free(redis);
        free(file);
        return NULL;
    }
    *redis = (struct redis){.loop = loop,
                            .endpoint = endpoint,
                            .password_file = file,
                            .ops = ops,
                            .context = context,
                            .backoff = backoff_make(BACKOFF_MS, BACKOFF_MAX_MS)};
    uv_timer_init(loop, &redis->timer);
    redis->timer.data = redis;
    uv_timer_start(&redis->timer, on_backoff_over, 0, 0);
    return redis;
}

static void on_closed(uv_handle_t *handle)
{
    struct redis *redis = handle->data;
    free(redis->password_file);
    free(redis);
}

void redis_close(struct redis *redis)
{
    if (redis != NULL) {
        disconnect(redis);
        resolver_cancel(redis->resolver);
        uv_close((uv_handle_t *)&redis->timer, on_closed);
    }
}
