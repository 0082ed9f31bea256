// SPDX-License-Identifier: MIT
// The recorded form of an engine input: a few integers and an optional byte string, whose meanings
// depend on the input type.
#ifndef RECORD_TAKEN_H
#define RECORD_TAKEN_H

#include "core/engine.h"

enum { TAKEN_NUMBERS = 7, TAKEN_TYPES = INPUT_STOP + 1 };

struct taken {
    enum input_type type;
    int64_t now_ns;
    int64_t numbers[TAKEN_NUMBERS];
    const uint8_t *bytes; // a packet (CBOR), a value, or a node's name; borrowed
    size_t len;
};

// The name and JSON keys of an input type in a record.
struct taken_words {
    const char *input;
    const char *numbers[TAKEN_NUMBERS]; // unused elements are NULL
    const char *bytes;                  // NULL: the input has no byte string
    bool is_name;                       // the bytes are written as text rather than hex
};

const struct taken_words *taken_words(enum input_type type);

// The raw packet of a received message, and whether the packet arrived on the view channel.
struct heard {
    const uint8_t *packet;
    size_t len;
    bool is_view;
};

// The result borrows from both arguments. `heard` is used only for INPUT_MESSAGE.
struct taken taken_from(const struct input *input, const struct heard *heard);

// Backing storage for the pointers in a reconstructed input.
struct taken_room {
    struct message message;
    struct members_room members;
    struct params params;
};

// Reconstructs an input, which borrows from `taken` and `room`. Returns NULL if the input is valid
// for the engine, or else an error message.
const char *taken_to_input(const struct taken *taken, struct taken_room *room, struct input *input);

#endif
