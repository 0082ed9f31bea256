// SPDX-License-Identifier: MIT
#include "record_input.h"

#include "core/wire/codec.h"

#include <string.h>

static const struct record_input_keys keys[RECORD_INPUT_TYPES] = {
    [INPUT_TIMER] = {.input = "timer"},
    [INPUT_MESSAGE] = {.input = "message", .numbers = {"is_view"}, .bytes = "packet"},
    [INPUT_LINK_UP] = {.input = "link-up",
                       .numbers = {"lease_ns", "packet_max", "view_max", "crowd"}},
    [INPUT_LINK_DOWN] = {.input = "link-down"},
    [INPUT_ACK] = {.input = "proof", .numbers = {"sent_ns"}},
    [INPUT_LOST] = {.input = "lost", .numbers = {"sent_ns"}},
    [INPUT_VALUE] = {.input = "value", .bytes = "value"},
    [INPUT_ENABLE] = {.input = "enable"},
    [INPUT_DISABLE] = {.input = "disable"},
    [INPUT_PARAMS] = {.input = "parameters",
                      .numbers = {"version", "cycle_ns", "gap_ns", "nodes", "splits", "n_hosts",
                                  "force_in"}},
    [INPUT_PEER_GONE] = {.input = "gone",
                         .numbers = {"incarnation"},
                         .bytes = "node",
                         .is_name = true},
    [INPUT_PEER_PRESENT] = {.input = "here",
                            .numbers = {"incarnation"},
                            .bytes = "node",
                            .is_name = true},
    [INPUT_PEER_ASKED] = {.input = "asked", .bytes = "node", .is_name = true},
    [INPUT_PEER_KEEPALIVE] = {.input = "keepalive",
                              .numbers = {"seconds"},
                              .bytes = "node",
                              .is_name = true},
    [INPUT_HAND_OVER_TURN] = {.input = "give", .bytes = "node", .is_name = true},
    [INPUT_AWAY] = {.input = "away", .numbers = {"span_ns"}},
    [INPUT_DRAINED] = {.input = "drained"},
    [INPUT_OVERRUN] = {.input = "overrun"},
    [INPUT_STATED_LEASE] = {.input = "stated-lease", .numbers = {"span_ns"}},
    [INPUT_SHARDS] = {.input = "shards", .numbers = {"layout", "count", "has_program", "retains"}},
    [INPUT_SHARD_RELEASE] = {.input = "shard-release", .numbers = {"shard"}},
    [INPUT_SHARD_STEP] = {.input = "shard-step", .numbers = {"span_ns"}},
    [INPUT_SHARDS_SENT] = {.input = "shards-sent", .numbers = {"sent_ns"}},
    [INPUT_SHARDS_MISSED] = {.input = "shards-missed"},
    [INPUT_CLOCK] = {.input = "clock", .numbers = {"offset_us"}},
    [INPUT_EPOCH] = {.input = "epoch", .numbers = {"epoch"}},
    [INPUT_HAND_OVER_STEADY] = {.input = "move", .bytes = "node", .is_name = true},
    [INPUT_RETAIN] = {.input = "retain", .numbers = {"retains"}},
    [INPUT_HEALTH] = {.input = "health", .numbers = {"healthy"}},
    [INPUT_WORK] = {.input = "work", .numbers = {"has_work"}},
    [INPUT_PREFERENCE] = {.input = "preference", .numbers = {"prefer", "never", "preempt"}},
    [INPUT_VOLUNTEER] = {.input = "volunteer"},
    [INPUT_GROUPS] = {.input = "groups", .numbers = {"others"}},
    [INPUT_WITNESS_UP] = {.input = "witness-up"},
    [INPUT_WITNESS_DOWN] = {.input = "witness-down"},
    [INPUT_WITNESS_ANSWER] = {.input = "witness-answer", .numbers = {"sent_ns"}},
    [INPUT_WITNESS_PROBE] = {.input = "witness-probe", .numbers = {"result"}},
    [INPUT_SERVING] = {.input = "serving", .numbers = {"serves"}},
    [INPUT_SOLO] = {.input = "solo"},
    [INPUT_SEEK_PYTHON] = {.input = "seek-python", .numbers = {"seeks"}},
    [INPUT_STOP] = {.input = "stop"},
};

