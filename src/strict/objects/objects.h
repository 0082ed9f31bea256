// SPDX-License-Identifier: MIT
// The replicated state machine of a strict group: objects, locks and client sessions. The module is
// pure: members that apply the same log entries in order reach the same state. Applying never
// fails; an impossible operation yields a result code.
//
// Once a node has opened a session (objects_command_open()), a call proceeds as follows:
//
// 1. The node numbers the call, starting at 1, encodes the call with objects_command_call() and
//    sends the command to the leader, which appends one log entry per command. Thousands of calls
//    may be in flight.
// 2. Every member applies the entry, and `on_answer` reports the response. The leader forwards the
//    response to the node, unless the node is a member and gets its own callback.
// 3. Responses can be lost when the leader changes or a connection breaks. The node then resends
//    all calls in order, starting at the lowest unanswered number. A call that was already executed
//    only has its response repeated.
//
// A call that blocks (on a lock or an empty queue) gets two responses: OBJECTS_WAITING at once,
// which is hidden from users, and the final result later. After a leader change, the node resends
// the call to get the final result. If the user stops waiting, the node must still track the call:
// the `withdraw` operation cancels the wait, and the final response tells whether the call
// succeeded first.
//
// Reads need no log entry; see objects_peek().
//
// Callbacks must not call functions of this module. The module is not thread-safe.
#ifndef OBJECTS_OBJECTS_H
#define OBJECTS_OBJECTS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct objects;

// The result codes of a call to a replicated object. The codes up to OBJECTS_BAD are those of the
// public API (asyncactor/strict.h); the last three are internal.
enum objects_result {
    OBJECTS_DONE = 0,
    OBJECTS_NONE = 1,   // no such key, position or element, or the object is empty
    OBJECTS_EXISTS = 2, // already present; the response carries the existing value
    OBJECTS_FULL = 3,   // a limit on objects, memory or response size is reached
    OBJECTS_HELD = 4,   // another session holds the lock; the response names its node
    OBJECTS_BAD = 5,    // unknown operation or invalid arguments
    // The remaining result codes are handled by the calling node and never reach users.
    OBJECTS_WAITING = 6, // the call is blocked; a later entry produces the final response
    // The call was not executed because an earlier call is missing, or OBJECTS_CALLS_MAX or
    // OBJECTS_CACHED_BYTES_MAX is reached. The node must resend from the lowest unanswered number.
    OBJECTS_ORDER = 7,
    // The session is unknown or has ended. Unanswered calls may or may not have been executed.
    OBJECTS_ENDED = 8,
};

enum {
    OBJECTS_COMMAND_MAX = 64 * 1024,  // maximum size of a command, in bytes
    OBJECTS_RESPONSE_MAX = 64 * 1024, // maximum size of a response, in bytes
    OBJECTS_KEY_MAX = 256,            // maximum length of a dict key or an object name, in bytes
    OBJECTS_MAX = 10000,
    OBJECTS_SESSIONS_MAX = 1024,
    OBJECTS_SESSION_TTL_S = 600, // a session expires after this long without a keepalive
    // After this long without a keepalive, a session's blocked calls are cancelled, so that locks
    // and queue values go to other waiters.
    OBJECTS_WAIT_TTL_S = 10,
    // Limits per session: the number of cached (unacknowledged) responses, their total size in
    // bytes, and the number of blocked calls.
    OBJECTS_CALLS_MAX = 16384,
    OBJECTS_CACHED_BYTES_MAX = 4 * 1024 * 1024,
    OBJECTS_WAITING_MAX = 1024,
};

#define OBJECTS_LIMIT_MAX (UINT64_C(1) << 30) // the highest memory limit, in bytes

