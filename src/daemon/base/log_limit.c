// SPDX-License-Identifier: MIT
#include "log_limit.h"

#include "base/util/hash.h"
#include "base/util/time_units.h"

#include <stdio.h>
#include <string.h>

enum { BURST = 3 };

// Returns the entry with this hash. If there is none, reuses the least recently seen entry.
static struct log_repeat *find(struct log_limit *limit, uint64_t hash)
{
    struct log_repeat *oldest = limit->lines;
    for (int i = 0; i < LOG_LIMIT_LINES; i++) {
        if (limit->lines[i].hash == hash) {
            return &limit->lines[i];
        }
        oldest = limit->lines[i].seen_ns < oldest->seen_ns ? &limit->lines[i] : oldest;
    }
    *oldest = (struct log_repeat){.hash = hash};
    return oldest;
}

bool log_limit_admit(struct log_limit *limit, char *line, size_t size, int64_t now_ns)
{
    struct log_repeat *repeat = find(limit, fnv1a_text(line));
    size_t len = strlen(line);
    if (now_ns - repeat->seen_ns >= NS_PER_MINUTE) {
        repeat->logged = 0;
    }
    repeat->seen_ns = now_ns;
    if (repeat->logged >= BURST && now_ns - repeat->logged_ns < NS_PER_MINUTE) {
        repeat->suppressed++;
        return false;
    }
    repeat->logged++;
    if (repeat->suppressed > 0) {
        snprintf(line + len, size - len, " (%u repeats were not logged)", repeat->suppressed);
    } else if (repeat->logged == BURST) {
        snprintf(line + len, size - len, " (repeats are now logged once a minute)");
    }
    repeat->logged_ns = now_ns;
    repeat->suppressed = 0;
    return true;
}
