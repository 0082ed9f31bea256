// SPDX-License-Identifier: MIT
// A simulated packet: a deep copy of a message, reference-counted and shared by its receivers.
#ifndef SIM_PACKET_H
#define SIM_PACKET_H

#include "core/engine.h"

struct packet;

struct packet *packet_new(const struct message *message);           // the caller owns one reference
struct packet *packet_new_hint(const struct peer *peer, bool here); // a presence notification
// S4: creates a pseudo-packet by which the application reports that it has drained. `works` counts
// the indexes that the node has lost, and identifies the drain.
struct packet *packet_new_word(uint64_t works);
uint64_t packet_words(const struct packet *packet); // `works`, or 0 for other packets
// Creates a control packet between a node and its broker: INPUT_PROOF, a request for an
// acknowledgement (J3), or INPUT_LINK_UP.
struct packet *packet_new_sign(enum input_type type);
// The send time on the sender's clock, which the broker's acknowledgement reports.
void packet_send_at(struct packet *packet, int64_t sent_ns);
int64_t packet_sent_ns(const struct packet *packet);
struct packet *packet_take(struct packet *packet); // adds a reference
void packet_drop(struct packet *packet);           // NULL is allowed
// Converts the packet to an engine input.
struct input packet_input(const struct packet *packet);

#endif
