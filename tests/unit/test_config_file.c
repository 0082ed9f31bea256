// SPDX-License-Identifier: MIT
// The file of settings: what is taken, and what is said about each thing that is wrong in it.
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "daemon/config/config_file.h"
#include "harness/test.h"

static struct settings settings;
static struct diagnostics diagnostics;

static void set_up(void)
{
    settings = (struct settings){.link = actor_link_config_new(),
                                 .raw_values = calloc(1, sizeof *settings.raw_values)};
    unsetenv("ACTORD_TEST_UNSET");
    setenv("ACTORD_TEST_SET", "7", 1);
}

static void tear_down(void)
{
    settings_free(&settings);
    diagnostics_clear(&diagnostics);
}

static void read_text(const char *text)
{
    config_file_parse(settings.raw_values, "x.conf", text, &diagnostics);
    raw_values_apply(settings.raw_values, &settings, &diagnostics);
}

static int64_t cycle_ms_of(int group)
{
    struct actor_times times;
    actor_config_times(settings.groups[group].config, &times);
    return times.cycle_ns / 1000000;
}

FIXTURE(.set_up = set_up, .tear_down = tear_down);
CASE("file");

TEST(a_section_is_a_group_and_beats_what_stands_outside)
{
    read_text("node = gw-03\n"
              "cycle = 7\n"
              "group backup { cycle = 5 }\n"
              "group \"other one\" { }\n");
    ck_assert_msg(diagnostics.count == 0, "%s", diagnostics.lines[0]);
    ck_assert_int_eq(settings.group_count, 2);
    ck_assert_str_eq(settings.groups[0].name, "backup");
    ck_assert_str_eq(settings.groups[1].name, "other one");
    ck_assert_int_eq(cycle_ms_of(0), 5000);
    ck_assert_int_eq(cycle_ms_of(1), 7000);
}

// A reload that restarts the agent saves and loads the values.
TEST(shortened_profile_gap_stays_with_its_group_across_a_restart)
{
    raw_values_add(settings.raw_values, option_by_name("gap"), FROM_PROFILE, NULL, "--profile",
                   LAN_GAP_SERF);
    read_text("group short { lease = 1 } group usual { }");
    FILE *file = tmpfile();
    ck_assert_ptr_nonnull(file);
    raw_values_save(settings.raw_values, file);
    rewind(file);

    settings_free(&settings);
    ck_assert(settings_init(&settings, &diagnostics) && raw_values_load(settings.raw_values, file));
    fclose(file);
    raw_values_apply(settings.raw_values, &settings, &diagnostics);
    ck_assert_msg(diagnostics.count == 0, "%s", diagnostics.lines[0]);

    struct actor_times times;
    actor_config_times(settings.groups[0].config, &times);
    ck_assert_int_eq(times.gap_ns, 300000000);
    actor_config_times(settings.groups[1].config, &times);
    ck_assert_int_eq(times.gap_ns, 800000000);
}

TEST(lists_have_each_element_once)
{
    static const char *const places[] = {"/a", "/b", "/c", "/d", "/e", "/f"};
    read_text("listen = { /a, /b }\n"
              "listen = /c\n"
              "listen += {\n/d # one a line\n'/e'\n;/x\n/f\n}\n");
    ck_assert_msg(diagnostics.count == 0, "%s", diagnostics.lines[0]);
    ck_assert_int_eq(settings.listen_count, 6);
    for (int i = 0; i < 6; i++) {
        ck_assert_str_eq(settings.listen[i], places[i]);
    }
}

