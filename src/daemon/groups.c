// SPDX-License-Identifier: MIT
// Joins, drains, resets and leaves groups, and dispatches their events.
#include "groups.h"

#include "daemon/agent/agent.h"
#include "daemon/agent/maintenance.h"
#include "daemon/base/log.h"
#include "modules.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static void tell_sinks(struct seat *seat, const struct actor_event *event)
{
    char json[ACTOR_EVENT_JSON_MAX];
    if (actor_event_json(event, json, sizeof json) < 0) {
        log_say(ACTOR_LOG_ERROR, "%s: an event is too long: %s", event->group,
                actor_event_name(event->type));
        return;
    }
    sinks_event(seat, event, json);
    if (event->type == ACTOR_EVENT_NAME_TAKEN) {
        log_say(ACTOR_LOG_ERROR,
                "group %s: another process is node %s already -> this one ends (allowed: one "
                "process for each name; see --name)",
                event->group, event->node);
        seat->agent->end(seat->agent, STATUS_TROUBLE);
    } else if (event->type == ACTOR_EVENT_STRICT_FAILED) {
        seat->agent->end(seat->agent, STATUS_TROUBLE); // the library has logged the cause
    }
}

// A departing node is disabled until its work has stopped. The event reports the real reason,
// "stop".
static void tell_role_end(struct seat *seat, const struct actor_event *event)
{
    struct actor_event told = *event;
    const char *reason_of_disabling = seat->settings->is_strict ? "handover" : "disabled";
    if ((seat->held_back & HELD_BY_DEPARTURE) != 0 &&
        strcmp(event->reason, reason_of_disabling) == 0) {
        told.reason = "stop";
    }
    tell_sinks(seat, &told);
}

static void on_event(void *context, struct actor *actor, const struct actor_event *event)
{
    struct seat *seat = context;
    bool is_unsteady = event->type == ACTOR_EVENT_UNSTEADY;
    seat->actor = actor;
    seat->is_steady = event->type == ACTOR_EVENT_STEADY || (seat->is_steady && !is_unsteady);
    if (event->type == ACTOR_EVENT_STOPPING) {
        seat->is_stopping = event->until_ns != 0;
        if (seat->is_stopping) {
            sinks_retained(seat, event->until_ns);
        }
    } else if (is_unsteady || event->type == ACTOR_EVENT_UNTAG) {
        tell_role_end(seat, event);
    } else {
        tell_sinks(seat, event);
    }
    if (seat->retains_lease && (is_unsteady || event->type == ACTOR_EVENT_STOPPING)) {
        seat->agent->await_stop(seat->agent);
    }
}

static void on_told(void *context, struct actor *actor, const char *who, const void *payload,
                    size_t len)
{
    (void)actor;
    sinks_told(context, who, payload, len);
}

static struct seat *find_free(struct agent *agent)
{
    int i = 0;
    while (agent->seats[i].actor != NULL || agent->seats[i].rests) {
        i++;
    }
    agent->seats[i] = (struct seat){.agent = agent, .number = i};
    return &agent->seats[i];
}

// A new strict member is enabled by default.
static int open_strict(struct seat *seat)
{
    int error = actor_strict_new(&seat->strict, seat->actor, seat->settings->strict);
    if (error == ACTOR_OK && !seat_is_enabled(seat)) {
        actor_disable(seat->actor);
    }
    return error;
}

static int join_strict(struct seat *seat)
{
    int error = open_strict(seat);
    if (error != ACTOR_OK) {
        actor_free(seat->actor);
        seat->actor = NULL;
        return ACTOR_EIO;
    }
    return ACTOR_OK;
}

// A module may disable the node from the start. If the library refuses the join, the modules
// release their state for the group.
static int join_group(struct seat *seat)
{
    struct actor_config *config = seat->settings->config;
    if (!sinks_join(seat)) {
        return ACTOR_ENOMEM;
    }
    actor_config_set_told(config, on_told, seat);
    actor_config_set_recorded(config, true);
    actor_config_set_enabled(config, seat_is_enabled(seat) && !seat->settings->is_strict);
    int error = actor_new(&seat->actor, seat->agent->link, config, on_event, seat);
    if (error == ACTOR_OK && seat->settings->is_strict) {
        error = join_strict(seat);
    }
    if (error != ACTOR_OK) {
        sinks_part(seat);
    } else if (seat->retains_lease) {
        actor_retain_lease(seat->actor, true);
    }
    return error;
}

static const char *join_error_text(const struct group_settings *settings, int error)
{
    if (error == ACTOR_EIO && settings->is_strict) {
        return actor_strict_config_why(settings->strict);
    }
    return error == ACTOR_EINVAL ? actor_config_why(settings->config) : actor_strerror(error);
}

// The group of bloc is never drained, because the bloc clients need the group.
static void restore_participation(struct seat *seat)
{
    const struct settings *all = seat->agent->settings;
    const struct group_settings *group = seat->settings;
    enum participation stored = group->participation == PARTICIPATION_UNSET
                                    ? maintenance_load(seat->agent, group->name)
                                    : PARTICIPATION_UNSET;
    bool is_drained =
        stored == PARTICIPATION_DRAINED || group->participation == PARTICIPATION_DRAINED;
    seat->held_back =
        stored != PARTICIPATION_UNSET || settings_is_disabled(group) ? HELD_BY_PROGRAM : 0;
    seat->rests = is_drained && (all->bloc.place == NULL || group != &all->groups[0]);
}

