// SPDX-License-Identifier: MIT
// Tests the command line of actor-sim: the defaults, each option's effect and range, and the error
// messages, which name the option and its allowed values. The last tests cover the options and the
// result table of campaign.h.

#include "campaign.h"
#include "harness/test.h"
#include "sim/sim_options.h"

#include <getopt.h>
#include <stdlib.h>
#include <string.h>

enum { WORDS_MAX = 40, LINE_MAX_BYTES = 256 };

// Splits `line` into `argv`, after the program's name, and returns argc. The words point into
// `text`.
static int split_line(char *argv[WORDS_MAX], char text[LINE_MAX_BYTES], const char *line)
{
    int argc = 1;
    ck_assert_int_lt(snprintf(text, LINE_MAX_BYTES, "%s", line), LINE_MAX_BYTES);
    for (char *word = strtok(text, " "); word != NULL; word = strtok(NULL, " ")) {
        argv[argc++] = word;
    }
    optind = 0; // reset getopt, because tests may share a process
    return argc;
}

static int parse_line(struct sim_options *options, char text[LINE_MAX_BYTES], const char *line)
{
    char *argv[WORDS_MAX] = {(char[]){"actor-sim"}};
    return sim_options_parse(options, split_line(argv, text, line), argv);
}

static void assert_parses(struct sim_options *options, char text[LINE_MAX_BYTES], const char *line)
{
    ck_assert_msg(parse_line(options, text, line) == 0, "%s", options->error);
}

CASE("options");

TEST(default_plan_runs_five_nodes_for_500_cycles)
{
    struct sim_options options;
    char text[LINE_MAX_BYTES];
    assert_parses(&options, text, "");
    const struct plan *plan = &options.plan;
    ck_assert_int_eq(plan->nodes, 5);
    ck_assert_uint_eq(plan->cycles, 500);
    ck_assert_int_eq(params_compare(&plan->params, &params_default), 0);
    ck_assert_int_eq(plan->latency.min_ns, 0);
    ck_assert_int_eq(plan->latency.max_ns, params_default.gap_ns / 20);
    ck_assert(plan->loss == 0 && plan->duplicates == 0);
    ck_assert(plan->kill_every == 0 && plan->split_at == 0 && plan->split_for == 0);
    ck_assert(!plan->hints.given && plan->takeover == TAKEOVER_AT_ONCE);
    ck_assert(!plan->has_roster && plan->settle_ns == 0 && plan->drain_ns == 0);
    ck_assert_uint_eq(options.runs, 1);
    ck_assert_uint_le(options.seed, UINT32_MAX);
    ck_assert(!options.json && !options.trace && !options.plot && !options.help);
    ck_assert(!options.version && options.scenario == NULL);
}

TEST(options_set_the_fields_of_the_plan)
{
    struct sim_options options;
    char text[LINE_MAX_BYTES];
    assert_parses(
        &options, text,
        "--nodes 20 --cycles 7 --cycle 5 --gap 0.5 --ring 3 --latency 0.1:0.25 --loss 0.01 "
        "--dup 0.02 --broker 200 --kill 4 --split 2:3 --hints 0.2:0.3 --hint-loss 0.04 "
        "--takeover after-lease --settle 15 --drain 2.5");
    const struct plan *plan = &options.plan;
    ck_assert_int_eq(plan->nodes, 20);
    ck_assert_uint_eq(plan->cycles, 7);
    ck_assert_int_eq(plan->params.cycle_ns, 5 * NS_PER_S);
    ck_assert_int_eq(plan->params.gap_ns, NS_PER_S / 2);
    ck_assert_int_eq(plan->params.nodes, 3);
    ck_assert_int_eq(plan->latency.min_ns, NS_PER_S / 10);
    ck_assert_int_eq(plan->broker_ns, NS_PER_S / 200);
    ck_assert_int_eq(plan->latency.max_ns, NS_PER_S / 4);
    ck_assert(plan->loss == 0.01 && plan->duplicates == 0.02);
    ck_assert_uint_eq(plan->kill_every, 4);
    ck_assert_uint_eq(plan->split_at, 2);
    ck_assert_uint_eq(plan->split_for, 3);
    ck_assert(plan->hints.given && plan->hints.loss == 0.04);
    ck_assert_int_eq(plan->hints.latency.min_ns, NS_PER_S / 5);
    ck_assert_int_eq(plan->hints.latency.max_ns, 3 * (NS_PER_S / 10));
    ck_assert_int_eq(plan->hints.silence_ns, 5 * NS_PER_S); // a cycle
    ck_assert_int_eq(plan->takeover, TAKEOVER_AFTER_LEASE);
    ck_assert(plan->has_roster);
    ck_assert_int_eq(plan->settle_ns, 15 * NS_PER_S);
    ck_assert_int_eq(plan->drain_ns, 5 * NS_PER_S / 2);
}

