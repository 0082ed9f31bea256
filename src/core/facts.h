// SPDX-License-Identifier: MIT
// Questions about the state, which change nothing. All floors above ask them.
#ifndef CORE_FACTS_H
#define CORE_FACTS_H

#include "state.h"

bool is_ready(const struct engine *e);         // it has a value and is enabled
bool is_linked(const struct engine *e);        // it listens or runs: what it says is heard
bool is_python_set(const struct message *m);   // a `vers` that is a set of parameters only (M1)
bool is_out_of_turns(const struct node *node); // H1: gone, by more than a lease timeout
bool head_is_me(const struct engine *e);
enum use use_of_params(const struct engine *e); // V1: who runs by those in force
bool holds_tag(const struct engine *e);
bool hold_is_pending(const struct engine *e); // for the first turn, or for another one (D2)
bool link_owes(const struct engine *e);       // J6: it has not confirmed all that was said
bool link_is_slow(const struct engine *e);    // J6: or not within a gap
bool proof_is_stale(const struct engine *e);  // J3: the lease has run out

// The value that the head is worth in P1. There must be a head.
struct value head_value(const struct engine *e);

int64_t cycle_max_ns(const struct engine *e); // cycle + 2.5 gap: by then the line has spoken
// Two that crossed are heard within 2 gap. A node that has heard a beacon waits for longer (W1):
// the difference is for clocks.
int64_t crossing_ns(const struct engine *e);   // 2.125 gap: later ones have not crossed (F2, Y1)
int64_t uncrossing_ns(const struct engine *e); // 2.25 gap: how long a node waits (W1)
// Y1: so long after its beacon a holder may keep its tag beside the next turn. Half of the slack is
// for the clocks of the two.
int64_t willing_ns(const struct engine *e);
int64_t stagger_ns(const struct engine *e, int place);    // gap * (1 - 1/2^place): J1, F3, V1
int64_t some_of(const struct engine *e, int64_t most_ns); // 0 to so much, by chance
bool is_in_crowd(const struct engine *e);                 // M5
int64_t by_chance_ns(const struct engine *e);             // 0 to a gap, in a crowd to more (M5)
int64_t left_out_span_ns(const struct engine *e);         // M5: for all that the view does not name

uint64_t contents_of(const struct message *m); // F4, J5: value and history, hashed

inline int64_t earlier(int64_t a_ns, int64_t b_ns)
{
    return a_ns < b_ns ? a_ns : b_ns;
}

inline int64_t later(int64_t a_ns, int64_t b_ns)
{
    return a_ns > b_ns ? a_ns : b_ns;
}

void store_value(struct stored_value *to, struct value from);
struct value stored_value(const struct stored_value *value); // borrowed

#endif
