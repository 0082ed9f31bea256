// SPDX-License-Identifier: MIT
// Tests the directory, which lists a group's present and former nodes with their addresses: how it
// is updated, limited and restored, and how it is exported as JSON and as a hosts file.
//
// Besides members, the directory lists legacy nodes, which do not run actord. A caller is a legacy
// node that is known from an unauthenticated HTTP request. Each test starts with a directory that
// has only this node, "me" at 10.0.0.9.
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

// Applies a `peer` event, with the name as the UUID. Like the other updates, returns whether the
// directory has changed for its readers.
static bool update_peer(const char *name, bool here, const char *ip)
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

static bool update_peer_with_uuid(const char *name, const char *uuid)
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

// Lists the other nodes, each as "NAME IP +" if it is available, and as "NAME IP -" if it is
// absent.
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

// --- Members -------------------------------------------------------------------------------------

FIXTURE(.set_up = set_up, .tear_down = tear_down);
CASE("directory");

TEST(absent_member_stays_listed_with_its_address)
{
    ck_assert(update_peer("b", true, "10.0.0.2"));
    ck_assert(update_peer("a", true, "10.0.0.1"));
    ck_assert_str_eq(list(), "a 10.0.0.1 +, b 10.0.0.2 +");
    ck_assert(update_peer("b", false, NULL));
    ck_assert_str_eq(list(), "a 10.0.0.1 +, b 10.0.0.2 -");
    ck_assert(update_peer("b", true, NULL)); // it has not sent its address yet
    ck_assert_str_eq(list(), "a 10.0.0.1 +, b 10.0.0.2 +");
}

TEST(update_reports_a_change_only_if_readers_see_one)
{
    ck_assert(update_peer("a", true, "10.0.0.1"));
    ck_assert(!update_peer("a", true, "10.0.0.1"));
    ck_assert(update_peer("a", true, "10.0.0.2"));
    ck_assert(directory_set_link(directory, true));
    ck_assert(!directory_set_link(directory, true));
    ck_assert(!directory_set_self(directory, "me", "{\"ip\":\"10.0.0.9\",\"version\":\"1\"}", 1));
    ck_assert(directory_set_self(directory, "me", "{}", 1));
}

TEST(since_time_changes_with_presence_but_not_with_the_address)
{
    update_peer("a", true, "10.0.0.1");
    int64_t since_ms = directory->nodes[0]->since_ms;
    update_peer("a", true, "10.0.0.2");
    ck_assert_int_eq(directory->nodes[0]->since_ms, since_ms);
    update_peer("a", false, "10.0.0.2");
    ck_assert_int_gt(directory->nodes[0]->since_ms, since_ms);
}

TEST(renamed_member_replaces_the_absent_entry_with_its_uuid)
{
    update_peer_with_uuid("old", "u");
    update_peer("old", false, NULL);
    ck_assert_str_eq(directory->nodes[0]->uuid, "u");
    update_peer_with_uuid("new", "u");
    ck_assert_str_eq(list(), "new 10.0.0.1 +");
    update_peer_with_uuid("twin", "u"); // both names are present, so both stay
    ck_assert_str_eq(list(), "new 10.0.0.1 +, twin 10.0.0.1 +");
}

TEST(full_directory_evicts_the_longest_absent_node)
{
    char name[16];
    for (int i = 0; i < DIRECTORY_MAX; i++) {
        snprintf(name, sizeof name, "n%04d", i);
        update_peer(name, true, "10.0.0.1");
    }
    ck_assert(!update_peer("late", true, "10.0.0.1"));
    update_peer("n0007", false, NULL);
    update_peer("n0003", false, NULL);
    ck_assert(update_peer("late", true, "10.0.0.1"));
    ck_assert_uint_eq(directory->count, DIRECTORY_MAX);
    ck_assert_ptr_null(directory_find(directory, "n0007"));
    ck_assert_ptr_nonnull(directory_find(directory, "n0003"));
}

TEST(long_absent_node_is_forgotten)
{
    update_peer("a", true, "10.0.0.1");
    update_peer("b", true, "10.0.0.2");
    ck_assert_int_eq(directory_forget_due_ms(directory, DAY_MS), INT64_MAX);
    int64_t left_ms = clock_ms;
    update_peer("a", false, NULL);
    ck_assert_int_eq(directory_forget_due_ms(directory, DAY_MS), left_ms + DAY_MS);
    ck_assert(!directory_forget(directory, left_ms + DAY_MS - 1, DAY_MS));
    ck_assert(directory_forget(directory, left_ms + DAY_MS, DAY_MS));
    ck_assert_str_eq(list(), "b 10.0.0.2 +");
}

