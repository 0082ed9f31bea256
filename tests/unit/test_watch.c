// SPDX-License-Identifier: MIT
// Watches: their settings, their words, and what a register makes of their messages. In these
// tables, ' stands for ".
#include "base/util/time_units.h"
#include "daemon/devices/rules/sparkplug.h"
#include "daemon/devices/rules/watch_reading.h"
#include "daemon/devices/watch_tally.h"
#include "harness/test.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define COUNT(table) ((int)(sizeof(table) / sizeof *(table)))

struct text {
    char bytes[REPORT_MAX_BYTES + 1];
};

static struct text quoted(const char *source)
{
    struct text text = {""};
    for (size_t i = 0; source[i] != '\0'; i++) {
        text.bytes[i] = (char)(source[i] == '\'' ? '"' : source[i]);
    }
    return text;
}

static struct watches watches;

static void add(const char *section)
{
    const char *error = watches_add(&watches, quoted(section).bytes);
    ck_assert_msg(error == NULL, "%s: %s", section, error);
}

// --- Settings ------------------------------------------------------------------------------------

static void set_up(void);
static void tear_down(void);

FIXTURE(.set_up = set_up, .tear_down = tear_down);
CASE("watch");

static const struct {
    const char *section, *error;
} refusals[] = {
    {"tasmato", "auto, tasmota, esphome"},
    {"a/b", "needs a +"},
    {"a/+/+", "needs a `name`"},
    {"{'topic':'a/+/+/s','every':5}", "needs a `name`"},
    {"{'topic':'a/+/+/+','every':5}", "needs a `name`"},
    {"{'topic':'a/+','family':'wled'}", "or else"},
    {"{'topic':'a/+','name':'{2}'}", "placeholder"},
    {"{'topic':'a/+','name':'x{'}", "placeholder"},
    {"{'topic':'a/+','name':'x/{1}'}", "without /"},
    {"{'topic':'a/+','tag':'site'}", "KEY=TEXT"},
    {"{'topic':'a/+','tag':'{1}=x'}", "KEY=TEXT"},
    {"{'topic':'a/+','wills':false}", "needs `every`"},
    {"{'topic':'a/+','online':'x','offline':['y','X']}", "both"},
    {"{'topic':'a/+','online':[]}", "1 to 16"},
    {"{'family':'auto','every':5}", "only `tag`"},
    {"{'family':'auto','prefix':'a'}", "only `tag`"},
    {"{'topic':'a/+','prefix':'a'}", "needs a `family`"},
    {"{'family':'wled','prefix':'a/+'}", "without +"},
    {"{'family':'wled','prefix':''}", "1 to 200"},
    {"{'family':'wled','prefix':'a\\n'}", "control"},
    {"{'family':'wled','names':[]}", "1 to 16"},
    {"{'family':'wled','names':'wled/+'}", "* is any text"},
    {"{'family':'wled','every':5}", "no regular messages"},
    {"{'family':'zigbee2mqtt','tag':'room={1}'}", "placeholder"},
};

TEST(bad_section_is_refused_with_its_cause, .loops = COUNT(refusals))
{
    const char *error = watches_add(&watches, quoted(refusals[_i].section).bytes);
    ck_assert_ptr_nonnull(error);
    ck_assert_msg(strstr(error, refusals[_i].error) != NULL, "%s", error);
}

TEST(families_come_last_and_do_not_count, .loops = 2)
{
    add(_i == 0 ? "auto" : "wled");
    add(_i == 0 ? "wled" : "auto");
    for (int i = 0; i < WATCH_SECTIONS_MAX; i++) {
        add("tele/+/#");
    }
    ck_assert_ptr_nonnull(watches_add(&watches, "x/+"));
    ck_assert_ptr_nonnull(watches_add(&watches, "wled"));
    ck_assert_ptr_null(watches_find(&watches, "tele/x/LWT")->family);
    ck_assert(!watches_find(&watches, "wled/x/status")->is_auto);
    ck_assert(watches_find(&watches, "x/status")->is_auto);
}

static const char *filter_of(const char *topic)
{
    const struct watch *watch = watches_find(&watches, topic);
    return watch != NULL ? watch->topic : "";
}

TEST(prefix_adds_to_its_family)
{
    add("auto");
    add("{'family':'tasmota','prefix':'a/b'}");
    add("{'family':'tasmota','prefix':'c/','every':10}");
    add("{'family':'zigbee2mqtt','prefix':'zigbee2mqtt/two'}");
    ck_assert_str_eq(filter_of("a/b/tele/x/LWT"), "a/b/tele/+/LWT");
    ck_assert_str_eq(filter_of("c/x/tele/STATE"), "c/+/tele/#");
    ck_assert_str_eq(filter_of("zigbee2mqtt/two/x/availability"), "zigbee2mqtt/two/+/availability");
    ck_assert(watches_find(&watches, "tele/x/LWT")->is_auto);
    ck_assert_ptr_nonnull(
        watches_add(&watches, quoted("{'family':'tasmota','prefix':'a/b'}").bytes));
}

