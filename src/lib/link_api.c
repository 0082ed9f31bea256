// SPDX-License-Identifier: MIT
// The public calls of an open link: queries, reloading and publishing.
#include "asyncactor/client.h"
#include "lib/group/group.h"
#include "lib/link/link.h"
#include "lib/private/agent_calls.h"
#include "transports/plain.h"

#include <errno.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>

// --- Reloading -----------------------------------------------------------------------------------

int actor_link_read_keys(struct actor_link *link)
{
    char error_text[ERROR_MESSAGE_MAX];
    if (link == NULL) {
        return ACTOR_EINVAL;
    }
    LINK_LOCK_SCOPE(link);
    int error = link_load_keys(link, error_text, sizeof error_text);
    if (error != ACTOR_OK) {
        link_log(link, ACTOR_LOG_ERROR, "%s; the previous keys stay in use", error_text);
    }
    return error;
}

int actor_link_set_tags(struct actor_link *link, const struct actor_link_config *config)
{
    if (link == NULL || config == NULL) {
        return ACTOR_EINVAL;
    }
    LINK_LOCK_SCOPE(link);
    link->config.tag_count = config->tag_count;
    memcpy(link->config.tags, config->tags, sizeof config->tags);
    if (link_is_open(link)) {
        announce_soon(link);
    }
    return ACTOR_OK;
}

void link_set_away(struct actor_link *link, int64_t away_ns)
{
    if (link == NULL) {
        return;
    }
    LINK_LOCK_SCOPE(link);
    link->peers.away_s = (away_ns + NS_PER_S - 1) / NS_PER_S;
    if (link_is_open(link)) {
        announce_soon(link);
    }
}

void link_set_wait(struct actor_link *link, const char *json)
{
    if (link == NULL) {
        return;
    }
    LINK_LOCK_SCOPE(link);
    if (link_is_open(link)) {
        json_decref(link->peers.wait);
        link->peers.wait = json_loads(json, JSON_DECODE_ANY, NULL);
        announce_soon(link);
    }
}

// --- Getters and publishing --------------------------------------------------------------------

const char *actor_link_name(const struct actor_link *link)
{
    return link != NULL ? link->config.name : "";
}

bool link_has_record(struct actor_link *link, const char *node)
{
    LINK_LOCK_SCOPE(link);
    return peers_has_record(&link->peers, node);
}

const char *actor_link_url(const struct actor_link *link)
{
    return link != NULL ? link->config.transports[0].url.text : "";
}

const char *actor_link_prefix(const struct actor_link *link)
{
    return link != NULL ? link->config.prefix : "";
}

void actor_link_set_log_level(struct actor_link *link, enum actor_log_level level)
{
    if (link != NULL) {
        LINK_LOCK_SCOPE(link);
        link->config.log_level = level;
    }
}

int64_t actor_link_proven(const struct actor_link *link)
{
    if (link == NULL) {
        return 0;
    }
    LINK_LOCK_SCOPE(link);
    return link->acked_ns;
}

void actor_link_prove(struct actor_link *link)
{
    if (link == NULL) {
        return;
    }
    LINK_LOCK_SCOPE(link);
    if (link->state == LINK_UP && link->ops->prove != NULL) {
        link->ops->prove(link->transport);
        link_wake(link);
    }
}

void actor_link_test_login(struct actor_link *link)
{
    if (link == NULL) {
        return;
    }
    LINK_LOCK_SCOPE(link);
    for (unsigned i = 0; link_is_open(link) && i < link->config.transport_count; i++) {
        const struct transport_slot *slot = &link->slots[i];
        if (slot->transport != NULL && slot->info != NULL && slot->info->plain != NULL) {
            slot->info->plain->test_login(slot->transport);
        }
    }
}

void actor_link_set_urgent(struct actor_link *link, bool is_urgent)
{
    if (link == NULL) {
        return;
    }
    LINK_LOCK_SCOPE(link);
    if (is_urgent) {
        actor_link_test_login(link);
    }
    link_set_pace(link, is_urgent);
    link_wake(link);
}

void actor_link_retry(struct actor_link *link)
{
    if (link != NULL) {
        LINK_LOCK_SCOPE(link);
        link_retry(link, true);
        link_wake(link);
    }
}

int64_t actor_link_retry_max(const struct actor_link *link)
{
    int64_t failed_ns = 0, refused_ns = 0;
    if (link != NULL) {
        actor_link_config_retry_delays(&link->config, false, &failed_ns, &refused_ns);
    }
    return failed_ns;
}

bool actor_link_is_up(const struct actor_link *link)
{
    if (link == NULL) {
        return false;
    }
    LINK_LOCK_SCOPE(link);
    return link->state == LINK_UP;
}

// Returns NULL unless the slot has an open transport that is built in.
static const struct actor_transport_info *built_in_info(const struct actor_link *link,
                                                        const struct transport_slot *slot)
{
    return link_is_open(link) && slot->transport != NULL ? slot->info : NULL;
}

