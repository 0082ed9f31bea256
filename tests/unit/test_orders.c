// SPDX-License-Identifier: MIT
// Tests the rules of the orders that random simulations rarely reach, and their encoding.
#include "base/util/time_units.h"
#include "harness/test.h"
#include "service/agent/operate/orders_json.h"
#include "service/rules/operation.h"
#include "service/rules/placer.h"

#include <string.h>

static struct placer placer;
static struct host_record records[HOST_TABLE_MAX];
static struct orders orders;
static struct orders_view view;

static enum bar pass(int seconds)
{
    orders_review(&orders, &view);
    for (int i = 0; i < seconds; i++) {
        view.now_ns += NS_PER_S;
        orders_review(&orders, &view);
    }
    return orders.bar;
}

static bool receive(struct orders_message message)
{
    message.clock_ms = view.now_ns / NS_PER_MS;
    return orders_receive(&orders, &view, "b", &message);
}

static void set_up(void)
{
    view = (struct orders_view){.now_ns = 100 * NS_PER_S,
                                .gap_ns = NS_PER_S,
                                .cycle_ns = 10 * NS_PER_S,
                                .has_key = true,
                                .report.flags = REPORT_SERVES | REPORT_STORED};
    placer_init(&placer, "a", records, HOST_TABLE_MAX);
    orders_init(&orders, &placer.placement.hosts, &(struct mode){0}, view.now_ns);
    orders_add(&orders, "b", true)->is_voter = true;
}

FIXTURE(.set_up = set_up);
CASE("orders: G1 to G5");

TEST(stop_wins_at_equal_versions_and_needs_a_key)
{
    const struct mode stop = {MODE_STOPPED, .version = 1, .issuer = "b"};
    view.has_key = false;
    receive((struct orders_message){.mode = stop});
    ck_assert_int_eq(pass(0), BAR_NONE);
    view.has_key = true;
    orders_issue(&orders, &view, (struct mode){MODE_PAUSED, .node = "a"});
    receive((struct orders_message){.mode = stop});
    receive((struct orders_message){.mode = {MODE_RUNNING, .version = 1, .issuer = "z"}});
    ck_assert_int_eq(pass(0), BAR_STOPPED);
}

TEST(leader_stops_after_the_standby_has_stored)
{
    view.report.flags |= REPORT_LEADS | REPORT_ACTIVE;
    pass(0);
    orders_issue(&orders, &view, (struct mode){.kind = MODE_STOPPED});
    orders.is_dirty = false;
    receive((struct orders_message){.mode = orders.mode});
    ck_assert_int_eq(pass(1), BAR_NONE);
    receive((struct orders_message){.mode = orders.mode, .report.flags = REPORT_STORED});
    ck_assert_int_eq(pass(0), BAR_STOPPED);
}

TEST(request_is_carried_out_once_and_expires)
{
    struct orders_message message = {
        .request = {1, VERB_RESTART, .clock_ms = view.now_ns / NS_PER_MS, .to = "a"}};
    ck_assert(receive(message));
    ck_assert(!receive(message));
    pass(5);
    message.request.id++;
    ck_assert(!receive(message));
}

TEST(strict_member_waits_for_the_mode_for_one_timeout)
{
    view.election_ns = 2 * NS_PER_S;
    ck_assert_int_eq(pass(1), BAR_UNINFORMED);
    ck_assert_int_eq(pass(1), BAR_NONE);
}

TEST(standby_waits_for_all_after_losing_the_majority)
{
    view.waits_for_all = view.has_leader = true;
    receive((struct orders_message){.report = {REPORT_LEADS, .run_epoch = 5}});
    ck_assert_int_eq(pass(0), BAR_OUTDATED);
    receive((struct orders_message){.report = {REPORT_LEADS | REPORT_UP, .run_epoch = 5}});
    ck_assert_int_eq(pass(60), BAR_NONE);
    view.has_leader = false;
    ck_assert_int_eq(pass(14), BAR_NONE);
    ck_assert_int_eq(pass(1), BAR_VOTER_UNSEEN);
}

TEST(leader_waits_for_all_after_losing_its_lease)
{
    view.waits_for_all = true;
    view.report.flags |= REPORT_LEADS;
    ck_assert_int_eq(pass(60), BAR_NONE);
    view.report.flags = REPORT_SERVES;
    ck_assert_int_eq(pass(2), BAR_VOTER_UNSEEN);
}

