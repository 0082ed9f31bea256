// SPDX-License-Identifier: MIT
// Decides when this agent sends an alert to one receiver, so that several agents send one message:
// the rules AL1 to AL7 and AL13 of doc/protocol/alerts.md.
#ifndef PRESENCE_ALERT_SENDER_H
#define PRESENCE_ALERT_SENDER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define ALERT_NEVER INT64_MAX
#define ALERT_LONG_AGO (INT64_MIN / 4)
#define ALERT_AGE_MAX_NS (INT64_C(1) << 56) // two years; also the age of a message never sent

// The present, and the settings.
struct alert_times {
    int64_t now_ns, gap_ns;
    int64_t wait_ns, interval_ns, repeat_ns;
    bool is_interval_set; // by the user, so that it also holds for alarms
};

// By how much the times of two agents may differ.
int64_t alert_precision_ns(const struct alert_times *times);
// The longest time for which changes are gathered.
int64_t alert_gather_ns(const struct alert_times *times);
// The span in which leaves are counted, and after which a name no longer keeps leaving.
int64_t alert_flap_window_ns(const struct alert_times *times);

// The missing names, as one agent knows them.
struct alert_set {
    uint64_t hash;
    uint32_t count;
    uint32_t unheard;  // the names that are online only by a grace; 0 in another agent's set
    bool has_stations; // that agent follows the stations
};

uint64_t alert_name_hash(const char *name);
void alert_set_add(struct alert_set *set, const char *name);
// AL13: whether a message about the set says that names are unheard, and is followed by another.
bool alert_set_is_provisional(const struct alert_set *set);

// What the receiver has yet to be told; see alert_news.h. A time is ALERT_NEVER if there is
// nothing.
struct alert_news {
    int64_t alarm_ns, other_ns; // when that has been gathered
    int64_t review_ns;
    uint64_t reported_hash;  // of the names that this agent takes the last message to have
    uint64_t items_hash;     // differs for different news
    uint32_t reported_muted; // how many names of the last message have been muted since
    bool has_past;           // there is news that the set does not show
    bool has_flapping;       // a name keeps leaving
};

// The receiver's last message from any agent. The caller stores it.
struct alert_delivery {
    bool is_known; // otherwise the message may say anything
    struct alert_set set;
    int64_t time_ns;
    int64_t covered_ns; // when the last message with all that this agent follows was composed
    bool is_own;        // this agent has made the delivery
};

// A question or a receipt, which agents exchange.
struct alert_tell {
    bool is_receipt;
    bool has_sender_role; // its sender holds the post, or is about to send
    bool has_failed;      // a question whose sender could not deliver `set`
    struct alert_set set;
    int64_t age_ns;  // of its sender's last delivery; 0 in a plain question of release 0.7.0
    int64_t lead_ns; // from the composition of that message to its delivery
};

struct alert_facts {
    struct alert_times times;
    int64_t ready_ns; // no attempt may begin before this time
    const char *self;
    bool is_hearing;         // all sources
    bool is_caught_up;       // implies `is_hearing`
    bool sees_station_agent; // another agent that is online has stations
    bool is_muted;           // this agent's own name
    // The other agents that are online and not muted: those with stations, and those whose names
    // come before this agent's.
    uint32_t station_agents, agents_before;
    struct alert_set missing;
    struct alert_news news; // for the sender's present `last`
};

enum alert_input_type {
    ALERT_INPUT_TIMER, // also after any change of the facts
    ALERT_INPUT_TELL,
    ALERT_INPUT_DELIVERED,
    ALERT_INPUT_FAILED,
};

struct alert_input {
    enum alert_input_type type;
    const char *sender; // of `tell`
    struct alert_tell tell;
};

enum alert_message { ALERT_NONE, ALERT_STATE, ALERT_BLIND };

struct alert_effects {
    // Store `last` first, and report the outcome as an input. Only the timer has this effect.
    enum alert_message send;
    bool has_tell;
    struct alert_tell tell;
    int64_t deadline_ns;
};

// A time is ALERT_NEVER while its condition does not hold.
struct alert_sender {
    struct alert_delivery last;
    uint64_t random;
    bool has_sender_role;
    int64_t resend_ns; // when the holder repeats its receipt
    int64_t full_ns;   // when the budget is full again

    enum alert_message attempt; // in flight
    struct alert_set attempted;
    int64_t attempted_ns;
    bool is_retrying;

    int64_t differs_ns;    // since when no news explains the difference from the last message
    int64_t resume_ns;     // no question comes earlier; ALERT_NEVER until the agent has caught up
    int64_t exceeds_ns;    // since when more names are missing than were delivered
    int64_t request_ns;    // of the next question
    int64_t response_ns;   // the end of the wait for its answer
    int64_t unanswered_ns; // the first open question of any agent without stations
    int64_t failing_ns;    // since when an agent with stations has been unable to deliver

    int64_t hearing_ns;  // since when this agent has heard without a break
    int64_t blind_ns;    // when it last became blind
    bool has_sent_blind; // since then, and no ordinary message has followed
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
