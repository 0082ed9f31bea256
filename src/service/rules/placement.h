// SPDX-License-Identifier: MIT
// The choice of the member to which the steady leader should
// hand its role (rule L10). A "runner" is a process such as `actorctl run`, which runs a
// command while its node leads. Reads no clock.
#ifndef SERVICE_RULES_PLACEMENT_H
#define SERVICE_RULES_PLACEMENT_H

#include "base/util/time_units.h"
#include "failure_series.h"
#include "host_table.h"

// A leader waits this long before it hands over to a member that has just gained a runner that the
// leader has never had. Runners are often started on all hosts at once, so the leader's own may be
// about to register.
#define RUNNER_START_NS (2 * NS_PER_S)

// Why the leader hands its role over.
enum motive {
    MOTIVE_NONE,
    MOTIVE_DEPARTURE,
    MOTIVE_RUNNERS,
    MOTIVE_BACKOFF,
    MOTIVE_NOT_READY,
    MOTIVE_OPTIONAL_CHECKS,
};

struct placement {
    struct host_table hosts;
    struct host_record *self;
    int expected; // the most runners that this node has had, minus commands that have finished
    int others;   // the most runners of a member at the last announcement, even if it has left
    int finished; // commands that have exited with status 0 in this leadership term
    int failures; // consecutive leadership terms in which a command has failed
    bool is_leader;
    bool is_departing;    // the agent is stopping, so any member with a runner is better
    bool is_broken;       // a command has failed in this term, and no runner has registered since
    bool has_counted;     // `failures` already counts the current leadership term
    bool has_run;         // the service has been up for 10 s since it was last started here
    bool was_interrupted; // the last start ended early, and the service has not run for 10 s since
    bool is_restored;     // the last failure is a failed start from before this agent began
    bool is_retried;      // its runner tries again by itself, so no failure is a failed start
    bool is_ranked;       // the members have had the time to report their optional checks
    int64_t serving_ns;   // since when this node has led and run all its commands, or 0
    int64_t up_ns;        // since when all resources have run too, or 0
    int64_t passing_ns;   // this node was elected although it is not ready, and passes the role on
                          // until then
    int64_t degraded_ns;  // since when some commands cannot run here, ignoring short recoveries
    struct failure_series series; // of all hosts, without their failed starts
};

#define FOR_MEMBERS(member, placement)        \
    FOR_RECORDS (member, &(placement)->hosts) \
        if ((member)->is_placed)

// Returns the record of another member, or NULL.
struct host_record *placement_find(const struct placement *placement, const char *node);

// Like placement_find(), but adds a missing record. In a full table it replaces that of the worst
// successor.
struct host_record *placement_add(struct placement *placement, const char *node, int64_t now_ns);
void placement_forget(struct placement *placement, const char *node);

// Whether the table may have dropped the announcement of an able member.
bool placement_is_full(const struct placement *placement);

// Returns the most runners that another member has.
int placement_most_runners(const struct placement *placement, int64_t now_ns);

void placement_set_leader(struct placement *placement, bool is_leader, int64_t now_ns);
void placement_set_runners(struct placement *placement, int runners, int64_t now_ns);

// Records that a runner is exiting because its command has ended by itself. Call
// placement_set_runners() next.
void placement_command_ended(struct placement *placement, bool has_failed, bool is_external,
                             int64_t now_ns);

// A failed start outlasts the agent, because a reboot repairs nothing. The driver stores the result
// of the first function, and if that was true calls the second after its next start.
bool placement_has_failed_start(const struct placement *placement);
void placement_restore_failed_start(struct placement *placement);

// Forgets the failures and the backoff of this node.
void placement_forgive(struct placement *placement);

struct choice {
    struct host_record *successor; // NULL: none
    enum motive motive;
    const struct host_record *second; // the next best; NULL: none
};

// Returns the member to which this node should hand the role now.
struct choice placement_choose(struct placement *placement, int64_t now_ns);

// Returns why a requested hand-over to `node` is refused, or HINDRANCE_NONE. "" stands for a node
// without runners.
enum hindrance placement_refusal(const struct placement *placement, const char *node,
                                 int64_t now_ns);

// For a requested hand-over that names no successor: returns the best member that is not refused,
// or NULL. `tried` begins as 0, and records the members that were returned.
const char *placement_next_substitute(const struct placement *placement, uint64_t *tried,
                                      int64_t now_ns);

// Whether this node leads but is not running the service properly, while another member could. The
// caller should then call placement_choose() again soon.
bool placement_is_unsettled(const struct placement *placement, int64_t now_ns);

// Whether this node leads without running the service that other hosts, which it may no longer
// reach, could run (rule U5).
bool placement_should_give_way(const struct placement *placement);

// Returns why this node must not take the role from a leader with a lower priority, or
// HINDRANCE_NONE.
enum hindrance placement_withheld_preemption(const struct placement *placement, int64_t now_ns);

#endif
