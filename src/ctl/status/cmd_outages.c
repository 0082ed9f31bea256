// SPDX-License-Identifier: MIT
// Implements `actorctl outages`: ranks the names by their outages, lists those of one, or lists
// the groups of all.
#include "base/os/escape.h"
#include "ctl/cmd/columns.h"
#include "ctl/cmd/handlers.h"
#include "ctl/cmd/rest.h"
#include "overview.h"
#include "paged_list.h"

#include <math.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { NAME_MAX_BYTES = 64, SINCE_DEFAULT_S = 7 * 86400, NAMES_SHOWN = 3 };

struct cell {
    char text[48];
};

// A person gets the two largest units, and a program gets seconds.
static struct cell duration_cell(const json_t *object, const char *key, bool is_for_person)
{
    const json_t *value = json_object_get(object, key);
    const long long s = llround(json_number_value(value));
    struct cell cell = {""};
    if (value == NULL) {
        return cell;
    }
    if (!is_for_person) {
        snprintf(cell.text, sizeof cell.text, "%.3f", json_number_value(value));
    } else if (s >= 86400) {
        snprintf(cell.text, sizeof cell.text, "%lld d %lld h", s / 86400, s % 86400 / 3600);
    } else if (s >= 3600) {
        snprintf(cell.text, sizeof cell.text, "%lld h %lld min", s / 3600, s % 3600 / 60);
    } else if (s >= 60) {
        snprintf(cell.text, sizeof cell.text, "%lld min %lld s", s / 60, s % 60);
    } else {
        snprintf(cell.text, sizeof cell.text, "%lld s", s);
    }
    return cell;
}

// Rounds down, so that a name with an outage never has 100 %.
static struct cell availability_cell(const json_t *tally, bool is_for_person)
{
    const json_t *share = json_object_get(tally, "availability");
    struct cell cell = {""};
    if (json_is_number(share)) {
        snprintf(cell.text, sizeof cell.text, "%.2f%s",
                 floor(json_number_value(share) * 1e4 + 1e-9) / 100, is_for_person ? " %" : "");
    }
    return cell;
}

static long long number_of(const json_t *object, const char *key)
{
    return json_integer_value(json_object_get(object, key));
}

static bool has_flag(const json_t *object, const char *key)
{
    return json_is_true(json_object_get(object, key));
}

static const char *state_of(const json_t *tally)
{
    if (has_flag(tally, "dropped")) {
        return "forgotten";
    }
    return has_flag(tally, "missing") ? "missing" : "there";
}

static void add_tally(struct columns *table, const json_t *tally, bool is_for_person)
{
    struct cell count;
    snprintf(count.text, sizeof count.text, "%lld", number_of(tally, "count"));
    columns_add(table, rest_text(tally, "name"));
    columns_add(table, count.text);
    columns_add(table, duration_cell(tally, "missing_s", is_for_person).text);
    columns_add(table, duration_cell(tally, "unknown_s", is_for_person).text);
    columns_add(table, availability_cell(tally, is_for_person).text);
    columns_add(table, state_of(tally));
}

// Adds when an outage, or a group of them, began and ended, and the length at `length_key`.
static void add_times(struct columns *table, const json_t *outage, const char *length_key)
{
    columns_add_beginning(table, outage, "from");

    if (has_flag(outage, "forgotten")) {
        columns_add(table, "forgotten");
    } else if (has_flag(outage, "dropped") || strcmp(rest_text(outage, "end"), "unknown") == 0) {
        columns_add(table, "unknown");
    } else {
        columns_add(table, rest_text(outage, "until"));
    }

    // A script has the mark in the first column, and its other columns stay as they are.
    const bool is_bound = has_flag(outage, "earlier") && !table->is_csv && isatty(STDOUT_FILENO);
    char length[sizeof "at least " + sizeof(struct cell)];
    snprintf(length, sizeof length, "%s%s", is_bound ? "at least " : "",
             duration_cell(outage, length_key, !table->is_csv).text);
    columns_add(table, length);
}