static const char *const good[] = {
    "",
    ("transport = local:\ngroup g { service { vip = { 192.0.2.9/24, 2001:db8::9 } device = eth0 "
     "grace = 1m } }\n"),
    ("transport = local:\ngroup g { service { unit = a ocf x { agent = ocf:p:T params = { a=1, b= "
     "} "
     "} unit += b } }\n"),
    ("transport = local:\ngroup g { service { exec = a user = b check { exec = c } } check { exec "
     "= "
     "e } }\n"),
    "# nothing { but a comment\n",
    "// {\n/* { \n */\n",
    "cycle = 5 # seconds\n",
    "cycle = \"5\"\ngap = '1'\n",
    "cycle = ${ACTORD_TEST_SET}\n",
    "cycle = ${ACTORD_TEST_UNSET:-5}\n",
    "client-id = '${ACTORD_TEST_UNSET}'\n",
    "prefix = \"a{b\"\n",
    "group g { value = \"[1, 2]\" }\n",
    "group g { locked = true never = false }\n",
    "group g { on { event = '*' exec = a } on { event = { join, unsteady } exec = b } }\n",
    "on { event = steady exec = a } group g { never = true }\n",
    "transport = local: group g { shards = 4 on { event = steady exec = a } }\n",
    "link = local:/a group g { shards = 4 on { event = steady exec = a } }\n",
    "group g { voters = { a, b } voters += c } group h { voters = { d, e, f } }\n",
    "voters = { a, b, c } group g { } group h { }\n",
    "password-file = '' tls { cert = '' key = '' }\n",
#ifdef HAVE_MQTT
    "transport = mqtt://broker.example:1883\n",
#endif
    "tag = { \"site=north\", \"rack=3\" }\n",
};

TEST(what_is_allowed_is_taken, .loops = sizeof good / sizeof *good)
{
    read_text(good[_i]);
    ck_assert_msg(diagnostics.count == 0, "%s: %s", good[_i], diagnostics.lines[0]);
}

