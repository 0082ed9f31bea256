// SPDX-License-Identifier: MIT
#include "fitness.h"

enum gravity { GRAVITY_UNHEARD = 1, GRAVITY_UNREADY, GRAVITY_OBSERVER, GRAVITY_ABSENT };

static struct fitness unable(enum gravity gravity, const char *reason, const char *remedy)
{
    struct fitness fitness = {.gravity = (int)gravity, .remedy = remedy};
    sentence_add(fitness.reason, "", "%s", reason);
    return fitness;
}

struct fitness member_fitness(const struct verdict_member *member)
{
    static const char *const absences[] = {
        [HOST_AWAY] = "it is on a planned absence",
        [HOST_LEFT] = "it has left the group",
        [HOST_SILENT] = "it is silent",
        [HOST_ONE_WAY] = "it does not receive this node's messages",
    };
    if (member->presence != HOST_PRESENT) {
        return unable(GRAVITY_ABSENT, absences[member->presence], NULL);
    }
    if (member->is_passive) {
        return unable(GRAVITY_OBSERVER, "it has no work for the steady role",
                      "start the program or the service on another host");
    }
    if (member->is_observer) {
        return unable(GRAVITY_OBSERVER, "it is configured not to lead",
                      "set `never = false` on that host, or add a host that may lead");
    }
    if (member->is_unready) {
        return unable(GRAVITY_UNREADY, "it is disabled, unhealthy or not ready",
                      "run `actorctl check` on that host, which names the cause");
    }
    if (member->is_unheard) {
        return unable(GRAVITY_UNHEARD, "it has not been heard, and may be disabled", NULL);
    }
    return (struct fitness){.is_able = true};
}
