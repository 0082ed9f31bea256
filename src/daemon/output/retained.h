// SPDX-License-Identifier: MIT
// The retained MQTT topics of a group, which give new subscribers the current state: the turn
// holder, the steady leader and the member list. Each message includes its expiry time, because the
// publisher may die.
#ifndef DAEMON_OUTPUT_RETAINED_H
#define DAEMON_OUTPUT_RETAINED_H

#include "asyncactor/actor.h"

enum { TOPIC_MAX = 320 };

struct json_t;

struct retained_now {
    int64_t time_ms; // CLOCK_REALTIME
    int64_t mono_ns; // CLOCK_BOOTTIME
};

struct retained_topics {
    struct actor_link *link;
    int64_t cycle_ns, gap_ns; // the group's cycle and gap
    int64_t drain_ns;         // --drain: how long a new member list may wait to take effect
    int64_t leads_since_ms;   // when this node became the turn holder; 0: it is not
    int64_t leads_until_ns;
    int64_t repeat_ns; // a later `until` of the same turn is not published before this time
    int64_t renew_ns;  // when retained_renew() is due; INT64_MAX: never
    uint64_t slot;
    int64_t steady_since_ms; // when this node became the steady leader; 0: it is not
    struct json_t *roster;   // the member list in force; NULL while it is changing
    int64_t view;            // of the last list that this node knows
    int64_t roster_ns;       // when retained_keep_roster() is due
    char leader_topic[TOPIC_MAX];
    char roster_topic[TOPIC_MAX];
    char steady_topic[TOPIC_MAX];
    char shards_topic[TOPIC_MAX];
    int64_t shards_due_ns; // when this node's shards are published again
    bool has_shards;       // the topic lists some
};

void retained_init(struct retained_topics *topics, struct actor_link *link, const char *group,
                   int64_t drain_ns);
// Frees the stored member list, which is the only allocation in `topics`.
void retained_forget_roster(struct retained_topics *topics);

// Returns the earliest time to publish again a message of `now_ns` that is valid until `until_ns`.
// This limits the rate of a topic, whatever the rate of heartbeats is.
int64_t retained_repeat_time(int64_t now_ns, int64_t until_ns);

// Publishes the state that an event changes, and renews state that would expire.
void retained_event(struct retained_topics *topics, const struct actor_event *event);

// Publishes this node's shards after a change, and once in a cycle.
void retained_shards(struct retained_topics *topics, const struct actor *actor,
                     const struct actor_event *event);

// Republishes the message that names this node as the turn holder, before the broker expires it.
void retained_renew(struct retained_topics *topics, struct retained_now now);

// Publishes the member list outside this node's turn. One agent of the group does that, because a
// turn holder that is a library program publishes no topics.
void retained_keep_roster(struct retained_topics *topics, const struct actor *actor,
                          struct retained_now now);

// retained_clear_leader() clears the topic that names the turn holder. retained_clear() clears both
// leader topics and the member list, for an empty group.
void retained_clear_leader(struct retained_topics *topics);
void retained_clear(struct retained_topics *topics);

// Call when this node leaves the group. Stops republishing, and clears the steady leader's topic if
// it names this node.
void retained_leave(struct retained_topics *topics);

#endif
