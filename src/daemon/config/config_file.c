// SPDX-License-Identifier: MIT
#include "config_file.h"

#include "base/format/edit_distance.h"
#include "config_scan.h"
#include "service_section.h"
#include "spelling.h"

#include <confuse.h>
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <jansson.h>
#include <libgen.h>
#include <limits.h>
#include <math.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    FILE_MAX_BYTES = 1 << 20,
    DEPTH_MAX = 8, // maximum depth of nested includes
    KEYS_MAX = 96, // per section
    SECTION_KEYS_MAX = 12,
    FILES_MAX = 4096,    // included files in total
    SECTIONS_MAX = 1024, // group sections in one file; --group may select a subset
};

// The state of the file being parsed. A global, because libconfuse's callbacks have no user data.
struct parser {
    struct raw_values *raw_values;
    const char *name;
    struct diagnostics *diagnostics;
    int first; // position of this file's first value in `raw_values`
    // The last list element seen, and its list. Used to skip the duplicate callback that libconfuse
    // makes for that element at the end of the list.
    const cfg_opt_t *list;
    const char *element;
    char *includes;                  // one "LINE PATTERN" per line, or NULL
    int key_lines[SECTION_KEYS_MAX]; // line number of each key of the open hook or check
};

static struct parser *parser;

// --- Errors --------------------------------------------------------------------------------------

__attribute__((format(printf, 2, 3))) static void report_error(int line, const char *format, ...)
{
    char where[PRINTABLE_MAX_BYTES], message[DIAGNOSTIC_MAX_BYTES / 2];
    va_list args;
    va_start(args, format);
    vsnprintf(message, sizeof message, format, args);
    va_end(args);
    snprintf(where, sizeof where, "%s:%d", parser->name, line);
    diagnostics_add(parser->diagnostics, where, "%s", message);
}

// Returns advice on a key that is unknown here but often expected, or NULL.
static const char *advice_on(const char *name)
{
    static const struct {
        const char *name, *advice;
    } known[] = {
        {"service", "service belongs in a group"},
        {"name", "unknown setting name; did you mean node?"},
        {"peer", "unknown setting peer; " OTHER_HOSTS_ADVICE},
        {"key", "key belongs in a section tls { }; the key that encrypts the group is key-file"},
    };
    for (size_t i = 0; i < sizeof known / sizeof *known; i++) {
        if (strcmp(known[i].name, name) == 0) {
            return known[i].advice;
        }
    }
    return NULL;
}

// The places in which a key is valid, as the end of the sentence "KEY belongs ...".
struct homes {
    char text[DIAGNOSTIC_MAX_BYTES / 4];
};

static void add_home(struct homes *homes, const char *place, const char *section)
{
    size_t used = strlen(homes->text);
    snprintf(homes->text + used, sizeof homes->text - used, "%s%s section %s { }",
             used > 0 ? ", or " : "", place, section);
}

static void add_service_homes(struct homes *homes, const cfg_opt_t *section, const char *place,
                              const char *key)
{
    for (const cfg_opt_t *option = section->subopts; option->name != NULL; option++) {
        if (strcmp(option->name, key) == 0) {
            add_home(homes, place, section->name);
        }
        if (option->type == CFGT_SEC) {
            add_service_homes(homes, option, "in a service's", key);
        }
    }
}

static const char *home_of_setting(const struct option_def *setting)
{
    if (setting->within != NULL) {
        return "in a section tls { }, outside of groups";
    }
    if (setting->is_per_group) {
        return "in a group, or outside of all sections";
    }
    return "outside of all sections";
}

// The text is empty if no section has the key.
static struct homes find_homes(const char *key)
{
    struct homes homes = {""};
    const struct option_def *setting = option_by_key(key);
    if (setting != NULL) {
        snprintf(homes.text, sizeof homes.text, "%s", home_of_setting(setting));
    }
    cfg_opt_t service = service_section_option();
    add_service_homes(&homes, &service, "in a group's", key);
    for (int i = 0; i < options_count; i++) {
        const char *const *keys = options_table[i].section;
        for (; keys != NULL && *keys != NULL; keys++) {
            if (strcmp(*keys, key) == 0) {
                add_home(&homes, "in a group's", option_key(&options_table[i]));
            }
        }
    }
    return homes;
}

