// SPDX-License-Identifier: MIT
#include <asyncactor/member.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>

static void leader(void *out, const char *name, bool is_me) { (void)is_me, fprintf(out, "leader: %s\n", name); }
static void join(void *out, const char *name) { fprintf(out, "join: %s\n", name); }
static void leave(void *out, const char *name) { fprintf(out, "leave: %s\n", name); }
static void ended(void *out, const char *cause) { fprintf(out, "ended: %s\n", cause), _Exit(1); }

int main(int argc, char **argv) // ./member [NAME [URL]]
{
    sigset_t stop;
    sigemptyset(&stop), sigaddset(&stop, SIGINT), sigaddset(&stop, SIGTERM), sigprocmask(SIG_BLOCK, &stop, NULL);
    struct actor_callbacks callbacks = {
        .leader = leader, .join = join, .leave = leave, .ended = ended, .context = stderr, .never = true};
    struct actor *actor = actor_join(argc > 2 ? argv[2] : NULL, "default", argv[1], &callbacks);
    return actor == NULL || sigwait(&stop, &(int){0}) != 0 || actor_leave(actor) != ACTOR_OK;
}
