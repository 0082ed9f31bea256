// SPDX-License-Identifier: MIT
#include "group_voting.h"

#include "group.h"
#include "lib/link/traffic.h"
#include "transports/plain.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static void step(struct voting *voting, struct input input)
{
    input.now_ns = clock_boottime_ns();
    if (link_is_open(voting->link)) {
        voting->group->ops->step(voting->group, &input);
        link_schedule_requests(voting->link, voting->group);
    }
}

static void collect_traffic(struct voting *voting)
{
    const struct actor_transport_info *info = actor_transport_describe(voting->settings.url.scheme);
    // A transport need not count its bytes.
    if (info->plain != NULL) {
        traffic_collect(voting->link, &voting->witness, info->plain->count_witness_bytes);
    }
}

static void on_up(void *host)
{
    struct voting *voting = host;
    link_log(voting->link, voting->failure[0] != '\0' ? ACTOR_LOG_NOTICE : ACTOR_LOG_INFO,
             "%s: connected to the witness %s", voting->group->group, voting->settings.url.text);
    voting->failure[0] = '\0';
    voting->witness.is_up = true;
    collect_traffic(voting);
    step(voting, (struct input){.type = INPUT_WITNESS_UP});
}

// Losing a connection is normal, because the voters take it from each other.
static void on_down(void *host, const char *reason)
{
    struct voting *voting = host;
    if (voting->witness.is_up) {
        link_log(voting->link, ACTOR_LOG_INFO, "%s: the witness has closed the connection",
                 voting->group->group);
    } else if (strcmp(voting->failure, reason) != 0) {
        link_log(voting->link, ACTOR_LOG_WARNING, "%s: cannot connect to the witness %s: %s",
                 voting->group->group, voting->settings.url.text, reason);
        snprintf(voting->failure, sizeof voting->failure, "%s", reason);
    }
    voting->witness.is_up = false;
    step(voting, (struct input){.type = INPUT_WITNESS_DOWN});
}

static void on_answer(void *host, int64_t sent_ns)
{
    collect_traffic(host);
    step(host, (struct input){.type = INPUT_WITNESS_ANSWER, .sent_ns = sent_ns});
}

static void report_probe(struct voting *voting, const char *failure, bool has_moved)
{
    const char *group = voting->group->group, *url = voting->settings.url.text;
    bool had_failed = voting->probe_failure[0] != '\0';
    struct input input = {INPUT_WITNESS_PROBE, .number = WITNESS_UNREACHABLE};
    snprintf(voting->probe_failure, sizeof voting->probe_failure, "%s",
             failure != NULL ? failure : "");
    if (had_failed == (failure != NULL) && !has_moved) {
        return;
    }
    if (failure != NULL) {
        link_log(voting->link, ACTOR_LOG_WARNING, "%s: cannot reach the witness %s: %s", group, url,
                 failure);
    } else {
        link_log(voting->link, ACTOR_LOG_NOTICE, "%s: the witness %s is now reachable at %s", group,
                 url, voting->witness.ops->other_end(voting->witness.transport));
        input.number = has_moved ? WITNESS_MOVED : WITNESS_REACHABLE;
    }
    step(voting, input);
}

// In a partition, the other side might not follow the name (rule U7).
static bool on_probed(void *host, const char *failure, bool has_moved)
{
    struct voting *voting = host;
    bool may_move =
        engine_voting_status(actor_of(voting->group)->engine, clock_boottime_ns()).silent == 0;
    collect_traffic(voting);
    report_probe(voting, failure, has_moved);
    return may_move;
}

static void free_voting(struct voting *voting)
{
    explicit_bzero(&voting->settings, sizeof voting->settings);
    free(voting);
}

static void on_closed(void *host)
{
    struct voting *voting = host;
    voting->link->closing_members--;
    free_voting(voting);
}

static const struct actor_transport_host_ops host_ops = {
    .up = on_up, .down = on_down, .proof = on_answer, .closed = on_closed, .probed = on_probed};
// A node that is no voter never connects.
static const struct actor_transport_host_ops non_voter_ops = {.closed = on_closed};

// The client identifier has 23 letters and digits, which every broker must accept.
static int open_witness(struct voting *voting, struct actor_config *config)
{
    struct actor_link *link = voting->link;
    char topic[PREFIX_MAX + NAME_MAX_BYTES + 2], cause[ERROR_MESSAGE_MAX / 2];
    snprintf(topic, sizeof topic, "%s/%s", link->config.prefix, config->group);
    snprintf(voting->client_id, sizeof voting->client_id, "actordW%016" PRIx64,
             name_hash(name_of(topic)));
    voting->settings.client_id[0] = '\0';
    voting->witness.settings = &voting->settings;
    voting->witness.ops = actor_transport_describe(voting->settings.url.scheme)->witness;
    bool is_voter = voters_find(&voting->voters, link->config.name) >= 0;
    const struct actor_transport_config common = {.loop = &link->loop,
                                                  .host_ops = is_voter ? &host_ops : &non_voter_ops,
                                                  .host = voting,
                                                  .client_id = voting->client_id,
                                                  .name = link->config.name,
                                                  .prefix = link->config.prefix,
                                                  .keepalive_ns = link->config.keepalive_ns};
    int error = transport_slot_open(&voting->witness, &common, cause, sizeof cause);
    return error == ACTOR_OK || error == ACTOR_ENOMEM
               ? error
               : config_error(&config->errors, NULL, "witness: %s", cause);
}

int voting_open(struct voting **result, struct actor_link *link, struct link_group *group,
                struct actor_config *config)
{
    const struct transport_settings *witness = voting_config_witness(config, &link->config);
    struct voting *voting = *result = config->voters.count > 0 ? calloc(1, sizeof *voting) : NULL;
    if (voting == NULL) {
        return config->voters.count > 0 ? ACTOR_ENOMEM : ACTOR_OK;
    }
    voting->link = link;
    voting->group = group;
    voting->voters = config->voters;
    if (witness == NULL) {
        return ACTOR_OK;
    }
    voting->settings = *witness;
    int error = open_witness(voting, config);
    if (error != ACTOR_OK) {
        free_voting(voting);
        *result = NULL;
    }
    return error;
}

void voting_close(struct voting *voting)
{
    if (voting != NULL && voting->witness.transport != NULL) {
        voting->group = NULL;
        voting->link->closing_members++;
        voting->witness.ops->close(voting->witness.transport, false);
    } else if (voting != NULL) {
        free_voting(voting);
    }
}

// Without a witness, the engine's first attempt never ends, and so is its only one.
void voting_act(struct voting *voting, enum witness_action action)
{
    struct transport_slot *witness = &voting->witness;
    if (witness->transport == NULL) {
        return;
    }
    switch (action) {
    case WITNESS_CONNECT:
        witness->ops->join(witness->transport, "");
        break;
    case WITNESS_REQUEST:
        witness->ops->prove(witness->transport);
        break;
    case WITNESS_DISCONNECT:
        witness->is_up = false;
        witness->ops->leave(witness->transport, "");
        break;
    }
}
