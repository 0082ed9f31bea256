// SPDX-License-Identifier: MIT
#include "commands.h"

#include "base/format/duration.h"
#include "base/format/edit_distance.h"
#include "base/format/url.h"
#include "base/util/time_units.h"

#include <ctype.h>
#include <getopt.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

enum { MANY = 1 << 20, SCREEN_COLUMNS = 80, SHOWN_BYTES = 256 };

static const char *const section_titles[] = {
    [HELP_EVERYDAY] = "Everyday commands",  [HELP_MEMBERSHIP] = "Membership and turns",
    [HELP_OPERATE] = "Operating a service", [HELP_RUN] = "Running and dividing work",
    [HELP_STRICT] = "Strict groups",        [HELP_DEBUG] = "Debugging",
};

// A command of a part that this build lacks has no handler.
#ifdef WITHOUT_SERVICE
#define SERVICE(handler) NULL
#define NODE_USAGE ""
#else
#define SERVICE(handler) handler
#define NODE_USAGE "[--node NODE] "
#endif
#ifdef WITHOUT_STRICT
#define STRICT(handler) NULL
#else
#define STRICT(handler) handler
#endif

#define NO_SERVICE "this build has no service failover (configured with --disable-service)"
#define NO_STRICT "this build has no strict groups (configured with --disable-strict)"

static int cmd_set_enabled(const struct agent *agent, const struct args *args)
{
    return control_set_enabled(agent, args, SERVICE(cmd_order));
}

static int cmd_mute_or_list(const struct agent *agent, const struct args *args)
{
    if (args->count == 0 && args->for_s == 0) {
        return cmd_list_mutes(agent, args);
    }
    return cmd_mute(agent, args);
}

