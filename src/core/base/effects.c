// SPDX-License-Identifier: MIT
#include "effects.h"

#include <assert.h>

// CBOR encoding overhead in bytes: the fixed part of a message, and the header of each node name.
enum { FRAME_BYTES = 36, NAME_HEAD_BYTES = 2 };

static struct effect *emit(struct effects *fx, enum effect_type type)
{
    assert(fx->count < EFFECTS_MAX);
    // If the array is full (and assertions are off), overwrite the last effect.
    fx->count -= fx->count == EFFECTS_MAX;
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
    event->is_tentative = false;
    event->epoch = event->notice_ns = 0;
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
    // This node's name appears twice: as the sender, and in the history.
    size_t mine = 2 * (size_t)nodes_name(&e->nodes, SELF).len;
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

struct question *emit_question(struct effects *fx)
{
    struct question *question = &emit(fx, EFFECT_QUESTION)->question;
    question->count = 0;
    return question;
}

void emit_witness(struct effects *fx, enum witness_action action)
{
    emit(fx, EFFECT_WITNESS)->witness = action;
}

// --- Texts for logs, events and traces -----------------------------------------------------------

// NOLINTBEGIN(bugprone-suspicious-missing-comma): long texts are split into adjacent literals
static const char *const note_texts[] = {
    [NOTE_JOIN_LISTEN] = "J1: link is up; listening for the turn holder",
    [NOTE_JOIN_FIRST] = "J1: no beacon received; starting the first turn",
    [NOTE_JOIN_RING] = "J1: found a turn holder; adopting its rotation order",
    [NOTE_DUPLICATE] = "F4: duplicate of the turn holder's beacon; only restarting the timers",
    [NOTE_REPEAT_TURN] = "F4: the turn holder takes another turn; still following it",
    [NOTE_NEXT_TURN] = "F1: the next turn begins; following the new turn holder",
    [NOTE_ON_SCHEDULE] =
        "Y1: the next turn holder is on schedule; following it, but finishing this node's own turn",
    [NOTE_MERGE] = "F3: beacon from another partition; following its sender",
    [NOTE_COLLISION_WON] =
        "F2: two beacons collided and the earlier one wins; keeping the turn holder",
    [NOTE_COLLISION_LOST] = "F2: two beacons collided and the later one wins; following its sender",
    [NOTE_NO_VALUE] = "F1: ignoring an out-of-order beacon from a node that cannot take a turn",
    [NOTE_SEND_ONLY] =
        "F6: a peer does not receive this node's messages; marking it as send-only (deaf)",
    [NOTE_STILL_SEND_ONLY] = "F6: ignoring a beacon from a send-only peer",
    [NOTE_HIST_ADOPTED] =
        "F5: a peer reports a turn that this node missed; adopting its rotation order",
    [NOTE_SUSPENDED] = "J4: a timer fired late (process suspended or overloaded); sending nothing "
                       "for one gap interval",
    [NOTE_DUPLICATE_NAME] = ("J5: another node uses this node's name; announcing this process to "
                             "it; node names must be unique"),
    [NOTE_PARAMS_OLD] = "V1: a peer uses outdated parameters; sending it the current ones",
    [NOTE_PARAMS_LOCKED] =
        ("V1: the group uses other parameters, but the local ones are locked, so two nodes may "
         "lead at once; configure the same parameters on all nodes"),
    [NOTE_NO_ACK] = "J3: no acknowledgement from the link; skipping this turn",
    [NOTE_VIEW_NEW] = "S1: received a new member list; adopting it",
    [NOTE_VIEW_SEND_ONLY] = "F6: ignoring a member list from a send-only peer",
    [NOTE_VIEW_MISSED] = ("S2: no member list received from the turn holder, so this node has no "
                          "index; check that the transport delivers the channel GROUP/@"),
    [NOTE_VIEW_LOWER] = "S1: received an outdated member list; keeping the current list and giving "
                        "up the index",
    [NOTE_VIEW_TOO_LONG] =
        ("S1: the member list exceeds the limit of 512 members or one packet, so there are no "
         "indexes; split the group or shorten the node names"),
    [NOTE_VIEW_NO_CANDIDATE] =
        "S3: no member is eligible for index 1; not publishing a member list",
#if CORE_HAS_LEASE
    [NOTE_SHARD_LAYOUT] = ("N2: a node uses other shards, and only one layout runs at a time; give "
                           "all nodes the same count, or the same names in the same order"),
    [NOTE_SHARD_CONFLICT] =
        "N6: a partition has healed, and another node owns the same shards; stopping them",
    [NOTE_SHARD_TABLE_FULL] =
        "N1: more than 256 other processes use shards, so this node takes none; split the group",
#endif
    [NOTE_CLAIM] = "L2: no heartbeat from a steady leader; claiming the role",
    [NOTE_INHERIT] = "L5: the steady leader hands over to this node; taking the role",
    [NOTE_LEASE_EXPIRED] =
        "L1: the steady leader's lease has timed out; assuming that it has failed",
    [NOTE_OTHER_LEADER] = ("L4: a partition has healed, and the other steady leader has the higher "
                           "epoch; stepping down"),
    [NOTE_NO_SUCCESSOR] =
        "L5: the successor does not answer or cannot lead yet; this node remains the leader",
    [NOTE_INCUMBENT] = "L4: a partition has healed, and the other steady leader was isolated; this "
                       "node remains the leader",
    [NOTE_SILENT_DEPUTY] =
        "L11: the deputy does not confirm heartbeats; assuming that it has failed",
    [NOTE_OTHER_VOTERS] = ("U1: a member that can lead has other voters or none, so two nodes may "
                           "lead at once; configure the same voters on all nodes"),
    [NOTE_WITNESS_SHARED] =
        ("U7: the witness serves two voters at once, so its vote no longer counts; use one "
         "broker that closes the older of two connections with one client identifier"),
    [NOTE_SOLO] = "U8: the operator has overridden the quorum; this node may lead on its own vote",
};
// NOLINTEND(bugprone-suspicious-missing-comma)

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
    case MEMBER_FAILED:
        return "lost";
    case MEMBER_EXPIRED:
        return "expired";
    case MEMBER_SEND_ONLY:
        return "deaf";
    }
    return "?";
}
