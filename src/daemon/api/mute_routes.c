// SPDX-License-Identifier: MIT
#include "mute_routes.h"

#include "base/format/exact_json.h"
#include "base/os/buffer.h"
#include "base/os/clock.h"
#include "daemon/agent/agent.h"
#include "daemon/base/log.h"
#include "daemon/base/shared_traits.h"
#include "daemon/register/mute_commands.h"
#include "daemon/register/register_query.h"
#include "stored_response.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>

enum { PAGE_ROWS = 1000, TAGS_MAX = 16, FOR_MAX_S = 1000000000 };

static bool has_register(const struct agent_group *group, struct response *response)
{
    if (group->names == NULL) {
        response_error(response, 409, "a station knows no other node: ask an agent");
        return false;
    }
    if (register_has_left(group)) {
        response_error(response, 409, "this node has left the group: ask another agent");
        return false;
    }
    return true;
}

// --- The list ------------------------------------------------------------------------------------

static json_t *mute_json(const struct agent_group *group, const struct mute_entry *entry)
{
    struct name_view view;
    const bool is_known = register_look_up(group, entry->name, &view);
    const int64_t until_ms = entry->mute.until_ms;
    return json_pack("{s:s, s:s?, s:s, s:s?}", "name", entry->name, "state",
                     is_known ? name_state_text(view.state) : NULL, "since",
                     utc_text(entry->mute.stamp_ms).text, "until",
                     until_ms != 0 ? utc_text(until_ms).text : NULL);
}

void mute_routes_list(struct agent_group *group, const struct request *request,
                      struct response *response)
{
    const char *after = request_query(request, "after");
    char *end = NULL;
    const unsigned long first = after != NULL ? strtoul(after, &end, 10) : 0;
    if (first > MUTES_MAX || (end != NULL && *end != '\0')) {
        response_error(response, 400, "after must be the `next` of the previous page");
        return;
    }
    if (!has_register(group, response)) {
        return;
    }
    const struct mute_table *table = mutes_of(group);
    const struct mute_entry *entry;
    uint32_t position = (uint32_t)first;
    json_t *rows = json_array(), *next = NULL;
    while (next == NULL && (entry = mute_table_next(table, &position)) != NULL) {
        if (entry->mute.has_ended) {
            continue;
        }
        if (json_array_size(rows) < PAGE_ROWS) {
            json_array_append_new(rows, mute_json(group, entry));
        } else {
            next = json_sprintf("%" PRIu32, position - 1);
        }
    }
    json_t *body = json_pack("{s:I, s:o, s:o?, s:s*}", "total", (json_int_t)table->in_force,
                             "mutes", rows, "next", next, "outdated", register_blindness(group));
    response->body = exact_json_dumps(body, 0);
    json_decref(body);
}

// --- The names that words stand for --------------------------------------------------------------

// Zero-initialize. The names are valid until the loop runs again.
struct selection {
    struct buffer names; // of pointers
    json_t *named;       // has those that a word has named, so that none is selected twice
    bool lacks_memory;
    int tag_count;
    struct tag {
        const char *word;
        char *pair; // {"KEY":"VALUE"}
        size_t len;
        bool is_found;
    } tags[TAGS_MAX];
};

static void select_name(struct selection *selection, const char *name)
{
    if (json_object_get(selection->named, name) == NULL) {
        selection->lacks_memory |= !buffer_add(&selection->names, &name, sizeof name);
    }
}

// Tags are compared as compact JSON, since parsing a large fleet's details would stall the loop.
static void add_tag(struct selection *selection, const char *word)
{
    const char *value = strchr(word, '=') + 1;
    char *key = strndup(word, (size_t)(value - 1 - word));
    json_t *object = json_pack("{s:s}", key, value);
    char *pair = json_dumps(object, JSON_COMPACT);
    json_decref(object);
    free(key);
    if (pair == NULL) {
        selection->lacks_memory = true;
        return;
    }
    selection->tags[selection->tag_count++] = (struct tag){word, pair, strlen(pair), false};
}

static bool has_tag(const char *tags, size_t len, const struct tag *tag)
{
    const char *end = tags + len, *at = tags;
    while ((at = memmem(at + 1, (size_t)(end - at - 1), tag->pair + 1, tag->len - 2)) != NULL) {
        // Any other quotation mark before the key is escaped within a longer one.
        if (at[-1] == '{' || at[-1] == ',') {
            return true;
        }
    }
    return false;
}

static void select_by_tags(struct selection *selection, const struct agent_group *group)
{
    struct name_cursor cursor = {0};
    struct name_view view;
    while (selection->tag_count > 0 && register_walk(group, &cursor, &view)) {
        size_t len = 0;
        const char *tags = view.details != NULL ? traits_find_tags(view.details, &len) : NULL;
        bool matches = false;
        for (int i = 0; tags != NULL && i < selection->tag_count; i++) {
            if (has_tag(tags, len, &selection->tags[i])) {
                selection->tags[i].is_found = matches = true;
            }
        }
        if (matches) {
            select_name(selection, view.name);
        }
    }
}

static bool is_name(const struct agent_group *group, const char *word)
{
    struct name_view view;
    char name[REGISTER_NAME_BYTES];
    if (!register_parse_name(word, strlen(word), name)) {
        return false;
    }
    if (register_look_up(group, word, &view) || settings_expects(group->settings, word)) {
        return true;
    }
    return register_is_muted(group, word); // by an agent that knows the name
}

static void refuse_word(const struct agent_group *group, const char *word,
                        struct response *response)
{
    const char *remedy = "see `actorctl members --all`; for a station, ask an agent that has "
                         "`stations = true`";
    if (register_has_stations(group)) {
        remedy = "see `actorctl stations --all` and `actorctl members --all`";
    }
    response_error(response, 404, "no member or station has the %s %s, so nothing is changed (%s)",
                   strchr(word, '=') != NULL ? "tag" : "name", printable_text(word).text, remedy);
}

