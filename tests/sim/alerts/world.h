// SPDX-License-Identifier: MIT
// Up to seven agents that run presence/alerts for one receiver, at the default settings and in
// steps of a second. world.c has the agents, and referee.c judges the receiver's messages.
#ifndef TESTS_SIM_ALERTS_WORLD_H
#define TESTS_SIM_ALERTS_WORLD_H

#include "presence/alerts/alert_news.h"
#include "sim/world/prng.h"

enum { AGENTS_MAX = 7, LAGS = 3, TELLS_MAX = 64, ABSENCES_MAX = 128, MESSAGES_MAX = 512 };
// Seconds.
enum { WAIT = 30, GATHER = 180, INTERVAL = 360, CALM = 5 * INTERVAL, ASKING = 45 };
enum { HOUR = 3600, DAY = 86400, WEEK = 7 * DAY, QUIET = 3000, FOREVER = 99 * DAY };
enum { CATCH_UP = 10, NOTICE = 30, BACKOFF = 30, GRACE = 400, MEMBER_GRACE = 190 };

// A set has a bit for each agent, and for each station. OLD is a dead name that only some agents
// know, and an agent that has not caught up believes in PHANTOM.
enum { FIRST_STATION = 8, STATION_COUNT = 12, NAMES = FIRST_STATION + STATION_COUNT };
enum { OLD = 1 << AGENTS_MAX, STATION = 1 << FIRST_STATION, PHANTOM = 1 << NAMES };
enum { STATIONS = PHANTOM - STATION };

struct message {
    int from, composed, time;
    unsigned names, gone, back, was_away, keeps_leaving;
    int blind_for; // the length of a blindness that the message states
    bool is_blind, is_provisional, names_mutes;
    bool is_lossy; // its sender may have missed the receiver's response
};

// What the register says in one second.
struct scene {
    unsigned missing, stopped, muted, leave_pending, asleep, forgotten, running, unheard;
    unsigned excused; // in an agent's view, the names that are muted and offline
};

struct true_absence {
    int left, joined; // `joined` is 0 while it lasts
    bool is_orderly;
};

struct history {
    int count, unmuted;
    struct true_absence absences[ABSENCES_MAX];
    int mute_count;
    struct {
        int from, until;
    } mutes[ABSENCES_MAX];
};

struct agent {
    struct alert_sender sender;
    struct alert_name names[NAMES];
    enum alert_reported reported[NAMES];
    struct alert_knowledge knowledge;
    struct alert_facts facts;
    struct scene seen_scene;
    bool is_current, has_news;
    char name[2];
    int lag;
    unsigned extra;
    bool has_stations, has_stopped;
    int down, cut, barred; // until when it does not run, hear, or reach the receiver
    int seen, caught_up, retry;
    int restarted;          // when its last process has ended
    int amnesia;            // when it has last started without its file
    int deaf;               // the last time at which it did not hear
    struct message message; // in flight until its `time`, unless that is 0
    int64_t deadline_ns;
    // For sites.h:
    struct alert_sites sites;
    unsigned behind;
    int64_t site_deadline_ns;
};

struct tells {
    int count, from[TELLS_MAX];
    uint8_t bytes[TELLS_MAX][ALERT_TELL_BYTES];
};

struct world {
    struct prng prng;
    uint64_t seed;
    int now, count, latency;
    double loss; // of tells, and of the receiver's responses
    struct agent agents[AGENTS_MAX];
    unsigned dead, muted, leave_pending, forgotten; // the tests set these
    int endless_mute;                               // since when there is one; 0: there is none
    bool has_sites; // sites.h sets `dead` and `leave_pending` instead, and these:
    unsigned asleep;
    int questions;
    struct scene scenes[LAGS];
    struct history histories[NAMES];
    int outage;  // until when the broker is down
    int grace;   // its length; 0: wills are never missed
    int graced;  // when the stations' graces have begun
    int amnesia; // when an agent has last started without its file
    // After an outage, a silent agent is unheard for this long before it leaves; 0: it is not.
    int member_grace;
    struct tells tells[2];
    struct message last, state; // the last message, and the last that was not blind
    struct message log[MESSAGES_MAX];
    int messages, repeats, hasty;
    unsigned
        believed; // the names that the receiver was told are missing, and not that they are back
    // The last second in which an agent had heard for WAIT without a break:
    struct {
        int time;
        unsigned online;    // the agents
        unsigned witnesses; // those that had heard so long, and could have sent ever since
    } sight;
};

extern struct world world;

#define FOR_AGENTS(a) \
    for (struct agent * (a) = world.agents; (a) < world.agents + world.count; (a)++)

void expect(bool holds, const char *rule);
__attribute__((format(printf, 1, 2))) void trace(const char *format, ...);
int draw(int below);
// Returns a number from the environment.
uint64_t setting(const char *name, uint64_t otherwise);

void open_world(uint64_t seed, int count);
void run_for(int seconds);

enum agent_file { FILE_KEPT, FILE_WITHOUT_NAMES, FILE_LOST };
void restart(struct agent *a, int seconds, enum agent_file file);

bool hears(const struct agent *a);
unsigned view_of(const struct agent *a);

// --- referee.c ---

// Whether the last message has all that the agents know.
bool is_true(void);
// Whether its sender has lost its file since, and no name is missing, so that no repeat comes.
bool is_beyond_repeats(void);

// Whether a message has called the name missing by `limit`, or that absence needs no such message.
// The budget, an interval that is set and flapping each add to the limit.
bool is_told_in_time(int name, int number, int limit);

// These fail the test. The world calls the first in each second, and the others for each message
// that is composed.
void judge_blindness(void);
void judge_graces(const struct message *message);
void judge_returns(const struct message *message);

// These fail the test too. `has_faults`: agents have failed in this world.
void judge_absences(bool has_faults);
void judge_delays(void);
void judge_budget(void);
void judge_follow_up(void);
// `name` is an agent that has died at that time, and is still dead.
void judge_hidden_death(int name, int time);

#endif
