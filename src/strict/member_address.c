// SPDX-License-Identifier: MIT
// Chooses the endpoint that a member listens on, and the endpoints that it advertises.
#include "strict_internal.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>

// Without a key, the default accepts connections from this host only.
const char *member_address_listen(const struct actor_strict_config *config)
{
    return config->listen[0] != '\0' ? config->listen
           : config->has_key         ? "0.0.0.0:0"
                                     : "127.0.0.1:0";
}

// Chooses the endpoints to advertise: the configured endpoint, or for a wildcard listener the
// host's IPv4 addresses with the bound port.
void member_address_advertise(struct actor_strict *s, struct membership_config *to)
{
    const char *endpoint = mesh_endpoint(replica_mesh(s->replica)), *port = strrchr(endpoint, ':');
    uv_interface_address_t *list;
    int count, used = 0;
    if (s->config.address[0] != '\0' || strncmp(endpoint, "unix:", 5) == 0 ||
        (strncmp(endpoint, "0.0.0.0:", 8) != 0 && strncmp(endpoint, "[::]:", 5) != 0)) {
        snprintf(to->endpoints[0], HELLO_ENDPOINT_TEXT_MAX, "%s",
                 s->config.address[0] != '\0' ? s->config.address : endpoint);
        return;
    }
    if (uv_interface_addresses(&list, &count) != 0) {
        return;
    }
    for (int i = 0; i < count && used < HELLO_ENDPOINTS_MAX; i++) {
        if (!list[i].is_internal && list[i].address.address4.sin_family == AF_INET) {
            char address[INET6_ADDRSTRLEN];
            uv_ip4_name(&list[i].address.address4, address, sizeof address);
            snprintf(to->endpoints[used++], HELLO_ENDPOINT_TEXT_MAX, "%s%s", address, port);
        }
    }
    // Loopback serves peers on this host. On other hosts the dial fails or finds the wrong member.
    if (used < HELLO_ENDPOINTS_MAX) {
        snprintf(to->endpoints[used], HELLO_ENDPOINT_TEXT_MAX, "127.0.0.1%s", port);
    }
    uv_free_interface_addresses(list, count);
}