const struct record_input_keys *record_input_keys(enum input_type type)
{
    return &keys[type];
}

// --- Engine input to recorded input --------------------------------------------------------------

static void store_params(struct record_input *recorded, const struct params *params)
{
    const int64_t numbers[RECORD_INPUT_NUMBERS] = {
        params->version, params->cycle_ns, params->gap_ns,  params->nodes,
        params->splits,  params->n_hosts,  params->force_in};
    memcpy(recorded->numbers, numbers, sizeof numbers);
}

static void store_limits(struct record_input *recorded, const struct input *input)
{
    recorded->numbers[0] = input->limits.keepalive_ns;
    recorded->numbers[1] = (int64_t)input->limits.packet_max;
    recorded->numbers[2] = (int64_t)input->limits.view_max;
    recorded->numbers[3] = input->limits.reported_nodes;
}

static void store_packet(struct record_input *recorded, const struct received_packet *received)
{
    recorded->numbers[0] = received->is_view;
    recorded->bytes = received->packet;
    recorded->len = received->len;
}

static void store_name(struct record_input *recorded, struct name name)
{
    recorded->bytes = (const uint8_t *)name.text;
    recorded->len = name.len;
}

static void store_peer(struct record_input *recorded, struct name name, int64_t number)
{
    recorded->numbers[0] = number;
    store_name(recorded, name);
}

static void store_shards(struct record_input *recorded, const struct shard_setup *shards)
{
    recorded->numbers[0] = shards->layout;
    recorded->numbers[1] = shards->count;
    recorded->numbers[2] = shards->has_program;
    recorded->numbers[3] = shards->retains;
}

static void store_preference(struct record_input *recorded, struct preference preference)
{
    recorded->numbers[0] = preference.prefer;
    recorded->numbers[1] = preference.never;
    recorded->numbers[2] = preference.preempt;
}

struct record_input record_input_from(const struct input *input,
                                      const struct received_packet *received)
{
    struct record_input recorded = {.type = input->type, .now_ns = input->now_ns};
    switch (input->type) {
    case INPUT_MESSAGE:
        store_packet(&recorded, received);
        break;
    case INPUT_LINK_UP:
        store_limits(&recorded, input);
        break;
    case INPUT_SHARDS:
        store_shards(&recorded, &input->shards);
        break;
    case INPUT_SHARDS_SENT:
    case INPUT_ACK:
    case INPUT_LOST:
    case INPUT_WITNESS_ANSWER:
        recorded.numbers[0] = input->sent_ns;
        break;
    case INPUT_VALUE:
        recorded.bytes = input->value.cbor;
        recorded.len = input->value.len;
        break;
    case INPUT_PARAMS:
        store_params(&recorded, input->params);
        break;
    case INPUT_PEER_GONE:
    case INPUT_PEER_PRESENT:
        store_peer(&recorded, input->peer.name, (int64_t)input->peer.incarnation);
        break;
    case INPUT_PEER_KEEPALIVE:
        store_peer(&recorded, input->keepalive.name, input->keepalive.seconds);
        break;
    case INPUT_PEER_ASKED:
    case INPUT_HAND_OVER_TURN:
    case INPUT_HAND_OVER_STEADY:
        store_name(&recorded, input->name);
        break;
    case INPUT_PREFERENCE:
        store_preference(&recorded, input->preference);
        break;
    case INPUT_AWAY: // `span_ns` shares its place with `number`
    case INPUT_STATED_LEASE:
    case INPUT_SHARD_STEP:
    case INPUT_SHARD_RELEASE:
    case INPUT_GROUPS:
    case INPUT_CLOCK:
    case INPUT_EPOCH:
    case INPUT_RETAIN:
    case INPUT_HEALTH:
    case INPUT_WITNESS_PROBE:
    case INPUT_WORK:
    case INPUT_SERVING:
    case INPUT_SEEK_PYTHON:
        recorded.numbers[0] = input->number;
        break;
    case INPUT_SHARDS_MISSED:
    case INPUT_OVERRUN:
    case INPUT_VOLUNTEER:
    case INPUT_WITNESS_UP:
    case INPUT_WITNESS_DOWN:
    case INPUT_SOLO:
    case INPUT_TIMER:
    case INPUT_LINK_DOWN:
    case INPUT_ENABLE:
    case INPUT_DISABLE:
    case INPUT_DRAINED:
    case INPUT_STOP:
        break;
    }
    return recorded;
}

