// SPDX-License-Identifier: MIT
#include "trial_start.h"

#include "daemon/config/raw_values.h"
#include "modules.h"
#include "os/secret_file.h"
#include "preflight.h"
#include "util/hash.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { KEYS_MAX = 16 };

static void add_lines(json_t *lines, struct diagnostics *found)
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
        preflight_url_files(settings->added_links[i], add_url_file, paths);
    }
    for (int i = 0; i < settings->group_count; i++) {
        const struct group_settings *group = &settings->groups[i];
        preflight_url_files(group->witness != NULL ? group->witness : "", add_url_file, paths);
        for (int j = 0; j < group->hook_count; j++) {
            add_program(paths, &group->hooks[j].task);
        }
        for (int j = 0; j < group->check_count; j++) {
            add_program(paths, &group->checks[j].task);
        }
    }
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

json_t *trial_start_survey(const struct settings *settings)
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
    preflight_files(settings, &found);
    add_lines(problems, &found);
    return json_pack("{s:o, s:o, s:o}", "paths", paths, "problems", problems, "keys",
                     hash_keys(raw_values_text(settings->raw_values, "key-file")));
}

static json_t *examine(const struct settings *next, const struct settings *running)
{
    struct diagnostics errors = {0}, warnings = {0};
    json_t *result = trial_start_survey(next);
    if (result != NULL) {
        preflight(next, &errors, &warnings);
        CALL_REVIEWS(check, next, running, &errors);
        add_lines(json_object_get(result, "problems"), &errors);
        diagnostics_clear(&warnings);
    }
    return result;
}

int trial_start_main(int argc, char **argv)
{
    static struct settings running, next;
    struct diagnostics errors = {0};
    json_t *result = NULL;
    if (settings_init(&running, &errors) && raw_values_load(running.raw_values, stdin)) {
        if (settings_read(&next, argc, argv, &errors)) {
            result = examine(&next, &running);
        } else if (errors.lines[0] != NULL) {
            result = json_pack("{s:s}", "invalid", printable_text(errors.lines[0]).text);
        }
        settings_free(&next);
    }
    bool is_written = ftruncate(STDIN_FILENO, 0) == 0 && lseek(STDIN_FILENO, 0, SEEK_SET) == 0 &&
                      json_dumpfd(result, STDIN_FILENO, 0) == 0;
    json_decref(result);
    diagnostics_clear(&errors);
    settings_free(&running);
    return is_written ? EXIT_SUCCESS : EXIT_FAILURE;
}
