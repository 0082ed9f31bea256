// SPDX-License-Identifier: MIT
// Property tests of the history: any order of merging or exchange ends in the same entries. The
// index of a loop test is its seed.
#include "base/util/hash.h"
#include "harness/test.h"
#include "service/agent/incidents/exchange.h"

#include <stdlib.h>
#include <string.h>

enum { HOSTS = 3, ACCOUNTS = 40, SEEDS = 100, PACKETS_MAX = 8192, STEPS_MAX = 100000 };

struct actor {
    struct agent_group group;
    struct exchange exchange;
};

static struct actor hosts[HOSTS];
static uint64_t counter;
static struct packet {
    struct actor *to;
    char *text;
} packets[PACKETS_MAX];
static int queued;

static int draw(int count)
{
    return (int)(murmur_mix(++counter) % (uint64_t)count);
}

// Small ranges make overlaps and ties common.
static struct incident draw_account(void)
{
    static const char *const texts[] = {"", "x", "y", "longer"};
    struct incident account = {.first = draw(12)};
    account.last = account.first + (draw(4) == 0 ? draw(3) : 0);
    account.next = draw(3);
    account.time_ms = draw(4);
    account.outage_ms = draw(3) - 1;
    account.count = 1 + draw(3);
    account.cause = (enum incident_cause)draw(3);
    account.ends_role = draw(3) > 0;
    account.is_sent = draw(2) > 0;
    account.after_ms = draw(4);
    account.alive_ms = draw(4);
    account.up_ms = draw(4);
    account.is_undelivered = draw(4) == 0;
    account.from[0] = "ab"[draw(2)];
    account.to[0] = "\0ab"[account.next];
    incident_copy_text(account.resource, sizeof account.resource, texts[draw(4)]);
    incident_copy_text(account.detail, sizeof account.detail, texts[draw(4)]);
    return account;
}

static void assert_equal(const struct incident_table *a, const struct incident_table *b)
{
    ck_assert_int_eq(a->count, b->count);
    for (int i = 0; i < a->count; i++) {
        json_t *first = incident_encode(&a->list[i]), *second = incident_encode(&b->list[i]);
        ck_assert_msg(json_equal(first, second), "%s is not %s", json_dumps(first, 0),
                      json_dumps(second, 0));
        json_decref(first);
        json_decref(second);
    }
}

static void merge_table(struct incident_table *into, const struct incident_table *from)
{
    FOR_INCIDENTS (item, from) {
        incident_merge(into, item);
    }
}

FIXTURE(.timeout_s = 60);
CASE("history: convergence");

TEST(any_order_of_merging_gives_one_history, .loops = SEEDS)
{
    struct incident_table all = {0}, tables[HOSTS] = {0};
    counter = (uint64_t)_i << 32;
    for (int i = 0; i < ACCOUNTS; i++) {
        const struct incident account = draw_account();
        int host = draw(HOSTS);
        incident_merge(&all, &account);
        incident_merge(&tables[host], &account);
        ck_assert(incident_find(&all, &account) != NULL);
        if (draw(8) == 0) {
            merge_table(&tables[(host + 1) % HOSTS], &tables[host]);
        }
    }
    for (int i = 0; i < 2 * HOSTS; i++) {
        merge_table(&tables[(i + 1) % HOSTS], &tables[i % HOSTS]);
    }
    for (int i = 0; i < HOSTS; i++) {
        assert_equal(&all, &tables[i]);
        free(tables[i].list);
    }
    free(all.list);
}

// --- Time ---

CASE("history: time");

#define NOW_MS 1800000000000
#define HOUR_MS 3600000LL

static void add_at(struct incident_table *table, int number, json_int_t time_ms)
{
    const struct incident entry = {.first = number,
                                   .last = number,
                                   .time_ms = time_ms,
                                   .after_ms = incident_after(table, INT64_MAX),
                                   .is_sent = true};
    incident_merge(table, &entry);
}

TEST(order_does_not_depend_on_clocks)
{
    struct incident_table table = {0};
    for (int i = 0; i < 2 * INCIDENTS_MAX; i++) {
        add_at(&table, i, draw(3) * NOW_MS);
        ck_assert_int_eq(table.list[0].last, i);
    }
    ck_assert_int_eq(table.list[INCIDENTS_MAX - 1].last, INCIDENTS_MAX);
    free(table.list);
}

TEST(future_entries_displace_each_other)
{
    struct incident_table table = {.horizon_ms = NOW_MS};
    for (int i = 0; i < 2 * INCIDENTS_MAX; i++) {
        add_at(&table, i, i < INCIDENTS_MAX / 2 ? NOW_MS : 2 * NOW_MS);
    }
    ck_assert_int_eq(table.list[INCIDENTS_MAX - 1].last, 0);
    free(table.list);
}

