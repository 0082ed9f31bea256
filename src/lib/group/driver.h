// SPDX-License-Identifier: MIT
// Runs a group's election state machine (the "engine"): feeds it inputs, and sends the packets and
// delivers the events that it returns. The engine makes all protocol decisions.
#ifndef LIB_GROUP_DRIVER_H
#define LIB_GROUP_DRIVER_H

#include "group.h"
#include "lib/seal/replay_guard.h"

// Creates the engine of an actor that has joined its channels. Returns NULL if memory runs out.
struct engine *driver_new_engine(struct actor *actor, const struct actor_config *config);

// Runs one step and applies its effects. Must not be called during another step on the same link.
void driver_step(struct actor *actor, const struct input *input);

// Like driver_step(), with the received message in `link->message` as the input.
void driver_step_packet(struct actor *actor, const struct received_packet *received);

// Returns the current time and parameters for the group's replay guard.
struct guard_time driver_guard_time(const struct actor *actor);

// Encrypts a packet in place for one of the group's channels, if the link has keys. Returns the new
// length, or 0 if the result would be too long.
size_t driver_encrypt(const struct actor *actor, const char *channel, uint8_t *packet, size_t len);

// Encodes, encrypts and sends a message. `now_ns` is the time of the step. Logs a failure.
void driver_send(struct actor *actor, const struct message *message, int64_t now_ns);

// Counts dropped packets, and logs each reason at most once a minute (rule M2).
void driver_count_drop(struct actor *actor, enum drop reason, uint64_t count);

// Copies the expiry times of this node's roles from the engine into atomic variables, which any
// thread may read.
void driver_publish_roles(struct actor *actor);

// These functions implement `step` and `deadline_ns` of struct link_group_ops for the engine alone.
// sealed.c wraps them to add the handshakes of encrypted groups.
void driver_on_input(struct link_group *handle, const struct input *input);
int64_t driver_deadline_ns(const struct link_group *handle);

#endif
