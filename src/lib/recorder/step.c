// SPDX-License-Identifier: MIT
#include "step.h"

#include "base/util/hex.h"

#include <jansson.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

// --- Writing -------------------------------------------------------------------------------------

static void write_bytes(json_t *line, const struct record_input *recorded,
                        const struct record_input_keys *keys)
{
    if (keys->is_name) {
        json_object_set_new(line, keys->bytes,
                            json_stringn((const char *)recorded->bytes, recorded->len));
        return;
    }
    char *hex = malloc(2 * recorded->len + 1);
    if (hex != NULL) {
        hex_encode(hex, recorded->bytes, recorded->len);
    }
    json_object_set_new(line, keys->bytes, json_string(hex));
    free(hex);
}

// Adds the decoded packet under the key "hears", for human readers.
static void write_decoded(json_t *line, const struct record_input *recorded)
{
    struct record_input_buffer *buffer = malloc(sizeof *buffer);
    struct input input;
    if (buffer != NULL && record_input_restore(recorded, buffer, &input) == NULL) {
        char text[TRACE_TEXT_MAX];
        trace_text_received(text, input.message);
        json_object_set_new(line, "hears", json_string(text));
    }
    free(buffer);
}

static json_t *list_randoms(const struct step *step)
{
    json_t *randoms = json_array();
    for (size_t i = 0; i < step->random_count; i++) {
        json_array_append_new(randoms, json_integer(step->randoms[i]));
    }
    return randoms;
}

static json_t *list_effects(const struct step *step)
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
    const struct record_input_keys *keys = record_input_keys(step->taken.type);
    json_t *line =
        json_pack("{s:I, s:s}", "at_ns", (json_int_t)step->taken.now_ns, "input", keys->input);
    for (int i = 0; i < RECORD_INPUT_NUMBERS && keys->numbers[i] != NULL; i++) {
        json_object_set_new(line, keys->numbers[i], json_integer(step->taken.numbers[i]));
    }
    if (step->taken.type == INPUT_MESSAGE) {
        write_decoded(line, &step->taken);
    }
    if (keys->bytes != NULL) {
        write_bytes(line, &step->taken, keys);
    }
    if (step->random_count > 0) {
        json_object_set_new(line, "draws", list_randoms(step));
    }
    json_object_set_new(line, "did", list_effects(step));
    json_object_set_new(line, "next_ns", json_integer(step->next_ns));
    char *text = json_dumps(line, 0);
    json_decref(line);
    return text;
}

// --- Reading -------------------------------------------------------------------------------------

__attribute__((format(printf, 2, 3))) static int fail(char error[STEP_ERROR_MAX],
                                                      const char *format, ...)
{
    va_list args;
    va_start(args, format);
    vsnprintf(error, STEP_ERROR_MAX, format, args);
    va_end(args);
    return -1;
}

static int read_number(const json_t *line, const char *key, int64_t *number, char *error)
{
    const json_t *item = json_object_get(line, key);
    *number = json_integer_value(item);
    return json_is_integer(item) ? 0 : fail(error, "%s must be a whole number", key);
}

static int read_type(const json_t *line, enum input_type *type, char *error)
{
    const char *word = json_string_value(json_object_get(line, "input"));
    for (int i = 0; i < RECORD_INPUT_TYPES && word != NULL; i++) {
        if (strcmp(record_input_keys((enum input_type)i)->input, word) == 0) {
            *type = (enum input_type)i;
            return 0;
        }
    }
    return fail(error, "the field \"input\" must be a known input type, such as timer or message");
}

static int read_bytes(const json_t *line, const struct record_input_keys *keys,
                      struct step_buffer *buffer, struct record_input *recorded, char *error)
{
    const char *text = json_string_value(json_object_get(line, keys->bytes));
    recorded->bytes = buffer->bytes;
    recorded->len = text == NULL ? SIZE_MAX : strlen(text);
    if (text != NULL && !keys->is_name) {
        bool is_lowercase = strspn(text, HEX_DIGITS) == recorded->len;
        recorded->len =
            is_lowercase ? hex_decode(text, buffer->bytes, sizeof buffer->bytes) : SIZE_MAX;
    } else if (recorded->len <= NAME_MAX_BYTES) {
        memcpy(buffer->bytes, text, recorded->len);
    }
    return recorded->len <= sizeof buffer->bytes
               ? 0
               : fail(error, "%s is missing, malformed or too long", keys->bytes);
}

