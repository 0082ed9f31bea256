// SPDX-License-Identifier: MIT
// Client sessions give calls exactly-once semantics. A session tracks the last executed call number
// and caches the responses that the caller has not acknowledged.
#ifndef OBJECTS_BASE_SESSION_H
#define OBJECTS_BASE_SESSION_H

#include "objects_state.h"

// Returns the session with this id, or NULL if it is unknown or has ended.
struct session *session_find(const struct objects *objects, uint64_t id);
// Creates a session. `id` must exceed all existing session ids; objects_command_open() describes
// the other parameters.
struct session *session_open(struct objects *objects, uint64_t id, uint64_t nonce,
                             struct span node);
void session_close(struct objects *objects, struct session *session);

// Drops the cached responses that the caller has acknowledged; see struct objects_call.
void session_acknowledge(struct objects *objects, struct session *session, uint64_t confirmed,
                         uint64_t late_ack);
// Returns whether the session's response cache is full.
bool session_is_full(const struct session *session);
// Returns the cached response to the session's call `number`, which must have been executed.
// Returns NULL if the client has acknowledged the latest response to that call, even if that
// response was only "still waiting" (OBJECTS_WAITING).
const struct cached_response *session_cached_response(const struct session *session,
                                                      uint64_t number);
// Records the session's next call as executed and caches its response.
void session_cache_response(struct objects *objects, struct session *session,
                            const struct cached_response *cached, struct span value);
// Records that one more call of the session is blocked. The first blocked call starts the timer
// `wait_ttl`, which cancels the blocked calls if the client stops sending keepalives.
void session_wait(struct objects *objects, struct session *session);
// Restarts the timer that cancels a silent client's blocked calls. Called after the timer has
// expired; does nothing unless the session still has blocked calls.
void session_restart_wait_ttl(struct objects *objects, struct session *session);
// Completes a blocked call: caches the final response and reports the response to `on_answer`.
void session_complete_blocked(struct objects *objects, uint64_t id, uint64_t number, int result,
                              struct span value);

// Snapshot loading. A session record is followed by its response records, which apply to the
// session loaded last. Each function returns false for an invalid record.
#define RECORD_SESSION 'S'
#define RECORD_RESPONSE 'A'
#define RECORD_LATE 'L'
bool session_load(struct objects *objects, struct span record, uint64_t *answers);
bool session_load_response(struct objects *objects, struct span record);
bool session_load_late(struct objects *objects, struct span record);

#endif
