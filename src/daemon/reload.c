// SPDX-License-Identifier: MIT
#include "reload.h"

#include "daemon/base/log.h"
#include "daemon/seat.h"
#include "daemon/settings/givens.h"
#include "seats.h"
#include "sinks.h"

#include <string.h>

static const struct group_settings *find_group(const struct settings *settings, const char *name)
{
    for (int i = 0; i < settings->group_count; i++) {
        if (strcmp(settings->groups[i].name, name) == 0) {
            return &settings->groups[i];
        }
    }
    return NULL;
}

// A group that is left and joined anew loses what it leads; one that is the same does not notice.
static void leave_changed(struct agent *agent, const struct settings *settings)
{
    for (struct seat *seat = seat_next_of_all(agent, NULL); seat != NULL;
         seat = seat_next_of_all(agent, seat)) {
        const char *name = seat->settings->name;
        const struct group_settings *group = find_group(settings, name);
        if (seat->rests) {
            seat->settings = group;
            seat->rests = group != NULL;
            seat_hold_back(seat, HELD_BY_DEPARTURE, false);
            continue;
        }
        const struct setting *changed =
            givens_differ(agent->settings->givens, settings->givens, name);
        if (group != NULL && changed == NULL) {
            sinks_reload(seat);
            continue;
        }
        log_say(ACTOR_LOG_NOTICE, "group %s: %s%s -> left%s", name,
                group != NULL ? changed->name : "no longer there", group != NULL ? " changed" : "",
                group != NULL ? " and joined anew" : "");
        seats_say_leaving(seat);
        seats_leave(seat);
    }
}

void reload_join(struct agent *agent)
{
    const struct settings *settings = agent->settings;
    agent->joins_later = agent->closing_members > 0;
    for (int i = 0; i < settings->group_count && !agent->joins_later; i++) {
        if (seat_of(agent, settings->groups[i].name) == NULL &&
            seats_take(agent, &settings->groups[i]) != STATUS_OK) {
            log_say(ACTOR_LOG_ERROR, "group %s: not joined", settings->groups[i].name);
        }
    }
}

bool reload_must_wait(struct agent *agent, const struct settings *settings)
{
    const struct givens *before = agent->settings->givens;
    bool must_wait = false;
    if (givens_differ(before, settings->givens, NULL) != NULL) {
        return false; // the restart waits for all groups
    }
    for (struct seat *seat = seat_next(agent, NULL); seat != NULL; seat = seat_next(agent, seat)) {
        const char *name = seat->settings->name;
        bool is_left = find_group(settings, name) == NULL ||
                       givens_differ(before, settings->givens, name) != NULL;
        if (is_left && seat_must_stop_first(seat)) {
            seat_hold_back(seat, HELD_BY_DEPARTURE, true);
            must_wait = true;
        }
    }
    return must_wait;
}

enum reload reload(struct agent *agent, const struct settings *settings)
{
    const struct setting *changed = givens_differ(agent->settings->givens, settings->givens, NULL);
    if (changed != NULL) {
        log_say(ACTOR_LOG_NOTICE, "%s has changed -> the agent begins anew", changed->name);
        return RELOAD_RESTART;
    }
    leave_changed(agent, settings);
    agent->settings = settings;
    actor_link_set_log_level(agent->link, settings->log_level);
    actor_link_read_keys(agent->link);
    reload_join(agent);
    return RELOAD_DONE;
}

bool reload_uses(struct agent *agent, const struct settings *settings)
{
    bool uses = agent->settings == settings;
    for (struct seat *seat = seat_next(agent, NULL); seat != NULL; seat = seat_next(agent, seat)) {
        for (int i = 0; i < settings->group_count; i++) {
            uses |= seat->settings == &settings->groups[i];
        }
    }
    return uses;
}