// --- Recorded input to engine input --------------------------------------------------------------

static const char *read_message(const struct record_input *recorded,
                                struct record_input_buffer *buffer, struct input *input)
{
    struct message *message = &buffer->message;
    enum drop drop =
        recorded->numbers[0] != 0
            ? codec_decode_view(recorded->bytes, recorded->len, &buffer->members, message)
            : codec_decode(recorded->bytes, recorded->len, message);
    input->message = message;
    return drop != DROP_NONE               ? drop_text(drop)
           : message->type == MESSAGE_TELL ? "application (\"tell\") messages cannot be replayed"
                                           : NULL;
}

static const char *read_params(const struct record_input *recorded,
                               struct record_input_buffer *buffer, struct input *input)
{
    const int64_t *numbers = recorded->numbers;
    buffer->params = (struct params){
        .version = numbers[0],
        .cycle_ns = numbers[1],
        .gap_ns = numbers[2],
        .nodes = (int32_t)numbers[3],
        .splits = (int32_t)numbers[4],
        .n_hosts = (int32_t)numbers[5],
        .force_in = numbers[6] != 0,
    };
    input->params = &buffer->params;
    return params_validate(&buffer->params);
}

static const char *read_limits(const struct record_input *recorded, struct input *input)
{
    const int64_t *numbers = recorded->numbers;
    if (numbers[3] < 0 || numbers[3] > ENGINE_NODES_MAX) {
        return "the field \"crowd\" must be 0 to 65536";
    }
    input->limits = (struct link_limits){numbers[0], (size_t)numbers[1], (size_t)numbers[2],
                                         (uint32_t)numbers[3]};
    bool is_allowed = input->limits.packet_max <= MESSAGE_MAX_BYTES &&
                      input->limits.view_max <= MESSAGE_MAX_BYTES;
    return is_allowed ? NULL : "packet_max and view_max must be at most 4096";
}

static const char *read_shards(const struct record_input *recorded, struct input *input)
{
    const int64_t *numbers = recorded->numbers;
    input->shards =
        (struct shard_setup){numbers[0], (uint32_t)numbers[1], numbers[2] != 0, numbers[3] != 0};
    bool is_allowed =
        numbers[0] >= 1 && numbers[0] < EPOCH_MAX && numbers[1] >= 1 && numbers[1] <= SHARDS_MAX;
    return is_allowed ? NULL : "the layout or the count of shards is out of range";
}

static const char *read_preference(const struct record_input *recorded, struct input *input)
{
    const int64_t *numbers = recorded->numbers;
    input->preference = (struct preference){
        .prefer = (uint8_t)numbers[0], .never = numbers[1] != 0, .preempt = numbers[2] != 0};
    return numbers[0] >= 0 && numbers[0] <= PREFER_MAX ? NULL : "prefer must be 0 to 100";
}

static const char *read_value(const struct record_input *recorded, struct input *input)
{
    input->value = (struct value){recorded->bytes, recorded->len};
    bool is_allowed = recorded->len <= VALUE_MAX_BYTES &&
                      codec_check_value(recorded->bytes, recorded->len) == DROP_NONE;
    return is_allowed ? NULL : "invalid node value";
}

static const char *read_name(const struct record_input *recorded, struct name *name)
{
    *name = (struct name){(const char *)recorded->bytes, recorded->len};
    return name_is_valid(*name) ? NULL : "invalid node name";
}

