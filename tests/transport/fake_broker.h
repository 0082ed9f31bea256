// SPDX-License-Identifier: MIT
// A fake MQTT broker on the test's loop, which refuses, ignores or withholds whatever a test sets
// in its fields. It delivers a client's packets on group topics back to that client, and to no
// other.
#ifndef TESTS_FAKE_BROKER_H
#define TESTS_FAKE_BROKER_H

#include <stdbool.h>
#include <stddef.h>
#include <uv.h>

enum { FAKE_CONNECTIONS_MAX = 16 };

// Which messages on presence topics the broker delivers back.
enum fake_presences {
    FAKE_NONE,
    FAKE_ALL,
    FAKE_UNRETAINED5 // all over MQTT 3.1.1; over MQTT 5, only those without the retain flag
};

struct fake_broker {
    uv_tcp_t server;
    int port;
    // The responses to CONNECT over MQTT 5 and 3.1.1. A length of 0 closes the connection instead.
    unsigned char connack5[16], connack4[16];
    size_t connack5_len, connack4_len;
    bool is_mute5;           // sends no response to a CONNECT over MQTT 5
    int will_max;            // refuses a will of up to this size (Protocol Error); -1: none
    bool closes_for_will;    // refuses such a will by closing the connection
    int suback, puback;      // the reason codes of SUBACK and PUBACK
    const char *only_topic;  // those codes apply only to this topic or filter; NULL: to all
    const char *fatal_topic; // disconnects a client that publishes to this topic; NULL: none
    bool evicts;             // a CONNECT ends all other connections
    bool is_mute_probe; // closes a connection without a client identifier instead of refusing it
    bool is_mute_unsub; // sends no response to UNSUBSCRIBE
    bool is_mute_sub;   // sends no response to SUBSCRIBE
    bool is_mute_pub;   // sends no PUBACK
    const char *mute_topic; // sends no PUBACK for this topic; NULL: none
    int payload_max;        // refuses a larger payload (Packet too large); 0: no limit
    bool ends_for_retained; // disconnects for a retained message, without warning in CONNACK
    const char *withheld;   // a group topic whose packets are not delivered back; NULL: none
    int lost;               // this many of the next group packets are not delivered back
    int refused, refusal;   // this many of them are refused instead, with this reason code
    int crowd; // before the next SUBACK, so many retained records arrive, and as many new ones
    enum fake_presences presences;
    // A record of what clients have done.
    int connections;
    int probes;          // connects without a client identifier, which do not count as connections
    char client_id[160]; // of the last connection
    int versions[FAKE_CONNECTIONS_MAX];
    int keepalives[FAKE_CONNECTIONS_MAX];
    int wills[FAKE_CONNECTIONS_MAX]; // the size of each connection's will; -1: none
    bool will_retained;              // the retain flag of the last connection's will
    bool disconnected;               // a client has sent DISCONNECT
    int published;                   // publishes to group topics
    int retained, qos1;              // publishes with the retain flag, and with QoS 1
    int requests;                    // SUBSCRIBE and UNSUBSCRIBE packets
    size_t largest;                  // the size of the largest packet
    char payload[64];                // the beginning of the last publish to a group topic, as text
    unsigned expiry_s;               // its Message Expiry Interval; 0: none
    uv_tcp_t *last;                  // the newest open connection; NULL: none
};

// Listens on a free loopback port. The broker accepts everything until the test sets its fields.
void fake_broker_start(struct fake_broker *broker, uv_loop_t *loop);
// The same at a numeric IPv4 or IPv6 address. A `port` of 0 selects a free one.
void fake_broker_start_at(struct fake_broker *broker, uv_loop_t *loop, const char *ip, int port);
// Sends raw bytes on the newest connection.
void fake_broker_send(struct fake_broker *broker, const unsigned char *bytes, size_t len);
// Closes the newest connection.
void fake_broker_drop(struct fake_broker *broker);
// Closes the oldest one, which must exist.
void fake_broker_drop_oldest(struct fake_broker *broker);
// Closes all connections and the port. May be called again.
void fake_broker_stop(struct fake_broker *broker);

#endif
