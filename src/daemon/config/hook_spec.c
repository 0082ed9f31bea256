// SPDX-License-Identifier: MIT
#include "hook_spec.h"

#include "base/format/duration.h"
#include "base/format/edit_distance.h"
#include "base/format/url.h"
#include "base/os/path.h"
#include "base/util/hash.h"
#include "base/util/time_units.h"
#include "parts.h"
#include "spelling.h"

#include "asyncactor/actor.h"

#include <ctype.h>
#include <jansson.h>
#include <limits.h>
#include <math.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

_Static_assert(ACTOR_EVENT_BEACONS_BACK < HOOK_EVENT_ALERT,
               "every event type must fit into a 64-bit mask");

const char *const hook_spec_keys[] = {"event", "exec", "http", "timeout", "header-file", NULL};
const char *const hook_spec_check_keys[] = {"exec", "http",     "interval",  "timeout", "rise",
                                            "fall", "optional", "exclusive", NULL};

static char message[DIAGNOSTIC_MAX_BYTES];

__attribute__((format(printf, 1, 2))) static const char *format_error(const char *format, ...)
{
    va_list args;
    va_start(args, format);
    vsnprintf(message, sizeof message, format, args);
    va_end(args);
    return message;
}

// --- Events --------------------------------------------------------------------------------------

// Returns NULL after the last event type.
static const char *event_name(int type)
{
    const char *name = hook_event_name((enum actor_event_type)type);
    return strcmp(name, "?") != 0 ? name : NULL;
}

// Returns the next event type. Skips `stopping` and `shards`, which are not available to hooks.
static int next_event(int type)
{
    int next =
        type + 1 == ACTOR_EVENT_STOPPING || type + 1 == ACTOR_EVENT_SHARDS ? type + 2 : type + 1;
    return next < (int)HOOK_EVENT_ALERT && event_name(next) == NULL ? (int)HOOK_EVENT_ALERT : next;
}

static const char *unknown_event_error(const char *word)
{
    const char *similar = NULL;
    int minimum = EDIT_DISTANCE_UNRELATED;
    char all[512] = "";
    const char *name = NULL;
    for (int type = 0; (name = event_name(type)) != NULL; type = next_event(type)) {
        int difference = edit_distance(word, name);
        if (difference < minimum) {
            similar = name;
            minimum = difference;
        }
        snprintf(all + strlen(all), sizeof all - strlen(all), "%s, ", name);
    }
    return similar != NULL ? format_error("unknown event %s; did you mean %s?",
                                          printable_text(word).text, similar)
                           : format_error("unknown event %s; valid events are %sand * for all",
                                          printable_text(word).text, all);
}

// Returns the mask for an event name or "*", or 0 for an unknown name.
static uint64_t events_named(const char *word)
{
    uint64_t events = 0;
    for (int type = 0; event_name(type) != NULL; type = next_event(type)) {
        // `*` omits the events alert, health and incident, as doc/hooks.md promises.
        bool needs_name = type >= (int)HOOK_EVENT_ALERT && type != (int)HOOK_EVENT_VERDICT;
        bool matches =
            strcmp(word, "*") == 0 ? !needs_name : strcasecmp(word, event_name(type)) == 0;
        events |= matches ? UINT64_C(1) << type : 0;
    }
    return events;
}

bool hook_spec_is_wildcard(uint64_t events)
{
    uint64_t all = events_named("*");
    return (events & all) == all;
}

// Adds a comma-separated list of event names to the mask.
static const char *add_events(const char *list, size_t len, uint64_t *events)
{
    const char *error = NULL;
    char *copy = strndup(list, len), *rest = copy;
    if (copy == NULL) {
        return "out of memory";
    }
    while (rest != NULL && error == NULL) {
        const char *word = strsep(&rest, ",");
        word += strspn(word, " ");
        uint64_t named = events_named(word);
        *events |= named;
        error = named == 0 ? unknown_event_error(word) : NULL;
    }
    free(copy);
    if ((*events >> HOOK_EVENT_INCIDENT & 1) != 0 && part_absence(PART_SERVICE) != NULL) {
        return format_error("incident: %s", part_absence(PART_SERVICE));
    }
    return error;
}

// --- Actions -------------------------------------------------------------------------------------

void hook_action_free(struct hook_action *task)
{
    for (char **word = task->words; word != NULL && *word != NULL; word++) {
        free(*word);
    }
    free(task->words);
    free(task->url);
    free(task->header_file);
    task->header_file = NULL;
    task->words = NULL;
    task->url = NULL;
}

