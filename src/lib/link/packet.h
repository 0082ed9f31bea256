// SPDX-License-Identifier: MIT
// Encodes and decodes a link's packets, in the transport's encoding and within its size limit.
#ifndef LIB_LINK_PACKET_H
#define LIB_LINK_PACKET_H

#include "lib/recorder/record_input.h"
#include "lib/seal/seal.h"
#include "link.h"

// Returns the maximum length of a packet in this group, before encryption.
size_t packet_max(const struct actor_link *link, const char *group);

// Decrypts a packet on a link with keys. `received` then points into a buffer of the link, which is
// valid until the next call.
enum drop packet_decrypt(struct actor_link *link, const char *channel,
                         struct received_packet *received, struct seal_header *header);

// Decodes an unencrypted packet, converting it to CBOR first if necessary. `received` and `message`
// then point into the packet or into buffers of the link, which are valid until the next call.
enum drop packet_decode(struct actor_link *link, struct received_packet *received,
                        struct message *message);

// Like packet_decode(), for a packet that has already been converted to CBOR.
enum drop packet_decode_cbor(struct actor_link *link, const struct received_packet *received,
                             struct message *message);

// Encodes a message into `packet`, which holds MESSAGE_MAX_BYTES. Returns the length, or 0 if the
// message does not fit.
size_t packet_encode(const struct actor_link *link, const struct message *message, uint8_t *packet);

// Encodes a connectivity probe (rule M4) into `packet`, which holds MESSAGE_MAX_BYTES.
// `is_view` selects the channel for member lists instead of the group's main channel. `number`,
// from 1 to NONCE_MAX, makes the probe unique. Returns the length.
size_t packet_encode_probe(const struct actor_link *link, bool is_view, uint64_t number,
                           uint8_t *packet);

// Returns the maximum payload of actor_tell() in this group.
size_t packet_tell_max(const struct actor_link *link, const char *group);

// Checks that the two messages that every node must send fit into a packet: the protocol
// parameters, and a beacon with `value` and the shortest allowed history (rule F3). Assumes that
// all names are as long as this node's. Returns 0, or -1 with a message that itemizes the size.
int packet_check(const struct actor_link *link, const char *group, struct value value,
                 char *error_text, size_t error_size);

#endif
