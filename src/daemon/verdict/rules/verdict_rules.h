// SPDX-License-Identifier: MIT
// Derives the causes of a verdict from what this node knows about a group. Pure.
#ifndef DAEMON_VERDICT_RULES_VERDICT_RULES_H
#define DAEMON_VERDICT_RULES_VERDICT_RULES_H

#include "fitness.h"

struct link_facts {
    const char *url;
    const char *error; // NULL: the link is up
    int64_t lag_ns;    // how much older its last packet is than that of the best link
};

enum { FACTS_LINKS_MAX = 4 };

enum duty { DUTY_LEAD, DUTY_TAKE_OVER };

struct facts {
    int64_t now_ns;
    const char *leader;             // the steady leader; NULL: none
    char waits_for[SENTENCE_BYTES]; // why a strict group cannot elect one; "": unknown
    bool has_turn_holder;
    bool is_minimal;
    bool is_station, is_quiet;
    bool misses_beacons; // only a station does
    bool stands_in;      // this station holds the turn
    bool leads_by_votes; // this node leads under voting, which needs no link
    bool is_voting;      // the group has the setting `voters`
    bool is_disabled;    // by `actorctl disable`
    int failing_check;   // the number of one of this node's health checks; 0: all pass
    bool is_check_optional;
    bool has_local_broker, has_remote_members;
    bool shares_name;             // a process of another group has this node's name on the broker
    int voters, reachable_voters; // 0 outside of strict groups
    int64_t quiet_ns;             // members send at least once in this time
    int silent_peers;             // listed peers of the transports, which know them only by address
    int excused_strangers;        // muted members that are offline, and that `members` lacks
    int link_count, member_count;
    struct link_facts links[FACTS_LINKS_MAX];
    struct verdict_member *members; // the first is this node
    struct causes reported;         // causes that other parts have found, and that need no rule
    // Set by the layer of service failover:
    bool has_service;
    bool is_service_up; // it is known to run on the leader, and is not starting
    // Replaces member_fitness() for the member at that index.
    struct fitness (*judge)(const void *context, int member, enum duty duty);
    const void *judge_context;
};

// Overwrites `causes`.
void verdict_assess(const struct facts *facts, struct causes *causes);

// Whether this node can say anything about the other members.
bool verdict_knows_members(const struct facts *facts);

// Whether this node may be in a minority, which cannot know what the majority does.
bool verdict_may_be_outvoted(const struct facts *facts);

struct fitness verdict_fitness(const struct facts *facts, const struct verdict_member *member,
                               enum duty duty);

int verdict_count_standbys(const struct facts *facts);

// Describes a group for which no cause counts.
void verdict_summarize(const struct facts *facts, char sentence[SENTENCE_BYTES]);

#endif
