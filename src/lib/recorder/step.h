// SPDX-License-Identifier: MIT
// One recorded engine step, and its encoding as a line of JSON.
#ifndef LIB_RECORDER_STEP_H
#define LIB_RECORDER_STEP_H

#include "record_input.h"
#include "trace_text.h"

// No engine step draws as many as STEP_RANDOMS_MAX random numbers.
enum { STEP_RANDOMS_MAX = 16, STEP_ERROR_MAX = 256 };

struct step {
    struct record_input taken;
    size_t random_count;
    uint32_t randoms[STEP_RANDOMS_MAX];
    int64_t next_ns; // the engine's next deadline
    // The step's outputs as text, from trace_text_effects(); not necessarily NUL-terminated.
    const char *did;
    size_t effects_len;
};

// Encodes a step as one line of JSON, without a newline. The caller must free() the result. Returns
// NULL if memory ran out or a name is not valid UTF-8.
char *step_to_line(const struct step *step);

// Backing storage for the pointers in a parsed step.
struct step_buffer {
    struct record_input_buffer taken;
    uint8_t bytes[MESSAGE_MAX_BYTES];
    char did[TRACE_TEXT_EFFECTS_MAX];
};

// Parses a line into `step` and the corresponding engine `input`. Returns 0, or -1 with a message
// in `error`.
int step_from_line(const char *line, struct step_buffer *buffer, struct step *step,
                   struct input *input, char error[STEP_ERROR_MAX]);

#endif
