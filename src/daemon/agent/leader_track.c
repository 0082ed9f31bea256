// SPDX-License-Identifier: MIT
// Derives the steady leader, and the cause of each change, from events.
#include "leader_track.h"

#include <stdio.h>
#include <string.h>

const char *leader_track_reason(const char *reason)
{
    static const char *const words[][2] = {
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
    for (size_t i = 0; reason != NULL && i < sizeof words / sizeof *words; i++) {
        if (strcmp(words[i][0], reason) == 0) {
            return words[i][1];
        }
    }
    return reason != NULL ? reason : "unknown reason";
}

static bool change(struct leader_track *track, const char *leader, const char *cause)
{
    if (strcmp(track->leader, leader) == 0) {
        return false;
    }
    if (track->leader[0] != '\0') {
        memcpy(track->previous, track->leader, sizeof track->previous);
        snprintf(track->cause, sizeof track->cause, "%s", cause);
    }
    snprintf(track->leader, sizeof track->leader, "%s", leader);
    return true;
}

bool leader_track_event(struct leader_track *track, const struct actor_event *event)
{
    enum actor_event_type type = event->type;
    if (type == ACTOR_EVENT_STEADY || type == ACTOR_EVENT_STEADY_PING) {
        return change(track, type == ACTOR_EVENT_STEADY ? event->node : event->leader,
                      "it released the role, or its lease expired");
    }
    if ((type == ACTOR_EVENT_UNSTEADY && strcmp(event->node, track->leader) == 0) ||
        (type == ACTOR_EVENT_LEAVE && strcmp(event->member, track->leader) == 0)) {
        return change(track, "", leader_track_reason(event->reason));
    }
    if (type == ACTOR_EVENT_LINK_DOWN || type == ACTOR_EVENT_STRICT_LOST) {
        return change(track, "",
                      type == ACTOR_EVENT_LINK_DOWN ? "this node is disconnected" : "no majority");
    }
    return false;
}
