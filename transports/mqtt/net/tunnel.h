// SPDX-License-Identifier: MIT
// A loopback HTTP proxy for one connection of Paho. TLS and WebSocket need the broker's name, and
// Paho resolves a name while it holds a lock that all its clients share, unless it has a proxy. It
// also tries only the first address. The tunnel copies bytes unchanged, so Paho still sends and
// verifies the name.
#ifndef TRANSPORTS_MQTT_TUNNEL_H
#define TRANSPORTS_MQTT_TUNNEL_H

#include "transports/mqtt/net/connect.h"

struct mqtt_tunnel;

// Starts a thread that accepts one client of this process and relays between it and `broker_fd`, a
// connected non-blocking socket. Takes ownership of `broker_fd`. Returns NULL on failure.
struct mqtt_tunnel *mqtt_tunnel_open(int broker_fd);

// Returns the listening address, which is valid until mqtt_tunnel_close().
const struct mqtt_address *mqtt_tunnel_address(const struct mqtt_tunnel *tunnel);
// Returns that address as "IP:PORT", which is valid until mqtt_tunnel_close().
const char *mqtt_tunnel_text(const struct mqtt_tunnel *tunnel);

// Passes on what the client has already sent, and frees the tunnel. Accepts NULL. Returns true if
// the tunnel has had connections, and has refused them all.
bool mqtt_tunnel_close(struct mqtt_tunnel *tunnel);

#endif
