// SPDX-License-Identifier: MIT
#include "phase.h"

static bool has_runners(const struct host_record *host, const struct phase_facts *facts)
{
    if (host->is_unknown) {
        return true;
    }
    return host->condition.lacks == 0 && host->runners >= facts->runners && !facts->is_disconnected;
}

static enum service_phase find_phase(const struct host_record *host,
                                     const struct phase_facts *facts)
{
    const struct condition *condition = &host->condition;
    bool is_waiting =
        condition->is_starting || condition->pending[0] != '\0' || facts->is_unconfirmed;
    if (condition->stuck[0] != '\0') {
        return SERVICE_STUCK;
    }
    if (facts->is_leader && has_runners(host, facts) && !is_waiting) {
        return SERVICE_UP;
    }
    if (facts->is_unattended) {
        return SERVICE_UNKNOWN;
    }
    if (!facts->is_leader) {
        return facts->is_active ? SERVICE_STOPPING : SERVICE_STOPPED;
    }
    if (!has_runners(host, facts)) {
        return SERVICE_STOPPED;
    }
    return facts->is_paused ? SERVICE_PAUSED : SERVICE_STARTING;
}

static enum phase_reason find_reason(const struct host_record *host,
                                     const struct phase_facts *facts)
{
    if (!facts->is_leader) {
        return SERVICE_NOT_LEADER;
    }
    if (host->condition.pending[0] != '\0') {
        return SERVICE_PENDING;
    }
    if ((host->troubles & TROUBLE_UNRESPONSIVE) != 0) {
        return SERVICE_UNRESPONSIVE;
    }
    if (host->condition.is_starting) {
        return SERVICE_RESOURCE_DOWN;
    }
    if (host->condition.is_failing) {
        return SERVICE_KEEPS_FAILING;
    }
    if (!has_runners(host, facts)) {
        return SERVICE_LACKS_RUNNER;
    }
    return facts->is_unconfirmed ? SERVICE_UNCONFIRMED : SERVICE_NO_REASON;
}

struct service_status phase_of(const struct host_record *host, const struct phase_facts *facts)
{
    return (struct service_status){find_phase(host, facts), find_reason(host, facts),
                                   has_runners(host, facts)};
}
