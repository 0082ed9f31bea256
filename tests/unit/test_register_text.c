// SPDX-License-Identifier: MIT
// The rows and headers that agents store and exchange, and the state topics that they read
// (doc/protocol/presence.md, "Rows"). In these tables, ' stands for ".
#include "daemon/register/store/register_text.h"
#include "harness/test.h"

#include <string.h>

#define COUNT(table) ((int)(sizeof(table) / sizeof *(table)))
#define ROW(flags, facts) "['p',1,'online','new',2,3,4,5,6," #flags ",{},{" facts "}]\n"
#define HEADER(numbers) "{'node':'a'," numbers ",'publishes':false,'asks':true,'shares':false"

static const char *expand(const char *source)
{
    static char text[ROW_MAX_BYTES];
    for (size_t i = 0; i <= strlen(source); i++) {
        text[i] = (char)(source[i] == '\'' ? '"' : source[i]);
    }
    return text;
}

// `written` is NULL if the line returns unchanged, and "" if it is refused.
struct rewriting {
    const char *read, *written;
};

static const struct rewriting rows[] = {
    {ROW(0, ""), NULL},
    {ROW(1, "'ends':1,'absent':1,'cause':'rebooted'"), NULL},
    {ROW(1026, "'count':1,'acked':1,'joined':1"), NULL},
    {ROW(2049, "'traits':1,'doubted':1"), NULL},
    {ROW(1, "'claim':'0000000000000001'"), NULL},
    {ROW(1, "'claim':'f00000000000000a','claimed':1,'sent':2,'joins':1"), NULL},
    {ROW(0, "'away':[1,'new',0,0],'before':[7,'lost',8,1,9,10,11,'network']"), NULL},
    {ROW(0, "'away':[7,'lost',8,1,0,0,0,'']"), NULL},
    {ROW(0, "'away':[1,'new',0,0],'before':[7,'lost',8,1,9,10,11,''],'earlier':2"), NULL},
    {ROW(0, "'age':1,'seen':0"), NULL},
    {ROW(0, "'sleeps':604800,'seen':1,'sleepy':1,'presumed':1"), NULL},
    {ROW(0, "'seen':1,'state':'asleep','word':'online','reason':'new','for':0,'slept':1,"
            "'session':2,'source':3,'graces':1,'at':4,'left':5,'silent':6"),
     NULL},
    {"['a\\'b',9007199254740992,'offline','lost',4294967295,604800,0,0,0,0,{'ip':'::1'},{}]\n",
     NULL},
    // Earlier releases.
    {"['p',1,'online','new',2,3,4,5,6,8,{}]", ROW(0, "")},
    {ROW(4, ""), ROW(2052, "'traits':2")},
    // Unknown keys and values are ignored.
    {ROW(0, "'later':1,'cause':'later','joined':2,'doubted':2,'acked':-1,'count':'1'"), ROW(0, "")},
    {ROW(0, "'seen':-1,'state':'later','for':604801,'graces':3"), ROW(0, "'seen':0")},
    {ROW(0, "'at':4,'left':5"), ROW(0, "")},
    {ROW(0, "'away':[7,'later',8,1],'before':[1,'lost',0,0,2,1,1,'']"), ROW(0, "")},
    {ROW(0, "'away':[0,'lost',8,1],'before':[1,'lost',0,0,2,1,1,'']"), ROW(0, "")},
    {ROW(0, "'away':[7,'lost',-1,1],'before':[1,'lost',0,0,2,1,1,'']"), ROW(0, "")},
    {ROW(0, "'away':[7,'lost',8,1,-1,1,1,''],'before':[1,'lost',0,0,2,1,1,'']"), ROW(0, "")},
    {ROW(0, "'away':[7],'before':[1,'lost',0,0,2,1,1,'']"), ROW(0, "")},
    // Only the last absence can be open.
    {ROW(0, "'away':[7,'lost',0,0],'before':[1,'lost',0,0]"),
     ROW(0, "'away':[7,'lost',0,0],'before':[1,'lost',0,0,0,0,0,'']")},
    {"['p',1,'online','new',2,3,4,5,6,0]", ""},
    {"['',1,'online','new',2,3,4,5,6,0,{}]", ""},
    {"['p',0,'online','new',2,3,4,5,6,0,{}]", ""},
    {"['p',9007199254740993,'online','new',2,3,4,5,6,0,{}]", ""},
    {"['p',1,'later','new',2,3,4,5,6,0,{}]", ""},
    {"['p',1,'online','later',2,3,4,5,6,0,{}]", ""},
    {"['p',1,'online','new',4294967296,3,4,5,6,0,{}]", ""},
    {"['p',1,'online','new',2,604801,4,5,6,0,{}]", ""},
    {"['p',1,'online','new',2,3,-1,5,6,0,{}]", ""},
    {"['p',1,'online','new',2,3,4,5,253402300800000,0,{}]", ""},
    {"['p',1,'online','new',2,3,4,5,6,0,{},{'retry':120}]\n", NULL},
    {"['p',1,'online','new',2,3,4,5,6,0,{},{'wait':0}]\n", NULL},
    {"['p',1,'online','new',2,3,4,5,6,0,{},{'wait':604800000}]\n", NULL},
    {ROW(0, "'wait':600000,'seen':5,'waits':0"), NULL},
    {ROW(0, "'seen':5,'waits':604800001"), ROW(0, "'seen':5")},
    {ROW(0, "'wait':604800001"), ROW(0, "")},
    {ROW(0, "'wait':'long'"), ROW(0, "")},
};