TEST(witnessed_run_ranks_between_earlier_and_own_runs)
{
    view.waits_for_all = true;
    receive((struct orders_message){.report = {REPORT_UP, .run_epoch = 6}}); // not stored
    pass(0);
    receive((struct orders_message){.report = {REPORT_UP | REPORT_STORED, .run_epoch = 5}});
    ck_assert_int_eq(pass(0), BAR_OUTDATED);
    receive((struct orders_message){.report.seen_epoch = 6});
    ck_assert_int_eq(pass(0), BAR_OUTDATED);
    receive((struct orders_message){.report.run_epoch = 4});
    ck_assert_int_eq(pass(0), BAR_NONE);
}

static bool holds_start_after(int seconds)
{
    pass(seconds);
    return orders.probes.holds_start;
}

static void stop_and_start(void)
{
    view.resources.can_probe = true;
    orders_issue(&orders, &view, (struct mode){.kind = MODE_STOPPED});
    orders_issue(&orders, &view, (struct mode){.kind = MODE_RUNNING});
}

TEST(start_waits_for_a_probe_but_not_for_a_silent_host)
{
    stop_and_start();
    view.report.flags |= REPORT_LEADS;
    ck_assert(holds_start_after(1));
    receive((struct orders_message){.mode = orders.mode, .report.flags = REPORT_PROBING});
    ck_assert(holds_start_after(1));
    ck_assert(!holds_start_after(1));
}

TEST(only_an_active_resource_outlasts_the_limit_of_a_probe)
{
    stop_and_start();
    pass(29);
    ck_assert(host_reports(orders.self, REPORT_PROBING));
    view.resources.is_active = true;
    pass(600);
    ck_assert(host_reports(orders.self, REPORT_PROBING));
    view.resources.is_active = false;
    pass(0);
    ck_assert(!host_reports(orders.self, REPORT_PROBING));
}

// An agent that stops sends no later report, so its successor would wait until this one is stale.
TEST(command_that_stops_with_the_role_holds_no_start_back)
{
    view.resources = (struct probe_facts){.can_probe = true, .is_active = true};
    orders_connect(&orders);
    view.report.flags |= REPORT_LEADS | REPORT_UP;
    pass(60);
    view.report.flags = REPORT_SERVES;
    pass(0);
    ck_assert(!host_reports(orders.self, REPORT_PROBING));
    pass(1);
    ck_assert(host_reports(orders.self, REPORT_PROBING));
}

TEST(start_waits_after_a_partition_but_not_in_a_failover)
{
    view.resources = (struct probe_facts){.can_probe = true, .may_outlive = true};
    orders_connect(&orders);
    ck_assert(holds_start_after(0));
    view.has_leader = true;
    pass(6);
    view.has_leader = false;
    ck_assert(!holds_start_after(5));
    ck_assert(holds_start_after(1));
    view.report.flags |= REPORT_LEADS;
    pass(0);
    receive((struct orders_message){.report = {REPORT_CAN_PROBE, .probe = 1}});
    ck_assert(holds_start_after(1));
    receive((struct orders_message){
        .report = {REPORT_CAN_PROBE, .probe = orders.self->report.probe_request}});
    ck_assert(!holds_start_after(0));
}

TEST(plain_member_ignores_a_request_to_probe)
{
    view.report.flags = REPORT_STORED;
    receive((struct orders_message){.inquiry = INQUIRY_ONCE, .report.probe_request = 1});
    pass(1);
    ck_assert(!orders_compose(&orders, &view, &(struct orders_message){0}));
}

TEST(failed_stop_is_undone_on_another_host_after_its_restart)
{
    receive((struct orders_message){.mode = {MODE_STOPPED, .version = 1, .issuer = "b"},
                                    .report.flags = REPORT_ORDER_FAILED});
    struct host_report own = {0};
    json_t *record = orders_json_record(&orders, &own);
    set_up();
    ck_assert(orders_json_restore(record, &orders, &own));
    json_decref(record);
    struct operation start = {.id = 1, .verb = VERB_START};
    for (int i = 0; i < 2; i++) {
        pass(3);
        operation_step(&start, &orders, &view, &(struct orders_message){0});
    }
    ck_assert(orders.mode.kind == MODE_RUNNING && !orders.has_failed);
}

TEST(pause_fails_if_a_standby_is_lost_before_it_has_paused)
{
    struct operation pause = {.id = 1, .verb = VERB_PAUSE};
    view.report.flags |= REPORT_LEADS | REPORT_BUSY | REPORT_PAUSABLE | REPORT_PAUSED;
    for (int i = 0; i < 30; i++) {
        orders.is_dirty = false;
        pass(1);
        if (pause.stage != STAGE_FOLLOW) {
            receive((struct orders_message){.mode = orders.mode,
                                            .report.flags = REPORT_STORED | REPORT_PAUSABLE});
        }
        operation_step(&pause, &orders, &view, &(struct orders_message){0});
    }
    ck_assert(pause.progress == PROGRESS_STALLED && orders.has_failed);
}

