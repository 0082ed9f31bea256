// SPDX-License-Identifier: MIT
// Checks the transports, listeners, files and groups in the settings, without using them.
#include "preflight.h"

#include "daemon/api/listener_check.h"
#include "daemon/config/raw_values.h"
#include "format/url.h"
#include "modules.h"
#include "os/secret_file.h"

#include "asyncactor/transport.h"

#include <errno.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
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

// --- Files that are used later -------------------------------------------------------------------

enum content { PEM, PASSWORD, TOKEN };

static void check_path(const char *name, const char *path, enum content content,
                       struct diagnostics *warnings)
{
    char secret[SECRET_MAX];
    if (path == NULL || path[0] == '\0') {
        return;
    }
    const char *error = content == PASSWORD ? secret_file_read_password(path, secret)
                        : content == TOKEN  ? secret_file_read_token(path, SECRET_NO_WAIT, secret)
                        : access(path, R_OK) != 0 ? strerror(errno)
                                                  : NULL;
    explicit_bzero(secret, sizeof secret);
    if (error != NULL) {
        diagnostics_add(warnings, name, "cannot read %s: %s", printable_text(path).text, error);
    }
}

static void check_readable(const struct settings *settings, const char *name, enum content content,
                           struct diagnostics *warnings)
{
    check_path(name, raw_values_text(settings->raw_values, name), content, warnings);
}

void preflight_url_files(const char *url, url_file_fn *visit, void *context)
{
    static const char *const keys[] = {"password-file=", "ca=", "cert=", "key="};
    char path[PATH_MAX];
    for (const char *at = strchr(url, '?'); at != NULL; at = strchr(at + 1, '&')) {
        for (size_t i = 0; i < sizeof keys / sizeof *keys; i++) {
            if (strncmp(at + 1, keys[i], strlen(keys[i])) != 0) {
                continue;
            }
            const char *text = at + 1 + strlen(keys[i]);
            if (url_decode(path, sizeof path, (struct url_span){text, strcspn(text, "&")},
                           URL_STRICT)) {
                visit(context, path, i == 0);
            }
        }
    }
}

struct link_check {
    const char *name;
    struct diagnostics *warnings;
};

static void check_link_file(void *context, const char *path, bool is_password)
{
    const struct link_check *check = context;
    check_path(check->name, path, is_password ? PASSWORD : PEM, check->warnings);
}

static void check_link_files(const char *name, const char *url, struct diagnostics *warnings)
{
    preflight_url_files(url, check_link_file, &(struct link_check){name, warnings});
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
    check_link_files("witness", group->witness != NULL ? group->witness : "", warnings);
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
    for (int i = 0; i < settings->added_link_count; i++) {
        check_link_files("link", settings->added_links[i], warnings);
    }
    check_readable(settings, "password-file", PASSWORD, warnings);
    check_readable(settings, "redis-password-file", PASSWORD, warnings);
    check_readable(settings, "token-file", TOKEN, warnings);
    check_readable(settings, "read-token-file", TOKEN, warnings);
    check_readable(settings, "ca", PEM, warnings);
    check_readable(settings, "cert", PEM, warnings);
    check_readable(settings, "key", PEM, warnings);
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
        check_name("group", settings->groups[i].name, url_name_problem, warnings);
    }
    check_name("node", raw_values_text(settings->raw_values, "name"), url_name_problem, warnings);
    check_name("prefix", raw_values_text(settings->raw_values, "prefix"), url_prefix_problem,
               warnings);
    preflight_files(settings, warnings);
}
