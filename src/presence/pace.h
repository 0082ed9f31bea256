// SPDX-License-Identifier: MIT
// The size of batches and the pause between them, for a broker that may refuse anything (rule R12).
#ifndef PRESENCE_PACE_H
#define PRESENCE_PACE_H

#include <stdbool.h>
#include <stdint.h>

enum { PACE_PAUSE_MS = 20, PACE_STUCK_S = 10 };

// Initialize with zeros. One batch is open at a time.
struct pace {
    int sent, refused;  // messages of the open batch; none sent: no batch is open
    int slowness;       // each step halves the rate, by the pause and the size in turn
    int losses;         // connections that have ended with an open batch, since full speed
    int64_t next_ns;    // no batch begins before this time
    int64_t hold_ns;    // the rate does not rise before this time
    int64_t waiting_ns; // since when the broker has accepted nothing; 0: nothing waits
};

// The size of the next batch, which is `full` while nothing fails.
int pace_size(const struct pace *pace, int full);

// Notes that something waits for the broker. pace_send() does that too.
void pace_wait(struct pace *pace, int64_t now_ns);

// Leaves a time without a connection out of that wait.
void pace_exclude_outage(struct pace *pace, int64_t outage_ns);

// Counts a message of the open batch, or opens one. `is_taken`: by the connection.
void pace_send(struct pace *pace, bool is_taken, int64_t now_ns);
void pace_refuse(struct pace *pace);

// These end the open batch, if any: all its messages have an answer, or the connection has ended.
void pace_settle(struct pace *pace, int full, int64_t now_ns);
void pace_lose(struct pace *pace, int64_t now_ns);

bool pace_is_stuck(const struct pace *pace, int64_t now_ns);

#endif
