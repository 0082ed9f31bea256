// SPDX-License-Identifier: MIT
// The state machine of rule L13 for one group of one agent. It decides whether a cron run
// (`actorctl run --no-wait`) waits for the steady role, when such runs make the agent ask for that
// role, and when a leader without a job hands it over. It reads no clock and allocates nothing.
//
// The agents keep no record of the runs. A run therefore waits only while no other host can have
// run the job of the same period.
#ifndef SERVICE_RULES_CRON_H
#define SERVICE_RULES_CRON_H

#include <stdbool.h>
#include <stdint.h>

#define CRON_NEVER INT64_MAX

enum cron_wait { CRON_NO_WAIT, CRON_ELECTION, CRON_HAND_OVER };

struct cron {
    enum cron_wait wait;  // what the connected runs wait for
    int64_t first_run_ns; // CRON_NEVER: none has come
    bool asks;            // the runners count as a job, so the agent asks for the role
    char leader[65];      // the last other node that has led; "": none
    bool follows_leader;  // that node still leads, or may do so while this one is disconnected
    int64_t former_ns;    // when another node last ceased to lead; CRON_NEVER: none has
    bool has_claimed;     // this agent has claimed the role from `leader` in its present term
    int64_t repeat_ns;    // when the claim is sent again
    int64_t give_up_ns;   // when the wait for the hand-over ends
    int64_t rival_ns;     // when another agent last claimed the role; CRON_NEVER: none has
    int64_t granted_ns;   // when this leader last accepted a claim; CRON_NEVER: none is pending
};

struct cron_facts {
    int64_t now_ns;
    const char *leader; // another node that leads; "": none
    // That node has asked for the role (rule L2), as every agent does before it runs a job. While
    // `leader` is empty, this describes the `leader` of struct cron.
    bool leader_has_job;
    bool is_steady, is_connected, is_enabled;
    bool is_barred;    // this node never leads, whatever job it gets
    bool has_job;      // it has asked for the role already, or its settings give it a job
    bool is_preferred; // it has `prefer` or `preempt`
};

enum cron_input_type {
    CRON_REVIEW, // the facts may have changed, or the deadline has passed
    CRON_RUN,    // a cron run has registered
    CRON_RUNNER, // a runner of another kind has registered
    CRON_LEAVE,  // field: node
    CRON_CLAIM,  // another agent claims the role
};

struct cron_input {
    enum cron_input_type type;
    const char *node;
};

struct cron_effects {
    bool skips;          // the runs that were waiting must exit
    bool waits;          // the run that has registered may wait for the role
    bool claims;         // broadcast the claim
    bool hands_over;     // hand the role to the sender of the claim
    bool cancels;        // withdraw that hand-over, unless it has taken place
    int64_t deadline_ns; // when CRON_REVIEW is due, or CRON_NEVER
};

void cron_init(struct cron *cron);

// Call for each event of the group too, before a runner gets that event.
struct cron_effects cron_step(struct cron *cron, const struct cron_facts *facts,
                              struct cron_input input);

#endif
