// SPDX-License-Identifier: MIT
// Maintains the list of a configuration's failed setters.
#include "refusals.h"

#include "asyncactor/actor.h"

#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

static int find(const struct refusals *refusals, const char *setter)
{
    int i = 0;
    while (i < refusals->count && strcmp(refusals->setters[i], setter) != 0) {
        i++;
    }
    return i;
}

int refuse(struct refusals *refusals, const char *setter, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    vsnprintf(refusals->why, sizeof refusals->why, format, args);
    va_end(args);
    int at = setter != NULL ? find(refusals, setter) : REFUSALS_MAX;
    if (at == refusals->count && at < REFUSALS_MAX) {
        refusals->setters[refusals->count++] = setter;
    }
    if (at == 0) {
        memcpy(refusals->first_why, refusals->why, sizeof refusals->why);
    }
    return ACTOR_EINVAL;
}

int refuse_null(struct refusals *refusals, const char *setter)
{
    return refusals != NULL ? refuse(refusals, setter, "it was given NULL") : ACTOR_EINVAL;
}

int accept_setting(struct refusals *refusals, const char *setter)
{
    int at = find(refusals, setter);
    if (at < refusals->count) {
        refusals->count--;
        memmove(refusals->setters + at, refusals->setters + at + 1,
                (size_t)(refusals->count - at) * sizeof *refusals->setters);
        if (at == 0) {
            refusals->first_why[0] = '\0';
        }
    }
    return ACTOR_OK;
}

int refusals_check(struct refusals *refusals)
{
    if (refusals->count == 0) {
        return ACTOR_OK;
    }
    const char *because = refusals->first_why[0] != '\0' ? ": " : "";
    return refuse(refusals, NULL, "%s() was refused%s%.400s", refusals->setters[0], because,
                  refusals->first_why);
}
