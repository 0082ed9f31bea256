// SPDX-License-Identifier: MIT
#include "random_world.h"

#include <stdlib.h>

enum { CYCLES = 60 };                     // how long it lasts, about
enum { AIMED_ACTS = 6, AIMED_NODES = 6 }; // so few that groups become steady between them
enum { AFTER_CYCLES = 8, CALM_CYCLES = 60, CROWD_CYCLES = 12 };

// --- Drawing -----------------------------------------------------------------------------------

static int64_t earlier(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

static void draw_channel(struct prng *chance, const struct climate *climate, struct lot *lot)
{
    int64_t gap_ns = lot->params.gap_ns;
    int64_t percent = climate->lossy ? prng_between(chance, 2, 300) : prng_between(chance, 2, 98);
    lot->latency.max_ns = gap_ns * percent / 100;
    lot->latency.min_ns = prng_bernoulli(chance, 0.3) ? lot->latency.max_ns / 2 : 0;
    lot->latency.tailed = prng_bernoulli(chance, 0.3);
    if (climate->lossy) {
        lot->loss = (double)prng_below(chance, 10) / 100;
        lot->duplicates = (double)prng_below(chance, 10) / 100;
    }
}

// Draws crystals. In a half of the worlds latencies are those of one switch: there two latencies,
// which a willing hand-over leaves, are less than two crystals differ by in a cycle.
static void draw_clocks(struct prng *chance, struct lot *lot)
{
    enum { CRYSTAL_PPM = 50 };
    if (prng_bernoulli(chance, 0.5)) {
        lot->params.cycle_ns = params_default.cycle_ns;
        lot->params.gap_ns = params_default.gap_ns;
    }
    if (prng_bernoulli(chance, 0.5)) {
        lot->latency.max_ns = prng_between(chance, NS_PER_S / 20000, NS_PER_S / 500);
    } else {
        lot->latency.max_ns = lot->params.gap_ns * prng_between(chance, 2, 98) / 100;
    }
    lot->latency.min_ns = 0;
    lot->skew_ppm = CRYSTAL_PPM;
    lot->late_ns = 0;
    lot->after_cycles = CALM_CYCLES;
}

// V1. Chance decides which version is higher, and whether they differ.
static void draw_versions(struct prng *chance, struct lot *lot)
{
    struct params *p = &lot->other;
    *p = lot->params;
    p->gap_ns = prng_between(chance, 300, 2000) * 1000000;
    p->cycle_ns = p->gap_ns * prng_between(chance, 30, 100) / 10;
    p->nodes = (int32_t)prng_between(chance, 2, 7);
    p->version = (int64_t)prng_below(chance, 3);
    lot->params.version = (int64_t)prng_below(chance, 3);
    lot->others = (unsigned)prng_below(chance, 1u << lot->nodes);
    lot->latency.max_ns = earlier(lot->latency.max_ns, p->gap_ns * 98 / 100);
    lot->latency.min_ns = earlier(lot->latency.min_ns, lot->latency.max_ns);
    lot->late_ns = earlier(lot->late_ns, params_slack_ns(p) / 4);
}

static void draw_params(struct prng *chance, const struct climate *climate, struct lot *lot)
{
    struct params *p = &lot->params;
    *p = params_default;
    p->gap_ns = prng_between(chance, 300, 2000) * 1000000;
    p->cycle_ns = p->gap_ns *
                  (climate->long_cycles ? 10 * prng_between(chance, 500, 3000)
                                        : prng_between(chance, 30, 100)) /
                  10;
    p->nodes = (int32_t)prng_between(chance, 2, 7);
    p->splits = (int32_t)prng_between(chance, 1, 5);
    draw_channel(chance, climate, lot);
    lot->skew_ppm = prng_bernoulli(chance, 0.3) ? 200 : 0;
    // A timer that is late by half a gap is a sleep (J4).
    lot->late_ns = prng_bernoulli(chance, 0.3) ? earlier(params_slack_ns(p) / 4, p->gap_ns / 4) : 0;
    lot->begin_ns =
        prng_bernoulli(chance, 0.5) ? NS_PER_S : prng_between(chance, 1, 1000000) * NS_PER_S;
    lot->lease_ns = climate->leases ? p->cycle_ns * prng_between(chance, 5, 40) / 10 : 0;
}

// H1. Whoever is silent is noticed when its lease has run out.
static void draw_hints(struct prng *chance, const struct climate *climate, struct lot *lot)
{
    int64_t latency_ns = lot->latency.max_ns;
    switch (climate->hints) {
    case HINTS_NONE:
        return;
    case HINTS_PROMPT:
        break;
    case HINTS_BAD:
        latency_ns = lot->params.cycle_ns * prng_between(chance, 1, 20) / 10;
        lot->hints.loss = (double)prng_below(chance, 50) / 100;
        break;
    case HINTS_FALSE:
        lot->latency.max_ns = latency_ns = earlier(latency_ns, lot->params.gap_ns / 2);
        break;
    }
    lot->latency.min_ns = earlier(lot->latency.min_ns, latency_ns);
    lot->hints.given = true;
    lot->hints.latency = (struct latency){.min_ns = 0, .max_ns = latency_ns};
    lot->hints.silence_ns = lot->lease_ns * 3 / 2;
    lot->takeover =
        prng_bernoulli(chance, 0.8) ? TAKEOVER_AT_ONCE : (enum takeover)prng_below(chance, 3);
}

static void add_act(struct lot *lot, int64_t at_ns, enum deed deed, int node, int value)
{
    lot->act[lot->acts++] = (struct act){at_ns, deed, node, 0, value};
}

// I18: a word of each takes the broker 3.5 gap at most, and 32 words one. In a half of the worlds
// there are no hints.
static void draw_crowd(struct prng *chance, struct lot *lot)
{
    lot->crowd = (int)prng_between(chance, 40, 150);
    int64_t most_ns = earlier(lot->params.gap_ns * 7 / 2 / lot->crowd, lot->params.gap_ns / 32);
    lot->broker_ns = prng_between(chance, most_ns / 20, most_ns);
    lot->latency.max_ns = earlier(lot->latency.max_ns, lot->params.gap_ns / 2);
    lot->latency.min_ns = 0;
    lot->after_cycles = CROWD_CYCLES;
    lot->hints.given = lot->hints.given && prng_bernoulli(chance, 0.5);
}

static void draw_starts(struct prng *chance, struct lot *lot)
{
    bool together = prng_bernoulli(chance, 0.5);
    for (int i = 0; i < lot->nodes; i++) {
        int64_t later_ns = together ? 0 : prng_between(chance, 0, 3 * lot->params.cycle_ns);
        if (i == 0 || prng_bernoulli(chance, 0.8)) {
            add_act(lot, lot->begin_ns + later_ns, DEED_START, i, 0);
        }
    }
}

// Draws the time to the next act, and whether that is done to the same node.
static int64_t draw_pause(struct prng *chance, const struct climate *climate, const struct lot *lot,
                          int count, bool *again)
{
    if (climate->bursts && prng_bernoulli(chance, 0.6)) {
        *again = prng_bernoulli(chance, 0.5);
        return prng_between(chance, 0, lot->params.gap_ns);
    }
    *again = false;
    return prng_between(chance, 0, CYCLES * lot->params.cycle_ns / count);
}

static int draw_count(struct prng *chance, const struct climate *climate)
{
    return (int)prng_between(chance, 1,
                             climate->aimed ? AIMED_ACTS : LOT_DEEDS_MAX - LOT_NODES_MAX);
}

// Draws whether the act is done to the holder. A start, or to be enabled, is for another node.
static bool is_aimed(struct prng *chance, const struct climate *climate, enum deed deed)
{
    return climate->aimed && deed != DEED_START && deed != DEED_ENABLE &&
           prng_bernoulli(chance, 0.8);
}

// Draws a deed. Those that may not happen are drawn as well and left out later, but where little
// happens.
static enum deed draw_deed(struct prng *chance, const struct climate *climate)
{
    uint64_t deeds = climate->deeds >= DEED_BIT(DEED_UNHEARD) ? DEEDS
                     : climate->deeds >= DEED_BIT(DEED_PART)  ? DEED_UNHEARD
                     : climate->deeds >= DEED_BIT(DEED_DEAF)  ? DEED_PART
                     : climate->deeds >= DEED_BIT(DEED_STOP)  ? DEED_DEAF
                                                              : DEED_STOP;
    enum deed deed = (enum deed)prng_below(chance, deeds);
    while (climate->aimed && (climate->deeds & DEED_BIT(deed)) == 0) {
        deed = (enum deed)prng_below(chance, deeds);
    }
    return deed;
}

static void draw_acts(struct prng *chance, const struct climate *climate, struct lot *lot)
{
    int64_t now_ns = lot->begin_ns;
    int count = draw_count(chance, climate), last = 0;
    for (int i = 0; i < count; i++) {
        bool again;
        now_ns += draw_pause(chance, climate, lot, count, &again);
        enum deed deed = draw_deed(chance, climate);
        int node = again ? last : (int)prng_below(chance, (uint64_t)lot->nodes);
        last = node;
        int value = prng_bernoulli(chance, 0.2) ? -1 : (int)prng_below(chance, 5);
        if (deed == DEED_GIVE) {
            value = (int)prng_below(chance, (uint64_t)lot->nodes);
        } else if (deed == DEED_SPLIT || deed == DEED_LIE || deed == DEED_PART) {
            value = (int)prng_below(chance, 1u << lot->nodes);
        }
        if ((climate->deeds & DEED_BIT(deed)) != 0) {
            node = is_aimed(chance, climate, deed) ? HOLDER : node;
            add_act(lot, now_ns, deed, node, value);
        }
    }
}

static int by_time(const void *a, const void *b)
{
    const struct act *first = a, *second = b;
    if (first->at_ns != second->at_ns) {
        return first->at_ns < second->at_ns ? -1 : 1;
    }
    return first->node - second->node;
}

static void draw_wishes(struct prng *chance, struct lot *lot)
{
    for (int i = 0; i < lot->nodes; i++) {
        struct preference *preference = &lot->preferences[i];
        preference->prefer =
            prng_bernoulli(chance, 0.5) ? 0 : (uint8_t)prng_below(chance, PREFER_MAX + 1);
        preference->never = prng_bernoulli(chance, 0.1);
        preference->preempt = prng_bernoulli(chance, 0.3);
    }
}

// S3 to S5, each in a half of the worlds. A chance of its own: all else is the same without them.
static void draw_roster(struct lot *lot)
{
    struct prng chance = {.state = ~lot->seed * 3};
    int64_t cycle_ns = lot->params.cycle_ns;
    if (prng_bernoulli(&chance, 0.5)) {
        draw_wishes(&chance, lot);
    }
    if (prng_bernoulli(&chance, 0.5)) {
        lot->drain_ns = cycle_ns * prng_between(&chance, 1, 40) / 10;
        lot->work.given = true;
        lot->work.span.max_ns = lot->drain_ns * prng_between(&chance, 0, 15) / 10;
        lot->work.silent = prng_bernoulli(&chance, 0.5) ? 0 : 0.1;
    }
    bool go_away = prng_bernoulli(&chance, 0.5);
    for (int i = 0; i < lot->acts && go_away; i++) {
        struct act *act = &lot->act[i];
        if ((act->deed == DEED_KILL || act->deed == DEED_STOP) && prng_bernoulli(&chance, 0.5)) {
            act->away_ns = cycle_ns * prng_between(&chance, 1, 200) / 10;
        }
    }
}

// L1, with a random source of its own. A short lease beside a long cycle would only add beats.
static void draw_lease(const struct climate *climate, struct lot *lot)
{
    struct prng chance = {.state = ~lot->seed * 5};
    int64_t longest_ns = params_lease_ns(&lot->params, 0);
    if (climate->long_cycles || prng_bernoulli(&chance, 0.4)) {
        lot->steady_lease_ns = prng_between(&chance, longest_ns / 4, longest_ns * 5 / 4);
    }
}

void lot_draw(struct lot *lot, const struct climate *climate, uint64_t seed)
{
    struct prng chance = {.state = seed};
    *lot = (struct lot){.seed = seed,
                        .waived = climate->waived,
                        .tolerated_overlap_turns = climate->tolerated_overlap_turns,
                        .after_cycles = AFTER_CYCLES};
    draw_params(&chance, climate, lot);
    if (climate->clocks) {
        draw_clocks(&chance, lot);
    }
    lot->nodes = (int)prng_between(&chance, 2, climate->aimed ? AIMED_NODES : LOT_NODES_MAX);
    if (climate->versions) {
        draw_versions(&chance, lot);
    }
    for (int i = 0; i < lot->nodes; i++) {
        lot->values[i] = prng_bernoulli(&chance, 0.1) ? -1 : (int)prng_below(&chance, 5);
    }
    draw_hints(&chance, climate, lot);
    if (climate->crowded) {
        draw_crowd(&chance, lot);
    }
    draw_starts(&chance, lot);
    if (!climate->crowded) {
        draw_acts(&chance, climate, lot);
    }
    qsort(lot->act, (size_t)lot->acts, sizeof *lot->act, by_time);
    draw_roster(lot);
    draw_lease(climate, lot);
}

static int64_t later(int64_t a, int64_t b)
{
    return a > b ? a : b;
}

struct params lot_params_max(const struct lot *lot)
{
    struct params most = lot->params;
    if (lot->others != 0) {
        most.cycle_ns = later(most.cycle_ns, lot->other.cycle_ns);
        most.gap_ns = later(most.gap_ns, lot->other.gap_ns);
        most.nodes = (int32_t)later(most.nodes, lot->other.nodes);
    }
    return most;
}

// --- Living ------------------------------------------------------------------------------------

void lot_populate(const struct lot *lot, struct world *world)
{
    char name[16];
    for (int i = 0; i < lot->nodes; i++) {
        snprintf(name, sizeof name, "n%02d", i);
        world_add(world, name, lot->values[i]);
        world_set_preference(world, i, lot->preferences[i]);
        if ((lot->others >> i & 1) != 0) {
            world_set_initial_params(world, i, &lot->other);
        }
    }
    for (int i = 0; i < lot->crowd; i++) {
        snprintf(name, sizeof name, "x%03d", i);
        world_start(world, world_add(world, name, i % 5));
    }
}

static bool is_possible(const struct lot_state *s, const struct act *act)
{
    int node = act->node;
    bool awake = s->up[node] && !s->frozen[node];
    switch (act->deed) {
    case DEED_START:
        return !s->up[node] && !s->brokerless;
    case DEED_KILL:
    case DEED_STOP:
    case DEED_GIVE:
    case DEED_FREEZE:
        return awake;
    case DEED_LIE:
        return s->up[node];
    case DEED_DEAF:
        return !s->deaf[node];
    case DEED_HEARS:
        return s->deaf[node];
    case DEED_THAW:
        return s->frozen[node];
    case DEED_VALUE:
        return !s->frozen[node];
    case DEED_DISABLE:
        return !s->disabled[node] && !s->frozen[node];
    case DEED_ENABLE:
        return s->disabled[node] && !s->frozen[node];
    case DEED_CUT:
        return awake && !s->cut[node] && !s->brokerless;
    case DEED_BACK:
        return s->cut[node];
    case DEED_BROKER_DIES:
        return !s->brokerless;
    case DEED_BROKER_BACK:
        return s->brokerless;
    case DEED_SPLIT:
        return !s->apart;
    case DEED_HEAL:
        return s->apart;
    case DEED_PART:
        return !s->parted;
    case DEED_JOIN:
        return s->parted;
    case DEED_UNHEARD:
    case DEED_HEARD:
        return true;
    case DEEDS:
        break;
    }
    return false;
}

static void split(const struct lot *lot, int moved, struct world *world)
{
    for (int i = 0; i < lot->nodes; i++) {
        if (world_partition(world, i) != (moved >> i & 1)) {
            world_set_partition(world, i, moved >> i & 1);
        }
    }
}

static void part(const struct lot *lot, int moved, struct world *world)
{
    for (int i = 0; i < lot->nodes; i++) {
        world_split_view_channel(world, i, moved >> i & 1);
    }
}

static void link_all(const struct lot *lot, const struct lot_state *s, bool up, struct world *world)
{
    for (int i = 0; i < lot->nodes; i++) {
        if (s->up[i] && !s->frozen[i]) {
            world_link(world, i, up);
        }
    }
}

static void lie(const struct lot *lot, const struct lot_state *s, const struct act *act,
                struct world *world)
{
    for (int i = 0; i < lot->nodes; i++) {
        if ((act->value >> i & 1) != 0 && i != act->node && s->up[i] && world_is_up(world, i)) {
            world_notify_presence(world, act->node, i, false);
        }
    }
}

// About two in three of these faults hit the steady leader.
static void lose_messages(const struct lot *lot, const struct act *act, struct world *world)
{
    int node = act->node;
    for (int i = 0; i < lot->nodes && act->value > 0; i++) {
        if (world_steady_until_ns(world, i) > world_now_ns(world)) {
            node = i;
        }
    }
    world_set_receive_only(world, node, true);
}

static void deliver_messages(const struct lot *lot, struct world *world)
{
    for (int i = 0; i < lot->nodes; i++) {
        if (world_is_receive_only(world, i)) {
            world_set_receive_only(world, i, false);
        }
    }
}

static void carry_out(const struct lot *lot, struct lot_state *s, const struct act *act,
                      struct world *world)
{
    int node = act->node;
    switch (act->deed) {
    case DEED_START:
        s->up[node] = true;
        world_start(world, node);
        break;
    case DEED_KILL:
    case DEED_STOP:
        s->up[node] = false;
        if (act->away_ns > 0) {
            world_away(world, node, act->away_ns);
        }
        (act->deed == DEED_KILL ? world_kill : world_stop)(world, node);
        break;
    case DEED_GIVE:
        world_hand_over_turn(world, node, act->value);
        world_hand_over_steady(world, node, act->value);
        break;
    case DEED_LIE:
        lie(lot, s, act, world);
        break;
    case DEED_DEAF:
    case DEED_HEARS:
        s->deaf[node] = act->deed == DEED_DEAF;
        world_set_send_only(world, node, s->deaf[node]);
        break;
    case DEED_FREEZE:
    case DEED_THAW:
        s->frozen[node] = act->deed == DEED_FREEZE;
        (s->frozen[node] ? world_freeze : world_thaw)(world, node);
        break;
    case DEED_VALUE:
        world_set_value(world, node, act->value);
        break;
    case DEED_DISABLE:
    case DEED_ENABLE:
        s->disabled[node] = act->deed == DEED_DISABLE;
        world_enable(world, node, !s->disabled[node]);
        break;
    case DEED_CUT:
    case DEED_BACK:
        s->cut[node] = act->deed == DEED_CUT;
        world_cut(world, node, s->cut[node]);
        break;
    case DEED_BROKER_DIES:
    case DEED_BROKER_BACK:
        s->brokerless = act->deed == DEED_BROKER_DIES;
        link_all(lot, s, !s->brokerless, world);
        break;
    case DEED_SPLIT:
    case DEED_HEAL:
        s->apart = act->deed == DEED_SPLIT;
        split(lot, s->apart ? act->value : 0, world);
        break;
    case DEED_PART:
    case DEED_JOIN:
        s->parted = act->deed == DEED_PART;
        part(lot, s->parted ? act->value : 0, world);
        break;
    case DEED_UNHEARD:
        lose_messages(lot, act, world);
        break;
    case DEED_HEARD:
        deliver_messages(lot, world);
        break;
    case DEEDS:
        break;
    }
}

void lot_act(const struct lot *lot, struct lot_state *state, const struct act *act,
             struct world *world)
{
    struct act aimed = *act;
    for (int i = 0; i < lot->nodes && aimed.node == HOLDER; i++) {
        if (world_tagged_until_ns(world, i) > world_now_ns(world)) {
            aimed.node = i;
        }
    }
    if (aimed.node != HOLDER && is_possible(state, &aimed)) {
        carry_out(lot, state, &aimed, world);
    }
}

void lot_mend(const struct lot *lot, struct lot_state *state, struct world *world)
{
    static const enum deed mends[] = {DEED_THAW, DEED_BACK, DEED_BROKER_BACK,
                                      DEED_HEAL, DEED_JOIN, DEED_HEARD};
    for (size_t i = 0; i < sizeof mends / sizeof *mends; i++) {
        for (int node = 0; node < lot->nodes; node++) {
            const struct act act = {0, mends[i], node, 0, 0};
            lot_act(lot, state, &act, world);
        }
    }
}

// --- Telling -----------------------------------------------------------------------------------

static const char *const deed_names[] = {
    "start", "kill",        "freeze",      "thaw",  "set",     "disable", "enable", "cut",
    "back",  "broker-dies", "broker-back", "split", "heal",    "stop",    "give",   "lie",
    "deaf",  "hears",       "part",        "join",  "unheard", "heard"};

static double seconds(int64_t ns)
{
    return (double)ns / 1e9;
}

static void tell_params(const char *what, const struct params *p, FILE *out)
{
    fprintf(out, "  %scycle %.3f, gap %.3f, ring %d, splits %d", what, seconds(p->cycle_ns),
            seconds(p->gap_ns), (int)p->nodes, (int)p->splits);
    fprintf(out, p->version > 0 ? ", version %d\n" : "\n", (int)p->version);
}

static void tell_node(int node, FILE *out)
{
    if (node == HOLDER) {
        fputs(" the holder", out);
    } else {
        fprintf(out, " n%02d", node);
    }
}

static void tell_act(const struct lot *lot, const struct act *act, FILE *out)
{
    fprintf(out, "  at %.6f %s", seconds(act->at_ns), deed_names[act->deed]);
    if ((act->deed >= DEED_STOP && act->deed < DEED_PART) || act->deed < DEED_BROKER_DIES) {
        tell_node(act->node, out);
    }
    if (act->deed == DEED_GIVE) {
        fprintf(out, " n%02d", act->value);
    } else if (act->deed == DEED_SPLIT || act->deed == DEED_LIE || act->deed == DEED_PART) {
        for (int i = 0; i < lot->nodes; i++) {
            if ((act->value >> i & 1) != 0) {
                fprintf(out, " n%02d", i);
            }
        }
    }
    if (act->away_ns > 0) {
        fprintf(out, " away for %.3f", seconds(act->away_ns));
    }
    if (act->deed == DEED_VALUE) {
        fprintf(out, act->value < 0 ? " null" : " %d", act->value);
    }
    fputc('\n', out);
}

void lot_tell(const struct lot *lot, FILE *out)
{
    tell_params("", &lot->params, out);
    if (lot->others != 0) {
        tell_params("others: ", &lot->other, out);
    }
    fprintf(out, "  latency %.3f to %.3f%s, loss %.2f, copies %.2f\n", seconds(lot->latency.min_ns),
            seconds(lot->latency.max_ns), lot->latency.tailed ? " with a tail" : "", lot->loss,
            lot->duplicates);
    fprintf(out, "  skew %d ppm, timers up to %.4f late, lease %.3f\n", lot->skew_ppm,
            seconds(lot->late_ns), seconds(lot->lease_ns));
    fprintf(out, "  steady lease %.3f\n", seconds(lot->steady_lease_ns));
    fprintf(out, "  drain %.3f, programs take up to %.3f, silent %.2f\n", seconds(lot->drain_ns),
            seconds(lot->work.span.max_ns), lot->work.silent);
    if (lot->hints.given) {
        fprintf(out, "  hints up to %.3f, loss %.2f, silence %.3f, takeover %d\n",
                seconds(lot->hints.latency.max_ns), lot->hints.loss, seconds(lot->hints.silence_ns),
                (int)lot->takeover);
    }
    for (int i = 0; i < lot->nodes; i++) {
        bool other = (lot->others >> i & 1) != 0;
        fprintf(out, lot->values[i] < 0 ? "  node n%02d null" : "  node n%02d %d", i,
                lot->values[i]);
        fputs(other ? " with others\n" : "\n", out);
    }
    for (int i = 0; i < lot->acts; i++) {
        tell_act(lot, &lot->act[i], out);
    }
}
