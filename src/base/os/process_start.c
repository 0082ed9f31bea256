// SPDX-License-Identifier: MIT
#include "process_start.h"

#include "clock.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { NAME_FIELD = 2, START_FIELD = 22 }; // see proc(5)

int64_t process_start_ns(void)
{
    char line[1024];
    FILE *file = fopen("/proc/self/stat", "re");
    if (file == NULL) {
        return -1;
    }
    line[fread(line, 1, sizeof line - 1, file)] = '\0';
    fclose(file);
    const char *at = strrchr(line, ')'); // the name may contain spaces and parentheses
    for (int field = NAME_FIELD; field < START_FIELD && at != NULL; field++) {
        at = strchr(at + 1, ' ');
    }
    int64_t ticks = at != NULL ? strtoll(at, NULL, 10) : 0;
    int64_t tick_ns = NS_PER_S / sysconf(_SC_CLK_TCK);
    // Sandboxes write 0, and older kernels ignore a time namespace.
    if (ticks <= 0 || ticks > clock_boottime_ns() / tick_ns) {
        return -1;
    }
    return ticks * tick_ns;
}