TEST(seed_flags_and_file_names_are_parsed)
{
    struct sim_options options;
    char text[LINE_MAX_BYTES];
    assert_parses(&options, text,
                  "--seed 9 --json --trace --plot --help --version --scenario file "
                  "--html page");
    ck_assert_uint_eq(options.seed, 9);
    ck_assert(options.json && options.trace && options.plot && options.help && options.version);
    ck_assert_str_eq(options.scenario, "file");
    ck_assert_str_eq(options.html, "page");
}

TEST(runs_option_sets_the_number_of_runs)
{
    struct sim_options options;
    char text[LINE_MAX_BYTES];
    assert_parses(&options, text, "--runs 3");
    ck_assert_uint_eq(options.runs, 3);
}

TEST(single_latency_is_constant_and_the_default_follows_the_gap)
{
    struct sim_options options;
    char text[LINE_MAX_BYTES];
    assert_parses(&options, text, "--latency 0.2");
    ck_assert_int_eq(options.plan.latency.min_ns, NS_PER_S / 5);
    ck_assert_int_eq(options.plan.latency.max_ns, NS_PER_S / 5);
    assert_parses(&options, text, "--gap 2");
    ck_assert_int_eq(options.plan.latency.max_ns, NS_PER_S / 10); // follows the given gap
}

// The limits of each option's range.
static const char *const good[] = {
    "--nodes 1",
    "--nodes 10000",
    "--cycles 1",
    "--cycles 10000000",
    "--cycle 0.1 --gap 0.033",
    "--cycle 86400",
    "--gap 0.01",
    "--cycle 10800 --gap 3600",
    "--ring 1",
    "--ring 64",
    "--latency 0",
    "--latency 1:1",
    "--loss 0",
    "--loss 0.999",
    "--dup 0",
    "--dup 0.999",
    "--broker 1",
    "--broker 1000000",
    "--hints 0",
    "--hints 0.5:0.5",
    "--hint-loss 0",
    "--hint-loss 0.999",
    "--takeover at-once",
    "--takeover slot",
    "--settle 0",
    "--settle 604800",
    "--settle 1 --drain 86400",
    "--settle 1 --nodes 512",
    "--kill 1",
    "--kill 1000000",
    "--split 1:1",
    "--split 9999999:9999999",
    "--seed 0",
    "--seed 9007199254740992",
    "--runs 1",
    "--runs 1000000000",
};

TEST(values_at_the_limits_are_accepted, .loops = sizeof good / sizeof *good)
{
    struct sim_options options;
    char text[LINE_MAX_BYTES];
    assert_parses(&options, text, good[_i]);
}

#define NODES "must be 1 to 10000"
#define CYCLES "must be 1 to 10000000"
#define SECONDS "must be a number of seconds"
#define RING "must be 1 to 64"
#define SHARE "must be a probability from 0 to below 1"
#define SETTLE "must be 0 to 604800 s"
#define DRAIN "must be 0 to 86400 s"
#define KILL "must be 1 to 1000000 cycles"
#define SPLIT "must be AT:FOR, both in cycles and at least 1"
#define SEED "must be 0 to 2^53"
#define RUNS "must be 1 to 1000000000"

