// SPDX-License-Identifier: MIT
// The lists and the text of an alert, for a register that is an array.
#include "base/util/time_units.h"
#include "daemon/alerts/alert_body.h"
#include "daemon/alerts/alert_text.h"
#include "daemon/config/register_settings.h"
#include "harness/test.h"

#include <string.h>

enum { VIEWS_MAX = 1000, NOW_MS = 1000000 };

static const char south[] = "{\"version\":\"1\",\"tags\":{\"site\":\"south\"}}";
static const char north[] = "{\"ip\":\"\\\"\",\"skipped\":[\"for\"],\"version\":\"1\",\"tags\":{"
                            "\"version\":\"1\",\"site\":\"north\"}}";

static struct name_view views[VIEWS_MAX];
static char names[VIEWS_MAX][REGISTER_NAME_BYTES];
static uint32_t count;
static struct register_entry entries[VIEWS_MAX];
static struct alert_names records;
static struct alert_follower follower;
static struct alert_times times;
static struct alert_request request;
static json_t *body;

bool register_walk(const struct agent_group *group, struct name_cursor *cursor,
                   struct name_view *view)
{
    (void)group;
    *view = views[cursor->stations];
    return cursor->stations++ < count;
}

bool register_look_up(const struct agent_group *group, const char *name, struct name_view *view)
{
    for (struct name_cursor at = {0}; register_walk(group, &at, view);) {
        if (strcmp(view->name, name) == 0) {
            return true;
        }
    }
    return false;
}

bool register_has_stations(const struct agent_group *group)
{
    (void)group;
    return true;
}

bool settings_expects(const struct group_settings *group, const char *name)
{
    (void)group;
    (void)name;
    return false;
}

// The names are numbered from 0, and each has changed later than the one before.
static void add(int how_many, const char *prefix, enum name_state state, const char *details)
{
    for (int i = 0; i < how_many; i++, count++) {
        snprintf(names[count], sizeof *names, "%.50s%u", prefix, count);
        entries[count] = (struct register_entry){.key = register_key(names[count]),
                                                 .observed.reason = NAME_EXPIRED};
        views[count] = (struct name_view){.name = names[count],
                                          .entry = &entries[count],
                                          .is_station = true,
                                          .state = state,
                                          .since_ms = NOW_MS + count,
                                          .details = details,
                                          .is_missing = state == NAME_OFFLINE};
    }
}

static void report(const char *name, int ago_s)
{
    struct alert_name *record = alert_names_add(&records, name);
    const int64_t since_ns = times.now_ns - ago_s * NS_PER_S;
    alert_name_init(record, name);
    alert_name_note(record, &times, ALERT_MISSING, since_ns);
    follower.knowledge.reported[record - records.records] = ALERT_LISTED;
}

// Gives the row an absence that has ended now.
static void set_absence(uint32_t number, int seconds, enum absence_cause cause)
{
    const int64_t missing_ms = seconds * MS_PER_S;
    entries[number].row.absences[0] = (struct absence){.left_ms = NOW_MS - missing_ms,
                                                       .joined_ms = NOW_MS,
                                                       .missing_ms = missing_ms,
                                                       .reason = NAME_LOST,
                                                       .cause = cause};
}

static void survey(void)
{
    alert_names_survey(&records, &(struct alert_survey){.self = "a",
                                                        .times = &times,
                                                        .now_ms = NOW_MS,
                                                        .covered_ns = follower.knowledge.covered_ns,
                                                        .is_caught_up = true});
}

static void change_after(int seconds, uint32_t number, enum name_state state)
{
    times.now_ns += seconds * NS_PER_S;
    views[number].state = state;
    views[number].is_missing = state == NAME_OFFLINE;
    survey();
}

static const char *text(void)
{
    survey();
    json_decref(body);
    body = alert_body(&request);
    return json_string_value(json_object_get(body, "text"));
}

static size_t size_of(const char *list)
{
    return json_array_size(json_object_get(body, list));
}

