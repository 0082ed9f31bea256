// SPDX-License-Identifier: MIT
// The times of rule H6 that follow from the settings alone: the default of `ask-after` for each
// kind of link, and how soon a dead member leaves.
#ifndef CORE_MEMBERSHIP_SILENCE_TIMES_H
#define CORE_MEMBERSHIP_SILENCE_TIMES_H

#include "core/engine.h"

// With a tenth of all packets lost, one question in five gets no response. Twelve in a row then
// fail about once in 500 million attempts.
enum { SILENCE_QUESTIONS = 12 };

// What a link contributes to membership. With several transports, a flag is set if any has it.
struct link_kind {
    bool has_broker;
    bool misses_crashes, lacks_presence; // as in struct engine_config
    bool is_encrypted;
    bool saves_traffic; // the profile is `minimal` or `metered`
    int64_t keepalive_ns;
};

// `wanted_ns` is the setting `ask-after`: 0 for the default, or NEVER.
struct ask_policy silence_policy(const struct link_kind *link, int64_t wanted_ns);

// Returns the silence after which a member of a group of `members` is asked, or NEVER.
int64_t silence_ask_after_ns(const struct ask_policy *policy, const struct params *params,
                             uint32_t members);

// Returns the time between two questions. `keepalive_ns` is 0 unless the link has a broker.
int64_t silence_round_ns(const struct params *params, int64_t keepalive_ns);

// How soon a dead member that could respond leaves at the latest, or NEVER.
struct leave_times {
    int64_t ask_after_ns; // NEVER also if heartbeats are more frequent (rule H5)
    int64_t crash_ns, power_loss_ns;
    int64_t unreported_ns; // no transport reports the death
};

// `lease_ns` is the steady leader's lease, or 0 if the group may have no such leader.
struct leave_times silence_leave_times(const struct link_kind *link, int64_t wanted_ns,
                                       const struct params *params, int64_t lease_ns,
                                       uint32_t members);

#endif
