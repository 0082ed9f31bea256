// SPDX-License-Identifier: MIT
// Parses the definitions of event hooks and health checks.
#ifndef DAEMON_CONFIG_HOOK_SPEC_H
#define DAEMON_CONFIG_HOOK_SPEC_H

#include "diagnostics.h"

#include "asyncactor/actor.h"

#include <stdbool.h>
#include <stdint.h>

// A program to run, or an HTTP request.
struct hook_action {
    char **words;      // NULL-terminated argv; NULL for a request
    char *url;         // NULL for a program
    char *header_file; // further headers of the request; NULL: none
    int64_t timeout_ns;
};

// Hooks get the agent's own events under types that the library does not use.
#define HOOK_EVENT_ALERT ((enum actor_event_type)60)
#define HOOK_EVENT_INCIDENT ((enum actor_event_type)61)
#define HOOK_EVENT_HEALTH ((enum actor_event_type)62)
#define HOOK_EVENT_VERDICT ((enum actor_event_type)63)

static inline const char *hook_event_name(enum actor_event_type type)
{
    static const char *const own[] = {"alert", "incident", "health", "verdict"};
    if (type < HOOK_EVENT_ALERT || type > HOOK_EVENT_VERDICT) {
        return actor_event_name(type);
    }
    return own[type - HOOK_EVENT_ALERT];
}

struct hook {
    uint64_t events; // a bit for each enum actor_event_type
    struct hook_action task;
};

struct health_check {
    struct hook_action task;
    int64_t interval_ns; // time between the starts of two checks
    int rise, fall;      // consecutive results needed to become healthy and unhealthy
    bool is_optional;    // a failure ranks the node lower, and does not disable it
    bool is_exclusive;   // only one host is meant to pass, so a standby's failure is no defect
};

// Checks an http or https URL. Returns an error message, or NULL. A build without libcurl rejects
// every URL.
const char *hook_url_error(const char *url);

// Parse the value of --on (EVENT[,EVENT]...=COMMAND) and of --health (COMMAND). Both also accept a
// JSON object. They return NULL, or an error message that is valid until the next call. After a
// failure nothing needs to be freed.
const char *hook_spec_parse(const char *text, struct hook *hook);
const char *hook_spec_parse_check(const char *text, struct health_check *check);

// The valid keys of a hook and of a health check, in a JSON object or a file section. Both lists
// are NULL-terminated.
extern const char *const hook_spec_keys[], *const hook_spec_check_keys[];

// Validates the value of one key in the JSON object of a hook or check. Returns an error message,
// or NULL.
struct json_t;
const char *hook_action_key_error(const struct json_t *object, const char *key);

// Returns false if out of memory. Call hook_action_free() in either case.
bool hook_action_copy(const struct hook_action *from, struct hook_action *to);
void hook_action_free(struct hook_action *task);

// Whether both run the same program or request the same URL, with the same timeout and headers.
bool hook_action_equal(const struct hook_action *a, const struct hook_action *b);

// Returns the command that the action passes to /bin/sh, or NULL for any other action.
const char *hook_action_shell_command(const struct hook_action *task);

// Whether the action is a command that looks like a URL without a scheme, such as host/path, and
// names no program at this moment. An error would show the URL, whose path is often a secret.
bool hook_action_is_bare_url(const struct hook_action *task);

#define HOOK_BARE_URL "there is no such program; if it is a URL, https:// is missing at its start"

// Returns the action's first word, or only the host if that word looks like a URL. The action must
// have words.
struct printable hook_program_name(const struct hook_action *task);

// Returns a name for the log: the program, the shell command, or the URL without credentials, query
// and fragment.
struct printable hook_action_name(const struct hook_action *task);

// Like hook_action_name(), but cuts each URL after its host, also within a shell command. The path
// of a webhook is often its secret.
struct printable hook_receiver_name(const struct hook_action *task);

// Identifies the receiver of one of a group's hooks, in files and between agents: its URL, or its
// program and arguments. `header-file` only tells apart two hooks with one URL, so that adding a
// token keeps a receiver's backlog.
uint64_t hook_receiver_key(const struct hook *hooks, int position);

// Whether a hook's mask has all the events of `*`.
bool hook_spec_is_wildcard(uint64_t events);

#endif
