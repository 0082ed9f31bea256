// SPDX-License-Identifier: MIT
#include "step.h"

#include "util/hex.h"

#include <jansson.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

// --- Writing -------------------------------------------------------------------------------------

static void write_bytes(json_t *line, const struct record_input *taken,
                        const struct record_input_keys *words)
{
    if (words->is_name) {
        json_object_set_new(line, words->bytes,
                            json_stringn((const char *)taken->bytes, taken->len));
        return;
    }
    char *hex = malloc(2 * taken->len + 1);
    if (hex != NULL) {
        hex_encode(hex, taken->bytes, taken->len);
    }
    json_object_set_new(line, words->bytes, json_string(hex));
    free(hex);
}

// Adds the decoded packet under the key "hears", for human readers.
static void write_heard(json_t *line, const struct record_input *taken)
{
    struct record_input_buffer *room = malloc(sizeof *room);
    struct input input;
    if (room != NULL && record_input_restore(taken, room, &input) == NULL) {
        char text[TRACE_TEXT_MAX];
        trace_text_received(text, input.message);
        json_object_set_new(line, "hears", json_string(text));
    }
    free(room);
}

static json_t *list_draws(const struct step *step)
{
    json_t *draws = json_array();
    for (size_t i = 0; i < step->random_count; i++) {
        json_array_append_new(draws, json_integer(step->draws[i]));
    }
    return draws;
}

static json_t *list_did(const struct step *step)
{
    json_t *did = json_array();
    const char *at = step->did, *end = at + step->effects_len, *stop;
    for (; at < end && (stop = memchr(at, '\n', (size_t)(end - at))) != NULL; at = stop + 1) {
        json_array_append_new(did, json_stringn(at, (size_t)(stop - at)));
    }
    return did;
}

char *step_to_line(const struct step *step)
{
    const struct record_input_keys *words = record_input_keys(step->taken.type);
    json_t *line =
        json_pack("{s:I, s:s}", "at_ns", (json_int_t)step->taken.now_ns, "input", words->input);
    for (int i = 0; i < RECORD_INPUT_NUMBERS && words->numbers[i] != NULL; i++) {
        json_object_set_new(line, words->numbers[i], json_integer(step->taken.numbers[i]));
    }
    if (step->taken.type == INPUT_MESSAGE) {
        write_heard(line, &step->taken);
    }
    if (words->bytes != NULL) {
        write_bytes(line, &step->taken, words);
    }
    if (step->random_count > 0) {
        json_object_set_new(line, "draws", list_draws(step));
    }
    json_object_set_new(line, "did", list_did(step));
    json_object_set_new(line, "next_ns", json_integer(step->next_ns));
    char *text = json_dumps(line, 0);
    json_decref(line);
    return text;
}

// --- Reading -------------------------------------------------------------------------------------

__attribute__((format(printf, 2, 3))) static int refuse(char why[STEP_ERROR_MAX],
                                                        const char *format, ...)
{
    va_list args;
    va_start(args, format);
    vsnprintf(why, STEP_ERROR_MAX, format, args);
    va_end(args);
    return -1;
}

static int read_number(const json_t *line, const char *key, int64_t *number, char *why)
{
    const json_t *item = json_object_get(line, key);
    *number = json_integer_value(item);
    return json_is_integer(item) ? 0 : refuse(why, "%s must be a whole number", key);
}

static int read_type(const json_t *line, enum input_type *type, char *why)
{
    const char *word = json_string_value(json_object_get(line, "input"));
    for (int i = 0; i < RECORD_INPUT_TYPES && word != NULL; i++) {
        if (strcmp(record_input_keys((enum input_type)i)->input, word) == 0) {
            *type = (enum input_type)i;
            return 0;
        }
    }
    return refuse(why, "input must be timer, message, or another word of a record");
}

