// SPDX-License-Identifier: MIT
// What an agent knows about one host of a group, why that host cannot run the service, and which of
// two hosts is the better successor (PROTOCOL.md L10). Times are CLOCK_BOOTTIME.
#ifndef PLACEMENT_HOST_RECORD_H
#define PLACEMENT_HOST_RECORD_H

#include <stdbool.h>
#include <stdint.h>

struct host_record {
    char name[65];
    int runners; // those that are able to run their command; see host_runners()
    int prefer;
    int fewer_failures;     // fewer optional checks fail there than here, by its last response
    bool is_settled;        // `runners` has not grown within RUNNER_START_NS
    bool is_off_transport;  // it has left the transport, which a strict group does not need
    int64_t backoff_end_ns; // a command has failed there, and others are preferred until then
    int64_t expires_ns;     // when its announcement expires
    int64_t known_ns;       // since when it has had a runner
    int64_t raised_ns;      // when `runners` last grew
    int64_t new_until_ns;   // it has just connected, and may be unable to lead until then
    int64_t retry_ns;       // the earliest time to offer it the role again
};

// Returns 0 once the host's announcement has expired.
int host_runners(const struct host_record *host, int64_t now_ns);

// Why a host cannot serve, from the mildest reason to the gravest.
enum hindrance {
    HINDRANCE_NONE,
    HINDRANCE_BACKOFF,
    HINDRANCE_RUNNERS,
};

// Returns the gravest reason why the host cannot run a service of `runners` runners.
enum hindrance host_hindrance(const struct host_record *host, int runners, int64_t now_ns);

// The criteria for choosing a successor, in the order in which they apply.
enum criterion {
    CRITERION_TRANSPORT,
    CRITERION_CONFIRMATION,
    CRITERION_NEWCOMER,
    CRITERION_BACKOFF,
    CRITERION_RUNNERS,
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

#endif
