// SPDX-License-Identifier: MIT
// Outages from a journal's lines. All times are seconds since 1970, and most queries end at 1000.
#include "base/os/clock.h"
#include "daemon/journal/outages.h"
#include "harness/test.h"

#include <jansson.h>
#include <string.h>

static struct outages *outages;
static json_t *page;
static bool has_more;
static const char *more; // of the next lines

static void add_text(const char *line)
{
    outages_add_line(outages, (struct journal_text){line, strlen(line)});
}

static void add_subject(const char *name, const char *reason, int64_t since)
{
    outages_add_subject(outages, &(struct outage_subject){.name = name,
                                                          .reason = reason,
                                                          .since_ms = since * MS_PER_S,
                                                          .is_station = true});
}

static void ask_for_x(int64_t from, const char *reason, int64_t since)
{
    outages = outages_new(
        &(struct outage_query){from * MS_PER_S, 1000 * MS_PER_S, 0, 10, OUTAGES_OF_SUBJECT, 0});
    add_subject("x", reason, since);
}

static void hear(int64_t time, bool stations, bool is_start)
{
    struct journal_line line;
    journal_write_hearing(&line,
                          &(struct journal_hearing){time * MS_PER_S, {true, stations}, is_start});
    outages_add_line(outages, (struct journal_text){line.bytes, line.len});
}

static void add(int64_t time, enum journal_type type, const char *name, enum name_reason reason)
{
    struct journal_line line;
    struct journal_change change = {
        .type = type, .reason = reason, .time.ms = time * MS_PER_S, .is_station = true};
    snprintf(change.more, sizeof change.more, "%s", more);
    snprintf(change.name, sizeof change.name, "%s", name);
    journal_write_change(&line, &change);
    outages_add_line(outages, (struct journal_text){line.bytes, line.len});
}

static void outage(const char *name, int64_t from, int64_t until)
{
    add(from, JOURNAL_LEAVE, name, NAME_LOST);
    add(until, JOURNAL_JOIN, name, NAME_RETURNED);
}

// `until` is 0 for an absence that lasts, and negative for an unknown end.
static void record(int64_t time, bool is_last, int64_t from, int64_t until)
{
    struct journal_line line;
    const struct journal_absence copy = {
        .time_ms = time * MS_PER_S,
        .absence = {.left_ms = from * MS_PER_S,
                    .joined_ms = until > 0 ? until * MS_PER_S : 0,
                    .missing_ms = until > 0 ? (until - from) * MS_PER_S : 0,
                    .reason = NAME_LOST,
                    .is_open = until == 0},
        .is_station = true,
        .is_last = is_last,
        .name = "x"};
    journal_write_absence(&line, &copy);
    outages_add_line(outages, (struct journal_text){line.bytes, line.len});
}

static int number(const json_t *object, const char *key)
{
    return (int)json_number_value(json_object_get(object, key));
}

static const char *text(const json_t *object, const char *key)
{
    return json_string_value(json_object_get(object, key));
}

static const json_t *item(const char *list, size_t index)
{
    return json_array_get(json_object_get(page, list), index);
}

static void expect(int count, int online, int missing, int unknown)
{
    page = outages_finish(outages, &has_more);
    ck_assert_int_eq(number(page, "count"), count);
    ck_assert_int_eq(number(page, "online_s"), online);
    ck_assert_int_eq(number(page, "missing_s"), missing);
    ck_assert_int_eq(number(page, "unknown_s"), unknown);
}

// `until` is 0 for a span that lasts.
static void expect_span(const json_t *span, int64_t from, int64_t until)
{
    const struct utc_text begin = utc_text(from * MS_PER_S), end = utc_text(until * MS_PER_S);
    ck_assert_pstr_eq(text(span, "from"), begin.text);
    ck_assert_pstr_eq(text(span, "until"), until != 0 ? end.text : NULL);
}

static void set_up(void)
{
    more = "{\"absent\":42,\"cause\":\"rebooted\"}";
}

static void tear_down(void)
{
    json_decref(page);
    outages_free(outages);
}

FIXTURE(.set_up = set_up, .tear_down = tear_down);
CASE("outages");

