// SPDX-License-Identifier: MIT
// Expands a manual page template from standard input to standard output. @NAME@ becomes the
// description of that option; @agent@, @groups@, @tls@ and @service@ describe the keys of that file
// section. @needs-service@ marks a passage in a build without service failover. An unknown name is
// an error, and so is an option that the template omits.
#include "daemon/config/options.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { LINE_MAX_BYTES = 1024, SETTINGS_MAX = 128 };

static bool has_list; // a template with a key list need not describe every option

// Prints text with roff escapes. With `as_key`, an option such as --gap appears as its key, except
// within a `command`.
static void print_text(const char *text, bool as_key)
{
    char name[64];
    bool is_in_command = false;
    while (*text != '\0') {
        is_in_command ^= *text == '`';
        bool is_option = as_key && !is_in_command && sscanf(text, "--%63[a-z-]", name) == 1;
        const struct option_def *option = is_option ? option_by_name(name) : NULL;
        if (option != NULL && option_key(option) != NULL) {
            printf("\\fB");
            print_text(option_key(option), false);
            printf("\\fR");
            text += strlen("--") + strlen(name);
        } else {
            printf("%s%c", *text == '-' || *text == '\\' ? "\\" : "", *text);
            text++;
        }
    }
}

static void print_absence(enum part part)
{
    if (part_absence(part) != NULL) {
        printf("\\fBNot available:\\fR ");
        print_text(part_absence(part), false);
        printf(".\n");
    }
}

static void print_meaning(const struct option_def *setting, bool as_key)
{
    struct option_help help = option_help(setting);
    const char *default_value = setting->default_value;
    if (default_value != NULL) { // remove the default, which ends the text
        help.text[strlen(help.text) - strlen(default_value) - strlen(" ()")] = '\0';
    } else if (as_key) {
        default_value = setting->type == SWITCH ? "false" : "not set";
    }
    print_absence(setting->part);
    help.text[0] = (char)toupper((unsigned char)help.text[0]);
    print_text(help.text, as_key);
    printf(".\n");
    if (default_value != NULL) {
        printf("Default: ");
        print_text(default_value, as_key);
        printf(".\n");
    }
}

static void print_setting(const struct option_def *setting)
{
    printf(".TP\n.B ");
    if (setting->letter != '\0') {
        printf("\\-%c, ", setting->letter);
    }
    printf("\\-\\-");
    print_text(setting->name, false);
    printf("%s%s\n", setting->argument != NULL ? "\\fR \\fI" : "",
           setting->argument != NULL ? setting->argument : "");
    print_meaning(setting, false);
}

static void print_key(const struct option_def *setting)
{
    printf(".TP\n\\fB");
    print_text(option_key(setting), false);
    if (setting->may_repeat) {
        printf("\\fR = { \\fI%s\\fR, ... }\n", setting->argument);
    } else {
        printf("\\fR = \\fI%s\\fR\n", setting->argument != NULL ? setting->argument : "SWITCH");
    }
    print_meaning(setting, true);
}

static void print_service_keys(void)
{
    for (const struct service_key *row = service_keys; row->key != NULL; row++) {
        printf(".TP\n\\fB");
        print_text(row->key, false);
        printf("\\fR = \\fI%s\\fR\n", row->argument);
        print_absence(PART_SERVICE);
        print_text(row->help, true);
        printf("\n");
    }
}

// The template describes the settings that are sections.
static bool print_list(const char *name)
{
    bool is_group = strcmp(name, "groups") == 0, is_tls = strcmp(name, "tls") == 0;
    if (!is_group && !is_tls && strcmp(name, "agent") != 0) {
        return false;
    }
    for (int i = 0; i < options_count; i++) {
        const struct option_def *setting = &options_table[i];
        if (option_key(setting) == NULL || setting->section != NULL) {
            continue;
        }
        if (is_tls == (setting->within != NULL) && is_group == setting->is_per_group) {
            print_key(setting);
        }
    }
    has_list = true;
    return true;
}

int main(void)
{
    char line[LINE_MAX_BYTES], name[64];
    bool is_documented[SETTINGS_MAX] = {false};
    while (fgets(line, sizeof line, stdin) != NULL) {
        char end = '\0';
        if (sscanf(line, "@%63[a-z-]%c", name, &end) != 2 || end != '@') {
            fputs(line, stdout);
            continue;
        }
        const struct option_def *setting = option_by_name(name);
        if (setting != NULL && !has_list) {
            print_setting(setting);
            is_documented[setting - options_table] = true;
        } else if (strcmp(name, "service") == 0) {
            print_service_keys();
        } else if (strcmp(name, "needs-service") == 0) {
            print_absence(PART_SERVICE);
        } else if (!print_list(name)) {
            fprintf(stderr, "manual: unknown option %s\n", name);
            return EXIT_FAILURE;
        }
    }
    for (int i = 0; i < options_count && !has_list; i++) {
        if (!is_documented[i]) {
            fprintf(stderr, "manual: the template omits the option %s\n", options_table[i].name);
            return EXIT_FAILURE;
        }
    }
    return EXIT_SUCCESS;
}
