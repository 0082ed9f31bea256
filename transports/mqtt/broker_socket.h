// SPDX-License-Identifier: MIT
// Options on the TCP socket that Paho opens. Paho neither sets them nor reveals its descriptor, so
// the socket is identified as the one that is new since the connect began and has the broker as
// its peer. Without /proc no socket is found, and the connection works with the default options.
#ifndef TRANSPORTS_MQTT_BROKER_SOCKET_H
#define TRANSPORTS_MQTT_BROKER_SOCKET_H

#include "connect.h"

#include <stdint.h>

struct mqtt_socket {
    int fd;                       // owned by Paho; -1: not identified
    uint8_t old_ports[65536 / 8]; // bit set of the local ports in use before the connect
};

// Records the process's existing sockets, which are never touched. Call before the connect.
void mqtt_socket_prepare(struct mqtt_socket *socket);

// Sets close-on-exec and TCP_NODELAY once the connection is established. If other connections to
// the broker were opened at the same moment, all get both options and `fd` stays -1.
void mqtt_socket_configure(struct mqtt_socket *socket, const struct mqtt_addresses *broker);

// Acknowledges received data now. Most brokers hold a small packet back until the previous one is
// acknowledged, and Linux delays that by 40 ms. Call only while the connection is open.
void mqtt_socket_acknowledge(const struct mqtt_socket *socket);

#endif
