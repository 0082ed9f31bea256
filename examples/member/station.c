// SPDX-License-Identifier: MIT
#include <asyncactor/member.h>
#include <signal.h>
#include <stdio.h>

static void turn(void *out, const char *name, bool is_me) { fprintf(out, "turn: %s\n", is_me ? "me" : name); }
static void beacons(void *out, bool arrive) { fprintf(out, "beacons: %s\n", arrive ? "back" : "lost"); }

int main(int argc, char **argv) // ./station NAME URL
{
    sigset_t stop;
    sigemptyset(&stop);
    sigaddset(&stop, SIGINT);
    sigaddset(&stop, SIGTERM);
    sigprocmask(SIG_BLOCK, &stop, NULL);
    struct actor_callbacks callbacks = {
        .station = true, .cycle = 10, .turn = turn, .beacons = beacons, .context = stderr};
    struct actor *actor = actor_join(argc > 2 ? argv[2] : NULL, "default", argv[1], &callbacks);
    return actor == NULL || sigwait(&stop, &(int){0}) != 0 || actor_leave(actor) != ACTOR_OK;
}
