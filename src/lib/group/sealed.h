// SPDX-License-Identifier: MIT
// Runs the replay guard of an encrypted group: its handshakes, its timer, and the check of a node
// that is reported gone. In a group without keys, inputs pass straight to the driver.
#ifndef LIB_GROUP_SEALED_H
#define LIB_GROUP_SEALED_H

#include "group.h"
#include "lib/link/packet.h"

// Creates the guard if the link has keys. Returns false if memory runs out.
bool sealed_open(struct actor *actor);

// Decrypts and decodes a packet, and returns whether the message in the link is to be delivered
// now. Counts a dropped packet.
bool sealed_receive(struct actor *actor, const char *channel, struct received_packet *received);

// Decodes the next held packet that has turned out to be fresh. Must follow each sealed_receive()
// until the result is false.
bool sealed_release(struct actor *actor, struct received_packet *received);

// Must precede the engine's step for a change of the link's state.
void sealed_link_changed(struct actor *actor, bool up);

// The `step` and `deadline_ns` callbacks of struct link_group_ops.
void sealed_on_input(struct link_group *handle, const struct input *input);
int64_t sealed_deadline_ns(const struct link_group *handle);

#endif
