// SPDX-License-Identifier: MIT
#include "listener_check.h"

#include "daemon/config/raw_values.h"
#include "daemon/http/http_endpoint.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

static void check_endpoint(const char *name, const char *endpoint, struct diagnostics *errors)
{
    char cause[256];
    if (!http_endpoint_check(endpoint, cause, sizeof cause)) {
        diagnostics_add(errors, name, "%s: %s", printable_text(endpoint).text, cause);
    }
}

void listener_check(const struct settings *settings, struct diagnostics *errors)
{
    for (int i = 0; i < settings->listen_count; i++) {
        if (strcmp(settings->listen[i], "none") != 0) {
            check_endpoint(settings->listen[i] == settings->status_listen ? "status-listen"
                                                                          : "listen",
                           settings->listen[i], errors);
        }
    }
    if (settings->sync_listen != NULL) {
        check_endpoint("sync-listen", settings->sync_listen, errors);
    }
}

// --- Reload --------------------------------------------------------------------------------------

struct listeners {
    int count;
    struct use {
        const char *setting, *endpoint;
    } all[LISTEN_MAX + GROUPS_MAX + 2];
};

static void add(struct listeners *list, const char *setting, const char *endpoint)
{
    if (endpoint != NULL && strpbrk(endpoint, ":/") != NULL) {
        list->all[list->count++] = (struct use){setting, endpoint};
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
    add(list, "bloc", settings->bloc.endpoint);
    add(list, "sync-listen", settings->sync_listen);
}

static bool has_use(const struct listeners *list, const struct use *use)
{
    bool has = false;
    for (int i = 0; i < list->count; i++) {
        has |= strcmp(list->all[i].setting, use->setting) == 0 &&
               strcmp(list->all[i].endpoint, use->endpoint) == 0;
    }
    return has;
}

// Returns the part of an endpoint that two listeners cannot share: the socket path, or the port
// number without the host.
static const char *resource_of(const char *endpoint)
{
    const char *colon = strrchr(endpoint, ':');
    return colon != NULL ? colon + 1 : endpoint;
}

// Returns the listener that is in `old` but not in `next`, and that uses the same port or socket
// path as `endpoint`. Returns NULL if there is none.
static const struct use *find_closed(const struct listeners *old, const struct listeners *next,
                                     const char *endpoint)
{
    const char *resource = resource_of(endpoint);
    for (int i = 0; i < old->count && strcmp(resource, "0") != 0; i++) {
        if (strcmp(resource_of(old->all[i].endpoint), resource) == 0 &&
            !has_use(next, &old->all[i])) {
            return &old->all[i];
        }
    }
    return NULL;
}

bool listener_is_moved(const struct settings *old, const struct settings *next,
                       const char *endpoint)
{
    struct listeners before, after;
    list_listeners(old, &before);
    list_listeners(next, &after);
    return find_closed(&before, &after, endpoint) != NULL;
}

// Returns whether a new listener needs the port or path of an old one, which requires a restart. A
// change from one Raft address (--strict-listen) to another does not count, because a reload closes
// the old Raft listener before it opens the new one.
bool listener_is_any_moved(const struct settings *old, const struct settings *next)
{
    struct listeners before, after;
    list_listeners(old, &before);
    list_listeners(next, &after);
    for (const struct use *use = after.all; use < after.all + after.count; use++) {
        const struct use *closed =
            has_use(&before, use) ? NULL : find_closed(&before, &after, use->endpoint);
        if (closed != NULL && (strcmp(use->setting, "strict-listen") != 0 ||
                               strcmp(closed->setting, use->setting) != 0)) {
            return true;
        }
    }
    return false;
}

// Tries to listen on the address, and adds an error if it is in use. listener_check() and
// preflight_group() report all other errors.
static void check_free(const struct settings *next, const struct use *use,
                       struct diagnostics *errors)
{
    char cause[256], buffer[32];
    const char *endpoint = strncmp(use->endpoint, "unix:", 5) == 0
                               ? use->endpoint + 5
                               : http_endpoint_of_bloc(use->endpoint, buffer);
    int fd = http_endpoint_listen(endpoint, cause, sizeof cause);
    if (fd >= 0) {
        close(fd);
        http_endpoint_remove(endpoint);
    } else if (fd == -EADDRINUSE) {
        diagnostics_add(errors, raw_values_origin(next->raw_values, use->setting, use->endpoint),
                        "%s: %s", printable_text(use->endpoint).text, cause);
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
            find_closed(&before, &after, use->endpoint) == NULL) {
            check_free(next, use, errors);
        }
    }
}
