// SPDX-License-Identifier: MIT
// Formats engine effects as trace lines, for reading and for comparing runs: "> TYPE NAMES" is a
// sent message, "EVENT ..." an event, "  RULE ..." a decision, and "! REASON" a dropped packet.
#ifndef LIB_RECORDER_TRACE_TEXT_H
#define LIB_RECORDER_TRACE_TEXT_H

#include "core/engine.h"

// Buffer size for the longest trace line, a "partition healed" event with two lists of nodes.
enum { TRACE_TEXT_MAX = 10240 };

// Writes a NUL-terminated line and returns its length.
size_t trace_text_effect(char text[TRACE_TEXT_MAX], const struct effect *effect);

// In a recording, a trace line longer than TRACE_TEXT_STORED bytes is truncated, and a hash of the
// whole line is appended.
enum {
    TRACE_TEXT_STORED = 400,
    TRACE_TEXT_EFFECTS_MAX = EFFECTS_MAX * (TRACE_TEXT_STORED + 24) + 1
};

// Formats a received message as "SENDER TYPE NAMES". SENDER is omitted for `hist` messages, which
// do not name one.
size_t trace_text_received(char text[TRACE_TEXT_MAX], const struct message *message);

// Formats all effects of a step, one newline-terminated line each.
size_t trace_text_effects(char text[TRACE_TEXT_EFFECTS_MAX], const struct effects *effects);

#endif