enum status seats_take(struct agent *agent, const struct group_settings *settings,
                       struct faults *errors)
{
    struct seat *seat = find_free(agent);
    seat->settings = settings;
    restore_participation(seat);
    int error = seat->rests ? ACTOR_OK : join_group(seat);
    if (error != ACTOR_OK) {
        char where[80];
        snprintf(where, sizeof where, "group %s", settings->name);
        faults_add(errors, where, "%s", join_error_text(settings, error));
        return error == ACTOR_EINVAL ? STATUS_USAGE : STATUS_TROUBLE;
    }
    return STATUS_OK;
}

void seats_say_leaving(struct seat *seat)
{
    if (seat->settings->away_ns > 0) {
        actor_away(seat->actor, seat->settings->away_ns);
    }
    sinks_leave(seat);
}

static void on_member_closed(void *context)
{
    struct agent *agent = context;
    agent->closing_members--;
    if (agent->joins_later) {
        agent->await_stop(agent);
    }
}

void seats_leave(struct seat *seat)
{
    struct actor_strict *strict = seat->strict;
    seat->strict = NULL;
    if (strict != NULL) {
        seat->agent->closing_members++;
        actor_strict_on_closed(strict, on_member_closed, seat->agent);
    }
    actor_strict_free(strict);
    actor_free(seat->actor);
    sinks_part(seat);
    seat->actor = NULL;
}

bool seats_rest(struct seat *seat, bool rests)
{
    seat->wants_rest = rests && seat_must_stop_first(seat);
    if (rests == seat->rests || seat->wants_rest) {
        return true;
    }
    if (rests) {
        actor_away(seat->actor, 0); // otherwise the group would reserve this node's index
        sinks_leave(seat);
        seats_leave(seat);
    } else {
        int error = join_group(seat);
        if (error != ACTOR_OK) {
            log_say(ACTOR_LOG_ERROR, "group %s: %s", seat->settings->name,
                    join_error_text(seat->settings, error));
            return false;
        }
    }
    seat->rests = rests;
    return true;
}

bool seats_release_stopped(struct agent *agent)
{
    bool is_waiting = false;
    for (struct seat *seat = seat_next(agent, NULL); seat != NULL; seat = seat_next(agent, seat)) {
        if (seat->is_stopping && !sinks_are_stopping(seat)) {
            actor_release_lease(seat->actor);
        }
        is_waiting |= seat->is_stopping;
        if (seat->wants_rest) {
            seats_rest(seat, true);
        }
    }
    return is_waiting;
}

// --- Reset and restore ---------------------------------------------------------------------------

// A strict member that is closing and will be reopened.
struct anew {
    struct seat *seat;
    struct actor *actor; // the group's actor at the time of the request
    char *backup;        // NULL: none
    actor_answer_fn *on_over;
    void *context;
};

// After an unusable backup the node starts as a new, empty member.
static int open_anew(const struct anew *anew)
{
    struct actor_strict_config *config = anew->seat->settings->strict;
    int error = actor_strict_config_reset(config, anew->backup);
    if (error == ACTOR_OK) {
        error = open_strict(anew->seat);
    }
    if (error != ACTOR_OK && anew->backup != NULL) {
        log_say(ACTOR_LOG_ERROR, "group %s: %s", anew->seat->settings->name,
                actor_strict_config_why(config));
        actor_strict_config_reset(config, NULL);
        open_strict(anew->seat);
    }
    return error;
}

static void on_closed(void *context)
{
    struct anew *anew = context;
    const struct seat *seat = anew->seat;
    bool is_there = seat->actor == anew->actor && seat->strict == NULL;
    int error = is_there ? open_anew(anew) : ACTOR_ESTATE;
    anew->on_over(anew->context, error == ACTOR_OK ? ACTOR_DONE : ACTOR_BAD, NULL, 0, 0);
    if (is_there && seat->strict == NULL) {
        log_say(ACTOR_LOG_ERROR, "group %s: %s", seat->settings->name,
                actor_strict_config_why(seat->settings->strict));
        seat->agent->end(seat->agent, STATUS_TROUBLE);
    }
    free(anew->backup);
    free(anew);
}

bool seats_begin_anew(struct seat *seat, const char *backup, actor_answer_fn *on_over,
                      void *context)
{
    struct anew *anew = calloc(1, sizeof *anew);
    char *copy = backup != NULL ? strdup(backup) : NULL;
    struct actor_strict *strict = seat->strict;
    if (anew == NULL || (backup != NULL && copy == NULL)) {
        free(copy);
        free(anew);
        return false;
    }
    *anew = (struct anew){seat, seat->actor, copy, on_over, context};
    seat->strict = NULL;
    actor_strict_on_closed(strict, on_closed, anew);
    actor_strict_free(strict);
    return true;
}