// --- Legacy nodes --------------------------------------------------------------------------------

static bool touch_legacy(const char *uuid, const char *ip, int64_t at_ms)
{
    return directory_touch_legacy(directory, uuid, ip, clock_ms++, at_ms);
}

TEST(legacy_node_is_listed_but_cannot_overwrite_a_member)
{
    update_peer_with_uuid("a", "u");
    ck_assert(!touch_legacy("u", "6.6.6.6", 1));
    ck_assert(!touch_legacy("a", "6.6.6.6", 1));
    ck_assert(!touch_legacy("me", "6.6.6.6", 1));
    ck_assert(directory_add_legacy(directory, "old", "10.0.0.3", clock_ms));
    ck_assert_str_eq(list(), "a 10.0.0.1 +, old 10.0.0.3 -");
    ck_assert(touch_legacy("old", NULL, 1));
    ck_assert(!touch_legacy("old", NULL, 2));
    ck_assert_str_eq(list(), "a 10.0.0.1 +, old 10.0.0.3 +");
    update_peer_with_uuid("fresh", "old"); // the node now runs actord
    ck_assert_str_eq(list(), "a 10.0.0.1 +, fresh 10.0.0.1 +");
}

TEST(member_does_not_inherit_the_address_of_a_legacy_node)
{
    touch_legacy("a", "6.6.6.6", 1);
    update_peer("a", true, NULL); // the member has not sent its address yet
    ck_assert_str_eq(list(), "a  +");
}

TEST(silent_legacy_node_becomes_absent)
{
    update_peer("a", true, "10.0.0.1");
    ck_assert_int_eq(directory_legacy_due_ms(directory, 50), INT64_MAX);
    touch_legacy("old", "10.0.0.3", 100);
    touch_legacy("new", "10.0.0.4", 120);
    ck_assert_int_eq(directory_legacy_due_ms(directory, 50), 150);
    ck_assert(!directory_expire_legacy(directory, clock_ms, 149, 50));
    ck_assert(directory_expire_legacy(directory, clock_ms, 150, 50));
    ck_assert_str_eq(list(), "a 10.0.0.1 +, new 10.0.0.4 +, old 10.0.0.3 -");
}

TEST(legacy_nodes_are_limited_and_never_evict_a_member)
{
    char name[16];
    update_peer("a", true, "10.0.0.1");
    update_peer("a", false, NULL);
    for (int i = 0; i < DIRECTORY_MAX + 10; i++) {
        snprintf(name, sizeof name, "s%04d", i);
        touch_legacy(name, "10.0.0.2", i);
    }
    ck_assert_uint_eq(directory->count, 1 + DIRECTORY_LEGACY_MAX);
    ck_assert_ptr_nonnull(directory_find(directory, "a"));
    directory_expire_legacy(directory, clock_ms, 10, 7);
    ck_assert(touch_legacy("late", "10.0.0.2", 11));
    ck_assert_ptr_null(directory_find(directory, "s0000"));
    ck_assert_uint_eq(directory->count, 1 + DIRECTORY_LEGACY_MAX);
}

// --- After a restart -----------------------------------------------------------------------------

static bool restore(const char *json)
{
    json_t *node = json_loads(json, 0, NULL);
    ck_assert_ptr_nonnull(node);
    bool has_changed = directory_restore(directory, node);
    json_decref(node);
    return has_changed;
}

#define SAVED_NODE(name, uuid, ip, available)                                      \
    "{\"name\":\"" name "\",\"uuid\":\"" uuid "\",\"ip\":" ip ",\"addresses\":[]," \
    "\"tags\":{},\"available\":" available ",\"since\":\"2023-11-14T22:13:20.005Z\"}"

TEST(restored_nodes_stay_listed_and_become_absent_unless_confirmed)
{
    ck_assert(restore(SAVED_NODE("a", "a", "\"10.0.0.1\"", "true")));
    ck_assert(restore(SAVED_NODE("b", "b", "\"10.0.0.2\"", "false")));
    ck_assert(restore(SAVED_NODE("c", "c", "null", "true")));
    ck_assert_int_eq(directory->nodes[0]->since_ms, INT64_C(1700000000005));
    update_peer("a", true, "10.0.0.1");
    ck_assert_str_eq(list(), "a 10.0.0.1 +, b 10.0.0.2 -, c  +");
    ck_assert(directory_expire_unconfirmed(directory, clock_ms));
    ck_assert_str_eq(list(), "a 10.0.0.1 +, b 10.0.0.2 -, c  -");
    ck_assert(!directory_expire_unconfirmed(directory, clock_ms));
}

