// SPDX-License-Identifier: MIT
// Measures what it costs to apply one small command, of each kind, and to save and load; and counts
// the allocations. `objects COUNT` only applies so many counter calls, for `instructions`. Prints
// numbers for people. Asserts nothing, since times on a busy machine mean nothing.
#include "strict/objects/objects.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

enum { CALLS = 10000, ROUNDS = 20, COMMAND = 100, KEYS = 100000 };

static unsigned allocations;

static void *resize(void *context, void *old, size_t len)
{
    (void)context;
    allocations += len > 0;
    if (len == 0) {
        free(old);
        return NULL;
    }
    void *block = realloc(old, len);
    if (block == NULL) {
        abort();
    }
    return block;
}

// Of the processor, for others may keep it busy.
static int64_t now_ns(void)
{
    struct timespec now;
    clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &now);
    return now.tv_sec * INT64_C(1000000000) + now.tv_nsec;
}

// A member, and the calls of one session, which has its answers with a delay of as many calls.
struct member {
    struct objects *objects;
    uint64_t index, number;
    uint8_t commands[CALLS][COMMAND];
    size_t lens[CALLS];
};

static void begin(struct member *member)
{
    static const struct objects_config config = {.bytes_max = 1 << 30, .resize = resize};
    uint8_t bytes[COMMAND];
    *member = (struct member){.objects = objects_new(&config)};
    size_t len = objects_command_open(bytes, sizeof bytes, "gw-01", 1);
    objects_apply(member->objects, ++member->index, bytes, len);
}

struct call {
    const char *object, *operation;
    uint8_t arguments[20];
    size_t len;
};

static void write_calls(struct member *member, const struct call *calls, int count)
{
    for (int i = 0; i < CALLS; i++) {
        const struct call *call = &calls[i % count];
        uint64_t number = ++member->number;
        member->lens[i] = objects_command_call(member->commands[i], COMMAND,
                                               &(struct objects_call){
                                                   .session = 1,
                                                   .number = number,
                                                   .confirmed = number > CALLS ? number - CALLS : 0,
                                                   .object = call->object,
                                                   .operation = call->operation,
                                                   .arguments = call->arguments,
                                                   .len = call->len,
                                               });
    }
}

// A name that callgrind finds: neither static nor inlined.
void apply_calls(struct member *member);

__attribute__((noinline)) void apply_calls(struct member *member)
{
    for (int i = 0; i < CALLS; i++) {
        objects_apply(member->objects, ++member->index, member->commands[i], member->lens[i]);
    }
}

static void measure(struct member *member, const char *name, const struct call *calls, int count)
{
    int64_t best_ns = INT64_MAX;
    unsigned before = 0;
    for (int round = 0; round < ROUNDS; round++) {
        before = round == ROUNDS / 2 ? allocations : before;
        write_calls(member, calls, count);
        int64_t start_ns = now_ns();
        apply_calls(member);
        int64_t took_ns = now_ns() - start_ns;
        best_ns = took_ns < best_ns ? took_ns : best_ns;
    }
    printf("%s: %zu bytes, %.0f ns, %.3f allocations\n", name, member->lens[0],
           (double)best_ns / CALLS, 2.0 * (allocations - before) / ROUNDS / CALLS);
}

static void measure_kinds(struct member *member)
{
    static const struct call add = {"counter/x", "add", {0x81, 0x01}, 2};
    static const struct call set = {
        "dict/x",
        "set",
        {0x82, 0x63, 'k', 'e', 'y', 0x69, '0', '1', '2', '3', '4', '5', '6', '7', '8'},
        15};
    static const struct call queue[] = {{"queue/x", "put", {0x81, 0x18, 0x64}, 3},
                                        {"queue/x", "take", {0x80}, 1}};
    static const struct call lock[] = {{"lock/x", "take", {0x80}, 1},
                                       {"lock/x", "release", {0x80}, 1}};
    measure(member, "counter add", &add, 1);
    measure(member, "dict set", &set, 1);
    measure(member, "queue put, take", queue, 2);
    measure(member, "lock take, release", lock, 2);
}

static void apply_now(struct member *member, const struct call *call)
{
    uint8_t bytes[COMMAND];
    uint64_t number = ++member->number;
    size_t len =
        objects_command_call(bytes, sizeof bytes,
                             &(struct objects_call){1, number, number - 1, 0, call->object,
                                                    call->operation, call->arguments, call->len});
    objects_apply(member->objects, ++member->index, bytes, len);
}

// A dict of many keys, saved in pieces of 64 KiB while it is not changed, and when it is.
static void measure_snapshots(struct member *member)
{
    static uint8_t saved[16 * 1024 * 1024];
    struct call call = {"dict/big", "set", {0x82, 0x66, 0, 0, 0, 0, 0, 0, 0x18, 0x64}, 10};
    size_t len = 0, more;
    int64_t longest_ns = 0;
    for (int i = 0; i < KEYS; i++) {
        char key[12];
        snprintf(key, sizeof key, "%06d", i);
        memcpy(call.arguments + 2, key, 6);
        apply_now(member, &call);
    }
    int64_t start_ns = now_ns(), last_ns = start_ns;
    objects_save_begin(member->objects);
    while ((more = objects_save_next(member->objects, saved + len, 64 * 1024)) > 0) {
        len += more;
        int64_t took_ns = now_ns() - last_ns;
        longest_ns = took_ns > longest_ns ? took_ns : longest_ns;
        last_ns += took_ns;
    }
    printf("to save %d keys: %zu bytes, %.1f ms, at most %.2f ms at once\n", KEYS, len,
           (double)(last_ns - start_ns) / 1e6, (double)longest_ns / 1e6);
    start_ns = now_ns();
    objects_load_begin(member->objects);
    bool is_good =
        objects_load_next(member->objects, saved, len) && objects_load_end(member->objects);
    printf("to load them: %.1f ms%s\n", (double)(now_ns() - start_ns) / 1e6,
           is_good ? "" : ", refused");
    objects_save_begin(member->objects);
    start_ns = now_ns();
    write_calls(member, &call, 1);
    apply_calls(member);
    printf("%d changes while it is saved: %.1f ms\n", CALLS, (double)(now_ns() - start_ns) / 1e6);
}

// The longest list that is sorted.
static void measure_sorting(struct member *member)
{
    enum { VALUES = 65536 };
    static const struct call sort = {"list/x", "sort", {0x80}, 1};
    struct call push = {"list/x", "push", {0x81, 0x66}, 8};
    for (int i = 0; i < VALUES; i++) {
        char text[12];
        snprintf(text, sizeof text, "%06d", i * 7919 % 1000000);
        memcpy(push.arguments + 2, text, 6);
        apply_now(member, &push);
    }
    int64_t start_ns = now_ns();
    apply_now(member, &sort);
    printf("to sort %d values: %.1f ms\n", VALUES, (double)(now_ns() - start_ns) / 1e6);
}

int main(int argc, char **argv)
{
    static struct member member;
    static const struct call add = {"counter/x", "add", {0x81, 0x01}, 2};
    begin(&member);
    if (argc > 1) {
        for (long left = strtol(argv[1], NULL, 10); left > 0; left -= CALLS) {
            write_calls(&member, &add, 1);
            apply_calls(&member);
        }
    } else {
        measure_kinds(&member);
        measure_sorting(&member);
        measure_snapshots(&member);
    }
    objects_free(member.objects);
    return EXIT_SUCCESS;
}
