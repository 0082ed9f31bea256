// SPDX-License-Identifier: MIT
#include "recorder.h"

#include "base/util/hex.h"
#include "core/checkpoint.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct segment {
    // 0 if the engine's state was too large for `checkpoint`.
    size_t checkpoint_len;
    uint32_t steps;
    size_t used;
    uint8_t bytes[RECORDER_SEGMENT_BYTES];
    uint8_t checkpoint[RECORDER_CHECKPOINT_BYTES];
};

struct recorder {
    struct segment segments[2];
    int current;      // index of the segment being written
    struct step step; // the step in progress
    char did[TRACE_TEXT_EFFECTS_MAX];
};

// Header of one recorded engine step. It is followed in the buffer by the input's integers, the
// random numbers drawn, the input's byte string, and the step's outputs as text.
struct header {
    int64_t now_ns, next_ns;
    uint16_t len, effects_len;
    uint8_t type, random_count;
};

enum {
    STEP_MAX_BYTES = sizeof(struct header) + RECORD_INPUT_NUMBERS * sizeof(int64_t) +
                     STEP_RANDOMS_MAX * sizeof(uint32_t) + MESSAGE_MAX_BYTES +
                     TRACE_TEXT_EFFECTS_MAX
};

struct recorder *recorder_new(void)
{
    struct recorder *recorder = calloc(1, sizeof *recorder);
    if (recorder != NULL) {
        recorder->segments[0].steps =
            // Marks the segment as full, so that the first step starts a new one.
            RECORDER_SEGMENT_STEPS;
    }
    return recorder;
}

void recorder_free(struct recorder *recorder)
{
    free(recorder);
}

static size_t count_numbers(enum input_type type)
{
    size_t count = 0;
    while (count < RECORD_INPUT_NUMBERS && record_input_keys(type)->numbers[count] != NULL) {
        count++;
    }
    return count;
}

// --- Recording -----------------------------------------------------------------------------------

static void begin_segment(struct recorder *recorder, const struct engine *engine)
{
    recorder->current = 1 - recorder->current;
    struct segment *segment = &recorder->segments[recorder->current];
    segment->steps = 0;
    segment->used = 0;
    segment->checkpoint_len =
        checkpoint_write(engine, segment->checkpoint, sizeof segment->checkpoint);
}

void recorder_begin(struct recorder *recorder, const struct engine *engine,
                    const struct input *input, const struct received_packet *received)
{
    const struct segment *segment = &recorder->segments[recorder->current];
    if (segment->steps >= RECORDER_SEGMENT_STEPS ||
        sizeof segment->bytes - segment->used < STEP_MAX_BYTES) {
        begin_segment(recorder, engine);
    }
    recorder->step.taken = record_input_from(input, received);
    recorder->step.random_count = 0;
}

void recorder_add_random(struct recorder *recorder, uint32_t number)
{
    struct step *step = &recorder->step;
    if (step->random_count < STEP_RANDOMS_MAX) {
        step->randoms[step->random_count++] = number;
    }
}

static void append(struct segment *segment, const void *bytes, size_t len)
{
    if (len > 0) {
        memcpy(segment->bytes + segment->used, bytes, len);
        segment->used += len;
    }
}

void recorder_end(struct recorder *recorder, const struct engine *engine,
                  const struct effects *effects)
{
    struct segment *segment = &recorder->segments[recorder->current];
    const struct step *step = &recorder->step;
    const struct record_input *recorded = &step->taken;
    const struct header header = {
        .now_ns = recorded->now_ns,
        .next_ns = engine_deadline_ns(engine),
        .len = (uint16_t)recorded->len,
        .effects_len = (uint16_t)trace_text_effects(recorder->did, effects),
        .type = (uint8_t)recorded->type,
        .random_count = (uint8_t)step->random_count,
    };
    append(segment, &header, sizeof header);
    append(segment, recorded->numbers, count_numbers(recorded->type) * sizeof *recorded->numbers);
    append(segment, step->randoms, step->random_count * sizeof *step->randoms);
    append(segment, recorded->bytes, recorded->len);
    append(segment, recorder->did, header.effects_len);
    segment->steps++;
}

// --- Dumping -------------------------------------------------------------------------------------

static const uint8_t *read_bytes(const uint8_t *from, void *to, size_t len)
{
    memcpy(to, from, len);
    return from + len;
}

static const uint8_t *read_step(const uint8_t *at, struct step *step)
{
    struct header header;
    at = read_bytes(at, &header, sizeof header);
    *step = (struct step){.random_count = header.random_count, .next_ns = header.next_ns};
    step->taken =
        (struct record_input){.type = (enum input_type)header.type, .now_ns = header.now_ns};
    at = read_bytes(at, step->taken.numbers, count_numbers(step->taken.type) * sizeof(int64_t));
    at = read_bytes(at, step->randoms, header.random_count * sizeof *step->randoms);
    step->taken.bytes = at;
    step->taken.len = header.len;
    step->did = (const char *)at + header.len;
    step->effects_len = header.effects_len;
    return at + header.len + header.effects_len;
}

static bool write_line(char *line, recorder_write_fn *write, void *context)
{
    if (line == NULL) {
        return false;
    }
    size_t len = strlen(line);
    line[len] = '\n'; // overwrites the terminating NUL
    write(context, line, len + 1);
    free(line);
    return true;
}

static bool dump_steps(const struct segment *segment, recorder_write_fn *write, void *context)
{
    const uint8_t *at = segment->bytes;
    bool ok = true;
    for (uint32_t i = 0; i < segment->steps && ok; i++) {
        struct step step;
        at = read_step(at, &step);
        ok = write_line(step_to_line(&step), write, context);
    }
    return ok;
}

static char *header_line(const struct segment *first, uint32_t steps, const char *group,
                         const char *node)
{
    char form[17];
    char *checkpoint = malloc(2 * first->checkpoint_len + 1);
    if (checkpoint == NULL) {
        return NULL;
    }
    hex_encode(checkpoint, first->checkpoint, first->checkpoint_len);
    snprintf(form, sizeof form, "%016" PRIx64, checkpoint_format_hash());
    json_t *header =
        json_pack("{s:s, s:s, s:s, s:i, s:s, s:s}", "record", PACKAGE_VERSION, "group", group,
                  "node", node, "steps", (int)steps, "form", form, "image", checkpoint);
    char *line = json_dumps(header, 0);
    json_decref(header);
    free(checkpoint);
    return line;
}

bool recorder_dump(const struct recorder *recorder, const char *group, const char *node,
                   recorder_write_fn *write, void *context)
{
    const struct segment *last = &recorder->segments[recorder->current];
    const struct segment *first = &recorder->segments[1 - recorder->current];
    if (first->checkpoint_len == 0) { // no previous segment, or its checkpoint did not fit
        first = last;
    }
    uint32_t steps = last->steps + (first != last ? first->steps : 0);
    return first->checkpoint_len > 0 &&
           write_line(header_line(first, steps, group, node), write, context) &&
           (first == last || dump_steps(first, write, context)) && dump_steps(last, write, context);
}
