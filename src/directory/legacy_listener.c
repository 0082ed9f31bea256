// SPDX-License-Identifier: MIT
// The HTTP listener at which legacy nodes report their UUID and address. These nodes still run an
// older program, the P2P consumer scheduler, instead of actord. A remote client may report only its
// own address.
#include "daemon/agent/module.h"

#include "base/os/clock.h"
#include "base/os/endpoint.h"
#include "daemon/agent/agent.h"
#include "daemon/base/log.h"
#include "daemon/http/server.h"
#include "directory.h"

#include <errno.h>
#include <jansson.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>

enum { CONNECTIONS_MAX = 256 };

struct listener {
    struct agent *agent;
    struct site site;
    struct server *server;
};

static bool is_text(const char *text, size_t limit)
{
    size_t len = 0;
    while (text != NULL && len <= limit && (unsigned char)text[len] >= ' ' && text[len] != 0x7f) {
        len++;
    }
    return text != NULL && text[len] == '\0' && len > 0 && len <= limit;
}

static bool is_loopback(const char *ip)
{
    return strncmp(ip, "127.", 4) == 0 || strcmp(ip, "::1") == 0;
}

// Returns the IP address to record for the client, or NULL after setting an error response. Only a
// client on loopback, such as a proxy, may report another address than its own.
static const char *find_ip(const char *reported, const char *client_ip, struct response *response)
{
    if (reported != NULL && !endpoint_is_ip(reported)) {
        response_error(response, 400, "\"ip\" must be an IP address, or be omitted");
        return NULL;
    }
    if (is_loopback(client_ip) || reported == NULL || strcmp(reported, client_ip) == 0) {
        return reported != NULL ? reported : client_ip;
    }
    response_error(response, 403, "a request from %s may report only its own source address",
                   client_ip);
    return NULL;
}

static void post_address(void *context, const struct request *request, struct response *response)
{
    const struct listener *listener = context;
    struct agent_group *group = agent_next_group(listener->agent, NULL);
    char client_ip[INET6_ADDRSTRLEN];
    json_t *body = json_loadb(request->body, request->body_len, 0, NULL);
    const char *uuid = json_string_value(json_object_get(body, "uuid"));
    request_client_ip(request, client_ip);
    const char *ip = find_ip(json_string_value(json_object_get(body, "ip")), client_ip, response);
    if (!is_text(uuid, 64)) {
        response_error(
            response, 400,
            "the body must be {\"uuid\": TEXT, \"ip\": ADDRESS}, with 1 to 64 bytes of text");
    } else if (ip != NULL && group != NULL &&
               directory_touch_caller(group->directory, uuid, ip, clock_realtime_ms(),
                                      clock_boottime_ns() / NS_PER_MS)) {
        CALL_MODULES(listener->agent, directory_changed, group);
    }
    json_decref(body);
}

static const struct route routes[] = {{"POST", "/sync", post_address},
                                      {"POST", "/ip", post_address}};

static enum status open_listener(struct agent *agent, void **self)
{
    const char *endpoint = agent->settings->sync_listen;
    char cause[256];
    struct listener *listener = endpoint != NULL ? calloc(1, sizeof *listener) : NULL;
    if (listener == NULL) {
        return endpoint != NULL ? STATUS_ERROR : STATUS_OK;
    }
    listener->agent = agent;
    listener->site = (struct site){.routes = routes,
                                   .route_count = sizeof routes / sizeof *routes,
                                   .context = listener,
                                   .connections_max = CONNECTIONS_MAX};
    int error = server_open(&listener->server, actor_link_loop(agent->link), endpoint,
                            &listener->site, cause, sizeof cause);
    if (error != 0) {
        log_printf(ACTOR_LOG_ERROR, "--sync-listen %s: %s", endpoint, cause);
        free(listener);
        return error == -EINVAL ? STATUS_USAGE : STATUS_ERROR;
    }
    *self = listener;
    return STATUS_OK;
}

static void stop(void *self)
{
    struct listener *listener = self;
    server_close(listener->server);
}

const struct module legacy_listener_module = {.open = open_listener, .stop = stop, .free = free};
