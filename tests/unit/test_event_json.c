// SPDX-License-Identifier: MIT
// Tests two conversions. A node's value is given as JSON, sent as CBOR, and shown as JSON again. An
// event is written as one line of valid JSON, with the keys that programs rely on (doc/events.md).
#include <jansson.h>
#include <locale.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "asyncactor/actor.h"
#include "base/format/cbor_json.h"
#include "base/format/decimal.h"
#include "core/base/value.h"
#include "core/wire/codec.h"
#include "harness/test.h"
#include "lib/config/value_json.h"

// --- Values ------------------------------------------------------------------------------------

// The timeout allows for the test that makes a locale.
FIXTURE(.timeout_s = 60);
CASE("json");

#define BYTES(text) text, sizeof(text) - 1

// Each row has a value as a user writes it, its CBOR encoding, and the JSON that is shown for it.
static const struct {
    const char *json, *cbor;
    size_t len;
    const char *shown;
} values[] = {
    {"null", BYTES("\xf6"), "null"},
    {"true", BYTES("\xf5"), "true"},
    {" false ", BYTES("\xf4"), "false"},
    {"0", BYTES("\x00"), "0"},
    {"23", BYTES("\x17"), "23"},
    {"24", BYTES("\x18\x18"), "24"},
    {"-1", BYTES("\x20"), "-1"},
    {"9223372036854775807", BYTES("\x1b\x7f\xff\xff\xff\xff\xff\xff\xff"), "9223372036854775807"},
    {"-9223372036854775808", BYTES("\x3b\x7f\xff\xff\xff\xff\xff\xff\xff"), "-9223372036854775808"},
    {"1.5", BYTES("\xfb\x3f\xf8\x00\x00\x00\x00\x00\x00"), "1.5"},
    {"0.1", BYTES("\xfb\x3f\xb9\x99\x99\x99\x99\x99\x9a"), "0.1"},
    {"1.0", BYTES("\xfb\x3f\xf0\x00\x00\x00\x00\x00\x00"), "1.0"},
    {"0.30000000000000004", BYTES("\xfb\x3f\xd3\x33\x33\x33\x33\x33\x34"), "0.30000000000000004"},
    {"\"\"", BYTES("\x60"), "\"\""},
    {"\"\\u00e4\\u0000b\"",
     BYTES("\x64\xc3\xa4\x00"
           "b"),
     "\"\xc3\xa4\\u0000b\""},
    {"[]", BYTES("\x80"), "[]"},
    {"[1, [\"a\", []], null]",
     BYTES("\x83\x01\x82\x61"
           "a\x80\xf6"),
     "[1,[\"a\",[]],null]"},
    {"[[[[[[[1]]]]]]]", BYTES("\x81\x81\x81\x81\x81\x81\x81\x01"), "[[[[[[[1]]]]]]]"},
};

TEST(json_value_is_converted_to_cbor_and_back, .loops = sizeof values / sizeof *values)
{
    uint8_t cbor[VALUE_MAX_BYTES];
    size_t len = 0;
    char why[256] = "", shown[256];
    int error = json_value_to_cbor(values[_i].json, cbor, sizeof cbor, &len, why, sizeof why);
    ck_assert_msg(error == 0, "%s", why);
    ck_assert_uint_eq(len, values[_i].len);
    ck_assert_mem_eq(cbor, values[_i].cbor, len);
    ck_assert_int_eq(codec_check_value(cbor, len), DROP_NONE);
    ck_assert_int_ge(cbor_json_decode(cbor, len, CBOR_JSON_VALUE, shown, sizeof shown), 0);
    ck_assert_str_eq(shown, values[_i].shown);
    ck_assert_int_eq(cbor_json_decode(cbor, len, CBOR_JSON_VALUE, shown, strlen(values[_i].shown)),
                     -1);
}

