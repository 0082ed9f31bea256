// SPDX-License-Identifier: MIT
#include "record_reader.h"

#include "base/util/hex.h"
#include "core/checkpoint.h"
#include "core/shards/shards.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>

// The latest timestamp accepted, about a century: the range that the engine's arithmetic supports.
#define TIME_MAX_NS (INT64_C(3200000000) * NS_PER_S)

static int fail(struct record_reader *reader, const char *message)
{
    snprintf(reader->why, sizeof reader->why, "line %d: %s", reader->number, message);
    return -1;
}

// Returns false at the end of the file.
static bool next_line(struct record_reader *reader)
{
    reader->number++;
    return getline(&reader->line, &reader->line_size, reader->file) > 0;
}

// --- Header line ---------------------------------------------------------------------------------

static int load_checkpoint(struct record_reader *reader, const char *hex,
                           uint32_t (*get_random)(void *context), void *random_context)
{
    size_t size = strlen(hex) / 2 + 1;
    uint8_t *image = malloc(size);
    reader->memory = calloc(1, engine_bytes(ENGINE_NODES_MAX));
    reader->shards = calloc(1, shards_bytes());
    if (image != NULL && reader->memory != NULL && reader->shards != NULL) {
        size_t len = hex[strspn(hex, HEX_DIGITS)] == '\0' ? hex_decode(hex, image, size) : SIZE_MAX;
        reader->engine = len != SIZE_MAX ? checkpoint_read(reader->memory, reader->shards, image,
                                                           len, get_random, random_context)
                                         : NULL;
    }
    free(image);
    return reader->engine != NULL ? 0
                                  : fail(reader, "the field \"image\" is not a valid checkpoint");
}

static int read_header(struct record_reader *reader, const json_t *header,
                       uint32_t (*get_random)(void *context), void *random_context)
{
    const char *version = json_string_value(json_object_get(header, "record"));
    const char *node = json_string_value(json_object_get(header, "node"));
    const char *group = json_string_value(json_object_get(header, "group"));
    const char *form = json_string_value(json_object_get(header, "form"));
    const char *image = json_string_value(json_object_get(header, "image"));
    char current[17];
    if (version == NULL || node == NULL || group == NULL || form == NULL || image == NULL) {
        return fail(reader, "invalid header: expected the output of `actorctl record`");
    }
    snprintf(current, sizeof current, "%016" PRIx64, checkpoint_format_hash());
    snprintf(reader->version, sizeof reader->version, "%s", version);
    snprintf(reader->node, sizeof reader->node, "%s", node);
    snprintf(reader->group, sizeof reader->group, "%s", group);
    reader->steps = json_integer_value(json_object_get(header, "steps"));
    bool has_same_format = strcmp(form, current) == 0;
    reader->is_foreign = !has_same_format || strcmp(version, PACKAGE_VERSION) != 0;
    int status = has_same_format ? load_checkpoint(reader, image, get_random, random_context) : 0;
    return reader->is_foreign ? 0 : status;
}

int record_reader_open(struct record_reader *reader, FILE *file,
                       uint32_t (*get_random)(void *context), void *random_context)
{
    *reader = (struct record_reader){.file = file};
    json_t *header = next_line(reader) ? json_loads(reader->line, 0, NULL) : NULL;
    int status = read_header(reader, header, get_random, random_context);
    json_decref(header);
    reader->now_ns = reader->engine != NULL ? checkpoint_time_ns(reader->engine) : 0;
    return status;
}

void record_reader_close(struct record_reader *reader)
{
    free(reader->line);
    free(reader->memory);
    free(reader->shards);
}

// --- Steps ---------------------------------------------------------------------------------------

static int check_end(struct record_reader *reader)
{
    return reader->steps_read == reader->steps
               ? 0
               : fail(reader,
                      "the number of steps differs from the header; the record may be truncated");
}

int record_reader_next(struct record_reader *reader, struct step *step, struct input *input)
{
    char error[STEP_ERROR_MAX];
    if (!next_line(reader)) {
        return check_end(reader);
    }
    reader->has_refused_line = true;
    if (step_from_line(reader->line, &reader->buffer, step, input, error) != 0) {
        return fail(reader, error);
    }
    if (input->now_ns < reader->now_ns || input->now_ns < 0 || input->now_ns > TIME_MAX_NS) {
        return fail(reader, "the timestamp at_ns decreases or is out of range");
    }
    reader->now_ns = input->now_ns;
    reader->has_refused_line = false;
    reader->steps_read++;
    return 1;
}

// --- Printing without an engine ------------------------------------------------------------------

// The functions below must read recordings from any release. They rely only on the JSON keys that
// all releases write ("at_ns", "input", "hears" and "did"). They must not use the tables of input
// and message types, which change between releases.

static void print_arguments(json_t *line, FILE *out)
{
    const char *key;
    json_t *value;
    json_object_foreach(line, key, value)
    {
        if (strcmp(key, "at_ns") == 0 || strcmp(key, "input") == 0 || strcmp(key, "next_ns") == 0) {
            continue;
        }
        if (json_is_integer(value)) {
            fprintf(out, " %s=%" JSON_INTEGER_FORMAT, key, json_integer_value(value));
        } else if (json_is_string(value) && strcmp(key, "node") == 0) {
            fprintf(out, " %s", json_string_value(value));
        } else if (json_is_string(value)) {
            fprintf(out, " %s=%s", key, json_string_value(value));
        }
    }
}

static bool print_step(json_t *line, FILE *out)
{
    json_int_t at_ns;
    const char *input, *hears = NULL;
    json_t *did;
    if (json_unpack(line, "{s:I, s:s, s?s, s:o}", "at_ns", &at_ns, "input", &input, "hears", &hears,
                    "did", &did) != 0 ||
        !json_is_array(did)) {
        return false;
    }
    double time_s = (double)at_ns / 1e9;
    fprintf(out, "%.6f < %s", time_s, hears != NULL ? hears : input);
    if (hears == NULL) {
        print_arguments(line, out);
    }
    fputc('\n', out);
    for (size_t i = 0; i < json_array_size(did); i++) {
        const char *decision = json_string_value(json_array_get(did, i));
        if (decision == NULL) {
            return false;
        }
        fprintf(out, "%.6f %s\n", time_s, decision);
    }
    return true;
}

int record_reader_print_rest(struct record_reader *reader, FILE *out)
{
    while (reader->has_refused_line || next_line(reader)) {
        json_t *line = json_loads(reader->line, 0, NULL);
        bool is_step = print_step(line, out);
        json_decref(line);
        if (!is_step) {
            return fail(reader, "invalid step: expected a JSON object with the fields \"at_ns\", "
                                "\"input\" and \"did\"");
        }
        reader->has_refused_line = false;
        reader->steps_read++;
    }
    return check_end(reader);
}