// The help lists the commands in this order, so keep those of a section together.
static const struct command commands[] = {
    {"status", "", 0, 0, cmd_status, AGENT_REQUIRED, HELP_EVERYDAY,
     "show each group's verdict and leaders, and this node's role"},
    {"members", "[--all]", 0, 0, cmd_members, AGENT_REQUIRED, HELP_EVERYDAY,
     "list the members of each group"},
    {"stations", "[--all] [--csv] [--watches]", 0, 0, cmd_stations, AGENT_REQUIRED, HELP_EVERYDAY,
     "count the stations, and list the missing ones"},
    {"outages", "[NAME|--recent] [--since 7d] [--csv]", 0, 1, cmd_outages, AGENT_REQUIRED,
     HELP_EVERYDAY, "rank the names by their outages, or list those of one"},
    {"watch", "", 0, 0, cmd_watch, AGENT_REQUIRED, HELP_EVERYDAY, "print events as they happen"},
    {"check", "", 0, 0, cmd_check, AGENT_REQUIRED, HELP_EVERYDAY,
     "print the verdict; exit with 0 ok, 1 degraded, 2 failed, 3 unknown"},
    {"reload", "[--dry-run]", 0, 0, cmd_reload, AGENT_REQUIRED, HELP_EVERYDAY,
     "read the configuration again, and report the result"},
    {"notify", "--test", 0, 0, cmd_notify, AGENT_REQUIRED, HELP_EVERYDAY,
     "send a test to this host's receivers of alerts and incidents"},

    {"mute", "[NAME|KEY=VALUE]... [--for 4h]", 0, MANY, cmd_mute_or_list, AGENT_REQUIRED,
     HELP_MEMBERSHIP, "let names be offline without an alarm, or list the muted ones"},
    {"unmute", "NAME|KEY=VALUE...", 1, MANY, cmd_unmute, AGENT_REQUIRED, HELP_MEMBERSHIP,
     "end the mute of these names"},
    {"forget", "NAME", 1, 1, cmd_forget, AGENT_REQUIRED, HELP_MEMBERSHIP,
     "remove an offline node, or a watched device without a timeout"},
    {"away", "SECONDS", 1, 1, cmd_away, AGENT_REQUIRED, HELP_MEMBERSHIP,
     "announce a planned absence of this node"},
    {"disable", NODE_USAGE "[--all] [--drain]", 0, 0, cmd_set_enabled, AGENT_REQUIRED,
     HELP_MEMBERSHIP, "give up all leadership, and only observe"},
    {"enable", NODE_USAGE "[--all]", 0, 0, cmd_set_enabled, AGENT_REQUIRED, HELP_MEMBERSHIP,
     "let this node lead again"},
    {"handover", "[--steady] [NODE]", 0, 1, cmd_handover, AGENT_REQUIRED, HELP_MEMBERSHIP,
     "pass the turn to another node (in a strict group: pass the leadership)"},
    {"is-leader", "[--turn]", 0, 0, cmd_is_leader, AGENT_REQUIRED, HELP_MEMBERSHIP,
     "exit with 0 if this node is the steady leader, else with 1"},
    {"value", "JSON", 1, 1, cmd_value, AGENT_REQUIRED, HELP_MEMBERSHIP,
     "set this node's value; null marks the node as not ready"},
    {"set", "KEY=VALUE...", 1, MANY, cmd_set, AGENT_REQUIRED, HELP_MEMBERSHIP,
     "change parameters for the whole group"},
    {"drain", "", 0, 0, cmd_drain, AGENT_REQUIRED, HELP_MEMBERSHIP,
     "confirm that work for the old index has stopped"},
    {"tell", "JSON", 1, 1, cmd_tell, AGENT_REQUIRED, HELP_MEMBERSHIP,
     "send a message to the applications on the other nodes"},
    {"solo", "--lose-quorum", 0, 0, cmd_solo, AGENT_REQUIRED, HELP_MEMBERSHIP,
     "let this voter lead without a majority"},
    {"epoch", "N", 1, 1, cmd_epoch, AGENT_REQUIRED, HELP_MEMBERSHIP,
     "make all later epochs (fencing tokens) exceed N"},
    {"keygen", "[FILE]", 0, 1, cmd_keygen, AGENT_UNUSED, HELP_MEMBERSHIP,
     "generate a key for --key-file or --strict-key"},

    {"move", "[NODE]", 0, 1, SERVICE(cmd_order), AGENT_REQUIRED, HELP_OPERATE,
     "move the service, and wait for its checks"},
    {"stop", "[--reason TEXT] [--force]", 0, 0, SERVICE(cmd_order), AGENT_REQUIRED, HELP_OPERATE,
     "stop the service on all hosts, also across reboots"},
    {"start", "[--reason TEXT] [--force]", 0, 0, SERVICE(cmd_order), AGENT_REQUIRED, HELP_OPERATE,
     "start a stopped service"},
    {"restart", "", 0, 0, SERVICE(cmd_order), AGENT_REQUIRED, HELP_OPERATE,
     "restart the service where it runs"},
    {"pause", "[--reason TEXT] [--force]", 0, 0, SERVICE(cmd_order), AGENT_REQUIRED, HELP_OPERATE,
     "leave the service alone, for work by hand"},
    {"resume", "[--reason TEXT] [--force]", 0, 0, SERVICE(cmd_order), AGENT_REQUIRED, HELP_OPERATE,
     "end a pause, and start what does not run"},
    {"drill", "[--force]", 0, 0, SERVICE(cmd_order), AGENT_REQUIRED, HELP_OPERATE,
     "move the service to each standby and back, and print the outages"},
    {"history", "", 0, 0, SERVICE(cmd_history), AGENT_REQUIRED, HELP_OPERATE,
     "list the last incidents, with their causes and outages"},

    {"serve", "[--config FILE]", 0, 0, SERVICE(cmd_serve), AGENT_UNUSED, HELP_RUN,
     "run the file's services while this node is the steady leader"},
    {"run", "[--turn] [--no-wait] -- COMMAND...", 1, MANY, SERVICE(cmd_run), AGENT_AWAITED,
     HELP_RUN, "run a command only while this node is the steady leader"},
    {"unit", "[--grace S] UNIT", 1, 1, SERVICE(cmd_unit), AGENT_AWAITED, HELP_RUN,
     "run a systemd unit only while this node is the steady leader"},
    {"vip", "ADDRESS[/PREFIX] DEVICE", 2, 2, SERVICE(cmd_vip), AGENT_AWAITED, HELP_RUN,
     "hold a floating IP address while this node is the steady leader"},
    {"shards", "", 0, 0, SERVICE(cmd_shards), AGENT_REQUIRED, HELP_RUN,
     "list the shards and their owners"},
    {"shard-of", "COUNT|NAME,... KEY...", 2, MANY, SERVICE(cmd_shard_of), AGENT_UNUSED, HELP_RUN,
     "print the shard to which each key belongs"},

    {"call", "KIND/NAME OPERATION [JSON...]", 2, MANY, STRICT(cmd_call), AGENT_REQUIRED,
     HELP_STRICT, "modify a shared object of a strict group"},
    {"read", "KIND/NAME OPERATION [JSON...]", 2, MANY, STRICT(cmd_read), AGENT_REQUIRED,
     HELP_STRICT, "read a shared object of a strict group"},
    {"lock", "NAME [--wait] -- COMMAND...", 1, MANY, STRICT(cmd_lock), AGENT_REQUIRED, HELP_STRICT,
     "run a command while this node holds a lock of a strict group"},
    {"strict", "status|create|add|... [NODE...]", 1, MANY, STRICT(cmd_strict), AGENT_REQUIRED,
     HELP_STRICT, "show or change the members of a strict group"},

    {"why", "", 0, 0, cmd_why, AGENT_REQUIRED, HELP_DEBUG, "explain this node's current role"},
    {"record", "", 0, 0, cmd_record, AGENT_REQUIRED, HELP_DEBUG,
     "dump this node's recent inputs for actor-sim --replay"},
    {"decode", "HEX|-", 1, 1, cmd_decode, AGENT_REQUIRED, HELP_DEBUG, "decode a packet"},
};

