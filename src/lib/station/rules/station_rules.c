// SPDX-License-Identifier: MIT
#include "station_rules.h"

#include "base/util/time_units.h"

#include <stddef.h>
#include <sys/param.h>

#define NOT_DUE INT64_MAX
#define ACK_TIMEOUT_NS (20 * NS_PER_S) // long, because a whole fleet asks at the same moment
#define BACKOFF_MAX_NS (900 * NS_PER_S)

// The longest time between two beacons.
static int64_t period_ns(const struct station_rules *rules)
{
    return rules->cycle_ns + rules->gap_ns * 5 / 2;
}

// Beacons count as missing after this time, so one may be lost.
static int64_t silence_ns(const struct station_rules *rules)
{
    return 2 * period_ns(rules);
}

// --- Reports -------------------------------------------------------------------------------------

// A report is due a little before a time is over. For the keepalive, that saves MQTT's ping.
static int64_t shortly_before_ns(int64_t span_ns)
{
    return span_ns * 11 / 12;
}

static int64_t promise_s(const struct station_rules *rules, int64_t keepalive_ns)
{
    if (rules->report_every_ns > 0) {
        return rules->report_every_ns / NS_PER_S;
    }
    return MAX(shortly_before_ns(keepalive_ns) / NS_PER_S, 1);
}

// An agent that starts after the station has missed the first report. That is most likely soon
// after a connect, as when the power returns to both.
bool station_report_repeats_details(uint32_t number)
{
    enum { DETAILS_EVERY = 32 };
    const bool is_power_of_two = (number & (number - 1)) == 0;
    return is_power_of_two || number % DETAILS_EVERY == 0;
}

bool station_rules_is_healthy(const struct station_rules *rules)
{
    return !rules->is_unhealthy && !rules->is_hung;
}

bool station_rules_is_sleep_unacked(const struct station_rules *rules, int64_t now_ns)
{
    return now_ns < rules->back_by_ns && !rules->is_sleep_acked;
}

static bool may_report(const struct station_rules *rules)
{
    return rules->is_up && station_rules_is_healthy(rules);
}

static void report_here(struct station_rules *rules, const struct station_input *input,
                        struct station_actions *actions)
{
    int64_t delay_ms = rules->for_s * MS_PER_S;
    // A connection's second report comes at a random time, because a fleet that has connected
    // together would otherwise report together for ever.
    if (rules->said == REPORT_NONE) {
        delay_ms -= (delay_ms * input->random) >> 32;
    }
    actions->report = rules->said = REPORT_HERE;
    actions->for_s = rules->for_s;
    rules->report_ns = input->now_ns + delay_ms * NS_PER_MS;
    rules->owes_sleep = rules->is_sleep_acked = false;
}

// A station that has not gone after all reports again before it would expire.
static void report_asleep(struct station_rules *rules, int64_t now_ns,
                          struct station_actions *actions)
{
    actions->report = rules->said = REPORT_ASLEEP;
    actions->for_s = (rules->back_by_ns - now_ns + NS_PER_S - 1) / NS_PER_S;
    rules->report_ns = now_ns + shortly_before_ns(actions->for_s * NS_PER_S);
    rules->asleep_ns = now_ns;
}

static void report_unhealthy(struct station_rules *rules, int64_t now_ns,
                             struct station_actions *actions)
{
    actions->report = rules->said = REPORT_UNHEALTHY;
    rules->report_ns = now_ns; // due as soon as it has recovered
    rules->is_sleep_acked = false;
}

static void report_if_due(struct station_rules *rules, const struct station_input *input,
                          struct station_actions *actions)
{
    bool owes_sleep = rules->owes_sleep && input->now_ns < rules->back_by_ns;
    if (owes_sleep && rules->said != REPORT_ASLEEP) {
        report_asleep(rules, input->now_ns, actions);
    } else if (input->now_ns >= rules->report_ns) {
        report_here(rules, input, actions);
    }
}

static void on_away(struct station_rules *rules, const struct station_input *input,
                    struct station_actions *actions)
{
    rules->back_by_ns = input->now_ns + input->span_ns;
    rules->owes_sleep = input->span_ns > 0;
    rules->is_sleep_acked = false;
    if (input->span_ns > 0 && may_report(rules)) {
        report_asleep(rules, input->now_ns, actions);
    } else if (rules->said == REPORT_ASLEEP) {
        rules->report_ns = input->now_ns;
    }
}

static void confirm_sleep(struct station_rules *rules, int64_t sent_ns)
{
    if (rules->said == REPORT_ASLEEP && sent_ns >= rules->asleep_ns) {
        rules->is_sleep_acked = true;
        rules->owes_sleep = false;
    }
}

