// SPDX-License-Identifier: MIT
// Passes the journal's joins and leaves to a group's hooks. A URL whose hook names no other event
// gets them from a notifier. Programs and other URLs take them into their queues, one at a time.
#ifndef DAEMON_HOOKS_HOOK_FEED_H
#define DAEMON_HOOKS_HOOK_FEED_H

#include "daemon/agent/module.h"
#include "hook_queue.h"

struct hook_feed;

// `wake` is called when the queues may be able to take a change. NULL: out of memory.
struct hook_feed *hook_feed_new(const struct agent_group *group, void (*wake)(void *context),
                                void *context);

// Follows the group's settings; a receiver that stays keeps its position. False: out of memory.
bool hook_feed_configure(struct hook_feed *feed);

const struct hook_source *hook_feed_source(const struct hook_feed *feed);

// Call when the journal has a new change.
void hook_feed_wake(struct hook_feed *feed);

// These implement the module's callbacks for the URLs that have a notifier.
void hook_feed_add_causes(const struct hook_feed *feed, struct causes *causes);
void hook_feed_test(struct hook_feed *feed);
void hook_feed_list(const struct hook_feed *feed, struct json_t *list);

// Passes on no further change. One that a hook already has can still be finished, also after the
// group was left.
void hook_feed_stop(struct hook_feed *feed);
bool hook_feed_is_busy(const struct hook_feed *feed);

// Accepts NULL.
void hook_feed_free(struct hook_feed *feed);

#endif
