// SPDX-License-Identifier: MIT
// The directory of a group: who is in it, what of it changes, who is forgotten, and what readers
// and name servers get of it.
#include "directory/hosts_block.h"
#include "directory/render.h"
#include "harness/test.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define DAY_MS INT64_C(86400000)

static struct directory *directory;
static int64_t clock_ms;

static void set_up(void)
{
    clock_ms = INT64_C(1700000000000);
    directory = directory_new();
    ck_assert_ptr_nonnull(directory);
    ck_assert(directory_set_self(directory, "me", "{\"ip\":\"10.0.0.9\"}", clock_ms));
}

static void tear_down(void)
{
    directory_free(directory);
}

static bool tell(const char *name, bool here, const char *ip)
{
    const struct actor_event peer = {.type = ACTOR_EVENT_PEER,
                                     .member = name,
                                     .here = here,
                                     .ip = ip,
                                     .uuid = name,
                                     .addresses = "[]",
                                     .tags = "{}",
                                     .since_ms = clock_ms++};
    return directory_update_peer(directory, &peer);
}

static bool tell_uuid(const char *name, const char *uuid)
{
    const struct actor_event peer = {.type = ACTOR_EVENT_PEER,
                                     .member = name,
                                     .here = true,
                                     .ip = "10.0.0.1",
                                     .uuid = uuid,
                                     .addresses = "[\"10.0.0.1\"]",
                                     .tags = "{\"k\":\"t\"}",
                                     .since_ms = clock_ms++};
    return directory_update_peer(directory, &peer);
}

// "NAME IP +" for each node, with a - if it is away.
static const char *list(void)
{
    static char text[1024];
    size_t used = 0;
    text[0] = '\0';
    for (size_t i = 0; i < directory->count; i++) {
        const struct directory_node *node = directory->nodes[i];
        used += (size_t)snprintf(text + used, sizeof text - used, "%s%s %s %c", i > 0 ? ", " : "",
                                 node->name, node->ip, node->available ? '+' : '-');
    }
    return text;
}

// --- Who is there --------------------------------------------------------------------------------

FIXTURE(.set_up = set_up, .tear_down = tear_down);
CASE("directory");

TEST(who_goes_stays_with_its_address)
{
    ck_assert(tell("b", true, "10.0.0.2"));
    ck_assert(tell("a", true, "10.0.0.1"));
    ck_assert_str_eq(list(), "a 10.0.0.1 +, b 10.0.0.2 +");
    ck_assert(tell("b", false, NULL));
    ck_assert_str_eq(list(), "a 10.0.0.1 +, b 10.0.0.2 -");
    ck_assert(tell("b", true, NULL)); // before it has announced anything
    ck_assert_str_eq(list(), "a 10.0.0.1 +, b 10.0.0.2 +");
}

TEST(only_what_readers_see_is_a_change)
{
    ck_assert(tell("a", true, "10.0.0.1"));
    ck_assert(!tell("a", true, "10.0.0.1"));
    ck_assert(tell("a", true, "10.0.0.2"));
    ck_assert(directory_set_link(directory, true));
    ck_assert(!directory_set_link(directory, true));
    ck_assert(!directory_set_self(directory, "me", "{\"ip\":\"10.0.0.9\",\"version\":\"1\"}", 1));
    ck_assert(directory_set_self(directory, "me", "{}", 1));
}

TEST(it_is_since_then_that_it_is_there_whatever_its_address)
{
    tell("a", true, "10.0.0.1");
    int64_t since_ms = directory->nodes[0]->since_ms;
    tell("a", true, "10.0.0.2");
    ck_assert_int_eq(directory->nodes[0]->since_ms, since_ms);
    tell("a", false, "10.0.0.2");
    ck_assert_int_gt(directory->nodes[0]->since_ms, since_ms);
}

TEST(one_that_has_another_name_is_the_same_by_its_identifier)
{
    tell_uuid("old", "u");
    tell("old", false, NULL);
    ck_assert_str_eq(directory->nodes[0]->uuid, "u");
    tell_uuid("new", "u");
    ck_assert_str_eq(list(), "new 10.0.0.1 +");
    tell_uuid("twin", "u"); // both are there
    ck_assert_str_eq(list(), "new 10.0.0.1 +, twin 10.0.0.1 +");
}

