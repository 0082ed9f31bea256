// SPDX-License-Identifier: MIT
// Tests what the properties of a systemd unit mean for the role.
#include "harness/test.h"
#include "service/host/unit/unit_state.h"

#include <stdio.h>
#include <string.h>

#define RAN "InactiveExitTimestampMonotonic=110 ActiveExitTimestampMonotonic=200 "
#define EXITED RAN "ExecMainExitTimestampMonotonic=199"
#define STOPPED_BY_HAND RAN "ExecMainExitTimestampMonotonic=201"

static struct unit_duty duty;
static int reports;

static void set_up(void)
{
    duty = (struct unit_duty){.is_wanted = true, .since_us = 100};
    reports = 0;
}

static const struct unit_state *parse(const char *properties)
{
    static struct unit_state state;
    char word[64];
    int len = 0;
    state = (struct unit_state){0};
    for (; sscanf(properties, "%63s%n", word, &len) == 1; properties += len) {
        char *value = word;
        const char *key = strsep(&value, "=");
        unit_state_read(&state, key, value);
    }
    return &state;
}

static enum resource_status judge(const char *properties)
{
    bool is_stopped_by_hand = false;
    enum resource_status status = unit_state_judge(parse(properties), &duty, &is_stopped_by_hand);
    reports += is_stopped_by_hand;
    return status;
}

FIXTURE(.set_up = set_up);
CASE("unit_state");

TEST(declared_unit_must_run)
{
    duty.is_declared = true;
    ck_assert_int_eq(judge("ActiveState=inactive Job=7"), RESOURCE_CHANGING);
    ck_assert_int_eq(judge("ActiveState=reloading Job="), RESOURCE_RUNNING);
    ck_assert_int_eq(judge("ActiveState=activating SubState=auto-restart"), RESOURCE_CRASHED);
    ck_assert_int_eq(judge("ActiveState=failed Type=oneshot"), RESOURCE_FAILED);
    ck_assert_int_eq(judge("ActiveState=inactive TriggeredBy=a.socket " STOPPED_BY_HAND),
                     RESOURCE_STOPPED);
}

TEST(declared_oneshot_unit_may_finish)
{
    duty.is_declared = true;
    ck_assert_int_eq(judge("ActiveState=inactive Type=oneshot"), RESOURCE_STOPPED);
    ck_assert_int_eq(judge("ActiveState=inactive Type=oneshot InactiveExitTimestampMonotonic=110"),
                     RESOURCE_RUNNING);
    ck_assert_int_eq(judge("ActiveState=inactive Type=oneshot " STOPPED_BY_HAND), RESOURCE_STOPPED);
}

TEST(tied_unit_that_exits_cleanly_has_ended)
{
    ck_assert_int_eq(judge("ActiveState=inactive " EXITED), RESOURCE_STOPPED);
    ck_assert_int_eq(judge("ActiveState=inactive TriggeredBy=a.timer " EXITED), RESOURCE_RUNNING);
    ck_assert_int_eq(judge("ActiveState=failed Type=oneshot " EXITED), RESOURCE_RUNNING);
    ck_assert_int_eq(reports, 0);
}

TEST(tied_unit_stopped_by_hand_is_reported_once)
{
    ck_assert_int_eq(judge("ActiveState=inactive " STOPPED_BY_HAND), RESOURCE_RUNNING);
    ck_assert_int_eq(judge("ActiveState=inactive " STOPPED_BY_HAND), RESOURCE_RUNNING);
    ck_assert_int_eq(reports, 1);
    ck_assert_int_eq(judge("ActiveState=active InactiveExitTimestampMonotonic=110"),
                     RESOURCE_RUNNING);
    ck_assert_int_eq(judge("ActiveState=inactive " EXITED), RESOURCE_STOPPED);
}

TEST(tied_unit_must_start_if_it_is_wanted)
{
    ck_assert_int_eq(judge("ActiveState=inactive"), RESOURCE_STOPPED);
    ck_assert_int_eq(
        judge("ActiveState=inactive ConditionResult=no ConditionTimestampMonotonic=105"),
        RESOURCE_RUNNING);
    duty.is_wanted = false;
    ck_assert_int_eq(judge("ActiveState=inactive"), RESOURCE_RUNNING);
}

TEST(standby_leaves_a_oneshot_job_alone)
{
    ck_assert(unit_state_is_stray(parse("ActiveState=activating Type=notify")));
    ck_assert(unit_state_is_stray(parse("ActiveState=active Type=oneshot")));
    ck_assert(!unit_state_is_stray(parse("ActiveState=activating Type=oneshot")));
    ck_assert(!unit_state_is_stray(parse("ActiveState=failed")));
}

TEST(restart_after_a_kill_is_another_run)
{
    struct unit_state state = {0};
    ck_assert(!unit_state_is_same_run(&state, 0));
    unit_state_read(&state, "InactiveExitTimestampMonotonic", "100");
    unit_state_read(&state, "ActiveEnterTimestampMonotonic", "110");
    ck_assert(unit_state_is_same_run(&state, 110));
    unit_state_read(&state, "InactiveExitTimestampMonotonic", "200");
    ck_assert(!unit_state_is_same_run(&state, 110));
    unit_state_read(&state, "ActiveEnterTimestampMonotonic", "210");
    ck_assert(!unit_state_is_same_run(&state, 110));
}