static void set_up(void)
{
    count = 0;
    body = NULL;
    times = (struct alert_times){
        .now_ns = NOW_MS * NS_PER_MS, .wait_ns = 30 * NS_PER_S, .interval_ns = 360 * NS_PER_S};
    follower = (struct alert_follower){.knowledge.covered_ns = times.now_ns - NS_PER_S};
    alert_names_init(&records, 1);
    alert_names_attach(&records, &follower);
    request = (struct alert_request){.group_name = "g",
                                     .node = "a",
                                     .names = &records,
                                     .knowledge = &follower.knowledge,
                                     .times = &times,
                                     .has_broker = true};
}

static void tear_down(void)
{
    alert_names_detach(&records, &follower);
    alert_names_free(&records);
    json_decref(body);
}

FIXTURE(.set_up = set_up, .tear_down = tear_down);
CASE("text");

TEST(site_is_named_only_if_nobody_is_left_there)
{
    add(1, "p", NAME_ONLINE, north);
    add(2, "p", NAME_OFFLINE, south);
    ck_assert_str_eq(text(), "g: 2 of 3 are missing. New: p2, p1.");
    add(2, "p", NAME_OFFLINE, south);
    add(1, "p", NAME_OFFLINE, north);
    report("p1", 5);
    ck_assert_str_eq(text(), "g: 5 of 6 are missing. New: all 4 with site=south, p5.");
    add(1, "p", NAME_ASLEEP, south);
    ck_assert_str_eq(text(), "g: 5 of 7 are missing. New: p5, p4, p3, p2. Still missing: p1.");
}

TEST(shared_version_hides_no_site)
{
    add(3, "p", NAME_OFFLINE, south);
    add(4, "p", NAME_OFFLINE, north);
    ck_assert_str_eq(text(), "g: 7 of 7 are missing. New: all 7 with version=1, all 4 with "
                             "site=north, all 3 with site=south.");
}

TEST(only_a_present_name_is_back)
{
    add(2, "p", NAME_ONLINE, NULL);
    add(1, "p", NAME_OFFLINE, NULL);
    views[2].is_missing = false;
    report("p0", 90);
    report("p1", 850);
    report("p2", 5);
    report("retired", 5);
    ck_assert_str_eq(text(),
                     "g: nobody is missing. Back: p1 after 14 min, p0 after 90 s. Forgotten: "
                     "retired. No longer expected: p2.");
    ck_assert_uint_eq(size_of("back"), 2);
}

TEST(returning_site_is_named)
{
    add(1, "p", NAME_ONLINE, north);
    add(4, "p", NAME_ONLINE, south);
    for (uint32_t i = 1; i < count; i++) {
        report(names[i], 990);
        set_absence(i, 990 - 10 * (int)i, i == 2 ? ABSENCE_UNKNOWN : ABSENCE_REBOOTED);
    }
    ck_assert_str_eq(text(),
                     "g: all 5 are there. Back: all 4 with site=south after 15 min (rebooted).");
    set_absence(2, 7200, ABSENCE_NETWORK);
    add(1, "p", NAME_OFFLINE, south);
    report("p5", 990);
    ck_assert_str_eq(text(), "g: 1 of 6 is missing. Back: 4 with site=south after 15 min to 2 h. "
                             "Still missing: p5.");
}

TEST(absence_without_a_beginning_gives_a_lower_bound)
{
    add(1, "p", NAME_ONLINE, north);
    add(3, "p", NAME_ONLINE, south);
    for (uint32_t i = 0; i < count; i++) {
        report(names[i], 990);
        set_absence(i, i == 3 ? 7200 : 900, ABSENCE_UNKNOWN);
    }
    entries[1].row.absences[0].began_earlier = true;
    add(1, "p", NAME_ONLINE, north);
    ck_assert_str_eq(text(), "g: all 5 are there. Back: all 3 with site=south after at least 15 "
                             "min, p0 after 15 min.");
}