// Returns the key of that section which is nearest to `typed`, or NULL if none is close.
static const char *nearest_key(cfg_t *section, const char *typed)
{
    const char *nearest = NULL;
    int minimum = EDIT_DISTANCE_UNRELATED;
    for (unsigned i = 0; i < cfg_num(section); i++) {
        const char *key = cfg_opt_name(cfg_getnopt(section, i));
        int distance = edit_distance(typed, key);
        if (distance < minimum) {
            nearest = key;
            minimum = distance;
        }
    }
    return nearest;
}

// Reports an unknown key with its right section, or with a similar key. Returns false if there is
// nothing to suggest.
static bool report_unknown_key(cfg_t *cfg, const char *name)
{
    struct homes homes = find_homes(name);
    const char *valid = service_section_keys(cfg_name(cfg));
    const char *nearest = nearest_key(cfg, name);
    const struct option_def *similar = option_most_similar(name);
    if (strcmp(cfg_name(cfg), "service") == 0 && part_absence(PART_SERVICE) != NULL) {
        report_error(cfg->line, "service: %s", part_absence(PART_SERVICE));
    } else if (advice_on(name) != NULL) {
        report_error(cfg->line, "%s", advice_on(name));
    } else if (homes.text[0] != '\0') {
        report_error(cfg->line, "%s belongs %s", name, homes.text);
    } else if (nearest != NULL) {
        report_error(cfg->line, "unknown setting %s; did you mean %s?", printable_text(name).text,
                     nearest);
    } else if (valid != NULL) {
        report_error(cfg->line, "%s: unknown key %s; valid keys are %s", cfg_name(cfg),
                     printable_text(name).text, valid);
    } else if (similar != NULL && option_key(similar) != NULL) {
        // The setting belongs in another section, or its option has another name than its key.
        report_error(cfg->line, "unknown setting %s; did you mean %s?", printable_text(name).text,
                     option_key(similar));
    } else {
        return false;
    }
    return true;
}

// Reports an error of libconfuse.
__attribute__((format(printf, 2, 0))) static void on_error(cfg_t *cfg, const char *format,
                                                           va_list args)
{
    char message[DIAGNOSTIC_MAX_BYTES / 2], name[64];
    vsnprintf(message, sizeof message, format, args);
    bool is_unknown = cfg != NULL && sscanf(message, "no such option '%63[^']'", name) == 1;
    if (is_unknown && report_unknown_key(cfg, name)) {
        return;
    }
    report_error(cfg != NULL ? cfg->line : 0, "%s", printable_text(message).text);
}

// --- Values --------------------------------------------------------------------------------------

static const struct raw_value *find_raw_value(const struct option_def *setting, const char *group)
{
    const struct raw_values *raw_values = parser->raw_values;
    for (int i = parser->first; i < raw_values->count; i++) {
        const struct raw_value *raw = &raw_values->all[i];
        bool same_group = group == NULL ? raw->group == NULL
                                        : raw->group != NULL && strcmp(raw->group, group) == 0;
        if (raw->setting == setting && same_group) {
            return raw;
        }
    }
    return NULL;
}

// Returns the new value, or NULL after reporting an error.
static struct raw_value *add_value(const cfg_t *cfg, const struct option_def *setting,
                                   const char *text)
{
    const char *group = cfg_title((cfg_t *)cfg);
    char where[PRINTABLE_MAX_BYTES + 64];
    const struct raw_value *before = setting->may_repeat ? NULL : find_raw_value(setting, group);
    if (before != NULL) {
        report_error(cfg->line, "%s is set twice: first at %s", option_key(setting), before->where);
        return NULL;
    }
    snprintf(where, sizeof where, "%s:%d: %s", parser->name, cfg->line, option_key(setting));
    if (!raw_values_add(parser->raw_values, setting, group != NULL ? FROM_SECTION : FROM_FILE,
                        group, where, text)) {
        report_error(cfg->line, "out of memory");
        return NULL;
    }
    return &parser->raw_values->all[parser->raw_values->count - 1];
}