// Returns false after setting an error response.
static bool select_words(struct selection *selection, const struct agent_group *group,
                         const json_t *words, struct response *response)
{
    selection->named = json_object();
    for (size_t i = 0; i == 0 || i < json_array_size(words); i++) {
        const char *word = json_string_value(json_array_get(words, i));
        if (word == NULL) {
            response_error(response, 400, "the body must be {\"names\": [NAME or KEY=VALUE, ...]}");
            return false;
        }
        if (is_name(group, word)) {
            select_name(selection, word);
            json_object_set_new(selection->named, word, json_true());
        } else if (strchr(word, '=') == NULL) {
            refuse_word(group, word, response);
            return false;
        } else if (selection->tag_count < TAGS_MAX) {
            add_tag(selection, word);
        } else {
            response_error(response, 400, "a request may have %d tags: send several", TAGS_MAX);
            return false;
        }
    }
    select_by_tags(selection, group);
    if (selection->lacks_memory) {
        response_error(response, 503, "the agent is out of memory");
        return false;
    }
    for (int i = 0; i < selection->tag_count; i++) {
        if (!selection->tags[i].is_found) {
            refuse_word(group, selection->tags[i].word, response);
            return false;
        }
    }
    return true;
}

static const char *const *selected_names(const struct selection *selection, size_t *count)
{
    *count = buffer_len(&selection->names) / sizeof(const char *);
    return (const char *const *)(const void *)buffer_front(&selection->names);
}

static void selection_free(struct selection *selection)
{
    for (int i = 0; i < selection->tag_count; i++) {
        free(selection->tags[i].pair);
    }
    json_decref(selection->named);
    buffer_free(&selection->names);
}

// --- Commands ------------------------------------------------------------------------------------

static json_t *list_warnings(const struct agent_group *group)
{
    json_t *warnings = json_array();
    if (!actor_link_is_up(group->agent->link)) {
        json_array_append_new(
            warnings, json_string("this agent's link is down, so the others learn of this "
                                  "only when it returns (repeat the command on one of them)"));
    }
    return warnings;
}

// The other agents log the same in mute_log.c. `until_ms` may be 0.
static void log_command(const struct agent_group *group, const char *verb, size_t count,
                        const json_t *words, int64_t until_ms)
{
    log_printf(ACTOR_LOG_NOTICE, "group %s: %s %zu name%s (%s%s) on %s%s%s", group->settings->name,
               verb, count, count == 1 ? "" : "s",
               printable_text(json_string_value(json_array_get(words, 0))).text,
               json_array_size(words) > 1 ? ", ..." : "", actor_link_name(group->agent->link),
               until_ms != 0 ? " until " : "", until_ms != 0 ? utc_text(until_ms).text : "");
}

// Returns 0 for a mute without an end, and -1 if the time is invalid.
static int64_t parse_length(const json_t *seconds)
{
    if (seconds == NULL || json_is_null(seconds)) {
        return 0;
    }
    const double for_s = json_number_value(seconds);
    return for_s >= 1 && for_s <= (double)FOR_MAX_S ? (int64_t)(for_s * (double)MS_PER_S) : -1;
}

static void mute(struct agent_group *group, const struct selection *selection, int64_t for_ms,
                 const json_t *words, struct response *response)
{
    const struct mute_table *table = mutes_of(group);
    size_t count;
    const char *const *names = selected_names(selection, &count);
    if (!mutes_begin(group, names, count, for_ms)) {
        response_error(response, 409,
                       "there is no room for these mutes, so nothing is changed: a group has at "
                       "most %d, and one that has ended makes room after 30 days",
                       MUTES_MAX);
        return;
    }
    const int64_t until_ms = mute_table_find(table, register_key(names[0]), names[0])->until_ms;
    log_command(group, "muted", count, words, until_ms);
    stored_response_defer(group,
                          json_pack("{s:I, s:s?, s:o}", "count", (json_int_t)count, "until",
                                    until_ms != 0 ? utc_text(until_ms).text : NULL, "warnings",
                                    list_warnings(group)),
                          response);
}

void mute_routes_mute(struct agent_group *group, const json_t *body, struct response *response)
{
    const json_t *words = json_object_get(body, "names");
    const int64_t for_ms = parse_length(json_object_get(body, "for"));
    struct selection selection = {0};
    // Other unknown keys are harmless, but these would leave the mute without an end.
    if (json_object_get(body, "until") != NULL || json_object_get(body, "duration") != NULL) {
        response_error(response, 400,
                       "a mute takes neither `until` nor `duration`, so nothing is changed: give "
                       "its length in seconds as `for`");
    } else if (for_ms < 0) {
        response_error(response, 400, "`for` must be from 1 to %d seconds", FOR_MAX_S);
    } else if (has_register(group, response) && select_words(&selection, group, words, response)) {
        mute(group, &selection, for_ms, words, response);
    }
    selection_free(&selection);
}

void mute_routes_unmute(struct agent_group *group, const json_t *body, struct response *response)
{
    const json_t *words = json_object_get(body, "names");
    struct selection selection = {0};
    if (has_register(group, response) && select_words(&selection, group, words, response)) {
        size_t selected;
        const char *const *names = selected_names(&selection, &selected);
        const size_t count = mutes_end(group, names, selected);
        log_command(group, "unmuted", count, words, 0);
        stored_response_defer(
            group,
            json_pack("{s:I, s:o}", "count", (json_int_t)count, "warnings", list_warnings(group)),
            response);
    }
    selection_free(&selection);
}
