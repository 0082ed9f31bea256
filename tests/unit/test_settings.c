// SPDX-License-Identifier: MIT
// Tests the parsing of actord's command line. Valid options must be accepted, and an error message
// must name the option and what is allowed. The system tests cover what actord does with the
// settings.
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "daemon/config/options.h"
#include "harness/test.h"

enum { WORDS_MAX = 140, TEXT_MAX = 1024 };

static struct diagnostics diagnostics;

// Parses `line` as actord's arguments, separated by blanks. Errors go to `diagnostics`.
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

CASE("settings");

TEST(without_options_there_is_one_group)
{
    struct settings settings;
    ck_assert(read_line(&settings, ""));
    ck_assert_int_eq(settings.group_count, 1);
    ck_assert_str_eq(settings.groups[0].name, "default");
    ck_assert_int_eq(settings.log_level, ACTOR_LOG_NOTICE);
    ck_assert(!settings.events && !settings.help && !settings.version);
    settings_free(&settings);
}

TEST(error_message_escapes_control_characters_and_invalid_utf8)
{
    struct settings settings;
    ck_assert(!read_line(&settings, "--name k\xc3\xbc\nn\x1b[1m/\xff\xc2\x85\x7f"));
    ck_assert_msg(strstr(diagnostics.lines[0],
                         "--name k\xc3\xbc\\x0an\\x1b[1m/\\xff\\xc2\\x85\\x7f: a node's") != NULL,
                  "%s", diagnostics.lines[0]);
    settings_free(&settings);
    ck_assert(!read_line(&settings, "\x1b[1m"));
    ck_assert_msg(strncmp(diagnostics.lines[0], "\\x1b[1m: only", 13) == 0, "%s",
                  diagnostics.lines[0]);
    settings_free(&settings);
}

TEST(groups_keep_the_order_of_the_command_line)
{
    struct settings settings;
    ck_assert(read_line(&settings, "-g b --group=a --group c"));
    ck_assert_int_eq(settings.group_count, 3);
    ck_assert_str_eq(settings.groups[0].name, "b");
    ck_assert_str_eq(settings.groups[1].name, "a");
    ck_assert_str_eq(settings.groups[2].name, "c");
    settings_free(&settings);
}

// getopt keeps its position in a global variable, which settings_read() must reset.
TEST(second_command_line_is_parsed_from_its_start)
{
    struct settings settings;
    for (int i = 0; i < 2; i++) {
        ck_assert(read_line(&settings, "--events --help"));
        ck_assert(settings.events && settings.help && !settings.version);
        settings_free(&settings);
    }
}

TEST(switches_and_log_level_are_stored)
{
    struct settings settings;
    ck_assert(read_line(&settings, "--events --log debug --help --version"));
    ck_assert(settings.events && settings.help && settings.version);
    ck_assert_int_eq(settings.log_level, ACTOR_LOG_DEBUG);
    settings_free(&settings);
}

// Valid command lines, many of them at the limits of an option's range.
static const char *const valid_lines[] = {
    "-n x",
    "--name gw-03.example",
    "-t local:/tmp",
    "-p a/b",
    "--cycle 86400",
    "--cycle 0.1 --gap 0.033",
    "--gap 0.01",
    "--cycle 10s --gap 500ms --preempt=yes --never=Off --log INFO",
    "--cycle 10800 --gap 3600",
    "--nodes -1",
    "--nodes 1",
    "--nodes 64",
    "--splits 1",
    "--splits 64",
    "--hosts 1",
    "--hosts 1000000",
    "--value null",
    "--value 3",
    "--value \"text\"",
    "--value [1,true]",
    "--keepalive 1",
    "--keepalive 3600",
    "--client-id device-7",
    "--address 10.0.0.1",
    "--address fd00::1",
    "--address eth0.5",
    "--uuid 0b5c",
    "--peers /x/peers.json --hosts 10 --hosts /x/hosts --forget 1",
    "--settle 17",
    "--settle 604800",
    "--drain 0",
    "--drain 86400",
    "--prefer 0",
    "--prefer 100 --preempt",
    "--never",
    "--away 0",
    "--away 604800",
    "--takeover at-once",
    "--takeover after-lease",
    "--takeover slot",
    "--bloc 127.0.0.1:8989",
    "--bloc-timeout 1 --bloc-settle 3600",
    "--tag site=north",
    "--tag site=",
    "--tag sum=1+1=2",
    "--tag a=1 --tag b=2 --tag a=3",
    "--topics all",
    "--topics group",
    "--topics none",
    "--log error",
    "--log warning",
    "--on tag=true",
    "--on tag,untag=true --on *=true",
    "--on {\"event\":\"tag\",\"exec\":[\"/bin/x\",\"\"],\"timeout\":0.1}",
    "--on {\"event\":[\"tag\",\"untag,detag\"],\"exec\":[\"x\"],\"timeout\":86400}",
    "--health true",
    "--health {\"exec\":[\"x\"],\"interval\":2,\"timeout\":3,\"rise\":1000,\"fall\":1}",
    "--uuid x --redis-interval 0.5 --redis-password-file /x --sync-listen :::80",
#ifdef HAVE_HIREDIS
    "--redis redis://:secret@h:1/2",
    "--redis unix:///run/redis.sock",
#endif
#ifdef HAVE_CURL
    "--notify http://x/ip --notify https://y --sync 1",
    "--on tag=http://x",
    "--on {\"event\":\"*\",\"http\":\"https://me:secret@[::1]:80/?a=b\"}",
    "--health http://x/health",
#endif
};

