// SPDX-License-Identifier: MIT
// A service's share of the host's watchdog. All functions accept a service that has none.
#ifndef SERVICE_HOST_WATCHDOG_WATCHDOG_H
#define SERVICE_HOST_WATCHDOG_WATCHDOG_H

#include "feeder.h"

// The view of one process. Zero-initialize, and call watchdog_configure().
struct watchdog {
    int device, timeout_s; // as configured; a timeout of 0: no watchdog
    int fd;
    struct feeder_table *table;
    struct feeder_slot *slot; // NULL: none
    int error;                // why there is no slot
    unsigned request;         // with which this process has asked to arm the device; 0: it has not
    bool is_confirmed;        // the feeder has done that
};

// Replaces a killed feeder at once, because reading the configuration may outlast the timeout.
void watchdog_resume(void);

// `name` identifies the service on this host. Also finds a slot that an earlier process has armed.
void watchdog_configure(struct watchdog *watchdog, const char *name, int device, int timeout_s);

// Returns why this host cannot arm the configured device, or NULL.
const char *watchdog_defect(const struct watchdog *watchdog);

bool watchdog_is_armed(const struct watchdog *watchdog);

// Returns the timeout that successors must allow for, or 0.
int watchdog_timeout_s(const struct watchdog *watchdog);

// Returns how long the host survives without feeding. Call once the device is armed.
int watchdog_granted_s(const struct watchdog *watchdog);

// Extends the time for which the device is fed.
void watchdog_renew(const struct watchdog *watchdog, int64_t until_ns);

// Keeps a feeder alive. Returns whether this service still needs it. Call in the standby process.
bool watchdog_tend(const struct watchdog *watchdog);

// Only the process that may act on the resources calls the remaining functions.

// Asks to arm the device, and returns whether resources may start. Otherwise call again, unless
// `error` has received a text.
bool watchdog_arm(struct watchdog *watchdog, char error[FEEDER_TEXT_BYTES]);

void watchdog_disarm(struct watchdog *watchdog);

#endif
