// SPDX-License-Identifier: MIT
// A random episode in the life of a job: a fleet boots, suffers one to three faults close together,
// sometimes while a host stays away, and recovers. The same plan and seed give the same episode.
#ifndef SIM_JOB_EPISODE_H
#define SIM_JOB_EPISODE_H

#include "job_referee.h"
#include "sim/world/world.h"

struct episode_plan {
    int hosts; // 2 to JOB_HOSTS_MAX
    struct params params;
    struct latency latency;
    bool has_acks;     // a broker acknowledges packets
    bool has_presence; // the transport sends presence notifications
    enum takeover takeover;
    bool has_preemption; // the first host has the highest priority, and `preempt`
    bool has_companion;
    bool has_reloads; // half of the faults are reloads
    bool is_declared; // as in struct fleet_config
    // A strict group's election model, which the episode frees; NULL: the engine's lease.
    struct job_election *strict;
    int64_t election_ns;
    FILE *trace; // may be NULL
};

struct job_verdict episode_run(const struct episode_plan *plan, uint64_t seed);

// The prediction test: plants up to two latent defects, waits, reads every verdict, and applies one
// fault. Verdicts that are all `ok` promise that the service returns in time. Without a defect,
// they must all be `ok`.
struct job_verdict episode_predict(const struct episode_plan *plan, uint64_t seed);

// Mixes orders on any host, also several at once, with the faults. See order_referee.h.
struct job_verdict episode_operate(const struct episode_plan *plan, uint64_t seed);

// Makes some standbys unable, and orders `move` or `drill` on any host. If the verdict counts a
// standby, the job must go to one that it counts, and to no other. Needs a plan without preemption.
struct job_verdict episode_move(const struct episode_plan *plan, uint64_t seed);

// Returns what the referee may expect of such a fleet. `grace_ns` is as in struct fleet_config.
struct job_rules episode_rules(const struct episode_plan *plan, int64_t grace_ns);

// Returns the world of such a fleet, which must not be strict.
struct world_config episode_world(const struct episode_plan *plan, struct prng *prng);

#endif