TEST(valid_command_line_is_accepted, .loops = sizeof valid_lines / sizeof *valid_lines)
{
    struct settings settings;
    ck_assert_msg(read_line(&settings, valid_lines[_i]), "%s", diagnostics.lines[0]);
    settings_free(&settings);
}

static const struct {
    const char *line, *why; // `why` is the start of the error message
} invalid_lines[] = {
    {"--colour", "--colour: no such option (see --help)"},
    {"-x", "-x: no such option"},
    {"--cycle", "--cycle: an argument is missing"},
    {"-g", "-g: an argument is missing"},
    {"backup", "backup: only options are allowed"},
    {"mqtt://h", "mqtt://h: only options are allowed; a broker's URL goes after -t"},
    {"-n a/b", "--name a/b: a node's name must be 1 to 64 bytes"},
    {"-g a -g a", "--group a: the group is named twice"},
    {"-g a/b", "--group a/b: "},
    {"-t mqtt://me:secret@", "--transport: URL mqtt: the host is missing"},
    {"-t smtp://host",
     "--transport: URL smtp: this build has no such transport; check the spelling"},
    {"-p /a", "--prefix /a: a prefix must be 1 to 128 bytes"},
    {"--cycle=", "--cycle : must be a number of seconds"},
    {"--nodes=", "--nodes : must be a whole number"},
    {"--cycle ten", "--cycle ten: must be a number of seconds"},
    {"--cycle 10x", "--cycle 10x: must be a number of seconds"},
    {"--cycle nan", "--cycle nan: must be a number of seconds"},
    {"--cycle inf", "--cycle inf: must be a number of seconds"},
    {"--cycle 0.09", "--cycle 0.09: cycle must be 0.1 to 86400 s"},
    {"--cycle 86401", "--cycle 86401: cycle must be 0.1 to 86400 s"},
    {"--gap 0.009", "--gap 0.009: gap must be 0.01 to 3600 s"},
    {"--gap 3601", "--gap 3601: gap must be 0.01 to 3600 s"},
    {"--nodes 0", "--nodes 0: nodes must be -1 (all), or 1 to 64"},
    {"--nodes 65", "--nodes 65: nodes must be -1 (all), or 1 to 64"},
    {"--nodes 2.5", "--nodes 2.5: must be a whole number"},
    {"--nodes 99999999999", "--nodes 99999999999: must be a whole number"},
    {"--splits 0", "--splits 0: splits must be 1 to 64"},
    {"--hosts 0", "--hosts 0: n_hosts must be 1 to 1000000"},
    {"--ask-after 0", "--ask-after 0: must be 0.1 to 604800 s, or never"},
    {"--ask-after off", "--ask-after off: must be a number of seconds, a time such as 500ms, 20s "
                        "or 5m, or never"},
    {"--away -1", "--away -1: must be 0 to 604800 s"},
    {"--away 604801", "--away 604801: must be 0 to 604800 s"},
    {"--away soon", "--away soon: must be a number of seconds"},
    {"--drain -1", "--drain -1: drain must be 0 to 86400 s"},
    {"--drain 86401", "--drain 86401: drain must be 0 to 86400 s"},
    {"--prefer 101", "--prefer 101: prefer must be 0 to 100"},
    {"--prefer -1", "--prefer -1: prefer must be 0 to 100"},
    {"--prefer most", "--prefer most: must be a whole number"},
    {"--value {}", "--value {}: "},
    {"--value 1e999", "--value 1e999: "},
    {"--value nonsense", "--value nonsense: "},
    {"--keepalive 0.5", "--keepalive 0.5: keepalive must be 1 to 3600 s"},
    {"--client-id \n", "--client-id \\x0a: a client identifier must be 1 to 120 bytes of UTF-8"},
    {"--forget 0.5", "--forget 0.5: must be 1 to 8640000 s, or never"},
    {"-g a -g b --peers /x",
     "group b: --peers and --hosts must name a different file for each group"},
    {"-g a -g b --hosts /x",
     "group b: --peers and --hosts must name a different file for each group"},
    {"--address 10.0.0",
     "--address 10.0.0: address must be an IP address, or the name of an interface"},
    {"--address a/b", "--address a/b: address must be an IP address"},
    {"--address 0.0.0.0", "--address 0.0.0.0: address must be an IP address"},
    {"--address an-interface-x16", "--address an-interface-x16: address must be an IP address"},
    {"--uuid \n", "--uuid \\x0a: uuid must be 1 to 64 bytes of UTF-8, without control characters"},
    {"--settle 0", "--settle 0: settle must be above 0 and at most 604800 s"},
    {"--settle 604801", "--settle 604801: settle must be above 0"},
    {"--settle soon", "--settle soon: must be a number of seconds"},
    {"--takeover", "--takeover: an argument is missing"},
    {"--bloc", "--bloc: an argument is missing"},
    {"--bloc-timeout soon", "--bloc-timeout soon: must be a number of seconds"},
    {"--bloc-timeout 0.9", "--bloc-timeout 0.9: must be 1 to 3600 s"},
    {"--bloc-settle 3601", "--bloc-settle 3601: must be 1 to 3600 s"},
    {"--takeover never", "--takeover never: must be at-once, after-lease or slot"},
    {"--takeover=", "--takeover : must be at-once, after-lease or slot"},
    {"--tag site", "--tag site: must be KEY=TEXT"},
    {"--tag =north", "--tag =north: a tag's key must be 1 to 64 bytes"},
    {"--tag site=\1",
     "--tag site=\\x01: a tag's key must be 1 to 64 bytes and its text at most 256"},
    {"--log loud", "--log loud: must be error, warning, notice, info or debug"},
    {"--topics some", "--topics some: must be all, group, members or none"},
    {"--on tag", "--on: must be EVENT=COMMAND, or a JSON object"},
    {"--on tga=true", "--on: unknown event tga; did you mean tag?"},
    {"--on tag,steadi=true", "--on: unknown event steadi; did you mean steady?"},
    {"--on boss=true", "--on: unknown event boss; valid events are link-up, link-down, setup, "},
    {"--on =true", "--on: unknown event ; valid events are "},
    {"--on tag,=true", "--on: unknown event ; valid events are "},
    {"--on {\"evnt\":\"tag\"}", "--on: unknown key evnt; did you mean event?"},
    {"--on tag=", "--on: a command is missing"},
    {"--on {\"event\":", "--on: invalid JSON: "},
    {"--on {\"exec\":[\"x\"]}", "--on: event is missing"},
    {"--on {\"event\":3,\"exec\":[\"x\"]}", "--on: event must be an event name"},
    {"--on {\"event\":\"tag\"}", "--on: exactly one of exec and http is required"},
    {"--on {\"event\":\"tag\",\"exec\":\"x\"}", "--on: exec must be a list of 1 to 64 words"},
    {"--on {\"event\":\"tag\",\"exec\":[]}", "--on: exec must be a list of 1 to 64 words"},
    {"--on {\"event\":\"tag\",\"exec\":[\"x\",3]}", "--on: exec must be a list of 1 to 64 words"},
    {"--on {\"event\":\"tag\",\"exec\":[\"x\"],\"timeout\":0}",
     "--on: timeout must be 0.1 to 86400"},
    {"--on {\"event\":\"tag\",\"exec\":[\"x\"],\"rise\":2}",
     "--on: unknown key rise; valid keys are event, exec, http, timeout"},
    {"--health", "--health: an argument is missing"},
    {"--health=", "--health: a command is missing"},
    {"--health {\"exec\":[\"x\"],\"interval\":0.09}", "--health: interval must be 0.1 to 86400"},
    {"--health {\"exec\":[\"x\"],\"interval\":\"1\"}", "--health: interval must be 0.1 to 86400"},
    {"--health {\"exec\":[\"x\"],\"rise\":0}", "--health: rise must be 1 to 1000"},
    {"--health {\"exec\":[\"x\"],\"fall\":1.5}", "--health: fall must be a whole number"},
    {"--health {\"exec\":[\"x\"],\"event\":\"tag\"}",
     "--health: unknown key event; valid keys are exec, http, interval, timeout, rise, fall"},
#ifdef HAVE_CURL
    {"--on tag=http://", "--on: a URL must be http://HOST"},
    {"--on {\"event\":\"tag\",\"http\":\"ftp://secret\"}", "--on: a URL must be http://HOST"},
#else
    {"--on tag=http://x", "--on: this build has no HTTP client"},
#endif
};

