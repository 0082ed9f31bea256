// SPDX-License-Identifier: MIT
// The runners (`actorctl run`, `unit` or `vip`) that have registered with one agent, and the
// deadlines by which they must start and stop their commands (rules L7, L10). Reads no clock.
#ifndef SERVICE_RULES_RUNNER_TABLE_H
#define SERVICE_RULES_RUNNER_TABLE_H

#include "condition.h"

#define PLACEMENT_NEVER INT64_MAX

enum { RUNNERS_MAX = 128, RUNNER_ID_MAX = 32, RUNNER_NAME_MAX = 64 };

// The state of a group in this agent, at the time of a decision.
struct group_view {
    const char *name;
    const char *node; // this node's name
    int64_t now_ns, gap_ns, cycle_ns;
    int64_t election_ns;   // the election timeout of a strict group; otherwise 0
    int64_t start_wait_ns; // under voting, how long a new agent cannot lead (rule U2); otherwise 0
    bool is_stop_limited;  // the agent's whole stop must fit into LEASE_STOP_MAX_NS
    bool is_steady;        // this node is the steady leader
    bool is_enabled;       // this node is neither disabled nor unhealthy
    bool may_lead;         // this node is connected, and not configured never to lead
    bool retains_lease;    // a runner or hook depends on the role
    bool is_pinned;        // the service is stopped or paused, so no other host would take the role
    bool is_drilling;      // preemption would undo the moves of a drill
    int prefer;
    int optional_failures; // optional health checks that fail; -1: one has no result yet
    int64_t preempt_delay_ns;
    int64_t hooks_stop_ns;      // how long the hooks may take to stop the service
    const char *leader;         // the steady leader's name, or ""
    struct condition condition; // of this node
    int64_t generation;         // changes when `actorctl serve` restarts or reloads
    uint64_t cause;             // a hash of that; 0: there is nothing to announce
};

enum runner_report {
    RUNNER_ADDING,  // like the next, for an address that is not there yet
    RUNNER_STARTED, // the runner has learned that this node leads, and starts its command
    RUNNER_STOPPED, // the runner has learned that the leadership ended, and its command is dead
    // With the following reports the runner itself exits, and its command is dead.
    RUNNER_LEFT,     // the runner was asked to stop
    RUNNER_FINISHED, // the command has ended by itself with status 0
    RUNNER_FAILED    // the command has ended by itself with an error or a signal
};

enum runner_order {
    RUNNER_UNORDERED, // it knows no `hold` event, but addresses wait for its stop
    RUNNER_SERVICE,
    RUNNER_ADDRESS // it starts before the others, and stops after them
};

// An entry refers to its group by name, because a reload may leave and rejoin the group.
struct runner_entry {
    char id[RUNNER_ID_MAX + 1];     // "": unused entry; unchanged when the runner reconnects
    char name[RUNNER_NAME_MAX + 1]; // UTF-8; "": none
    char group[65];
    int64_t grace_ns;  // time for the command to stop; negative: the default
    bool is_once;      // `actorctl run --no-wait`, which is no part of the service (cron.h)
    bool is_prompt;    // it reports its start within one gap instead of two
    bool is_confined;  // nothing of its command acts while its processes are frozen
    bool takes_orders; // it knows the events `pause` and `restart`
    bool is_server;    // it is `actorctl serve`, which reports its resources
    enum runner_order order;
    void *connection; // opaque; NULL: disconnected, but the command may run until `expires_ns`
    int64_t expires_ns;
    int64_t probe;         // the last `probe` event that it was sent
    bool is_held;          // the last `hold` event that it was sent
    bool is_paused;        // the last `pause` event that it was sent
    bool is_restarting;    // it was sent `restart`, and has not reported the stop
    bool is_engaged;       // the runner was told that this node leads; its command may be running
    bool has_started;      // the runner has reported that it started its command
    bool is_adding;        // but not that its address is there
    bool awaits_renewal;   // it has reported a stop, and the lease has not been renewed since
    bool is_unresponsive;  // the runner did not report the start of its command in time
    bool is_stalled;       // it has long read no events
    bool is_inert;         // it has stalled, and nothing of its command can act
    int64_t unread_ns;     // since when it has had unread events; 0: it has none
    int64_t confirm_by_ns; // deadline for reporting the command's start; 0: none is expected
    int64_t stop_by_ns;    // deadline for the command to stop after the leadership ends
};

// Zero-initialize before use.
struct runner_table {
    struct runner_entry list[RUNNERS_MAX];
    int used; // no entry at or after this index has ever been used
};

// Returns the index of the group's first runner after index `after` (-1 to begin), or -1.
int runner_table_next(const struct runner_table *table, const char *group, int after);

// Registers a runner with the members of `runner` up to `connection`, except `group`.
// A known ID is a runner that has reconnected. Returns the index, or -1 if the table is
// full.
int runner_table_add(struct runner_table *table, const struct group_view *group,
                     const struct runner_entry *runner);

// Records that the runner's connection has closed. `group` is NULL if the agent has left the group.
void runner_table_disconnect(struct runner_entry *runner, const struct group_view *group);

// Returns the group's runner with this ID, or NULL.
struct runner_entry *runner_table_find(struct runner_table *table, const char *group,
                                       const char *id);

// Records a report. Returns whether it is a command's outcome, which the placer must be given.
bool runner_table_report(struct runner_entry *runner, const struct group_view *group,
                         enum runner_report report);

// Updates the stop deadlines when this node gains, renews or loses the role. `until_ns` is the end
// of its last lease.
void runner_table_follow_role(struct runner_table *table, const struct group_view *group,
                              int64_t until_ns);

// Records whether a connected runner has events that it has not read. Call before sending it an
// event of the group, and before each review. Just after an event every runner has something to
// read, so call then only if `unread_ns` is set. `is_inert` matters only if it has stalled.
// `retained_ns` is the end of a retained lease that is about to be sent, or 0.
void runner_table_probe(struct runner_entry *runner, const struct group_view *group,
                        bool has_unread, bool is_inert, int64_t retained_ns);

// Removes the runners that have stayed disconnected, and marks those that have not started their
// commands in time, also in `unresponsive`. Returns the time of the next check.
int64_t runner_table_expire(struct runner_table *table, const struct group_view *group,
                            bool unresponsive[RUNNERS_MAX]);

// A stalled runner whose command may be active counts as able, so that the role stays.
bool runner_table_is_able(const struct runner_entry *runner);

// Returns how many of the group's runners are able to run their command. A disconnected one counts
// until its entry expires, but only up to `before`, the previous result: a new process replaces it.
int runner_table_count(const struct runner_table *table, const char *group, int before);

// Counts the connected runners that belong to the group's service.
struct runner_summary {
    int count, servers;
    int running;  // they have started their commands, and are not restarting them
    int outdated; // they take no orders
};
struct runner_summary runner_table_summarize(const struct runner_table *table, const char *group);

// Returns the deadline to send to a runner while the lease is retained until `until_ns`, or 0 if
// the runner needs none. The agent does not wait beyond the runner's grace period.
int64_t runner_table_stop_ns(const struct runner_entry *runner, int64_t until_ns);

// Returns until when a command of the group may be running after the role has ended, or 0.
int64_t runner_table_busy_until_ns(const struct runner_table *table, const char *group);

#endif