static const struct {
    const char *text, *why;
} bad[] = {
    {"service { unit = a }\n", "x.conf:1: service belongs in a group"},
    {"group g { service { unit = a } }\n", "group g: a service needs `transport`"},
    {"group g { on { event = { join, steady } exec = a } }\n",
     "group g: a hook on `steady` needs `transport`"},
    {"on { event = steady exec = a } group g { never = true } group h { }\n",
     "group h: a hook on `steady` needs `transport`"},
    {"group g { shards = 4 }\n", "group g: `shards` needs `transport`"},
    {"voters = { a, b, c }\ngroup g { voters = { d, e, f } }\n",
     "x.conf:2: voters d: the group g also has the voters at x.conf:1"},
    {"group g { voters = { a, b, c } }\nvoters = { a, b, c }\n",
     "x.conf:2: voters a: the group g also has the voters at x.conf:1"},
    {"key-file = \"${ACTORD_TEST_UNSET:-}\"\n", "x.conf:1: key-file : the file's name is empty"},
    {"tls { ca = '' }\n", "x.conf:1: ca : the file's name is empty"},
    {"group g { strict = '' }\n", "x.conf:1: strict : the store's name is empty"},
    {"group g { service {  } }\n", "x.conf:1: service: nothing to run"},
    {"group g { service { unit = a } service { unit = b } }\n", "x.conf:1: service is set twice"},
    {"group g { service { unit = a check { exec = b } unit = c } }\n",
     "x.conf:1: unit is set twice"},
    {"group g { service { unit = a vip = b device = c vip-after = a container = d engine = e\n"
     "exec = f user = g compare = h compare-arguments = true compare-hosts = true\n"
     "wait-for-all = false startup = 1 grace = 1 grace = 2 } }\n",
     "x.conf:3: grace is set twice"},
    {"group g { service {\nvip = { 192.0.2.9,\n192.0.2\n}\nunit = a\n} }\n",
     "x.conf:3: service: vip 192.0.2:"},
    {"group g { service {\ngrace = soon\nunit = a\n} }\n", "x.conf:2: service: grace soon"},
    {"group g { service {\nunit = a\ncheck { exec = b }\ncheck {\nfall = 0\nexec = b\n}\n} }\n",
     "x.conf:5: service: check: fall"},
    {"group g { service {\nocf a {\nagent = p\n}\n} }\n", "x.conf:3: service: ocf a: agent"},
    {"group g { service { units = a } }\n", "x.conf:1: unknown setting units; did you mean unit?"},
    {"group g { service { colour = a } }\n",
     "x.conf:1: service: unknown key colour; valid keys are vip"},
    {"group g { service { unit = a* } }\n", "x.conf:1: service: unit a*: must be the name"},
    {"group g { service { container = -a } }\n", "x.conf:1: service: container -a: must be"},
    {"group g { service { vip = 192.0.2/24 } }\n", "x.conf:1: service: vip 192.0.2/24: not an IP"},
    {"group g { service { ocf a { agent = p:../b } } }\n",
     "x.conf:1: service: ocf a: agent must be PROVIDER:TYPE"},
    {"group g { service { ocf a { agent = p:b params = c } } }\n",
     "x.conf:1: service: ocf a: params: c must be"},
    {"group g { service { unit = a grace = soon } }\n",
     "x.conf:1: service: grace soon: must be a time"},
    {"group g { service { unit = a user = b } }\n", "x.conf:1: service: user applies only"},
    {"group g { service { unit = a check { } } }\n", "x.conf:1: service: check: exactly one of"},
    {"group g { service { unit = a check { exec = b fall = 0 } } }\n",
     "x.conf:1: service: check: fall must be"},
    {"voters = a, b\n", "x.conf:1: unexpected , after the value of voters; write a list"},
    {"voters = a b\n", "x.conf:1: unexpected text after the value of voters; write a list"},
    {"voters = \"a\" \"b\"\n", "x.conf:1: unexpected text after the value of voters; write a list"},
    {"voters = [\"a\", \"b\"]\n",
     "x.conf:1: unexpected text after the value of voters; write a list"},
    {"check { exec = a -v }\n", "x.conf:1: unexpected text after the value of exec; write a list"},
    {"voters = {\na;\nb;\n}\n", "x.conf:2: voters: remove the ;"},
    {"voters = {\n;a\nb\n}\n", "x.conf:2: voters: remove the ;"},
    {"voters = { a b }\n", "x.conf:1: voters: separate the items with commas"},
    {"voters = { a, b\ngap = 1\n", "x.conf:1: voters: this list lacks its }"},
    {"cycle = 5 moons\n", "x.conf:1: unexpected text after the value of cycle; put a value"},
    {"# a\n// b\n/* c\n*/ gap = 1 # d\ncycle = ten\n", "x.conf:5: cycle ten: must be"},
    {"# a\r\n\r\ncycle = ten\r\n", "x.conf:3: cycle ten: must be"},
    {"group g {\n check {\n  fall = 0\n  exec = x\n }\n}\n", "x.conf:3: check: fall must be 1 to"},
    {"node =\ncycle = 5\n", "x.conf:1: node: the value is missing"},
    {"node =\ncycle=5\n", "x.conf:1: node: the value is missing"},
    {"node =\n\ngroup g { }\n", "x.conf:1: node: the value is missing"},
    {"include(a, b c)\n", "x.conf:1: must be include("},
    {"include(a, \"\\9\")\n", "x.conf:1: invalid escape"},
    {"node=a;cycle=5\n", "x.conf:1: node: the value is missing, or needs quotes"},
    {"gap = 1\n/* cycle = 5\n", "x.conf:2: this comment is not closed"},
    {"gap = 1,5\n", "x.conf:1: unexpected , after the value of gap"},
    {"cycle = 1m30\n", "x.conf:1: cycle 1m30: must be a number of seconds"},
    {"strict = false\n", "x.conf:1: strict false: must be the path of a file"},
    {"strict = Yes\n", "x.conf:1: strict Yes: must be the path of a file"},
    {"peers = none\n", "x.conf:1: peers none: must be the path of a file"},
    {"group \xe2\x80\x9cg\xe2\x80\x9d { }\n", "x.conf:1: typographic quotes"},
    {"on { event = tag exec = \"/bin/echo hello\" }\n", "x.conf:1: on: exec names no program"},
    {"on { event = tag\nevent = untag exec = x }\n", "x.conf:2: event is set twice"},
    {"check { exec = x interval = 50ms }\n", "x.conf:1: check: interval must be 0.1 to 86400"},
    {"group g { wait-for-all = true }\n",
     "x.conf:1: wait-for-all belongs in a group's section service"},
    {"group g { watchdog { } }\n", "x.conf:1: watchdog belongs in a group's section service"},
    {"group g { service { voters = { a } } }\n", "x.conf:1: voters belongs in a group, or"},
    {"group g { service { agent = a } }\n", "x.conf:1: agent belongs in a service's section ocf"},
    {"group g { rise = 2 }\n", "x.conf:1: rise belongs in a group's section check"},
    {"group g { service { watchdog = { timeout = 5 } } }\n",
     "x.conf:1: watchdog is a section, and takes no =; write watchdog { ... }"},
    {"ca = x\n", "x.conf:1: ca belongs in a section tls"},
    {"uuid = ${ACTORD_TEST_UNSET:=x}\n",
     "x.conf:1: undefined environment variable ACTORD_TEST_UNSET"},
    {"\n\ncycle = ten\n", "x.conf:3: cycle ten: must be a number of seconds"},
    {"cycle = -1\n", "x.conf:1: cycle -1: cycle must be 0.1 to 86400 s"},
    {"cycle = \"\"\n", "x.conf:1: cycle : must be a number of seconds"},
    {"cycle =\n", "x.conf:1: cycle: the value is missing"},
    {"cycle 5\n", "x.conf:1: missing equal sign after option 'cycle'"},
    {"cycle = { 5 }\n", "x.conf:1: unexpected token '{'"},
    {"cycel = 5\n", "x.conf:1: unknown setting cycel; did you mean cycle?"},
    {"cyc = 5\n", "x.conf:1: unknown setting cyc; did you mean cycle?"},
    {"gruop g { }\n", "x.conf:1: unknown setting gruop; did you mean group?"},
    {"on { evnt = tag }\n", "x.conf:1: unknown setting evnt; did you mean event?"},
    {"watch { topc = a }\n", "x.conf:1: unknown setting topc; did you mean topic?"},
    {"group g { trasnport = a }\n", "x.conf:1: unknown setting trasnport; did you mean transport?"},
    {"colour = red\n", "x.conf:1: no such option 'colour'"},
    {"name = a\n", "x.conf:1: unknown setting name; did you mean node?"},
    {"help = true\n", "x.conf:1: unknown setting help; did you mean hold?"},
    {"config = /x\n", "x.conf:1: no such option 'config'"},
    {"cycle = 5\ncycle = 6\n", "x.conf:2: cycle is set twice: first at x.conf:1: cycle"},
    {"gap = 1\ngap = 2\n", "x.conf:2: gap is set twice: first at x.conf:1: gap"},
    {"group g {\n gap = 1\n gap = 1\n}\n", "x.conf:3: gap is set twice: first at x.conf:2: gap"},
    {"group g {\n}\ngroup g {\n}\n", "x.conf:3: found duplicate title 'g'"},
    {"group g {\ncycle = 5\n", "x.conf:1: this { is not closed: a } is missing"},
    {"group g {\n}\n}\n", "x.conf:3: unexpected closing brace"},
    {"group {\n}\n", "x.conf:1: missing title for section 'group'"},
    {"group a/b { }\n", "group: a/b: a group's name must be 1 to 64 bytes"},
    {"group g { node = x }\n", "x.conf:1: "},
    {"group g { listen = x }\n", "x.conf:1: "},
    {"cycle = ${ACTORD_TEST_UNSET}\n",
     "x.conf:1: undefined environment variable ACTORD_TEST_UNSET"},
    {"prefix = \"a${ACTORD_TEST_UNSET}\"\n",
     "x.conf:1: undefined environment variable ACTORD_TEST_UNSET"},
    {"prefix = \"a\n", "x.conf:1: this quote is not closed"},
    {"node = \"a/b\"\n", "x.conf:1: node a/b: a node's name must be 1 to 64 bytes"},
    {"prefix = /a\n", "x.conf:1: prefix /a: a prefix must be 1 to 128 bytes"},
    {"transport = smtp://host\n",
     "x.conf:1: transport: URL smtp: this build has no such transport; check the spelling"},
    {"transport = mqtt://me:secret@\n", "x.conf:1: transport: URL mqtt: the host is missing"},
    {"gap = 0\n", "x.conf:1: gap 0: gap must be 0.01 to 3600 s"},
    {"gap = 1e400\n", "x.conf:1: gap 1e400: must be a number of seconds"},
    {"nodes = 0\n", "x.conf:1: nodes 0: nodes must be -1 (all), or 1 to 64"},
    {"nodes = 2.5\n", "x.conf:1: nodes 2.5: must be a whole number"},
    {"splits = 65\n", "x.conf:1: splits 65: splits must be 1 to 64"},
    {"hosts = 0\n", "x.conf:1: hosts 0: n_hosts must be 1 to 1000000"},
    {"locked = maybe\n", "x.conf:1: locked: must be true or false"},
    {"locked = 2\n", "x.conf:1: locked: must be true or false"},
    {"settle = 0\n", "x.conf:1: settle 0: settle must be above 0"},
    {"drain = -1\n", "x.conf:1: drain -1: drain must be 0 to 86400 s"},
    {"prefer = 101\n", "x.conf:1: prefer 101: prefer must be 0 to 100"},
    {"away = 604801\n", "x.conf:1: away 604801: must be 0 to 604800 s"},
    {"value = \"{}\"\n", "x.conf:1: value {}: "},
    {"value = nonsense\n", "x.conf:1: value nonsense: "},
    {"keepalive = 0.5\n", "x.conf:1: keepalive 0.5: keepalive must be 1 to 3600 s"},
    {"takeover = never\n", "x.conf:1: takeover never: must be at-once, after-lease or slot"},
    {"topics = some\n", "x.conf:1: topics some: must be all, group, members or none"},
    {"log = loud\n", "x.conf:1: log loud: must be error, warning, notice, info or debug"},
    {"tag = site\n", "x.conf:1: tag site: must be KEY=TEXT"},
    {"tag = { site\n", "x.conf:"},
    {"tag = { \"=x\" }\n", "x.conf:1: tag =x: a tag's key must be 1 to 64 bytes"},
    {"bloc-timeout = 0\n", "x.conf:1: bloc-timeout 0: must be 1 to 3600 s"},
    {"client-id = \"\"\n", "x.conf:1: client-id : a client identifier must be 1 to 120 bytes"},
    {"listen = {a,b,c,d,e,f,g,h,i}\n", "x.conf:1: listen i: at most 8 listeners are allowed"},
    {"include(\n", "x.conf:"},
    {"= 5\n", "x.conf:1: "},
    {"cycle == 5\n", "x.conf:1: "},
    {"group g { group h { } }\n", "x.conf:1: no such option 'group'"},
    {"cycle = 5, 6\n", "x.conf:1: "},
    {"\xff = 5\n", "x.conf:1: no such option"},
    {"on { event = tag exec = { \"a\", \"\xff\" } }\n", "x.conf:1: on: exec must be UTF-8"},
    {"check { exec = a interval = 1e300 }\n", "x.conf:1: check"},
    {"node = \"\xff\"\n", "x.conf:1: node \\xff: a node's name must be 1 to 64 bytes"},
};

