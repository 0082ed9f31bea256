// SPDX-License-Identifier: MIT
#include "listener_check.h"

#include "daemon/bloc/bloc_check.h"
#include "daemon/config/raw_values.h"
#include "daemon/http/http_place.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

static void check_place(const char *name, const char *place, struct diagnostics *errors)
{
    char why[256];
    if (!place_check(place, why, sizeof why)) {
        diagnostics_add(errors, name, "%s: %s", printable_text(place).text, why);
    }
}

void listener_check(const struct settings *settings, struct diagnostics *errors)
{
    for (int i = 0; i < settings->listen_count; i++) {
        if (strcmp(settings->listen[i], "none") != 0) {
            check_place("listen", settings->listen[i], errors);
        }
    }
    if (settings->sync_listen != NULL) {
        check_place("sync-listen", settings->sync_listen, errors);
    }
    if (settings->bloc.place != NULL) {
        bloc_check(settings, errors);
    }
}

// --- Reload --------------------------------------------------------------------------------------

struct listeners {
    int count;
    struct use {
        const char *setting, *place;
    } all[LISTEN_MAX + GROUPS_MAX + 2];
};

static void add(struct listeners *list, const char *setting, const char *place)
{
    if (place != NULL && strpbrk(place, ":/") != NULL) {
        list->all[list->count++] = (struct use){setting, place};
    }
}

static void list_listeners(const struct settings *settings, struct listeners *list)
{
    list->count = 0;
    for (int i = 0; i < settings->listen_count; i++) {
        add(list, "listen", settings->listen[i]);
    }
    for (int i = 0; i < settings->group_count; i++) {
        add(list, "strict-listen",
            settings->groups[i].is_strict ? settings->groups[i].strict_listen : NULL);
    }
    add(list, "bloc", settings->bloc.place);
    add(list, "sync-listen", settings->sync_listen);
}

static bool has_use(const struct listeners *list, const struct use *use)
{
    bool has = false;
    for (int i = 0; i < list->count; i++) {
        has |= strcmp(list->all[i].setting, use->setting) == 0 &&
               strcmp(list->all[i].place, use->place) == 0;
    }
    return has;
}

// The part that two listeners compete for: the path, or the port at whatever address.
static const char *resource_of(const char *place)
{
    const char *colon = strrchr(place, ':');
    return colon != NULL ? colon + 1 : place;
}

// Returns the listener of `old` that `next` closes and that has the resource of `place`, or NULL.
static const struct use *find_closed(const struct listeners *old, const struct listeners *next,
                                     const char *place)
{
    const char *resource = resource_of(place);
    for (int i = 0; i < old->count && strcmp(resource, "0") != 0; i++) {
        if (strcmp(resource_of(old->all[i].place), resource) == 0 && !has_use(next, &old->all[i])) {
            return &old->all[i];
        }
    }
    return NULL;
}

bool listener_is_moved(const struct settings *old, const struct settings *next, const char *place)
{
    struct listeners before, after;
    list_listeners(old, &before);
    list_listeners(next, &after);
    return find_closed(&before, &after, place) != NULL;
}

// A strict member closes its listener before it is joined again, so its own move needs no restart.
bool listener_is_any_moved(const struct settings *old, const struct settings *next)
{
    struct listeners before, after;
    list_listeners(old, &before);
    list_listeners(next, &after);
    for (const struct use *use = after.all; use < after.all + after.count; use++) {
        const struct use *closed =
            has_use(&before, use) ? NULL : find_closed(&before, &after, use->place);
        if (closed != NULL && (strcmp(use->setting, "strict-listen") != 0 ||
                               strcmp(closed->setting, use->setting) != 0)) {
            return true;
        }
    }
    return false;
}

// Other errors than an address in use are found by listener_check() and preflight_group().
static void check_free(const struct settings *next, const struct use *use,
                       struct diagnostics *errors)
{
    char why[256], buffer[32];
    const char *place =
        strncmp(use->place, "unix:", 5) == 0 ? use->place + 5 : bloc_endpoint(use->place, buffer);
    int fd = place_listen(place, why, sizeof why);
    if (fd >= 0) {
        close(fd);
        place_leave(place);
    } else if (fd == -EADDRINUSE) {
        diagnostics_add(errors, raw_values_origin(next->raw_values, use->setting, use->place),
                        "%s: %s", printable_text(use->place).text, why);
    }
}

void listener_check_free(const struct settings *old, const struct settings *next,
                         struct diagnostics *errors)
{
    struct listeners before, after;
    list_listeners(old, &before);
    list_listeners(next, &after);
    for (const struct use *use = after.all; use < after.all + after.count; use++) {
        if (strcmp(use->setting, "listen") != 0 && !has_use(&before, use) &&
            find_closed(&before, &after, use->place) == NULL) {
            check_free(next, use, errors);
        }
    }
}
