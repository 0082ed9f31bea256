// SPDX-License-Identifier: MIT
#include "sim_options.h"

#include "sim/job/job_election.h"

#include <errno.h>
#include <getopt.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

// The largest seed. Seeds are printed as JSON, and every JSON parser represents integers up to 2^53
// exactly.
#define SEED_MAX (UINT64_C(1) << 53)

enum { SPLIT_MAX = 9999999 }; // latest start and greatest length of a partition, in cycles

// maximum values of --settle and --drain, the same as in actord
enum { SETTLE_MAX_S = 604800, DRAIN_MAX_S = 86400 };

// Sets an option from its argument. Returns an error message, or NULL.
typedef const char *set_fn(struct sim_options *options, const char *text);

// --- Parsing values ------------------------------------------------------------------------------

static const char *read_count(const char *text, uint64_t max, uint64_t *count)
{
    char *end;
    errno = 0;
    unsigned long long value = strtoull(text, &end, 10);
    if (end == text || *end != '\0' || errno != 0 || *text == '-' || value > max) {
        return "must be a whole number within the range that --help shows";
    }
    *count = value;
    return NULL;
}

// Parses seconds up to `stop` or the end of the text, and advances *text past the delimiter.
static const char *read_seconds(const char **text, char stop, int64_t *ns)
{
    char *end;
    double seconds = strtod(*text, &end);
    if (end == *text || (*end != '\0' && *end != stop) || !(seconds >= 0 && seconds < 1e6)) {
        return "must be a number of seconds";
    }
    *ns = (int64_t)llround(seconds * 1e9);
    *text = *end == '\0' ? end : end + 1;
    return NULL;
}

static const char *read_probability(const char *text, double *probability)
{
    char *end;
    double value = strtod(text, &end);
    if (end == text || *end != '\0' || !(value >= 0 && value < 1)) {
        return "must be a probability from 0 to below 1";
    }
    *probability = value;
    return NULL;
}

// --- One setter for each option ----------------------------------------------------------------

static const char *set_nodes(struct sim_options *options, const char *text)
{
    uint64_t count = 0;
    const char *error = read_count(text, 10000, &count);
    options->plan.nodes = (int)count;
    return error != NULL || count == 0 ? "must be 1 to 10000" : NULL;
}

static const char *set_cycles(struct sim_options *options, const char *text)
{
    const char *error = read_count(text, 10000000, &options->plan.cycles);
    return error != NULL || options->plan.cycles == 0 ? "must be 1 to 10000000" : NULL;
}

static const char *set_cycle(struct sim_options *options, const char *text)
{
    return read_seconds(&text, '\0', &options->plan.params.cycle_ns);
}

static const char *set_gap(struct sim_options *options, const char *text)
{
    return read_seconds(&text, '\0', &options->plan.params.gap_ns);
}

static const char *set_ring(struct sim_options *options, const char *text)
{
    uint64_t size = 0;
    const char *error = read_count(text, RING_MAX, &size);
    options->plan.params.nodes = (int32_t)size;
    return error != NULL || size == 0 ? "must be 1 to 64" : NULL;
}

// Parses "MIN:MAX" in seconds. A single number sets both the minimum and the maximum.
static const char *read_latency(const char *text, struct latency *latency)
{
    const char *error = read_seconds(&text, ':', &latency->min_ns);
    latency->max_ns = latency->min_ns;
    if (error == NULL && *text != '\0') {
        error = read_seconds(&text, '\0', &latency->max_ns);
    }
    if (error == NULL && latency->max_ns < latency->min_ns) {
        error = "must be MIN:MAX with MIN at most MAX";
    }
    return error;
}

static const char *set_latency(struct sim_options *options, const char *text)
{
    return read_latency(text, &options->plan.latency);
}

static const char *set_loss(struct sim_options *options, const char *text)
{
    return read_probability(text, &options->plan.loss);
}

