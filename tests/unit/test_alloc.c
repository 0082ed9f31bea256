// SPDX-License-Identifier: MIT
// Tests that handling a beacon allocates no memory, from the received bytes to the sent ones:
// decoding, the engine's step, recording and encoding. The linker replaces malloc(), calloc() and
// realloc() with the counting wrappers below.
#include <stdlib.h>

#include "core/engine.h"
#include "core/wire/codec.h"
#include "harness/test.h"
#include "lib/recorder/recorder.h"

enum { NODES = 5, NAMES = 4, BEACONS = 1000 };

// NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's names
void *__real_malloc(size_t size);
void *__real_calloc(size_t count, size_t size);
void *__real_realloc(void *block, size_t size);
void *__wrap_malloc(size_t size);
void *__wrap_calloc(size_t count, size_t size);
void *__wrap_realloc(void *block, size_t size);

static volatile unsigned allocations;

void *__wrap_malloc(size_t size)
{
    allocations++;
    return __real_malloc(size);
}

void *__wrap_calloc(size_t count, size_t size)
{
    allocations++;
    return __real_calloc(count, size);
}

void *__wrap_realloc(void *block, size_t size)
{
    allocations++;
    return __real_realloc(block, size);
}
// NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp)

static const char *const names[NODES] = {"gw-01", "gw-02", "gw-03", "gw-04", "gw-05"};

static uint32_t random_zero(void *context)
{
    (void)context;
    return 0;
}

static struct engine *new_engine(void *memory, struct effects *fx)
{
    const struct engine_config config = {
        .name = name_of("gw-06"),
        .nonce = 1,
        .params = params_default,
        .enabled = true,
        .value = {(const uint8_t *)"\x01", 1},
        .capacity = ENGINE_NODES_MIN,
        .get_random = random_zero,
    };
    struct engine *engine = engine_init(memory, &config);
    engine_step(engine, &(struct input){.type = INPUT_LINK_UP}, fx);
    return engine;
}

// Encodes the beacon of the given turn, in a group of five nodes that send in rotation.
static size_t make_beacon(int turn, uint8_t *packet)
{
    struct message m = {.type = MESSAGE_PING, .node = name_of(names[turn % NODES])};
    m.value = (struct value){(const uint8_t *)"\x00", 1};
    m.history.count = NAMES;
    for (int i = 0; i < NAMES; i++) {
        m.history.names[i] = name_of(names[(turn - i + NODES) % NODES]);
    }
    return codec_encode(&m, packet, MESSAGE_MAX_BYTES);
}

// Encodes the messages that the engine sends. Returns their number. Check's assertions allocate, so
// the test makes none before it has read the count.
static unsigned encode_sends(const struct effects *fx)
{
    uint8_t packet[MESSAGE_MAX_BYTES];
    unsigned sends = 0;
    for (uint32_t i = 0; i < fx->count; i++) {
        bool sent = fx->items[i].type == EFFECT_SEND;
        sends += sent && codec_encode(&fx->items[i].send, packet, sizeof packet) > 0;
    }
    return sends;
}

static void step(struct engine *engine, struct recorder *recorder, const struct input *input,
                 const struct received_packet *received, struct effects *fx)
{
    recorder_begin(recorder, engine, input, received);
    engine_step(engine, input, fx);
    recorder_end(recorder, engine, fx);
}

static unsigned run_timers(struct engine *engine, struct recorder *recorder, int64_t until_ns,
                           struct effects *fx)
{
    unsigned sends = 0;
    while (engine_deadline_ns(engine) < until_ns) {
        struct input input = {.type = INPUT_TIMER, .now_ns = engine_deadline_ns(engine)};
        step(engine, recorder, &input, NULL, fx);
        sends += encode_sends(fx);
    }
    return sends;
}

CASE("alloc");

TEST(handling_beacons_allocates_no_memory)
{
    static struct effects fx;
    static struct message m;
    const int64_t pause_ns = params_default.cycle_ns + 3 * params_default.gap_ns;
    uint8_t packet[MESSAGE_MAX_BYTES];
    void *memory = malloc(engine_bytes(ENGINE_NODES_MIN));
    struct engine *engine = new_engine(memory, &fx);
    struct recorder *recorder = recorder_new();
    unsigned decoded = 0, sends = 0;

    allocations = 0;
    for (int turn = 0; turn < BEACONS; turn++) {
        // The pause between these beacons is long enough for the node under test to send its own.
        int64_t now_ns = turn * pause_ns;
        struct input input = {.type = INPUT_MESSAGE, .now_ns = now_ns, .message = &m};
        const struct received_packet received = {.packet = packet,
                                                 .len = make_beacon(turn, packet)};
        decoded += codec_decode(packet, received.len, &m) == DROP_NONE;
        step(engine, recorder, &input, &received, &fx);
        sends += encode_sends(&fx);
        sends += run_timers(engine, recorder, now_ns + pause_ns, &fx);
    }
    unsigned counted = allocations;
    ck_assert_uint_eq(counted, 0);
    ck_assert_uint_eq(decoded, BEACONS);
    ck_assert_uint_gt(sends, BEACONS / 2);
    recorder_free(recorder);
    free(memory);
}

// Without working wrappers, the test above could never fail.
TEST(an_allocation_is_counted)
{
    allocations = 0;
    void *volatile blocks[] = {malloc(1), calloc(1, 1), realloc(NULL, 1)};
    ck_assert_uint_eq(allocations, 3);
    for (size_t i = 0; i < 3; i++) {
        free(blocks[i]);
    }
}
