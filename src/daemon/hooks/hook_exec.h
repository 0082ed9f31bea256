// SPDX-License-Identifier: MIT
// Runs the hook programs of a group one at a time: in event order, and for each event in the order
// of the settings.
#ifndef DAEMON_HOOKS_HOOK_EXEC_H
#define DAEMON_HOOKS_HOOK_EXEC_H

#include "daemon/config/settings.h"

struct uv_loop_s;
struct hook_exec;
struct hook_source;

enum { HOOK_EXEC_GRACE_MS = 2000 }; // time from SIGTERM to SIGKILL for a hook that timed out

// `settings` must outlive the result. No program starts before `wait_ms` has passed. NULL: out of
// memory.
struct hook_exec *hook_exec_new(struct uv_loop_s *loop, const struct group_settings *settings,
                                int64_t wait_ms);

// Replaces the hooks, from the next event on. If an event is being handled, it keeps its old
// settings, and these are returned; otherwise returns NULL. The caller may free all other earlier
// settings.
const struct group_settings *hook_exec_update(struct hook_exec *exec,
                                              const struct group_settings *settings);

// Queues an event for the programs that subscribe to its type.
void hook_exec_enqueue(struct hook_exec *exec, enum actor_event_type type, const char *json,
                       bool is_reassert);

// Makes the programs take joins and leaves from `source`, which must outlive `exec`. Call it again
// whenever that may have a new one.
void hook_exec_feed(struct hook_exec *exec, const struct hook_source *source);

// While `is_delayed` is set, the queue waits before a program for the `steady` event.
void hook_exec_delay_start(struct hook_exec *exec, bool is_delayed);

// Call when this node leaves the group. From then on, hooks run only for the final state of this
// node's leaderships and member index, and must end within `left_ms`, which is at least 1 s. A
// program that is already running gets half a second.
void hook_exec_begin_shutdown(struct hook_exec *exec, int64_t left_ms);
bool hook_exec_is_busy(const struct hook_exec *exec);

// Call when this node will leave the group once the hooks for the `unsteady` event (loss of
// leadership) have run. Like hook_exec_begin_shutdown(), but those hooks keep their full timeout.
void hook_exec_prepare_leave(struct hook_exec *exec);
// Whether a hook program for the `unsteady` event (loss of leadership) is running or queued.
bool hook_exec_is_stopping(const struct hook_exec *exec);

// See hook_queue_mark_unshards().
void hook_exec_mark_unshards(const struct hook_exec *exec, bool *marks);

// Kills the running program and closes the loop handles. NULL is allowed.
void hook_exec_free(struct hook_exec *exec);

#endif