static const char *set_duplicates(struct sim_options *options, const char *text)
{
    return read_probability(text, &options->plan.duplicates);
}

static const char *set_broker(struct sim_options *options, const char *text)
{
    uint64_t rate = 0;
    const char *error = read_count(text, 1000000, &rate);
    options->plan.broker_ns = rate > 0 ? NS_PER_S / (int64_t)rate : 0;
    return error != NULL || rate == 0 ? "must be 1 to 1000000 messages per second" : NULL;
}

static const char *set_hints(struct sim_options *options, const char *text)
{
    options->plan.hints.given = true;
    return read_latency(text, &options->plan.hints.latency);
}

static const char *set_hint_loss(struct sim_options *options, const char *text)
{
    return read_probability(text, &options->plan.hints.loss);
}

static const char *set_takeover(struct sim_options *options, const char *text)
{
    return takeover_parse(text, &options->plan.takeover) ? NULL
                                                         : "must be at-once, after-lease or slot";
}

static const char *set_settle(struct sim_options *options, const char *text)
{
    int64_t *settle_ns = &options->plan.settle_ns;
    const char *error = read_seconds(&text, '\0', settle_ns);
    options->plan.has_roster = true;
    return error != NULL || *settle_ns > SETTLE_MAX_S * NS_PER_S ? "must be 0 to 604800 s" : NULL;
}

static const char *set_drain(struct sim_options *options, const char *text)
{
    int64_t *drain_ns = &options->plan.drain_ns;
    const char *error = read_seconds(&text, '\0', drain_ns);
    return error != NULL || *drain_ns > DRAIN_MAX_S * NS_PER_S ? "must be 0 to 86400 s" : NULL;
}

static const char *set_kill(struct sim_options *options, const char *text)
{
    const char *error = read_count(text, 1000000, &options->plan.kill_every);
    return error != NULL || options->plan.kill_every == 0 ? "must be 1 to 1000000 cycles" : NULL;
}

static const char *set_kill_steady(struct sim_options *options, const char *text)
{
    options->plan.kill_steady = true;
    return set_kill(options, text);
}

static const char *set_split(struct sim_options *options, const char *text)
{
    struct plan *plan = &options->plan;
    char at[8] = ""; // holds the digits of a number up to SPLIT_MAX
    size_t len = strcspn(text, ":");
    if (len < sizeof at && text[len] == ':') {
        memcpy(at, text, len);
    }
    if (read_count(at, SPLIT_MAX, &plan->split_at) != NULL || plan->split_at == 0 ||
        read_count(text + len + 1, SPLIT_MAX, &plan->split_for) != NULL || plan->split_for == 0) {
        return "must be AT:FOR, both in cycles and at least 1";
    }
    return NULL;
}

static const char *set_seed(struct sim_options *options, const char *text)
{
    options->seeded = true;
    return read_count(text, SEED_MAX, &options->seed) != NULL ? "must be 0 to 2^53" : NULL;
}

static const char *set_runs(struct sim_options *options, const char *text)
{
    const char *error = read_count(text, 1000000000, &options->runs);
    return error != NULL || options->runs == 0 ? "must be 1 to 1000000000" : NULL;
}

static const char *set_scenario(struct sim_options *options, const char *text)
{
    options->scenario = text;
    return NULL;
}

static const char *set_replay(struct sim_options *options, const char *text)
{
    options->replay = text;
    return NULL;
}

static const char *set_job(struct sim_options *options, const char *text)
{
    options->job = text;
    return strcmp(text, "udp") == 0 || strcmp(text, "mqtt") == 0 ? NULL : "must be udp or mqtt";
}

static const char *set_json(struct sim_options *options, const char *text)
{
    (void)text;
    options->json = true;
    return NULL;
}

static const char *set_trace(struct sim_options *options, const char *text)
{
    (void)text;
    options->trace = true;
    return NULL;
}

static const char *set_plot(struct sim_options *options, const char *text)
{
    (void)text;
    options->plot = true;
    return NULL;
}

