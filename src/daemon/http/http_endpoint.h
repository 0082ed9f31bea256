// SPDX-License-Identifier: MIT
// Listening endpoints: a host and port, or the path of a Unix socket.
#ifndef DAEMON_HTTP_HTTP_ENDPOINT_H
#define DAEMON_HTTP_HTTP_ENDPOINT_H

#include <stdbool.h>
#include <stddef.h>

// Whether the endpoint is a Unix socket. Any endpoint with a slash counts as a path.
bool http_endpoint_is_path(const char *text);

// Listens on "HOST:PORT", "[ADDRESS]:PORT" or a path. A Unix socket gets mode 0660. Returns a
// descriptor, or an error with a message in `message`: -EINVAL for a malformed endpoint,
// -EADDRINUSE, or -EIO for any other failure, which may be temporary.
int http_endpoint_listen(const char *text, char *message, size_t message_size);

// Whether http_endpoint_listen() could succeed once the address is free. On false, `message` holds
// the cause.
bool http_endpoint_check(const char *text, char *message, size_t message_size);

// Removes the socket file, if the endpoint is a path.
void http_endpoint_remove(const char *text);

// Converts the bloc server's notation tcp:PORT to 0.0.0.0:PORT, in `scratch`. Returns `endpoint`
// unchanged for any other notation.
const char *http_endpoint_of_bloc(const char *endpoint, char scratch[32]);

#endif