TEST(of_too_many_who_was_away_longest_makes_room)
{
    char name[16];
    for (int i = 0; i < DIRECTORY_MAX; i++) {
        snprintf(name, sizeof name, "n%04d", i);
        tell(name, true, "10.0.0.1");
    }
    ck_assert(!tell("late", true, "10.0.0.1"));
    tell("n0007", false, NULL);
    tell("n0003", false, NULL);
    ck_assert(tell("late", true, "10.0.0.1"));
    ck_assert_uint_eq(directory->count, DIRECTORY_MAX);
    ck_assert_ptr_null(directory_find(directory, "n0007"));
    ck_assert_ptr_nonnull(directory_find(directory, "n0003"));
}

TEST(who_was_away_for_long_is_forgotten)
{
    tell("a", true, "10.0.0.1");
    tell("b", true, "10.0.0.2");
    ck_assert_int_eq(directory_forget_due_ms(directory, DAY_MS), INT64_MAX);
    int64_t left_ms = clock_ms;
    tell("a", false, NULL);
    ck_assert_int_eq(directory_forget_due_ms(directory, DAY_MS), left_ms + DAY_MS);
    ck_assert(!directory_forget(directory, left_ms + DAY_MS - 1, DAY_MS));
    ck_assert(directory_forget(directory, left_ms + DAY_MS, DAY_MS));
    ck_assert_str_eq(list(), "b 10.0.0.2 +");
}

// --- Nodes without an actord ---------------------------------------------------------------------

static bool hear(const char *uuid, const char *ip, int64_t at_ms)
{
    return directory_touch_legacy(directory, uuid, ip, clock_ms++, at_ms);
}

TEST(a_stranger_is_listed_and_says_nothing_of_members)
{
    tell_uuid("a", "u");
    ck_assert(!hear("u", "6.6.6.6", 1));
    ck_assert(!hear("a", "6.6.6.6", 1));
    ck_assert(!hear("me", "6.6.6.6", 1));
    ck_assert(directory_add_legacy(directory, "old", "10.0.0.3", clock_ms));
    ck_assert_str_eq(list(), "a 10.0.0.1 +, old 10.0.0.3 -");
    ck_assert(hear("old", NULL, 1));
    ck_assert(!hear("old", NULL, 2));
    ck_assert_str_eq(list(), "a 10.0.0.1 +, old 10.0.0.3 +");
    tell_uuid("fresh", "old"); // it has an actord now
    ck_assert_str_eq(list(), "a 10.0.0.1 +, fresh 10.0.0.1 +");
}

TEST(a_stranger_cannot_say_where_a_member_will_be)
{
    hear("a", "6.6.6.6", 1);
    tell("a", true, NULL); // it has announced nothing yet
    ck_assert_str_eq(list(), "a  +");
}

TEST(a_stranger_that_is_silent_is_missed)
{
    tell("a", true, "10.0.0.1");
    ck_assert_int_eq(directory_legacy_due_ms(directory, 50), INT64_MAX);
    hear("old", "10.0.0.3", 100);
    hear("new", "10.0.0.4", 120);
    ck_assert_int_eq(directory_legacy_due_ms(directory, 50), 150);
    ck_assert(!directory_expire_legacy(directory, clock_ms, 149, 50));
    ck_assert(directory_expire_legacy(directory, clock_ms, 150, 50));
    ck_assert_str_eq(list(), "a 10.0.0.1 +, new 10.0.0.4 +, old 10.0.0.3 -");
}

TEST(strangers_take_no_place_of_members)
{
    char name[16];
    tell("a", true, "10.0.0.1");
    tell("a", false, NULL);
    for (int i = 0; i < DIRECTORY_MAX + 10; i++) {
        snprintf(name, sizeof name, "s%04d", i);
        hear(name, "10.0.0.2", i);
    }
    ck_assert_uint_eq(directory->count, 1 + DIRECTORY_LEGACY_MAX);
    ck_assert_ptr_nonnull(directory_find(directory, "a"));
    directory_expire_legacy(directory, clock_ms, 10, 7);
    ck_assert(hear("late", "10.0.0.2", 11));
    ck_assert_ptr_null(directory_find(directory, "s0000"));
    ck_assert_uint_eq(directory->count, 1 + DIRECTORY_LEGACY_MAX);
}