TEST(invalid_command_line_is_explained_without_revealing_a_password,
     .loops = sizeof invalid_lines / sizeof *invalid_lines)
{
    struct settings settings;
    ck_assert(!read_line(&settings, invalid_lines[_i].line));
    ck_assert_msg(
        strncmp(diagnostics.lines[0], invalid_lines[_i].why, strlen(invalid_lines[_i].why)) == 0,
        "%s", diagnostics.lines[0]);
    ck_assert_msg(strlen(diagnostics.lines[0]) > strlen("--value {}: "), "%s",
                  diagnostics.lines[0]);
    ck_assert_msg(strstr(diagnostics.lines[0], "secret") == NULL, "%s", diagnostics.lines[0]);
    settings_free(&settings);
}

static bool has_event(const struct hook *hook, enum actor_event_type type)
{
    return (hook->events >> type & 1) != 0;
}

TEST(hooks_and_health_checks_apply_to_each_group)
{
    struct settings settings;
    ck_assert(read_line(&settings, "-g a -g b --on tag,untag=x --health y --on *=z"));
    for (int i = 0; i < 2; i++) {
        const struct group_settings *group = &settings.groups[i];
        const struct hook *hooks = group->hooks;
        ck_assert_int_eq(group->hook_count, 2);
        ck_assert_str_eq(hooks[0].task.words[0], "/bin/sh");
        ck_assert_str_eq(hooks[0].task.words[1], "-c");
        ck_assert_str_eq(hooks[0].task.words[2], "x");
        ck_assert_ptr_null(hooks[0].task.words[3]);
        ck_assert_int_eq(hooks[0].task.timeout_ns, 30000000000);
        ck_assert(has_event(&hooks[0], ACTOR_EVENT_TAG) && has_event(&hooks[0], ACTOR_EVENT_UNTAG));
        ck_assert(!has_event(&hooks[0], ACTOR_EVENT_DETAG));
        ck_assert(has_event(&hooks[1], ACTOR_EVENT_LINK_UP));
        ck_assert(has_event(&hooks[1], ACTOR_EVENT_NAME_TAKEN));
        ck_assert_int_eq(group->check_count, 1);
        ck_assert_int_eq(group->checks[0].interval_ns, 1000000000);
        ck_assert_int_eq(group->checks[0].rise + group->checks[0].fall, 2);
    }
    settings_free(&settings);
}

