// SPDX-License-Identifier: MIT
// Run a copy on each host, under its own name. Only the leader polls the sensor.
#include <asyncactor/member.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>

static void leader(void *out, const char *name, bool is_me) { fprintf(out, "leader: %s\n", is_me ? "me" : name); }
static void join(void *out, const char *name) { fprintf(out, "join: %s\n", name); }
static void leave(void *out, const char *name) { fprintf(out, "leave: %s\n", name); }
static void ended(void *out, const char *cause) { fprintf(out, "ended: %s\n", cause), _Exit(1); }

int main(int argc, char **argv) // ./sensor [NAME [URL [GROUP]]]
{
    sigset_t stop;
    sigemptyset(&stop);
    sigaddset(&stop, SIGINT);
    sigaddset(&stop, SIGTERM);
    sigprocmask(SIG_BLOCK, &stop, NULL);
    struct actor_callbacks callbacks = {
        .leader = leader, .join = join, .leave = leave, .ended = ended, .context = stderr, .lease = 3};
    struct actor *actor = actor_join(argc > 2 ? argv[2] : "mqtt://broker.example", argc > 3 ? argv[3] : "office",
                                     argc > 1 ? argv[1] : "program", &callbacks);
    if (actor == NULL) {
        return 1;
    }
    const struct timespec interval = {.tv_nsec = 250000000};
    while (sigtimedwait(&stop, NULL, &interval) < 0) {
        if (actor_may_act(actor, ACTOR_ROLE_STEADY, 100000000)) { // a poll takes less than 100 ms
            fprintf(stderr, "polling the sensor\n");
        }
    }
    return actor_leave(actor) != ACTOR_OK;
}
