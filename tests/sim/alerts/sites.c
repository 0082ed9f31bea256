// SPDX-License-Identifier: MIT
#include "sites.h"

#include "base/util/time_units.h"

#include <string.h>
#include <sys/param.h>

enum { RECONNECT_MAX = 60, REPORT_EVERY = 110, VIA_LABELS = 100 };

struct site_node site_nodes[NAMES];

void open_sites(void)
{
    memset(site_nodes, 0, sizeof site_nodes);
    world.has_sites = true;
    FOR_SITE_NODES (name) {
        site_nodes[name].keepalive = KEEPALIVE;
        site_nodes[name].is_reachable = true;
    }
}

// --- The nodes and the broker --------------------------------------------------------------------

static void set_state(struct site_node *node, enum alert_node_state state)
{
    if ((state == ALERT_NODE_ONLINE) != (node->state == ALERT_NODE_ONLINE)) {
        expect(node->change_count < CHANGES_MAX, "a short history");
        node->changes[node->change_count++] = node->began = world.now;
    }
    node->state = state;
}

void crash_node(int name, int seconds)
{
    struct site_node *node = &site_nodes[name];
    node->stopped = world.now + seconds;
    if (node->is_reachable && node->state == ALERT_NODE_ONLINE) {
        node->is_reachable = false;
        node->will = world.now + 1;
    }
}

void put_to_sleep(int name, int away)
{
    struct site_node *node = &site_nodes[name];
    if (node->is_reachable && node->state == ALERT_NODE_ONLINE) {
        set_state(node, ALERT_NODE_ASLEEP);
        node->wake = world.now + away;
    }
}

static bool can_reach_broker(int name)
{
    for (int at = name; at != NO_GATEWAY; at = site_nodes[at].uplink) {
        if (world.now < site_nodes[at].unpowered) {
            return false;
        }
    }
    return world.now >= site_nodes[name].stopped;
}

static void note_disproofs(int sender)
{
    FOR_SITE_NODES (name) {
        const int gateway = labelled_gateway(name), absence = world.histories[name].count - 1;
        if (gateway == NO_GATEWAY || absence < 0 || site_nodes[name].disproved[absence] != 0) {
            continue;
        }
        const bool has_passed = sender == gateway || labelled_gateway(sender) == gateway;
        // An agent that lags sees the leave later, but a response at once.
        if (has_passed && world.now > world.histories[name].absences[absence].left + LAGS) {
            site_nodes[name].disproved[absence] = world.now;
        }
    }
}

static void send_message(int name)
{
    site_nodes[name].heard[world.now % LAGS] = world.now;
    note_disproofs(name);
}

static void respond(int name)
{
    FOR_AGENTS (a) {
        if (hears(a) && !prng_bernoulli(&world.prng, world.loss)) {
            a->names[name].site.responded_ns = world.now * NS_PER_S;
            a->names[name].site.is_needed = true;
            a->site_deadline_ns = 0;
        }
    }
    note_disproofs(name);
}

static void run_reachable(int name)
{
    struct site_node *node = &site_nodes[name];
    if (!node->is_reachable) {
        node->reconnect = world.now + draw(RECONNECT_MAX);
    }
    if (world.now == node->reconnect) {
        if (node->state == ALERT_NODE_ONLINE) {
            expect(node->break_count < CHANGES_MAX, "a short history");
            node->breaks[node->break_count++] = world.now;
        }
        node->will = node->leave = node->wake = 0;
        trace("%d connects, with via=%d", name, node->via);
        set_state(node, ALERT_NODE_ONLINE);
        send_message(name);
    }
    if (world.now <= node->reconnect) {
        return;
    }

    if (node->is_agent && world.now == node->response) {
        respond(name);
    } else if (!node->is_agent && (world.now + 7 * name) % REPORT_EVERY == 0) {
        send_message(name);
    }
}

static void run_node(int name)
{
    struct site_node *node = &site_nodes[name];
    const bool is_reachable = can_reach_broker(name);
    node->heard[world.now % LAGS] = node->heard[(world.now - 1) % LAGS];
    if (is_reachable) {
        run_reachable(name);
    } else if (node->state == ALERT_NODE_ONLINE && node->will == 0) {
        node->will = world.now + node->keepalive / 2 + draw(node->keepalive);
    }
    node->is_reachable = is_reachable;

    if (world.now == node->will || world.now == node->wake) {
        set_state(node, ALERT_NODE_LEAVING);
        node->leave = world.now + node->leave_after;
    }
    if (world.now == node->leave) {
        set_state(node, ALERT_NODE_OFFLINE);
    }
}

void advance_sites(void)
{
    world.dead = world.leave_pending = world.asleep = 0;
    FOR_SITE_NODES (name) {
        run_node(name);
        const enum alert_node_state state = site_nodes[name].state;
        world.dead |= (unsigned)(state == ALERT_NODE_OFFLINE) << name;
        world.leave_pending |= (unsigned)(state == ALERT_NODE_LEAVING) << name;
        world.asleep |= (unsigned)(state == ALERT_NODE_ASLEEP) << name;
    }
}

