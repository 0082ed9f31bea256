// SPDX-License-Identifier: MIT
#include "recorder.h"

#include "core/checkpoint.h"
#include "util/hex.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct chapter {
    size_t image_len; // 0: the checkpoint did not fit
    uint32_t steps;
    size_t used;
    uint8_t bytes[RECORDER_SEGMENT_BYTES];
    uint8_t image[RECORDER_CHECKPOINT_BYTES];
};

struct recorder {
    struct chapter chapters[2];
    int present;      // index of the chapter being written
    struct step step; // the step in progress
    char did[TRACE_TEXT_EFFECTS_MAX];
};

// Header of a step in a chapter. The input's numbers, the random numbers, the input's bytes and the
// effects text follow in that order.
struct head {
    int64_t now_ns, next_ns;
    uint16_t len, effects_len;
    uint8_t type, random_count;
};

enum {
    STEP_MAX_BYTES = sizeof(struct head) + RECORD_INPUT_NUMBERS * sizeof(int64_t) +
                     STEP_RANDOMS_MAX * sizeof(uint32_t) + MESSAGE_MAX_BYTES +
                     TRACE_TEXT_EFFECTS_MAX
};

struct recorder *recorder_new(void)
{
    struct recorder *recorder = calloc(1, sizeof *recorder);
    if (recorder != NULL) {
        recorder->chapters[0].steps =
            RECORDER_SEGMENT_STEPS; // makes the first step start a new chapter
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

static void begin_chapter(struct recorder *recorder, const struct engine *engine)
{
    recorder->present = 1 - recorder->present;
    struct chapter *chapter = &recorder->chapters[recorder->present];
    chapter->steps = 0;
    chapter->used = 0;
    chapter->image_len = checkpoint_write(engine, chapter->image, sizeof chapter->image);
}

void recorder_begin(struct recorder *recorder, const struct engine *engine,
                    const struct input *input, const struct received_packet *heard)
{
    const struct chapter *chapter = &recorder->chapters[recorder->present];
    if (chapter->steps >= RECORDER_SEGMENT_STEPS ||
        sizeof chapter->bytes - chapter->used < STEP_MAX_BYTES) {
        begin_chapter(recorder, engine);
    }
    recorder->step.taken = record_input_from(input, heard);
    recorder->step.random_count = 0;
}

void recorder_add_random(struct recorder *recorder, uint32_t number)
{
    struct step *step = &recorder->step;
    if (step->random_count < STEP_RANDOMS_MAX) {
        step->draws[step->random_count++] = number;
    }
}

static void append(struct chapter *chapter, const void *bytes, size_t len)
{
    if (len > 0) {
        memcpy(chapter->bytes + chapter->used, bytes, len);
        chapter->used += len;
    }
}

void recorder_end(struct recorder *recorder, const struct engine *engine,
                  const struct effects *effects)
{
    struct chapter *chapter = &recorder->chapters[recorder->present];
    const struct step *step = &recorder->step;
    const struct record_input *taken = &step->taken;
    const struct head head = {
        .now_ns = taken->now_ns,
        .next_ns = engine_deadline_ns(engine),
        .len = (uint16_t)taken->len,
        .effects_len = (uint16_t)trace_text_effects(recorder->did, effects),
        .type = (uint8_t)taken->type,
        .random_count = (uint8_t)step->random_count,
    };
    append(chapter, &head, sizeof head);
    append(chapter, taken->numbers, count_numbers(taken->type) * sizeof *taken->numbers);
    append(chapter, step->draws, step->random_count * sizeof *step->draws);
    append(chapter, taken->bytes, taken->len);
    append(chapter, recorder->did, head.effects_len);
    chapter->steps++;
}

// --- Dumping -------------------------------------------------------------------------------------

static const uint8_t *take(const uint8_t *from, void *to, size_t len)
{
    memcpy(to, from, len);
    return from + len;
}

static const uint8_t *take_step(const uint8_t *at, struct step *step)
{
    struct head head;
    at = take(at, &head, sizeof head);
    *step = (struct step){.random_count = head.random_count, .next_ns = head.next_ns};
    step->taken = (struct record_input){.type = (enum input_type)head.type, .now_ns = head.now_ns};
    at = take(at, step->taken.numbers, count_numbers(step->taken.type) * sizeof(int64_t));
    at = take(at, step->draws, head.random_count * sizeof *step->draws);
    step->taken.bytes = at;
    step->taken.len = head.len;
    step->did = (const char *)at + head.len;
    step->effects_len = head.effects_len;
    return at + head.len + head.effects_len;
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

static bool tell_steps(const struct chapter *chapter, recorder_write_fn *write, void *context)
{
    const uint8_t *at = chapter->bytes;
    bool is_told = true;
    for (uint32_t i = 0; i < chapter->steps && is_told; i++) {
        struct step step;
        at = take_step(at, &step);
        is_told = write_line(step_to_line(&step), write, context);
    }
    return is_told;
}

static char *head_line(const struct chapter *first, uint32_t steps, const char *group,
                       const char *node)
{
    char form[17];
    char *image = malloc(2 * first->image_len + 1);
    if (image == NULL) {
        return NULL;
    }
    hex_encode(image, first->image, first->image_len);
    snprintf(form, sizeof form, "%016" PRIx64, checkpoint_format_hash());
    json_t *head =
        json_pack("{s:s, s:s, s:s, s:i, s:s, s:s}", "record", PACKAGE_VERSION, "group", group,
                  "node", node, "steps", (int)steps, "form", form, "image", image);
    char *line = json_dumps(head, 0);
    json_decref(head);
    free(image);
    return line;
}

bool recorder_dump(const struct recorder *recorder, const char *group, const char *node,
                   recorder_write_fn *write, void *context)
{
    const struct chapter *last = &recorder->chapters[recorder->present];
    const struct chapter *first = &recorder->chapters[1 - recorder->present];
    if (first->image_len == 0) { // no previous chapter, or its checkpoint did not fit
        first = last;
    }
    uint32_t steps = last->steps + (first != last ? first->steps : 0);
    return first->image_len > 0 &&
           write_line(head_line(first, steps, group, node), write, context) &&
           (first == last || tell_steps(first, write, context)) && tell_steps(last, write, context);
}
