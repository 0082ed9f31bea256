// SPDX-License-Identifier: MIT
// The membership with which a station steps in: an ordinary minimal member with a link of its own,
// because the will of the station's connection is taken. The station's loop runs that link.
#ifndef LIB_STATION_STATION_STAND_IN_H
#define LIB_STATION_STATION_STAND_IN_H

#include "lib/group/group.h"

struct stand_in;

// Called after the stand-in's link has run, outside of all callbacks.
typedef void stand_in_ran_fn(void *context);

// Joins the group of `station`, with its name, parameters and value. `station` is the context of
// both callbacks. Returns NULL after logging the cause.
struct stand_in *stand_in_start(struct actor *station, actor_event_fn *on_event,
                                stand_in_ran_fn *on_ran);

// Copies the station's value.
void stand_in_update_value(struct stand_in *stand_in);

// Returns the end of the stand-in's turn, or 0.
int64_t stand_in_until_ns(const struct stand_in *stand_in);

// Ends the turn, and leaves the group. No callback follows this call, and the stand-in frees
// itself. Must not be called from `on_event`.
void stand_in_stop(struct stand_in *stand_in);

#endif
