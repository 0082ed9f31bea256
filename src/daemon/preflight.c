// SPDX-License-Identifier: MIT
// Checks of the links, listeners, files and groups that the settings name.
#include "preflight.h"

#include "daemon/api/listener_check.h"
#include "daemon/base/secret_file.h"
#include "daemon/config/raw_values.h"

#include "asyncactor/transport.h"

#include <errno.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

// --- Links ---------------------------------------------------------------------------------------

#define NOT_OPENED "not opened"

// Stands in for open() of MQTT and Serf, which connect at once: a second connection with the same
// client identifier would make the broker drop the running agent.
static int open_stub(struct actor_transport **transport,
                     const struct actor_transport_config *config, char *why, size_t why_size)
{
    const char *scheme = config->scheme, *error = NOT_OPENED;
    bool has_tls = strcmp(scheme, "mqtts") == 0 || strcmp(scheme, "wss") == 0;
    (void)transport;
    if (strcmp(scheme, "serf") == 0 && config->user != NULL) {
        error = "Serf takes a key but no user name: serf://:KEY@HOST";
    }
    for (const struct actor_transport_option *option = config->options; option->key != NULL;
         option++) {
        const char *value = option->value;
        if (strcmp(option->key, "alpn") == 0 && (!has_tls || value[0] == '\0')) {
            error = "alpn must be a protocol name, and requires mqtts or wss";
        } else if (strcmp(option->key, "path") == 0 &&
                   (scheme[0] != 'w' || value[0] != '/' || strpbrk(value, " \r\n") != NULL)) {
            error = "path must begin with a slash, must not contain spaces, and requires ws or wss";
        }
    }
    snprintf(why, why_size, "%s", error);
    return -EINVAL;
}

// udp and the local bus send nothing until a group is joined, so these transports are really
// opened.
static void check_link(struct actor_link_config *config, const char *url, const char *where,
                       struct diagnostics *errors)
{
    static struct actor_transport_ops stub_ops;
    struct actor_link *link;
    char scheme[16];
    snprintf(scheme, sizeof scheme, "%.*s", (int)strcspn(url, ":"), url);
    const struct actor_transport_ops *ops = actor_transport_find(scheme);
    if (ops != NULL && strcmp(scheme, "udp") != 0 && strcmp(scheme, "local") != 0) {
        stub_ops = *ops;
        stub_ops.open = open_stub;
        actor_link_config_set_transport(config, &stub_ops);
    }
    if (actor_link_new(&link, config) == ACTOR_OK) {
        actor_link_free(link);
    } else if (strcmp(actor_link_config_why(config), NOT_OPENED) != 0) {
        diagnostics_add(errors, where, "%s", actor_link_config_why(config));
    }
}

void preflight_links(const struct settings *settings, struct diagnostics *errors)
{
    const char *url = raw_values_text(settings->raw_values, "transport");
    check_link(settings->link, url != NULL ? url : "local:", "transport", errors);
    if (settings->events_to != NULL) {
        struct actor_link_config *config = actor_link_config_new();
        actor_link_config_set_url(config, settings->events_to); // actor_link_new() reports errors
        check_link(config, settings->events_to, "events-to", errors);
        actor_link_config_free(config);
    }
}

// --- Listeners -----------------------------------------------------------------------------------

void preflight_duplicate_listeners(const struct settings *settings, struct diagnostics *errors)
{
    const char *endpoints[LISTEN_MAX + 2] = {settings->bloc.place, settings->sync_listen};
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

// --- Files that are used later -------------------------------------------------------------------

static void check_readable(const struct settings *settings, const char *name, bool is_secret,
                           struct diagnostics *warnings)
{
    char secret[4096];
    const char *path = raw_values_text(settings->raw_values, name);
    if (path == NULL || path[0] == '\0') {
        return;
    }
    const char *error = is_secret                 ? secret_file_read(path, secret, sizeof secret)
                        : access(path, R_OK) != 0 ? strerror(errno)
                                                  : NULL;
    explicit_bzero(secret, sizeof secret);
    if (error != NULL) {
        diagnostics_add(warnings, name, "cannot read %s: %s", printable_text(path).text, error);
    }
}

static void check_writable(const char *name, const char *path, struct diagnostics *warnings)
{
    char copy[PATH_MAX];
    snprintf(copy, sizeof copy, "%s", path != NULL ? path : "");
    if (path != NULL && access(path, W_OK) != 0 && access(dirname(copy), W_OK) != 0) {
        diagnostics_add(warnings, name, "cannot write %s: %s", printable_text(path).text,
                        strerror(errno));
    }
}

static void check_program(const char *name, const struct hook_action *task,
                          struct diagnostics *warnings)
{
    const char *program = task->words != NULL ? task->words[0] : "";
    if (strchr(program, '/') != NULL && access(program, X_OK) != 0) {
        diagnostics_add(warnings, name, "cannot run %s: %s", printable_text(program).text,
                        strerror(errno));
    }
}

static void check_group_files(const struct group_settings *group, struct diagnostics *warnings)
{
    char where[80];
    snprintf(where, sizeof where, "group %s", group->name);
    check_writable(where, group->peers_file, warnings);
    check_writable(where, group->hosts_file, warnings);
    for (int i = 0; i < group->hook_count; i++) {
        check_program(where, &group->hooks[i].task, warnings);
    }
    for (int i = 0; i < group->check_count; i++) {
        check_program(where, &group->checks[i].task, warnings);
    }
}

void preflight_files(const struct settings *settings, struct diagnostics *warnings)
{
    for (int i = 0; i < settings->group_count; i++) {
        check_group_files(&settings->groups[i], warnings);
    }
    check_readable(settings, "password-file", true, warnings);
    check_readable(settings, "redis-password-file", true, warnings);
    check_readable(settings, "token-file", true, warnings);
    check_readable(settings, "ca", false, warnings);
    check_readable(settings, "cert", false, warnings);
    check_readable(settings, "key", false, warnings);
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

// Closing any descriptor of a store would release the POSIX locks that SQLite holds on it.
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

void preflight(const struct settings *settings, struct diagnostics *errors,
               struct diagnostics *warnings)
{
    preflight_links(settings, errors);
    listener_check(settings, errors);
    preflight_duplicate_listeners(settings, errors);
    for (int i = 0; i < settings->group_count; i++) {
        preflight_group(&settings->groups[i], NULL, errors);
    }
    preflight_files(settings, warnings);
}
