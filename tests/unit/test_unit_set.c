// SPDX-License-Identifier: MIT
// Tests which control groups are killed at the end of a lease. This file stands in for systemctl,
// the bus and the kernel.
#include "base/os/subprocess.h"
#include "harness/test.h"
#include "service/host/unit/unit_bus.h"
#include "service/host/unit/unit_cgroup.h"
#include "service/host/unit/unit_set.h"

#include <stdio.h>
#include <string.h>

#define FIRST_RUN "ControlGroup=/app ActiveEnterTimestampMonotonic=100 "
#define SECOND_RUN "ControlGroup=/app ActiveEnterTimestampMonotonic=200 "

static struct unit_set units;
static const char *properties; // NULL: systemctl is killed before it prints anything
static int kills;

int subprocess_run(const struct subprocess *call)
{
    if (properties == NULL) {
        return -1;
    }
    char text[256];
    snprintf(text, sizeof text, "%s", properties);
    for (char *rest = text; rest != NULL;) {
        call->on_line(call->context, strsep(&rest, " "));
    }
    return 0;
}

uint64_t unit_bus_version(const struct unit_set *set)
{
    (void)set;
    return 0;
}

void unit_cgroup_kill(const char *directory, pid_t stop_pid)
{
    (void)stop_pid;
    ck_assert_str_eq(directory, "/sys/fs/cgroup/app");
    kills++;
}

static void poll_with(const char *response)
{
    properties = response;
    unit_set_probe(&units);
}

static bool is_killed(void)
{
    kills = 0;
    unit_set_kill_cgroups(&units);
    return kills > 0;
}

static void begin_stop(void)
{
    unit_set_init(&units, "app.service", true);
    poll_with(FIRST_RUN "ActiveState=active");
    poll_with(FIRST_RUN "ActiveState=deactivating");
}

FIXTURE(.set_up = begin_stop);
CASE("unit_set");

TEST(stop_commands_are_spared_after_an_interrupted_poll)
{
    poll_with(NULL);
    ck_assert(is_killed());
    ck_assert(!is_killed());
}

TEST(stop_commands_are_spared_after_another_poll)
{
    ck_assert(is_killed());
    poll_with(FIRST_RUN "ActiveState=deactivating");
    ck_assert(!is_killed());
}

TEST(later_run_is_killed_again)
{
    ck_assert(is_killed());
    poll_with(SECOND_RUN "ActiveState=deactivating");
    ck_assert(is_killed());
}

TEST(active_unit_is_killed_each_time)
{
    poll_with(SECOND_RUN "ActiveState=active");
    ck_assert(is_killed());
    ck_assert(is_killed());
}
