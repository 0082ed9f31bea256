// SPDX-License-Identifier: MIT
// Checks the transports, listeners, files and groups in the settings, without using them.
#include "preflight.h"

#include "base/format/url.h"
#include "daemon/api/listener_check.h"
#include "daemon/config/named_files.h"
#include "daemon/config/raw_values.h"
#include "daemon/modules/modules.h"

#include "asyncactor/transport.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <uv.h>

// --- Links ---------------------------------------------------------------------------------------

// A stub transport that never connects.
struct actor_transport {
    uv_idle_t handle; // used only to call closed() later, from the loop
    struct actor_transport_config config;
};

static void on_stub_closed(uv_handle_t *handle)
{
    const struct actor_transport_config config = ((struct actor_transport *)handle)->config;
    free(handle);
    config.host_ops->closed(config.host);
}

static void close_stub(struct actor_transport *transport, bool orderly)
{
    (void)orderly;
    uv_close((uv_handle_t *)&transport->handle, on_stub_closed);
}

// Replaces a transport's open(), and only validates the settings. The real open() connects at once,
// and a second connection with the same client identifier would make a broker disconnect the
// running agent.
static int open_stub(struct actor_transport **transport,
                     const struct actor_transport_config *config, char *why, size_t why_size)
{
    const char *error = actor_transport_describe(config->scheme)->check(config);
    *transport = error == NULL ? calloc(1, sizeof **transport) : NULL;
    if (*transport == NULL) {
        snprintf(why, why_size, "%s", error != NULL ? error : "out of memory");
        return -EINVAL;
    }
    (*transport)->config = *config;
    return uv_idle_init(config->loop, &(*transport)->handle);
}

// Replaces the transport of `url` with a stub that never connects, if it has a check() function.
// One static stub is enough, because the transports that have one cannot be combined.
static void install_stub(struct actor_link_config *config, const char *url)
{
    static struct actor_transport_ops stub_ops;
    const struct actor_transport_info *info = actor_transport_describe(url);
    if (info != NULL && info->check != NULL) {
        stub_ops = *info->ops; // only open() and close() are called during the check
        stub_ops.open = open_stub;
        stub_ops.close = close_stub;
        actor_link_config_set_transport(config, &stub_ops);
    }
}

static void check_link(struct actor_link_config *config, const char *url, const char *where,
                       struct diagnostics *errors)
{
    struct actor_link *link;
    install_stub(config, url);
    if (actor_link_new(&link, config) == ACTOR_OK) {
        actor_link_free(link);
    } else {
        diagnostics_add(errors, where, "%s", actor_link_config_why(config));
    }
}

void preflight_links(const struct settings *settings, struct diagnostics *errors)
{
    const char *url = raw_values_text(settings->raw_values, "transport");
    for (int i = 0; i < settings->added_link_count; i++) {
        install_stub(settings->link, settings->added_links[i]);
    }
    check_link(settings->link, url != NULL ? url : "local:",
               settings->added_link_count > 0 ? "transport or link" : "transport", errors);
    if (settings->events_to != NULL) {
        struct actor_link_config *config = actor_link_config_new();
        actor_link_config_set_url(config, settings->events_to); // actor_link_new() reports errors
        check_link(config, settings->events_to, "events-to", errors);
        actor_link_config_free(config);
    }
}

static void warn_about_url(const char *url, const char *where, struct diagnostics *warnings)
{
    const struct actor_transport_info *info = actor_transport_describe(url);
    if (info == NULL || info->warning == NULL) {
        return;
    }
    char scheme[16];
    snprintf(scheme, sizeof scheme, "%.*s", (int)strcspn(url, ":"), url);
    const char *warning = info->warning(scheme);
    if (warning != NULL) {
        diagnostics_add(warnings, where, "%s", warning);
    }
}

