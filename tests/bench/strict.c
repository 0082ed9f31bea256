// SPDX-License-Identifier: MIT
// What the members of strict groups pay for their store and their connections: strict [FILE], which
// is made and removed. Prints, asserts nothing.
#include "strict/net/mesh.h"
#include "strict/storage/store.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

enum { RUN_MS = 1000, ENTRIES_MAX = 256, ENTRY_MAX = 1024 };

static uv_loop_t loop;

static double seconds(clockid_t clock)
{
    struct timespec now;
    clock_gettime(clock, &now);
    return (double)now.tv_sec + (double)now.tv_nsec / 1e9;
}

// --- What is counted -----------------------------------------------------------------------------

static uint64_t allocations, copied, sends, sent;

void *__real_malloc(size_t size);                                      // NOLINT: the linker's names
void *__real_realloc(void *old, size_t size);                          // NOLINT
void *__real_memcpy(void *to, const void *from, size_t size);          // NOLINT
ssize_t __real_send(int fd, const void *bytes, size_t len, int flags); // NOLINT
void *__wrap_malloc(size_t size);                                      // NOLINT
void *__wrap_realloc(void *old, size_t size);                          // NOLINT
void *__wrap_memcpy(void *to, const void *from, size_t size);          // NOLINT
ssize_t __wrap_send(int fd, const void *bytes, size_t len, int flags); // NOLINT

void *__wrap_malloc(size_t size) // NOLINT
{
    allocations++;
    return __real_malloc(size);
}

void *__wrap_realloc(void *old, size_t size) // NOLINT
{
    allocations++;
    return __real_realloc(old, size);
}

void *__wrap_memcpy(void *to, const void *from, size_t size) // NOLINT
{
    copied += size;
    return __real_memcpy(to, from, size);
}

ssize_t __wrap_send(int fd, const void *bytes, size_t len, int flags) // NOLINT
{
    ssize_t taken = __real_send(fd, bytes, len, flags);
    sends++;
    sent += taken > 0 ? (uint64_t)taken : 0;
    return taken;
}

// --- Frames --------------------------------------------------------------------------------------

static uint64_t frames;

static void on_change(void *context, uint64_t id)
{
    (void)context;
    (void)id;
}

static void on_up(void *context, uint64_t id, uint64_t cluster)
{
    (void)context;
    (void)id;
    (void)cluster;
}

static bool on_frame(void *context, uint64_t from, uint8_t type, const uint8_t *body, size_t len)
{
    (void)context;
    (void)from;
    (void)type;
    (void)body;
    (void)len;
    frames++;
    return true;
}

static void on_log(void *context, int level, const char *text)
{
    (void)context;
    (void)level;
    fprintf(stderr, "%s\n", text);
}

static void ignore(void *context)
{
    (void)context;
}

static struct mesh *new_wire(uint64_t id)
{
    static const uint8_t key[MESH_KEY_BYTES] = "a key";
    const struct mesh_config config = {.loop = &loop,
                                       .id = id,
                                       .key = key,
                                       .listen = "127.0.0.1:0",
                                       .on_up = on_up,
                                       .on_down = on_change,
                                       .on_frame = on_frame,
                                       .on_foreign = on_up,
                                       .log = on_log};
    struct mesh *mesh;
    char why[400];
    if (mesh_new(&mesh, &config, why, sizeof why) != 0) {
        fprintf(stderr, "%s\n", why);
        exit(EXIT_FAILURE);
    }
    return mesh;
}

// Sends `batch` frames in each round of the loop, which both ends share.
static void measure_frames(struct mesh *from, size_t len, int batch)
{
    static char body[ENTRY_MAX];
    const uv_buf_t part = {.base = body, .len = len};
    frames = allocations = copied = sends = sent = 0;
    double begin = seconds(CLOCK_MONOTONIC), cpu = seconds(CLOCK_PROCESS_CPUTIME_ID);
    while (seconds(CLOCK_MONOTONIC) - begin < RUN_MS / 1000.0) {
        for (int i = 0; i < batch && mesh_send(from, 2, 1, &part, 1); i++) {
        }
        uv_run(&loop, UV_RUN_NOWAIT);
    }
    cpu = seconds(CLOCK_PROCESS_CPUTIME_ID) - cpu;
    double n = (double)frames;
    printf("frames of %4zu B, %4d a round: %9.0f a CPU second for both ends; each: %5.3f writes, "
           "%6.1f B sent, %6.1f B copied, %.4f allocations\n",
           len, batch, n / cpu, (double)sends / n, (double)sent / n, (double)copied / n,
           (double)allocations / n);
}

