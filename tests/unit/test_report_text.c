// SPDX-License-Identifier: MIT
// Reports as scripts and firmware write them. In these tables, ' stands for " and ~ for NUL.
#include "daemon/register/store/report_text.h"
#include "harness/test.h"

#include <stdio.h>
#include <string.h>

#define COUNT(table) ((int)(sizeof(table) / sizeof *(table)))

struct text {
    char bytes[2 * REPORT_MAX_BYTES];
};

static struct text expand(const char *source)
{
    struct text text = {""};
    for (size_t i = 0; source[i] != '\0'; i++) {
        if (source[i] != '~') {
            text.bytes[i] = (char)(source[i] == '\'' ? '"' : source[i]);
        }
    }
    return text;
}

static struct parsed_report report;

static const char *parse(const char *payload, const char *old)
{
    const struct text details = expand(old != NULL ? old : "");
    return register_parse_report(expand(payload).bytes, strlen(payload),
                                 old != NULL ? details.bytes : NULL, &report);
}

static void expect_details(const char *details)
{
    const struct text expected = expand(details);
    ck_assert_str_eq(report.details, expected.bytes);
}

CASE("reports");

static const struct {
    const char *payload;
    enum name_state state;
    uint32_t for_s;
    const char *details;
} accepted[] = {
    {"\xef\xbb\xbf{'for':4}\r\n~~", NAME_ONLINE, 4, ""},
    {"{'for':4}~rest of a buffer", NAME_ONLINE, 4, ""},
    {"{'for':'60','asleep':1}", NAME_ASLEEP, 60, ""},
    {"{'for':0.5,'asleep':'true'}", NAME_ASLEEP, 1, ""},
    {"{'for':6e1,'asleep':0,'gone':false}", NAME_ONLINE, 60, ""},
    {"{'for':null,'asleep':null,'gone':null,'ip':null,'tags':null}", NAME_ONLINE, 120, ""},
    {"{'version':2.10,'tags':[]}", NAME_ONLINE, 120, "{'version':'2.10','tags':{}}"},
    {"{'tags':{'sim':89490200001234567890,'on':true,'no':null}}", NAME_ONLINE, 120,
     "{'tags':{'sim':'89490200001234567890','on':'true'}}"},
    {"{'ip':'\\'1\\\\','for':5}", NAME_ONLINE, 5, "{'ip':'\\'1\\\\'}"},
    {"{'for':0}", NAME_ONLINE, 120, "{'skipped':['for']}"},
    {"{'for':604801}", NAME_ONLINE, 120, "{'skipped':['for']}"},
    {"{'wait':604801}", NAME_ONLINE, 120, "{'skipped':['wait']}"},
    {"{'for':'nan','asleep':2}", NAME_ONLINE, 120, "{'skipped':['for','asleep']}"},
    {"{'for':9,'ip':[],'tags':'x'}", NAME_ONLINE, 9, "{'skipped':['ip','tags']}"},
    {"{'tags':{'a':{},'b':'K\xf6ln','c':'K\xc3\xb6ln'}}", NAME_ONLINE, 120,
     "{'skipped':['tags.a','tags.b'],'tags':{'c':'K\xc3\xb6ln'}}"},
    {"{'for':4,'a':nan,'b':-Infinity,'c':inf}", NAME_ONLINE, 4, ""},
    {"{'for':NaN}", NAME_ONLINE, 120, "{'skipped':['for']}"},
    {"{'\xb0':1,'tags':{'T\xfcr' :'a'}}", NAME_ONLINE, 120, "{'tags':{'T\xef\xbf\xbdr':'a'}}"},
    {"{'gone':'lost','session':[]}", NAME_OFFLINE, 120, "{'skipped':['session']}"},
};

TEST(report_counts_without_its_bad_fields, .loops = COUNT(accepted))
{
    ck_assert_pstr_eq(parse(accepted[_i].payload, NULL), NULL);
    ck_assert_int_eq(report.message.state, accepted[_i].state);
    ck_assert_uint_eq(report.message.for_s, accepted[_i].for_s);
    expect_details(accepted[_i].details);
}

static const char *const rejected[] = {"",
                                       "~{}",
                                       "5",
                                       "{'for':4",
                                       "{'a':'\\",
                                       "{'gone':''}",
                                       "{'gone':'new'}",
                                       "{'gone':true}",
                                       "{'gone':{}}"};

TEST(unreadable_message_is_no_report, .loops = COUNT(rejected))
{
    ck_assert_ptr_nonnull(parse(rejected[_i], NULL));
    expect_details(strstr(rejected[_i], "gone") != NULL ? "{'skipped':['gone']}" : "");
}

static const struct {
    const char *old, *payload, *details;
} updates[] = {
    {"{'ip':'a'}", "{'for':4}", ""},
    {"{'ip':'a'}", "{'for':'x'}", "{'ip':'a','skipped':['for']}"},
    {"{'skipped':['for']}", "{'for':4}", "{}"},
    {"{'skipped':['for']}", "{'gone':'lost'}", ""},
    {"{'ip':'a','skipped':['for','tags.b']}", "{}", "{'ip':'a','skipped':['tags.b']}"},
    {"{'ip':'a','skipped':['tags.b']}", "{'ip':'b'}", "{'ip':'b'}"},
};

TEST(skipped_field_is_named_until_it_is_corrected, .loops = COUNT(updates))
{
    ck_assert_pstr_eq(parse(updates[_i].payload, updates[_i].old), NULL);
    expect_details(updates[_i].details);
}

TEST(numeric_session_equals_its_text)
{
    parse("{'session':4711}", NULL);
    const uint32_t session = report.message.session;
    parse("{'session':'4711'}", NULL);
    ck_assert_uint_ne(session, 0);
    ck_assert_uint_eq(report.message.session, session);
}

TEST(unreadable_age_is_unknown)
{
    ck_assert_pstr_eq(parse("{'uptime':-5}", NULL), NULL);
    ck_assert_uint_eq(report.message.ages.uptime_s, 0);
    expect_details("{'skipped':['uptime']}");
}

TEST(tags_that_outgrow_the_row_are_skipped)
{
    char payload[REPORT_MAX_BYTES + 1];
    snprintf(payload, sizeof payload, "{'ip':1,'tags':{'a':%01002d}}", 7);
    ck_assert_pstr_eq(parse(payload, NULL), NULL);
    expect_details("{'ip':'1','skipped':['tags']}");
}

CASE("wait");

static const struct {
    const char *payload;
    int wait_s; // -1: none
} waits[] = {
    {"{}", -1},
    {"{'wait':0}", 0},
    {"{'wait':'600'}", 600},
    {"{'wait':0.5}", 1},
    {"{'wait':604800}", 604800},
    {"{'wait':-1}", -1},
    {"{'wait':1e99}", -1},
    {"{'wait':nan}", -1},
    {"{'wait':[5]}", -1},
    {"{'wait':true}", -1},
};

TEST(wait_counts_only_if_it_is_valid, .loops = sizeof waits / sizeof *waits)
{
    ck_assert_ptr_null(parse(waits[_i].payload, NULL));
    ck_assert_int_eq(report.message.has_wait ? (int)report.message.wait_s : -1, waits[_i].wait_s);
}