static void add_outage(struct columns *table, const json_t *outage, bool is_for_person)
{
    add_times(table, outage, "missing_s");
    columns_add(table, rest_text(outage, "reason"));
    columns_add(table, duration_cell(outage, "absent", is_for_person).text);
    columns_add(table, rest_text(outage, "cause"));
}

struct phrase {
    char text[512];
};

__attribute__((format(printf, 2, 3))) static void add_words(struct phrase *phrase,
                                                            const char *format, ...)
{
    const size_t len = strlen(phrase->text);
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(phrase->text + len, sizeof phrase->text - len, format, arguments);
    va_end(arguments);
}

static struct phrase describe_names(const json_t *group)
{
    const json_t *shared = json_object_get(group, "shared");
    const json_t *names = json_object_get(group, "names");
    const long long total = number_of(group, "total"), missing = number_of(group, "missing");
    struct phrase who = {""};
    if (json_is_object(shared)) {
        add_words(&who, "all %lld with %s=%s", number_of(shared, "total"), rest_text(shared, "key"),
                  rest_text(shared, "value"));
    } else {
        for (size_t i = 0; i < NAMES_SHOWN && json_is_string(json_array_get(names, i)); i++) {
            add_words(&who, "%s%s", i > 0 ? ", " : "", json_string_value(json_array_get(names, i)));
        }
        if (total > NAMES_SHOWN) {
            add_words(&who, " and %lld more", total - NAMES_SHOWN);
        }
    }
    if (number_of(group, "count") > total) {
        add_words(&who, ", %lld times", number_of(group, "count"));
    }
    if (missing > 0 && missing < total) {
        add_words(&who, ", %lld still missing", missing);
    }
    return who;
}

// The causes of the joins say more than the reasons of the leaves. A word that does not hold for
// all outages has its number.
static struct phrase describe_causes(const json_t *group)
{
    json_t *words = json_object_get(group, "causes"), *count;
    struct phrase why = {""};
    const char *word;
    if (json_object_size(words) == 0) {
        words = json_object_get(group, "reasons");
    }
    json_object_foreach(words, word, count)
    {
        add_words(&why, "%s", why.text[0] != '\0' ? ", " : "");
        if (json_integer_value(count) < number_of(group, "count")) {
            add_words(&why, "%lld ", json_integer_value(count));
        }
        add_words(&why, "%s", word);
    }
    return why;
}

static void add_all_names(struct columns *table, const json_t *group)
{
    const json_t *names = json_object_get(group, "names");
    char *text = NULL;
    size_t len;
    FILE *out = open_memstream(&text, &len);
    if (out != NULL) {
        for (size_t i = 0; json_is_string(json_array_get(names, i)); i++) {
            fprintf(out, "%s%s", i > 0 ? ", " : "", json_string_value(json_array_get(names, i)));
        }
        fclose(out);
    }
    columns_add(table, text);
    free(text);
}

static void add_group(struct columns *table, const json_t *group)
{
    add_times(table, group, "length_s");
    columns_add(table, describe_names(group).text);
    columns_add(table, describe_causes(group).text);
    if (table->is_csv) {
        add_all_names(table, group);
    }
}