static bool is_url(const char *text)
{
    return strncasecmp(text, "http://", 7) == 0 || strncasecmp(text, "https://", 8) == 0;
}

const char *hook_url_error(const char *url)
{
#ifdef HAVE_CURL
    const char *host = is_url(url) ? strstr(url, "//") + 2 : "";
    return strcspn(host, "/?#") == 0 || strpbrk(url, " \t\r\n") != NULL
               ? "a URL must be http://HOST[:PORT][/PATH], or https://"
               : NULL;
#else
    (void)url;
    return "this build has no HTTP client (built without libcurl)";
#endif
}

static const char *set_url(struct hook_action *task, const char *url)
{
    const char *error = hook_url_error(url);
    task->url = error == NULL ? strdup(url) : NULL;
    return error != NULL ? error : task->url != NULL ? NULL : "out of memory";
}

static const char *set_words(struct hook_action *task, const char *const *words, size_t count)
{
    task->words = calloc(count + 1, sizeof *task->words);
    for (size_t i = 0; task->words != NULL && i < count; i++) {
        task->words[i] = strdup(words[i]);
        if (task->words[i] == NULL) {
            return "out of memory";
        }
    }
    return task->words != NULL ? NULL : "out of memory";
}

bool hook_action_copy(const struct hook_action *from, struct hook_action *to)
{
    size_t count = 0;
    *to = (struct hook_action){.timeout_ns = from->timeout_ns};
    if (from->header_file != NULL && (to->header_file = strdup(from->header_file)) == NULL) {
        return false;
    }
    if (from->url != NULL) {
        to->url = strdup(from->url);
        return to->url != NULL;
    }
    while (from->words[count] != NULL) {
        count++;
    }
    return set_words(to, (const char *const *)from->words, count) == NULL;
}

static bool is_same_path(const char *a, const char *b)
{
    return a == NULL || b == NULL ? a == b : strcmp(a, b) == 0;
}

bool hook_action_equal(const struct hook_action *a, const struct hook_action *b)
{
    size_t i = 0;
    if (a->timeout_ns != b->timeout_ns || (a->url == NULL) != (b->url == NULL)) {
        return false;
    }
    if (a->url != NULL) {
        return strcmp(a->url, b->url) == 0 && is_same_path(a->header_file, b->header_file);
    }
    while (a->words[i] != NULL && b->words[i] != NULL && strcmp(a->words[i], b->words[i]) == 0) {
        i++;
    }
    return a->words[i] == NULL && b->words[i] == NULL;
}

// Sets the action of a hook or health check from a single string: a URL to request, or else a
// command for /bin/sh.
static const char *set_command(struct hook_action *task, const char *command)
{
    const char *const words[] = {"/bin/sh", "-c", command};
    if (command[strspn(command, " \t")] == '\0') {
        return "a command is missing";
    }
    return is_url(command) ? set_url(task, command) : set_words(task, words, 3);
}

const char *hook_action_shell_command(const struct hook_action *task)
{
    char *const *words = task->words;
    if (words == NULL || words[1] == NULL) {
        return NULL;
    }
    return strcmp(words[0], "/bin/sh") == 0 && strcmp(words[1], "-c") == 0 ? words[2] : NULL;
}

// Returns the action's program if that has no argument, and has a path, query or login if it is
// read as a URL. Otherwise returns NULL.
static const char *program_with_secret(const struct hook_action *task)
{
    if (task->words == NULL || task->words[1] != NULL) {
        return NULL;
    }
    return strpbrk(task->words[0], "/?@") != NULL ? task->words[0] : NULL;
}

// Copies the action's shell command or such a program, without the blanks around it. Returns false
// unless that is a single word.
static bool copy_only_word(const struct hook_action *task, char word[PATH_MAX])
{
    static const char blanks[] = " \t\r\n";
    const char *command = hook_action_shell_command(task);
    if (command == NULL) {
        command = program_with_secret(task);
    }
    if (command == NULL) {
        return false;
    }

    command += strspn(command, blanks);
    const size_t len = strcspn(command, blanks);
    snprintf(word, PATH_MAX, "%.*s", (int)len, command);
    return command[len + strspn(command + len, blanks)] == '\0';
}