// A program needs no heartbeats during its planned absence.
static int64_t hang_due_ns(const struct station_rules *rules)
{
    if (rules->alive_within_ns == 0 || rules->is_hung) {
        return NOT_DUE;
    }
    return MAX(rules->alive_ns, rules->back_by_ns) + rules->alive_within_ns;
}

static void check_heartbeat(struct station_rules *rules, const struct station_input *input,
                            struct station_actions *actions)
{
    if (input->alive_ns > rules->alive_ns) {
        rules->alive_ns = input->alive_ns;
        rules->is_hung = false;
    }
    if (input->type == STATION_TIMER && input->now_ns >= hang_due_ns(rules)) {
        actions->hang_began = rules->is_hung = true;
    }
}

static void report_stop(struct station_rules *rules, int64_t now_ns,
                        struct station_actions *actions)
{
    if (!may_report(rules)) {
        return;
    }
    if (now_ns >= rules->back_by_ns) {
        actions->report = REPORT_LEFT;
    } else if (rules->said != REPORT_ASLEEP) {
        report_asleep(rules, now_ns, actions);
    }
}

// --- The last resort -----------------------------------------------------------------------------

// Returns ln(x) for x >= 1, bit by bit, so that the library needs no libm.
static double logarithm(double x)
{
    enum { FRACTION_BITS = 32 };
    const double ln_2 = 0.6931471805599453;
    double bits = 0, weight = 1;
    for (int i = 0; i <= FRACTION_BITS; i++) {
        while (x >= 2) {
            x /= 2;
            bits += weight;
        }
        x *= x;
        weight /= 2;
    }
    return bits * ln_2;
}

// Returns a delay of up to two cycles whose density grows exponentially. The first station is
// then well ahead of the second in any fleet of up to e^12 stations, without knowing its size.
static int64_t draw_delay_ns(const struct station_rules *rules, uint32_t random)
{
    const double exponent = 12, e_to_exponent = 162754.79141900392;
    double uniform = random / (double)UINT32_MAX;
    double share = logarithm(1 + uniform * (e_to_exponent - 1)) / exponent;
    return (int64_t)(share * 2 * (double)rules->cycle_ns);
}

static void enter(struct station_rules *rules, enum resort_phase phase, int64_t now_ns)
{
    rules->phase = phase;
    rules->phase_ns = now_ns;
}

static bool has_stand_in(const struct station_rules *rules)
{
    return rules->phase == RESORT_CONNECTING || rules->phase == RESORT_MEMBER;
}

static bool may_step_in(const struct station_rules *rules)
{
    return rules->is_willing && station_rules_is_healthy(rules);
}

static void listen_again(struct station_rules *rules, const char *reason, int64_t now_ns,
                         struct station_actions *actions)
{
    if (has_stand_in(rules)) {
        actions->step_back = reason;
        // An agent that has just started must learn that the station stays when the member leaves.
        if (rules->said == REPORT_HERE) {
            rules->report_ns = now_ns;
        }
    }
    enter(rules, RESORT_LISTENING, now_ns);
}

static void on_beacon(struct station_rules *rules, int64_t now_ns, struct station_actions *actions)
{
    actions->beacons_back = rules->misses_beacons;
    rules->misses_beacons = false;
    rules->beacon_ns = now_ns;
    rules->backoff_ns = 0;
    // A member leaves the decision to its engine. Otherwise both parties of a collision would step
    // back.
    if (rules->phase != RESORT_MEMBER) {
        listen_again(rules, "handover", now_ns, actions);
    }
}

static int64_t resort_due_ns(const struct station_rules *rules)
{
    if (rules->is_quiet) {
        return NOT_DUE;
    }
    switch (rules->phase) {
    case RESORT_LISTENING:
        return rules->is_up ? rules->phase_ns + silence_ns(rules) : NOT_DUE;
    case RESORT_TESTING:
        return rules->phase_ns + ACK_TIMEOUT_NS;
    case RESORT_WAITING:
        if (!may_step_in(rules)) {
            return NOT_DUE;
        }
        // A packet may come from a node that is joining, which gets a period for its first beacon.
        return MAX(rules->phase_ns + rules->backoff_ns, rules->packet_ns + period_ns(rules)) +
               rules->delay_ns;
    case RESORT_CONNECTING:
    case RESORT_MEMBER:
        break;
    }
    return NOT_DUE;
}

static void advance_resort(struct station_rules *rules, int64_t now_ns,
                           struct station_actions *actions)
{
    if (rules->phase == RESORT_LISTENING) {
        actions->request_ack = true;
        enter(rules, RESORT_TESTING, now_ns);
    } else if (rules->phase == RESORT_TESTING) {
        actions->reconnect = true;
        enter(rules, RESORT_LISTENING, now_ns);
    } else {
        // Every attempt counts as refused until a beacon follows, because a broker may refuse it
        // by closing either connection.
        actions->step_in = true;
        rules->backoff_ns = MIN(MAX(2 * rules->backoff_ns, period_ns(rules)), BACKOFF_MAX_NS);
        enter(rules, RESORT_CONNECTING, now_ns);
    }
}

