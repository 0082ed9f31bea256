// SPDX-License-Identifier: MIT
// Connects the two registers of a group to its journal.
#include "register_journal.h"

#include "group_register.h"
#include "register_query.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

// --- Times when the agent hears ------------------------------------------------------------------

// Whether the history must not count the time since the last note.
static bool was_interrupted(const struct group_register *self, struct register_time now)
{
    const int64_t pause_ns = now.ns - self->noted.ns;
    const int64_t gap_ns = self->members.facts.gap_ns;
    if (self->noted.ns == 0) {
        return true;
    }
    if (llabs(now.ms - self->noted.ms - pause_ns / NS_PER_MS) > REGISTER_STEP_MS) {
        return true;
    }
    return gap_ns > 0 && pause_ns > MAX(REGISTER_STALL_GAPS * gap_ns, NS_PER_S);
}

static void note_hearing(struct group_register *self)
{
    const struct register_time now = register_now();
    struct journal_hearing hearing = {.time_ms = now.ms, .is_start = was_interrupted(self, now)};
    if (!self->has_left) {
        hearing.hears[JOURNAL_MEMBERS] = self->members.facts.is_linked;
        hearing.hears[JOURNAL_STATIONS] = self->has_stations && station_input_hears_all(self);
    }
    journal_note_hearing(self->group->journal, &hearing);
    self->noted = now;
}

// --- Joins and leaves ----------------------------------------------------------------------------

static struct actor_event event_of(const struct agent_group *group,
                                   const struct journal_change *change)
{
    bool is_join = change->type == JOURNAL_JOIN;
    return (struct actor_event){.type = is_join ? ACTOR_EVENT_JOIN : ACTOR_EVENT_LEAVE,
                                .group = group->settings->name,
                                .node = actor_link_name(group->agent->link),
                                .time_ms = change->time.ms,
                                .mono_ns = change->time.ns,
                                .member = change->name,
                                .reason = name_reason_text(change->reason)};
}

char *register_change_json(const struct agent_group *group, const struct journal_change *change,
                           bool with_id)
{
    const struct actor_event event = event_of(group, change);
    char common[ACTOR_EVENT_JSON_MAX], *json = NULL;
    size_t size;
    int len = actor_event_json(&event, common, sizeof common);
    FILE *out = len > 0 ? open_memstream(&json, &size) : NULL;
    if (out == NULL) {
        return NULL;
    }
    fprintf(out, "%.*s", len - 1, common);
    if (change->is_station) {
        fputs(", \"station\": true", out);
    }
    if (change->is_initial) {
        fputs(", \"initial\": true", out);
    }
    if (with_id && change->id != 0) {
        fprintf(out, ", \"id\": \"%016" PRIx64 "\"", change->id);
    }
    if (strlen(change->more) > strlen("{}")) {
        fprintf(out, ", %s", change->more + 1);
    } else {
        fputc('}', out);
    }
    bool has_failed = ferror(out) != 0;
    if (fclose(out) != 0 || has_failed) {
        free(json);
        return NULL;
    }
    return json;
}

static void write_more(const struct register_entry *entry, const struct register_news *news,
                       char text[JOURNAL_MORE_BYTES])
{
    json_t *more = news->more != NULL ? news->more : json_object();
    if (news->has_left_earlier) {
        json_object_set_new(more, "earlier", json_true());
    }
    if (news->is_station) {
        register_add_tags(more, entry);
    }
    size_t len = json_dumpb(more, text, JOURNAL_MORE_BYTES, JSON_COMPACT);
    text[len < JOURNAL_MORE_BYTES ? len : 0] = '\0';
    json_decref(more);
}

void register_record(struct group_register *self, const struct register_entry *entry,
                     const struct register_news *news)
{
    struct journal_change change = {.type = news->change->is_join ? JOURNAL_JOIN : JOURNAL_LEAVE,
                                    .reason = news->change->reason,
                                    .time = news->change->time,
                                    .id = news->id,
                                    .is_station = news->is_station,
                                    .is_initial = news->is_initial,
                                    .is_recorded = true};
    memcpy(change.name, entry->name, sizeof change.name);
    write_more(entry, news, change.more);
    note_hearing(self);
    register_store_add_change(news->is_station ? &self->station_store : &self->member_store, entry,
                              &change);
    const struct actor_event event = event_of(self->group, &change);
    char *json = register_change_json(self->group, &change, false);
    if (json != NULL) {
        CALL_MODULES(self->group->agent, register_changed, self->group, &event, json,
                     news->is_station);
    }
    free(json);
}

void register_state_change(const struct name_view *view, struct journal_change *change)
{
    *change = (struct journal_change){.type = JOURNAL_JOIN,
                                      .reason = NAME_RETURNED,
                                      .time = register_now(),
                                      .is_station = view->is_station,
                                      .is_initial = true};
    if (view->state == NAME_OFFLINE) {
        change->type = JOURNAL_LEAVE;
        change->reason = (enum name_reason)name_reason_parse(view->reason);
    }
    memcpy(change->name, view->entry->name, sizeof change->name);
    const struct register_news news = {.is_station = view->is_station,
                                       .has_left_earlier = view->has_left_earlier};
    write_more(view->entry, &news, change->more);
}

// --- Life cycle ----------------------------------------------------------------------------------

static const char *path_of(const struct agent_group *group, const char *kind, char path[PATH_MAX])
{
    return stored_record_path(group->agent, group->settings->name, kind, path) ? path : NULL;
}

bool register_journal_open(struct group_register *self)
{
    struct agent_group *group = self->group;
    char path[PATH_MAX];
    group->journal = journal_open(group->settings->name, path_of(group, "journal", path));
    return group->journal != NULL;
}

bool register_journal_load(struct group_register *self, enum journal_source source)
{
    const bool is_stations = source == JOURNAL_STATIONS;
    char path[PATH_MAX];
    self->member_store.own_name = actor_link_name(self->group->agent->link);
    return register_store_load(
        is_stations ? &self->station_store : &self->member_store, self->group->journal, source,
        path_of(self->group, is_stations ? "stations" : "register", path), register_now());
}

void register_journal_start(struct group_register *self)
{
    note_hearing(self);
}

int64_t register_journal_run(struct group_register *self)
{
    note_hearing(self);
    const uint64_t end = journal_end(self->group->journal);
    const int64_t members_ns = register_store_run(&self->member_store, self->noted.ns);
    const int64_t stations_ns = register_store_run(&self->station_store, self->noted.ns);
    if (journal_end(self->group->journal) != end) {
        CALL_MODULES(self->group->agent, journal_grown, self->group);
    }
    return MIN(members_ns, stations_ns);
}

void register_journal_stop(struct group_register *self)
{
    note_hearing(self);
    register_store_stop(&self->member_store, self->noted.ns);
    register_store_stop(&self->station_store, self->noted.ns);
}

void register_journal_close(struct group_register *self)
{
    register_store_free(&self->member_store);
    register_store_free(&self->station_store);
    journal_release(self->group->journal);
    self->group->journal = NULL;
}
