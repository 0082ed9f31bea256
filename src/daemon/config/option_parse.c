// SPDX-License-Identifier: MIT
// Looks up options in the table, and parses and applies their values.
#include "options.h"

#include "base/format/edit_distance.h"
#include "spelling.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

// --- Lookup --------------------------------------------------------------------------------------

const struct option_def *option_by_name(const char *name)
{
    for (int i = 0; i < options_count; i++) {
        if (strcmp(options_table[i].name, name) == 0) {
            return &options_table[i];
        }
    }
    return NULL;
}

const struct option_def *option_by_letter(int letter)
{
    for (int i = 0; i < options_count; i++) {
        if (options_table[i].letter != '\0' && options_table[i].letter == letter) {
            return &options_table[i];
        }
    }
    return NULL;
}

const char *option_key(const struct option_def *setting)
{
    return setting->is_command_line_only ? NULL
           : setting->key != NULL        ? setting->key
                                         : setting->name;
}

const struct option_def *option_by_key(const char *key)
{
    for (int i = 0; i < options_count; i++) {
        const char *candidate = option_key(&options_table[i]);
        if (candidate != NULL && strcmp(candidate, key) == 0) {
            return &options_table[i];
        }
    }
    return NULL;
}

const struct option_def *option_most_similar(const char *name)
{
    const struct option_def *best = NULL;
    int minimum = EDIT_DISTANCE_UNRELATED;
    for (int i = 0; i < options_count; i++) {
        int difference = edit_distance(name, options_table[i].name);
        if (difference < minimum) {
            best = &options_table[i];
            minimum = difference;
        }
    }
    return best;
}

struct option_help option_help(const struct option_def *setting)
{
    struct option_help message;
    char bounds[80] = "", default_value[120] = "";
    if (setting->maximum > 0) {
        snprintf(bounds, sizeof bounds, ", %g to %.10g%s", setting->minimum, setting->maximum,
                 setting->type == SECONDS ? " s" : "");
    }
    if (setting->default_value != NULL) {
        snprintf(default_value, sizeof default_value, " (%s)", setting->default_value);
    }
    snprintf(message.text, sizeof message.text, "%s%s%s%s%s", setting->help, bounds,
             setting->more != NULL ? ", " : "", setting->more != NULL ? setting->more : "",
             default_value);
    return message;
}

// --- Parsing values ------------------------------------------------------------------------------

static const char *parse_number(const char *text, int *number)
{
    char *end;
    errno = 0;
    long value = strtol(text, &end, 10);
    if (end == text || *end != '\0' || errno != 0 || value < INT_MIN || value > INT_MAX) {
        return "must be a whole number";
    }
    *number = (int)value;
    return NULL;
}

static const char *parse_time(const struct option_def *setting, const char *text, int64_t *ns)
{
    if (!setting->may_be_never) {
        return spelling_parse_seconds(text, ns);
    }
    if (strcmp(text, "never") == 0) {
        *ns = INT64_MAX;
        return NULL;
    }
    if (spelling_parse_seconds(text, ns) != NULL) {
        return "must be a number of seconds, a time such as 500ms, 20s or 5m, or never";
    }
    return NULL;
}

static const char *parse_switch(const char *text, bool *is_on)
{
    return spelling_parse_switch(text, is_on) ? NULL
                                              : "must be true or false (or yes, no, on, off)";
}

// Rejects words such as "false" or "none" where a file name is expected. Otherwise "strict = false"
// would create a file named "false".
static const char *check_text(const struct option_def *setting, const char *text)
{
    bool is_on;
    bool is_file = strncmp(setting->argument, "FILE", 4) == 0 && !setting->is_command_line_only;
    bool is_keyword = spelling_parse_switch(text, &is_on) ||
                      (setting->words == NULL && strcasecmp(text, "none") == 0);
    return is_file && is_keyword
               ? "must be the path of a file, such as ./NAME; to turn the setting off, leave it out"
               : NULL;
}

static const char *parse_word(const char *const *words, const char *text, int *number)
{
    static char message[DIAGNOSTIC_MAX_BYTES];
    int used = snprintf(message, sizeof message, "must be ");
    for (int i = 0; words[i] != NULL; i++) {
        if (strcmp(words[i], text) == 0) {
            *number = i;
            return NULL;
        }
        const char *separator = words[i + 1] == NULL ? "" : words[i + 2] == NULL ? " or " : ", ";
        used +=
            snprintf(message + used, sizeof message - (size_t)used, "%s%s", words[i], separator);
    }
    return message;
}