static bool touch_caller(const char *uuid, const char *ip)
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
    ck_assert(touch_caller("bank", "10.6.6.6"));
    ck_assert(!touch_caller("old", "10.0.0.33"));
    ck_assert(touch_caller("old", "10.0.0.3") && touch_caller("six", "2001:db8::1") &&
              touch_caller("bare", "2001:db8::2"));
    ck_assert(!touch_caller("old", "10.6.6.6"));
    ck_assert(!has_host("10.6.6.6"));
    ck_assert(has_host("10.0.0.3 old\n") && has_host("::1 six\n") && has_host("::2 bare\n"));
}

TEST(restored_caller_stays_out_of_the_hosts_file)
{
    ck_assert(touch_caller("bank", "10.6.6.6"));
    char *stored = strdup(directory->nodes[0]->json);
    directory_expire_legacy(directory, clock_ms, 100, 1);
    directory_forget(directory, clock_ms, 0);
    ck_assert(restore(stored));
    free(stored);
    ck_assert_str_eq(list(), "bank 10.6.6.6 +");
    ck_assert(!has_host("bank"));
}

TEST(caller_cannot_overwrite_a_restored_member)
{
    ck_assert(restore(SAVED_NODE("a", "u", "\"10.0.0.1\"", "true")));
    ck_assert(restore(SAVED_NODE("b", "b", "\"10.0.0.2\"", "true")));
    ck_assert(!touch_caller("a", "10.0.0.1") && !touch_caller("u", "10.0.0.1") &&
              !touch_caller("b", "10.6.6.6"));
    ck_assert(has_host("10.0.0.1 a\n10.0.0.2 b\n"));
    ck_assert(touch_caller("b", "10.0.0.2")); // as release 0.2.0 has stored a caller
}

#define BARE_NODE(name, addresses, since)                                                          \
    "{\"name\":" name ",\"uuid\":\"u\",\"addresses\":" addresses ",\"tags\":{},\"since\":\"" since \
    "\"}"

static const char *const invalid_nodes[] = {
    "{}",
    "[]",
    SAVED_NODE("", "u", "null", "true"),
    SAVED_NODE("a", "", "null", "true"),
    SAVED_NODE("me", "u", "null", "true"),
    SAVED_NODE("a", "me", "null", "true"),
    SAVED_NODE("0123456789012345678901234567890123456789012345678901234567890123+", "u", "null",
               "true"),
    BARE_NODE("\"a\"", "[]", "yesterday"),
    BARE_NODE("\"a\"", "{}", "2023-11-14T22:13:20Z"),
    BARE_NODE("5", "[]", "2023-11-14T22:13:20Z"),
};

TEST(invalid_saved_entry_is_not_restored, .loops = sizeof invalid_nodes / sizeof *invalid_nodes)
{
    ck_assert(!restore(invalid_nodes[_i]));
    ck_assert_uint_eq(directory->count, 0);
}

TEST(current_information_overrides_a_saved_entry)
{
    update_peer("a", true, "10.0.0.1");
    ck_assert(!restore(SAVED_NODE("a", "a", "\"10.0.0.7\"", "false")));
    ck_assert_str_eq(list(), "a 10.0.0.1 +");
    ck_assert(restore(SAVED_NODE("b", "mine", "\"10.0.0.7\"", "true")));
    directory_set_self(directory, "me", "{\"uuid\":\"mine\"}", clock_ms);
    ck_assert_str_eq(list(), "a 10.0.0.1 +");
}

// --- Exports -------------------------------------------------------------------------------------

TEST(json_export_lists_this_node_and_its_peers)
{
    update_peer_with_uuid("a\"", "u");
    directory_set_link(directory, true);
    char *text = render_peers(directory, "g \"written\": \"", 1700000000005);
    json_t *document = json_loads(text, JSON_REJECT_DUPLICATES, NULL);
    json_t *peers = json_object_get(document, "peers"), *a = json_array_get(peers, 1);
    ck_assert_msg(json_array_size(peers) == 2, "%s", text);
    ck_assert_str_eq(json_string_value(json_object_get(document, "self")), "me");
    ck_assert_str_eq(json_string_value(json_object_get(document, "link")), "up");
    ck_assert_str_eq(json_string_value(json_object_get(document, "written")),
                     "2023-11-14T22:13:20.005Z");
    ck_assert_str_eq(json_string_value(json_object_get(a, "name")), "a\"");
    ck_assert_str_eq(json_string_value(json_object_get(a, "ip")), "10.0.0.1");
    ck_assert_str_eq(json_string_value(json_object_get(json_object_get(a, "tags"), "k")), "t");
    ck_assert(json_is_true(json_object_get(a, "available")));
    json_decref(document);
    free(text);
}