// --- After a restart -----------------------------------------------------------------------------

static bool take_over(const char *json)
{
    json_t *node = json_loads(json, 0, NULL);
    ck_assert_ptr_nonnull(node);
    bool has_changed = directory_restore(directory, node);
    json_decref(node);
    return has_changed;
}

#define OLD(name, uuid, ip, available)                                             \
    "{\"name\":\"" name "\",\"uuid\":\"" uuid "\",\"ip\":" ip ",\"addresses\":[]," \
    "\"tags\":{},\"available\":" available ",\"since\":\"2023-11-14T22:13:20.005Z\"}"

TEST(a_restart_forgets_nobody)
{
    ck_assert(take_over(OLD("a", "a", "\"10.0.0.1\"", "true")));
    ck_assert(take_over(OLD("b", "b", "\"10.0.0.2\"", "false")));
    ck_assert(take_over(OLD("c", "c", "null", "true")));
    ck_assert_int_eq(directory->nodes[0]->since_ms, INT64_C(1700000000005));
    tell("a", true, "10.0.0.1");
    ck_assert_str_eq(list(), "a 10.0.0.1 +, b 10.0.0.2 -, c  +");
    ck_assert(directory_expire_unconfirmed(directory, clock_ms));
    ck_assert_str_eq(list(), "a 10.0.0.1 +, b 10.0.0.2 -, c  -");
    ck_assert(!directory_expire_unconfirmed(directory, clock_ms));
}

static bool call(const char *uuid, const char *ip)
{
    return directory_touch_caller(directory, uuid, ip, clock_ms++, 1);
}

static bool has_host(const char *line)
{
    char *hosts = render_hosts(directory);
    bool has_line = strstr(hosts, line) != NULL;
    free(hosts);
    return has_line;
}

TEST(only_a_listed_caller_enters_the_hosts_file)
{
    directory_set_external(directory, NULL,
                           json_pack("{s:s, s:s, s:s}", "old", "10.0.0.3:8000", "six",
                                     "[2001:db8::1]:80", "bare", "2001:db8::2"));
    ck_assert(call("bank", "10.6.6.6"));
    ck_assert(!call("old", "10.0.0.33"));
    ck_assert(call("old", "10.0.0.3") && call("six", "2001:db8::1") && call("bare", "2001:db8::2"));
    ck_assert(!call("old", "10.6.6.6"));
    ck_assert(!has_host("10.6.6.6"));
    ck_assert(has_host("10.0.0.3 old\n") && has_host("::1 six\n") && has_host("::2 bare\n"));
}

TEST(a_restart_makes_no_member_of_a_caller)
{
    ck_assert(call("bank", "10.6.6.6"));
    char *stored = strdup(directory->nodes[0]->json);
    directory_expire_legacy(directory, clock_ms, 100, 1);
    directory_forget(directory, clock_ms, 0);
    ck_assert(take_over(stored));
    free(stored);
    ck_assert_str_eq(list(), "bank 10.6.6.6 +");
    ck_assert(!has_host("bank"));
}

TEST(a_caller_cannot_take_a_member_of_the_previous_run)
{
    ck_assert(take_over(OLD("a", "u", "\"10.0.0.1\"", "true")));
    ck_assert(take_over(OLD("b", "b", "\"10.0.0.2\"", "true")));
    ck_assert(!call("a", "10.0.0.1") && !call("u", "10.0.0.1") && !call("b", "10.6.6.6"));
    ck_assert(has_host("10.0.0.1 a\n10.0.0.2 b\n"));
    ck_assert(call("b", "10.0.0.2")); // as release 0.2.0 has stored a caller
}

