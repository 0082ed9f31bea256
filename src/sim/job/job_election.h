// SPDX-License-Identifier: MIT
// The interface between the simulated agents and the simulation that elects their leader. It stands
// for the library's API. All times are on the simulation's clock.
#ifndef SIM_JOB_JOB_ELECTION_H
#define SIM_JOB_JOB_ELECTION_H

#include "service/rules/placer.h"

enum { JOB_HOSTS_MAX = 9 };

struct fleet;
struct job_election;

enum election_request {
    ELECTION_START, // the agent starts, enabled and healthy
    ELECTION_START_DISABLED,
    ELECTION_STOP, // the agent leaves the group and exits
    ELECTION_KILL,
    ELECTION_POWER_OFF, // followed by ELECTION_KILL when the host boots
    ELECTION_FREEZE,
    ELECTION_THAW,
    ELECTION_CUT,
    ELECTION_UNCUT,
    ELECTION_LINK_DOWN,
    ELECTION_LINK_UP,
    ELECTION_ENABLE,
    ELECTION_DISABLE,
    ELECTION_HEALTHY,
    ELECTION_UNHEALTHY,
    ELECTION_RETAIN,
    ELECTION_RELEASE,
    ELECTION_SUSPEND_PREEMPT,
    ELECTION_RESUME_PREEMPT,
    ELECTION_CANCEL_HAND_OVER,
    ELECTION_SERVING,
    ELECTION_NOT_SERVING,
};

// The first member of each election model's state.
struct job_election {
    // Only ELECTION_CUT and ELECTION_UNCUT may concern a host without an agent, and only these and
    // the requests that end or thaw an agent may concern a frozen one.
    void (*request)(struct job_election *self, int host, enum election_request request);
    // Returns whether the hand-over is accepted. A negative `successor` selects any candidate.
    bool (*hand_over)(struct job_election *self, int host, int successor);
    // Passes an announcement, a query or a response to the other agents.
    void (*tell)(struct job_election *self, int host, const struct placer_input *message);
    int64_t (*next_ns)(const struct job_election *self); // the time of the next event
    void (*run)(struct job_election *self, int64_t until_ns);
    void (*free)(struct job_election *self);
    bool is_strict;
    bool needs_connection; // an agent that is cut off cannot connect
    struct fleet *fleet;   // set by fleet_new()
};

// An event of the library, for one agent.
struct agent_event {
    enum {
        AGENT_GROUP_EVENT, // `input` describes it, and `peer` replaces its `node`
        AGENT_STOPPING,    // the lease is retained until `input.until_ns`; 0: it is released
        AGENT_LINK_DOWN,
    } type;
    struct placer_input input;
    int peer;
    enum host_presence absence; // of a peer that has left, or receives nothing
};

// Queues an event. The agent handles it when the election model has returned.
void fleet_post(struct fleet *fleet, int host, struct agent_event event);

const char *job_host_name(int host);

#endif
