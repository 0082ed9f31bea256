// SPDX-License-Identifier: MIT
// An HTTP server (libmicrohttpd) with a route table, on the agent's libuv event loop. All functions
// run in the loop's thread.
#ifndef DAEMON_SERVER_H
#define DAEMON_SERVER_H

#include <stdbool.h>
#include <stddef.h>

enum { REQUEST_MAX_BYTES = 65536 };

struct server;
struct page;   // daemon/page/page.h
struct stream; // stream.h
struct uv_loop_s;
struct MHD_Connection;

struct request { // valid only during the handler call
    struct MHD_Connection *connection;
    const char *method; // HEAD is reported as GET
    const char *path;
    size_t route;     // the position of the matching route in the site's table
    char part[72];    // the path segment that matched the route's *
    const char *body; // NUL-terminated
    size_t body_len;
};

struct response {
    unsigned status;         // default: 200
    const char *type;        // Content-Type; NULL: JSON
    char *body;              // from malloc(), freed by the server; NULL: "{}"
    struct stream *stream;   // a streamed response, or NULL
    const struct page *page; // a cacheable HTML page; status 304 omits the body
};

typedef void route_handler_fn(void *context, const struct request *request,
                              struct response *response);

struct route {
    const char *method; // GET serves HEAD as well
    const char *path;   // * matches one path segment
    route_handler_fn *serve;
};

struct site {
    const struct route *routes;
    size_t route_count;
    // Runs before routing. To reject a request, fills in `response` and returns false. May be NULL.
    bool (*admit)(const void *context, const struct request *request, struct response *response);
    const void *admit_context;
    void *context;
    unsigned connections_max;
    bool evicts_idle;         // at the limit, a new connection evicts the longest-idle connection
    bool takes_large_headers; // up to 32 kB, as from a single sign-on proxy
};

// Return a header or a query parameter, or NULL if absent.
const char *request_header(const struct request *request, const char *name);
const char *request_query(const struct request *request, const char *name);

// Whether the query has this parameter, with another value than 0.
bool request_has_flag(const struct request *request, const char *name);

// Writes the client's IP address to `ip`, a buffer of INET6_ADDRSTRLEN; "" for a Unix socket.
void request_client_ip(const struct request *request, char *ip);

// Sets an error response with the body {"error": MESSAGE}.
__attribute__((format(printf, 3, 4))) void response_error(struct response *response,
                                                          unsigned status, const char *format, ...);

// Listens on an endpoint (http_endpoint.h). Returns 0 or an error of http_endpoint_listen(). `site`
// must outlive the server.
int server_open(struct server **server, struct uv_loop_s *loop, const char *endpoint,
                const struct site *site, char *message, size_t message_size);

// The same for a socket that listens already, which the server then owns. It removes no file.
int server_adopt(struct server **server, struct uv_loop_s *loop, int fd, const struct site *site,
                 char *message, size_t message_size);

// Closes all connections: ends the event streams, breaks off unfinished responses, and serves no
// further request. The server is freed in the next loop iteration. Accepts NULL.
void server_close(struct server *server);

#endif