TEST(each_absence_has_its_own_length)
{
    add(2, "p", NAME_ONLINE, NULL);
    report("p0", 900);
    survey();
    change_after(10, 0, NAME_OFFLINE);
    change_after(240, 0, NAME_ONLINE);
    set_absence(0, 241, ABSENCE_NETWORK);
    ck_assert_str_eq(text(), "g: all 2 are there. Back: p0. Was away: p0 for 4 min (network).");
    change_after(10, 0, NAME_OFFLINE);
    ck_assert_str_eq(text(), "g: 1 of 2 is missing. Keeps leaving: p0.");
    change_after(360, 0, NAME_OFFLINE);
    ck_assert_str_eq(text(), "g: 1 of 2 is missing. Keeps leaving: p0 (now missing for 6 min).");
}

TEST(muted_names_stay_in_sight)
{
    add(1, "p", NAME_ONLINE, NULL);
    add(1, "p", NAME_OFFLINE, NULL);
    report("p1", 900);
    views[1].is_missing = false;
    views[1].is_muted = views[1].is_excused = true;
    views[1].muted_since_ms = NOW_MS;
    ck_assert_str_eq(text(), "g: nobody is missing. 1 muted name is offline.");
    ck_assert(size_of("back") == 0 && json_integer_value(json_object_get(body, "muted")) == 1);
    views[1].muted_since_ms = NOW_MS - MS_PER_S * 86400 * 7;
    ck_assert_str_eq(text(),
                     "g: nobody is missing. 1 muted name is offline. Muted without an end: p1.");
    views[1].is_muted = views[1].is_excused = false;
    views[1].is_missing = true;
    ck_assert_str_eq(text(), "g: 1 of 2 is missing. No longer muted: p1.");
}

TEST(agent_names_the_limits_of_its_view)
{
    add(1, "p", NAME_ONLINE, NULL);
    add(1, "p", NAME_OFFLINE, NULL);
    request.has_broker = false;
    ck_assert_str_eq(text(),
                     "g: 1 of 2 is missing. a sees nobody, and may be cut off itself. New: p1.");
    request.blindness = "no link";
    ck_assert_str_eq(text(), "g: a cannot tell who is missing: no link.");
    request.has_broker = true;
    request.server = alert_server("mqtts://user@b.example:8883/path?token=secret");
    request.failure = alert_phrase("cannot connect: the user \"u\" is refused");
    ck_assert_str_eq(text(), "g: a cannot tell who is missing: no link. Broker b.example:8883: "
                             "cannot connect, the user 'u' is refused.");
    ck_assert_str_eq(alert_server("mqtt://[::1]:1883").text, "[::1]:1883");
    ck_assert(json_is_true(json_object_get(body, "blind")));
    ck_assert_uint_eq(size_of("gone"), 0);
}

TEST(still_missing_site_is_named)
{
    add(1, "p", NAME_ONLINE, north);
    add(3, "p", NAME_OFFLINE, south);
    add(1, "p", NAME_OFFLINE, NULL);
    for (uint32_t i = 1; i < count; i++) {
        report(names[i], 900);
    }
    ck_assert_str_eq(text(), "g: 4 of 5 are missing. Still missing: all 3 with site=south, p4.");
    request.test = "";
    ck_assert_str_eq(
        text(), "Test from a. g: 4 of 5 are missing. Still missing: all 3 with site=south, p4.");
    request.test = NULL;
    add(1, "p", NAME_OFFLINE, south);
    ck_assert_str_eq(text(),
                     "g: 5 of 6 are missing. New: p5. Still missing: 3 with site=south, p4.");
}

TEST(site_that_was_away_is_named)
{
    add(1, "p", NAME_ONLINE, north);
    add(4, "p", NAME_ONLINE, south);
    survey();
    for (uint32_t i = 1; i < count; i++) {
        change_after(i == 4 ? 60 : 0, i, NAME_OFFLINE);
    }
    for (uint32_t i = 1; i < count; i++) {
        change_after(0, i, NAME_ONLINE);
    }
    ck_assert_str_eq(text(), "g: all 5 are there. Was away: 3 with site=south for 60 s.");
}

