// SPDX-License-Identifier: MIT
// Diagnoses TLS failures. Paho reports little detail, so after a failed connect this module
// performs its own handshake.
#ifndef TRANSPORTS_MQTT_TLS_H
#define TRANSPORTS_MQTT_TLS_H

#include "paho_worker.h"

#include <stddef.h>

// Performs a handshake on a connected, non-blocking socket; may take several seconds. Returns an
// error message, either static or in `text`, or NULL on success. `alpn` is in OpenSSL's wire
// format, or NULL.
// Sets *is_refused if either side has refused the other's certificate, or the lack of one.
const char *mqtt_tls_diagnose(int fd, const struct mqtt_broker *broker, const unsigned char *alpn,
                              size_t alpn_len, bool *is_refused, char *text, size_t size);

#endif