static bool has_form_of_url(const char *word)
{
    // A path such as ./notify or ~/notify begins with punctuation, and of the hosts only IPv6 does.
    const bool is_ipv6 = word[0] == '[';
    if (ispunct((unsigned char)word[0]) && !is_ipv6) {
        return false;
    }

    // In a command, the shell's syntax comes before any question mark.
    const size_t query = strcspn(word, "?");
    if (strcspn(word + is_ipv6, "<>|;&$()'\"`\\*[") + is_ipv6 < query) {
        return false;
    }

    // An equals sign before anything that belongs to a URL makes an assignment.
    if (word[strcspn(word, "=.:/?")] == '=') {
        return false;
    }

    // A question mark without a parameter is a wildcard.
    if (word[query] == '?') {
        return strchr(word + query, '=') != NULL;
    }

    const size_t first = strcspn(word, "/");
    const bool has_host = strcspn(word, ".:") < first || strncmp(word, "localhost/", 10) == 0;
    const bool has_damaged_scheme = strncmp(word + first, "//", 2) == 0;
    return has_host || has_damaged_scheme;
}

bool hook_action_is_bare_url(const struct hook_action *task)
{
    char word[PATH_MAX];
    if (!copy_only_word(task, word) || !has_form_of_url(word)) {
        return false;
    }

    // Unlike path_has_program(), the shell finds nothing in a directory that it may not search.
    if (strchr(word, '/') != NULL) {
        return access(word, F_OK) != 0;
    }
    return !path_has_program(word);
}

// Returns the URL without its login, and up to the first of the characters `ends`.
static struct printable bare_url_name(const struct hook_action *task, const char *ends)
{
    char word[PATH_MAX], name[PRINTABLE_MAX_BYTES];
    copy_only_word(task, word);
    url_hide_secrets(name, sizeof name, word);
    name[strcspn(name, ends)] = '\0';
    return printable_text(name);
}

struct printable hook_action_name(const struct hook_action *task)
{
    char url[PRINTABLE_MAX_BYTES];
    if (hook_action_is_bare_url(task)) {
        return bare_url_name(task, "?#");
    }
    if (task->words != NULL) {
        const char *command = hook_action_shell_command(task);
        return printable_text(command != NULL ? command : task->words[0]);
    }
    const char *host = strstr(task->url, "//") + 2;
    const char *login_end = memchr(host, '@', strcspn(host, "/?#"));
    host = login_end != NULL ? login_end + 1 : host;
    snprintf(url, sizeof url, "%.*s%.*s", (int)(strstr(task->url, "//") + 2 - task->url), task->url,
             (int)strcspn(host, "?#"), host);
    return printable_text(url);
}

struct printable hook_program_name(const struct hook_action *task)
{
    if (hook_action_shell_command(task) == NULL && hook_action_is_bare_url(task)) {
        return bare_url_name(task, "/?#");
    }
    return printable_text(task->words[0]);
}

struct printable hook_receiver_name(const struct hook_action *task)
{
    if (hook_action_is_bare_url(task)) {
        return bare_url_name(task, "/?#");
    }

    struct printable name = hook_action_name(task);
    for (char *host = strstr(name.text, "://"); host != NULL; host = strstr(host, "://")) {
        host += strlen("://");
        const char *login_end = memrchr(host, '@', strcspn(host, "/?# "));
        if (login_end != NULL) {
            memmove(host, login_end + 1, strlen(login_end + 1) + 1);
        }
        char *path = host + strcspn(host, "/?# ");
        const char *rest = path + strcspn(path, " ");
        memmove(path, rest, strlen(rest) + 1);
    }
    return name;
}

static uint64_t hash_action(const struct hook_action *task)
{
    if (task->url != NULL) {
        return fnv1a_text(task->url);
    }
    uint64_t key = FNV1A_BASIS;
    for (char **word = task->words; *word != NULL; word++) {
        key = fnv1a(key, *word, strlen(*word) + 1);
    }
    return key;
}

uint64_t hook_receiver_key(const struct hook *hooks, int position)
{
    const struct hook *first = hooks;
    const char *path = hooks[position].task.header_file;
    const uint64_t key = hash_action(&hooks[position].task);
    while (hash_action(&first->task) != key) {
        first++;
    }
    if (is_same_path(first->task.header_file, path)) {
        return key;
    }
    return key ^ fnv1a_text(path != NULL ? path : "");
}

// --- JSON form -----------------------------------------------------------------------------------

static const char *set_exec(struct hook_action *task, const json_t *exec)
{
    enum { WORDS_MAX = 64 };
    const char *words[WORDS_MAX];
    size_t count = json_array_size(exec);
    for (size_t i = 0; i < count && i < WORDS_MAX; i++) {
        words[i] = json_string_value(json_array_get(exec, i));
        if (words[i] == NULL) {
            count = 0;
        }
    }
    if (count == 0 || count > WORDS_MAX || words[0][0] == '\0') {
        return "exec must be a list of 1 to 64 words, a program and its arguments";
    }
    if (strpbrk(words[0], " \t") != NULL && access(words[0], F_OK) != 0) {
        return "exec names no program; separate the program and its arguments, as in { "
               "\"/bin/echo\", \"hello\" }";
    }
    return set_words(task, words, count);
}

