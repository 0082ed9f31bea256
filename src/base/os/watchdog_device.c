// SPDX-License-Identifier: MIT
#include "watchdog_device.h"

#include "base/util/watchdog_times.h"

#include <linux/watchdog.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

// iTCO_wdt refuses fewer than four ticks of 0.6 s, but sysfs does not show that.
enum { INTEL_TIMEOUT_MIN_S = 3 };

struct attribute {
    char text[64]; // empty if it does not exist
};

static struct attribute read_attribute(int number, const char *name)
{
    struct attribute attribute = {""};
    char path[80];
    snprintf(path, sizeof path, "/sys/class/watchdog/watchdog%d/%s", number, name);
    FILE *file = fopen(path, "re");
    if (file != NULL) {
        (void)!fgets(attribute.text, sizeof attribute.text, file);
        fclose(file);
    }
    return attribute;
}

// Returns 0 if the attribute does not exist.
static int read_number(int number, const char *name)
{
    long long value = strtoll(read_attribute(number, name).text, NULL, 0);
    return (int)MIN(value, INT32_MAX);
}

static bool is_intel(int number)
{
    return strcmp(read_attribute(number, "identity").text, "iTCO_wdt\n") == 0;
}

// Intel's timer may run out twice before it resets the host. Linux allows for that only with the
// first version of the chipset (drivers/watchdog/iTCO_wdt.c). Asking for half the timeout instead
// would reset those hosts too early.
static int timeouts_until_reset(int number)
{
    return is_intel(number) ? 2 : 1;
}

int watchdog_device_limit_s(int number, int timeout_s)
{
    int driver_s = read_number(number, "max_timeout");
    int protocol_s = WATCHDOG_TIMEOUT_MAX_S / timeouts_until_reset(number);
    if (driver_s > 0) {
        timeout_s = MIN(timeout_s, driver_s);
    }
    return MIN(timeout_s, protocol_s);
}

int watchdog_device_reset_s(int number, int timeout_s)
{
    int reset_s = timeout_s * timeouts_until_reset(number);
    return MIN(reset_s, WATCHDOG_TIMEOUT_MAX_S);
}

int watchdog_device_pretimeout_s(int number)
{
    return read_number(number, "pretimeout");
}

const char *watchdog_device_defect(int number, int timeout_s)
{
    bool exists = read_attribute(number, "dev").text[0] != '\0';
    // This driver bypasses the kernel's watchdog core, so nothing shows whether it is in use. It
    // also lengthens its timeout at a reboot or a panic (drivers/char/ipmi/ipmi_watchdog.c).
    if (!exists && access("/sys/module/ipmi_watchdog", F_OK) == 0) {
        return "ipmi_watchdog is not supported; load the chipset's driver, such as iTCO_wdt, "
               "sp5100_tco or wdat_wdt";
    }
    if (!exists) {
        return "there is no such device in /sys/class/watchdog; load its driver";
    }
    if (timeout_s < read_number(number, "min_timeout")) {
        return "its driver needs a longer timeout; see min_timeout in /sys/class/watchdog";
    }
    if (timeout_s < INTEL_TIMEOUT_MIN_S && is_intel(number)) {
        return "iTCO_wdt needs a longer timeout; use the default";
    }
    if (read_attribute(number, "nowayout").text[0] == '\0') {
        return "the kernel does not show whether it can be disarmed; use one with "
               "CONFIG_WATCHDOG_SYSFS";
    }
    if (read_attribute(number, "nowayout").text[0] != '0') {
        return "its driver cannot be disarmed; load that with nowayout=0";
    }
    // The feeder may arm or disarm the device meanwhile.
    bool was_ours = access(WATCHDOG_ARMED_FILE, F_OK) == 0;
    bool is_armed = strcmp(read_attribute(number, "state").text, "active\n") == 0;
    if (is_armed && !was_ours && access(WATCHDOG_ARMED_FILE, F_OK) != 0) {
        // A drop-in, such as that of Raspberry Pi OS, overrides system.conf itself.
        return "it is busy; stop its user, or set RuntimeWatchdogSec=0 in "
               "/etc/systemd/system.conf.d/99-actord.conf and reboot";
    }
    return NULL;
}

bool watchdog_device_is_software(int number)
{
    return strcmp(read_attribute(number, "identity").text, "Software Watchdog\n") == 0;
}

bool watchdog_device_has_fired(int number)
{
    return (read_number(number, "bootstatus") & WDIOF_CARDRESET) != 0;
}