TEST(names_limit_a_watch_and_put_it_first)
{
    add("{'topic':'+/online','every':1}");
    add("auto");
    add("{'family':'shelly','names':['ht-*','*door*1'],'every':2}");
    add("{'family':'shelly','names':'flood','every':3}");
    add("{'topic':'+/+/online','name':'{2}.{1}','names':'a.b','every':4}");
    static const struct {
        const char *topic;
        uint32_t every_s;
    } cases[] = {{"ht-/online", 2},
                 {"shellies/ht-1/online", 2},
                 {"ddoor11/online", 2},
                 {"door12/online", 1},
                 {"ht/online", 1},
                 {"flood/online", 3},
                 {"shellies/flood2/online", 0},
                 {"b/a/online", 4}};
    for (int i = 0; i < COUNT(cases); i++) {
        ck_assert_uint_eq(watches_find(&watches, cases[i].topic)->every_s, cases[i].every_s);
    }
    ck_assert_str_eq(filter_of("a/b/online"), "");
}

static const char *name_of(const char *topic)
{
    static char name[WATCH_TEXT_BYTES];
    const struct watch *watch = watches_find(&watches, topic);
    return watch != NULL && watch_name(watch, topic, name) ? name : "";
}

TEST(last_level_of_readings_is_no_part_of_the_name)
{
    add("{'topic':'a/+/+','every':5}");
    ck_assert_str_eq(name_of("a/x/battery"), "x");
}

TEST(gateway_has_its_prefix_only_beside_another)
{
    add("{'family':'zigbee2mqtt','prefix':'a/{1}/'}");
    add("{'family':'zigbee2mqtt','prefix':'a/{1}','names':'door'}");
    ck_assert_str_eq(name_of("a/{1}/bridge/state"), "bridge");
    add("auto");
    ck_assert_str_eq(name_of("a/{1}/bridge/state"), "a-{1}-bridge");
    ck_assert_str_eq(name_of("a/{1}/lamp/availability"), "lamp");
    ck_assert_str_eq(name_of("zigbee2mqtt/bridge/state"), "bridge");
}

#define UMLAUTS "\u00e4\u00e4\u00e4\u00e4\u00e4\u00e4\u00e4\u00e4\u00e4"

TEST(zigbee_name_may_be_deep_or_long)
{
    char first[REGISTER_NAME_BYTES];
    add("auto");
    ck_assert_str_eq(name_of("zigbee2mqtt/a/b/c/d/e/availability"), "a-b-c-d-e");
    ck_assert_str_eq(name_of("zigbee2mqtt/" UMLAUTS UMLAUTS UMLAUTS "0123456789/availability"),
                     UMLAUTS UMLAUTS UMLAUTS "0123456789");
    const char *name = name_of("zigbee2mqtt/" UMLAUTS UMLAUTS UMLAUTS UMLAUTS "1/availability");
    ck_assert(register_parse_name(name, strlen(name), first));
    ck_assert_ptr_nonnull(strstr(first, UMLAUTS UMLAUTS UMLAUTS "-"));
    ck_assert_str_ne(name_of("zigbee2mqtt/" UMLAUTS UMLAUTS UMLAUTS UMLAUTS "2/availability"),
                     first);
}

static const struct {
    const char *sections[2], *topic;
    uint32_t every_s;
} sleepers[] = {
    {{"auto"}, "shellies/shellyht-1/online", 43200},
    {{"auto", "shelly"}, "shellyplusht-1/online", 43200},
    {{"shelly", "auto"}, "shellies/shelly1-1/online", 0},
    {{"auto", "{'topic':'shellies/+/#','every':5}"}, "shellies/shellyht-1/online", 5},
    {{"auto", "{'family':'shelly','names':'*ht*','every':5}"}, "shellyplusht-1/online", 5},
    {{"{'family':'shelly','names':'*ht*'}"}, "shellyplusht-1/online", 0},
    {{"{'family':'shelly','prefix':'a'}"}, "a/shellyplusht-1/online", 0},
};

static void add_sections(const char *const sections[2])
{
    add(sections[0]);
    if (sections[1] != NULL) {
        add(sections[1]);
    }
}

TEST(shelly_sensor_is_a_battery_device_unless_a_watch_says_otherwise, .loops = COUNT(sleepers))
{
    add_sections(sleepers[_i].sections);
    const struct watch *watch = watches_find(&watches, sleepers[_i].topic);
    ck_assert_uint_eq(watch->every_s, sleepers[_i].every_s);
    ck_assert_int_eq(watch->ignores_wills, sleepers[_i].every_s == 43200);
}

