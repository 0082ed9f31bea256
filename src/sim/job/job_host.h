// SPDX-License-Identifier: MIT
// The state of a simulated host, shared by fleet.c and the files sim_*.c.
#ifndef SIM_JOB_JOB_HOST_H
#define SIM_JOB_JOB_HOST_H

#include "ctl/role/role.h"
#include "daemon/rules/departure.h"
#include "fleet.h"
#include "service/rules/feeding.h"
#include "service/rules/sequence.h"
#include "service/rules/service_state.h"
#include "service/rules/service_verdict.h"

#include <stddef.h>

#define JOB_GROUP "g"
#define JOB_NEVER PLACEMENT_NEVER

// Input that waits for an agent or a runner to read it.
struct mail {
    enum {
        MAIL_EVENT,   // to the agent; field: event
        MAIL_CONNECT, // to the agent; fields: connection, runner
        MAIL_REPORT,  // to the agent; fields: runner, report
        MAIL_CLOSED,  // to either; field: connection
        MAIL_STREAM,  // to the runner; fields: connection, name, until_ns, epoch
    } type;
    struct agent_event event;
    int part;
    uint32_t connection, runner;
    enum runner_report report;
    const char *name;
    int64_t until_ns;
    uint64_t epoch;
};

struct mailbox {
    struct mail *items;
    size_t first, count, capacity;
};

void mailbox_put(struct mailbox *box, struct mail mail);
bool mailbox_take(struct mailbox *box, struct mail *mail); // false if the box is empty
void mailbox_clear(struct mailbox *box);

// The agent's verdict; see daemon/verdict/monitor.c.
struct sim_monitor {
    struct verdict verdict;
    int64_t due_ns;
    struct runner_inquiry inquiry;
    int latent;                   // as in struct service_context
    bool is_known[JOB_HOSTS_MAX]; // the host is or was a member
    enum host_presence presence[JOB_HOSTS_MAX];
};

// The standby process of `actorctl serve`; see service/host/serve/standby_watch.c.
struct sim_server {
    bool is_running, is_unready;
    int64_t generation;
    int64_t report_ns; // when the report is repeated
    uint32_t reported; // a code for its content
};

// The standby's probes, and a disk that the operator has mounted by hand.
struct sim_stray {
    bool is_mounted;
    int64_t unmount_ns;      // how long that takes
    int64_t found_ns;        // by a probe; 0: not yet
    int64_t probe_ns;        // when the next probe returns
    int64_t request, probed; // as in service/host/serve/standby_watch.c
};

enum { ORDER_PACKETS_MAX = 32 };

struct sim_orders {
    struct orders state;
    struct operation operation;
    int64_t flags, run_epoch;
    int64_t written_ns; // when the write in progress ends; 0: none
    int64_t failed_ns;  // when the last write has failed; 0: it has not
    int64_t led_ns;     // when the leader could last renew its lease here
    struct probe_facts resources;
    bool has_lost[JOB_HOSTS_MAX]; // the last message to that host
    int successor, queued;
    struct order_packet {
        int64_t due_ns;
        int sender;
        struct orders_message message;
    } packets[ORDER_PACKETS_MAX];
};

struct sim_agent {
    bool is_running, is_frozen, is_link_down;
    bool is_disabled, is_unhealthy; // as last passed to the library
    bool is_leaving;                // the agent has received SIGTERM
    bool is_reloading;              // new settings need a rejoin
    bool has_departed;              // it is disabled until it has left the group
    bool must_wake;                 // the timer for the rule of departure is running
    struct departure departure;
    int64_t until_ns;
    uint64_t epoch;
    int leader;
    uint32_t members;
    uint32_t connections[PARTS_MAX]; // the runners' event streams; 0: none
    struct placer placer;
    struct host_record records[JOB_HOSTS_MAX]; // the placer's memory
    struct runner_table table;
    struct service_state service;
    struct sim_monitor monitor;
    struct sim_orders orders;
    bool is_barred; // as last passed to the library
    bool fails_optional_check;
};

// The runner's main process; see ctl/run/runner.c.
struct sim_runner {
    bool is_running;
    struct role role;
    struct role_control control;
    uint32_t connection; // 0: none
    bool has_response;
    int64_t connect_ns, backoff_ns;
    bool has_started, owes_stop; // as in struct runner_registration
};

// The supervisor and the command; see ctl/run/supervisor.c.
struct sim_supervisor {
    bool is_busy; // the task is alive
    struct deadline deadline;
    int64_t limit_ns;
    int64_t exit_ns; // when the task has exited
    uint32_t held;   // its copy of the runner's connection; 0: none
    bool is_overdue, was_terminated;
    bool has_report; // the runner has not read REPORT_ENDED yet
};

struct sim_watchdog {
    struct feeding_facts facts;
    bool is_mounted, is_open;
    int64_t stop_ns;    // see fleet_set_unmount()
    int64_t unmount_ns; // when the stop by the standby process ends; 0: it has not begun
    int64_t reset_ns;   // 0: the device is disarmed; JOB_NEVER: it is being fed
    int64_t killed_until_ns;
};

