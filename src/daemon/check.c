// SPDX-License-Identifier: MIT
#include "check.h"

#include <stdio.h>

static double seconds(int64_t ns)
{
    return (double)ns / 1e9;
}

// An upper bound is rounded up: to a tenth of a second, or to a hundredth below one second.
static double bound(int64_t ns)
{
    int64_t step_ns = ns < 1000000000 ? 10000000 : 100000000;
    int64_t steps = (ns + step_ns - 1) / step_ns;
    return seconds(steps * step_ns);
}

static void print_failover(int64_t killed_ns, int64_t silent_ns, int64_t orderly_ns)
{
    printf("  failover, process killed: at most %g s\n", bound(killed_ns));
    printf("  failover, host silent: at most %g s\n", bound(silent_ns));
    printf("  failover, orderly stop: at most %g s\n", bound(orderly_ns));
}

// A follower stands for election within two election times, and a split vote is repeated within
// three quarters of one. The leader sends ten heartbeats in that time, and each is answered.
static void print_strict(const struct group_settings *group)
{
    int64_t failover_ns = 3 * group->election_ns;
    double election = seconds(group->election_ns);
    printf("group %s: strict, election %g s, lease %g s\n", group->name, election, 0.9 * election);
    print_failover(failover_ns, failover_ns, failover_ns);
    printf("  idle packets: %.1f per second for each follower\n", 20 / election);
    printf("  these bounds hold while a majority is connected, messages and disk writes are fast, "
           "and the vote splits at most once\n");
}

static void print_turns(const struct actor_times *times, bool is_prompt)
{
    printf("  next turn, process killed: at most %g s\n",
           bound(is_prompt ? times->told_turn_ns : times->turn_ns));
    printf("  next turn, host silent: at most %g s\n", bound(times->turn_ns));
    printf("  two nodes hold the turn only during a partition, one on each side, or for at most %g "
           "s after a message took longer than %g s\n",
           seconds(times->cycle_ns), seconds(times->gap_ns));
    printf("  %.0f turns a day, each with one beacon and one view for the whole group\n",
           times->turns_a_day);
}

static void print_group(const struct settings *settings, const struct group_settings *group)
{
    const struct actor_config *config = group->config;
    bool is_prompt = !settings->misses_deaths && !settings->is_sealed &&
                     group->takeover == ACTOR_TAKEOVER_AT_ONCE;
    int64_t prompt_ns = actor_config_steady_time(config, ACTOR_TIME_FAILOVER_PROMPT);
    int64_t silent_ns = actor_config_steady_time(config, ACTOR_TIME_FAILOVER_SILENT);
    double heartbeat = seconds(actor_config_steady_time(config, ACTOR_TIME_HEARTBEAT));
    struct actor_times times;
    actor_config_times(config, &times);
    printf("group %s: cycle %g s, gap %g s, settle %.4g s, lease %g s\n", group->name,
           seconds(times.cycle_ns), seconds(times.gap_ns), seconds(times.settle_ns),
           seconds(actor_config_steady_time(config, ACTOR_TIME_LEASE)));
    print_failover(is_prompt ? prompt_ns : silent_ns, silent_ns, prompt_ns);
    printf("  idle packets: %.1f per second\n", 1 / heartbeat + 2 * times.turns_a_day / 86400);
    printf("  the failover bounds hold while messages take less than a quarter gap (%g s)\n",
           seconds(times.gap_ns / 4));
    print_turns(&times, is_prompt);
    if (settings->is_sealed) {
        printf("  all packets are sealed: Python nodes cannot take part, and a killed process is "
               "treated like a silent host\n");
    }
}

void check_print(const struct settings *settings)
{
    for (int i = 0; i < settings->group_count; i++) {
        if (settings->groups[i].is_strict) {
            print_strict(&settings->groups[i]);
        } else {
            print_group(settings, &settings->groups[i]);
        }
    }
}
