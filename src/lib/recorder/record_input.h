// SPDX-License-Identifier: MIT
// The recorded form of an engine input: a few integers and an optional byte string, whose meanings
// depend on the input type.
#ifndef LIB_RECORDER_RECORD_INPUT_H
#define LIB_RECORDER_RECORD_INPUT_H

#include "core/engine.h"

enum { RECORD_INPUT_NUMBERS = 7, RECORD_INPUT_TYPES = INPUT_STOP + 1 };

struct record_input {
    enum input_type type;
    int64_t now_ns;
    int64_t numbers[RECORD_INPUT_NUMBERS];
    const uint8_t *bytes; // a packet (CBOR), a value, or a node's name; borrowed
    size_t len;
};

// How an input type is written in a recording: its name, and the JSON keys of its fields.
struct record_input_keys {
    const char *input;
    const char *numbers[RECORD_INPUT_NUMBERS]; // unused elements are NULL
    const char *bytes;                         // NULL: the input has no byte string
    bool is_name;                              // the bytes are written as text rather than hex
};

const struct record_input_keys *record_input_keys(enum input_type type);

// The raw packet of a received message, and whether the packet arrived on the side channel
// (GROUP/@).
struct received_packet {
    const uint8_t *packet;
    size_t len;
    bool is_view;
};

// Converts an engine input to its recorded form, which points into both arguments. `received` is
// used only for INPUT_MESSAGE.
struct record_input record_input_from(const struct input *input,
                                      const struct received_packet *received);

// Backing storage for the pointers in a reconstructed input.
struct record_input_buffer {
    struct message message;
    struct members_buffer members;
    struct params params;
};

// Reconstructs an input, which borrows from `recorded` and `buffer`. Returns NULL if the input is
// valid for the engine, or else an error message.
const char *record_input_restore(const struct record_input *recorded,
                                 struct record_input_buffer *buffer, struct input *input);

#endif