// The response to a call. `value` is borrowed, and is either one CBOR item or empty (len 0).
// A response with `number` 0 belongs to no call; its `result` reports on the client's session:
//  - OBJECTS_DONE: the session that was requested with `nonce` is now open.
//  - OBJECTS_FULL: no session was opened, because there are too many; `session` is 0.
//  - OBJECTS_ENDED: the session was closed or has expired.
struct objects_response {
    uint64_t session, number; // the session and the call number that this response belongs to
    int result;
    const uint8_t *value;
    size_t len;
    // Log index of the entry that produced the response; for a lock, the fencing token.
    uint64_t index;
    uint64_t nonce; // echoed from objects_command_open()
};

struct objects_config {
    size_t bytes_max; // memory limit for all objects, used until a log entry sets another
    // Behaves like realloc(); len 0 frees. Must not fail: terminate the process if memory runs out.
    void *(*resize)(void *context, void *old, size_t len);
    // Called on every member with the responses of all sessions. May be NULL.
    void (*on_answer)(void *context, const struct objects_response *response);
    // Called when an object or a lock has changed. Both strings are NUL-terminated; `key` may be
    // empty. The callback may be NULL.
    void (*on_change)(void *context, const char *object, const char *key, uint64_t index);
    void *context;
};

struct objects *objects_new(const struct objects_config *config);
void objects_free(struct objects *objects);

// Applies the log entry at `index`; arbitrary bytes are safe. An entry holds exactly one command,
// so the index is unique and serves as a lock's fencing token or a session's id. An index that was
// already applied is ignored.
void objects_apply(struct objects *objects, uint64_t index, const uint8_t *command, size_t len);

// Runs a read-only operation on the local state and returns a result code. `value` is borrowed
// until the next call. Mutating operations return OBJECTS_BAD.
int objects_peek(struct objects *objects, const char *object, const char *operation,
                 const uint8_t *arguments, size_t len, const uint8_t **value, size_t *value_len);

// Returns the fencing token of the holder of "lock/NAME", or 0 if the lock is free.
uint64_t objects_token(const struct objects *objects, const char *lock);

// Returns the memory usage that counts against the objects' memory limit.
size_t objects_bytes(const struct objects *objects);
// Returns the memory limit that objects_command_limit() has set, or 0 if there is none yet.
size_t objects_limit(const struct objects *objects);
// Replaces `bytes_max` of the configuration. Must be called before any entry is applied.
void objects_set_default_limit(struct objects *objects, size_t bytes_max);
// Returns the log index of the last entry applied or loaded from a snapshot.
uint64_t objects_index(const struct objects *objects);
// Returns the version of the application-defined objects that the cluster has enabled: 0 until
// objects_command_version() raises it.
uint32_t objects_version(const struct objects *objects);

// --- Command encoding --------------------------------------------------------------------------
// Each function writes a command into `buffer` and returns its length. A return value of 0 means
// that `buffer` is too small (OBJECTS_COMMAND_MAX always suffices) or that the arguments are
// invalid, which users should see as OBJECTS_BAD.

struct objects_call {
    uint64_t session, number; // call numbers start at 1 and increase by 1
    // A cumulative acknowledgement: the client has received the responses to all calls up to this
    // call number, counting OBJECTS_WAITING as a response. Members drop the acknowledged responses
    // from their cache.
    uint64_t confirmed;
    // The number of an earlier, blocked call whose final response the client has now received; 0:
    // none. `confirmed` cannot say this, because it already advanced past that call on the interim
    // "waiting" response. The client reports each such number once, in any later call.
    uint64_t late_ack;
    const char *object, *operation; // `object` is "KIND/NAME" or the name of a custom object
    // The call's arguments as a CBOR array, or NULL for none; item_read() defines the allowed
    // items. The arguments are re-encoded in canonical form (RFC 8949, 4.2.1), so that equal values
    // have equal bytes.
    const uint8_t *arguments;
    size_t len;
};
size_t objects_command_call(uint8_t *buffer, size_t size, const struct objects_call *call);