static const char *set_html(struct sim_options *options, const char *text)
{
    options->html = text;
    return NULL;
}

static const char *set_version(struct sim_options *options, const char *text)
{
    (void)text;
    options->version = true;
    return NULL;
}

static const char *set_help(struct sim_options *options, const char *text)
{
    (void)text;
    options->help = true;
    return NULL;
}

// --- The table ---------------------------------------------------------------------------------

struct spec {
    const char *name;
    const char *argument; // placeholder in the help text; NULL for a flag
    set_fn *set;
    const char *help; // description, range and default
    bool plans;       // the option describes a generated run, so it conflicts with --scenario
};

static const struct spec specs[] = {
    {"nodes", "N", set_nodes, "number of nodes, 1 to 10000 (5)", true},
    {"cycles", "N", set_cycles, "duration in cycles (500)", true},
    {"cycle", "S", set_cycle, "a turn plus one gap, 0.1 to 86400 s, at least 3 times --gap (10)",
     true},
    {"gap", "S", set_gap, "the longest time of a message, 0.01 to 3600 s (1.5)", true},
    {"ring", "N", set_ring, "number of nodes that take turns, 1 to 64 (5)", true},
    {"latency", "S[:S]", set_latency, "message latency: constant, or uniform in MIN:MAX (0:gap/20)",
     true},
    {"loss", "P", set_loss, "probability that a delivery is lost (0)", true},
    {"dup", "P", set_duplicates, "probability that a delivery is duplicated (0)", true},
    {"broker", "N", set_broker,
     "broker throughput in messages per second; all nodes start at once (none)", true},
    {"hints", "S[:S]", set_hints, "enable presence notifications with this latency (off)", true},
    {"hint-loss", "P", set_hint_loss, "probability that a presence notification is lost (0)", true},
    {"takeover", "MODE", set_takeover,
     "when a departed leader is replaced: at-once, after-lease or slot (at-once)", true},
    {"settle", "S", set_settle,
     "assign indexes once the membership is stable for at least S (none)", true},
    {"drain", "S", set_drain, "time that a node may take to stop after losing its index (0)", true},
    {"kill", "EVERY", set_kill,
     "kill the turn holder every EVERY cycles and restart it 3 cycles later", true},
    {"kill-steady", "EVERY", set_kill_steady,
     "like --kill, for the steady leader; requires --settle", true},
    {"split", "AT:FOR", set_split, "partition off every second node from cycle AT for FOR cycles",
     true},
    {"job", "TRANSPORT", set_job,
     "run a job under random faults, on udp or mqtt, and judge the job", true},
    {"seed", "N", set_seed, "random seed; the same seed repeats a run (random)", false},
    {"runs", "N", set_runs, "number of runs, with consecutive seeds (1)", true},
    {"scenario", "FILE", set_scenario, "run a scenario file; see actor-sim(1)", false},
    {"replay", "FILE", set_replay,
     "replay a record from `actorctl record` and compare the decisions", false},
    {"json", NULL, set_json, "print the statistics as one JSON object", false},
    {"trace", NULL, set_trace, "print every event", false},
    {"plot", NULL, set_plot, "plot the turns of the last 20 cycles", false},
    {"html", "FILE", set_html, "write a web page with a timeline of the last run", false},
    {"version", NULL, set_version, "print the version", false},
    {"help", NULL, set_help, "print this help", false},
};

enum { SPECS = sizeof specs / sizeof *specs, FIRST_LONG = 256 };

static int fail(struct sim_options *options, const char *word, const char *error)
{
    snprintf(options->error, sizeof options->error, "%s: %s", word, error);
    return -1;
}

static bool suits_job(const char *name)
{
    static const char *const names[] = {"job",      "nodes", "cycle", "gap",   "ring",    "latency",
                                        "takeover", "seed",  "runs",  "trace", "version", "help"};
    bool is_found = false;
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        is_found |= strcmp(names[i], name) == 0;
    }
    return is_found;
}

