// SPDX-License-Identifier: MIT
// What each watch has done since the agent's start, for its warnings and for
// `actorctl stations --watches`.
#ifndef DAEMON_DEVICES_WATCH_TALLY_H
#define DAEMON_DEVICES_WATCH_TALLY_H

#include "daemon/base/log.h"
#include "daemon/config/diagnostics.h"
#include "daemon/devices/rules/watch_spec.h"
#include "presence/register.h"

// Initialize with zeros. An array of them is parallel to the group's watches.
struct watch_tally {
    uint64_t messages, misunderstood;
    bool has_found_name;
    struct printable topic, payload; // of the last message that was not understood
    struct log_failure log;
};

// `payload` is NULL if it was too large.
void watch_tally_misunderstood(struct watch_tally *tally, const char *topic, const char *payload,
                               size_t len);

// Warns if the group has `auto`, and no family has found a device.
void watch_tally_warn_empty(const struct watch_tally *tallies, const struct watches *watches,
                            const char *group);

// Warns of each section that has had no message.
void watch_tally_warn_idle(const struct watch_tally *tallies, const struct watches *watches,
                           const char *group);

// Returns the array of doc/api.md. `granted` has a bit for each watch that is subscribed.
struct json_t *watch_tally_list(const struct watch_tally *tallies, const struct watches *watches,
                                uint64_t granted, const struct name_register *names);

#endif
