// SPDX-License-Identifier: MIT
#include "server.h"

#include "base/os/endpoint.h"
#include "daemon/page/page.h"
#include "http_endpoint.h"
#include "stream.h"

#include <arpa/inet.h>
#include <errno.h>
#include <jansson.h>
#include <microhttpd.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include <uv.h>

// Limits per connection: memory, idle time, and the time between two responses. SLOW_CHECK_MS is
// the interval of the check for slow clients.
enum {
    CONNECTION_BYTES = 16384,
    // libmicrohttpd reads the headers into one half of this memory, and copies cookies to the
    // other.
    LARGE_CONNECTION_BYTES = 81920,
    IDLE_TIMEOUT_S = 30,
    RESPONSE_INTERVAL_MAX_MS = 60000,
    SLOW_CHECK_MS = 5000
};

// An oversized body is read and discarded up to BODY_MAX_BYTES, so that the client receives the
// error response. Up to SPARE_CONNECTIONS connections beyond the limit are accepted while evicted
// connections are closing.
enum { BODY_MAX_BYTES = 4 << 20, SPARE_CONNECTIONS = 64 };
// Watching for a disconnect takes eight system calls, so a withheld response is watched only if it
// is still pending at a check that follows within this time.
enum { WATCH_DELAY_MS = 50 };
enum { ALLOW_BYTES = 64 };    // holds all methods of one path
enum { FLUSH_RUNS_MAX = 10 }; // maximum calls of MHD_run() to flush streams on close

struct connection {
    struct connection *next;
    int fd;
    struct stream *stream; // NULL: the response is not streamed
    bool is_withheld;      // `stream` is buffered until complete, and freed with the request
    bool has_events;       // `stream` is an event stream, which is complete after any event
    bool is_evicted;
    uint64_t responded_ms; // time of the last response, or when the connection was accepted
    size_t body_len;       // body bytes received for the current request
    char *body;
};

struct server {
    struct MHD_Daemon *daemon;
    uv_poll_t poll;
    uv_timer_t timer;       // for libmicrohttpd's timeouts
    uv_timer_t slow_timer;  // checks for slow clients while connections exist
    uv_timer_t watch_timer; // see WATCH_DELAY_MS
    int open_handles;
    struct connection *connections;
    unsigned connection_count;
    bool must_run_again; // the current MHD_run() has closed a connection, or written to a stream
    bool is_closing;
    const struct site *site;
    char endpoint[108];
};

// --- Responses -----------------------------------------------------------------------------------

const char *request_header(const struct request *request, const char *name)
{
    return MHD_lookup_connection_value(request->connection, MHD_HEADER_KIND, name);
}

const char *request_query(const struct request *request, const char *name)
{
    return MHD_lookup_connection_value(request->connection, MHD_GET_ARGUMENT_KIND, name);
}

bool request_has_flag(const struct request *request, const char *name)
{
    const char *value = request_query(request, name);
    return value != NULL && strcmp(value, "0") != 0;
}

void request_client_ip(const struct request *request, char *ip)
{
    const struct sockaddr *from =
        MHD_get_connection_info(request->connection, MHD_CONNECTION_INFO_CLIENT_ADDRESS)
            ->client_addr;
    const struct sockaddr_in6 *v6 = (const struct sockaddr_in6 *)from;
    if (from->sa_family == AF_INET6 && IN6_IS_ADDR_V4MAPPED(&v6->sin6_addr)) {
        inet_ntop(AF_INET, v6->sin6_addr.s6_addr + 12, ip, INET6_ADDRSTRLEN);
    } else {
        endpoint_format_ip(from, ip);
    }
}

void response_error(struct response *response, unsigned status, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    json_t *message = json_vsprintf(format, args);
    va_end(args);
    json_t *error =
        json_pack("{s:o}", "error",
                  message != NULL ? message : json_string("the request is not valid UTF-8"));
    free(response->body);
    response->status = status;
    response->body = json_dumps(error, 0);
    json_decref(error);
}

static void wake(void *context);

static struct MHD_Response *make_response(struct response *response)
{
    if (response->stream != NULL) {
        return stream_response(response->stream);
    }
    if (response->page != NULL) {
        size_t len = response->status == MHD_HTTP_OK ? response->page->len : 0;
        return MHD_create_response_from_buffer(len, (void *)response->page->html,
                                               MHD_RESPMEM_PERSISTENT);
    }
    if (response->body == NULL) {
        return MHD_create_response_from_buffer(2, (void *)"{}", MHD_RESPMEM_PERSISTENT);
    }
    return MHD_create_response_from_buffer(strlen(response->body), response->body,
                                           MHD_RESPMEM_MUST_FREE);
}

