// SPDX-License-Identifier: MIT
// The routes and metrics of strict groups (doc/api.md), and their cause of the verdict.
#include "daemon/agent/agent.h"
#include "daemon/api/api.h"
#include "daemon/api/api_state.h"
#include "daemon/api/metrics.h"
#include "daemon/verdict/rules/verdict.h"
#include "strict_routes.h"

#include <jansson.h>
#include <string.h>
#include <sys/param.h>

static double number_of(const json_t *object, const char *key)
{
    const json_t *value = json_object_get(object, key);
    return json_is_boolean(value) ? json_is_true(value) : json_number_value(value);
}

struct member_counts {
    double voters, reachable_voters, lag;
};

// Counts the voters, and finds how far the slowest reachable member lags behind the log. The lag is
// known only on the leader, whose status has each member's replication progress.
static struct member_counts count_members(const json_t *status)
{
    struct member_counts counts = {0};
    double committed = number_of(json_object_get(status, "log"), "committed");
    const json_t *member;
    size_t i;
    json_array_foreach(json_object_get(status, "members"), i, member)
    {
        bool votes = strcmp(json_string_value(json_object_get(member, "role")), "voter") == 0;
        bool is_here = json_is_true(json_object_get(member, "here"));
        counts.voters += votes;
        counts.reachable_voters +=
            votes && is_here && !json_is_true(json_object_get(member, "catching_up"));
        if (is_here && json_object_get(member, "match") != NULL) {
            counts.lag = MAX(counts.lag, committed - number_of(member, "match"));
        }
    }
    return counts;
}

// Returns metric number `i` of a Raft member's status, which may be NULL. Past the last metric the
// name is NULL.
static struct metric_sample strict_sample_of(size_t i, const json_t *status)
{
    const json_t *log = json_object_get(status, "log"),
                 *flushes = json_object_get(status, "flushes");
    const struct member_counts members = count_members(status);
    const struct metric_sample samples[] = {
        {"strict_term", "gauge", "The Raft term.", number_of(status, "term")},
        {"strict_quorum", "gauge", "Whether this member is in contact with a leader, or leads.",
         number_of(status, "quorum")},
        {"strict_voters", "gauge", "Number of voters.", members.voters},
        {"strict_voters_reachable", "gauge",
         "Number of voters that this member reaches, including itself.", members.reachable_voters},
        {"strict_catching_up", "gauge", "Whether this member has lost data and does not vote yet.",
         number_of(status, "catching_up")},
        {"strict_applied_index", "gauge", "Index of the last log entry applied.",
         number_of(log, "applied")},
        {"strict_lag_entries", "gauge",
         "On the leader: committed entries that the slowest reachable member lacks.", members.lag},
        {"strict_memory_bytes", "gauge", "Memory of the shared objects.",
         number_of(status, "objects")},
        {"strict_memory_limit_bytes", "gauge", "Limit on the memory of the shared objects.",
         number_of(status, "objects_limit")},
        {"strict_flushes_total", "counter", "Transactions flushed to the store.",
         number_of(flushes, "count")},
        {"strict_flush_seconds_total", "counter", "Time spent on transactions of the store.",
         number_of(flushes, "seconds")},
        {"strict_flush_running_seconds", "gauge",
         "Age of the running transaction; 0 if there is none.", number_of(flushes, "running")},
        {0},
    };
    return samples[i];
}

static void print_strict_groups(FILE *out, struct agent *agent)
{
    json_t *statuses[GROUPS_MAX] = {0};
    struct metric_sample sample;
    bool has_strict = false;
    for (struct agent_group *group = agent_next_group(agent, NULL); group != NULL;
         group = agent_next_group(agent, group)) {
        statuses[group->number] = group->strict != NULL ? api_state_strict_json(group) : NULL;
        has_strict |= group->strict != NULL;
    }
    for (size_t i = 0; has_strict && (sample = strict_sample_of(i, NULL)).name != NULL; i++) {
        metrics_header(out, sample.name, sample.type, sample.help);
        for (int number = 0; number < GROUPS_MAX; number++) {
            if (statuses[number] != NULL) {
                metrics_label(out, sample.name, &agent->groups[number]);
                fprintf(out, "} %.16g\n", strict_sample_of(i, statuses[number]).value);
            }
        }
    }
    for (int number = 0; number < GROUPS_MAX; number++) {
        json_decref(statuses[number]);
    }
}

static void get_strict(struct agent_group *group, const struct request *request,
                       struct response *response)
{
    (void)request;
    strict_routes_status(group, response);
}

static const struct api_route routes[] = {
    {"GET", "/v1/groups/*/strict", .query = get_strict},
    {"POST", "/v1/groups/*/strict", .control = strict_routes_change},
    {"POST", "/v1/groups/*/call", .control = strict_routes_call, .accepts_nul = true},
    {"GET", "/v1/groups/*/lock", .query = strict_routes_lock},
    {0},
};

static const struct api_extension extension = {.routes = routes,
                                               .clients_max = strict_routes_clients_max,
                                               .print_metrics = print_strict_groups};

// The module has no state, but only a module with a `self` is asked for its causes.
static enum status open_module(struct agent *agent, void **self)
{
    *self = agent;
    return STATUS_OK;
}

static void add_causes(void *self, const struct agent_group *group, struct causes *causes)
{
    (void)self;
    json_t *status = api_state_strict_json(group);
    char names[SENTENCE_BYTES] = "";
    const json_t *name;
    size_t i;
    json_array_foreach(json_object_get(status, "foreign"), i, name)
    {
        sentence_add(names, ", ", "%s", json_string_value(name));
    }
    json_decref(status);

    if (names[0] != '\0') {
        causes_add(causes, CAUSE_STRICT_FOREIGN,
                   "a lock may have two holders, because this group has another cluster, on %s",
                   names);
    }
}

const struct module strict_api_module = {
    .api = &extension, .open = open_module, .add_causes = add_causes};