// Only other implementations, such as Python nodes, send these encodings.
static const struct {
    const char *cbor;
    size_t len;
    const char *shown;
} foreign[] = {
    {BYTES("\xf9\x3e\x00"), "1.5"},
    {BYTES("\xfb\xff\xef\xff\xff\xff\xff\xff\xff"), "-1.7976931348623157e308"}, // -DBL_MAX
    {BYTES("\x1b\xff\xff\xff\xff\xff\xff\xff\xff"), "1.8446744073709552e19"},
    {BYTES("\x3b\xff\xff\xff\xff\xff\xff\xff\xff"), "-1.8446744073709552e19"},
    {BYTES("\x43\x00\x0a\xff"), "\"h'000aff'\""},
    {BYTES("\x82\x40\x40"), "[\"h''\",\"h''\"]"},
};

TEST(value_from_another_implementation_is_shown_as_json, .loops = sizeof foreign / sizeof *foreign)
{
    char shown[256];
    ck_assert_int_ge(cbor_json_decode((const uint8_t *)foreign[_i].cbor, foreign[_i].len,
                                      CBOR_JSON_VALUE, shown, sizeof shown),
                     0);
    ck_assert_str_eq(shown, foreign[_i].shown);
}

static const struct {
    const char *json, *message_part;
} refused[] = {
    {"", "must be JSON"},      {"nul", "must be JSON"},         {"1 2", "must be JSON"},
    {"1e999", "must be JSON"}, {"\"\xff\"", "must be JSON"},    {"{}", "an array of these"},
    {"[{}]", "an array of"},   {"[[[[[[[[1]]]]]]]]", "deeper"}, {"18446744073709551616", "JSON"},
};

TEST(invalid_value_is_refused_with_an_explanation, .loops = sizeof refused / sizeof *refused)
{
    uint8_t cbor[VALUE_MAX_BYTES];
    size_t len;
    char why[256] = "";
    ck_assert_int_eq(json_value_to_cbor(refused[_i].json, cbor, sizeof cbor, &len, why, sizeof why),
                     -1);
    ck_assert_msg(strstr(why, refused[_i].message_part) != NULL, "%s", why);
}

TEST(a_value_that_does_not_fit_is_refused)
{
    uint8_t cbor[VALUE_MAX_BYTES];
    size_t len;
    char why[256], json[300] = "\"", shown[4];
    memset(json + 1, 'x', VALUE_MAX_BYTES - 2);
    json[VALUE_MAX_BYTES - 1] = '"';
    ck_assert_int_eq(json_value_to_cbor(json, cbor, sizeof cbor, &len, why, sizeof why), 0);
    ck_assert_uint_eq(len, VALUE_MAX_BYTES);
    ck_assert_int_eq(cbor_json_decode(cbor, len, CBOR_JSON_VALUE, shown, sizeof shown), -1);
    for (size_t room = 0; room < len; room++) {
        ck_assert_int_eq(json_value_to_cbor(json, cbor, room, &len, why, sizeof why), -1);
        len = VALUE_MAX_BYTES;
    }
    ck_assert_msg(strstr(why, "at most 255 bytes") != NULL, "%s", why);
}

// --- Events ------------------------------------------------------------------------------------

static const char *const names[] = {"b", "c\"\\"};

// Returns an event with many fields set, whether or not they belong to its type.
static struct actor_event make_event(enum actor_event_type type)
{
    return (struct actor_event){
        .type = type,
        .group = "g",
        .node = "a",
        .time_ms = 1700000000005,
        .mono_ns = 12000000034,
        .slot = 7,
        .until_ns = 13400000000,
        .url = "local:",
        .reason = "why",
        .by = "b",
        .leader = "c",
        .value = "[1]",
        .ring = {2, names},
        .remote = {1, names},
        .full = true,
        .members = 3,
        .prio = 1,
        .version = 2,
        .cycle_ns = 10000000000,
        .gap_ns = 333333333,
        .nodes = 5,
        .splits = 4,
        .n_hosts = 10,
        .member = "d",
        .here = true,
        .ip = "10.0.0.1",
        .uuid = "u",
        .addresses = "[\"10.0.0.1\"]",
        .tags = "{\"k\":\"t\"}",
        .since_ms = 1699999999999,
    };
}