static void add_headers(struct MHD_Response *mhd_response, const struct response *response)
{
    const struct page *page = response->page;
    const char *type = page != NULL             ? "text/html; charset=utf-8"
                       : response->type != NULL ? response->type
                                                : "application/json";
    MHD_add_response_header(mhd_response, MHD_HTTP_HEADER_CONTENT_TYPE, type);
    MHD_add_response_header(mhd_response, MHD_HTTP_HEADER_CACHE_CONTROL,
                            page != NULL ? "no-cache" : "no-store");
    if (page != NULL) {
        MHD_add_response_header(mhd_response, MHD_HTTP_HEADER_ETAG, page->etag);
        MHD_add_response_header(mhd_response, "Content-Security-Policy", page->policy);
        MHD_add_response_header(mhd_response, "Referrer-Policy", "no-referrer");
    }
}

static enum MHD_Result send_response(struct MHD_Connection *connection, struct response *response,
                                     const char *allow)
{
    struct MHD_Response *mhd_response = make_response(response);
    if (mhd_response == NULL) {
        free(response->body);
        return MHD_NO;
    }
    add_headers(mhd_response, response);
    if (allow[0] != '\0') {
        MHD_add_response_header(mhd_response, MHD_HTTP_HEADER_ALLOW, allow);
    }
    enum MHD_Result queued = MHD_queue_response(connection, response->status, mhd_response);
    MHD_destroy_response(mhd_response);
    return queued;
}

// --- Routes --------------------------------------------------------------------------------------

// Whether `path` matches `route`. The segment that matches * is copied to `part`.
static bool matches(const char *route, const char *path, char *part, size_t size)
{
    const char *star = strchr(route, '*');
    size_t head = star != NULL ? (size_t)(star - route) : strlen(route);
    part[0] = '\0';
    if (star == NULL) {
        return strcmp(route, path) == 0;
    }
    if (strncmp(route, path, head) != 0) {
        return false;
    }
    size_t len = strcspn(path + head, "/");
    if (len == 0 || len >= size || strcmp(star + 1, path + head + len) != 0) {
        return false;
    }
    memcpy(part, path + head, len);
    part[len] = '\0';
    return true;
}

static void respond_not_found(const struct site *site, struct response *response)
{
    char *paths = NULL;
    size_t len;
    FILE *file = open_memstream(&paths, &len);
    for (size_t i = 0; file != NULL && i < site->route_count; i++) {
        if (i == 0 || strcmp(site->routes[i].path, site->routes[i - 1].path) != 0) {
            fprintf(file, "%s%s", i > 0 ? ", " : "; the paths are ", site->routes[i].path);
        }
    }
    bool is_listed = file != NULL && fclose(file) == 0;
    response_error(response, MHD_HTTP_NOT_FOUND, "no such path%s", is_listed ? paths : "");
    free(paths);
}

// Dispatches a request. For a 405 response, writes the value of the Allow header to `allow`, which
// is empty otherwise.
static void serve(const struct site *site, struct request *request, struct response *response,
                  char allow[ALLOW_BYTES])
{
    for (size_t i = 0; i < site->route_count; i++) {
        const struct route *route = &site->routes[i];
        if (!matches(route->path, request->path, request->part, sizeof request->part)) {
            continue;
        }
        if (strcmp(route->method, request->method) == 0) {
            allow[0] = '\0';
            request->route = i;
            route->serve(site->context, request, response);
            return;
        }
        size_t len = strlen(allow);
        snprintf(allow + len, ALLOW_BYTES - len, "%s%s", len > 0 ? ", " : "",
                 strcmp(route->method, "GET") == 0 ? "GET, HEAD" : route->method);
    }
    if (allow[0] != '\0') {
        response_error(response, MHD_HTTP_METHOD_NOT_ALLOWED, "method not allowed; use %s", allow);
    } else {
        respond_not_found(site, response);
    }
}

// --- Requests ------------------------------------------------------------------------------------

static struct connection *connection_of(struct MHD_Connection *connection)
{
    return MHD_get_connection_info(connection, MHD_CONNECTION_INFO_SOCKET_CONTEXT)->socket_context;
}

static void clear_body(struct connection *state)
{
    free(state->body);
    state->body = NULL;
    state->body_len = 0;
}

