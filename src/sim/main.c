// SPDX-License-Identifier: MIT
// actor-sim: simulates a group of nodes in virtual time, so that users can check the failover
// behaviour of their settings before deployment.
#include "replay.h"
#include "sim/job/episode.h"
#include "sim/observe/html.h"
#include "sim/observe/plot.h"
#include "sim/script/play.h"
#include "sim_options.h"
#include "summary.h"

#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

enum { STATUS_OK = 0, STATUS_BROKEN = 1, STATUS_USAGE = 2, PROGRESS_AFTER_S = 2 };

// Shows a progress line, updated once a second, if stderr is a terminal.
static void show_progress(const struct sim_options *options, uint64_t done)
{
    static time_t started, shown;
    time_t now = time(NULL);
    if (started == 0) {
        started = shown = now;
    }
    if (isatty(STDERR_FILENO) && now - started >= PROGRESS_AFTER_S && now > shown) {
        fprintf(stderr, "\r%" PRIu64 " of %" PRIu64 " runs ", done, options->runs);
        shown = now;
    }
}

static void end_progress(void)
{
    if (isatty(STDERR_FILENO)) {
        fputs("\r\033[K", stderr);
    }
}

// Writes the run as an HTML page. On failure, prints an error and returns false.
static bool write_html(const struct sim_options *options, const struct html *html,
                       const struct html_head *head)
{
    FILE *file = fopen(options->html, "w");
    bool is_written = file != NULL;
    if (is_written) {
        html_write(html, head, file);
        is_written = fflush(file) == 0 && !ferror(file);
    }
    if (!is_written) {
        fprintf(stderr, "actor-sim: %s: %s\n", options->html, strerror(errno));
    }
    if (file != NULL) {
        fclose(file);
    }
    return is_written;
}

static void run_all(const struct sim_options *options, const struct observers *observers,
                    struct summary *result)
{
    crypto_hash_sha256_state hashes;
    struct outcome outcome = {0};
    crypto_hash_sha256_init(&hashes);
    for (uint64_t i = 0; i < options->runs; i++) {
        show_progress(options, i);
        run(&options->plan, options->seed + i, observers, &outcome);
        result->violations += outcome.violations;
        crypto_hash_sha256_update(&hashes, (const unsigned char *)outcome.hash,
                                  strlen(outcome.hash));
    }
    end_progress();
    memcpy(result->hash, outcome.hash, sizeof result->hash);
    if (options->runs > 1) {
        unsigned char hash[crypto_hash_sha256_BYTES];
        crypto_hash_sha256_final(&hashes, hash);
        sodium_bin2hex(result->hash, sizeof result->hash, hash, sizeof hash);
    }
}

static int simulate(const struct sim_options *options)
{
    struct summary result = {.plan = &options->plan, .seed = options->seed, .runs = options->runs};
    const struct observers observers = {
        .measure = measure_new(),
        .plot = options->plot ? plot_new(&options->plan.params) : NULL,
        .html = options->html != NULL ? html_new() : NULL,
        .trace = options->trace ? stdout : NULL,
    };
    run_all(options, &observers, &result);
    measure_stats(observers.measure, &result.figures);
    if (observers.plot != NULL) {
        plot_print(observers.plot, stdout);
    }
    if (options->json) {
        summary_print_json(&result, stdout);
    } else {
        summary_print_table(&result, stdout);
    }
    const struct html_head head = {"A run of actor-sim", options->seed + options->runs - 1,
                                   options->plan.nodes, options->plan.params};
    bool is_written = observers.html == NULL || write_html(options, observers.html, &head);
    measure_free(observers.measure);
    plot_free(observers.plot);
    html_free(observers.html);
    return !is_written ? STATUS_USAGE : result.violations == 0 ? STATUS_OK : STATUS_BROKEN;
}

// --- A job ---------------------------------------------------------------------------------------

static int simulate_job(const struct sim_options *options)
{
    bool has_broker = strcmp(options->job, "mqtt") == 0;
    const struct episode_plan plan = {.hosts = options->plan.nodes,
                                      .params = options->plan.params,
                                      .latency = options->plan.latency,
                                      .has_acks = has_broker,
                                      .has_presence = has_broker,
                                      .takeover = options->plan.takeover,
                                      .trace = options->trace ? stdout : NULL};
    uint64_t stops = 0, violations = 0;
    double vacant_s = 0, overlap_s = 0;
    for (uint64_t seed = options->seed; seed < options->seed + options->runs; seed++) {
        show_progress(options, seed - options->seed);
        const struct job_verdict verdict = episode_run(&plan, seed);
        stops += (uint64_t)verdict.stops;
        vacant_s += (double)verdict.vacant_ns / 1e9;
        overlap_s += (double)verdict.overlap_ns / 1e9;
        for (int i = 0; i < JOB_VIOLATIONS; i++) {
            violations += (uint64_t)verdict.counts[i];
            if (verdict.counts[i] > 0) {
                fprintf(stderr, "seed %" PRIu64 ": %s\n", seed, verdict.first[i]);
            }
        }
    }
    end_progress();
    printf("seed %" PRIu64 ", runs %" PRIu64 ": the job stopped %" PRIu64
           " times, ran nowhere for %.3f s and twice for %.3f s; violations %" PRIu64 "\n",
           options->seed, options->runs, stops, vacant_s, overlap_s, violations);
    return violations == 0 ? STATUS_OK : STATUS_BROKEN;
}

