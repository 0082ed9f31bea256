// SPDX-License-Identifier: MIT
// Tests when the resources of a service start and stop, and when the service fails, in virtual
// time.
#include "base/util/time_units.h"
#include "harness/test.h"
#include "service/rules/address_order.h"
#include "service/rules/sequence.h"

#include <stdio.h>
#include <string.h>

enum { ADDRESSES, MOUNT, UNIT, CHECK };

// How each resource behaves on the host.
static struct host {
    enum resource_status status, start, stop;
    bool hangs; // a stop has no result
    int restarts, monitors;
} hosts[5];

static struct sequence sequence;
static int64_t now_ns;
static enum finding failure; // the last finding that is a failure
static char actions[256];    // all but monitors, since the last expect()

static void execute(struct step step)
{
    static const char *const names[] = {[ACTION_START] = "start",
                                        [ACTION_STOP] = "stop",
                                        [ACTION_KILL] = "kill",
                                        [ACTION_CANCEL] = "cancel"};
    struct host *host = &hosts[step.index];
    size_t used = strlen(actions);
    if (step.action == ACTION_MONITOR) {
        host->monitors++;
    } else {
        snprintf(actions + used, sizeof actions - used, "%s%d ", names[step.action], step.index);
        host->status = step.action == ACTION_START ? host->start : host->stop;
    }
    if (step.action != ACTION_CANCEL && !(step.action == ACTION_STOP && host->hangs)) {
        enum finding finding =
            sequence_result(&sequence, step.index, host->status, host->restarts, now_ns);
        failure = finding >= FINDING_STUCK ? finding : failure;
    }
}

static void run_for(int64_t ms)
{
    int64_t end_ns = now_ns + ms * NS_PER_MS;
    for (;;) {
        struct step step = sequence_next(&sequence, now_ns);
        if (step.action != ACTION_NONE) {
            execute(step);
        } else if (step.next_ns <= end_ns) {
            now_ns = step.next_ns;
        } else {
            now_ns = end_ns;
            return;
        }
    }
}

static void expect(const char *wanted)
{
    ck_assert_str_eq(actions, wanted);
    actions[0] = '\0';
}

static void add(int index, enum item_type type, int rank)
{
    sequence.items[index] = (struct item){
        .type = type, .is_wanted = true, .rank = rank, .fall = 3, .interval_ns = NS_PER_S};
    hosts[index] = (struct host){
        .status = RESOURCE_STOPPED, .start = RESOURCE_RUNNING, .stop = RESOURCE_STOPPED};
}

static void create(enum sequence_mode mode)
{
    sequence =
        (struct sequence){.mode = mode, .grace_ns = 5 * NS_PER_S, .startup_ns = 30 * NS_PER_S};
    add(ADDRESSES, ITEM_ADDRESSES, ADDRESSES);
    add(MOUNT, ITEM_EXTERNAL, MOUNT);
    add(UNIT, ITEM_PROCESS, UNIT);
    add(CHECK, ITEM_CHECK, CHECK);
    failure = FINDING_NONE;
    actions[0] = '\0';
}

// Each test begins with a running service.
static void set_up(void)
{
    now_ns = NS_PER_S;
    create(SEQUENCE_LEADING);
    run_for(3000);
    expect("start0 start1 start2 start3 ");
}

FIXTURE(.set_up = set_up);
CASE("sequence");

TEST(resources_start_in_order_and_stop_in_reverse)
{
    expect("");
    sequence.mode = SEQUENCE_STOPPING;
    run_for(100);
    expect("stop3 stop2 stop1 stop0 ");
    ck_assert(sequence_is_idle(&sequence) && !sequence.has_failed);
}

TEST(slow_start_delays_the_next_resource)
{
    create(SEQUENCE_LEADING);
    hosts[UNIT].start = RESOURCE_CHANGING;
    run_for(60000);
    expect("start0 start1 start2 ");
    hosts[UNIT].status = RESOURCE_RUNNING;
    run_for(1100);
    expect("start3 ");
}

TEST(failed_start_stops_only_what_was_tried)
{
    create(SEQUENCE_LEADING);
    hosts[MOUNT].start = RESOURCE_FAILED;
    run_for(100);
    expect("start0 start1 stop1 stop0 ");
    ck_assert_int_eq(failure, FINDING_NOT_STARTED);
    ck_assert(sequence.has_failed);
}

TEST(ended_resource_fails_the_service_within_two_seconds)
{
    hosts[UNIT].status = RESOURCE_STOPPED;
    run_for(2000);
    ck_assert_int_eq(failure, FINDING_ENDED);
}

TEST(restart_by_hand_moves_nothing)
{
    hosts[CHECK].status = RESOURCE_FAILED;
    hosts[UNIT].status = RESOURCE_CHANGING;
    run_for(60000);
    hosts[UNIT].status = RESOURCE_STOPPED;
    run_for(900);
    hosts[UNIT].status = RESOURCE_RUNNING;
    run_for(20000);
    hosts[CHECK].status = RESOURCE_RUNNING;
    run_for(60000);
    expect("");
}

TEST(only_frequent_crashes_are_a_crash_loop)
{
    for (int i = 0; i < 5; i++) {
        hosts[UNIT].restarts++;
        run_for(400000);
    }
    expect("");
    for (int i = 0; i < 2; i++) {
        hosts[UNIT].restarts++;
        run_for(30000);
    }
    ck_assert_int_eq(failure, FINDING_CRASH_LOOP);
}

