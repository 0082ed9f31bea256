// SPDX-License-Identifier: MIT
// elector URL NAME: a program with the README's settings. While it leads, it prints the monotonic
// time and its name every 10 ms. The script `election` runs it.
#include <asyncactor/member.h>
#include <signal.h>
#include <stdio.h>
#include <time.h>

enum { TICK_NS = 10000000, LEASE_S = 3 };

int main(int argc, char **argv)
{
    if (argc != 3) {
        fputs("usage: elector URL NAME\n", stderr);
        return 2;
    }
    sigset_t stop;
    sigemptyset(&stop);
    sigaddset(&stop, SIGTERM);
    sigprocmask(SIG_BLOCK, &stop, NULL);

    struct actor_callbacks callbacks = {.minimal = true, .lease = LEASE_S};
    struct actor *actor = actor_join(argv[1], "bench", argv[2], &callbacks);
    if (actor == NULL) {
        return 1;
    }

    // The time is read before the role is checked, so a freeze between the two cannot fake an
    // overlap.
    const struct timespec tick = {.tv_nsec = TICK_NS};
    while (sigtimedwait(&stop, NULL, &tick) < 0) {
        struct timespec now;
        clock_gettime(CLOCK_MONOTONIC, &now);
        if (actor_may_act(actor, ACTOR_ROLE_STEADY, TICK_NS)) {
            printf("%lld.%09ld %s\n", (long long)now.tv_sec, now.tv_nsec, argv[2]);
            fflush(stdout);
        }
    }
    return actor_leave(actor) != ACTOR_OK;
}
