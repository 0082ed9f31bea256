// SPDX-License-Identifier: MIT
// Compares the register with a receiver's last alert, and describes the result.
#ifndef DAEMON_ALERTS_ALERT_BODY_H
#define DAEMON_ALERTS_ALERT_BODY_H

#include "alert_names.h"
#include "alert_text.h"

#include <jansson.h>

struct alert_request {
    const struct agent_group *group;
    const char *group_name, *node;
    const struct alert_names *names; // surveyed since the register's last change
    const struct alert_knowledge *knowledge;
    const struct alert_times *times;
    const char *blindness;             // why this agent cannot hear, or NULL
    struct alert_word server, failure; // which it cannot hear, and the error; both may be empty
    const char *test;                  // the operator's text, which may be empty; NULL: no test
    int64_t unreported_blind_ns;       // see struct alert_sender
    const char *command_host; // where the command runs after an alarm about the link, or NULL
    bool has_broker;
    bool lacks_stations;     // the last message came from an agent that follows them
    bool is_command_failing; // the group's last message on its command says that it keeps failing
    bool is_command_barred;  // this agent has a command, but neither the role nor a link to win it
};

// The changes belong to the ordinary message that follows a test or a blind one.
static inline bool alert_shows_changes(const struct alert_request *request)
{
    return request->blindness == NULL && request->test == NULL;
}

// Returns a new object with `text`, the counts and the lists, or NULL if out of memory.
json_t *alert_body(const struct alert_request *request);

#endif
