// SPDX-License-Identifier: MIT
// Judges by the labels and the true history alone that a gateway hides no death.
#include "sites.h"

#include <stdio.h>
#include <sys/param.h>

// An agent lags, and looks for a message that changes no state only every few seconds.
enum { MARGIN = 2 * LAGS + 5 };

int labelled_gateway(int name)
{
    int at = name;
    for (int length = 0; length < NAMES; length++) {
        const int via = site_nodes[at].via;
        if (via == NO_GATEWAY || via == UNKNOWN_GATEWAY) {
            return at == name ? NO_GATEWAY : site_nodes[name].via;
        }
        at = via;
    }
    return NO_GATEWAY;
}

// Returns when the absence began that lasts at that time, or 0 if the node is online.
static int absent_since(int name, int time)
{
    const struct site_node *node = &site_nodes[name];
    int count = 0;
    while (count < node->change_count && node->changes[count] <= time) {
        count++;
    }
    return count % 2 == 1 ? node->changes[count - 1] : 0;
}

// Whether a gateway in the chain is absent at that time, and was not outlived by the name, whose
// will has come at `will`.
static bool is_excused(int name, int will, int time)
{
    for (int at = labelled_gateway(name); at != NO_GATEWAY; at = labelled_gateway(at)) {
        const int since = absent_since(at, time);
        if (since != 0 && will - since <= OUTLIVED + LAGS) {
            return true;
        }
    }
    return false;
}

// Returns the first time from `from` on at which no gateway excuses the name, or FOREVER.
static int end_of_excuse(int name, int will, int from)
{
    for (int time = from; time <= world.now; time++) {
        if (!is_excused(name, will, time)) {
            return time;
        }
    }
    return FOREVER;
}

// Returns the last time, up to `until`, at which a gateway has ended a break without a will.
static int end_of_break(int name, int until)
{
    int end = 0;
    for (int at = labelled_gateway(name); at != NO_GATEWAY; at = labelled_gateway(at)) {
        const struct site_node *gateway = &site_nodes[at];
        for (int i = 0; i < gateway->break_count && gateway->breaks[i] <= until; i++) {
            end = MAX(end, gateway->breaks[i]);
        }
    }
    return end;
}

// Returns from when on the gather time of that absence runs: from the leave, from the return of
// the gateways, or from a message that disproves the label. Only the first return counts.
static int gathers_from(int name, int number)
{
    const int left = world.histories[name].absences[number].left;
    const int will = absent_since(name, left), disproved = site_nodes[name].disproved[number];
    const int reconnected = MAX(left, end_of_break(name, left + GATHER + LAGS));
    for (int time = left; time <= left + GATHER + LAGS; time++) {
        if (is_excused(name, will, time)) {
            const int ended =
                MIN(end_of_excuse(name, will, time), disproved != 0 ? disproved : FOREVER);
            return MAX(ended, reconnected);
        }
    }
    return reconnected;
}

bool may_have_been_behind(int name, int number, bool has_faults)
{
    // An agent that finds the absence only in the row cannot know.
    if (has_faults) {
        return labelled_gateway(name) != NO_GATEWAY;
    }

    const int left = world.histories[name].absences[number].left, will = absent_since(name, left);
    for (int time = left - GATHER; time <= left + GATHER; time++) {
        if (is_excused(name, will, time)) {
            return true;
        }
    }
    return end_of_break(name, left + GATHER) >= left - GATHER;
}

void judge_deaths(void)
{
    char rule[100];
    FOR_SITE_NODES (name) {
        const struct history *history = &world.histories[name];
        for (int i = 0; i < history->count; i++) {
            const int limit = gathers_from(name, i) + GATHER + MARGIN;
            snprintf(rule, sizeof rule, "the death of %d at %d is told by %d", name,
                     history->absences[i].left, limit);
            expect(limit > world.now || is_told_in_time(name, i, limit), rule);
        }
    }
}

void judge_last_belief(void)
{
    char rule[100];
    FOR_SITE_NODES (name) {
        const unsigned bit = 1U << name;
        if ((world.muted & bit) != 0) {
            continue;
        }
        snprintf(rule, sizeof rule, "the receiver knows in the end whether %d is missing", name);
        if ((world.dead & bit) == 0) {
            expect((world.state.names & bit) == 0, rule);
        } else if (!is_excused(name, site_nodes[name].began, world.now)) {
            expect((world.state.names & bit) != 0, rule);
        }
    }
}
