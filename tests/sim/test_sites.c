// SPDX-License-Identifier: MIT
// The rules AL15 and AL16 of doc/protocol/alerts.md in the worlds of alerts/sites.h. SEEDS, FIRST
// and TRACE are as in test_alerts.c.
#include "alerts/sites.h"
#include "harness/test.h"

#include <sys/param.h>

enum { SITE_SIZE = 4, SITES = STATION_COUNT / SITE_SIZE, CRITICAL = WAIT, SEEDS = 100 };
// The first site. With gateways, all of it is behind GATEWAY, and LEAF may be behind RELAY too.
enum { GATEWAY = FIRST_STATION, RELAY, HOST, LEAF, ELSEWHERE };
enum { FIRST_SITE = (1 << ELSEWHERE) - STATION };
enum { NO_GATEWAYS, GATEWAYS };

#define FOR_SEEDS(seed)                                                                \
    for (uint64_t(seed) = setting("FIRST", 1), end = (seed) + setting("SEEDS", SEEDS); \
         (seed) < end; (seed)++)

// Each site begins with an agent, and its other nodes are agents or devices.
static void lay_out(uint64_t seed, int layout)
{
    open_world(seed, 1 + (int)(seed % 3));
    open_sites();
    FOR_AGENTS (a) {
        a->lag = draw(LAGS);
    }
    FOR_SITE_NODES (name) {
        struct site_node *node = &site_nodes[name];
        const int rank = (name - FIRST_STATION) % SITE_SIZE;
        node->site = 1 + (name - FIRST_STATION) / SITE_SIZE;
        node->is_agent = rank == 0 || draw(2) == 0;
        node->leave_after = node->is_agent ? 0 : WAIT;
        if (layout == GATEWAYS && rank > 0) {
            const bool is_chained = rank == SITE_SIZE - 1 && draw(2) == 0;
            node->via = node->uplink = name - rank + is_chained;
        }
    }
    run_for(2 * INTERVAL);
    expect(world.messages == 1 && world.questions == 0, "a healthy group is quiet");
}

static void cut_site(int site, int seconds)
{
    FOR_SITE_NODES (name) {
        if (site_nodes[name].site == site) {
            site_nodes[name].unpowered = world.now + seconds;
        }
    }
}

static int left_at(int name)
{
    const struct history *history = &world.histories[name];
    expect(history->count > 0, "the name has left");
    return history->absences[history->count - 1].left;
}

// Returns the first message that calls the name new.
static const struct message *alarm_about(int name)
{
    const struct message *m = world.log;
    while (m < world.log + world.messages && (m->gone & 1U << name) == 0) {
        m++;
    }
    expect(m < world.log + world.messages, "the death is told");
    return m;
}

static int count_alarms(void)
{
    int count = 0;
    for (int i = 0; i < world.messages; i++) {
        count += world.log[i].gone != 0;
    }
    return count;
}

// --- One trouble at a time -----------------------------------------------------------------------

FIXTURE(.timeout_s = TEST_NO_TIMEOUT);
CASE("AL15: dead site");

// An agent must still be there when the question comes, because a device cannot be asked.
TEST(dead_site_is_one_alarm)
{
    FOR_SEEDS (seed) {
        lay_out(seed, NO_GATEWAYS);
        cut_site(1, FOREVER);
        const int first = RELAY + draw(SITE_SIZE - 1);
        const int first_will = world.now + WILL_MIN;
        const int asked = first_will + site_nodes[first].leave_after + WAIT / 3;
        site_nodes[first].will = first_will;
        site_nodes[GATEWAY].will = asked + draw(world.now + WILL_MAX - asked);
        run_for(2 * INTERVAL);
        expect(world.messages == 2 && world.last.gone == FIRST_SITE, "one alarm has the site");
        judge_deaths();
    }
}

CASE("AL15: single death");

