// SPDX-License-Identifier: MIT
// Chooses the endpoint that a member listens on, and the endpoints that it advertises.
#include "strict_internal.h"

#include "strict/net/mesh_address.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

// Returns the endpoint to listen on. Without a key, the default accepts connections from this host
// only.
const char *member_address_listen(const struct actor_strict_config *config)
{
    return config->listen[0] != '\0' ? config->listen : config->has_key ? "[::]:0" : "127.0.0.1:0";
}

// Adds an IP address to the advertised endpoints, unless it is already listed, the list has `max`
// endpoints, or the listener cannot accept its family. `port` begins with the colon.
static void add_ip(struct hello *to, int max, const char *ip, const char *port, bool has_ipv6)
{
    char text[HELLO_ENDPOINT_TEXT_MAX];
    if (ip == NULL || (strchr(ip, ':') != NULL && !has_ipv6)) {
        return;
    }
    snprintf(text, sizeof text, strchr(ip, ':') != NULL ? "[%s]%s" : "%s%s", ip, port);
    for (int i = 0; i < max && strcmp(to->endpoints[i], text) != 0; i++) {
        if (to->endpoints[i][0] == '\0') {
            memcpy(to->endpoints[i], text, strlen(text));
            return;
        }
    }
}

// Lists the addresses to advertise: the node's main address, the host's other addresses, and then
// 127.0.0.1. The loopback address is for peers on this host; a peer on another host that tries it
// fails to connect, or rejects the member that it finds there.
static void add_host_addresses(struct hello *to, const char *announced, const char *port,
                               bool has_ipv6)
{
    json_t *about = json_loads(announced, 0, NULL), *item;
    size_t i;
    add_ip(to, 1, json_string_value(json_object_get(about, "ip")), port, has_ipv6);
    json_array_foreach(json_object_get(about, "addresses"), i, item)
    {
        add_ip(to, HELLO_ENDPOINTS_MAX - 1, json_string_value(item), port, has_ipv6);
    }
    add_ip(to, HELLO_ENDPOINTS_MAX, "127.0.0.1", port, has_ipv6);
    json_decref(about);
}

// Advertises the configured address. If the address has no port, the listener's port is appended.
static void add_configured(struct hello *to, const char *address, const char *port)
{
    struct mesh_target target;
    if (endpoint_is_ip(address)) {
        add_ip(to, 1, address, port, true);
    } else {
        snprintf(to->endpoints[0], HELLO_ENDPOINT_TEXT_MAX, "%.*s%s", HELLO_ENDPOINT_TEXT_MAX - 1,
                 address, mesh_target_parse(&target, address) ? "" : port);
    }
}

void member_address_poll(struct actor_strict *s)
{
    const char *announced = s->actor->link->peers.announced;
    announced = announced != NULL ? announced : "";
    if (s->announced != NULL && strcmp(s->announced, announced) == 0) {
        return;
    }
    free(s->announced);
    s->announced = strdup(announced);
    const char *listener = mesh_endpoint(replica_mesh(s->replica)), *port = strrchr(listener, ':');
    bool has_ipv6 = strncmp(listener, "[::]:", 5) == 0;
    struct hello hello = {0};
    if (s->config.address[0] != '\0') {
        add_configured(&hello, s->config.address, port);
    } else if (has_ipv6 || strncmp(listener, "0.0.0.0:", 8) == 0) {
        add_host_addresses(&hello, announced, port, has_ipv6);
    } else {
        add_configured(&hello, listener, "");
    }
    membership_set_endpoints(&s->membership, &hello);
}
