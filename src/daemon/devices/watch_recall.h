// SPDX-License-Identifier: MIT
// Some brokers give a wildcard no retained messages, or only a limited number. After each
// connection, this file therefore subscribes briefly to the full topic of each known device whose
// retained word has not arrived. A second instance asks in the same way for the topics of live
// wills, to learn whether they have replaced the retained word (rule R5).
#ifndef DAEMON_DEVICES_WATCH_RECALL_H
#define DAEMON_DEVICES_WATCH_RECALL_H

#include "asyncactor/client.h"
#include "daemon/devices/rules/watch_spec.h"
#include "presence/register.h"

enum { RECALL_BATCH = 16 }; // brokers also limit the subscriptions of a connection

// Initialize with zeros.
struct watch_recall {
    bool is_for_wills; // the owner sets this
    bool is_repeated;  // another pass follows the present one
    int64_t due_ns;    // of the next batch; 0: there is none
    int64_t paused_ns; // no batch begins before this time
    int losses;        // connections that have ended during a batch, since the last complete pass
    uint32_t next;     // the index of an entry
    int count;         // of the topics that are subscribed
    int answers;       // to their requests, which arrive in order; the caller counts them
    char topics[RECALL_BATCH + WATCH_SECTIONS_MAX][WATCH_TEXT_BYTES];
    bool is_refused; // a request of the present pass; the caller sets it, with `has_failed`
    bool has_failed; // until a pass is complete without a refusal
};

// Begins again, after a wildcard was granted or messages were dropped.
void watch_recall_start(struct watch_recall *recall, int64_t now_ns);

// Makes a pass come soon to an entry that has got `is_will_unchecked`.
void watch_recall_note_will(struct watch_recall *recall, int64_t now_ns);

// Notes the end of the connection. Returns true if a batch may have caused it, since some brokers
// deny a subscription by disconnecting. The next pass then waits, for longer each time.
bool watch_recall_lose(struct watch_recall *recall, int64_t now_ns);

// Notes the end of the connection for the checks of wills. Returns a bit for each watch with an
// unanswered request, which the broker may have denied by disconnecting.
uint64_t watch_recall_lose_checks(struct watch_recall *recall, const struct watches *watches);

// `granted` has a bit for each watch that is subscribed. Returns when to call it again.
int64_t watch_recall_run(struct watch_recall *recall, const struct watches *watches,
                         uint64_t granted, struct name_register *names, struct actor_client *client,
                         int64_t now_ns);

// Returns the entry that lacks its retained word from `topic`, if that is the presence topic of an
// actord, which is always retained, and if its watch takes an empty payload for a will. Otherwise
// NULL.
struct register_entry *watch_recall_find_presence(const struct watches *watches,
                                                  const struct name_register *names,
                                                  const char *topic);

bool watch_recall_has(const struct watch_recall *recall, const char *topic);

#endif
