// SPDX-License-Identifier: MIT
// The conformance test for malformed input, as from an attacker or a broken server. Such input must
// neither crash the process nor exhaust its memory, and the link must work afterwards, if need be
// after a reconnect. The fixture's `hostile_` functions (conformance.h) deliver the input.
//
// A seed determines the input. CONFORMANCE_SEED=N in the environment selects another seed.
#include "endpoints.h"
#include "harness/test.h"

#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>

enum {
    INPUT_MAX = 60000,
    INPUTS = 1000,       // the test sends this many inputs,
    INPUTS_MS = 1000,    // unless this time runs out first
    BETWEEN_CHECKS = 20, // inputs between two checks that the link works
    GROWTH_MAX_KB = 64 * 1024,
};

static struct host victim;
static uint64_t seed, state;
static char awaited[32];
static bool has_arrived;

// Returns a pseudo-random number that is less than `below`.
static uint32_t draw(uint32_t below)
{
    state += UINT64_C(0x9e3779b97f4a7c15);
    uint64_t mixed = (state ^ state >> 30) * UINT64_C(0xbf58476d1ce4e5b9);
    mixed = (mixed ^ mixed >> 27) * UINT64_C(0x94d049bb133111eb);
    return (uint32_t)((mixed >> 33) % below);
}

// --- The kinds of malformed input --------------------------------------------------------------

static size_t write_valid(unsigned char *out, const char *payload)
{
    return fixture->hostile_message("g", payload, out, 1024);
}

static size_t write_random(unsigned char *out, uint32_t len)
{
    for (uint32_t i = 0; i < len; i++) {
        out[i] = (unsigned char)draw(256);
    }
    return len;
}

static size_t random_bytes(unsigned char *out)
{
    return write_random(out, 1 + draw(draw(2) == 0 ? 8 : 512));
}

static size_t truncated_message(unsigned char *out)
{
    return draw((uint32_t)write_valid(out, "truncated"));
}

static size_t altered_message(unsigned char *out)
{
    uint32_t len = (uint32_t)write_valid(out, "altered");
    for (uint32_t changes = 1 + draw(4); changes > 0; changes--) {
        out[draw(len)] = (unsigned char)draw(256);
    }
    return len;
}

// Writes a message that is too long, and perhaps claims to be longer still.
static size_t enormous_message(unsigned char *out)
{
    uint32_t len = (uint32_t)write_valid(out, "enormous");
    if (draw(2) == 0) {
        memset(out + draw(len), 0xff, 1 + draw(4));
    }
    return len + write_random(out + len, INPUT_MAX - 4096 - draw(30000));
}

static size_t garbage_between_messages(unsigned char *out)
{
    size_t len = write_valid(out, "before");
    len += write_random(out + len, 1 + draw(64));
    return len + write_valid(out + len, "behind");
}

static size_t write_input(unsigned char *out)
{
    static size_t (*const kinds[])(unsigned char *) = {random_bytes, truncated_message,
                                                       altered_message, enormous_message,
                                                       garbage_between_messages};
    return kinds[draw(sizeof kinds / sizeof *kinds)](out);
}

// --- Sending the input, and checking the link --------------------------------------------------

static void note_message(struct host *host, const char *group, const void *bytes, size_t len)
{
    (void)host;
    ck_assert_str_eq(group, "g");
    has_arrived |= len == strlen(awaited) && memcmp(bytes, awaited, len) == 0;
}

static bool delivers_valid_message(void)
{
    static int number;
    unsigned char valid[1024];
    snprintf(awaited, sizeof awaited, "good %d", ++number);
    has_arrived = false;
    for (int tries = 0; tries < 5 && !has_arrived; tries++) {
        int64_t again_ns = now_ns() + patience_ns(20);
        fixture->hostile_send(valid, write_valid(valid, awaited));
        RUN_UNTIL(has_arrived || now_ns() > again_ns, SOON_MS);
    }
    return has_arrived;
}

// Sends nothing until the transport notices the silence. A transport that reads a stream may be
// waiting for the rest of a frame whose length was false.
static void keep_silent(void)
{
    int downs = victim.downs;
    int64_t end_ns = now_ns() + fixture->frozen_ms * INT64_C(1000000);
    RUN_UNTIL(victim.downs > downs || now_ns() > end_ns, fixture->frozen_ms + 1000);
    RUN_UNTIL(victim.is_up, fixture->return_ms + fixture->up_ms);
}

static void check_works(void)
{
    for (int tries = 0; !delivers_valid_message(); tries++) {
        ck_assert_msg(tries < 2, "it does not recover (CONFORMANCE_SEED=%llu):%s",
                      (unsigned long long)seed, hosts_report());
        keep_silent();
    }
}

static long resident_kb(void)
{
    struct rusage usage;
    getrusage(RUSAGE_SELF, &usage);
    return usage.ru_maxrss;
}

static void send_malformed_inputs(void)
{
    static unsigned char input[INPUT_MAX];
    int recovery_ms = fixture->frozen_ms + fixture->return_ms + fixture->up_ms;
    long before_kb = resident_kb();
    int64_t end_ns = now_ns() + INPUTS_MS * INT64_C(1000000);
    for (int i = 1; i <= INPUTS && now_ns() < end_ns; i++) {
        RUN_UNTIL(victim.is_up, recovery_ms);
        fixture->hostile_send(input, write_input(input));
        hosts_turn(1);
        if (i % BETWEEN_CHECKS == 0) {
            check_works();
        }
    }
    check_works();
    ck_assert_int_lt(resident_kb() - before_kb, GROWTH_MAX_KB);
}

static void start_victim(void)
{
    const char *preference = getenv("CONFORMANCE_SEED");
    seed = state = preference != NULL ? strtoull(preference, NULL, 10) : 1;
    host_prepare(&victim, fixture->ops, "a");
    victim.config.keepalive_ns = 1000000000;
    victim.in_message = note_message;
    fixture->hostile_begin(&victim);
    host_open(&victim);
    host_join(&victim, "g");
    RUN_UNTIL(victim.is_up, fixture->up_ms);
    check_works();
}

static void stop_victim(void)
{
    host_close(&victim, false);
    RUN_UNTIL(victim.closeds == 1, 2000);
    fixture->hostile_end();
    host_stop(&victim);
}

FIXTURE(.set_up = set_up_ends, .tear_down = tear_down_ends, .timeout_s = CONFORMANCE_TIMEOUT_S);

TEST(link_survives_malformed_input_in_bounded_memory, .unless = fixture->hostile_begin == NULL)
{
    start_victim();
    send_malformed_inputs();
    stop_victim();
}
