// SPDX-License-Identifier: MIT
#include "name_list.h"

#include "base/os/clock.h"
#include "daemon/base/case_fold.h"
#include "daemon/http/stream.h"
#include "presence/stations/station_register.h"
#include "tag_counts.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

enum { TEXT_BYTES = 1100 }; // more than all details of a name

// A name, after one digit for its part of the list.
struct sort_key {
    char text[1 + REGISTER_NAME_BYTES];
};

struct name_list {
    const struct agent_group *group;
    struct name_filter filter; // without its texts, which follow
    char search[TEXT_BYTES], tag[TEXT_BYTES];
    struct sort_key after, bound; // the page lies between them; "": no limit
    int (*compare)(const void *a, const void *b);
    struct name_cursor cursor;
    json_t *tag_counts;
    size_t muted; // of all names, whether or not they match
    size_t matching, remaining, count;
    struct sort_key kept[]; // room for two pages
};

// --- Searching -----------------------------------------------------------------------------------

// Searches the tags as they are displayed: KEY=VALUE.
static bool has_tag(const json_t *details, const char *wanted, bool is_exact)
{
    char text[TEXT_BYTES];
    const char *key;
    const json_t *value;
    json_object_foreach(json_object_get(details, "tags"), key, value)
    {
        snprintf(text, sizeof text, "%s=%s", key, json_string_value(value));
        if (is_exact ? strcmp(text, wanted) == 0 : case_fold_contains(text, wanted)) {
            return true;
        }
    }
    return false;
}

// A state or reason counts only as a whole, or "line" would find every name.
static bool is_state_word(const struct name_view *view, const char *word)
{
    if (view->is_missing && strcasecmp(word, "missing") == 0) {
        return true;
    }
    if (view->is_muted && strcasecmp(word, "muted") == 0) {
        return true;
    }
    if (view->reason != NULL && strcasecmp(word, view->reason) == 0) {
        return true;
    }
    if (strcasecmp(word, "duplicate") == 0 || strcasecmp(word, "name") == 0) {
        return view->is_station && station_is_duplicate(view->entry, clock_boottime_ns());
    }
    return strcasecmp(word, name_state_text(view->state)) == 0;
}

// The page displays the bad fields of a report as "unreadable: FIELD...".
static bool is_skipped_word(const json_t *skipped, const char *word)
{
    if (strcasecmp(word, "unreadable") == 0 || strcasecmp(word, "unreadable:") == 0) {
        return skipped != NULL;
    }
    for (size_t i = 0; json_is_string(json_array_get(skipped, i)); i++) {
        if (strcasecmp(word, json_string_value(json_array_get(skipped, i))) == 0) {
            return true;
        }
    }
    return false;
}

static bool has_word(const struct name_view *view, json_t *details, const char *word)
{
    const char *key;
    const json_t *value;
    if (case_fold_contains(view->name, word) || is_state_word(view, word)) {
        return true;
    }
    json_object_foreach(details, key, value)
    {
        if (json_is_string(value) && case_fold_contains(json_string_value(value), word)) {
            return true;
        }
    }
    return has_tag(details, word, false) ||
           is_skipped_word(json_object_get(details, "skipped"), word);
}

static bool has_words(const struct name_view *view, json_t *details, const char *words)
{
    char word[TEXT_BYTES];
    while (*words != '\0') {
        size_t len = strcspn(words, " ,");
        memcpy(word, words, len);
        word[len] = '\0';
        if (!has_word(view, details, word)) {
            return false;
        }
        words += len + strspn(words + len, " ,");
    }
    return true;
}

static bool matches(const struct name_list *list, const struct name_view *view, json_t *details)
{
    const struct name_filter *filter = &list->filter;
    if (filter->omits_stations && view->is_station) {
        return false;
    }
    // An unseen name may be of either kind.
    if (filter->is_station_list && !view->is_station && view->entry != NULL) {
        return false;
    }
    if (filter->wants_missing && !view->is_missing) {
        return false;
    }
    if (filter->wants_excused && !view->is_excused) {
        return false;
    }
    if (filter->wants_muted && !view->is_muted) {
        return false;
    }
    if (filter->state != NAME_UNKNOWN && filter->state != view->state) {
        return false;
    }
    if (list->tag[0] != '\0' && !has_tag(details, list->tag, true)) {
        return false;
    }
    return has_words(view, details, list->search);
}

// --- Sorting -------------------------------------------------------------------------------------

static int compare_bytes(const void *a, const void *b)
{
    return strcmp(a, b);
}

static int compare_naturally(const void *a, const void *b)
{
    const char *left = a, *right = b;
    return *left != *right ? *left - *right : strverscmp(left + 1, right + 1);
}

static char part_of(const struct name_view *view)
{
    if (view->is_missing) {
        return '0';
    }
    if (view->is_excused) {
        return '1';
    }
    return view->state != NAME_OFFLINE ? '2' : '3';
}

static struct sort_key key_of(const struct name_list *list, const struct name_view *view)
{
    struct sort_key key = {"0"};
    if (!list->filter.is_station_list) {
        key.text[0] = part_of(view);
    }
    memcpy(key.text + 1, view->name, strnlen(view->name, REGISTER_NAME_BYTES - 1));
    return key;
}