static void measure_wire(void)
{
    struct mesh *a = new_wire(1), *b = new_wire(2);
    const char *place = mesh_endpoint(b);
    mesh_set_endpoints(a, 2, &place, 1);
    while (!mesh_is_up(a, 2) || !mesh_is_up(b, 1)) {
        uv_run(&loop, UV_RUN_ONCE);
    }
    measure_frames(a, 10, 1);
    measure_frames(a, 10, 32);
    measure_frames(a, 10, 1000);
    measure_frames(a, 1024, 100);
    mesh_free(a, ignore);
    mesh_free(b, ignore);
    uv_run(&loop, UV_RUN_DEFAULT);
}

// --- Transactions --------------------------------------------------------------------------------

static void on_stored(void *context, int error)
{
    *(int *)context = error;
}

static bool write_batch(struct store *store, const struct store_batch *batch)
{
    int over = 1;
    store_write(store, batch, on_stored, &over);
    while (over > 0) {
        uv_run(&loop, UV_RUN_ONCE);
    }
    if (over != 0) {
        fprintf(stderr, "%s\n", store_error(store));
    }
    return over == 0;
}

static void measure_batches(struct store *store, size_t len, size_t count)
{
    static uint8_t bytes[ENTRY_MAX];
    static struct store_entry entries[ENTRIES_MAX];
    static uint64_t last;
    int transactions = 0;
    double begin = seconds(CLOCK_MONOTONIC), now = begin, cpu = seconds(CLOCK_PROCESS_CPUTIME_ID);
    for (; now - begin < RUN_MS / 1000.0; now = seconds(CLOCK_MONOTONIC), transactions++) {
        for (size_t i = 0; i < count; i++) {
            entries[i] = (struct store_entry){++last, 1, 0, bytes, len};
        }
        if (!write_batch(store, &(struct store_batch){.entries = entries, .count = count})) {
            return;
        }
    }
    cpu = seconds(CLOCK_PROCESS_CPUTIME_ID) - cpu;
    printf("%3zu entries of %4zu B: %5.0f transactions a second, %7.0f entries; %4.1f us of CPU "
           "each\n",
           count, len, transactions / (now - begin), (double)count * transactions / (now - begin),
           cpu * 1e6 / transactions / (double)count);
}

// What the disk takes to flush a write that is added to a file.
static void measure_flush(const char *file)
{
    static const char bytes[4096];
    int count = 0;
    FILE *out = fopen(file, "we");
    if (out == NULL) {
        return;
    }
    double begin = seconds(CLOCK_MONOTONIC), now = begin;
    for (; now - begin < RUN_MS / 1000.0; now = seconds(CLOCK_MONOTONIC), count++) {
        fwrite(bytes, sizeof bytes, 1, out);
        fflush(out);
        fdatasync(fileno(out));
    }
    fclose(out);
    unlink(file);
    printf("the disk flushes %.0f times a second\n", count / (now - begin));
}

static void measure_store(const char *file)
{
    static const struct {
        size_t len, count;
    } batches[] = {{10, 1}, {10, 32}, {10, 256}, {1024, 1}, {1024, 32}, {1024, 256}};
    struct store *store;
    struct store_metadata me;
    struct store_snapshot snapshot;
    char why[400];
    measure_flush(file);
    if (store_open(&store, &loop, file, &me, &snapshot, why, sizeof why) != 0) {
        fprintf(stderr, "%s: %s\n", file, why);
        return;
    }
    for (size_t i = 0; i < sizeof batches / sizeof *batches; i++) {
        measure_batches(store, batches[i].len, batches[i].count);
    }
    store_close(store, ignore, NULL);
    uv_run(&loop, UV_RUN_DEFAULT);
    unlink(file);
}

int main(int count, char **arguments)
{
    uv_loop_init(&loop);
    measure_wire();
    measure_store(count > 1 ? arguments[1] : "bench.db");
    return uv_loop_close(&loop);
}
