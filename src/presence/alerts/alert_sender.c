// SPDX-License-Identifier: MIT
// Rules AL1 to AL7 of doc/protocol/alerts.md. A round lasts from the moment at which an agent
// without the sender role finds a message due until it sends or waits again. "State" in a name
// means the ordinary message, ALERT_STATE. The `lead_ns` of a `tell` ends at its delivery;
// any other lead is the time by which one delivery is later than another.
#include "alert_sender.h"

#include "base/util/byte_order.h"
#include "base/util/hash.h"
#include "base/util/time_units.h"

#include <sys/param.h>

enum {
    // The time for a request and its response, and the precision of a receipt's age.
    RESPONSE_GAPS = 2,
    ACK_POLLS = 8,       // how often in a gap a requester looks for the broker's acknowledgement
    CONNECT_GAPS = 4,    // an agent that is merely connecting is not blind, however short the wait
    GATHER_WAITS = 6,    // changes gather for at most so many `alert-wait`
    GATHER_MORE_S = 150, // with a keepalive of 120 s, a site's wills arrive within this time
    FLAP_INTERVALS = 5,  // the flap window, in `alert-interval`
    BUDGET = 10,         // the most messages in the budget (AL6)
};

int64_t alert_precision_ns(const struct alert_times *times)
{
    return RESPONSE_GAPS * times->gap_ns;
}

int64_t alert_gather_ns(const struct alert_times *times)
{
    return MIN(GATHER_WAITS * times->wait_ns, times->wait_ns + GATHER_MORE_S * NS_PER_S);
}

int64_t alert_flap_window_ns(const struct alert_times *times)
{
    return FLAP_INTERVALS * times->interval_ns;
}

uint64_t alert_name_hash(const char *name)
{
    return murmur_mix(fnv1a_text(name));
}

void alert_set_add(struct alert_set *set, const char *name)
{
    set->hash += alert_name_hash(name);
    set->count++;
}

bool alert_set_is_provisional(const struct alert_set *set)
{
    return set->unheard > 0;
}

// Whether the receiver's last message says what this agent would say.
static bool is_delivered(const struct alert_sender *s, const struct alert_set *set)
{
    if (!s->last.is_known) {
        return false;
    }
    // AL5: a message without the stations is incomplete, even if none is missing.
    if (set->has_stations && !s->last.set.has_stations) {
        return false;
    }
    return set->hash == s->last.set.hash;
}

// Whether the news explains every difference between this agent's set and the last message.
static bool is_explained(const struct alert_sender *s, const struct alert_facts *facts)
{
    struct alert_set reported = facts->missing;
    reported.hash = facts->news.reported_hash;
    return is_delivered(s, &reported);
}

// AL3: returns a random delay of one to four thirds of `alert-wait`.
static int64_t draw_delay_ns(struct alert_sender *s, const struct alert_facts *facts)
{
    s->random += SPLITMIX_GAMMA;
    return facts->times.wait_ns / 3 +
           (int64_t)(splitmix_mix(s->random) % (uint64_t)(facts->times.wait_ns + 1));
}

static void end_round(struct alert_sender *s)
{
    s->request_ns = s->response_ns = ALERT_NEVER;
    s->unanswered_ns = s->unacked_ns = ALERT_NEVER;
    s->is_retrying = false;
}

static void wait_again(struct alert_sender *s, const struct alert_facts *facts)
{
    end_round(s);
    s->differs_ns = s->withheld_ns = ALERT_NEVER;
    s->resume_ns = facts->times.now_ns + facts->times.wait_ns;
}

// --- Times (AL6) ---------------------------------------------------------------------------------

static void spend(struct alert_sender *s, const struct alert_times *times, int64_t at_ns)
{
    s->full_ns = MAX(s->full_ns, at_ns) + times->interval_ns;
    // Retries and repeats need no budget, and must not overdraw it.
    s->full_ns = MIN(s->full_ns, at_ns + BUDGET * times->interval_ns);
}

// Returns when the budget allows a message and still has `kept` messages left.
static int64_t affordable_ns(const struct alert_sender *s, const struct alert_times *times,
                             int kept)
{
    return s->full_ns - (BUDGET - 1 - kept) * times->interval_ns;
}

static int64_t repeat_due_ns(const struct alert_sender *s, const struct alert_facts *facts)
{
    if (facts->times.repeat_ns == 0) {
        return ALERT_NEVER;
    }
    return s->last.time_ns + MAX(facts->times.repeat_ns, facts->times.interval_ns);
}

