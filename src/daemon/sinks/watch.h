// SPDX-License-Identifier: MIT
// Who leads a group, and who is there, as far as this node knows from its events. It knows no
// clock.
#ifndef DAEMON_WATCH_H
#define DAEMON_WATCH_H

#include "asyncactor/actor.h"

#define WATCH_NEVER INT64_MAX

// Times are readings of CLOCK_BOOTTIME.
struct watch {
    int64_t cycle_ns, gap_ns;
    bool holds;             // this node is tagged,
    int64_t holds_until_ns; // until then
    int64_t turn_ends_ns;   // the planned end of that turn
    char leader[65];        // another, which has led since
    int64_t led_until_ns;   // its turn ends then; 0: it has ended, or is unknown
    bool has_lost_leader;   // that one has gone, and nobody has led since
    int others;             // that are there
    bool knows_group;       // has been there long enough since the link is up
    int64_t vacant_ns;      // nobody leads if nothing is heard until then
};

// All zero at first.
void watch_event(struct watch *watch, const struct actor_event *event);

// Goes by the clock again after a time in which this process did not run.
void watch_restart(struct watch *watch, int64_t now_ns);

// The time `vacant_ns` has come. Nothing follows before somebody leads again.
void watch_found_vacant(struct watch *watch);

// Whether what is kept about the leader is about nobody, or about this node, and so goes with it.
bool watch_ends_leader(const struct watch *watch, int64_t now_ns);

// The other node that leads, as far as is known; NULL: none, or this one. It may be silent for a
// cycle and a half.
const char *watch_leader(const struct watch *watch, int64_t now_ns);

// Whether nobody is there but this node.
bool watch_is_alone(const struct watch *watch);

#endif
