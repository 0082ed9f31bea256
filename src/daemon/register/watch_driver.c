// SPDX-License-Identifier: MIT
// Turns the messages of watched devices into reports and wills of stations.
#include "group_register.h"

#include "register_text.h"
#include "util/hash.h"

#include <string.h>

static bool is_birth(const struct actor_client_event *event)
{
    return event->len == strlen("online") && strncasecmp(event->payload, "online", event->len) == 0;
}

static const char *on_watched(struct group_register *self, const struct watch *watch,
                              const char *level, const struct actor_client_event *event)
{
    char name[REGISTER_NAME_BYTES];
    struct station_message message = {.state = NAME_ONLINE,
                                      .for_s = watch->every_s,
                                      .source = subscription_source(watch->topic),
                                      .is_old = event->is_retained};
    if (!register_parse_name(level, strcspn(level, "/"), name)) {
        return BAD_STATION_NAME;
    }
    if (event->len == 0) {
        return NULL; // this only clears a retained message
    }
    if (register_is_device_will(event->payload, event->len)) {
        message.state = NAME_OFFLINE;
        message.reason = NAME_LOST;
        message.is_last_word = true;
    } else if (watch->every_s != 0) {
        message.is_telemetry = !is_birth(event);
    }
    return station_driver_receive(self, name, &message, "");
}

const char *watch_driver_message(struct group_register *self,
                                 const struct actor_client_event *event)
{
    const struct group_settings *settings = self->group->settings;
    for (int i = 0; i < settings->watch_count; i++) {
        const char *level = watch_match(&settings->watches[i], event->topic);
        if (level != NULL) {
            return on_watched(self, &settings->watches[i], level, event);
        }
    }
    return NULL;
}

uint32_t watch_driver_digest(const struct group_register *self)
{
    const struct group_settings *settings = self->group->settings;
    uint64_t sum = 0;
    for (int i = 0; i < settings->watch_count; i++) {
        sum += splitmix_mix(fnv1a_text(settings->watches[i].topic) ^ settings->watches[i].every_s);
    }
    return (uint32_t)sum;
}

bool watch_driver_open(struct group_register *self)
{
    const struct group_settings *settings = self->group->settings;
    for (int i = 0; i < settings->watch_count; i++) {
        if (!subscriptions_add(&self->subscriptions, settings->watches[i].topic, false)) {
            return false;
        }
    }
    return true;
}
