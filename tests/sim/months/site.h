// SPDX-License-Identifier: MIT
// A simulated site for test_months.c: a broker, agents with both registers and a disk, and devices.
// The agents' engines are ideal; test_topic.c has the real one.
#ifndef TESTS_SIM_MONTHS_SITE_H
#define TESTS_SIM_MONTHS_SITE_H

#include "base/util/time_units.h"
#include "presence/flush_rule.h"
#include "presence/members/member_register.h"
#include "presence/state_topics.h"
#include "presence/stations/station_publisher.h"

#include <sys/param.h>

#define EPOCH_MS INT64_C(1798581600000)
#define GAP_NS (1500 * NS_PER_MS)
#define HOUR_NS (60 * NS_PER_MINUTE)
#define DAY_NS (24 * HOUR_NS)

// The names. A plug and a sensor are watched devices, with and without a timeout.
enum { PUMP, QUIET, SLEEPER, SCRIPT, PLUG, SENSOR, STATIONS };
enum { DEVICES = STATIONS + 2, AGENTS_MAX = 3, NAMES = DEVICES + AGENTS_MAX };
enum { QUEUE_MAX = 512, EVENTS_MAX = 4096, REPORTS_SOURCE = 1, WATCH_SOURCE = 2 };

enum topic { EVENTS, STATES, ROWS, WATCHES, TOPICS };
enum outcome { ACCEPT, REFUSE, DROP, DISCONNECT };

struct packet {
    enum { REPORT, PROBE, HEADER, ROW, STATE, REFUSAL, NOTICE, JOIN, LEAVE } type;
    int name;
    int64_t at_ns;
    union {
        struct station_message message;
        int64_t sent_ns;
        struct station_header header;
        struct {
            struct register_row row;
            struct shared_timeout timeout;
        };
        enum topic topic;
        enum name_reason reason;
        struct {
            size_t len;
            uint8_t notice[200];
        };
    };
};

struct disk {
    bool was_orderly, is_copy;
    struct {
        struct register_row row;
        struct shared_timeout timeout;
    } lines[NAMES];
};

struct agent {
    int name;
    bool is_running, is_cut;
    int64_t clock_ms; // the error of its wall clock
    struct disk disk, backup;
    // From here on, a start zeroes everything up to the members' observed changes:
    int64_t connect_ns, acked_ns, overdue_ns, members_ns, link_acked_ns, snapshot_ns;
    struct known_absence {
        int64_t left_ms;
        int64_t clock_ms; // when this process first had it
        bool is_maker;
    } absences[NAMES]; // for the referee
    bool has_link_failed, lacks_watch;
    uint64_t stored_versions[2];
    struct flush_mark marks[NAMES];
    struct station_header header; // of the rows that are arriving
    unsigned first, end;
    struct register_entry station_memory[STATIONS + 2], member_memory[NAMES - STATIONS + 1];
    struct station_register station_register;
    struct station_publisher stations;
    struct member_register members;
    struct packet queue[QUEUE_MAX];
};

struct device {
    bool is_alive, is_connected;
    int64_t next_ns;
    uint32_t session;
    enum name_state word; // that the broker retains
};

extern struct site {
    uint64_t seed, bits;
    int64_t now_ns, latency_ns, leave_after_ns, forget_ns;
    bool is_traced;
    int agent_count;
    struct device devices[DEVICES];
    // The broker:
    bool is_up, is_persistent, denies_reading;
    enum outcome policy[TOPICS];
    int victim;         // the only agent to which the policy applies; 0: all
    int64_t spacing_ns; // not 0: it applies only to what exceeds this rate
    int64_t quota_ns;
    int rows_max; // in a message
    struct register_row states[STATIONS];
} site;
extern struct agent agents[AGENTS_MAX];
extern const char *const site_names[NAMES];

#define FOR_AGENTS(each) \
    for (struct agent * (each) = agents; (each) < agents + site.agent_count; (each)++)

// --- site.c ---

int64_t draw(int64_t below);
void trace(int name, const char *verb, const char *object);
uint32_t promise_s(int name);
struct station_message word_of(int name, enum name_state word);
enum outcome broker_outcome(const struct agent *agent, enum topic topic);
void broker_broadcast(struct packet packet, const struct agent *sender);
void broker_restart(bool sends_wills, int64_t outage_ns);
void device_start(int name);
void device_kill(int name, bool has_will);
void device_reconnect(int name); // the will of its old connection follows
void site_run(int64_t span_ns);

// --- agent.c ---

void agent_start(struct agent *agent);
void agent_stop(struct agent *agent, bool is_orderly);
void agent_disconnect(struct agent *agent, enum name_reason reason);
void agent_enqueue(struct agent *agent, const struct packet *packet);
void agent_subscribe(struct agent *agent); // to the watches, if it lacks them
void agent_forget(struct agent *agent, int name);
struct register_entry *agent_entry(const struct agent *agent, int name);
bool agent_complains(struct agent *agent);
int64_t agent_due_ns(struct agent *agent);
void agent_step(struct agent *agent);

// Whether the agent only rests, or probes for an overdue name. agent_skip() stands for that.
bool agent_is_idle(const struct agent *agent);
void agent_skip(struct agent *agent, int64_t span_ns);

// --- The referee, in test_months.c ---

void referee_event(int name, bool is_join, uint64_t id, int64_t since_ms);
void referee_state(const struct agent *agent, int name, const struct register_row *row);
void referee_report(int name);
bool referee_is_calm(void);
void require(bool condition, int name, const char *text);

// --- The referee of absences, in absences.c ---

void absences_reset(void);
void absences_note_sign(int name, bool is_will); // a message of a station
void absences_note_fault(void);                  // an agent may not have heard up to now
void absences_note_loss(void);                   // of an agent's files
void absences_judge(struct agent *agent, const struct register_entry *entry); // at each change
void absences_compare(int name);                                              // when all is calm

#endif
