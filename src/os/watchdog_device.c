// SPDX-License-Identifier: MIT
#include "watchdog_device.h"

#include <linux/watchdog.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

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

const char *watchdog_device_defect(int number)
{
    if (read_attribute(number, "dev").text[0] == '\0') {
        return "there is no such device in /sys/class/watchdog; load its driver";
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
        return "it is busy; stop the program that holds it, or unset systemd's RuntimeWatchdogSec=";
    }
    return NULL;
}

bool watchdog_device_is_software(int number)
{
    return strcmp(read_attribute(number, "identity").text, "Software Watchdog\n") == 0;
}

bool watchdog_device_has_fired(int number)
{
    return (strtol(read_attribute(number, "bootstatus").text, NULL, 10) & WDIOF_CARDRESET) != 0;
}
