// SPDX-License-Identifier: MIT
#include "stored_response.h"

#include "base/format/exact_json.h"
#include "base/os/clock.h"
#include "daemon/agent/agent.h"
#include "daemon/http/stream.h"
#include "daemon/register/mute_commands.h"
#include "slices.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>

enum { TIMEOUT_S = 5 }; // actorctl waits 10 s for a response

struct wait {
    struct agent *agent;
    json_t *body;
    int64_t end_ns;
    char group[]; // a reload may remove the group meanwhile
};

static const char *const warnings[] = {
    [STORED_RECORD_ON_DISK] = NULL,
    [STORED_RECORD_WRITING] =
        "the change is in force, but not stored yet, so a reboot may undo it (check the disk)",
    [STORED_RECORD_FAILED] = "the change is in force, but not stored, so a restart may undo it: "
                             "this agent cannot write its state directory (see its log)",
    [STORED_RECORD_NO_DIRECTORY] = "the change is in force, but not stored, so a restart may undo "
                                   "it: this agent has no state directory (set STATE_DIRECTORY)",
};

static bool run(void *work, struct stream *stream, int64_t until_ns)
{
    struct wait *wait = work;
    const struct agent_group *group = agent_find_group(wait->agent, wait->group);
    enum stored_record_state state = STORED_RECORD_WRITING;
    if (group != NULL && group->names != NULL) {
        state = register_commands_state(group);
    }
    if (state == STORED_RECORD_WRITING && until_ns < wait->end_ns) {
        return false;
    }

    if (json_object_get(wait->body, "warnings") == NULL) {
        json_object_set_new(wait->body, "warnings", json_array());
    }
    if (warnings[state] != NULL) {
        json_array_append_new(json_object_get(wait->body, "warnings"),
                              json_string(warnings[state]));
    }
    char *text = exact_json_dumps(wait->body, 0);
    if (text != NULL) {
        stream_write(stream, text, strlen(text));
    }
    free(text);
    return true;
}

static void free_wait(void *work)
{
    struct wait *wait = work;
    json_decref(wait->body);
    free(wait);
}

void stored_response_defer(struct agent_group *group, json_t *body, struct response *response)
{
    static const struct slice_ops ops = {run, free_wait};
    const size_t size = strlen(group->settings->name) + 1;
    struct wait *wait = body != NULL ? malloc(sizeof *wait + size) : NULL;
    if (wait != NULL) {
        wait->agent = group->agent;
        wait->body = json_incref(body);
        wait->end_ns = clock_boottime_ns() + TIMEOUT_S * NS_PER_S;
        memcpy(wait->group, group->settings->name, size);
    }
    json_decref(body);

    slices_respond(group->agent->slices, &ops, wait, response);
    if (response->stream != NULL) {
        stream_withhold(response->stream);
    }
}
