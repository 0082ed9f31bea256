// SPDX-License-Identifier: MIT
// Transcodes packets between CBOR and MessagePack, which Python nodes use over Serf. The
// translation is item by item; only the CBOR decoder (codec.h) validates a message.
#ifndef LIB_TRANSLATE_H
#define LIB_TRANSLATE_H

#include "core/base/message.h"

#include <stdbool.h>

// Some items are a byte longer in CBOR.
enum { TRANSLATE_CBOR_MAX = 2 * MESSAGE_MAX_BYTES };

// Whether this build supports MessagePack. If not, the other functions must not be called.
bool translate_is_there(void);

// Translates `bytes`, which must be exactly one MessagePack item, into TRANSLATE_CBOR_MAX bytes.
enum drop translate_to_cbor(const uint8_t *bytes, size_t len, uint8_t *cbor, size_t *cbor_len);

// Translates a locally encoded packet to MessagePack. Returns the length, or 0 if `size` is too
// small.
size_t translate_from_cbor(const uint8_t *cbor, size_t len, uint8_t *bytes, size_t size);

#endif
