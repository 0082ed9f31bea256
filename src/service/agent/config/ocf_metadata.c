// SPDX-License-Identifier: MIT
#include "ocf_metadata.h"

#include "base/format/duration.h"
#include "base/os/subprocess.h"

#include <expat.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { NAME_BYTES = 160, TIMEOUT_MAX_S = 86400 };

struct metadata {
    json_t *parameters, *timeouts;
    char parameter[NAME_BYTES]; // the latest one
};

// Returns "" if the attribute is not set.
static const char *attribute(const char **attributes, const char *name)
{
    for (; *attributes != NULL; attributes += 2) {
        if (strcmp(attributes[0], name) == 0) {
            return attributes[1];
        }
    }
    return "";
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

static void add_timeout(json_t *timeouts, const char *name, double seconds)
{
    if (seconds > json_number_value(json_object_get(timeouts, name))) {
        json_object_set_new(
            timeouts, name,
            json_real(seconds < (double)TIMEOUT_MAX_S ? seconds : (double)TIMEOUT_MAX_S));
    }
}

static void on_element(void *context, const char *element, const char **attributes)
{
    struct metadata *metadata = context;
    const char *name = attribute(attributes, "name");
    bool has_default = strcmp(element, "content") == 0 && *attribute(attributes, "default") != '\0';
    if (strcmp(element, "parameter") == 0) {
        snprintf(metadata->parameter, sizeof metadata->parameter, "%s", name);
        json_object_set_new(metadata->parameters, metadata->parameter,
                            json_boolean(strcmp(attribute(attributes, "required"), "1") == 0));
    } else if (has_default || strcmp(element, "deprecated") == 0) {
        json_object_set_new(metadata->parameters, metadata->parameter, json_false());
    } else if (strcmp(element, "action") == 0) {
        add_timeout(metadata->timeouts, name, parse_seconds(attribute(attributes, "timeout")));
    }
}

// Returns NULL unless the document is well-formed. An agent may print other text before it.
static json_t *parse(const char *text)
{
    XML_Parser parser = XML_ParserCreate(NULL);
    if (parser == NULL) {
        return NULL;
    }
    struct metadata metadata = {.parameters = json_object(), .timeouts = json_object()};
    XML_SetUserData(parser, &metadata);
    XML_SetStartElementHandler(parser, on_element);
    text += strcspn(text, "<");
    bool is_valid = XML_Parse(parser, text, (int)strlen(text), XML_TRUE) == XML_STATUS_OK;
    XML_ParserFree(parser);
    json_t *result =
        json_pack("{s:o, s:o}", "parameters", metadata.parameters, "timeouts", metadata.timeouts);
    if (!is_valid) {
        json_decref(result);
        return NULL;
    }
    return result;
}

json_t *ocf_metadata_read(const char *root, const char *path)
{
    if (path == NULL) {
        return NULL;
    }
    setenv("OCF_ROOT", root, 0);
    char *text = subprocess_output((const char *[]){path, "meta-data", NULL});
    json_t *metadata = text != NULL ? parse(text) : NULL;
    free(text);
    return metadata;
}
