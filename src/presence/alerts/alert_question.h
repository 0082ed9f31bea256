// SPDX-License-Identifier: MIT
// The question of rule AL15, by which an agent asks others to show that they are alive, and its
// response. Both are payloads of a `tell`.
#ifndef PRESENCE_ALERT_QUESTION_H
#define PRESENCE_ALERT_QUESTION_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { ALERT_ASKED_MAX = 32, ALERT_QUESTION_BYTES = 8 + 8 * ALERT_ASKED_MAX };

// A response is a question to nobody.
struct alert_question {
    uint32_t count;
    uint64_t keys[ALERT_ASKED_MAX]; // register_key() of each name that is asked
};

bool alert_question_has(const struct alert_question *question, uint64_t key);
// Returns false if the question is full.
bool alert_question_add(struct alert_question *question, uint64_t key);

// Returns the length.
size_t alert_question_encode(const struct alert_question *question,
                             uint8_t bytes[ALERT_QUESTION_BYTES]);
// Returns false for any other payload.
bool alert_question_decode(const uint8_t *bytes, size_t len, struct alert_question *question);

// Whether an agent responds now. It does so at most once in a gap, since one response serves all.
bool alert_question_needs_response(const struct alert_question *question, uint64_t own_key,
                                   int64_t since_response_ns, int64_t gap_ns);

#endif
