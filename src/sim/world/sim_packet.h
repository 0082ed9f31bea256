// SPDX-License-Identifier: MIT
// A simulated packet: a deep copy of a message, reference-counted and shared by its receivers.
#ifndef SIM_WORLD_SIM_PACKET_H
#define SIM_WORLD_SIM_PACKET_H

#include "core/engine.h"

struct sim_packet;

struct sim_packet *sim_packet_new(const struct message *message); // the caller owns one reference
struct sim_packet *sim_packet_new_presence(const struct peer *peer, enum input_type type);
struct sim_packet *sim_packet_new_question(struct name name); // for the node `name` (rule H4)
// Creates a pseudo-packet by which the simulated application reports that it has stopped working on
// a shard that its node has lost (rule S4). `works` identifies the shard: 1 for the first that the
// node lost, and so on.
struct sim_packet *sim_packet_new_drained(uint64_t works);
// The number given to sim_packet_new_drained(); 0 for other packets.
uint64_t sim_packet_drain_id(const struct sim_packet *packet);
// Creates a packet without a message, exchanged between a node and its broker. `type` is INPUT_ACK,
// to request an acknowledgement (rule J3), or INPUT_LINK_UP.
struct sim_packet *sim_packet_new_control(enum input_type type);
// These functions set and get the packet's send time on the sender's clock. The broker's
// acknowledgement returns that time to the sender.
void sim_packet_set_sent_ns(struct sim_packet *packet, int64_t sent_ns);
int64_t sim_packet_sent_ns(const struct sim_packet *packet);
// Records that a node receives the packet; works for the first 64 nodes. Returns false for a second
// copy, which the library's replay protection would drop (rule B1).
bool sim_packet_is_new_to(struct sim_packet *packet, int node);
struct sim_packet *sim_packet_ref(struct sim_packet *packet);
void sim_packet_unref(struct sim_packet *packet); // NULL is allowed
// Converts the packet to an engine input.
struct input sim_packet_input(const struct sim_packet *packet);

#endif
