// SPDX-License-Identifier: MIT
// Formats engine effects as trace lines, for reading and for comparing runs: "> TYPE NAMES" is a
// sent message, "EVENT ..." an event, "  RULE ..." a decision, and "! REASON" a dropped packet.
#ifndef RECORD_TEXT_H
#define RECORD_TEXT_H

#include "core/engine.h"

enum { TEXT_MAX = 10240 }; // fits the longest line: a recover event with two rings

// Writes a NUL-terminated line and returns its length.
size_t text_effect(char text[TEXT_MAX], const struct effect *effect);

// A record stores the first TEXT_KEPT bytes of a longer line, followed by a hash of the whole line.
enum { TEXT_KEPT = 400, TEXT_EFFECTS_MAX = EFFECTS_MAX * (TEXT_KEPT + 24) + 1 };

// Formats a received message as "SENDER TYPE NAMES". A hist message has no sender.
size_t text_heard(char text[TEXT_MAX], const struct message *message);

// Formats all effects of a step, one newline-terminated line each.
size_t text_effects(char text[TEXT_EFFECTS_MAX], const struct effects *effects);

#endif
