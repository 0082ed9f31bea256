// SPDX-License-Identifier: MIT
// Tests how actorctl reads its command line, and what its table says of itself.
#include "ctl/commands.h"
#include "harness/test.h"

#include <stdlib.h>
#include <string.h>

enum { WORDS_MAX = 12 };

static struct args args;
static char line[256], *words[WORDS_MAX + 1], why[512];

// Splits a line at its spaces.
static int split(const char *text)
{
    int count = 0;
    snprintf(line, sizeof line, "%s", text);
    for (char *word = strtok(line, " "); word != NULL; word = strtok(NULL, " ")) {
        words[count++] = word;
    }
    words[count] = NULL;
    return count;
}

static bool read_line(const char *text)
{
    int count = split(text);
    return commands_parse(&args, count, words, why, sizeof why);
}

CASE("commands");

TEST(options_may_stand_before_and_behind_a_command)
{
    ck_assert(read_line("actorctl --socket a.sock -g backup --json status"));
    ck_assert_str_eq(args.socket, "a.sock");
    ck_assert_str_eq(args.group, "backup");
    ck_assert(args.is_json);
    ck_assert(args.command->handler == cmd_status);
    ck_assert(read_line("actorctl handover b --json"));
    ck_assert(args.is_json);
    ck_assert_int_eq(args.count, 1);
    ck_assert_str_eq(args.arguments[0], "b");
}

TEST(what_run_starts_keeps_its_own_options)
{
    ck_assert(read_line("actorctl run --turn --grace 2.5 -- sleep --json 5"));
    ck_assert(args.is_turn && !args.is_json);
    ck_assert_int_eq(args.grace_ns, 2500000000);
    ck_assert_int_eq(args.count, 3);
    ck_assert_str_eq(args.arguments[0], "sleep");
    ck_assert(read_line("actorctl run ls -h"));
    ck_assert(!args.wants_help);
    ck_assert_int_eq(args.grace_ns, -1);
}

TEST(a_value_may_be_less_than_0)
{
    ck_assert(read_line("actorctl value -5"));
    ck_assert_int_eq(args.count, 1);
    ck_assert_str_eq(args.arguments[0], "-5");
}

static const char *const negative[] = {
    "actorctl --json call list/l set -1 -2.5",    "actorctl call list/l set -1 -2.5 --json",
    "actorctl call list/l set --json -1 -2.5",    "actorctl call list/l -g g set -1 --json -2.5",
    "actorctl call --json list/l set -- -1 -2.5", "actorctl call --json -- list/l set -1 -2.5",
};

TEST(negative_numbers_are_arguments_among_options, .loops = sizeof negative / sizeof *negative)
{
    ck_assert_msg(read_line(negative[_i]), "%s", why);
    ck_assert(args.is_json);
    ck_assert_int_eq(args.count, 4);
    const char *const wanted[] = {"list/l", "set", "-1", "-2.5", NULL};
    for (size_t i = 0; i < sizeof wanted / sizeof *wanted; i++) {
        ck_assert_pstr_eq(args.arguments[i], wanted[i]);
    }
}

static const struct {
    const char *line, *why;
} bad[] = {
    {"actorctl", "a command is missing (see actorctl -h)"},
    {"actorctl frob", "unknown command frob (see actorctl -h)"},
    {"actorctl stauts", "unknown command stauts; did you mean status?"},
    {"actorctl -g g member", "unknown command member; did you mean members?"},
    {"actorctl --frob status", "unknown option --frob"},
    {"actorctl status --frob", "unknown option --frob"},
    {"actorctl --socket", "--socket needs a value"},
    {"actorctl --turn status", "--turn is valid only after these commands: run, is-leader"},
    {"actorctl status --grace 5", "--grace is valid only after these commands: run, lock, unit"},
    {"actorctl run --grace -1 -- a", "--grace -1: "},
    {"actorctl run --grace 1x -- a", "--grace 1x: "},
    {"actorctl run", "usage: actorctl [OPTION]... run [--turn]"},
    {"actorctl handover a b", "usage: actorctl [OPTION]... handover [--steady] [NODE]"},
};

TEST(a_fault_is_told_in_words, .loops = sizeof bad / sizeof *bad)
{
    ck_assert(!read_line(bad[_i].line));
    ck_assert_ptr_nonnull(strstr(why, bad[_i].why));
}

// Returns what may stand for the last word, with spaces between.
static const char *complete(const char *text, const char *begun)
{
    static char found[1024];
    int count = split(text);
    words[count++] = (char *)begun;
    FILE *out = fmemopen(found, sizeof found, "w");
    commands_complete(out, count, words);
    ck_assert_int_ge(ftell(out), 0);
    fputc('\0', out);
    fclose(out);
    for (char *end = strchr(found, '\n'); end != NULL; end = strchr(end, '\n')) {
        *end = ' ';
    }
    return found;
}

TEST(each_word_is_completed_by_what_may_stand_there)
{
    ck_assert_str_eq(complete("actorctl", "st"), "status stations stop start strict ");
    ck_assert_str_eq(complete("actorctl -g status", "ha"), "handover ");
    ck_assert_str_eq(complete("actorctl -g", ""), "");
    ck_assert_str_eq(complete("actorctl status", ""), "");
    ck_assert_str_eq(complete("actorctl run", "--t"), "--token-file --turn --timeout ");
    ck_assert_str_eq(complete("actorctl status", "--t"), "--token-file --timeout ");
    ck_assert_str_eq(complete("actorctl run --", "--t"), "");
}
