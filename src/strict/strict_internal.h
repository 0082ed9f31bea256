// SPDX-License-Identifier: MIT
// The state behind the public handle of a strict group: the replica and its clients.
#ifndef STRICT_STRICT_INTERNAL_H
#define STRICT_STRICT_INTERNAL_H

#include "lib/group/group.h"
#include "strict/client/locks.h"
#include "strict/client/reads.h"
#include "strict/cluster/membership.h"
#include "strict_config.h"

enum { ADMIN_MAX = 16 };

// An administrative request that awaits the leader's response.
struct admin_request {
    uint64_t ticket; // 0: the slot is free
    int64_t until_ns;
    actor_answer_fn *on_answer;
    void *context;
};

struct actor_strict {
    struct actor *actor;
    struct actor_strict_config config;
    struct objects_custom_ops custom_ops[CUSTOM_OBJECTS_MAX];
    char file[STRICT_PATH_MAX];
    struct replica *member;
    struct calls calls;
    struct leader_rpc rpc;
    struct reads reads;
    struct locks locks;
    struct membership membership;
    struct admin_request admin[ADMIN_MAX];
    uint64_t ticket;
    actor_change_fn *on_change;
    void *change_context;
    actor_answer_fn *on_created; // NULL: no bootstrap is requested
    void *created_context;
    actor_answer_fn *on_backup;
    void *backup_context;
    void (*on_closed)(void *context); // may be NULL
    void *closed_context;
    struct actor_link *closing_on; // for the time after the actor has been freed
    uint64_t leader;               // the other member last reported as leader; 0: none
    int64_t heard_ns, ping_ns;
    bool is_tagged, is_ready, is_lost, has_failed, is_in_callback;
    bool has_created;     // the requested bootstrap has taken place
    bool is_disabled;     // the actor is disabled, so a leader must hand over
    bool is_handing_over; // a hand-over to `successor` was requested
    uint64_t successor;   // 0: the best voter
    bool is_stopping;     // L7: the role has ended, but the lease is retained
    bool is_released;     // the application has released that lease
};

#endif
