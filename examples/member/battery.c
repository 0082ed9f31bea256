// SPDX-License-Identifier: MIT
// A battery device runs this after each wake-up, and then switches off for an hour.
#include <asyncactor/member.h>

enum { SLEEP_S = 3600, TIMEOUT_S = 60 };

int main(int argc, char **argv) // ./battery NAME URL
{
    if (argc != 3) {
        return 2;
    }
    // The promise includes the time that the next connection may take.
    return actor_report_asleep(argv[2], "default", argv[1], SLEEP_S + TIMEOUT_S, TIMEOUT_S) != ACTOR_OK;
}
