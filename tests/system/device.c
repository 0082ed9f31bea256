// SPDX-License-Identifier: MIT
// A quiet station for case_quiet_station.py: device NAME URL [sleep]
// With `sleep`, it announces an absence and leaves at once. Otherwise SIGUSR1 begins or ends a
// hang.
#include <asyncactor/member.h>
#include <signal.h>
#include <time.h>

int main(int argc, char **argv)
{
    sigset_t signals;
    sigemptyset(&signals);
    sigaddset(&signals, SIGUSR1);
    sigaddset(&signals, SIGTERM);
    sigprocmask(SIG_BLOCK, &signals, NULL);
    const struct actor_callbacks callbacks = {
        .station = true, .quiet = true, .report_every = 1200, .alive_within = 3};
    struct actor *actor = argc > 2 ? actor_join(argv[2], "g", argv[1], &callbacks) : NULL;
    if (actor == NULL) {
        return 2;
    }
    if (argc > 3) {
        actor_away(actor, 3600 * INT64_C(1000000000));
        return actor_leave(actor) != ACTOR_OK;
    }
    bool is_hung = false;
    for (int number = 0; number != SIGTERM;) {
        number = sigtimedwait(&signals, NULL, &(struct timespec){.tv_nsec = 100000000});
        is_hung ^= number == SIGUSR1;
        if (!is_hung) {
            actor_alive(actor);
        }
    }
    return actor_leave(actor) != ACTOR_OK;
}