TEST(filters_of_a_group_are_limited)
{
    const struct text section = quoted("{'family':'wled','names':'x'}");
    for (int i = 0; i < WATCHES_MAX; i++) {
        add(section.bytes);
    }
    ck_assert_ptr_nonnull(strstr(watches_add(&watches, section.bytes), "64 filters"));
    ck_assert_ptr_nonnull(strstr(watches_add(&watches, "a/+"), "64 filters"));
}

TEST(agents_compare_names)
{
    add("{'family':'wled','names':'x'}");
    add("{'family':'wled','names':'y'}");
    ck_assert_uint_ne(watch_hash(&watches.all[0]), watch_hash(&watches.all[1]));
}

// --- Words ---------------------------------------------------------------------------------------

#define TIMED "{'topic':'+/t','every':10}"

static const struct {
    const char *section, *payload;
    enum name_state word;
} words[] = {
    {"+/s", "\xef\xbb\xbf FALSE\r\n", NAME_OFFLINE},
    {"+/s", "not_connected", NAME_OFFLINE},
    {"+/s", "'down'", NAME_OFFLINE},
    {"+/s", "{'connectionState':'CONNECTIONBROKEN'}", NAME_OFFLINE},
    {"+/s", "{'Online':0,'sim':89490200001234567890}", NAME_OFFLINE},
    {"+/s", "{'status':0,'online':true}", NAME_ONLINE},
    {"+/s", "{'connected':true,'state':'offline'}", NAME_OFFLINE},
    {"+/s", "{'value':true,'status':'Asleep'}", NAME_ASLEEP},
    {"+/s", "{'state':'OFF','power':0}", NAME_UNKNOWN},
    {"+/s", "0.0", NAME_UNKNOWN},
    {"+/s", "", NAME_FORGOTTEN},
    {"+/#", "0", NAME_UNKNOWN},
    {"+/#", "{'state':'Offline'}", NAME_OFFLINE},
    {"+/#", "{'state':'disconnected'}", NAME_UNKNOWN},
    {TIMED, "false", NAME_UNKNOWN},
    {TIMED, "Lost\n", NAME_OFFLINE},
    {"{'topic':'+/s','offline':'weg'}", "{'status':'WEG'}", NAME_OFFLINE},
    {"{'topic':'+/s','offline':'weg'}", "offline", NAME_UNKNOWN},
    {"{'topic':'+/s','offline':'weg'}", "online", NAME_ONLINE},
    {"{'topic':'+/s','online':'0'}", "0", NAME_ONLINE},
    {"{'topic':'+/s','offline':'*'}", "true", NAME_OFFLINE},
    {"{'topic':'+/s','offline':'*'}", "", NAME_OFFLINE},
    {"{'topic':'+/s','offline':'*','online':'ok'}", "ok", NAME_ONLINE},
    {"{'topic':'+/s','offline':'','online':'*'}", "", NAME_OFFLINE},
    {"esphome", "{'state':'online'}", NAME_UNKNOWN},
    {"esphome", "sleeping", NAME_UNKNOWN},
    // Jansson alone would reject these.
    {"+/s", "{'ssid':'a\\u0000b','online':false}", NAME_OFFLINE},
    {"+/s", "{'\\u0000':1,'state':'offline\\u0000'}", NAME_OFFLINE},
    {"+/#", "{'name':'\\ud83d','\\uDE00\\ud83dx':0,'state':'offline'}", NAME_OFFLINE},
    {"zigbee2mqtt", "{'room':'K\xfc','state':'offline'}", NAME_OFFLINE},
    {"+/s", "{'path':'c:\\\\u0000','online':false}", NAME_OFFLINE},
    {"{'topic':'+/s','offline':'\xf0\x9f\x92\x80'}", "'\\ud83d\\udc80'", NAME_OFFLINE},
    {"+/s", "{'value':'0\xb0'}", NAME_UNKNOWN},
    {"+/s", "{'online':false,'a':'\\ud8", NAME_UNKNOWN},
    // An end is a death only where it is about the connection.
    {"+/LWT", "Stopped", NAME_OFFLINE},
    {"+/availability", "'SHUTDOWN'", NAME_OFFLINE},
    {"+/LWT", "{'status':'not_running'}", NAME_OFFLINE},
    {"+/s", "{'connection':'stopped','status':'ready'}", NAME_OFFLINE},
    {"+/LWT", "{'state':'stopped','status':'online'}", NAME_ONLINE},
    {"+/s", "{'alive':'stopped','connection':'up'}", NAME_ONLINE},
    {"+/state", "stopped", NAME_UNKNOWN},
    {"+/status", "{'state':'stopped'}", NAME_UNKNOWN},
    {"{'topic':'+/LWT','online':'stopped'}", "stopped", NAME_ONLINE},
    {"{'topic':'+/LWT','offline':'weg'}", "stopped", NAME_UNKNOWN},
};

