// SPDX-License-Identifier: MIT
// The causes `certificate-expiring` and `tls-failing`, for the links and for each group's witness.
#include "base/os/clock.h"
#include "base/util/time_units.h"
#include "daemon/agent/events_link.h"
#include "daemon/agent/module.h"
#include "daemon/verdict/rules/verdict.h"

#include "asyncactor/transport.h"

#include <stdlib.h>
#include <string.h>

#define POLL_NS (3 * NS_PER_S) // each query of a link looks at its files

struct finding {
    enum actor_tls_state state;
    char text[SENTENCE_BYTES];
};

struct certificates {
    int64_t due_ns;
    struct finding link, events;
};

// One broker may be both a link and the witness.
static void add_finding(const struct finding *finding, struct causes *causes)
{
    bool is_failing = finding->state == ACTOR_TLS_FAILING;
    enum cause cause = is_failing ? CAUSE_TLS_FAILING : CAUSE_CERTIFICATE_EXPIRING;
    if (finding->state != ACTOR_TLS_OK && strstr(causes->sentences[cause], finding->text) == NULL) {
        causes_add(causes, cause, "%s%s", is_failing ? "the next connection would fail: " : "",
                   finding->text);
    }
}

static void add_causes(void *self, const struct agent_group *group, struct causes *causes)
{
    struct certificates *known = self;
    const struct agent *agent = group->agent;
    if (clock_boottime_ns() >= known->due_ns) {
        known->due_ns = clock_boottime_ns() + POLL_NS;
        known->link.state = actor_link_tls_state(agent->link, known->link.text, SENTENCE_BYTES);
        known->events.state = actor_link_tls_state(events_link_of(agent->events_link, agent),
                                                   known->events.text, SENTENCE_BYTES);
    }
    struct finding witness;
    witness.state = actor_witness_tls_state(group->actor, witness.text, sizeof witness.text);
    add_finding(&known->link, causes);
    add_finding(&known->events, causes);
    add_finding(&witness, causes);
}

static enum status open_certificates(struct agent *agent, void **self)
{
    (void)agent;
    *self = calloc(1, sizeof(struct certificates));
    return *self != NULL ? STATUS_OK : STATUS_ERROR;
}

const struct module certificates_module = {
    .open = open_certificates, .add_causes = add_causes, .free = free};