TEST(death_beside_living_neighbours_does_not_wait, .loops = 2)
{
    FOR_SEEDS (seed) {
        lay_out(seed, _i);
        const int victim = GATEWAY + draw(SITE_SIZE);
        crash_node(victim, FOREVER);
        run_for(INTERVAL);
        expect(world.messages == 2 && world.last.gone == 1U << victim, "one alarm has the name");
        expect(world.last.time <= left_at(victim) + WAIT + LAGS, "it takes only `alert-wait`");
        expect(world.questions <= world.count, "no agent asks twice");
    }
}

CASE("AL15: critical");

TEST(critical_node_does_not_wait_for_its_site, .loops = 2)
{
    FOR_SEEDS (seed) {
        lay_out(seed, _i);
        site_nodes[HOST].keepalive = CRITICAL;
        site_nodes[HOST].via = NO_GATEWAY;
        cut_site(1, FOREVER);
        run_for(2 * INTERVAL);

        // AL8: each further leave renews the wait.
        int due = left_at(HOST) + WAIT;
        for (int round = 0; round < SITE_SIZE; round++) {
            for (int name = GATEWAY; name < ELSEWHERE; name++) {
                if (left_at(name) <= due) {
                    due = MAX(due, left_at(name) + WAIT);
                }
            }
        }
        expect(alarm_about(HOST)->time <= due + LAGS, "the alarm comes as without labels");
    }
}

CASE("AL16: dead site");

TEST(gateway_stands_for_its_site)
{
    FOR_SEEDS (seed) {
        lay_out(seed, GATEWAYS);
        site_nodes[GATEWAY].unpowered = world.now + 2 * INTERVAL;
        run_for(2 * INTERVAL - 1);
        expect(world.messages == 2 && world.last.gone == 1U << GATEWAY,
               "one alarm, of the gateway");
        expect(world.last.time <= left_at(GATEWAY) + WAIT + LAGS, "it waits for no other will");

        // Those behind a dead relay stay behind it.
        const int victim = RELAY + draw(SITE_SIZE - 1);
        site_nodes[victim].unpowered = FOREVER;
        run_for(2 * INTERVAL);
        expect(count_alarms() == 2 && alarm_about(victim)->gone == 1U << victim,
               "only the name that has not returned is new");
        judge_deaths();
    }
}

CASE("AL16: excused");

static void excuse_gateway(int how, int seconds)
{
    enum { AWAY, LEAVE_AFTER, MUTE };
    if (how == AWAY) {
        put_to_sleep(GATEWAY, 2 * seconds);
    } else if (how == LEAVE_AFTER) {
        site_nodes[GATEWAY].leave_after = 2 * seconds + WILL_MAX;
    } else {
        world.muted = 1U << GATEWAY;
    }
    site_nodes[GATEWAY].unpowered = world.now + seconds;
}

// Each break is long enough for the gateway's will.
TEST(site_inherits_the_excuse_of_its_gateway, .loops = 3)
{
    FOR_SEEDS (seed) {
        lay_out(seed, GATEWAYS);
        for (int i = 0; i < 3; i++) {
            const int seconds = WILL_MAX + LAGS + draw(WILL_MAX);
            excuse_gateway(_i, seconds);
            run_for(seconds + GATHER);
        }
        if (draw(2) == 0) {
            restart(&world.agents[world.last.from], 5, FILE_KEPT);
        }
        run_for(2 * INTERVAL);
        expect(world.messages == 1, "neither an alarm, \"was away\" nor \"keeps leaving\"");
    }
}

CASE("AL16: wrong labels");

TEST(label_of_nobody_or_a_cycle_has_no_effect)
{
    FOR_SEEDS (seed) {
        lay_out(seed, NO_GATEWAYS);
        const int vias[][SITE_SIZE] = {{RELAY, GATEWAY, GATEWAY, HOST},
                                       {GATEWAY, GATEWAY, UNKNOWN_GATEWAY, LEAF},
                                       {RELAY, HOST, LEAF, GATEWAY}};
        for (int i = 0; i < SITE_SIZE; i++) {
            site_nodes[GATEWAY + i].via = vias[seed / 3 % 3][i];
        }
        cut_site(1, FOREVER);
        run_for(2 * INTERVAL);
        expect(world.last.names == FIRST_SITE, "each name is told");
        judge_deaths();
    }
}

