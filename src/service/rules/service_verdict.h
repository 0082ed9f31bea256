// SPDX-License-Identifier: MIT
// The service's part of the verdict: its causes, and which hosts count as standbys. Pure.
#ifndef SERVICE_RULES_SERVICE_VERDICT_H
#define SERVICE_RULES_SERVICE_VERDICT_H

#include "daemon/verdict/rules/verdict_rules.h"
#include "phase.h"

struct service_facts {
    int preempts_below;                 // with `preempt`, this node's priority; otherwise 0
    enum hindrance withheld;            // why it would not preempt now
    bool is_preemption_delayed;         // it has a `preempt-delay`
    bool is_unstable;                   // see failure_series.h
    int shards, shard_members;          // the count, and the hosts that are ready for them
    char vacant_shard[SENTENCE_BYTES];  // lists the shards without an owner
    char failing_shard[SENTENCE_BYTES]; // lists those whose command keeps failing
    const char *shard_obstacle;         // why this host cannot run its declared shards; or NULL
    bool has_left_shards;               // this node's layout, if any, is that of a former runner
    char other_layout[65];              // a member with other shards than this node; "": none
    struct host_record *hosts;          // one for each member of `group`
    const char *compared[CONDITION_DIGESTS_MAX]; // what each of this node's digests stands for
    // Set by service_verdict_apply():
    const struct facts *group;
    int runners;                      // how many a host needs; 0: the group has no service
    const struct host_record *leader; // NULL: none
    struct service_status status;     // on the leader
    bool is_running;                  // the leader has all runners, and does not keep failing
};

// Call once, before verdict_assess(). Overwrites the group's members from the hosts, and adds the
// service's causes. `group` then refers to `service`.
void service_verdict_apply(struct service_facts *service, struct facts *group);

// Returns this host's defects (enum latent_defect) among the causes that its modules have added.
int service_verdict_latent(const struct causes *causes);

// Like verdict_summarize(), with what the service adds.
void service_verdict_summarize(const struct service_facts *service, char sentence[SENTENCE_BYTES]);

// Appends the reason that stands for a hindrance of the host. `leader` may be NULL.
void verdict_explain(const struct host_record *host, enum hindrance hindrance,
                     const struct host_record *leader, char reason[SENTENCE_BYTES]);

// Whether both that host and this node have announced digests.
bool verdict_is_compared(const struct service_facts *service, const struct host_record *host);

// Zero-initialize before use.
struct runner_inquiry {
    bool has_asked_all; // clear this when the link returns
    int64_t ask_ns;     // the earliest time of the next request
};

// Returns the host that should announce its runners again, "" for all hosts, or NULL.
const char *service_verdict_inquire(struct runner_inquiry *inquiry,
                                    const struct service_facts *service,
                                    const struct verdict *verdict, bool is_leader);

#endif
