// SPDX-License-Identifier: MIT
// listener NAME URL [KIND [GROUP]]: a program of actor_join(), by default in the group "g". It
// prints the steady leader when that changes. After SIGUSR1 it calls actor_may_act() for no time,
// and after SIGUSR2 for 6 s. `kinds` lists its settings. The kind "threads" ends its main thread.
#include <asyncactor/member.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

static void ignore(void *context, const char *name, bool is_self)
{
    (void)context;
    (void)name;
    (void)is_self;
}

static void print(void *context, const char *name, bool is_self)
{
    (void)context;
    (void)is_self;
    fprintf(stderr, "callback: %s\n", name);
}

static void block(void *context, const char *name, bool is_self)
{
    (void)context;
    (void)name;
    if (is_self) {
        sleep(5);
    }
}

static const struct {
    const char *name;
    struct actor_callbacks callbacks;
} kinds[] = {
    {"member", {0}},
    {"minimal", {.minimal = true}},
    {"turns", {.turn = ignore, .minimal = true}},
    {"station", {.station = true}},
    {"competing", {.leader = ignore}},
    {"leased", {.lease = 3}},
    {"watching", {.leader = ignore, .lease = 3, .never = true}},
    {"display", {.leader = print, .minimal = true, .lease = 3, .never = true}},
    {"threads", {.leader = print}},
    {"blocking", {.leader = block, .lease = 3}},
};

static struct actor *join(const char *name, const char *url, const char *kind, const char *group)
{
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++) {
        if (strcmp(kinds[i].name, kind) == 0) {
            return actor_join(url, group, name, &kinds[i].callbacks);
        }
    }
    return NULL;
}

int main(int argc, char **argv)
{
    char last[65] = "", leader[65];
    sigset_t signals;
    sigemptyset(&signals);
    sigaddset(&signals, SIGUSR1);
    sigaddset(&signals, SIGUSR2);
    sigaddset(&signals, SIGTERM);
    sigprocmask(SIG_BLOCK, &signals, NULL);
    const char *kind = argc > 3 ? argv[3] : "member";
    const char *group = argc > 4 ? argv[4] : "g";
    struct actor *actor = argc >= 3 ? join(argv[1], argv[2], kind, group) : NULL;
    if (actor != NULL && strcmp(kind, "threads") == 0) {
        pthread_exit(NULL);
    }
    while (actor != NULL) {
        int number = sigtimedwait(&signals, NULL, &(struct timespec){.tv_nsec = 50000000});
        if (number == SIGTERM) {
            return actor_leave(actor) != ACTOR_OK;
        }
        if (number == SIGUSR1 || number == SIGUSR2) {
            int64_t for_ns = number == SIGUSR2 ? INT64_C(6000000000) : 0;
            fprintf(stderr, "may act: %d\n", actor_may_act(actor, ACTOR_ROLE_STEADY, for_ns));
        }
        if (actor_steady_leader(actor, leader, sizeof leader) > 0 && strcmp(leader, last) != 0) {
            memcpy(last, leader, sizeof last);
            fprintf(stderr, "leader: %s\n", leader);
        }
    }
    return 1;
}