TEST(payload_has_its_word, .loops = COUNT(words))
{
    const struct text payload = quoted(words[_i].payload);
    add(words[_i].section);
    const char *topic = watches.all->topic; // only its last level matters
    ck_assert_int_eq(watch_read_word(watches.all, topic, payload.bytes, strlen(payload.bytes)),
                     words[_i].word);
}

TEST(only_the_star_matches_what_is_no_text)
{
    add("+/s");
    add("{'topic':'+/b','online':'*'}");
    ck_assert_int_eq(watch_read_word(&watches.all[0], "x/s", "0\0", 2), NAME_OFFLINE);
    ck_assert_int_eq(watch_read_word(&watches.all[0], "x/s", "0\0x", 3), NAME_UNKNOWN);
    ck_assert_int_eq(watch_read_word(&watches.all[0], "x/s", NULL, 1 << 20), NAME_UNKNOWN);
    ck_assert_int_eq(watch_read_word(&watches.all[1], "x/b", NULL, 1 << 20), NAME_ONLINE);
}

TEST(bd_seq_is_found_among_other_fields)
{
    // A timestamp, a float, a double, and bdSeq 300 with its value before its name.
    static const char birth[] = "\x08\x81\x01"
                                "\x12\x08\x0a\x01x\x65\0\0\0\0"
                                "\x12\x12\x0a\x05ratio\x69\0\0\0\0\0\0\0\0\x58\x07"
                                "\x12\x0c\x58\xac\x02\x20\x04\x0a\x05\142dSeq";
    static const char huge[] = "\x12\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01\x58\x01";
    uint64_t bd_seq;
    ck_assert(sparkplug_read_bd_seq(birth, sizeof birth - 1, &bd_seq));
    ck_assert_uint_eq(bd_seq, 300);
    for (size_t len = 0; len < sizeof birth - 1; len++) {
        ck_assert(!sparkplug_read_bd_seq(birth, len, &bd_seq));
    }
    ck_assert(!sparkplug_read_bd_seq(huge, sizeof huge - 1, &bd_seq));
}

// --- Evidence ------------------------------------------------------------------------------------

static struct station_register stations;
static struct text details;
static struct watch_reading reading;
static void *memory;
static int warnings;

static void set_up(void)
{
    static const struct register_ops ops = {0};
    memory = calloc(1, register_size(2));
    warnings = 0;
    stations = (struct station_register){.now = {NS_PER_S, 1}, .leave_after_ns = NS_PER_S};
    register_init(&stations.names, memory, 2, 0, &ops, NULL);
}

static void tear_down(void)
{
    watches_free(&watches);
    free(memory);
}

static struct register_entry *device(void)
{
    return register_find(&stations.names, "x");
}

static void receive(const char *topic, const char *payload, bool is_retained)
{
    const struct watch *watch = watches_find(&watches, topic);
    const struct watched watched = {.watches = &watches,
                                    .watch = watch,
                                    .topic = topic,
                                    .payload = payload,
                                    .len = strlen(payload),
                                    .word = watch_read_word(watch, topic, payload, strlen(payload)),
                                    .is_retained = is_retained,
                                    .now_ms = stations.now.ms,
                                    .entry = device()};
    watch_read(&watched, &reading);
    reading.message.source = (uint16_t)(watch - watches.all + 1);
    reading.message.keeps_timeout = watches.count > 1;
    if (reading.is_ignored) {
        return;
    }
    struct register_entry *entry = station_register_receive(&stations, "x", &reading.message);
    if (device() != NULL) {
        watch_remember(&watched, &reading, device());
    }
    if (reading.has_new_marks) {
        entry = device();
    }
    if (entry != NULL && reading.details[0] != '\0') {
        entry->details = memcpy(details.bytes, reading.details, sizeof details.bytes);
    }
}

// Lets time pass, and then changes the row as the publisher would.
static void pass(int seconds)
{
    stations.names.heard_ns = stations.now.ns += seconds * NS_PER_S;
    stations.now.ms += seconds * MS_PER_S;
    station_register_expire(&stations);
    struct register_entry *entry = device();
    if (entry != NULL && station_change_ns(&stations.names, entry) != REGISTER_NEVER) {
        const struct register_row row = {.since_ms = stations.now.ms,
                                         .seen_ms = entry->observed.seen_ms,
                                         .state = entry->observed.state,
                                         .reason = entry->observed.reason};
        register_set_row(&stations.names, entry, &row, stations.now);
        entry->station.is_relisted = false;
    }
}