static int64_t alarm_due_ns(const struct alert_sender *s, const struct alert_times *times,
                            int64_t gathered_ns)
{
    const int64_t due_ns = MAX(gathered_ns, affordable_ns(s, times, 0));
    if (times->is_interval_set) {
        return MAX(due_ns, s->last.time_ns + times->interval_ns);
    }
    return due_ns;
}

// AL13: returns how much longer than `alert-wait` a message waits unless it is an alarm. Healthy
// names report within that time, so the message need not doubt them.
static int64_t unheard_delay_ns(const struct alert_facts *facts)
{
    if (facts->missing.unheard == 0) {
        return 0;
    }
    return MAX(facts->times.interval_ns - facts->times.wait_ns, 0);
}

static int64_t news_due_ns(const struct alert_sender *s, const struct alert_facts *facts)
{
    const struct alert_times *times = &facts->times;
    const int64_t spaced_ns = s->last.time_ns + times->interval_ns;
    const int64_t alarm_ns = alarm_due_ns(s, times, facts->news.alarm_ns);
    int64_t other_ns = facts->news.other_ns;
    if (other_ns != ALERT_NEVER) {
        other_ns += unheard_delay_ns(facts);
    }
    // AL13: a message follows when the grace periods have ended, unless an alarm does.
    const bool is_settled = facts->missing.unheard == 0 && alarm_ns == ALERT_NEVER;
    if (alert_set_is_provisional(&s->last.set) && is_settled) {
        other_ns = MIN(other_ns, spaced_ns);
    }
    other_ns = MAX(other_ns, affordable_ns(s, times, BUDGET / 2));
    other_ns = MAX(other_ns, spaced_ns);
    // Other news waits for an alarm, but not for a chain of names that each return in time.
    if (alarm_ns != ALERT_NEVER && other_ns != ALERT_NEVER) {
        other_ns += alert_gather_ns(times);
    }
    return MIN(alarm_ns, other_ns);
}

// Returns when the agent with the sender role sends.
static int64_t state_due_ns(const struct alert_sender *s, const struct alert_facts *facts)
{
    const struct alert_times *times = &facts->times;
    const bool misses_names = facts->missing.count > 0 && s->last.set.count > 0;
    const bool is_repeatable = misses_names || facts->news.has_flapping;
    int64_t due_ns = ALERT_NEVER;
    if (s->differs_ns != ALERT_NEVER) {
        const int64_t wait_ns = times->wait_ns + unheard_delay_ns(facts);
        due_ns = MAX(s->differs_ns + wait_ns, s->last.time_ns + times->interval_ns);
    } else if (facts->news.alarm_ns == ALERT_NEVER && is_repeatable) {
        due_ns = repeat_due_ns(s, facts);
    }
    const int64_t news_ns = news_due_ns(s, facts);
    return MIN(due_ns, news_ns);
}

// --- Requests and receipts -----------------------------------------------------------------------

static void send_receipt(const struct alert_sender *s, const struct alert_facts *facts,
                         struct alert_effects *effects)
{
    effects->has_tell = true;
    effects->tell = (struct alert_tell){.is_receipt = true,
                                        .has_sender_role = s->has_sender_role,
                                        .set = s->last.set,
                                        .age_ns = facts->times.now_ns - s->last.time_ns,
                                        .lead_ns = s->last.time_ns - s->last.covered_ns};
}

static void send_request(const struct alert_sender *s, const struct alert_facts *facts,
                         bool has_sender_role, struct alert_effects *effects)
{
    effects->has_tell = true;
    effects->tell = (struct alert_tell){.has_sender_role = has_sender_role,
                                        .set = facts->missing,
                                        .age_ns = facts->times.now_ns - s->last.time_ns,
                                        .lead_ns = s->last.time_ns - s->last.covered_ns};
}

static void send_failure(const struct alert_sender *s, const struct alert_facts *facts,
                         struct alert_effects *effects)
{
    send_request(s, facts, false, effects);
    effects->tell.has_failed = true;
}