// Whether libconfuse is reporting the last element of a list a second time. The text is compared as
// well as the pointer, because a new value may be allocated at the same address.
static bool is_duplicate_callback(const cfg_opt_t *opt, const char *text)
{
    const struct raw_values *raw_values = parser->raw_values;
    return (opt->flags & CFGF_LIST) != 0 && parser->list == opt && parser->element == text &&
           raw_values->count > 0 && strcmp(raw_values->all[raw_values->count - 1].text, text) == 0;
}

static int on_value(cfg_t *cfg, cfg_opt_t *opt)
{
    const char *text = cfg_opt_getnstr(opt, cfg_opt_size(opt) - 1);
    const struct option_def *setting = option_by_key(opt->name);
    if (text != NULL && !is_duplicate_callback(opt, text)) {
        add_value(cfg, setting, text);
    }
    parser->list = opt;
    parser->element = text;
    return 0;
}

// --- Sections that form one setting, as a JSON object --------------------------------------------

// Returns a JSON number for numeric text, otherwise a string. Returns NULL for invalid UTF-8.
static json_t *json_word(const char *text)
{
    char *end;
    double number = strtod(text, &end);
    if (end == text || *end != '\0' || !isfinite(number)) {
        return json_string(text);
    }
    bool is_whole = fabs(number) < INT_MAX && number == (double)(int)number;
    return is_whole ? json_integer((int)number) : json_real(number);
}

static json_t *json_list(cfg_opt_t *opt)
{
    json_t *list = json_array();
    for (unsigned i = 0; i < cfg_opt_size(opt); i++) {
        if (json_array_append_new(list, json_string(cfg_opt_getnstr(opt, i))) < 0) {
            json_decref(list);
            return NULL;
        }
    }
    return list;
}

static int on_section_key(cfg_t *cfg, cfg_opt_t *opt)
{
    const char *const *keys = option_by_key(cfg_name(cfg))->section;
    for (int i = 0; keys[i] != NULL; i++) {
        if (strcmp(keys[i], cfg_opt_name(opt)) == 0) {
            parser->key_lines[i] = cfg->line;
        }
    }
    return 0;
}

// The words and names of a watch stay text, even if they look like numbers.
static json_t *json_watch_item(cfg_opt_t *item)
{
    const char *key = cfg_opt_name(item), *text = cfg_opt_getnstr(item, 0);
    bool is_on;
    if (watch_key_is_list(key)) {
        return json_list(item);
    }
    if (strcmp(key, "wills") == 0 && spelling_parse_switch(text, &is_on)) {
        return json_boolean(is_on);
    }
    return strcmp(key, "every") == 0 ? json_word(text) : json_string(text);
}

// Returns an error message, or NULL.
static const char *add_item(const struct option_def *setting, json_t *object, cfg_opt_t *item)
{
    static const char not_text[] = "the value must be UTF-8";
    const char *key = cfg_opt_name(item);
    if (setting->section == watch_keys) {
        return json_object_set_new(object, key, json_watch_item(item)) < 0 ? not_text : NULL;
    }
    json_t *value = strcmp(key, "exec") == 0 || cfg_opt_size(item) > 1
                        ? json_list(item)
                        : json_word(cfg_opt_getnstr(item, 0));
    if (json_object_set_new(object, key, value) < 0) {
        return strcmp(key, "exec") == 0 ? "exec must be UTF-8" : not_text;
    }
    return hook_action_key_error(object, key);
}

static int on_section(cfg_t *cfg, cfg_opt_t *opt)
{
    cfg_t *section = cfg_opt_getnsec(opt, cfg_opt_size(opt) - 1);
    const struct option_def *setting = option_by_key(opt->name);
    json_t *object = json_object();
    int before = parser->diagnostics->count;
    for (int i = 0; setting->section[i] != NULL; i++) {
        cfg_opt_t *item = cfg_getopt(section, setting->section[i]);
        const char *error = cfg_opt_size(item) > 0 ? add_item(setting, object, item) : NULL;
        if (error != NULL) {
            report_error(parser->key_lines[i], "%s: %s", opt->name, error);
        }
    }
    char *text = json_dumps(object, JSON_COMPACT);
    json_decref(object);
    if (text != NULL && parser->diagnostics->count == before) {
        add_value(cfg, setting, text);
    }
    free(text);
    return 0;
}

