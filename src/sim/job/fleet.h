// SPDX-License-Identifier: MIT
// A simulated fleet: hosts that each have an agent, a runner (`actorctl run`), its command (the
// job) and a service manager that restarts them. The agents run the real placer, and the runners
// the real decisions of ctl/run/. An election model connects the agents.
#ifndef SIM_JOB_FLEET_H
#define SIM_JOB_FLEET_H

#include "job_election.h"
#include "service/rules/operation.h"
#include "sim/world/prng.h"

#include <stdio.h>

enum { NO_HOST = -1 };

// The runners of a host. The companion is a second command, which stops at once when asked to.
enum { PART_JOB, PART_COMPANION, PARTS_MAX };

enum fault {
    FAULT_POWER,       // the host loses power, and no peer is notified
    FAULT_PAUSE,       // the whole host is frozen, like a paused virtual machine
    FAULT_KILL_AGENT,  // SIGKILL
    FAULT_STOP_AGENT,  // SIGTERM
    FAULT_RELOAD,      // new settings make the agent leave the group and join it again
    FAULT_STALL,       // only the agent is frozen
    FAULT_KILL_RUNNER, // SIGKILL; its supervisor survives
    FAULT_STOP_RUNNER, // SIGTERM
    FAULT_SUSPEND,     // only the runner's main process is frozen
    FAULT_CRASH,       // the command exits with an error
    FAULT_DISABLE,
    FAULT_UNHEALTHY,
    FAULT_HAND_OVER, // `actorctl handover --steady`
    FAULT_CUT,       // the host's packets are dropped, and it is not notified
    FAULT_LINK_DOWN, // the host loses its connection, and is notified
    FAULT_FREEZE,    // the runner, its supervisor and its command are frozen
    FAULT_OPTIONAL,  // an optional check fails
    FAULT_BROKEN,    // the job crashes soon after each start
    FAULT_NEVER,     // the host is configured not to lead
    FAULT_FLAKY,     // the job crashes some time after each start
    FAULT_BAD_FILE,  // the agent would not start again
    FAULT_EXPIRED,   // the agent would not connect again
    FAULT_FULL_DISK, // a failed start cannot be stored
    // These need a declared service.
    FAULT_UNREADY,   // `ready` fails
    FAULT_DIFFERENT, // a resource is not the same as on the other hosts
    FAULT_MISSING,   // a resource's program is not installed
    FAULT_HANG,      // a resource's start does not end
    FAULTS
};

const char *fault_name(enum fault fault);

enum job_event_type {
    JOB_FAULT,   // fields: fault, until_ns, successor
    JOB_STARTED, // the command has started
    JOB_ENDING,  // the command was sent its first signal
    JOB_ENDED,
    JOB_PAUSED, // the command cannot act, because its host is paused
    JOB_RESUMED,
    JOB_HOST_ABLE, // the host could run the job from now on
    JOB_HOST_UNABLE,
    JOB_CRASHED,        // the command has crashed because its host is broken
    JOB_RUNNER_MISSING, // one of the host's runners is gone, frozen or not yet registered
    JOB_RUNNERS_WHOLE,
    JOB_REPAIRED,      // `serve` has restarted, or `ready` has recovered
    JOB_FAILURE_KNOWN, // the host's agent has learned that the command crashed
    JOB_AGENT_STARTED,
    JOB_ORDER_ISSUED,    // field: mode
    JOB_ORDER_CONFIRMED, // an unforced stop or pause has succeeded; field: mode
    JOB_COMMAND_ENDED,   // fields: line, has_failed
    JOB_REINSTALLED,
};

struct job_event {
    enum job_event_type type;
    int64_t now_ns;
    int host, part;
    enum fault fault;
    int64_t until_ns;
    int successor;
    const struct mode *mode;
    const char *line; // the last one that the command prints
    bool has_failed;
};

