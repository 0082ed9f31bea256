// SPDX-License-Identifier: MIT
#include "duration.h"

#include "words.h"

#include <ctype.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

// Returns the length of a time unit in seconds, or 0 if the word is not a unit.
static double seconds_of_unit(const char *unit, size_t len)
{
    static const struct {
        const char *names;
        double seconds;
    } units[] = {
        {"ms msec millisecond milliseconds", 1e-3},
        {"s sec secs second seconds", 1},
        {"m min mins minute minutes", 60},
        {"h hr hour hours", 3600},
        {"d day days", 86400},
        {"w week weeks", 604800},
    };
    for (size_t i = 0; i < sizeof units / sizeof *units; i++) {
        if (word_is_one_of(unit, len, units[i].names)) {
            return units[i].seconds;
        }
    }
    return 0;
}

bool duration_is_unit(const char *word)
{
    return seconds_of_unit(word, strlen(word)) != 0;
}

bool duration_parse(const char *text, int64_t *ns)
{
    double seconds = 0;
    do {
        char *end;
        size_t digits = strspn(text, "0123456789."), len = 0;
        double number = strtod(text, &end);
        const char *unit = end + strspn(end, " \t");
        while (isalpha((unsigned char)unit[len])) {
            len++;
        }
        double factor = seconds_of_unit(unit, len);
        if (digits == 0 || end != text + digits || factor == 0) {
            return false;
        }
        seconds += number * factor;
        text = unit + len + strspn(unit + len, " \t");
    } while (*text != '\0');
    if (!(seconds < 1e9)) {
        return false;
    }
    *ns = llround(seconds * 1e9);
    return true;
}