// Steps: TOPIC=PAYLOAD is a live message, and TOPIC:PAYLOAD a retained one. A number is a pause in
// seconds, and ! a new connection of the agent.
static void play(const char *story)
{
    struct text text = quoted(story);
    for (char *rest = text.bytes; rest != NULL;) {
        char *step = strsep(&rest, " "), *mark = strpbrk(step, "=:");
        if (mark != NULL) {
            const bool is_retained = *mark == ':';
            *mark = '\0';
            receive(step, mark + 1, is_retained);
        } else if (*step == '!') {
            station_register_grant_grace(&stations, 0, true);
        } else {
            pass((int)strtol(step, NULL, 10));
        }
    }
}

#define SLEEPER "{'topic':'+/#','every':10,'wills':false}"
#define PERIODIC "{'topic':'+/#','every':10}"
#define BATTERY(family) "{'family':'" family "','names':'x','every':10,'wills':false}"
#define BD_SEQ(digit) "\x12\x09\x0a\x05\142dSeq\x58" #digit " "
#define NBIRTH "spBv1.0/g/NBIRTH/x="
#define NDEATH "spBv1.0/g/NDEATH/x="
#define NDATA "spBv1.0/g/NDATA/x="
#define REBORN NBIRTH BD_SEQ(1) NBIRTH BD_SEQ(2)
#define BIRTH "{'topic':'+/b','online':'*'}"
#define DEATH "{'topic':'+/d','offline':'*'}"
#define AWS(level, version) "x/" #level "={'sessionIdentifier':'s','versionNumber':" #version "} "