TEST(name_with_a_pending_leave_is_not_back)
{
    add(2, "p", NAME_ONLINE, NULL);
    report("p0", 900);
    entries[0].observed.reason = NAME_LOST;
    ck_assert_str_eq(text(), "g: nobody is missing.");
    ck_assert_uint_eq(size_of("back"), 0);
}

TEST(name_in_its_grace_is_unheard)
{
    add(3, "p", NAME_ONLINE, NULL);
    add(1, "p", NAME_ASLEEP, NULL);
    for (uint32_t i = 1; i < count; i++) {
        entries[i].observed.missed_timeouts = 1;
        entries[i].observed.for_s = entries[i].row.for_s = i == 1 ? 0 : 100;
        entries[i].row.seen_ms = NOW_MS - 99 * MS_PER_S;
    }
    ck_assert_str_eq(text(), "g: 1 of 4 has not been heard yet.");
    entries[3].row.seen_ms -= MS_PER_S;
    views[0].is_station = false;
    entries[0].member.is_unheard = true;
    ck_assert_str_eq(text(), "g: 3 of 4 have not been heard yet.");
    ck_assert_int_eq(json_integer_value(json_object_get(body, "unheard")), 3);
    ck_assert_int_eq(json_integer_value(json_object_get(body, "missing")), 0);
    change_after(0, 2, NAME_OFFLINE);
    ck_assert_str_eq(text(), "g: 1 of 4 is missing. 2 of 4 have not been heard yet. New: p2.");
}

TEST(member_is_unheard_after_its_grace_while_it_is_asked)
{
    add(2, "m", NAME_ONLINE, NULL);
    views[0].is_station = false;
    entries[0].observed.is_present = entries[0].member.is_unheard = true;
    ck_assert_str_eq(text(), "g: all 2 are there.");
    entries[0].member.is_in_doubt = true;
    ck_assert_str_eq(text(), "g: 1 of 2 has not been heard yet.");
}

TEST(will_makes_no_name_heard)
{
    add(2, "p", NAME_ONLINE, NULL);
    views[0].is_station = false;
    entries[0].observed.reason = entries[1].observed.reason = NAME_LOST;
    entries[1].observed.for_s = 100;
    entries[1].observed.is_present = entries[1].observed.follows_report = true;
    ck_assert_str_eq(text(), "g: all 2 are there.");

    entries[0].member.was_lost_unheard = true;
    entries[1].observed.follows_report = false;
    ck_assert_str_eq(text(), "g: 2 of 2 have not been heard yet.");
}

TEST(pending_leave_counts_unless_it_is_orderly_or_muted)
{
    add(1, "p", NAME_ONLINE, NULL);
    entries[0].observed.reason = NAME_LOST;
    survey();
    ck_assert(records.has_pending_leave);
    ck_assert_int_eq(records.review_ns, times.now_ns + NS_PER_S);

    views[0].is_muted = true;
    survey();
    ck_assert(!records.has_pending_leave);
    views[0].is_muted = false;
    entries[0].observed.reason = NAME_LEFT;
    survey();
    ck_assert(!records.has_pending_leave);
}

TEST(unreported_blindness_follows_the_headline)
{
    add(2, "p", NAME_ONLINE, NULL);
    request.unreported_blind_ns = 130 * NS_PER_S;
    ck_assert_str_eq(text(), "g: all 2 are there. a could not reach the broker for 2 min.");
    request.has_broker = false;
    ck_assert_str_eq(text(), "g: all 2 are there. a was cut off for 2 min.");

    request.has_broker = true;
    change_after(0, 1, NAME_OFFLINE);
    ck_assert_str_eq(text(),
                     "g: 1 of 2 is missing. a could not reach the broker for 2 min. New: p1.");
    request.test = "";
    ck_assert_ptr_null(strstr(text(), "broker"));
}

