// SPDX-License-Identifier: MIT
// What sysfs says about /dev/watchdogN. Nothing here opens the device, because that would arm it.
#ifndef BASE_OS_WATCHDOG_DEVICE_H
#define BASE_OS_WATCHDOG_DEVICE_H

#include <stdbool.h>

// Exists while `actorctl serve` has armed a device.
#define WATCHDOG_ARMED_FILE "/run/actord-watchdog.armed"

// Returns why the device cannot be used, with the remedy, or NULL.
const char *watchdog_device_defect(int number, int timeout_s);

// Returns `timeout_s`, or the longest timeout that the device can be given if that is less.
int watchdog_device_limit_s(int number, int timeout_s);

// Returns the longest time from the last feeding to the reset, which successors must allow for.
int watchdog_device_reset_s(int number, int timeout_s);

// Returns how long before the timeout the driver interrupts the kernel, which may panic then.
int watchdog_device_pretimeout_s(int number);

bool watchdog_device_is_software(int number);

// Whether the device has caused this boot. Not every driver can tell.
bool watchdog_device_has_fired(int number);

#endif
