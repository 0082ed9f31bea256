// SPDX-License-Identifier: MIT
// The state of the MQTT transport on the loop's side. Only the loop's thread touches it.
#ifndef TRANSPORTS_MQTT_STATE_H
#define TRANSPORTS_MQTT_STATE_H

#include "echo.h"
#include "presence.h"
#include "transports/common/complaint.h"
#include "transports/common/groups.h"
#include "transports/common/host.h"
#include "transports/common/retry.h"
#include "worker.h"

#include <uv.h>

enum {
    RETRY_FIRST_MS = 100,    // doubled from try to try
    RETRY_LAST_MS = 1200,    // so that a node is back within 2 s of the broker's return
    RETRY_REFUSED_MS = 5000, // where somebody has to change a setting first,
    REPAIR_MS = 60000,       // or the broker's limits
    STEADY_MS = 10000,       // a connection that lasted as long was a good one;
    THROWN_FIRST_MS = 1000,  // after the second one in a row that did not each try waits longer,
    THROWN_LAST_MS = 180000, // up to this time,
    THROWN_TOLD = 4,         // and after so many the log says so
    SUBSCRIBE_MS = 10000,    // for the broker to confirm all subscriptions
    PACKET_MAX = 4096,       // PROTOCOL.md M2
    CLIENT_ID_MAX = 128,
};

#define SECOND_NS INT64_C(1000000000)
#define UNCONFIRMED "the broker does not confirm subscriptions"

// Requests that change nothing, and that the broker confirms. Each is left unanswered by some
// brokers.
enum proof {
    PROOF_UNSUBSCRIBE, // nobody sees it, and it costs the broker nothing
    PROOF_SUBSCRIBE,   // this costs it a little memory,
    PROOF_PUBLISH,     // and this may get into a bridge
    PROOFS
};

enum state {
    WAITING,
    CONNECTING,
    SUBSCRIBING, // and waiting for greetings to come back
    UP,
    DEAF, // connected, while some topic brings nothing back
    CLOSING
};

struct topic {
    struct group link;         // its name is the end of the topic
    bool is_greeted_later;     // it was subscribed in a crowd
    bool is_last_qos0;         // the broker does not confirm its last packet
    bool hears;                // a greeting has come back since it was subscribed,
    int64_t asked_ns;          // which was then
    struct mqtt_echoes echoes; // of this node's packets
    char text[];
};

struct actor_transport {
    struct actor_transport_config config;
    struct mqtt_worker *worker;
    uv_async_t news;
    uv_timer_t timer;    // of the state
    uv_timer_t hearing;  // runs while something has not come back
    int gather_fd;       // a timerfd that runs while news wait for more; -1: never needed
    uv_poll_t gathering; // of that
    uv_idle_t requests;  // in this round of the loop: the worker is to be woken for them
    int handles;         // open ones
    enum state state;
    unsigned generation;
    struct mqtt_offer offer;
    struct mqtt_limits limits; // of the present broker
    enum proof proof;          // that the broker answers on the present connection
    int64_t proof_ns;          // when the host wanted the last one
    bool wants_proof;          // in this round of the loop
    struct retry retry;
    struct retry thrown;     // after connections that did not last,
    int throws;              // of which there were so many in a row
    uint64_t connected_ms;   // of the loop's clock
    char broker_address[64]; // as numbers; "": it was never connected
    int64_t confirmed_ns;    // the broker has confirmed something that was sent then
    int64_t doubt_ns; // when this node greeted again, since something is missing; 0: nothing is
    struct host_news told;
    struct group *groups;
    struct groups_index topics;    // the same by their names
    unsigned unheard;              // of them, from which nothing has come yet
    struct mqtt_echo_list missing; // packets that have not come back
    struct mqtt_presence *presence;
    struct complaint unsent, retained, refused, unanswered, too_large;
    char client_id[CLIENT_ID_MAX];
};

#endif
