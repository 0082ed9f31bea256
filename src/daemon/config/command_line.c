// SPDX-License-Identifier: MIT
#include "command_line.h"

#include "base/format/url.h"

#include <getopt.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

enum { FIRST_LONG = 256, LONGS_MAX = 128, INDENT = 26, WIDTH = 100 };

// --- Reading -------------------------------------------------------------------------------------

// Builds the option tables for getopt_long(3). Parsing stops at the first non-option.
static void build_getopt_tables(struct option *longs, char *shorts)
{
    *shorts++ = '+';
    *shorts++ = ':';
    for (int i = 0; i < options_count; i++) {
        const struct option_def *setting = &options_table[i];
        longs[i] = (struct option){setting->name,
                                   setting->type != SWITCH ? required_argument : optional_argument,
                                   NULL, FIRST_LONG + i};
        if (setting->letter != '\0') {
            *shorts++ = setting->letter;
            if (setting->type != SWITCH) {
                *shorts++ = ':';
            }
        }
    }
    longs[options_count] = (struct option){0};
    *shorts = '\0';
}

static struct printable without_secrets(const char *word)
{
    char text[PRINTABLE_MAX_BYTES];
    url_hide_secrets(text, sizeof text, word);
    return printable_text(text);
}

static void report_unknown(const char *word, struct diagnostics *diagnostics)
{
    char name[PRINTABLE_MAX_BYTES] = "";
    if (strncmp(word, "--", 2) == 0) {
        snprintf(name, sizeof name, "%.*s", (int)strcspn(word + 2, "="), word + 2);
    }
    const struct option_def *similar = option_most_similar(name);
    if (similar != NULL) {
        diagnostics_add(diagnostics, without_secrets(word).text,
                        "no such option; did you mean --%s? (see --help)", similar->name);
    } else {
        diagnostics_add(diagnostics, without_secrets(word).text, "no such option (see --help)");
    }
}

// Rejects the abbreviations that getopt_long(3) accepts: new options would change their meaning.
static bool is_full_name(const char *word, const struct option_def *setting)
{
    size_t len = strlen(setting->name);
    return strncmp(word, "--", 2) != 0 ||
           (strncmp(word + 2, setting->name, len) == 0 && strchr("=", word[2 + len]) != NULL);
}

static void read_option(struct raw_values *raw_values, int option, const char *word,
                        struct diagnostics *diagnostics)
{
    const struct option_def *setting =
        option >= FIRST_LONG ? &options_table[option - FIRST_LONG] : option_by_letter(option);
    char name[48];
    if (option == ':') {
        diagnostics_add(diagnostics, printable_text(word).text,
                        "an argument is missing (see --help)");
    } else if (option == '?' && word[1] != '-') {
        report_unknown((char[]){'-', (char)optopt, '\0'}, diagnostics);
    } else if (option == '?' || setting == NULL || !is_full_name(word, setting)) {
        report_unknown(word, diagnostics);
    } else {
        snprintf(name, sizeof name, "--%s", setting->name);
        if (!raw_values_add(raw_values, setting, FROM_COMMAND_LINE, NULL, name,
                            optarg != NULL ? optarg : "true")) {
            diagnostics_add(diagnostics, name, "out of memory");
        }
    }
}

void command_line_parse(struct raw_values *raw_values, int argc, char **argv,
                        struct diagnostics *diagnostics)
{
    struct option longs[LONGS_MAX + 1];
    char shorts[2 * LONGS_MAX + 3];
    int option = 0, at = 1, refused_at = 0;
    build_getopt_tables(longs, shorts);
    opterr = 0;
    optind = 0; // makes glibc restart parsing from the first argument
    while (option != -1) {
        at = optind > 0 ? optind : 1;
        optarg = NULL;
        option = getopt_long(argc, argv, shorts, longs, NULL);
        // The letters after an unknown one may be its value, such as a password.
        if (option != -1 && at != refused_at) {
            read_option(raw_values, option, argv[at], diagnostics);
        }
        if (option == '?') {
            refused_at = at;
        }
    }

    bool has_separator = at < argc && strcmp(argv[at], "--") == 0;
    if (has_separator && optind < argc) {
        raw_values->command = argv + optind;
        return;
    }
    // An empty variable after the "--" would otherwise start an agent that runs the job nowhere.
    if (has_separator) {
        diagnostics_add(diagnostics, "--", "no command follows; add the command, or remove the --");
    }
    // Report a stray argument only if there was no other error: it may be the value of an unknown
    // option.
    if (optind < argc && diagnostics->count == 0) {
        diagnostics_add(diagnostics, without_secrets(argv[optind]).text,
                        strstr(argv[optind], "://") != NULL
                            ? "only options are allowed; a broker's URL goes after -t (see --help)"
                            : "only options are allowed; a command goes after -- (see --help)");
    }
}

// Returns what follows the host of the word's first http or https URL, or else the word's end.
static char *find_web_path(char *word)
{
    for (char *at = word; *at != '\0'; at++) {
        if (strncasecmp(at, "http://", strlen("http://")) == 0 ||
            strncasecmp(at, "https://", strlen("https://")) == 0) {
            char *host = strstr(at, "://") + strlen("://");
            char *end = host + strcspn(host, "/?#");
            return *end != '\0' ? end + 1 : end;
        }
    }
    return word + strlen(word);
}

static void hide_password(char *word)
{
    char *login = strstr(word, "://");
    char *at = login != NULL ? strrchr(login, '@') : NULL;
    char *colon = at != NULL ? memchr(login + 3, ':', (size_t)(at - login - 3)) : NULL;
    if (colon != NULL) {
        memset(colon + 1, '*', (size_t)(at - colon - 1));
    }
}

