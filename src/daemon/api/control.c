// SPDX-License-Identifier: MIT
#include "control.h"

#include "daemon/agent/actions.h"
#include "daemon/agent/agent.h"
#include "daemon/agent/epoch_file.h"

#include "asyncactor/voting.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>

// Prefix of the messages that API clients send to other nodes. It distinguishes them from messages
// that other programs send through actor_tell().
static const char message_prefix[] = "json:";

enum { BAD_REQUEST = 400, CONFLICT = 409 };

static void check(int error, struct response *response)
{
    if (error == ACTOR_ESTATE) {
        response_error(response, CONFLICT, "%s", actor_strerror(error));
    } else if (error != ACTOR_OK) {
        response_error(response, BAD_REQUEST, "%s", actor_strerror(error));
    }
}

void control_value(struct agent_group *group, const json_t *body, struct response *response)
{
    char *text = json_dumps(body, JSON_ENCODE_ANY);
    if (text == NULL || actor_set_value(group->actor, text) != ACTOR_OK) {
        response_error(response, BAD_REQUEST,
                       "a value must be null, true, false, a number, a string, or an array of "
                       "these, of at most 256 bytes as CBOR");
    }
    free(text);
}

// Returns whether the action has succeeded.
static bool respond(struct action_result result, struct response *response)
{
    static const unsigned statuses[] = {
        [ACTION_INVALID] = BAD_REQUEST, [ACTION_REFUSED] = CONFLICT, [ACTION_FAILED] = 503};
    if (result.status != ACTION_DONE) {
        response_error(response, statuses[result.status], "%s", result.reason);
    }
    return result.status == ACTION_DONE;
}

bool control_refuse_if_paused(const struct agent_group *group, struct response *response)
{
    return !respond(action_may_end_role(group), response);
}

void control_enabled(struct agent_group *group, const json_t *body, struct response *response)
{
    if (json_is_true(body)) {
        respond(action_participate(group, PARTICIPATION_ENABLED), response);
    } else if (json_is_false(body)) {
        respond(action_participate(group, PARTICIPATION_DISABLED), response);
    } else if (json_is_string(body) && strcmp(json_string_value(body), "drain") == 0) {
        respond(action_participate(group, PARTICIPATION_DRAINED), response);
    } else {
        response_error(response, BAD_REQUEST, "the body must be true, false or \"drain\"");
    }
}

void control_away(struct agent_group *group, const json_t *body, struct response *response)
{
    double seconds = json_number_value(body);
    if (!json_is_number(body) || !(seconds >= 0 && seconds <= 604800)) {
        response_error(response, BAD_REQUEST, "the absence must be 0 to 604800 s");
    } else {
        check(agent_group_away(group, (int64_t)(seconds * 1e9)), response);
    }
}

static void move_turn(struct agent_group *group, const json_t *body, struct response *response)
{
    const char *node = json_string_value(body);
    int error = node != NULL ? actor_hand_over(group->actor, node) : ACTOR_EINVAL;
    if (error == ACTOR_ESTATE) {
        response_error(response, CONFLICT, "cannot hand over: this node does not have the turn");
    } else if (error != ACTOR_OK) {
        response_error(response, BAD_REQUEST,
                       "the successor must be the name of a node that may lead now");
    }
}

void control_steady(struct agent_group *group, const json_t *body, struct response *response)
{
    const char *node = json_is_null(body) ? "" : json_string_value(body);
    if (node == NULL) {
        response_error(response, BAD_REQUEST,
                       "the successor must be the name of a node, or null for the next candidate");
    } else if (group->agent->move_service != NULL) {
        respond(group->agent->move_service(group, node), response);
    } else if (!agent_group_is_steady(group) ||
               strcmp(node, actor_link_name(group->agent->link)) != 0) {
        int error = actor_hand_over_steady(group->actor, node[0] != '\0' ? node : NULL);
        respond(action_of_hand_over(group, node, error), response);
    }
}

void control_handover(struct agent_group *group, const json_t *body, struct response *response)
{
    if (!group->settings->is_strict) {
        move_turn(group, body, response);
    } else if (!control_refuse_if_paused(group, response)) {
        CALL_MODULES(group->agent, handing_over, group, true);
        move_turn(group, body, response);
        if (response->body != NULL) {
            CALL_MODULES(group->agent, handing_over, group, false);
        }
    }
}

void control_epoch(struct agent_group *group, const json_t *body, struct response *response)
{
    json_int_t epoch = json_is_integer(body) ? json_integer_value(body) : -1;
    int error = epoch >= 0 ? actor_raise_epoch(group->actor, (uint64_t)epoch) : ACTOR_EINVAL;
    if (error == ACTOR_EUNSUPPORTED) {
        response_error(response, CONFLICT,
                       "the epoch of a strict group is its Raft term, and cannot be set");
    } else if (error == ACTOR_EINVAL) {
        response_error(response, BAD_REQUEST,
                       "the epoch must be a whole number from 0 to 2^53 - 1");
    } else {
        epoch_file_store(group);
        check(error, response);
    }
}

