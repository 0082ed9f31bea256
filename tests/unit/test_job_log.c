// SPDX-License-Identifier: MIT
// Which lost runs of a periodic job get a message.
#include "base/util/time_units.h"
#include "harness/test.h"
#include "service/rules/jobs/job_log.h"

#include <stdio.h>

enum { INTERVAL_S = 360, DAY_S = 86400 };

static struct job_log job_log;
static struct job_policy policy;
static int64_t now_s;
static uint64_t done;

static void begin(void)
{
    job_log = (struct job_log){0};
    policy = (struct job_policy){INTERVAL_S * NS_PER_S, DAY_S * NS_PER_S, true};
    now_s = 1000;
    done = 0;
}

static struct job_name name_of(const char *program, uint32_t line)
{
    struct job_name name = {.line = line};
    snprintf(name.program, sizeof name.program, "%s", program);
    return name;
}

static void lose(const char *program, uint32_t line, enum job_outcome outcome)
{
    const struct job_loss loss = {.name = name_of(program, line), .outcome = outcome};
    job_log_add(&job_log, &loss, &policy, now_s * MS_PER_S);
}

static void succeed(const char *program, uint32_t line)
{
    const struct job_name name = name_of(program, line);
    job_log_succeed(&job_log, &name);
}

// Delivers what is due, and returns the number of messages.
static int deliver(void)
{
    int count = 0;
    job_log_release(&job_log, &policy, now_s * NS_PER_S);
    for (const struct job_entry *entry; (entry = job_log_next(&job_log, done)) != NULL; count++) {
        done = entry->ticket;
    }
    job_log_settle(&job_log, done);
    return count;
}

static int fail_run(const char *program, uint32_t line)
{
    lose(program, line, JOB_FAILED);
    return deliver();
}

FIXTURE(.set_up = begin);
CASE("silence");

TEST(further_failures_are_quiet_until_a_success)
{
    ck_assert_int_eq(fail_run("backup", 1), 1);
    lose("backup", 1, JOB_STOPPED);
    ck_assert_int_eq(fail_run("backup", 1), 0);
    ck_assert_int_eq(job_log.count, 1);
    ck_assert_int_eq(job_log.list[0].count, 3);

    succeed("backup", 1);
    ck_assert_int_eq(deliver(), 0);
    ck_assert_int_eq(fail_run("backup", 1), 1);
}

TEST(each_command_line_has_its_own_silence)
{
    ck_assert_int_eq(fail_run("sh", 1) + fail_run("sh", 2) + fail_run("backup", 1), 3);
    succeed("sh", 2);
    ck_assert_int_eq(fail_run("sh", 1) + fail_run("backup", 1), 0);
}

TEST(repeat_counts_from_the_message)
{
    ck_assert_int_eq(fail_run("backup", 1), 1);
    now_s += DAY_S - 1;
    ck_assert_int_eq(fail_run("backup", 1), 0);
    now_s += 1;
    ck_assert_int_eq(fail_run("backup", 1), 1);
    ck_assert_int_eq(fail_run("backup", 1), 0);
}

TEST(repeat_of_zero_never_ends_the_silence)
{
    policy.repeat_ns = 0;
    ck_assert_int_eq(fail_run("backup", 1), 1);
    now_s += 400L * DAY_S;
    ck_assert_int_eq(fail_run("backup", 1), 0);
}

TEST(clock_that_is_set_back_ends_the_silence)
{
    const struct job_loss loss = {.name = name_of("backup", 1)};
    ck_assert(job_log_add(&job_log, &loss, &policy, 9L * DAY_S * MS_PER_S));
    deliver();
    ck_assert_int_eq(fail_run("backup", 1), 1);
}

TEST(miss_neither_keeps_nor_begins_a_silence)
{
    lose("backup", 1, JOB_MISSED);
    ck_assert_int_eq(deliver(), 1);
    ck_assert_int_eq(fail_run("backup", 1), 1);
    lose("backup", 1, JOB_MISSED);
    ck_assert_int_eq(deliver(), 1);
    ck_assert_int_eq(fail_run("backup", 1), 0);
}

TEST(new_receiver_gets_the_next_failure)
{
    policy.has_receiver = false;
    ck_assert_int_eq(fail_run("backup", 1) + fail_run("backup", 1), 0);
    ck_assert_int_eq(job_log.count, 1);
    policy.has_receiver = true;
    ck_assert_int_eq(fail_run("backup", 1), 1);
}

CASE("queue");

TEST(success_does_not_withdraw_a_message)
{
    lose("backup", 1, JOB_FAILED);
    succeed("backup", 1);
    ck_assert_int_eq(deliver(), 1);
    ck_assert(!job_log_is_pending(&job_log));
}

TEST(message_ends_with_the_last_receiver)
{
    lose("backup", 1, JOB_FAILED);
    job_log_release(&job_log, &policy, now_s * NS_PER_S);
    policy.has_receiver = false;
    ck_assert_int_eq(deliver(), 0);
    ck_assert(!job_log_is_pending(&job_log));
}

TEST(line_that_changes_every_minute_keeps_the_budget_and_blocks_no_other_job)
{
    int count = 0;
    for (uint32_t minute = 0; minute < DAY_S / 60; minute++, now_s += 60) {
        count += fail_run("poll", minute);
    }
    ck_assert_int_le(count, JOB_BURST + DAY_S / INTERVAL_S);
    ck_assert_int_ge(count, DAY_S / INTERVAL_S);

    fail_run("backup", 1);
    for (int i = 0; i < 2; i++) {
        now_s += INTERVAL_S;
        deliver();
    }
    ck_assert(!job_log_is_pending(&job_log));
}

TEST(full_log_keeps_silences_and_undelivered_messages)
{
    policy.interval_ns = 0;
    ck_assert_int_eq(fail_run("quiet", 1), 1);
    for (int i = 0; i < 3 * JOB_LOG_MAX; i++) {
        ck_assert_int_eq(fail_run("flaky", 1), 1);
        succeed("flaky", 1);
    }
    ck_assert_int_eq(fail_run("quiet", 1), 0);

    lose("backup", 1, JOB_FAILED);
    for (uint32_t line = 0; line < JOB_LOG_MAX - 1; line++) {
        lose("poll", line, JOB_FAILED);
        job_log_release(&job_log, &policy, now_s * NS_PER_S);
    }
    ck_assert_str_eq(job_log_next(&job_log, done)->loss.name.program, "backup");
    lose("last", 1, JOB_FAILED);
    ck_assert_int_eq(deliver(), JOB_LOG_MAX);
}
