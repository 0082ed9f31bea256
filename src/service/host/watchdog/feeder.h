// SPDX-License-Identifier: MIT
// The feeder is the one process of a host that holds the watchdog device. It runs while a service
// needs it. Its state lies in a mapped file, so a new feeder continues where a killed one has
// ended.
#ifndef SERVICE_HOST_WATCHDOG_FEEDER_H
#define SERVICE_HOST_WATCHDOG_FEEDER_H

#include "service/rules/feeding.h"

// Records why feeding has ended, for the next boot: the format version, a blank and a sentence.
#define FEEDER_NOTE_DIRECTORY "/var/lib/actord-serve"
#define FEEDER_NOTE_FILE FEEDER_NOTE_DIRECTORY "/reset"

enum { FEEDER_FORMAT = 1, FEEDER_SLOTS = 128, FEEDER_TEXT_BYTES = 200 };

// Bytes of the table's file.
enum feeder_lock { FEEDER_LOCK_PROCESS, FEEDER_LOCK_SLOTS };

// The file outlasts an upgrade, so a changed layout needs another FEEDER_FORMAT.
struct feeder_table {
    int format;
    atomic_uint requests; // incremented after a slot has become active or inactive
    // Written by the feeder:
    atomic_uint answered;               // the value of `requests` on which it has acted
    atomic_int granted_s;               // the device's timeout; 0: it is not being fed
    atomic_int error;                   // errno of a failed attempt to arm the device, or 0
    int device;                         // the number of the armed device
    bool has_note;                      // it has written FEEDER_NOTE_FILE
    char last_reset[FEEDER_TEXT_BYTES]; // why the watchdog has caused this boot; empty: it has not
    struct feeder_slot {
        char name[96]; // GROUP.HASH.lock; empty: unused
        struct feeding_facts facts;
        int device, timeout_s;
        char stuck[80];          // the resource for which `facts.is_stuck` is set
        bool has_reported_reset; // the group's history has `last_reset`
    } slots[FEEDER_SLOTS];
};

// Wakes the feeder, or forks one if there is none. `fd` is the table's file.
void feeder_wake(struct feeder_table *table, int fd);

#endif
