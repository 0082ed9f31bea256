// SPDX-License-Identifier: MIT
// The short path: one call joins a group and reports its changes, and one call leaves it.
// Logins and TLS files go into the URL. The callback `configure` sets keys, labels and the rest.
#ifndef ASYNCACTOR_MEMBER_H
#define ASYNCACTOR_MEMBER_H

#include <asyncactor/actor.h>

#ifdef __cplusplus
extern "C" {
#endif

// Any member may be NULL, and later releases add members at the end, so zero the whole struct.
// The callbacks other than `configure` run one at a time in a thread of the library, possibly
// before actor_join() has returned, and must not block. Their strings are valid during the call.
struct actor_callbacks {
    // The steady leader has changed. `name` is "" while none is known. A stalled process learns of
    // a change late, so guard each protected action with actor_may_act(). Until the program
    // has called that with ACTOR_ROLE_STEADY, it leaves the role to the nodes that have, and
    // without this callback to all agents too. Only that call makes idle nodes give way.
    void (*leader)(void *context, const char *name, bool is_self);
    // Another node has joined, or was a member already when this node joined.
    void (*join)(void *context, const char *name);
    // Another node has left, or has failed. An outage of the broker or of this node is no leave;
    // see actor_config_set_confirmed().
    void (*leave)(void *context, const char *name);
    void *context;
    // Receives warnings and errors. Default: they go to standard error.
    actor_log_fn *log;
    // As actor_link_config_set_minimal(). This node then leads only if `leader` is set,
    // or once it has called actor_may_act() with ACTOR_ROLE_STEADY.
    bool minimal;
    // The turn holder has changed. `name` is "" while none is known. Minimal agents leave the turns
    // to a program that sets this, or calls actor_may_act() for the turn. This pointer must follow
    // `minimal`, because a program whose struct ends there leaves the padding undefined.
    void (*turn)(void *context, const char *name, bool is_self);
    // A station's beacons have stopped, or arrive again.
    void (*beacons)(void *context, bool arrive);
    // Makes this node a station (station.h), which gets no call of `leader`, `join` or `leave`.
    bool station;
    // The group's cycle in seconds, which a station must be given unless it is quiet. 0: 10 s.
    double cycle;
    // Delays `leave` by this many seconds, or by a leaving agent's own `leave-after` if that is
    // longer. A return within that time causes no call.
    double leave_after;
    // Makes this node a station that only reports, and gets no call of `turn` or `beacons` either.
    bool quiet;
    // The seconds between a station's reports. 0: the default of 110 s.
    double report_every;
    // A station is unhealthy while actor_alive() has not been called for this many seconds. 0:
    // never.
    double alive_within;
    // The steady leader's lease in seconds: 3 to 23 at the default cycle. The first start and a
    // takeover after a crash wait for it, and a shorter lease sends more heartbeats. 0: 10 s, or
    // the longest with `minimal`.
    double lease;
    // This node has left the group for good, because another process has its name. The library
    // closes the connection, and calls no other callback of the group afterwards. End the program
    // with a failure, so that its service manager tries again, or call actor_leave() elsewhere.
    void (*ended)(void *context, const char *cause);
    // This node never becomes the steady leader, even if no other node asks for the role.
    bool never;
    // Runs once inside actor_join(), after its arguments and the members above have been applied.
    // It may call any setter, such as actor_link_config_set_keys() for the group's key and
    // actor_link_config_set_tag() for a label. A setter that fails makes actor_join() fail. The
    // library owns both configurations, which are valid during the call.
    void (*configure)(void *context, struct actor_link_config *node, struct actor_config *group);
    // Gives all labels of another member as "key=value", followed by NULL. Runs after that member's
    // `join`, and at each change. The list is empty until the member's announcement has arrived.
    void (*labels)(void *context, const char *name, const char *const *labels);
};

// actor_join(url, group, name, callbacks) joins a group in a new thread. NULL selects a default:
// the local bus, the group "default", the host name, or no callbacks. The callbacks are copied.
// Returns NULL after logging the cause; an unreachable server is no error, and is retried. Any
// thread may pass the result to the functions of actor.h, but only actor_leave() may free it.
// The macro passes the size of the struct, so that the program runs with later libraries.
struct actor *actor_join_sized(const char *url, const char *group, const char *name,
                               const struct actor_callbacks *callbacks, size_t size);
#define actor_join(...) actor_join_sized(__VA_ARGS__, sizeof(struct actor_callbacks))

// Gives up all roles, tells the group, and frees an actor from actor_join(), within 2 s. Stop the
// leader's work first. No callback runs afterwards. NULL is allowed. Returns ACTOR_EINVAL for
// another actor, and ACTOR_EIO if the transport had failed permanently, or the broker has not
// acknowledged a station's actor_away() in that time. In a callback, it only starts to leave and
// returns ACTOR_ESTATE: call it again from another thread.
int actor_leave(struct actor *actor);

// For a battery device, in place of actor_join(): connects to the broker, reports this station as
// asleep, and disconnects. The next report is due within `sleep_s` seconds, at most a week. `group`
// and `name` may be NULL, as above. Blocks and retries until the broker has acknowledged the
// report, or for `timeout_s` seconds, and takes up to 0.5 s more to close. Returns ACTOR_OK,
// ACTOR_EINVAL, or ACTOR_EIO without an acknowledgement. The cause of an error goes to standard
// error.
int actor_report_asleep(const char *url, const char *group, const char *name, double sleep_s,
                        double timeout_s);

#ifdef __cplusplus
}
#endif
#endif
