// SPDX-License-Identifier: MIT
// Fuzzes the state of an engine that a record begins with: the input changes bytes of one, three
// bytes a change (where, and what). Such a state is refused, or the engine goes on from it within
// its memory. A state that no engine can have may end it by an assertion.
#include "core/checkpoint.h"
#include "core/shards/shards.h"

#include <assert.h>
#include <setjmp.h>
#include <stdlib.h>
#include <string.h>

enum { IMAGE_MAX = 8192, STEPS = 60, CAPACITY_BYTES = 2 };

static jmp_buf refused;

// NOLINTNEXTLINE(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the C library's name
void __assert_fail(const char *assertion, const char *file, unsigned line, const char *function)
{
    (void)assertion;
    (void)file;
    (void)line;
    (void)function;
    longjmp(refused, 1);
}

static uint32_t draw(void *context)
{
    uint32_t *chance = context;
    return *chance += 2654435761U;
}

// What happens in the step of that number: mostly a timer, else turns, views and a link that comes
// up.
static void step(struct engine *engine, int number, int64_t now_ns)
{
    static struct effects effects;
    const struct name names[] = {name_of("a"), name_of("m"), name_of("x")};
    struct message message = {.type = MESSAGE_PING, .node = names[number % 3 == 0 ? 0 : 2]};
    struct input input = {.type = INPUT_TIMER, .now_ns = now_ns, .message = &message};
    message.value = (struct value){(const uint8_t *)"\x05", 1};
    message.history = (struct history){2, {message.node, names[1]}};
    if (number % 5 == 3) {
        input.type = INPUT_MESSAGE;
    } else if (number % 11 == 5) {
        input.type = INPUT_MESSAGE;
        message.type = MESSAGE_VIEW;
        message.view = number;
        message.members = (struct members){.count = 3, .names = names};
    } else if (number == 1) {
        input =
            (struct input){.type = INPUT_SHARDS, .now_ns = now_ns, .shards = {5, 5, true, false}};
    } else if (number % 7 == 2) {
        input.type = INPUT_MESSAGE;
        message.type = MESSAGE_SHARDS;
        message.nonce = 9;
        message.lease = (struct lease_fields){.seq = number, .for_ms = 3000};
        message.shards = (struct shard_fields){.layout = 5, .owns = {(const uint8_t *)"\x03", 1}};
    } else if (number % 7 == 4) {
        input = (struct input){.type = INPUT_SHARDS_SENT, .now_ns = now_ns, .sent_ns = now_ns};
    } else if (number % 30 == 0) {
        input = (struct input){.type = INPUT_LINK_UP, .now_ns = now_ns};
    }
    engine_step(engine, &input, &effects);
}

static void run(struct engine *engine)
{
    int64_t now_ns = checkpoint_time_ns(engine);
    now_ns = now_ns < 0 ? 0 : now_ns;
    for (int i = 0; i < STEPS && now_ns < INT64_MAX / 3; i++) {
        step(engine, i, now_ns);
        int64_t next_ns = engine_deadline_ns(engine);
        now_ns = next_ns == NEVER || next_ns < now_ns ? now_ns + NS_PER_S / 3 : next_ns;
    }
}

// Of an engine that has lived a little. Returns its length.
static size_t make_image(uint8_t image[IMAGE_MAX])
{
    uint32_t chance = 0;
    void *memory = malloc(engine_bytes(ENGINE_NODES_MIN));
    const struct engine_config config = {
        .name = name_of("m"),
        .nonce = 7,
        .params = params_default,
        .enabled = true,
        .value = {(const uint8_t *)"\x05", 1},
        .has_roster = true,
        .capacity = ENGINE_NODES_MIN,
        .get_random = draw,
        .random_context = &chance,
    };
    struct engine *engine = engine_init(memory, &config);
    void *shards = calloc(1, shards_bytes());
    shards_attach(engine, shards);
    run(engine);
    size_t len = checkpoint_write(engine, image, IMAGE_MAX);
    free(shards);
    free(memory);
    return len;
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len);

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len)
{
    static uint8_t made[IMAGE_MAX];
    static size_t image_len;
    static void *memory, *shards;
    static uint32_t chance;
    uint8_t image[IMAGE_MAX];
    image_len = image_len == 0 ? make_image(made) : image_len;
    memcpy(image, made, image_len);
    for (size_t i = 0; i + 3 <= len; i += 3) {
        size_t at = (size_t)(bytes[i] << 8 | bytes[i + 1]) % (image_len - CAPACITY_BYTES);
        image[CAPACITY_BYTES + at] = bytes[i + 2];
    }
    free(memory); // of the input before, which may have ended by an assertion
    memory = calloc(1, engine_bytes(ENGINE_NODES_MIN));
    free(shards);
    shards = calloc(1, shards_bytes());
    chance = 0;
    if (setjmp(refused) == 0) {
        struct engine *engine = checkpoint_read(memory, shards, image, image_len, draw, &chance);
        if (engine != NULL) {
            run(engine);
        }
    }
    return 0;
}
