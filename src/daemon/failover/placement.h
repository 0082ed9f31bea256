// SPDX-License-Identifier: MIT
// Decides when the steady leader hands over because another member can run the service
// (PROTOCOL.md L10). Reads no clock; times are CLOCK_BOOTTIME.
#ifndef DAEMON_FAILOVER_PLACEMENT_H
#define DAEMON_FAILOVER_PLACEMENT_H

#include <stdbool.h>
#include <stdint.h>

enum { STANDBYS_MAX = 32 };

// Another member that has announced runners.
struct standby {
    char node[65];
    int runners;
    int prefer;
    int64_t backoff_end_ns; // after a failed command, other members come first until then
    int64_t expires_ns;     // when the announcement expires
    int64_t known_ns; // since when the member has had runners; set by placement_update_standby()
    int64_t retry_ns; // the earliest time for another hand-over to the member
};

// All zero at first.
struct placement {
    struct standby standbys[STANDBYS_MAX];
    int runners;  // local runners that are able to run their command
    int expected; // the peak number of local runners, less those that have finished
    int finished; // commands that have exited with status 0 in this leadership term
    int failures; // consecutive leadership terms in which a command has failed
    bool is_leader;
    bool has_failed;        // a command has failed, and no runner has registered since
    bool has_counted;       // `failures` includes this term
    int64_t backoff_end_ns; // of this node
    int64_t serving_ns;     // since when this node has led with all its runners, or 0
    int64_t degraded_ns;    // since when runners have been missing, ignoring short recoveries
};

// Records an announcement. An announcement without runners removes the member.
void placement_update_standby(struct placement *placement, const struct standby *standby,
                              int64_t now_ns);
void placement_forget(struct placement *placement, const char *node);
bool placement_has_standbys(const struct placement *placement, int64_t now_ns);

// Whether that member has announced runners and no backoff.
bool placement_is_able(const struct placement *placement, const char *node, int64_t now_ns);

void placement_set_leader(struct placement *placement, bool is_leader, int64_t now_ns);
void placement_set_runners(struct placement *placement, int runners, int64_t now_ns);

// A runner exits because its command has ended by itself. Call placement_set_runners() next.
void placement_command_ended(struct placement *placement, bool has_failed, int64_t now_ns);

// The member that should get the role now, or NULL.
struct standby *placement_successor(struct placement *placement, int64_t now_ns);

// Whether this node leads with a working runner, and `node` is known to have none.
bool placement_would_strand(const struct placement *placement, const char *node, int64_t now_ns);

// Whether this node, as the leader, should look for a successor again soon.
bool placement_is_unsettled(const struct placement *placement, int64_t now_ns);

// False where taking the role by preemption would stop a service that this node cannot run.
bool placement_may_preempt(const struct placement *placement, int64_t now_ns);

#endif
