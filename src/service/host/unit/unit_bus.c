// SPDX-License-Identifier: MIT
#include "unit_bus.h"

#ifdef HAVE_SYSTEMD
#include <stdlib.h>
#include <systemd/sd-bus.h>

enum { TIMEOUT_US = 1000000 };

uint64_t unit_bus_version(const struct unit_set *set)
{
    sd_bus *bus = NULL;
    uint64_t sum_us = 0;
    bool is_known =
        sd_bus_open_system(&bus) >= 0 && sd_bus_set_method_call_timeout(bus, TIMEOUT_US) >= 0;
    // A call would wait 90 s for the greeting of a bus that hangs.
    while (is_known && sd_bus_is_ready(bus) <= 0) {
        int result = sd_bus_process(bus, NULL);
        is_known = result > 0 || (result == 0 && sd_bus_wait(bus, TIMEOUT_US) > 0);
    }
    for (size_t i = 0; is_known && i < set->count; i++) {
        char *path = NULL;
        uint64_t changed_us = 0;
        is_known =
            sd_bus_path_encode("/org/freedesktop/systemd1/unit", set->list[i].name, &path) >= 0 &&
            sd_bus_get_property_trivial(
                bus, "org.freedesktop.systemd1", path, "org.freedesktop.systemd1.Unit",
                "StateChangeTimestampMonotonic", NULL, 't', &changed_us) >= 0;
        sum_us += changed_us;
        free(path);
    }
    sd_bus_close_unref(bus);
    return is_known ? sum_us : 0;
}
#else
uint64_t unit_bus_version(const struct unit_set *set)
{
    (void)set;
    return 0;
}
#endif