// Whether this agent sends despite a response.
static bool knows_more(const struct alert_sender *s, const struct alert_facts *facts)
{
    const struct alert_times *times = &facts->times;
    if (facts->missing.has_stations != s->last.set.has_stations) {
        return facts->missing.has_stations; // AL5
    }
    // AL4: this agent has missed more names than the last message for a whole interval.
    if (s->exceeds_ns <= times->now_ns - times->interval_ns) {
        return true;
    }
    const int64_t overdue_ns = times->now_ns - times->interval_ns - times->wait_ns;
    return facts->news.has_past && news_due_ns(s, facts) <= overdue_ns;
}

// AL7: only the next message after an undelivered alarm about blindness makes up for it.
static void clear_unreported_blindness(struct alert_sender *s)
{
    s->has_failed_blind = false;
    s->unreported_blind_ns = 0;
}

static void take_receipt(struct alert_sender *s, const struct alert_facts *facts,
                         const struct alert_tell *receipt, bool is_later)
{
    const int64_t time_ns = facts->times.now_ns - receipt->age_ns;
    const bool is_other = is_later || receipt->set.hash != s->last.set.hash;
    // AL5: a message without the stations does not cover their news.
    const bool is_complete = receipt->set.has_stations || !facts->missing.has_stations;
    if (is_other && is_complete) {
        s->last.covered_ns = time_ns - receipt->lead_ns;
    }
    if (is_later) {
        spend(s, &facts->times, time_ns);
        s->last.is_own = false;
    }
    s->last =
        (struct alert_delivery){true, receipt->set, time_ns, s->last.covered_ns, s->last.is_own};
    s->has_sent_blind = false;
    clear_unreported_blindness(s);
}

// Returns the `covered_ns` of the agent that has sent the `tell`.
static int64_t covered_by_ns(const struct alert_facts *facts, const struct alert_tell *tell)
{
    return facts->times.now_ns - tell->age_ns - tell->lead_ns;
}

// AL12: an agent that has missed messages would repeat their news. A receipt cannot inform it while
// the last message is unknown, as it is after the alarm of a blind agent.
static void notify_of_cover(const struct alert_sender *s, const struct alert_facts *facts,
                            const struct alert_tell *request, struct alert_effects *effects)
{
    if (effects->has_tell || !s->knows_cover) {
        return;
    }
    // AL5: a plain member's messages cover no news of a station agent.
    if (request->set.has_stations && !facts->missing.has_stations) {
        return;
    }
    if (s->last.covered_ns - covered_by_ns(facts, request) <= alert_precision_ns(&facts->times)) {
        return;
    }

    effects->has_tell = true;
    effects->tell = (struct alert_tell){.is_receipt = true,
                                        .is_notice = true,
                                        .set.has_stations = facts->missing.has_stations,
                                        .age_ns = facts->times.now_ns - s->last.covered_ns};
}

// AL12: learns of a message that this agent has missed, and that may not be the receiver's last.
static void take_cover(struct alert_sender *s, const struct alert_facts *facts,
                       const struct alert_tell *receipt)
{
    const int64_t covered_ns = covered_by_ns(facts, receipt);
    if (facts->missing.has_stations && !receipt->set.has_stations) {
        return;
    }
    if (covered_ns - s->last.covered_ns <= alert_precision_ns(&facts->times)) {
        return;
    }

    s->last.covered_ns = covered_ns;
    s->last.time_ns = MAX(s->last.time_ns, covered_ns);
    s->last.is_known = s->has_sender_role = false;
    s->knows_cover = true;
}

static void on_receipt(struct alert_sender *s, const struct alert_facts *facts,
                       const struct alert_tell *receipt)
{
    const int64_t lead_ns = facts->times.now_ns - receipt->age_ns - s->last.time_ns;
    const int64_t precision_ns = alert_precision_ns(&facts->times);
    // AL1: a receipt does not show the last message if its sender has missed a later one.
    if (receipt->is_notice || lead_ns < -precision_ns) {
        take_cover(s, facts, receipt);
        return;
    }
    // AL2: only one agent has the sender role.
    if (receipt->has_sender_role) {
        s->has_sender_role = false;
    }
    // AL5: a receipt of a known delivery from an agent without the sender role holds back only
    // plain members.
    const bool is_binding = receipt->has_sender_role || !facts->missing.has_stations;
    if (!is_delivered(s, &receipt->set) || lead_ns > precision_ns) {
        take_receipt(s, facts, receipt, lead_ns > precision_ns);
    } else if (!is_binding || knows_more(s, facts)) {
        return;
    }
    s->failing_ns = ALERT_NEVER;
    wait_again(s, facts);
}

