// SPDX-License-Identifier: MIT
#include <asyncactor/follow.h>
#include <signal.h>
#include <stdio.h>

static void change(void *out, const struct actor_change *of)
{
    const char *kind = of->is_station ? "station" : "member";
    fprintf(out, "%s %s: %s %s\n", kind, of->name, actor_name_state_text(of->state), of->reason);
}

static void status(void *out, enum actor_list_status now) { fprintf(out, "list: %s\n", actor_list_status_text(now)); }

int main(int argc, char **argv) // ./follow URL [GROUP]
{
    sigset_t stop;
    sigemptyset(&stop);
    sigaddset(&stop, SIGINT);
    sigaddset(&stop, SIGTERM);
    sigprocmask(SIG_BLOCK, &stop, NULL);
    struct actor_follow_callbacks callbacks = {.change = change, .status = status, .context = stderr};
    struct actor_follower *follower = actor_follow(argv[1], argc > 2 ? argv[2] : NULL, &callbacks);
    return follower == NULL || sigwait(&stop, &(int){0}) != 0 || actor_unfollow(follower) != ACTOR_OK;
}
