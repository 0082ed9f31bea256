// SPDX-License-Identifier: MIT
#include "detail_labels.h"

#include "daemon/base/shared_traits.h"
#include "daemon/register/store/report_text.h"
#include "metrics.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#define VERSION_KEY "\"version\":\""

enum { KEY_MAX_BYTES = 75 };
enum { TAGS_MAX = REPORT_MAX_BYTES / (sizeof "\"\":\"\"," - 1) };

struct label {
    char key[KEY_MAX_BYTES + 1];
    const char *value; // in the details, behind the opening quote
};

// Returns the next byte of a JSON string, or EOF when it passes the closing quote. Jansson escapes
// only ASCII characters, so an escape is one byte.
static int next_byte(const char **at)
{
    const unsigned char byte = (unsigned char)*(*at)++;
    if (byte == '"') {
        return EOF;
    }
    if (byte != '\\') {
        return byte;
    }

    const char letter = *(*at)++;
    switch (letter) {
    case 'b':
        return '\b';
    case 'f':
        return '\f';
    case 'n':
        return '\n';
    case 'r':
        return '\r';
    case 't':
        return '\t';
    case 'u': {
        const char digits[] = {(*at)[2], (*at)[3], '\0'};
        *at += strlen("00XX");
        return (int)strtol(digits, NULL, 16);
    }
    default:
        return letter;
    }
}

static void print_value(FILE *out, const char *value)
{
    fputs_unlocked("=\"", out);
    for (int byte = next_byte(&value); byte != EOF; byte = next_byte(&value)) {
        metrics_escape(out, (char)byte);
    }
    putc_unlocked('"', out);
}

// Reads the "KEY":"VALUE" that begins at `quote`, and returns its end.
static const char *read_tag(const char *quote, struct label *label)
{
    const char *at = quote + 1;
    size_t len = 0;
    for (int byte = next_byte(&at); byte != EOF; byte = next_byte(&at)) {
        if (len < KEY_MAX_BYTES) {
            label->key[len++] = isalnum(byte) ? (char)byte : '_';
        }
    }
    label->key[len] = '\0';

    at += strlen(":\"");
    label->value = at;
    while (next_byte(&at) != EOF) {
    }
    return at;
}

static void print_tags(FILE *out, const char *tags)
{
    struct label labels[TAGS_MAX];
    size_t count = 0;
    // Each tag follows the opening brace or a comma.
    for (const char *at = tags; *at != '}' && at[1] == '"' && count < TAGS_MAX;) {
        at = read_tag(at + 1, &labels[count]);

        // Two keys may become one label, whose repetition would make Prometheus reject the scrape.
        size_t first = 0;
        while (strcmp(labels[first].key, labels[count].key) != 0) {
            first++;
        }
        if (first < count) {
            labels[first].value = labels[count].value;
        } else {
            count++;
        }
    }

    for (size_t i = 0; i < count; i++) {
        fputs_unlocked(",tag_", out);
        fputs_unlocked(labels[i].key, out);
        print_value(out, labels[i].value);
    }
}

void detail_labels_print(FILE *out, const char *details)
{
    size_t len = 0;
    const char *tags = traits_find_tags(details, &len);
    const char *version = strstr(details, VERSION_KEY);

    // A tag may have that key too.
    if (tags != NULL && version != NULL && version > tags) {
        version = strstr(tags + len, VERSION_KEY);
    }
    if (version != NULL) {
        fputs_unlocked(",version", out);
        print_value(out, version + strlen(VERSION_KEY));
    }

    if (tags != NULL) {
        print_tags(out, tags);
    }
}
