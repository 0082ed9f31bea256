// SPDX-License-Identifier: MIT
// The state that the referee's own files share: all that is seen of each node and island from
// outside, how long things may take, and the checks. A check is called when its matter has changed.
#ifndef SIM_REFEREE_STATE_H
#define SIM_REFEREE_STATE_H

#include "referee.h"
#include "slots.h"
#include "views.h"

enum { ISLANDS_MAX = 64, NOBODY = -1 };

// The state of a node as it is seen from outside.
struct seat {
    bool tagged;
    int64_t until_ns;         // of the tag, by the world's clock
    uint64_t slot;            // of its last slot event
    int64_t counts_ns;        // since when it counts for I1: when it has read what waited,
    int64_t met_ns;           // and after it has met the others of its island
    int64_t ready_ns;         // since when it could lead; NEVER: it cannot
    bool unable;              // it runs, and cannot lead
    int64_t cut_ns;           // since when it is cut off; NEVER: it is not
    bool deaf;                // it hears nobody
    bool owes_untag;          // it slept past the end of its tag
    uint64_t ring, head;      // of its last slot event, hashed; 0: none yet
    int64_t cycle_ns, gap_ns; // in force; 0: it has not said yet
    struct params params;     // all of them
    uint64_t slots_seen;      // of its island when it led last, or might first have
    int64_t led_ns;           // its last tag
    int64_t spoke_ns;         // its last beacon
    int64_t told_ns;          // when it heard that the last holder has gone; NEVER: it has not
    bool on_ring;             // in its own view
    int at, side;             // its island, and the one before
    bool recovered;           // since it came there
    int64_t steady_ns;        // until when it is the steady leader; 0: it is not
    int64_t promised_ns;      // the same, but it outlasts the process
    int64_t reported_ns;      // when it reported that
    int64_t epoch, epoch_ns;  // its last epoch, and when it began
    uint32_t index;           // S2; 0: it has none
    bool settling;            // as it has said last
    uint64_t shares;          // S4: in which it had its last index, hashed
    int64_t settled_ns;       // when it got that
    int64_t began_ns;         // its process
    int64_t linked_ns;        // when its link came back
    int64_t frozen_ns, thawed_ns;
    int64_t left_ns;    // when somebody last said that it has
    int64_t gone_ns;    // when a transport last told somebody that it is gone; 0: never
    int64_t touched_ns; // when something was done to it last
    int64_t owes_ns;    // since when it has to stop what that gave it to do; NEVER: it need not
};

// I15: a turn that is over before its time.
struct handover {
    int holder;       // NOBODY: nothing is expected
    int64_t spoke_ns; // its beacon
    int64_t said_ns;  // that its turn is over; NEVER: it has not
    bool has_heir;    // and who leads until the next turn stands
};

// Nodes that hear each other.
struct island {
    int64_t turn_ns;      // the last tag or renewal; NEVER: none yet
    int64_t disturbed_ns; // the last time that something happened to a node
    int64_t check_ns;     // I2: when to look
    int64_t met_by_ns;    // I4: when it has to be one ring; NEVER: nothing is expected
    int64_t moved_ns;     // when nodes came or went last
    uint64_t turns;       // since then
    bool tells;           // I4: both sides have taken so many turns that their rings tell of it
    int64_t overlap_ns;   // I8: since when two are tagged; NEVER: they are not
    uint64_t left_slot;   // when a node was gone last
    int speaker;          // of the last beacon; NOBODY: there was none
    struct handover handover;
    struct slots slots;     // all of them
    struct slots steady;    // of the present time without disturbance
    bool is_late;           // the present slot is: somebody kept silent before it
    int64_t settles_ns;     // I10: by when everybody has an index
    int64_t one_set_ns;     // I16: by when all have the same parameters
    int64_t two_ns;         // I17: since when it has two steady leaders; NEVER: it does not
    int64_t led_ns;         // I19: when a steady leader last reported its role, or the end of it
    int64_t failover_by_ns; // I19: when the next one has to lead; NEVER: no failover is expected
};

struct referee {
    const struct world *world;
    struct referee_config config;
    struct seat *seats;
    int seat_count;
    struct island islands[ISLANDS_MAX];
    int island_count;
    int64_t look_ns; // I10: when to look whether two have one index
    struct views *views;
    bool look_steady; // I17: somebody has become the steady leader
    int *holders;     // of each index, while looking
    int *tagged;      // nodes
    int tagged_count;
    int64_t begin_ns, now_ns;
    uint64_t violations;
    struct violation first;
    uint64_t violations_of[INVARIANTS];
    struct violation first_of[INVARIANTS];
};

// --- referee_state.c ---
__attribute__((format(printf, 3, 4))) void blame(struct referee *r, enum invariant invariant,
                                                 const char *format, ...);
const char *name_at(const struct referee *r, int node);
struct island *island_of(struct referee *r, int node);
int64_t spare_ns(const struct referee *r);
int64_t gaps_ns(const struct referee *r, int tenths);
int64_t pause_ns(const struct referee *r, int cycles);
int64_t meeting_ns(const struct referee *r);
bool is_apart(const struct referee *r, int node);
bool is_present(const struct referee *r, int node);
bool is_on(const struct referee *r, int node, const struct island *island);
int count_ready(const struct referee *r, const struct island *island);

// --- referee_turns.c ---
void add_tagged(struct referee *r, int node);
void remove_tagged(struct referee *r, int node);
void check_tagged(struct referee *r);
void check_ready(struct referee *r);
void expect_turn(struct referee *r, struct island *island);
bool had_leader(const struct referee *r, const struct island *island, int64_t since_ns);
void check_first_leader(struct referee *r);
void check_pause(struct referee *r, struct island *island);
bool is_steady(const struct referee *r, const struct island *island);
void hear_beacon(struct referee *r, struct island *island);
bool has_ring(const struct referee *r, int node);
void end_meeting(struct referee *r, struct island *island);
void check_meeting(struct referee *r, struct island *island);
void check_turns(struct referee *r, const struct island *island);
void check_lease(struct referee *r, int node);
void check_first_word(struct referee *r, int node, const struct event *event);

// --- referee_handover.c ---
// Returns what is expected after these news, which end what was. Call it before they count.
struct handover handover_after(struct referee *r, const struct news *news);
void see_word(struct referee *r, int node, const struct message *vers);
void see_told(struct referee *r, int node, int about);
void check_handover(struct referee *r, struct island *island);

// --- referee_sets.c ---
// Notes the parameters that the node has from now on.
void see_set(struct referee *r, int node, const struct params *params);
void expect_one_set(struct referee *r, struct island *island);
void check_sets(struct referee *r, struct island *island);

// --- referee_shares.c ---
void expect_settled(struct referee *r, struct island *island);
void check_indices(struct referee *r);
void see_view(struct referee *r, int node, const struct message *view);
void see_leave(struct referee *r, struct name name);
void check_settled(struct referee *r, struct island *island);
void see_settled(struct referee *r, int node, const struct event *event);
void see_settling(struct referee *r, int node);

// --- referee_steady.c ---
void see_steady(struct referee *r, int node, int64_t until_ns, int64_t epoch);
void see_unsteady(struct referee *r, int node);
// Call it after something has happened to the node, before the island counts as disturbed.
void expect_failover(struct referee *r, int node);
void check_failover(struct referee *r, struct island *island);
void check_steady_leaders(struct referee *r);

#endif
