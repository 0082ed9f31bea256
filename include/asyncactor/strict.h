// SPDX-License-Identifier: MIT
// Strict groups: the members form a Raft cluster, which elects a leader by majority and replicates
// objects and locks. A leader needs a majority, and two members never lead at the same time.
//
// Create a configuration, attach it to an actor and bootstrap the cluster once; then call, read and
// lock. Threads, times, strings and error codes follow actor.h, but handles and callbacks must not
// be NULL unless stated otherwise. Callbacks run in the link's loop, and may call any function of
// this header except actor_strict_free() and actor_call_wait(). In every function, a `timeout_ns`
// of 0 means no timeout.
#ifndef ASYNCACTOR_STRICT_H
#define ASYNCACTOR_STRICT_H

#include <asyncactor/actor.h>

#ifdef __cplusplus
extern "C" {
#endif

// The result of a call. 0 and above: the call was applied, in the same order on all members.
enum actor_result {
    ACTOR_DONE = 0,
    ACTOR_NONE = 1,       // no such key, position or element
    ACTOR_EXISTS = 2,     // the item already exists; the response contains it
    ACTOR_FULL = 3,       // the object's limit or the total memory limit is reached
    ACTOR_HELD = 4,       // the lock is held; the response names the holder
    ACTOR_BAD = 5,        // unknown operation or invalid arguments
    ACTOR_NO_LEADER = -1, // no leader within the timeout; not applied
    ACTOR_BUSY = -2,      // too many calls in progress; not applied
    ACTOR_DENIED = -3,    // this node is not a member; not applied
    ACTOR_UNKNOWN = -4,   // no response within the timeout; may have been applied
};
// Returns the name of a result ("done", "no-leader", ...) as a static string.
const char *actor_result_name(int result);
// Writes why a call or read of a built-in object had the result ACTOR_BAD, for example `unknown
// operation "inc" (use get, set, add)`. Returns the length, or ACTOR_EINVAL if `size` is too small;
// 512 bytes suffice.
int actor_explain_bad_call(const char *object, const char *operation, bool is_read, char *text,
                           size_t size);

// --- Joining -------------------------------------------------------------------------------------

struct actor_strict;
struct actor_strict_config;

// actor_strict_config_new() returns a default configuration, or NULL if memory runs out. The caller
// owns the configuration and may free it any time after actor_strict_new().
struct actor_strict_config *actor_strict_config_new(void);
void actor_strict_config_free(struct actor_strict_config *config);
// Returns the message for the last error of a setter or of actor_strict_new(). `config` owns the
// string.
const char *actor_strict_config_why(const struct actor_strict_config *config);

// Sets the SQLite file that stores this member's state. NULL: memory only. A member without a file
// restarts as a new member, and all data is lost if a majority stops at once. actor_strict_new()
// therefore requires this call, except for a member that may not vote, whose default is memory.
// An empty name is refused.
int actor_strict_config_set_store(struct actor_strict_config *config, const char *file);
// Makes the next actor_strict_new() delete the stored state and start as a new member. If `backup`
// names a file from actor_strict_backup(), the member bootstraps a new cluster from that file. An
// unusable backup makes actor_strict_new() fail, and leaves the stored state unchanged.
int actor_strict_config_reset(struct actor_strict_config *config, const char *backup);
// A store belongs to the node name that last opened it, and actor_strict_new() fails under another
// name, also a new host name. This function lets the node take over the store of its former `name`.
// Default, and NULL: none.
int actor_strict_config_set_renamed_from(struct actor_strict_config *config, const char *name);
// Sets the endpoint on which this member accepts other members: "ADDRESS:PORT", "[IPV6]:PORT" (port
// 0: any) or "unix:PATH". Default: any port, on all addresses if a key is set, else on 127.0.0.1.
// With port 0, a member that has a store first tries the port of its previous run.
int actor_strict_config_set_listen(struct actor_strict_config *config, const char *endpoint);
// Sets the endpoint to advertise if it differs from the listening endpoint (NAT): "HOST[:PORT]",
// where HOST may be a name. Default: the node's address (actor_link_config_set_address()).
int actor_strict_config_set_address(struct actor_strict_config *config, const char *endpoint);
// Sets the 32-byte key that all members share. Without a key, only members on this host can
// connect.
int actor_strict_config_set_key(struct actor_strict_config *config, const unsigned char key[32]);
// Sets the key to the first key in a file with 64 hexadecimal digits per line. NULL: none.
int actor_strict_config_set_key_file(struct actor_strict_config *config, const char *path);
// Sets the election timeout: 0.1 to 60 s, default 1 s. Replacing a silent leader takes up to twice
// that time.
int actor_strict_config_set_election(struct actor_strict_config *config, int64_t election_ns);
// Sets the target number of voters: 1, 3 (default), 5 or 7. Further members are observers.
int actor_strict_config_set_voters(struct actor_strict_config *config, int voters);
// Sets whether this member may become a voter. Default: true.
int actor_strict_config_set_votes(struct actor_strict_config *config, bool votes);
// Bootstraps the cluster automatically once `expect` nodes (1 to 7) are present that have no
// cluster and have the same setting. If twice that many nodes have the setting, they must be able
// to reach each other when they first start, or two clusters may form. Default, and 0: wait for
// actor_strict_create().
int actor_strict_config_set_expect(struct actor_strict_config *config, int expect);
// Sets how long a voter may be silent before an observer replaces it: 1 s to 1 year, or 0 for
// never. Default: 600 s.
int actor_strict_config_set_replace(struct actor_strict_config *config, int64_t replace_ns);
// Sets the memory limit for all objects together: 1 to 1024 MiB, default 64 MiB. The leader's
// limit applies to all members.
int actor_strict_config_set_memory(struct actor_strict_config *config, size_t bytes);
// Emits a `change` event for each change that this member applies. Default: off.
int actor_strict_config_set_changes(struct actor_strict_config *config, bool changes);

// A custom replicated object. `apply` must be deterministic: it uses no clock and no randomness,
// and reports a command that it cannot execute as a result. `command` is a CBOR array of the
// operation and its arguments. `answer` receives one CBOR item or nothing; `*answer_len` is the
// capacity on entry and the length on return. `peek` serves reads in the same way. These functions
// must not call the library.
struct actor_object_ops {
    // The newest version of the object's commands that this code supports. Starts at 0, and must
    // never decrease.
    int version;
    int (*apply)(void *object, int version, const void *command, size_t len, void *answer,
                 size_t *answer_len);
    int64_t (*bytes)(void *object); // memory use, counted against the limit; NULL: 0
    // `save` writes a snapshot and `load` restores it; both return 0 on success. `write` returns 0
    // on success. `read` returns the number of bytes read: `len`, or fewer at the end. If `save`
    // fails, the member keeps its log and tries again later.
    int (*save)(void *object, int (*write)(void *to, const void *bytes, size_t len), void *to);
    int (*load)(void *object, int (*read)(void *from, void *bytes, size_t len), void *from);
    int (*peek)(void *object, const void *query, size_t len, void *answer, size_t *answer_len);
};
// Registers a custom object, which calls address by `name`. All members must register the same
// objects in the same order, at most 16. `ops` and `object` must outlive the member.
int actor_strict_config_add_object(struct actor_strict_config *config, const char *name,
                                   const struct actor_object_ops *ops, void *object);

// Checks the store's path and the listening address without using them, so another process may run
// the member. Do not call it while this process has the store open: closing the file would drop the
// store's lock. Errors: ACTOR_EINVAL or ACTOR_EIO, with a message in actor_strict_config_why().
int actor_strict_config_check(struct actor_strict_config *config);
// Checks likewise that the store does not belong to another node than the one that `link` names.
// A store that cannot be read passes. Errors: ACTOR_EINVAL, with such a message.
int actor_strict_config_check_owner(struct actor_strict_config *config,
                                    const struct actor_link_config *link);

// Makes the actor's group a strict group, which elects its leader with Raft; all nodes of the group
// must do so. The built-in election stops. The leadership events (tag, renew, untag, ping, steady,
// unsteady and steady-ping) then describe the Raft leader and carry its term. Blocks while the
// store is read. The caller frees the result with actor_strict_free(). Errors: ACTOR_EINVAL,
// ACTOR_ENOMEM or ACTOR_EIO (see actor_strict_config_why()), ACTOR_ESTATE if the group is already
// strict, and ACTOR_EUNSUPPORTED in a build with --disable-strict or --without-sodium.
int actor_strict_new(struct actor_strict **strict, struct actor *actor,
                     struct actor_strict_config *config);
// Stops the member at once. Call it before freeing the actor and the link, and let the loop run
// once more afterwards. Pending calls complete before this function returns, and only the callback
// of actor_strict_on_closed() runs later. Locks that are still held expire with their TTL. NULL is
// allowed.
void actor_strict_free(struct actor_strict *strict);
// Sets a callback that runs in the loop once actor_strict_free() has closed the store. Only then
// may the file be reopened, moved or deleted.
void actor_strict_on_closed(struct actor_strict *strict, void (*on_closed)(void *context),
                            void *context);
// A disabled member passes Raft's leadership on, in search of an enabled one. Set `keep` while all
// members are disabled on purpose, so that calls and locks have a stable leader. NULL is allowed.
void actor_strict_keep_leadership(struct actor_strict *strict, bool keep);

// --- Calls: applied once, even across leader changes ---------------------------------------------

// Receives the result of a call. `answer` is one CBOR item, or empty (`len` 0), and is valid during
// the callback. `index` is the call's log index, which only grows and is a lock's fencing token.
typedef void actor_answer_fn(void *context, int result, const void *answer, size_t len,
                             uint64_t index);
// Calls an operation on the object "KIND/NAME" (doc/optional/objects.md) or on a custom object.
// `arguments` is a CBOR array, or NULL for none. The callback runs when a majority has stored the
// call and this member has applied it. Errors: ACTOR_EINVAL for a malformed call, and ACTOR_ENOMEM.
int actor_call(struct actor_strict *strict, const char *object, const char *operation,
               const void *arguments, size_t len, int64_t timeout_ns, actor_answer_fn *on_answer,
               void *context);
// Stops waiting for the calls and reads that were made with `context`. Their callbacks run soon, as
// if the timeout had expired. A blocked call leaves its wait queue.
void actor_call_cancel(struct actor_strict *strict, const void *context);

enum actor_read {
    ACTOR_READ_SURE,  // linearizable: the leader confirms with a majority
    ACTOR_READ_LEASE, // relies on the leader's lease instead of asking a majority
    ACTOR_READ_HERE,  // local and possibly stale; see actor_strict_age()
};
// Runs a read-only operation at a consistency level. The other arguments are as for actor_call().
int actor_read(struct actor_strict *strict, enum actor_read level, const char *object,
               const char *operation, const void *arguments, size_t len, int64_t timeout_ns,
               actor_answer_fn *on_answer, void *context);
// Returns the nanoseconds since this member last heard from the leader: 0 on the leader itself, and
// -1 if the member has never had a leader.
int64_t actor_strict_age(const struct actor_strict *strict);

// Synchronous actor_call(). Runs the link's loop until the response arrives, or blocks if the link
// has a thread (actor_link_start()). `*answer_len` is the capacity on entry and the length on
// return; a response that does not fit is omitted. Returns an actor_result: ACTOR_BAD also for a
// malformed call, and ACTOR_BUSY also if memory runs out. Returns ACTOR_ESTATE if called from a
// callback; no completed call has that result.
int actor_call_wait(struct actor_strict *strict, const char *object, const char *operation,
                    const void *arguments, size_t len, int64_t timeout_ns, void *answer,
                    size_t *answer_len, uint64_t *index);

// These functions convert between JSON and CBOR; numbers stay exact. They return the length, or
// ACTOR_EINVAL if the input is malformed, the other format cannot represent it (NaN, for example),
// or `size` is too small.
int actor_json_to_cbor(const char *json, void *bytes, size_t size);
int actor_cbor_to_json(const void *bytes, size_t len, char *json, size_t size);

// --- Locks ---------------------------------------------------------------------------------------

// Reports the state of a lock. The application must stop acting by `until_ns`, and the callback
// runs again whenever that time changes. `token` is the fencing token. If `until_ns` is 0, the lock
// was lost or not acquired, for `reason`: "held" (another request has it), "timeout", "no-leader"
// (timed out without a leader), "lease" (not renewed in time), "stop", "busy" or "unknown".
typedef void actor_lock_fn(void *context, const char *lock, int64_t until_ns, uint64_t token,
                           const char *reason);
// Acquires a lock, or with `wait` queues for it, for at most `timeout_ns`. A holder that is silent
// for `ttl_ns` (1 s to 1 h) loses the lock. The actor also emits `lock` and `unlock` events.
//
// `lock` and `context` together identify the request. Requests of one node exclude each other like
// those of different nodes, and are served in order. A request that fails need not be released.
// Errors: ACTOR_EINVAL for an invalid TTL or name (1 to 251 bytes of UTF-8 without a slash), and
// ACTOR_ESTATE if the same request exists or the node has 1,000 requests.
int actor_lock_request(struct actor_strict *strict, const char *lock, int64_t ttl_ns, bool wait,
                       int64_t timeout_ns, actor_lock_fn *on_lock, void *context);
// Releases the lock or abandons the request, whose callback does not run again. Returns
// ACTOR_ESTATE if the request does not exist or has already failed.
int actor_lock_release(struct actor_strict *strict, const char *lock, const void *context);
// Returns the time at which the request's lock expires, or 0 if it does not hold the lock now.
int64_t actor_lock_held_until(const struct actor_strict *strict, const char *lock,
                              const void *context);

// Short forms for a program with one request for each lock. actor_lock() has no timeout, and
// returns ACTOR_ESTATE if this node has any request for the lock. The other two functions refer to
// this node's oldest request.
int actor_lock(struct actor_strict *strict, const char *lock, int64_t ttl_ns, bool wait,
               actor_lock_fn *on_lock, void *context);
int actor_unlock(struct actor_strict *strict, const char *lock);
int64_t actor_locked_until(const struct actor_strict *strict, const char *lock);

// Receives each change to an object or lock that this member applies. A new or lagging member loads
// the leader's snapshot instead. It then reports each object once with an empty `key`, also those
// that have become empty: any key may have changed. Pass NULL to stop watching.
typedef void actor_change_fn(void *context, const char *object, const char *key, uint64_t index);
void actor_strict_watch(struct actor_strict *strict, actor_change_fn *on_change, void *context);

// --- Members -------------------------------------------------------------------------------------

enum actor_role { ACTOR_VOTER, ACTOR_OBSERVER, ACTOR_NO_MEMBER };

// Listens for an existing cluster for one second, then bootstraps a cluster with this node as its
// first voter. The result is ACTOR_EXISTS if the group or this node already has a cluster. Returns
// ACTOR_ESTATE if an earlier request is still pending.
int actor_strict_create(struct actor_strict *strict, actor_answer_fn *on_answer, void *context);
// Changes a node's role. The callback, which may be NULL, runs when the change is committed.
// The result is ACTOR_DENIED if `node` is no member, and the leader has not heard from it.
// It is ACTOR_BUSY, with the cause as a CBOR text, if most of the resulting voters do not respond,
// and ACTOR_UNKNOWN if the leader has logged the change but could not commit it.
// Returns ACTOR_EINVAL if the node is unknown, and ACTOR_ESTATE if too many requests are pending.
int actor_strict_change(struct actor_strict *strict, const char *node, enum actor_role role,
                        int64_t timeout_ns, actor_answer_fn *on_answer, void *context);
// Leaves the cluster and bootstraps a single-member cluster from the local store. Use it when the
// majority is permanently lost. Entries that only the other members have stored are lost. If the
// store is being written, the change is made after that write.
int actor_strict_solo(struct actor_strict *strict);
// Requests a snapshot as soon as possible.
void actor_strict_snapshot(struct actor_strict *strict);
// Copies the store to `file` while the member runs. On failure the result is ACTOR_BAD, with the
// cause as a CBOR text. Returns ACTOR_ESTATE if the member has no file or a backup is in progress.
int actor_strict_backup(struct actor_strict *strict, const char *file, actor_answer_fn *on_over,
                        void *context);

// Enables commands of `version` for custom objects. Upgrade the members one by one, then call this
// function. `on_answer` may be NULL. Returns ACTOR_EINVAL unless every member has announced support
// for the version.
int actor_strict_set_version(struct actor_strict *strict, unsigned version, int64_t timeout_ns,
                             actor_answer_fn *on_answer, void *context);

// Writes the member's status as a NUL-terminated JSON object. Returns the length, or ACTOR_EINVAL.
int actor_strict_status(const struct actor_strict *strict, char *json, size_t size);

// A member of the cluster, as this one sees it. Valid during the callback.
struct actor_strict_member {
    const char *name;
    bool is_voter, is_reachable;
    bool is_catching_up; // it has lost data, and does not vote yet
};
typedef void actor_strict_member_fn(void *context, const struct actor_strict_member *member);
// Calls `on_member` for each member, and writes why this one cannot serve calls, or "" if it can.
void actor_strict_members(const struct actor_strict *strict, actor_strict_member_fn *on_member,
                          void *context, char *obstacle, size_t size);

#ifdef __cplusplus
}
#endif
#endif
