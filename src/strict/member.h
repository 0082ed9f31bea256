// SPDX-License-Identifier: MIT
// One member of a strict group at work: src/raft and src/objects with a clock, a disk and
// connections. All calls are for the loop's thread. No function of the face is called from within a
// call.
#ifndef STRICT_MEMBER_H
#define STRICT_MEMBER_H

#include "objects/objects.h"
#include "raft/raft.h"
#include "store.h"
#include "wire.h"

struct member;

// News for whoever works with the member. Only `round` and `told` may call it again.
struct member_face {
    // What a call has come to; borrowed (objects.h). Comes while entries are applied.
    void (*answer)(void *context, const struct objects_answer *answer);
    void (*change)(void *context, const char *object, const char *key, uint64_t index);
    // Something that src/raft tells a program: RAFT_INSTALL, RAFT_TAG and what stands behind that
    // in raft.h.
    void (*told)(void *context, const struct raft_effect *effect);
    void (*round)(void *context, int64_t now_ns); // something may have changed
    // A frame that is none of the member's own. False: no member sends such a frame.
    bool (*frame)(void *context, uint64_t from, uint8_t type, const uint8_t *body, size_t len);
    void (*connected)(void *context, uint64_t id, uint64_t cluster, bool is_up);
    void (*foreign)(void *context, uint64_t id, uint64_t cluster);
    // It can go on no longer: its store has failed, or another member contradicts it.
    void (*failed)(void *context, const char *why);
    void (*log)(void *context, int level, const char *text);
};

struct member_config {
    uv_loop_t *loop;
    const char *file; // of its store; NULL: none
    bool is_copy; // that is a copy of another member's: this one founds a cluster with all of it
    const char *listen; // as in wire.h
    const uint8_t *key; // WIRE_KEY_BYTES, or NULL
    int64_t election_ns;
    size_t memory; // of all objects
    struct objects *(*make_objects)(void *context, const struct objects_config *config);
    const struct member_face *face;
    void *context;
};

// Returns 0, or -1, and `why` says what is wrong. Blocks while the store is read.
int member_open(struct member **member, const struct member_config *config, char *why,
                size_t why_size);
// Says good-bye: if it leads, another follows at once. Before member_close().
void member_leave(struct member *member);
// Ends at once; `on_closed` comes from the loop. No more news come.
void member_close(struct member *member, void (*on_closed)(void *context), void *context);

uint64_t member_id(const struct member *member);
uint64_t member_cluster(const struct member *member); // 0: none yet
uint64_t member_promise(const struct member *member); // the cluster that it has promised to found
const struct raft *member_raft(const struct member *member);
struct objects *member_objects(struct member *member);
struct wire *member_wire(struct member *member);
uint64_t member_applied(const struct member *member);
int64_t member_now_ns(void);

// Puts a command into the log, if this member leads. `index`: where it is, unless it is refused.
enum raft_refusal member_propose(struct member *member, const uint8_t *command, size_t len,
                                 uint64_t *index);
// Any other input for src/raft but messages; its time is set here. Returns why not.
enum raft_refusal member_input(struct member *member, struct raft_input input);

// Promises to found that cluster, and no other in the life of this store. `on_stored` comes when
// that is durable.
void member_promise_to(struct member *member, uint64_t cluster);
bool member_has_promised(const struct member *member, uint64_t cluster); // and it is durable
// Founds a cluster with these voters, this member among them. It must have none. False: not now,
// but in one of the next rounds.
bool member_found(struct member *member, uint64_t cluster, const uint64_t *ids, uint32_t count);

// Founds a cluster of its own with all that it has, this member alone. What it does not know to be
// committed is then. False: it is in none, or not now.
bool member_go_solo(struct member *member);

// There is something to do for `round`, at `at_ns` at the latest; the member asks again each time.
void member_wake(struct member *member, int64_t at_ns);

// Makes a snapshot as soon as it can.
void member_compact(struct member *member);
void member_backup(struct member *member, const char *file, store_stored_fn *on_over,
                   void *context);
const char *member_backup_why(const struct member *member); // after a backup has failed

#endif