TEST(too_many_groups_are_refused)
{
    struct settings settings;
    char line[TEXT_MAX];
    for (int i = 0, used = 0; i < GROUPS_MAX + 1; i++) {
        used += snprintf(line + used, sizeof line - (size_t)used, "-g%d ", i);
    }
    ck_assert(!read_line(&settings, line));
    ck_assert_str_eq(diagnostics.lines[0], "--group 64: at most 64 groups are allowed");
    settings_free(&settings);
}

TEST(too_many_tags_are_refused)
{
    struct settings settings;
    char line[TEXT_MAX];
    for (int i = 0, used = 0; i < 17; i++) {
        used += snprintf(line + used, sizeof line - (size_t)used, "--tag %d=x ", i);
    }
    ck_assert(!read_line(&settings, line));
    ck_assert_str_eq(diagnostics.lines[0], "--tag 16=x: a node has at most 16 tags");
    settings_free(&settings);
}

// The option --expected names a node that should be present. The test adds each name twice, in
// descending order. If the list were kept sorted at each insertion, instead of being sorted once at
// the end, the test would take minutes and exceed its time limit.
TEST(many_names_of_expected_nodes_are_sorted_and_deduplicated)
{
    enum { NAMES = 600000 };
    static char names[NAMES][12];
    struct settings settings;
    ck_assert(read_line(&settings, ""));
    struct group_settings *group = &settings.groups[0];
    int refused = 0;
    for (int i = 0; i < NAMES; i++) {
        snprintf(names[i], sizeof names[i], "n%06d", (NAMES - 1 - i) / 2);
        refused +=
            option_add_expected(&(struct option_value){.group = group, .text = names[i]}) != NULL;
    }

    ck_assert_int_eq(refused, 0);
    ck_assert_ptr_null(register_settings_complete(&settings, NULL, NULL, group));
    ck_assert_uint_eq(group->expected_count, NAMES / 2);
    ck_assert(settings_expects(group, "n000000") && settings_expects(group, "n299999"));
    ck_assert(!settings_expects(group, "n300000"));
    settings_free(&settings);
}
