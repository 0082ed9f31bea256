// SPDX-License-Identifier: MIT
// observer NAME URL CYCLE [minimal [told]]: a program of actor_join() in the group "g". It prints
// each call of `join` and `leave`, with the time of CLOCK_BOOTTIME, and on request those of `told`.
#include <asyncactor/actor.h>
#include <asyncactor/member.h>
#include <ctype.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

static void print(const char *kind, const char *name)
{
    struct timespec now;
    clock_gettime(CLOCK_BOOTTIME, &now);
    fprintf(stderr, "%s %s %lld.%09ld\n", kind, name, (long long)now.tv_sec, now.tv_nsec);
}

static void join(void *context, const char *name)
{
    (void)context;
    print("join", name);
}

static void leave(void *context, const char *name)
{
    (void)context;
    print("leave", name);
}

static void told(void *context, struct actor *actor, const char *who, const void *payload,
                 size_t len)
{
    (void)context;
    (void)actor;
    const unsigned char *bytes = payload;
    int printable = 0;
    while ((size_t)printable < len && isprint(bytes[printable])) {
        printable++;
    }
    fprintf(stderr, "told %s %.*s\n", who, printable, (const char *)payload);
}

static void configure(void *context, struct actor_link_config *node, struct actor_config *group)
{
    (void)node;
    actor_config_set_told(group, told, context);
}

int main(int argc, char **argv)
{
    sigset_t stop;
    sigemptyset(&stop);
    sigaddset(&stop, SIGTERM);
    sigprocmask(SIG_BLOCK, &stop, NULL);
    if (argc < 4) {
        return 2;
    }
    const struct actor_callbacks callbacks = {.join = join,
                                              .leave = leave,
                                              .cycle = strtod(argv[3], NULL),
                                              .minimal = argc > 4,
                                              .configure = argc > 5 ? configure : NULL};
    struct actor *actor = actor_join(argv[2], "g", argv[1], &callbacks);
    return actor == NULL || sigwait(&stop, &(int){0}) != 0 || actor_leave(actor) != ACTOR_OK;
}
