// SPDX-License-Identifier: MIT
#include "control.h"

#include "daemon/agent/agent.h"
#include "daemon/agent/maintenance.h"
#include "daemon/failover/runners.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>

// Prefix of messages sent through the API. Other programs use the same channel (actor_tell()).
static const char told_mark[] = "json:";

enum { BAD = 400, CONFLICT = 409 };

static void check(int error, struct answer *answer)
{
    if (error == ACTOR_ESTATE) {
        answer_refuse(answer, CONFLICT, "%s", actor_strerror(error));
    } else if (error != ACTOR_OK) {
        answer_refuse(answer, BAD, "%s", actor_strerror(error));
    }
}

void control_value(struct seat *seat, const json_t *body, struct answer *answer)
{
    char *text = json_dumps(body, JSON_ENCODE_ANY);
    if (text == NULL || actor_set_value(seat->actor, text) != ACTOR_OK) {
        answer_refuse(
            answer, BAD,
            "a value is null, true, false, a number, a string, or an array of these, of at "
            "most 256 bytes as CBOR");
    }
    free(text);
}

// The indexes of bloc clients depend on the first group.
static bool serves_bloc(const struct seat *seat)
{
    const struct settings *settings = seat->agent->settings;
    return settings->bloc.place != NULL && seat->settings == &settings->groups[0];
}

void control_enabled(struct seat *seat, const json_t *body, struct answer *answer)
{
    const char *word = json_string_value(body);
    bool rests = word != NULL && strcmp(word, "drain") == 0;
    if (!json_is_boolean(body) && !rests) {
        answer_refuse(answer, BAD, "must be true, false or \"drain\"");
    } else if (rests && serves_bloc(seat)) {
        answer_refuse(answer, CONFLICT, "clients of bloc need this group (see --bloc)");
    } else {
        seat_hold_back(seat, HELD_BY_PROGRAM, !json_is_true(body));
        if (!seat->agent->rest(seat, rests)) {
            answer_refuse(answer, 503, "cannot join the group just now");
        }
        maintenance_store(seat->agent, seat->settings->name, seat_participation(seat));
    }
}

void control_away(struct seat *seat, const json_t *body, struct answer *answer)
{
    double seconds = json_number_value(body);
    if (!json_is_number(body) || !(seconds >= 0 && seconds <= 604800)) {
        answer_refuse(answer, BAD, "must be 0 to 604800 s");
    } else {
        check(actor_away(seat->actor, (int64_t)(seconds * 1e9)), answer);
    }
}

void control_handover(struct seat *seat, const json_t *body, struct answer *answer)
{
    const char *node = json_string_value(body);
    int error = node != NULL ? actor_hand_over(seat->actor, node) : ACTOR_EINVAL;
    if (error == ACTOR_ESTATE) {
        answer_refuse(answer, CONFLICT,
                      "this node does not have the turn, so it cannot give it away");
    } else if (error != ACTOR_OK) {
        answer_refuse(answer, BAD, "must be the name of a node that may lead now");
    }
}

void control_steady(struct seat *seat, const json_t *body, struct answer *answer)
{
    const char *node = json_is_null(body) ? "" : json_string_value(body);
    if (node == NULL) {
        answer_refuse(answer, BAD, "must be the name of a node, or null for the next candidate");
        return;
    }
    if (seat_is_steady(seat) && strcmp(node, actor_link_name(seat->agent->link)) == 0) {
        return;
    }
    if (node[0] != '\0' && runners_would_strand(seat, node)) {
        answer_refuse(answer, CONFLICT,
                      "%.64s cannot take the steady role: this node runs the service, and knows of "
                      "no waiting runner there. Check that it is an enabled member (see actorctl "
                      "members), and start its runner",
                      node);
        return;
    }
    int error = actor_hand_over_steady(seat->actor, node[0] != '\0' ? node : NULL);
    if (error == ACTOR_ESTATE) {
        answer_refuse(answer, CONFLICT,
                      "this node is not the steady leader: ask the agent of the node that is (see "
                      "actorctl status)");
    } else if (error == ACTOR_EINVAL) {
        answer_refuse(
            answer, BAD,
            "%.64s cannot take the steady role: it is not a member, is disabled or unhealthy, or "
            "may not lead; or the group has a member of an older release (see actorctl members)",
            node[0] != '\0' ? node : "another node");
    } else {
        check(error, answer);
    }
}

