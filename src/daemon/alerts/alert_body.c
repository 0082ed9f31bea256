// SPDX-License-Identifier: MIT
#include "alert_body.h"

#include "alert_changes.h"
#include "base/util/time_units.h"

#include <inttypes.h>

// The length of the text at which each list ends, so that none crowds out the later ones.
enum { NEW_BYTES = 900, BACK_BYTES = 1250, AWAY_BYTES = 1450, UNSTABLE_BYTES = 1550 };
enum { FORGOTTEN_BYTES = 1700, MUTED_BYTES = 1750, STILL_BYTES = 1800 };

struct survey {
    const struct alert_request *request;
    uint32_t total, excused, away, unstable, unmuted, still;
    uint32_t behind;        // the names that are offline behind a gateway that is not missing
    uint32_t leave_pending; // of the names that the receiver misses
    struct ranking missing, gone, back, forgotten, ended, muted;
    struct alert_text text;
};

// --- Lists ---------------------------------------------------------------------------------------

static json_t *names_of(const struct ranking *ranking)
{
    json_t *names = json_array();
    for (uint32_t i = 0; i < ranking_size(ranking); i++) {
        json_array_append_new(names, json_string(ranking->items[i].name));
    }
    return names;
}

// AL16: a name does not count unless its gateway is missing, since no message follows its return.
static bool is_excused_by_gateway(const struct survey *survey, const struct name_view *view)
{
    const struct alert_name *name = alert_names_find(survey->request->names, view);
    return name != NULL && name->site.is_behind && !name->site.is_counted;
}

static void survey_name(struct survey *survey, const struct name_view *view, unsigned items)
{
    survey->total += !name_has_ended(view);
    survey->excused += view->is_excused;
    survey->away += (items & ALERT_ITEM_WAS_AWAY) != 0;
    survey->unstable += (items & ALERT_ITEMS_UNSTABLE) != 0;
    survey->unmuted += (items & ALERT_ITEM_UNMUTED) != 0;
    survey->still += (items & ALERT_ITEM_STILL) != 0;
    if (view->is_missing && is_excused_by_gateway(survey, view)) {
        survey->behind++;
    } else if (view->is_missing) {
        ranking_add(&survey->missing, view->name, view->since_ms);
    }
    if ((items & ALERT_ITEM_NEW) != 0) {
        ranking_add(&survey->gone, view->name, view->since_ms);
    }
    if ((items & ALERT_ITEM_BACK) != 0) {
        ranking_add(&survey->back, view->name, view->since_ms);
    }
    if ((items & ALERT_ITEM_ENDED) != 0) {
        ranking_add(&survey->ended, view->name, view->since_ms);
    }
}

static void survey_register(struct survey *survey)
{
    const struct alert_request *request = survey->request;
    const int64_t reminder_ns = alert_reminder_ns(request->names->muted_ns, request->times->now_ns);
    const bool names_mutes =
        alert_shows_changes(request) && reminder_ns > request->knowledge->covered_ns;
    struct name_view view;
    for (struct name_cursor at = {0}; register_walk(request->group, &at, &view);) {
        survey_name(survey, &view, alert_items_of(request, &view));
        if (names_mutes && view.is_muted && view.muted_until_ms == 0) {
            ranking_add(&survey->muted, view.name, -view.muted_since_ms);
        }
    }
}

static void survey_reported(struct survey *survey)
{
    const struct alert_request *request = survey->request;
    for (uint32_t i = 0; i < request->names->count; i++) {
        const struct alert_name *name = &request->names->records[i];
        if (request->knowledge->reported[i] == ALERT_UNREPORTED) {
            continue;
        }
        survey->leave_pending += name->status == ALERT_LEAVE_PENDING;
        if (name->status == ALERT_FORGOTTEN) {
            ranking_add(&survey->forgotten, name->text, name->periods[0].began_ns);
        }
    }
}

// --- Sentences -----------------------------------------------------------------------------------

static void write_counts(struct survey *survey)
{
    const struct alert_set *set = &survey->request->names->missing;
    const uint32_t missing = survey->missing.count;
    struct alert_text *text = &survey->text;
    // A name that was dropped, that is muted and offline, or that is not back, is not there either.
    const bool are_all_there =
        survey->forgotten.count + survey->excused + survey->behind + survey->leave_pending == 0;

    if (missing > 0) {
        alert_text_add(text, " %" PRIu32 " of %" PRIu32 " %s missing.", missing, survey->total,
                       missing == 1 ? "is" : "are");
    }
    if (alert_set_is_provisional(set)) {
        alert_text_add(text, " %" PRIu32 " of %" PRIu32 " %s not been heard yet.", set->unheard,
                       survey->total, set->unheard == 1 ? "has" : "have");
    }
    if (missing > 0 || alert_set_is_provisional(set)) {
        return;
    }

    if (survey->total > 1 && are_all_there) {
        alert_text_add(text, " all %" PRIu32 " are there.", survey->total);
    } else {
        alert_text_add(text, " nobody is missing.");
    }
}

