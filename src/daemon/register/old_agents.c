// SPDX-License-Identifier: MIT
// Warns of agents of release 0.7.0 and older, which exchange neither rows nor mutes.
#include "group_register.h"

#include "base/util/byte_order.h"
#include "daemon/config/diagnostics.h"

#include <string.h>

static void warn_once(struct group_register *self, const char *name)
{
    const uint64_t key = register_key(name);
    for (int i = 0; i < self->old_agents.count; i++) {
        if (self->old_agents.keys[i] == key) {
            return;
        }
    }
    if (self->old_agents.count == OLD_AGENTS_MAX) {
        return;
    }
    self->old_agents.keys[self->old_agents.count++] = key;
    log_printf(ACTOR_LOG_WARNING,
               "group %s: the agent %s runs release 0.7.0 or older, which cannot share a group "
               "with this release -> events may be repeated, and that agent ignores mutes "
               "(upgrade it)",
               self->group->settings->name, printable_text(name).text);
}

void old_agents_check_announcement(struct group_register *self, const char *name,
                                   const json_t *about)
{
    const char *version = json_string_value(json_object_get(about, "version"));
    if (!json_is_true(json_object_get(about, "agent")) || version == NULL) {
        return;
    }
    if (strverscmp(version, "0.8") < 0) {
        warn_once(self, name);
    }
}

// An agent may send no announcement, but it sends a notice about each event that it publishes.
// Release 0.8.0 sends such notices too, with zero as their first number.
void old_agents_check_message(struct group_register *self, const char *sender,
                              const uint8_t *message, size_t len)
{
    enum { PREFIX_BYTES = 8, NUMBER_BYTES = 8 };
    if (len < PREFIX_BYTES + NUMBER_BYTES || be_load(message + PREFIX_BYTES, NUMBER_BYTES) == 0) {
        return;
    }
    if (memcmp(message, "changes?", PREFIX_BYTES) == 0 ||
        memcmp(message, "changes!", PREFIX_BYTES) == 0) {
        warn_once(self, sender);
    }
}