static const struct {
    const char *sections[2], *story;
    enum name_state state;
} stories[] = {
    // An unknown payload is a report, but ends no timeout of another watch.
    {{"+/s"}, "x/s:hello 1", NAME_ONLINE},
    {{"+/s"}, "x/s=0 2 ! x/s:hello 2", NAME_ONLINE},
    {{"+/#"}, "x/s=lost 2 ! x/s:hello 2", NAME_ONLINE},
    {{"+/s", TIMED}, "x/t=5 x/s=hello 1 30", NAME_OFFLINE},
    {{"+/s", TIMED}, "x/t=5 x/s=1 1 30 ! x/s:1 x/t:5 2", NAME_OFFLINE},
    // On a topic for the connection, it lists no new name, unless a timeout would end that name.
    {{"+/LWT"}, "x/LWT:weg x/LWT=weg 2", NAME_UNKNOWN},
    {{"+/#"}, "x/online:weg 2", NAME_UNKNOWN},
    {{"+/LWT"}, "x/LWT=0 2 x/LWT=192.0.2.7 2", NAME_ONLINE},
    {{"+/LWT"}, "x/LWT=0 2 x/LWT= 1 x/LWT=weg 2", NAME_FORGOTTEN},
    {{PERIODIC}, "x/online=12h00 2", NAME_ONLINE},
    // A retained word that has outlasted a will is stale until the next live message.
    {{"+/s"}, "x/s=1 1 x/s=0 x/s:1 2 ! x/s:1 60", NAME_OFFLINE},
    {{"+/s"}, "x/s=1 1 x/s=0 x/s:1 ! x/s:1 6", NAME_OFFLINE},
    {{"+/s"}, "x/s=hello 1 x/s=0 x/s:hello 2 ! x/s=0 ! x/s:hello 60", NAME_OFFLINE},
    {{"+/s"}, "x/s=1 1 x/s=0 x/s:0 2 ! x/s:1 2", NAME_ONLINE},
    {{"+/s"}, "x/s=1 1 x/s=0 x/s:1 2 ! x/s:0 ! x/s:1 2", NAME_ONLINE},
    {{"+/s"}, "x/s=1 1 x/s=0 x/s:1 2 x/s=1 1 x/s=0 2 ! x/s:1 2", NAME_ONLINE},
    {{"+/s"}, "x/s=1 1 x/s=0 x/s=1 x/s:1 2 ! x/s:1 60", NAME_ONLINE},
    // Retained messages list a device, and revive none.
    {{"+/#"}, "x/t:5 1", NAME_ONLINE},
    {{"+/#"}, "x/t:5 x/s:lost 1", NAME_OFFLINE},
    {{"+/#"}, "x/s=lost 2 ! x/s:lost x/wifi:connected x/t:5 2", NAME_OFFLINE},
    {{"+/s", "+/t"}, "x/s=0 2 ! x/t:5 x/s:0 2", NAME_OFFLINE},
    {{TIMED}, "x/t:online 1", NAME_UNKNOWN},
    {{TIMED}, "x/t:online 60", NAME_OFFLINE},
    {{BIRTH, DEATH}, "x/b=a 1 ! x/b:a x/d:a 60", NAME_ONLINE},
    {{BIRTH, DEATH}, "x/d=a 2 ! x/d:a x/b:a 60", NAME_OFFLINE},
    // A sleeper without a due time can die.
    {{"+/s"}, "x/s=asleep 9999", NAME_ASLEEP},
    {{"+/s"}, "x/s=asleep 1 x/s=dead 2", NAME_OFFLINE},
    {{"+/s"}, "x/s=asleep 1 ! x/s:dead 6", NAME_OFFLINE},
    {{SLEEPER}, "x/t=5 x/s=offline 20", NAME_ONLINE},
    {{SLEEPER}, "x/t=5 20 x/s=offline 4", NAME_OFFLINE},
    {{SLEEPER}, "x/s:offline 20", NAME_UNKNOWN},
    {{SLEEPER}, "x/s:offline 60", NAME_OFFLINE},
    // Its wills show that a sleeper lives, if it has never sent anything else.
    {{SLEEPER}, "x/s=offline 20 x/s=offline 20", NAME_ONLINE},
    {{SLEEPER}, "x/s=offline 20 4", NAME_OFFLINE},
    {{SLEEPER}, "x/s:offline 60 x/s=offline 2", NAME_ONLINE},
    {{SLEEPER}, "x/s=offline 1 x/t=5 20 x/s=offline 4", NAME_OFFLINE},
    {{SLEEPER}, "x/s:offline x/t:5 60 x/s=offline 2", NAME_OFFLINE},
    // A battery device may miss one waking, and its will after an interruption does not count.
    {{"auto", BATTERY("shelly")}, "x/online=true x/online=false 22", NAME_ONLINE},
    {{"auto", BATTERY("shelly")}, "x/online=true 20 x/online=false 4", NAME_OFFLINE},
    {{"auto", BATTERY("shelly")}, "x/online=true 20 ! x/online=false 30", NAME_ONLINE},
    {{BATTERY("homie")}, "homie/x/$state=sleeping 22", NAME_ONLINE},
    // Only the death of the birth before the present one is outdated.
    {{"sparkplug-b"}, REBORN NDEATH BD_SEQ(1) "2", NAME_ONLINE},
    {{"sparkplug-b"}, REBORN NBIRTH BD_SEQ(2) NDATA "5 " NDEATH BD_SEQ(1) "2", NAME_ONLINE},
    {{"sparkplug-b"}, NBIRTH BD_SEQ(1) "! " NBIRTH BD_SEQ(2) NDEATH BD_SEQ(1) "2", NAME_ONLINE},
    {{"sparkplug-b"}, REBORN NDEATH BD_SEQ(2) "2", NAME_OFFLINE},
    {{"sparkplug-b"}, REBORN NDEATH BD_SEQ(3) "2", NAME_OFFLINE},
    {{"sparkplug-b"}, REBORN NDEATH "a 2", NAME_OFFLINE},
    {{"sparkplug-b"}, REBORN NBIRTH BD_SEQ(1) NDEATH BD_SEQ(1) "2", NAME_OFFLINE},
    {{"sparkplug-b"}, REBORN NBIRTH "a " NDEATH BD_SEQ(2) "2", NAME_OFFLINE},
    {{"sparkplug-b"}, REBORN "! " NDATA "5 " NDEATH BD_SEQ(1) "2", NAME_OFFLINE},
    // AWS numbers a client's connections, and begins again after a long absence.
    {{BIRTH, DEATH}, AWS(b, 6) AWS(b, 8) AWS(d, 6) "2", NAME_ONLINE},
    {{BIRTH, DEATH}, AWS(b, 8) AWS(d, 0) "2", NAME_ONLINE},
    {{BIRTH, DEATH}, AWS(b, 6) AWS(b, 8) AWS(d, 6) AWS(d, 8) "2", NAME_OFFLINE},
    {{BIRTH, DEATH}, AWS(b, 8) AWS(b, 6) AWS(d, 8) "2", NAME_OFFLINE},
    {{BIRTH, DEATH}, AWS(b, 8) AWS(b, 0) AWS(d, 0) "2", NAME_OFFLINE},
    {{BIRTH, DEATH}, AWS(b, 8) "! " AWS(d, 0) "2", NAME_OFFLINE},
    {{BIRTH, DEATH}, AWS(b, 8) AWS(d, -1) "2", NAME_OFFLINE},
    {{BIRTH, DEATH},
     AWS(b, 8) "x/d={'sessionIdentifier':'\\ud83d','versionNumber':6} 2",
     NAME_ONLINE},
    {{BIRTH, DEATH}, "x/b={'versionNumber':8} x/d={'versionNumber':6} 2", NAME_OFFLINE},
    // What may be a will neither renews nor revives.
    {{PERIODIC}, "x/t=5 20 x/t=dead 2", NAME_ONLINE},
    {{PERIODIC}, "x/t=5 20 x/t=dead 4", NAME_OFFLINE},
    {{SLEEPER}, "x/t=5 30 x/t={'_type':'lwt'} 2", NAME_OFFLINE},
    {{"+/#"}, "x/s=lost 2 x/online=false 2", NAME_OFFLINE},
    {{PERIODIC}, "x/t=5 20 x/LWT=stopped 4", NAME_OFFLINE},
    {{PERIODIC}, "x/t=5 20 x/t={'connection':'closed'} 4", NAME_OFFLINE},
    {{PERIODIC}, "x/t=5 20 x/state=stopped 4", NAME_ONLINE},
    {{PERIODIC}, "x/t=dead 60", NAME_UNKNOWN},
    {{PERIODIC}, "x/t:dead 60", NAME_OFFLINE},
    {{PERIODIC}, "x/t=5 20 ! x/t:dead 60 x/t:dead 2", NAME_OFFLINE},
    // Only the state topic removes a name.
    {{"+/s"}, "x/s=1 1 x/s= 1", NAME_FORGOTTEN},
    {{"+/s", "+/t"}, "x/s=1 1 x/t= 1", NAME_ONLINE},
    {{"+/#"}, "x/s=online 1 x/s= 1", NAME_ONLINE},
    // A name that was online then is listed again by a will that comes over two minutes later.
    {{"+/s"}, "x/s=1 1 x/s= 1 121 x/s=0 2", NAME_OFFLINE},
    {{"+/s"}, "x/s=1 1 x/s= 1 121 x/s= ! x/s:0 6", NAME_OFFLINE},
    {{"+/s"}, "x/s=1 1 x/s= 1 121 x/s=0 ! x/s:1 60", NAME_ONLINE},
    {{"+/s"}, "x/s=1 1 x/s= 1 121 x/s=0 x/s= 6 x/s=0 6", NAME_FORGOTTEN},
    {{"+/s"}, "x/s=1 1 x/s= 1 60 x/s=0 200 ! x/s:0 x/s=0 60", NAME_FORGOTTEN},
    {{"+/s"}, "x/s=0 2 x/s= 1 200 x/s=0 60", NAME_FORGOTTEN},
    {{"+/s"}, "x/s=1 1 x/s=0 x/s= 1 200 x/s=0 60", NAME_FORGOTTEN},
    // Other programs and former firmware use the topics of `auto` too.
    {{"auto"}, "x/status=1 x/online=online 2", NAME_UNKNOWN},
    {{"auto"}, "x/online=false 2 x/status={} 2", NAME_OFFLINE},
    {{"auto"}, "tele/x/LWT:Offline x/status:online 60", NAME_ONLINE},
    {{"auto"}, "x/status:online tele/x/LWT:Offline 1 tele/x/LWT= 60", NAME_ONLINE},
};