TEST(what_is_wrong_is_said_with_its_line, .loops = sizeof bad / sizeof *bad)
{
    bool is_said = false;
    read_text(bad[_i].text);
    for (int i = 0; i < diagnostics.count; i++) {
        is_said |= strncmp(diagnostics.lines[i], bad[_i].why, strlen(bad[_i].why)) == 0;
        ck_assert_ptr_null(strstr(diagnostics.lines[i], "secret"));
    }
    ck_assert_msg(is_said, "%s: %s", bad[_i].text,
                  diagnostics.count > 0 ? diagnostics.lines[0] : "no fault");
}

TEST(all_bad_values_are_said_at_once)
{
    read_text("cycle = ten\ngap = x\ngroup a { nodes = 0 }\ngroup b { nodes = 0 }\n");
    ck_assert_int_eq(diagnostics.count, 4);
}

// Each file means what its plain form means.
static const struct {
    const char *typed, *plain;
} spellings[] = {
    {"\xef\xbb\xbfnode = a\r\ngap = 1\r\n", "node = a gap = 1"},
    {"# comment\rnode = a\r", "node = a"},
    {"node\xc2\xa0=\xc2\xa0\x61\xc2\xa0", "node = a"},
    {"Node = A Client_ID = B", "node = A client-id = B"},
    {"GROUP Web { Cycle = 5 }", "group Web { cycle = 5 }"},
    {"node = a; uuid = \"b\";\n;gap = 1\n", "node = a uuid = b"},
    {"//gap = 1\ncycle /* a */ = # b\n 5 // c", "cycle = 5"},
    {"cycle = 1m30s gap = 500 ms lease = 2S forget = 2d",
     "cycle = 90 gap = 0.5 lease = 2 forget = 172800"},
    {"lease = Longest listen = NONE log = INFO", "lease = longest listen = none log = info"},
    {"profile = LAN", "profile = lan"},
    {"preempt = Yes locked = on raw = 1 never = OFF",
     "preempt = true locked = true raw = true never = false"},
    {"transport = LOCAL:/Bus", "transport = local:/Bus"},
#ifdef HAVE_MQTT
    {"events-to = SSL://Host", "events-to = mqtts://Host"},
    {"events-to = tcp://u:a+b=@h?x=${ACTORD_TEST_SET}", "events-to = 'mqtt://u:a+b=@h?x=7'"},
#endif
    {"tag = { a=1, # one\n # b=2,\n c=*, // three\n}", "tag = { 'a=1', 'c=*' }"},
    {"on { event = * exec = { x, --y=1 } }", "on { event = '*' exec = { x, '--y=1' } }"},
};

