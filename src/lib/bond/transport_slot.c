// SPDX-License-Identifier: MIT
// Opens a transport with its own settings, and counts its packets and outages.
#include "transport_slot.h"
#include "base/os/clock.h"
#include "core/wire/transcode.h"
#include "transports/transports.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

void transport_slot_init(struct transport_slot *slot, const struct actor_link_config *config,
                         unsigned index)
{
    *slot = (struct transport_slot){.settings = &config->transports[index],
                                    .ops = link_config_transport(config, index),
                                    .holds = actor_link_config_hold(config),
                                    .reason = "not connected yet"};
    const struct actor_transport_info *info = actor_transport_describe(slot->settings->url.scheme);
    if (info != NULL && info->ops == slot->ops) {
        slot->info = info;
    }
}

static int reject_option(const struct actor_transport_ops *ops, const char *key, char *error_text,
                         size_t error_size)
{
    char allowed[256] = "";
    size_t used = 0;
    for (const char *const *known = ops->options; known != NULL && *known != NULL; known++) {
        if (used < sizeof allowed) {
            used += (size_t)snprintf(allowed + used, sizeof allowed - used, " %s", *known);
        }
    }
    bool is_broker = strcmp(ops->schemes[0], "mqtt") == 0;
    snprintf(error_text, error_size, "URL %s: unknown option %s; allowed:%s%s " URL_HOLD,
             ops->schemes[0], key, allowed,
             is_broker ? " ca cert key password-file client-id" : "");
    return ACTOR_EINVAL;
}

// Maps a temporary lack of resources to ACTOR_ENOMEM or ACTOR_ESTATE, and any other errno, which a
// retry cannot fix, to ACTOR_EIO.
int transport_open_error(int opened)
{
    switch (opened) {
    case 0:
        return ACTOR_OK;
    case -ENOMEM:
        return ACTOR_ENOMEM;
    case -EMFILE:
    case -ENFILE:
    case -EAGAIN:
    case -ENOBUFS:
        return ACTOR_ESTATE;
    default:
        return ACTOR_EIO;
    }
}

static struct actor_transport_config config_of(const struct transport_slot *slot,
                                               const struct actor_transport_config *common)
{
    const struct transport_settings *own = slot->settings;
    struct actor_transport_config to = *common;
    link_config_describe_server(own, &to);
    to.options = slot->options;
    to.client_id = own->client_id[0] != '\0' ? own->client_id : common->client_id;
    return to;
}

int transport_slot_open(struct transport_slot *slot, const struct actor_transport_config *common,
                        char *error_text, size_t error_size)
{
    const struct url *url = &slot->settings->url;
    const struct actor_transport_config config = config_of(slot, common);
    if (slot->ops->encoding == ACTOR_TRANSPORT_MSGPACK && !transcode_is_available()) {
        snprintf(error_text, error_size,
                 "URL %s: this build has no MessagePack (configured with --without-serf)",
                 url->scheme);
        return ACTOR_EINVAL;
    }

    size_t count = 0;
    for (size_t i = 0; i < url->option_count; i++) {
        const struct url_option *option = &url->options[i];
        if (link_config_has_option(slot->ops, option->key)) {
            slot->options[count++] = (struct actor_transport_option){option->key, option->value};
        } else if (strcmp(option->key, URL_HOLD) != 0) {
            return reject_option(slot->ops, option->key, error_text, error_size);
        }
    }
    // The configuration cannot grow, so a broker's transport gets this setting as an option. That
    // also passes a program's wrapper.
    if (slot->holds && slot->ops->lingers && !link_config_has_option(slot->ops, URL_HOLD)) {
        slot->options[count] = (struct actor_transport_option){URL_HOLD, "yes"};
    }

    int opened = transport_open(slot->ops, &slot->transport, &config, error_text, error_size);
    if (opened != 0) {
        slot->transport = NULL;
    }
    return transport_open_error(opened);
}

void transport_slot_retry(const struct transport_slot *slot, bool has_changed)
{
    if (slot->transport != NULL && slot->info != NULL && slot->info->retry != NULL) {
        slot->info->retry(slot->transport, has_changed);
    }
}

void transport_slot_set_pace(const struct transport_slot *slot,
                             const struct actor_link_config *config, bool is_urgent)
{
    if (slot->transport != NULL && slot->info != NULL && slot->info->set_pace != NULL) {
        slot->info->set_pace(slot->transport, config->is_metered || config->is_minimal, is_urgent);
    }
}

void transport_slot_set_state(struct transport_slot *slot, const char *reason)
{
    slot->outages += slot->is_up && reason != NULL;
    slot->is_up = reason == NULL;
    slot->has_reported = true;
    if (reason != NULL) {
        snprintf(slot->reason, sizeof slot->reason, "%s", reason);
    }
}

void transport_slot_count_packet(struct transport_slot *slot)
{
    slot->received++;
    slot->received_ns = clock_boottime_ns();
}