// Appends to the request body. Bytes beyond REQUEST_MAX_BYTES are counted but not stored.
static enum MHD_Result append_body(struct connection *state, const char *bytes, size_t len)
{
    size_t all = state->body_len + len;
    char *body = all <= REQUEST_MAX_BYTES ? realloc(state->body, all + 1) : NULL;
    if (body != NULL) {
        memcpy(body + state->body_len, bytes, len);
        body[all] = '\0';
        state->body = body;
    }
    state->body_len = all;
    return all <= BODY_MAX_BYTES ? MHD_YES : MHD_NO;
}

// Sends a buffered response if it is complete, and otherwise suspends the connection. libmicrohttpd
// calls on_request() again when the connection resumes.
static enum MHD_Result respond_when_complete(struct MHD_Connection *connection)
{
    struct stream *stream = connection_of(connection)->stream;
    struct response response = {.status = stream_status(stream), .stream = stream};
    return stream_await_end(response.stream) ? MHD_YES : send_response(connection, &response, "");
}

static void watch_withheld(uv_timer_t *timer)
{
    const struct server *server = timer->data;
    for (struct connection *each = server->connections; each != NULL; each = each->next) {
        if (each->is_withheld) {
            stream_watch(each->stream, timer->loop);
        }
    }
}

static void attach_stream(struct server *server, struct MHD_Connection *connection)
{
    struct connection *state = connection_of(connection);
    stream_attach(state->stream, connection, wake, server);
    state->is_withheld = stream_is_withheld(state->stream);
    if (!state->is_withheld) {
        stream_watch(state->stream, server->timer.loop);
    } else if (!uv_is_active((uv_handle_t *)&server->watch_timer)) {
        uv_timer_start(&server->watch_timer, watch_withheld, WATCH_DELAY_MS, 0);
    }
}

static enum MHD_Result respond(struct server *server, struct MHD_Connection *connection,
                               const char *path, const char *method)
{
    struct connection *state = connection_of(connection);
    const struct site *site = server->site;
    struct response response = {.status = MHD_HTTP_OK};
    struct request request = {
        .connection = connection,
        .method = strcmp(method, "HEAD") == 0 ? "GET" : method,
        .path = path,
        .body = state->body != NULL ? state->body : "",
        .body_len = state->body_len,
    };
    char allow[ALLOW_BYTES] = "";
    if (state->body_len > REQUEST_MAX_BYTES) {
        response_error(&response, MHD_HTTP_CONTENT_TOO_LARGE,
                       "the request body is larger than %d bytes", REQUEST_MAX_BYTES);
    } else if (site->admit == NULL || site->admit(site->admit_context, &request, &response)) {
        serve(site, &request, &response, allow);
    }
    clear_body(state);
    state->stream = response.stream;
    state->has_events = response.type != NULL && strcmp(response.type, "text/event-stream") == 0;
    if (state->stream != NULL) {
        attach_stream(server, connection);
    }
    return state->is_withheld ? respond_when_complete(connection)
                              : send_response(connection, &response, allow);
}

// Whether to reject an oversized request before its body arrives: the client is waiting for 100
// Continue (RFC 9110 10.1.1), or the body is too long to discard.
static bool is_rejected_early(struct MHD_Connection *connection)
{
    const char *length =
        MHD_lookup_connection_value(connection, MHD_HEADER_KIND, MHD_HTTP_HEADER_CONTENT_LENGTH);
    const char *expects =
        MHD_lookup_connection_value(connection, MHD_HEADER_KIND, MHD_HTTP_HEADER_EXPECT);
    return length != NULL &&
           strtoull(length, NULL, 10) > (expects != NULL ? REQUEST_MAX_BYTES : BODY_MAX_BYTES);
}

// Called once after the headers, once for each part of the body, and finally for the response.
static enum MHD_Result on_request(void *context, struct MHD_Connection *connection,
                                  const char *path, const char *method, const char *version,
                                  const char *body, size_t *body_len, void **request_context)
{
    const struct server *server = context;
    struct connection *state = connection_of(connection);
    (void)version;
    if (state == NULL) {
        return MHD_NO;
    }
    if (state->is_withheld) {
        return respond_when_complete(connection);
    }
    // A new request could suspend its connection, and MHD_stop_daemon() would then abort.
    if (server->is_closing) {
        return MHD_NO;
    }
    if (*request_context == NULL) {
        *request_context = context;
        clear_body(state);
        state->body_len = is_rejected_early(connection) ? REQUEST_MAX_BYTES + 1 : 0;
        return state->body_len == 0 ? MHD_YES : respond(context, connection, path, method);
    }
    if (*body_len > 0) {
        enum MHD_Result result = append_body(state, body, *body_len);
        *body_len = 0;
        return result;
    }
    return respond(context, connection, path, method);
}

