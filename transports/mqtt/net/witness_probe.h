// SPDX-License-Identifier: MIT
// Watches the witness's address and reachability (rule U7). Most probes only reach its
// port, because a broker logs each session.
#ifndef TRANSPORTS_MQTT_NET_WITNESS_PROBE_H
#define TRANSPORTS_MQTT_NET_WITNESS_PROBE_H

#include "asyncactor/transport.h"
#include "broker_probe.h"
#include "connect.h"

#include <uv.h>

struct witness_probe {
    uv_timer_t timer; // first, for its callback; the owner initializes and closes it
    const struct actor_transport_config *config;
    struct resolver *lookup;
    struct mqtt_addresses addresses; // of the last lookup that succeeded
    struct mqtt_broker broker;
    struct background *job;
    struct mqtt_meter meter; // of the probes; the owner lets it follow the vote's connection
    uint64_t started_ms, backoff_ms;
    uint64_t session_ms;         // when the next PROBE_SESSION is due
    struct probe_report session; // the last one
    bool expects_answer;
    uint64_t login;           // a hash of the versions of the login's files
    struct mqtt_address last; // `target` as a socket address
    unsigned misses;          // probes in a row for which the name has lacked it
    bool has_failed, may_move;
    char target[64];     // the address of the last probe
    char address[64];    // the address for the vote's connection; "": none has worked yet
    char unanswered[64]; // the address at which the last login got no answer, or ""
};

// Reports each result to the host's probed(). `config` and the strings of `broker` must outlive the
// probe.
void witness_probe_start(struct witness_probe *probe, const struct actor_transport_config *config,
                         const struct mqtt_broker *broker);

// Call when the vote's connection has been accepted at `address`.
void witness_probe_note_login(struct witness_probe *probe, const char *address);

// Accepts a zeroed probe that was never started.
void witness_probe_stop(struct witness_probe *probe);

#endif