#define BARE(name, addresses, since)                                                               \
    "{\"name\":" name ",\"uuid\":\"u\",\"addresses\":" addresses ",\"tags\":{},\"since\":\"" since \
    "\"}"

static const char *const no_nodes[] = {
    "{}",
    "[]",
    OLD("", "u", "null", "true"),
    OLD("a", "", "null", "true"),
    OLD("me", "u", "null", "true"),
    OLD("a", "me", "null", "true"),
    OLD("0123456789012345678901234567890123456789012345678901234567890123+", "u", "null", "true"),
    BARE("\"a\"", "[]", "yesterday"),
    BARE("\"a\"", "{}", "2023-11-14T22:13:20Z"),
    BARE("5", "[]", "2023-11-14T22:13:20Z"),
};

TEST(what_is_no_node_is_not_taken_over, .loops = sizeof no_nodes / sizeof *no_nodes)
{
    ck_assert(!take_over(no_nodes[_i]));
    ck_assert_uint_eq(directory->count, 0);
}

TEST(what_is_known_by_now_counts_more_than_what_was_written)
{
    tell("a", true, "10.0.0.1");
    ck_assert(!take_over(OLD("a", "a", "\"10.0.0.7\"", "false")));
    ck_assert_str_eq(list(), "a 10.0.0.1 +");
    ck_assert(take_over(OLD("b", "mine", "\"10.0.0.7\"", "true")));
    directory_set_self(directory, "me", "{\"uuid\":\"mine\"}", clock_ms);
    ck_assert_str_eq(list(), "a 10.0.0.1 +");
}

// --- For readers ---------------------------------------------------------------------------------

TEST(the_sheet_has_all_of_them)
{
    tell_uuid("a\"", "u");
    directory_set_link(directory, true);
    char *text = render_peers(directory, "g \"written\": \"", 1700000000005);
    json_t *sheet = json_loads(text, JSON_REJECT_DUPLICATES, NULL);
    json_t *peers = json_object_get(sheet, "peers"), *a = json_array_get(peers, 1);
    ck_assert_msg(json_array_size(peers) == 2, "%s", text);
    ck_assert_str_eq(json_string_value(json_object_get(sheet, "self")), "me");
    ck_assert_str_eq(json_string_value(json_object_get(sheet, "link")), "up");
    ck_assert_str_eq(json_string_value(json_object_get(sheet, "written")),
                     "2023-11-14T22:13:20.005Z");
    ck_assert_str_eq(json_string_value(json_object_get(a, "name")), "a\"");
    ck_assert_str_eq(json_string_value(json_object_get(a, "ip")), "10.0.0.1");
    ck_assert_str_eq(json_string_value(json_object_get(json_object_get(a, "tags"), "k")), "t");
    ck_assert(json_is_true(json_object_get(a, "available")));
    json_decref(sheet);
    free(text);
}

TEST(two_sheets_are_equal_but_for_the_time)
{
    char *first = render_peers(directory, "g \"written\": \"", 5);
    char *later = render_peers(directory, "g \"written\": \"", 7);
    ck_assert_str_ne(first, later);
    ck_assert(render_is_equal(first, later));
    tell("a", true, NULL);
    free(later);
    later = render_peers(directory, "g \"written\": \"", 7);
    ck_assert(!render_is_equal(first, later));
    ck_assert(render_is_equal("10.0.0.1 a\n", "10.0.0.1 a\n"));
    ck_assert(!render_is_equal("10.0.0.1 a\n", "10.0.0.1 b\n"));
    free(first);
    free(later);
}

// Names and addresses come from strangers.
static const struct {
    const char *name, *ip;
    bool is_host;
} hosts[] = {
    {"gw-03.example", "10.0.0.1", true},
    {"7up", "fd00::1", true},
    {"A", "223.255.255.255", true},
    {"a b", "10.0.0.1", false},
    {"a_b", "10.0.0.1", false},
    {"-a", "10.0.0.1", false},
    {"a-", "10.0.0.1", false},
    {"a-.b", "10.0.0.1", false},
    {"a..b", "10.0.0.1", false},
    {".a", "10.0.0.1", false},
    {"a.", "10.0.0.1", false},
    {"10.0.0.7", "10.0.0.1", false},
    {"LocalHost", "10.0.0.1", false},
    {"caf\xc3\xa9", "10.0.0.1", false},
    {"a", "127.0.0.1", false},
    {"a", "0.0.0.0", false},
    {"a", "169.254.7.7", false},
    {"a", "224.0.0.1", false},
    {"a", "255.255.255.255", false},
    {"a", "::1", false},
    {"a", "::", false},
    {"a", "fe80::1", false},
    {"a", "ff02::1", false},
    {"a", "::ffff:127.0.0.1", false},
    {"a", NULL, false},
};