// AL3: whether another agent's request goes before this agent's.
static bool must_yield(const struct alert_sender *s, const struct alert_facts *facts,
                       const struct alert_input *input)
{
    if (input->tell.has_sender_role) {
        return true;
    }
    if (facts->missing.has_stations != input->tell.set.has_stations) {
        return input->tell.set.has_stations; // AL5
    }
    return s->response_ns == ALERT_NEVER || strcmp(input->sender, facts->self) < 0;
}

// Returns how much later this agent's last delivery is than that of the request's sender.
static int64_t lead_over_ns(const struct alert_sender *s, const struct alert_facts *facts,
                            const struct alert_tell *request)
{
    if (request->age_ns == 0 && !request->has_failed) {
        return 0;
    }
    return s->last.time_ns - (facts->times.now_ns - request->age_ns);
}

// AL5: the sender role belongs to a station agent, even before its first delivery.
static void respond_to_plain_member(struct alert_sender *s, const struct alert_facts *facts,
                                    const struct alert_tell *request, struct alert_effects *effects)
{
    if (lead_over_ns(s, facts, request) < -alert_precision_ns(&facts->times)) {
        s->last.is_known = s->has_sender_role = false;
    }
    if (!facts->is_hearing || s->is_retrying) {
        send_failure(s, facts, effects);
    } else if (s->last.is_known && s->last.set.has_stations) {
        send_receipt(s, facts, effects);
    } else if (s->request_ns != ALERT_NEVER && s->response_ns == ALERT_NEVER) {
        s->request_ns = facts->times.now_ns; // this agent's own request is the response
    } else {
        send_request(s, facts, s->response_ns == ALERT_NEVER, effects);
    }
}

static void respond(struct alert_sender *s, const struct alert_facts *facts,
                    const struct alert_tell *request, struct alert_effects *effects)
{
    const bool is_able = facts->is_hearing && !s->is_retrying;
    // AL3: a slow receiver is no reason for a repeat.
    if (is_able && s->attempt == ALERT_STATE) {
        send_request(s, facts, true, effects);
        return;
    }
    if (facts->missing.has_stations && !request->set.has_stations) {
        respond_to_plain_member(s, facts, request, effects);
        return;
    }
    if (!is_able) {
        return;
    }
    if (s->has_sender_role) {
        send_receipt(s, facts, effects);
        return;
    }
    // AL3: the sender of a delivery that the requester has missed may have restarted since.
    const bool knows_later = lead_over_ns(s, facts, request) > alert_precision_ns(&facts->times);
    if (s->last.is_known && knows_later) {
        send_receipt(s, facts, effects);
    }
}

static void on_request(struct alert_sender *s, const struct alert_facts *facts,
                       const struct alert_input *input, struct alert_effects *effects)
{
    const int64_t now_ns = facts->times.now_ns;
    if (!input->tell.has_sender_role) {
        respond(s, facts, &input->tell, effects);
    }
    if (s->request_ns == ALERT_NEVER) {
        return;
    }
    // AL5: the requests of plain members count for each other.
    if (input->tell.has_sender_role || input->tell.set.has_stations) {
        s->unanswered_ns = ALERT_NEVER;
    } else {
        s->unanswered_ns = MIN(s->unanswered_ns, now_ns);
    }
    if (must_yield(s, facts, input)) {
        int64_t later_ns = now_ns + draw_delay_ns(s, facts);
        int64_t earliest_ns = now_ns + (RESPONSE_GAPS + 1) * facts->times.gap_ns;
        s->request_ns = MAX(s->request_ns, MAX(later_ns, earliest_ns));
        s->response_ns = s->unacked_ns = ALERT_NEVER;
    }
}

// AL5: a plain member steps in for a station agent only with an alarm, and not at once.
static void on_failing_station_agent(struct alert_sender *s, const struct alert_facts *facts)
{
    const int64_t now_ns = facts->times.now_ns;
    s->has_sender_role = false;
    s->failing_ns = MIN(s->failing_ns, now_ns);
    const bool has_lasted = now_ns - s->failing_ns >= facts->times.interval_ns;
    if (!has_lasted || facts->news.alarm_ns == ALERT_NEVER) {
        wait_again(s, facts);
    }
}