enum { COMMANDS = sizeof commands / sizeof *commands };

// --- Options -------------------------------------------------------------------------------------

// A command-line option. `set` parses the value. Without `set`, the value is stored as a string, or
// as true if the option takes no argument.
struct option_row {
    const char *name, *argument, *help;
    size_t offset; // offset of the option's field in struct args
    bool (*set)(struct args *args, const char *text);
    const char *commands; // the commands that take the option, separated by ", "; NULL: all
    char letter;          // 0: no short form
};

static bool set_grace(struct args *args, const char *text)
{
    char *end;
    double seconds = strtod(text, &end);
    bool is_valid = end != text && *end == '\0' && seconds >= 0 && seconds <= 86400;
    args->grace_ns = is_valid ? (int64_t)llround(seconds * 1e9) : -1;
    return is_valid;
}

static bool set_seconds(double *to, const char *text, double min, double max)
{
    char *end;
    *to = strtod(text, &end);
    return end != text && *end == '\0' && *to >= min && *to <= max;
}

static bool set_timeout(struct args *args, const char *text)
{
    return set_seconds(&args->timeout_s, text, 0.001, 86400);
}

static bool set_ttl(struct args *args, const char *text)
{
    return set_seconds(&args->ttl_s, text, 1, 3600);
}

static bool set_period(double *to, const char *text)
{
    int64_t ns;
    if (!duration_parse(text, &ns)) {
        return set_seconds(to, text, 1, 1e9);
    }
    *to = (double)ns / 1e9;
    return *to >= 1;
}

static bool set_since(struct args *args, const char *text)
{
    return set_period(&args->since_s, text);
}

static bool set_for(struct args *args, const char *text)
{
    return set_period(&args->for_s, text);
}

