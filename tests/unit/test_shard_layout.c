// SPDX-License-Identifier: MIT
// Layouts, the key function and the `shards` message (N0), and the runner's decisions for a shard.

#include "asyncactor/actor.h"
#include "asyncactor/sharding.h"
#include "base/format/shard_layout.h"
#include "core/wire/codec.h"
#include "harness/test.h"
#include "service/rules/shard_job.h"

#include <stdio.h>
#include <stdlib.h>

CASE("N0: layouts and messages");

TEST(keys_map_to_the_published_shards)
{
    const char *source = getenv("srcdir");
    const uint32_t counts[] = {3, 64, 1024};
    char path[4096], line[256];
    int vectors = 0;
    snprintf(path, sizeof path, "%s/tests/unit/vectors/shard-keys.txt",
             source != NULL ? source : ".");
    FILE *file = fopen(path, "r");
    ck_assert_ptr_nonnull(file);
    while (fgets(line, sizeof line, file) != NULL) {
        char *at = line + strcspn(line, " ");
        size_t len = line[0] == '-' ? 0 : (size_t)(at - line);
        for (int i = 0; i < 3 && line[0] != '#'; i++) {
            ck_assert_uint_eq(actor_shard_of(line, len, counts[i]), strtoul(at, &at, 10));
        }
        vectors += line[0] != '#';
    }
    fclose(file);
    ck_assert_int_eq(vectors, 5);
}

TEST(layout_is_a_count_or_ordered_names)
{
    struct shard_layout layout, other;
    ck_assert_ptr_null(shard_layout_parse(&layout, "1024"));
    ck_assert(layout.id == 1024 && layout.count == 1024);
    ck_assert_str_eq(shard_layout_name(&layout, 1023), "1023");
    ck_assert_ptr_null(shard_layout_parse(&layout, "door,yard,7"));
    ck_assert_ptr_null(shard_layout_parse(&other, "yard,door,7"));
    ck_assert(layout.count == 3 && layout.id > SHARDS_MAX && layout.id < EPOCH_MAX);
    ck_assert_int_ne(layout.id, other.id);
    ck_assert_str_eq(shard_layout_name(&layout, 1), "yard");
}

static const char *const bad_layouts[] = {
    "",   "0",    "1025", "-1",  "1.5",  "99999999999999999999",
    "a,", "a,,b", "a,a",  "a b", "a,\n", "\xff"};

TEST(bad_layout_is_refused, .loops = sizeof bad_layouts / sizeof *bad_layouts)
{
    ck_assert_ptr_nonnull(actor_shards_check(bad_layouts[_i], NULL));
}

static const uint8_t ones[SHARD_BITMAP_MAX + 1] = {0xff, 0x03}, third[] = {0, 0x04};
static const struct {
    struct shard_fields fields;
    bool unready;
    enum drop drop;
} packets[] = {
    {{11, {ones, 2}, {third, 2}}, false, DROP_NONE},
    {{EPOCH_MAX - 1, {ones, SHARD_BITMAP_MAX}, {0}}, true, DROP_NONE},
    {{9, {ones, 2}, {0}}, false, DROP_BOUNDS},
    {{10, {0}, {third, 2}}, false, DROP_BOUNDS},
    {{64, {ones, 1}, {ones, 1}}, false, DROP_BOUNDS},
    {{64, {0}, {ones, 1}}, true, DROP_BOUNDS},
    {{5000, {ones, SHARD_BITMAP_MAX + 1}, {0}}, false, DROP_BOUNDS},
    {{0, {0}, {0}}, false, DROP_BOUNDS},
    {{EPOCH_MAX, {0}, {0}}, false, DROP_BOUNDS},
};

TEST(only_possible_messages_are_decoded, .loops = sizeof packets / sizeof *packets)
{
    static struct members_buffer buffer;
    struct message m = {.type = MESSAGE_SHARDS,
                        .node = {"a", 1},
                        .nonce = 7,
                        .lease = {.seq = 1, .for_ms = 3000}},
                   read;
    uint8_t packet[MESSAGE_MAX_BYTES], again[MESSAGE_MAX_BYTES];
    m.shards = packets[_i].fields;
    m.unready = packets[_i].unready;
    size_t len = codec_encode(&m, packet, sizeof packet);
    ck_assert_int_ne(codec_decode(packet, len, &read), DROP_NONE);
    ck_assert_int_eq(codec_decode_view(packet, len, &buffer, &read), packets[_i].drop);
    if (packets[_i].drop == DROP_NONE) {
        ck_assert_uint_eq(codec_encode(&read, again, sizeof again), len);
        ck_assert_mem_eq(again, packet, len);
    }
}

