// SPDX-License-Identifier: MIT
// The routes, status fields and metrics of service failover (doc/api.md).
#include "daemon/agent/agent.h"
#include "daemon/api/api.h"
#include "daemon/api/metrics.h"
#include "daemon/config/raw_values.h"
#include "job_route.h"
#include "registration.h"
#include "serve_route.h"
#include "service/agent/failover/runners.h"
#include "service/agent/failover/shard_holder.h"
#include "service/agent/incidents/incidents.h"
#include "service/agent/jobs/jobs.h"
#include "service/agent/operate/orders_driver.h"
#include "shard_route.h"

#include <inttypes.h>
#include <stdlib.h>

struct service_api {
    struct agent *agent;
    struct serve_route serve_route;
};

static void get_order(struct agent_group *group, const struct request *request,
                      struct response *response)
{
    (void)request;
    control_order(group, NULL, response);
}

static void get_history(struct agent_group *group, const struct request *request,
                        struct response *response)
{
    (void)request;
    if (group->drained) {
        response_error(response, 409, "this node has left the group: ask another node");
    } else {
        json_t *history = incidents_describe(group);
        jobs_add_history(group, json_object_get(history, "incidents"));
        api_send_json(response, history);
    }
}

static void ask_serve(void *self, const struct request *request, struct response *response)
{
    struct service_api *api = self;
    serve_route_ask(&api->serve_route, api_events(api->agent), request, response);
}

static void put_answer(void *self, const struct request *request, struct response *response)
{
    const struct service_api *api = self;
    serve_route_answer(&api->serve_route, request, response);
}

static const struct api_route routes[] = {
    {"GET", "/v1/groups/*/history", .query = get_history},
    {"PUT", "/v1/groups/*/runner", .control = registration_report, .accepts_drained = true},
    {"PUT", "/v1/groups/*/job", .control = job_route_put, .accepts_drained = true},
    {"PUT", "/v1/groups/*/obstacle", .control = registration_obstacle},
    {"PUT", "/v1/groups/*/resources", .control = registration_resources},
    {"POST", "/v1/groups/*/order", .control = control_order},
    {"GET", "/v1/groups/*/order", .query = get_order},
    {"GET", "/v1/shard-runner", .query = shard_route_serve},
    {"PUT", "/v1/shard-runner", .query = shard_route_serve},
    {"POST", "/v1/reload/services", .serve = ask_serve},
    {"PUT", "/v1/reload/services", .serve = put_answer},
    {0},
};

static void describe(const struct agent_group *group, json_t *state)
{
    json_object_set_new(state, "runners", json_integer(runners_count(group)));
    json_object_set_new(state, "standbys", runners_of_members(group));
    json_object_set_new(state, "shards", shard_holder_json(group));
    json_object_set_new(state, "last_incident", incidents_describe_last(group));
    json_object_set_new(
        json_object_get(state, "service"), "addresses",
        raw_values_addresses_of(group->agent->settings->raw_values, group->settings->name));
}

static void print_incidents(FILE *out, struct agent *agent)
{
    const struct agent_group *group = NULL;
    metrics_header(out, "incidents_total", "counter",
                   "Incidents, by the cause that was first known.");
    while ((group = agent_next_group(agent, group)) != NULL) {
        for (enum incident_cause cause = 0; cause < INCIDENT_CAUSES; cause++) {
            metrics_label(out, "incidents_total", group);
            fprintf(out, ",cause=\"%s\"} %" PRIu64 "\n", incident_code(cause),
                    incidents_total(group, cause));
        }
    }
    metrics_header(out, "incidents_unsent", "gauge",
                   "Incidents that a receiver has yet to accept.");
    while ((group = agent_next_group(agent, group)) != NULL) {
        metrics_label(out, "incidents_unsent", group);
        fprintf(out, "} %d\n", incidents_unsent(group));
    }
}

static enum status open_service_api(struct agent *agent, void **self)
{
    struct service_api *api = calloc(1, sizeof *api);
    if (api == NULL) {
        return STATUS_ERROR;
    }
    api->agent = agent;
    *self = api;
    return STATUS_OK;
}

static const struct api_extension extension = {.routes = routes,
                                               .describe = describe,
                                               .print_metrics = print_incidents,
                                               .add_runner = registration_open,
                                               .stream_ended = registration_close};

const struct module service_api_module = {
    .api = &extension, .open = open_service_api, .free = free};
