// SPDX-License-Identifier: MIT
// Helpers for calling the host, which is the library code that opened the transport. Call them in
// the event loop's thread. Only host_log() may be called from inside a transport operation such as
// send() or join(); the others must wait until that operation has returned.
#ifndef TRANSPORTS_COMMON_HOST_H
#define TRANSPORTS_COMMON_HOST_H

#include "asyncactor/actor.h"
#include "asyncactor/transport.h"

enum { HOST_REASON_MAX = 512 }; // size of an error message, including the NUL

// The link state last reported to the host.
struct host_status {
    bool is_up;
    char reason[HOST_REASON_MAX]; // error message last passed to the host's down() callback
    int64_t acked_ns;             // send time of the last acknowledged packet
};

// Returns the configuration that was passed to open(). A program may have allocated it with the
// size of the first release, so later members come from transport_open(), or are zero outside it.
struct actor_transport_config host_copy_config(const struct actor_transport_config *config);

// Whether the library has allocated `host_ops`, which then has all members. Call during open().
bool host_has_all_ops(const struct actor_transport_config *config);

// Logs one line through the host.
__attribute__((format(printf, 3, 4))) void host_log(const struct actor_transport_config *config,
                                                    enum actor_log_level level, const char *format,
                                                    ...);

// Whether transport_declare_agent() has been called in this process.
bool host_is_agent(void);

// Reports the link as up, unless already reported. The callback may close the transport.
void host_report_up(const struct actor_transport_config *config, struct host_status *status);
// Reports the link as down, unless it is already down for the same reason. The callback may close
// the transport.
void host_report_down(const struct actor_transport_config *config, struct host_status *status,
                      const char *reason);
// Tells the host that a packet sent at `sent_ns` was acknowledged, unless an equal or later send
// time was already reported. Returns whether the host was called. The host's callback may close the
// transport.
bool host_report_ack(const struct actor_transport_config *config, struct host_status *status,
                     int64_t sent_ns);
// Tells the host that a peer is present, for all groups. `about` is the JSON in which the peer
// describes itself; NULL reports that the peer is gone. The host's callback may close the
// transport.
void host_report_peer(const struct actor_transport_config *config, const char *name,
                      const char *about);

// Replaces *stored with a copy of this node's announcement, which may be up to `max` bytes long.
// Returns 0, -EMSGSIZE or -ENOMEM. On error *stored is unchanged.
int host_store_about(char **stored, const char *about, size_t max);

// Returns the value of a URL option, or NULL.
const char *host_option(const struct actor_transport_config *config, const char *key);

// Returns a number that changes with the files of the password and the certificates.
uint64_t host_login_stamp(const struct actor_transport_config *config);

// Formats an error message into `error`. Always returns false, so that a failing function can write
// `return host_error(...)`.
__attribute__((format(printf, 2, 3))) bool host_error(char error[HOST_REASON_MAX],
                                                      const char *format, ...);

#endif
