// SPDX-License-Identifier: MIT
#include "commands.h"

#include <getopt.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

struct command {
    const char *name, *arguments, *help;
    int least, most; // number of arguments
};

enum { MANY = 1 << 20, ALL = -1 };

static const struct command commands[COMMANDS] = {
    [COMMAND_STATUS] = {"status", "", "how things stand in each group", 0, 0},
    [COMMAND_MEMBERS] = {"members", "", "who is there", 0, 0},
    [COMMAND_WATCH] = {"watch", "", "events as they happen", 0, 0},
    [COMMAND_VALUE] = {"value", "JSON", "set the value; null: this node is not ready", 1, 1},
    [COMMAND_ENABLE] = {"enable", "", "take part again", 0, 0},
    [COMMAND_DISABLE] = {"disable", "[--drain]", "listen only: lead nothing", 0, 0},
    [COMMAND_DRAIN] = {"drain", "", "say that what the last index gave to do has stopped", 0, 0},
    [COMMAND_HANDOVER] = {"handover", "[--steady] [NODE]",
                          "give the turn to another node; in a strict group to the best one", 0, 1},
    [COMMAND_EPOCH] = {"epoch", "N", "make all later epochs exceed N", 1, 1},
    [COMMAND_AWAY] = {"away", "SECONDS", "keep the place of this node while it is away", 1, 1},
    [COMMAND_SET] = {"set", "KEY=VALUE...", "change parameters for the whole group", 1, MANY},
    [COMMAND_TELL] = {"tell", "JSON", "tell the programs of the other nodes something", 1, 1},
    [COMMAND_WHY] = {"why", "", "what has led to the present role", 0, 0},
    [COMMAND_RECORD] = {"record", "", "the last inputs of this node, for actor-sim --replay", 0, 0},
    [COMMAND_DECODE] = {"decode", "HEX|-", "what a packet says", 1, 1},
    [COMMAND_RUN] = {"run", "[--turn] [--no-wait] -- COMMAND...",
                     "run a command only while this node is the steady leader", 1, MANY},
    [COMMAND_IS_LEADER] = {"is-leader", "[--turn]",
                           "exit with 0 if this node is the steady leader, else with 1", 0, 0},
    [COMMAND_VIP] = {"vip", "ADDRESS[/PREFIX] DEVICE",
                     "hold a floating IP address while this node is the steady leader", 2, 2},
    [COMMAND_UNIT] = {"unit", "[--grace S] UNIT",
                      "run a systemd unit only while this node is the steady leader", 1, 1},
    [COMMAND_CALL] = {"call", "KIND/NAME OPERATION [JSON...]",
                      "change something that a strict group shares", 2, MANY},
    [COMMAND_READ] = {"read", "KIND/NAME OPERATION [JSON...]", "read it", 2, MANY},
    [COMMAND_LOCK] = {"lock", "NAME [--wait] -- COMMAND...",
                      "run a command while this node holds a lock of a strict group", 1, MANY},
    [COMMAND_STRICT] = {"strict", "status|create|add|... [NODE...]",
                        "see and change who is in a strict group", 1, MANY},
    [COMMAND_RELOAD] = {"reload", "", "read the configuration again, and report the result", 0, 0},
    [COMMAND_KEYGEN] = {"keygen", "[FILE]", "make a key for --key-file or --strict-key", 0, 1},
};

// --- Options -------------------------------------------------------------------------------------

// A command-line option. `set` parses the value. Without `set`, the value is stored as a string, or
// as true if the option takes no argument.
struct option_row {
    const char *name, *argument, *help;
    size_t endpoint; // offset in struct args
    bool (*set)(struct args *args, const char *text);
    int command; // the command that takes the option, or ALL
    char letter; // 0: no short form
};

static bool set_grace(struct args *args, const char *text)
{
    char *end;
    double seconds = strtod(text, &end);
    bool is_right = end != text && *end == '\0' && seconds >= 0 && seconds <= 86400;
    args->grace_ns = is_right ? (int64_t)llround(seconds * 1e9) : -1;
    return is_right;
}

