// SPDX-License-Identifier: MIT
// Sites for the world of world.h. Its stations become nodes with labels, links and wills, and the
// agents apply the rules AL15 and AL16 to them. site_referee.c judges the receiver's messages.
#ifndef TESTS_SIM_ALERTS_SITES_H
#define TESTS_SIM_ALERTS_SITES_H

#include "world.h"

// Values of `via` and `uplink` that are no node's index.
enum { NO_GATEWAY = 0, UNKNOWN_GATEWAY = NAMES };
// Seconds. The will of a silent node comes after 1.5 keepalives, less its earlier silence.
enum { KEEPALIVE = 120, WILL_MIN = KEEPALIVE / 2, WILL_MAX = 3 * KEEPALIVE / 2, OUTLIVED = 210 };
enum { CHANGES_MAX = 512 };

struct site_node {
    // The tests set these.
    int site;   // the value of the label `site`; 0: there is none
    int via;    // the label
    int uplink; // the node that really carries the traffic
    int keepalive, leave_after;
    int unpowered; // until when the node is off, and carries no traffic
    int stopped;   // until when only its program does not run
    bool is_agent; // it responds to questions, and is otherwise silent; a device reports instead

    bool is_reachable;
    enum alert_node_state state;
    int will, leave, wake, reconnect; // when these are due; 0: they are not
    int began;                        // the will or the start of the sleep
    int heard[LAGS];                  // the last own message, as of each of the last seconds
    int response;                     // when it responds to a question

    // Each change between online and absent, which includes a pending leave and sleep.
    int change_count, changes[CHANGES_MAX];
    // Each reconnection after a break that was too short for a will.
    int break_count, breaks[CHANGES_MAX];
    // When a message has first passed through its labelled gateway after each of its leaves.
    int disproved[ABSENCES_MAX];
};

extern struct site_node site_nodes[NAMES];

#define FOR_SITE_NODES(name) for (int(name) = FIRST_STATION; (name) < NAMES; (name)++)

// Gives an open world nodes that are online devices without labels.
void open_sites(void);

// The broker notices these at once, unlike a loss of power.
void crash_node(int name, int seconds);
void put_to_sleep(int name, int away);

// The world calls the first in each second, and the second before an agent notes the statuses.
void advance_sites(void);
void apply_site_rules(struct agent *a, const struct scene *scene);

// --- site_referee.c ---

// Returns the gateway that the label names, or NO_GATEWAY if the label has no effect.
int labelled_gateway(int name);
// Whether a gateway may have explained that absence, which is then no news afterwards.
bool may_have_been_behind(int name, int number, bool has_faults);

// These fail the test. The first is for a world in which no agent fails.
void judge_deaths(void);
void judge_last_belief(void);

#endif
