// SPDX-License-Identifier: MIT
// The size of batches and the pause between them, for a broker that may refuse anything (rule R12).
#ifndef PRESENCE_PACE_H
#define PRESENCE_PACE_H

#include <stdbool.h>
#include <stdint.h>

enum { PACE_PAUSE_MS = 20, PACE_STUCK_S = 10 };

// The rate at which one kind of message is sent. Initialize with zeros. A batch is open from its
// first message until the broker has answered all, and only one is open at a time.
struct pace {
    int sent, refused; // the messages of the open batch; `sent` is 0 if no batch is open
    int slowness;      // 0: full speed; each step halves the rate, by the pause and size in turn
    int losses;      // the connections that have ended with an open batch since the last full speed
    int64_t next_ns; // no batch begins before this time
    int64_t hold_ns; // the rate does not rise before this time
    int64_t waiting_ns; // since when the broker has accepted nothing; 0: nothing waits
};

// The size of the next batch, which is `full` while nothing fails.
int pace_size(const struct pace *pace, int full);

// Notes that something waits for the broker. pace_send() does that too.
void pace_wait(struct pace *pace, int64_t now_ns);

// Excludes a time without a connection from the wait for the broker.
void pace_exclude_outage(struct pace *pace, int64_t outage_ns);

// Counts a message of the open batch, or opens one. `is_taken` says that the connection has
// accepted the message.
void pace_send(struct pace *pace, bool is_taken, int64_t now_ns);
void pace_refuse(struct pace *pace);

// These end the open batch, if any: pace_settle() when the broker has answered all its messages,
// and pace_lose() when the connection has ended.
void pace_settle(struct pace *pace, int full, int64_t now_ns);
void pace_lose(struct pace *pace, int64_t now_ns);

// Whether something has waited for PACE_STUCK_S, and the broker has accepted nothing meanwhile.
bool pace_is_stuck(const struct pace *pace, int64_t now_ns);

#endif
