// SPDX-License-Identifier: MIT
#include "spelling.h"

#include "options.h"

#include <ctype.h>
#include <errno.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

// Whether the first `len` bytes of `text` are one of the blank-separated words, in any case.
static bool is_one_of(const char *text, size_t len, const char *words)
{
    while (*words != '\0') {
        size_t word_len = strcspn(words, " ");
        if (word_len == len && strncasecmp(words, text, len) == 0) {
            return true;
        }
        words += word_len + (words[word_len] == ' ');
    }
    return false;
}

// Returns the length of a time unit in seconds, or 0 if the word is not a unit.
static double seconds_of_unit(const char *unit, size_t len)
{
    static const struct {
        const char *names;
        double seconds;
    } units[] = {
        {"ms msec millisecond milliseconds", 1e-3},
        {"s sec secs second seconds", 1},
        {"m min mins minute minutes", 60},
        {"h hr hour hours", 3600},
        {"d day days", 86400},
        {"w week weeks", 604800},
    };
    for (size_t i = 0; i < sizeof units / sizeof *units; i++) {
        if (is_one_of(unit, len, units[i].names)) {
            return units[i].seconds;
        }
    }
    return 0;
}

bool spelling_parse_duration(const char *text, int64_t *ns)
{
    double seconds = 0;
    do {
        char *end;
        size_t digits = strspn(text, "0123456789."), len = 0;
        double number = strtod(text, &end);
        const char *unit = end + strspn(end, " \t");
        while (isalpha((unsigned char)unit[len])) {
            len++;
        }
        double factor = seconds_of_unit(unit, len);
        if (digits == 0 || end != text + digits || factor == 0) {
            return false;
        }
        seconds += number * factor;
        text = unit + len + strspn(unit + len, " \t");
    } while (*text != '\0');
    if (!(seconds < 1e9)) {
        return false;
    }
    *ns = llround(seconds * 1e9);
    return true;
}

bool spelling_parse_switch(const char *text, bool *is_on)
{
    *is_on = is_one_of(text, strlen(text), "true yes on 1");
    return *is_on || is_one_of(text, strlen(text), "false no off 0");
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
    const char *alias = is_one_of(text, len, "tcp")       ? "mqtt"
                        : is_one_of(text, len, "ssl tls") ? "mqtts"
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
    if (strcmp(argument, "S") == 0 && spelling_parse_duration(text, &ns)) {
        char seconds[32];
        snprintf(seconds, sizeof seconds, "%.15g", (double)ns / 1e9);
        return strdup(seconds);
    }
    if (strcmp(argument, "URL") == 0) {
        return canonical_url(text, setting->is_mqtt_url);
    }
    for (const char *const *word = setting->words; word != NULL && *word != NULL; word++) {
        if (is_one_of(text, len, *word)) {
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
