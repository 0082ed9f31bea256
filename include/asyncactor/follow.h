// SPDX-License-Identifier: MIT
// Follows the members and stations of a group without joining it.
//
// A follower only subscribes, to PREFIX/GROUP/state/+ and PREFIX/GROUP/summary, so a read-only
// login suffices. The group's agents need `summary = true`.
#ifndef ASYNCACTOR_FOLLOW_H
#define ASYNCACTOR_FOLLOW_H

#include <asyncactor/actor.h>

#ifdef __cplusplus
extern "C" {
#endif

struct actor_follower;

enum actor_name_state {
    ACTOR_NAME_ONLINE,
    ACTOR_NAME_ASLEEP, // during an absence that it has announced
    ACTOR_NAME_OFFLINE,
    ACTOR_NAME_FORGOTTEN // the agents have dropped the name
};

// Valid during the callback. Only the library allocates this struct.
struct actor_change {
    const char *name;
    enum actor_name_state state;
    const char *reason; // why the name is offline, as in a `leave`; otherwise ""
    int64_t since_ms;   // when the state began, in milliseconds since 1970
    bool is_station;
    bool is_earlier; // the name was offline before `since_ms`, since an unknown time
};

// How far the reported states can be trusted. A follower begins with ACTOR_LIST_PARTIAL.
enum actor_list_status {
    ACTOR_LIST_PARTIAL,     // states have yet to arrive
    ACTOR_LIST_COMPLETE,    // every name is reported, and a running agent vouches for the states
    ACTOR_LIST_UNVOUCHED,   // no agent keeps the states up to date
    ACTOR_LIST_DISCONNECTED // the broker is out of reach
};

// These functions return the last word of the constant in lower case, as a static string.
const char *actor_name_state_text(enum actor_name_state state);
const char *actor_list_status_text(enum actor_list_status status);

// Any member may be NULL, and later releases add members at the end, so zero the whole struct.
// The callbacks run one at a time in a thread of the library, possibly before actor_follow() has
// returned, and should not block.
struct actor_follow_callbacks {
    // Called once for each name, and then whenever its state changes. After an outage of the
    // follower, it reports the names whose state differs from the last one reported.
    void (*change)(void *context, const struct actor_change *change);
    // The status has changed. The log has the cause of a lasting one other than "complete".
    void (*status)(void *context, enum actor_list_status status);
    void *context;
    // Receives warnings and errors. Default: they go to standard error.
    actor_log_fn *log;
    // The agents' `prefix`. Default: "actor".
    const char *prefix;
};

// actor_follow(url, group, callbacks) follows a group in a new thread. `url` names the broker of
// the agents' topics, as for actor_link_config_set_url(). A NULL group is "default". The callbacks
// are copied. Returns NULL after logging the cause; an unreachable broker is no error, and is
// retried. The macro passes the size of the struct, so that the program runs with later libraries.
struct actor_follower *actor_follow_sized(const char *url, const char *group,
                                          const struct actor_follow_callbacks *callbacks,
                                          size_t size);
#define actor_follow(...) actor_follow_sized(__VA_ARGS__, sizeof(struct actor_follow_callbacks))

// Disconnects and frees a follower, within 2 s. No callback runs afterwards. NULL is allowed. In a
// callback, it only ends the callbacks and returns ACTOR_ESTATE: call it again from another thread.
int actor_unfollow(struct actor_follower *follower);

#ifdef __cplusplus
}
#endif
#endif