static bool set_seconds(double *to, const char *text, double least, double most)
{
    char *end;
    *to = strtod(text, &end);
    return end != text && *end == '\0' && *to >= least && *to <= most;
}

static bool set_timeout(struct args *args, const char *text)
{
    return set_seconds(&args->timeout_s, text, 0.001, 86400);
}

static bool set_ttl(struct args *args, const char *text)
{
    return set_seconds(&args->ttl_s, text, 1, 3600);
}

#define PLACE(member) offsetof(struct args, member)

static const struct option_row options[] = {
    {"socket", "SOCKET", "the agent: the path of its socket, or HOST:PORT", PLACE(socket), NULL,
     ALL, 's'},
    {"group", "GROUP", "the group; default: the only one, or all", PLACE(group), NULL, ALL, 'g'},
    {"json", NULL, "print JSON", PLACE(is_json), NULL, ALL, 0},
    {"token-file", "FILE", "what an agent at HOST:PORT wants to see", PLACE(token_file), NULL, ALL,
     0},
    {"help", NULL, "print this", PLACE(wants_help), NULL, ALL, 'h'},
    {"version", NULL, "print the version", PLACE(wants_version), NULL, ALL, 'V'},
    {"drain", NULL, "give up the index too", PLACE(drains), NULL, COMMAND_DISABLE, 0},
    {"steady", NULL, "move the steady role instead, and wait until it has moved", PLACE(is_steady),
     NULL, COMMAND_HANDOVER, 0},
    {"turn", NULL, "while this node has the turn instead", PLACE(is_turn), NULL, COMMAND_RUN, 0},
    {"no-wait", NULL, "run the command once if this node leads now, else exit with 75",
     PLACE(never_waits), NULL, COMMAND_RUN, 0},
    {"read", "LEVEL", "how sure: sure, lease or here; default: sure", PLACE(level), NULL,
     COMMAND_READ, 0},
    {"timeout", "S", "seconds to wait for an answer (10), or for the role or lock (no limit)", 0,
     set_timeout, ALL, 0},
    {"ttl", "S", "how long the others wait for a sign of life, 1 to 3600; default: 10", 0, set_ttl,
     COMMAND_LOCK, 0},
    {"wait", NULL, "stand in line for it", PLACE(waits), NULL, COMMAND_LOCK, 0},
    {"lose-quorum", NULL, "solo: what only the others have is lost", PLACE(abandons_others), NULL,
     COMMAND_STRICT, 0},
    {"delete", NULL, "reset: all that this member has is lost", PLACE(deletes), NULL,
     COMMAND_STRICT, 0},
    {"grace", "S", "seconds from TERM to KILL at an orderly end, 0 to 86400; default: a gap", 0,
     set_grace, COMMAND_RUN, 0},
};

enum { OPTIONS = sizeof options / sizeof *options, FIRST = 256 };

// --- Reading -------------------------------------------------------------------------------------

// Builds the option tables for getopt_long(). The "+" disables the reordering of arguments.
static void describe_options(struct option described[OPTIONS + 1], char letters[2 * OPTIONS + 3])
{
    *letters++ = '+';
    *letters++ = ':';
    for (int i = 0; i < OPTIONS; i++) {
        int has_argument = options[i].argument != NULL ? required_argument : no_argument;
        described[i] = (struct option){options[i].name, has_argument, NULL, FIRST + i};
        if (options[i].letter != 0) {
            *letters++ = options[i].letter;
            if (has_argument == required_argument) {
                *letters++ = ':';
            }
        }
    }
    described[OPTIONS] = (struct option){0};
    *letters = '\0';
}

static const struct option_row *find_option(int found)
{
    for (int i = 0; i < OPTIONS; i++) {
        if (found == FIRST + i || (options[i].letter != 0 && found == options[i].letter)) {
            return &options[i];
        }
    }
    return NULL;
}