#define FIELD(member) offsetof(struct args, member)

static const struct option_row options[] = {
    {"socket", "SOCKET", "the agent's socket path, or HOST:PORT", FIELD(socket), NULL, NULL, 's'},
    {"group", "GROUP", "the group to act on; default: the only group, or all groups", FIELD(group),
     NULL, NULL, 'g'},
    {"json", NULL, "print JSON", FIELD(is_json), NULL, NULL, 0},
    {"token-file", "FILE", "the bearer token for an agent at HOST:PORT", FIELD(token_file), NULL,
     NULL, 0},
    {"usage", NULL, "print the everyday commands", FIELD(wants_usage), NULL, NULL, 'h'},
    {"help", NULL, "print all commands and options, or those of one command", FIELD(wants_help),
     NULL, NULL, 0},
    {"version", NULL, "print the version", FIELD(wants_version), NULL, NULL, 'V'},
    {"reason", "TEXT", "shown in the status and the history", FIELD(reason), NULL,
     "stop, start, pause, resume", 0},
    {"force", NULL, "proceed without absent hosts; start: also override wait-for-all",
     FIELD(is_forced), NULL, "stop, start, pause, resume, drill", 0},
    {"node", "NODE", "act on that node instead of this one", FIELD(node), NULL, "disable, enable",
     0},
    {"all", NULL, "act in all groups of this agent; members, stations: list every name",
     FIELD(is_for_all), NULL, "disable, enable, members, stations", 0},
    {"since", "S", "how far to look back, such as 12h or 30d; default: 7d", 0, set_since, "outages",
     0},
    {"recent", NULL, "list what has happened, grouped and newest first", FIELD(is_recent), NULL,
     "outages", 0},
    {"csv", NULL, "print CSV, for a spreadsheet", FIELD(is_csv), NULL, "stations, outages", 0},
    {"watches", NULL, "show what each watch has received", FIELD(lists_watches), NULL, "stations",
     0},
    {"for", "S", "how long the mute lasts, such as 90m or 4h; default: until unmute", 0, set_for,
     "mute", 0},
    {"drain", NULL, "release this node's index too", FIELD(drains), NULL, "disable", 0},
    {"steady", NULL, "move the steady role instead, and wait until it has moved", FIELD(is_steady),
     NULL, "handover", 0},
    {"turn", NULL, "run during this node's turns, not while it is the steady leader",
     FIELD(is_turn), NULL, "run, is-leader", 0},
    {"no-wait", NULL, "run the command once if this node leads now, else exit with 75",
     FIELD(never_waits), NULL, "run", 0},
    {"shards", "COUNT|NAME,...", "run one command for each shard that this node owns",
     FIELD(shards), NULL, "run", 0},
    {"read", "LEVEL", "sure (linearizable, the default), lease, or here (may be stale)",
     FIELD(level), NULL, "read", 0},
    {"timeout", "S",
     "seconds to wait for a response (default: 10), or for the role, a lock or an order (default: "
     "no limit)",
     0, set_timeout, NULL, 0},
    {"ttl", "S", "seconds until an unrenewed lock expires, 1 to 3600; default: 10", 0, set_ttl,
     "lock", 0},
    {"wait", NULL, "wait until the lock is free", FIELD(waits), NULL, "lock", 0},
    {"lose-quorum", NULL,
     "solo: confirm that the other members are down, and that their data may be lost",
     FIELD(abandons_others), NULL, "solo, strict", 0},
    {"delete", NULL, "reset: accept the loss of all this member's data", FIELD(deletes), NULL,
     "strict", 0},
    {"test", NULL, "send a test, and wait for its delivery", FIELD(is_test), NULL, "notify", 0},
    {"dry-run", NULL, "only print what would stop and start", FIELD(is_dry_run), NULL, "reload", 0},
    {"config", "FILE", "the agent's file; default: /etc/actord/actord.conf", FIELD(config), NULL,
     "serve", 'c'},
    {"grace", "S",
     "seconds from SIGTERM to SIGKILL at a graceful stop, 0 to 86400; default: 8 or a gap (unit: "
     "90)",
     0, set_grace, "run, lock, unit", 0},
};