struct fleet_config {
    int hosts; // 1 to JOB_HOSTS_MAX
    int64_t gap_ns, cycle_ns;
    int64_t election_ns;   // of a strict group; otherwise 0
    int64_t start_wait_ns; // as in struct group_view
    int prefer[JOB_HOSTS_MAX];
    bool is_declared; // the job is part of a service under `actorctl serve`
    bool has_companion;
    int64_t grace_ns;   // `actorctl run --grace`, or the service's; negative: the default
    int64_t stop_ns;    // from SIGTERM to the command's exit
    int64_t crash_ns;   // from the start to the crash on a broken host
    bool has_verdicts;  // the agents assess the group
    int64_t restart_ns; // the service manager's delay before it restarts a runner
    struct prng *prng;  // for the orders; NULL: the agents take none
    int order_loss;     // of their messages, in percent
    bool waits_for_all;
    bool has_operator;             // all hosts vote, and pauses, probes and `disable` are modelled
    int watchdog_s[JOB_HOSTS_MAX]; // the timeouts for a declared service; 0: no watchdog
    void (*watch)(void *context, const struct job_event *event);
    void *watch_context;
    FILE *trace; // may be NULL
};

// Takes over `election`. The hosts boot when the fleet first runs, unless a fault holds them.
struct fleet *fleet_new(const struct fleet_config *config, struct job_election *election);
void fleet_free(struct fleet *fleet);

// Injects a fault that lasts for `span_ns`; a process that it ends is restarted only after that.
// Does nothing if the fault has no target, such as a crash on a host without a command.
void fleet_inject(struct fleet *fleet, enum fault fault, int host, int64_t span_ns);
// The same for a fault of one runner.
void fleet_inject_part(struct fleet *fleet, enum fault fault, int host, int part, int64_t span_ns);
// Asks `host` to hand the role to `successor`, or to any candidate if that is NO_HOST.
void fleet_hand_over(struct fleet *fleet, int host, int successor);
// Gives an order on `host`, which replaces one in progress there.
void fleet_order(struct fleet *fleet, int host, enum verb verb, bool is_forced);
// These need `has_operator`. The first returns whether the agent accepts the order.
bool fleet_command(struct fleet *fleet, int number, struct operation order);
void fleet_reinstall(struct fleet *fleet, int number, int64_t span_ns);
void fleet_protect_disk(struct fleet *fleet, int number, int64_t span_ns); // makes it read-only
void fleet_mount_by_hand(struct fleet *fleet, int number, int64_t unmount_ns);

// With a watchdog: how long the disk needs to stop until the host's next boot, and a kill of the
// feeder and the standby process.
#define DISK_TIMEOUT_NS (20 * NS_PER_S) // a longer stop fails
void fleet_set_unmount(struct fleet *fleet, int host, int64_t span_ns);
void fleet_kill_feeder(struct fleet *fleet, int number, int64_t span_ns);

struct fencing_tally {
    int overlaps;                // mounts while another host had the disk
    int resets, needless_resets; // the latter of a working host without the disk
};
struct fencing_tally fleet_fencing(const struct fleet *fleet);

// Processes all events up to `until_ns`.
void fleet_run(struct fleet *fleet, int64_t until_ns);

int64_t fleet_now_ns(const struct fleet *fleet);
bool fleet_has_fault(const struct fleet *fleet, enum fault fault, int host);
bool fleet_says_ok(const struct fleet *fleet, int host);                 // needs `has_verdicts`
bool fleet_counts_standby(struct fleet *fleet, int leader, int standby); // by its verdict
bool fleet_runs_service(const struct fleet *fleet, int host); // the job and any companion
const struct mode *fleet_stored_mode(const struct fleet *fleet, int host);
bool fleet_has_agent(const struct fleet *fleet, int host);
bool fleet_runs_job(const struct fleet *fleet, int host);
int fleet_job_host(const struct fleet *fleet); // the first host that runs the job, or NO_HOST

#endif