// AL2: an agent that fails may know of a later message, which it cannot correct itself.
static void on_failed_request(struct alert_sender *s, const struct alert_facts *facts,
                              const struct alert_tell *request)
{
    const int64_t precision_ns = alert_precision_ns(&facts->times);
    if (request->set.has_stations && !facts->missing.has_stations) {
        on_failing_station_agent(s, facts);
        return;
    }
    // The request may have crossed the receipt.
    if (facts->times.now_ns - s->last.time_ns <= precision_ns) {
        return;
    }
    if (!is_explained(s, facts) || news_due_ns(s, facts) != ALERT_NEVER) {
        return; // a message follows anyway
    }
    if (lead_over_ns(s, facts, request) < -precision_ns || is_delivered(s, &request->set)) {
        s->last.is_known = s->has_sender_role = false;
    }
}

// --- Attempts ------------------------------------------------------------------------------------

static void send_at(struct alert_sender *s, const struct alert_facts *facts, int64_t due_ns,
                    enum alert_message message, struct alert_effects *effects)
{
    if (facts->times.now_ns < MAX(due_ns, facts->ready_ns)) {
        effects->deadline_ns = MAX(due_ns, facts->ready_ns);
        return;
    }
    s->last.is_known = false; // AL1: the message may arrive although the attempt seems to fail
    s->attempted = facts->missing;
    s->attempted_ns = facts->times.now_ns;
    s->attempt = effects->send = message;
}

static void on_delivered(struct alert_sender *s, const struct alert_facts *facts,
                         struct alert_effects *effects)
{
    const int64_t now_ns = facts->times.now_ns;
    s->last = (struct alert_delivery){s->attempt == ALERT_STATE, s->attempted, now_ns,
                                      s->last.covered_ns, true};
    s->has_sent_blind = s->attempt == ALERT_BLIND;
    clear_unreported_blindness(s);
    spend(s, &facts->times, now_ns);
    if (s->attempt == ALERT_STATE) {
        s->last.covered_ns = s->attempted_ns;
        s->has_sender_role = true;
        s->resend_ns = now_ns + RESPONSE_GAPS * facts->times.gap_ns;
        send_receipt(s, facts, effects);
    }
    s->attempt = ALERT_NONE;
    s->failing_ns = ALERT_NEVER;
    wait_again(s, facts);
}

static void on_failed(struct alert_sender *s, const struct alert_facts *facts,
                      struct alert_effects *effects)
{
    end_round(s);
    s->has_sender_role = false;
    s->is_retrying = !s->last.is_known; // a receipt that has come meanwhile ends the retries
    if (s->is_retrying && facts->is_caught_up) {
        send_failure(s, facts, effects);
    }
    if (s->is_retrying && s->attempt == ALERT_BLIND) {
        s->has_failed_blind = true;
    }
    s->attempt = ALERT_NONE;
}

// --- The timer -----------------------------------------------------------------------------------

static void note_cover(struct alert_sender *s, const struct alert_facts *facts)
{
    // The caller may presume the set of a receiver that has had no message.
    if (!s->last.is_known || s->last.covered_ns > s->last.time_ns) {
        return;
    }
    if (s->last.set.has_stations || !facts->missing.has_stations) {
        s->knows_cover = true;
    }
}

static void note_hearing(struct alert_sender *s, const struct alert_facts *facts)
{
    s->hearing_ns = MIN(s->hearing_ns, facts->times.now_ns);
    if (s->has_failed_blind) {
        s->unreported_blind_ns = s->hearing_ns - s->blind_ns;
    }

    // The number of unheard names may be outdated until the agent has caught up.
    if (facts->is_caught_up && facts->missing.unheard == 0) {
        s->awaits_members = false;
    }
}

// AL7: a short time of hearing, as with a broker in a crash loop, does not end the blindness.
static void note_blindness(struct alert_sender *s, const struct alert_facts *facts)
{
    const bool has_heard_enough = s->hearing_ns <= facts->times.now_ns - facts->times.wait_ns;
    if (has_heard_enough && !s->awaits_members) {
        s->blind_ns = facts->times.now_ns;
        s->has_sent_blind = s->has_failed_blind = false;
    }
    s->hearing_ns = ALERT_NEVER;

    // Each reconnection restarts the wait for a silent member, so a slow crash loop would hide its
    // death. A station agent does not wait, because a healthy fleet takes minutes to report.
    s->awaits_members = !facts->missing.has_stations;
}

