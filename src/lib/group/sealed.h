// SPDX-License-Identifier: MIT
// Runs the replay protection of an encrypted group: sends its handshakes, runs its timer, and
// checks whether a node that is reported gone still responds. In an unencrypted group, inputs pass
// straight to the engine.
#ifndef LIB_GROUP_SEALED_H
#define LIB_GROUP_SEALED_H

#include "group.h"
#include "lib/link/packet.h"

// Sets up the replay protection if the link is encrypted. Returns false if memory runs out.
bool sealed_open(struct actor *actor);

// Decrypts a packet and decodes it into `link->message`. Returns true if the caller must deliver
// the message now, and false if the packet was a handshake, was buffered or was dropped.
bool sealed_receive(struct actor *actor, const char *channel, struct received_packet *received);

// Decodes the next buffered packet whose sender has now been verified. Call after each
// sealed_receive(), repeatedly, until the result is false.
bool sealed_release(struct actor *actor, struct received_packet *received);

// Sends the first handshake when the link comes up, and resets the replay protection when the link
// goes down. Call before the engine is told of the change.
void sealed_link_changed(struct actor *actor, bool up);

// The `step`, `deadline_ns` and `is_current` callbacks of struct link_group_ops.
void sealed_on_input(struct link_group *handle, const struct input *input);
int64_t sealed_deadline_ns(const struct link_group *handle);
bool sealed_is_current(const struct link_group *handle, const struct seal_header *header);

#endif