static void on_completed(void *context, struct MHD_Connection *connection, void **request_context,
                         enum MHD_RequestTerminationCode code)
{
    const struct server *server = context;
    struct connection *state = connection_of(connection);
    (void)request_context;
    (void)code;
    if (state != NULL) {
        state->responded_ms = uv_now(server->timer.loop);
        if (state->is_withheld) {
            stream_free(state->stream);
        }
        state->stream = NULL;
        state->is_withheld = false;
    }
}

// --- Connections ---------------------------------------------------------------------------------

// Closes connections that trickle bytes: such a client avoids the idle timeout, but never completes
// a request.
static void close_slow_connections(uv_timer_t *slow_timer)
{
    const struct server *server = slow_timer->data;
    uint64_t now_ms = uv_now(slow_timer->loop);
    for (struct connection *each = server->connections; each != NULL; each = each->next) {
        if (each->stream == NULL && now_ms - each->responded_ms > RESPONSE_INTERVAL_MAX_MS) {
            shutdown(each->fd, SHUT_RDWR);
        }
    }
    if (server->connections == NULL) {
        uv_timer_stop(slow_timer);
    }
}

static void evict_idlest(const struct server *server)
{
    struct connection *idlest = NULL;
    for (struct connection *each = server->connections->next; each != NULL; each = each->next) {
        bool is_evictable = each->stream == NULL && !each->is_evicted;
        if (is_evictable && (idlest == NULL || each->responded_ms <= idlest->responded_ms)) {
            idlest = each;
        }
    }
    if (idlest != NULL) {
        idlest->is_evicted = true;
        shutdown(idlest->fd, SHUT_RDWR);
    }
}

static void add_connection(struct server *server, struct MHD_Connection *connection,
                           void **socket_context)
{
    struct connection *state = malloc(sizeof *state);
    if (state != NULL) {
        *state = (struct connection){
            .next = server->connections,
            .fd =
                MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd,
            .responded_ms = uv_now(server->timer.loop),
        };
        server->connections = state;
        if (++server->connection_count > server->site->connections_max) {
            evict_idlest(server);
        }
        if (!uv_is_active((uv_handle_t *)&server->slow_timer)) {
            uv_timer_start(&server->slow_timer, close_slow_connections, SLOW_CHECK_MS,
                           SLOW_CHECK_MS);
        }
    }
    *socket_context = state;
}

static void remove_connection(struct server *server, struct connection *state)
{
    struct connection **at = &server->connections;
    server->must_run_again = true;
    while (*at != NULL && *at != state) {
        at = &(*at)->next;
    }
    if (*at != NULL) {
        *at = state->next;
        server->connection_count--;
        free(state->body);
        free(state);
    }
}

static void on_connection(void *context, struct MHD_Connection *connection, void **socket_context,
                          enum MHD_ConnectionNotificationCode code)
{
    if (code == MHD_CONNECTION_NOTIFY_STARTED) {
        add_connection(context, connection, socket_context);
    } else {
        remove_connection(context, *socket_context);
        *socket_context = NULL;
    }
}

// --- The loop ------------------------------------------------------------------------------------

static void run(struct server *server);

static void on_timer(uv_timer_t *timer)
{
    run(timer->data);
}

static void on_readable(uv_poll_t *poll, int status, int events)
{
    (void)status;
    (void)events;
    run(poll->data);
}

static void run(struct server *server)
{
    MHD_UNSIGNED_LONG_LONG wait_ms = 0;
    server->must_run_again = false;
    MHD_run(server->daemon);
    // At its connection limit libmicrohttpd stops polling the listening socket, and resumes only at
    // the start of a later run. With all clients gone, no event would cause that run.
    if (server->must_run_again || MHD_get_timeout(server->daemon, &wait_ms) == MHD_YES) {
        uv_timer_start(&server->timer, on_timer, wait_ms, 0);
    } else {
        uv_timer_stop(&server->timer);
    }
}

// Schedules a call of MHD_run(), because libmicrohttpd does not notice new data in a stream.
static void wake(void *context)
{
    struct server *server = context;
    server->must_run_again = true;
    uv_timer_start(&server->timer, on_timer, 0, 0);
}

// --- Opening and closing -------------------------------------------------------------------------