static const char *parse_number(const json_t *object, const char *key, double minimum,
                                double maximum, double *number)
{
    const json_t *raw = json_object_get(object, key);
    double value = json_number_value(raw);
    if (raw == NULL) {
        return NULL;
    }
    if (!json_is_number(raw) || value < minimum || value > maximum) {
        return format_error("%s must be %g to %g", key, minimum, maximum);
    }
    *number = value;
    return NULL;
}

static const char *parse_seconds(const json_t *object, const char *key, int64_t *ns)
{
    const char *text = json_string_value(json_object_get(object, key));
    if (text != NULL && duration_parse(text, ns) && *ns >= 100 * NS_PER_MS &&
        *ns <= 86400 * NS_PER_S) {
        return NULL;
    }
    double seconds = (double)*ns / 1e9;
    const char *error = parse_number(object, key, 0.1, 86400, &seconds);
    *ns = llround(seconds * 1e9);
    return error;
}

static const char *parse_count(const json_t *object, const char *key, int *count)
{
    double number = *count;
    const char *error = parse_number(object, key, 1, 1000, &number);
    *count = (int)number;
    return error != NULL || number == floor(number)
               ? error
               : format_error("%s must be a whole number", key);
}

// A file gives the switch as a word, or as the number 0 or 1.
static const char *parse_switch(const json_t *object, const char *key, bool *is_on)
{
    const json_t *raw = json_object_get(object, key);
    json_int_t number = json_is_integer(raw) ? json_integer_value(raw) : -1;
    *is_on = json_is_true(raw) || number == 1;
    return raw == NULL || json_is_boolean(raw) || number == 0 || number == 1 ||
                   (json_is_string(raw) && spelling_parse_switch(json_string_value(raw), is_on))
               ? NULL
               : format_error("%s must be true or false", key);
}

static const char *key_advice(const char *key, const char *const *allowed)
{
    const char *similar = NULL;
    int minimum = EDIT_DISTANCE_UNRELATED;
    char all[120] = "";
    for (int i = 0; allowed[i] != NULL; i++) {
        int difference = edit_distance(key, allowed[i]);
        if (difference < minimum) {
            similar = allowed[i];
            minimum = difference;
        }
        snprintf(all + strlen(all), sizeof all - strlen(all), "%s%s", i > 0 ? ", " : "",
                 allowed[i]);
    }
    if (similar != NULL) {
        return format_error("unknown key %s; did you mean %s?", printable_text(key).text, similar);
    }
    return format_error("unknown key %s; valid keys are %s", printable_text(key).text, all);
}

static const char *unknown_key_error(json_t *object, const char *const *allowed)
{
    const char *key;
    json_t *value;
    json_object_foreach(object, key, value)
    {
        int i = 0;
        while (allowed[i] != NULL && strcmp(allowed[i], key) != 0) {
            i++;
        }
        if (allowed[i] == NULL) {
            return key_advice(key, allowed);
        }
    }
    return NULL;
}

static const char *parse_action(const json_t *object, struct hook_action *task)
{
    const json_t *exec = json_object_get(object, "exec"), *http = json_object_get(object, "http");
    const char *error = parse_seconds(object, "timeout", &task->timeout_ns);
    if (error != NULL) {
        return error;
    }
    if ((exec == NULL) == (http == NULL)) {
        return "exactly one of exec and http is required";
    }
    if (exec != NULL) {
        return set_exec(task, exec);
    }
    return set_url(task, json_is_string(http) ? json_string_value(http) : "");
}

static const char *parse_events(const json_t *object, uint64_t *events)
{
    const json_t *raw = json_object_get(object, "event");
    size_t count = json_is_array(raw) ? json_array_size(raw) : raw != NULL;
    const char *error = count > 0 ? NULL : "event is missing";
    for (size_t i = 0; i < count && error == NULL; i++) {
        const json_t *item = json_is_array(raw) ? json_array_get(raw, i) : raw;
        error = json_is_string(item)
                    ? add_events(json_string_value(item), json_string_length(item), events)
                    : "event must be an event name or a list of names";
    }
    return error;
}

