// SPDX-License-Identifier: MIT
#include "alert_body.h"

#include "alert_text.h"
#include "daemon/register/register_query.h"
#include "util/time_units.h"

#include <inttypes.h>
#include <string.h>
#include <sys/param.h>

enum { NAMES_MAX = 100, SHARED_MIN = 3, SHARED_SHOWN = 10, PARSED_MAX = 4096 };
// The length of the text at which each list ends, so that none crowds out the later ones.
enum { NEW_BYTES = 1000, BACK_BYTES = 1500, FORGOTTEN_BYTES = 1700, STILL_BYTES = 1800 };

// The NAMES_MAX names with the highest scores, the highest first.
struct ranking {
    uint32_t count; // of all that were added
    struct ranked {
        const char *name;
        int64_t score;
    } items[NAMES_MAX + 1];
};

// A trait is a tag or the version, as the text KEY=VALUE.
struct survey {
    const struct alert_request *request;
    uint32_t total;
    struct ranking missing, gone, still, back, forgotten, ended;
    json_t *traits; // the traits for each text of details, which many names share
    struct alert_text text;
};

// --- Lists ---------------------------------------------------------------------------------------

static uint32_t kept(const struct ranking *ranking)
{
    return MIN(ranking->count, (uint32_t)NAMES_MAX);
}

static bool precedes(struct ranked a, struct ranked b)
{
    return a.score != b.score ? a.score > b.score : strverscmp(a.name, b.name) < 0;
}

static void rank(struct ranking *ranking, const char *name, int64_t score)
{
    const struct ranked item = {name, score};
    uint32_t at = kept(ranking);
    for (; at > 0 && precedes(item, ranking->items[at - 1]); at--) {
        ranking->items[at] = ranking->items[at - 1];
    }
    ranking->items[at] = item;
    ranking->count++;
}

static json_t *names_of(const struct ranking *ranking)
{
    json_t *names = json_array();
    for (uint32_t i = 0; i < kept(ranking); i++) {
        json_array_append_new(names, json_string(ranking->items[i].name));
    }
    return names;
}

// The changes belong to the ordinary message that follows a test or a blind one.
static bool shows_changes(const struct alert_request *request)
{
    return request->blindness == NULL && request->test == NULL;
}

static bool is_gone(const struct alert_request *request, const struct name_view *view)
{
    if (!view->is_missing || !shows_changes(request)) {
        return false;
    }
    return json_object_get(request->reported, view->name) == NULL;
}

static void survey_register(struct survey *survey)
{
    struct name_view view;
    for (struct name_cursor at = {0}; register_walk(survey->request->group, &at, &view);) {
        survey->total += view.is_missing || view.state != NAME_OFFLINE;
        if (view.is_missing) {
            rank(&survey->missing, view.name, view.since_ms);
            rank(is_gone(survey->request, &view) ? &survey->gone : &survey->still, view.name,
                 view.since_ms);
        }
    }
}

static void survey_reported(struct survey *survey)
{
    struct name_view view;
    const char *name;
    json_t *since;
    json_object_foreach(survey->request->reported, name, since)
    {
        if (!register_look_up(survey->request->group, name, &view)) {
            rank(&survey->forgotten, name, json_integer_value(since));
        } else if (view.state != NAME_OFFLINE) {
            rank(&survey->back, name, view.since_ms);
        } else if (!view.is_missing) {
            rank(&survey->ended, name, view.since_ms);
        }
    }
}

// --- What the newly missing share ----------------------------------------------------------------

static void add_trait(json_t *traits, const char *key, const json_t *value)
{
    if (json_is_string(value) && strncmp(key, "actord-", strlen("actord-")) != 0) {
        json_array_append_new(traits, json_sprintf("%s=%s", key, json_string_value(value)));
    }
}

