// SPDX-License-Identifier: MIT
#include "auth.h"

#include "daemon/http/http_endpoint.h"
#include "os/endpoint.h"
#include "os/secret_file.h"

#include <microhttpd.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>

void auth_init(struct auth *auth, const char *endpoint, const struct agent *agent)
{
    *auth = (struct auth){.agent = agent};
    if (!http_endpoint_is_path(endpoint)) {
        snprintf(auth->host, sizeof auth->host, "%.*s", (int)(strrchr(endpoint, ':') - endpoint),
                 endpoint);
    }
}

void auth_default_endpoint(char *endpoint, size_t size, const char *node)
{
    const char *user = getenv("XDG_RUNTIME_DIR");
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

bool auth_admit(const void *context, const struct request *request, struct response *response)
{
    const struct auth *auth = context;
    if (auth->host[0] == '\0') {
        return true;
    }
    const char *host = request_header(request, "Host");
    if (!is_host_allowed(auth, host)) {
        response_error(
            response, 403,
            "the host %s is not allowed (allowed: %s, localhost and the hosts of --allow-host)",
            host, auth->host);
        return false;
    }
    const struct sockaddr *peer = peer_of(request);
    bool only_reads = strcmp(request->method, "GET") == 0;
    bool is_page = only_reads && strcmp(request->path, "/") == 0; // the page prompts for the token
    if (is_page || (only_reads && is_loopback(peer)) ||
        has_token(request, auth->agent->settings->token_file)) {
        return true;
    }
    response_error(response, 401,
                   "%s over TCP needs the header \"Authorization: Bearer TOKEN\", with the token "
                   "from --token-file",
                   only_reads ? "a request from another host" : "a modifying request");
    return false;
}
