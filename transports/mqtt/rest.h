// SPDX-License-Identifier: MIT
// Lets the two threads of the Paho library rest while the process has one established connection.
//
// Each thread would wake once a second: the sender for the timeouts of connects, the receiver for
// pings, new sockets and unfinished writes. A lone connection that writes little needs only its
// pings, and the kernel knows when those are due.
#ifndef TRANSPORTS_MQTT_REST_H
#define TRANSPORTS_MQTT_REST_H

#include <poll.h>
#include <stdbool.h>

// Any thread may call these.

// Counts a socket that the library has opened (1) or closed (-1), and ends the rest.
void mqtt_rest_count_socket(int change);

// Begins the rest when a connection is established, unless the library has another socket.
void mqtt_rest_begin(int keepalive_s);

// Ends the rest until the next connection, and wakes the receiver.
void mqtt_rest_end(void);

bool mqtt_rest_is_on(void);

// poll() of one socket, for the receiver. At rest it waits beyond the timeout, until a ping is due.
int mqtt_rest_poll(struct pollfd *connection, int timeout_ms);

#endif