static int set_option(struct sim_options *options, int option, const char *word)
{
    if (option == ':') {
        return fail(options, word, "an argument is missing (see --help)");
    }
    if (option < FIRST_LONG) {
        return fail(options, word, "no such option (see --help)");
    }
    const struct spec *spec = &specs[option - FIRST_LONG];
    const char *error = spec->set(options, optarg);
    if (error == NULL) {
        options->planned = spec->plans ? spec->name : options->planned;
        options->jobless = suits_job(spec->name) ? options->jobless : spec->name;
        return 0;
    }
    char name[64];
    snprintf(name, sizeof name, "--%s %.40s", spec->name, optarg != NULL ? optarg : "");
    return fail(options, name, error);
}

static int read_all(struct sim_options *options, int argc, char **argv)
{
    struct option longs[SPECS + 1] = {0};
    for (int i = 0; i < SPECS; i++) {
        longs[i] = (struct option){specs[i].name,
                                   specs[i].argument != NULL ? required_argument : no_argument,
                                   NULL, FIRST_LONG + i};
    }
    opterr = 0;
    for (int at = 1, option; (option = getopt_long(argc, argv, ":", longs, NULL)) != -1;
         at = optind) {
        if (set_option(options, option, argv[at]) != 0) {
            return -1;
        }
    }
    return optind < argc ? fail(options, argv[optind], "only options are allowed (see --help)") : 0;
}

int sim_options_parse(struct sim_options *options, int argc, char **argv)
{
    *options = (struct sim_options){
        .plan = {.nodes = 5, .cycles = 500, .params = params_default, .latency.max_ns = -1},
        .runs = 1,
    };
    struct plan *plan = &options->plan;
    if (getrandom(&options->seed, sizeof(uint32_t), 0) < 0) {
        options->seed = 1;
    }
    if (read_all(options, argc, argv) != 0) {
        return -1;
    }
    if (options->scenario != NULL && options->planned != NULL) {
        snprintf(options->error, sizeof options->error, "--%s: cannot be combined with --scenario",
                 options->planned);
        return -1;
    }
    if (options->job != NULL && options->jobless != NULL) {
        snprintf(options->error, sizeof options->error, "--%s: cannot be combined with --job",
                 options->jobless);
        return -1;
    }
    if (options->job != NULL && (plan->nodes < 2 || plan->nodes > JOB_HOSTS_MAX)) {
        return fail(options, "--job", "supports 2 to 9 nodes");
    }
    if (plan->latency.max_ns < 0) {
        plan->latency.max_ns = plan->params.gap_ns / 20;
    }
    // Peers are notified of a silent node after one turn length, which is also the default in
    // scenario files that set no keepalive.
    plan->hints.silence_ns = plan->params.cycle_ns;
    if (plan->drain_ns > 0 && !plan->has_roster) {
        return fail(options, "--drain", "requires --settle");
    }
    if (plan->nodes > MEMBERS_MAX && plan->has_roster) {
        return fail(options, "--settle", "supports at most 512 nodes");
    }
    const char *error = params_validate(&plan->params);
    return error == NULL ? 0 : fail(options, "invalid parameters", error);
}

void sim_options_print_help(void)
{
    printf("Usage: actor-sim [OPTION]...\n"
           "Runs a group in virtual time, checks the invariants of doc/protocol and prints\n"
           "statistics. Defaults are in parentheses.\n\n");
    for (int i = 0; i < SPECS; i++) {
        char left[32];
        snprintf(left, sizeof left, "--%s%s%s", specs[i].name, specs[i].argument != NULL ? " " : "",
                 specs[i].argument != NULL ? specs[i].argument : "");
        printf("  %-18s %s\n", left, specs[i].help);
    }
    printf("\nExit status: 0 on success; 1 for a violated invariant, an unmet "
           "expectation or a\n"
           "replay difference; 2 for an invalid command line or file. See "
           "actor-sim(1).\n");
}
