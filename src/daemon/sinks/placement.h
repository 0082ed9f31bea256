// SPDX-License-Identifier: MIT
// Decides when the steady leader hands over because another member can run the service
// (PROTOCOL.md L10). Reads no clock; times are CLOCK_BOOTTIME.
#ifndef DAEMON_PLACEMENT_H
#define DAEMON_PLACEMENT_H

#include <stdbool.h>
#include <stdint.h>

enum { STANDBYS_MAX = 32 };

// Another member that has announced runners.
struct standby {
    char node[65];
    int runners;
    int prefer;
    int64_t backoff_end_ns; // its command has failed, so others come first until then
    int64_t expires_ns;     // the announcement is void from then on
    int64_t known_ns;       // since when it has had runners; set by placement_hear()
    int64_t retry_ns;       // a hand-over to it was tried, and is not repeated before then
};

// All zero at first.
struct placement {
    struct standby standbys[STANDBYS_MAX];
    int runners;  // of this node that are able to run their command
    int expected; // the most that this node has had at once, less those that have finished
    int finished; // whose command has ended with status 0 in this term of office
    int failures; // terms of office in a row in which a command has failed
    bool is_leader;
    bool has_failed;        // a command has failed, and no runner has registered since
    bool has_counted;       // this term of office is among `failures`
    int64_t backoff_end_ns; // of this node
    int64_t serving_ns;     // since when this node leads with all its runners; 0: it does not
    int64_t trouble_ns;     // since when it leads without them, short recoveries included
};

// Takes an announcement. One without runners removes the member.
void placement_hear(struct placement *placement, const struct standby *standby, int64_t now_ns);
void placement_forget(struct placement *placement, const char *node);
bool placement_has_standbys(const struct placement *placement, int64_t now_ns);

// Whether that member has announced runners and no back-off.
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