TEST(row_is_passed_on_with_its_valid_facts, .loops = COUNT(rows))
{
    const char *text = expand(rows[_i].read);
    struct parsed_row parsed;
    char line[ROW_MAX_BYTES + 1] = "";
    if (register_parse_row(text, strlen(text), &parsed)) {
        struct register_entry entry = {.row = parsed.row};
        memcpy(entry.name, parsed.name, sizeof entry.name);
        entry.details = parsed.details[0] != '\0' ? parsed.details : NULL;
        const size_t len = register_write_row(&entry, &parsed.timeout, line);
        ck_assert_uint_eq(len, strlen(line));
    }
    ck_assert_str_eq(line, expand(rows[_i].written != NULL ? rows[_i].written : rows[_i].read));
}

static const struct rewriting headers[] = {
    {HEADER("'number':1,'serial':2") ",'old':true,'watch':3,'delay':4}\n", NULL},
    {HEADER("'number':0,'serial':0") "}",
     HEADER("'number':0,'serial':0") ",'old':false,'watch':0,'delay':0}\n"},
    {HEADER("'number':-1,'serial':2") "}", ""},
    {HEADER("'number':1,'serial':-1") "}", ""},
    {HEADER("'number':1") "}", ""},
};

TEST(header_is_read_as_it_was_written, .loops = COUNT(headers))
{
    const struct rewriting *row = &headers[_i];
    const char *text = expand(row->read);
    struct station_header header;
    char node[REGISTER_NAME_BYTES], line[HEADER_MAX_BYTES] = "";
    if (register_parse_header(text, strlen(text), &header, node)) {
        const size_t len = register_write_header(&header, line);
        ck_assert_uint_eq(len, strlen(line));
    }
    ck_assert_str_eq(line, expand(row->written != NULL ? row->written : row->read));
}

TEST(state_topic_gives_the_state_the_sleep_and_the_tags)
{
    struct register_row row;
    char details[REPORT_MAX_BYTES + 1];
    const char *text = expand("{'state':'asleep','since':'never','seen':'1970-01-01T00:00:01.000Z',"
                              "'until':'1970-01-01T00:01:01.000Z','tags':{'site':'south'}}");
    ck_assert(register_parse_state(text, strlen(text), &row, details));
    ck_assert(row.state == NAME_ASLEEP && row.seen_ms == 1000 && row.for_s == 60);
    ck_assert(row.serial == 0 && row.since_ms == 0 && strstr(details, "south") != NULL);

    text = expand("{'state':'offline','reason':'lost','serial':7}");
    ck_assert(register_parse_state(text, strlen(text), &row, details));
    ck_assert(row.reason == NAME_LOST && row.serial == 7 && row.for_s == 0 && details[0] == '\0');
    ck_assert(!row_has_left_earlier(&row));

    text = expand("{'state':'offline','since':'1970-01-01T00:00:01.000Z','earlier':true}");
    ck_assert(register_parse_state(text, strlen(text), &row, details));
    ck_assert(row_has_left_earlier(&row) && row.absences[0].left_ms == 1000);
    ck_assert(!register_parse_state("{}", 2, &row, details));
}