struct sim_task {
    bool is_admitted; // as in struct service
    bool is_running;
    int64_t exit_ns;          // when the job exits after its SIGTERM, or JOB_NEVER
    int64_t crash_ns;         // when the job crashes, or JOB_NEVER
    struct sequence sequence; // of a declared service
    int64_t disk_ns;          // when the action on its OCF resource ends
};

// A runner with its processes.
struct part {
    struct host *host;
    int number;
    int64_t due_ns;           // the earliest restart
    int64_t read_ns;          // when the runner last read its events
    uint32_t id;              // of the runner
    uint32_t open_connection; // the connection that neither side has closed, or 0
    bool has_unread;          // an event waits for the runner
    bool is_paused;           // the referee was told that the command is paused
    struct sim_runner runner;
    struct sim_supervisor supervisor;
    struct sim_task task;
    struct mailbox mail;
};

struct host {
    struct fleet *fleet;
    int number;
    int64_t fault_until_ns[PARTS_MAX][FAULTS]; // faults of the whole host are in the first row
    bool is_off; // the power has failed, and the election model awaits ELECTION_KILL
    bool is_cut, is_able, has_all_runners;
    int64_t wake_ns;
    int64_t agent_due_ns; // the earliest restart
    uint32_t serial;      // yields the IDs of runners and connections
    bool has_stored_failure;
    struct mode stored_mode;
    int64_t stored_epoch, stored_seen_epoch;
    bool is_stored_disabled, is_reinstalled;
    int64_t read_only_until_ns;
    struct sim_stray stray;
    struct sim_agent agent;
    struct sim_server server;
    struct sim_watchdog watchdog;
    struct mailbox agent_mail;
    struct part parts[PARTS_MAX];
};

#define FOR_PARTS(item, host)                  \
    for (struct part * (item) = (host)->parts; \
         (item) <= (host)->parts + (host)->fleet->config.has_companion; (item)++)

struct fleet {
    struct fleet_config config;
    struct job_election *election;
    int64_t now_ns;
    struct fencing_tally fencing;
    struct host hosts[];
};

// Defined in job_host.c.
bool host_has(const struct host *host, enum fault fault);
bool host_may_connect(const struct host *host);
bool part_has(const struct part *part, enum fault fault);
int64_t part_now_ns(const struct part *part);
bool part_is_awake(const struct part *part); // its runner exists, and can act
bool part_is_declared(const struct part *part);
void host_wake_at(struct host *host, int64_t at_ns);
// Returns whether `due_ns` has come. If not, the host wakes then.
bool host_is_due(struct host *host, int64_t due_ns);
void host_emit(const struct host *host, struct job_event event);
void host_trace(const struct host *host, const char *text, const char *detail);
void host_request(const struct host *host, enum election_request request);
void host_mail_agent(struct host *host, struct mail mail);
void part_mail_runner(struct part *part, struct mail mail);
// Closes the connection between runner and agent, if it is open, and lets both sides notice.
void part_close(struct part *part, uint32_t connection);

// Defined in sim_agent.c.
void sim_agent_start(struct host *host);
void sim_agent_end(struct host *host, enum election_request how);
void sim_agent_run(struct host *host);
void sim_agent_hand_over(struct host *host, int successor);
void sim_agent_step(struct host *host, struct placer_input input);
struct group_view sim_agent_view(const struct host *host);

// Defined in sim_orders.c.
void sim_orders_start(struct host *host);
// `flags` describe the service. Returns the successor of a requested move, or NO_HOST.
int sim_orders_run(struct host *host, int64_t flags);

// Defined in sim_stray.c.
void sim_stray_run(struct host *host);
bool sim_stray_admit(struct part *part); // returns whether the keeper may act

// Defined in sim_server.c.
void sim_server_run(struct host *host);

// Defined in sim_monitor.c.
void sim_monitor_run(struct host *host);

// Defined in sim_runner.c.
int64_t sim_runner_grace_ns(const struct part *part);
void sim_runner_start(struct part *part);
void sim_runner_kill(struct part *part);
void sim_runner_run(struct part *part);
void sim_supervisor_run(struct part *part);
void sim_supervisor_end_task(struct part *part);

// Defined in sim_watchdog.c.
void sim_watchdog_step(struct host *host, struct succession_input input);
void sim_watchdog_follow(struct host *host, const struct placer_input *event);
bool sim_watchdog_admit(struct part *part); // returns whether the keeper may act
void sim_watchdog_mount(struct host *host);
bool sim_watchdog_run(struct host *host); // returns whether the device resets the host now

// Defined in sim_task.c.
void sim_task_start(struct part *part);
void sim_task_stop(struct part *part);
bool sim_task_run(struct part *part); // returns whether the task has ended
void sim_task_kill(struct part *part);

#endif
