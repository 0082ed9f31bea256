// SPDX-License-Identifier: MIT
// A broker that refuses, or keeps to itself, what it is told to, on the test's loop. It has one
// client at a time, and brings back what that publishes to groups.
#ifndef TESTS_FAKE_BROKER_H
#define TESTS_FAKE_BROKER_H

#include <stdbool.h>
#include <stddef.h>
#include <uv.h>

enum { FAKE_CONNECTIONS_MAX = 16 };

// The messages on topics of presence that come back.
enum fake_presences {
    FAKE_NONE,
    FAKE_ALL,
    FAKE_UNRETAINED5 // all by 3.1.1; by MQTT 5 only the messages that are not to be retained
};

struct fake_broker {
    uv_tcp_t server;
    int port;
    // The answers to CONNECT, by version: bytes and their number (0: closes instead).
    unsigned char connack5[16], connack4[16];
    size_t connack5_len, connack4_len;
    bool is_mute5;          // instead of that it never answers to MQTT 5
    int will_max;           // bytes of a will that it refuses at most (Protocol Error); -1: none
    bool closes_for_will;   // instead
    int suback, puback;     // reason codes of the other answers
    bool is_mute_unsub;     // no answer to UNSUBSCRIBE
    bool is_mute_sub;       // or to SUBSCRIBE
    bool is_mute_pub;       // or to PUBLISH
    const char *mute_topic; // or to that on a topic; NULL: none
    int payload_max;        // larger ones are refused (Packet too large); 0: all are taken
    bool ends_for_retained; // it disconnects who publishes to be retained, and has not said so
    const char *withheld;   // a topic that brings nothing back, though it is subscribed; NULL: none
    int lost;               // so many of the next packets to groups do not come back either
    enum fake_presences presences;
    // A record of what clients have done.
    int connections;
    int versions[FAKE_CONNECTIONS_MAX];
    int keepalives[FAKE_CONNECTIONS_MAX];
    int wills[FAKE_CONNECTIONS_MAX]; // their bytes; -1: none
    bool will_retained;              // of the last one
    bool disconnected;               // in order
    int published;                   // to groups
    int retained, qos1;              // publishes of that kind
    int requests;                    // to subscribe, and to unsubscribe
    size_t largest;                  // packet
    uv_tcp_t *last;                  // the connection
};

// Listens, and accepts everything.
void fake_broker_start(struct fake_broker *broker, uv_loop_t *loop);
// Sends this on the connection that there is.
void fake_broker_send(struct fake_broker *broker, const unsigned char *bytes, size_t len);
// Closes it.
void fake_broker_drop(struct fake_broker *broker);
void fake_broker_stop(struct fake_broker *broker);

#endif
