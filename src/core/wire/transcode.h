// SPDX-License-Identifier: MIT
// Transcodes packets between CBOR and MessagePack, which Python nodes use over Serf. The
// translation is item by item; only the CBOR decoder (codec.h) validates a message.
#ifndef CORE_WIRE_TRANSCODE_H
#define CORE_WIRE_TRANSCODE_H

#include "core/base/message.h"

#include <stdbool.h>

// Size of the output buffer. It exceeds the input limit because some items are one byte longer in
// CBOR than in MessagePack.
enum { TRANSCODE_CBOR_MAX = 2 * MESSAGE_MAX_BYTES };

// Whether this build supports MessagePack. If not, the other functions must not be called.
bool transcode_is_available(void);

// Converts `bytes`, which must be exactly one MessagePack item, to CBOR. The buffer `cbor` must
// hold TRANSCODE_CBOR_MAX bytes.
enum drop transcode_to_cbor(const uint8_t *bytes, size_t len, uint8_t *cbor, size_t *cbor_len);

// Translates a locally encoded packet to MessagePack. Returns the length, or 0 if `size` is too
// small.
size_t transcode_from_cbor(const uint8_t *cbor, size_t len, uint8_t *bytes, size_t size);

#endif