static int read_bytes(const json_t *line, const struct record_input_keys *words,
                      struct step_buffer *room, struct record_input *taken, char *why)
{
    const char *text = json_string_value(json_object_get(line, words->bytes));
    taken->bytes = room->bytes;
    taken->len = text == NULL ? SIZE_MAX : strlen(text);
    if (text != NULL && !words->is_name) {
        bool is_lowercase = strspn(text, HEX_DIGITS) == taken->len;
        taken->len = is_lowercase ? hex_decode(text, room->bytes, sizeof room->bytes) : SIZE_MAX;
    } else if (taken->len <= NAME_MAX_BYTES) {
        memcpy(room->bytes, text, taken->len);
    }
    return taken->len <= sizeof room->bytes ? 0 : refuse(why, "%s cannot be read", words->bytes);
}

static int read_taken(const json_t *line, struct step_buffer *room, struct record_input *taken,
                      char *why)
{
    *taken = (struct record_input){0};
    if (read_number(line, "at_ns", &taken->now_ns, why) != 0 ||
        read_type(line, &taken->type, why) != 0) {
        return -1;
    }
    const struct record_input_keys *words = record_input_keys(taken->type);
    for (int i = 0; i < RECORD_INPUT_NUMBERS && words->numbers[i] != NULL; i++) {
        if (read_number(line, words->numbers[i], &taken->numbers[i], why) != 0) {
            return -1;
        }
    }
    return words->bytes != NULL ? read_bytes(line, words, room, taken, why) : 0;
}

// Replay uses only the packet, so an edit to "hears" would silently have no effect. Rejects a line
// in which the two disagree.
static int check_heard(const json_t *line, const struct message *message, char *why)
{
    char text[TRACE_TEXT_MAX];
    const char *hears = json_string_value(json_object_get(line, "hears"));
    trace_text_received(text, message);
    return hears == NULL || strcmp(hears, text) == 0
               ? 0
               : refuse(why, "hears is not what the packet says, which is what counts: %.150s",
                        text);
}

static int read_draws(const json_t *line, struct step *step, char *why)
{
    const json_t *draws = json_object_get(line, "draws");
    step->random_count = json_array_size(draws);
    if (step->random_count > STEP_RANDOMS_MAX) {
        return refuse(why, "draws must be at most %d numbers", STEP_RANDOMS_MAX);
    }
    for (size_t i = 0; i < step->random_count; i++) {
        step->draws[i] = (uint32_t)json_integer_value(json_array_get(draws, i));
    }
    return 0;
}

static int read_did(const json_t *line, struct step_buffer *room, struct step *step, char *why)
{
    const json_t *did = json_object_get(line, "did");
    step->did = room->did;
    step->effects_len = 0;
    for (size_t i = 0; i < json_array_size(did); i++) {
        const json_t *item = json_array_get(did, i);
        size_t len = json_string_length(item);
        if (len + 1 > sizeof room->did - step->effects_len || !json_is_string(item)) {
            return refuse(why, "did must be the lines of one step");
        }
        memcpy(room->did + step->effects_len, json_string_value(item), len);
        step->effects_len += len;
        room->did[step->effects_len++] = '\n';
    }
    return json_is_array(did) ? 0 : refuse(why, "did must be a list");
}

static int read_step(const json_t *line, struct step_buffer *room, struct step *step,
                     struct input *input, char *why)
{
    if (read_taken(line, room, &step->taken, why) != 0 || read_draws(line, step, why) != 0 ||
        read_did(line, room, step, why) != 0 ||
        read_number(line, "next_ns", &step->next_ns, why) != 0) {
        return -1;
    }
    const char *fault = record_input_restore(&step->taken, &room->taken, input);
    if (fault != NULL) {
        return refuse(why, "no node takes this %s: %s", record_input_keys(step->taken.type)->input,
                      fault);
    }
    return input->type == INPUT_MESSAGE ? check_heard(line, input->message, why) : 0;
}

int step_from_line(const char *line, struct step_buffer *room, struct step *step,
                   struct input *input, char why[STEP_ERROR_MAX])
{
    json_error_t error;
    json_t *object = json_loads(line, JSON_REJECT_DUPLICATES, &error);
    int status = object == NULL ? refuse(why, "not JSON: %s", error.text)
                                : read_step(object, room, step, input, why);
    json_decref(object);
    return status;
}