void control_epoch(struct seat *seat, const json_t *body, struct answer *answer)
{
    json_int_t epoch = json_is_integer(body) ? json_integer_value(body) : -1;
    int error = epoch >= 0 ? actor_raise_epoch(seat->actor, (uint64_t)epoch) : ACTOR_EINVAL;
    if (error == ACTOR_EUNSUPPORTED) {
        answer_refuse(answer, CONFLICT,
                      "the epoch of a strict group is its term, and cannot be set");
    } else if (error == ACTOR_EINVAL) {
        answer_refuse(answer, BAD, "the epoch must be a whole number from 0 to 2^53 - 1");
    } else {
        check(error, answer);
    }
}

void control_drained(struct seat *seat, const json_t *body, struct answer *answer)
{
    if (json_is_true(body)) {
        check(actor_drained(seat->actor), answer);
    } else {
        answer_refuse(answer, BAD, "must be true");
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
                           struct answer *answer)
{
    const char *key;
    json_t *value;
    int error = ACTOR_OK;
    json_object_foreach((json_t *)changes, key, value)
    {
        if (!set_parameter(config, key, value, &error)) {
            answer_refuse(answer, BAD,
                          "%s: there is no such parameter (allowed: cycle, gap, nodes, splits, "
                          "n_hosts, force_in, version)",
                          key);
            return false;
        }
        if (error != ACTOR_OK) {
            answer_refuse(answer, BAD, "%s", actor_config_why(config));
            return false;
        }
    }
    return true;
}

// Omitted parameters keep their values. The version defaults to the next number.
void control_parameters(struct seat *seat, const json_t *body, struct answer *answer)
{
    struct actor_config *config = actor_config_new();
    if (config == NULL) {
        answer_refuse(answer, 503, "no memory");
    } else if (!json_is_object(body) || json_object_size(body) == 0) {
        answer_refuse(answer, BAD, "must be an object, such as {\"cycle\": 5}");
    } else {
        actor_next_params(seat->actor, config);
        if (set_parameters(config, body, answer) &&
            actor_set_params(seat->actor, config) != ACTOR_OK) {
            answer_refuse(answer, BAD, "%s", actor_config_why(config));
        }
    }
    actor_config_free(config);
}

// --- Messages to other nodes ---------------------------------------------------------------------

void control_tell(struct seat *seat, const json_t *body, struct answer *answer)
{
    size_t mark = sizeof told_mark - 1, most = actor_tell_max(seat->actor);
    size_t len = json_dumpb(body, NULL, 0, JSON_ENCODE_ANY | JSON_COMPACT);
    char *payload = len + mark <= most ? malloc(len + mark) : NULL;
    if (payload == NULL) {
        answer_refuse(answer, 413, "at most %zu bytes can be told here",
                      most > mark ? most - mark : 0);
        return;
    }
    memcpy(payload, told_mark, mark);
    json_dumpb(body, payload + mark, len, JSON_ENCODE_ANY | JSON_COMPACT);
    check(actor_tell(seat->actor, payload, len + mark), answer);
    free(payload);
}

json_t *control_told(const void *payload, size_t len)
{
    size_t mark = sizeof told_mark - 1;
    if (len <= mark || memcmp(payload, told_mark, mark) != 0) {
        return NULL;
    }
    return json_loadb((const char *)payload + mark, len - mark, JSON_DECODE_ANY | JSON_ALLOW_NUL,
                      NULL);
}
