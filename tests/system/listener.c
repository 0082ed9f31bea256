// SPDX-License-Identifier: MIT
// listener NAME URL [member|minimal|station]: a program of actor_join() without callbacks, in the
// group "g". It prints the steady leader when that changes. After SIGUSR1 it calls actor_may_act().
#include <asyncactor/member.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>

int main(int argc, char **argv)
{
    char last[65] = "", leader[65];
    sigset_t signals;
    sigemptyset(&signals);
    sigaddset(&signals, SIGUSR1);
    sigaddset(&signals, SIGTERM);
    sigprocmask(SIG_BLOCK, &signals, NULL);
    const char *kind = argc > 3 ? argv[3] : "member";
    const struct actor_callbacks callbacks = {.minimal = strcmp(kind, "minimal") == 0,
                                              .station = strcmp(kind, "station") == 0};
    struct actor *actor = argc >= 3 ? actor_join(argv[2], "g", argv[1], &callbacks) : NULL;
    while (actor != NULL) {
        int number = sigtimedwait(&signals, NULL, &(struct timespec){.tv_nsec = 50000000});
        if (number == SIGTERM) {
            return actor_leave(actor) != ACTOR_OK;
        }
        if (number == SIGUSR1) {
            fprintf(stderr, "may act: %d\n", actor_may_act(actor, ACTOR_ROLE_STEADY, 0));
        }
        if (actor_steady_leader(actor, leader, sizeof leader) > 0 && strcmp(leader, last) != 0) {
            memcpy(last, leader, sizeof last);
            fprintf(stderr, "leader: %s\n", leader);
        }
    }
    return 1;
}