static bool set_option(const struct option_row *option, struct args *args, const char *text)
{
    void *endpoint = (char *)args + option->endpoint;
    if (option->set != NULL) {
        return option->set(args, text);
    }
    if (option->argument == NULL) {
        *(bool *)endpoint = true;
        return true;
    }
    *(const char **)endpoint = text;
    return *text != '\0';
}

// A negative number is an argument.
static bool is_option(const char *word)
{
    return word[0] == '-' && word[1] != '\0' && (word[1] < '0' || word[1] > '9');
}

// Returns whether an option is next. Arguments before it are collected from argv[1] on, and counted
// in `skipped`. Before a command, and where another command follows, an argument ends the options.
static bool seek_option(int argc, char **argv, int command, int *skipped)
{
    bool may_skip = command != ALL && command != COMMAND_RUN && command != COMMAND_LOCK;
    while (may_skip && optind < argc && !is_option(argv[optind])) {
        argv[++*skipped] = argv[optind++];
    }
    return optind < argc && is_option(argv[optind]);
}

// Returns the second command that takes an option, or ALL if there is none.
static int second_command(const struct option_row *option)
{
    if (option->set == set_grace) {
        return COMMAND_LOCK;
    }
    return option->endpoint == PLACE(is_turn) ? COMMAND_IS_LEADER : ALL;
}

static bool belongs_to(const struct option_row *option, int command)
{
    return option->command == ALL || option->command == command ||
           (option->set == set_grace && command == COMMAND_UNIT) ||
           (command != ALL && second_command(option) == command);
}

// Parses options, and leaves the arguments from `optind` on. `command` is ALL for the options
// before the command.
static bool read_options(struct args *args, int argc, char **argv, int command, char *why,
                         size_t why_size)
{
    struct option described[OPTIONS + 1];
    char letters[2 * OPTIONS + 3];
    int found = 0, skipped = 0;
    describe_options(described, letters);
    opterr = optind = 0;
    getopt_long(1, argv, letters, described, NULL); // only resets getopt's state
    while (seek_option(argc, argv, command, &skipped) &&
           (found = getopt_long(argc, argv, letters, described, NULL)) != -1) {
        const struct option_row *option = find_option(found);
        const char *word = argv[optind - 1];
        if (option == NULL) {
            snprintf(why, why_size, found == ':' ? "%s needs a value" : "there is no option %s",
                     word);
            return false;
        }
        if (!belongs_to(option, command)) {
            int other = second_command(option);
            snprintf(why, why_size, "--%s belongs behind the command %s%s%s", option->name,
                     commands[option->command].name, other != ALL ? " or " : "",
                     other != ALL ? commands[other].name : "");
            return false;
        }
        if (!set_option(option, args, optarg)) {
            snprintf(why, why_size, "--%s %s: %s", option->name, optarg, option->help);
            return false;
        }
    }
    optind -= skipped;
    memmove(argv + optind, argv + 1, (size_t)skipped * sizeof *argv);
    return true;
}

static bool find_command(const char *name, enum command_id *command)
{
    for (int i = 0; i < COMMANDS; i++) {
        if (strcmp(commands[i].name, name) == 0) {
            *command = (enum command_id)i;
            return true;
        }
    }
    return false;
}

static bool read_command(struct args *args, int argc, char **argv, char *why, size_t why_size)
{
    const char *name = optind < argc ? argv[optind] : NULL;
    if (name == NULL || !find_command(name, &args->command)) {
        size_t used = (size_t)snprintf(
            why, why_size,
            "%s%s (allowed:", name != NULL ? "there is no command " : "a command is missing",
            name != NULL ? name : "");
        for (int i = 0; i < COMMANDS && used < why_size; i++) {
            used += (size_t)snprintf(why + used, why_size - used, " %s%s", commands[i].name,
                                     i + 1 < COMMANDS ? "," : ")");
        }
        return false;
    }
    return true;
}