static void assert_summary(struct incident_table *table, struct incident account, const char *end)
{
    account.ends_role = true;
    json_t *entry = incident_describe(incident_merge(table, &account));
    const char *summary = json_string_value(json_object_get(entry, "summary"));
    ck_assert_msg(strstr(summary, end) != NULL, "%s", summary);
    json_decref(entry);
}

TEST(best_knowledge_dates_an_outage)
{
    struct incident_table table = {0};
    const struct incident standby = {.next = 2,
                                     .to = "b",
                                     .time_ms = NOW_MS,
                                     .outage_ms = -1,
                                     .alive_ms = NOW_MS - 10 * HOUR_MS,
                                     .up_ms = NOW_MS};
    const struct incident leader = {.cause = INCIDENT_REBOOTED,
                                    .time_ms = NOW_MS,
                                    .outage_ms = -1,
                                    .alive_ms = NOW_MS - HOUR_MS};
    const struct incident observer = {
        .next = 1, .to = "c", .time_ms = NOW_MS - HOUR_MS, .outage_ms = 3000};
    assert_summary(&table, standby, "b took over after at most 36000.0 s");
    assert_summary(&table, leader, "b took over after at most 3600.0 s");
    assert_summary(&table, observer, "c took over after 3.0 s");
    free(table.list);
}

TEST(leave_replaces_only_an_unknown_cause)
{
    struct incident_table table = {0};
    struct incident account = {.from = "a", .to = "b", .next = 1, .outage_ms = -1}, received;
    assert_summary(&table, account, "a stopped leading for an unknown cause; b took over");

    account.has_left = true;
    json_t *packet = incident_encode(&account);
    ck_assert(incident_decode(packet, &received));
    json_decref(packet);
    assert_summary(&table, received, "a left the group; b took over");
    account.has_left = false; // as an earlier release passes the entry on
    assert_summary(&table, account, "a left the group; b took over");

    account.cause = INCIDENT_AGENT_CRASHED;
    assert_summary(&table, account, "a lost its agent to a crash or a kill; b took over");
    free(table.list);
}

// --- The exchange, over a network that reorders ---

CASE("history: convergence");

int actor_tell(struct actor *actor, const void *payload, size_t len)
{
    for (struct actor *to = hosts; to < hosts + HOSTS && queued < PACKETS_MAX; to++) {
        if (to != actor) {
            packets[queued++] = (struct packet){to, strndup(payload, len)};
        }
    }
    return ACTOR_OK;
}

static void deliver_all(int loss_percent)
{
    while (queued > 0) {
        int i = draw(queued);
        const struct packet packet = packets[i];
        packets[i] = packets[--queued];
        if (draw(100) >= loss_percent) {
            exchange_receive(&packet.to->exchange, &packet.to->group, packet.text,
                             strlen(packet.text));
        }
        free(packet.text);
    }
}

// Expires the hosts' timers, beginning with a random host. Returns whether any has sent something.
static bool run_timers(bool ends_round)
{
    for (int first = draw(HOSTS), i = 0; i < HOSTS; i++) {
        struct actor *host = &hosts[(first + i) % HOSTS];
        host->exchange.share_ns = 0;
        host->exchange.round_ns = ends_round ? 0 : INT64_MAX;
        exchange_run(&host->exchange, &host->group);
        if (queued > 0 && draw(2) == 0) {
            break;
        }
    }
    return queued > 0;
}

// A digest covers neither names, texts nor counts, so here these follow from what it does cover.
static struct incident draw_exchanged(int number, bool overflows)
{
    struct incident account = draw_account();
    account.from[0] = 'a';
    account.resource[0] = account.detail[0] = '\0';
    account.count = 1;
    account.ends_role = true;
    if (overflows) {
        account.first = account.last = number;
        account.is_sent = true; // an unsent entry is kept regardless of its age
    }
    return account;
}

TEST(exchange_repairs_losses_and_falls_silent, .loops = SEEDS)
{
    struct incident_table all = {0};
    bool overflows = _i % 10 == 0;
    counter = (uint64_t)_i << 32;
    for (int i = 0; i < HOSTS; i++) {
        hosts[i] = (struct actor){.group.actor = &hosts[i]};
    }
    for (int i = 0; i < ACCOUNTS + (overflows ? INCIDENTS_MAX : 0); i++) {
        const struct incident account = draw_exchanged(i, overflows);
        struct actor *host = &hosts[draw(HOSTS)];
        incident_merge(&all, &account);
        exchange_add(&host->exchange, &host->group, &account);
    }
    deliver_all(draw(101));
    int steps = 0;
    while ((run_timers(false) || run_timers(true)) && ++steps < STEPS_MAX) {
        deliver_all(0);
    }
    ck_assert_int_lt(steps, STEPS_MAX);
    for (int i = 0; i < HOSTS; i++) {
        assert_equal(&all, &hosts[i].exchange.table);
        free(hosts[i].exchange.table.list);
    }
    free(all.list);
}
