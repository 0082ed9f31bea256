// SPDX-License-Identifier: MIT
// The sessions of bloc clients and their indexes, replicated among the agents of a group. Each
// agent announces its own clients. The leader, the agent with index 1, builds the index table, and
// all agents respond from that table. Does no I/O: the time is an argument, and packets go to a
// callback.
//
// No two clients hold the same index. An agent serves a table only for a limited time after the
// leader's last broadcast of it. That time, the broadcast's delay and a client's timeout add up to
// the settle time, so all old indexes have expired when a new table takes effect.
#ifndef DIRECTORY_BLOC_SESSIONS_H
#define DIRECTORY_BLOC_SESSIONS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { SESSIONS_MAX = 4096 };

struct sessions;

// Creates an empty set of client sessions. A session expires after `timeout_ns` without a request.
// Clients get their shard indexes once the set has not changed for `settle_ns`. Returns NULL if out
// of memory.
struct sessions *sessions_new(int64_t timeout_ns, int64_t settle_ns);
void sessions_free(struct sessions *sessions);

// Returns the minimum wait before new client indexes take effect, for the given gap. The wait is
// long enough for every client to poll again and give up its old index.
int64_t sessions_settle_min_ns(int64_t timeout_ns, int64_t gap_ns);

// Sets the gap. Call first, and whenever it changes. Returns false if the configured wait
// (--bloc-settle) is too short for this gap; clients then get no indexes.
bool sessions_set_gap(struct sessions *sessions, int64_t gap_ns);

// The member list that the group has agreed on: the names in index order, and this node's index.
struct sessions_roster {
    int64_t view;
    uint32_t index;
    size_t count;
    const char *const *names;
};
void sessions_settled(struct sessions *sessions, int64_t now_ns,
                      const struct sessions_roster *roster);
// Reports that the group's member list is changing again.
void sessions_settling(struct sessions *sessions, int64_t now_ns);

enum sessions_state { SESSIONS_SETTLING, SESSIONS_SETTLED, SESSIONS_FULL };

struct sessions_response {
    enum sessions_state state;
    uint32_t index, total; // SESSIONS_SETTLED only: the client's shard, from 1 to `total`
};

// sessions_poll() handles a client's poll and keeps the session alive. sessions_leave() ends the
// session.
struct sessions_response sessions_poll(struct sessions *sessions, int64_t now_ns, const char *id);
void sessions_leave(struct sessions *sessions, int64_t now_ns, const char *id);

// Handles a message from another agent; messages of other protocols are ignored. Returns false if
// the leader has a different --bloc-timeout or --bloc-settle; clients then get no indexes.
bool sessions_receive(struct sessions *sessions, int64_t now_ns, const char *sender,
                      const void *bytes, size_t len);

// Returns the leader's name if its periodic broadcast of the client indexes is overdue, or NULL.
const char *sessions_silent_leader(const struct sessions *sessions, int64_t now_ns);

// sessions_step() expires clients and sends the packets that are due, each of at most `capacity`
// bytes. sessions_due_ns() returns when to call it next; any other call may bring that time
// forward.
typedef void sessions_send_fn(void *context, const uint8_t *bytes, size_t len);
void sessions_step(struct sessions *sessions, int64_t now_ns, size_t capacity,
                   sessions_send_fn *send, void *context);
int64_t sessions_due_ns(const struct sessions *sessions);

#endif
