// SPDX-License-Identifier: MIT
// Runs a job every two seconds, only on the steady leader. The library runs in its own thread; the
// main thread checks the lease before each job.
//
//     cc singleton.c $(pkg-config --cflags --libs asyncactor) -o singleton && ./singleton my-name
#include <asyncactor/actor.h>

#include <stdio.h>
#include <unistd.h>

#define JOB_NS (INT64_C(500) * 1000000)    // the longest that a job may take
#define LEASE_NS (INT64_C(3) * 1000000000) // the longest that a crash leaves the job undone

static void do_job(int number)
{
    printf("job %d\n", number);
    fflush(stdout);
}

int main(int argc, char **argv)
{
    struct actor_link_config *node = actor_link_config_new();
    struct actor_config *group = actor_config_new();
    struct actor_link *link = NULL;
    struct actor *actor = NULL;
    actor_link_config_set_name(node, argc > 1 ? argv[1] : "singleton");
    actor_link_config_set_url(node, argc > 2 ? argv[2] : "local:");
    actor_config_set_group(group, "nightly");
    actor_config_set_lease(group, LEASE_NS);
    int error = actor_link_new(&link, node);
    error = error == 0 ? actor_new(&actor, link, group, NULL, NULL) : error;
    error = error == 0 ? actor_link_start(link) : error;
    if (error != 0) {
        fprintf(stderr, "singleton: %s %s\n", actor_link_config_why(node), actor_config_why(group));
        return 1;
    }
    for (int number = 1;; number++) {
        if (actor_may_act(actor, ACTOR_ROLE_STEADY, JOB_NS)) {
            do_job(number);
        }
        sleep(2);
    }
}
