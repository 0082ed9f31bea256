// SPDX-License-Identifier: MIT
// What the files of the stations' publisher share.
#ifndef PRESENCE_STATIONS_STATION_PARTS_H
#define PRESENCE_STATIONS_STATION_PARTS_H

#include "presence/state_topics.h"
#include "station_publisher.h"

#include <sys/param.h>

static inline int64_t now_of(const struct station_publisher *p)
{
    return p->stations->now.ns;
}

// Returns for how long no probe has returned, without a rest, a backlog or a past stall that
// explains it.
static inline int64_t stall_ns(const struct station_publisher *p)
{
    return now_of(p) - MAX(p->stations->names.heard_ns, p->busy_ns);
}

static inline bool is_stalled(const struct station_publisher *p)
{
    return stall_ns(p) > REGISTER_STALL_GAPS * p->gap_ns;
}

// --- station_rest.c ---

// Decides whether the next probe is postponed, and whether this agent rests until then.
void station_rest_update(struct station_publisher *p);
int64_t station_rest_deadline(const struct station_publisher *p);

// --- station_rows.c ---

// Changes the rows that differ from this agent's observations. One call takes a limited number, so
// that a mass outage does not block the loop.
void station_rows_review(struct station_publisher *p);

// Notes that the broker has acknowledged the row's event.
void station_rows_acknowledge(struct station_publisher *p, struct register_entry *entry);

// Publishes the name's present state as a new event.
void station_rows_repeat(struct station_publisher *p, struct register_entry *entry);

// --- station_recovery.c ---

// Begins the verification of rule R16 and the hold of rule R6. Call it whenever the agent has
// caught up.
void station_recovery_begin(struct station_publisher *p);

// Continues the verification and the hold. It needs no deadline, since the agent runs once in a
// gap.
void station_recovery_run(struct station_publisher *p);

// --- station_outbox.c ---

// Whether this agent publishes, but asks the others to take over (rule R14).
bool station_outbox_yields(const struct station_publisher *p);

// Sends the other agents a message without rows, which shows that this agent still runs.
void station_outbox_heartbeat(struct station_publisher *p);

// A batch consists of messages that are sent together, and is open until the broker has answered
// all of them. This function ends the open batches once the broker has done so.
void station_outbox_settle(struct station_publisher *p);

// Ends the open batches, because the connection has ended.
void station_outbox_lose(struct station_publisher *p);

bool station_outbox_is_open(const struct station_publisher *p);

// Begins the batches that are due. None may be open.
void station_outbox_send(struct station_publisher *p);
int64_t station_outbox_deadline(const struct station_publisher *p);

#endif
