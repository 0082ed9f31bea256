// SPDX-License-Identifier: MIT
#include "auth.h"

#include "base/format/url.h"
#include "base/os/endpoint.h"
#include "base/os/path.h"
#include "base/os/secret_file.h"
#include "daemon/http/http_endpoint.h"

#include <microhttpd.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>

enum { HTTP_PORT = 80 };

void auth_init(struct auth *auth, const char *endpoint, const struct agent *agent)
{
    *auth = (struct auth){.agent = agent};
    snprintf(auth->endpoint, sizeof auth->endpoint, "%s", endpoint);
    if (!http_endpoint_is_path(endpoint)) {
        snprintf(auth->host, sizeof auth->host, "%.*s", (int)(strrchr(endpoint, ':') - endpoint),
                 endpoint);
    }
}

void auth_default_endpoint(char *endpoint, size_t size, const char *node)
{
    const char *user = path_from_variable("XDG_RUNTIME_DIR");
    char directory[200];
    snprintf(directory, sizeof directory, "%s/actord", user != NULL ? user : "/run");
    mkdir(directory, 0750); // a failure is reported when the socket is bound
    snprintf(endpoint, size, "%s/%s.sock", directory, node);
}

// --- Host ----------------------------------------------------------------------------------------

// Whether a Host header, "HOST[:PORT]", names `host`.
static bool is_host(const char *header, const char *host)
{
    size_t len = strlen(host);
    return strncasecmp(header, host, len) == 0 && (header[len] == '\0' || header[len] == ':');
}

// Blocks DNS rebinding: a request from a foreign web page carries that site's name as its Host. A
// missing header is allowed, because browsers always send the header.
static bool is_host_allowed(const struct auth *auth, const char *header)
{
    const struct settings *settings = auth->agent->settings;
    bool is_allowed = header == NULL || is_host(header, auth->host) ||
                      is_host(header, "localhost") || is_host(header, "127.0.0.1") ||
                      is_host(header, "[::1]");
    for (int i = 0; i < settings->allowed_host_count && !is_allowed; i++) {
        is_allowed = is_host(header, settings->allowed_hosts[i]);
    }
    return is_allowed;
}

// --- Token ---------------------------------------------------------------------------------------

static bool is_loopback(const struct sockaddr *address)
{
    return (address->sa_family == AF_INET || address->sa_family == AF_INET6) &&
           endpoint_is_local(address);
}

// Compares in a time that does not depend on where the strings differ.
static bool equal_constant_time(const char *a, const char *b)
{
    size_t a_len = strlen(a), b_len = strlen(b);
    unsigned char differs = a_len != b_len;
    for (size_t i = 0; i < a_len && b_len > 0; i++) {
        differs |= (unsigned char)(a[i] ^ b[i % b_len]);
    }
    return differs == 0;
}

// Reads the file, which may be NULL, for every request, so that the token can change at run time.
static bool has_token(const struct request *request, const char *file)
{
    static const char scheme[] = "Bearer ";
    const char *header = request_header(request, "Authorization");
    char token[SECRET_MAX];
    bool is_valid = header != NULL && strncasecmp(header, scheme, sizeof scheme - 1) == 0 &&
                    file != NULL && secret_file_read_token(file, SECRET_NO_WAIT, token) == NULL &&
                    equal_constant_time(header + sizeof scheme - 1, token);
    explicit_bzero(token, sizeof token);
    return is_valid;
}

// --- Admission -----------------------------------------------------------------------------------

static const struct sockaddr *peer_of(const struct request *request)
{
    return MHD_get_connection_info(request->connection, MHD_CONNECTION_INFO_CLIENT_ADDRESS)
        ->client_addr;
}

bool auth_may_change(const struct agent *agent, const struct request *request)
{
    const struct sockaddr *peer = peer_of(request);
    return (peer != NULL && peer->sa_family == AF_UNIX) ||
           has_token(request, agent->settings->token_file);
}

static bool check_host(const struct auth *auth, const struct request *request,
                       struct response *response)
{
    const char *host = request_header(request, "Host");
    bool is_allowed = is_host_allowed(auth, host);
    if (!is_allowed) {
        response_error(
            response, 403,
            "the host %s is not allowed (allowed: %s, localhost and the hosts of --allow-host)",
            host, auth->host);
    }
    return is_allowed;
}

// Whether a browser may have sent the request straight to a listener on loopback. A reverse proxy
// passes on a Host with its own port.
static bool is_direct_on_loopback(const struct request *request)
{
    struct endpoint own = {.len = sizeof own.address};
    struct MHD_Daemon *server =
        MHD_get_connection_info(request->connection, MHD_CONNECTION_INFO_DAEMON)->daemon;
    const int fd = MHD_get_daemon_info(server, MHD_DAEMON_INFO_LISTEN_FD)->listen_fd;
    const char *host = request_header(request, "Host");
    if (host == NULL || getsockname(fd, &own.any, &own.len) != 0 || !is_loopback(&own.any)) {
        return false;
    }
    const int port = url_split_authority(host, strlen(host)).port;
    const in_port_t own_port = own.any.sa_family == AF_INET ? own.v4.sin_port : own.v6.sin6_port;
    return (port != 0 ? port : HTTP_PORT) == ntohs(own_port);
}

// The Host header matters only if the client is trusted for being local: a foreign web page has no
// token, and a listener that other hosts can reach has nothing to protect.
static bool admit_read(const struct auth *auth, const struct request *request,
                       struct response *response)
{
    const struct settings *settings = auth->agent->settings;
    bool is_for_status =
        settings->status_listen != NULL && strcmp(settings->status_listen, auth->endpoint) == 0;
    if (has_token(request, settings->read_token_file) || has_token(request, settings->token_file)) {
        return true;
    }
    if (is_for_status && settings->read_token_file == NULL) {
        return !is_direct_on_loopback(request) || check_host(auth, request, response);
    }
    if (!is_for_status && is_loopback(peer_of(request))) {
        return check_host(auth, request, response);
    }
    if (strcmp(request->path, "/") == 0) {
        return true; // the page prompts for the token
    }
    response_error(response, 401,
                   "%s needs the header \"Authorization: Bearer TOKEN\", with the token from "
                   "--read-token-file or --token-file",
                   is_for_status ? "this port" : "a request from another host");
    return false;
}

static bool admit_change(const struct auth *auth, const struct request *request,
                         struct response *response)
{
    const struct settings *settings = auth->agent->settings;
    if (has_token(request, settings->token_file)) {
        return true;
    }
    if (has_token(request, settings->read_token_file)) {
        response_error(response, 403,
                       "this token allows only reading; a change needs that of --token-file");
    } else {
        response_error(response, 401,
                       "a modifying request over TCP needs the header \"Authorization: Bearer "
                       "TOKEN\", with the token from --token-file");
    }
    return false;
}

bool auth_admit(const void *context, const struct request *request, struct response *response)
{
    const struct auth *auth = context;
    if (auth->host[0] == '\0') {
        return true;
    }
    return strcmp(request->method, "GET") == 0
               ? admit_read(auth, request, response)
               : check_host(auth, request, response) && admit_change(auth, request, response);
}