TEST(usual_spellings_mean_the_plain_form, .loops = sizeof spellings / sizeof *spellings)
{
    struct raw_values *plain = calloc(1, sizeof *plain);
    config_file_parse(plain, "plain.conf", spellings[_i].plain, &diagnostics);
    read_text(spellings[_i].typed);
    ck_assert_msg(diagnostics.count == 0, "%s: %s", spellings[_i].typed, diagnostics.lines[0]);
    ck_assert_int_gt(plain->count, 0);
    ck_assert_int_eq(settings.raw_values->count, plain->count);
    for (int i = 0; i < plain->count; i++) {
        ck_assert_ptr_eq(settings.raw_values->all[i].setting, plain->all[i].setting);
        ck_assert_pstr_eq(settings.raw_values->all[i].group, plain->all[i].group);
        ck_assert_str_eq(settings.raw_values->all[i].text, plain->all[i].text);
    }
    raw_values_free(plain);
}

TEST(hooks_take_units_and_lists_of_events)
{
    read_text("on { event = { Steady, unsteady } exec = x timeout = 1.5m }");
    ck_assert_msg(diagnostics.count == 0, "%s", diagnostics.lines[0]);
    const struct hook *hook = &settings.groups[0].hooks[0];
    ck_assert(hook->events ==
              (UINT64_C(1) << ACTOR_EVENT_STEADY | UINT64_C(1) << ACTOR_EVENT_UNSTEADY));
    ck_assert_int_eq(hook->task.timeout_ns, 90000000000);
}
