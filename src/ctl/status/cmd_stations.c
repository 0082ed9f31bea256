// SPDX-License-Identifier: MIT
// Implements `actorctl stations`, `members --all` and `mute` without names: reads the pages of the
// agent's register, and prints one list.
#include "ctl/cmd/columns.h"
#include "ctl/cmd/handlers.h"
#include "ctl/cmd/rest.h"
#include "overview.h"
#include "paged_list.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { CELL_MAX_BYTES = 512 };
enum { GATEWAY_MAX_BYTES = 64 }; // a longer label names no node

#define ALL_STATIONS "/stations?limit=1000"
#define MISSING_STATIONS ALL_STATIONS "&state=offline"

// The longest absence comes first. Times compare as text, because all are UTC in one format.
static int compare_absences(const void *left, const void *right)
{
    const json_t *a = *(json_t *const *)left, *b = *(json_t *const *)right;
    int order = strcmp(rest_text(a, "since"), rest_text(b, "since"));
    if (order != 0) {
        return order;
    }
    return strcmp(rest_text(a, "name"), rest_text(b, "name"));
}

// Returns false if memory runs out.
static bool sort_by_since(json_t *stations)
{
    size_t count = json_array_size(stations);
    json_t **rows = calloc(count + 1, sizeof(json_t *));
    if (rows == NULL) {
        return false;
    }
    for (size_t i = 0; i < count; i++) {
        rows[i] = json_incref(json_array_get(stations, i));
    }
    qsort(rows, count, sizeof(json_t *), compare_absences);
    for (size_t i = 0; i < count; i++) {
        json_array_set_new(stations, i, rows[i]);
    }
    free(rows);
    return true;
}

static void add_reason(struct columns *table, const json_t *station)
{
    const json_t *skipped = json_object_get(station, "skipped");
    char cell[CELL_MAX_BYTES];
    if (json_is_true(json_object_get(station, "duplicate"))) {
        snprintf(cell, sizeof cell, "duplicate name");
    } else if (rest_text(station, "until")[0] != '\0') {
        snprintf(cell, sizeof cell, "until %s", rest_text(station, "until"));
    } else {
        snprintf(cell, sizeof cell, "%s", rest_text(station, "reason"));
    }
    for (size_t i = 0; json_is_string(json_array_get(skipped, i)); i++) {
        size_t used = strlen(cell);
        snprintf(cell + used, sizeof cell - used, "%sbad `%s`", used > 0 ? ", " : "",
                 json_string_value(json_array_get(skipped, i)));
    }
    if (json_is_true(json_object_get(station, "muted"))) {
        const char *until = rest_text(station, "muted_until");
        size_t used = strlen(cell);
        snprintf(cell + used, sizeof cell - used, "%smuted%s%s", used > 0 ? ", " : "",
                 until[0] != '\0' ? " until " : "", until);
    }
    const json_t *gateway = json_object_get(station, "gateway");
    if (gateway != NULL) {
        size_t used = strlen(cell);
        snprintf(cell + used, sizeof cell - used, ", via %.*s (%s)", GATEWAY_MAX_BYTES,
                 rest_text(gateway, "name"), rest_text(gateway, "state"));
    }
    columns_add(table, cell);
}

static void print_stations(const json_t *stations, bool is_csv)
{
    struct columns table = {
        .headings = {"NAME", "STATE", "REASON", "SINCE", "SEEN", "IP", "VERSION", "TAGS"},
        .is_csv = is_csv};
    const json_t *station;
    size_t i;
    json_array_foreach(stations, i, station)
    {
        columns_add(&table, rest_text(station, "name"));
        columns_add(&table, rest_text(station, "state"));
        add_reason(&table, station);
        columns_add_beginning(&table, station, "since");
        columns_add(&table, rest_text(station, "seen"));
        columns_add(&table, rest_text(station, "ip"));
        columns_add(&table, rest_text(station, "version"));
        columns_add_tags(&table, json_object_get(station, "tags"));
    }
    if (table.count > 0 || is_csv) {
        columns_print(&table, stdout, isatty(STDOUT_FILENO));
    }
    columns_free(&table);
}

static int print_register(const struct args *args, const json_t *page, json_t *stations)
{
    json_t *counts = json_object_get(page, "counts");
    if (!args->is_for_all && !sort_by_since(stations)) {
        return fail(STATUS_REFUSED, "out of memory");
    }
    overview_warn_if_outdated(page);
    if (args->is_json) {
        json_t *result = json_pack("{s:O?, s:O, s:O*}", "counts", counts, "stations", stations,
                                   "outdated", json_object_get(page, "outdated"));
        print_json(result);
        json_decref(result);
    } else if (args->is_csv) {
        print_stations(stations, true);
    } else {
        overview_print_station_counts(counts);
        print_stations(stations, false);
    }
    return STATUS_OK;
}

static int print_members(const struct args *args, const json_t *page, json_t *members)
{
    overview_warn_if_outdated(page);
    if (args->is_json) {
        json_t *result = json_pack("{s:O, s:O*}", "members", members, "outdated",
                                   json_object_get(page, "outdated"));
        print_json(result);
        json_decref(result);
    } else {
        print_stations(members, false);
    }
    return STATUS_OK;
}

static int print_mutes(const struct args *args, const json_t *page, json_t *mutes)
{
    if (!sort_by_since(mutes)) {
        return fail(STATUS_REFUSED, "out of memory");
    }
    overview_warn_if_outdated(page);
    if (args->is_json) {
        json_t *result =
            json_pack("{s:O, s:O*}", "mutes", mutes, "outdated", json_object_get(page, "outdated"));
        print_json(result);
        json_decref(result);
        return STATUS_OK;
    }
    struct columns table = {.headings = {"NAME", "STATE", "MUTED", "UNTIL"}};
    const json_t *mute;
    size_t i;
    json_array_foreach(mutes, i, mute)
    {
        const char *until = rest_text(mute, "until");
        columns_add(&table, rest_text(mute, "name"));
        columns_add(&table, rest_text(mute, "state"));
        columns_add(&table, rest_text(mute, "since"));
        columns_add(&table, until[0] != '\0' ? until : "no end");
    }
    if (table.count > 0) {
        columns_print(&table, stdout, isatty(STDOUT_FILENO));
    } else if (isatty(STDOUT_FILENO)) {
        puts("no name is muted");
    }
    columns_free(&table);
    return STATUS_OK;
}

int cmd_list_mutes(const struct agent *agent, const struct args *args)
{
    return paged_list(agent, args, "/mutes?", "mutes", print_mutes);
}

int cmd_stations(const struct agent *agent, const struct args *args)
{
    if (args->lists_watches) {
        return cmd_watches(agent, args);
    }
    return paged_list(agent, args, args->is_for_all ? ALL_STATIONS : MISSING_STATIONS, "stations",
                      print_register);
}

int cmd_all_members(const struct agent *agent, const struct args *args)
{
    return paged_list(agent, args, "/names?limit=1000&members=1", "names", print_members);
}
