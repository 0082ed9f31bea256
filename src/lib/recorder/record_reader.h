// SPDX-License-Identifier: MIT
// Reads a flight recorder file: first the engine's initial state, then the input and effects of
// each step.
#ifndef LIB_RECORDER_RECORD_READER_H
#define LIB_RECORDER_RECORD_READER_H

#include "step.h"

#include <stdio.h>

struct record_reader {
    FILE *file; // owned by the caller
    char *line; // the current line
    size_t line_size;
    int number; // line number, from 1
    int64_t steps, steps_read;
    int64_t now_ns;
    void *memory, *shards;
    struct engine *engine; // owned by the reader; NULL if this build cannot load the recorded state
    char version[41];      // version of the actord that wrote the record
    bool is_foreign;       // the record's version or state layout differs from this build's
    bool has_refused_line; // record_reader_next() could not parse the current line
    char node[NAME_MAX_BYTES + 1], group[NAME_MAX_BYTES + 1];
    struct step_buffer buffer;
    char why[STEP_ERROR_MAX + 128];
};

// Reads the header line. Returns 0, or -1 with a message in `why`; call record_reader_close() in
// both cases. A record of another version opens even if its state cannot be loaded.
int record_reader_open(struct record_reader *reader, FILE *file,
                       uint32_t (*get_random)(void *context), void *random_context);
void record_reader_close(struct record_reader *reader);

// Reads the next step; `step` and `input` are valid until the next call. Returns 1, 0 at the end of
// the record, or -1 with a message in `why`.
int record_reader_next(struct record_reader *reader, struct step *step, struct input *input);

// Prints the inputs and decisions of all remaining steps as they are written in the file, without
// replaying them. Works for a recording from any version. Returns 0, or -1 with a message in `why`.
int record_reader_print_rest(struct record_reader *reader, FILE *out);

#endif