enum { OPTIONS = sizeof options / sizeof *options, FIRST = 256 };

// --- Parsing -------------------------------------------------------------------------------------

static bool belongs_to(const struct option_row *option, const struct command *command);
static const struct option_row *find_option_by_word(const char *word);
static const struct command *find_command(const char *name);

static bool is_named(const struct command *command, const char *name)
{
    return strcmp(command->name, name) == 0;
}

// Whether a command of this build can use the option.
static bool is_built(const struct option_row *option)
{
    // --node needs the orders of service failover, which carry the command to that node.
    if (option->offset == FIELD(node)) {
        return find_command("move")->handler != NULL;
    }
    for (int i = 0; i < COMMANDS; i++) {
        if (commands[i].handler != NULL && belongs_to(option, &commands[i])) {
            return true;
        }
    }
    return false;
}

// Builds the option tables for getopt_long(). The "+" disables the reordering of arguments. Options
// of other commands are left out, so that they make no abbreviation ambiguous.
static void describe_options(const struct command *command, struct option described[OPTIONS + 1],
                             char letters[2 * OPTIONS + 3])
{
    *letters++ = '+';
    *letters++ = ':';
    for (int i = 0; i < OPTIONS; i++) {
        int has_argument = options[i].argument != NULL ? required_argument : no_argument;
        if (belongs_to(&options[i], command)) {
            *described++ = (struct option){options[i].name, has_argument, NULL, FIRST + i};
        }
        if (options[i].letter != 0) {
            *letters++ = options[i].letter;
            if (has_argument == required_argument) {
                *letters++ = ':';
            }
        }
    }
    *described = (struct option){0};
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
    void *field = (char *)args + option->offset;
    if (option->set != NULL) {
        return option->set(args, text);
    }
    if (option->argument == NULL) {
        *(bool *)field = true;
        return true;
    }
    *(const char **)field = text;
    return *text != '\0';
}

// Returns whether `word` is an option. "-" and negative numbers are ordinary arguments.
static bool is_option(const char *word)
{
    return word[0] == '-' && word[1] != '\0' && (word[1] < '0' || word[1] > '9');
}

// Advances `optind` to the next option and returns whether there is one. Ordinary arguments on the
// way are moved to the front of argv (from argv[1]) and counted in `skipped`. Nothing is skipped
// before the command name, or for `run` and `lock`, whose arguments are another command line.
static bool seek_option(int argc, char **argv, const struct command *command, int *skipped)
{
    bool may_skip = command != NULL && !is_named(command, "run") && !is_named(command, "lock");
    while (may_skip && optind < argc && !is_option(argv[optind])) {
        argv[++*skipped] = argv[optind++];
    }
    return optind < argc && is_option(argv[optind]);
}

static bool belongs_to(const struct option_row *option, const struct command *command)
{
    const char *name = option->commands;
    while (name != NULL && command != NULL && *name != '\0') {
        size_t len = strcspn(name, ",");
        if (len == strlen(command->name) && strncmp(name, command->name, len) == 0) {
            return true;
        }
        name += len + strspn(name + len, ", ");
    }
    return option->commands == NULL;
}

// `--for 90 min` is two words. The second one is a name if it is no unit, or if the command has no
// other name.
static void take_detached_unit(struct args *args, int argc, char **argv, int skipped)
{
    char joined[64];
    int64_t ns;
    if (optind == argc || is_option(argv[optind]) || duration_parse(optarg, &ns)) {
        return;
    }
    if (skipped == 0 && optind + 1 == argc) {
        return;
    }
    const int len = snprintf(joined, sizeof joined, "%s %s", optarg, argv[optind]);
    if (len < (int)sizeof joined && duration_parse(joined, &ns) && ns >= NS_PER_S) {
        args->for_s = (double)ns / 1e9;
        optind++;
    } else if (skipped > 0) {
        args->doubted_unit = argv[optind];
    }
}