// Opens a session for the named node; the session id is the entry's log index. `nonce` is a
// non-zero number chosen by the caller: a resent command is answered again and opens no second
// session.
size_t objects_command_open(uint8_t *buffer, size_t size, const char *node, uint64_t nonce);
// Closes a session. Its locks pass to the next waiters immediately.
size_t objects_command_end(uint8_t *buffer, size_t size, uint64_t session);
// Encodes the command that switches the application-defined objects to a newer version. A lower
// version is ignored.
size_t objects_command_version(uint8_t *buffer, size_t size, uint32_t version);
// Encodes the command that sets the memory limit to `bytes_max` (1 to OBJECTS_LIMIT_MAX). After
// that command, two things succeed even when memory is full: taking a lock, and a write that frees
// as much as it adds.
size_t objects_command_limit(uint8_t *buffer, size_t size, size_t bytes_max);

// --- Leases (TTLs) of locks, dict entries and sessions -----------------------------------------
// Only the leader tracks expiry times, which are not part of the replicated state, and proposes a
// command when a lease expires. All times must come from one monotonic clock that keeps running
// while the host is suspended. Members never compare clocks: a new leader restarts all leases, so
// a lease may end late but never early.

// Call this when this member has become the Raft leader of `term` (at least 1) and has applied that
// term's first log entry, so that no command of an earlier leader is pending. Restarts the
// countdown of every lease (TTL), except those whose expiry this member has already proposed in
// `term`: that proposal may still be committed.
void objects_become_leader(struct objects *objects, uint64_t term, int64_t now_ns);
// Declares that this member is not the leader, or can no longer be sure that it is. Keepalives are
// then refused and no lease expires.
void objects_become_follower(struct objects *objects);
// Sets the current time. The leader must call this before applying entries, so that new leases
// start at `now_ns`.
void objects_set_time(struct objects *objects, int64_t now_ns);

// Records a keepalive from a session's client, which renews the session's leases. A call also
// counts as a keepalive. Returns false if the session is unknown, one of its leases is expiring, or
// this member is not the leader. The leader must then not acknowledge the keepalive: the client
// would keep using a lock that may be passing to the next holder.
bool objects_keepalive(struct objects *objects, uint64_t session, int64_t now_ns);
// Returns a duration that is no longer than the TTL of any lease that the session's keepalives
// renew. Works on any member, not only the leader.
int64_t objects_shortest_ttl_ns(const struct objects *objects, uint64_t session);
// Returns the time of the next lease expiry; INT64_MAX: none.
int64_t objects_due_ns(struct objects *objects);
// Writes the command that ends one expired lease and returns its length. Call repeatedly until the
// result is 0. A command that has not been applied after one second is produced again.
size_t objects_expire(struct objects *objects, int64_t now_ns, uint8_t *buffer, size_t size);

// --- Snapshots ---------------------------------------------------------------------------------
// A snapshot is the whole state as a byte stream. The same state gives the same bytes on every
// member.

// Starts a snapshot of the current state. Entries may be applied while the snapshot is written: an
// object is serialized to memory just before its first change (copy-on-write). Starting another
// snapshot aborts the current snapshot.
void objects_save_begin(struct objects *objects);
// Writes the next `size` bytes of the snapshot, or fewer at the end. Returns the byte count, or 0
// if the snapshot is complete or was aborted.
size_t objects_save_next(struct objects *objects, uint8_t *buffer, size_t size);
// Returns whether a custom object's `save` has failed since objects_save_begin(). The bytes written
// must then be discarded.
bool objects_save_has_failed(const struct objects *objects);
void objects_save_abort(struct objects *objects);

// Replaces the state with a snapshot, given in chunks of any size; arbitrary bytes are safe. The
// state is incomplete until objects_load_end() returns true. False means an invalid snapshot: all
// sessions and built-in objects are then removed, and custom objects stay as their `load` callback
// left them.
void objects_load_begin(struct objects *objects);
bool objects_load_next(struct objects *objects, const uint8_t *bytes, size_t len);
bool objects_load_end(struct objects *objects);