// AL7: blind agents cannot agree on a sender, so each decides by what it knew before.
static bool is_first_when_blind(const struct alert_facts *facts)
{
    if (facts->missing.has_stations) {
        return true;
    }
    return facts->station_agents == 0 && facts->agents_before < ALERT_BLIND_SENDERS;
}

static bool may_send_blind(const struct alert_sender *s, const struct alert_facts *facts)
{
    if (facts->is_muted) {
        return false;
    }
    // The first agents may lack the receiver, and the last sender may have failed with the broker.
    if (facts->station_agents == 0 && facts->is_first_by_name) {
        return true;
    }
    return is_first_when_blind(facts) || s->last.is_own;
}

static int64_t blind_due_ns(const struct alert_sender *s, const struct alert_facts *facts)
{
    if (facts->is_hearing || !may_send_blind(s, facts)) {
        return ALERT_NEVER;
    }
    if (s->has_sent_blind) {
        return repeat_due_ns(s, facts);
    }
    int64_t wait_ns = MAX(2 * facts->times.wait_ns, CONNECT_GAPS * facts->times.gap_ns);
    // AL7: the first agents report the broker's failure, but they may lack the receiver.
    if (!is_first_when_blind(facts)) {
        wait_ns = MAX(wait_ns, facts->blind_delay_ns);
    }
    return alarm_due_ns(s, &facts->times, s->blind_ns + wait_ns);
}

static void compare(struct alert_sender *s, const struct alert_facts *facts)
{
    if (is_explained(s, facts)) {
        s->differs_ns = ALERT_NEVER;
    } else if (s->differs_ns == ALERT_NEVER) {
        s->differs_ns = facts->times.now_ns;
    }
    const uint32_t count = facts->missing.count + facts->news.reported_muted;
    if (!s->last.is_known || count <= s->last.set.count) {
        s->exceeds_ns = ALERT_NEVER;
    } else if (s->exceeds_ns == ALERT_NEVER) {
        s->exceeds_ns = facts->times.now_ns;
    }
}

// AL5: whether this agent would say that nobody is missing, while another may know better.
static bool is_doubtful_all_clear(const struct alert_facts *facts)
{
    return facts->sees_station_agent && !facts->missing.has_stations && facts->missing.count == 0;
}

// AL5: the station agent may be restarting, so it gets a second request.
static bool needs_second_request(const struct alert_sender *s, const struct alert_facts *facts)
{
    if (facts->missing.has_stations) {
        return false;
    }
    if (!s->last.set.has_stations && !is_doubtful_all_clear(facts)) {
        return false;
    }
    const int64_t requested_ns = s->response_ns - RESPONSE_GAPS * facts->times.gap_ns;
    return requested_ns - facts->times.wait_ns < s->unanswered_ns;
}

// AL3: silence is no consent while the request may be stuck on its way to the broker. The wait for
// a response therefore begins again until the acknowledgement has come.
static void follow_ack(struct alert_sender *s, const struct alert_facts *facts)
{
    if (s->unacked_ns == ALERT_NEVER) {
        return;
    }
    s->response_ns = facts->times.now_ns + RESPONSE_GAPS * facts->times.gap_ns;
    if (!facts->needs_ack || facts->acked_ns >= s->unacked_ns) {
        s->unacked_ns = ALERT_NEVER;
    }
}

// AL3: a message is due, but an agent without the sender role first sends a request.
static void request_first(struct alert_sender *s, const struct alert_facts *facts,
                          struct alert_effects *effects)
{
    const int64_t now_ns = facts->times.now_ns;
    if (s->request_ns == ALERT_NEVER) {
        s->request_ns = now_ns + draw_delay_ns(s, facts);
    }
    follow_ack(s, facts);
    if (now_ns >= s->response_ns && needs_second_request(s, facts)) {
        s->request_ns = MIN(s->unanswered_ns, now_ns) + facts->times.wait_ns;
        s->response_ns = ALERT_NEVER;
    }
    if (now_ns < s->request_ns) {
        effects->deadline_ns = s->request_ns;
        return;
    }
    if (s->response_ns == ALERT_NEVER) {
        s->response_ns = now_ns + RESPONSE_GAPS * facts->times.gap_ns;
        s->unanswered_ns = MIN(s->unanswered_ns, now_ns);
        send_request(s, facts, false, effects);
        if (facts->needs_ack) {
            s->unacked_ns = now_ns;
            effects->wants_ack = true;
        }
    }
    if (s->unacked_ns != ALERT_NEVER) {
        effects->deadline_ns = now_ns + facts->times.gap_ns / ACK_POLLS;
        return;
    }
    send_at(s, facts, s->response_ns, ALERT_STATE, effects);
}

