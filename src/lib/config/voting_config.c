// SPDX-License-Identifier: MIT
#include "voting_config.h"

#include "actor_config.h"
#include "asyncactor/voting.h"
#include "base/os/endpoint.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

_Static_assert(ACTOR_VOTING_WAIT_NS == VOTING_HOLD_NS, "the header must state the rule's constant");

int voters_find(const struct voters *voters, const char *name)
{
    int at = (int)voters->count - 1;
    while (at >= 0 && strcmp(voters->names[at], name) != 0) {
        at--;
    }
    return at;
}

int actor_config_add_voter(struct actor_config *config, const char *name)
{
    if (config == NULL || name == NULL) {
        return config_error_null(CONFIG_ERRORS_OF(config), __func__);
    }
    struct voters *voters = &config->voters;
    if (!name_is_valid(name_of(name)) || strchr(name, ',') != NULL) {
        return config_error(&config->errors, __func__,
                            "a voter must be one node's name: 1 to 64 bytes of UTF-8, without "
                            "control characters, '/', '+', '#' or ','");
    }
    if (voters_find(voters, name) >= 0) {
        return config_error(&config->errors, __func__, "the voter %s is named twice", name);
    }
    if (voters->count == VOTERS_MAX) {
        return config_error(&config->errors, __func__, "at most %d voters are allowed", VOTERS_MAX);
    }
    memcpy(voters->names[voters->count++], name, strlen(name) + 1);
    return ACTOR_OK;
}

unsigned actor_config_voters(const struct actor_config *config)
{
    return config != NULL ? config->voters.count : 0;
}

const char *actor_config_non_voter(const struct actor_config *config,
                                   const struct actor_link_config *link)
{
    if (actor_config_voters(config) == 0 || link == NULL) {
        return NULL;
    }
    return voters_find(&config->voters, link->name) < 0 ? link->name : NULL;
}

const char *voting_config_check_params(const struct params *params)
{
    return 2 * params->gap_ns > VOTING_HOLD_NS ? "with voters, gap must be at most 2.5 s" : NULL;
}

const char *actor_config_voter(const struct actor_config *config, unsigned index)
{
    return index < actor_config_voters(config) ? config->voters.names[index] : NULL;
}

static bool can_witness(const struct url *url)
{
    const struct actor_transport_info *info = actor_transport_describe(url->scheme);
    return info != NULL && info->witness != NULL && url->address[0] != '\0';
}

// Finds what the transport would refuse, so that it shows before a group is joined. Returns false
// with a message in `error_text`.
static bool check_witness(const struct transport_settings *witness, char *error_text, size_t size)
{
    const struct url *url = &witness->url;
    struct actor_transport_option options[URL_OPTIONS_MAX + 1] = {{0}};
    if (!can_witness(url)) {
        snprintf(error_text, size,
                 "the witness must be a broker: mqtt://HOST, mqtts://HOST, ws://HOST or "
                 "wss://HOST, in a build with MQTT");
        return false;
    }
    const struct actor_transport_info *info = actor_transport_describe(url->scheme);
    for (size_t i = 0; i < url->option_count; i++) {
        const char *key = url->options[i].key;
        if (!link_config_has_option(info->witness, key) && strcmp(key, URL_HOLD) != 0) {
            snprintf(error_text, size, "the witness's URL has the unknown option %s", key);
            return false;
        }
        options[i] = (struct actor_transport_option){key, url->options[i].value};
    }
    struct actor_transport_config config = {.options = options, .prefix = ""};
    link_config_describe_server(witness, &config);
    const char *problem = witness->client_id[0] != '\0'
                              ? "the witness takes no client-id, because all voters share one"
                              : info->check(&config);
    snprintf(error_text, size, "%s", problem != NULL ? problem : "");
    return problem == NULL;
}

int actor_config_set_witness(struct actor_config *config, const char *url)
{
    char error_text[ERROR_MESSAGE_MAX];
    if (config == NULL) {
        return config_error_null(NULL, __func__);
    }
    struct transport_settings *witness = url != NULL ? malloc(sizeof *witness) : NULL;
    if (url != NULL && witness == NULL) {
        return config_error(&config->errors, __func__, "%s", actor_strerror(ACTOR_ENOMEM));
    }
    if (url != NULL && (link_config_parse_url(witness, url, error_text, sizeof error_text) != 0 ||
                        !check_witness(witness, error_text, sizeof error_text))) {
        link_config_free_settings(witness);
        return config_error(&config->errors, __func__, "%s", error_text);
    }
    link_config_free_settings(config->witness);
    config->witness = witness;
    return config_error_clear(&config->errors, __func__);
}

bool voting_config_is_loopback(const char *host)
{
    struct endpoint endpoint;
    return strcasecmp(host, "localhost") == 0 ||
           (endpoint_from_ip(&endpoint, host, 0) && endpoint_is_local(&endpoint.any));
}

bool voting_config_is_same_broker(const struct url *a, const struct url *b)
{
    return strcmp(a->scheme, b->scheme) == 0 && strcasecmp(a->address, b->address) == 0 &&
           a->port == b->port;
}

static bool is_bare(const struct transport_settings *own)
{
    return own->url.user[0] == '\0' && own->url.option_count == 0 &&
           own->password_file[0] == '\0' && own->ca_file[0] == '\0' && own->cert_file[0] == '\0';
}

// A broker on loopback is no default, because each host would then have a witness of its own.
const struct transport_settings *voting_config_witness(const struct actor_config *config,
                                                       const struct actor_link_config *link)
{
    const struct transport_settings *own = config->witness, *broker = NULL;
    unsigned brokers = 0;
    if (config->voters.count == 0 || config->voters.count % 2 != 0) {
        return NULL;
    }
    for (const struct transport_settings *at = link->transports;
         at < link->transports + link->transport_count; at++) {
        if (own != NULL && is_bare(own) && voting_config_is_same_broker(&own->url, &at->url)) {
            return at;
        }
        broker = can_witness(&at->url) ? at : broker;
        brokers += can_witness(&at->url);
    }
    bool has_default =
        broker != NULL && brokers == 1 && !voting_config_is_loopback(broker->url.address);
    return own == NULL && has_default ? broker : own;
}

const char *actor_config_witness(const struct actor_config *config,
                                 const struct actor_link_config *link)
{
    const struct transport_settings *witness =
        config != NULL && link != NULL ? voting_config_witness(config, link) : NULL;
    return witness != NULL ? witness->url.text : NULL;
}
