// SPDX-License-Identifier: MIT
// Iteration over the agent's groups, and the state of this node in each group.
#include "agent.h"

#include <string.h>

struct seat *seat_next_of_all(struct agent *agent, const struct seat *seat)
{
    for (int i = seat != NULL ? seat->number + 1 : 0; i < GROUPS_MAX; i++) {
        if (agent->seats[i].actor != NULL || agent->seats[i].rests) {
            return &agent->seats[i];
        }
    }
    return NULL;
}

struct seat *seat_next(struct agent *agent, const struct seat *seat)
{
    struct seat *next = seat_next_of_all(agent, seat);
    while (next != NULL && next->rests) {
        next = seat_next_of_all(agent, next);
    }
    return next;
}

struct seat *seat_of(struct agent *agent, const char *group)
{
    struct seat *seat = seat_next_of_all(agent, NULL);
    while (seat != NULL && strcmp(seat->settings->name, group) != 0) {
        seat = seat_next_of_all(agent, seat);
    }
    return seat;
}

bool seat_is_enabled(const struct seat *seat)
{
    return seat->held_back == 0;
}

enum participation seat_participation(const struct seat *seat)
{
    if (seat->rests || seat->wants_rest) {
        return PARTICIPATION_DRAINED;
    }
    return (seat->held_back & HELD_BY_PROGRAM) != 0 ? PARTICIPATION_DISABLED
                                                    : PARTICIPATION_ENABLED;
}

void seat_hold_back(struct seat *seat, enum held_back by, bool is_held)
{
    bool was_held = seat->held_back != 0;
    seat->held_back = is_held ? seat->held_back | by : seat->held_back & ~(unsigned)by;
    if (seat->actor == NULL || seat->rests || was_held == (seat->held_back != 0)) {
        return;
    }
    if (was_held) {
        actor_enable(seat->actor);
    } else {
        actor_disable(seat->actor);
    }
}

void seat_retain_lease(struct seat *seat)
{
    if (!seat->retains_lease && seat->actor != NULL) {
        actor_retain_lease(seat->actor, true);
    }
    seat->retains_lease = true;
}

bool seat_must_stop_first(const struct seat *seat)
{
    return seat->is_stopping || (seat->retains_lease && seat->is_steady);
}

bool seat_has_turn(const struct seat *seat)
{
    return !seat->rests && actor_tagged_until(seat->actor) != 0;
}

bool seat_is_steady(const struct seat *seat)
{
    return !seat->rests && actor_steady_until(seat->actor) != 0;
}