#define HEAD(event)                                                  \
    "{\"event\": \"" event "\", \"group\": \"g\", \"node\": \"a\", " \
    "\"time\": \"2023-11-14T22:13:20.005Z\", \"mono\": 12.000000034"

static const struct {
    enum actor_event_type type;
    const char *json;
} events[] = {
    {ACTOR_EVENT_LINK_UP, HEAD("link-up") ", \"url\": \"local:\", \"reason\": \"why\"}"},
    {ACTOR_EVENT_LINK_DOWN, HEAD("link-down") ", \"url\": \"local:\", \"reason\": \"why\"}"},
    {ACTOR_EVENT_SETUP, HEAD("setup") ", \"version\": 2, \"cycle\": 10, \"gap\": 0.333333333, "
                                      "\"nodes\": 5, \"splits\": 4, \"n_hosts\": 10, "
                                      "\"force_in\": false, \"by\": \"b\"}"},
    {ACTOR_EVENT_TAG, HEAD("tag") ", \"value\": [1], \"slot\": 7, \"until\": 13.400000000}"},
    {ACTOR_EVENT_RENEW,
     HEAD("renew") ", \"slot\": 7, \"until\": 13.400000000, \"reason\": \"why\"}"},
    {ACTOR_EVENT_UNTAG, HEAD("untag") ", \"slot\": 7, \"reason\": \"why\", \"by\": \"b\"}"},
    {ACTOR_EVENT_DETAG, HEAD("detag") ", \"slot\": 7, \"by\": \"b\"}"},
    {ACTOR_EVENT_PING, HEAD("ping") ", \"leader\": \"c\", \"value\": [1]}"},
    {ACTOR_EVENT_SLOT, HEAD("slot") ", \"slot\": 7, \"leader\": \"c\", \"ring\": [\"b\", "
                                    "\"c\\\"\\\\\"], \"full\": true, \"members\": 3}"},
    {ACTOR_EVENT_GOOD_NODE, HEAD("good-node") ", \"nodes\": [\"b\", \"c\\\"\\\\\"]}"},
    {ACTOR_EVENT_RECOVER, HEAD("recover") ", \"prio\": 1, \"replace\": false, \"local\": [\"b\", "
                                          "\"c\\\"\\\\\"], \"remote\": [\"b\"]}"},
    {ACTOR_EVENT_NAME_TAKEN, HEAD("name-taken") "}"},
    {ACTOR_EVENT_PEER,
     HEAD("peer") ", \"member\": \"d\", \"here\": true, \"ip\": \"10.0.0.1\", \"uuid\": \"u\", "
                  "\"addresses\": [\"10.0.0.1\"], \"tags\": {\"k\":\"t\"}, "
                  "\"since\": \"2023-11-14T22:13:19.999Z\"}"},
    {ACTOR_EVENT_RAW, HEAD("raw") ", \"message\": [1]}"},
};

TEST(event_json_has_exactly_the_keys_of_its_type, .loops = sizeof events / sizeof *events)
{
    struct actor_event event = make_event(events[_i].type);
    char json[ACTOR_EVENT_JSON_MAX];
    int len = actor_event_json(&event, json, sizeof json);
    ck_assert_str_eq(json, events[_i].json);
    ck_assert_int_eq(len, (int)strlen(json));
    json_t *parsed = json_loads(json, JSON_REJECT_DUPLICATES, NULL);
    ck_assert_ptr_nonnull(parsed);
    json_decref(parsed);
}