static int on_service(cfg_t *cfg, cfg_opt_t *opt)
{
    struct service_report report;
    char *text =
        service_section_json(cfg_opt_getnsec(opt, cfg_opt_size(opt) - 1), cfg->line, &report);
    struct raw_value *raw = text != NULL ? add_value(cfg, &raw_values_service, text) : NULL;
    if (raw != NULL) {
        memcpy(raw->resource_lines, report.resource_lines, sizeof raw->resource_lines);
    } else if (text == NULL) {
        report_error(report.error_line, "service: %s", report.error);
    }
    free(text);
    return 0;
}

// --- File schema ---------------------------------------------------------------------------------

// Builds the libconfuse options for a hook, check or watch. A key is a list or a string.
static void make_section(const struct option_def *setting, cfg_opt_t *opts)
{
    int count = 0;
    for (const char *const *key = setting->section; *key != NULL; key++) {
        opts[count++] =
            strcmp(*key, "exec") == 0 || strcmp(*key, "event") == 0 || watch_key_is_list(*key)
                ? (cfg_opt_t)CFG_STR_LIST(*key, NULL, CFGF_NODEFAULT)
                : (cfg_opt_t)CFG_STR(*key, NULL, CFGF_NODEFAULT);
    }
    opts[count] = (cfg_opt_t)CFG_END();
}

static bool is_within(const struct option_def *setting, const char *section)
{
    return section == NULL ? setting->within == NULL
                           : setting->within != NULL && strcmp(setting->within, section) == 0;
}

// Adds the keys of `section` (NULL: the top level) to `opts`; with `is_per_group`, only the
// per-group keys. Returns the count. libconfuse copies the options.
static int add_keys(cfg_opt_t *opts, const char *section, bool is_per_group)
{
    static cfg_opt_t sections[8][SECTION_KEYS_MAX];
    int count = 0, used = 0;
    for (int i = 0; i < options_count; i++) {
        const struct option_def *setting = &options_table[i];
        const char *key = option_key(setting);
        if (key == NULL || !is_within(setting, section) ||
            (is_per_group && !setting->is_per_group)) {
            continue;
        }
        if (setting->section != NULL) {
            make_section(setting, sections[used]);
            opts[count++] = (cfg_opt_t)CFG_SEC(key, sections[used++], CFGF_MULTI);
        } else {
            opts[count++] = setting->may_repeat ? (cfg_opt_t)CFG_STR_LIST(key, NULL, CFGF_NODEFAULT)
                                                : (cfg_opt_t)CFG_STR(key, NULL, CFGF_NODEFAULT);
        }
    }
    return count;
}

static void set_key_callbacks(cfg_t *cfg, const char *before, bool is_per_group)
{
    char path[80];
    for (int i = 0; i < options_count; i++) {
        const struct option_def *setting = &options_table[i];
        const char *key = option_key(setting);
        if (key != NULL && (!is_per_group || setting->is_per_group)) {
            const char *within = setting->within;
            snprintf(path, sizeof path, "%s%s%s%s", before, within != NULL ? within : "",
                     within != NULL ? "|" : "", key);
            cfg_set_validate_func(cfg, path, setting->section != NULL ? on_section : on_value);
            for (const char *const *item = setting->section; item != NULL && *item != NULL;
                 item++) {
                snprintf(path, sizeof path, "%s%s|%s", before, key, *item);
                cfg_set_validate_func(cfg, path, on_section_key);
            }
        }
    }
}

static int on_include(cfg_t *cfg, cfg_opt_t *opt, int argc, const char **argv)
{
    (void)opt;
    for (int i = 0; i < argc; i++) {
        char *more = NULL;
        const char *before = parser->includes != NULL ? parser->includes : "";
        if (strchr(argv[i], '\n') != NULL || strlen(before) > FILE_MAX_BYTES / 16 ||
            asprintf(&more, "%s%d %s\n", before, cfg->line, argv[i]) < 0) {
            report_error(
                cfg->line,
                "cannot include: the name contains a newline, or there are too many includes");
            return -1;
        }
        free(parser->includes);
        parser->includes = more;
    }
    return 0;
}

// Declares the group when its section ends, so that a group with an empty section is joined too.
static int on_group(cfg_t *cfg, cfg_opt_t *opt)
{
    const char *name = cfg_title(cfg_opt_getnsec(opt, cfg_opt_size(opt) - 1));
    if (cfg_opt_size(opt) > SECTIONS_MAX) {
        report_error(cfg->line, "too many groups: an agent joins at most 64");
        return -1;
    }
    if (!raw_values_add_group(parser->raw_values, name)) {
        report_error(cfg->line, "out of memory");
    }
    return 0;
}

