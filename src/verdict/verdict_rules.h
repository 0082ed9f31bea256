// SPDX-License-Identifier: MIT
// Derives the causes of a verdict from what this node knows about a group. Pure.
#ifndef VERDICT_VERDICT_RULES_H
#define VERDICT_VERDICT_RULES_H

#include "service/rules/phase.h"
#include "verdict.h"

struct link_facts {
    const char *url;
    const char *error; // NULL: the link is up
    int64_t lag_ns;    // how much older its last packet is than that of the best link
};

enum { FACTS_LINKS_MAX = 4 };

struct facts {
    int64_t now_ns;
    const char *leader;             // the steady leader; NULL: none
    char waits_for[SENTENCE_BYTES]; // why a strict group cannot elect one; "": unknown
    bool has_turn_holder;
    bool is_minimal;
    bool is_station;
    bool misses_beacons; // only a station does
    bool stands_in;      // this station holds the turn
    bool leads_by_votes; // this node leads under voting, which needs no link
    bool is_voting;      // the group has the setting `voters`
    bool is_disabled;    // by `actorctl disable`
    int failing_check;   // the number of one of this node's health checks; 0: all pass
    bool is_check_optional;
    int preempts_below;         // with `preempt`, this node's priority; otherwise 0
    enum hindrance withheld;    // why it would not preempt now
    bool is_preemption_delayed; // it has a `preempt-delay`
    bool has_local_broker, has_remote_members;
    int shards, shard_members;          // the count, and the hosts that are ready for them
    char vacant_shard[SENTENCE_BYTES];  // lists the shards without an owner
    char failing_shard[SENTENCE_BYTES]; // lists those whose command keeps failing
    const char *shard_obstacle;         // why this host cannot run its declared shards; or NULL
    bool has_left_shards;               // this node's layout, if any, is that of a former runner
    char other_layout[65];              // a member with other shards than this node; "": none
    int voters, reachable_voters;       // 0 outside of strict groups
    int64_t quiet_ns;                   // members send at least once in this time
    int silent_peers; // listed peers of the transports, which know them only by address
    int link_count, host_count;
    struct link_facts links[FACTS_LINKS_MAX];
    struct host_record *hosts;                   // the first is this node
    const char *compared[CONDITION_DIGESTS_MAX]; // what each of this node's digests stands for
    struct causes reported; // causes that other parts have found, and that need no rule
};

// Overwrites `causes`.
void verdict_assess(const struct facts *facts, struct causes *causes);

// What the hosts' facts say about the service.
struct service_facts {
    int runners;                      // how many a host needs; 0: the group has no service
    const struct host_record *leader; // NULL: none
    struct service_status status;     // on the leader
    bool is_running;                  // the leader has all runners, and does not keep failing
    int64_t now_ns;
};
struct service_facts verdict_service(const struct facts *facts);

// Appends the reason that stands for a hindrance of the host. `leader` may be NULL.
void verdict_explain(const struct host_record *host, enum hindrance hindrance,
                     const struct host_record *leader, char reason[SENTENCE_BYTES]);

// Returns whether the host could lead and run the service. Otherwise writes the reason.
bool verdict_is_able(const struct service_facts *service, const struct host_record *host,
                     char reason[SENTENCE_BYTES]);

// Whether both that host and this node have announced digests.
bool verdict_is_compared(const struct facts *facts, const struct host_record *host);

// Describes a group for which no cause counts.
void verdict_summarize(const struct facts *facts, char sentence[SENTENCE_BYTES]);

#endif
