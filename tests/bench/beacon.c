// SPDX-License-Identifier: MIT
// Measures one beacon: decode, step, record and encode, in nanoseconds; what a seal adds; and its
// bytes on the wire.
// Prints numbers for people. Asserts nothing, since times on a busy machine mean nothing:
// `instructions` counts what this program does for `beacon COUNT`, and that is the same everywhere.
#include "core/engine.h"
#include "core/wire/codec.h"
#include "lib/recorder/recorder.h"
#include "lib/seal/seal.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

enum { NODES = 5, NAMES = 4, ROUNDS = 500, BLOCKS = 4000 };

static const char *const names[NODES] = {"gw-01", "gw-02", "gw-03", "gw-04", "gw-05"};

static uint32_t draw(void *context)
{
    (void)context;
    return 0;
}

static int64_t now_ns(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec * NS_PER_S + now.tv_nsec;
}

// The beacon of one of five that take turns in order.
static size_t make_beacon(int sender, uint8_t *packet)
{
    static const uint8_t zero = 0;
    struct message m = {.type = MESSAGE_PING, .node = name_of(names[sender])};
    m.value = (struct value){&zero, 1};
    m.history.count = NAMES;
    for (int i = 0; i < NAMES; i++) {
        m.history.names[i] = name_of(names[(sender - i + NODES) % NODES]);
    }
    return codec_encode(&m, packet, MESSAGE_MAX_BYTES);
}

static struct engine *new_engine(struct effects *fx)
{
    struct engine_config config = {
        .name = name_of("listener"),
        .nonce = 1,
        .params = params_default,
        .capacity = ENGINE_NODES_MAX,
        .get_random = draw,
    };
    struct engine *engine = engine_init(calloc(1, engine_bytes(ENGINE_NODES_MAX)), &config);
    engine_step(engine, &(struct input){.type = INPUT_LINK_UP}, fx);
    return engine;
}

// The packets of a group, and the node that hears them.
struct group {
    struct engine *engine;
    struct recorder *recorder; // NULL: nothing is recorded
    uint8_t packets[NODES][MESSAGE_MAX_BYTES];
    size_t lens[NODES];
    int turn;
    int64_t now_ns;
};

// Hears the next turn, and writes the same beacon. A name that callgrind finds: neither static nor
// inlined.
bool handle_beacon(struct group *group);

__attribute__((noinline)) bool handle_beacon(struct group *group)
{
    static struct effects fx;
    static struct message m;
    uint8_t out[MESSAGE_MAX_BYTES];
    int turn = group->turn;
    group->turn = (turn + 1) % NODES;
    group->now_ns += params_default.cycle_ns;
    if (codec_decode(group->packets[turn], group->lens[turn], &m) != DROP_NONE) {
        return false;
    }
    const struct input input = {.type = INPUT_MESSAGE, .now_ns = group->now_ns, .message = &m};
    const struct received_packet heard = {.packet = group->packets[turn], .len = group->lens[turn]};
    if (group->recorder != NULL) {
        recorder_begin(group->recorder, group->engine, &input, &heard);
    }
    engine_step(group->engine, &input, &fx);
    if (group->recorder != NULL) {
        recorder_end(group->recorder, group->engine, &fx);
    }
    return codec_encode(&m, out, sizeof out) == group->lens[turn];
}

static bool handle_beacons(struct group *group, int count)
{
    while (count > 0 && handle_beacon(group)) {
        count--;
    }
    return count == 0;
}

static bool time_beacons(struct group *group, const char *title)
{
    int64_t best_ns = INT64_MAX;
    for (int block = 0; block < BLOCKS; block++) {
        int64_t start_ns = now_ns();
        if (!handle_beacons(group, ROUNDS)) {
            return false;
        }
        int64_t took_ns = now_ns() - start_ns;
        best_ns = took_ns < best_ns ? took_ns : best_ns;
    }
    printf("%s: %.0f ns\n", title, (double)best_ns / ROUNDS);
    return true;
}

static bool measure(struct group *group)
{
    printf("a beacon of %d names: %zu bytes; as MQTT 5 PUBLISH on actor/default: %zu bytes\n",
           NAMES, group->lens[0], group->lens[0] + 2 + 2 + strlen("actor/default") + 2 + 1);
    bool done = time_beacons(group, "decode + step + record + encode");
    recorder_free(group->recorder);
    group->recorder = NULL;
    return done && time_beacons(group, "decode + step + encode");
}

// NULL: this build has none.
static struct seal *new_seal(void)
{
    char path[40], why[200];
    struct seal *seal = NULL;
    FILE *keys = tmpfile();
    if (keys != NULL) {
        fprintf(keys, "%064x\n", 5);
        fflush(keys);
        snprintf(path, sizeof path, "/proc/self/fd/%d", fileno(keys));
        seal_load_keys(&seal, path, why, sizeof why);
        fclose(keys);
    }
    return seal;
}

static bool measure_seal(const struct group *group)
{
    struct seal *seal = new_seal(), *other = new_seal();
    const struct seal_context context = {.prefix = "actor", .channel = "default"};
    struct seal_header header = {.incarnation = 1};
    uint8_t packet[MESSAGE_MAX_BYTES], opened[MESSAGE_MAX_BYTES];
    int64_t start_ns = now_ns();
    bool done = true;
    for (int i = 0; i < BLOCKS && seal != NULL && other != NULL && done; i++) {
        size_t len = group->lens[0], opened_len = 0;
        memcpy(packet, group->packets[0], len);
        header.counter++;
        size_t sealed_len = seal_encrypt(seal, &context, &header, packet, len);
        done = seal_decrypt(other, &context, packet, sealed_len, &header, opened, &opened_len) ==
                   DROP_NONE &&
               opened_len == len;
    }
    if (seal != NULL && done) {
        printf("seal + open: %.0f ns, and %d bytes more\n", (double)(now_ns() - start_ns) / BLOCKS,
               SEAL_OVERHEAD_BYTES);
    }
    seal_free(seal);
    seal_free(other);
    return done;
}

int main(int argc, char **argv)
{
    static struct group group;
    static struct effects fx;
    group.engine = new_engine(&fx);
    group.recorder = recorder_new();
    for (int i = 0; i < NODES; i++) {
        group.lens[i] = make_beacon(i, group.packets[i]);
    }
    bool done = argc > 1 ? handle_beacons(&group, (int)strtol(argv[1], NULL, 10))
                         : measure(&group) && measure_seal(&group);
    free(group.engine);
    recorder_free(group.recorder);
    return done ? EXIT_SUCCESS : EXIT_FAILURE;
}