TEST(late_automatic_restart_counts_as_an_end)
{
    hosts[UNIT].status = RESOURCE_CRASHED;
    run_for(9000);
    expect("");
    run_for(2100);
    ck_assert_int_eq(failure, FINDING_ENDED);
}

TEST(check_counts_after_its_first_pass)
{
    hosts[CHECK].status = RESOURCE_FAILED;
    run_for(2000);
    expect("");
    run_for(1100);
    ck_assert_int_eq(failure, FINDING_FAILED);
}

TEST(check_that_never_passes_counts_after_the_allowance)
{
    create(SEQUENCE_LEADING);
    hosts[CHECK].start = RESOURCE_FAILED;
    run_for(31000);
    ck_assert_int_eq(failure, FINDING_NONE);
    run_for(2000);
    ck_assert_int_eq(failure, FINDING_FAILED);
}

TEST(slow_process_is_killed_after_the_grace)
{
    hosts[UNIT].hangs = true;
    sequence.mode = SEQUENCE_STOPPING;
    run_for(4900);
    expect("stop3 stop2 ");
    run_for(200);
    expect("cancel2 kill2 stop1 stop0 ");
}

TEST(stuck_resource_keeps_the_addresses_renewed)
{
    hosts[MOUNT].stop = RESOURCE_FAILED;
    sequence.mode = SEQUENCE_STOPPING;
    hosts[ADDRESSES].monitors = 0;
    run_for(7000);
    expect("stop3 stop2 stop1 stop1 stop1 stop1 ");
    ck_assert_int_eq(failure, FINDING_STUCK);
    ck_assert_int_ge(hosts[ADDRESSES].monitors, 6);
    hosts[MOUNT].stop = RESOURCE_STOPPED;
    run_for(2000);
    expect("stop1 stop0 ");
}

TEST(reload_replaces_only_the_changed_resource)
{
    sequence.items[MOUNT].is_wanted = false;
    add(4, ITEM_EXTERNAL, MOUNT);
    run_for(5000);
    expect("stop1 start4 ");
    ck_assert(sequence_is_free(&sequence.items[MOUNT]));
}

TEST(standby_stops_strays_in_reverse_order)
{
    create(SEQUENCE_STANDBY);
    sequence.items[UNIT].interval_ns = 600 * NS_PER_S;
    run_for(3000);
    expect("");
    hosts[MOUNT].status = hosts[UNIT].status = RESOURCE_RUNNING;
    run_for(1100);
    expect("stop2 stop1 ");
    ck_assert_int_eq(hosts[CHECK].monitors, 0);
    ck_assert(sequence_is_probed(&sequence) && sequence_find_absent(&sequence) < 0);
    hosts[MOUNT].status = RESOURCE_ABSENT;
    run_for(1100);
    ck_assert_int_ge(sequence_find_absent(&sequence), 0);
}

TEST(addresses_outlast_other_runners)
{
    sequence.mode = SEQUENCE_STOPPING;
    sequence.keeps_addresses = true;
    run_for(20000);
    expect("stop3 stop2 stop1 ");
    sequence.keeps_addresses = false;
    run_for(10);
    expect("stop0 ");
}

TEST(other_runners_wait_for_addresses_for_two_seconds)
{
    struct order_facts facts = {.is_leader = true, .since_ns = now_ns, .missing_addresses = 1};
    ck_assert(order_delays_start(&facts, now_ns + 2 * NS_PER_S - 1));
    ck_assert(!order_delays_start(&facts, now_ns + 2 * NS_PER_S));
    facts.missing_addresses = 0;
    ck_assert(!order_delays_start(&facts, now_ns));
}

TEST(addresses_wait_only_while_the_lease_is_kept)
{
    ck_assert(
        order_delays_removal(&(struct order_facts){.is_retained = true, .active_services = 1}));
    ck_assert(order_delays_removal(
        &(struct order_facts){.is_retained = true, .are_hooks_stopping = true}));
    ck_assert(!order_delays_removal(&(struct order_facts){.is_retained = true}));
    ck_assert(!order_delays_removal(&(struct order_facts){.active_services = 1}));
}

TEST(pause_ignores_failures_and_resume_starts_only_what_is_down)
{
    sequence_pause(&sequence, true);
    hosts[UNIT].status = hosts[CHECK].status = RESOURCE_FAILED;
    run_for(60000);
    expect("");
    sequence_pause(&sequence, false);
    run_for(20000); // the check has its allowance again
    expect("start2 ");
    ck_assert_int_eq(failure, FINDING_NONE);
}

TEST(broken_resource_is_stopped_if_resume_fails_before_it)
{
    sequence_pause(&sequence, true);
    hosts[MOUNT].status = hosts[MOUNT].start = hosts[UNIT].status = RESOURCE_FAILED;
    sequence_pause(&sequence, false);
    run_for(1000);
    expect("start1 stop3 stop2 stop1 stop0 ");
}

TEST(role_that_begins_in_a_pause_starts_nothing_but_stops_all)
{
    create(SEQUENCE_LEADING);
    sequence_pause(&sequence, true);
    run_for(60000);
    sequence.mode = SEQUENCE_STOPPING;
    run_for(100);
    expect("stop2 stop1 ");
}
