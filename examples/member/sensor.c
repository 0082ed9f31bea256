// SPDX-License-Identifier: MIT
// Run a copy on each host, under its own name. Only the leader polls the sensor.
// Usage: sensor [NAME [URL [GROUP]]]
#pragma GCC diagnostic ignored "-Wunused-parameter"
// NOLINTBEGIN(misc-unused-parameters)
#include <asyncactor/member.h>
#include <signal.h>
#include <stdio.h>
#include <unistd.h>

static volatile sig_atomic_t is_stopping;
static void on_signal(int number) { is_stopping = 1; }
static void on_leader(void *ctx, const char *name, bool is_me) { fprintf(stderr, "leader: %s\n", is_me ? "me" : name); }
static void on_join(void *ctx, const char *name) { fprintf(stderr, "join: %s\n", name); }
static void on_leave(void *ctx, const char *name) { fprintf(stderr, "leave: %s\n", name); }
static void on_ended(void *ctx, const char *cause) { _exit(1); } // the name is taken, and the library has logged that

int main(int argc, char **argv)
{
    signal(SIGINT, on_signal);
    signal(SIGTERM, on_signal);
    const char *name = argc > 1 ? argv[1] : "program";
    const char *url = argc > 2 ? argv[2] : "mqtt://broker.example";
    const char *group = argc > 3 ? argv[3] : "office";
    struct actor_callbacks callbacks = {
        .leader = on_leader, .join = on_join, .leave = on_leave, .ended = on_ended, .lease = 3};
    struct actor *actor = actor_join(url, group, name, &callbacks);
    while (actor != NULL && !is_stopping) {
        if (actor_may_act(actor, ACTOR_ROLE_STEADY, 100000000)) { // a poll takes less than 100 ms
            fprintf(stderr, "polling the sensor\n");
        }
        usleep(250000);
    }
    return actor == NULL || actor_leave(actor) != ACTOR_OK;
}
// NOLINTEND(misc-unused-parameters)
