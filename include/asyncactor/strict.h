// SPDX-License-Identifier: MIT
// Strict groups: their members elect a leader by majority (Raft) instead of by beacons, and share
// objects and locks. Nobody leads without a majority, and no two ever do.
//
// In order of use: configure, join with an actor, found the cluster once, then call, read and lock.
// Threads, times, strings and errors are as in actor.h. Callbacks come from the link's loop, and
// may call everything here but actor_strict_free() and actor_call_wait().
#ifndef ASYNCACTOR_STRICT_H
#define ASYNCACTOR_STRICT_H

#include <asyncactor/actor.h>

#ifdef __cplusplus
extern "C" {
#endif

// What a call comes to. 0 and above: carried out, in one order for everybody.
enum actor_result {
    ACTOR_DONE = 0,
    ACTOR_NONE = 1,       // there is no such key, place or element
    ACTOR_EXISTS = 2,     // it is there already; the answer holds it
    ACTOR_FULL = 3,       // the object, or what all may hold
    ACTOR_HELD = 4,       // the lock is another's; the answer holds whose
    ACTOR_BAD = 5,        // this object has no such operation, or not with these arguments
    ACTOR_NO_LEADER = -1, // there was none within the timeout; not carried out
    ACTOR_BUSY = -2,      // too much is under way; not carried out
    ACTOR_DENIED = -3,    // this node is no member; not carried out
    ACTOR_UNKNOWN = -4,   // there was no answer within the timeout; perhaps carried out
};
// The word for a result: "done", "no-leader", ...; static.
const char *actor_result_name(int result);

// --- Joining -------------------------------------------------------------------------------------

struct actor_strict;
struct actor_strict_config;

// A configuration with all defaults, or NULL without memory. Freed by the caller, any time after
// actor_strict_new().
struct actor_strict_config *actor_strict_config_new(void);
void actor_strict_config_free(struct actor_strict_config *config);
// Tells why the last setter, or actor_strict_new(), has failed; owned by config.
const char *actor_strict_config_why(const struct actor_strict_config *config);

// The file that this member is kept in (SQLite). Default, and NULL: memory only; whoever starts
// again is a new member then, and a majority that ends at one time takes everything with it.
int actor_strict_config_set_store(struct actor_strict_config *config, const char *file);
// The next actor_strict_new() deletes what the store has, and begins as a new member; with
// `backup`, of actor_strict_backup(), it founds a cluster with all that this file has.
int actor_strict_config_reset(struct actor_strict_config *config, const char *backup);
// Where the other members reach this one: "ADDRESS:PORT", "[IPV6]:PORT" (port 0: any) or
// "unix:PATH". Default: any port, of all addresses if there is a key, else of 127.0.0.1.
int actor_strict_config_set_listen(struct actor_strict_config *config, const char *place);
// What the others are told of that, where it differs (NAT). Default: the addresses of this host.
int actor_strict_config_set_address(struct actor_strict_config *config, const char *place);
// 32 bytes that all members have. Without them only members on this host are met.
int actor_strict_config_set_key(struct actor_strict_config *config, const unsigned char key[32]);
// The same from a file, whose first key it is: 64 hexadecimal digits a line. NULL: none.
int actor_strict_config_set_key_file(struct actor_strict_config *config, const char *path);
// How long a leader may be silent: 0.1 to 60 s, default 1 s. A new one comes after up to twice
// that.
int actor_strict_config_set_election(struct actor_strict_config *config, int64_t election_ns);
// How many members are to vote: 1, 3 (default), 5 or 7. The others observe.
int actor_strict_config_set_voters(struct actor_strict_config *config, int voters);
// Whether this one may vote. Default: it may.
int actor_strict_config_set_votes(struct actor_strict_config *config, bool votes);
// Founds the cluster when exactly so many nodes without one are there, and all expect as many, 1
// to 7. Set it on fewer than twice as many nodes. Default, and 0: actor_strict_create() does.
int actor_strict_config_set_expect(struct actor_strict_config *config, int expect);
// After how long a silent voter loses its vote to an observer, 1 s to 1 year; 0: never. Default 600
// s.
int actor_strict_config_set_replace(struct actor_strict_config *config, int64_t replace_ns);
// What all objects may take together, 1 to 1024 MiB; the same for all members. Default 64 MiB.
int actor_strict_config_set_memory(struct actor_strict_config *config, size_t bytes);
// Tells of each change that this member has carried out, by the event `change`. Default: it does
// not.
int actor_strict_config_set_changes(struct actor_strict_config *config, bool changes);

// An object of the program's own. `apply` gives the same on every member: no clock, no chance, no
// failing; what it cannot do is a result. `command` is a CBOR array: the operation and its
// arguments. `answer` is one CBOR item, or nothing; *answer_len: room, then used. They may call
// nothing here.
struct actor_object_ops {
    int version; // of its commands, from 0; never taken back
    int (*apply)(void *object, int version, const void *command, size_t len, void *answer,
                 size_t *answer_len);
    int64_t (*bytes)(void *object); // what it takes, for the limit; NULL: nothing
    // Return 0. `write` returns 0, `read` how many bytes there were: `len`, or fewer at the end.
    int (*save)(void *object, int (*write)(void *to, const void *bytes, size_t len), void *to);
    int (*load)(void *object, int (*read)(void *from, void *bytes, size_t len), void *from);
    int (*peek)(void *object, const void *query, size_t len, void *answer, size_t *answer_len);
};
// Adds one; on all members the same ones, in the same order, at most 16. `ops` and `object` outlive
// the member. Its calls name it as it is here.
int actor_strict_config_add_object(struct actor_strict_config *config, const char *name,
                                   const struct actor_object_ops *ops, void *object);

// Checks the store's path and the listening address without using them, so another process may run
// the member. Do not call it while this process has the store open: closing the file would drop the
// store's lock. ACTOR_EINVAL or ACTOR_EIO, with a `why` in config.
int actor_strict_config_check(struct actor_strict_config *config);

// Makes `actor`'s group a strict one: it sends no beacons from now on. Its events tag, renew, untag
// and ping, steady, unsteady and steady-ping are of the leader by majority, with its term.
// Everybody in the group has to do so. ACTOR_EINVAL, ACTOR_ENOMEM or ACTOR_EIO, with a `why` in
// config; ACTOR_EUNSUPPORTED: this build has no libsodium. Blocks while the file is read.
int actor_strict_new(struct actor_strict **strict, struct actor *actor,
                     struct actor_strict_config *config);
// Leaves at once; before the actor and the link are freed, whose loop has to run once more. NULL is
// allowed. What is under way is answered before it returns, and no callback comes after that. Locks
// that were not given up are free when their ttl is over.
void actor_strict_free(struct actor_strict *strict);
// Is called from the loop once actor_strict_free() has closed the store: only then may it be opened
// again, moved or deleted.
void actor_strict_on_closed(struct actor_strict *strict, void (*on_closed)(void *context),
                            void *context);

// --- Calls: carried out once, however often leaders change ---------------------------------------

// The answer is one CBOR item, or nothing (len 0), valid for the call. `index`: its place in the
// log, which only grows: a lock's token.
typedef void actor_answer_fn(void *context, int result, const void *answer, size_t len,
                             uint64_t index);
// Calls an operation of "KIND/NAME" (doc/objects.md), or of an object of the program's own.
// `arguments` is a CBOR array; NULL: none. timeout_ns 0: none. The answer comes when a majority has
// stored the call and this member has carried it out. ACTOR_EINVAL: it cannot be a call;
// ACTOR_ENOMEM.
int actor_call(struct actor_strict *strict, const char *object, const char *operation,
               const void *arguments, size_t len, int64_t timeout_ns, actor_answer_fn *on_answer,
               void *context);
// Waits no longer for what was called with `context`: the answer comes soon, as at the end of the
// timeout. A call that stands in line leaves it.
void actor_call_cancel(struct actor_strict *strict, const void *context);

enum actor_read {
    ACTOR_READ_SURE,  // as of now: the leader asks a majority
    ACTOR_READ_LEASE, // as of now, by the leader's clock: one message less
    ACTOR_READ_HERE,  // what this member has; actor_strict_age() tells how old that may be
};
// Reads: as actor_call(), for operations that change nothing.
int actor_read(struct actor_strict *strict, enum actor_read level, const char *object,
               const char *operation, const void *arguments, size_t len, int64_t timeout_ns,
               actor_answer_fn *on_answer, void *context);
// How long ago this member last heard the leader, in ns; 0: it leads; -1: it never has.
int64_t actor_strict_age(const struct actor_strict *strict);

// Runs the link's loop until the answer is there, or waits where a thread does
// (actor_link_start()). Returns the result, or an error of actor_call().
// *answer_len: room, then used; an answer that does not fit is left out. ACTOR_ESTATE: in a
// callback.
int actor_call_wait(struct actor_strict *strict, const char *object, const char *operation,
                    const void *arguments, size_t len, int64_t timeout_ns, void *answer,
                    size_t *answer_len, uint64_t *index);

// Convert JSON to CBOR and back; numbers stay exact. Return the length, or ACTOR_EINVAL if the
// input is malformed, the other format cannot hold it (NaN, say), or `size` is too small.
int actor_json_to_cbor(const char *json, void *bytes, size_t size);
int actor_cbor_to_json(const void *bytes, size_t len, char *json, size_t size);

// --- Locks ---------------------------------------------------------------------------------------

// `until_ns`: act no longer than this; told again each time that it moves. 0: the lock is lost, or
// was not to be had, for `reason`: "held", "lease", "no-leader", ...
typedef void actor_lock_fn(void *context, const char *lock, int64_t until_ns, uint64_t token,
                           const char *reason);
// Takes a lock, or (`wait`) stands in line for it. Whoever is silent for ttl_ns, 1 s to 1 h, loses
// it. The actor's events `lock` and `unlock` tell of it, too. ACTOR_ESTATE: this node has it, or
// asks for it already.
int actor_lock(struct actor_strict *strict, const char *lock, int64_t ttl_ns, bool wait,
               actor_lock_fn *on_lock, void *context);
// Gives it up, or asks no longer. The function above is not called any more. ACTOR_ESTATE: it is
// not ours.
int actor_unlock(struct actor_strict *strict, const char *lock);
// Until when this node holds a lock, as found by the clock now; 0: it does not.
int64_t actor_locked_until(const struct actor_strict *strict, const char *lock);

// Called for each change of an object or a lock that this member has carried out. NULL: no longer.
// A member that is new or far behind loads a snapshot: the changes in it are not told.
typedef void actor_change_fn(void *context, const char *object, const char *key, uint64_t index);
void actor_strict_watch(struct actor_strict *strict, actor_change_fn *on_change, void *context);

// --- Members -------------------------------------------------------------------------------------

enum actor_role { ACTOR_VOTER, ACTOR_OBSERVER, ACTOR_NO_MEMBER };

// Founds a cluster with this node as its first voter, after it has listened for a second. The
// result is ACTOR_EXISTS if there is one in this group, or this node is in one. ACTOR_ESTATE: that
// is asked already.
int actor_strict_create(struct actor_strict *strict, actor_answer_fn *on_answer, void *context);
// Gives a node another role; the answer comes when that is committed. ACTOR_EINVAL: it is not
// known.
int actor_strict_change(struct actor_strict *strict, const char *node, enum actor_role role,
                        int64_t timeout_ns, actor_answer_fn *on_answer, void *context);
// Leaves the others, and founds a cluster with all that this member has: for when the majority is
// lost for good. What only the others had stored is lost.
int actor_strict_solo(struct actor_strict *strict);
// Writes a snapshot as soon as it can.
void actor_strict_snapshot(struct actor_strict *strict);
// Copies this member's file while it runs. ACTOR_ESTATE: it has none. The answer ACTOR_BAD has
// the cause as a CBOR text.
int actor_strict_backup(struct actor_strict *strict, const char *file, actor_answer_fn *on_over,
                        void *context);

// Lets objects of the program's own have commands of this version: replace the programs one by one,
// then ask for it. ACTOR_EINVAL: a member does not know the version yet, or has not said so.
int actor_strict_set_version(struct actor_strict *strict, unsigned version, int64_t timeout_ns,
                             actor_answer_fn *on_answer, void *context);

// Writes how things stand as a JSON object that ends in NUL. Returns its length, or ACTOR_EINVAL.
int actor_strict_status(const struct actor_strict *strict, char *json, size_t size);

#ifdef __cplusplus
}
#endif
#endif
