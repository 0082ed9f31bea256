// SPDX-License-Identifier: MIT
// What a host announces about its service besides its runners (rule L10). Each change is
// announced at once, so nothing here is a time.
#ifndef SERVICE_RULES_CONDITION_H
#define SERVICE_RULES_CONDITION_H

#include <stdbool.h>
#include <stdint.h>

// Why a host cannot run the service. Only the sentence travels, and the decoder restores the kind.
enum obstacle {
    OBSTACLE_OTHER, // also if there is none
    OBSTACLE_NEVER_LEADS,
    OBSTACLE_DISABLED,
    OBSTACLE_UNHEALTHY, // its runners wait only for a health check
    OBSTACLE_DEPARTING,
    OBSTACLES
};

// Defects that would show only at the host's next start or connection. They move nothing. The
// values travel between hosts.
enum latent_defect {
    LATENT_FILES = 1 << 0,
    LATENT_TLS = 1 << 1,
    LATENT_CERTIFICATE = 1 << 2,
    LATENT_STATE = 1 << 3,
    LATENT_PROGRAM = 1 << 4, // the service runs there, but could not be started again
};

enum { CONDITION_TEXT_MAX = 200, CONDITION_DIGESTS_MAX = 48 };

// Texts are empty where they do not apply.
struct condition {
    int lacks;        // missing runners
    int check;        // the number of a required health check that fails; 0: none
    int tests;        // changes when a requested test of readiness has ended; 0: there is no test
    int watchdog_s;   // the timeout of its watchdog; 0: it has none
    int latent;       // a bit mask of enum latent_defect
    bool needs_lease; // a resource would stay active if the lease ran out; not announced
    bool is_failing;  // the service keeps failing there
    bool is_starting; // the host leads, and not all resources of its service run
    bool is_disabled; // by the operator
    bool awaits_watchdog; // `pending` is the wait of rule L12
    enum obstacle obstacle_kind;
    bool has_restart_policy;                 // an engine can start one of its containers on its own
    char obstacle[CONDITION_TEXT_MAX + 1];   // why it cannot run the service
    char stuck[CONDITION_TEXT_MAX + 1];      // a resource that cannot be stopped
    char pending[CONDITION_TEXT_MAX + 1];    // on the leader: why its service is not up
    char unready[CONDITION_TEXT_MAX + 1];    // why the service would probably not start there
    int digest_count;                        // 0: the host is not compared
    uint32_t digests[CONDITION_DIGESTS_MAX]; // of resources and files; 0: it cannot be read
};

#endif
