// SPDX-License-Identifier: MIT
// What the verdict knows about one member, and whether that member could lead. Pure.
#ifndef DAEMON_VERDICT_RULES_FITNESS_H
#define DAEMON_VERDICT_RULES_FITNESS_H

#include "verdict.h"

enum host_presence {
    HOST_PRESENT,
    HOST_AWAY,   // on a planned absence
    HOST_LEFT,   // it has announced its departure
    HOST_SILENT, // it has timed out, or lost its connection
    HOST_ONE_WAY // it does not receive this node's messages
};

// What decides between two members that can both lead.
struct candidacy {
    bool is_program; // it is no agent, and so runs no service
    bool preempts;
    int prefer;
};

struct verdict_member {
    char name[65];
    enum host_presence presence;
    bool is_observer; // it is configured never to lead, or is passive
    bool is_passive;  // it leaves the role to members with work
    bool is_nonvoter; // an observer of a strict group
    bool is_unready;  // it is disabled or unhealthy, or its value is null
    bool is_unheard;  // the transport reports it as present, but it has sent nothing
    bool is_disabled; // it has announced that, so its silence is no fault
    bool had_service; // the group had a service when this member left
    bool is_excused;  // it is muted, and its silence concerns neither a service nor a vote
    struct candidacy candidacy;
};

struct fitness {
    bool is_able;
    int gravity;        // higher for a member that lacks more
    const char *remedy; // static; NULL: the general remedy of CAUSE_NO_STANDBY fits
    char reason[SENTENCE_BYTES];
};

struct fitness member_fitness(const struct verdict_member *member);

#endif