// These events leave most fields unset, and `end` is how their JSON must end. They also cover the
// types and the boolean values that the table above lacks.
static const struct {
    struct actor_event event;
    const char *end;
} sparse_events[] = {
    {{.type = ACTOR_EVENT_SLOT},
     ", \"slot\": 0, \"leader\": null, \"ring\": [], \"full\": false, \"members\": 0}"},
    {{.type = ACTOR_EVENT_PING}, ", \"leader\": null, \"value\": null}"},
    {{.type = ACTOR_EVENT_SETTLED, .index = 2, .total = 3, .view = 7},
     ", \"index\": 2, \"total\": 3, \"view\": 7, \"members\": []}"},
    {{.type = ACTOR_EVENT_ROSTER, .view = 7, .settled = true},
     ", \"view\": 7, \"settled\": true, \"members\": []}"},
    {{.type = ACTOR_EVENT_PEER},
     ", \"member\": null, \"here\": false, \"ip\": null, \"uuid\": null, \"addresses\": null, "
     "\"tags\": null, \"since\": \"1970-01-01T00:00:00.000Z\"}"},
    {{.type = ACTOR_EVENT_RENEW, .slot = 3, .until_ns = 1, .ends_ns = 2, .reason = "until"},
     ", \"slot\": 3, \"until\": 0.000000001, \"ends\": 0.000000002, \"reason\": \"until\"}"},
    {{.type = ACTOR_EVENT_UNSTEADY, .reason = "handover"}, ", \"reason\": \"handover\"}"},
    {{.type = ACTOR_EVENT_UNSTEADY, .reason = "handover", .by = "b"},
     ", \"reason\": \"handover\", \"by\": \"b\"}"},
    {{.type = ACTOR_EVENT_SETUP, .force_in = true}, ", \"force_in\": true, \"by\": null}"},
    {{.type = ACTOR_EVENT_RECOVER, .replace = true},
     ", \"replace\": true, \"local\": [], \"remote\": []}"},
    {{.type = ACTOR_EVENT_LOCK, .object = "l", .entry = 7, .until_ns = 1500000000, .reason = "new"},
     ", \"lock\": \"l\", \"token\": 7, \"until\": 1.500000000, \"reason\": \"new\"}"},
    {{.type = ACTOR_EVENT_UNLOCK, .object = "l", .entry = 7, .reason = "lease"},
     ", \"lock\": \"l\", \"token\": 7, \"reason\": \"lease\"}"},
    {{.type = ACTOR_EVENT_STOPPING, .until_ns = 1500000000, .epoch = 9007199254740991},
     ", \"until\": 1.500000000, \"epoch\": 9007199254740991}"},
    {{.type = ACTOR_EVENT_TRANSPORT_UP, .url = "mqtt://b"}, ", \"url\": \"mqtt://b\"}"},
    {{.type = ACTOR_EVENT_TRANSPORT_DOWN, .url = "mqtt://b", .reason = "refused"},
     ", \"url\": \"mqtt://b\", \"reason\": \"refused\"}"},
    {{.type = ACTOR_EVENT_CHANGE, .object = "dict/d", .key = "k", .entry = 9},
     ", \"object\": \"dict/d\", \"key\": \"k\", \"index\": 9}"},
};

TEST(each_event_has_a_name)
{
    for (int type = 0; type <= ACTOR_EVENT_BEACONS_BACK; type++) {
        ck_assert_str_ne(actor_event_name((enum actor_event_type)type), "?");
    }
    ck_assert_str_eq(actor_event_name((enum actor_event_type)(ACTOR_EVENT_BEACONS_BACK + 1)), "?");
}

TEST(sparse_event_is_written_with_nulls_and_empty_lists,
     .loops = sizeof sparse_events / sizeof *sparse_events)
{
    char json[ACTOR_EVENT_JSON_MAX];
    size_t len = (size_t)actor_event_json(&sparse_events[_i].event, json, sizeof json);
    ck_assert_uint_gt(len, strlen(sparse_events[_i].end));
    ck_assert_str_eq(json + len - strlen(sparse_events[_i].end), sparse_events[_i].end);
}