unsigned actor_link_transports(const struct actor_link *link, actor_transport_state_fn *tell,
                               void *context)
{
    if (link == NULL) {
        return 0;
    }
    LINK_LOCK_SCOPE(link);
    for (unsigned i = 0; tell != NULL && i < link->config.transport_count; i++) {
        const struct transport_slot *slot = &link->slots[i];
        bool is_up = slot->is_up && link_is_open(link);
        const struct actor_transport_info *info = built_in_info(link, slot);
        struct actor_transport_state state = {.url = slot->settings->url.text,
                                              .is_up = is_up,
                                              .reason = is_up         ? NULL
                                                        : slot->is_up ? "closed"
                                                                      : slot->reason,
                                              .received = slot->received,
                                              .outages = slot->outages,
                                              .received_ns = slot->received_ns};
        if (info != NULL && info->count_bytes != NULL) {
            info->count_bytes(slot->transport, &state.sent_bytes, &state.received_bytes);
        }
        tell(context, &state);
    }
    return link->config.transport_count;
}

void actor_link_diagnose(struct actor_link *link, actor_finding_fn *tell, void *context)
{
    if (link == NULL || tell == NULL) {
        return;
    }
    LINK_LOCK_SCOPE(link);
    for (unsigned i = 0; link_is_open(link) && i < link->config.transport_count; i++) {
        const struct transport_slot *slot = &link->slots[i];
        const struct actor_transport_info *info = built_in_info(link, slot);
        if (slot->is_up && info != NULL && info->diagnose != NULL) {
            info->diagnose(slot->transport, tell, context);
        }
    }
    if (link->namesake.state == NAMESAKE_ALIVE) {
        tell(context, ACTOR_FINDING_SHARED_NAME, "a process of another group has this node's name");
    }
}

enum actor_tls_state actor_link_tls_state(struct actor_link *link, char *text, size_t size)
{
    enum actor_tls_state worst = ACTOR_TLS_OK;
    if (link == NULL || text == NULL) {
        return worst;
    }
    LINK_LOCK_SCOPE(link);
    for (unsigned i = 0; link_is_open(link) && i < link->config.transport_count; i++) {
        const struct transport_slot *slot = &link->slots[i];
        const struct actor_transport_info *info = built_in_info(link, slot);
        if (!slot->is_up || info == NULL || info->tls_state == NULL) {
            continue;
        }
        char cause[ERROR_MESSAGE_MAX];
        enum actor_tls_state state = info->tls_state(slot->transport, cause, sizeof cause);
        if (state > worst) {
            worst = state;
            snprintf(text, size, "%s", cause);
        }
    }
    link_wake(link);
    return worst;
}

int actor_peer_about(const struct actor_link *link, const char *node, char *json, size_t size)
{
    if (link == NULL || node == NULL || json == NULL) {
        return ACTOR_EINVAL;
    }
    LINK_LOCK_SCOPE(link);
    return peers_format_metadata(&link->peers, node, json, size);
}

static int may_publish(const struct actor_link *link)
{
    return link->ops->publish == NULL ? ACTOR_EUNSUPPORTED
           : link->state != LINK_UP   ? ACTOR_ESTATE
                                      : ACTOR_OK;
}

static int publish_error(int result)
{
    if (result == 0) {
        return ACTOR_OK;
    }
    return result == -EACCES ? ACTOR_EIO : ACTOR_ESTATE;
}

int actor_link_publish(struct actor_link *link, const char *topic, const void *payload, size_t len,
                       bool retain)
{
    if (link == NULL || topic == NULL || (payload == NULL && len > 0)) {
        return ACTOR_EINVAL;
    }
    LINK_LOCK_SCOPE(link);
    int error = may_publish(link);
    if (error == ACTOR_OK) {
        error = publish_error(link->ops->publish(link->transport, topic, payload, len, retain));
    }
    link_wake(link);
    return error;
}

enum actor_delivery actor_link_delivery(const struct actor_link *link, const char *topic)
{
    int best = ACTOR_DELIVERY_LOST;
    if (link == NULL || topic == NULL) {
        return ACTOR_DELIVERY_LOST;
    }
    LINK_LOCK_SCOPE(link);
    for (unsigned i = 0; link_is_open(link) && i < link->config.transport_count; i++) {
        const struct transport_slot *slot = &link->slots[i];
        if (slot->transport != NULL && slot->info != NULL && slot->info->delivery != NULL) {
            int delivery = slot->info->delivery(slot->transport, topic);
            best = delivery > best ? delivery : best;
        } else if (link->is_up && link->config.transport_count == 1 && link->ops->publish != NULL) {
            best = ACTOR_DELIVERY_SENT; // this transport, such as a station's, tracks no outcomes
        }
    }
    return (enum actor_delivery)best;
}

int actor_link_keep(struct actor_link *link, const char *topic, const void *payload, size_t len,
                    int64_t for_ns)
{
    int64_t for_s = for_ns / NS_PER_S + (for_ns % NS_PER_S > 0);
    if (link == NULL || topic == NULL || (payload == NULL && len > 0) || for_ns <= 0 ||
        for_s > UINT32_MAX) {
        return ACTOR_EINVAL;
    }
    LINK_LOCK_SCOPE(link);
    if (link->ops->keep == NULL) {
        return actor_link_publish(link, topic, payload, len, true);
    }
    int error = may_publish(link);
    if (error == ACTOR_OK) {
        error =
            publish_error(link->ops->keep(link->transport, topic, payload, len, (unsigned)for_s));
    }
    link_wake(link);
    return error;
}
