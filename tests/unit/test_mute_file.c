// SPDX-License-Identifier: MIT
// The file of mutes (doc/protocol/presence.md), and the log of other agents' commands.
#include "base/util/time_units.h"
#include "daemon/base/log.h"
#include "daemon/register/mute_file.h"
#include "daemon/register/mute_log.h"
#include "daemon/register/register_query.h"
#include "harness/test.h"

#include <jansson.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#define RECORD(items) "{\"written_ms\":5000,\"mutes\":[" items "]}"
#define ITEM(stamp, until, ended, estimated, names)                                   \
    "{\"stamp_ms\":" #stamp ",\"origin\":7,\"until_ms\":" #until ",\"ended\":" #ended \
    ",\"estimated\":" #estimated ",\"names\":" #names "}"
#define VALID ITEM(1, 0, false, false, ["a"])

static struct group_settings settings = {.name = "g"};
static const struct agent_group group = {.settings = &settings};
static char stored[512], logged[1024];

json_t *stored_record_open(struct stored_record *record, const struct agent_group *owner,
                           const char *kind, int format, bool *has_memory)
{
    (void)record, (void)owner, (void)kind, (void)format;
    *has_memory = true;
    return json_loads(stored, 0, NULL);
}

void stored_record_write_text(struct stored_record *record, const char *json)
{
    (void)record;
    snprintf(stored, sizeof stored, "%s", json);
}

enum stored_record_state stored_record_state(const struct stored_record *record)
{
    (void)record;
    return STORED_RECORD_ON_DISK;
}

bool register_walk_members(const struct agent_group *owner, struct name_cursor *cursor,
                           struct name_view *view)
{
    (void)owner;
    view->name = "b";
    return cursor->members++ == 0;
}

void log_printf(enum actor_log_level level, const char *format, ...)
{
    va_list arguments;
    (void)level;
    va_start(arguments, format);
    vsnprintf(logged + strlen(logged), sizeof logged - strlen(logged), format, arguments);
    va_end(arguments);
    snprintf(logged + strlen(logged), sizeof logged - strlen(logged), "\n");
}

static void *allocate(size_t size)
{
    return calloc(1, size);
}

static const struct {
    const char *read, *kept; // `kept` is NULL if nothing is damaged
} files[] = {
    {RECORD(""), NULL},
    {RECORD(ITEM(2, 900000, false, true, ["b\"\\"]) "," ITEM(3, 4000, true, false, ["c"])), NULL},
    {RECORD("{}," VALID), RECORD(VALID)},
    {RECORD(VALID "," ITEM(0, 0, false, false, ["b"])), RECORD(VALID)},
    {RECORD(ITEM(1, -1, false, false, ["b"])), RECORD("")},
    {RECORD(ITEM(1, 0, false, false, [""]) "," VALID), RECORD(VALID)},
    {RECORD(ITEM(1, 0, false, false, "b")), RECORD("")},
    {"{\"written_ms\":-1,\"mutes\":[" VALID "]}", RECORD("")},
};

TEST(file_keeps_its_valid_mutes_and_damage_is_logged, .loops = sizeof files / sizeof *files)
{
    struct mute_table table = {.allocate = allocate, .capacity = 8};
    struct mute_file file = {0};
    bool has_memory;
    logged[0] = '\0';
    stored_record_write_text(NULL, files[_i].read);
    mute_table_advance(&table, (struct register_time){NS_PER_S, 5000});
    mute_file_open(&file, &group, &table, &has_memory);
    ck_assert((strstr(logged, "damaged") != NULL) == (files[_i].kept != NULL));

    stored[0] = '\0';
    ck_assert(mute_file_update(&file, &table) == REGISTER_NEVER && stored[0] == '\0');
    table.version++;
    mute_file_update(&file, &table);
    ck_assert_str_eq(stored, files[_i].kept != NULL ? files[_i].kept : files[_i].read);

    // The next change is written within a second.
    ck_assert(mute_table_begin(&table, "x", 0, 1) && mute_table_begin(&table, "y", 0, 1));
    table.now.ns = mute_file_update(&file, &table);
    ck_assert(table.now.ns > NS_PER_S && table.now.ns <= 2 * NS_PER_S);
    mute_file_update(&file, &table);
    ck_assert_ptr_nonnull(strstr(stored, "[\"x\",\"y\"]}]}"));
    free(table.entries);
}

TEST(log_has_one_line_for_each_command_up_to_a_limit)
{
    struct mute_log log = {0};
    struct mute_entry entry = {.name = "p", .mute = {.until_ms = 1000}};
    logged[0] = '\0';
    entry.mute.origin = mute_log_origin("b", 9);
    for (int i = 0; i < 3; i++) {
        entry.mute.has_ended = i == 2;
        mute_log_add(&log, &entry, 0);
    }
    for (entry.mute.origin = 0; entry.mute.origin < MUTE_LOG_COMMANDS; entry.mute.origin++) {
        mute_log_add(&log, &entry, 0);
    }
    const int64_t due_ns = mute_log_flush(&log, &group, 0);
    ck_assert_str_eq(logged, "");

    ck_assert_int_eq(mute_log_flush(&log, &group, due_ns), REGISTER_NEVER);
    ck_assert_ptr_nonnull(
        strstr(logged, ": muted 2 names (p, ...) on b until 1970-01-01T00:00:01"));
    ck_assert_ptr_nonnull(strstr(logged, "unmuted 1 name (p) on b\n"));
    ck_assert(strstr(logged, "on another agent") != NULL && strstr(logged, " 2 further") != NULL);
    ck_assert(log.further == 0 && mute_log_flush(&log, &group, 0) == REGISTER_NEVER);
}