// Sorting all names would hold up the loop, so only the first ones so far are kept.
static void keep(struct name_list *list, struct sort_key key)
{
    list->matching++;
    if (list->after.text[0] != '\0' && list->compare(&key, &list->after) <= 0) {
        return;
    }
    list->remaining++;
    if (list->bound.text[0] == '\0' || list->compare(&key, &list->bound) < 0) {
        list->kept[list->count++] = key;
    }
    if (list->count == 2 * list->filter.limit) {
        qsort(list->kept, list->count, sizeof key, list->compare);
        list->count = list->filter.limit;
        list->bound = list->kept[list->count - 1];
    }
}

// --- The response --------------------------------------------------------------------------------

static void visit(struct name_list *list, const struct name_view *view)
{
    bool needs_details =
        list->filter.counts_tags || list->search[0] != '\0' || list->tag[0] != '\0';
    json_t *details = NULL;
    if (needs_details && view->details != NULL) {
        details = json_loads(view->details, 0, NULL);
    }
    if (list->filter.counts_tags) {
        tag_counts_add(list->tag_counts, view, json_object_get(details, "tags"));
    }
    list->muted += view->is_muted;
    if (matches(list, view, details)) {
        keep(list, key_of(list, view));
    }
    json_decref(details);
}

// Returns NULL unless the name is missing or muted and offline, and has the label `via`.
static json_t *gateway_json(const struct agent_group *group, const struct name_view *view,
                            const json_t *tags)
{
    const char *name = json_string_value(json_object_get(tags, "via"));
    if (name == NULL || name[0] == '\0') {
        return NULL;
    }
    if (!view->is_missing && !view->is_excused) {
        return NULL;
    }

    struct name_view gateway;
    const char *state = "unknown";
    if (register_look_up(group, name, &gateway)) {
        state = name_state_text(gateway.state);
    }
    return json_pack("{s:s, s:s}", "name", name, "state", state);
}

static json_t *row_json(const struct name_list *list, const struct name_view *view)
{
    json_t *row = register_name_json(view);
    if (!list->filter.is_station_list) {
        json_object_set_new(row, "station", json_boolean(view->is_station));
        json_object_set_new(row, "missing", json_boolean(view->is_missing));
    }

    json_t *gateway = gateway_json(list->group, view, json_object_get(row, "tags"));
    if (gateway != NULL) {
        json_object_set_new(row, "gateway", gateway);
    }
    return row;
}

static json_t *page_json(struct name_list *list)
{
    const struct name_filter *filter = &list->filter;
    json_t *rows = json_array();
    struct name_view view;
    qsort(list->kept, list->count, sizeof *list->kept, list->compare);
    for (size_t i = 0; i < MIN(list->count, filter->limit); i++) {
        if (register_look_up(list->group, list->kept[i].text + 1, &view)) {
            json_array_append_new(rows, row_json(list, &view));
        }
    }
    const char *next = list->remaining > filter->limit ? list->kept[filter->limit - 1].text : NULL;
    const char *outdated = register_doubt(list->group);
    if (filter->is_station_list) {
        return json_pack("{s:o?, s:I, s:o, s:s?, s:s*}", "counts",
                         register_count_stations(list->group), "matches",
                         (json_int_t)list->matching, "stations", rows, "next",
                         next != NULL ? next + 1 : NULL, "outdated", outdated);
    }
    return json_pack(
        "{s:o?, s:I, s:I, s:I, s:o, s:s?, s:s*, s:o*}", "counts", register_counts_json(list->group),
        "mutes", (json_int_t)list->muted, "matches", (json_int_t)list->matching, "offset",
        (json_int_t)(list->matching - list->remaining), "names", rows, "next", next, "outdated",
        outdated, "tags", filter->counts_tags ? tag_counts_json(list->tag_counts) : NULL);
}

static bool run(void *work, struct stream *stream, int64_t until_ns)
{
    struct name_list *list = work;
    struct name_view view;
    while (register_walk(list->group, &list->cursor, &view)) {
        visit(list, &view);
        if (clock_boottime_ns() >= until_ns) {
            return false;
        }
    }
    json_t *page = page_json(list);
    char *text = json_dumps(page, 0);
    if (text != NULL) {
        stream_write(stream, text, strlen(text));
    }
    free(text);
    json_decref(page);
    return true;
}

static void free_list(void *work)
{
    struct name_list *list = work;
    json_decref(list->tag_counts);
    free(list);
}

const struct slice_ops name_list_ops = {run, free_list};

void *name_list_new(const struct agent_group *group, const struct name_filter *filter)
{
    struct name_list *list = calloc(1, sizeof *list + 2 * filter->limit * sizeof *list->kept);
    if (list == NULL) {
        return NULL;
    }
    list->group = group;
    list->filter = *filter;
    list->filter.search = list->filter.tag = list->filter.after = NULL;
    list->compare = filter->is_station_list ? compare_bytes : compare_naturally;
    list->tag_counts = json_object();
    if (filter->search != NULL) {
        snprintf(list->search, sizeof list->search, "%s", filter->search);
    }
    if (filter->tag != NULL) {
        snprintf(list->tag, sizeof list->tag, "%s", filter->tag);
    }
    if (filter->after != NULL) {
        snprintf(list->after.text, sizeof list->after.text, "%s%s",
                 filter->is_station_list ? "0" : "", filter->after);
    }
    return list;
}
