// SPDX-License-Identifier: MIT
// Follows a group's register, and keeps a record of each name that is missing or has lately
// changed. All receivers of the group share the records.
#ifndef DAEMON_ALERTS_ALERT_NAMES_H
#define DAEMON_ALERTS_ALERT_NAMES_H

#include "daemon/register/register_query.h"
#include "presence/alerts/alert_news.h"
#include "presence/alerts/blind_order.h"

// A receiver's view of the records, whose `reported` has the capacity of the table.
struct alert_follower {
    struct alert_follower *next;
    struct alert_knowledge knowledge;
};

struct alert_names {
    struct alert_name *records;
    uint32_t count, capacity;
    uint32_t *slots; // twice the capacity; a record's index plus 1, by its key
    uint64_t seed;
    struct alert_follower *followers;
    struct alert_sites sites;               // for alert_nodes.h
    struct alert_site_effects site_effects; // of its last step

    // The results of the last survey:
    struct alert_set missing;
    struct blind_order blind_order;
    uint32_t station_agents; // see struct alert_facts for these three
    bool sees_station_agent, has_pending_leave;
    bool is_current;    // the records were brought up to date
    bool is_incomplete; // memory for a record was lacking
    int64_t review_ns;  // when the unheard may change without a new revision of the register
    int64_t muted_ns;   // the beginning of the oldest mute without an end, or ALERT_NEVER
};

// A random `seed` keeps senders from choosing names that share a slot.
void alert_names_init(struct alert_names *names, uint64_t seed);
void alert_names_free(struct alert_names *names);

// Returns false if out of memory. The follower must be zeroed.
bool alert_names_attach(struct alert_names *names, struct alert_follower *follower);
void alert_names_detach(struct alert_names *names, struct alert_follower *follower);

// These return NULL if there is no record, or no memory for one. A record is valid until the next
// addition or survey.
struct alert_name *alert_names_find(const struct alert_names *names, const struct name_view *view);
struct alert_name *alert_names_add(struct alert_names *names, const char *name);

// Whether some receiver misses the name.
bool alert_names_is_reported(const struct alert_names *names, const struct alert_name *record);

// Whether only `leave-after` keeps the name from leaving.
bool alert_is_leave_pending(const struct name_view *view);

struct alert_survey {
    const struct agent_group *group;
    const char *self;
    const struct alert_times *times;
    int64_t now_ms;         // the wall clock at `times->now_ns`
    int64_t covered_ns;     // the earliest of all receivers
    int64_t leave_after_ns; // this agent's setting
    bool is_caught_up;      // otherwise the records stay as they are
};

// Converts a time of the wall clock. One in the future is taken as the present.
int64_t alert_monotonic_ns(const struct alert_survey *survey, int64_t wall_ms);

// Walks the register once.
void alert_names_survey(struct alert_names *names, const struct alert_survey *survey);

#endif
