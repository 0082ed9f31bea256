// SPDX-License-Identifier: MIT
// The state machine of a Redis connection: lookup, connect, handshake, requests and backoff.
#include "redis.h"

#include "daemon/base/secret_file.h"
#include "os/backoff.h"
#include "os/resolver.h"

#include <errno.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <uv.h>

// After a timeout the backoff doubles from PAUSE_MS to PAUSE_MAX_MS. After a refused connection or
// an invalid reply the backoff is always PAUSE_MS.
enum { ANSWER_MS = 2000, PAUSE_MS = 1000, PAUSE_MAX_MS = 30000, READ_BYTES = 16384 };
enum { ADDRESSES_MAX = 4 };

enum state {
    WAITING,    // for the next attempt
    LOOKING_UP, // resolving the host name
    CONNECTING,
    GREETING, // AUTH and SELECT
    FREE,
    ASKING,
};

// A socket, which may outlive its owner until the loop has closed the handle.
struct wire {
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

struct sending {
    uv_write_t write;
    char *bytes;
};

struct redis {
    uv_loop_t *loop;
    const struct redis_place *place;
    char *password_file; // NULL: none
    const struct redis_ops *ops;
    void *context;
    enum state state;
    struct resolver *lookup;
    struct sockaddr_storage addresses[ADDRESSES_MAX];
    unsigned address_count;
    unsigned next;     // the index of the next address to try
    struct wire *wire; // NULL: none
    struct resp_parser *replies;
    unsigned unanswered;
    struct backoff backoff;
    uv_timer_t timer; // the reply timeout or the backoff
};

// --- Failures ------------------------------------------------------------------------------------

static void on_wire_closed(uv_handle_t *handle)
{
    free(handle->data);
}

static void hang_up(struct redis *redis)
{
    if (redis->wire != NULL) {
        redis->wire->owner = NULL;
        uv_close(&redis->wire->handle, on_wire_closed);
        redis->wire = NULL;
    }
    resp_parser_free(redis->replies);
    redis->replies = NULL;
    redis->unanswered = 0;
}

static void on_pause_over(uv_timer_t *timer);

static void pause_for(struct redis *redis, uint64_t pause_ms, const char *why)
{
    redis->state = WAITING;
    uv_update_time(redis->loop);
    uv_timer_start(&redis->timer, on_pause_over, pause_ms, 0);
    redis->ops->failed(redis->context, why);
}

// A failure other than a timeout is cheap to detect again, so the backoff does not grow.
static void fail(struct redis *redis, const char *why)
{
    hang_up(redis);
    backoff_reset(&redis->backoff);
    pause_for(redis, PAUSE_MS, why);
}

// An established connection stays open during the backoff: a late reply from a stalled server
// triggers an immediate reconnect.
static void on_silence(uv_timer_t *timer)
{
    struct redis *redis = timer->data;
    uint64_t pause_ms = backoff_take_ms(&redis->backoff);
    if (redis->state == CONNECTING) {
        hang_up(redis);
    }
    pause_for(redis, pause_ms, "no answer within 2 s");
}

static void await_answer(struct redis *redis)
{
    uv_update_time(redis->loop);
    uv_timer_start(&redis->timer, on_silence, ANSWER_MS, 0);
}

// --- Requests ------------------------------------------------------------------------------------

static void on_written(uv_write_t *write, int status)
{
    struct sending *sending = write->data;
    (void)status; // on_read() gets the error too
    free(sending->bytes);
    free(sending);
}

// Takes ownership of the commands. Returns false if they cannot be sent.
static bool send_commands(struct redis *redis, struct resp_commands *commands)
{
    struct sending *sending = commands->has_failed ? NULL : malloc(sizeof *sending);
    if (sending == NULL) {
        resp_commands_free(commands);
        return false;
    }
    const uv_buf_t buffer = {.base = commands->bytes, .len = commands->len};
    *sending = (struct sending){.bytes = commands->bytes};
    sending->write.data = sending;
    redis->unanswered = commands->count;
    await_answer(redis);
    int error = uv_write(&sending->write, &redis->wire->stream, &buffer, 1, on_written);
    *commands = (struct resp_commands){0};
    if (error != 0) {
        free(sending->bytes);
        free(sending);
    }
    return error == 0;
}

bool redis_is_idle(const struct redis *redis)
{
    return redis->state == FREE;
}

bool redis_is_pending(const struct redis *redis)
{
    return redis->state == ASKING;
}

void redis_send(struct redis *redis, struct resp_commands *commands)
{
    redis->state = ASKING;
    if (!send_commands(redis, commands)) {
        fail(redis, "there is no memory, or the connection has ended");
    }
}

static void set_free(struct redis *redis)
{
    redis->state = FREE;
    backoff_reset(&redis->backoff);
    uv_timer_stop(&redis->timer);
}

// --- Replies -------------------------------------------------------------------------------------

static void take_greeting(struct redis *redis, const struct resp_reply *reply)
{
    const char *error = resp_reply_error(reply);
    if (error != NULL) {
        char why[256]; // a copy that stays valid while the connection closes
        snprintf(why, sizeof why, "%s", error);
        fail(redis, why);
    } else if (--redis->unanswered == 0) {
        set_free(redis);
        redis->ops->up(redis->context);
    }
}

static void take_answer(struct redis *redis, const struct resp_reply *reply)
{
    bool is_last = --redis->unanswered == 0;
    if (is_last) {
        set_free(redis);
    } else {
        await_answer(redis);
    }
    redis->ops->answered(redis->context, reply, is_last);
}

static void take(struct redis *redis, const struct resp_reply *reply)
{
    if (redis->state == GREETING) {
        take_greeting(redis, reply);
    } else if (redis->state == ASKING) {
        take_answer(redis, reply);
    } else {
        fail(redis, "it says something that nobody has asked for");
    }
}

// A callback may close the connection.
static void take_all(struct redis *redis)
{
    const struct wire *wire = redis->wire;
    while (redis->wire == wire && redis->replies != NULL) {
        const char *why;
        struct resp_reply *reply = resp_parser_next(redis->replies, &why);
        if (reply == NULL && why == NULL) {
            return;
        }
        if (reply == NULL) {
            char copy[256]; // fail() frees the reader, which may own `why`
            snprintf(copy, sizeof copy, "%s", why);
            fail(redis, copy);
            return;
        }
        take(redis, reply);
        resp_reply_free(reply);
    }
}

static void connect_anew(struct redis *redis);

static void on_read(uv_stream_t *stream, ssize_t len, const uv_buf_t *buffer)
{
    const struct wire *wire = stream->data;
    struct redis *redis = wire->owner;
    (void)buffer;
    if (redis == NULL || len == 0) {
        return;
    }
    if (redis->state == WAITING) { // activity after a timeout
        connect_anew(redis);
    } else if (len < 0) {
        fail(redis, len == UV_EOF ? "it has closed the connection" : uv_strerror((int)len));
    } else {
        resp_parser_feed(redis->replies, wire->bytes, (size_t)len);
        take_all(redis);
    }
}

static void on_room_wanted(uv_handle_t *handle, size_t size, uv_buf_t *buffer)
{
    struct wire *wire = handle->data;
    (void)size;
    *buffer = uv_buf_init(wire->bytes, sizeof wire->bytes);
}

// --- Connecting ----------------------------------------------------------------------------------

// Returns NULL, or an error message that is valid until the next call.
static const char *read_password(const char *path, char password[REDIS_PART_MAX + 1])
{
    static char why[320];
    const char *error = secret_file_read(path, password, REDIS_PART_MAX + 1);
    if (error == NULL) {
        return NULL;
    }
    snprintf(why, sizeof why, "cannot read the password in %s: %s", path, error);
    return why;
}

// Sends AUTH and SELECT where the settings need them.
static void greet(struct redis *redis)
{
    const struct redis_place *place = redis->place;
    char password[REDIS_PART_MAX + 1];
    const char *error = NULL;
    struct resp_commands commands = {0};
    snprintf(password, sizeof password, "%s", place->password);
    if (redis->password_file != NULL) {
        error = read_password(redis->password_file, password);
    }
    if (password[0] != '\0' && place->user[0] != '\0') {
        resp_commands_add_words(&commands, "AUTH", place->user, password, NULL);
    } else if (password[0] != '\0') {
        resp_commands_add_words(&commands, "AUTH", password, NULL);
    }
    explicit_bzero(password, sizeof password);
    if (place->db != 0) {
        char db[12];
        snprintf(db, sizeof db, "%d", place->db);
        resp_commands_add_words(&commands, "SELECT", db, NULL);
    }
    redis->state = GREETING;
    if (error != NULL) {
        resp_commands_free(&commands);
        fail(redis, error);
    } else if (commands.count == 0 && !commands.has_failed) {
        set_free(redis);
        redis->ops->up(redis->context);
    } else if (!send_commands(redis, &commands)) {
        fail(redis, "there is no memory, or the connection has ended");
    }
}

static void on_connected(uv_connect_t *connect, int status)
{
    struct wire *wire = connect->data;
    struct redis *redis = wire->owner;
    if (redis == NULL) {
        return;
    }
    if (status < 0 && redis->next < redis->address_count) {
        hang_up(redis);
        connect_anew(redis); // to the next address
        return;
    }
    if (status < 0 || uv_read_start(&wire->stream, on_room_wanted, on_read) != 0) {
        fail(redis, uv_strerror(status));
        return;
    }
    redis->next = redis->address_count; // the next reconnect resolves the name again
    greet(redis);
}

static void start_connecting(struct redis *redis)
{
    const struct redis_place *place = redis->place;
    struct wire *wire = calloc(1, sizeof *wire);
    redis->replies = resp_parser_new();
    if (wire == NULL || redis->replies == NULL) {
        free(wire);
        fail(redis, "there is no memory");
        return;
    }
    wire->owner = redis;
    wire->connect.data = wire;
    redis->wire = wire;
    redis->state = CONNECTING;
    await_answer(redis);
    if (place->path[0] != '\0') {
        uv_pipe_init(redis->loop, &wire->pipe, 0);
        wire->handle.data = wire;
        uv_pipe_connect(&wire->connect, &wire->pipe, place->path, on_connected);
        return;
    }
    uv_tcp_init(redis->loop, &wire->tcp);
    wire->handle.data = wire;
    const struct sockaddr *to = (const struct sockaddr *)&redis->addresses[redis->next++];
    int error = uv_tcp_connect(&wire->connect, &wire->tcp, to, on_connected);
    if (error != 0) {
        fail(redis, uv_strerror(error));
    }
}

static void on_looked_up(void *context, int error, struct addrinfo *found)
{
    struct redis *redis = context;
    redis->lookup = NULL;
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

static void connect_anew(struct redis *redis)
{
    hang_up(redis);
    uv_timer_stop(&redis->timer);
    if (redis->place->path[0] != '\0' || redis->next < redis->address_count) {
        start_connecting(redis);
        return;
    }
    redis->state = LOOKING_UP;
    redis->lookup =
        resolver_start(redis->loop, redis->place->host, redis->place->port, on_looked_up, redis);
    if (redis->lookup == NULL) {
        fail(redis, "there is no memory, no descriptor or no thread");
    }
}

static void on_pause_over(uv_timer_t *timer)
{
    connect_anew(timer->data);
}

// --- Opening and closing -------------------------------------------------------------------------

struct redis *redis_open(uv_loop_t *loop, const struct redis_place *place,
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
                            .place = place,
                            .password_file = file,
                            .ops = ops,
                            .context = context,
                            .backoff = backoff_make(PAUSE_MS, PAUSE_MAX_MS)};
    uv_timer_init(loop, &redis->timer);
    redis->timer.data = redis;
    uv_timer_start(&redis->timer, on_pause_over, 0, 0);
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
        hang_up(redis);
        resolver_cancel(redis->lookup);
        uv_close((uv_handle_t *)&redis->timer, on_closed);
    }
}
