// SPDX-License-Identifier: MIT
// Sets options on the TCP socket that the Paho MQTT library opens. Paho does not expose the
// descriptor, so this file searches /proc for a socket that is connected to the broker and did not
// exist before the connect. Without /proc, the connection keeps the default options.
#ifndef TRANSPORTS_MQTT_BROKER_SOCKET_H
#define TRANSPORTS_MQTT_BROKER_SOCKET_H

#include "transports/mqtt/net/connect.h"

#include <stdint.h>

struct mqtt_traffic {
    uint64_t sent, received;
};

// The traffic of a series of connections. Zero-initialize before use.
struct mqtt_meter {
    int fd; // of the last connection, if `port` is not 0
    unsigned port;
    struct mqtt_traffic last, others;
};

enum { MQTT_CANDIDATES_MAX = 16 };

struct mqtt_socket {
    int fd;                       // owned by Paho; -1: not identified
    int abort_fd;                 // see mqtt_socket_abort_on_close()
    _Atomic unsigned abort_port;  // its local port, or 0; set on Paho's thread
    uint8_t old_ports[65536 / 8]; // bit set of the local ports in use before the connect
    // The sockets that mqtt_socket_configure() could not tell apart; written with forks blocked.
    struct {
        int fd;
        unsigned port;
    } candidates[MQTT_CANDIDATES_MAX];
    int candidate_count;
};

// Records the process's existing sockets, so that mqtt_socket_configure() skips them. Call before
// connecting.
void mqtt_socket_prepare(struct mqtt_socket *socket);

// Finds the socket that Paho has just connected to one of `peers`, and sets close-on-exec and
// TCP_NODELAY on it. If several new sockets match, all get the options, and `socket->fd` stays -1
// unless they can be told apart.
void mqtt_socket_configure(struct mqtt_socket *socket, const struct mqtt_address *peers,
                           size_t count);

enum mqtt_peer { MQTT_PEER_OWN, MQTT_PEER_OTHER, MQTT_PEER_UNKNOWN };

// Returns whether this process has the other end of `fd`, an accepted TCP connection. The result is
// MQTT_PEER_UNKNOWN only without access to /proc.
enum mqtt_peer mqtt_socket_identify_peer(int fd);

// Makes the kernel discard undelivered data when `fd`, the connection to the broker, is closed or
// the process dies. It would otherwise deliver that data after an outage, and a restarted node
// would conclude that its name is taken (rule J5). Ignores -1.
void mqtt_socket_abort_on_close(struct mqtt_socket *socket, int fd);

// Undoes that unless the connection is stalled, so that the broker gets the last packets. Call
// before closing. Paho may have closed the descriptor already.
void mqtt_socket_prepare_close(struct mqtt_socket *socket);

// Closes that connection's descriptor in a child of fork(), unless Paho has closed it already. If
// it was not identified, closes all that matched. Async-signal-safe.
void mqtt_socket_close_inherited(struct mqtt_socket *socket);

// Reads the bytes that the connection `fd` has sent and received, with IP and TCP headers.
bool mqtt_socket_count_bytes(int fd, struct mqtt_traffic *traffic);

// Turns to the next connection, whose local port is `port`, or 0 if its socket is unknown.
void mqtt_meter_follow(struct mqtt_meter *meter, int fd, unsigned port);

// Adds the traffic of a connection that the meter does not follow.
void mqtt_meter_add(struct mqtt_meter *meter, struct mqtt_traffic traffic);

// Returns the sum of all connections. The kernel's counters vanish with the socket, so also call
// this whenever the connection has been active.
struct mqtt_traffic mqtt_meter_read(struct mqtt_meter *meter);

// Returns the bytes that wait to be read, or 0 after an error.
int mqtt_socket_count_unread(int fd);

// Sets TCP_NODELAY.
void mqtt_socket_disable_delay(int fd);

// Makes the kernel send a TCP ACK for received data now, instead of up to 40 ms later. Most brokers
// hold a small packet back until the previous packet is acknowledged (Nagle's algorithm). Call only
// while the connection is open. Ignores -1.
void mqtt_socket_acknowledge(int fd);

#endif