// The command shows its words itself, and scripts may look for them.
void command_line_hide_secrets(int argc, char **argv)
{
    for (int i = 1; i < argc && strcmp(argv[i], "--") != 0; i++) {
        // A password may contain a slash and a path an @, so each is found in the whole word.
        char *path = find_web_path(argv[i]);
        hide_password(argv[i]);
        memset(path, '*', strlen(path));
    }
}

// --- Help ----------------------------------------------------------------------------------------

#define SYNOPSIS                                \
    "Usage: actord [OPTION]... -- COMMAND...\n" \
    "       actord [OPTION]...\n"               \
    "Runs a command on one host at a time. Reports which hosts and devices are there.\n"

// Prints `text` from column INDENT, wrapped at WIDTH.
static void print_wrapped(const char *text)
{
    int column = INDENT;
    while (*text != '\0') {
        int len = (int)strcspn(text, " ");
        bool is_first = column == INDENT;
        if (!is_first && column + 1 + len > WIDTH) {
            printf("\n%*s", INDENT, "");
            column = INDENT;
            is_first = true;
        }
        column += printf("%s%.*s", is_first ? "" : " ", len, text);
        text += text[len] != '\0' ? len + 1 : len;
    }
    putchar('\n');
}

static void print_setting(const struct option_def *setting)
{
    char synopsis[64], letter[8] = "    ";
    if (setting->letter != '\0') {
        snprintf(letter, sizeof letter, "-%c, ", setting->letter);
    }
    snprintf(synopsis, sizeof synopsis, "%s--%s%s%s", letter, setting->name,
             setting->argument != NULL ? " " : "",
             setting->argument != NULL ? setting->argument : "");
    printf("  %-*s", INDENT - 2, synopsis);
    if (strlen(synopsis) > INDENT - 3) {
        printf("\n%*s", INDENT, "");
    }
    print_wrapped(option_help(setting).text);
}

static const struct {
    const char *title, *names;
} headings[] = {
    {"Common options", "transport group name profile grace restart config check"},
    {"Membership and stations",
     "stations watch expected ask-after leave-after states summary stations-max forget "
     "away report-every tag address uuid"},
    {"Events, alerts, hooks and log", "on alert-wait alert-interval alert-repeat health events "
                                      "topics events-to homeassistant homeassistant-names raw log"},
    {"Connection and security",
     "link user password-file ca cert key key-file prefix client-id keepalive hold"},
    {"API and status page", "listen status-listen token-file read-token-file allow-host"},
    {"Turns, indexes and shards",
     "cycle gap nodes splits hosts value settle drain locked params-version force-in shards"},
    {"Steady leader",
     "lease prefer preempt preempt-delay never disabled takeover voters witness print-services"},
    {"Strict groups",
     "strict strict-expect strict-key strict-listen strict-address strict-voters "
     "strict-observes strict-replace strict-memory strict-changes strict-renamed-from election"},
    {"Directory of members", "peers hosts-file redis redis-password-file "
                             "redis-interval notify sync sync-listen"},
    {"bloc clients", "bloc bloc-timeout bloc-settle"},
};

void command_line_print_help(void)
{
    bool is_printed[LONGS_MAX] = {false};
    const char *other_heading = "\nOther options:\n";
    char name[48];
    int len;
    printf(SYNOPSIS "Defaults are in parentheses. A time S is in seconds, or has a unit: 500ms, "
                    "20s, 5m, 1h.\n");
    for (size_t i = 0; i < sizeof headings / sizeof *headings; i++) {
        bool has_title = false;
        for (const char *at = headings[i].names; sscanf(at, "%47s%n", name, &len) == 1; at += len) {
            const struct option_def *setting = option_by_name(name);
            is_printed[setting - options_table] = true;
            if (part_absence(setting->part) != NULL) {
                continue;
            }
            if (!has_title) {
                printf("\n%s:\n", headings[i].title);
                has_title = true;
            }
            print_setting(setting);
        }
    }
    for (int i = 0; i < options_count; i++) {
        if (!is_printed[i]) {
            fputs(other_heading, stdout);
            other_heading = "";
            print_setting(&options_table[i]);
        }
    }
    printf("\nExit status: 0 after SIGTERM or SIGINT, 1 after a failure, 2 for an invalid "
           "configuration.\nWith a command, the status tells how that ended, or which signal "
           "stopped it.\n"
           "See actord(8) and actord.conf(5).\n");
}

void command_line_print_usage(void)
{
    fputs(SYNOPSIS
          "\n"
          "  -t, --transport URL    mqtt://HOST, serf://HOST, udp://239.255.77.77 or others\n"
          "      --user NAME        the login at the broker, with --password-file FILE\n"
          "  -g, --group NAME       the group to join\n"
          "  -n, --name NAME        default: the host name, or HOST@GROUP with a command\n"
          "      --profile NAME     minimal: little traffic; quiet: be a station\n"
          "      --grace S          the command's time from SIGTERM to SIGKILL\n"
          "      --restart          stay when the command ends, and start it again\n"
          "      --stations         follow the group's stations\n"
          "      --watch auto       follow Tasmota, ESPHome and other devices\n"
          "      --on alert=URL     send a message when a member or station is missing\n"
          "      --events           print each event as JSON\n"
          "      --status-listen AT serve the status page and the metrics at HOST:PORT\n"
          "  -c, --config FILE      default without a command: /etc/actord/actord.conf\n"
          "      --check            validate the settings, and print their effect\n"
          "\n"
          "Examples:\n"
          "  actord -t mqtt://broker.example -g poller -- ./poller\n"
          "  actord -t mqtt://broker.example -g office --profile minimal --events\n"
          "`actord --help` lists all options. See also actord(8) and actord.conf(5).\n",
          stdout);
}