static const struct {
    const char *line, *error;
} bad[] = {
    {"--colour", "--colour: no such option (see --help)"},
    {"-x", "-x: no such option (see --help)"},
    {"--cycle", "--cycle: an argument is missing (see --help)"},
    {"fast", "fast: only options are allowed (see --help)"},
    {"--json -- fast", "fast: only options are allowed (see --help)"},
    {"--job tcp", "--job tcp: must be udp or mqtt"},
    {"--job udp --nodes 10", "--job: supports 2 to 9 nodes"},
    {"--kill 7 --job udp", "--kill: cannot be combined with --job"},
    {"--nodes 0", "--nodes 0: " NODES},
    {"--nodes 10001", "--nodes 10001: " NODES},
    {"--nodes -1", "--nodes -1: " NODES},
    {"--nodes 2.5", "--nodes 2.5: " NODES},
    {"--nodes=", "--nodes : " NODES},
    {"--cycles 0", "--cycles 0: " CYCLES},
    {"--cycles 10000001", "--cycles 10000001: " CYCLES},
    {"--cycle ten", "--cycle ten: " SECONDS},
    {"--cycle 10s", "--cycle 10s: " SECONDS},
    {"--cycle nan", "--cycle nan: " SECONDS},
    {"--cycle inf", "--cycle inf: " SECONDS},
    {"--cycle=", "--cycle : " SECONDS},
    {"--cycle -1", "--cycle -1: " SECONDS},
    {"--cycle 0.09 --gap 0.01", "invalid parameters: cycle must be 0.1 to 86400 s"},
    {"--cycle 86401", "invalid parameters: cycle must be 0.1 to 86400 s"},
    {"--gap one", "--gap one: " SECONDS},
    {"--gap 0.009", "invalid parameters: gap must be 0.01 to 3600 s"},
    {"--gap 3601", "invalid parameters: gap must be 0.01 to 3600 s"},
    {"--gap 3.4", "invalid parameters: cycle must be at least 3 gap"},
    {"--ring 0", "--ring 0: " RING},
    {"--ring 65", "--ring 65: " RING},
    {"--latency soon", "--latency soon: " SECONDS},
    {"--latency 1:late", "--latency 1:late: " SECONDS},
    {"--latency 1:2:3", "--latency 1:2:3: " SECONDS},
    {"--latency 2:1", "--latency 2:1: must be MIN:MAX with MIN at most MAX"},
    {"--loss 1", "--loss 1: " SHARE},
    {"--loss -0.1", "--loss -0.1: " SHARE},
    {"--loss 5%", "--loss 5%: " SHARE},
    {"--dup 1", "--dup 1: " SHARE},
    {"--dup some", "--dup some: " SHARE},
    {"--broker 0", "--broker 0: must be 1 to 1000000 messages per second"},
    {"--broker 1000001", "--broker 1000001: must be 1 to 1000000 messages per second"},
    {"--hints soon", "--hints soon: " SECONDS},
    {"--hints 2:1", "--hints 2:1: must be MIN:MAX with MIN at most MAX"},
    {"--hint-loss 1", "--hint-loss 1: " SHARE},
    {"--takeover never", "--takeover never: must be at-once, after-lease or slot"},
    {"--settle soon", "--settle soon: " SETTLE},
    {"--settle 604801", "--settle 604801: " SETTLE},
    {"--settle 1 --nodes 513", "--settle: supports at most 512 nodes"},
    {"--settle 1 --drain -1", "--drain -1: " DRAIN},
    {"--settle 1 --drain 86401", "--drain 86401: " DRAIN},
    {"--drain 1", "--drain: requires --settle"},
    {"--hints 1 --scenario file", "--hints: cannot be combined with --scenario"},
    {"--kill 0", "--kill 0: " KILL},
    {"--kill 1000001", "--kill 1000001: " KILL},
    {"--split 5", "--split 5: " SPLIT},
    {"--split 5:", "--split 5:: " SPLIT},
    {"--split :5", "--split :5: " SPLIT},
    {"--split 1:2:3", "--split 1:2:3: " SPLIT},
    {"--split 1:10000000", "--split 1:10000000: " SPLIT},
    {"--split 0:5", "--split 0:5: " SPLIT},
    {"--split 5:0", "--split 5:0: " SPLIT},
    {"--split 5:5x", "--split 5:5x: " SPLIT},
    {"--split 5:-1", "--split 5:-1: " SPLIT},
    {"--split 10000000:1", "--split 10000000:1: " SPLIT},
    {"--seed -1", "--seed -1: " SEED},
    {"--seed 9007199254740993", "--seed 9007199254740993: " SEED},
    {"--seed 99999999999999999999", "--seed 99999999999999999999: " SEED},
    {"--runs 3 --scenario file", "--runs: cannot be combined with --scenario"},
    {"--scenario file --nodes 3", "--nodes: cannot be combined with --scenario"},
    {"--runs 0", "--runs 0: " RUNS},
    {"--runs 1000000001", "--runs 1000000001: " RUNS},
};