// Loads a whole snapshot in place of log entries that this member has missed. Returns as
// objects_load_end() does. After a success, call objects_report_install() before any other change.
bool objects_install(struct objects *objects, const uint8_t *bytes, size_t len);
// Calls `on_change` once, with an empty key, for each object that the snapshot has or has removed.
void objects_report_install(struct objects *objects);

// --- Custom objects, defined by the application ------------------------------------------------

// The callbacks of an application-defined object, the same as in asyncactor/strict.h. `apply` must
// be deterministic: no clock, no randomness and no local failures. An impossible operation returns
// a result code (OBJECTS_DONE to OBJECTS_BAD).
struct objects_custom_ops {
    int version; // version of the object's commands, from 0; never decreases
    // Executes a command on the object. `command` is a CBOR array of the operation name and its
    // arguments. `response` must be one CBOR item or empty. *response_len is the capacity on entry
    // and the length on return.
    int (*apply)(void *object, int version, const void *command, size_t len, void *response,
                 size_t *response_len);
    // Returns the object's memory usage, which counts against the limit; may be NULL.
    int64_t (*bytes)(void *object);
    // `save` writes the object to a snapshot, and `load` reads it back. Both return 0 on success;
    // any other result rejects the snapshot. `write` returns 0, and `read` returns the number of
    // bytes read: `len`, or fewer at the end.
    int (*save)(void *object, int (*write)(void *to, const void *bytes, size_t len), void *to);
    int (*load)(void *object, int (*read)(void *from, void *bytes, size_t len), void *from);
    int (*peek)(void *object, const void *query, size_t len, void *response, size_t *response_len);
};
// Registers a custom object. Must be called before any entry is applied or snapshot loaded, with
// the same objects in the same order on all members. `ops` and `object` must outlive `objects`.
// Returns false if the name is in use, too long or contains a slash.
bool objects_add_custom(struct objects *objects, const char *name,
                        const struct objects_custom_ops *ops, void *object);

// --- The operation table, used by help, documentation and tests --------------------------------

enum objects_argument {
    OBJECTS_NUMBER,    // a signed 64-bit integer
    OBJECTS_PRIORITY,  // a signed 64-bit integer; the lowest is served first
    OBJECTS_FROM,      // number of elements to skip, at least 0
    OBJECTS_COUNT,     // maximum number of elements, at least 0
    OBJECTS_POSITION,  // a list index from 0; negative indexes count from the end
    OBJECTS_VALUE,     // any value
    OBJECTS_OLD,       // the expected current value, for compare-and-set
    OBJECTS_KEY,       // a string of at most OBJECTS_KEY_MAX bytes
    OBJECTS_BOOL,      // a boolean
    OBJECTS_LIST,      // an array
    OBJECTS_MAP,       // a map from keys to values
    OBJECTS_ENTRY,     // a map of options for a dict entry: "ttl": seconds, "session": true
    OBJECTS_TAKE_WAIT, // a map of options for taking from a queue: "wait": true
    OBJECTS_TAKE_LOCK, // a map of options for taking a lock: "ttl": seconds, "wait": true
};

enum { OBJECTS_ARGUMENTS_MAX = 4 };

struct objects_operation {
    const char *type, *name;
    bool reads;           // the operation is read-only
    bool is_variadic;     // the last argument may be repeated
    uint8_t least, count; // minimum and maximum number of arguments
    enum objects_argument arguments[OBJECTS_ARGUMENTS_MAX];
    const char *what; // a one-sentence description of the operation
};

// Returns the operation at index `position`, or NULL past the end. Operations are sorted by type.
const struct objects_operation *objects_operation_at(size_t position);
// Writes a synopsis such as "KEY VALUE [OPTIONS]". Returns the length as snprintf() does.
size_t objects_usage(const struct objects_operation *operation, char *text, size_t size);

#endif
