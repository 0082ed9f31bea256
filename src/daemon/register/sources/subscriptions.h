// SPDX-License-Identifier: MIT
// The filters of the register's connection. One that the broker refuses or ignores is requested
// again, after a growing pause (rule R15).
#ifndef DAEMON_REGISTER_SOURCES_SUBSCRIPTIONS_H
#define DAEMON_REGISTER_SOURCES_SUBSCRIPTIONS_H

#include "asyncactor/client.h"

struct subscription {
    char *filter;
    uint16_t source;  // for struct station_message
    bool is_optional; // its failure is no fault
    enum { FILTER_WANTED, FILTER_REQUESTED, FILTER_GRANTED } state;
    bool is_late;     // a request on this connection has failed; a repeated grant clears it
    bool was_granted; // at its last request
    int losses;       // connections in a row that its request may have ended
    int failures;     // in a row
    int64_t due_ns;   // of the next request, or of the answer
    char reason[64];  // of the last failure, in parentheses
};

// Initialize with zeros.
struct subscriptions {
    struct subscription *all;
    size_t count;
    bool is_up;
    const char *refused;      // the optional filter that was last refused
    int64_t refused_until_ns; // its refusal explains a disconnection until then; 0: none does
    bool explains_loss;       // an optional filter has ended the last connection, and now waits
};

// Identifies a filter across restarts and agents. Never 0.
uint16_t subscription_source(const char *filter);

// Adds a copy of a filter, at any time. Returns false if out of memory. Earlier pointers to
// subscriptions become invalid.
bool subscriptions_add(struct subscriptions *set, const char *filter, bool is_optional);
struct subscription *subscriptions_find(const struct subscriptions *set, const char *filter);

// Handles any event of the client. Returns the subscription that it grants or refuses, or NULL.
const struct subscription *subscriptions_event(struct subscriptions *set,
                                               const struct actor_client_event *event,
                                               int64_t now_ns);

// Sends the requests that are due. Returns when to call it again, unless an event comes first.
int64_t subscriptions_run(struct subscriptions *set, struct actor_client *client, int64_t now_ns);

// Returns the subscription of the source if it is not granted; for 0, any such that is not
// optional.
const struct subscription *subscriptions_missing(const struct subscriptions *set, uint16_t source);

void subscriptions_free(struct subscriptions *set);

#endif