TEST(comparison_of_exports_ignores_the_time_of_writing)
{
    char *first = render_peers(directory, "g \"written\": \"", 5);
    char *later = render_peers(directory, "g \"written\": \"", 7);
    ck_assert_str_ne(first, later);
    ck_assert(render_is_equal(first, later));
    update_peer("a", true, NULL);
    free(later);
    later = render_peers(directory, "g \"written\": \"", 7);
    ck_assert(!render_is_equal(first, later));
    ck_assert(render_is_equal("10.0.0.1 a\n", "10.0.0.1 a\n"));
    ck_assert(!render_is_equal("10.0.0.1 a\n", "10.0.0.1 b\n"));
    free(first);
    free(later);
}

// Names and addresses come from other nodes, so only valid ones may enter a hosts file.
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

TEST(hosts_export_has_only_present_nodes_with_valid_names_and_addresses,
     .loops = sizeof hosts / sizeof *hosts)
{
    char line[128] = "10.0.0.9 me\n";
    size_t used = strlen(line);
    update_peer(hosts[_i].name, true, hosts[_i].ip);
    if (hosts[_i].is_host) {
        snprintf(line + used, sizeof line - used, "%s %s\n", hosts[_i].ip, hosts[_i].name);
    }
    char *text = render_hosts(directory);
    ck_assert_str_eq(text, line);
    free(text);
    update_peer(hosts[_i].name, false, NULL);
    text = render_hosts(directory);
    ck_assert_str_eq(text, "10.0.0.9 me\n");
    free(text);
}

#define BEGIN "# BEGIN actord group g\n"
#define END "# END actord group g\n"
#define BLOCK BEGIN "10.0.0.1 a\n" END
#define OTHER_BLOCK "# BEGIN actord group g2\n10.0.0.2 b\n# END actord group g2\n"

static const struct {
    const char *before, *after;
} hosts_files[] = {
    {"", BLOCK},
    {"127.0.1.1 a\n10.0.0.9 nas", "127.0.1.1 a\n10.0.0.9 nas\n" BLOCK},
    {"10.0.0.7 a\n" BLOCK "10.0.0.1 a\n", "10.0.0.7 a\n" BLOCK "10.0.0.1 a\n"},
    {"10.0.0.2\tb\n10.0.0.2 b alias\n", "10.0.0.2\tb\n10.0.0.2 b alias\n" BLOCK},
    {"# x\n" BEGIN "10.0.0.5 old\n# note\n" END "10.0.0.9 nas",
     "# x\n" BLOCK "# note\n10.0.0.9 nas"},
    {BEGIN "10.0.0.1 a\n10.0.0.9 nas\n", BLOCK "10.0.0.1 a\n10.0.0.9 nas\n"},
    {"# BEGIN actord group g\r\n10.0.0.5 old\r\n# END actord group g\r\n", BLOCK},
    {OTHER_BLOCK, OTHER_BLOCK BLOCK},
};

TEST(a_hosts_file_keeps_foreign_lines, .loops = sizeof hosts_files / sizeof *hosts_files)
{
    static const char update[] = BLOCK;
    char *once = hosts_block_apply(hosts_files[_i].before, update);
    char *twice = hosts_block_apply(once, update);
    ck_assert_str_eq(once, hosts_files[_i].after);
    ck_assert_str_eq(twice, once);
    free(once);
    free(twice);
}

TEST(member_with_a_held_event_does_not_expire)
{
    update_peer("held", true, "10.0.0.1");
    directory_note_lost(directory, "held", 1000);
    ck_assert(!directory_restore_lost(directory, 1000));
    ck_assert(!directory_expire_unconfirmed(directory, clock_ms));
}

TEST(only_recently_lost_members_are_restored)
{
    static const char *const names[] = {"early", "late", "stopped"};
    for (int i = 0; i < 3; i++) {
        update_peer(names[i], true, "10.0.0.1");
    }
    int64_t since_ms = directory_find(directory, "late")->since_ms;
    directory_note_lost(directory, "early", 999);
    directory_note_lost(directory, "late", 1000);
    for (int i = 0; i < 3; i++) {
        update_peer(names[i], false, NULL);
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