// Returns an array that lasts until the next call, or NULL.
static const json_t *traits_of(struct survey *survey, const struct name_view *view)
{
    json_t *traits = json_object_get(survey->traits, view->details);
    if (traits != NULL || view->details == NULL) {
        return traits;
    }
    if (json_object_size(survey->traits) == PARSED_MAX) {
        json_object_clear(survey->traits);
    }
    json_t *details = json_loads(view->details, 0, NULL), *value;
    json_t *tags = json_object_get(details, "tags");
    const json_t *version = json_object_get(details, "version");
    const char *key;
    traits = json_array();
    json_object_foreach(tags, key, value)
    {
        add_trait(traits, key, value);
    }
    if (!json_equal(version, json_object_get(tags, "version"))) {
        add_trait(traits, "version", version);
    }
    json_decref(details);
    return json_object_set_new(survey->traits, view->details, traits) == 0 ? traits : NULL;
}

static const char *trait_at(const json_t *traits, size_t i)
{
    return json_string_value(json_array_get(traits, i));
}

static void count_trait(json_t *counts, const char *trait)
{
    json_int_t count = json_integer_value(json_object_get(counts, trait));
    json_object_set_new(counts, trait, json_integer(count + 1));
}

// Returns the traits of at least SHARED_MIN newly missing names, with their numbers.
static json_t *find_frequent(struct survey *survey)
{
    json_t *counts = json_object(), *count;
    struct name_view view;
    for (struct name_cursor at = {0}; register_walk(survey->request->group, &at, &view);) {
        const json_t *traits = is_gone(survey->request, &view) ? traits_of(survey, &view) : NULL;
        for (size_t i = 0; i < json_array_size(traits); i++) {
            count_trait(counts, trait_at(traits, i));
        }
    }
    const char *trait;
    void *next;
    json_object_foreach_safe(counts, next, trait, count)
    {
        if (json_integer_value(count) < SHARED_MIN) {
            json_object_del(counts, trait);
        }
    }
    return counts;
}

// Returns those that no present name has, each with the number of all its missing names.
static json_t *find_shared(struct survey *survey)
{
    json_t *counts = find_frequent(survey);
    struct name_cursor at = {0};
    struct name_view view;
    while (json_object_size(counts) > 0 && register_walk(survey->request->group, &at, &view)) {
        const json_t *traits = is_gone(survey->request, &view) ? NULL : traits_of(survey, &view);
        for (size_t i = 0; i < json_array_size(traits); i++) {
            const char *trait = trait_at(traits, i);
            if (view.state != NAME_OFFLINE) {
                json_object_del(counts, trait);
            } else if (view.is_missing && json_object_get(counts, trait) != NULL) {
                count_trait(counts, trait);
            }
        }
    }
    return counts;
}

// Lists the largest shared traits, and returns an object whose keys are the listed ones.
static json_t *list_shared(struct survey *survey, struct alert_list *list)
{
    json_t *counts = find_shared(survey), *listed = json_object(), *count;
    struct ranking shared = {0};
    const char *trait;
    json_object_foreach(counts, trait, count)
    {
        rank(&shared, trait, json_integer_value(count));
    }
    for (uint32_t i = 0; i < shared.count && i < SHARED_SHOWN; i++) {
        struct alert_text item = {0};
        trait = shared.items[i].name;
        alert_text_add(&item, "all %" PRId64 " with %s", shared.items[i].score,
                       alert_word(trait).text);
        if (alert_list_add(list, item.bytes)) {
            json_object_set_new(listed, trait, json_true());
        }
    }
    json_decref(counts);
    return listed;
}

static bool has_any(struct survey *survey, const struct name_view *view, const json_t *listed)
{
    const json_t *traits = json_object_size(listed) > 0 ? traits_of(survey, view) : NULL;
    for (size_t i = 0; i < json_array_size(traits); i++) {
        if (json_object_get(listed, trait_at(traits, i)) != NULL) {
            return true;
        }
    }
    return false;
}

// --- Sentences -----------------------------------------------------------------------------------

static void write_names(struct alert_list list, const struct ranking *names)
{
    uint32_t i = 0;
    while (i < kept(names) && alert_list_add(&list, alert_word(names->items[i].name).text)) {
        i++;
    }
    alert_list_end(&list, names->count - i);
}