TEST(only_an_unattended_stop_of_a_running_service_is_late, .loops = 3)
{
    const bool is_active = _i != 1, is_attended = _i == 2;
    view.report.flags |= flag_if(is_active, REPORT_ACTIVE);
    pass(0);
    receive((struct orders_message){.inquiry = is_attended ? INQUIRY_WATCH : INQUIRY_ONCE});
    receive((struct orders_message){.mode = {MODE_STOPPED, .version = 1, .issuer = "b"}});
    ck_assert_int_eq(orders.is_late, is_active && !is_attended);
    orders_issue(&orders, &view, (struct mode){.kind = MODE_STOPPED});
    ck_assert(!orders.is_late);
}

static void follow(struct operation *operation, int seconds, int flags)
{
    for (int i = 0; i < seconds; i++) {
        pass(1);
        receive((struct orders_message){.report.flags = REPORT_LEADS | REPORT_PAUSABLE | flags});
        operation_step(operation, &orders, &view, &(struct orders_message){0});
    }
}

TEST(pause_waits_for_a_move_but_not_for_ever, .loops = 2)
{
    struct operation pause = {.id = 1, .verb = VERB_PAUSE};
    follow(&pause, 5, REPORT_STOPPING);
    follow(&pause, 5, REPORT_STARTING);
    ck_assert_int_eq(orders.mode.kind, MODE_RUNNING);
    if (_i == 0) {
        follow(&pause, 1, REPORT_UP);
    } else {
        follow(&pause, 11, REPORT_STARTING);
    }
    ck_assert_int_eq(orders.mode.kind, MODE_PAUSED);
}

TEST(lost_mode_is_learned_only_from_a_host_that_knows_it)
{
    orders.is_mode_lost = true;
    receive((struct orders_message){.report.flags = REPORT_MODE_LOST});
    ck_assert_int_eq(pass(60), BAR_MODE_LOST);
    receive((struct orders_message){0});
    ck_assert_int_eq(pass(0), BAR_NONE);
}

TEST(full_table_keeps_voters_and_notes_a_dropped_host)
{
    for (int i = 0; i < OTHER_HOSTS_MAX; i++) {
        const char node[] = {'n', (char)('0' + i), '\0'};
        ck_assert(!orders.hosts->has_overflowed);
        placement_add(&placer.placement, node, view.now_ns);
        orders_add(&orders, node, true);
        placement_forget(&placer.placement, node);
    }
    ck_assert(orders.hosts->has_overflowed);
    ck_assert_ptr_nonnull(host_table_find(orders.hosts, "b"));
}

TEST(long_reason_is_shortened_to_whole_characters)
{
    struct orders_message sent = {.mode = {MODE_STOPPED, .version = 7, .reason = "\n"}}, received;
    char text[200];
    for (size_t i = 0; i < 66; i++) {
        memcpy(sent.mode.reason + 1 + 3 * i, "€", 4);
    }
    size_t len = orders_json_encode(&sent, text, sizeof text);
    ck_assert(orders_json_decode(text, len, &received) && received.mode.version == 7);
    ck_assert_uint_gt(strlen(received.mode.reason), 100);
    ck_assert_mem_eq(received.mode.reason, sent.mode.reason, strlen(received.mode.reason));
}

TEST(invalid_fields_are_ignored)
{
    static const char unknown[] = "orders:[1,0,[3,1]]";
    static const char odd[] = "orders:[-1,9,[2,9223372036854775807,{},\"\\n\",5,[]],0,[1,99],7]";
    struct orders_message message;
    ck_assert(!orders_json_decode(unknown, strlen(unknown), &message));
    ck_assert(orders_json_decode(odd, strlen(odd), &message));
    ck_assert(!receive(message));
    ck_assert_int_eq(pass(0), BAR_NONE);
}

TEST(record_of_format_1_is_restored)
{
    json_t *record = json_loads("{\"mode\":[1,9,8,\"b\",\"c\",\"why\"],\"report\":[0,5,0,0,7,400,3]"
                                ",\"hosts\":[\"b\",\"c\"]}",
                                0, NULL);
    struct host_report own;
    ck_assert(orders_json_restore(record, &orders, &own));
    json_t *again = orders_json_record(&orders, &own);
    ck_assert(json_equal(record, again) && own.run_epoch == 5 && own.drill.outage_ms == 400);
    ck_assert_int_eq(pass(0), BAR_PAUSED);
    json_decref(again);
    json_decref(record);
}