TEST(alert_about_hosts_recalls_a_failing_command)
{
    add(2, "p", NAME_ONLINE, NULL);
    request.is_command_failing = true;
    ck_assert_str_eq(text(), "g: all 2 are there. The command was last reported as failing.");
    change_after(0, 1, NAME_OFFLINE);
    ck_assert_str_eq(text(),
                     "g: 1 of 2 is missing. The command was last reported as failing. New: p1.");
}

TEST(running_command_is_named_except_in_a_test_or_beside_its_failure)
{
    add(2, "p", NAME_ONLINE, NULL);
    request.command_host = "p1";
    ck_assert_str_eq(text(), "g: all 2 are there. The command runs on p1.");
    request.is_command_failing = true;
    ck_assert_ptr_null(strstr(text(), "runs on"));
    request.is_command_failing = false;
    request.test = "";
    ck_assert_ptr_null(strstr(text(), "runs on"));
}

TEST(alarm_about_the_broker_says_that_the_command_does_not_run)
{
    request.blindness = "no link";
    request.server = alert_server("mqtt://b.example");
    request.is_command_barred = true;
    ck_assert_str_eq(text(), "g: a cannot tell who is missing: no link. Broker b.example. "
                             "a does not run the command meanwhile.");
}

TEST(lists_and_text_are_bounded)
{
    static const char prefix[] = "üüüüüüüüüüüüüüüüüüüüüüüüü";
    add(200, prefix, NAME_ONLINE, NULL);
    add(600, prefix, NAME_OFFLINE, NULL);
    for (int i = 0; i < 400; i++) {
        report(names[i], 500);
        report(names[i] + 2, 500);
    }
    const char *line = text();
    ck_assert_uint_le(strlen(line), ALERT_TEXT_MAX_BYTES);
    ck_assert_ptr_nonnull(strstr(line, " more. Back: ü"));
    ck_assert_ptr_nonnull(strstr(line, " more. Forgotten: ü"));
    ck_assert_ptr_nonnull(strstr(line, " more. Still missing: "));
    ck_assert(size_of("names") == 100 && size_of("gone") == 100 && size_of("back") == 100);
    ck_assert_str_eq(json_string_value(json_array_get(json_object_get(body, "names"), 99)),
                     names[700]);
}

TEST(names_and_tags_add_no_markup)
{
    add(3, "p", NAME_OFFLINE, "{\"tags\":{\"*a*\":\"<!here>\\n\\u2028\\u0085\\u202e`\\\\n\"}}");
    add(1, "@all [x](http://y) _z_ #c&", NAME_OFFLINE, NULL);
    add(1, "Küche_a-b.c:", NAME_OFFLINE, NULL);
    ck_assert_str_eq(text(), "g: 5 of 5 are missing. New: all 3 with ?a?=??here???????n, "
                             "Küche_a-b.c:4, ?all ?x?(http?//y) ?z? ?c?3.");
}

TEST(default_name_of_a_job_is_readable_and_mentions_nobody)
{
    static const char *const names[] = {"vm@job", "vm@job-2", "vm@allocator", "vm@jo~1234abcd"};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        ck_assert_str_eq(alert_word(names[i]).text, names[i]);
    }
    ck_assert_str_eq(alert_word("@ann a @bob a-@cy a@ ~a~ a~~b").text,
                     "?ann a ?bob a-?cy a? ?a? a??b");
    ck_assert_str_eq(alert_word("a@everyone2 a@Here a@all-2 a@channel a@room").text,
                     "a?everyone2 a?Here a?all-2 a?channel a?room");
}

TEST(letters_outside_ascii_are_letters)
{
    static const char *const words[] = {"Küche_Öfen", "café_1", "насос_7:б", "厨房_炉"};
    for (size_t i = 0; i < sizeof words / sizeof *words; i++) {
        ck_assert_str_eq(alert_word(words[i]).text, words[i]);
    }
    ck_assert_str_eq(alert_word("«_é_» a×_b、_c é_").text, "«?é?» a×?b、?c é?");
    ck_assert_str_eq(alert_word("\xc3_x_\xc3").text, "??x??");
}
