// SPDX-License-Identifier: MIT
// What an agent knows about one host of a group, why that host cannot run the service, and which of
// two hosts is the better successor (rule L10). Times are CLOCK_BOOTTIME.
#ifndef SERVICE_RULES_HOST_RECORD_H
#define SERVICE_RULES_HOST_RECORD_H

#include "condition.h"
#include "daemon/verdict/rules/fitness.h"

enum { HOST_NAMES_BYTES = 1024 };

// What has gone wrong with a host's runners.
enum trouble {
    TROUBLE_FAILED = 1,       // a command has failed, and the service has not run for 10 s since
    TROUBLE_FAILED_START = 2, // it had not run for 10 s before either
    TROUBLE_UNRESPONSIVE = 4  // a runner does not respond
};

// The values travel between hosts.
enum report_flag {
    REPORT_SERVES = 1 << 0,       // the host has a service, and is not configured never to lead
    REPORT_ABLE = 1 << 1,         // it would accept a planned move
    REPORT_LEADS = 1 << 2,        // it has the steady role, or retains it while the service stops
    REPORT_ACTIVE = 1 << 3,       // it leads, or a part of the service may run there
    REPORT_UP = 1 << 4,           // the service runs there, and its checks have passed
    REPORT_BUSY = 1 << 5,         // it starts or stops the service, or waits for a successor's test
    REPORT_PAUSABLE = 1 << 6,     // all its runners can pause
    REPORT_PAUSED = 1 << 7,       // `actorctl serve` has confirmed the pause
    REPORT_PREEMPTS = 1 << 8,     // it has the setting `preempt`
    REPORT_STORED = 1 << 9,       // its mode is on disk
    REPORT_NO_DISK = 1 << 10,     // it has no state directory, or the last write has failed
    REPORT_DRILLING = 1 << 11,    // it runs a drill, so no host may preempt
    REPORT_SHARDS_ONLY = 1 << 12, // its service does not follow the steady role
    REPORT_PROBING = 1 << 13,     // it does not lead, but a resource may be active there (G5)
    REPORT_MODE_LOST = 1 << 14,   // it could not read its stored mode
    REPORT_CAN_PROBE = 1 << 20,   // it takes requests to probe
    REPORT_STOPPING = 1 << 21,    // it stops the service
    REPORT_STARTING = 1 << 22,    // it leads, and starts the service
    REPORT_ORDER_FAILED = 1 << 23, // the command that has set its mode has failed
    REPORT_UNSURE = 1 << 24,       // its agent is new, and `actorctl serve` has not reported
    REPORT_ORDER_LATE = 1 << 25,   // its mode has reached a running service unattended
};

static inline int64_t flag_if(bool holds, enum report_flag flag)
{
    return holds ? flag : 0;
}

// A drill has run the service on a host.
struct drill_result {
    int64_t time_s; // on the wall clock; 0: none
    int64_t outage_ms;
    int64_t digest; // of the service at that time
};

// What a host says about itself. It has no padding, so memcmp() finds a change.
struct host_report {
    int64_t flags;     // a bit mask of enum report_flag
    int64_t run_epoch; // under `wait-for-all`: the epoch of its last run of the service
    int64_t failures;  // changes whenever the service fails there
    int64_t prefer;
    struct drill_result drill;
    int64_t optional_failures; // the number of optional checks that fail there
    int64_t seen_epoch;        // under `wait-for-all`: that of the last run that it has witnessed
    int64_t operation;         // 1 + the verb of the order that it carries out; 0: none
    int64_t probe_request;     // it leads, and asks all hosts to probe; 0: it does not
    int64_t probe;             // the request to probe that it has just taken up; 0: none
};