// AL14: returns until when a message that is due waits, because a pending leave makes it a doubtful
// all-clear. The wait is bounded, since a large fleet may always have such a leave.
static int64_t withhold(struct alert_sender *s, const struct alert_facts *facts, int64_t due_ns)
{
    const int64_t now_ns = facts->times.now_ns;
    if (now_ns < due_ns && !s->is_retrying) {
        s->withheld_ns = ALERT_NEVER;
        return ALERT_LONG_AGO;
    }
    if (facts->missing.count > 0 || !facts->has_pending_leave) {
        return ALERT_LONG_AGO;
    }

    s->withheld_ns = MIN(s->withheld_ns, now_ns);
    return s->withheld_ns + alert_gather_ns(&facts->times);
}

static void send_state(struct alert_sender *s, const struct alert_facts *facts,
                       struct alert_effects *effects)
{
    const int64_t now_ns = facts->times.now_ns, due_ns = state_due_ns(s, facts);
    const int64_t withheld_until_ns = withhold(s, facts, due_ns);
    if (now_ns < withheld_until_ns) {
        effects->deadline_ns = withheld_until_ns;
        return;
    }

    const bool must_ask = is_doubtful_all_clear(facts);
    if (s->is_retrying && !must_ask) {
        send_at(s, facts, now_ns, ALERT_STATE, effects);
    } else if (s->has_sender_role && !must_ask) {
        send_at(s, facts, due_ns, ALERT_STATE, effects);
    } else if (now_ns < MAX(due_ns, s->resume_ns)) {
        end_round(s);
        effects->deadline_ns = MAX(due_ns, s->resume_ns);
    } else {
        request_first(s, facts, effects);
    }
}

static void on_timer(struct alert_sender *s, const struct alert_facts *facts,
                     struct alert_effects *effects)
{
    const int64_t now_ns = facts->times.now_ns;
    effects->deadline_ns = ALERT_NEVER;
    note_cover(s, facts);
    if (facts->is_hearing) {
        note_hearing(s, facts);
    } else {
        note_blindness(s, facts);
    }
    if (s->attempt != ALERT_NONE) {
        return;
    }
    if (!facts->is_caught_up) {
        s->has_sender_role = false;
        s->withheld_ns = ALERT_NEVER;
        end_round(s);
        send_at(s, facts, blind_due_ns(s, facts), ALERT_BLIND, effects);
        return;
    }
    if (s->resume_ns == ALERT_NEVER) {
        s->resume_ns = now_ns + facts->times.wait_ns;
    }
    // AL2: the receipt is repeated, because an agent that has missed it sends no request while its
    // set is the previous one.
    if (s->has_sender_role && now_ns >= s->resend_ns) {
        s->resend_ns = ALERT_NEVER;
        send_receipt(s, facts, effects);
        effects->deadline_ns = now_ns;
        return;
    }
    compare(s, facts);
    send_state(s, facts, effects);
    if (s->has_sender_role) {
        effects->deadline_ns = MIN(effects->deadline_ns, s->resend_ns);
    }
}

void alert_sender_init(struct alert_sender *sender, const struct alert_times *times, uint64_t seed)
{
    // A new agent cannot know whether the recent past has been reported.
    *sender = (struct alert_sender){.last.time_ns = times->now_ns - ALERT_AGE_MAX_NS,
                                    .last.covered_ns = times->now_ns - alert_flap_window_ns(times),
                                    .random = seed,
                                    .full_ns = ALERT_LONG_AGO,
                                    .differs_ns = ALERT_NEVER,
                                    .withheld_ns = ALERT_NEVER,
                                    .resume_ns = ALERT_NEVER,
                                    .exceeds_ns = ALERT_NEVER,
                                    .failing_ns = ALERT_NEVER,
                                    .hearing_ns = ALERT_LONG_AGO};
    end_round(sender);
}

