// SPDX-License-Identifier: MIT
#include "alert_question.h"

#include "base/util/byte_order.h"

#include <string.h>

// The library passes a `tell` that begins with `about?` to no program (rule S7).
static const char prefix[] = "about?up";

enum { PREFIX_BYTES = sizeof prefix - 1, KEY_BYTES = 8 };

bool alert_question_has(const struct alert_question *question, uint64_t key)
{
    for (uint32_t i = 0; i < question->count; i++) {
        if (question->keys[i] == key) {
            return true;
        }
    }
    return false;
}

bool alert_question_add(struct alert_question *question, uint64_t key)
{
    if (alert_question_has(question, key)) {
        return true;
    }
    if (question->count == ALERT_ASKED_MAX) {
        return false;
    }
    question->keys[question->count++] = key;
    return true;
}

size_t alert_question_encode(const struct alert_question *question,
                             uint8_t bytes[ALERT_QUESTION_BYTES])
{
    size_t len = PREFIX_BYTES;
    memcpy(bytes, prefix, len);
    for (uint32_t i = 0; i < question->count; i++, len += KEY_BYTES) {
        be_store(bytes + len, question->keys[i], KEY_BYTES);
    }
    return len;
}

bool alert_question_decode(const uint8_t *bytes, size_t len, struct alert_question *question)
{
    if (len < PREFIX_BYTES || memcmp(bytes, prefix, PREFIX_BYTES) != 0) {
        return false;
    }
    question->count = 0;
    for (size_t at = PREFIX_BYTES; at + KEY_BYTES <= len; at += KEY_BYTES) {
        alert_question_add(question, be_load(bytes + at, KEY_BYTES));
    }
    return true;
}

bool alert_question_needs_response(const struct alert_question *question, uint64_t own_key,
                                   int64_t since_response_ns, int64_t gap_ns)
{
    return alert_question_has(question, own_key) && since_response_ns >= gap_ns;
}
