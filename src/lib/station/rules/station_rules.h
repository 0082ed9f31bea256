// SPDX-License-Identifier: MIT
// Decides when a station reports, when it misses the beacons, and when it steps in as the turn
// holder of last resort (doc/protocol/presence.md, "A station"). Pure: it reads no clock and does
// no I/O.
#ifndef LIB_STATION_RULES_STATION_RULES_H
#define LIB_STATION_RULES_STATION_RULES_H

#include "base/util/time_units.h"

#include <stdbool.h>
#include <stdint.h>

enum station_input_type {
    STATION_TIMER,
    STATION_TIMING, // the group's `cycle_ns` and `gap_ns`; must be the first input
    STATION_UP,     // connected, with the keepalive `span_ns`
    STATION_DOWN,
    STATION_ACK,      // the broker has answered a request that was sent at `sent_ns`
    STATION_BEACON,   // any node's, including the stand-in's
    STATION_PACKET,   // another packet on the group's channel
    STATION_HEALTHY,  // `is_set`
    STATION_WILLING,  // `is_set`: the node is enabled, and has a value
    STATION_AWAY,     // a planned absence of `span_ns`; 0 cancels it
    STATION_STOPPING, // the stop waits until the broker has acknowledged the sleep
    STATION_STOP,
    // The stand-in is the membership with which a station steps in.
    STATION_STAND_IN_UP,
    STATION_STAND_IN_FAILED,  // it cannot connect, or has lost its connection or its name
    STATION_STAND_IN_RELIEVED // it has seen another node's turn
};

struct station_input {
    enum station_input_type type;
    int64_t now_ns;
    uint32_t random;  // uniform, and new for each input
    int64_t alive_ns; // the program's last heartbeat, or the start
    bool is_set;
    int64_t span_ns, sent_ns, cycle_ns, gap_ns;
};

enum { REPORT_FOR_MAX_S = 604800 }; // agents accept no longer promise

enum station_report { REPORT_NONE, REPORT_HERE, REPORT_ASLEEP, REPORT_LEFT, REPORT_UNHEALTHY };

// Rule R1: the longest delay between connection attempts for which agents allow, after a report
// with this promise. By default that is the keepalive, of which a station promises 11/12.
static inline int64_t station_retry_max_ns(int64_t for_s, bool is_asleep)
{
    enum { ASLEEP_MAX_S = 120 }; // the length of a sleep says nothing about the keepalive
    if (is_asleep && for_s > ASLEEP_MAX_S) {
        for_s = ASLEEP_MAX_S;
    }
    return for_s * NS_PER_S * 12 / 11;
}

struct station_actions {
    enum station_report report;
    int64_t for_s; // of REPORT_HERE and REPORT_ASLEEP
    bool beacons_lost, beacons_back;
    bool hang_began;
    bool request_ack;
    bool reconnect;
    bool step_in;
    const char *step_back; // the reason, as in an `untag` event; NULL: no change
};

enum resort_phase {
    RESORT_LISTENING,  // beacons arrive, or the station is not connected
    RESORT_TESTING,    // it waits for the broker's acknowledgement
    RESORT_WAITING,    // the silence is real, and the random delay runs
    RESORT_CONNECTING, // the stand-in connects
    RESORT_MEMBER      // the stand-in is a member
};

// Initialize with zeros and the settings.
struct station_rules {
    // Settings
    bool is_quiet;           // it receives no beacons, and never steps in
    int64_t report_every_ns; // 0: a little less than the keepalive
    int64_t alive_within_ns; // 0: the program gives no heartbeats
    int64_t cycle_ns, gap_ns;
    // State
    bool is_up, is_unhealthy, is_hung, is_willing, is_stopped;
    int64_t alive_ns;
    // Reports
    enum station_report said; // the last one on this connection
    int64_t for_s, report_ns;
    // A planned absence
    int64_t back_by_ns;  // its end
    int64_t asleep_ns;   // when it was last reported
    bool owes_sleep;     // a new connection reports it, in place of REPORT_HERE
    bool is_sleep_acked; // it is the last report that the broker has received
    // Beacons
    int64_t beacon_ns; // the last one, or the start
    bool misses_beacons;
    // The last resort
    enum resort_phase phase;
    int64_t phase_ns;   // when the phase began, or was last renewed
    int64_t packet_ns;  // the last packet on the channel
    int64_t delay_ns;   // the random delay
    int64_t backoff_ns; // grows with each stand-in that no beacon has followed
};

struct station_actions station_rules_step(struct station_rules *rules,
                                          const struct station_input *input);

// Returns when STATION_TIMER is due, or INT64_MAX.
int64_t station_rules_deadline_ns(const struct station_rules *rules);

// Whether a stop at this time would leave the agents unaware of a planned absence.
bool station_rules_is_sleep_unacked(const struct station_rules *rules, int64_t now_ns);

// Whether a connection's report with this number, from 1, has the details even if they are old.
bool station_report_repeats_details(uint32_t number);

// Whether neither a health check nor a missing heartbeat keeps the station from reporting.
bool station_rules_is_healthy(const struct station_rules *rules);

#endif