static void describe_bad_value(const struct option_row *option, char *error_text, size_t error_size)
{
    const char *unit = optarg + strspn(optarg, "0123456789. ");
    if (option->set == set_for && unit != optarg && *unit != '\0' && !duration_is_unit(unit)) {
        snprintf(error_text, error_size, "--for %s: the unit %s is unknown; use " DURATION_UNITS,
                 optarg, unit);
    } else {
        snprintf(error_text, error_size, "--%s %s: %s", option->name, optarg, option->help);
    }
}

// `found` is the result of getopt_long(). The letters after an unknown one may be its value.
static void describe_bad_option(int found, const char *word, char *error_text, size_t error_size)
{
    char shown[SHOWN_BYTES];
    url_hide_secrets(shown, sizeof shown, word);
    if (found == ':') {
        snprintf(error_text, error_size, "%s needs a value", word);
    } else if (optopt != 0 && optopt < FIRST) {
        snprintf(error_text, error_size, "unknown option -%c", optopt);
    } else {
        snprintf(error_text, error_size, "unknown option %s", shown);
    }
}

// Parses the options. Afterwards the ordinary arguments start at argv[optind]. `command` is NULL
// when parsing the options before the command name.
static bool parse_options(struct args *args, int argc, char **argv, const struct command *command,
                          char *error_text, size_t error_size)
{
    struct option described[OPTIONS + 1];
    char letters[2 * OPTIONS + 3];
    int found = 0, skipped = 0;
    describe_options(command, described, letters);
    opterr = optind = 0;
    getopt_long(1, argv, letters, described, NULL); // only resets getopt's state
    while (seek_option(argc, argv, command, &skipped) &&
           (found = getopt_long(argc, argv, letters, described, NULL)) != -1) {
        const struct option_row *option = find_option(found);
        const char *word = argv[optind - 1];
        if (found == '?' && optopt == 0) {
            option = find_option_by_word(word);
        }
        if (option == NULL) {
            describe_bad_option(found, word, error_text, error_size);
            return false;
        }
        if (!belongs_to(option, command)) {
            snprintf(error_text, error_size, "--%s is valid only after these commands: %s",
                     option->name, option->commands);
            return false;
        }
        if (!is_built(option)) {
            snprintf(error_text, error_size, "--%s: " NO_SERVICE, option->name);
            return false;
        }
        if (!set_option(option, args, optarg)) {
            describe_bad_value(option, error_text, error_size);
            return false;
        }
        if (option->set == set_for) {
            take_detached_unit(args, argc, argv, skipped);
        }
    }
    optind -= skipped;
    memmove(argv + optind, argv + 1, (size_t)skipped * sizeof *argv);
    return true;
}

static const struct command *find_command(const char *name)
{
    for (int i = 0; i < COMMANDS; i++) {
        if (strcmp(commands[i].name, name) == 0) {
            return &commands[i];
        }
    }
    return NULL;
}

// Returns the command of this build whose name is nearest to `typed`, or NULL if none is close.
static const char *nearest_command(const char *typed)
{
    const char *nearest = NULL;
    int minimum = EDIT_DISTANCE_UNRELATED;
    for (int i = 0; i < COMMANDS; i++) {
        int distance = edit_distance(typed, commands[i].name);
        if (commands[i].handler != NULL && distance < minimum) {
            nearest = commands[i].name;
            minimum = distance;
        }
    }
    return nearest;
}

