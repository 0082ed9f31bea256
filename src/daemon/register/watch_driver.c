// SPDX-License-Identifier: MIT
// Turns the messages of watched devices into reports and wills of stations.
#include "group_register.h"

#include "register_text.h"

#include <string.h>

static const char *on_watched(struct group_register *self, const struct watch *watch,
                              const char *level, const struct actor_client_event *event)
{
    char name[REGISTER_NAME_BYTES];
    struct station_message message = {.state = NAME_ONLINE, .for_s = watch->every_s};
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
    } else if (event->is_retained && watch->every_s != 0) {
        return NULL; // it may be of any age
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
