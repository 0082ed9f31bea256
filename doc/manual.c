// SPDX-License-Identifier: MIT
// Expands a manual page template from standard input to standard output. @NAME@ becomes the
// description of that option; @agent@, @groups@ and @tls@ become the keys of that file section. An
// unknown name is an error, and so is an option that the template omits.
#include "daemon/config/options.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { LINE_MAX_BYTES = 1024, SETTINGS_MAX = 128 };

static bool has_list; // a template with a key list need not describe every option

// Prints text with roff escapes.
static void print_text(const char *text)
{
    for (const char *c = text; *c != '\0'; c++) {
        printf("%s%c", *c == '-' || *c == '\\' ? "\\" : "", *c);
    }
}

static void print_setting(const struct option_def *setting)
{
    struct option_help help = option_help(setting);
    if (setting->default_value != NULL) { // remove the default, which ends the text
        help.text[strlen(help.text) - strlen(setting->default_value) - strlen(" ()")] = '\0';
    }
    printf(".TP\n.B ");
    if (setting->letter != '\0') {
        printf("\\-%c, ", setting->letter);
    }
    printf("\\-\\-");
    print_text(setting->name);
    printf("%s%s\n", setting->argument != NULL ? "\\fR \\fI" : "",
           setting->argument != NULL ? setting->argument : "");
    help.text[0] = (char)toupper((unsigned char)help.text[0]);
    print_text(help.text);
    printf(".\n");
    if (setting->default_value != NULL) {
        printf("Default: ");
        print_text(setting->default_value);
        printf(".\n");
    }
}

static bool print_list(const char *name)
{
    bool is_group = strcmp(name, "groups") == 0, is_tls = strcmp(name, "tls") == 0;
    int count = 0;
    if (!is_group && !is_tls && strcmp(name, "agent") != 0) {
        return false;
    }
    for (int i = 0; i < options_count; i++) {
        const struct option_def *setting = &options_table[i];
        const char *key = option_key(setting);
        if (key != NULL && is_tls == (setting->within != NULL) &&
            (is_tls || is_group == setting->is_per_group)) {
            printf("%s", count++ > 0 ? ",\n" : "");
            print_text(key);
        }
    }
    printf(".\n");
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
