// SPDX-License-Identifier: MIT
// A member and all that stands on it, as one program has it.
#ifndef STRICT_STRICT_H
#define STRICT_STRICT_H

#include "company.h"
#include "lib/seat.h"
#include "locks.h"
#include "queries.h"
#include "strict_config.h"

enum { ADMIN_MAX = 16 };

// A question about members that waits for its reply.
struct admin {
    uint64_t ticket; // 0: none
    int64_t until_ns;
    actor_answer_fn *on_answer;
    void *context;
};

struct actor_strict {
    struct actor *actor; // NULL: it was freed, and its handles are being closed
    struct actor_strict_config config;
    struct objects_own_ops own_ops[OWN_OBJECTS_MAX];
    char file[STRICT_PATH_MAX];
    struct member *member;
    struct caller caller;
    struct asks asks;
    struct queries queries;
    struct locks locks;
    struct company company;
    struct admin admin[ADMIN_MAX];
    uint64_t ticket;
    actor_change_fn *on_change;
    void *change_context;
    actor_answer_fn *on_created; // NULL: nobody has asked for a cluster
    void *created_context;
    actor_answer_fn *on_backup;
    void *backup_context;
    void (*on_closed)(void *context); // NULL: nobody asks
    void *closed_context;
    uint64_t leader; // that was told; 0: none
    int64_t heard_ns, ping_ns;
    bool is_tagged, is_ready, is_lost, has_failed, is_in_callback;
    bool has_created;     // the cluster that was asked for
    bool is_held;         // it is not to lead, and hands over
    bool is_handing_over; // on request, to `successor`
    uint64_t successor;   // 0: the best voter
    bool is_stopping;     // L7: the role has ended, and the lease is retained
    bool is_released;     // the program has let that lease go
};

#endif