static void parse(const char *text)
{
    cfg_opt_t group_opts[KEYS_MAX], tls_opts[KEYS_MAX], opts[KEYS_MAX];
    int group_count = add_keys(group_opts, NULL, true);
    group_opts[group_count++] = service_section_option();
    group_opts[group_count] = (cfg_opt_t)CFG_END();
    tls_opts[add_keys(tls_opts, "tls", false)] = (cfg_opt_t)CFG_END();
    int count = add_keys(opts, NULL, false);
    opts[count++] = (cfg_opt_t)CFG_SEC("tls", tls_opts, CFGF_NONE);
    opts[count++] =
        (cfg_opt_t)CFG_SEC("group", group_opts, CFGF_MULTI | CFGF_TITLE | CFGF_NO_TITLE_DUPES);
    opts[count++] = (cfg_opt_t)CFG_FUNC("include", on_include);
    opts[count] = (cfg_opt_t)CFG_END();
    cfg_t *cfg = cfg_init(opts, CFGF_NONE);
    if (cfg == NULL) {
        report_error(0, "out of memory");
        return;
    }
    cfg_set_error_function(cfg, on_error);
    set_key_callbacks(cfg, "", false);
    set_key_callbacks(cfg, "group|", true);
    cfg_set_validate_func(cfg, "group|service", on_service);
    cfg_set_validate_func(cfg, "group", on_group);
    cfg_parse_buf(cfg, text); // errors have gone to on_error()
    service_section_forget_lines();
    cfg_free(cfg);
}

// Parses the text of one file. Returns its include directives (see `includes` in struct parser),
// which the caller frees, or NULL if there are none.
static char *parse_text(struct raw_values *raw_values, const char *name, const char *text,
                        struct diagnostics *diagnostics)
{
    struct parser current = {.raw_values = raw_values,
                             .name = name,
                             .diagnostics = diagnostics,
                             .first = raw_values->count};
    struct parser *before = parser;
    char *normalized = config_scan_normalize(name, text, raw_values->is_for_services, diagnostics,
                                             &raw_values->warnings);
    if (normalized != NULL) {
        parser = &current;
        parse(normalized);
        parser = before;
    }
    free(normalized);
    return current.includes;
}

void config_file_parse(struct raw_values *raw_values, const char *name, const char *text,
                       struct diagnostics *diagnostics)
{
    free(parse_text(raw_values, name, text, diagnostics));
}

// --- Files ---------------------------------------------------------------------------------------

// Reads a regular file; the caller frees the text. On failure, returns NULL and sets `*error`.
static char *read_contents(int fd, const struct stat *status, const char **error)
{
    if (!S_ISREG(status->st_mode) || status->st_size > FILE_MAX_BYTES) {
        *error =
            S_ISREG(status->st_mode) ? "the file is larger than 1 MiB" : "must be a regular file";
        return NULL;
    }
    char *text = calloc(1, (size_t)status->st_size + 1);
    ssize_t len = text != NULL ? read(fd, text, (size_t)status->st_size) : -1;
    if (len >= 0 && strlen(text) == (size_t)len) {
        return text;
    }
    *error =
        len < 0 ? strerror(errno) : "must be text without zero bytes; save it as UTF-8, not UTF-16";
    free(text);
    return NULL;
}

// State shared by all files of one configuration.
struct files {
    struct raw_values *raw_values;
    struct diagnostics *diagnostics;
    int count;
    bool has_stopped; // a limit was reached
    int depth;
    struct stat open[DEPTH_MAX + 1]; // the files that include the current file
};

static void read_file(struct files *files, const char *path, const char *where);

// A missing directory matches nothing. An unreadable directory is an error.
static int on_glob_error(const char *path, int error)
{
    (void)path;
    errno = error;
    return error != ENOENT && error != ENOTDIR;
}

static bool may_others_write(const struct stat *status)
{
    return (status->st_uid != 0 && status->st_uid != geteuid()) ||
           (status->st_mode & (S_IWGRP | S_IWOTH)) != 0;
}