TEST(story_ends_in_its_state, .loops = COUNT(stories))
{
    add_sections(stories[_i].sections);
    play(stories[_i].story);
    ck_assert_int_eq(device() != NULL ? device()->row.state : NAME_UNKNOWN, stories[_i].state);
}

static bool has_details(const char *part)
{
    return strstr(details.bytes, quoted(part).bytes) != NULL;
}

TEST(tags_add_up_and_follow_the_settings)
{
    add("{'topic':'+/+/t','name':'{2}','every':10,'tag':['site={1}','old=1']}");
    add("wled");
    play("north/x/t=5 wled/x/status=online");
    ck_assert(has_details("{'site':'north','old':'1','family':'wled'}"));
    play("north/x/t=6");
    ck_assert_str_eq(reading.details, "");
    watches_free(&watches);
    add("{'topic':'+/+/t','name':'{2}','every':10,'tag':'site=far {1}'}");
    play("north/x/t=5");
    ck_assert(has_details("{'site':'far north'}"));
}

TEST(tags_of_a_report_stay)
{
    add("wled");
    play("wled/x/status=online");
    details = quoted("{'tags':{'own':'1'}}");
    play("wled/x/status=online wled/x/status=online");
    ck_assert(has_details("{'own':'1','family':'wled'}"));
}

TEST(name_below_two_prefixes_is_reported)
{
    add("tasmota");
    add("{'family':'tasmota','prefix':'a'}");
    play("tele/x/LWT=Online x/tele/LWT=Online");
    ck_assert(!reading.has_other_prefix);
    play("a/tele/x/LWT=Online");
    ck_assert(reading.has_other_prefix);
}

TEST(device_below_its_familys_level_is_reported, .loops = 5)
{
    add("{'family':'tasmota','every':10}");
    add("{'family':'tasmota','every':10,'prefix':'a/b'}");
    static const char *const messages[] = {"tele/x/LWT=Online", "a/b/tele/x/STATE={}",
                                           "tele/x/1A2B/SENSOR={}", "tele/x/y/LWT=Online",
                                           "a/b/x/tele/y/STATE={}"};
    play(messages[_i]);
    ck_assert_int_eq(reading.is_too_deep, _i >= 3);
}