static void warn_about_links(const struct settings *settings, struct diagnostics *warnings)
{
    warn_about_url(raw_values_text(settings->raw_values, "transport"), "transport", warnings);
    for (int i = 0; i < settings->added_link_count; i++) {
        warn_about_url(settings->added_links[i], "link", warnings);
    }
    warn_about_url(settings->events_to, "events-to", warnings);
}

// --- Listeners -----------------------------------------------------------------------------------

void preflight_duplicate_listeners(const struct settings *settings, struct diagnostics *errors)
{
    const char *endpoints[LISTEN_MAX + 2] = {settings->bloc.endpoint, settings->sync_listen};
    memcpy(endpoints + 2, settings->listen, (size_t)settings->listen_count * sizeof *endpoints);
    for (int i = 0; i < settings->listen_count + 2; i++) {
        for (int j = 0; j < i && endpoints[i] != NULL && strcmp(endpoints[i], "none") != 0; j++) {
            if (endpoints[j] != NULL && strcmp(endpoints[i], endpoints[j]) == 0) {
                diagnostics_add(errors, printable_text(endpoints[i]).text,
                                "two listeners have this address");
            }
        }
    }
}

// --- Groups --------------------------------------------------------------------------------------

static bool has_store(const struct settings *settings, const char *path)
{
    struct stat wanted, other;
    bool is_found = false, exists = settings != NULL && path != NULL && stat(path, &wanted) == 0;
    for (int i = 0; exists && i < settings->group_count; i++) {
        const char *store = settings->groups[i].store;
        is_found |= store != NULL && stat(store, &other) == 0 && other.st_dev == wanted.st_dev &&
                    other.st_ino == wanted.st_ino;
    }
    return is_found;
}

// Skips the check of a store that this process already has open: closing a second descriptor of the
// file would release SQLite's POSIX locks on it.
void preflight_group(const struct group_settings *group, const struct settings *running,
                     struct diagnostics *errors)
{
    char where[80];
    bool is_open = has_store(running, group->store);
    snprintf(where, sizeof where, "group %s", group->name);
    if (is_open) {
        actor_strict_config_set_store(group->strict, NULL);
    }
    if (group->is_strict && actor_strict_config_check(group->strict) != ACTOR_OK) {
        diagnostics_add(errors, where, "%s", actor_strict_config_why(group->strict));
    }
    if (is_open) {
        actor_strict_config_set_store(group->strict, group->store);
    }
}

// Not for a process that has the store open, as with preflight_group().
static void check_store_owner(const struct settings *settings, const struct group_settings *group,
                              struct diagnostics *errors)
{
    if (group->is_strict &&
        actor_strict_config_check_owner(group->strict, settings->link) == ACTOR_EINVAL) {
        char where[80];
        snprintf(where, sizeof where, "group %s", group->name);
        diagnostics_add(errors, where, "%s", actor_strict_config_why(group->strict));
    }
}

static void check_name(const char *kind, const char *name, const char *(*problem_of)(const char *),
                       struct diagnostics *warnings)
{
    const char *problem = name != NULL ? problem_of(name) : NULL;
    if (problem != NULL) {
        char where[300];
        snprintf(where, sizeof where, "%s %s", kind, name);
        diagnostics_add(warnings, where, "%s", problem);
    }
}

void preflight(const struct settings *settings, struct diagnostics *errors,
               struct diagnostics *warnings)
{
    preflight_links(settings, errors);
    warn_about_links(settings, warnings);
    listener_check(settings, errors);
    CALL_REVIEWS(check_listeners, settings, errors);
    preflight_duplicate_listeners(settings, errors);
    for (int i = 0; i < settings->group_count; i++) {
        preflight_group(&settings->groups[i], NULL, errors);
        check_store_owner(settings, &settings->groups[i], errors);
        check_name("group", settings->groups[i].name, url_name_problem, warnings);
    }
    check_name("node", raw_values_text(settings->raw_values, "name"), url_name_problem, warnings);
    check_name("prefix", raw_values_text(settings->raw_values, "prefix"), url_prefix_problem,
               warnings);
    named_files_check(settings, warnings);
}
