// SPDX-License-Identifier: MIT
#include "named_files.h"

#include "base/format/url.h"
#include "base/os/secret_file.h"
#include "base/util/hash.h"
#include "raw_values.h"

#include <errno.h>
#include <jansson.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

// --- Files that are used later -------------------------------------------------------------------

enum content { PEM, PASSWORD, TOKEN, HEADERS };

static void check_path(const char *name, const char *path, enum content content,
                       struct diagnostics *warnings)
{
    char secret[SECRET_MAX];
    if (path == NULL || path[0] == '\0') {
        return;
    }
    const char *error = content == PASSWORD  ? secret_file_read_password(path, secret)
                        : content == TOKEN   ? secret_file_read_token(path, SECRET_NO_WAIT, secret)
                        : content == HEADERS ? secret_file_read_headers(path, secret)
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

// Visits the files named by the query options of a URL, such as ?ca=FILE. Accepts NULL.
typedef void url_file_fn(void *context, const char *path, bool is_password);
static void visit_url_files(const char *url, url_file_fn *visit, void *context)
{
    static const char *const keys[] = {"password-file=", "ca=", "cert=", "key="};
    char path[PATH_MAX];
    for (const char *at = url != NULL ? strchr(url, '?') : NULL; at != NULL;
         at = strchr(at + 1, '&')) {
        for (size_t i = 0; i < sizeof keys / sizeof *keys; i++) {
            if (strncmp(at + 1, keys[i], strlen(keys[i])) != 0) {
                continue;
            }
            const char *text = at + 1 + strlen(keys[i]);
            if (url_decode(path, sizeof path, (struct url_span){text, strcspn(text, "&")})) {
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
    visit_url_files(url, check_link_file, &(struct link_check){name, warnings});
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
        diagnostics_add(warnings, name, "cannot run %s: %s", hook_program_name(task).text,
                        strerror(errno));
    }
}

static void check_group_files(const struct group_settings *group, struct diagnostics *warnings)
{
    char where[80];
    snprintf(where, sizeof where, "group %s", group->name);
    check_writable(where, group->peers_file, warnings);
    check_writable(where, group->hosts_file, warnings);
    check_link_files("witness", group->witness, warnings);
    for (int i = 0; i < group->hook_count; i++) {
        check_program(where, &group->hooks[i].task, warnings);
        check_path(where, group->hooks[i].task.header_file, HEADERS, warnings);
    }
    for (int i = 0; i < group->check_count; i++) {
        check_program(where, &group->checks[i].task, warnings);
    }
}

void named_files_check(const struct settings *settings, struct diagnostics *warnings)
{
    for (int i = 0; i < settings->group_count; i++) {
        check_group_files(&settings->groups[i], warnings);
    }
    for (int i = 0; i < settings->added_link_count; i++) {
        check_link_files("link", settings->added_links[i], warnings);
    }
    check_link_files("transport", raw_values_text(settings->raw_values, "transport"), warnings);
    check_link_files("events-to", settings->events_to, warnings);
    check_readable(settings, "password-file", PASSWORD, warnings);
    check_readable(settings, "redis-password-file", PASSWORD, warnings);
    check_readable(settings, "token-file", TOKEN, warnings);
    check_readable(settings, "read-token-file", TOKEN, warnings);
    check_readable(settings, "ca", PEM, warnings);
    check_readable(settings, "cert", PEM, warnings);
    check_readable(settings, "key", PEM, warnings);
}

// --- The survey ----------------------------------------------------------------------------------

enum { KEYS_MAX = 16 };

void named_files_add_problems(json_t *lines, struct diagnostics *found)
{
    for (int i = 0; i < found->count && i < DIAGNOSTICS_MAX; i++) {
        if (found->lines[i] != NULL) {
            json_array_append_new(lines, json_string(printable_text(found->lines[i]).text));
        }
    }
    diagnostics_clear(found);
}

static void add_program(json_t *paths, const struct hook_action *task)
{
    if (task->words != NULL && strchr(task->words[0], '/') != NULL) {
        json_array_append_new(paths, json_string(task->words[0]));
    }
}

static void add_url_file(void *paths, const char *path, bool is_password)
{
    (void)is_password;
    json_array_append_new(paths, json_string(path));
}

static json_t *list_paths(const struct settings *settings)
{
    static const char *const names[] = {"key-file",
                                        "strict-key",
                                        "password-file",
                                        "redis-password-file",
                                        "token-file",
                                        "read-token-file",
                                        "ca",
                                        "cert",
                                        "key"};
    const struct raw_values *raw_values = settings->raw_values;
    json_t *paths = json_array();
    json_array_extend(paths, raw_values->sources);
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        for (int j = 0; j < raw_values->count; j++) {
            if (strcmp(raw_values->all[j].setting->name, names[i]) == 0) {
                json_array_append_new(paths, json_string(raw_values->all[j].text));
            }
        }
    }
    for (int i = 0; i < settings->added_link_count; i++) {
        visit_url_files(settings->added_links[i], add_url_file, paths);
    }
    for (int i = 0; i < settings->group_count; i++) {
        const struct group_settings *group = &settings->groups[i];
        visit_url_files(group->witness, add_url_file, paths);
        for (int j = 0; j < group->hook_count; j++) {
            add_program(paths, &group->hooks[j].task);
            json_array_append_new(paths, json_string(group->hooks[j].task.header_file));
        }
        for (int j = 0; j < group->check_count; j++) {
            add_program(paths, &group->checks[j].task);
        }
    }
    visit_url_files(raw_values_text(raw_values, "transport"), add_url_file, paths);
    visit_url_files(settings->events_to, add_url_file, paths);
    return paths;
}

// A child does not inherit the descriptor that a path such as /dev/fd/3 names.
static bool is_read_once(const char *path)
{
    static const char *const descriptors[] = {"/dev/fd/", "/dev/stdin", "/proc/self/"};
    for (size_t i = 0; i < sizeof descriptors / sizeof *descriptors; i++) {
        if (strncmp(path, descriptors[i], strlen(descriptors[i])) == 0) {
            return true;
        }
    }
    struct stat status;
    return stat(path, &status) == 0 && (S_ISFIFO(status.st_mode) || S_ISCHR(status.st_mode));
}

static json_t *hash_keys(const char *path)
{
    uint8_t keys[KEYS_MAX][SECRET_KEY_BYTES];
    json_t *hashes = json_array();
    int count = path != NULL ? secret_file_read_keys(path, keys, KEYS_MAX).count : 0;
    for (int i = 0; i < count; i++) {
        json_array_append_new(hashes, json_integer((uint32_t)fnv1a(0, keys[i], sizeof *keys)));
    }
    explicit_bzero(keys, sizeof keys);
    return hashes;
}

json_t *named_files_survey(const struct settings *settings)
{
    json_t *paths = list_paths(settings);
    for (size_t i = 0; i < json_array_size(paths); i++) {
        if (is_read_once(json_string_value(json_array_get(paths, i)))) {
            json_decref(paths);
            return NULL;
        }
    }
    struct diagnostics found = {0};
    json_t *problems = json_array();
    named_files_check(settings, &found);
    named_files_add_problems(problems, &found);
    return json_pack("{s:o, s:o, s:o}", "paths", paths, "problems", problems, "keys",
                     hash_keys(raw_values_text(settings->raw_values, "key-file")));
}
