// SPDX-License-Identifier: MIT
// Collects the facts for verdict_rules.h from the library and the agent's other modules.
#ifndef DAEMON_VERDICT_VERDICT_FACTS_H
#define DAEMON_VERDICT_VERDICT_FACTS_H

#include "base/util/recurrence.h"
#include "daemon/agent/module.h"
#include "daemon/verdict/rules/verdict_rules.h"

enum { ABSENT_MAX = 32, OBSERVERS_MAX = 128, DROP_REASONS_MAX = 32, HOSTS_MAX = 512 + ABSENT_MAX };

// What the facts of a group need to know about the past. Zero-initialize, and set the first two
// members.
struct recollection {
    int64_t joined_ns;
    struct json_t *addresses; // an object with the IP address of each present member
    bool has_service;         // at the last assessment
    bool misses_beacons;
    int absent_count;
    struct absent_member {
        char name[65];
        enum host_presence presence;
        bool had_service, was_observer;
        int64_t since_ns;
    } absent[ABSENT_MAX]; // the oldest first
    // The hashed names of the members that are no standbys, which a `leave` does not say.
    int observer_count;
    uint32_t observers[OBSERVERS_MAX];
    struct {
        uint64_t count;
        struct recurrence recurrence;
    } drops[DROP_REASONS_MAX];
};

void recollection_event(struct recollection *past, const struct actor_event *event);

// Follows the counters of dropped messages, and forgets members after the time of --forget.
void recollection_update(struct recollection *past, const struct agent_group *group,
                         int64_t now_ns);

// The findings of the transports, which hold for all groups.
struct link_findings {
    struct causes causes;
    int silent_peers;
    bool has_local_broker, shares_name;
    const char *own_ip; // set by the caller
};
void facts_diagnose(struct actor_link *link, struct link_findings *findings);

// The facts of one group, with the memory that they point to.
struct collected_facts {
    struct facts facts;
    const struct agent_group *group;
    int64_t received_ns[FACTS_LINKS_MAX];
    struct verdict_member members[HOSTS_MAX];
};

// Whether a stop or a pause causes the voters' weakness with this code.
bool facts_mode_explains(const struct agent_group *group, const char *weakness);

// The result is valid until the loop runs again.
void facts_collect(struct collected_facts *collected, const struct agent_group *group,
                   const struct recollection *past, const struct link_findings *findings);

#endif
