// SPDX-License-Identifier: MIT
// The resolved addresses of a broker. Any address may be unreachable, so the first that accepts a
// connection is used, starting with the address that worked last.
#ifndef TRANSPORTS_MQTT_NET_CONNECT_H
#define TRANSPORTS_MQTT_NET_CONNECT_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/socket.h>

struct addrinfo;

enum { MQTT_ADDRESSES_MAX = 16, MQTT_PROBE_MS = 1000, MQTT_REFUSALS_MAX = 6 };

struct mqtt_address {
    struct sockaddr_storage socket;
    socklen_t len;
};

// A broker's addresses and the one in use. Only the functions below modify this struct.
struct mqtt_addresses {
    struct mqtt_address list[MQTT_ADDRESSES_MAX]; // IPv4 addresses first, as Paho prefers them
    size_t count;
    size_t chosen;
    bool works;        // the last connect to the chosen address succeeded
    int refusals;      // consecutive refusals that another server might not give
    bool is_displaced; // refusals have moved the client on, and it has not connected since
};

// Replaces the list by the result of a lookup, which it frees.
void mqtt_connect_adopt(struct mqtt_addresses *addresses, struct addrinfo *found);
// Resolves a host name; may block for a long time. Returns false with an error message in
// `error_text`.
bool mqtt_connect_resolve(struct mqtt_addresses *addresses, const char *host, int port,
                          char *error_text, size_t error_size);
// Chooses the address to connect to. If there are several and none is known to work, probes each
// for up to a second. If `any` is false, only the first address is eligible. Returns 0, or an errno
// if every probe has failed before its time was over.
int mqtt_connect_choose_address(struct mqtt_addresses *addresses, bool any);
// Whether Paho, which takes the first address of its own lookup, would take the chosen one.
bool mqtt_connect_is_choice_implied(const struct mqtt_addresses *addresses);
// Records the outcome of a connect. If the broker did not respond, moves on to the next address.
void mqtt_connect_record_result(struct mqtt_addresses *addresses, bool has_answered);
// Records a refused connect. After MQTT_REFUSALS_MAX in a row that concern only the server, and not
// this client, moves on to the next address. From then on until a connect succeeds, all refusals
// count.
void mqtt_connect_record_refusal(struct mqtt_addresses *addresses, bool is_about_server);

// Returns whether no_proxy, or else NO_PROXY, lists the broker: as "*", as a host or a domain with
// an optional port, or as a network such as 10.0.0.0/8 that contains a numeric `host`.
bool mqtt_connect_is_proxy_exempt(const char *host, int port);

// Probes an address by connecting and closing at once. Returns 0 or an errno.
int mqtt_connect_probe(const struct mqtt_address *address);
// Returns a connected, non-blocking socket, or -1 with errno set. With a timeout of 0, the connect
// may still be in progress.
int mqtt_connect_socket(const struct mqtt_address *address, int timeout_ms);

// The same, but the socket aborts on close from the start, so that mqtt_socket_configure() on
// another link never takes it for Paho's.
int mqtt_connect_tunnel_socket(const struct mqtt_address *address, int timeout_ms);
// Like a tunnel's socket, but the handshake's last ACK waits for the first data. If the socket is
// closed at once, the server's program therefore never sees the connection, and logs nothing.
int mqtt_connect_quiet_socket(const struct mqtt_address *address, int timeout_ms);
// Formats the address in numeric form.
void mqtt_address_format(const struct mqtt_address *address, char *text, size_t size);

#endif