TEST(invalid_command_line_is_refused_with_its_reason, .loops = sizeof bad / sizeof *bad)
{
    struct sim_options options;
    char text[LINE_MAX_BYTES];
    ck_assert_int_eq(parse_line(&options, text, bad[_i].line), -1);
    ck_assert_str_eq(options.error, bad[_i].error);
}

TEST(long_argument_is_truncated_in_the_error_message)
{
    struct sim_options options;
    char text[LINE_MAX_BYTES];
    ck_assert_int_eq(
        parse_line(&options, text, "--seed 0123456789012345678901234567890123456789012345"), -1);
    ck_assert_str_eq(options.error, "--seed 0123456789012345678901234567890123456789: " SEED);
}

// --- Campaigns -----------------------------------------------------------------------------------

static int read_campaign(struct campaign *campaign, char text[LINE_MAX_BYTES], const char *line)
{
    char *argv[WORDS_MAX] = {(char[]){"swarm"}};
    int argc = split_line(argv, text, line);
    opterr = 0;
    return campaign_read(campaign, argc, argv);
}

TEST(campaign_options_are_parsed)
{
    struct campaign campaign;
    char text[LINE_MAX_BYTES];
    ck_assert_int_eq(read_campaign(&campaign, text, ""), 1);
    ck_assert(campaign.only == NULL && campaign.first == 0 && campaign.runs == 0);
    ck_assert(!campaign.list && !campaign.table);
    int at = read_campaign(&campaign, text, "--only hints --first 20000001 7 --runs 25000 --list");
    ck_assert_int_eq(at, 8); // getopt moves the other arguments to the end
    ck_assert_str_eq(campaign.only, "hints");
    ck_assert_uint_eq(campaign.first, 20000001);
    ck_assert_uint_eq(campaign.runs, 25000);
    ck_assert(campaign.list && !campaign.table);
    read_campaign(&campaign, text, "--table");
    ck_assert(campaign.table);
}

static const char *const bad_campaigns[] = {"--runs 0",   "--runs -1", "--first x",
                                            "--first 1x", "--only",    "--what"};

TEST(invalid_campaign_option_is_refused, .loops = sizeof bad_campaigns / sizeof *bad_campaigns)
{
    struct campaign campaign;
    char text[LINE_MAX_BYTES];
    ck_assert_int_eq(read_campaign(&campaign, text, bad_campaigns[_i]), -1);
}

TEST(campaign_table_shows_the_violated_invariants)
{
    const struct row rows[] = {
        {.name = "calm", .runs = 7},
        {.name = "never tried", .broken = {[INVARIANT_I7] = 1}},
        {.name = "deaf", .runs = 8, .broken = {[INVARIANT_I3] = 2}, .waived = 1u << INVARIANT_I10},
    };
    char text[512] = "";
    FILE *out = fmemopen(text, sizeof text, "w");
    campaign_tell(rows, 3, out);
    fclose(out);
    ck_assert_str_eq(text, "| | runs | I1 | I3 | I10 |\n| --- | --- | --- | --- | --- |\n"
                           "| calm | 7 | 0 | 0 | 0 |\n| deaf | 8 | 0 | 2 | - |\n");
}
