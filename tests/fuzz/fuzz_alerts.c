// SPDX-License-Identifier: MIT
// Fuzzes the requests and receipts of alerts (doc/protocol/alerts.md). The first byte describes the
// agent. Each record then has a byte for the seconds that pass, one for its length, and a message.
#include "base/util/time_units.h"
#include "input_lines.h"
#include "presence/alerts/alert_question.h"
#include "presence/alerts/alert_sender.h"

#include <sys/param.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { HAS_STATIONS = 1, SEES_STATION_AGENT = 2, IS_INTERVAL_SET = 4, FAILS = 8, HAS_ALARM = 16 };
enum { WAIT_S = 30, INTERVAL_S = 360, STEPS_MAX = 20 };

static struct alert_sender sender;
static struct alert_facts facts;

// What this agent broadcasts, the others must be able to read.
static void check_tell(const struct alert_tell *tell)
{
    uint8_t bytes[ALERT_TELL_BYTES];
    struct alert_tell read = {0};
    uint64_t receiver = 0;
    assert(tell->age_ns >= 0);

    alert_tell_encode(tell, 7, bytes);
    const bool is_read = alert_tell_decode(bytes, sizeof bytes, &receiver, &read);
    assert(is_read && receiver == 7);
    assert(read.is_receipt == tell->is_receipt && read.has_failed == tell->has_failed);
    assert(read.set.hash == tell->set.hash && read.set.count == tell->set.count);
}

static struct alert_effects step(struct alert_input input)
{
    const struct alert_effects effects = alert_sender_step(&sender, &facts, &input);
    if (effects.has_tell) {
        check_tell(&effects.tell);
    }
    return effects;
}

static void receive(struct span message)
{
    uint8_t *bytes = span_copy(message);
    struct alert_input input = {.type = ALERT_INPUT_TELL};
    uint64_t receiver = 0;

    if (alert_tell_decode(bytes, message.len, &receiver, &input.tell)) {
        assert(input.tell.age_ns >= 0 && input.tell.age_ns <= ALERT_AGE_MAX_NS);
        input.sender = receiver % 2 == 0 ? "a" : "c";
        const struct alert_effects effects = step(input);
        assert(effects.send == ALERT_NONE);
    }

    struct alert_question question;
    if (alert_question_decode(bytes, message.len, &question)) {
        uint8_t encoded[ALERT_QUESTION_BYTES];
        assert(alert_question_encode(&question, encoded) <= message.len);
    }
    free(bytes);
}

static void run_timer(bool fails)
{
    if (step((struct alert_input){.type = ALERT_INPUT_TIMER}).send != ALERT_NONE) {
        step((struct alert_input){.type = fails ? ALERT_INPUT_FAILED : ALERT_INPUT_DELIVERED});
    }
}

// Whatever the others have sent, it delays an alarm only by the budget and the requests.
static void check_alarm_is_sent(void)
{
    const int64_t limit_ns = facts.times.now_ns + (INTERVAL_S + 4 * WAIT_S) * NS_PER_S;
    facts.news.alarm_ns = facts.times.now_ns;

    for (int steps = 0;; steps++) {
        const struct alert_effects effects = step((struct alert_input){.type = ALERT_INPUT_TIMER});
        if (effects.send != ALERT_NONE) {
            return;
        }
        assert(steps < STEPS_MAX && effects.deadline_ns <= limit_ns);
        facts.times.now_ns = MAX(facts.times.now_ns, effects.deadline_ns);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct span rest = {data, size};
    const unsigned kind = span_take_byte(&rest);
    facts = (struct alert_facts){
        .times = {.now_ns = NS_PER_S,
                  .gap_ns = NS_PER_S,
                  .wait_ns = WAIT_S * NS_PER_S,
                  .interval_ns = INTERVAL_S * NS_PER_S,
                  .is_interval_set = (kind & IS_INTERVAL_SET) != 0},
        .self = "b",
        .is_hearing = true,
        .is_caught_up = true,
        .sees_station_agent = (kind & SEES_STATION_AGENT) != 0,
        .missing = {.hash = 1, .count = 1, .has_stations = (kind & HAS_STATIONS) != 0},
        .news = {.alarm_ns = (kind & HAS_ALARM) != 0 ? 0 : ALERT_NEVER,
                 .other_ns = ALERT_NEVER,
                 .reported_hash = 1}};
    alert_sender_init(&sender, &facts.times, 1);

    while (rest.len > 0) {
        facts.times.now_ns += span_take_byte(&rest) * NS_PER_S;
        const size_t len = span_take_byte(&rest);
        const struct span message = {rest.bytes, MIN(len, rest.len)};
        rest.bytes += message.len;
        rest.len -= message.len;

        run_timer((kind & FAILS) != 0);
        receive(message);
    }
    check_alarm_is_sent();
    return 0;
}