// --- Entry points --------------------------------------------------------------------------------

static int64_t loss_due_ns(const struct station_rules *rules)
{
    if (rules->is_quiet || rules->misses_beacons) {
        return NOT_DUE;
    }
    return rules->beacon_ns + silence_ns(rules);
}

// Only a timer acts on silence, because it fires after all pending packets have been read.
static void on_timer(struct station_rules *rules, int64_t now_ns, struct station_actions *actions)
{
    if (now_ns >= loss_due_ns(rules)) {
        actions->beacons_lost = rules->misses_beacons = true;
    }
    if (now_ns >= resort_due_ns(rules)) {
        advance_resort(rules, now_ns, actions);
    }
}

static void handle(struct station_rules *rules, const struct station_input *input,
                   struct station_actions *actions)
{
    int64_t now_ns = input->now_ns;
    switch (input->type) {
    case STATION_TIMER:
        on_timer(rules, now_ns, actions);
        break;
    case STATION_TIMING:
        rules->cycle_ns = input->cycle_ns;
        rules->gap_ns = input->gap_ns;
        rules->beacon_ns = now_ns;
        listen_again(rules, "handover", now_ns, actions);
        break;
    case STATION_UP:
        rules->is_up = true;
        rules->said = REPORT_NONE;
        rules->for_s = promise_s(rules, input->span_ns);
        rules->report_ns = now_ns;
        listen_again(rules, "link", now_ns, actions);
        break;
    case STATION_DOWN:
        rules->is_up = false;
        rules->said = REPORT_NONE;
        listen_again(rules, "link", now_ns, actions);
        break;
    case STATION_ACK:
        confirm_sleep(rules, input->sent_ns);
        if (rules->phase == RESORT_TESTING && input->sent_ns >= rules->phase_ns) {
            rules->delay_ns = draw_delay_ns(rules, input->random);
            enter(rules, RESORT_WAITING, now_ns);
        }
        break;
    case STATION_BEACON:
        on_beacon(rules, now_ns, actions);
        break;
    case STATION_PACKET:
        rules->packet_ns = now_ns;
        break;
    case STATION_HEALTHY:
        rules->is_unhealthy = !input->is_set;
        break;
    case STATION_WILLING:
        rules->is_willing = input->is_set;
        break;
    case STATION_AWAY:
        on_away(rules, input, actions);
        break;
    case STATION_STOPPING:
        rules->owes_sleep = true;
        rules->is_willing = false;
        listen_again(rules, "stop", now_ns, actions);
        break;
    case STATION_STOP:
        report_stop(rules, now_ns, actions);
        listen_again(rules, "stop", now_ns, actions);
        rules->is_up = false;
        rules->is_stopped = true;
        break;
    case STATION_STAND_IN_UP:
        enter(rules, RESORT_MEMBER, now_ns);
        break;
    case STATION_STAND_IN_FAILED:
        listen_again(rules, "link", now_ns, actions);
        break;
    case STATION_STAND_IN_RELIEVED:
        listen_again(rules, "handover", now_ns, actions);
        break;
    }
}

struct station_actions station_rules_step(struct station_rules *rules,
                                          const struct station_input *input)
{
    struct station_actions actions = {0};
    if (rules->is_stopped) {
        return actions;
    }
    bool could_step_in = may_step_in(rules);
    bool could_report = may_report(rules);
    check_heartbeat(rules, input, &actions);
    handle(rules, input, &actions);
    if (has_stand_in(rules) && !may_step_in(rules)) {
        listen_again(rules, "disabled", input->now_ns, &actions);
    }
    // The delay starts when the station becomes able, since a whole fleet may do so at once.
    if (rules->phase == RESORT_WAITING && !could_step_in) {
        rules->phase_ns = input->now_ns;
    }
    if (may_report(rules)) {
        report_if_due(rules, input, &actions);
    } else if (could_report && rules->is_up) {
        report_unhealthy(rules, input->now_ns, &actions);
    }
    return actions;
}

int64_t station_rules_deadline_ns(const struct station_rules *rules)
{
    if (rules->is_stopped) {
        return NOT_DUE;
    }
    int64_t due_ns = MIN(loss_due_ns(rules), resort_due_ns(rules));
    due_ns = MIN(due_ns, hang_due_ns(rules));
    return may_report(rules) ? MIN(due_ns, rules->report_ns) : due_ns;
}