struct alert_effects alert_sender_step(struct alert_sender *sender, const struct alert_facts *facts,
                                       const struct alert_input *input)
{
    struct alert_effects effects = {.deadline_ns = facts->times.now_ns};
    switch (input->type) {
    case ALERT_INPUT_TIMER:
        on_timer(sender, facts, &effects);
        break;
    case ALERT_INPUT_TELL:
        if (input->tell.is_receipt) {
            on_receipt(sender, facts, &input->tell);
            break;
        }
        if (input->tell.has_failed) {
            on_failed_request(sender, facts, &input->tell);
        } else {
            on_request(sender, facts, input, &effects);
        }
        notify_of_cover(sender, facts, &input->tell, &effects);
        break;
    case ALERT_INPUT_DELIVERED:
        on_delivered(sender, facts, &effects);
        break;
    case ALERT_INPUT_FAILED:
        on_failed(sender, facts, &effects);
        break;
    }
    return effects;
}

// --- The format ----------------------------------------------------------------------------------

static const char request_prefix[] = "alert?", receipt_prefix[] = "alert!";
static const char notice_prefix[] = "alert="; // an agent that does not know it ignores it

enum { AT_FLAGS = 6, AT_RECEIVER = 7, AT_HASH = 15, AT_COUNT = 23, AT_AGE = 27, AT_LEAD = 33 };
enum { FLAG_SENDER_ROLE = 1, FLAG_STATIONS = 2, FLAG_FAILED = 4 };

void alert_tell_encode(const struct alert_tell *tell, uint64_t receiver,
                       uint8_t bytes[ALERT_TELL_BYTES])
{
    const char *prefix = request_prefix;
    if (tell->is_receipt) {
        prefix = tell->is_notice ? notice_prefix : receipt_prefix;
    }
    memcpy(bytes, prefix, AT_FLAGS);
    bytes[AT_FLAGS] = tell->has_sender_role ? FLAG_SENDER_ROLE : 0;
    bytes[AT_FLAGS] |= tell->set.has_stations ? FLAG_STATIONS : 0;
    bytes[AT_FLAGS] |= tell->has_failed ? FLAG_FAILED : 0;
    be_store(bytes + AT_RECEIVER, receiver, AT_HASH - AT_RECEIVER);
    be_store(bytes + AT_HASH, tell->set.hash, AT_COUNT - AT_HASH);
    be_store(bytes + AT_COUNT, tell->set.count, AT_AGE - AT_COUNT);
    be_store(bytes + AT_AGE, (uint64_t)(tell->age_ns / NS_PER_MS), AT_LEAD - AT_AGE);
    const int64_t lead_ms = MIN(MAX(tell->lead_ns / NS_PER_MS, 0), (int64_t)UINT32_MAX);
    be_store(bytes + AT_LEAD, (uint64_t)lead_ms, ALERT_TELL_BYTES - AT_LEAD);
}

bool alert_tell_decode(const uint8_t *bytes, size_t len, uint64_t *receiver,
                       struct alert_tell *tell)
{
    if (len < ALERT_TELL_BYTES) {
        return false;
    }
    tell->is_notice = memcmp(bytes, notice_prefix, AT_FLAGS) == 0;
    tell->is_receipt = tell->is_notice || memcmp(bytes, receipt_prefix, AT_FLAGS) == 0;
    if (!tell->is_receipt && memcmp(bytes, request_prefix, AT_FLAGS) != 0) {
        return false;
    }
    int64_t age_ms = (int64_t)be_load(bytes + AT_AGE, AT_LEAD - AT_AGE);
    *receiver = be_load(bytes + AT_RECEIVER, AT_HASH - AT_RECEIVER);
    tell->has_sender_role = (bytes[AT_FLAGS] & FLAG_SENDER_ROLE) != 0;
    tell->has_failed = (bytes[AT_FLAGS] & FLAG_FAILED) != 0;
    tell->set.has_stations = (bytes[AT_FLAGS] & FLAG_STATIONS) != 0;
    tell->set.hash = be_load(bytes + AT_HASH, AT_COUNT - AT_HASH);
    tell->set.count = (uint32_t)be_load(bytes + AT_COUNT, AT_AGE - AT_COUNT);
    tell->age_ns = MIN(age_ms, ALERT_AGE_MAX_NS / NS_PER_MS) * NS_PER_MS;
    tell->lead_ns = (int64_t)be_load(bytes + AT_LEAD, ALERT_TELL_BYTES - AT_LEAD) * NS_PER_MS;
    return true;
}
