// SPDX-License-Identifier: MIT
// Only a few attributes are needed, so the XML is scanned for tags, and not validated.
#include "ocf_metadata.h"

#include "format/duration.h"
#include "os/clock.h"
#include "util/time_units.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define RUN_MAX_NS (5 * NS_PER_S)
#define BLANKS " \t\r\n"

enum { OUTPUT_MAX_BYTES = 1 << 20, VALUE_BYTES = 160, TIMEOUT_MAX_S = 86400 };

// --- Running the agent ---------------------------------------------------------------------------

static _Noreturn void become_agent(const char *path, int output)
{
    int nothing = open("/dev/null", O_RDWR | O_CLOEXEC);
    setpgid(0, 0);
    dup2(nothing, STDIN_FILENO);
    dup2(output, STDOUT_FILENO);
    dup2(nothing, STDERR_FILENO);
    execl(path, path, "meta-data", (char *)NULL);
    _exit(1);
}

// Fills `text`, which is zeroed and has room for OUTPUT_MAX_BYTES and a terminator.
static void read_output(const char *path, char *text)
{
    int ends[2];
    if (pipe2(ends, O_CLOEXEC) != 0) {
        return;
    }
    pid_t pid = fork();
    if (pid == 0) {
        become_agent(path, ends[1]);
    }
    close(ends[1]);
    struct pollfd output = {.fd = ends[0], .events = POLLIN};
    int64_t end_ns = clock_boottime_ns() + RUN_MAX_NS;
    size_t used = 0;
    for (;;) {
        int left_ms = (int)((end_ns - clock_boottime_ns()) / NS_PER_MS);
        if (left_ms <= 0 || poll(&output, 1, left_ms) <= 0) {
            break;
        }
        ssize_t len = read(ends[0], text + used, OUTPUT_MAX_BYTES - used);
        if (len <= 0) {
            break;
        }
        used += (size_t)len;
    }
    close(ends[0]);
    if (pid > 0) {
        kill(-pid, SIGKILL);
        kill(pid, SIGKILL);
        waitpid(pid, NULL, 0);
    }
}

// --- Scanning ------------------------------------------------------------------------------------

// Returns the text after the next "<" that begins no comment and no CDATA section, or NULL.
static const char *next_tag(const char *at)
{
    while (at != NULL && (at = strchr(at, '<')) != NULL) {
        if (strncmp(at, "<!--", strlen("<!--")) == 0) {
            at = strstr(at, "-->");
        } else if (strncmp(at, "<![CDATA[", strlen("<![CDATA[")) == 0) {
            at = strstr(at, "]]>");
        } else {
            return at + 1;
        }
    }
    return NULL;
}

static bool is_word(const char *at, const char *word)
{
    size_t len = strlen(word);
    return strncmp(at, word, len) == 0 && strchr(BLANKS "=/>", at[len]) != NULL;
}

// Copies the value of the tag's attribute, and returns whether it is set and not empty.
static bool read_attribute(const char *tag, const char *name, char value[VALUE_BYTES])
{
    const char *at = tag + strcspn(tag, BLANKS "<>");
    for (;;) {
        const char *key = at + strspn(at, BLANKS), *quote = key + strcspn(key, "\"'<>");
        const char *end = *quote == '"' || *quote == '\'' ? strchr(quote + 1, *quote) : NULL;
        if (end == NULL) {
            return false;
        }
        if (is_word(key, name)) {
            snprintf(value, VALUE_BYTES, "%.*s", (int)(end - quote - 1), quote + 1);
            return value[0] != '\0';
        }
        at = end + 1;
    }
}

// A number without a unit means seconds. Returns 0 for anything that is no time.
static double parse_seconds(const char *text)
{
    char *unit = NULL;
    int64_t ns = 0;
    double number = (double)strtol(text, &unit, 10);
    if (*unit == '\0' || strcmp(unit, "sec") == 0) {
        return number;
    }
    if (strcmp(unit, "min") == 0) {
        return number * 60;
    }
    return duration_parse(text, &ns) ? (double)ns / 1e9 : 0;
}

static void add_timeout(json_t *timeouts, const char *tag)
{
    char name[VALUE_BYTES], text[VALUE_BYTES];
    if (!read_attribute(tag, "name", name) || !read_attribute(tag, "timeout", text)) {
        return;
    }
    double seconds = parse_seconds(text);
    if (seconds > json_number_value(json_object_get(timeouts, name))) {
        json_object_set_new(timeouts, name,
                            json_real(seconds < TIMEOUT_MAX_S ? seconds : TIMEOUT_MAX_S));
    }
}

// Returns NULL unless the document is complete.
static json_t *scan(const char *text)
{
    json_t *parameters = json_object(), *timeouts = json_object();
    char name[VALUE_BYTES] = "", value[VALUE_BYTES];
    for (const char *tag = next_tag(text); tag != NULL; tag = next_tag(tag)) {
        if (is_word(tag, "parameter") && read_attribute(tag, "name", name)) {
            bool is_required = read_attribute(tag, "required", value) && strcmp(value, "1") == 0;
            json_object_set_new(parameters, name, json_boolean(is_required));
        } else if (is_word(tag, "deprecated") ||
                   (is_word(tag, "content") && read_attribute(tag, "default", value))) {
            json_object_set_new(parameters, name, json_false());
        } else if (is_word(tag, "action")) {
            add_timeout(timeouts, tag);
        } else if (is_word(tag, "/resource-agent")) {
            return json_pack("{s:o, s:o}", "parameters", parameters, "timeouts", timeouts);
        }
    }
    json_decref(parameters);
    json_decref(timeouts);
    return NULL;
}

json_t *ocf_metadata_read(const char *root, const char *path)
{
    char *text = path != NULL ? calloc(1, OUTPUT_MAX_BYTES + 1) : NULL;
    if (text == NULL) {
        return NULL;
    }
    setenv("OCF_ROOT", root, 0);
    read_output(path, text);
    json_t *metadata = scan(text);
    free(text);
    return metadata;
}