static void write_gone(struct survey *survey)
{
    struct alert_list list = {&survey->text, "New", NEW_BYTES, 0};
    json_t *listed = list_shared(survey, &list);
    struct ranking others = {0};
    struct name_view view;
    for (struct name_cursor at = {0}; register_walk(survey->request->group, &at, &view);) {
        if (is_gone(survey->request, &view) && !has_any(survey, &view, listed)) {
            rank(&others, view.name, view.since_ms);
        }
    }
    write_names(list, &others);
    json_decref(listed);
}

static struct alert_text describe_return(const struct alert_request *request, struct ranked back)
{
    double left_ms = json_number_value(json_object_get(request->reported, back.name));
    double seconds = ((double)back.score - left_ms) / MS_PER_S;
    struct alert_text item = {0};
    alert_text_add(&item, "%s", alert_word(back.name).text);
    // Anything else comes from a step of the clock.
    if (seconds >= 0 && seconds < 1e9) {
        alert_text_add(&item, " after %s", alert_duration((int64_t)seconds).text);
    }
    return item;
}

static void write_back(struct survey *survey)
{
    struct alert_list list = {&survey->text, "Back", BACK_BYTES, 0};
    for (uint32_t i = 0; i < kept(&survey->back); i++) {
        if (!alert_list_add(&list, describe_return(survey->request, survey->back.items[i]).bytes)) {
            break;
        }
    }
    alert_list_end(&list, survey->back.count - list.shown);
}

static void write_state(struct survey *survey)
{
    const struct alert_request *request = survey->request;
    const struct alert_word node = alert_word(request->node);
    const uint32_t missing = survey->missing.count;
    struct alert_text *text = &survey->text;
    if (missing > 0) {
        alert_text_add(text, "%" PRIu32 " of %" PRIu32 " %s missing.", missing, survey->total,
                       missing == 1 ? "is" : "are");
    } else if (survey->total > 1) {
        alert_text_add(text, "all %" PRIu32 " are there.", survey->total);
    } else {
        alert_text_add(text, "nobody is missing.");
    }
    if (!request->has_broker && missing > 0 && survey->total - missing <= 1) {
        alert_text_add(text, " %s sees nobody, and may be cut off itself.", node.text);
    }
    if (request->lacks_stations) {
        alert_text_add(text, " This omits the stations, which %s does not follow.", node.text);
    }
    if (survey->gone.count > 0) {
        write_gone(survey);
    }
    write_back(survey);
    write_names((struct alert_list){text, "Forgotten", FORGOTTEN_BYTES, 0}, &survey->forgotten);
    write_names((struct alert_list){text, "No longer expected", FORGOTTEN_BYTES, 0},
                &survey->ended);
    write_names((struct alert_list){text, "Still missing", STILL_BYTES, 0}, &survey->still);
}

static void write_text(struct survey *survey)
{
    const struct alert_request *request = survey->request;
    const struct alert_word node = alert_word(request->node);
    struct alert_text *text = &survey->text;
    if (request->test != NULL) {
        alert_text_add(text, "Test from %s%s%s. ", node.text, request->test[0] != '\0' ? ": " : "",
                       alert_word(request->test).text);
    }
    alert_text_add(text, "%s: ", alert_word(request->group_name).text);
    if (request->blindness != NULL) {
        alert_text_add(text, "%s cannot tell who is missing: %s.", node.text, request->blindness);
    } else {
        write_state(survey);
    }
}

json_t *alert_body(const struct alert_request *request)
{
    struct survey survey = {.request = request, .traits = json_object()};
    survey_register(&survey);
    if (shows_changes(request)) {
        survey_reported(&survey);
    }
    write_text(&survey);
    json_decref(survey.traits);
    json_t *body = json_pack("{ss si si so so so}", "text", survey.text.bytes, "missing",
                             (int)survey.missing.count, "total", (int)survey.total, "names",
                             names_of(&survey.missing), "gone", names_of(&survey.gone), "back",
                             names_of(&survey.back));
    if (request->blindness != NULL) {
        json_object_set_new(body, "blind", json_true());
    }
    if (request->test != NULL) {
        json_object_set_new(body, "test", json_true());
    }
    return body;
}
