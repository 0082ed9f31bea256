// SPDX-License-Identifier: MIT
// Converts between CBOR packets and messages (rules M1, M2) with libcbor's stream decoder and
// encoders. Allocates nothing.
#ifndef CORE_WIRE_CODEC_H
#define CORE_WIRE_CODEC_H

#include "core/base/message.h"

// Decodes a packet from the group's main channel. The message borrows from `bytes`, and is valid
// only if the result is DROP_NONE.
enum drop codec_decode(const uint8_t *bytes, size_t len, struct message *message);

// Like codec_decode(), for the side channel (GROUP/@); drops messages of the main channel. The
// message also borrows from `buffer`.
enum drop codec_decode_view(const uint8_t *bytes, size_t len, struct members_buffer *buffer,
                            struct message *message);

// Encodes a message with the keys and key order that Python nodes use. Returns the length, or 0 if
// `size` is too small. MESSAGE_MAX_BYTES is enough for any valid message.
size_t codec_encode(const struct message *message, uint8_t *buffer, size_t size);

// Returns DROP_NONE if `bytes` is exactly one CBOR item that is valid as a struct value.
enum drop codec_check_value(const uint8_t *bytes, size_t len);

#endif
