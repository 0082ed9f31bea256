// SPDX-License-Identifier: MIT
// Decides when this agent sends an alert to one receiver, so that several agents send one message:
// the rules AL1 to AL7, AL13 and AL14 of doc/protocol/alerts.md, which also defines the terms.
#ifndef PRESENCE_ALERT_SENDER_H
#define PRESENCE_ALERT_SENDER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define ALERT_NEVER INT64_MAX
#define ALERT_LONG_AGO (INT64_MIN / 4)

// Two plain members report blindness, since one may share the broker's host.
enum { ALERT_BLIND_SENDERS = 2 };
#define ALERT_AGE_MAX_NS (INT64_C(1) << 56) // two years; also the age of a message never sent

// The present time, and the settings `gap`, `alert-wait`, `alert-interval` and `alert-repeat`.
struct alert_times {
    int64_t now_ns, gap_ns;
    int64_t wait_ns, interval_ns, repeat_ns;
    bool is_interval_set; // the user has set the interval, so it also holds for alarms
};

// Returns by how much the times of two agents may differ.
int64_t alert_precision_ns(const struct alert_times *times);
// Returns the longest time for which changes are gathered.
int64_t alert_gather_ns(const struct alert_times *times);
// Returns the flap window: the time in which leaves are counted, and after which a name without a
// change no longer flaps.
int64_t alert_flap_window_ns(const struct alert_times *times);

// The missing names, as one agent knows them.
struct alert_set {
    uint64_t hash;
    uint32_t count;
    uint32_t unheard;  // the number of unheard names (AL13); 0 in another agent's set
    bool has_stations; // the set is that of a station agent
};

uint64_t alert_name_hash(const char *name);
void alert_set_add(struct alert_set *set, const char *name);
// AL13: whether a message about the set says that names are unheard, and is followed by another.
bool alert_set_is_provisional(const struct alert_set *set);

// The news that the receiver has yet to get; see alert_news.h. A time is ALERT_NEVER if there is no
// such news.
struct alert_news {
    int64_t alarm_ns, other_ns; // when the alarms, and the other news, have gathered
    int64_t review_ns;          // when the news may change although no name does
    uint64_t reported_hash;     // the hash of the last message's set, as this agent reconstructs it
    uint64_t items_hash;        // a hash that changes with the news
    uint32_t reported_muted;    // how many names of the last message have been muted since
    bool has_past;              // there is news that the set does not show
    bool has_flapping;          // some name is flapping (AL10)
};

// The receiver's last message from any agent. The caller stores it.
struct alert_delivery {
    bool is_known; // the set is known; otherwise the message may say anything
    struct alert_set set;
    int64_t time_ns;
    int64_t covered_ns; // when the last message that had all this agent's sources was composed
    bool is_own;        // this agent has made the delivery
};

// A request or a receipt, which agents exchange in a `tell`.
struct alert_tell {
    bool is_receipt;
    bool is_notice; // this receipt only shows up to when the messages have covered the changes
    bool has_sender_role; // the agent has the sender role, or is about to send
    bool has_failed;      // this is a request from an agent that could not deliver `set`
    struct alert_set set;
    int64_t age_ns;  // the age of the agent's last delivery
    int64_t lead_ns; // the time from the agent's `covered_ns` to that delivery
};

// The agent's situation, which the caller brings up to date before each step.
struct alert_facts {
    struct alert_times times;
    int64_t ready_ns; // no attempt may begin before this time
    // The broker has acknowledged what this agent has sent up to this time. It counts only with
    // `needs_ack`, which says that requests reach other members through one broker.
    int64_t acked_ns;
    bool needs_ack;
    const char *self;
    bool is_hearing;         // this agent hears all its sources
    bool is_caught_up;       // this agent has caught up, which implies `is_hearing`
    bool sees_station_agent; // another station agent is online
    bool is_muted;           // this agent's own name is muted
    bool has_pending_leave;  // a name will be missing unless it returns soon
    // Of the other agents that are online and not muted, the number of station agents, and the
    // number of those that come before this agent (blind_order.h).
    uint32_t station_agents, agents_before;
    int64_t blind_delay_ns; // see blind_order_delay_ns()
    bool is_first_by_name;  // this agent would be among the first if only the names counted
    struct alert_set missing;
    struct alert_news news; // the news since the delivery in `last` of struct alert_sender
};

enum alert_input_type {
    ALERT_INPUT_TIMER, // the deadline has passed, or the facts have changed
    ALERT_INPUT_TELL,
    ALERT_INPUT_DELIVERED,
    ALERT_INPUT_FAILED,
};

struct alert_input {
    enum alert_input_type type;
    const char *sender; // the agent that has sent `tell`
    struct alert_tell tell;
};

// ALERT_STATE is the ordinary message about the set, and ALERT_BLIND that of a blind agent (AL7).
enum alert_message { ALERT_NONE, ALERT_STATE, ALERT_BLIND };

struct alert_effects {
    // The message to send. The caller stores `last` first, and reports the outcome as an input.
    // Only the timer has this effect.
    enum alert_message send;
    bool has_tell;
    struct alert_tell tell;
    bool wants_ack; // the caller requests the broker's acknowledgement after `tell`
    int64_t deadline_ns;
};

// A time is ALERT_NEVER while its condition does not hold.
struct alert_sender {
    struct alert_delivery last;
    uint64_t random;
    bool has_sender_role;
    bool knows_cover;  // `last.covered_ns` is that of a message, and no new agent's assumption
    int64_t resend_ns; // when the agent with the sender role repeats its receipt
    int64_t full_ns;   // when the budget is full again

    enum alert_message attempt; // the message whose delivery is being attempted
    struct alert_set attempted;
    int64_t attempted_ns;
    bool is_retrying;

    int64_t differs_ns;    // since when no news explains the difference from the last message
    int64_t withheld_ns;   // since when an all-clear that is due waits for a pending leave
    int64_t resume_ns;     // no request is sent earlier; ALERT_NEVER until the agent has caught up
    int64_t exceeds_ns;    // since when more names are missing than were delivered
    int64_t request_ns;    // when the next request is due
    int64_t unacked_ns;    // when that request was sent, while it lacks its acknowledgement
    int64_t response_ns;   // the end of the wait for the response to that request
    int64_t unanswered_ns; // when a plain member sent the first request that has no response
    int64_t failing_ns;    // since when a station agent has been unable to deliver

    int64_t hearing_ns; // since when this agent has heard without a break
    int64_t blind_ns;   // when this agent last became blind
    // This agent has reported that blindness, and no ordinary message has followed.
    bool has_sent_blind;
    bool has_failed_blind; // this agent's alarm about that blindness was not delivered
    // This plain member stays blind, because a member has been unheard since the loss of hearing.
    bool awaits_members;
    // The length of the last blindness whose alarm was not delivered, which the next ordinary
    // message states; 0: there is none.
    int64_t unreported_blind_ns;
};

// Starts with a new receiver. The caller may then replace `last` by the stored one.
void alert_sender_init(struct alert_sender *sender, const struct alert_times *times, uint64_t seed);

struct alert_effects alert_sender_step(struct alert_sender *sender, const struct alert_facts *facts,
                                       const struct alert_input *input);

enum { ALERT_TELL_BYTES = 37 };

void alert_tell_encode(const struct alert_tell *tell, uint64_t receiver,
                       uint8_t bytes[ALERT_TELL_BYTES]);
// Returns false for any other payload.
bool alert_tell_decode(const uint8_t *bytes, size_t len, uint64_t *receiver,
                       struct alert_tell *tell);

#endif
