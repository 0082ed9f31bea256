// SPDX-License-Identifier: MIT
// Formats groups, members and events as tables and lines.
#include "base/format/exact_json.h"
#include "base/os/escape.h"
#include "ctl/client/subscribe.h"
#include "ctl/cmd/cmd_check.h"
#include "ctl/cmd/columns.h"
#include "ctl/cmd/handlers.h"
#include "ctl/cmd/rest.h"
#include "overview.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { CELL_MAX = 512, WAIT_MS = 60000 };

static const char *string_of(const json_t *object, const char *key)
{
    return json_string_value(json_object_get(object, key));
}

// --- Status --------------------------------------------------------------------------------------

// Returns an object whose "groups" array holds the selected group, or all groups.
static json_t *fetch_groups(const struct agent *agent, const struct args *args, int *status)
{
    if (args->group == NULL) {
        return rest_call(agent, "GET", "/v1/groups", NULL, status);
    }
    json_t *group = rest_group_call(agent, args, "GET", "", NULL, status);
    return group != NULL ? json_pack("{s:[o]}", "groups", group) : NULL;
}

// Adds the columns INDEX and MEMBERS.
static void add_index_columns(struct columns *table, const json_t *group)
{
    char cell[CELL_MAX];
    json_int_t index = json_integer_value(json_object_get(group, "index"));
    json_int_t total = json_integer_value(json_object_get(group, "total"));
    snprintf(cell, sizeof cell, "%" JSON_INTEGER_FORMAT " of %" JSON_INTEGER_FORMAT, index, total);
    columns_add(table, index > 0 ? cell : NULL);
    snprintf(cell, sizeof cell, "%zu", 1 + json_array_size(json_object_get(group, "members")));
    columns_add(table, json_is_true(json_object_get(group, "station")) ? NULL : cell);
}

static void add_status(struct columns *table, const json_t *group)
{
    columns_add(table, string_of(group, "group"));
    columns_add(table, string_of(group, "node"));
    columns_add(table, string_of(group, "role"));
    columns_add(table, string_of(group, "leader"));
    columns_add(table, string_of(group, "steady"));
    add_index_columns(table, group);
}

typedef void add_fn(struct columns *table, const json_t *group);

// Calls `add` for each group in the response.
static void fill(struct columns *table, const json_t *response, add_fn *add)
{
    const json_t *group;
    size_t i;
    json_array_foreach(json_object_get(response, "groups"), i, group)
    {
        add(table, group);
    }
}

static int show(const struct agent *agent, const struct args *args, struct columns *table,
                add_fn *add)
{
    int status = STATUS_REFUSED;
    json_t *response = fetch_groups(agent, args, &status);
    if (response == NULL) {
        return status;
    }
    if (args->is_json) {
        print_json(args->group == NULL ? response
                                       : json_array_get(json_object_get(response, "groups"), 0));
    } else {
        fill(table, response, add);
        columns_print(table, stdout, isatty(STDOUT_FILENO));
    }
    columns_free(table);
    json_decref(response);
    return STATUS_OK;
}

static const char *state_summary(const json_t *group, bool is_link_up)
{
    const char *role = string_of(group, "role");
    const char *verdict = string_of(json_object_get(group, "verdict"), "state");
    // A group that only takes turns, as under `minimal`, needs no steady leader.
    bool is_ok = verdict != NULL && strcmp(verdict, "ok") == 0;
    bool lacks_leader = string_of(group, "steady") == NULL && overview_has_role(group, "steady");
    return !is_link_up                                        ? "not connected"
           : role != NULL && strcmp(role, "silent") == 0      ? "name in use"
           : json_is_false(json_object_get(group, "enabled")) ? "disabled"
           : lacks_leader && !is_ok                           ? "no leader"
           : json_is_null(json_object_get(group, "value"))    ? "not ready"
           : verdict != NULL                                  ? verdict
                                                              : "ok";
}

static void print_links(const json_t *links)
{
    const json_t *link;
    size_t i;
    json_array_foreach(links, i, link)
    {
        const char *url = string_of(link, "url"), *reason = string_of(link, "reason");
        printf("Link ");
        escape_print(stdout, url != NULL ? url : "?");
        fputs(reason != NULL ? " is down: " : " is up", stdout);
        escape_print(stdout, reason != NULL ? reason : "");
        putchar('\n');
    }
}