void control_solo(struct agent_group *group, const json_t *body, struct response *response)
{
    char leader[65];
    if (!json_is_true(body)) {
        response_error(response, BAD_REQUEST, "the body must be true");
    } else if (actor_steady_leader(group->actor, leader, sizeof leader) > 0 &&
               !agent_group_is_steady(group)) {
        response_error(response, CONFLICT, "the quorum is not lost: %s leads", leader);
    } else if (actor_override_quorum(group->actor) != ACTOR_OK) {
        response_error(response, CONFLICT,
                       "this node is not among the group's voters (for a strict group, use "
                       "actorctl strict solo)");
    }
}

void control_drained(struct agent_group *group, const json_t *body, struct response *response)
{
    if (json_is_true(body)) {
        check(actor_drained(group->actor), response);
    } else {
        response_error(response, BAD_REQUEST, "the body must be true");
    }
}

// --- Parameters ----------------------------------------------------------------------------------

static int set_time(struct actor_config *config, const json_t *value,
                    int (*set)(struct actor_config *config, int64_t ns))
{
    double seconds = json_number_value(value);
    return set(config, seconds < 1e9 && seconds > -1e9 ? (int64_t)(seconds * 1e9) : -1);
}

static int set_number(struct actor_config *config, const json_t *value,
                      int (*set)(struct actor_config *config, int number))
{
    json_int_t number = json_integer_value(value);
    return set(config, number >= -1 && number <= 1000000 ? (int)number : 0);
}

// Returns false if `key` names no parameter. Otherwise `*error` is the setter's result.
static bool set_parameter(struct actor_config *config, const char *key, const json_t *value,
                          int *error)
{
    if (strcmp(key, "cycle") == 0) {
        *error = set_time(config, value, actor_config_set_cycle);
    } else if (strcmp(key, "gap") == 0) {
        *error = set_time(config, value, actor_config_set_gap);
    } else if (strcmp(key, "nodes") == 0) {
        *error = set_number(config, value, actor_config_set_nodes);
    } else if (strcmp(key, "splits") == 0) {
        *error = set_number(config, value, actor_config_set_splits);
    } else if (strcmp(key, "n_hosts") == 0) {
        *error = set_number(config, value, actor_config_set_n_hosts);
    } else if (strcmp(key, "force_in") == 0) {
        *error = actor_config_set_force_in(config, json_is_true(value));
    } else if (strcmp(key, "version") == 0) {
        *error = actor_config_set_version(config, json_integer_value(value));
    } else {
        return false;
    }
    return true;
}

// Returns false after setting an error response.
static bool set_parameters(struct actor_config *config, const json_t *changes,
                           struct response *response)
{
    const char *key;
    json_t *value;
    int error = ACTOR_OK;
    json_object_foreach((json_t *)changes, key, value)
    {
        if (!set_parameter(config, key, value, &error)) {
            response_error(response, BAD_REQUEST,
                           "%s: unknown parameter (allowed: cycle, gap, nodes, splits, "
                           "n_hosts, force_in, version)",
                           key);
            return false;
        }
        if (error != ACTOR_OK) {
            response_error(response, BAD_REQUEST, "%s", actor_config_why(config));
            return false;
        }
    }
    return true;
}

// Changes the group's protocol parameters, such as its timing. Parameters that the request omits
// keep their values, and the version number of the parameter set is incremented by default.
void control_parameters(struct agent_group *group, const json_t *body, struct response *response)
{
    struct actor_config *config = actor_config_new();
    if (config == NULL) {
        response_error(response, 503, "out of memory");
    } else if (!json_is_object(body) || json_object_size(body) == 0) {
        response_error(response, BAD_REQUEST, "the body must be an object, such as {\"cycle\": 5}");
    } else {
        actor_next_params(group->actor, config);
        if (set_parameters(config, body, response) &&
            actor_set_params(group->actor, config) != ACTOR_OK) {
            response_error(response, BAD_REQUEST, "%s", actor_config_why(config));
        }
    }
    actor_config_free(config);
}

// --- Messages to other nodes ---------------------------------------------------------------------

void control_tell(struct agent_group *group, const json_t *body, struct response *response)
{
    size_t prefix_len = sizeof message_prefix - 1, limit = actor_tell_max(group->actor);
    size_t len = json_dumpb(body, NULL, 0, JSON_ENCODE_ANY | JSON_COMPACT);
    char *payload = len + prefix_len <= limit ? malloc(len + prefix_len) : NULL;
    if (payload == NULL) {
        response_error(response, 413,
                       "the message is too long: at most %zu bytes fit this transport",
                       limit > prefix_len ? limit - prefix_len : 0);
        return;
    }
    memcpy(payload, message_prefix, prefix_len);
    json_dumpb(body, payload + prefix_len, len, JSON_ENCODE_ANY | JSON_COMPACT);
    check(actor_tell(group->actor, payload, len + prefix_len), response);
    free(payload);
}

json_t *control_parse_message(const void *payload, size_t len)
{
    size_t prefix_len = sizeof message_prefix - 1;
    if (len <= prefix_len || memcmp(payload, message_prefix, prefix_len) != 0) {
        return NULL;
    }
    return json_loadb((const char *)payload + prefix_len, len - prefix_len,
                      JSON_DECODE_ANY | JSON_ALLOW_NUL, NULL);
}

void control_notify(struct agent_group *group, const json_t *body, struct response *response)
{
    if (json_is_null(body) || json_is_string(body)) {
        CALL_MODULES(group->agent, test_receivers, group, json_string_value(body));
    } else {
        response_error(response, 400, "the body must be null, or a text for the test");
    }
}
