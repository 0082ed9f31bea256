// SPDX-License-Identifier: MIT
// Finds the built-in transport for a URL scheme. No other file maps schemes to transports.
#include "transports.h"

#include <string.h>

static const struct actor_transport_info *const built_in[] = {
    &transport_local_info,
#ifdef HAVE_MQTT
    &transport_mqtt_info,
#endif
#ifdef HAVE_SERF
    &transport_serf_info,
#endif
#ifdef HAVE_UDP
    &transport_udp_info,
#endif
};

static const struct actor_transport_info *find(const char *scheme, size_t len)
{
    for (size_t i = 0; i < sizeof built_in / sizeof *built_in; i++) {
        for (const char *const *known = built_in[i]->ops->schemes; *known != NULL; known++) {
            if (strlen(*known) == len && memcmp(*known, scheme, len) == 0) {
                return built_in[i];
            }
        }
    }
    return NULL;
}

const struct actor_transport_ops *actor_transport_find(const char *scheme)
{
    const struct actor_transport_info *info = find(scheme, strlen(scheme));
    return info != NULL ? info->ops : NULL;
}

const struct actor_transport_info *actor_transport_describe(const char *url)
{
    return url != NULL ? find(url, strcspn(url, ":")) : NULL;
}

void transport_watch_records(const struct actor_transport_ops *ops,
                             struct actor_transport *transport,
                             const struct transport_record_ops *record_ops)
{
#ifdef HAVE_MQTT
    if (ops == &transport_mqtt) {
        transport_mqtt_watch_records(transport, record_ops);
    }
#else
    (void)ops;
    (void)transport;
    (void)record_ops;
#endif
}

void transport_watch_leases(const struct actor_transport_ops *ops,
                            struct actor_transport *transport,
                            const struct transport_lease_ops *lease_ops, void *link)
{
#ifdef HAVE_MQTT
    if (ops == &transport_mqtt) {
        transport_mqtt_watch_leases(transport, lease_ops, link);
    }
#else
    (void)ops;
    (void)transport;
    (void)lease_ops;
    (void)link;
#endif
}

void transport_set_key_test(const struct actor_transport_ops *ops,
                            struct actor_transport *transport, transport_key_test_fn *test,
                            void *link)
{
#ifdef HAVE_UDP
    if (ops == &transport_udp) {
        transport_udp_set_key_test(transport, test, link);
    }
#else
    (void)ops;
    (void)transport;
    (void)test;
    (void)link;
#endif
}

void transport_watch_farewells(const struct actor_transport_ops *ops,
                               struct actor_transport *transport, transport_farewell_fn *farewell)
{
#ifdef HAVE_SERF
    if (ops == &transport_serf) {
        transport_serf_watch_farewells(transport, farewell);
    }
#else
    (void)ops;
    (void)transport;
    (void)farewell;
#endif
}

uint64_t transport_lamport_time(const struct actor_transport_ops *ops,
                                const struct actor_transport *transport)
{
#ifdef HAVE_SERF
    if (ops == &transport_serf) {
        return transport_serf_lamport_time(transport);
    }
#else
    (void)ops;
    (void)transport;
#endif
    return 0;
}

void transport_doubt_record(const struct actor_transport_ops *ops,
                            struct actor_transport *transport, const char *name)
{
#ifdef HAVE_SERF
    if (ops == &transport_serf) {
        transport_serf_doubt_record(transport, name);
    }
#else
    (void)ops;
    (void)transport;
    (void)name;
#endif
}

void transport_prepare_leave(const struct actor_transport_ops *ops,
                             struct actor_transport *transport, const char *group, bool has_failed)
{
#ifdef HAVE_SERF
    if (ops == &transport_serf) {
        transport_serf_prepare_leave(transport, group, has_failed);
    }
#else
    (void)ops;
    (void)transport;
    (void)group;
    (void)has_failed;
#endif
}
