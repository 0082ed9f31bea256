// SPDX-License-Identifier: MIT
// Texts for the engine's decisions and reasons, used in logs, events and traces.
#include "core/engine.h"

static const char *const note_texts[] = {
    [NOTE_JOIN_LISTEN] = "J1: link is up -> listen",
    [NOTE_JOIN_FIRST] = "J1: nobody spoke -> begin",
    [NOTE_JOIN_RING] = "J1: heard a turn -> take its ring",
    [NOTE_DUPLICATE] = "F4: a copy of the head's beacon -> only the timers start anew",
    [NOTE_REPEAT_TURN] = "F4: the head takes another turn -> follow",
    [NOTE_NEXT_TURN] = "F1: the next turn -> follow",
    [NOTE_ON_SCHEDULE] = "Y1: the next turn, in time -> follow, and keep the tag to its end",
    [NOTE_MERGE] = "F3: a turn of another island -> follow",
    [NOTE_COLLISION_WON] =
        "F2: two beacons have crossed, and the head's is better -> the head stays",
    [NOTE_COLLISION_LOST] =
        "F2: two beacons have crossed, and the new one is better -> it is the head",
    [NOTE_NO_VALUE] = "F1: it cannot lead, and does not follow the head -> nothing",
    [NOTE_SEND_ONLY] = "F6: it goes on as if this node had said nothing -> it is deaf",
    [NOTE_STILL_SEND_ONLY] = "F6: it does not hear this node -> nothing",
    [NOTE_HIST_ADOPTED] = "F5: told of a turn that this node did not hear -> take its ring",
    [NOTE_SUSPENDED] = "J4: woke late -> silent for one gap",
    [NOTE_DUPLICATE_NAME] = "J5: another node has my name -> say who I am",
    [NOTE_PARAMS_OLD] = "V1: older parameters -> answer with mine",
    [NOTE_PARAMS_LOCKED] =
        ("V1: the group uses other parameters, mine are locked -> I keep them, our turns do "
         "not fit together, and two may lead"),
    [NOTE_LEGACY_RULES] = "I1: it follows older rules -> two may lead for a moment, update it",
    [NOTE_NO_ACK] = "J3: the link is not proven -> no tag",
    [NOTE_VIEW_NEW] = "S1: a new view -> it is the present one",
    [NOTE_VIEW_SEND_ONLY] = "F6: a view by a node that is deaf -> nothing",
    [NOTE_VIEW_MISSED] =
        "S2: it leads, but no view is heard in the views' channel (GROUP/@) -> no index",
    [NOTE_VIEW_LOWER] = "S1: a lower view -> mine stays, and no index",
    [NOTE_VIEW_TOO_LONG] =
        ("S1: the member list exceeds the limit of 512 members or one packet -> no index and "
         "no steady leader; split the group or shorten the node names"),
    [NOTE_VIEW_NO_CANDIDATE] = "S3: nobody may be index 1 -> no view",
    [NOTE_CLAIM] = "L2: no heartbeat from a steady leader -> claim the role",
    [NOTE_INHERIT] = "L5: the steady leader hands over to this node -> take the role",
    [NOTE_LEASE_EXPIRED] = "L1: the steady leader's lease has timed out -> treat it as gone",
    [NOTE_OTHER_LEADER] =
        ("L4: a partition has healed, and the other steady leader has the higher epoch -> "
         "release the role"),
    [NOTE_FORCED_OUT] = "L6: another node was notified that this one is gone -> release the role",
    [NOTE_NO_SUCCESSOR] = "L5: the successor does not answer -> keep the role",
};

const char *note_text(enum note note)
{
    return (size_t)note < sizeof note_texts / sizeof *note_texts ? note_texts[note] : "?";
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
    case MEMBER_SEND_ONLY:
        return "deaf";
    }
    return "?";
}
