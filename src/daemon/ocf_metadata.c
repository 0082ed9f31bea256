// SPDX-License-Identifier: MIT
// Only a few attributes are needed, so the XML is scanned for tags, and not validated.
#include "ocf_metadata.h"

#include "format/duration.h"
#include "program_output.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define BLANKS " \t\r\n"

enum { VALUE_BYTES = 160, TIMEOUT_MAX_S = 86400 };

// Returns the text after the next "<" that begins no comment and no CDATA section, or NULL.
static const char *next_tag(const char *at)
{
    while (at != NULL && (at = strchr(at, '<')) != NULL) {
        if (strncmp(at, "<!--", strlen("<!--")) == 0) {
            at = strstr(at, "-->");
        } else if (strncmp(at, "<![CDATA[", strlen("<![CDATA[")) == 0) {
            at = strstr(at, "]]>");
        } else {
            return at + 1;
        }
    }
    return NULL;
}

static bool is_word(const char *at, const char *word)
{
    size_t len = strlen(word);
    return strncmp(at, word, len) == 0 && strchr(BLANKS "=/>", at[len]) != NULL;
}

// Copies the value of the tag's attribute, and returns whether it is set and not empty.
static bool read_attribute(const char *tag, const char *name, char value[VALUE_BYTES])
{
    const char *at = tag + strcspn(tag, BLANKS "<>");
    for (;;) {
        const char *key = at + strspn(at, BLANKS), *quote = key + strcspn(key, "\"'<>");
        const char *end = *quote == '"' || *quote == '\'' ? strchr(quote + 1, *quote) : NULL;
        if (end == NULL) {
            return false;
        }
        if (is_word(key, name)) {
            snprintf(value, VALUE_BYTES, "%.*s", (int)(end - quote - 1), quote + 1);
            return value[0] != '\0';
        }
        at = end + 1;
    }
}

// A number without a unit means seconds. Returns 0 for anything that is no time.
static double parse_seconds(const char *text)
{
    char *unit = NULL;
    int64_t ns = 0;
    double number = (double)strtol(text, &unit, 10);
    if (*unit == '\0' || strcmp(unit, "sec") == 0) {
        return number;
    }
    if (strcmp(unit, "min") == 0) {
        return number * 60;
    }
    return duration_parse(text, &ns) ? (double)ns / 1e9 : 0;
}

static void add_timeout(json_t *timeouts, const char *tag)
{
    char name[VALUE_BYTES], text[VALUE_BYTES];
    if (!read_attribute(tag, "name", name) || !read_attribute(tag, "timeout", text)) {
        return;
    }
    double seconds = parse_seconds(text);
    if (seconds > json_number_value(json_object_get(timeouts, name))) {
        json_object_set_new(timeouts, name,
                            json_real(seconds < TIMEOUT_MAX_S ? seconds : TIMEOUT_MAX_S));
    }
}

// Returns NULL unless the document is complete.
static json_t *scan(const char *text)
{
    json_t *parameters = json_object(), *timeouts = json_object();
    char name[VALUE_BYTES] = "", value[VALUE_BYTES];
    for (const char *tag = next_tag(text); tag != NULL; tag = next_tag(tag)) {
        if (is_word(tag, "parameter") && read_attribute(tag, "name", name)) {
            bool is_required = read_attribute(tag, "required", value) && strcmp(value, "1") == 0;
            json_object_set_new(parameters, name, json_boolean(is_required));
        } else if (is_word(tag, "deprecated") ||
                   (is_word(tag, "content") && read_attribute(tag, "default", value))) {
            json_object_set_new(parameters, name, json_false());
        } else if (is_word(tag, "action")) {
            add_timeout(timeouts, tag);
        } else if (is_word(tag, "/resource-agent")) {
            return json_pack("{s:o, s:o}", "parameters", parameters, "timeouts", timeouts);
        }
    }
    json_decref(parameters);
    json_decref(timeouts);
    return NULL;
}

json_t *ocf_metadata_read(const char *root, const char *path)
{
    if (path == NULL) {
        return NULL;
    }
    setenv("OCF_ROOT", root, 0);
    char *text = program_output((const char *[]){path, "meta-data", NULL});
    json_t *metadata = scan(text);
    free(text);
    return metadata;
}
