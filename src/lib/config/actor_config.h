// SPDX-License-Identifier: MIT
// The configuration of an actor, filled by the public setters.
#ifndef LIB_CONFIG_ACTOR_CONFIG_H
#define LIB_CONFIG_ACTOR_CONFIG_H

#include "asyncactor/presence.h"
#include "core/engine.h"
#include "link_config.h"
#include "voting_config.h"

// The settings for joining a group. Only the public setters change them. A call that rejects the
// configuration stores its message in `errors`.
struct actor_config {
    char group[NAME_MAX_BYTES + 1];
    struct params params;
    bool locked, enabled, raw, recorded;
    int64_t settle_ns; // how long membership must be stable; 0: derived from `params`
    int64_t lease_ns;  // a duration, or ACTOR_LEASE_LONGEST or ACTOR_LEASE_SHORTEST
    bool is_lease_set; // otherwise config_requested_lease() gives the default
    struct preference preference;
    bool is_never_set; // otherwise a minimal link implies `never`
    bool is_confirmed;
    int64_t drain_ns, leave_after_ns;
    int64_t ask_after_ns; // 0: the default for the link; NEVER: silence alone is no reason
    enum takeover takeover;
    struct voters voters;
    struct transport_settings *witness; // owned; NULL: not set
    actor_late_left_fn *on_late_left;
    void *late_left_context;
    actor_told_fn *on_told;
    void *told_context;
    actor_event_fn *on_final_leave;
    void *final_leave_context;
    size_t value_len;
    uint8_t value[VALUE_MAX_BYTES];
    struct config_errors errors;
};

// Returns the requested lease, or the default for the link, which may be NULL. params_lease_ns()
// turns the result into a duration.
int64_t config_requested_lease(const struct actor_config *config,
                               const struct actor_link_config *link);

#endif