static void print_summary(FILE *out, const struct args *args, const json_t *page,
                          const json_t *rows)
{
    const size_t count = json_array_size(rows);
    if (args->is_recent) {
        fprintf(out, "%zu outage%s, unknown %s", count, count == 1 ? "" : "s",
                duration_cell(page, "unknown_s", true).text);
    } else if (args->count == 0) {
        fprintf(out, "%zu of %lld names had outages", count, number_of(page, "total"));
    } else {
        const struct cell share = availability_cell(page, true);
        escape_print(out, rest_text(page, "name"));
        fprintf(out, ": %zu outage%s, missing %s, unknown %s, availability %s", count,
                count == 1 ? "" : "s", duration_cell(page, "missing_s", true).text,
                duration_cell(page, "unknown_s", true).text,
                share.text[0] != '\0' ? share.text : "unknown");
    }
    fputs(" since ", out);
    escape_print(out, rest_text(page, "from"));
    if (strcmp(rest_text(page, "from"), rest_text(page, "known_since")) == 0) {
        fputs(", when the journal begins\n", out);
        return;
    }
    fputs("; the journal goes back to ", out);
    escape_print(out, rest_text(page, "known_since"));
    fputc('\n', out);
}

static void print_table(const struct args *args, const json_t *page, const json_t *rows)
{
    static const struct columns ranking = {
        .headings = {"NAME", "OUTAGES", "MISSING", "UNKNOWN", "AVAILABILITY", "NOW"}};
    static const struct columns outages = {
        .headings = {"FROM", "UNTIL", "MISSING", "REASON", "ABSENT", "CAUSE"}};
    static const struct columns groups = {.headings = {"FROM", "UNTIL", "LENGTH", "WHO", "WHY"}};
    static const struct columns csv_groups = {
        .headings = {"FROM", "UNTIL", "LENGTH", "WHO", "WHY", "NAMES"}};
    struct columns table = args->count == 0 ? ranking : outages;
    if (args->is_recent) {
        table = args->is_csv ? csv_groups : groups;
    }
    table.is_csv = args->is_csv;
    print_summary(args->is_csv ? stderr : stdout, args, page, rows);
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);
        if (args->is_recent) {
            add_group(&table, row);
        } else if (args->count == 0) {
            add_tally(&table, row, !args->is_csv);
        } else {
            add_outage(&table, row, !args->is_csv);
        }
    }
    if (table.count > 0 || args->is_csv) {
        columns_print(&table, stdout, isatty(STDOUT_FILENO));
    }
    columns_free(&table);
}

static const char *key_of(const struct args *args)
{
    return args->count == 0 && !args->is_recent ? "names" : "outages";
}

static int print_outages(const struct args *args, const json_t *page, json_t *rows)
{
    // A failure of the agent's thread comes with the status 200.
    if (json_object_get(page, "error") != NULL) {
        return fail(STATUS_REFUSED, "%s", rest_text(page, "error"));
    }
    overview_warn_if_outdated(page);
    if (!args->is_json) {
        print_table(args, page, rows);
        return STATUS_OK;
    }
    json_t *result = json_deep_copy(page);
    json_object_set(result, key_of(args), rows);
    json_object_del(result, "next");
    print_json(result);
    json_decref(result);
    return STATUS_OK;
}

int cmd_outages(const struct agent *agent, const struct args *args)
{
    const char *name = args->count > 0 ? args->arguments[0] : "";
    if (strlen(name) > NAME_MAX_BYTES) {
        return fail(STATUS_USAGE, "a name has at most %d bytes", NAME_MAX_BYTES);
    }
    if (args->is_recent && args->count > 0) {
        return fail(STATUS_USAGE, "--recent lists the outages of all names: leave out NAME");
    }
    char *escaped = curl_easy_escape(NULL, name, 0);
    if (escaped == NULL) {
        return fail(STATUS_REFUSED, "out of memory");
    }

    const double since_s = args->since_s > 0 ? args->since_s : (double)SINCE_DEFAULT_S;
    struct phrase resource = {""};
    add_words(&resource, "/outages%s?limit=10000&since=%.0f", args->is_recent ? "/recent" : "",
              since_s);
    if (args->is_recent && (args->is_json || args->is_csv)) {
        add_words(&resource, "&names=1000000");
    }
    if (args->count > 0) {
        add_words(&resource, "&name=%s", escaped);
    }
    curl_free(escaped);
    return paged_list(agent, args, resource.text, key_of(args), print_outages);
}
