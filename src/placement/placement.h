// SPDX-License-Identifier: MIT
// Decides when the steady leader should hand the leadership to another member that is better able
// to run the service (PROTOCOL.md L10). A "runner" is an `actorctl run` process, which runs a
// command while its node leads. Reads no clock; times are CLOCK_BOOTTIME.
#ifndef PLACEMENT_PLACEMENT_H
#define PLACEMENT_PLACEMENT_H

#include "util/time_units.h"

#include <stdbool.h>
#include <stdint.h>

enum { STANDBYS_MAX = 32 };

// A leader waits this long before it hands over to a member that has just gained a runner that the
// leader has never had. Runners are often started on all hosts at once, so the leader's own may be
// about to register.
#define RUNNER_START_NS (2 * NS_PER_S)

// Another member that has reported waiting `actorctl run` processes, and so could take over the
// service.
struct standby {
    char node[65];
    int runners;
    int prefer;
    int64_t backoff_end_ns; // the member's command has failed: others are preferred until then
    int64_t expires_ns;     // when this entry expires, unless the member reports again
    int64_t known_ns;       // when the member first reported that it can run the service
    int64_t new_until_ns;   // the member has just connected, and may be unable to lead until then
    int64_t raised_ns;      // when `runners` last grew
    bool is_settled;        // the member says that this was at least RUNNER_START_NS ago
    bool is_absent;         // see placement_mark_absent()
    int64_t retry_ns;       // the earliest time to offer this member the leadership again
};

// The `actorctl run` processes ("runners") of this node and of the other members, from which the
// best leader is chosen. Zero-initialize before use.
struct placement {
    struct standby standbys[STANDBYS_MAX];
    int runners;  // local `actorctl run` processes that are able to run their command
    int expected; // the highest value of `runners` so far, minus commands that have finished
    int finished; // commands that have exited with status 0 in this leadership term
    int failures; // consecutive leadership terms in which a command has failed
    bool is_leader;
    bool is_departing;      // the agent is stopping, so any member with a runner is better
    bool has_failed;        // a command has failed, and no `actorctl run` has registered since
    bool has_counted;       // `failures` already counts the current leadership term
    int64_t backoff_end_ns; // this node's command has failed: others are preferred until then
    int64_t serving_ns;     // since when this node has led and run all its commands, or 0
    int64_t degraded_ns;    // since when some commands cannot run here, ignoring short recoveries
};

// Records how many `actorctl run` processes another member has reported. A count of 0 removes the
// member.
void placement_update_standby(struct placement *placement, const struct standby *standby,
                              int64_t now_ns);
void placement_forget(struct placement *placement, const char *node);

// Keeps a member that has left the transport as the last choice. When it returns, its agent may be
// a new one, so placement_mark_present() forgets it unless it has reported again.
void placement_mark_absent(struct placement *placement, const char *node);
void placement_mark_present(struct placement *placement, const char *node, int64_t now_ns);

bool placement_has_standbys(const struct placement *placement, int64_t now_ns);

// Whether `node` can run the service: it has reported an `actorctl run` process, and is not in the
// backoff period after a failed command.
bool placement_is_able(const struct placement *placement, const char *node, int64_t now_ns);

void placement_set_leader(struct placement *placement, bool is_leader, int64_t now_ns);
void placement_set_runners(struct placement *placement, int runners, int64_t now_ns);

// Records that an `actorctl run` process is exiting because its command has ended by itself. Call
// placement_set_runners() next.
void placement_command_ended(struct placement *placement, bool has_failed, int64_t now_ns);

// Records that the agent is stopping.
void placement_depart(struct placement *placement);

// Returns the member to which this node should hand the leadership now, or NULL.
struct standby *placement_successor(struct placement *placement, int64_t now_ns);

// Keeps placement_successor() from returning `node` before `retry_ns`.
void placement_defer(struct placement *placement, const char *node, int64_t retry_ns);
void placement_end_deferrals(struct placement *placement);

// Whether handing the leadership to `node` would stop some of the service: this node leads and runs
// it, and `node` is known to have fewer runners. "" stands for a node without runners.
bool placement_would_strand(const struct placement *placement, const char *node, int64_t now_ns);

// For a hand-over that names no successor: returns the best member that can run everything that
// runs here, or NULL. `tried` begins as 0, and records the members that were returned.
const char *placement_next_substitute(const struct placement *placement, uint32_t *tried,
                                      int64_t now_ns);

// Whether this node leads but is not running the service properly, while another member could. The
// caller should then call placement_successor() again soon.
bool placement_is_unsettled(const struct placement *placement, int64_t now_ns);

// Whether this node may take the leadership from a lower-priority leader. False if that could stop
// the service: a command has failed here, or this node lacks an `actorctl run` process that another
// member has.
bool placement_may_preempt(const struct placement *placement, int64_t now_ns);

#endif