TEST(outages_are_listed_newest_first_with_their_causes)
{
    ask_for_x(0, "expired", 900);
    hear(100, true, true);
    add(200, JOURNAL_JOIN, "x", NAME_NEW);
    outage("x", 300, 400);
    add(900, JOURNAL_LEAVE, "x", NAME_EXPIRED);
    add(950, JOURNAL_LEAVE, "x", NAME_EXPIRED);
    expect(2, 600, 200, 100);
    ck_assert(json_real_value(json_object_get(page, "availability")) == 0.75);
    expect_span(page, 100, 1000);
    expect_span(item("outages", 0), 900, 0);
    expect_span(item("outages", 1), 300, 400);
    expect_span(item("unknown", 0), 100, 200);
    ck_assert_pstr_eq(text(item("outages", 1), "reason"), "lost");
    ck_assert_pstr_eq(text(item("outages", 1), "cause"), "rebooted");
    ck_assert_int_eq(number(item("outages", 1), "absent"), 42);
}

TEST(time_without_hearing_is_neither_up_nor_down)
{
    ask_for_x(0, NULL, 0);
    hear(0, true, true);
    add(100, JOURNAL_LEAVE, "x", NAME_LOST);
    hear(150, false, false);
    hear(250, true, false);
    add(300, JOURNAL_JOIN, "x", NAME_RETURNED);
    add(400, JOURNAL_JOIN, "other", NAME_NEW); // the last line before a crash
    hear(700, true, true);
    expect(1, 500, 100, 400);
    expect_span(item("unknown", 0), 400, 700);
    expect_span(item("unknown", 1), 150, 250);
    ck_assert_ptr_null(item("unknown", 2));
}

TEST(window_cuts_an_outage)
{
    ask_for_x(500, NULL, 0);
    hear(0, true, true);
    outage("x", 100, 200);
    outage("x", 400, 600);
    expect(1, 400, 100, 0);
    expect_span(item("outages", 0), 400, 600);
}

TEST(name_without_lines_has_its_present_state, .loops = 2)
{
    ask_for_x(0, _i == 0 ? NULL : "lost", 50);
    hear(100, true, false);
    expect(_i, 900 * (1 - _i), 900 * _i, 0);
}

TEST(outage_may_be_older_than_the_journal)
{
    ask_for_x(0, NULL, 0);
    hear(100, true, false);
    add(300, JOURNAL_JOIN, "x", NAME_RETURNED);
    expect(1, 700, 200, 0);
}

TEST(name_counts_only_while_it_is_known)
{
    ask_for_x(0, NULL, 0);
    hear(0, true, true);
    add(100, JOURNAL_MISSING, "x", NAME_LOST);
    add(300, JOURNAL_REMOVAL, "x", NAME_LOST);
    add(900, JOURNAL_JOIN, "x", NAME_NEW);
    expect(1, 100, 200, 700);
}

TEST(wrong_clock_and_lost_lines_add_no_time)
{
    ask_for_x(0, NULL, 0);
    hear(100, true, true);
    hear(99999, true, true);
    hear(1, true, true);
    hear(200, true, true);
    outage("x", 300, 400);
    outages_add_line(outages, (struct journal_text){"", 0});
    hear(900, true, false);
    expect(1, 200, 100, 600);
}

// The row has the absence that the agent knew, has it without an end, or has two later ones.
TEST(returning_agent_copies_the_absences_of_the_row, .loops = 3)
{
    ask_for_x(0, "lost", 700);
    hear(0, true, true);
    record(100, true, 100, 0);
    hear(200, true, false);
    hear(800, true, true);
    record(800, false, _i < 2 ? 100 : 400, _i == 1 ? -1 : 500);
    record(800, true, 700, 0);
    expect(_i < 2 ? 2 : 3, 100, 300, 600);
    const json_t *known = item("outages", _i < 2 ? 1 : 2);
    expect_span(item("outages", 0), 700, 0);
    expect_span(known, 100, _i == 0 ? 500 : 200);
    ck_assert_int_eq(json_is_true(json_object_get(known, "dropped")), _i > 0);
}