// --- The agents ----------------------------------------------------------------------------------

static uint32_t read_labels(void *context, uint32_t index, uint64_t labels[ALERT_LABELS_MAX])
{
    (void)context;
    const struct site_node *node = &site_nodes[index];
    uint32_t count = 0;
    if (node->site != 0) {
        labels[count++] = (uint64_t)node->site;
    }
    if (node->via != NO_GATEWAY) {
        labels[count++] = (uint64_t)VIA_LABELS + (uint64_t)node->via;
    }
    return count;
}

static enum alert_node_state state_in(const struct scene *scene, unsigned bit)
{
    if ((scene->forgotten & bit) != 0) {
        return ALERT_NODE_ENDED;
    }
    if ((scene->missing & bit) != 0) {
        return ALERT_NODE_OFFLINE;
    }
    if ((scene->leave_pending & bit) != 0) {
        return ALERT_NODE_LEAVING;
    }
    return (scene->asleep & bit) != 0 ? ALERT_NODE_ASLEEP : ALERT_NODE_ONLINE;
}

// After an interruption, the times come from the name's row.
static void read_row_times(int name, int seen, struct alert_node *node)
{
    const struct history *history = &world.histories[name];
    if (name >= FIRST_STATION) {
        node->began_ns = MIN(site_nodes[name].began, seen) * NS_PER_S;
    }
    for (int i = 0; i < history->count && history->absences[i].left <= seen; i++) {
        const struct true_absence *absence = &history->absences[i];
        node->left_ns = absence->left * NS_PER_S;
        if (absence->joined != 0 && absence->joined <= seen) {
            node->returned_ns = absence->joined * NS_PER_S;
        }
    }
}

static struct alert_node describe(const struct agent *a, const struct scene *scene, int name)
{
    const struct site_node *site_node = &site_nodes[name];
    const int64_t now_ns = world.now * NS_PER_S;
    const int heard = site_node->heard[(world.now + LAGS - a->lag) % LAGS];
    struct alert_node node = {.key = (uint64_t)name,
                              .gateway = ALERT_NO_NODE,
                              .state = state_in(scene, 1U << name),
                              .heard_ns = ALERT_LONG_AGO,
                              .began_ns = now_ns,
                              .left_ns = now_ns,
                              .returned_ns = ALERT_LONG_AGO,
                              .keepalive_ns = site_node->keepalive * NS_PER_S,
                              .is_self = a == &world.agents[MIN(name, AGENTS_MAX)],
                              .can_respond = site_node->is_agent,
                              .is_muted = (scene->muted & 1U << name) != 0,
                              .is_reported = a->reported[name] != ALERT_UNREPORTED,
                              .memory = a->names[name].site};
    if (site_node->via != NO_GATEWAY && site_node->via != UNKNOWN_GATEWAY) {
        node.gateway = (uint32_t)site_node->via;
    }
    if (heard > a->restarted) {
        node.heard_ns = (heard + a->lag) * NS_PER_S;
    }
    if (!a->is_current) {
        read_row_times(name, world.now - a->lag, &node);
    }
    return node;
}

static void broadcast(const struct agent *from, const struct alert_question *question)
{
    for (uint32_t i = 0; i < question->count; i++) {
        trace("%s asks %d whether it is there", from->name, (int)question->keys[i]);
        if (!prng_bernoulli(&world.prng, world.loss)) {
            site_nodes[question->keys[i]].response = world.now + 1;
        }
    }
    FOR_AGENTS (a) {
        if (a == from || !hears(a) || prng_bernoulli(&world.prng, world.loss)) {
            continue;
        }
        if (a->sites.overheard.count == 0) {
            a->sites.overheard_ns = world.now * NS_PER_S;
        }
        for (uint32_t i = 0; i < question->count; i++) {
            alert_question_add(&a->sites.overheard, question->keys[i]);
        }
        a->site_deadline_ns = 0;
    }
    world.questions++;
}

void apply_site_rules(struct agent *a, const struct scene *scene)
{
    static struct alert_node nodes[NAMES];
    for (int name = 0; name < NAMES; name++) {
        nodes[name] = describe(a, scene, name);
    }
    a->sites.nodes = nodes;
    a->sites.count = NAMES;
    a->sites.read_labels = read_labels;
    a->sites.seed = world.seed * AGENTS_MAX + (uint64_t)(a - world.agents);
    const struct alert_site_effects effects = alert_sites_step(&a->sites, &a->facts.times);

    const unsigned before = a->behind;
    a->behind = 0;
    for (int name = 0; name < NAMES; name++) {
        const struct alert_node *node = &nodes[name];
        a->names[name].site = node->memory;
        if (node->memory.is_behind && !node->is_muted) {
            a->behind |= 1U << name;
        }
    }
    if (a->behind != before) {
        trace("%s finds behind a gateway %x", a->name, a->behind);
    }
    if (effects.has_reconnecting) {
        a->facts.has_pending_leave = true;
    }
    a->site_deadline_ns = effects.deadline_ns;
    if (effects.question.count > 0) {
        broadcast(a, &effects.question);
    }
}