// Prints each group's overview for a terminal, and a table of those that use the turn or the index.
// Scripts get the columns of add_status() instead, whose order must not change.
static void print_state(const json_t *state, const char *only_group)
{
    struct columns table = {
        .headings = {"GROUP", "STEADY", "LINK", "STATE", "NODE", "TURN", "INDEX", "MEMBERS"}};
    const json_t *link = json_object_get(state, "link"), *group;
    bool is_up = json_is_true(json_object_get(link, "up"));
    size_t i;
    json_array_foreach(json_object_get(state, "groups"), i, group)
    {
        const char *name = string_of(group, "group");
        if (only_group == NULL || (name != NULL && strcmp(name, only_group) == 0)) {
            overview_print(group);
            if (json_is_true(json_object_get(group, "station"))) {
                continue;
            }
            if (!overview_has_role(group, "turn") && !overview_has_role(group, "index")) {
                continue;
            }
            columns_add(&table, name);
            columns_add(&table, string_of(group, "steady"));
            columns_add(&table, is_up ? "up" : "down");
            columns_add(&table, state_summary(group, is_up));
            columns_add(&table, string_of(group, "node"));
            columns_add(&table, string_of(group, "leader"));
            add_index_columns(&table, group);
        }
    }
    if (table.count > 0) {
        putchar('\n');
        columns_print(&table, stdout, true);
    }
    columns_free(&table);
    if (json_array_size(json_object_get(state, "links")) > 1) {
        print_links(json_object_get(state, "links"));
    } else if (!is_up && string_of(link, "reason") != NULL) {
        printf("The link is down: ");
        escape_print(stdout, string_of(link, "reason"));
        putchar('\n');
    }
}

int cmd_status(const struct agent *agent, const struct args *args)
{
    struct columns table = {
        .headings = {"GROUP", "NODE", "ROLE", "TURN", "STEADY", "INDEX", "MEMBERS"}};
    if (args->is_json || !isatty(STDOUT_FILENO)) {
        return show(agent, args, &table, add_status);
    }
    int status = STATUS_REFUSED;
    json_t *state = fetch_groups(agent, args, &status); // fails for an unknown group
    if (state != NULL && args->group != NULL) {
        json_decref(state);
        // Fetch all groups, because only that response says whether the agent is connected.
        state = rest_call(agent, "GET", "/v1/groups", NULL, &status);
    }
    if (state == NULL) {
        return status;
    }
    print_state(state, args->group);
    json_decref(state);
    return STATUS_OK;
}

// --- Members -------------------------------------------------------------------------------------

static const char *role_of(const json_t *group, const char *node)
{
    const char *leader = string_of(group, "leader"), *steady = string_of(group, "steady");
    bool leads = leader != NULL && strcmp(leader, node) == 0;
    bool is_steady = steady != NULL && strcmp(steady, node) == 0;
    if (isatty(STDOUT_FILENO) && !overview_has_role(group, "turn")) {
        leads = false;
    }
    return leads && is_steady ? "turn, steady" : leads ? "turn" : is_steady ? "steady" : NULL;
}

// The ability concerns the steady role, so a group without that role shows none.
static const char *ability_of(const json_t *group, const char *node)
{
    const json_t *host;
    size_t i;
    if (!overview_has_role(group, "steady")) {
        return NULL;
    }
    json_array_foreach(json_object_get(group, "hosts"), i, host)
    {
        if (string_of(host, "name") != NULL && strcmp(string_of(host, "name"), node) == 0) {
            return json_is_true(json_object_get(host, "able")) ? "ready"
                                                               : string_of(host, "reason");
        }
    }
    return NULL;
}

static void add_list(struct columns *table, const json_t *list)
{
    char cell[CELL_MAX] = "";
    const json_t *item;
    size_t i;
    json_array_foreach(list, i, item)
    {
        size_t used = strlen(cell);
        snprintf(cell + used, sizeof cell - used, "%s%s", i > 0 ? " " : "",
                 json_is_string(item) ? json_string_value(item) : "?");
    }
    columns_add(table, cell);
}

static void add_member(struct columns *table, const json_t *group, const char *node,
                       const json_t *about)
{
    columns_add(table, string_of(group, "group"));
    columns_add(table, node);
    columns_add(table, role_of(group, node));
    if (isatty(STDOUT_FILENO)) {
        columns_add(table, ability_of(group, node));
    }
    columns_add(table, string_of(about, "version"));
    add_list(table, json_object_get(about, "addresses"));
    columns_add_tags(table, json_object_get(about, "tags"));
}

static void add_members(struct columns *table, const json_t *group)
{
    const char *self = string_of(group, "node");
    const json_t *member;
    size_t i;
    overview_warn_if_outdated(group);
    add_member(table, group, self != NULL ? self : "", json_object_get(group, "about"));
    json_array_foreach(json_object_get(group, "members"), i, member)
    {
        const char *name = string_of(member, "name");
        if (name != NULL) {
            add_member(table, group, name, json_object_get(member, "about"));
        }
    }
}

int cmd_members(const struct agent *agent, const struct args *args)
{
    if (args->is_for_all) {
        return cmd_all_members(agent, args);
    }
    struct columns table = {.headings = {"GROUP", "NODE", "LEADS", "VERSION", "ADDRESSES", "TAGS"}};
    if (isatty(STDOUT_FILENO)) {
        table = (struct columns){
            .headings = {"GROUP", "NODE", "LEADS", "STATE", "VERSION", "ADDRESSES", "TAGS"}};
    }
    return show(agent, args, &table, add_members);
}

// --- Events --------------------------------------------------------------------------------------