// The first line is another agent's record, or a leave that release 0.7.0 has learned late.
TEST(record_replaces_other_lines_about_its_absence, .loops = 2)
{
    ask_for_x(0, NULL, 0);
    hear(0, true, true);
    if (_i == 0) {
        record(300, true, 98, 0);
    } else {
        add(300, JOURNAL_LEAVE, "x", NAME_LOST);
    }
    record(400, true, 100, 400);
    record(500, true, 100, 400);
    expect(1, 900, 100, 0);
    expect_span(item("outages", 0), 100, 400);
}

// The clock is ahead for 3 s, later or at the start. Its time has come by now, or has not.
TEST(clock_that_was_ahead_hides_no_later_outage, .loops = 4)
{
    const int64_t ahead = _i % 2 == 0 ? 900 : 90000;
    ask_for_x(0, NULL, 0);
    if (_i < 2) {
        hear(97, true, true);
    }
    hear(ahead, true, true);
    hear(ahead + 3, true, false);
    hear(100, true, true);
    record(200, true, 200, 0);
    record(300, true, 200, 300);
    expect(1, 803, 100, 0);
    expect_span(item("outages", 0), 200, 300);
}

// The agent has heard the name missing for 100 s, and the join is dated 700.
static const struct {
    const char *left_ms, *ending; // of the line
    int from, until, length;      // `until` is 0 if it is unknown
} lengths[] = {
    {"400000", ",300000", 400, 700, 300},
    {"400000", ",292000", 400, 700, 292},
    // The clock was corrected during the absence.
    {"100000", ",300000", 400, 700, 300},
    {"900000", ",300000", 400, 700, 300},
    // No process has seen both ends, and a clock was wrong.
    {"100000", ",0", 100, 0, 100},
    {"900000", ",0", 900, 0, 100},
    // Format 2 has only the times.
    {"400000", "", 400, 700, 300},
    {"900000", "", 900, 0, 100},
    // A later release has added an element.
    {"100000", ",300000,5", 400, 700, 300},
};

// In both lists, for a plain name and one with an escape.
TEST(closed_outage_has_the_length_of_its_record,
     .loops = 4 * (int)(sizeof lengths / sizeof *lengths))
{
    const int row = _i / 4;
    const bool is_grouped = _i % 2 != 0, is_plain = _i % 4 < 2;
    const char *quoted = is_plain ? "x1" : "x\\\",1";
    char line[200];
    outages = outages_new(&(struct outage_query){
        0, 1000 * MS_PER_S, 0, 10, is_grouped ? OUTAGES_RECENT : OUTAGES_OF_SUBJECT, 0});
    add_subject(is_plain ? "x1" : "x\",1", NULL, 0);
    hear(0, true, true);
    snprintf(line, sizeof line, "[\"absence\",600000,13,%s,0,0,\"lost\",\"\",\"%s\"]\n",
             lengths[row].left_ms, quoted);
    add_text(line);
    snprintf(line, sizeof line, "[\"absence\",700000,5,%s,700000,0,\"lost\",\"\",\"%s\"%s]\n",
             lengths[row].left_ms, quoted, lengths[row].ending);
    add_text(line);
    add_text(line);
    page = outages_finish(outages, &has_more);
    const json_t *found = item("outages", 0);
    ck_assert_ptr_null(item("outages", 1));
    ck_assert_int_eq(number(found, "length_s"), lengths[row].length);
    if (is_grouped) {
        expect_span(found, lengths[row].from, lengths[row].until);
        return;
    }
    ck_assert_int_eq(number(found, "missing_s"), 100);
    ck_assert_int_eq(json_is_true(json_object_get(found, "dropped")), lengths[row].until == 0);
    ck_assert_int_le(strcmp(text(found, "from"), text(found, "until")), 0);
}