static int read_input(const json_t *line, struct step_buffer *buffer, struct record_input *recorded,
                      char *error)
{
    *recorded = (struct record_input){0};
    if (read_number(line, "at_ns", &recorded->now_ns, error) != 0 ||
        read_type(line, &recorded->type, error) != 0) {
        return -1;
    }
    const struct record_input_keys *keys = record_input_keys(recorded->type);
    for (int i = 0; i < RECORD_INPUT_NUMBERS && keys->numbers[i] != NULL; i++) {
        if (read_number(line, keys->numbers[i], &recorded->numbers[i], error) != 0) {
            return -1;
        }
    }
    return keys->bytes != NULL ? read_bytes(line, keys, buffer, recorded, error) : 0;
}

// Rejects a line whose readable form of the packet ("hears") disagrees with the raw bytes. Replay
// uses only the bytes, so an edit to the readable form would silently have no effect.
static int check_decoded(const json_t *line, const struct message *message, char *error)
{
    char text[TRACE_TEXT_MAX];
    const char *hears = json_string_value(json_object_get(line, "hears"));
    trace_text_received(text, message);
    return hears == NULL || strcmp(hears, text) == 0
               ? 0
               : fail(error,
                      "the field \"hears\" does not match the packet, which decodes to: %.150s",
                      text);
}

static int read_randoms(const json_t *line, struct step *step, char *error)
{
    const json_t *randoms = json_object_get(line, "draws");
    step->random_count = json_array_size(randoms);
    if (step->random_count > STEP_RANDOMS_MAX) {
        return fail(error, "the field \"draws\" must have at most %d numbers", STEP_RANDOMS_MAX);
    }
    for (size_t i = 0; i < step->random_count; i++) {
        step->randoms[i] = (uint32_t)json_integer_value(json_array_get(randoms, i));
    }
    return 0;
}

static int read_effects(const json_t *line, struct step_buffer *buffer, struct step *step,
                        char *error)
{
    const json_t *did = json_object_get(line, "did");
    step->did = buffer->did;
    step->effects_len = 0;
    for (size_t i = 0; i < json_array_size(did); i++) {
        const json_t *item = json_array_get(did, i);
        size_t len = json_string_length(item);
        if (len + 1 > sizeof buffer->did - step->effects_len || !json_is_string(item)) {
            return fail(
                error,
                "the field \"did\" must contain only strings, within the size limit of a step");
        }
        memcpy(buffer->did + step->effects_len, json_string_value(item), len);
        step->effects_len += len;
        buffer->did[step->effects_len++] = '\n';
    }
    return json_is_array(did) ? 0 : fail(error, "the field \"did\" must be a list");
}

static int read_step(const json_t *line, struct step_buffer *buffer, struct step *step,
                     struct input *input, char *error)
{
    if (read_input(line, buffer, &step->taken, error) != 0 ||
        read_randoms(line, step, error) != 0 || read_effects(line, buffer, step, error) != 0 ||
        read_number(line, "next_ns", &step->next_ns, error) != 0) {
        return -1;
    }
    const char *cause = record_input_restore(&step->taken, &buffer->taken, input);
    if (cause != NULL) {
        return fail(error, "invalid %s input: %s", record_input_keys(step->taken.type)->input,
                    cause);
    }
    return input->type == INPUT_MESSAGE ? check_decoded(line, input->message, error) : 0;
}

int step_from_line(const char *line, struct step_buffer *buffer, struct step *step,
                   struct input *input, char error[STEP_ERROR_MAX])
{
    json_error_t json_error;
    json_t *object = json_loads(line, JSON_REJECT_DUPLICATES, &json_error);
    int status = object == NULL ? fail(error, "not JSON: %s", json_error.text)
                                : read_step(object, buffer, step, input, error);
    json_decref(object);
    return status;
}