static bool is_prefix_field(const char *key)
{
    static const char *const keys[] = {"event", "group", "node", "time", "mono"};
    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++) {
        if (strcmp(keys[i], key) == 0) {
            return true;
        }
    }
    return false;
}

// Prints "TIME GROUP EVENT KEY=VALUE...".
static void print_line(const json_t *event)
{
    const char *time = string_of(event, "time"), *key;
    json_t *value;
    printf("%s %s %s", time != NULL ? time : "-", string_of(event, "group"),
           string_of(event, "event"));
    json_object_foreach((json_t *)event, key, value)
    {
        char *text = is_prefix_field(key) || json_is_null(value)
                         ? NULL
                         : exact_json_dumps(value, JSON_COMPACT);
        if (text != NULL) {
            printf(" %s=", key);
            escape_print(stdout, text);
        }
        free(text);
    }
    putchar('\n');
    fflush(stdout);
}

struct watch {
    const struct args *args;
    json_t *roles;  // on a terminal: the last event that was shown about each group's steady role
    bool has_begun; // the first `state` has arrived
};

static bool is_one_of(const char *name, const char *const *names)
{
    while (*names != NULL && strcmp(*names, name) != 0) {
        names++;
    }
    return *names != NULL;
}

// Whether the event is part of a healthy group's routine: a heartbeat, or the turn moving on.
static bool is_routine(json_t *roles, const json_t *event, const char *name)
{
    static const char *const turn_events[] = {"tag",    "renew",     "ping", "slot",
                                              "roster", "good-node", NULL};
    static const char *const role_events[] = {"steady", "steady-ping", "unsteady", NULL};
    const char *reason = string_of(event, "reason"), *group = string_of(event, "group");
    if (!is_one_of(name, role_events)) {
        return is_one_of(name, turn_events) ||
               (reason != NULL &&
                strcmp(reason, strcmp(name, "untag") == 0 ? "end" : "renewed") == 0);
    }
    json_t *role = json_pack("[s, O?, O?]", name, json_object_get(event, "leader"),
                             json_object_get(event, "epoch"));
    bool is_same = json_equal(role, json_object_get(roles, group));
    json_object_set_new(roles, group, role);
    return is_same;
}

static void print_event(const struct watch *watch, const json_t *event)
{
    const char *name = string_of(event, "event"), *group = string_of(event, "group");
    if (watch->args->is_json) {
        print_json(event);
    } else if (name != NULL && strcmp(name, "state") == 0) {
        if (watch->roles != NULL) {
            print_state(event, watch->args->group);
        }
    } else if (name == NULL || group == NULL) {
        return;
    } else if (watch->roles != NULL && strcmp(name, "verdict") == 0) {
        escape_print(stdout, string_of(event, "time"));
        putchar(' ');
        check_print_verdict(group, event);
    } else if (watch->roles == NULL || !is_routine(watch->roles, event, name)) {
        print_line(event);
    }
}

// Prints the event `lost` for each group of the event `state` that ends a gap.
static void report_gap(const struct watch *watch, const json_t *state)
{
    size_t i;
    const json_t *group;
    fail(STATUS_NO_AGENT,
         "events are missing, because this output was read too slowly or the agent has "
         "restarted; `actorctl members --all` and `actorctl stations` show the current state");
    json_array_foreach(json_object_get(state, "groups"), i, group)
    {
        json_t *lost = json_pack(
            "{s:s, s:O?, s:O?, s:O?, s:O?}", "event", "lost", "group",
            json_object_get(group, "group"), "node", json_object_get(state, "node"), "time",
            json_object_get(state, "time"), "mono", json_object_get(state, "mono"));
        print_event(watch, lost);
        json_decref(lost);
    }
}

static void on_event(void *context, const json_t *event)
{
    struct watch *watch = context;
    const char *name = string_of(event, "event");
    // The agent sends `state` again only if it cannot resume the stream where that has ended.
    if (name != NULL && strcmp(name, "state") == 0) {
        if (watch->has_begun) {
            report_gap(watch, event);
        }
        watch->has_begun = true;
    }
    print_event(watch, event);
}

int cmd_watch(const struct agent *agent, const struct args *args)
{
    struct watch watch = {.args = args, .roles = isatty(STDOUT_FILENO) ? json_object() : NULL};
    struct subscription subscription = {.agent = agent,
                                        .group = args->group,
                                        .replays_missed = true,
                                        .on_event = on_event,
                                        .context = &watch};
    enum subscription_state state = SUBSCRIPTION_OK, logged_state = SUBSCRIPTION_OK;
    while (state != SUBSCRIPTION_REFUSED) {
        state = subscription_wait(&subscription, NULL, 0, WAIT_MS);
        if (state != SUBSCRIPTION_OK && state != logged_state) {
            fail(STATUS_NO_AGENT, "%s", subscription.error_text);
        }
        logged_state = state;
    }
    subscription_close(&subscription);
    json_decref(watch.roles);
    return STATUS_REFUSED;
}
