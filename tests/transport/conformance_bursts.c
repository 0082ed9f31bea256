// SPDX-License-Identifier: MIT
// The conformance tests for overload (rule M3): bursts of messages, and readers that are slow or
// frozen. endpoints.h explains the endpoints and their numbered messages. `fixture` describes the
// transport under test (conformance.h).
#include "endpoints.h"
#include "harness/test.h"

enum {
    STALL_MS = 500,     // no call may block, but a busy machine may delay one
    BURST_BATCH = 1000, // messages of a burst between two runs of the loops
    SLOW_BATCH = 25,    // messages between two runs of a slow reader's loop
    OWN_MAX = 8,        // echoes of the reader's own packets that may count as lost
};

static int burst_count(void)
{
    return fixture->burst_count > 0 ? fixture->burst_count : 10000;
}

static int beyond_count(void)
{
    return fixture->reader_beyond > 0 ? fixture->reader_beyond : 1000;
}

static void check_stalls(void)
{
    for (int i = 0; i < 3; i++) {
        ck_assert_int_lt(ends[i].stall_ns, patience_ns(STALL_MS));
    }
}

// Checks the number of messages that readers have missed against what the fixture declares.
static void check_loss(enum conformance_loss loss, uint64_t missing)
{
    switch (loss) {
    case LOSES_NOTHING:
        ck_assert_uint_eq(missing, 0);
        break;
    case LOSES_COUNTED:
        ck_assert_uint_ge(reported_losses(), missing);
        ck_assert_uint_le(reported_losses(), missing + OWN_MAX);
        break;
    case LOSES_TOLD:
        ck_assert_msg((missing > 0) == (reported_losses() > 0), "missing: %d, told: %d",
                      (int)missing, (int)reported_losses());
        break;
    case LOSES_UNTOLD:
        break;
    }
}

FIXTURE(.set_up = set_up_ends, .tear_down = tear_down_ends, .timeout_s = CONFORMANCE_TIMEOUT_S);

TEST(paced_burst_arrives_without_loss)
{
    start_ends(3, "g");
    send_paced(0, "g", burst_count());
    ck_assert_int_eq(received_count(1, 0), burst_count());
    ck_assert_int_eq(received_count(2, 0), burst_count());
    ck_assert_uint_eq(reported_losses(), 0);
    check_stalls();
}

// The messages that arrive are in order, if the transport promises that, and delivery works again
// afterwards. The sender is closed before the losses are checked, because it may report them only
// then.
TEST(losses_of_an_unpaced_burst_are_reported_as_declared)
{
    start_ends(3, "g");
    for (int i = 0; i < burst_count(); i++) {
        send_next(0, "g");
        if (i % BURST_BATCH == 0) {
            hosts_turn(0);
        }
    }
    send_until_received(0, 1, "g");
    send_until_received(0, 2, "g");
    int sent = send_next(0, "g");
    RUN_UNTIL(all_received(0, sent), fixture->delivery_ms);
    check_stalls();
    host_close(&ends[0], true);
    RUN_UNTIL(ends[0].closeds == 1, 2000);
    for (int at = 1; at < 3; at++) {
        ck_assert_int_ge(received_count(at, 0), fixture->window);
        ck_assert(fixture->reorders || reordered_count(at, 0) == 0);
    }
    check_loss(fixture->burst_loss,
               2 * (uint64_t)sent - (uint64_t)(received_count(1, 0) + received_count(2, 0)));
}

// The other reader receives everything meanwhile. The frozen reader then receives what was buffered
// for it, and new messages too.
TEST(frozen_reader_causes_no_loss_for_the_others)
{
    int count = fixture->reader_keeps + beyond_count();
    // With a short keepalive, the reader would lose its link if this takes long. All ends get the
    // same one, because Paho checks all connections at the pace of the one that it has made last.
    for (int i = 0; i < 3; i++) {
        struct host *end = prepare_end();
        end->config.keepalive_ns = INT64_C(60000000000);
        host_open(end);
        host_join(end, "g");
    }
    RUN_UNTIL(ends[0].is_up && ends[1].is_up && ends[2].is_up, fixture->up_ms);
    ends[2].frozen = true;
    send_paced(0, "g", count);
    ck_assert_int_eq(received_count(1, 0), count);
    check_stalls();
    ends[2].frozen = false;
    send_until_received(0, 2, "g");
    RUN_UNTIL(received_count(2, 0) >= fixture->reader_keeps, fixture->delivery_ms);
    int sent = send_next(0, "g");
    RUN_UNTIL(all_received(0, sent), fixture->delivery_ms);
    ck_assert(fixture->reorders || reordered_count(2, 0) == 0);
    host_close(&ends[0], true);
    RUN_UNTIL(ends[0].closeds == 1, 2000);
    ck_assert_int_eq(ends[2].downs, 0);
    check_loss(fixture->reader_loss, (uint64_t)(sent - received_count(2, 0)));
}

TEST(slow_reader_causes_no_loss_for_the_others)
{
    start_ends(3, "g");
    for (int i = 0; i < beyond_count(); i += SLOW_BATCH) {
        ends[2].frozen = true;
        send_paced(0, "g", SLOW_BATCH);
        ends[2].frozen = false;
        hosts_turn(0);
    }
    ck_assert_int_eq(received_count(1, 0), beyond_count());
    send_until_received(0, 2, "g");
    int sent = send_next(0, "g");
    RUN_UNTIL(all_received(0, sent), fixture->delivery_ms);
    check_stalls();
    host_close(&ends[0], true);
    RUN_UNTIL(ends[0].closeds == 1, 2000);
    check_loss(fixture->reader_loss, (uint64_t)(sent - received_count(2, 0)));
}
