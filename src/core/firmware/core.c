// SPDX-License-Identifier: MIT
// The core's interface for firmware without libasyncactor: packets go in and out, and events are
// delivered by callback.
#include "asyncactor/core.h"

#include "base/util/byte_order.h"
#include "core/engine.h"
#include "core/wire/codec.h"

#include <string.h>

struct actor_core {
    void (*send)(void *context, const void *packet, size_t len);
    void (*tell)(void *context, enum actor_core_news news, const char *who, int64_t until_ns);
    void *context;
    struct engine *engine;
    struct effects effects;
};

static size_t aligned(size_t bytes)
{
    size_t unit = sizeof(max_align_t);
    return (bytes + unit - 1) / unit * unit;
}

static uint32_t clamp_capacity(unsigned nodes)
{
    return nodes < ENGINE_NODES_MIN   ? ENGINE_NODES_MIN
           : nodes > ENGINE_NODES_MAX ? ENGINE_NODES_MAX
                                      : nodes;
}

size_t actor_core_bytes(unsigned nodes)
{
    return aligned(sizeof(struct actor_core)) + engine_bytes(clamp_capacity(nodes));
}

// --- Effects -------------------------------------------------------------------------------------

static void send_message(const struct actor_core *core, const struct message *message)
{
    uint8_t packet[MESSAGE_MAX_BYTES];
    size_t len = codec_encode(message, packet, sizeof packet);
    if (len > 0) {
        core->send(core->context, packet, len);
    }
}

static void notify(const struct actor_core *core, enum actor_core_news news, struct name who,
                   int64_t until_ns)
{
    if (core->tell != NULL) {
        char name[NAME_MAX_BYTES + 1];
        memcpy(name, who.len > 0 ? who.text : "", who.len);
        name[who.len] = '\0';
        core->tell(core->context, news, who.len > 0 ? name : NULL, until_ns);
    }
}

static void deliver_event(const struct actor_core *core, const struct event *event)
{
    switch (event->type) {
    case EVENT_TAG:
    case EVENT_RENEW:
        notify(core, ACTOR_CORE_LEADS, NAME_NONE, event->until_ns);
        break;
    case EVENT_UNTAG:
    case EVENT_DETAG:
        notify(core, ACTOR_CORE_ENDS, NAME_NONE, 0);
        break;
    case EVENT_PING:
        notify(core, ACTOR_CORE_FOLLOWS, event->who, 0);
        break;
    case EVENT_JOIN:
        notify(core, ACTOR_CORE_JOIN, event->who, 0);
        break;
    case EVENT_LEAVE:
        notify(core, ACTOR_CORE_LEAVE, event->who, 0);
        break;
    case EVENT_NAME_TAKEN:
        notify(core, ACTOR_CORE_NAME_TAKEN, NAME_NONE, 0);
        break;
    case EVENT_SETUP:
    case EVENT_SLOT:
    case EVENT_GOOD_NODE:
    case EVENT_RECOVER:
    case EVENT_LEAVE_CONFIRMED:
    case EVENT_SEND_ONLY:
    case EVENT_SETTLING:
    case EVENT_SETTLED:
    case EVENT_SHARDS:
    case EVENT_ROSTER:
    case EVENT_STEADY:
    case EVENT_UNSTEADY:
    case EVENT_STEADY_PING:
    case EVENT_STOPPING:
        break;
    }
}

static void step(struct actor_core *core, const struct input *input)
{
    engine_step(core->engine, input, &core->effects);
    for (uint32_t i = 0; i < core->effects.count; i++) {
        const struct effect *effect = &core->effects.items[i];
        if (effect->type == EFFECT_SEND) {
            send_message(core, &effect->send);
        } else if (effect->type == EFFECT_EVENT) {
            deliver_event(core, &effect->event);
        }
    }
}

// --- Inputs --------------------------------------------------------------------------------------

static struct params params_of(const struct actor_core_config *config)
{
    struct params params = params_default;
    params.cycle_ns = config->cycle_ns != 0 ? config->cycle_ns : params.cycle_ns;
    params.gap_ns = config->gap_ns != 0 ? config->gap_ns : params.gap_ns;
    return params;
}

// Encodes `number` as a CBOR integer. `cbor` must hold 5 bytes.
static struct value write_value(int number, uint8_t *cbor)
{
    uint32_t size = number < 0 ? (uint32_t)(-1 - (int64_t)number) : (uint32_t)number;
    unsigned major = number < 0 ? 0x20 : 0;
    size_t bytes = size < 24 ? 0 : size < 256 ? 1 : size < 65536 ? 2 : 4;
    cbor[0] = (uint8_t)(major | (bytes == 0 ? size : bytes == 1 ? 24 : bytes == 2 ? 25 : 26));
    be_store(cbor + 1, size, bytes);
    return (struct value){cbor, 1 + bytes};
}

struct actor_core *actor_core_init(void *memory, const struct actor_core_config *config)
{
    struct params params = params_of(config);
    uint8_t value[5];
    if (memory == NULL || config->name == NULL || !name_is_valid(name_of(config->name)) ||
        config->number == 0 || config->number > NONCE_MAX || params_validate(&params) != NULL ||
        config->draw == NULL || config->send == NULL || config->lease_ns < 0) {
        return NULL;
    }
    struct actor_core *core = memory;
    memset(core, 0, sizeof *core);
    core->send = config->send;
    core->tell = config->tell;
    core->context = config->context;
    const struct engine_config to = {
        .name = name_of(config->name),
        .nonce = config->number,
        .params = params,
        .enabled = true,
        .value = write_value(config->value, value),
        .keepalive_ns = config->lease_ns,
        .echoes = config->hears_itself,
        .takeover = TAKEOVER_AT_ONCE,
        .packet_max = MESSAGE_MAX_BYTES,
        .capacity = clamp_capacity(config->nodes),
        .get_random = config->draw,
        .random_context = config->context,
    };
    core->engine = engine_init((char *)memory + aligned(sizeof *core), &to);
    return core;
}

void actor_core_link(struct actor_core *core, int64_t now_ns, bool is_up)
{
    step(core, &(struct input){.type = is_up ? INPUT_LINK_UP : INPUT_LINK_DOWN, .now_ns = now_ns});
}

void actor_core_hear(struct actor_core *core, int64_t now_ns, const void *packet, size_t len)
{
    struct message message;
    if (codec_decode(packet, len, &message) == DROP_NONE &&
        engine_can_hold_names(core->engine, &message)) {
        const struct input input = {.type = INPUT_MESSAGE, .now_ns = now_ns, .message = &message};
        step(core, &input);
    }
}

void actor_core_timer(struct actor_core *core, int64_t now_ns)
{
    step(core, &(struct input){.type = INPUT_TIMER, .now_ns = now_ns});
}

void actor_core_proven(struct actor_core *core, int64_t now_ns, int64_t sent_ns)
{
    step(core, &(struct input){.type = INPUT_ACK, .now_ns = now_ns, .sent_ns = sent_ns});
}

void actor_core_leave(struct actor_core *core, int64_t now_ns)
{
    step(core, &(struct input){.type = INPUT_STOP, .now_ns = now_ns});
}

int64_t actor_core_due_ns(const struct actor_core *core)
{
    return engine_deadline_ns(core->engine);
}

int64_t actor_core_leads_until_ns(const struct actor_core *core)
{
    return engine_tagged_until_ns(core->engine);
}
