// SPDX-License-Identifier: MIT
// Parses the definitions of event hooks and health checks.
#ifndef DAEMON_TASKS_H
#define DAEMON_TASKS_H

#include "diagnostics.h"

#include <stdbool.h>
#include <stdint.h>

// A program to run, or an HTTP request.
struct task {
    char **words; // NULL-terminated argv; NULL for a request
    char *url;    // NULL for a program
    int64_t timeout_ns;
};

struct hook {
    uint64_t events; // a bit for each enum actor_event_type
    struct task task;
};

struct check {
    struct task task;
    int64_t interval_ns; // from start to start
    int rise, fall;      // consecutive results needed to become healthy and unhealthy
};

// Checks an http or https URL. Returns an error message, or NULL. A build without libcurl rejects
// every URL.
const char *url_fault(const char *url);

// Parse a setting: EVENT[,EVENT]...=COMMAND for a hook, COMMAND for a check, or a JSON object.
// Return NULL, or an error message that is valid until the next call. A failure leaves nothing to
// free.
const char *hook_read(const char *text, struct hook *hook);
const char *check_read(const char *text, struct check *check);

// Checks one key of the JSON form. Returns an error message, or NULL.
struct json_t;
const char *task_key_fault(const struct json_t *object, const char *key);

// Returns false if out of memory. Call task_free() in either case.
bool task_copy(const struct task *from, struct task *to);
void task_free(struct task *task);

// Whether both run the same program or request the same URL, with the same timeout.
bool task_is_same(const struct task *a, const struct task *b);

// Returns a name for the log: the program, the shell command, or the URL without credentials, query
// and fragment.
struct shown task_shown(const struct task *task);

#endif
