// SPDX-License-Identifier: MIT
// The runners (`actorctl run`) that have registered with this agent. A leader that steps down waits
// for their commands to stop, and a leader that cannot run the commands hands over to a member that
// can (rules L7, L10).
#ifndef SERVICE_AGENT_FAILOVER_RUNNERS_H
#define SERVICE_AGENT_FAILOVER_RUNNERS_H

#include "daemon/agent/module.h"
#include "group_mode.h"
#include "runners_json.h"
#include "service/rules/incident.h"
#include "service/rules/service_state.h"

#include <jansson.h>

// Registers a runner for the lifetime of its connection, which is a struct stream; see
// runner_table_add(). Returns false if too many are registered.
bool runners_add(struct agent_group *group, const struct runner_entry *runner);

// Returns the group's next connected runner after `after` (NULL to begin), or NULL.
struct runner_entry *runners_next(const struct agent_group *group,
                                  const struct runner_entry *after);

// Sends an event to one connected runner. Takes `event`.
void runners_send(const struct runner_entry *runner, json_t *event);

// Call when a client's connection has closed. Does nothing unless an `actorctl run` process has
// registered over that connection.
void runners_disconnect(struct agent *agent, const void *connection);

// Records what an `actorctl run` process reports about its command. Returns false if no process
// with this ID is registered in the group.
bool runners_report(struct agent_group *group, const char *id, enum runner_report report,
                    bool is_external);

// Returns how many local `actorctl run` processes of the group are able to run their command.
int runners_count(const struct agent_group *group);

// Starts or continues the hand-over with which a stopping agent keeps its service running until a
// successor can start it. Returns whether the agent should wait and call again; that ends after 4.5
// gaps at most.
bool runners_await_successor(struct agent_group *group);

// Call when this node has been disabled or enabled, or its health has changed. A follower gets no
// event for that.
void runners_reconsider(struct agent_group *group);

// Records why a runner cannot register on this host, until one does. NULL: no such obstacle.
void runners_set_obstacle(struct agent_group *group, const char *cause);

// Returns a new object with the other members' `runners`, their `names` and `cause`.
json_t *runners_of_members(const struct agent_group *group);

// Returns the table of hosts, or NULL while this agent is not in the group.
struct host_table *runners_hosts(const struct agent_group *group);

// The remaining functions need a joined group.

// Returns the record of any host; see placer_describe().
struct host_record runners_record(const struct agent_group *group, const char *node);

// Asks `node`, or with "" every member, to announce its runners again.
void runners_ask(struct agent_group *group, const char *node);

// Records the state of this host's resources (doc/api.md). Returns false if the report is invalid.
bool runners_set_resources(struct agent_group *group, const json_t *report);

const struct service_state *runners_service(const struct agent_group *group);
struct service_context runners_context(const struct agent_group *group);

// Returns why a hand-over to `node`, or with "" to any candidate, could stop a service that works
// here. HINDRANCE_NONE: it is safe.
enum hindrance runners_refusal(const struct agent_group *group, const char *node);

// Returns why this node would not preempt a leader, or HINDRANCE_NONE.
enum hindrance runners_withheld_preemption(const struct agent_group *group);

// Has `actorctl serve` test this host and read the compared files now. With `is_stale`, the host is
// not ready until then, so that it does not preempt.
void runners_retest(struct agent_group *group, bool is_stale);

// Hands the steady role to `node`, or with "" to any candidate. A host that can test its readiness
// does that first, and the role stays if it fails. Returns the result of actor_hand_over_steady().
int runners_move(struct agent_group *group, const char *node, const struct role_end *why);

// Returns the cause of a pending hand-over that was requested after `since_ns`, or NULL.
const struct role_end *runners_hand_over_cause(const struct agent_group *group, int64_t since_ns);

// Returns the host whose test a planned move is waiting for, or NULL.
const char *runners_tested_successor(const struct agent_group *group);

// Hands the steady role to the best member that can run everything that runs here. Returns false if
// there is none.
bool runners_hand_over(struct agent_group *group, const struct role_end *why);

// Announces the defects (enum latent_defect) that the agent has found on this host.
void runners_set_latent(struct agent_group *group, int defects);

#endif