static const struct {
    const char *section, *message;
    bool is_later;
} signs[] = {
    {"tasmota", "tele/x/LWT=Online", false},
    {"{'family':'tasmota','every':10}", "tele/x/LWT=Online", false},
    {"{'family':'tasmota','every':10}", "tele/x/STATE={}", true},
    {"sparkplug-b", NBIRTH "a", false},
    {"sparkplug-b", NDATA "a", true},
    {BIRTH, "x/b=a", false},
    {"{'topic':'+/t','every':10,'online':'*'}", "x/t=5", true},
};

TEST(reading_is_not_taken_for_the_beginning_of_a_connection, .loops = COUNT(signs))
{
    add(signs[_i].section);
    play(signs[_i].message);
    ck_assert_int_eq(reading.message.is_later, signs[_i].is_later);
}

TEST(unread_will_among_readings_is_reported)
{
    add("+/#");
    play("x/relay=false");
    ck_assert(!reading.is_misunderstood);
    play("x/online=false");
    ck_assert(reading.is_misunderstood);
}

static const struct {
    const char *section, *message;
    bool is_evidence;
} doubts[] = {
    {PERIODIC, "x/t=DEAD", false},
    {PERIODIC, "x/status=connection_lost", false},
    {PERIODIC, "x/t={'event':'ConnectionBroken'}", false},
    {PERIODIC, "x/t={'isOnline':0}", false},
    {PERIODIC, "x/t={'is_connected':'no'}", false},
    {PERIODIC, "x/t={'alive':false}", false},
    {PERIODIC, "x/t={'availability':'down'}", false},
    {PERIODIC, "x/t={'Reachable':false}", false},
    {PERIODIC, "x/lwt=0", false},
    {PERIODIC, "x/LWT={'status':'down'}", false},
    {PERIODIC, "x/connection-status=no", false},
    {PERIODIC, "x/t=0", true},
    {PERIODIC, "x/LWT=1", true},
    {PERIODIC, "x/state=0", true},
    {PERIODIC, "x/status=false", true},
    {PERIODIC, "x/value={'value':0,'status':'down','deadband':0}", true},
    {PERIODIC, "x/t={'online':true,'status':'dead'}", true},
    {"{'topic':'+/#','every':10,'online':'dead'}", "x/t=dead", true},
    {"{'topic':'+/#','every':10,'online':'*'}", "x/online=0", true},
    {"{'topic':'+/#','every':10,'offline':'dead'}", "x/t=dead", true},
    {"{'family':'tasmota','every':10}", "tele/x/LWT=dead", false},
    {"{'family':'tasmota','every':10}", "tele/x/SENSOR={'Reachable':false}", true},
};

TEST(word_of_death_among_readings_is_no_evidence, .loops = COUNT(doubts))
{
    add(doubts[_i].section);
    play(doubts[_i].message);
    ck_assert_int_eq(device() != NULL, doubts[_i].is_evidence);
    ck_assert_int_eq(reading.is_misunderstood, !doubts[_i].is_evidence);
}

TEST(name_without_a_stored_topic_fills_the_filter)
{
    char topic[WATCH_TEXT_BYTES];
    add("a/+/s");
    add("{'topic':'a/+/+','name':'{1}'}");
    ck_assert(!watch_word_topic(&watches.all[1], "x", NULL, topic));
    ck_assert(watch_word_topic(&watches.all[0], "x", NULL, topic));
    ck_assert_str_eq(topic, "a/x/s");
}

// --- Warnings ------------------------------------------------------------------------------------

static struct text warning;

void log_printf(enum actor_log_level level, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    vsnprintf(warning.bytes, sizeof warning.bytes, format, args);
    va_end(args);
    warnings += level == ACTOR_LOG_WARNING;
}

TEST(only_a_section_without_any_message_is_idle)
{
    static struct watch_tally tallies[WATCHES_MAX];
    add("typo/+");
    add("shelly");
    add("auto");
    tallies[watches_find(&watches, "x/online") - watches.all].messages = 1;
    watch_tally_warn_idle(tallies, &watches, "g");
    ck_assert_int_eq(warnings, 1);
    ck_assert_ptr_nonnull(strstr(warning.bytes, "typo/+"));
    ck_assert_ptr_nonnull(strstr(warning.bytes, "ACL"));
}

TEST(auto_warns_unless_a_family_has_found_a_device)
{
    static struct watch_tally tallies[WATCHES_MAX];
    add("own/+");
    add("shelly");
    watch_tally_warn_empty(tallies, &watches, "g");
    ck_assert_int_eq(warnings, 0);
    add("auto");
    tallies[watches_find(&watches, "own/x") - watches.all].has_found_name = true;
    tallies[watches_find(&watches, "x/status") - watches.all].messages = 1;
    watch_tally_warn_empty(tallies, &watches, "g");
    ck_assert_int_eq(warnings, 1);
    tallies[watches_find(&watches, "x/online") - watches.all].has_found_name = true;
    watch_tally_warn_empty(tallies, &watches, "g");
    ck_assert_int_eq(warnings, 1);
}