// --- Scenarios -----------------------------------------------------------------------------------

static void report_play(const struct sim_options *options, const struct scenario *scenario,
                        const struct observers *observers, const struct outcome *outcome)
{
    const struct plan plan = {
        .nodes = scenario->node_count,
        .cycles = (uint64_t)(scenario->until_ns / scenario->params.cycle_ns),
        .params = scenario->params,
        .latency = scenario->latency,
    };
    struct summary result = {.plan = &plan, .seed = scenario->seed, .runs = 1};
    result.violations = outcome->violations;
    memcpy(result.hash, outcome->hash, sizeof result.hash);
    measure_stats(observers->measure, &result.figures);
    if (observers->plot != NULL) {
        plot_print(observers->plot, stdout);
    }
    if (options->json) {
        summary_print_json(&result, stdout);
    } else if (!options->trace && !options->plot) {
        summary_print_table(&result, stdout);
    }
}

static int play_scenario(const struct sim_options *options)
{
    struct scenario scenario;
    if (scenario_parse_file(&scenario, options->scenario) != 0) {
        fprintf(stderr, "actor-sim: %s: %s\n", options->scenario, scenario.error);
        scenario_free(&scenario);
        return STATUS_USAGE;
    }
    if (options->seeded) {
        scenario.seed = options->seed;
    }
    const struct observers observers = {
        .measure = measure_new(),
        .plot = options->plot ? plot_new(&scenario.params) : NULL,
        .html = options->html != NULL ? html_new() : NULL,
        .trace = options->trace ? stdout : NULL,
    };
    struct outcome outcome;
    bool passed = play(&scenario, options->scenario, &observers, stderr, &outcome);
    report_play(options, &scenario, &observers, &outcome);
    const char *slash = strrchr(options->scenario, '/');
    const struct html_head head = {slash != NULL ? slash + 1 : options->scenario, scenario.seed,
                                   scenario.node_count, scenario.params};
    bool is_written = observers.html == NULL || write_html(options, observers.html, &head);
    measure_free(observers.measure);
    plot_free(observers.plot);
    html_free(observers.html);
    scenario_free(&scenario);
    return !is_written ? STATUS_USAGE : passed ? STATUS_OK : STATUS_BROKEN;
}

// --- Replaying a recording of a real node --------------------------------------------------------

// SIGABRT handler for replays. A corrupt recording can contain an impossible node state, which
// fails an assertion in the protocol engine; report that as an invalid file.
static void on_abort(int signal)
{
    static const char words[] = "actor-sim: the record contains an invalid node state\n";
    (void)signal;
    _exit(write(STDERR_FILENO, words, sizeof words - 1) > 0 ? STATUS_USAGE : STATUS_BROKEN);
}

static int replay_record(const char *path)
{
    FILE *file = fopen(path, "r");
    if (file == NULL) {
        fprintf(stderr, "actor-sim: %s: %s\n", path, strerror(errno));
        return STATUS_USAGE;
    }
    signal(SIGABRT, on_abort);
    enum replay result = replay(file, path, stdout, stderr);
    fclose(file);
    return result == REPLAY_SAME      ? STATUS_OK
           : result == REPLAY_DIFFERS ? STATUS_BROKEN
                                      : STATUS_USAGE;
}

int main(int argc, char **argv)
{
    struct sim_options options;
    if (sim_options_parse(&options, argc, argv) != 0) {
        fprintf(stderr, "actor-sim: %s\n", options.error);
        return STATUS_USAGE;
    }
    if (options.help) {
        sim_options_print_help();
        return STATUS_OK;
    }
    if (options.version) {
        printf("actor-sim %s\n", PACKAGE_VERSION);
        return STATUS_OK;
    }
    if (options.replay != NULL) {
        return replay_record(options.replay);
    }
    if (options.job != NULL) {
        return simulate_job(&options);
    }
    return options.scenario != NULL ? play_scenario(&options) : simulate(&options);
}