struct host_record {
    // Derived from its announcements and responses:
    int64_t backoff_end_ns; // a command has failed there, and others are preferred until then
    int64_t expires_ns;     // when its announcement expires; 0: never
    int64_t known_ns;       // since when it has had a runner
    int64_t raised_ns;      // when `runners` last grew
    int64_t new_until_ns;   // it has just connected, and may be unable to lead until then
    int64_t retry_ns;       // the earliest time to offer it the role again
    struct condition condition;
    int runners;  // those that are able to run their command; see host_runners()
    int troubles; // a bit mask of enum trouble
    int prefer;
    int fewer_failures; // fewer optional checks fail there than here, by its last response
    char names[HOST_NAMES_BYTES]; // of the runners; a newline ends each
    bool is_placed;               // it has sent either, and the placer has not forgotten it since
    bool has_announced;
    bool is_settled;       // `runners` has not grown within RUNNER_START_NS
    bool is_off_transport; // it has left the transport, which a strict group does not need
    // From the membership. The verdict sets these in its copy; for the placer, the library applies
    // them, by refusing the hand-over.
    enum host_presence presence;
    struct candidacy candidacy;
    bool is_observer;   // it is configured never to lead, or is passive
    bool is_passive;    // it leaves the role to members with work
    bool is_unready;    // it is disabled or unhealthy, or its value is null
    bool is_unheard;    // the transport reports it as present, but it has sent nothing
    bool is_excused;    // as in struct verdict_member
    bool is_unknown;    // it may have lost its record, because the group is too large
    bool wants_service; // it has, had or is configured to have a runner
    // The name, and what follows from its `orders:` messages, outlast its membership.
    char name[65];
    bool serves;    // it could start the service, so it must store each order
    bool is_voter;  // set by the driver
    bool may_serve; // set by the driver for a member that could have hooks
    bool has_mode;  // its last message had this host's mode
    int64_t heard_ns, clock_ms;
    int64_t operates_until_ns; // an operator follows an order there until then
    int64_t request_id;        // of its last request that was carried out here
    struct host_report report;
};

static inline bool host_reports(const struct host_record *host, int flags)
{
    return (host->report.flags & flags) != 0;
}

// Under `wait-for-all`, a host of a higher rank has newer data. A witnessed run ranks above all
// earlier runs, and below the host's own run of that epoch.
static inline int64_t host_data_rank(const struct host_record *host)
{
    const struct host_report *last = &host->report;
    return last->seen_epoch > last->run_epoch ? 2 * last->seen_epoch - 1 : 2 * last->run_epoch;
}

// Returns 0 once the host's announcement has expired.
int host_runners(const struct host_record *host, int64_t now_ns);

// Appends a name if it fits.
void host_add_name(char names[HOST_NAMES_BYTES], const char *name);

// Returns the first of the runners of `leader` that the host lacks, up to a newline. Returns NULL
// if there is none, or unless all of the host's runners have names.
const char *host_missing_runner(const struct host_record *host, const struct host_record *leader);

// Why a host cannot serve, from the mildest reason to the gravest.
enum hindrance {
    HINDRANCE_NONE,
    // From here on, the role goes to the host only if it must, or on request.
    HINDRANCE_FAILED,
    // From here on, the verdict does not count the host as a standby.
    HINDRANCE_FAILED_START,
    // From here on, a requested hand-over is refused.
    HINDRANCE_BACKOFF,
    HINDRANCE_NOT_READY,
    // From here on, the host cannot run the whole service even in an emergency.
    HINDRANCE_UNHEARD,
    HINDRANCE_DISABLED,
    HINDRANCE_RUNNERS,
    HINDRANCE_UNRESPONSIVE,
    HINDRANCE_OBSTACLE,
    HINDRANCE_CHECK,
    HINDRANCE_OBSERVER,
    HINDRANCE_ABSENT,
};

// Returns the gravest reason why the host cannot run a service of `runners` runners.
enum hindrance host_hindrance(const struct host_record *host, int runners, int64_t now_ns);

// The criteria for choosing a successor, in the order in which they apply.
enum criterion {
    CRITERION_TRANSPORT,
    CRITERION_CONFIRMATION,
    CRITERION_READINESS,
    CRITERION_BACKOFF,
    CRITERION_RUNNERS,
    CRITERION_FAILED_START,
    CRITERION_NEWCOMER,
    CRITERION_OPTIONAL_CHECKS,
    CRITERION_PREFER,
    CRITERION_SENIORITY,
    CRITERION_NONE
};

struct comparison {
    enum criterion criterion; // the first in which the hosts differ
    bool is_first_better;
};

struct comparison host_compare(const struct host_record *first, const struct host_record *second,
                               int64_t now_ns);

// For `handover`, `move` and `drill`, which stop a working service of `runners` runners: whether
// the host is a better successor than `best`, which may be NULL.
bool host_is_better_target(const struct host_record *host, const struct host_record *best,
                           int runners, int64_t now_ns);

// Says of the worse host why the criterion has decided against it.
const char *criterion_text(enum criterion criterion);

#endif