TEST(ranking_is_by_count_and_then_by_time, .loops = 3)
{
    static const char *const ranks[] = {"twice", "long", "brief", "steady"};
    outages =
        outages_new(&(struct outage_query){0, 1000 * MS_PER_S, (size_t)_i, 1, OUTAGES_RANKING, 0});
    for (int i = 3; i >= 0; i--) {
        add_subject(ranks[i], NULL, 0);
    }
    hear(0, true, true);
    outage("brief", 10, 20);
    outage("twice", 30, 31);
    outage("twice", 40, 41);
    outage("long", 50, 90);
    outages_add_subject(outages, &(struct outage_subject){.name = "ended", .has_ended = true});
    add(100, JOURNAL_LEAVE, "ended", NAME_LEFT);
    page = outages_finish(outages, &has_more);
    ck_assert_pstr_eq(text(item("names", 0), "name"), ranks[_i]);
    ck_assert_ptr_null(item("names", 1));
    ck_assert_int_eq(has_more, _i < 2);
}

// In the ranking, and alone.
TEST(dropped_name_keeps_its_outages, .loops = 2)
{
    outages = outages_new(&(struct outage_query){
        0, 1000 * MS_PER_S, 0, 10, _i == 0 ? OUTAGES_RANKING : OUTAGES_OF_SUBJECT, 0});
    if (_i == 1) {
        outages_add_subject(outages, &(struct outage_subject){.name = "x", .is_dropped = true});
    }
    hear(0, true, true);
    ck_assert_int_eq(outages_lacks_subject(outages), _i == 1);
    add(50, JOURNAL_JOIN, "punctual", NAME_NEW);
    outage("x", 100, 200);
    add(300, JOURNAL_LEAVE, "x", NAME_LOST);
    add(700, JOURNAL_REMOVAL, "x", NAME_LOST);
    ck_assert(!outages_lacks_subject(outages));
    page = outages_finish(outages, &has_more);
    const json_t *tally = _i == 0 ? item("names", 0) : page;
    ck_assert_pstr_eq(text(tally, "name"), "x");
    ck_assert_int_eq(number(tally, "count"), 2);
    ck_assert_int_eq(number(tally, "missing_s"), 500);
    ck_assert(json_is_true(json_object_get(tally, "dropped")));
    ck_assert(json_is_false(json_object_get(tally, "missing")));
    ck_assert_int_eq(number(page, "total"), _i == 0);
}

// --- Groups --------------------------------------------------------------------------------------

enum { GROUPS_END = 100000 };

// A name's first letter is its site.
static void add_fleet(size_t offset, size_t limit, const char *names)
{
    outages = outages_new(
        &(struct outage_query){0, GROUPS_END * MS_PER_S, offset, limit, OUTAGES_RECENT, 0});
    for (; *names != '\0'; names += 2 + (names[2] == ' ')) {
        char name[] = {names[0], names[1], '\0'}, details[64];
        snprintf(details, sizeof details, "{\"tags\":{\"site\":\"%c\"},\"version\":\"%c\"}", *name,
                 *name);
        outages_add_subject(outages, &(struct outage_subject){.name = name, .details = details});
    }
    hear(0, true, true);
}

// The names change 100 s after each other.
static void add_each(int64_t time, enum journal_type type, const char *names)
{
    for (; *names != '\0'; names += 2 + (names[2] == ' '), time += 100) {
        add(time, type, (char[]){names[0], names[1], '\0'},
            type == JOURNAL_JOIN ? NAME_RETURNED : NAME_LOST);
    }
}

// `who` is "VALUE:HOLDERS" for a trait, or else the first name.
static void expect_group(const json_t *group, int64_t from, int64_t until, const char *who,
                         int total)
{
    const json_t *shared = json_object_get(group, "shared");
    char found[32];
    if (json_is_object(shared)) {
        snprintf(found, sizeof found, "%s:%d", text(shared, "value"), number(shared, "total"));
    } else {
        snprintf(found, sizeof found, "%s",
                 json_string_value(json_array_get(json_object_get(group, "names"), 0)));
    }
    expect_span(group, from, until);
    ck_assert_str_eq(found, who);
    ck_assert_int_eq(number(group, "total"), total);
}

static void expect_groups(int count)
{
    page = outages_finish(outages, &has_more);
    ck_assert_int_eq(number(page, "matches"), count);
}