// Options may also follow the lock's name, which serves as argv[0] for getopt_long().
static bool read_lock(struct args *args, char *why, size_t why_size)
{
    args->lock = args->arguments[0];
    if (!read_options(args, args->count, args->arguments, COMMAND_LOCK, why, why_size)) {
        return false;
    }
    args->arguments += optind;
    args->count -= optind;
    if (args->count == 0) {
        snprintf(why, why_size, "write: actorctl lock %s -- COMMAND...", args->lock);
    }
    return args->count > 0;
}

bool commands_parse(struct args *args, int argc, char **argv, char *why, size_t why_size)
{
    *args = (struct args){.grace_ns = -1};
    if (!read_options(args, argc, argv, ALL, why, why_size)) {
        return false;
    }
    if (args->wants_help || args->wants_version) {
        return true;
    }
    if (!read_command(args, argc, argv, why, why_size)) {
        return false;
    }
    const struct command *command = &commands[args->command];
    argc -= optind;
    argv += optind; // the command's name serves as argv[0]
    if (!read_options(args, argc, argv, (int)args->command, why, why_size)) {
        return false;
    }
    args->arguments = argv + optind;
    args->count = argc - optind;
    if (args->command == COMMAND_LOCK && args->count > 0) {
        return read_lock(args, why, why_size);
    }
    if (!args->wants_help && (args->count < command->least || args->count > command->most)) {
        snprintf(why, why_size, "write: actorctl [OPTION]... %s %s", command->name,
                 command->arguments);
        return false;
    }
    return true;
}

// --- Help and completion -------------------------------------------------------------------------

void commands_print_help(FILE *out)
{
    char left[80];
    fputs("usage: actorctl [OPTION]... COMMAND [ARGUMENT]...\n\nCommands:\n", out);
    for (int i = 0; i < COMMANDS; i++) {
        snprintf(left, sizeof left, "%s %s", commands[i].name, commands[i].arguments);
        fprintf(out, "  %-39s %s\n", left, commands[i].help);
    }
    fputs("\nOptions:\n", out);
    for (int i = 0; i < OPTIONS; i++) {
        const struct option_row *option = &options[i];
        char letter[] = {'-', option->letter, ',', ' ', '\0'};
        snprintf(left, sizeof left, "%s--%s %s", option->letter != 0 ? letter : "    ",
                 option->name, option->argument != NULL ? option->argument : "");
        fprintf(out, "  %-39s %s%s%s%s\n", left, option->command != ALL ? "(" : "",
                option->command != ALL ? commands[option->command].name : "",
                option->command != ALL ? ") " : "", option->help);
    }
}

static void print_if(FILE *out, const char *before, const char *name, const char *begun)
{
    char word[80];
    snprintf(word, sizeof word, "%s%s", before, name);
    if (strncmp(word, begun, strlen(begun)) == 0) {
        fprintf(out, "%s\n", word);
    }
}

static const struct option_row *find_option_by_word(const char *word)
{
    for (int i = 0; i < OPTIONS; i++) {
        bool is_name = strncmp(word, "--", 2) == 0 && strcmp(word + 2, options[i].name) == 0;
        bool is_letter = word[0] == '-' && word[1] == options[i].letter && word[1] != '\0';
        if (is_name || (is_letter && word[2] == '\0')) {
            return &options[i];
        }
    }
    return NULL;
}

void commands_complete(FILE *out, int count, char *const *words)
{
    const char *begun = count > 1 ? words[count - 1] : "";
    enum command_id command = COMMANDS;
    for (int i = 1; i < count - 1; i++) {
        const struct option_row *option = find_option_by_word(words[i]);
        if (option != NULL && option->argument != NULL && ++i == count - 1) {
            return; // the value of an option
        }
        if (strcmp(words[i], "--") == 0) {
            return;
        }
        if (option == NULL && command == COMMANDS) {
            find_command(words[i], &command);
        }
    }
    for (int i = 0; i < COMMANDS && command == COMMANDS; i++) {
        print_if(out, "", commands[i].name, begun);
    }
    for (int i = 0; i < OPTIONS && *begun == '-'; i++) {
        if (belongs_to(&options[i], (int)command)) {
            print_if(out, "--", options[i].name, begun);
        }
    }
}
