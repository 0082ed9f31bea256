// SPDX-License-Identifier: MIT
#include "job_route.h"

#include "service/agent/jobs/job_json.h"
#include "service/agent/jobs/jobs.h"

#include <string.h>

static bool parse_state(const json_t *body, enum job_state *state)
{
    static const char *const words[] = {
        [JOB_STATE_STARTED] = "started", [JOB_STATE_SUCCEEDED] = "succeeded",
        [JOB_STATE_FAILED] = "failed",   [JOB_STATE_STOPPED] = "stopped",
        [JOB_STATE_SKIPPED] = "skipped",
    };
    const char *word = json_string_value(json_object_get(body, "state"));
    for (size_t i = 0; word != NULL && i < sizeof words / sizeof *words; i++) {
        if (strcmp(words[i], word) == 0) {
            *state = (enum job_state)i;
            return true;
        }
    }
    return false;
}

void job_route_put(struct agent_group *group, const json_t *body, struct response *response)
{
    struct job_message message = {.id = job_json_text(body, "id", JOB_ID_MAX),
                                  .cause = job_json_text(body, "cause", JOB_CAUSE_MAX)};
    if (!job_json_read_name(body, &message.name) || !parse_state(body, &message.state)) {
        response_error(response, 400,
                       "the body must be {\"job\": NAME, \"line\": NUMBER, \"state\": WORD} "
                       "(allowed words: started, succeeded, failed, stopped, skipped)");
        return;
    }

    jobs_report(group, &message);
    response->body = strdup("{}");
}
