// SPDX-License-Identifier: MIT
// Real Serf agents for one test, which end with that test. They listen on free loopback ports,
// encrypt their gossip, and require SERF_KEY on their RPC ports.
#ifndef TESTS_SERF_AGENTS_H
#define TESTS_SERF_AGENTS_H

#include <stdbool.h>
#include <sys/types.h>

enum { SERF_AGENTS_MAX = 5 };

#define SERF_KEY "the key, of \"this\" test"

struct serf_agents {
    char directory[64];
    // One of Serf's timing profiles. "local" is the quickest, but each agent passes an event on
    // only twice, so an event is sometimes lost even among three agents.
    const char *profile;
    bool apart;      // the agents do not join each other by themselves
    pid_t reporter;  // prints the agents' logs if the test fails
    int reporter_fd; // the reporter waits until this is closed
    struct serf_agent {
        int gossip_port, rpc_port;
        pid_t pid; // 0: not running
    } all[SERF_AGENTS_MAX];
};

// Creates the directory and reserves the ports, but starts no agent.
void serf_agents_init(struct serf_agents *agents, const char *profile);
// Starts an agent. `more` has further JSON pairs for its configuration, each preceded by a comma,
// and may be empty. Returns when the agent listens and, unless `apart` is set, all running agents
// know each other.
void serf_agents_run(struct serf_agents *agents, int number, const char *more);
void serf_agents_signal(const struct serf_agents *agents, int number, int signal);
// Ends the agent with SIGKILL.
void serf_agents_kill(struct serf_agents *agents, int number);
// Makes agent `number` join agent `other`, as when a partition heals. `other` then receives the
// past events of `number`.
void serf_agents_join(const struct serf_agents *agents, int number, int other);
void serf_agents_remove(struct serf_agents *agents);

#endif
