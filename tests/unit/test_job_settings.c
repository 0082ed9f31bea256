// SPDX-License-Identifier: MIT
// The settings with a command after `--`: what is refused, the defaults, and the name.
#include <stdio.h>
#include <string.h>

#include "daemon/config/job_settings.h"
#include "daemon/config/raw_values.h"
#include "harness/test.h"

enum { WORDS_MAX = 20, TEXT_MAX = 1024 };

static struct diagnostics diagnostics;

// Reads "actord" and the words of `line`.
static bool read_line(struct settings *settings, const char *line)
{
    char text[TEXT_MAX];
    char *argv[WORDS_MAX] = {(char[]){"actord"}};
    int argc = 1;
    ck_assert_int_lt(snprintf(text, TEXT_MAX, "%s", line), TEXT_MAX);
    for (char *word = strtok(text, " "); word != NULL; word = strtok(NULL, " ")) {
        argv[argc++] = word;
    }
    diagnostics_clear(&diagnostics);
    return settings_read(settings, argc, argv, &diagnostics);
}

CASE("job");

static const struct {
    const char *line, *why; // a part of it
} bad_jobs[] = {
    {"-g a -- true", "needs --transport"},
    {"-t local: -- true", "exactly one --group"},
    {"-t local: -g a -g b -- true", "exactly one --group"},
    {"-t local: -g a --never -- true", "with `never`"},
    {"-t local: -g a --profile station -- true", "a station never leads"},
    {"-t local: -g a --profile quiet -- true", "a station never leads"},
    {"-t local: -g a true", "a command goes after --"},
    {"-t local: -g -- true", "a command goes after --"},
    {"-t local: -g a --grace 5", "needs a command"},
    {"-t local: -g a --", "no command follows"},
    {"-t local: -g a --grace 5 --", "no command follows"},
    {"-t local: -g a --restart", "needs a command"},
    {"-t local: -g a --grace 86401 -- true", "must be 0 to 86400 s"},
};

TEST(job_that_could_not_run_on_one_host_is_refused, .loops = sizeof bad_jobs / sizeof *bad_jobs)
{
    struct settings settings;
    ck_assert(!read_line(&settings, bad_jobs[_i].line));
    ck_assert_msg(strstr(diagnostics.lines[0], bad_jobs[_i].why) != NULL, "%s",
                  diagnostics.lines[0]);
    settings_free(&settings);
}

static const struct {
    const char *options;
    bool is_minimal;
    int64_t lease_ms;
} job_defaults[] = {
    {"", true, 10000},
    {"--lease 4", true, 4000},
    {"--cycle 2 --gap 0.5", true, 5000},
    {"--cycle 30 --gap 6", true, 72000},
    {"--profile minimal", true, 23000},
    {"--profile none", false, 3000},
};

TEST(job_has_lean_defaults_and_may_lead, .loops = sizeof job_defaults / sizeof *job_defaults)
{
    struct settings settings;
    char line[TEXT_MAX];
    snprintf(line, sizeof line, "-t local: -g a %s -- true --never", job_defaults[_i].options);
    ck_assert_msg(read_line(&settings, line), "%s", diagnostics.lines[0]);
    ck_assert_int_eq(settings.is_minimal, job_defaults[_i].is_minimal);
    ck_assert(!settings.groups[0].never_leads && settings_has_work(&settings));
    ck_assert_int_eq(actor_config_steady_time(settings.groups[0].config, ACTOR_TIME_LEASE),
                     job_defaults[_i].lease_ms * 1000000);
    settings_free(&settings);
}

static const struct {
    const char *command;
    bool is_warned;
} engines[] = {
    {"docker run image", false},
    {"/usr/bin/podman run image", false},
    {"docker container run image", false},
    {"docker", true},
    {"docker container", true},
    {"docker start -a box", true},
    {"docker compose run web", true},
    {"docker --context other run image", true},
    {"docker-compose run web", true},
    {"docker-compose up", true},
    {"sudo docker run image", true},
    {"/usr/bin/sudo -n -Eu root A=b -- /usr/bin/docker run image", true},
    {"sudo -uroot --group wheel podman run image", true},
    {"./poller docker", false},
    {"./docker-poller", false},
    {"sudo -u docker ./poller", false},
    {"sudo ./backup docker", false},
    {"sudo -u", false},
};

TEST(client_of_a_container_engine_gets_a_warning, .loops = sizeof engines / sizeof *engines)
{
    struct settings settings;
    char line[TEXT_MAX];
    snprintf(line, sizeof line, "-t local: -g a -- %s", engines[_i].command);
    ck_assert(read_line(&settings, line));
    ck_assert_int_eq(settings.raw_values->warnings.count, engines[_i].is_warned);
    settings_free(&settings);
}

TEST(job_name_has_host_group_and_number)
{
    char name[JOB_NAME_BYTES];
    job_name(name, "web1.example", "poller", 1);
    ck_assert_str_eq(name, "web1@poller");
    job_name(name, "web1", "poller", 2);
    ck_assert_str_eq(name, "web1@poller-2");
}

// The groups differ only in their last byte, and the cut falls into a character for some hosts.
TEST(shortened_job_names_are_valid_and_distinct, .loops = 64)
{
    char host[65] = "", group[65] = "", names[4][JOB_NAME_BYTES];
    memset(host, 'h', (size_t)_i + 1);
    for (size_t i = 0; i < 21; i++) {
        memcpy(group + 3 * i, "\xe2\x82\xac", 4);
    }
    struct actor_link_config *config = actor_link_config_new();
    for (int i = 0; i < 4; i++) {
        group[63] = (char)('a' + i % 2);
        job_name(names[i], host, group, i < 2 ? 1 : JOB_NAMES_MAX);
        ck_assert_int_eq(actor_link_config_set_name(config, names[i]), ACTOR_OK);
        for (int j = 0; j < i; j++) {
            ck_assert_str_ne(names[i], names[j]);
        }
    }
    actor_link_config_free(config);
}
