// SPDX-License-Identifier: MIT
// Host callbacks that all transports use in the same way. Call these helpers in the loop thread.
// Except for host_log(), never call back from inside a transport operation that the host invoked.
#ifndef TRANSPORTS_COMMON_HOST_H
#define TRANSPORTS_COMMON_HOST_H

#include "asyncactor/actor.h"
#include "asyncactor/transport.h"

enum { HOST_REASON_MAX = 512 }; // size of an error message, including the NUL

// The link state last reported to the host.
struct host_status {
    bool is_up;
    char reason[HOST_REASON_MAX]; // reason of the last down()
    int64_t acked_ns;             // send time of the last acknowledged packet
};

// Logs one line through the host.
__attribute__((format(printf, 3, 4))) void host_log(const struct actor_transport_config *config,
                                                    enum actor_log_level level, const char *format,
                                                    ...);

// Reports the link as up, unless already reported. The callback may close the transport.
void host_report_up(const struct actor_transport_config *config, struct host_status *status);
// Reports the link as down, unless it is already down for the same reason. The callback may close
// the transport.
void host_report_down(const struct actor_transport_config *config, struct host_status *status,
                      const char *reason);
// Reports the acknowledgement of a packet sent at `sent_ns`, unless an equal or later time was
// already reported. Returns whether the host was called. The callback may close the transport.
bool host_report_ack(const struct actor_transport_config *config, struct host_status *status,
                     int64_t sent_ns);
// Reports a peer's announcement for all of its groups. A NULL `about` means that the peer is gone.
// The callback may close the transport.
void host_report_peer(const struct actor_transport_config *config, const char *name,
                      const char *about);

// Replaces *stored with a copy of this node's announcement, which may be up to `max` bytes long.
// Returns 0, -EMSGSIZE or -ENOMEM. On error *stored is unchanged.
int host_store_about(char **stored, const char *about, size_t max);

// Returns the value of a URL option, or NULL.
const char *host_option(const struct actor_transport_config *config, const char *key);

// Formats an error message for the host. Returns false, for a failing function to return.
__attribute__((format(printf, 2, 3))) bool host_error(char error[HOST_REASON_MAX],
                                                      const char *format, ...);

#endif