// The gateway's agent sleeps while its router works.
TEST(sleeping_gateway_hides_no_unrelated_death, .loops = 2)
{
    const bool has_witness = _i == 0;
    FOR_SEEDS (seed) {
        lay_out(seed, GATEWAYS);
        site_nodes[RELAY].is_agent = true;
        site_nodes[LEAF].via = GATEWAY;
        if (!has_witness) {
            site_nodes[RELAY].via = site_nodes[LEAF].via = NO_GATEWAY;
        }
        put_to_sleep(GATEWAY, DAY);
        site_nodes[GATEWAY].stopped = FOREVER;
        run_for(has_witness ? draw(OUTLIVED) : OUTLIVED + LAGS);
        crash_node(HOST, FOREVER);
        run_for(INTERVAL);
        const int limit = has_witness ? GATHER + WAIT / 2 : WAIT + LAGS;
        expect(alarm_about(HOST)->time <= left_at(HOST) + limit, "the label is disproved");
    }
}

// --- Many troubles at once -----------------------------------------------------------------------

CASE("AL16: worlds");

static int draw_node(void)
{
    return FIRST_STATION + draw(STATION_COUNT);
}

// A wrong label names nobody, closes a cycle, or names a node of another site.
static void vary_settings(void)
{
    FOR_SITE_NODES (name) {
        struct site_node *node = &site_nodes[name];
        if (draw(6) == 0) {
            const int vias[] = {NO_GATEWAY, UNKNOWN_GATEWAY, draw_node(), draw_node()};
            node->via = vias[draw(4)];
        }
        if (draw(8) == 0) {
            node->keepalive = CRITICAL;
        }
        if (draw(8) == 0) {
            node->leave_after = draw(2 * INTERVAL);
        }
    }
}

static void cause_trouble(void)
{
    static const int lengths[] = {WILL_MIN,     WILL_MAX,     INTERVAL,
                                  3 * INTERVAL, 3 * INTERVAL, FOREVER};
    const int most = lengths[draw(6)], seconds = most / 2 + draw(most / 2);
    const int gateway = FIRST_STATION + SITE_SIZE * draw(SITES);
    const int name = draw(3) == 0 ? gateway : draw_node(), kind = draw(6);
    if (kind == 0) {
        cut_site(site_nodes[name].site, seconds);
    } else if (kind == 1) {
        site_nodes[name].unpowered = world.now + seconds;
    } else if (kind == 2) {
        world.muted ^= 1U << gateway;
    } else if (kind == 3) {
        put_to_sleep(gateway, 2 * INTERVAL);
        site_nodes[gateway].stopped = world.now + seconds;
        site_nodes[gateway].unpowered = world.now + draw(2) * seconds;
    } else {
        crash_node(name, seconds);
    }
}

static void disturb_agent(void)
{
    struct agent *a = &world.agents[draw(world.count)];
    const int seconds = 5 + draw(2) * draw(2 * INTERVAL);
    if (draw(3) == 0) {
        a->cut = world.now + seconds;
    } else {
        restart(a, seconds, FILE_KEPT);
    }
}

// In the second run, the agents fail too, and messages are lost.
TEST(every_death_is_told, .loops = 2)
{
    const bool has_faults = _i == 1;
    FOR_SEEDS (seed) {
        lay_out(seed, seed % 4 == 0 ? NO_GATEWAYS : GATEWAYS);
        vary_settings();
        world.loss = has_faults && draw(2) == 0 ? 0.05 : 0;
        const int pace = 100 + draw(400);
        while (world.now < HOUR) {
            if (draw(pace) == 0) {
                cause_trouble();
            }
            if (has_faults && draw(500) == 0) {
                disturb_agent();
            }
            run_for(1);
        }
        world.loss = 0;
        run_for(3 * INTERVAL + 2 * CALM);

        if (!has_faults) {
            judge_deaths();
            judge_budget();
        }
        judge_absences(has_faults);
        judge_last_belief();
    }
}
