// SPDX-License-Identifier: MIT
#include "effects.h"

#include <assert.h>

// Encoding overhead in bytes: per message, excluding node, value and names, and per name.
enum { FRAME_BYTES = 36, NAME_HEAD_BYTES = 2 };

static struct effect *emit(struct effects *fx, enum effect_type type)
{
    assert(fx->count < EFFECTS_MAX);
    fx->count -= fx->count == EFFECTS_MAX; // with NDEBUG, overwrite the last effect
    struct effect *effect = &fx->items[fx->count++];
    effect->type = type;
    return effect;
}

struct message *emit_send(const struct engine *e, struct effects *fx, enum message_type type)
{
    struct message *m = &emit(fx, EFFECT_SEND)->send;
    m->type = type;
    m->node = nodes_name(&e->nodes, SELF);
    message_clear(m);
    return m;
}

struct event *emit_event(struct effects *fx, enum event_type type)
{
    struct event *event = &emit(fx, EFFECT_EVENT)->event;
    event->type = type;
    event->slot = 0;
#if CORE_HAS_LEASE
    event->epoch = 0;
#endif
    event->who = NAME_NONE;
    event->value = VALUE_NULL;
    event->ring.count = event->remote.count = 0;
    event->roster = (struct members){0};
    return event;
}

void emit_note(struct effects *fx, enum note note, struct name who)
{
    if (CORE_HAS_NOTES) {
        struct effect *effect = emit(fx, EFFECT_NOTE);
        effect->noted.note = note;
        effect->noted.who = who;
    }
}

void emit_drop(struct effects *fx, enum drop reason)
{
    emit(fx, EFFECT_DROP)->drop = reason;
}

void emit_ring(const struct engine *e, struct history *to, const struct ring *from)
{
    to->count = 0;
    for (uint32_t i = 0; i < from->count; i++) {
        to->names[to->count++] = nodes_name(&e->nodes, from->ids[i]);
    }
}

bool beacon_fits_packet(const struct engine *e, node_id predecessor)
{
    size_t mine = 2 * (size_t)nodes_name(&e->nodes, SELF).len; // in `node` and in the history
    size_t other = nodes_name(&e->nodes, predecessor).len;
    return FRAME_BYTES + e->self.value.len + mine + other + 2 * NAME_HEAD_BYTES <=
           e->config.packet_max;
}

void fill_beacon_history(const struct engine *e, struct message *m, const struct ring *ring,
                         uint32_t limit)
{
    size_t bytes = FRAME_BYTES + m->value.len + (m->type == MESSAGE_PING ? m->node.len : 0);
    m->history.count = 0;
    for (uint32_t i = 0; i < ring->count && i < limit; i++) {
        struct name name = nodes_name(&e->nodes, ring->ids[i]);
        bytes += name.len + NAME_HEAD_BYTES;
        if (i > 0 && bytes > e->config.packet_max) {
            break;
        }
        m->history.names[m->history.count++] = name;
    }
}

void emit_ack_request(struct effects *fx)
{
    emit(fx, EFFECT_REQUEST_ACK);
}

// --- Texts for logs, events and traces -----------------------------------------------------------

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