// Keeps libmicrohttpd from logging client disconnects to standard error.
static void ignore_line(void *context, const char *format, va_list args)
{
    (void)context;
    (void)format;
    (void)args;
}

// Starts libmicrohttpd on the listening socket `fd`, which MHD_stop_daemon() later closes.
static struct MHD_Daemon *start_daemon(struct server *server, int fd)
{
    return MHD_start_daemon(
        MHD_USE_EPOLL | MHD_USE_ERROR_LOG | MHD_ALLOW_SUSPEND_RESUME, 0, NULL, NULL, on_request,
        server, MHD_OPTION_EXTERNAL_LOGGER, ignore_line, NULL, MHD_OPTION_LISTEN_SOCKET, fd,
        MHD_OPTION_CONNECTION_LIMIT,
        server->site->connections_max + (server->site->evicts_idle ? SPARE_CONNECTIONS : 0),
        MHD_OPTION_CONNECTION_MEMORY_LIMIT,
        (size_t)(server->site->takes_large_headers ? LARGE_CONNECTION_BYTES : CONNECTION_BYTES),
        MHD_OPTION_CONNECTION_TIMEOUT, (unsigned)IDLE_TIMEOUT_S, MHD_OPTION_NOTIFY_COMPLETED,
        on_completed, server, MHD_OPTION_NOTIFY_CONNECTION, on_connection, server, MHD_OPTION_END);
}

static void watch(struct server *server, uv_loop_t *loop)
{
    int fd = MHD_get_daemon_info(server->daemon, MHD_DAEMON_INFO_EPOLL_FD)->epoll_fd;
    uv_timer_init(loop, &server->timer);
    uv_timer_init(loop, &server->slow_timer);
    uv_timer_init(loop, &server->watch_timer);
    uv_poll_init(loop, &server->poll, fd);
    server->timer.data = server->slow_timer.data = server->watch_timer.data = server->poll.data =
        server;
    server->open_handles = 4;
    uv_poll_start(&server->poll, UV_READABLE, on_readable);
}

int server_adopt(struct server **result, uv_loop_t *loop, int fd, const struct site *site,
                 char *message, size_t message_size)
{
    struct server *server = calloc(1, sizeof *server);
    if (server != NULL) {
        server->site = site;
        server->daemon = start_daemon(server, fd);
    }
    if (server == NULL || server->daemon == NULL) {
        snprintf(message, message_size, "cannot start the HTTP server: %s", strerror(errno));
        free(server);
        close(fd);
        return -EIO;
    }
    watch(server, loop);
    *result = server;
    return 0;
}

int server_open(struct server **result, uv_loop_t *loop, const char *endpoint,
                const struct site *site, char *message, size_t message_size)
{
    int fd = http_endpoint_listen(endpoint, message, message_size);
    if (fd < 0) {
        return fd;
    }
    int error = server_adopt(result, loop, fd, site, message, message_size);
    if (error == 0 && http_endpoint_is_path(endpoint)) {
        snprintf((*result)->endpoint, sizeof(*result)->endpoint, "%s", endpoint);
    }
    return error;
}

static void on_handle_closed(uv_handle_t *handle)
{
    struct server *server = handle->data;
    if (--server->open_handles == 0) {
        free(server);
    }
}

// Returns whether there was a stream.
static bool end_streams(const struct server *server)
{
    bool has_stream = false;
    for (const struct connection *each = server->connections; each != NULL; each = each->next) {
        if (each->stream == NULL) {
            continue;
        }
        has_stream = true;
        if (each->has_events) {
            stream_end(each->stream);
        } else {
            // A proper end would pass an empty or partial body off as the result.
            stream_drop_if_unfinished(each->stream);
        }
    }
    return has_stream;
}

// Ends all streams and sends their remaining data, which may take several calls of MHD_run().
// libmicrohttpd cannot be stopped while a connection is suspended.
static void finish_streams(const struct server *server)
{
    for (int runs = 0; runs < FLUSH_RUNS_MAX && end_streams(server); runs++) {
        MHD_run(server->daemon);
    }
}

void server_close(struct server *server)
{
    if (server != NULL) {
        server->is_closing = true;
        http_endpoint_remove(server->endpoint);
        finish_streams(server);
        uv_close((uv_handle_t *)&server->timer, on_handle_closed);
        uv_close((uv_handle_t *)&server->slow_timer, on_handle_closed);
        uv_close((uv_handle_t *)&server->watch_timer, on_handle_closed);
        uv_close((uv_handle_t *)&server->poll, on_handle_closed);
        MHD_stop_daemon(server->daemon);
    }
}