TEST(site_is_one_group_beside_other_outages_and_its_straggler)
{
    add_fleet(0, 10, "n1 n2 s1 s2 s3 s4 s5 s6");
    add_each(10, JOURNAL_LEAVE, "s6");
    add_each(20000, JOURNAL_LEAVE, "s1 s2 n1 s3 s4 s5");
    add_each(21000, JOURNAL_JOIN, "s4 s3 n1 s2 s1");
    add(30000, JOURNAL_JOIN, "s7", NAME_NEW);
    expect_groups(4);
    expect_group(item("outages", 0), 20500, 0, "s5", 1);
    expect_group(item("outages", 1), 20200, 21200, "n1", 1);
    expect_group(item("outages", 2), 20000, 21400, "s:6", 4);
    expect_group(item("outages", 3), 10, 0, "s6", 1);
    ck_assert_int_eq(number(json_object_get(item("outages", 2), "causes"), "rebooted"), 4);
    ck_assert(json_equal(json_object_get(page, "largest"), item("outages", 2)));
}

// s4 is there, is installed later, or has been dropped before.
TEST(site_is_named_only_if_nobody_was_left_there, .loops = 3)
{
    add_fleet(0, 10, _i == 2 ? "s1 s2 s3" : "s1 s2 s3 s4");
    if (_i == 2) {
        more = "{\"tags\":{\"site\":\"s\"}}";
        add(10, JOURNAL_LEAVE, "s4", NAME_LOST);
        add(20, JOURNAL_REMOVAL, "s4", NAME_LOST);
    }
    add_each(1000, JOURNAL_LEAVE, "s1 s2 s3");
    add_each(2000, JOURNAL_JOIN, "s1 s2 s3");
    if (_i == 1) {
        add(3000, JOURNAL_JOIN, "s4", NAME_NEW);
    }
    expect_groups(_i == 2 ? 2 : 1);
    expect_group(item("outages", 0), 1000, 2200, _i == 0 ? "s1" : "s:3", 3);
    ck_assert_pstr_eq(text(item("outages", 1), "end"), _i == 2 ? "unknown" : NULL);
    ck_assert(json_is_null(json_object_get(page, "largest")));
}

TEST(largest_trait_of_that_time_wins)
{
    add_fleet(0, 10, "n1 n2 n3 n4");
    more = "{\"tags\":{\"cause\":\"network\",\"rack\":\"}\",\"site\":\"old\"}}";
    add_each(1000, JOURNAL_LEAVE, "n1 n2 n3");
    more = "{\"tags\":{\"site\":\"old\"}}";
    add_each(1300, JOURNAL_LEAVE, "n4");
    more = "{\"tags\":{\"cause\":\"network\"}}";
    add_each(2000, JOURNAL_JOIN, "n1 n2 n3 n4");
    expect_groups(1);
    expect_group(item("outages", 0), 1000, 2300, "old:4", 4);
    ck_assert_uint_eq(json_object_size(json_object_get(item("outages", 0), "causes")), 0);
}

TEST(site_that_dwindles_is_no_group)
{
    add_fleet(0, 10, "s1 s2 s3");
    add_each(1000, JOURNAL_LEAVE, "s1");
    add_each(2000, JOURNAL_LEAVE, "s2 s3");
    expect_groups(2);
    expect_group(item("outages", 0), 2000, 0, "s2", 2);
    ck_assert_int_eq(number(item("outages", 0), "missing"), 2);
}

TEST(name_that_keeps_leaving_is_one_group_and_pages_follow_each_other, .loops = 3)
{
    add_fleet((size_t)_i, 1, "a1 b1");
    add_each(500, JOURNAL_JOIN, "b1");
    for (int64_t i = 1; i <= 50; i++) {
        outage("a1", 1000 * i, 1000 * i + 10);
    }
    outage("a1", 90000, 90010);
    expect_groups(3);
    const int64_t spans[][3] = {{90000, 90010, 1}, {1000, 50010, 50}, {0, 500, 1}};
    expect_group(item("outages", 0), spans[_i][0], spans[_i][1], _i < 2 ? "a1" : "b1", 1);
    ck_assert_int_eq(number(item("outages", 0), "count"), spans[_i][2]);
    ck_assert_int_eq(json_is_true(json_object_get(item("outages", 0), "earlier")), _i == 2);
    ck_assert_int_eq(has_more, _i < 2);
}