static bool parse_command(struct args *args, int argc, char **argv, char *error_text,
                          size_t error_size)
{
    if (optind >= argc) {
        snprintf(error_text, error_size, "a command is missing (see actorctl -h)");
        return false;
    }
    const char *name = argv[optind];
    args->name = name;
    args->command = find_command(name);
    if (args->command == NULL) {
        char shown[SHOWN_BYTES];
        url_hide_secrets(shown, sizeof shown, name);
        const char *nearest = nearest_command(name);
        if (nearest != NULL) {
            snprintf(error_text, error_size, "unknown command %s; did you mean %s?", shown,
                     nearest);
        } else {
            snprintf(error_text, error_size, "unknown command %s (see actorctl -h)", shown);
        }
        return false;
    }
    if (args->command->handler == NULL) {
        snprintf(error_text, error_size, "%s: %s", name,
                 args->command->section == HELP_STRICT ? NO_STRICT : NO_SERVICE);
        return false;
    }
    return true;
}

// Parses the rest of `lock NAME [OPTION]... -- COMMAND...`. NAME serves as argv[0] for
// getopt_long().
static bool parse_lock(struct args *args, char *error_text, size_t error_size)
{
    args->lock = args->arguments[0];
    if (!parse_options(args, args->count, args->arguments, args->command, error_text, error_size)) {
        return false;
    }
    args->arguments += optind;
    args->count -= optind;
    if (args->count == 0) {
        snprintf(error_text, error_size, "usage: actorctl lock %s -- COMMAND...", args->lock);
    }
    return args->count > 0;
}

bool commands_parse(struct args *args, int argc, char **argv, char *error_text, size_t error_size)
{
    *args = (struct args){.grace_ns = -1};
    if (!parse_options(args, argc, argv, NULL, error_text, error_size)) {
        return false;
    }
    if (optind < argc && strcmp(argv[optind], "help") == 0) {
        args->wants_help = true;
        optind++;
    }
    if (args->wants_help && optind < argc) {
        args->command = find_command(argv[optind]);
    }
    if (args->wants_help || args->wants_usage || args->wants_version) {
        return true;
    }
    if (!parse_command(args, argc, argv, error_text, error_size)) {
        return false;
    }
    const struct command *command = args->command;
    argc -= optind;
    argv += optind; // the command's name serves as argv[0]
    if (!parse_options(args, argc, argv, command, error_text, error_size)) {
        return false;
    }
    if (args->is_csv && args->is_json) {
        snprintf(error_text, error_size, "choose either --csv or --json");
        return false;
    }
    args->arguments = argv + optind;
    args->count = argc - optind;
    if (is_named(command, "lock") && args->count > 0) {
        return parse_lock(args, error_text, error_size);
    }
    if (!args->wants_help && !args->wants_usage &&
        (args->count < command->min_arguments || args->count > command->max_arguments)) {
        snprintf(error_text, error_size, "usage: actorctl [OPTION]... %s %s", command->name,
                 command->arguments);
        return false;
    }
    return true;
}

// --- Help and completion -------------------------------------------------------------------------

static void print_commands_of(FILE *out, const struct option_row *option)
{
    const char *separator = "(";
    for (int i = 0; i < COMMANDS; i++) {
        if (commands[i].handler != NULL && belongs_to(option, &commands[i])) {
            fprintf(out, "%s%s", separator, commands[i].name);
            separator = ", ";
        }
    }
    fputs(") ", out);
}

#define SYNOPSIS "usage: actorctl [OPTION]... COMMAND [ARGUMENT]...\n"

// Prints the section's title and the names of its commands, unless this build has none of them.
static void print_names(FILE *out, enum help_section section)
{
    int column = 0;
    for (int i = 0; i < COMMANDS; i++) {
        if (commands[i].section != section || commands[i].handler == NULL) {
            continue;
        }
        if (column == 0) {
            column = fprintf(out, "%s:", section_titles[section]);
        }
        if (column + 1 + (int)strlen(commands[i].name) > SCREEN_COLUMNS) {
            fputs("\n ", out);
            column = 1;
        }
        column += fprintf(out, " %s", commands[i].name);
    }
    if (column > 0) {
        fputc('\n', out);
    }
}