const char *option_parse(const struct option_def *setting, const char *text,
                         struct option_value *value)
{
    *value = (struct option_value){.text = text};
    switch (setting->type) {
    case SWITCH:
        return parse_switch(text, &value->is_on);
    case SECONDS:
        return parse_time(setting, text, &value->ns);
    case NUMBER:
        if (setting->path_option != NULL && strchr(text, '.') != NULL) {
            return "must be a whole number; " OTHER_HOSTS_ADVICE;
        }
        return parse_number(text, &value->number);
    case TEXT:
        return check_text(setting, text);
    case WORD:
        return parse_word(setting->words, text, &value->number);
    }
    return NULL;
}

// --- Applying values -----------------------------------------------------------------------------

// Checks the range of a time that the daemon applies itself. The library checks its own settings.
static const char *bounds_error(const struct option_def *setting, const struct option_value *value)
{
    static char message[80];
    double seconds = (double)value->ns / 1e9;
    if (setting->may_be_never && value->ns == INT64_MAX) {
        return NULL;
    }
    if (setting->type != SECONDS || setting->maximum <= 0 ||
        (seconds >= setting->minimum && seconds <= setting->maximum)) {
        return NULL;
    }
    snprintf(message, sizeof message, "must be %g to %.10g s%s", setting->minimum, setting->maximum,
             setting->may_be_never ? ", or never" : "");
    return message;
}

static const char *apply_to_link(const struct option_def *setting, struct actor_link_config *config,
                                 const struct option_value *value)
{
    int error = setting->link_text != NULL ? setting->link_text(config, value->text)
                                           : setting->link_time(config, value->ns);
    return error == ACTOR_OK ? NULL : actor_link_config_why(config);
}

static const char *apply_to_group(const struct option_def *setting, struct actor_config *config,
                                  const struct option_value *value)
{
    int error = setting->group_time != NULL     ? setting->group_time(config, value->ns)
                : setting->group_number != NULL ? setting->group_number(config, value->number)
                                                : setting->group_switch(config, value->is_on);
    return error == ACTOR_OK ? NULL : actor_config_why(config);
}

static const char *apply_to_strict(const struct option_def *setting,
                                   struct actor_strict_config *config,
                                   const struct option_value *value)
{
    int error = setting->strict_text != NULL     ? setting->strict_text(config, value->text)
                : setting->strict_time != NULL   ? setting->strict_time(config, value->ns)
                : setting->strict_number != NULL ? setting->strict_number(config, value->number)
                                                 : setting->strict_switch(config, value->is_on);
    return error == ACTOR_OK ? NULL : actor_strict_config_why(config);
}

static void store_field(const struct option_def *setting, const struct option_value *value)
{
    char *base = setting->is_per_group ? (char *)value->group : (char *)value->settings;
    void *field = base + setting->field;
    if (setting->type == SWITCH) {
        *(bool *)field = value->is_on;
    } else if (setting->type == SECONDS) {
        *(int64_t *)field = value->ns;
    } else {
        *(const char **)field = value->text;
    }
}

const char *option_apply(const struct option_def *setting, struct settings *settings,
                         struct group_settings *group, const char *text)
{
    struct option_value value;
    if (part_absence(setting->part) != NULL) {
        return part_absence(setting->part);
    }
    const char *error = option_parse(setting, text, &value);
    if (error != NULL) {
        return error;
    }
    value.settings = settings;
    value.group = group;
    if (setting->link_text != NULL || setting->link_time != NULL) {
        if (setting->link_time != NULL) {
            store_field(setting, &value);
        }
        return apply_to_link(setting, settings->link, &value);
    }
    if (setting->group_time != NULL || setting->group_number != NULL ||
        setting->group_switch != NULL) {
        return apply_to_group(setting, group->config, &value);
    }
    error = bounds_error(setting, &value);
    if (error != NULL) {
        return error;
    }
    if (setting->field != 0) {
        store_field(setting, &value);
    }
    if (setting->strict_text != NULL || setting->strict_time != NULL ||
        setting->strict_number != NULL || setting->strict_switch != NULL) {
        return apply_to_strict(setting, group->strict, &value);
    }
    return setting->set_value != NULL ? setting->set_value(&value) : NULL;
}
