// SPDX-License-Identifier: MIT
// Keeps the histories of a group's agents equal (doc/protocol/failover.md, "The history"). A quiet
// group sends nothing.
#ifndef SERVICE_AGENT_INCIDENTS_EXCHANGE_H
#define SERVICE_AGENT_INCIDENTS_EXCHANGE_H

#include "daemon/agent/module.h"
#include "service/rules/incident.h"

// Zero-initialize before use.
struct exchange {
    struct incident_table table;
    bool is_unsaved;                  // the table has changed; the owner clears this
    uint64_t totals[INCIDENT_CAUSES]; // incidents that this agent has learned of, by first cause
    int rounds;                       // digests that remain to be sent
    bool owes_response;
    bool has_ignored;           // the owner has ignored an entry, whose sender may join later
    int64_t round_ns, share_ns; // when the next digest and the next entries are due
};

// Merges an account of this host, and sends the result at once.
void exchange_add(struct exchange *exchange, const struct agent_group *group,
                  const struct incident *account);

// Starts a comparison with the other hosts.
void exchange_compare(struct exchange *exchange, const struct agent_group *group);

// Whether the message may add to the history. A digest does not.
bool exchange_is_entry(const char *payload, size_t len);

// Returns whether the message belongs to the exchange.
bool exchange_receive(struct exchange *exchange, const struct agent_group *group,
                      const char *payload, size_t len);

// Sends what is due. Returns when to call again, or INT64_MAX.
int64_t exchange_run(struct exchange *exchange, const struct agent_group *group);

// Returns an entry in the form for users.
json_t *incident_describe(const struct incident *incident);

#endif