// JSON needs six bytes for each of these control characters.
TEST(long_reason_of_escaped_characters_is_written_in_full)
{
    char reason[512] = "", json[ACTOR_EVENT_JSON_MAX];
    struct actor_event event = make_event(ACTOR_EVENT_LINK_DOWN);
    memset(reason, '\x01', sizeof reason - 1);
    event.reason = reason;
    ck_assert_int_gt(actor_event_json(&event, json, sizeof json), 6 * 511);
}

TEST(an_event_that_does_not_fit_is_refused)
{
    struct actor_event event = make_event(ACTOR_EVENT_RECOVER);
    char json[ACTOR_EVENT_JSON_MAX];
    size_t len = (size_t)actor_event_json(&event, json, sizeof json);
    for (size_t size = 0; size <= len; size++) {
        ck_assert_int_eq(actor_event_json(&event, json, size), ACTOR_EINVAL);
    }
    ck_assert_int_eq(actor_event_json(&event, json, len + 1), (int)len);
}

// The event has two lists of as many names as a packet can hold, and each character needs an
// escape.
TEST(the_longest_event_fits)
{
    char name[65] = "", json[ACTOR_EVENT_JSON_MAX];
    const char *ring[62];
    memset(name, '"', 64);
    for (int i = 0; i < 62; i++) {
        ring[i] = name;
    }
    struct actor_event event = make_event(ACTOR_EVENT_RECOVER);
    event.node = event.group = name;
    event.ring = event.remote = (struct actor_names){62, ring};
    ck_assert_int_gt(actor_event_json(&event, json, sizeof json), 2 * 62 * 2 * 64);
}

#ifdef __GLIBC__ // musl writes a point in every locale
// German writes 1.5 as "1,5". The test compiles that locale itself.
TEST(numbers_have_a_point_in_every_locale,
     .skip = access("/usr/share/i18n/locales/de_DE", R_OK) != 0 ? "it needs the package locales"
                                                                : NULL)
{
    char directory[] = "/tmp/locale-XXXXXX", command[200], json[ACTOR_EVENT_JSON_MAX], text[40];
    ck_assert_ptr_nonnull(mkdtemp(directory));
    snprintf(command, sizeof command, "localedef -i de_DE -f UTF-8 %s/de_DE.UTF-8 2>&1", directory);
    ck_assert_int_eq(system(command), 0); // NOLINT(cert-env33-c): the test builds this command
    setenv("LOCPATH", directory, 1);
    ck_assert_ptr_nonnull(setlocale(LC_ALL, "de_DE.UTF-8"));
    snprintf(text, sizeof text, "%.1f", 1.5);
    ck_assert_str_eq(text, "1,5");
    for (size_t i = 0; i < sizeof events / sizeof *events; i++) {
        struct actor_event event = make_event(events[i].type);
        ck_assert_int_gt(actor_event_json(&event, json, sizeof json), 0);
        ck_assert_str_eq(json, events[i].json);
    }
    const uint8_t tenth[] = {0xfb, 0x3f, 0xb9, 0x99, 0x99, 0x99, 0x99, 0x99, 0x9a};
    ck_assert_int_ge(cbor_json_decode(tenth, sizeof tenth, CBOR_JSON_VALUE, text, sizeof text), 0);
    ck_assert_str_eq(text, "0.1");
    ck_assert_str_eq(decimal_fixed(-1234.56, 1).text, "-1234.6");
    ck_assert_str_eq(decimal_short(1.5e-7, 3).text, "1.5e-07");
    ck_assert_str_eq(decimal_short(10, 3).text, "10");
    snprintf(command, sizeof command, "rm -r %s", directory);
    ck_assert_int_eq(system(command), 0); // NOLINT(cert-env33-c): the test builds this command
}
#endif
