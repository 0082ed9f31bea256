// SPDX-License-Identifier: MIT
// The agent's groups (struct agent_group), and whether this node may lead in each. The operator, a
// health check or a pending departure can disable the node.
#ifndef DAEMON_AGENT_AGENT_H
#define DAEMON_AGENT_AGENT_H

#include "module.h"

// Returns the next group after `group` (NULL: the first), or NULL. Skips drained groups, which this
// node has left at the operator's request.
struct agent_group *agent_next_group(struct agent *agent, const struct agent_group *group);

// Like agent_next_group(), but includes the groups that this node has left at the operator's
// request. Their `actor` is NULL.
struct agent_group *agent_next_group_or_drained(struct agent *agent,
                                                const struct agent_group *group);

// Finds a configured group by name, even if this node has left it at the operator's request.
// Returns NULL if there is none.
struct agent_group *agent_find_group(struct agent *agent, const char *group_name);

// Sets or clears one reason to disable the node. While any reason is set, the node cannot lead, and
// it immediately steps down as both turn holder and steady leader. May be called before the group
// is joined.
void agent_group_set_disabled(struct agent_group *group, enum disable_reason reason, bool is_set);
bool agent_group_is_enabled(const struct agent_group *group);

// Calls actor_away(), and remembers the absence for the register.
int agent_group_away(struct agent_group *group, int64_t away_ns);

// Whether only the profile minimal keeps this member from leading, because it has no job.
bool agent_group_is_never_implied(const struct agent_group *group);
// Whether this node has `never`, as a setting or implied.
bool agent_group_has_never(const struct agent_group *group);
// Whether this node has `never`, or is missing from the voters.
bool agent_group_never_leads(const struct agent_group *group);
// The same, but a `never` that is only implied does not count.
bool agent_group_is_barred(const struct agent_group *group);
// Returns a health check that fails, preferably a required one, or NULL.
const struct health_check *agent_group_failing_check(const struct agent_group *group);
// Returns the name of the steady leader, or NULL if there is none or its lease has ended.
const char *agent_group_steady_leader(const struct agent_group *group);

// Returns when the lease of another steady leader ends, or 0; see group_followed_until_ns().
int64_t agent_group_followed_until_ns(const struct agent_group *group);

// Whether this agent is certainly a host of the group's job. One with only a hook on `*` asks for
// the steady role too, but may merely log the events of a job that has another lease.
bool agent_group_has_job(const struct agent_group *group);

// Whether another node has asked for the steady role (rule L2).
bool agent_group_has_asked(const struct agent_group *group, const char *node);

// Whether the operator has paused the group's service.
bool agent_group_is_paused(const struct agent_group *group);

// Whether the library's node must be disabled. Outside strict groups these reasons only make it
// unhealthy, so it stays a member.
enum { UNFIT_REASONS = DISABLED_BY_HEALTH | DISABLED_BY_ORDER };
bool agent_group_only_listens(const struct agent_group *group);

// Returns whether the operator has enabled this node, disabled it, or taken it out of the group.
// Health checks are not considered.
enum participation agent_group_participation(const struct agent_group *group);

// Steps the rule of departure, adding the facts that the group knows. The caller executes the
// effects that leave or wake. May be called before the group is joined.
struct departure_effects agent_group_step(struct agent_group *group, enum departure_input input,
                                          struct departure_facts facts);
// The same for DEPARTURE_RUNNER or DEPARTURE_HOOKS, which also give the agent a use for the role.
void agent_group_retain_lease(struct agent_group *group, enum departure_input work);

// Tells the library whether this agent has a use for the steady role and for the turn. Call it
// after a join, and when the settings have changed.
void agent_group_update_idleness(struct agent_group *group);

// Notes that a client works in this node's turns. That counts until the agent restarts (rule S10).
void agent_group_ask_for_turn(struct agent_group *group);

// Whether this node is currently the group's turn holder, and whether it is the steady leader.
bool agent_group_has_turn(const struct agent_group *group);
bool agent_group_is_steady(const struct agent_group *group);

// Whether the event is the engine's prompt join or leave, which an outage may have caused. Readers
// and hooks get those of the register instead.
static inline bool event_is_unconfirmed(const struct actor_event *event)
{
    return event->type == ACTOR_EVENT_JOIN || event->type == ACTOR_EVENT_LEAVE;
}

#endif
