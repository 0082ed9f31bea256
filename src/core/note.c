// SPDX-License-Identifier: MIT
// Decisions of the engine, and why a tag ends, in words: for the log, for events and traces.
#include "engine.h"

const char *note_text(enum note note)
{
    switch (note) {
    case NOTE_JOIN_LISTEN:
        return "J1: link is up -> listen";
    case NOTE_JOIN_FIRST:
        return "J1: nobody spoke -> begin";
    case NOTE_JOIN_RING:
        return "J1: heard a turn -> take its ring";
    case NOTE_COPY:
        return "F4: a copy of the head's beacon -> only the timers start anew";
    case NOTE_AGAIN:
        return "F4: the head takes another turn -> follow";
    case NOTE_NEXT:
        return "F1: the next turn -> follow";
    case NOTE_WILLING:
        return "Y1: the next turn, in time -> follow, and keep the tag to its end";
    case NOTE_MET:
        return "F3: a turn of another island -> follow";
    case NOTE_CROSSED_WON:
        return "F2: two beacons have crossed, and the head's is better -> the head stays";
    case NOTE_CROSSED_LOST:
        return "F2: two beacons have crossed, and the new one is better -> it is the head";
    case NOTE_NO_VALUE:
        return "F1: it cannot lead, and does not follow the head -> nothing";
    case NOTE_DEAF:
        return "F6: it goes on as if this node had said nothing -> it is deaf";
    case NOTE_STILL_DEAF:
        return "F6: it does not hear this node -> nothing";
    case NOTE_OBEY:
        return "F5: told of a turn that this node did not hear -> take its ring";
    case NOTE_SUSPENDED:
        return "J4: woke late -> silent for one gap";
    case NOTE_OWN_NAME:
        return "J5: another node has my name -> say who I am";
    case NOTE_PARAMS_OLD:
        return "V1: older parameters -> answer with mine";
    case NOTE_PARAMS_LOCKED:
        return "V1: the group uses other parameters, mine are locked -> I keep them, our turns do "
               "not fit together, and two may lead";
    case NOTE_OLDER_RULES:
        return "I1: it follows older rules -> two may lead for a moment, update it";
    case NOTE_NO_PROOF:
        return "J3: the link is not proven -> no tag";
    case NOTE_VIEW_NEW:
        return "S1: a new view -> it is the present one";
    case NOTE_VIEW_DEAF:
        return "F6: a view by a node that is deaf -> nothing";
    case NOTE_VIEW_MISSED:
        return "S2: it leads, but no view is heard in the views' channel (GROUP/@) -> no index";
    case NOTE_VIEW_OTHER:
        return "S1: a lower view -> mine stays, and no index";
    case NOTE_VIEW_TOO_LONG:
        return "S1: the member list exceeds the limit of 512 members or one packet -> no index and "
               "no steady leader; split the group or shorten the node names";
    case NOTE_VIEW_HEADLESS:
        return "S3: nobody may be index 1 -> no view";
    case NOTE_CLAIM:
        return "L2: no heartbeat from a steady leader -> claim the role";
    case NOTE_INHERIT:
        return "L5: the steady leader hands over to this node -> take the role";
    case NOTE_LEASE_EXPIRED:
        return "L1: the steady leader's lease has timed out -> treat it as gone";
    case NOTE_OTHER_LEADER:
        return "L4: a partition has healed, and the other steady leader has the higher epoch -> "
               "release the role";
    case NOTE_FORCED_OUT:
        return "L6: another node was notified that this one is gone -> release the role";
    case NOTE_NO_SUCCESSOR:
        return "L5: the successor does not answer -> keep the role";
    }
    return "?";
}

const char *untag_text(enum untag_reason reason)
{
    switch (reason) {
    case UNTAG_END:
        return "end";
    case UNTAG_HANDOVER:
        return "handover";
    case UNTAG_DISABLED:
        return "disabled";
    case UNTAG_LEASE:
        return "lease";
    case UNTAG_SUSPEND:
        return "suspend";
    case UNTAG_LINK:
        return "link";
    case UNTAG_STOP:
        return "stop";
    }
    return "?";
}

const char *member_text(enum member_reason reason)
{
    switch (reason) {
    case MEMBER_NEW:
        return "new";
    case MEMBER_RETURNED:
        return "returned";
    case MEMBER_LEFT:
        return "left";
    case MEMBER_LOST:
        return "lost";
    case MEMBER_EXPIRED:
        return "expired";
    case MEMBER_DEAF:
        return "deaf";
    }
    return "?";
}
