// SPDX-License-Identifier: MIT
// What runs beside an agent, as people write it: hooks on events, and checks of a service.
#ifndef DAEMON_TASKS_H
#define DAEMON_TASKS_H

#include "daemon/base/faults.h"

#include <stdbool.h>
#include <stdint.h>

// A program, or a request over HTTP.
struct task {
    char **words; // the program and its arguments, then NULL; NULL: a request
    char *url;    // NULL: a program
    int64_t timeout_ns;
};

struct hook {
    uint64_t events; // a bit for each enum actor_event_type
    struct task task;
};

struct check {
    struct task task;
    int64_t interval_ns; // from one begin to the next
    int rise, fall;      // so many results in a row change the verdict
};

// Checks a URL of http or https. Returns what is wrong, or NULL; this build may ask nobody.
const char *url_fault(const char *url);

// Each reads the text of a setting: EVENT[,EVENT]...=COMMAND or COMMAND, or a JSON object. Returns
// what is wrong with it, or NULL; a fault is valid until the next call, and leaves nothing to free.
const char *hook_read(const char *text, struct hook *hook);
const char *check_read(const char *text, struct check *check);

// Returns what is wrong with one key of such an object, or NULL.
struct json_t;
const char *task_key_fault(const struct json_t *object, const char *key);

// False: there is no memory. task_free() in either case.
bool task_copy(const struct task *from, struct task *to);
void task_free(struct task *task);

// Whether both run the same program or request the same URL, with the same timeout.
bool task_is_same(const struct task *a, const struct task *b);

// Names it for people: the program, the shell's command, or the URL without what may be secret.
struct shown task_shown(const struct task *task);

#endif
