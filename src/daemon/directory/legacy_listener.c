// SPDX-License-Identifier: MIT
// The listener for legacy nodes, which still run the P2P consumer scheduler and report their UUID
// and address through its API. A remote client may report only its own address.
#include "daemon/agent/module.h"

#include "daemon/agent/agent.h"
#include "daemon/base/log.h"
#include "daemon/http/server.h"
#include "directory.h"
#include "os/clock.h"
#include "os/endpoint.h"

#include <errno.h>
#include <jansson.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>

enum { CONNECTIONS_MAX = 256 };

struct port {
    struct agent *agent;
    struct site site;
    struct server *server;
};

static bool is_text(const char *text, size_t most)
{
    size_t len = 0;
    while (text != NULL && len <= most && (unsigned char)text[len] >= ' ' && text[len] != 0x7f) {
        len++;
    }
    return text != NULL && text[len] == '\0' && len > 0 && len <= most;
}

static bool is_loopback(const char *ip)
{
    return strncmp(ip, "127.", 4) == 0 || strcmp(ip, "::1") == 0;
}

// A client on loopback, such as a proxy, may report any address.
static const char *find_ip(const char *told, const char *caller, struct response *response)
{
    if (told != NULL && !endpoint_is_ip(told)) {
        response_error(response, 400, "\"ip\" must be an IP address, or be left out");
        return NULL;
    }
    if (is_loopback(caller) || told == NULL || strcmp(told, caller) == 0) {
        return told != NULL ? told : caller;
    }
    response_error(response, 403, "this call comes from %s, and can tell no other address", caller);
    return NULL;
}

static void hear(void *context, const struct request *request, struct response *response)
{
    const struct port *port = context;
    struct agent_group *group = agent_next_group(port->agent, NULL);
    char caller[INET6_ADDRSTRLEN];
    json_t *body = json_loadb(request->body, request->body_len, 0, NULL);
    const char *uuid = json_string_value(json_object_get(body, "uuid"));
    request_client_ip(request, caller);
    const char *ip = find_ip(json_string_value(json_object_get(body, "ip")), caller, response);
    if (!is_text(uuid, 64)) {
        response_error(
            response, 400,
            "the body must be {\"uuid\": TEXT, \"ip\": ADDRESS}, with 1 to 64 bytes of text");
    } else if (ip != NULL && group != NULL &&
               directory_touch_legacy(group->directory, uuid, ip, clock_realtime_ms(),
                                      clock_boottime_ns() / NS_PER_MS)) {
        port->agent->directory_changed(group);
    }
    json_decref(body);
}

static const struct route routes[] = {{"POST", "/sync", hear}, {"POST", "/ip", hear}};

static enum status open_port(struct agent *agent, void **self)
{
    const char *place = agent->settings->sync_listen;
    char why[256];
    struct port *port = place != NULL ? calloc(1, sizeof *port) : NULL;
    if (port == NULL) {
        return place != NULL ? STATUS_ERROR : STATUS_OK;
    }
    port->agent = agent;
    port->site = (struct site){.routes = routes,
                               .route_count = sizeof routes / sizeof *routes,
                               .context = port,
                               .connections_max = CONNECTIONS_MAX};
    int error = server_open(&port->server, actor_link_loop(agent->link), place, &port->site, why,
                            sizeof why);
    if (error != 0) {
        log_printf(ACTOR_LOG_ERROR, "--sync-listen %s: %s", place, why);
        free(port);
        return error == -EINVAL ? STATUS_USAGE : STATUS_ERROR;
    }
    *self = port;
    return STATUS_OK;
}

static void stop(void *self)
{
    struct port *port = self;
    server_close(port->server);
}

const struct module legacy_listener_module = {.open = open_port, .stop = stop, .free = free};