void commands_print_usage(FILE *out)
{
    fputs(SYNOPSIS "\n", out);
    for (int i = 0; i < COMMANDS; i++) {
        if (commands[i].section == HELP_EVERYDAY) {
            fprintf(out, "  %-9s %s\n", commands[i].name, commands[i].help);
        }
    }
    fputc('\n', out);
    for (int section = HELP_EVERYDAY + 1; section <= HELP_DEBUG; section++) {
        print_names(out, (enum help_section)section);
    }
    fputs("\n-g GROUP selects a group, and --json prints JSON.\n"
          "`actorctl --help` describes all commands and options. See also actorctl(1).\n",
          out);
}

// Prints the options of one command, or those of all if `command` is NULL.
static void print_options(FILE *out, const struct command *command)
{
    char left[80];
    fputs("\nOptions:\n", out);
    for (int i = 0; i < OPTIONS; i++) {
        const struct option_row *option = &options[i];
        if (!is_built(option) || (command != NULL && !belongs_to(option, command))) {
            continue;
        }
        char letter[] = {'-', option->letter, ',', ' ', '\0'};
        snprintf(left, sizeof left, "%s--%s %s", option->letter != 0 ? letter : "    ",
                 option->name, option->argument != NULL ? option->argument : "");
        fprintf(out, "  %-*s ", command != NULL ? 27 : 39, left);
        if (command == NULL && option->commands != NULL) {
            print_commands_of(out, option);
        }
        fprintf(out, "%s\n", option->help);
    }
}

void commands_print_help_of(FILE *out, const struct command *command)
{
    if (command == NULL || command->handler == NULL) {
        commands_print_help(out);
        return;
    }

    fprintf(out, "usage: actorctl [OPTION]... %s%s%s\n\n%c%s.\n", command->name,
            command->arguments[0] != '\0' ? " " : "", command->arguments,
            toupper((unsigned char)command->help[0]), command->help + 1);
    print_options(out, command);
    fputs("\n`actorctl --help` describes all commands. See also actorctl(1).\n", out);
}

void commands_print_help(FILE *out)
{
    char left[80];
    fputs(SYNOPSIS, out);
    for (int i = 0; i < COMMANDS; i++) {
        if (commands[i].handler == NULL) {
            continue;
        }
        if (i == 0 || commands[i].section != commands[i - 1].section) {
            fprintf(out, "\n%s:\n", section_titles[commands[i].section]);
        }
        snprintf(left, sizeof left, "%s %s", commands[i].name, commands[i].arguments);
        fprintf(out, "  %-39s %s\n", left, commands[i].help);
    }
    print_options(out, NULL);
}

static void print_if(FILE *out, const char *before, const char *name, const char *partial)
{
    char word[80];
    snprintf(word, sizeof word, "%s%s", before, name);
    if (strncmp(word, partial, strlen(partial)) == 0) {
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
    const char *partial = count > 1 ? words[count - 1] : "";
    const struct command *command = NULL;
    for (int i = 1; i < count - 1; i++) {
        const struct option_row *option = find_option_by_word(words[i]);
        if (option != NULL && option->argument != NULL && ++i == count - 1) {
            return; // the last word is an option's value, which has no completions
        }
        if (strcmp(words[i], "--") == 0) {
            return;
        }
        if (option == NULL && command == NULL) {
            command = find_command(words[i]);
        }
    }
    for (int i = 0; i < COMMANDS && command == NULL; i++) {
        if (commands[i].handler != NULL) {
            print_if(out, "", commands[i].name, partial);
        }
    }
    for (int i = 0; i < OPTIONS && *partial == '-'; i++) {
        if (belongs_to(&options[i], command) && is_built(&options[i])) {
            print_if(out, "--", options[i].name, partial);
        }
    }
}