// Warns of each directory of the pattern in which other users can add or remove files. Changes
// `pattern`.
static void review_directories(struct files *files, char *pattern, const char *where)
{
    glob_t found = {0};
    struct stat status;
    glob(dirname(pattern), 0, NULL, &found);
    for (size_t i = 0; i < found.gl_pathc; i++) {
        if (stat(found.gl_pathv[i], &status) == 0 && S_ISDIR(status.st_mode) &&
            may_others_write(&status)) {
            diagnostics_add(&files->raw_values->warnings, where,
                            "other users can write the included directory %s, and so change the "
                            "settings; use `chown root` and `chmod go-w`",
                            printable_text(found.gl_pathv[i]).text);
        }
    }
    globfree(&found);
}

// Reads the files that match the glob pattern of an include directive. A relative pattern starts at
// the directory of the including file, `from`.
static void include(struct files *files, const char *from, const char *entry)
{
    char path[PATH_MAX], where[PRINTABLE_MAX_BYTES], *pattern;
    glob_t found = {0};
    long line = strtol(entry, &pattern, 10);
    pattern++;
    const char *slash = strrchr(from, '/');
    int directory = pattern[0] == '/' || slash == NULL ? 0 : (int)(slash - from) + 1;
    snprintf(path, sizeof path, "%.*s%s", directory, from, pattern);
    snprintf(where, sizeof where, "%s:%ld", from, line);
    json_array_append_new(files->raw_values->sources, json_string(path));
    bool is_pattern = strpbrk(pattern, "*?[") != NULL;
    int error = glob(path, is_pattern ? 0 : GLOB_NOCHECK, on_glob_error, &found);
    if (error != 0 && error != GLOB_NOMATCH) {
        diagnostics_add(files->diagnostics, where, "cannot list %s: %s", printable_text(path).text,
                        strerror(errno));
    }
    for (size_t i = 0; error == 0 && i < found.gl_pathc && !files->has_stopped; i++) {
        read_file(files, found.gl_pathv[i], where);
    }
    globfree(&found);
    review_directories(files, path, where);
}

// Returns why a file cannot be included here, or NULL.
static const char *nesting_error(const struct files *files, const struct stat *status)
{
    for (int i = 0; i < files->depth; i++) {
        if (files->open[i].st_dev == status->st_dev && files->open[i].st_ino == status->st_ino) {
            return "the files include each other in a cycle";
        }
    }
    return files->depth > DEPTH_MAX   ? "includes are nested more than 8 deep"
           : files->count > FILES_MAX ? "more than 4096 files are included"
                                      : NULL;
}

// Reads a file and its includes. `where` is the location of the include directive, for error
// messages.
static void read_file(struct files *files, const char *path, const char *where)
{
    struct stat status;
    char *text = NULL, *rest = NULL;
    int fd = open(path, O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC); // a pipe must not block
    bool is_open = fd >= 0 && fstat(fd, &status) == 0;
    const char *error = is_open ? nesting_error(files, &status) : strerror(errno);
    files->has_stopped = is_open && error != NULL;
    files->count++;
    if (is_open && error == NULL) {
        text = read_contents(fd, &status, &error);
    }
    if (fd >= 0) {
        close(fd);
    }
    if (text == NULL) {
        diagnostics_add(files->diagnostics, where, "cannot read %s: %s", printable_text(path).text,
                        error);
        return;
    }
    if (may_others_write(&status)) {
        memcpy(files->raw_values->unsafe_file, printable_text(path).text, PRINTABLE_MAX_BYTES);
    }
    char *includes = parse_text(files->raw_values, path, text, files->diagnostics);
    files->open[files->depth++] = status;
    for (char *line = includes != NULL ? strtok_r(includes, "\n", &rest) : NULL;
         line != NULL && !files->has_stopped; line = strtok_r(NULL, "\n", &rest)) {
        include(files, path, line);
    }
    files->depth--;
    free(includes);
    free(text);
}

void config_file_read(struct raw_values *raw_values, const char *path,
                      struct diagnostics *diagnostics)
{
    struct files files = {.raw_values = raw_values, .diagnostics = diagnostics};
    json_decref(raw_values->sources);
    raw_values->sources = json_pack("[s]", path);
    read_file(&files, path, "configuration");
}
