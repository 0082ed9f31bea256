// SPDX-License-Identifier: MIT
// A station for case_quiet_station.py: device NAME URL [sleep | callback]
// With `sleep`, it announces an absence and leaves at once, and with `callback` when it misses the
// beacons. Otherwise SIGUSR1 begins or ends a hang.
#include <asyncactor/member.h>
#include <semaphore.h>
#include <signal.h>
#include <string.h>
#include <time.h>

#define SLEEP_NS (3600 * INT64_C(1000000000))

static struct actor *sleeper;
static sem_t joined, leaving;

static void on_beacons(void *context, bool arrive)
{
    (void)context, (void)arrive;
    sem_wait(&joined);
    actor_away(sleeper, SLEEP_NS);
    actor_leave(sleeper);
    sem_post(&leaving);
}

static int sleep_in_callback(const char *name, const char *url)
{
    const struct actor_callbacks callbacks = {.station = true, .cycle = 0.5, .beacons = on_beacons};
    sem_init(&joined, 0, 0);
    sem_init(&leaving, 0, 0);
    sleeper = actor_join(url, "g", name, &callbacks);
    if (sleeper == NULL) {
        return 2;
    }
    sem_post(&joined);
    sem_wait(&leaving);
    return actor_leave(sleeper) != ACTOR_OK;
}

int main(int argc, char **argv)
{
    if (argc > 3 && strcmp(argv[3], "callback") == 0) {
        return sleep_in_callback(argv[1], argv[2]);
    }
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
        actor_away(actor, SLEEP_NS);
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
