// SPDX-License-Identifier: MIT
#include "spelling.h"

#include "base/format/duration.h"
#include "base/format/words.h"
#include "options.h"

#include <ctype.h>
#include <errno.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

bool spelling_parse_switch(const char *text, bool *is_on)
{
    *is_on = word_is_one_of(text, strlen(text), "true yes on 1");
    return *is_on || word_is_one_of(text, strlen(text), "false no off 0");
}

static char *lower_prefix(const char *text, size_t len)
{
    char *copy = strdup(text);
    for (size_t i = 0; copy != NULL && i < len; i++) {
        copy[i] = (char)tolower((unsigned char)copy[i]);
    }
    return copy;
}

// Returns a copy of the URL with a lower-case scheme. With `may_be_mqtt`, the schemes that Paho
// clients use are translated: tcp to mqtt, and ssl and tls to mqtts.
static char *canonical_url(const char *text, bool may_be_mqtt)
{
    size_t len = strcspn(text, ":");
    const char *alias = word_is_one_of(text, len, "tcp")       ? "mqtt"
                        : word_is_one_of(text, len, "ssl tls") ? "mqtts"
                                                               : NULL;
    char *url;
    if (alias == NULL || !may_be_mqtt) {
        return lower_prefix(text, len);
    }
    return asprintf(&url, "%s%s", alias, text + len) < 0 ? NULL : url;
}

char *spelling_canonical(const struct option_def *setting, const char *text)
{
    size_t len = strlen(text);
    bool is_on;
    int64_t ns;
    if (setting->type == SWITCH && spelling_parse_switch(text, &is_on)) {
        return strdup(is_on ? "true" : "false");
    }
    const char *argument = setting->argument != NULL ? setting->argument : "";
    if (strcmp(argument, "S") == 0 && duration_parse(text, &ns)) {
        char seconds[32];
        snprintf(seconds, sizeof seconds, "%.15g", (double)ns / 1e9);
        return strdup(seconds);
    }
    if (strcmp(argument, "URL") == 0) {
        return canonical_url(text, setting->is_mqtt_url);
    }
    for (const char *const *word = setting->words; word != NULL && *word != NULL; word++) {
        if (word_is_one_of(text, len, *word)) {
            return strdup(*word);
        }
    }
    return strdup(text);
}

const char *spelling_parse_seconds(const char *text, int64_t *ns)
{
    char *end;
    errno = 0;
    double seconds = strtod(text, &end);
    if (end == text || *end != '\0' || errno != 0 || !(fabs(seconds) < 1e9)) {
        return "must be a number of seconds, or a time such as 500ms, 20s or 5m";
    }
    *ns = (int64_t)llround(seconds * 1e9);
    return NULL;
}