static void write_headline(struct survey *survey)
{
    const struct alert_request *request = survey->request;
    const struct alert_word node = alert_word(request->node);
    const uint32_t missing = survey->missing.count;
    struct alert_text *text = &survey->text;

    write_counts(survey);
    if (survey->excused > 0) {
        alert_text_add(text, " %" PRIu32 " muted %s offline.", survey->excused,
                       survey->excused == 1 ? "name is" : "names are");
    }
    if (survey->behind > 0) {
        alert_text_add(text, " %" PRIu32 " %s offline behind a gateway.", survey->behind,
                       survey->behind == 1 ? "name is" : "names are");
    }
    if (!request->has_broker && missing > 0 && survey->total - missing - survey->excused <= 1) {
        alert_text_add(text, " %s sees nobody, and may be cut off itself.", node.text);
    }
    if (request->lacks_stations) {
        alert_text_add(text, " This omits the stations, which %s does not follow.", node.text);
    }
    // AL7: without this sentence, the receiver could not tell why the message has come.
    if (request->unreported_blind_ns > 0 && alert_shows_changes(request)) {
        alert_text_add(text, " %s %s for %s.", node.text,
                       request->has_broker ? "could not reach the broker" : "was cut off",
                       alert_duration(request->unreported_blind_ns / NS_PER_S).text);
    }
    // Otherwise "all are there" would read as an all-clear.
    if (request->is_command_failing) {
        alert_text_add(text, " The command was last reported as failing.");
    } else if (request->command_host != NULL && alert_shows_changes(request)) {
        alert_text_add(text, " The command runs on %s.", alert_word(request->command_host).text);
    }
}

static struct alert_list list(struct survey *survey, const char *heading, size_t limit)
{
    return (struct alert_list){&survey->text, heading, limit, 0};
}

static void write_lists(struct survey *survey)
{
    struct alert_changes changes = {.request = survey->request};
    alert_write_changes(list(survey, "New", NEW_BYTES), &changes, ALERT_ITEM_NEW,
                        survey->gone.count);
    alert_write_changes(list(survey, "Back", BACK_BYTES), &changes, ALERT_ITEM_BACK,
                        survey->back.count);
    alert_write_changes(list(survey, "Was away", AWAY_BYTES), &changes, ALERT_ITEM_WAS_AWAY,
                        survey->away);
    alert_write_changes(list(survey, "Keeps leaving", UNSTABLE_BYTES), &changes,
                        ALERT_ITEMS_UNSTABLE, survey->unstable);
    alert_write_names(list(survey, "Forgotten", FORGOTTEN_BYTES), &survey->forgotten);
    alert_write_names(list(survey, "No longer expected", FORGOTTEN_BYTES), &survey->ended);
    alert_write_changes(list(survey, "No longer muted", MUTED_BYTES), &changes, ALERT_ITEM_UNMUTED,
                        survey->unmuted);
    alert_write_names(list(survey, "Muted without an end", MUTED_BYTES), &survey->muted);
    const struct alert_list still = list(survey, "Still missing", STILL_BYTES);
    if (survey->request->names->is_current) {
        alert_write_changes(still, &changes, ALERT_ITEM_STILL, survey->still);
    } else {
        alert_write_names(still, &survey->missing); // a test, before the agent has caught up
    }
}

static void write_blindness(struct alert_text *text, const struct alert_request *request)
{
    alert_text_add(text, " %s cannot tell who is missing: %s.", alert_word(request->node).text,
                   request->blindness);
    if (request->server.text[0] != '\0') {
        alert_text_add(text, " %s %s%s%s.", request->has_broker ? "Broker" : "Transport",
                       request->server.text, request->failure.text[0] != '\0' ? ": " : "",
                       request->failure.text);
    }
    if (request->is_command_barred) {
        alert_text_add(text, " %s does not run the command meanwhile.",
                       alert_word(request->node).text);
    }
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
    alert_text_add(text, "%s:", alert_word(request->group_name).text);
    if (request->blindness != NULL) {
        write_blindness(text, request);
    } else {
        write_headline(survey);
        write_lists(survey);
    }
}

json_t *alert_body(const struct alert_request *request)
{
    struct survey survey = {.request = request};
    survey_register(&survey);
    if (alert_shows_changes(request)) {
        survey_reported(&survey);
    }
    write_text(&survey);
    json_t *body = json_pack("{ss si si si so so so}", "text", survey.text.bytes, "missing",
                             (int)survey.missing.count, "muted", (int)survey.excused, "total",
                             (int)survey.total, "names", names_of(&survey.missing), "gone",
                             names_of(&survey.gone), "back", names_of(&survey.back));
    if (request->blindness != NULL) {
        json_object_set_new(body, "blind", json_true());
    } else if (request->names->missing.unheard > 0) {
        json_object_set_new(body, "unheard", json_integer(request->names->missing.unheard));
    }
    if (request->test != NULL) {
        json_object_set_new(body, "test", json_true());
    }
    return body;
}