CASE("runner");

#define S NS_PER_S

static struct shard_job running_job(void)
{
    struct shard_job job = {.control.grace_ns = -1};
    shard_job_grant(&job, 7, 13 * S, S);
    ck_assert_int_eq(shard_job_next(&job, false, 10 * S).kind, DIRECTIVE_NONE);
    ck_assert_int_eq(shard_job_next(&job, true, 10 * S).kind, DIRECTIVE_START);
    return job;
}

TEST(shard_is_reported_only_after_its_command_has_ended)
{
    struct shard_job job = running_job();
    shard_job_revoke(&job);
    ck_assert_int_eq(shard_job_next(&job, true, 11 * S).kind, DIRECTIVE_STOP);
    shard_job_renew(&job, 12 * S, 15 * S, S);
    ck_assert_int_eq(shard_job_next(&job, true, 12 * S).deadline.until_ns, 15 * S);
    ck_assert(!shard_job_owes_report(&job));
    ck_assert(!shard_job_ended(&job, true, 12 * S));
    ck_assert(shard_job_owes_report(&job));
}

TEST(expired_deadline_is_not_extended)
{
    struct shard_job job = running_job();
    shard_job_renew(&job, 13 * S, 16 * S, S);
    ck_assert_int_eq(job.role.until_ns, 13 * S);
    shard_job_grant(&job, 8, 18 * S, S);
    struct directive directive = shard_job_next(&job, true, 15 * S);
    ck_assert(directive.kind == DIRECTIVE_STOP && directive.deadline.until_ns == 13 * S);
}

static bool blames_host(int count, const struct shard_job *jobs)
{
    struct shard_tally tally = {0};
    for (int i = 0; i < count; i++) {
        shard_tally_add(&tally, &jobs[i]);
    }
    return shard_tally_blames_host(&tally);
}

TEST(failed_command_restarts_with_backoff)
{
    struct shard_job job = running_job();
    int64_t now_ns = 10 * S;
    shard_job_renew(&job, now_ns, 100 * S, S);
    for (int64_t delay_ns = S / 2; delay_ns <= S; delay_ns *= 2) {
        ck_assert(shard_job_ended(&job, false, now_ns) && !blames_host(1, &job));
        now_ns += delay_ns;
        ck_assert_int_eq(shard_job_next(&job, true, now_ns - 1).kind, DIRECTIVE_NONE);
        ck_assert_int_eq(shard_job_next(&job, true, now_ns).kind, DIRECTIVE_START);
    }
    struct shard_job stable = job;
    ck_assert(shard_job_ended(&job, false, now_ns) && blames_host(1, &job));
    ck_assert(shard_job_ended(&stable, false, now_ns + 10 * S) && !blames_host(1, &stable));
    struct shard_job jobs[3] = {job};
    ck_assert(!blames_host(3, jobs));
    jobs[1] = job;
    ck_assert(blames_host(3, jobs));
    jobs[2] = running_job();
    shard_job_revoke(&jobs[2]);
    shard_job_ended(&jobs[2], true, now_ns);
    ck_assert(!blames_host(3, jobs));
}

TEST(crash_loop_lasts_until_a_stable_run_or_the_loss_of_the_shard)
{
    struct shard_job job = running_job();
    int64_t now_ns = 10 * S;
    shard_job_renew(&job, now_ns, 100 * S, S);
    for (int failures = 0; failures < 3; failures++) {
        ck_assert(!shard_job_is_in_crash_loop(&job, now_ns));
        shard_job_ended(&job, false, now_ns);
        now_ns = job.retry_ns;
        ck_assert_int_eq(shard_job_next(&job, true, now_ns).kind, DIRECTIVE_START);
    }
    ck_assert(shard_job_is_in_crash_loop(&job, now_ns + 10 * S - 1));
    ck_assert(!shard_job_is_in_crash_loop(&job, now_ns + 10 * S));
    shard_job_revoke(&job);
    ck_assert(!shard_job_is_in_crash_loop(&job, now_ns));
}