static const char *parse_header_file(const json_t *object, struct hook_action *task)
{
    const json_t *path = json_object_get(object, "header-file");
    if (path == NULL) {
        return NULL;
    }
    if (json_string_length(path) == 0) {
        return "header-file must be the path of a file";
    }
    if (json_object_get(object, "exec") != NULL) {
        return "header-file needs http; a program sends its own headers";
    }
    task->header_file = strdup(json_string_value(path));
    return task->header_file != NULL ? NULL : "out of memory";
}

static const char *parse_hook(json_t *object, void *to)
{
    struct hook *hook = to;
    const char *error = unknown_key_error(object, hook_spec_keys);
    error = error != NULL ? error : parse_events(object, &hook->events);
    error = error != NULL ? error : parse_header_file(object, &hook->task);
    return error != NULL ? error : parse_action(object, &hook->task);
}

static const char *parse_check(json_t *object, void *to)
{
    struct health_check *check = to;
    const char *error = unknown_key_error(object, hook_spec_check_keys);
    error = error != NULL ? error : parse_seconds(object, "interval", &check->interval_ns);
    error = error != NULL ? error : parse_count(object, "rise", &check->rise);
    error = error != NULL ? error : parse_count(object, "fall", &check->fall);
    error = error != NULL ? error : parse_switch(object, "optional", &check->is_optional);
    error = error != NULL ? error : parse_switch(object, "exclusive", &check->is_exclusive);
    if ((check->is_optional || check->is_exclusive) && part_absence(PART_SERVICE) != NULL) {
        return format_error("%s: %s", check->is_optional ? "optional" : "exclusive",
                            part_absence(PART_SERVICE));
    }
    return error != NULL ? error : parse_action(object, &check->task);
}

static const char *parse_object(const char *text, const char *(*parse)(json_t *object, void *to),
                                void *to)
{
    json_error_t syntax;
    json_t *object = json_loads(text, JSON_REJECT_DUPLICATES, &syntax);
    const char *error =
        object != NULL ? parse(object, to) : format_error("invalid JSON: %s", syntax.text);
    json_decref(object);
    return error;
}

// --- Interface -----------------------------------------------------------------------------------

const char *hook_action_key_error(const json_t *object, const char *key)
{
    struct hook_action task = {0};
    uint64_t events = 0;
    int count = 1;
    const json_t *value = json_object_get(object, key);
    const char *error = NULL;
    if (strcmp(key, "event") == 0) {
        error = parse_events(object, &events);
    } else if (strcmp(key, "exec") == 0) {
        error = set_exec(&task, value);
    } else if (strcmp(key, "http") == 0) {
        error = hook_url_error(json_is_string(value) ? json_string_value(value) : "");
    } else if (strcmp(key, "header-file") == 0) {
        error = parse_header_file(object, &task);
    } else if (strcmp(key, "optional") == 0 || strcmp(key, "exclusive") == 0) {
        error = parse_switch(object, key, &(bool){false});
    } else if (strcmp(key, "rise") == 0 || strcmp(key, "fall") == 0) {
        error = parse_count(object, key, &count);
    } else {
        error = parse_seconds(object, key, &task.timeout_ns);
    }
    hook_action_free(&task);
    return error;
}

static const char *parse_short_hook(const char *text, struct hook *hook)
{
    const char *equals = strchr(text, '=');
    // The text before a query's "=" is no event, and a message must not repeat it: it is a secret.
    if (equals != NULL && memchr(text, '/', (size_t)(equals - text)) != NULL) {
        return "must be EVENT=COMMAND or EVENT=URL, as in alert=https://HOST/PATH";
    }
    if (equals == NULL) {
        return "must be EVENT=COMMAND, or a JSON object";
    }
    const char *error = add_events(text, (size_t)(equals - text), &hook->events);
    return error != NULL ? error : set_command(&hook->task, equals + 1);
}

const char *hook_spec_parse(const char *text, struct hook *hook)
{
    *hook = (struct hook){.task.timeout_ns = 30 * NS_PER_S};
    const char *error =
        text[0] == '{' ? parse_object(text, parse_hook, hook) : parse_short_hook(text, hook);
    if (error != NULL) {
        hook_action_free(&hook->task);
    }
    return error;
}

// The defaults for interval, rise and fall are those of keepalived.
const char *hook_spec_parse_check(const char *text, struct health_check *check)
{
    *check = (struct health_check){
        .task.timeout_ns = 5 * NS_PER_S, .interval_ns = NS_PER_S, .rise = 1, .fall = 1};
    const char *error =
        text[0] == '{' ? parse_object(text, parse_check, check) : set_command(&check->task, text);
    if (error != NULL) {
        hook_action_free(&check->task);
    }
    return error;
}
