// SPDX-License-Identifier: MIT
// The phase of the service on one host. The verdict, the orders and the history all use it.
#ifndef SERVICE_RULES_PHASE_H
#define SERVICE_RULES_PHASE_H

#include "host_record.h"

enum service_phase {
    SERVICE_STOPPED,
    SERVICE_STARTING,
    SERVICE_UP,
    SERVICE_STOPPING,
    SERVICE_STUCK,
    SERVICE_PAUSED,  // it is not up, and `actorctl serve` leaves that to the operator
    SERVICE_UNKNOWN, // a resource may be active, but nothing watches it
};

// Why the service is not up. With SERVICE_UP, why that is in doubt.
enum phase_reason {
    SERVICE_NO_REASON,
    SERVICE_NOT_LEADER,
    SERVICE_PENDING, // the host's condition says what it waits for
    SERVICE_UNRESPONSIVE,
    SERVICE_RESOURCE_DOWN,
    SERVICE_KEEPS_FAILING,
    SERVICE_LACKS_RUNNER,
    SERVICE_UNCONFIRMED,
};

struct phase_facts {
    bool is_leader;
    int runners; // how many the service needs, if other hosts show that; otherwise 0
    // Only the host itself knows the following. To others, a stop looks like a start.
    bool is_disconnected; // it has a service, but no connected runner
    bool is_unconfirmed;  // a runner has not reported that its command runs
    bool is_active;       // a part of the service may still run
    bool is_unattended;   // `actorctl serve` has begun a start, and no longer reports
    bool is_paused;
};

struct service_status {
    enum service_phase phase;
    enum phase_reason reason;
    bool has_runners; // all that the service needs
};

// A leader without any service counts as up.
struct service_status phase_of(const struct host_record *host, const struct phase_facts *facts);

#endif