TEST(a_name_server_gets_hosts_alone, .loops = sizeof hosts / sizeof *hosts)
{
    char line[128] = "10.0.0.9 me\n";
    size_t used = strlen(line);
    tell(hosts[_i].name, true, hosts[_i].ip);
    if (hosts[_i].is_host) {
        snprintf(line + used, sizeof line - used, "%s %s\n", hosts[_i].ip, hosts[_i].name);
    }
    char *text = render_hosts(directory);
    ck_assert_str_eq(text, line);
    free(text);
    tell(hosts[_i].name, false, NULL);
    text = render_hosts(directory);
    ck_assert_str_eq(text, "10.0.0.9 me\n");
    free(text);
}

#define BEGIN "# BEGIN actord group g\n"
#define END "# END actord group g\n"
#define BLOCK BEGIN "10.0.0.1 a\n" END
#define OTHER_BLOCK "# BEGIN actord group g2\n10.0.0.2 b\n# END actord group g2\n"

// Member a is present, and member b is known but away.
static const struct {
    const char *before, *after;
} hosts_files[] = {
    {"", BLOCK},
    {"127.0.1.1 a\n10.0.0.9 nas", "127.0.1.1 a\n10.0.0.9 nas\n" BLOCK},
    {"10.0.0.7 a\n10.0.0.2 b\n10.0.0.3 bb\n", "10.0.0.3 bb\n" BLOCK},
    {"10.0.0.2\tb\n10.0.0.2 b alias\n", "10.0.0.2\tb\n10.0.0.2 b alias\n" BLOCK},
    {"# x\n" BEGIN "10.0.0.5 old\n# note\n" END "10.0.0.9 nas",
     "# x\n" BLOCK "# note\n10.0.0.9 nas"},
    {BEGIN "10.0.0.1 a\n10.0.0.9 nas\n", BLOCK "10.0.0.9 nas\n"},
    {"# BEGIN actord group g\r\n10.0.0.5 old\r\n# END actord group g\r\n", BLOCK},
    {OTHER_BLOCK, OTHER_BLOCK BLOCK},
};

TEST(a_hosts_file_keeps_foreign_lines, .loops = sizeof hosts_files / sizeof *hosts_files)
{
    static const char update[] = BLOCK "a\nb\n";
    char *once = hosts_block_apply(hosts_files[_i].before, update);
    char *twice = hosts_block_apply(once, update);
    ck_assert_str_eq(once, hosts_files[_i].after);
    ck_assert_str_eq(twice, once);
    free(once);
    free(twice);
}

TEST(only_recently_lost_members_are_restored)
{
    static const char *const names[] = {"early", "late", "stopped"};
    for (int i = 0; i < 3; i++) {
        tell(names[i], true, "10.0.0.1");
    }
    int64_t since_ms = directory_find(directory, "late")->since_ms;
    directory_note_lost(directory, "early", 999);
    directory_note_lost(directory, "late", 1000);
    for (int i = 0; i < 3; i++) {
        tell(names[i], false, NULL);
    }

    ck_assert(directory_restore_lost(directory, 1000));
    for (int i = 0; i < 3; i++) {
        ck_assert_int_eq(directory_find(directory, names[i])->available, i == 1);
    }
    ck_assert_int_eq(directory_find(directory, "late")->since_ms, since_ms);

    ck_assert(directory_expire_unconfirmed(directory, clock_ms));
    ck_assert(!directory_restore_lost(directory, 1000));
    ck_assert(!directory_find(directory, "late")->available);
}