// Every third pair of their outages overlaps, and so does the outage of c1 and d1 with one of a1.
TEST(each_of_two_flapping_names_is_one_group)
{
    add_fleet(0, 10, "a1 a2 b1 b2 c1 d1");
    for (int64_t i = 1; i <= 30; i++) {
        add(1000 * i, JOURNAL_LEAVE, "a1", NAME_LOST);
        if (i % 3 == 0) {
            outage("b1", 1000 * i + 10, 1000 * i + 20);
        }
        if (i == 10) {
            add(10050, JOURNAL_LEAVE, "c1", NAME_LOST);
        }
        add(1000 * i + 100, JOURNAL_JOIN, "a1", NAME_RETURNED);
        if (i == 10) {
            outage("d1", 10150, 10200);
            add(10250, JOURNAL_JOIN, "c1", NAME_RETURNED);
        }
        if (i % 3 != 0) {
            outage("b1", 1000 * i + 500, 1000 * i + 510);
        }
    }
    expect_groups(3);
    expect_group(item("outages", 0), 10050, 10250, "c1", 2);
    expect_group(item("outages", 1), 1500, 30020, "b1", 1);
    expect_group(item("outages", 2), 1000, 30100, "a1", 1);
    ck_assert_int_eq(number(item("outages", 1), "count"), 30);
    ck_assert_int_eq(number(item("outages", 2), "count"), 30);
}

TEST(names_that_fail_together_three_times_are_three_groups)
{
    add_fleet(0, 10, "a1 b1 c1 d1");
    for (int64_t i = 1; i <= 3; i++) {
        add_each(1000 * i, JOURNAL_LEAVE, "a1 b1 c1 d1");
        add_each(1000 * i + 400, JOURNAL_JOIN, "a1 b1 c1 d1");
    }
    expect_groups(3);
    expect_group(item("outages", 0), 3000, 3700, "a1", 4);
}

static bool has_flag(const json_t *object, const char *key)
{
    return json_is_true(json_object_get(object, key));
}

TEST(forgotten_name_shares_no_group_with_one_that_has_returned_at_an_unknown_time)
{
    add_fleet(0, 10, "n1");
    record(100, true, 100, 0);
    add(110, JOURNAL_LEAVE, "n2", NAME_LOST);
    add(600, JOURNAL_REMOVAL, "n2", NAME_LOST);
    record(700, true, 100, -1);
    expect_groups(2);
    ck_assert(has_flag(item("outages", 0), "forgotten"));
    ck_assert(!has_flag(item("outages", 1), "forgotten"));
    ck_assert_pstr_eq(text(item("outages", 0), "end"), "unknown");
}

TEST(outage_without_a_beginning_shares_no_group_with_an_exact_one)
{
    struct journal_line line;
    const struct absence absence = {.left_ms = 5000, .is_open = true, .began_earlier = true};
    add_fleet(0, 10, "n1 s1");
    journal_write_absence(&line, &(struct journal_absence){5000, absence, .name = "n1"});
    add_text(line.bytes);
    add(60, JOURNAL_LEAVE, "s1", NAME_LOST);
    expect_groups(2);
    ck_assert(!has_flag(item("outages", 0), "earlier") && has_flag(item("outages", 1), "earlier"));
}

// Another agent has recorded the return without a time. The second period begins in the outage.
TEST(outage_with_an_unknown_end_is_as_long_as_was_heard, .loops = 2)
{
    const int from = _i == 0 ? 0 : 600;
    outages = outages_new(
        &(struct outage_query){from * MS_PER_S, 1000 * MS_PER_S, 0, 10, OUTAGES_RECENT, 0});
    add_subject("x", NULL, 0);
    hear(0, true, true);
    record(100, true, 100, 0);
    record(700, true, 100, -1);
    expect_groups(1);
    ck_assert_pstr_eq(text(item("outages", 0), "end"), "unknown");
    ck_assert_int_eq(number(item("outages", 0), "length_s"), _i == 0 ? 600 : 100);
}