static const char *read_number(const struct record_input *recorded, int64_t least, int64_t most,
                               struct input *input)
{
    input->number = recorded->numbers[0];
    return input->number >= least && input->number <= most ? NULL : "a number is out of range";
}

static const char *read_away(const struct record_input *recorded, struct input *input)
{
    input->span_ns = recorded->numbers[0];
    if (input->span_ns < 0 || input->span_ns > AWAY_MAX_S * NS_PER_S) {
        return "the absence must be 0 to 604800 s";
    }
    return NULL;
}

static const char *read_keepalive(const struct record_input *recorded,
                                  struct peer_keepalive *keepalive)
{
    if (recorded->numbers[0] < 0 || recorded->numbers[0] > PEER_KEEPALIVE_MAX_S) {
        return "the keepalive must be 0 to 3600 s";
    }
    keepalive->seconds = (uint16_t)recorded->numbers[0];
    return read_name(recorded, &keepalive->name);
}

const char *record_input_restore(const struct record_input *recorded,
                                 struct record_input_buffer *buffer, struct input *input)
{
    *input = (struct input){.type = recorded->type, .now_ns = recorded->now_ns};
    switch (recorded->type) {
    case INPUT_MESSAGE:
        return read_message(recorded, buffer, input);
    case INPUT_LINK_UP:
        return read_limits(recorded, input);
    case INPUT_SHARDS:
        return read_shards(recorded, input);
    case INPUT_SHARD_RELEASE:
        return read_number(recorded, 0, SHARDS_MAX - 1, input);
    case INPUT_SHARDS_SENT:
    case INPUT_ACK:
    case INPUT_LOST:
    case INPUT_WITNESS_ANSWER:
        input->sent_ns = recorded->numbers[0];
        break;
    case INPUT_VALUE:
        return read_value(recorded, input);
    case INPUT_PARAMS:
        return read_params(recorded, buffer, input);
    case INPUT_PEER_GONE:
    case INPUT_PEER_PRESENT:
        input->peer.incarnation = (uint64_t)recorded->numbers[0];
        return read_name(recorded, &input->peer.name);
    case INPUT_PEER_KEEPALIVE:
        return read_keepalive(recorded, &input->keepalive);
    case INPUT_PEER_ASKED:
    case INPUT_HAND_OVER_TURN:
        return read_name(recorded, &input->name);
    case INPUT_AWAY:
        return read_away(recorded, input);
    case INPUT_HAND_OVER_STEADY:
        return recorded->len > 0 ? read_name(recorded, &input->name) : NULL;
    case INPUT_STATED_LEASE:
    case INPUT_SHARD_STEP:
        return read_number(recorded, 0, LEASE_MAX_MS * NS_PER_MS, input);
    case INPUT_GROUPS:
        return read_number(recorded, 0, UINT32_MAX, input);
    case INPUT_CLOCK:
        return read_number(recorded, -EPOCH_MAX, EPOCH_MAX, input);
    case INPUT_EPOCH:
        return read_number(recorded, 0, EPOCH_MAX, input);
    case INPUT_WORK:
        return read_number(recorded, 0, ROLE_USE_IDLE, input);
    case INPUT_PREFERENCE:
        return read_preference(recorded, input);
    case INPUT_RETAIN:
    case INPUT_HEALTH:
    case INPUT_SERVING:
    case INPUT_SEEK_PYTHON:
        return read_number(recorded, 0, 1, input);
    case INPUT_WITNESS_PROBE:
        return read_number(recorded, 0, WITNESS_MOVED, input);
    case INPUT_SHARDS_MISSED:
    case INPUT_OVERRUN:
    case INPUT_VOLUNTEER:
    case INPUT_WITNESS_UP:
    case INPUT_WITNESS_DOWN:
    case INPUT_SOLO:
    case INPUT_TIMER:
    case INPUT_LINK_DOWN:
    case INPUT_ENABLE:
    case INPUT_DISABLE:
    case INPUT_DRAINED:
    case INPUT_STOP:
        break;
    }
    return NULL;
}
