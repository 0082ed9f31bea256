// SPDX-License-Identifier: MIT
// Derives from events who leads, how many members there are, and when the group is leaderless.
#include "group_state.h"

#include <stdio.h>
#include <string.h>

// Returns how long another node still leads after the `ping` event that announced its turn: one
// cycle, minus the gap that the node waited before leading, minus an allowance for late timers and
// clock drift (rule D1).
static int64_t turn_ns(const struct group_state *state)
{
    return state->cycle_ns - state->gap_ns - state->gap_ns / 20 - state->cycle_ns / 1000;
}

// The group counts as leaderless after two cycles and two gaps without a new turn. That is long
// enough even if the turn holder and its successor both die.
void group_state_restart_timeout(struct group_state *state, int64_t now_ns)
{
    state->vacant_ns = now_ns + 2 * (state->cycle_ns + state->gap_ns);
}

void group_state_mark_vacant(struct group_state *state)
{
    state->vacant_ns = GROUP_STATE_NEVER;
    state->knows_members = true;
}

static void on_link(struct group_state *state, const struct actor_event *event)
{
    state->is_disconnected = event->type == ACTOR_EVENT_LINK_DOWN;
    state->knows_members = false;
    state->vacant_ns = GROUP_STATE_NEVER;
    if (event->type == ACTOR_EVENT_LINK_UP && !state->has_turn) {
        group_state_restart_timeout(state, event->mono_ns);
    }
}

static void on_own_turn(struct group_state *state, const struct actor_event *event)
{
    state->has_turn = state->knows_members = true;
    state->lease_until_ns = event->until_ns;
    state->turn_ends_ns = event->ends_ns;
    state->has_lost_leader = false;
    state->vacant_ns = GROUP_STATE_NEVER;
}

static void on_own_end(struct group_state *state, const struct actor_event *event)
{
    state->has_turn = false;
    state->leader_until_ns = 0;
    group_state_restart_timeout(state, event->mono_ns);
}

static void on_ping(struct group_state *state, const struct actor_event *event)
{
    snprintf(state->leader, sizeof state->leader, "%s", event->leader);
    state->leader_until_ns = event->mono_ns + turn_ns(state);
    state->has_lost_leader = false;
    group_state_restart_timeout(state, state->leader_until_ns);
}

static void on_leave(struct group_state *state, const struct actor_event *event)
{
    state->others -= state->others > 0;
    if (strcmp(state->leader, event->member) == 0) {
        state->has_holder_left =
            state->leader_until_ns != 0 && !state->has_turn && !state->is_disconnected;
        state->leader_until_ns = 0;
        state->has_lost_leader = !state->has_turn;
    }
}

const char *group_state_reason_text(const char *reason)
{
    static const char *const texts[][2] = {
        {"left", "orderly shutdown"},
        {"lost", "connection lost"},
        {"expired", "timed out"},
        {"deaf", "one-way connectivity"},
        {"end", "the group chose another leader"},
        {"disabled", "disabled, not ready or unhealthy"},
        {"lease", "the lease was not renewed"},
        {"suspend", "the process was stalled"},
        {"link", "this node is disconnected"},
        {"stop", "shutting down"},
    };
    for (size_t i = 0; reason != NULL && i < sizeof texts / sizeof *texts; i++) {
        if (strcmp(texts[i][0], reason) == 0) {
            return texts[i][1];
        }
    }
    return reason != NULL ? reason : "unknown reason";
}

static bool set_steady(struct steady_leader *steady, const char *leader, const char *cause)
{
    if (strcmp(steady->name, leader) == 0) {
        return false;
    }
    if (steady->name[0] != '\0') {
        memcpy(steady->previous, steady->name, sizeof steady->previous);
        snprintf(steady->cause, sizeof steady->cause, "%s", cause);
        steady->is_out_of_sight = false;
    }
    snprintf(steady->name, sizeof steady->name, "%s", leader);
    return true;
}

static bool track_steady(struct steady_leader *steady, const struct actor_event *event)
{
    enum actor_event_type type = event->type;
    if (type == ACTOR_EVENT_STEADY || type == ACTOR_EVENT_STEADY_PING) {
        return set_steady(steady, type == ACTOR_EVENT_STEADY ? event->node : event->leader,
                          "it released the role, or its lease expired");
    }
    if ((type == ACTOR_EVENT_UNSTEADY && strcmp(event->node, steady->name) == 0) ||
        (type == ACTOR_EVENT_LEAVE && strcmp(event->member, steady->name) == 0)) {
        return set_steady(steady, "", group_state_reason_text(event->reason));
    }
    if (type == ACTOR_EVENT_STRICT_LOST) {
        return set_steady(steady, "", "no majority");
    }
    bool loses_sight = type == ACTOR_EVENT_LINK_DOWN && strcmp(event->node, steady->name) != 0;
    if (loses_sight && set_steady(steady, "", "this node is disconnected")) {
        steady->is_out_of_sight = true;
        return true;
    }
    return false;
}

void group_state_event(struct group_state *state, const struct actor_event *event)
{
    state->steady.has_changed = track_steady(&state->steady, event);
    state->has_holder_left = false;
    if (event->type == ACTOR_EVENT_SETUP) {
        state->cycle_ns = event->cycle_ns;
        state->gap_ns = event->gap_ns;
    } else if (event->type == ACTOR_EVENT_LINK_UP || event->type == ACTOR_EVENT_LINK_DOWN) {
        on_link(state, event);
    } else if (event->type == ACTOR_EVENT_TAG || event->type == ACTOR_EVENT_RENEW) {
        on_own_turn(state, event);
    } else if (event->type == ACTOR_EVENT_UNTAG || event->type == ACTOR_EVENT_DETAG) {
        on_own_end(state, event);
    } else if (event->type == ACTOR_EVENT_PING) {
        on_ping(state, event);
    } else if (event->type == ACTOR_EVENT_JOIN) {
        state->others++;
    } else if (event->type == ACTOR_EVENT_LEAVE) {
        on_leave(state, event);
    }
}

const char *group_state_leader(const struct group_state *state, int64_t now_ns)
{
    bool leads = !state->has_turn && state->leader_until_ns != 0 &&
                 now_ns < state->leader_until_ns + state->gap_ns * 5 / 2;
    return leads ? state->leader : NULL;
}

bool group_state_is_alone(const struct group_state *state)
{
    return state->knows_members && state->others == 0;
}

// Returns false if this node's lease has expired, for example while the process was stalled:
// another node may have become the leader and written the topic since.
bool group_state_must_clear_leader(const struct group_state *state, int64_t now_ns)
{
    return state->has_turn ? now_ns < state->lease_until_ns
                           : state->has_lost_leader || group_state_is_alone(state);
}
