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
    m->nonce = 0;
    m->unready = m->asks = m->left = m->resigns = m->shared = false;
    m->turn = m->steady = 0;
#if CORE_HAS_LEASE
    m->epoch = 0;
    m->lease = (struct lease_fields){0};
#endif
    m->heir = m->follows = NAME_NONE;
    m->wish = (struct preference){0};
    m->away_s = m->rules = 0;
    m->use = USE_GROUP;
    m->value = VALUE_NULL;
    m->history.count = 0;
    m->members = (struct members){0};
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
